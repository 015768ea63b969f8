//go:build full

package executor_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/executor"
)

// The server accepts DSA, so each refusal is alsbot's own.
func TestOpenSSHLoginsWithDSA(t *testing.T) {
	authority, ofDSA := keygen(t, "ed25519"), keygen(t, "dsa")
	authorities := filepath.Join(t.TempDir(), "authorities")
	write(t, authorities, read(t, authority+".pub")+read(t, ofDSA+".pub"), 0o644)
	s := startSSHD(t, "PubkeyAcceptedAlgorithms +ssh-dss,ssh-dss-cert-v01@openssh.com\nCASignatureAlgorithms +ssh-dss\n"+
		"TrustedUserCAKeys "+authorities+"\n", "dsa", "ecdsa")
	withKey := func(file string) executor.Target {
		node := s.target()
		node.IdentityFile = file
		return node
	}
	isRefused := func(node executor.Target) {
		t.Helper()
		for _, node.Legacy = range []bool{false, true} {
			checkRefused(t, logIn(t, node), executor.Setup, "DSA", "ssh-keygen -t ecdsa")
		}
		if _, err := node.Login(testContext(t)); !errors.Is(err, executor.ErrDSAKey) {
			t.Errorf("%s: %v", node.IdentityFile, err)
		}
	}

	t.Setenv("SSH_AUTH_SOCK", "")
	isRefused(withKey(s.identity))
	sign(t, authority, s.identity, "-n", s.target().User)
	isRefused(withKey(s.identity + "-cert.pub"))

	rsa := keygen(t, "rsa")
	sign(t, ofDSA, rsa, "-n", s.target().User)
	must(t, logIn(t, withKey(rsa)))

	locked, old := keygen(t, "dsa"), keygen(t, "dsa")
	s.authorize(t, locked, old)
	startAgent(t, locked, old)
	lock(t, locked)
	lock(t, old, "-m", "PEM")
	for _, file := range []string{"", locked, locked + ".pub", old} {
		isRefused(withKey(file))
	}
	isRefused(withKey("").Offering(&executor.Identities{}))
	isRefused(withKey("").Offering(&executor.Identities{Files: []string{locked}, Only: true}))

	// Beside another key, a DSA key is skipped. The refusal of the host then names it.
	weak, strong := keygen(t, "dsa"), keygen(t, "ecdsa")
	startAgent(t, weak, strong)
	s.authorize(t, weak)
	checkRefused(t, logIn(t, withKey("")), executor.Denied, "DSA", "ssh-keygen -t ecdsa")
	s.authorize(t, strong)
	must(t, logIn(t, withKey("")))
}

func TestOpenSSHHostsWithDSA(t *testing.T) {
	t.Parallel()
	const offered = "HostKeyAlgorithms +ssh-dss\n"
	only := startSSHD(t, offered, "ecdsa", "dsa")
	checkRefused(t, logIn(t, only.target()), executor.HostKey, "it has only a DSA host key", "ssh-keygen -A", "alsbot trust")

	s := startSSHD(t, offered, "ecdsa", "dsa", "ecdsa")
	both := read(t, s.known)
	write(t, s.known, both+"@revoked * "+read(t, keygen(t, "dsa")+".pub"), 0o644)
	must(t, logIn(t, s.target()))
	if unread := executor.UnreadLines(s.known); len(unread) > 0 {
		t.Errorf("lines with DSA keys count as unreadable: %v", unread)
	}

	key := keygen(t, "ecdsa")
	sign(t, keygen(t, "dsa"), key, "-h")
	signed := startSSHD(t, "HostKey "+key+"\nHostCertificate "+key+"-cert.pub\n", "ecdsa")
	authority := "@cert-authority * " + read(t, keygen(t, "ed25519")+".pub")
	write(t, signed.known, authority, 0o644)
	checkRefused(t, logIn(t, signed.target()), executor.HostKey, "its host certificate is signed with DSA")
	write(t, signed.known, authority+knownName(signed.addr)+" "+read(t, key+".pub"), 0o644)
	must(t, logIn(t, signed.target()))

	write(t, s.known, strings.SplitAfter(both, "\n")[0], 0o644)
	checkRefused(t, logIn(t, s.target()), executor.HostKey, "has only a DSA key for it", "alsbot trust")
	if keys, err := newExecutor(t).HostKeys(testContext(t), s.target(), executor.EachKey); err != nil || len(keys) != 1 || keys[0].Status != executor.Unknown {
		t.Errorf("%+v, %v", keys, err)
	}
}
