package main

import (
	"bytes"
	"context"
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/nagios"
)

// A plugin that is killed after 10 s tells nobody that alsbot doesn't answer.
func TestNagiosHearsWhenAlsbotIsSilent(t *testing.T) {
	t.Parallel()
	if nagiosTimeout > 8*time.Second {
		t.Errorf("the plugin may take %v", nagiosTimeout)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	var out bytes.Buffer
	err := new(cli).runNagiosCheck(ctx, &out, []string{"alsbot"}, "prod", silentBot(t))
	if !errors.Is(err, exitError(nagios.Unknown)) || !strings.Contains(out.String(), "UNKNOWN - alsbot runs, but doesn't answer") {
		t.Errorf("%v, %s", err, out.String())
	}
}

// silentBot returns a socket at which nobody answers.
func silentBot(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a.sock")
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return path
}
