package bot

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// The room of an approval request, in code points. Together it is less than
// maxMessage, so the plan's room never depends on who has voted.
const (
	headRoom    = 2400 // the command, who requested it, and why
	planRoom    = 6000
	votesRoom   = 500
	closingRoom = 500
	maxVotes    = 10 // votes that are named
	maxComment  = 100
)

// approvalMessage renders an approval request and, later, its outcome. Approve
// is there only while approvers can read all that they would approve.
func (rd renderer) approvalMessage(r runs.Run, a runs.Approval) content {
	icon, words := approvalWords(a.State)
	open := openRequest(r, a)
	if a.State == runs.ApprovalWaiting && !open {
		icon, words = stateWords(r.State) // no one has to decide any more
	}
	card := rd.card()
	before, after := icon+" "+words+": ", ""
	if open {
		before, after = icon+" ", "?"
	}
	card.header(before + titleOf(r, maxHeader-utf8.RuneCountInString(before+after)) + after)
	if r.Plan != nil && a.State != runs.ApprovalVoid && a.State != runs.ApprovalExpired { // hide the plan of a request that no one decided about
		boundOn(card, r, a)
	} else {
		card.within(headRoom, func() { requestOn(card, r) })
	}
	card.within(votesRoom, func() { votes(card, a, open) })
	card.within(closingRoom, func() { closing(card, a) })
	if a.State == runs.ApprovalGiven && r.Plan != nil && slices.ContainsFunc(r.Plan.Findings, func(f als.Finding) bool { return f.Volatile }) {
		card.within(closingRoom, func() { card.line(card.say(warnedAfter)) }) // the run has its present plan now
	}
	if open && r.Remark != "" { // such as that no one can approve it
		card.within(closingRoom, func() { card.line(card.bold("⚠️ "), card.say(sentence(r.Remark))) })
	}
	if open && a.Unshown != "" {
		card.line(card.bold(notApprovableYet), card.say(" "+a.Unshown+keepsTrying+a.Run+"`."))
	}
	if open {
		card.typed = fmt.Sprintf(textNoButtons, a.Run, a.Run)
		card.add(slack.NewActionBlock("approval-"+a.Run, decisionButtons(r, a)...))
		card.foldedLast()
	}
	card.context("run "+a.Run, "plan "+digestPrefix(a.Digest))
	return card.message(fmt.Sprintf("%s %s: %s, run %s. %s", icon, words, shorten(r.Brief(), maxLine), a.Run, impactOf(r)))
}

// openRequest reports whether a request can still be decided.
func openRequest(r runs.Run, a runs.Approval) bool {
	return a.State == runs.ApprovalWaiting && r.State == runs.Awaiting
}

// impactOf says what approvers have to know first.
func impactOf(r runs.Run) string {
	if r.Plan == nil {
		return sentence(effectWords(r.Effect))
	}
	return titleOf(r, maxLine) + ". " + cmp.Or(nothingYet(r), r.Plan.ImpactLine())
}

// boundOn draws what an approval of the run binds, and reports whether all of
// it fits. What fits depends on the run alone.
func boundOn(card *card, r runs.Run, a runs.Approval) (whole bool) {
	plan := als.Plan{}
	if r.Plan != nil {
		plan = *r.Plan
	}
	if nothing := nothingYet(r); nothing != "" {
		card.line(card.say(nothing))
	} else {
		card.line(card.bold(als.Risk(plan)), card.say(strings.TrimRight(" "+als.Extent(plan), " ")))
	}
	whole = card.within(headRoom, func() { requestOn(card, r) })
	room := planRoom
	whole = card.within(planRoom, func() { room -= warningsOn(card, plan) }) && whole
	if nothingYet(r) != "" && len(plan.Steps) == 0 {
		return whole
	}
	card.folded("Plan: "+plural(len(plan.Steps), "step", "steps"), func() {
		whole = card.within(maxImpact, func() { impactOn(card, plan) }) && whole
		whole = card.within(room, func() { planOn(card, plan, room) }) && whole
		switch {
		case whole:
		case a.Filed && a.Channel != "": // an earlier version didn't record the channel
			card.line(card.say(shortenedFile+" in "), channel(a.Channel), card.say("."))
		default:
			card.line(card.say(shortenedSeeRun + a.Run + "`."))
		}
	})
	return whole
}

