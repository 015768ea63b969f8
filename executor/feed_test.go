//go:build full

package executor_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"path/filepath"
	"sync/atomic"
	"testing"

	"alsbot/executor"
)

// zeros is a stdin without end that counts what is read of it. The command's
// end doesn't wait for the last read: ssh may still be in it.
type zeros struct{ read atomic.Int64 }

func (z *zeros) Read(p []byte) (int, error) {
	clear(p)
	z.read.Add(int64(len(p)))
	return len(p), nil
}

// A command gets all of its stdin, as whatever user, and the login's profile
// none of it.
func TestOpenSSHFeed(t *testing.T) {
	t.Parallel()
	needRoot(t)
	s := startSSHD(t, "", "ecdsa", "ecdsa")
	x := newExecutor(t)
	write(t, filepath.Join(s.dir, "helion", ".bash_profile"), "cat\n", 0o644)
	write(t, filepath.Join(s.dir, "root", ".bash_profile"), "cat\n", 0o644)
	data := bytes.Repeat([]byte("\x00\xff\r\n'~.\n"), 700_001)
	sum := sha256.Sum256(data)
	for _, user := range []string{"", "helion", "noisy"} {
		node := s.target()
		node.RunAs = user
		var out bytes.Buffer
		status, err := x.Feed(testContext(t), node, sh("sha256sum; exit 5"), bytes.NewReader(data), &out)
		if want := hex.EncodeToString(sum[:]) + "  -\n"; err != nil || status != 5 || out.String() != want {
			t.Errorf("as %q: %d %v %q", user, status, err, &out)
		}
	}
}

// A command that ends early ends the reading, and a stdin that can't be read is
// no success.
func TestOpenSSHFeedEndsEarly(t *testing.T) {
	t.Parallel()
	needRoot(t)
	s := startSSHD(t, "", "ecdsa", "ecdsa")
	x := newExecutor(t)
	var in zeros
	if status, err := x.Feed(testContext(t), s.target(), sh("head -c 9 >/dev/null; exit 7"), &in, io.Discard); err != nil || status != 7 {
		t.Errorf("%d %v", status, err)
	}
	if n := in.read.Load(); n > 16<<20 {
		t.Errorf("%d bytes were read for a command that took 9", n)
	}
	broken := io.MultiReader(bytes.NewReader([]byte("some")), errorReader{})
	if _, err := x.Feed(testContext(t), s.target(), sh("cat >/dev/null"), broken, io.Discard); kind(err) != executor.Interrupted {
		t.Errorf("with a stdin that breaks: %v", err)
	}
}

type errorReader struct{}

func (errorReader) Read([]byte) (int, error) { return 0, errors.New("the disk is gone") }
