package slackapi

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/internal/config"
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

// Slack greets a socket that the app's token has opened, even if it refuses the bot's token.
func TestNoOutageEndsWhileATokenIsRefused(t *testing.T) {
	t.Parallel()
	var accepts atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if accepts.Load() {
			_, _ = io.WriteString(w, `{"ok":true}`)
			return
		}
		_, _ = io.WriteString(w, `{"ok":false,"error":"invalid_auth"}`)
	}))
	defer server.Close()
	for name, call := range map[string]func(*Client) error{
		"bot": func(c *Client) error { return c.AuthTest(t.Context()) },
		"app": func(c *Client) error { _, err := c.OpenSocket(t.Context()); return err },
	} {
		var text bytes.Buffer
		c, err := Dial(config.Slack{APIURL: server.URL + "/"}, slog.New(slog.NewTextHandler(&text, nil)))
		if err != nil {
			t.Fatal(err)
		}
		accepts.Store(false)
		c.Outages.Failed(call(c))
		c.Outages.Recovered()
		if strings.Contains(text.String(), "answers again") {
			t.Errorf("with a refused %s token:\n%s", name, &text)
		}
		accepts.Store(true)
		_ = call(c) // The server accepts the token, but has no socket to offer.
		c.Outages.Recovered()
		if !strings.Contains(text.String(), "answers again") {
			t.Errorf("after Slack has accepted the %s token:\n%s", name, &text)
		}
	}
}
