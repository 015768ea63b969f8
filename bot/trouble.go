package bot

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/slack-go/slack"
)

// fate is what an error of Slack means for the message.
type fate int

const (
	accepted    fate = iota // no error
	limited                 // too fast: send again later, not before
	notAccepted             // certainly not accepted: send again
	unknown                 // sent without an answer: Slack may have accepted it
	refused                 // never accepted in this form
)

// trouble is an error of Slack, classified.
type trouble struct {
	fate  fate
	code  string        // Slack's error code
	after time.Duration // of limited
}

// classify says what an error means. Retry freely only what Slack can't have
// accepted.
func classify(err error) trouble {
	if err == nil {
		return trouble{fate: accepted}
	}
	if errors.Is(err, errNobody) {
		return trouble{fate: refused, code: "nobody"}
	}
	if errors.Is(err, errNotSlackURL) {
		return trouble{fate: refused, code: "untrusted_url"}
	}
	if errors.Is(err, errSocketModeOff) {
		return trouble{fate: refused, code: "socket_mode_off"}
	}
	var rate *slack.RateLimitedError
	if errors.As(err, &rate) {
		return trouble{fate: limited, after: max(rate.RetryAfter, time.Second)}
	}
	var status slack.StatusCodeError
	if errors.As(err, &status) {
		if status.Code >= 500 || status.Code == http.StatusRequestTimeout {
			return trouble{fate: notAccepted}
		}
		return trouble{fate: refused, code: fmt.Sprintf("http_%d", status.Code)}
	}
	var said slack.SlackErrorResponse
	if errors.As(err, &said) {
		return classifyCode(said.Err)
	}
	var op *net.OpError
	var cert *tls.CertificateVerificationError
	var record tls.RecordHeaderError
	if errors.As(err, &op) && op.Op == "dial" || errors.As(err, &cert) || errors.As(err, &record) {
		return trouble{fate: notAccepted}
	}
	return trouble{fate: unknown}
}

// classifyCode classifies an error code.
func classifyCode(code string) trouble {
	t := trouble{fate: slackErrors[code].about.fate(), code: code}
	if t.fate == limited {
		t.after = retryMax
	}
	return t
}

// about returns what Slack's error is about.
func (t trouble) about() concern { return slackErrors[t.code].about }

// lasts reports whether Slack has refused something and goes on doing so until
// somebody acts.
func lasts(err error) bool {
	t := classify(err)
	return t.code != "" && t.about() != passing && t.about() != thePace
}

// pauses records when Slack allows each method again.
type pauses struct {
	mu    sync.Mutex
	until map[string]time.Time
}

// set forbids a method for d.
func (p *pauses) set(method string, d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.until == nil {
		p.until = make(map[string]time.Time)
	}
	if t := time.Now().Add(d); t.After(p.until[method]) {
		p.until[method] = t
	}
}

// left returns how long a method is still forbidden.
func (p *pauses) left(method string) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(time.Until(p.until[method]), 0)
}

// retryMax is the longest wait between two attempts to reach Slack.
const retryMax = 30 * time.Second

// pausedFor returns how long Slack's rate limit still forbids calls of a method.
func (c *Client) pausedFor(method string) time.Duration { return c.pauses.left(method) }

// errNobody says that a run has no person in Slack whom its file could go to.
var errNobody = errors.New("no one in Slack requested it")
