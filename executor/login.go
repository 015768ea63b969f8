package executor

import (
	"bytes"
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
	// unusable says why the certificate beside the file isn't offered.
	unusable string
}

// Login describes how alsbot logs in with an identity_file.
type Login struct {
	Keys     string   // Keys describes the offered keys.
	Agent    string   // Agent is the socket of the SSH agent that signs, or "".
	Warnings []string // Warnings say why a host will refuse a certificate, and how to fix that.
}

// LoginWith returns how alsbot would log in with an identity_file, or with the SSH
// agent if that is "". It connects to no host.
func LoginWith(ctx context.Context, identityFile string) (Login, error) {
	l, err := readLogin(ctx, identityFile)
	if err != nil {
		return Login{}, err
	}
	defer l.close()
	told := Login{Keys: l.String()}
	if l.agent != nil {
		told.Agent = l.agent.socket
	}
	for _, cert := range l.certificates() {
		told.Keys += fmt.Sprintf(", with the certificate %s, valid %s", quoted(cert.KeyId), validUntil(cert))
	}
	for _, problem := range l.problems() {
		told.Warnings = append(told.Warnings, problem+": "+l.renewal())
	}
	return told, nil
}

// readLogin gathers the keys for an identity_file as ssh does. The agent signs if
// there is no file, or the file has a passphrase or is a public key.
func readLogin(ctx context.Context, file string) (*login, error) {
	l := &login{file: file}
	if file == "" {
		return l, l.useAgent(ctx, "no identity_file is set", nil)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, unreadableKey(file, err)
	}
	if public, _, _, _, bad := ssh.ParseAuthorizedKey(text); bad == nil && !bytes.Contains(text, []byte("PRIVATE KEY-----")) {
		err = l.useAgent(ctx, "it is a public key", public)
	} else {
		err = l.usePrivateKey(ctx, text)
	}
	if err != nil {
		return nil, err
	}
	l.addCertificate()
	return l, nil
}

func keyError(file, cause string, err error) *Error {
	if file == "" {
		return &Error{Kind: Setup, Doing: "looking for a key", Cause: cause, Err: err}
	}
	return &Error{Kind: Setup, Doing: "reading identity_file " + file, Cause: cause, Err: err}
}

func unreadableKey(file string, err error) *Error {
	if errors.Is(err, os.ErrNotExist) {
		return keyError(file, "there is no such file", err).
			advised("make a key with %s, or correct identity_file", "ssh-keygen -t ecdsa -f "+file)
	}
	return keyError(file, err.Error(), err).advised("let alsbot's user read it, or correct identity_file")
}

// usePrivateKey takes the text of the file, and refuses a key that others can read.
func (l *login) usePrivateKey(ctx context.Context, text []byte) error {
	info, err := os.Stat(l.file)
	if err != nil {
		return unreadableKey(l.file, err)
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return keyError(l.file, fmt.Sprintf("others can read it (mode %04o)", mode), nil).advised("run %s", "chmod 600 "+l.file)
	}
	signer, err := ssh.ParsePrivateKey(text)
	var locked *ssh.PassphraseMissingError
	switch {
	case errors.As(err, &locked):
		public := locked.PublicKey
		if public == nil { // the older format encrypts the public half too
			if public, err = readPublicKey(l.file + ".pub"); err != nil {
				const cause = "it has a passphrase, and alsbot needs its public half to find it in the SSH agent: "
				return keyError(l.file, cause+err.Error(), err).advised("run %s", fmt.Sprintf("ssh-keygen -y -f %s >%[1]s.pub", l.file))
			}
		}
		return l.useAgent(ctx, "it has a passphrase", public)
	case err != nil:
		return keyError(l.file, "it isn't a readable private key: "+err.Error(), err).advised("make one with %s", "ssh-keygen -t ecdsa")
	}
	l.signers = []ssh.Signer{signer}
	return nil
}

func readPublicKey(file string) (ssh.PublicKey, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	key, _, _, _, err := ssh.ParseAuthorizedKey(text)
	return key, err
}

// privateFile is the name of the private key, also if identity_file names a public one.
func (l *login) privateFile() string {
	return strings.TrimSuffix(strings.TrimSuffix(l.file, "-cert.pub"), ".pub")
}

func (l *login) certificateFile() string { return l.privateFile() + "-cert.pub" }

