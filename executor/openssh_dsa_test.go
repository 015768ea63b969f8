//go:build full

package executor_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"alsbot/executor"
)

// Releases have logged in with DSA keys, which x/crypto refuses from 0.59 on.
func TestOpenSSHLoginsWithDSA(t *testing.T) {
	authority, ofDSA := keygen(t, "ed25519"), keygen(t, "dsa")
	authorities := filepath.Join(t.TempDir(), "authorities")
	write(t, authorities, read(t, authority+".pub")+read(t, ofDSA+".pub"), 0o644)
	s := startSSHD(t, "PubkeyAcceptedAlgorithms +ssh-dss,ssh-dss-cert-v01@openssh.com\nCASignatureAlgorithms +ssh-dss\n"+
		"TrustedUserCAKeys "+authorities+"\n", "dsa", "ecdsa")
	logsIn := func(file string, isWarned bool) {
		t.Helper()
		node := s.target()
		node.IdentityFile = file
		must(t, logIn(t, node))
		login, err := node.Login(testContext(t))
		if err != nil || slices.ContainsFunc(login.Warnings, func(w string) bool { return strings.Contains(w, "DSA") }) != isWarned {
			t.Errorf("%v, and the warnings are %q", err, login.Warnings)
		}
	}
	t.Setenv("SSH_AUTH_SOCK", "")
	logsIn(s.identity, true)

	s.authorize(t)
	sign(t, authority, s.identity, "-n", s.target().User)
	logsIn(s.identity, true)
	rsa := keygen(t, "rsa")
	sign(t, ofDSA, rsa, "-n", s.target().User)
	logsIn(rsa, false)

	locked, old := keygen(t, "dsa"), keygen(t, "dsa")
	s.authorize(t, locked, old)
	startAgent(t, locked, old)
	lock(t, locked)
	lock(t, old, "-m", "PEM")
	for _, file := range []string{"", locked, locked + ".pub", old} {
		logsIn(file, true)
	}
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
	if keys, err := newExecutor(t).HostKeys(testContext(t), s.target()); err != nil || len(keys) != 1 || keys[0].Standing != executor.Unknown {
		t.Errorf("%+v, %v", keys, err)
	}
}
