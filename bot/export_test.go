package bot

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"time"

	"github.com/slack-go/slack"

	"alsbot/config"
	"alsbot/jobs"
	"alsbot/runs"
)

// These names export what the tests need.

type (
	RunView    = runView
	MessageRef = requestLocation
	Content    = content
)

func View(m content) (text string, blocks []slack.Block, plain string) {
	return m.text, m.blocks, m.plain().text
}

func RunMessage(v RunView, secrets ...string) content {
	return renderer{cleaner: cleanerOf(secrets...)}.runMessage(v)
}

func ApprovalMessage(r runs.Run, a runs.Approval) content {
	return renderer{cleaner: cleanerOf()}.approvalMessage(r, a)
}

func AnswerMessage(a jobs.Answer) content {
	return renderer{cleaner: cleanerOf()}.answerMessage(a, maxMessage)
}

func Clean(s string, secrets ...string) string { return cleanerOf(secrets...).text(s) }

func CleanStream(w io.Writer, secrets ...string) io.WriteCloser {
	return &cleanWriter{cleaner: cleanerOf(secrets...), to: w}
}

// Outage returns what records failed and good connections to Slack in a log.
func Outage(log *slog.Logger) (failure func(error), over func()) {
	o := &outage{log: log}
	return o.failure, o.over
}

func Shares(needs []int, room int) []int { return shares(needs, room) }

func Counted(items []string, noun string, max int) string { return counted(items, noun, max) }

func Escape(s string) string              { return escape(s) }
func Unescape(s string) string            { return unescape(s) }
func Cut(s string, n int) string          { return cut(s, n) }
func Pieces(text string) []string         { return pieces(text) }
func Preformatted(s string) []slack.Block { return []slack.Block{preformatted(s)} }

// Parsed is a delivery in a form that tests can compare.
type Parsed struct {
	Kind                                                                            int
	ID, Team, User, Channel, Thread, Command, Text, Action, Value, ResponseURL, Key string
}

func parsed(d delivery) Parsed {
	p := Parsed{Kind: int(d.kind), ID: d.id, Team: d.team, User: d.user, Channel: d.channel, Thread: d.thread,
		Command: d.command, Text: d.text, Action: d.action, Value: d.value, ResponseURL: d.responseURL}
	if d.kind != kindIgnored {
		p.Key = d.key()
	}
	return p
}

func ParseForm(b []byte) (Parsed, error) { d, err := parseForm(b, "spare"); return parsed(d), err }
func ParseCommand(b []byte) (Parsed, error) {
	d, err := parseCommand(b, "spare")
	return parsed(d), err
}
func ParseInteraction(b []byte) (Parsed, error) {
	d, err := parseInteraction(b, "spare")
	return parsed(d), err
}
func ParseEvent(b []byte) (Parsed, string, error) {
	d, c, err := parseEvent(b)
	return parsed(d), c, err
}

func CheckSignature(h http.Header, body []byte, secret string) error {
	return checkSignature(h, body, secret)
}

func (c *Client) CheckResponseURL(u string) error { return c.checkResponseURL(u) }

// SetProxy stands for HTTPS_PROXY, which Go reads once and doesn't use for this host, and for the system's certificates.
func (c *Client) SetProxy(proxy *url.URL, roots *x509.CertPool) {
	c.route = route{proxy: http.ProxyURL(proxy), roots: roots}
	c.web.Transport = c.route.transport()
}

// CountSockets opens a socket and returns the number in its greeting.
func (c *Client) CountSockets(ctx context.Context, address string) (int, error) {
	return c.countSockets(ctx, address)
}

func (b *Bot) Client() *Client { return b.client }

// SetIdleTimeout makes sockets that are silent for d count as dead.
func (b *Bot) SetIdleTimeout(d time.Duration) { b.timing.idleTimeout = d }

// SetRenewalOverlap keeps a socket that Slack renews for d beside its
// successor.
func (b *Bot) SetRenewalOverlap(d time.Duration) { b.timing.renewalOverlap = d }

// Company keeps count of sockets, ours and those that Slack counts.
type Company struct{ c company }

// Greeted opens n sockets of ours, or ends them if n is negative.
func (c *Company) Greeted(n int) { c.c.begin(n); c.c.greeted(n) }

// Begin starts to open n sockets.
func (c *Company) Begin(n int) { c.c.begin(n) }

// Counted returns whether there are others, after Slack has counted all.
func (c *Company) Counted(all int) bool {
	c.c.counted(all, defaultTiming().ghostsGone, slog.New(slog.DiscardHandler))
	return c.c.others
}

// SetGhostsGone makes sockets that Slack counts for longer than d those of others.
func (b *Bot) SetGhostsGone(d time.Duration) { b.timing.ghostsGone = d }

// SetRetryFirst makes the first retry, of a message or a socket, come after d.
func (b *Bot) SetRetryFirst(d time.Duration) { b.timing.retryFirst = d }

// SetStagger starts the second socket d after the first.
func (b *Bot) SetStagger(d time.Duration) { b.timing.stagger = d }

// SetBacklog makes the bot handle presses and mentions one by one, with n
// waiting.
func (b *Bot) SetBacklog(n int) { b.slow = newPool(1, n) }

func (b *Bot) AckPayload(a jobs.Answer) (json.RawMessage, error) { return b.ackPayload(a) }

// MemberCache returns the cached look-up of members over fetch.
func MemberCache(fetch func(context.Context, string) ([]string, error)) *Client {
	return &Client{members: &lookups[[]string]{fetch: fetch, limit: newLookupLimit()}}
}

// Sweep deletes the refs of runs that are no longer on record.
func (b *Bot) Sweep(ctx context.Context) error {
	return b.sender().sweep(ctx)
}

// Sends reports whether the sender has a line for a kind of rows.
func Sends(k runs.Kind) bool {
	kind, ok := messageKinds[k]
	return ok && kind.send != nil && kind.place != nil
}

func AnswerInAck(a jobs.Answer) content {
	return renderer{cleaner: cleanerOf()}.answerInAck(a, maxMessage)
}

func MentionMessage(r runs.Run, at time.Time) content {
	return renderer{cleaner: cleanerOf()}.mentionMessage(r, at)
}

func FollowUpMessage(r runs.Run, text string) content {
	return renderer{cleaner: cleanerOf()}.followUpMessage(r, text)
}

func DigestMessage(all []runs.Run) content { return renderer{cleaner: cleanerOf()}.digestMessage(all) }

func HomeView(h jobs.Home) slack.HomeTabViewRequest {
	return renderer{cleaner: cleanerOf()}.homeView(h, time.Now())
}

func FormView(f jobs.Form) slack.ModalViewRequest {
	return renderer{cleaner: cleanerOf()}.formView(f, "C0PROD")
}

// Review returns the modal in which a person reads a request.
func (b *Bot) Review(ctx context.Context, run string) (slack.ModalViewRequest, error) {
	m, err := b.requestFor(ctx, delivery{user: "U0BEN"}, run)
	return reviewView(m, run), err
}

func DecisionModal(r runs.Run, approve bool) slack.ModalViewRequest {
	return renderer{cleaner: cleanerOf()}.decisionModal(r, approve, r.ID+" 0123", "C0APPROVE")
}

func cleanerOf(values ...string) cleaner {
	var known []config.Secret
	for _, v := range values {
		known = append(known, config.Secret(v))
	}
	return cleaner{secrets: newSecrets(known)}
}
