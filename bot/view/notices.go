package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/phrase"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// mentionsOf mentions people and groups by their IDs. It mentions nobody if the list stands for everyone.
func mentionsOf(ids []string) (mentions []span) {
	for _, id := range ids {
		switch {
		case id == "*":
			return nil
		case strings.HasPrefix(id, "S"): // In Slack, the ID of a user group begins with S.
			mentions = append(mentions, span{slack.NewRichTextSectionUserGroupElement(id)}, richText(" ", nil))
		default:
			mentions = append(mentions, user(id), richText(" ", nil))
		}
	}

	return mentions
}

// EndNotice tells the requester that a run has ended, or says that a schedule works again. asOf ends the text of a notice
// that comes late, and is empty otherwise.
func (rd Renderer) EndNotice(r runs.Run, asOf string) Message {
	r = withoutHiddenClusters(r)
	card := rd.newCard()
	icon, words := runLabel(r)
	if r.By.Source == runs.FromSchedule {
		on := ""
		if r.Request.Cluster != "" {
			on = " on @" + r.Request.Cluster
		}
		failuresBefore := r.Nth - 1
		card.line(card.text(fmt.Sprintf(worksAgain, icon, r.By.ID, on, prose.Count(failuresBefore, "run")) + asOf))
		return card.finish(fallbackText(r))
	}

	line := []span{user(r.By.ID), card.text(fmt.Sprintf(" %s %s: ", icon, words)), card.code(phrase.Shorten(r.Text, maxLine))}
	if v := runview.Of(r); r.Why() != "" {
		first, _ := phrase.FirstSentence(cmp.Or(v.Trouble.Sentence, v.Summary.Sentence)) // The run's message has the rest.
		line = append(line, card.text(". "+first))
	}

	card.line(append(line, card.text(asOf))...)
	return card.finish(fallbackText(r))
}

// callTo is mentionsOf for a message that has to reach somebody. If the list stands for everyone, it mentions the channel.
func callTo(ids []string) []span {
	if slices.Contains(ids, "*") {
		return []span{{slack.NewRichTextSectionBroadcastElement("channel")}, richText(" ", nil)}
	}
	return mentionsOf(ids)
}

// Failure calls people to a run that has failed unattended, and whose own message was only edited. It has one line and the run's buttons,
// or else the whole outcome of an automatic undo. text takes the place of that line, unless it is empty.
func (rd Renderer) Failure(r runs.Run, called []string, text, asOf string) Message {
	card := rd.newCard()
	v := runview.Of(r)
	first, rest := phrase.FirstSentence(cmp.Or(v.Headline, v.Trouble.Sentence, v.Summary.Sentence, v.Label))
	line := append([]span{card.text(v.Icon + " ")}, callTo(called)...)
	if text != "" {
		card.line(append(line, card.text(text+asOf))...)
	} else {
		card.line(append(line, card.boldText(first), card.text(asOf))...)
	}

	if v.Outcome != "" {
		card.line(card.text(strings.TrimSpace(rest)))
	}

	card.context("run "+r.ID, phrase.Shorten(r.BriefWithoutTime(), maxLine), v.State)
	card.noButtonsHint = "To see more, type `run " + r.ID + "`."
	addEndButtons(card, r)
	return card.finish(fallbackText(r))
}

// BesideOutcome renders the message of a patch whose automatic undo has its outcome in another message. It repeats none of that.
func (rd Renderer) BesideOutcome(r runs.Run, a *runs.Approval) Message {
	card := rd.newCard()
	v := runview.Of(r)
	first, _ := phrase.FirstSentence(v.Summary.Sentence)
	card.line(card.text(v.Icon+" "), card.boldText(first), card.text(outcomeFollows))
	addRequester(card, r, a)
	card.folded(wordDetails, func() { card.pre(v.Summary.Sentence+"\n\n"+r.Verdict.ReportForPeople(), maxReport) })
	card.context(smallPrint(r)...)
	if !r.Repair.Works {
		addNext(card, r, v.Next)
		addEndButtons(card, r)
	}

	return card.finish(fallbackText(r))
}

// ApprovalWithMentions is like Approval, and asks the approvers by name to review an open request.
func (rd Renderer) ApprovalWithMentions(r runs.Run, a runs.Approval, approvers []string) Message {
	m := rd.Approval(r, a)
	buttons := slices.IndexFunc(m.Blocks, func(b slack.Block) bool { return b.BlockType() == slack.MBTAction })
	if mentions := mentionsOf(approvers); len(mentions) > 0 && IsOpenRequest(r, a) && buttons >= 0 {
		card := rd.newCard()
		card.line(append(mentions, card.text(askReview))...)
		m.Blocks = slices.Insert(m.Blocks, buttons, card.blocks...)
	}
	return m
}

// Reminder reminds the approvers of a request that is still open.
func (rd Renderer) Reminder(r runs.Run, a runs.Approval, approvers []string) Message {
	card := rd.newCard()
	line := append(mentionsOf(approvers), card.text(stillWaiting), card.code(phrase.Shorten(r.Text, maxLine)))
	card.line(append(line, card.text("; expires "), date(a.Expires))...)
	addPlanChange(card, r)
	return card.finish(fallbackPrefix("🔐", r))
}

// Alarm renders an urgent text about a run, and mentions the approvers and the requester.
func (rd Renderer) Alarm(r runs.Run, text string, approvers []string) Message {
	card := rd.newCard()
	card.line(card.text(text))
	card.line(slices.Concat(mentionsOf(approvers), principal(card, r.By))...)
	return card.finish(text)
}

// FollowUp renders what was observed after a run had ended.
func (rd Renderer) FollowUp(r runs.Run, text string) Message {
	card := rd.newCard()
	var lines [][]span
	for line := range strings.Lines(text) {
		lines = append(lines, []span{card.text(concernIcon + " " + prose.Sentence(line))})
	}
	card.lines(lines...)
	card.context("run " + r.ID)
	return card.finish(fallbackPrefix(concernIcon, r) + ". " + text)
}

// Digest renders a list of ended runs, with one line for each.
func (rd Renderer) Digest(runs []runs.Run) Message {
	card := rd.newCard()
	title := digestTitle(len(runs))
	card.line(card.bold(title))
	for _, r := range runs {
		icon, words := runLabel(r)
		what := cmp.Or(r.Trouble, runview.Of(r).Summary.Recorded)
		if what != "" {
			what = ": " + phrase.Shorten(what, maxListEntry)
		}
		card.line(card.text(icon+" "+words+" "), card.code(phrase.Shorten(r.Text, maxListEntry)), card.text(" run "), card.code(r.ID), card.text(what))
	}

	card.line(card.text(digestHint))
	return card.finish(title)
}
