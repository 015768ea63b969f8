package executor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
)

// login is what alsbot offers a host to log in. It is read anew for each
// connection, because certificates live for hours and an agent's keys come and go.
type login struct {
	signers []ssh.Signer
	file    string     // file is the identity_file, or "" for all keys of the agent.
	agent   *agentConn // agent is nil if the key in the file signs.
	// unusable says why a certificate beside a file isn't offered.
	unusable []string

	identities *Identities // identities is nil unless alsbot tries several keys as ssh does. file is "" then.
	usedFiles  []string    // usedFiles are the files of identities whose keys are offered.
	skipped    []*Error    // skipped says why the other files, or the agent, can't be used.
}

// Login describes how alsbot logs in to a host.
type Login struct {
	Keys     string   // Keys describes the offered keys.
	Agent    string   // Agent is the socket of the SSH agent that signs, or "".
	Warnings []string // Warnings say why a key or a certificate won't work, and how to fix that.
}

// usualAuthTries is sshd's default for MaxAuthTries.
const usualAuthTries = 6

// fewerKeys is the advice for a login that offers more keys than a host allows attempts.
const fewerKeys = "list only the right keys in identities.files, and set identities.only to true"

// Login returns how alsbot would log in to the target. It connects to no host.
func (t Target) Login(ctx context.Context) (Login, error) {
	l, err := readLogin(ctx, t)
	if err != nil {
		return Login{}, err
	}
	defer l.close()

	description := Login{Keys: l.String()}
	for _, skipped := range l.skipped {
		description.Warnings = append(description.Warnings, skipped.Error())
	}

	if l.agent != nil {
		description.Agent = l.agent.socket
	}

	for _, cert := range l.certificates() {
		description.Keys += fmt.Sprintf(", with the certificate %s, valid %s", quoted(cert.KeyId), validUntil(cert))
	}

	for _, problem := range l.problems() {
		description.Warnings = append(description.Warnings, problem+": "+l.renewal())
	}

	if l.identities != nil && len(l.signers) > usualAuthTries {
		warning := fmt.Sprintf("alsbot has %d keys to try, and sshd usually allows %d. If a login fails, %s",
			len(l.signers), usualAuthTries, fewerKeys)
		description.Warnings = append(description.Warnings, warning)
	}
	return description, nil
}

// readLogin gathers the SSH keys that alsbot offers a target. If the config lists several keys (identities), it tries them as ssh does,
// the identity file first. Otherwise it uses the identity file. The SSH agent then signs if there is no such file, or if the file has a
// passphrase or contains a public key. After a success, the caller must close the login.
func readLogin(ctx context.Context, t Target) (*login, error) {
	l := &login{}
	if ids, _ := t.offered(); ids != nil {
		if t.IdentityFile != "" {
			ids.Files = slices.Insert(ids.Files, 0, t.IdentityFile)
		}
		return l, l.useIdentities(ctx, *ids)
	}

	l.file = t.IdentityFile
	if l.file == "" {
		return l, l.useAgent(ctx, "no identity_file is set", nil)
	}

	key, failure := readKeyFile(l.file)
	if failure != nil {
		return nil, failure
	}

	if key.signer != nil {
		l.offer(key.signer)
	} else if err := l.useAgent(ctx, key.whyAgent, key.public); err != nil {
		return nil, err
	}

	l.offer(l.certificateBeside(l.file, l.signers)...)
	return l, nil
}

// offer adds the keys that aren't offered yet. Each offer uses up one of the attempts that a host allows.
func (l *login) offer(signers ...ssh.Signer) {
	for _, s := range signers {
		if !hasKey(l.signers, s.PublicKey()) {
			l.signers = append(l.signers, s)
		}
	}
}

func hasKey(signers []ssh.Signer, key ssh.PublicKey) bool {
	return slices.ContainsFunc(signers, func(s ssh.Signer) bool { return sameKey(s.PublicKey(), key) })
}

// certificateBeside returns the signer for the certificate KEY-cert.pub beside a key file, if one of the signers has its key. The result
// has at most one element. A certificate that can't be used is recorded in l.unusable, and doesn't stop the key from being tried.
func (l *login) certificateBeside(file string, signers []ssh.Signer) []ssh.Signer {
	file = certificateFile(file)
	key, err := readPublicKey(file)
	switch {
	case errors.Is(err, os.ErrNotExist): // Most keys have no certificate.
	case err != nil:
		l.unusable = append(l.unusable, fmt.Sprintf("%s can't be read (%v)", file, err))
	case !isCertificate(key):
		l.unusable = append(l.unusable, file+" isn't a certificate")
	default:
		if signer := signerFor(key, signers); signer != nil {
			return []ssh.Signer{signer}
		}
		l.unusable = append(l.unusable, file+" is the certificate of another key")
	}

	return nil
}

// close closes the connection to the SSH agent, if there is one.
func (l *login) close() {
	if l.agent != nil {
		_ = l.agent.conn.Close()
	}
}

