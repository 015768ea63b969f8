package bottest

import (
	"crypto/x509"
	"encoding/base64"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
)

// Proxy is an HTTP proxy that wants a password and connects to one host only.
type Proxy struct {
	URL               *url.URL
	Roots             *x509.CertPool // has the proxy's certificate, which all servers of httptest share
	Tunnels, Requests atomic.Int32
}

// StartProxy starts a proxy that connects to the host to, and stops it when the test ends. scheme is "http" or "https".
func StartProxy(t *testing.T, scheme, to string) *Proxy {
	t.Helper()
	p := &Proxy{Roots: x509.NewCertPool()}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		allowed := r.Host == to && r.Header.Get("Proxy-Authorization") == "Basic "+base64.StdEncoding.EncodeToString([]byte("als:s3cret"))
		if allowed && r.Method != http.MethodConnect {
			p.Requests.Add(1)
			forward := &httputil.ReverseProxy{Rewrite: func(*httputil.ProxyRequest) {}, Transport: &http.Transport{DisableKeepAlives: true}}
			forward.ServeHTTP(w, r)
			return
		}
		client, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer func() { _ = client.Close() }()
		if !allowed {
			_, _ = io.WriteString(client, "HTTP/1.1 407\r\n\r\n") // A proxy may omit the reason after the code.
			return
		}
		host, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", to)
		if err != nil {
			return
		}
		p.Tunnels.Add(1)
		_, _ = io.WriteString(client, "HTTP/1.1 200 Connection established\r\n\r\n")
		go func() { _, _ = io.Copy(host, client); _ = host.Close() }()
		_, _ = io.Copy(client, host)
	}))
	if scheme == "https" {
		server.StartTLS()
		p.Roots.AddCert(server.Certificate())
	} else {
		server.Start()
	}
	t.Cleanup(server.Close)
	p.URL = &url.URL{Scheme: scheme, Host: server.Listener.Addr().String(), User: url.UserPassword("als", "s3cret")}
	return p
}
