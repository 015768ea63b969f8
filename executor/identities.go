package executor

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
)

// Identities are keys that alsbot tries as ssh does. The fields stand for ssh's IdentityFile, IdentitiesOnly and IdentityAgent.
type Identities struct {
	Files []string
	Only  bool   // Only leaves out the agent's keys that aren't among Files.
	Agent string // Agent is a socket, or "none". The default is SSH_AUTH_SOCK.
}

// Offering returns the target with the SSH keys to try (its identities), and with those for each bastion of Via. If a host's identities
// are nil, alsbot offers only its identity file. Otherwise alsbot offers the identity file first, and then the keys of Files.
func (t Target) Offering(own *Identities, bastions ...*Identities) Target {
	t.identities = ""
	perHost := append([]*Identities{own}, bastions...)
	isSet := func(ids *Identities) bool { return ids != nil }
	if slices.ContainsFunc(perHost, isSet) {
		encoded, _ := json.Marshal(perHost) // Strings and booleans can always be encoded.
		t.identities = string(encoded)
	}
	return t
}

// offered returns the SSH keys that are configured for the target itself, and for each bastion of Via, as Offering stored them.
// An element is nil for a host that has no such list of keys.
func (t Target) offered() (own *Identities, bastions []*Identities) {
	var stored []*Identities
	if t.identities != "" {
		_ = json.Unmarshal([]byte(t.identities), &stored) // Only Offering writes the text.
	}

	bastionCount := strings.Count(t.Via, ",") + 1
	perHost := make([]*Identities, 1+bastionCount)
	copy(perHost, stored)
	return perHost[0], perHost[1:]
}

// useIdentities gathers keys in ssh's order: the agent's keys that are among the files, the agent's other keys, and the remaining files.
// It skips a file or an agent that can't be used, unless no key is left.
func (l *login) useIdentities(ctx context.Context, ids Identities) error {
	l.identities = &ids
	agentKeys := l.agentKeys(ctx)
	fileKeys := l.fileKeys(agentKeys)

	for _, s := range agentKeys {
		if hasKey(fileKeys, s.PublicKey()) {
			l.offer(s)
		}
	}

	// Only is ssh's IdentitiesOnly.
	if !ids.Only {
		l.offer(agentKeys...)
	}

	l.offer(fileKeys...)

	// The connection to the agent stays open only if the agent has to sign for one of the offered keys.
	needsAgent := func(s ssh.Signer) bool {
		return hasKey(agentKeys, s.PublicKey()) || hasKey(agentKeys, plainKey(s.PublicKey()))
	}
	if !slices.ContainsFunc(l.signers, needsAgent) {
		l.close()
		l.agent = nil
	}

	switch {
	case len(l.signers) > 0:
		return nil
	case len(l.skipped) > 0:
		return l.skipped[0]
	}

	return keyError("", "identities has no files, and no SSH agent adds a key", nil).
		advised("list a key in identities.files, or load one into the agent with %s", "ssh-add KEY")
}

// agentKeys returns the keys of the SSH agent, or nil if there is no agent. An agent that doesn't answer is recorded in l.skipped.
func (l *login) agentKeys(ctx context.Context) []ssh.Signer {
	socket := cmp.Or(l.identities.Agent, os.Getenv("SSH_AUTH_SOCK"))
	if socket == "" || socket == "none" {
		return nil
	}

	signers, err := l.askAgent(ctx, socket)
	if err != nil {
		l.skipped = append(l.skipped, &Error{Kind: Setup, Doing: "skipping the SSH agent at " + socket,
			Cause: fmt.Sprintf("it doesn't answer: %v", innermost(err)), Next: "start it, or set identities.agent"})
	}
	return l.withoutDSA(signers)
}

// fileKeys returns the keys of identities.Files for which alsbot or the agent can sign, each followed by its certificate.
// It records these files in l.usedFiles, and the reason for leaving out any other file in l.skipped.
func (l *login) fileKeys(agentKeys []ssh.Signer) (usable []ssh.Signer) {
	files := l.identities.Files
	keys := make([]keyFile, len(files))
	failures := make([]*Error, len(files))
	signers := slices.Clone(agentKeys)

	for i, file := range files {
		keys[i], failures[i] = readKeyFile(file)
		if failures[i] != nil { // The agent may have a key that alsbot can't read, such as one on a hardware token.
			keys[i].public, _ = readPublicKey(file + ".pub")
		}
		if keys[i].signer != nil {
			signers = append(signers, keys[i].signer)
		}
	}

	for i, file := range files {
		var signer ssh.Signer
		if keys[i].public != nil {
			signer = signerFor(keys[i].public, signers)
		}

		// Neither alsbot nor the agent can sign with this key.
		if signer == nil {
			why := failures[i]
			// The file was readable, but it has a passphrase or contains only a public key.
			if why == nil {
				why = keyError(file, keys[i].whyAgent+", and no SSH agent has this key", nil).advised("run %s",
					"ssh-add "+privateFile(file))
			}
			why.Doing = "skipping the key " + file
			l.skipped = append(l.skipped, why)
			continue
		}

		if !hasKey(usable, signer.PublicKey()) {
			l.usedFiles = append(l.usedFiles, file)
		}

		usable = append(usable, signer)
		usable = append(usable, l.certificateBeside(file, signers)...)
	}

	return usable
}

// identitiesText describes the keys of a login with several keys, as in "the key FILE or the keys of the SSH agent at SOCKET".
func (l *login) identitiesText() string {
	var parts []string
	for _, file := range l.usedFiles {
		parts = append(parts, "the key "+file)
	}
	if l.agent != nil && !l.identities.Only {
		parts = append(parts, "the keys of the SSH agent at "+l.agent.socket)
	}
	return strings.Join(parts, " or ")
}
