package bot

import (
	"errors"
	"log/slog"
	"net/url"
	"sync"
	"time"
)

// outageEvery is how often the log says that Slack still can't be reached.
const outageEvery = 10 * time.Minute

// outage logs that alsbot can't reach Slack: once with what to do about it, then
// now and then how many attempts have failed, and once when it is over.
type outage struct {
	log *slog.Logger

	mu     sync.Mutex
	began  time.Time
	told   time.Time
	failed int // attempts
}

// failure records an attempt that failed.
func (o *outage) failure(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	if o.failed++; o.failed == 1 {
		o.began, o.told = now, now
		o.log.Warn("can't connect to Slack; alsbot keeps trying, and runs continue", "error", err, "next", outageAdvice(err))
	}
	if now.Sub(o.told) >= outageEvery {
		o.told = now
		o.log.Warn("still can't connect to Slack", "attempts", o.failed, "for", now.Sub(o.began).Round(time.Second), "error", err)
	}
}

// over records that Slack answers.
func (o *outage) over() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.failed > 0 {
		o.log.Info("Slack answers again", "attempts", o.failed, "after", time.Since(o.began).Round(time.Second))
	}
	o.failed = 0
}

// unreachable reports whether a call ended without an answer of Slack.
func unreachable(err error) bool {
	var call *url.Error
	return errors.As(err, &call)
}

// outageAdvice says what to do about a failed connection. What Slack answers is
// explained with the error.
func outageAdvice(err error) string {
	if lasts(err) {
		return slackRefuses
	}
	return slackUnreachable
}

// The log gives this advice when a connection fails.
const (
	slackRefuses     = "run `alsbot check --connect`, which names what Slack refuses"
	slackUnreachable = "check that this host reaches slack.com, or set HTTPS_PROXY for alsbot; then run `alsbot check --connect`"
)
