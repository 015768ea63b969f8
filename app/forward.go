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

// hop marks a request that a replica has passed on, so that two of them never pass it back and forth.
const hop = "X-Alsbot-Hop"

// passOn listens for Slack, if Slack calls alsbot, until ctx ends.
func (s *standby) passOn(ctx context.Context, cfg *config.Config) error {
	if cfg.Slack.Mode != "http" {
		<-ctx.Done()
		return nil
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", cfg.HTTP.Listen)
	if err != nil {
		return fmt.Errorf("listening for Slack on %s (http.listen): %w", cfg.HTTP.Listen, err)
	}
	return serve(ctx, l, s.forward())
}

func (s *standby) forward() http.Handler {
	refuse := func(w http.ResponseWriter, _ *http.Request, err error) {
		s.log.Warn("passing a request of Slack's on to the replica that serves", "error", err)
		respondText(w, http.StatusServiceUnavailable, *s.state.Load()+"\n")
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		to := s.serving.Load()
		switch {
		// A request with the header hop comes from another replica, and isn't passed on again.
		case to == nil || r.Header.Get(hop) != "":
			refuse(w, r, errors.New("no replica serves yet"))
			return
		case !reachable(to):
			refuse(w, r, fmt.Errorf("%s takes Slack's requests only from its own host: set http.listen there to an address that the other replicas reach", to.Host))
			return
		}

		(&httputil.ReverseProxy{ErrorHandler: refuse, Rewrite: func(p *httputil.ProxyRequest) {
			p.SetURL(&url.URL{Scheme: "http", Host: to.HTTP})
			p.Out.Header.Set(hop, "1")
		}}).ServeHTTP(w, r)
	})
}

// reachable reports whether this host can send Slack's requests to a replica.
func reachable(r *etcd.Replica) bool {
	here, _ := os.Hostname()
	host, _, err := net.SplitHostPort(r.HTTP)
	return err == nil && (r.Host == here || host != "localhost" && !net.ParseIP(host).IsLoopback())
}

// reachedAt returns the address to which other replicas forward Slack's requests. If this replica listens on every address, that is
// the local address of its route to etcd.
func reachedAt(ctx context.Context, cfg *config.Config) string {
	host, port, err := net.SplitHostPort(cfg.HTTP.Listen)
	if cfg.Slack.Mode != "http" || err != nil {
		return ""
	}
	if ip := net.ParseIP(host); host != "" && (ip == nil || !ip.IsUnspecified()) {
		return cfg.HTTP.Listen
	}

	for _, endpoint := range cfg.Store.Etcd.Endpoints {
		u, err := url.Parse(endpoint)
		if err != nil {
			continue
		}

		c, err := (&net.Dialer{}).DialContext(ctx, "udp", u.Host) // Dialing UDP sends no packet.
		if err != nil {
			continue
		}

		from, _ := c.LocalAddr().(*net.UDPAddr)
		_ = c.Close()
		if from != nil && !from.IP.IsLoopback() {
			return net.JoinHostPort(from.IP.String(), port)
		}
	}

	name, _ := os.Hostname()
	return net.JoinHostPort(name, port)
}
