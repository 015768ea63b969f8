package slackapi

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// An hour of failed attempts, one every 30 seconds, gives one log line every ten minutes. The first line says what to do.
func TestAnOutageIsLoggedOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var text bytes.Buffer
		o := &OutageLog{log: slog.New(slog.NewTextHandler(&text, nil))}
		o.Recovered() // nothing has failed
		for range 120 {
			o.Failed(errors.New("no such host"))
			time.Sleep(30 * time.Second)
		}
		o.Recovered()
		o.Recovered()
		lines := strings.Split(strings.TrimSpace(text.String()), "\n")
		if len(lines) != 7 || !strings.Contains(lines[0], "HTTPS_PROXY") || !strings.Contains(lines[1], "attempts=21 for=10m0s") ||
			!strings.Contains(lines[6], "Slack answers again") || !strings.Contains(lines[6], "attempts=120 after=1h0m0s") {
			t.Errorf("%d lines:\n%s", len(lines), &text)
		}
	})
}