// String describes the offered keys for a message, as in "the key FILE".
func (l *login) String() string {
	switch {
	// The config lists several keys to try.
	case l.identities != nil:
		return l.identitiesText()
	case l.agent == nil:
		return "the key " + l.file
	// No identity_file is set.
	case l.file == "":
		return "the keys of the SSH agent at " + l.agent.socket
	}
	return fmt.Sprintf("the key %s from the SSH agent at %s", l.file, l.agent.socket)
}

// certificates returns the certificates among the offered keys.
func (l *login) certificates() (certs []*ssh.Certificate) {
	for _, s := range l.signers {
		// A key of the agent is only bytes until it is parsed.
		key, _ := ssh.ParsePublicKey(s.PublicKey().Marshal())
		if cert, ok := key.(*ssh.Certificate); ok {
			certs = append(certs, cert)
		}
	}
	return certs
}

// problems says what is wrong with the login's certificates. It returns nil if one certificate is valid.
// It doesn't judge their principals, because a host may map other names to a user.
func (l *login) problems() (problems []string) {
	problems = slices.Clone(l.unusable)
	for _, cert := range l.certificates() {
		problem := certificateProblem(cert, ssh.UserCert, time.Now())
		if problem == "" {
			return nil
		}
		problems = append(problems, fmt.Sprintf("the certificate %s %s", quoted(cert.KeyId), problem))
	}
	return problems
}

// renewal returns the advice for replacing a login certificate, which depends on where alsbot takes its keys from.
func (l *login) renewal() string {
	// The config lists several keys, in files or in the agent.
	if l.identities != nil {
		return "get a new certificate, and replace the old one in its file or in the SSH agent; alsbot needs no restart"
	}
	// No identity_file is set, so all keys come from the agent.
	if l.file == "" {
		return "get a new certificate and add it to the SSH agent; alsbot needs no restart"
	}
	return fmt.Sprintf("put a new certificate in %s; alsbot needs no restart", certificateFile(l.file))
}

// refusal explains a handshake that failed at the login. It returns nil if the handshake failed at another step. The library has no
// error types for these failures, so refusal reads the text of err.
func (l *login) refusal(ep endpoint, server serverVersion, err error) *Error {
	e := &Error{Kind: Denied, Doing: "connecting to " + ep.Addr, Cause: fmt.Sprintf("%s doesn't accept %s", ep.User, l), Err: err}
	mentions := func(words string) bool { return strings.Contains(err.Error(), words) }
	tooMany := mentions("Too many authentication failures")
	keysRejected := mentions("unable to authenticate") || mentions("no common public key signature algorithm")

	switch {
	case l.agent != nil && mentions("agent: "):
		e.Kind = Setup
		e.Cause = fmt.Sprintf("the SSH agent at %s didn't sign: %s", l.agent.socket, quoted(err.Error()))
		return e.advised("check that it runs, and add the key without %s: no one is there to confirm", "ssh-add -c")
	// No single key file is set, so alsbot offered the agent's keys or a configured list (identities).
	case tooMany && l.file == "":
		e.Cause = fmt.Sprintf("the host ended the login before alsbot had tried all of %s", l)
		e.Next = "set identity_file to the public half of the right key"
		if l.identities != nil {
			e.Cause = fmt.Sprintf("the host ended the login after too many wrong keys (MaxAuthTries), and alsbot has %d to try", len(l.signers))
			e.Next = fewerKeys
		}
		return e
	case !keysRejected && !tooMany:
		return nil
	}

	return l.adviseOnRejection(e, ep, server)
}

// adviseOnRejection completes e, the error of a login whose keys the server rejected, with the likely reason and its fix. It returns e.
func (l *login) adviseOnRejection(e *Error, ep endpoint, server serverVersion) *Error {
	e.Next = "put its public half in that user's authorized_keys on that host"
	isOtherType := func(s ssh.Signer) bool { return plainKey(s.PublicKey()).Type() != ssh.KeyAlgoED25519 }
	if server.lacksEd25519() && !slices.ContainsFunc(l.signers, isOtherType) {
		return e.advised("its OpenSSH is too old for Ed25519 keys, so make a key with %s, and "+e.Next, "ssh-keygen -t ecdsa")
	}

	// The config lists several keys, and the host needs only one of them.
	if l.identities != nil {
		e.Next = "put the public half of one key in that user's authorized_keys on that host"
	}

	// An invalid certificate is the likeliest reason. With a valid one, the host may not trust its authority or its user names.
	if problems := l.problems(); len(problems) > 0 {
		e.Cause += ": " + strings.Join(problems, ", and ")
		e.Next = l.renewal()
	} else if certs := l.certificates(); len(certs) > 0 {
		e.Cause += fmt.Sprintf(", nor the certificate %s, which is for %s", quoted(certs[0].KeyId), principals(certs[0]))
		e.Next = fmt.Sprintf("check that the certificate is for %s, and that TrustedUserCAKeys in that host's sshd_config has its authority, %s",
			ep.User, ssh.FingerprintSHA256(certs[0].SignatureKey))
	}

	// These errors are about keys that alsbot couldn't offer, such as an unreadable file.
	for _, skipped := range l.skipped {
		e.Next += ". Also, alsbot is " + skipped.Error()
		e.Commands = append(e.Commands, skipped.Commands...)
	}

	return e
}
