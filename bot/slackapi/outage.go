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
	verdicts map[token]TokenStatus // contains the tokens that Slack accepted or refused since the start
}

// token is the config key of one of the two tokens. Slack may accept one token and refuse the other.
type token = string

const (
	botToken token = "slack.bot_token" //nolint:gosec // This is a key of the config, and no secret.
	appToken token = "slack.app_token" //nolint:gosec // This is a key of the config, and no secret.
)

// TokenStatus says whether Slack accepted or refused a token at its last use.
type TokenStatus struct {
	// Refusal is nil for a token that works. Since and Latest are the times of the first and the last refusal in a row.
	Refusal       error
	Since, Latest time.Time
}

// recordCall records whether Slack accepted or refused the token of a call that returned err. Other errors, such as those of the
// network, say nothing about the token, and aren't recorded.
func (o *OutageLog) recordCall(key token, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.verdicts == nil {
		o.verdicts = map[token]TokenStatus{}
	}

	// The app token only opens sockets, so any permanent error counts as a refusal of that token.
	appTokenFails := key == appToken && IsPermanent(err)
	isRefused := Classify(err).Scope() == ScopeApp || appTokenFails

	switch {
	case err == nil:
		o.verdicts[key] = TokenStatus{}
	case isRefused:
		firstRefusal := cmp.Or(o.verdicts[key].Since, time.Now())
		o.verdicts[key] = TokenStatus{Refusal: err, Since: firstRefusal, Latest: time.Now()}
	}
}

// Verdicts returns whether Slack accepted or refused each token at its last use, by the token's config key. hasSockets is false in HTTP
// mode, which doesn't use the app-level token, so that token then counts as working.
func (o *OutageLog) Verdicts(hasSockets bool) map[string]TokenStatus {
	o.mu.Lock()
	defer o.mu.Unlock()

	statuses := map[string]TokenStatus{}
	maps.Copy(statuses, o.verdicts)
	if !hasSockets {
		statuses[appToken] = TokenStatus{}
	}
	return statuses
}

// Refusal returns why Slack refuses the bot token, or nil.
func (o *OutageLog) Refusal() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return Explain(o.verdicts[botToken].Refusal)
}

// Failed records a failed attempt to reach Slack. It logs the first failure of an outage, and then once in outageLogEvery.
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
