package executor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
)

// agentTimeout is how long the SSH agent may take to answer one request.
const agentTimeout = 20 * time.Second

// agentConn is a connection to the SSH agent. It lasts for one login, and is never
// forwarded to a host.
type agentConn struct {
	conn   net.Conn
	socket string
}

func (a *agentConn) Read(p []byte) (int, error) { return a.conn.Read(p) }

// Write sends a request and limits the wait for its answer.
func (a *agentConn) Write(p []byte) (int, error) {
	if err := a.conn.SetDeadline(time.Now().Add(agentTimeout)); err != nil {
		return 0, err
	}
	return a.conn.Write(p)
}

// useAgent takes the login's keys from the agent that SSH_AUTH_SOCK names. It takes only the key public and its certificates, or all
// keys if public is nil. why says why the agent is needed, as in "it has a passphrase", and begins the cause of an error.
func (l *login) useAgent(ctx context.Context, why string, public ssh.PublicKey) error {
	const alternative = ", or set identity_file to a private key without a passphrase"
	socket := os.Getenv("SSH_AUTH_SOCK")
	if socket == "" {
		return keyError(l.file, why+", and there is no SSH agent: SSH_AUTH_SOCK isn't set", nil).
			advised("set SSH_AUTH_SOCK in alsbot's environment" + alternative)
	}

	signers, err := l.askAgent(ctx, socket)
	if err != nil {
		return keyError(l.file, fmt.Sprintf("%s, and the SSH agent at %s doesn't answer: %v", why, socket, innermost(err)), nil).
			advised("start the agent as alsbot's user, or correct SSH_AUTH_SOCK")
	}

	agentProblem := "has no keys, or is locked"
	if public != nil && len(signers) > 0 {
		agentProblem = "doesn't have this key"
		signers = signersOfKey(signers, public)
	}

	l.signers = l.withoutDSA(signers)
	if len(l.signers) > 0 {
		return nil
	}

	l.close()
	if len(signers) > 0 {
		return refuseDSALogin(l.file, "the SSH agent at "+socket+" has only DSA keys for this login")
	}

	file := "KEY"
	// Without an identity_file, the advice keeps the placeholder.
	if l.file != "" {
		file = privateFile(l.file)
	}
	return keyError(l.file, fmt.Sprintf("%s, and the SSH agent at %s %s", why, socket, agentProblem), nil).
		advised("run %s with that socket in SSH_AUTH_SOCK; alsbot needs no restart", "ssh-add "+file)
}

// signersOfKey returns the signers that offer the key public, or a certificate for that key.
func signersOfKey(signers []ssh.Signer, public ssh.PublicKey) []ssh.Signer {
	var matching []ssh.Signer
	for _, s := range signers {
		if sameKey(plainKey(s.PublicKey()), plainKey(public)) || certifies(s.PublicKey(), public) {
			matching = append(matching, s)
		}
	}
	return matching
}

// withoutDSA returns the agent's keys that alsbot may offer. If it leaves out a DSA key, it records that in l.skipped, so that the
// error of a failed login and `alsbot check` report the key.
func (l *login) withoutDSA(agentKeys []ssh.Signer) []ssh.Signer {
	var usable []ssh.Signer
	for _, s := range agentKeys {
		if !isDSA(s.PublicKey()) {
			usable = append(usable, s)
		}
	}

	// With identities.only, the agent's other keys aren't offered anyway, so a DSA key among them needs no warning.
	wouldBeOffered := l.identities == nil || !l.identities.Only
	if len(usable) < len(agentKeys) && wouldBeOffered {
		skipped := refuseDSALogin("", "it is a DSA key")
		skipped.Doing = "skipping a key of the SSH agent at " + l.agent.socket
		l.skipped = append(l.skipped, skipped)
	}
	return usable
}

// askAgent connects to the agent and returns its keys. The connection stays open in l.agent, because the keys need it to sign.
func (l *login) askAgent(ctx context.Context, socket string) ([]ssh.Signer, error) {
	d := net.Dialer{Timeout: agentTimeout}
	conn, err := d.DialContext(ctx, "unix", socket)
	if err != nil {
		return nil, err
	}

	l.agent = &agentConn{conn: conn, socket: socket}
	stopWatching := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stopWatching()

	signers, err := agent.NewClient(l.agent).Signers()
	if err != nil {
		l.close()
		return nil, err
	}
	return signers, nil
}

// innermost unwraps an error down to its root cause. For a network error, that text doesn't repeat the socket's name.
func innermost(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}
