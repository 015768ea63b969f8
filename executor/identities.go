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

// Offering returns the target with its own identities, and with those of each bastion of Via. A host whose identities are nil gets
// only its identity file. For any other host, the identity file comes before Files.
func (t Target) Offering(own *Identities, bastions ...*Identities) Target {
	t.identities = ""
	all := append([]*Identities{own}, bastions...)
	if slices.ContainsFunc(all, func(ids *Identities) bool { return ids != nil }) {
		encoded, _ := json.Marshal(all) // Strings and booleans can always be encoded.
		t.identities = string(encoded)
	}
	return t
}

// offered returns what Offering has set, with one element of bastions for each bastion of Via.
func (t Target) offered() (own *Identities, bastions []*Identities) {
	var set []*Identities
	if t.identities != "" {
		_ = json.Unmarshal([]byte(t.identities), &set) // Only Offering writes the text.
	}
	all := make([]*Identities, strings.Count(t.Via, ",")+2)
	copy(all, set)
	return all[0], all[1:]
}

// useIdentities gathers keys in ssh's order: the agent's keys that are among the files, the agent's other keys, and the remaining files.
// It skips a file or an agent that can't be used, unless no key is left.
func (l *login) useIdentities(ctx context.Context, ids Identities) error {
	l.identities = &ids
	held := l.heldKeys(ctx)
	named := l.namedKeys(held)
	for _, s := range held {
		if hasKey(named, s.PublicKey()) {
			l.offer(s)
		}
	}

	if !ids.Only {
		l.offer(held...)
	}

	l.offer(named...)
	isHeld := func(s ssh.Signer) bool { return hasKey(held, s.PublicKey()) || hasKey(held, plainKey(s.PublicKey())) }
	if !slices.ContainsFunc(l.signers, isHeld) {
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

// heldKeys returns the keys of the agent, if there is one.
func (l *login) heldKeys(ctx context.Context) []ssh.Signer {
	socket := cmp.Or(l.identities.Agent, os.Getenv("SSH_AUTH_SOCK"))
	if socket == "" || socket == "none" {
		return nil
	}
	held, err := l.askAgent(ctx, socket)
	if err != nil {
		l.skipped = append(l.skipped, &Error{Kind: Setup, Doing: "skipping the SSH agent at " + socket,
			Cause: fmt.Sprintf("it doesn't answer: %v", innermost(err)), Next: "start it, or set identities.agent"})
	}
	return l.withoutDSA(held)
}

// namedKeys returns the keys of the files for which alsbot or the agent can sign, each followed by its certificate.
func (l *login) namedKeys(held []ssh.Signer) (named []ssh.Signer) {
	files := l.identities.Files
	keys := make([]keyFile, len(files))
	failures := make([]*Error, len(files))
	signers := slices.Clone(held)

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

		if signer == nil {
			why := cmp.Or(failures[i], keyError(file, keys[i].whyAgent+", and no SSH agent has this key", nil).
				advised("run %s", "ssh-add "+privateFile(file)))
			why.Doing = "skipping the key " + file
			l.skipped = append(l.skipped, why)
			continue
		}

		if !hasKey(named, signer.PublicKey()) {
			l.usedFiles = append(l.usedFiles, file)
		}

		named = append(append(named, signer), l.certificateBeside(file, signers)...)
	}

	return named
}

// identitiesText describes the keys that useIdentities has gathered.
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
