package main

import (
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"alsbot/sim/sweep"
)

// asksA returns what do says of a command if h answers for the running bot.
func asksA(t *testing.T, h http.HandlerFunc) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a.sock")
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", path)
	if err != nil {
		t.Fatal(err)
	}
	srv := &http.Server{Handler: h}
	go func() { _ = srv.Serve(l) }()
	t.Cleanup(func() { _ = srv.Close() })
	cmd := &cobra.Command{}
	cmd.SetContext(t.Context())
	cmd.SetOut(io.Discard)
	err = new(cli).sendCommand(cmd, newBotClient(path), "restart @prod", true, true)
	if err == nil {
		t.Fatal("do has succeeded")
	}
	return err.Error()
}

// After a takeover, the run that do waits for continues: do must not look refused.
func TestDoAfterATakeover(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	said := asksA(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			_, _ = io.WriteString(w, `{"Text": "Run abc: restart @prod", "Run": "abc"}`)
			return
		}
		http.Error(w, "this replica stands by; b serves (process 7)", http.StatusServiceUnavailable)
	})
	for _, want := range []string{"b serves (process 7)", "run abc isn't lost", "Do not request it again"} {
		if !strings.Contains(said, want) {
			t.Errorf("it lacks %q: %s", want, said)
		}
	}
}

// A bot that dies before it answers may have taken the command.
func TestDoWithoutAnAnswer(t *testing.T) {
	t.Parallel()
	said := asksA(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	if !strings.Contains(said, "may have accepted it") || !strings.Contains(said, "`alsbot runs`") {
		t.Error(said)
	}
}

func TestDoWithABotOfAnotherRelease(t *testing.T) {
	t.Parallel()
	refuse := func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "it is version 9.0.0", http.StatusConflict)
	}
	if said := asksA(t, refuse); !strings.Contains(said, "9.0.0") || !strings.Contains(said, "systemctl restart alsbot") {
		t.Error(said)
	}

	said := asksA(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			_, _ = io.WriteString(w, `{"Text": "Run abc: restart @prod", "Run": "abc"}`)
			return
		}
		refuse(w, r)
	})
	if !strings.Contains(said, "taken over run abc") || !strings.Contains(said, "Do not request it again") {
		t.Errorf("after an upgrade during the run: %s", said)
	}
}
