package slackapi

import (
	"cmp"
	"log/slog"
	"maps"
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
	verdicts map[token]TokenStatus // has the tokens that Slack has accepted or refused since the start
}

// token is the key of one of the two tokens in the config. Slack may accept either and refuse the other.
type token = string

const (
	botToken token = "slack.bot_token" //nolint:gosec // This is a key of the config, and no secret.
	appToken token = "slack.app_token" //nolint:gosec // This is a key of the config, and no secret.
)

// TokenStatus is Slack's last word about a token.
type TokenStatus struct {
	// Refusal is nil for a token that works. Since and Latest are the times of the first and the last refusal in a row.
	Refusal       error
	Since, Latest time.Time
}

// tried records how a call with a token has ended. Other errors, such as those of the network, say nothing about the token.
func (o *OutageLog) tried(which token, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.verdicts == nil {
		o.verdicts = map[token]TokenStatus{}
	}

	isRefused := Classify(err).Scope() == ScopeApp || which == appToken && IsPermanent(err)
	switch {
	case err == nil:
		o.verdicts[which] = TokenStatus{}
	case isRefused:
		o.verdicts[which] = TokenStatus{Refusal: err, Since: cmp.Or(o.verdicts[which].Since, time.Now()), Latest: time.Now()}
	}
}

// Verdicts returns what is known of each token. Without sockets, nothing can be wrong with the app-level token.
func (o *OutageLog) Verdicts(hasSockets bool) map[string]TokenStatus {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := map[string]TokenStatus{}
	maps.Copy(all, o.verdicts)
	if !hasSockets {
		all[appToken] = TokenStatus{}
	}
	return all
}

// Refusal returns why Slack refuses the bot token, or nil.
func (o *OutageLog) Refusal() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return Explain(o.verdicts[botToken].Refusal)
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
	if o.verdicts[botToken].Refusal != nil || o.verdicts[appToken].Refusal != nil {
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
