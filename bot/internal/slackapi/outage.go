package slackapi

import (
	"errors"
	"log/slog"
	"sync"
	"time"
)

// outageLogEvery is how often the log says that Slack still can't be reached.
const outageLogEvery = 10 * time.Minute

// OutageLog keeps an outage of Slack from flooding the log. It logs the first failure with advice, then the number of attempts
// once in outageLogEvery, and the end of the outage.
type OutageLog struct {
	log *slog.Logger

	mu       sync.Mutex
	began    time.Time
	logged   time.Time
	attempts int
	refused  map[token]bool // the tokens that Slack has refused, and hasn't accepted since
}

// token names one of the two tokens. Slack may accept either and refuse the other.
type token int

const (
	botToken token = iota
	appToken
)

// tried records how a call with a token has ended. A failure of the network says nothing about the token.
func (o *OutageLog) tried(which token, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.refused == nil {
		o.refused = map[token]bool{}
	}
	switch {
	case err == nil:
		delete(o.refused, which)
	case IsPermanent(err), errors.Is(err, errSocketModeOff):
		o.refused[which] = true
	}
}

// Failed records an attempt that failed.
func (o *OutageLog) Failed(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	o.attempts++
	if o.attempts == 1 {
		o.began = now
		o.logged = now
		o.log.Warn("can't connect to Slack; alsbot keeps trying, and runs continue", "error", err, "next", outageAdvice(err))
	}
	if now.Sub(o.logged) >= outageLogEvery {
		o.logged = now
		o.log.Warn("still can't connect to Slack", "attempts", o.attempts, "for", now.Sub(o.began).Round(time.Second), "error", err)
	}
}

// Recovered records that Slack answers. The outage goes on while Slack refuses a token, even if calls with the other token work.
func (o *OutageLog) Recovered() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.refused) > 0 {
		return
	}
	if o.attempts > 0 {
		o.log.Info("Slack answers again", "attempts", o.attempts, "after", time.Since(o.began).Round(time.Second))
	}
	o.attempts = 0
}

// outageAdvice says what to do about a failed connection.
func outageAdvice(err error) string {
	if IsPermanent(err) {
		return slackRefuses
	}
	return slackUnreachable
}

// The log gives this advice when a connection fails.
const (
	slackRefuses     = "run `alsbot check --connect`, which names what Slack refuses"
	slackUnreachable = "check that this host reaches slack.com, or set HTTPS_PROXY for alsbot; then run `alsbot check --connect`"
)
