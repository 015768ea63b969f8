package bot

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/runs"
)

// maxApprovers is how many people and groups one message mentions.
const maxApprovers = 5

// mentionsOf mentions people and groups by their IDs. It mentions nobody if the list stands for everyone.
func mentionsOf(ids []string) (mentions []part) {
	for _, id := range ids {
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

func (rd renderer) mentionMessage(r runs.Run, at time.Time) content {
	card := rd.card()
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

// approvalMentioning is like Approval, and asks the approvers by name to review an open request.
func (rd renderer) approvalMentioning(r runs.Run, a runs.Approval, approvers []string) content {
	m := rd.approvalMessage(r, a)
	buttons := slices.IndexFunc(m.blocks, func(b slack.Block) bool { return b.BlockType() == slack.MBTAction })
	if mentions := mentionsOf(approvers); len(mentions) > 0 && openRequest(r, a) && buttons >= 0 {
		card := rd.card()
		card.line(append(mentions, card.say(askReview))...)
		m.blocks = slices.Insert(m.blocks, buttons, card.blocks...)
	}
	return m
}

// reminderMessage reminds the approvers of a request that is still open.
func (rd renderer) reminderMessage(r runs.Run, a runs.Approval, approvers []string) content {
	card := rd.card()
	line := append(mentionsOf(approvers), card.say(stillWaiting), card.code(shorten(r.Text, maxLine)))
	card.line(append(line, card.say("; expires "), date(a.Expires))...)
	changeOn(card, r)
	return card.message(fallbackOf("🔐", r))
}

// alarmMessage renders an urgent text about a run, and mentions the approvers and the requester.
func (rd renderer) alarmMessage(r runs.Run, text string, approvers []string) content {
	card := rd.card()
	card.line(card.say(text))
	card.line(slices.Concat(mentionsOf(approvers), who(card, r.By))...)
	return card.message(text)
}

// followUpMessage renders what was seen after a run's end.
func (rd renderer) followUpMessage(r runs.Run, text string) content {
	card := rd.card()
	var lines [][]part
	for line := range strings.Lines(text) {
		lines = append(lines, []part{card.say(concernIcon + " " + sentence(line))})
	}
	card.lines(lines...)
	card.context("run " + r.ID)
	return card.message(fallbackOf(concernIcon, r) + ". " + text)
}

// digestMessage renders a digest: runs that have ended, a line each.
func (rd renderer) digestMessage(runs []runs.Run) content {
	card := rd.card()
	title := textMeanwhile(len(runs))
	card.line(card.bold(title))
	for _, r := range runs {
		icon, words := runWords(r)
		what := cmp.Or(r.Trouble, verdictSummary(r))
		if what != "" {
			what = ": " + shorten(what, maxDigest)
		}
		card.line(card.say(icon+" "+words+" "), card.code(shorten(r.Text, maxDigest)), card.say(" run "), card.code(r.ID), card.say(what))
	}
	card.line(card.say(textMore))
	return card.message(title)
}
