package bot

import (
	"context"
	"time"

	"alsbot/jobs/reply"
	"alsbot/runs"
)

// gate decides whether a delivery is handled at all: it is new, and from a person of the bot's own workspace.
type gate struct {
	*services
	dedup   dedup
	presses pressLimits
	typing  pressLimits // into lists
	talk    pressLimits // mentions
}

// isTalk reports whether a mention gives no command: the message doesn't begin with
// the mention of the bot, or the bot wrote it.
func (g *gate) isTalk(ctx context.Context, d delivery) bool {
	return d.kind == kindMention && (d.mentioned == "" || g.client.identified(ctx) && (d.mentioned != g.client.botUser() || d.user == g.client.botUser()))
}

// refuseSender refuses a delivery that is not from a person of the bot's own
// workspace, or that comes from one who presses or speaks too often. An answer without a
// text is none: the person has been told a moment ago.
func (g *gate) refuseSender(ctx context.Context, d delivery) (no reply.Answer, refused bool) {
	if !g.client.identified(ctx) {
		return reply.Answer{Bad: true, Text: textNotIdentified}, true
	}
	if no, tooMany := g.limitSender(d); tooMany {
		return no, true
	}
	if !g.client.isOwnWorkspace(d.team, d.enterprise) {
		d.logIn(g.log).Warn("a delivery from another workspace", "team", d.team)
		if g.client.isOrgWide() {
			return reply.Answer{Bad: true, Text: "Nothing changed: " + errOrgWide.Error()}, true
		}
		if g.client.isOwnOrganization(d.enterprise) {
			return reply.Answer{Bad: true, Text: textOtherWorkspace}, true
		}
		return reply.Answer{Bad: true, Text: textStranger}, true
	}
	ctx, cancel := context.WithTimeout(ctx, personLimit)
	defer cancel()
	stranger, err := g.client.isStranger(ctx, d.user, d.home)
	switch {
	case err != nil:
		d.logIn(g.log).Warn("looking up the workspace of a person", "error", err)
		return reply.Answer{Bad: true, Text: textPersonUnknown}, true
	case stranger:
		d.logIn(g.log).Warn("a delivery from a person of another organization", "teams", d.home)
		return reply.Answer{Bad: true, Text: textStranger}, true
	}
	return reply.Answer{}, false
}

// noteRefused puts a refusal that never reached the engine into the audit log, and returns it.
func (g *gate) noteRefused(ctx context.Context, d delivery, no reply.Answer) reply.Answer {
	what := d.text
	if d.action != "" {
		what = d.action + " " + d.value
	}
	if err := g.engine.Refused(ctx, runs.Refusal{By: d.principal(), What: what, Why: no.Text}); err != nil && ctx.Err() == nil {
		d.logIn(g.log).Error("recording a refusal in the audit log", "error", err)
	}
	return no
}

// limitSender refuses a press, or a mention, of a person who has made too many.
// A slash command costs Slack nothing: its answer goes with the acknowledgement.
func (g *gate) limitSender(d delivery) (no reply.Answer, tooMany bool) {
	limits, words := &g.presses, textTooMany
	switch d.kind {
	case kindPress, kindDecision, kindForm, kindHome:
	case kindMention:
		limits, words = &g.talk, textTooManyMentions
	case kindSuggest:
		limits = &g.typing
	case kindCommand, kindIgnored:
		return reply.Answer{}, false
	}
	ok, tell := limits.allow(d.user, time.Now())
	if ok {
		return reply.Answer{}, false
	}
	d.logIn(g.log).Warn("a person presses buttons or mentions alsbot too often")
	if tell {
		no = reply.Answer{Bad: true, Text: words}
	}
	return no, true
}
