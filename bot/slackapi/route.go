package slackapi

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/gorilla/websocket"

	"alsbot/bot/grace"
)

// route says how to reach Slack: directly or through a proxy. HTTP requests and sockets use the same route.
type route struct {
	proxy func(*http.Request) (*url.URL, error)
	roots *x509.CertPool // nil stands for the system's root certificates
}

// tlsTo returns the settings for TLS with a host. With "", net/http and the websocket library fill in the host.
func (r route) tlsTo(host string) *tls.Config {
	return &tls.Config{ServerName: host, RootCAs: r.roots, MinVersion: tls.VersionTLS12}
}

// transport returns an HTTP transport with a time limit for each step of a request. The caller's context limits the whole call.
func (r route) transport() *http.Transport {
	return &http.Transport{
		Proxy:                 r.proxy,
		TLSClientConfig:       r.tlsTo(""),
		DialContext:           (&net.Dialer{Timeout: 5 * time.Second, KeepAlive: 15 * time.Second}).DialContext,
		ForceAttemptHTTP2:     true,
		TLSHandshakeTimeout:   5 * time.Second,
		ResponseHeaderTimeout: 15 * time.Second,
		IdleConnTimeout:       60 * time.Second,
		MaxIdleConnsPerHost:   16,
	}
}

// dialSocket opens a WebSocket. SOCKS proxies are left to the websocket library. HTTP proxies go through tunnel, because the
// library can't speak TLS to them, and panics if one refuses with a status code but no reason.
func (r route) dialSocket(ctx context.Context, address string) (*websocket.Conn, error) {
	// Slack may already count this socket. Finish opening it during a shutdown, so that it can be closed properly.
	ctx, cancel := grace.Extend(ctx, time.Second)
	defer cancel()

	// The write buffer holds any acknowledgement in one piece, because Slack doesn't join fragments.
	dialer := websocket.Dialer{TLSClientConfig: r.tlsTo(""), HandshakeTimeout: CallLimit, WriteBufferSize: 2 * MaxAck}
	proxy, err := r.proxyOfSocket(address)
	if err != nil {
		return nil, err
	}

	if isSOCKS(proxy) {
		// net/http treats socks5 and socks5h alike, but the websocket library knows only socks5.
		dialer.Proxy = http.ProxyURL(&url.URL{Scheme: "socks5", User: proxy.User, Host: hostOfProxy(proxy)})
		proxy = nil // No tunnel is needed.
	}

	stopWatching := func() bool { return false }
	defer func() { stopWatching() }()

	dialer.NetDialContext = func(dialCtx context.Context, network, host string) (net.Conn, error) {
		firstHop := host
		if proxy != nil {
			firstHop = hostOfProxy(proxy)
		}

		conn, err := (&net.Dialer{}).DialContext(dialCtx, network, firstHop)
		if err != nil {
			return nil, err
		}

		// The handshake ignores the context, so close the connection if the context ends before dialSocket returns.
		stopWatching = context.AfterFunc(ctx, func() { _ = conn.Close() })
		if proxy == nil {
			return conn, nil
		}

		tunneled, err := r.tunnel(conn, proxy, host)
		if err != nil {
			_ = conn.Close()
			return nil, fmt.Errorf("connecting to %s through the proxy %s: %w", host, firstHop, err)
		}

		return tunneled, nil
	}

	conn, _, err := dialer.DialContext(ctx, address, http.Header{"Origin": {"https://api.slack.com"}}) //nolint:bodyclose // conn has it
	return conn, err
}

// isSOCKS reports whether a proxy speaks SOCKS. proxy may be nil.
func isSOCKS(proxy *url.URL) bool {
	if proxy == nil {
		return false
	}
	return proxy.Scheme == "socks5" || proxy.Scheme == "socks5h"
}

// proxyOfSocket returns the proxy for a ws:// or wss:// address, or nil if there is none.
func (r route) proxyOfSocket(address string) (*url.URL, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, errSocketAddress // Don't return err: it would show the address, which contains a secret ticket.
	}

	scheme := "https"
	if u.Scheme == "ws" {
		scheme = "http"
	}
	return r.proxy(&http.Request{URL: &url.URL{Scheme: scheme, Host: u.Host}})
}

var errSocketAddress = errors.New("the address that Slack gave for the socket is no URL")

// hostOfProxy returns a proxy's host and port. Without a port in the URL, it uses the default port of the scheme.
func hostOfProxy(proxy *url.URL) string {
	defaultPort := "80"
	switch proxy.Scheme {
	case "https":
		defaultPort = "443"
	case "socks5", "socks5h":
		defaultPort = "1080"
	}
	return net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), defaultPort))
}

// tunnel asks the HTTP proxy at the other end of conn to connect it to host, and returns the connection to use from then on.
func (r route) tunnel(conn net.Conn, proxy *url.URL, host string) (net.Conn, error) {
	// The websocket library sets its own deadline afterwards.
	if err := conn.SetDeadline(time.Now().Add(CallLimit)); err != nil {
		return nil, err
	}
	if proxy.Scheme == "https" {
		conn = tls.Client(conn, r.tlsTo(proxy.Hostname()))
	}

	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: host}, Host: host, Header: http.Header{}}
	if proxy.User != nil {
		password, _ := proxy.User.Password()
		credentials := base64.StdEncoding.EncodeToString([]byte(proxy.User.Username() + ":" + password))
		req.Header.Set("Proxy-Authorization", "Basic "+credentials)
	}

	if err := req.Write(conn); err != nil {
		return nil, err
	}

	// The buffered reader can't swallow bytes of the tunnel, because the host sends nothing before alsbot does.
	resp, err := http.ReadResponse(bufio.NewReader(conn), req) //nolint:bodyclose // the body is the tunnel
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("it answers %d %s", resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	return conn, nil
}