// addCertificate offers KEY-cert.pub after the key itself, as ssh does. A
// certificate that can't be used doesn't stop the key from being tried.
func (l *login) addCertificate() {
	key, err := readPublicKey(l.certificateFile())
	cert, isCert := key.(*ssh.Certificate)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return
	case err != nil:
		l.unusable = fmt.Sprintf("%s can't be read (%v)", l.certificateFile(), err)
		return
	case !isCert:
		l.unusable = l.certificateFile() + " isn't a certificate"
		return
	// The agent already offers the certificate.
	case slices.ContainsFunc(l.signers, func(s ssh.Signer) bool { return sameKey(s.PublicKey(), cert) }):
		return
	}
	for _, s := range l.signers {
		if signer, err := ssh.NewCertSigner(cert, s); err == nil {
			l.signers = append(l.signers, signer)
			return
		}
	}
	l.unusable = l.certificateFile() + " is the certificate of another key"
}

func (l *login) close() {
	if l.agent != nil {
		_ = l.agent.conn.Close()
	}
}

func (l *login) String() string {
	switch {
	case l.agent == nil:
		return "the key " + l.file
	case l.file == "":
		return "the keys of the SSH agent at " + l.agent.socket
	}
	return fmt.Sprintf("the key %s from the SSH agent at %s", l.file, l.agent.socket)
}

func (l *login) certificates() (all []*ssh.Certificate) {
	for _, s := range l.signers {
		// A key of the agent is only bytes until it is parsed.
		key, _ := ssh.ParsePublicKey(s.PublicKey().Marshal())
		if cert, ok := key.(*ssh.Certificate); ok {
			all = append(all, cert)
		}
	}
	return all
}

// problems says what is wrong with the certificates, unless one of them is good.
// It doesn't judge their principals, because a host may map other names to a user.
func (l *login) problems() (all []string) {
	if l.unusable != "" {
		all = append(all, l.unusable)
	}
	for _, cert := range l.certificates() {
		problem := certificateProblem(cert, ssh.UserCert, time.Now())
		if problem == "" {
			return nil
		}
		all = append(all, fmt.Sprintf("the certificate %s %s", quoted(cert.KeyId), problem))
	}
	return all
}

// renewal says how to replace a certificate.
func (l *login) renewal() string {
	if l.file == "" {
		return "get a new certificate and add it to the SSH agent; alsbot needs no restart"
	}
	return fmt.Sprintf("put a new certificate in %s; alsbot needs no restart", l.certificateFile())
}

// refusal explains why a handshake failed at the login; nil if it failed elsewhere.
func (l *login) refusal(ep endpoint, err error) *Error {
	e := &Error{Kind: Denied, Doing: "connecting to " + ep.Addr, Cause: fmt.Sprintf("%s doesn't accept %s", ep.User, l), Err: err}
	says := func(words string) bool { return strings.Contains(err.Error(), words) }
	tooMany := says("Too many authentication failures")
	switch {
	case l.agent != nil && says("agent: "):
		e.Kind = Setup
		e.Cause = fmt.Sprintf("the SSH agent at %s didn't sign: %s", l.agent.socket, quoted(err.Error()))
		return e.advised("check that it runs, and add the key without %s: no one is there to confirm", "ssh-add -c")
	case tooMany && l.file == "":
		e.Cause = fmt.Sprintf("the host ended the login before alsbot had tried all of %s", l)
		e.Next = "set identity_file to the public half of the right key"
		return e
	case !says("unable to authenticate") && !says("no common public key signature algorithm") && !tooMany:
		return nil
	}
	e.Next = "put its public half in that user's authorized_keys on that host (Ubuntu 12.04 takes no Ed25519 keys)"
	if problems := l.problems(); len(problems) > 0 {
		e.Cause += ": " + strings.Join(problems, ", and ")
		e.Next = l.renewal()
	} else if certs := l.certificates(); len(certs) > 0 {
		e.Cause += fmt.Sprintf(", nor the certificate %s, which is for %s", quoted(certs[0].KeyId), principals(certs[0]))
		e.Next = fmt.Sprintf("check that the certificate is for %s, and that TrustedUserCAKeys in that host's sshd_config has its authority, %s",
			ep.User, ssh.FingerprintSHA256(certs[0].SignatureKey))
	}
	return e
}
