package bot

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"alsbot/bot/inbox"
	"alsbot/bot/slackapi"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

// senderFilter decides whether a delivery is handled at all. The delivery must be new, and its sender must belong to the bot's
// workspace and stay within the rate limits.
type senderFilter struct {
	*services
	dedup    dedup
	presses  userLimits
	typing   userLimits // limits searches in the long lists of forms
	mentions userLimits
}

// isMentionWithoutCommand reports whether a message mentions the bot but gives it no command: the message doesn't begin with the
// mention, or the bot wrote it itself.
func (f *senderFilter) isMentionWithoutCommand(ctx context.Context, d inbox.Delivery) bool {
	if d.Kind != inbox.KindMention {
		return false
	}
	// Mentioned is the user with whose mention the message begins. It is empty if the message begins with anything else.
	if d.Mentioned == "" {
		return true
	}
	// Without the bot's own user ID, the mention can't be checked. refuseSender then refuses the message.
	if !f.client.AwaitIdentity(ctx) {
		return false
	}

	self := f.client.BotUser()
	return d.Mentioned != self || d.User == self
}

// refuseSender refuses a delivery from a person outside the bot's workspace, or from a person who presses or mentions too often.
// If the refusal has no text, the person was warned a moment ago and gets no answer.
func (f *senderFilter) refuseSender(ctx context.Context, d inbox.Delivery) (refusal reply.Answer, refused bool) {
	if !f.client.AwaitIdentity(ctx) {
		return f.unanswered(textNotIdentified), true
	}
	if refusal, tooMany := f.limitSender(d); tooMany {
		return refusal, true
	}

	isOwnWorkspace := f.client.IsOwnWorkspace(d.Team, d.Enterprise) || f.client.IsOwnWorkspace(d.InstalledIn, "")
	if !isOwnWorkspace {
		d.Logger(f.log).Warn("a delivery from another workspace", "team", d.Team)
		if f.client.IsOrgWide() {
			return reply.Answer{Bad: true, Text: "Nothing changed: " + slackapi.ErrOrgWide.Error()}, true
		}
		if f.client.IsOwnOrganization(d.Enterprise) {
			return reply.Answer{Bad: true, Text: textOtherWorkspace}, true
		}
		return reply.Answer{Bad: true, Text: textStranger}, true
	}

	ctx, cancel := context.WithTimeout(ctx, personLimit)
	defer cancel()

	isStranger, err := f.client.IsStranger(ctx, d.User, d.UserTeams)
	switch {
	case err != nil:
		d.Logger(f.log).Warn("looking up the workspace of a person", "error", err)
		return f.unanswered(textPersonUnknown), true
	case isStranger:
		d.Logger(f.log).Warn("a delivery from a person of another organization", "teams", d.UserTeams)
		return reply.Answer{Bad: true, Text: textStranger}, true
	}

	return reply.Answer{}, false
}

// unanswered returns the refusal of a delivery whose sender can't be checked, because Slack didn't answer. text describes a temporary
// fault. If Slack refuses the bot's token, the refusal says that instead.
func (f *senderFilter) unanswered(text string) reply.Answer {
	if refusal := f.client.Outages.Refusal(); refusal != nil {
		text = "Nothing started: " + refusal.Error() + "."
	}
	return reply.Answer{Bad: true, Text: text}
}

// auditRefusal puts a refusal that never reached the engine into the audit log, and returns it.
func (f *senderFilter) auditRefusal(ctx context.Context, d inbox.Delivery, refusal reply.Answer) reply.Answer {
	what := d.Text
	// A button is recorded by its action ID and its value, in place of a typed text.
	if d.Action != "" {
		what = d.Action + " " + d.Value
	}

	err := f.engine.Refused(ctx, runs.Refusal{By: d.Principal(), What: what, Why: refusal.Text})
	if err != nil && ctx.Err() == nil {
		d.Logger(f.log).Error("recording a refusal in the audit log", "error", err)
	}

	return refusal
}

// limitSender refuses a person who pressed buttons or mentioned the bot too often. The refusal is empty if the person was warned
// a moment ago. Slash commands have no limit, because their answers travel in the acknowledgement and need no call of Slack.
func (f *senderFilter) limitSender(d inbox.Delivery) (refusal reply.Answer, tooMany bool) {
	limits := &f.presses
	warning := textTooMany
	switch d.Kind {
	case inbox.KindPress, inbox.KindDecision, inbox.KindForm, inbox.KindHome: // These kinds count as presses.
	case inbox.KindMention:
		limits = &f.mentions
		warning = textTooManyMentions
	case inbox.KindSuggest:
		limits = &f.typing
	case inbox.KindCommand, inbox.KindIgnored:
		return reply.Answer{}, false
	}

	ok, shouldWarn := limits.allow(d.User, time.Now())
	if ok {
		return reply.Answer{}, false
	}

	d.Logger(f.log).Warn("a person presses buttons or mentions alsbot too often")
	if shouldWarn {
		refusal = reply.Answer{Bad: true, Text: warning}
	}
	return refusal, true
}

const (
	pressEvery = 3 * time.Second  // A person may press this often on average.
	pressBurst = 20               // A person may press this many times at once.
	warnEvery  = 10 * time.Second // A person above the limit is warned at most this often.
)

// userLimits is a rate limit for each person. Anybody can press a button or mention the bot, and each time alsbot calls Slack.
// One person must not use up the calls that Slack allows for the whole workspace.
type userLimits struct {
	mu     sync.Mutex
	people map[string]*userLimit // contains an entry for each person who ever pressed
}

type userLimit struct {
	limiter *rate.Limiter
	warned  time.Time // when the person was last warned about the limit
}

// allow reports whether a person may press now. If not, shouldWarn is true at most once in warnEvery.
func (l *userLimits) allow(user string, now time.Time) (ok, shouldWarn bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	person := l.people[user]
	if person == nil {
		if l.people == nil {
			l.people = make(map[string]*userLimit)
		}
		person = &userLimit{limiter: rate.NewLimiter(rate.Every(pressEvery), pressBurst)}
		l.people[user] = person
	}

	if person.limiter.AllowN(now, 1) {
		return true, false
	}

	shouldWarn = now.Sub(person.warned) >= warnEvery
	if shouldWarn {
		person.warned = now
	}
	return false, shouldWarn
}
