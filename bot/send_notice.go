package bot

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/runs"
)

// An edit of a message notifies no one. Whoever should know gets a short reply in
// the message's thread that mentions them. It also stands in the channel where
// something went wrong.

// maxApprovers is how many people and groups one message mentions.
const maxApprovers = 5

// sendMention tells a run's requester of its end, and a channel that a schedule
// works again.
func (s *attempt) sendMention(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	at, err := s.threadOf(ctx, r)
	if err != nil || at.TS == "" {
		return err // the requester was told in another way
	}
	m := mentionMessage(s.cleaner, r, s.msg.rows[0].At)
	m.broadcast = r.Origin.Thread == "" && (r.State != runs.Succeeded || r.Series != "")
	_, err = s.post(ctx, at, m)
	return err
}

func mentionMessage(c cleaner, r runs.Run, at time.Time) content {
	card := newCard(c)
	icon, words := runWords(r)
	if r.By.Source == runs.FromSchedule {
		card.line(card.say(fmt.Sprintf(worksAgain, icon, r.By.ID, plural(r.Nth-1, "run", "runs")) + runs.AsOf(at)))
		return card.message(fallback(r))
	}
	line := []part{user(r.By.ID), card.say(fmt.Sprintf(" %s %s: ", icon, words)), card.code(shorten(r.Text, maxLine))}
	if r.Trouble != "" {
		line = append(line, card.say(". "+sentence(r.Trouble)))
	} else if r.Why() != "" {
		line = append(line, card.say(". "+summaryOf(r)))
	}
	card.line(append(line, card.say(runs.AsOf(at)))...)
	return card.message(fallback(r))
}

// sendReminder mentions those who can approve a request that is still open.
func (s *attempt) sendReminder(ctx context.Context, r runs.Run, a *runs.Approval) error {
	if a == nil || !openRequest(r, *a) {
		return nil
	}
	at, _, err := s.index.find(ctx, approvalKey(r.ID))
	if err != nil || at.TS == "" {
		return err
	}
	card := newCard(s.cleaner)
	line := append(s.approvers(r), card.say(stillWaiting), card.code(shorten(r.Text, maxLine)), card.say("; expires "), date(a.Expires))
	card.line(line...)
	changeOn(card, r)
	m := card.message(fallbackOf("🔐", r))
	m.broadcast = true
	_, err = s.post(ctx, at, m)
	return err
}

// sendAlarm mentions the requester and the approvers of a run, in the first of their channels that takes it.
func (s *attempt) sendAlarm(ctx context.Context, r runs.Run, _ *runs.Approval) (err error) {
	card, text := newCard(s.cleaner), s.msg.texts()[0]
	card.line(card.say(text))
	card.line(slices.Concat(s.approvers(r), who(card, r.By))...)
	c, _ := s.cfg.Cluster(r.Request.Cluster)
	for _, channel := range slices.DeleteFunc([]string{c.Approvals, c.Channel, r.Origin.Channel}, func(id string) bool { return id == "" }) {
		if _, err = s.post(ctx, messageRef{Channel: channel}, card.message(text)); classify(err).fate != refused {
			break
		}
	}
	return err
}

// approvers mentions the people and groups who can approve a run; none if that is
// everyone.
func (s *sender) approvers(r runs.Run) (mentions []part) {
	c, _ := s.cfg.Cluster(r.Request.Cluster)
	for _, id := range c.AccessOf(s.cfg.Access).Approver {
		if len(mentions) == 2*maxApprovers {
			break
		}
		switch {
		case id == "*":
			return nil
		case strings.HasPrefix(id, "S"):
			mentions = append(mentions, part{slack.NewRichTextSectionUserGroupElement(id)}, richText(" ", nil))
		default:
			mentions = append(mentions, user(id), richText(" ", nil))
		}
	}
	return mentions
}

// approvalMessage renders a request with the mention of those who can approve it.
// Only the first posting notifies them.
func (s *sender) approvalMessage(r runs.Run, a runs.Approval) content {
	m := approvalMessage(s.cleaner, r, a)
	buttons := slices.IndexFunc(m.blocks, func(b slack.Block) bool { return b.BlockType() == slack.MBTAction })
	if some := s.approvers(r); len(some) > 0 && openRequest(r, a) && buttons >= 0 {
		card := newCard(s.cleaner)
		card.line(append(some, card.say(askReview))...)
		m.blocks = slices.Insert(m.blocks, buttons, card.blocks...)
	}
	return m
}

// sendFollowUp says in a run's thread what was seen after the run's end: a role
// that has fallen, for example. If the run has no message, it says so in the
// channel that would have it: nobody looks into a thread that isn't there.
func (s *attempt) sendFollowUp(ctx context.Context, r runs.Run, _ *runs.Approval) error {
	at, err := s.threadOf(ctx, r)
	if err != nil {
		return err
	}
	m := followUpMessage(s.cleaner, r, strings.Join(s.msg.texts(), "\n"))
	switch {
	case at.TS == "" && isPrivate(r):
		switch at, err = s.directTo(ctx, r); {
		case err == nil:
		case classify(err).fate != refused:
			return err
		case r.By.Source == runs.FromLocal && r.Verdict != nil && r.Verdict.File != nil:
			// The update says where a file with passwords was left, and nothing of its content. Somebody has to delete that file.
			at.Channel, _ = s.runDestination(ctx, r)
		default:
			s.respondToRequester(s.long, r, m)
			return nil
		}
	case at.TS == "":
		at.Channel, _ = s.runDestination(ctx, r)
	}
	if at.Channel == "" {
		s.log.Warn("there is no channel for an update about a finished run", "run", r.ID, "text", m.text)
		return nil
	}
	_, err = s.post(ctx, at, m)
	if t := classify(err); t.fate == refused {
		s.notifyRequester(s.long, r, m, t.code)
	}
	return err
}
