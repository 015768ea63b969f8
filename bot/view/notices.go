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

// mentionsOf mentions people and groups by their IDs. It mentions nobody if the list contains "*", which stands for everyone.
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

// EndNotice notifies the requester that a run ended. For a scheduled run, it says that the schedule works again. If the notice is
// posted late, asOf says when the run ended, and is appended to the text. Otherwise asOf is empty.
func (rd Renderer) EndNotice(r runs.Run, asOf string) Message {
	r = withoutHiddenClusters(r)
	card := rd.newCard()
	icon, stateLabel := runLabel(r)
	if r.By.Source == runs.FromSchedule {
		onCluster := ""
		if r.Request.Cluster != "" {
			onCluster = " on @" + r.Request.Cluster
		}
		// Nth counts the schedule's failures in a row, and this successful run too.
		failuresBefore := r.Nth - 1
		card.line(card.text(fmt.Sprintf(worksAgain, icon, r.By.ID, onCluster, prose.Count(failuresBefore, "run")) + asOf))
		return card.finish(fallbackText(r))
	}

	line := []span{user(r.By.ID), card.text(fmt.Sprintf(" %s %s: ", icon, stateLabel)), card.code(phrase.Shorten(r.Text, maxLine))}
	// Why is set only if the run didn't succeed.
	if r.Why() != "" {
		shown := runview.Of(r)
		first, _ := phrase.FirstSentence(cmp.Or(shown.Trouble.Sentence, shown.Summary.Sentence)) // The run's message contains the rest.
		line = append(line, card.text(". "+first))
	}

	card.line(append(line, card.text(asOf))...)
	return card.finish(fallbackText(r))
}

// urgentMentionsOf is like mentionsOf, for a message that has to reach somebody. For "*", it mentions the whole channel.
func urgentMentionsOf(ids []string) []span {
	if slices.Contains(ids, "*") {
		return []span{{slack.NewRichTextSectionBroadcastElement("channel")}, richText(" ", nil)}
	}
	return mentionsOf(ids)
}

// Failure renders the message that notifies people of a run that failed while nobody was watching. It is needed because the run's own
// message was only edited, which notifies nobody. The first line mentions the Slack IDs in mentioned, and has the first sentence about
// the failure. A text that isn't empty replaces that sentence. asOf is a timestamp for a message that is posted late, or "".
// The run's buttons follow.
func (rd Renderer) Failure(r runs.Run, mentioned []string, text, asOf string) Message {
	card := rd.newCard()
	shown := runview.Of(r)
	first, rest := phrase.FirstSentence(cmp.Or(shown.Headline, shown.Trouble.Sentence, shown.Summary.Sentence, shown.Label))

	line := append([]span{card.text(shown.Icon + " ")}, urgentMentionsOf(mentioned)...)
	if text != "" {
		line = append(line, card.text(text+asOf))
	} else {
		line = append(line, card.boldText(first), card.text(asOf))
	}
	card.line(line...)

	// alsbot undid the failed update by itself. People get the whole outcome of that, and not only its first sentence.
	if shown.Outcome != "" {
		card.line(card.text(strings.TrimSpace(rest)))
	}
	if shown.Since != "" {
		card.line(card.text(shown.Since))
	}

	card.context("run "+r.ID, phrase.Shorten(r.BriefWithoutTime(), maxLine), shown.State)
	card.noButtonsHint = "To see more, type `run " + r.ID + "`."
	addEndButtons(card, r)
	return card.finish(fallbackText(r))
}

// BesideOutcome renders the message of a patch run that was undone automatically, when another message reports the outcome of the
// undo. It doesn't repeat that outcome. If the host works again, it offers no next step.
func (rd Renderer) BesideOutcome(r runs.Run, a *runs.Approval) Message {
	card := rd.newCard()
	shown := runview.Of(r)
	first, _ := phrase.FirstSentence(shown.Summary.Sentence)
	card.line(card.text(shown.Icon+" "), card.boldText(first), card.text(outcomeFollows))

	addRequester(card, r, a)
	card.folded(wordDetails, func() { card.pre(shown.Summary.Sentence+"\n\n"+r.Verdict.ReportForPeople(), maxReport) })
	card.context(smallPrint(r)...)

	if !r.Repair.Works {
		addNext(card, r, shown.Next)
		addEndButtons(card, r)
	}

	return card.finish(fallbackText(r))
}

// ApprovalWithMentions is like Approval, and asks the approvers by name to review an open request.
func (rd Renderer) ApprovalWithMentions(r runs.Run, a runs.Approval, approvers []string) Message {
	m := rd.Approval(r, a)
	mentions := mentionsOf(approvers)
	if len(mentions) == 0 || !IsOpenRequest(r, a) {
		return m
	}

	// The mentions stand directly above the buttons.
	buttonsIndex := slices.IndexFunc(m.Blocks, func(b slack.Block) bool { return b.BlockType() == slack.MBTAction })
	if buttonsIndex < 0 {
		return m
	}

	card := rd.newCard()
	card.line(append(mentions, card.text(askReview))...)
	m.Blocks = slices.Insert(m.Blocks, buttonsIndex, card.blocks...)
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
func (rd Renderer) Digest(endedRuns []runs.Run) Message {
	card := rd.newCard()
	title := digestTitle(len(endedRuns))
	card.line(card.bold(title))
	for _, r := range endedRuns {
		icon, stateLabel := runLabel(r)
		result := cmp.Or(r.Trouble, runview.Of(r).Summary.Recorded)
		if result != "" {
			result = ": " + phrase.Shorten(result, maxListEntry)
		}
		command := phrase.Shorten(r.Text, maxListEntry)
		card.line(card.text(icon+" "+stateLabel+" "), card.code(command), card.text(" run "), card.code(r.ID), card.text(result))
	}

	card.line(card.text(digestHint))
	return card.finish(title)
}
