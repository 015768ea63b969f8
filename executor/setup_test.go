package executor_test

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"alsbot/executor"
	"golang.org/x/crypto/ssh/agent"
)

func newExecutor(t testing.TB) *executor.Executor {
	x := executor.New(slog.New(slog.DiscardHandler))
	t.Cleanup(func() { _ = x.Close() })
	return x
}

func writeKey(t testing.TB, path, kind string) ssh.PublicKey {
	t.Helper()
	var key any
	var err error
	switch kind {
	case "rsa":
		key, err = rsa.GenerateKey(rand.Reader, 2048)
	case "dsa": // The library can neither write nor read such a key.
		must(t, exec.Command("ssh-keygen", "-q", "-t", "dsa", "-m", "PEM", "-N", "", "-f", path).Run())
		blob, err := base64.StdEncoding.DecodeString(strings.Fields(read(t, path+".pub"))[1])
		must(t, err)
		return &agent.Key{Format: "ssh-dss", Blob: blob}
	case "ed25519":
		_, key, err = ed25519.GenerateKey(rand.Reader)
	default:
		key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	must(t, err)
	block, err := ssh.MarshalPrivateKey(key, "")
	must(t, err)
	write(t, path, string(pem.EncodeToMemory(block)), 0o600)
	signer, err := ssh.NewSignerFromKey(key)
	must(t, err)
	return signer.PublicKey()
}

func write(t testing.TB, path, text string, mode os.FileMode) {
	t.Helper()
	must(t, os.WriteFile(path, []byte(text), mode))
}

func read(t testing.TB, path string) string {
	t.Helper()
	p, err := os.ReadFile(path)
	must(t, err)
	return string(p)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func kind(err error) executor.Kind {
	if e, ok := errors.AsType[*executor.Error](err); ok {
		return e.Kind
	}
	return ""
}

// checkRefused checks an error's kind, and that its text names the node and has
// these words.
func checkRefused(t testing.TB, err error, want executor.Kind, words ...string) {
	t.Helper()
	if kind(err) != want {
		t.Fatalf("kind %q, not %q: %v", kind(err), want, err)
	}
	for _, w := range append(words, "node 1: ") {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("no %q in: %v", w, err)
		}
	}
	var e *executor.Error
	if !errors.As(err, &e) || strings.Count(e.Next, "`") != 2*len(e.Commands) {
		t.Errorf("commands that are not those of the advice: %v", err)
		return
	}
	for _, c := range e.Commands {
		if !strings.Contains(e.Next, "`"+c+"`") {
			t.Errorf("%q is not named: %v", c, err)
		}
	}
}
