//go:build full

package apt_test

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

// endlessArchive returns the URL of an archive that sends its first file for ever, so that no timeout of apt ends the download.
func endlessArchive(t *testing.T) (url string, asked <-chan struct{}) {
	requested := make(chan struct{})
	tell := sync.OnceFunc(func() { close(requested) })
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		tell()
		for request.Context().Err() == nil && t.Context().Err() == nil {
			_, _ = io.WriteString(w, "-")
			_ = http.NewResponseController(w).Flush()
			time.Sleep(100 * time.Millisecond)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, requested
}

func TestAReadWithoutAReaderEndsItsAptGet(t *testing.T) {
	for _, how := range []string{"cancelled", "disconnected"} {
		t.Run(how, func(t *testing.T) {
			bed := hostbed.New(t, "web1")
			node := bed.Nodes[0]
			node.Install(hostbed.Package{Name: "app", Version: "1"})
			url, asked := endlessArchive(t)
			node.Write("/etc/apt/sources.list.d/endless.list", "deb [trusted=yes] "+url+" endless main\n")
			x := executor.New(slog.New(slog.DiscardHandler))
			defer x.Close()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			target := executor.Target{Addr: node.Address, User: hostbed.User, IdentityFile: bed.IdentityFile, KnownHosts: bed.KnownHosts}
			ended := make(chan error, 1)
			go func() {
				_, err := x.Exec(ctx, target, apt.ReadCommand(apt.List, nil), io.Discard)
				ended <- err
			}()
			select {
			case <-asked:
			case err := <-ended:
				t.Fatalf("the read has ended by itself: %v", err)
			}
			node.Run("pgrep -x apt-get")

			if how == "cancelled" {
				cancel()
			} else {
				_ = x.Close()
			}

			for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
				left := node.Run("ps -eo comm | grep -xE 'apt-get|http|sudo' || :")
				if left == "" {
					break
				}
				if time.Now().After(deadline) {
					t.Fatalf("these still run:\n%s", left)
				}
			}
			node.Run("rm /etc/apt/sources.list.d/endless.list")
			wantProblem(t, run(t, node, apt.ReadCommand(apt.List, nil)), "")
		})
	}
}
