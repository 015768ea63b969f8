// Package slackapi calls Slack: the Web API, response URLs, and the opening of sockets. It observes Slack's rate limits, caches
// look-ups of people, classifies errors so that callers know whether to retry, and tracks whether Slack can be reached.
package slackapi

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slack-go/slack"

	"alsbot/internal/config"
	"alsbot/internal/present/mask"
	"alsbot/jobs/access"
)

// Client calls Slack: the Web API and the response URLs that Slack hands out.
// It is safe for concurrent use.
type Client struct {
	identity
	api            *slack.Client // never retries, and is for calls that must not be repeated blindly
	retrying       *slack.Client // retries until the caller's context ends, and is for look-ups
	web            *http.Client  // sends all HTTP requests, including those to response URLs
	route          route
	base           *url.URL
	appToken       config.Secret
	log            *slog.Logger
	Outages        OutageLog
	Cleaner        mask.Cleaner
	limits         rateLimits
	members        *cache[[]string]
	people         *cache[access.Person]
	Sockets        SocketCount
	closedChannels sync.Map     // maps each channel that refuses messages to Slack's error code
	classicUntil   atomic.Int64 // Until this time, in Unix nanoseconds, messages are sent with classic blocks.
}

// These are the time limits of calls.
const (
	CallLimit   = 20 * time.Second // for one call of the Web API
	uploadLimit = 10 * time.Minute // for one upload
)

// Dial returns a client for the workspace in cfg. It sends nothing yet. The
// client masks cfg's secrets, and those in secrets, in every text that it
// sends.
func Dial(cfg config.Slack, log *slog.Logger, secrets ...config.Secret) (*Client, error) {
	base, err := url.Parse(cfg.APIURL)
	if err != nil || !isWebAddress(base) {
		return nil, fmt.Errorf("slack.api_url %q isn't an http or https address; Slack's own is https://slack.com/api/", cfg.APIURL)
	}

	allSecrets := append([]config.Secret{cfg.AppToken, cfg.BotToken, cfg.SigningSecret}, secrets...)
	c := &Client{
		route:          route{proxy: http.ProxyFromEnvironment},
		base:           base,
		appToken:       cfg.AppToken,
		log:            log,
		Outages:        OutageLog{log: log},
		Cleaner:        mask.NewCleaner(allSecrets...),
		identifiedOnce: make(chan struct{}),
	}
	c.web = &http.Client{Transport: c.route.transport(), CheckRedirect: noRedirects}

	retry := slack.DefaultRetryConfig()
	retry.Handlers = append(slack.AllBuiltinRetryHandlers(retry), slack.NewServerErrorRetryHandler(retry))
	address := slack.OptionAPIURL(cfg.APIURL)
	viaWeb := slack.OptionHTTPClient(c.web)
	c.api = slack.New(cfg.BotToken.Reveal(), address, viaWeb)
	c.retrying = slack.New(cfg.BotToken.Reveal(), address, viaWeb, slack.OptionRetryConfig(retry))

	limit := newLookupLimit()
	c.members = &cache[[]string]{fetch: c.fetchMembers, limit: limit}
	c.people = &cache[access.Person]{fetch: c.fetchPerson, limit: limit}
	return c, nil
}

// isWebAddress reports whether u is an http or https URL with a host.
func isWebAddress(u *url.URL) bool {
	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	return isHTTP && u.Host != ""
}

// Measure sends every request to Slack through the transport that wrap returns, such as one that records metrics. Call it before the
// first request.
func (c *Client) Measure(wrap func(http.RoundTripper) http.RoundTripper) {
	c.web.Transport = wrap(c.web.Transport)
}

// noRedirects stops the client at a redirect. Slack's API has none, and following one could send the token to another host.
func noRedirects(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// UseProxy replaces the proxy of the environment and the system's root certificates. Call it before the first request.
// Tests need it, because Go reads HTTPS_PROXY only once and ignores it for local addresses.
func (c *Client) UseProxy(proxy *url.URL, roots *x509.CertPool) {
	c.route = route{proxy: http.ProxyURL(proxy), roots: roots}
	c.web.Transport = c.route.transport()
}
