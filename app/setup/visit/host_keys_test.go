package visit

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/pem"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"

	"alsbot/executor"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newKeys returns an ECDSA key and an Ed25519 key.
func newKeys(t *testing.T) (keys []ssh.Signer) {
	first, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	_, second, err := ed25519.GenerateKey(nil)
	must(t, err)
	for _, key := range []any{first, second} {
		signer, err := ssh.NewSignerFromKey(key)
		must(t, err)
		keys = append(keys, signer)
	}
	return keys
}

// countingHost starts an SSH server that accepts every login and counts its connections.
func countingHost(t *testing.T, keys []ssh.Signer) (addr string, connections *atomic.Int64) {
	config := &ssh.ServerConfig{NoClientAuth: true}
	for _, key := range keys {
		config.AddHostKey(key)
	}
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	connections = new(atomic.Int64)
	go func() {
		for {
			nc, err := listener.Accept()
			if err != nil {
				return
			}
			connections.Add(1)
			go func() {
				if _, channels, requests, err := ssh.NewServerConn(nc, config); err == nil {
					go ssh.DiscardRequests(requests)
					for channel := range channels {
						if session, _, err := channel.Accept(); err == nil {
							_ = session.Close()
						}
					}
				}
			}()
		}
	}()
	return listener.Addr().String(), connections
}

func TestTheVisitMakesFewConnections(t *testing.T) {
	own, other := newKeys(t), newKeys(t)
	_, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	block, err := ssh.MarshalPrivateKey(private, "")
	must(t, err)
	identity := filepath.Join(t.TempDir(), "id")
	must(t, os.WriteFile(identity, pem.EncodeToMemory(block), 0o600))
	for name, c := range map[string]struct {
		known, revoked, accepted, want []ssh.Signer
		asks                           bool
		connections                    int64 // This includes the login that follows.
		failure                        string
	}{
		"known":                {known: own, want: own, connections: 1},
		"accepted earlier":     {accepted: own[1:], want: own[1:], connections: 1},
		"unknown":              {want: own[:1], asks: true, connections: 2},
		"with a revoked key":   {known: []ssh.Signer{own[0], other[1]}, revoked: other[1:], want: own[:1], connections: 1},
		"changed":              {known: other, connections: 2, failure: "isn't the one that your ssh knows"},
		"accepted and rebuilt": {accepted: other[:1], want: own[:1], asks: true, connections: 3},
	} {
		t.Run(name, func(t *testing.T) {
			addr, connections := countingHost(t, own)
			linesOf := func(marker string, keys []ssh.Signer) (lines []string) {
				for _, key := range keys {
					lines = append(lines, marker+knownhosts.Line([]string{addr}, key.PublicKey()))
				}
				return lines
			}
			asked := false
			v := &Visit{Accepted: linesOf("", c.accepted), exec: executor.New(slog.New(slog.DiscardHandler)),
				Accept: func([]executor.HostKeyOf) error { asked = true; return nil }}
			defer v.Close()
			host := executor.Target{Name: "web1", Addr: addr, User: "ann", IdentityFile: identity, KnownHosts: filepath.Join(t.TempDir(), "known")}
			known := strings.Join(append(linesOf("", c.known), linesOf("@revoked ", c.revoked)...), "\n")
			must(t, os.WriteFile(host.KnownHosts, []byte(known), 0o600))
			switch err := v.trustHostKeys(t.Context(), []executor.Target{host}); {
			case c.failure == "":
				must(t, err)
				_, _ = Run(t.Context(), v.exec, host, "true") // The server runs no commands.
				if v.exec.Connections() != 1 {
					t.Error("the login has failed")
				}
			case err == nil || !strings.Contains(err.Error(), c.failure):
				t.Errorf("the error is %v", err)
			}
			var got []string
			for _, key := range v.Keys {
				got = append(got, key.Line)
			}
			slices.Sort(got)
			if !slices.Equal(got, linesOf("", c.want)) || asked != c.asks || connections.Load() != c.connections {
				t.Errorf("%d connections, asked: %v, keys: %q", connections.Load(), asked, got)
			}
		})
	}
}
