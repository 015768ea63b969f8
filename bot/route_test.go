package bot_test

import (
	"crypto/x509"
	"encoding/base64"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gorilla/websocket"

	"alsbot/bot"
	"alsbot/config"
)

// proxy is an HTTP proxy that wants a password and connects to one host only.
type proxy struct {
	url               *url.URL
	roots             *x509.CertPool // its certificate, which all servers of httptest have
	tunnels, requests atomic.Int32
}

func startProxy(t *testing.T, scheme, to string) *proxy {
	t.Helper()
	p := &proxy{roots: x509.NewCertPool()}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		allowed := r.Host == to && r.Header.Get("Proxy-Authorization") == "Basic "+base64.StdEncoding.EncodeToString([]byte("als:s3cret"))
		if allowed && r.Method != http.MethodConnect {
			p.requests.Add(1)
			(&httputil.ReverseProxy{Rewrite: func(*httputil.ProxyRequest) {}, Transport: &http.Transport{DisableKeepAlives: true}}).ServeHTTP(w, r)
			return
		}
		client, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer client.Close()
		if !allowed {
			_, _ = io.WriteString(client, "HTTP/1.1 407\r\n\r\n") // the reason after the code is optional
			return
		}
		host, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		p.tunnels.Add(1)
		_, _ = io.WriteString(client, "HTTP/1.1 200 Connection established\r\n\r\n")
		go func() { _, _ = io.Copy(host, client); _ = host.Close() }()
		_, _ = io.Copy(client, host)
	}))
	if scheme == "https" {
		server.StartTLS()
		p.roots.AddCert(server.Certificate())
	} else {
		server.Start()
	}
	t.Cleanup(server.Close)
	p.url = &url.URL{Scheme: scheme, Host: server.Listener.Addr().String(), User: url.UserPassword("als", "s3cret")}
	return p
}

func TestBotWorksThroughAProxy(t *testing.T) {
	t.Parallel()
	for _, scheme := range []string{"http", "https"} {
		s := newStage(t, nil)
		s.stop()
		s.until("the sockets without a proxy are closed", func() bool { return s.ws.Sockets() == 0 })
		p := startProxy(t, scheme, strings.TrimPrefix(s.ws.URL(), "http://"))
		s.tune = func(b *bot.Bot) { quickRetries(b); b.Client().SetProxy(p.url, p.roots) }
		s.start()
		if ack, err := s.ws.Say(s.ctx, ann, prod, "/als status"); err != nil || !strings.Contains(ack.Text, "heard status") {
			t.Errorf("%s: %q, %v", scheme, ack.Text, err)
		}
		if p.tunnels.Load() == 0 || p.requests.Load() == 0 {
			t.Errorf("%s: the proxy had %d sockets and %d requests", scheme, p.tunnels.Load(), p.requests.Load())
		}
	}
}

// Slack's sockets have TLS of their own, inside the proxy's.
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
	p := startProxy(t, "https", host)
	open := func(password string, roots *x509.CertPool) (int, error) {
		c, err := bot.Dial(config.Slack{APIURL: greeter.URL + "/api/"}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		c.SetProxy(&url.URL{Scheme: "https", Host: p.url.Host, User: url.UserPassword("als", password)}, roots)
		return c.CountSockets(patience(t), "wss://"+host+"/link/")
	}
	if n, err := open("s3cret", p.roots); n != 7 || err != nil || p.tunnels.Load() != 1 {
		t.Errorf("%d, %v, through %d tunnels", n, err, p.tunnels.Load())
	}
	if _, err := open("mistyped", p.roots); err == nil || !strings.Contains(err.Error(), "407") || strings.Contains(err.Error(), "mistyped") {
		t.Errorf("with a wrong password: %v", err)
	}
	if _, err := open("s3cret", x509.NewCertPool()); err == nil || !strings.Contains(err.Error(), "proxy "+p.url.Host+": tls") {
		t.Errorf("with an unknown certificate: %v", err)
	}
}
