package app

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"

	"alsbot/internal/config"
	"alsbot/store/etcd"
)

// In HTTP mode, a load balancer may send Slack's requests to any replica. A replica on standby forwards them unchanged, and the
// serving replica checks Slack's signature.

// hopHeader marks a request that a replica forwarded, so that two replicas never send it back and forth.
const hopHeader = "X-Alsbot-Hop"

// forwardSlackRequests runs on an alsbot on standby. It listens for Slack's HTTP requests and forwards them to the active replica, until
// ctx ends. In Slack's socket mode no such requests arrive, so it only waits.
func (s *standby) forwardSlackRequests(ctx context.Context, cfg *config.Config) error {
	if cfg.Slack.Mode != "http" {
		<-ctx.Done()
		return nil
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", cfg.HTTP.Listen)
	if err != nil {
		return fmt.Errorf("listening for Slack on %s (http.listen): %w", cfg.HTTP.Listen, err)
	}
	return serve(ctx, l, s.forwardHandler())
}

// forwardHandler returns a handler that forwards each request to the serving replica. If that isn't possible, it responds with 503.
func (s *standby) forwardHandler() http.Handler {
	refuse := func(w http.ResponseWriter, _ *http.Request, err error) {
		s.log.Warn("passing a request of Slack's on to the replica that serves", "error", err)
		respondText(w, http.StatusServiceUnavailable, *s.state.Load()+"\n")
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		serving := s.serving.Load()
		// A request is forwarded only once, so that two replicas never send it back and forth.
		wasForwarded := r.Header.Get(hopHeader) != ""
		if serving == nil || wasForwarded {
			refuse(w, r, errors.New("no replica serves yet"))
			return
		}
		if !isReachable(serving) {
			refuse(w, r, fmt.Errorf("%s takes Slack's requests only from its own host: "+
				"set http.listen there to an address that the other replicas reach", serving.Host))
			return
		}

		proxy := &httputil.ReverseProxy{
			ErrorHandler: refuse,
			Rewrite: func(p *httputil.ProxyRequest) {
				p.SetURL(&url.URL{Scheme: "http", Host: serving.HTTP})
				p.Out.Header.Set(hopHeader, "1")
			},
		}
		proxy.ServeHTTP(w, r)
	})
}

// isReachable reports whether this host can send Slack's requests to a replica. A replica that listens on a loopback address is
// reachable only from its own host.
func isReachable(r *etcd.Replica) bool {
	host, _, err := net.SplitHostPort(r.HTTP)
	if err != nil {
		return false
	}

	thisHost, _ := os.Hostname()
	isLoopback := host == "localhost" || net.ParseIP(host).IsLoopback()
	return r.Host == thisHost || !isLoopback
}

// advertisedAddress returns the address to which other replicas forward Slack's requests, or "" in socket mode. If this replica
// listens on every address, the result is the local address of its route to etcd, or else its host name.
func advertisedAddress(ctx context.Context, cfg *config.Config) string {
	host, port, err := net.SplitHostPort(cfg.HTTP.Listen)
	if cfg.Slack.Mode != "http" || err != nil {
		return ""
	}
	listensEverywhere := host == "" || net.ParseIP(host).IsUnspecified()
	if !listensEverywhere {
		return cfg.HTTP.Listen
	}

	for _, endpoint := range cfg.Store.Etcd.Endpoints {
		u, err := url.Parse(endpoint)
		if err != nil {
			continue
		}

		conn, err := (&net.Dialer{}).DialContext(ctx, "udp", u.Host) // Dialing UDP sends no packet.
		if err != nil {
			continue
		}

		local, _ := conn.LocalAddr().(*net.UDPAddr)
		_ = conn.Close()
		if local != nil && !local.IP.IsLoopback() {
			return net.JoinHostPort(local.IP.String(), port)
		}
	}

	name, _ := os.Hostname()
	return net.JoinHostPort(name, port)
}
