package bot

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"alsbot/bot/internal/inbox"
	"alsbot/bot/internal/slackapi"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// senderFilter decides whether a delivery is handled at all: it is new, and from a person of the bot's own workspace.
type senderFilter struct {
	*services
	dedup    dedup
	presses  userLimits
	typing   userLimits // into lists
	mentions userLimits // mentions
}

// isMentionWithoutCommand reports whether a mention gives no command: the message doesn't begin with
// the mention of the bot, or the bot wrote it.
func (g *senderFilter) isMentionWithoutCommand(ctx context.Context, d inbox.Delivery) bool {
	return d.Kind == inbox.KindMention && (d.Mentioned == "" || g.client.AwaitIdentity(ctx) && (d.Mentioned != g.client.BotUser() || d.User == g.client.BotUser()))
}

// refuseSender refuses a delivery that is not from a person of the bot's own
// workspace, or that comes from one who presses or speaks too often. An answer without a
// text is none: the person has been told a moment ago.
func (g *senderFilter) refuseSender(ctx context.Context, d inbox.Delivery) (no reply.Answer, refused bool) {
	if !g.client.AwaitIdentity(ctx) {
		return reply.Answer{Bad: true, Text: textNotIdentified}, true
	}
	if no, tooMany := g.limitSender(d); tooMany {
		return no, true
	}
	if !g.client.IsOwnWorkspace(d.Team, d.Enterprise) {
		d.Logger(g.log).Warn("a delivery from another workspace", "team", d.Team)
		if g.client.IsOrgWide() {
			return reply.Answer{Bad: true, Text: "Nothing changed: " + slackapi.ErrOrgWide.Error()}, true
		}
		if g.client.IsOwnOrganization(d.Enterprise) {
			return reply.Answer{Bad: true, Text: textOtherWorkspace}, true
		}
		return reply.Answer{Bad: true, Text: textStranger}, true
	}
	ctx, cancel := context.WithTimeout(ctx, personLimit)
	defer cancel()
	stranger, err := g.client.IsStranger(ctx, d.User, d.UserTeams)
	switch {
	case err != nil:
		d.Logger(g.log).Warn("looking up the workspace of a person", "error", err)
		return reply.Answer{Bad: true, Text: textPersonUnknown}, true
	case stranger:
		d.Logger(g.log).Warn("a delivery from a person of another organization", "teams", d.UserTeams)
		return reply.Answer{Bad: true, Text: textStranger}, true
	}
	return reply.Answer{}, false
}

// auditRefusal puts a refusal that never reached the engine into the audit log, and returns it.
func (g *senderFilter) auditRefusal(ctx context.Context, d inbox.Delivery, no reply.Answer) reply.Answer {
	what := d.Text
	if d.Action != "" {
		what = d.Action + " " + d.Value
	}
	if err := g.engine.Refused(ctx, runs.Refusal{By: d.Principal(), What: what, Why: no.Text}); err != nil && ctx.Err() == nil {
		d.Logger(g.log).Error("recording a refusal in the audit log", "error", err)
	}
	return no
}

// limitSender refuses a press, or a mention, of a person who has made too many.
// A slash command costs Slack nothing: its answer goes with the acknowledgement.
func (g *senderFilter) limitSender(d inbox.Delivery) (no reply.Answer, tooMany bool) {
	limits, words := &g.presses, textTooMany
	switch d.Kind {
	case inbox.KindPress, inbox.KindDecision, inbox.KindForm, inbox.KindHome:
	case inbox.KindMention:
		limits, words = &g.mentions, textTooManyMentions
	case inbox.KindSuggest:
		limits = &g.typing
	case inbox.KindCommand, inbox.KindIgnored:
		return reply.Answer{}, false
	}
	ok, tell := limits.allow(d.User, time.Now())
	if ok {
		return reply.Answer{}, false
	}
	d.Logger(g.log).Warn("a person presses buttons or mentions alsbot too often")
	if tell {
		no = reply.Answer{Bad: true, Text: words}
	}
	return no, true
}

const (
	pressEvery = 3 * time.Second  // a person's presses, on average
	pressBurst = 20               // presses that a person can make at once
	warnEvery  = 10 * time.Second // between two answers to presses too many
)

// userLimits limits each person's presses, or mentions. Each press that counts
// looks rights up in Slack, each mention is answered in its channel, and everybody
// can do both: one person must not use up what Slack allows to all.
type userLimits struct {
	mu     sync.Mutex
	people map[string]*userLimit // no more than have ever pressed
}

type userLimit struct {
	limiter *rate.Limiter
	warned  time.Time // when the person was last told
}

// allow reports whether a person may press now. If not, tell reports whether
// the person should be told: not at every press of a storm.
func (l *userLimits) allow(user string, now time.Time) (ok, tell bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.people[user]
	if p == nil {
		if l.people == nil {
			l.people = make(map[string]*userLimit)
		}
		p = &userLimit{limiter: rate.NewLimiter(rate.Every(pressEvery), pressBurst)}
		l.people[user] = p
	}
	if p.limiter.AllowN(now, 1) {
		return true, false
	}
	if tell = now.Sub(p.warned) >= warnEvery; tell {
		p.warned = now
	}
	return false, tell
}
