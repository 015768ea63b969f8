package slackapi

import (
	"context"
	"crypto/x509"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"alsbot/bot/bottest"
	"alsbot/internal/config"
)

// A socket has its own TLS connection, inside the TLS connection to the proxy.
func TestSecureSocketThroughASecureProxy(t *testing.T) {
	t.Parallel()
	greeter := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if conn, err := (&websocket.Upgrader{CheckOrigin: func(*http.Request) bool { return true }}).Upgrade(w, r, nil); err == nil {
			_ = conn.WriteJSON(map[string]any{"type": "hello", "num_connections": 7})
			_, _, _ = conn.ReadMessage()
			_ = conn.Close()
		}
	}))
	t.Cleanup(greeter.Close)
	host := greeter.Listener.Addr().String()
	p := bottest.StartProxy(t, "https", host)
	open := func(password string, roots *x509.CertPool) (int, error) {
		c, err := Dial(config.Slack{APIURL: greeter.URL + "/api/"}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		c.UseProxy(&url.URL{Scheme: "https", Host: p.URL.Host, User: url.UserPassword("als", password)}, roots)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		hello, err := c.readGreeting(ctx, "wss://"+host+"/link/")
		return hello.Sockets, err
	}
	if n, err := open("s3cret", p.Roots); n != 7 || err != nil || p.Tunnels.Load() != 1 {
		t.Errorf("%d, %v, through %d tunnels", n, err, p.Tunnels.Load())
	}
	if _, err := open("mistyped", p.Roots); err == nil || !strings.Contains(err.Error(), "407") || strings.Contains(err.Error(), "mistyped") {
		t.Errorf("with a wrong password: %v", err)
	}
	if _, err := open("s3cret", x509.NewCertPool()); err == nil || !strings.Contains(err.Error(), "proxy "+p.URL.Host+": tls") {
		t.Errorf("with an unknown certificate: %v", err)
	}
}