// planFits reports whether a request shows, on its message, all that an
// approval binds.
func (rd renderer) planFits(r runs.Run) bool { return boundOn(rd.card(), r, runs.Approval{}) }

// requestOn draws what was requested, by whom, for when in the reader's time zone, and why.
func requestOn(card *card, r runs.Run) {
	line := append([]part{card.code(r.BriefWithoutTime()), card.say(", requested by ")}, who(card, r.By)...)
	if !r.At.IsZero() {
		line = append(line, card.say(" for "), date(r.At))
	}
	if r.Request.Reason != "" {
		line = append(line, card.say(". "+wordWhy+" "), card.quote(r.Request.Reason))
	}
	card.line(line...)
	changeOn(card, r)
}

// votes shows who has approved and how many approvals are missing.
func votes(card *card, a runs.Approval, open bool) {
	if open && len(a.Votes) == 0 && a.Quorum == 1 {
		card.line(card.say(strings.TrimPrefix(openUntil, ". ")), date(a.Expires))
		return
	}
	line := []part{card.say(fmt.Sprintf("%d of %s", len(a.Votes), plural(a.Quorum, "approval", "approvals")))}
	for i, v := range a.Votes {
		if i == maxVotes {
			line = append(line, card.say(fmt.Sprintf(" and %d more", len(a.Votes)-i)))
			break
		}
		between := ", "
		if i == 0 {
			between = ": "
		}
		line = append(line, card.say(between))
		line = append(line, who(card, v.By)...)
		line = append(line, card.say(" "), date(v.At))
		if v.Why != "" {
			line = append(line, card.say(" (“"), card.quote(shorten(v.Why, maxComment)), card.say("”)"))
		}
	}
	if open {
		line = append(line, card.say(openUntil), date(a.Expires))
	}
	card.line(line...)
}

// closing shows who ended the request, when, and why.
func closing(card *card, a runs.Approval) {
	_, words := approvalWords(a.State)
	if a.Closed != nil {
		line := []part{card.bold(words)}
		if a.Closed.By.ID != "" && a.State == runs.ApprovalRejected {
			line = append(line, card.say(" by "))
			line = append(line, who(card, a.Closed.By)...)
		}
		card.line(append(line, card.say(" "), date(a.Closed.At))...)
	}
	switch {
	case a.Why == "":
	case a.State == runs.ApprovalRejected:
		card.line(card.quote(sentence(a.Why)))
	default:
		card.line(card.say(sentence(a.Why)))
	}
}

// decisionButtons returns the buttons of an open request.
func decisionButtons(r runs.Run, a runs.Approval) []slack.BlockElement {
	if a.Unshown != "" {
		return []slack.BlockElement{rejectButton(a)}
	}
	comment := button(actionComment, buttonValue(a.Run, a.Digest), approveWithComment, false)
	return []slack.BlockElement{approveButton(r, a), rejectButton(a), comment}
}

func approveButton(r runs.Run, a runs.Approval) slack.BlockElement {
	b := slack.NewButtonBlockElement(actionApprove, buttonValue(a.Run, a.Digest), plainText(wordApprove, maxButton))
	b.Style = slack.StylePrimary
	b.AccessibilityLabel = shorten("Approve "+r.Request.Operation+" on "+a.Cluster, maxButton)
	if reply.NeedsName(r) { // a modal asks for it
		return b
	}
	b.Confirm = slack.NewConfirmationBlockObject(
		plainText(approveOn+a.Cluster+"?", 100),
		plainText(impactOf(r), 300),
		plainText(wordApprove, 30), plainText(wordNotNow, 30))
	return b
}

func rejectButton(a runs.Approval) slack.BlockElement {
	b := slack.NewButtonBlockElement(actionReject, buttonValue(a.Run, a.Digest), plainText(wordReject, maxButton))
	b.Style = slack.StyleDanger
	b.AccessibilityLabel = shorten(rejectRequestOn+a.Cluster, maxButton)
	return b
}

// unshownAtFirst says why approvers can't read all that they would approve when
// the request has just been posted; "" if the message has it all.
func (rd renderer) unshownAtFirst(r runs.Run) string {
	if rd.planFits(r) {
		return ""
	}
	return textPlanComes
}
