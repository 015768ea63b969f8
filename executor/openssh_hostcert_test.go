//go:build full

package executor_test

import (
	"context"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/executor"
)

// A host certificate counts as it does for ssh, for a connection and for HostKeys.
func TestOpenSSHHostCertificate(t *testing.T) {
	t.Setenv("SSH_AUTH_SOCK", "")
	authority, stranger := keygen(t, "ed25519"), keygen(t, "ed25519")
	const expired = "-h -n HOST -V " + longAgo
	const noPrincipals = "has no principals"
	for _, c := range []struct {
		name, kind string
		by, sign   string // the authority, "" for no certificate, and ssh-keygen's arguments
		known      string // CA, KEY and OTHER are keys; HOST and NAME are the address without and with its port
		refusal    string
		standing   executor.KeyStatus // "" for an error
	}{
		{"of the authority's type", "ed25519", authority, "-h -n HOST", "@cert-authority NAME CA", "", executor.Trusted},
		{"of another type", "ecdsa", authority, "-h -n HOST", "@cert-authority * CA", "", executor.Trusted},
		{"for any host", "ecdsa", authority, "-h", "@cert-authority NAME CA", noPrincipals, executor.Unknown},
		{"for any host, of a listed key", "ecdsa", authority, "-h", "@cert-authority NAME CA\nNAME KEY", "", executor.Trusted},
		{"with a critical option", "ecdsa", authority, "-h -n HOST -O critical:only=this", "@cert-authority NAME CA",
			"unsupported critical option", executor.Unknown},
		{"of RSA", "rsa", authority, "-h -n HOST", "@cert-authority 127.* CA", "", executor.Trusted},
		{"an authority without the port", "ecdsa", authority, "-h -n HOST", "@cert-authority HOST CA", "", executor.Trusted},
		{"a wildcard as principal", "ecdsa", authority, "-h -n 127.*", "@cert-authority NAME CA", "", executor.Trusted},
		{"a wildcard for other hosts", "ecdsa", authority, "-h -n *.test,[1]27.*", "@cert-authority NAME CA", "not for 127.", executor.Unknown},
		{"beside a former key", "ecdsa", authority, "-h -n HOST", "NAME OTHER\n@cert-authority * CA", "", executor.Trusted},
		{"expired, of a listed key", "ecdsa", authority, expired, "@cert-authority NAME CA\nNAME KEY", "", executor.Trusted},
		{"none, and a listed key", "ed25519", "", "", "@cert-authority NAME CA\nNAME KEY", "", executor.Trusted},
		{"expired", "ed25519", authority, expired, "@cert-authority NAME CA", "expired at 2020-01-02 03:04 UTC", executor.Unknown},
		{"of another host", "ecdsa", authority, "-h -n db", "@cert-authority NAME CA", `is for "db", not for 127.`, executor.Unknown},
		{"of another authority", "ecdsa", stranger, "-h -n HOST", "@cert-authority NAME CA", "isn't its authority", executor.Unknown},
		{"none", "ed25519", "", "", "@cert-authority NAME CA", "shows no host certificate", executor.Unknown},
		{"no authority for it", "ecdsa", authority, "-h -n HOST", "@cert-authority *.example CA", "key isn't in", executor.Unknown},
		{"a revoked key", "ecdsa", authority, "-h -n HOST", "@cert-authority NAME CA\n@revoked * KEY", "is revoked", ""},
		{"a revoked authority", "ecdsa", authority, "-h -n HOST", "@cert-authority NAME CA\n@revoked * CA", "is revoked", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			key := keygen(t, c.kind)
			s := startSSHD(t, "HostKey "+key+"\n", "ecdsa")
			host, _, _ := net.SplitHostPort(s.addr)
			public := func(file string) string { return strings.TrimSpace(read(t, file+".pub")) }
			fill := strings.NewReplacer("HOST", host, "NAME", knownName(s.addr), "CA", public(authority), "KEY", public(key),
				"OTHER", public(keygen(t, "ecdsa"))).Replace
			if c.by != "" { // the certificate needs the server's address
				sign(t, c.by, key, strings.Fields(fill(c.sign))...)
				config := filepath.Join(s.dir, "sshd_config")
				write(t, config, read(t, config)+"HostCertificate "+key+"-cert.pub\n", 0o644)
				s.stop()
				s.start(t)
			}
			write(t, s.known, fill(c.known)+"\n", 0o644)
			if strings.HasSuffix(c.sign, "-n 127.*") { // ssh does the same from 10.3 on.
				must(t, logIn(t, s.target()))
			} else if c.refusal == noPrincipals { // Older versions of ssh accept such a certificate.
				node := s.target()
				checkRefused(t, logIn(t, node), executor.HostKey, noPrincipals, "-h -n "+host, "alsbot sent nothing")
				node.Legacy = true
				checkRefused(t, logIn(t, node), executor.HostKey, noPrincipals)
			} else if c.refusal == "" {
				likeSSH(t, s.target(), "")
			} else {
				likeSSH(t, s.target(), executor.HostKey, c.refusal, "alsbot sent nothing")
			}
			keys, err := newExecutor(t).HostKeys(testContext(t), s.target(), executor.EachKey)
			if c.standing == "" {
				checkRefused(t, err, executor.HostKey, c.refusal)
			} else if err != nil || len(keys) != 1 || keys[0].Status != c.standing {
				t.Errorf("%+v, %v", keys, err)
			} else if keys[0].Note != "" && !strings.Contains(keys[0].Note, c.refusal) {
				t.Errorf("the note is %q", keys[0].Note)
			}
		})
	}
}

func TestOneConnectionShowsAKeyUnlessAnotherMayBeRevoked(t *testing.T) {
	t.Parallel()
	s := startSSHD(t, "", "ecdsa", "ecdsa", "rsa", "ed25519")
	ctx, lines := testContext(t), strings.SplitAfter(read(t, s.known), "\n")
	for known, want := range map[string]executor.KeyStatus{lines[2]: executor.Trusted, "": executor.Unknown} {
		write(t, s.known, known, 0o644)
		x, connections := newExecutor(t), 0
		executor.DialWith(x, func(ctx context.Context, addr string) (net.Conn, error) {
			connections++
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		})
		if keys, err := x.HostKeys(ctx, s.target(), executor.OneKey); err != nil || len(keys) != 1 || keys[0].Status != want || connections != 1 {
			t.Errorf("after %d connections: %+v, %v", connections, keys, err)
		}
	}
	write(t, s.known, "@revoked "+lines[2], 0o644)
	if keys, err := newExecutor(t).HostKeys(ctx, s.target(), executor.OneKey); err == nil || !strings.Contains(err.Error(), "revoked") {
		t.Errorf("%+v, %v", keys, err)
	}
}
