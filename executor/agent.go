package executor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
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

// useAgent takes the keys of the agent that SSH_AUTH_SOCK names: those that belong
// to public, or all if public is nil. why says why the agent is needed.
func (l *login) useAgent(ctx context.Context, why string, public ssh.PublicKey) error {
	const other = ", or set identity_file to a private key without a passphrase"
	socket := os.Getenv("SSH_AUTH_SOCK")
	if socket == "" {
		return keyError(l.file, why+", and there is no SSH agent: SSH_AUTH_SOCK isn't set", nil).
			advised("set SSH_AUTH_SOCK in alsbot's environment" + other)
	}
	signers, err := l.askAgent(ctx, socket)
	if err != nil {
		return keyError(l.file, fmt.Sprintf("%s, and the SSH agent at %s doesn't answer: %v", why, socket, innermost(err)), nil).
			advised("start the agent as alsbot's user, or correct SSH_AUTH_SOCK")
	}
	lacks := "has no keys, or is locked"
	if public != nil && len(signers) > 0 {
		lacks = "doesn't have this key"
		signers = slices.DeleteFunc(signers, func(s ssh.Signer) bool {
			return !sameKey(plainKey(s.PublicKey()), plainKey(public)) && !certifies(s.PublicKey(), public)
		})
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
	if l.file != "" {
		file = privateFile(l.file)
	}
	return keyError(l.file, fmt.Sprintf("%s, and the SSH agent at %s %s", why, socket, lacks), nil).
		advised("run %s with that socket in SSH_AUTH_SOCK; alsbot needs no restart", "ssh-add "+file)
}

// withoutDSA returns the agent's keys that alsbot may offer. If it leaves out a DSA key, a failed login and `alsbot check` say so.
func (l *login) withoutDSA(held []ssh.Signer) []ssh.Signer {
	var usable []ssh.Signer
	for _, s := range held {
		if !isDSA(s.PublicKey()) {
			usable = append(usable, s)
		}
	}

	wouldBeOffered := l.identities == nil || !l.identities.Only
	if len(usable) < len(held) && wouldBeOffered {
		skipped := refuseDSALogin("", "it is a DSA key")
		skipped.Doing = "skipping a key of the SSH agent at " + l.agent.socket
		l.skipped = append(l.skipped, skipped)
	}
	return usable
}

// askAgent connects to the agent and returns its keys.
func (l *login) askAgent(ctx context.Context, socket string) ([]ssh.Signer, error) {
	d := net.Dialer{Timeout: agentTimeout}
	conn, err := d.DialContext(ctx, "unix", socket)
	if err != nil {
		return nil, err
	}

	l.agent = &agentConn{conn: conn, socket: socket}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	signers, err := agent.NewClient(l.agent).Signers()
	if err != nil {
		l.close()
	}
	return signers, err
}

// innermost returns the first cause of an error, which doesn't repeat the socket's name.
func innermost(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}
