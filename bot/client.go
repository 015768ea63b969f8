package bot

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slack-go/slack"

	"alsbot/config"
	"alsbot/jobs"
)

// Client calls Slack: the Web API and the response URLs that Slack hands out.
// It is safe for concurrent use.
type Client struct {
	identity
	api          *slack.Client // for calls that must not be repeated blindly: it retries nothing
	lookups      *slack.Client // for look-ups: it retries until the caller's context ends
	web          *http.Client  // sends the requests of both, and those to response URLs
	route        route
	base         *url.URL
	appToken     config.Secret
	log          *slog.Logger
	outage       outage
	cleaner      cleaner
	pauses       pauses
	members      *lookups[[]string]
	people       *lookups[jobs.Person]
	company      company
	closed       sync.Map     // channels that refuse messages → Slack's code
	classicUntil atomic.Int64 // in ns since 1970: until then, newer blocks are sent in a classic form
}

const (
	callLimit   = 20 * time.Second // one call of the Web API
	uploadLimit = 10 * time.Minute // one upload
)

// Dial returns a client for the workspace in cfg. It sends nothing yet. The
// client masks cfg's secrets, and those in secrets, in every text that it
// sends.
func Dial(cfg config.Slack, log *slog.Logger, secrets ...config.Secret) (*Client, error) {
	base, err := url.Parse(cfg.APIURL)
	if err != nil || base.Host == "" || (base.Scheme != "https" && base.Scheme != "http") {
		return nil, fmt.Errorf("slack.api_url %q isn't an http or https address; Slack's own is https://slack.com/api/", cfg.APIURL)
	}
	known := append([]config.Secret{cfg.AppToken, cfg.BotToken, cfg.SigningSecret}, secrets...)
	c := &Client{
		route:    route{proxy: http.ProxyFromEnvironment},
		base:     base,
		appToken: cfg.AppToken,
		log:      log,
		outage:   outage{log: log},
		cleaner:  newCleaner(known...),
		identity: identity{identifiedOnce: make(chan struct{})},
	}
	c.web = &http.Client{Transport: c.route.transport(), CheckRedirect: noRedirects}
	retry := slack.DefaultRetryConfig()
	retry.Handlers = append(slack.AllBuiltinRetryHandlers(retry), slack.NewServerErrorRetryHandler(retry))
	address, via := slack.OptionAPIURL(cfg.APIURL), slack.OptionHTTPClient(c.web)
	c.api = slack.New(cfg.BotToken.Reveal(), address, via)
	c.lookups = slack.New(cfg.BotToken.Reveal(), address, via, slack.OptionRetryConfig(retry))
	limit := newLookupLimit()
	c.members, c.people = &lookups[[]string]{fetch: c.fetchMembers, limit: limit}, &lookups[jobs.Person]{fetch: c.fetchPerson, limit: limit}
	return c, nil
}

// Measure has every request to Slack go through what wrap returns. Call it
// before the first request.
func (c *Client) Measure(wrap func(http.RoundTripper) http.RoundTripper) {
	c.web.Transport = wrap(c.web.Transport)
}

// noRedirects stops the client at a redirect: Slack's API has none, and no
// answer may send the token elsewhere.
func noRedirects(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// identify asks Slack who the bot is until Slack answers, waiting longer after
// each failure.
func (c *Client) identify(ctx context.Context, wait time.Duration, report func(error)) {
	for {
		err := c.whoAmI(ctx)
		report(err)
		if err == nil {
			c.outage.over()
		}
		if err == nil || ctx.Err() != nil {
			return
		}
		c.outage.failure(err)
		if !pause(ctx, wait) {
			return
		}
		wait = min(wait*2, retryMax)
	}
}

func (c *Client) whoAmI(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	self, err := c.api.AuthTestContext(ctx)
	if err != nil {
		return fmt.Errorf("asking Slack who the bot is: %w", explain(err))
	}
	if c.self.Swap(self) == nil {
		close(c.identifiedOnce)
	}
	return nil
}

// explain adds the meaning of Slack's error code to err.
func explain(err error) error {
	var e slack.SlackErrorResponse
	if errors.As(err, &e) {
		return fmt.Errorf("%s (%w)", codeAdvice(e.Err), err)
	}
	return err
}

// Clean makes text from nodes and people safe to show elsewhere, on one line.
func (c *Client) Clean(s string) string { return c.cleaner.line(s) }

// useProxy replaces the proxy of the environment and the system's root certificates. Call it before the first request.
// Tests need it, because Go reads HTTPS_PROXY only once and ignores it for local addresses.
func (c *Client) useProxy(proxy *url.URL, roots *x509.CertPool) {
	c.route = route{proxy: http.ProxyURL(proxy), roots: roots}
	c.web.Transport = c.route.transport()
}
