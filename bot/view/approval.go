package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/planning/impact"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
)

// These are the sizes of the parts of an approval request, in code points. Their sum is below MaxMessage, so the room for the
// plan never depends on who has voted.
const (
	headLength    = 2400 // the command, who requested it, and why
	planLength    = 6000
	votesLength   = 500
	closingLength = 500
	freezeLength  = 250
	maxVotes      = 10 // how many voters are named
	maxComment    = 100
)

// Approval renders an approval request and, later, its outcome. It has an Approve button only if approvers can read everything
// that they would approve.
func (rd Renderer) Approval(r runs.Run, a runs.Approval) Message {
	icon, words := approvalLabel(a.State)
	open := IsOpenRequest(r, a)
	overtaken := a.State == runs.ApprovalWaiting && !open
	cancelled := a.State == runs.ApprovalVoid && r.State == runs.Cancelled
	if overtaken || cancelled {
		icon, words = runview.OfState(r.State) // The run has moved on, so nobody has to decide any more.
	}

	card := rd.newCard()
	before, after := icon+" "+words+": ", ""
	if open {
		before, after = icon+" ", "?"
	}

	card.header(before + requestHeadline(r, maxHeader-utf8.RuneCountInString(before+after)) + after)
	if open && rd.freeze != "" {
		card.within(freezeLength, func() { card.line(card.text("⛔ " + prose.Sentence(rd.freeze))) })
	}

	// A void or expired request shows no plan, because nobody has decided about that plan.
	if r.Plan != nil && a.State != runs.ApprovalVoid && a.State != runs.ApprovalExpired {
		addApprovedPlan(card, r, a)
	} else {
		card.within(headLength, func() { addRequest(card, r) })
	}

	if open {
		addElsewhere(card)
	}

	card.within(votesLength, func() { addVotes(card, r, a, open) })
	card.within(closingLength, func() { addClosing(card, a, words) })
	volatile := func(f model.Finding) bool { return f.Volatile }
	if a.State == runs.ApprovalGiven && r.Plan != nil && slices.ContainsFunc(r.Plan.Findings, volatile) {
		// The run's plan was checked again after the approval, so its warnings may be newer than those that the approvers saw.
		card.within(closingLength, func() { card.line(card.text(warnedAfter)) })
	}

	// A remark may say, for example, that nobody can approve the request.
	if open && r.Remark != "" {
		card.within(closingLength, func() { card.line(card.bold("⚠️ "), card.text(prose.Sentence(r.Remark))) })
	}

	// Unshown says why approvers can't read the whole plan. Nobody can approve while it is set.
	if open && a.Unshown != "" {
		card.line(card.bold(notApprovableYet), card.text(" "+a.Unshown+keepsTrying+a.Run+"`."))
	}

	if open {
		card.noButtonsHint = fmt.Sprintf(textNoButtons, a.Run, a.Run)
		card.add(slack.NewActionBlock("approval-"+a.Run, decisionButtons(r, a)...))
		card.moveFoldedToEnd()
	}

	card.context("run "+a.Run, "plan "+action.DigestPrefix(a.Digest))
	return card.finish(fmt.Sprintf("%s %s: %s, run %s. %s", icon, words, phrase.Shorten(r.Brief(), maxLine), a.Run, impactText(r)))
}

// WithFreeze returns a renderer for a request that would start in a freeze. why is a clause about that freeze, or "" for none.
func (rd Renderer) WithFreeze(why string) Renderer {
	rd.freeze = why
	return rd
}

func wontStartWhile(why string) string { return "⛔ Won't start while " + why + "." }

// IsOpenRequest reports whether a request can still be decided.
func IsOpenRequest(r runs.Run, a runs.Approval) bool {
	return a.State == runs.ApprovalWaiting && r.State == runs.Awaiting
}

// impactText says what a run does and whom it affects, which is what approvers must know first.
func impactText(r runs.Run) string {
	if r.Plan == nil {
		return prose.Sentence(effectText(r.Effect, r.Cluster.IsHosts()))
	}
	return requestHeadline(r, maxLine) + ". " + cmp.Or(nothingToDoYet(r), impact.Line(r.Operation(), *r.Plan))
}

// addApprovedPlan adds everything that an approval of the run covers, and reports whether all of it fits. Whether it fits depends
// only on the run.
func addApprovedPlan(card *card, r runs.Run, a runs.Approval) (whole bool) {
	plan := model.Plan{}
	if r.Plan != nil {
		plan = *r.Plan
	}

	if nothing := nothingToDoYet(r); nothing != "" {
		card.line(card.text(nothing))
	} else {
		addRiskAndExtent(card, r.Operation(), plan)
	}

	whole = card.within(headLength, func() { addRequest(card, r) })
	space := planLength
	whole = card.within(planLength, func() { space -= addWarnings(card, plan) }) && whole
	if nothingToDoYet(r) != "" && len(plan.Steps) == 0 {
		return whole
	}

	card.folded("Plan: "+prose.Count(len(plan.SharedSteps()), "step"), func() {
		whole = card.within(maxImpact, func() { addImpact(card, plan) }) && whole
		whole = card.within(space, func() { addPlan(card, plan, space) }) && whole
		addFoldedExtent(card, plan)
		switch {
		case whole:
		case a.Filed && a.Channel != "": // Earlier versions didn't record the channel.
			card.line(card.text(shortenedFile+" in "), channel(a.Channel), card.text("."))
		default:
			card.line(card.text(shortenedSeeRun + a.Run + "`."))
		}
	})

	return whole
}

// maxBoldRisk is the length of the longest risk that is bold as a whole. In a longer one, the first sentence would not stand out.
const maxBoldRisk = 160

// addRiskAndExtent adds what approvers read first. A list of changes keeps its lines.
func addRiskAndExtent(card *card, op model.Operation, plan model.Plan) {
	extent := extentLines(card, plan)
	stressed, rest := impact.Risk(op, plan), ""
	if len(stressed) > maxBoldRisk {
		stressed, rest = phrase.FirstSentence(stressed)
	}
	risk := []span{card.bold(stressed), card.text(strings.TrimRight(rest+" "+extent[0], " "))}
	card.lines(append([][]span{risk}, changeLines(card, extent)...)...)
}

// changeLines returns the list of changes that follows the first line of a plan's extent. For packages, that list has the CVEs.
func changeLines(card *card, extent []string) (lines [][]span) {
	for _, change := range extent[1:] {
		lines = append(lines, []span{card.text(change)})
	}
	return lines
}

// planFits reports whether the message of a request has room for everything that an approval covers.
func (rd Renderer) planFits(r runs.Run) bool {
	return addApprovedPlan(rd.newCard(), r, runs.Approval{})
}

// addRequest adds the command, its requester, its start time and its reason.
func addRequest(card *card, r runs.Run) {
	line := append([]span{card.code(r.BriefWithoutTime()), card.text(", requested by ")}, principal(card, r.By)...)
	if !r.At.IsZero() {
		line = append(line, card.text(" for "), date(r.At))
	}
	if r.Request.Reason != "" {
		line = append(line, card.text(". "+wordWhy+" "), card.quote(r.Request.Reason))
	}
	card.line(line...)
	addPlace(card, r)
	addPlanChange(card, r)
}

// addVotes adds who has approved, and how many approvals are needed.
func addVotes(card *card, r runs.Run, a runs.Approval, open bool) {
	if open && len(a.Votes) == 0 && a.Quorum == 1 {
		if r.Slot.IsZero() || a.Expires.Sub(r.At).Abs() > time.Minute { // Otherwise the headline has that time.
			card.line(card.text(strings.TrimPrefix(openUntil, ". ")), date(a.Expires))
		}
		return
	}

	line := []span{card.text(fmt.Sprintf("%d of %s", len(a.Votes), prose.Count(a.Quorum, "approval")))}
	for i, v := range a.Votes {
		if i == maxVotes {
			line = append(line, card.text(fmt.Sprintf(" and %d more", len(a.Votes)-i)))
			break
		}

		between := ", "
		if i == 0 {
			between = ": "
		}

		line = append(line, card.text(between))
		line = append(line, principal(card, v.By)...)
		line = append(line, card.text(" "), date(v.At))
		if v.Why != "" {
			line = append(line, card.text(" (“"), card.quote(phrase.Shorten(v.Why, maxComment)), card.text("”)"))
		}
	}

	if open {
		line = append(line, card.text(openUntil), date(a.Expires))
	}

	card.line(line...)
}

// addClosing adds who has closed the request, when, and why. words says how it was closed.
func addClosing(card *card, a runs.Approval, words string) {
	if a.Closed != nil {
		line := []span{card.bold(words)}
		if a.Closed.By.ID != "" && a.State == runs.ApprovalRejected {
			line = append(line, card.text(" by "))
			line = append(line, principal(card, a.Closed.By)...)
		}
		card.line(append(line, card.text(" "), date(a.Closed.At))...)
	}

	switch {
	case a.Why == "":
	case a.State == runs.ApprovalRejected:
		card.line(card.quote(prose.Sentence(a.Why)))
	default:
		card.line(card.text(prose.Sentence(a.Why)))
	}
}

// decisionButtons returns the buttons of an open request.
func decisionButtons(r runs.Run, a runs.Approval) []slack.BlockElement {
	// Nobody may approve while a part of the plan can't be read.
	if a.Unshown != "" {
		return []slack.BlockElement{rejectButton(a)}
	}
	comment := button(action.Comment, action.ButtonValue(a.Run, a.Digest), approveWithComment, false)
	return []slack.BlockElement{approveButton(r, a), rejectButton(a), comment}
}

func approveButton(r runs.Run, a runs.Approval) slack.BlockElement {
	b := slack.NewButtonBlockElement(action.Approve, action.ButtonValue(a.Run, a.Digest), plainText(wordApprove, maxButton))
	b.Style = slack.StylePrimary
	b.AccessibilityLabel = phrase.Shorten("Approve "+r.Request.Operation+" on "+a.Cluster, maxButton)

	// A modal asks for the cluster's name, so the button needs no confirmation of its own.
	if reply.NeedsName(r) {
		return b
	}

	b.Confirm = slack.NewConfirmationBlockObject(
		plainText(approveOn+a.Cluster+"?", 100),
		plainText(impactText(r), 300),
		plainText(wordApprove, 30), plainText(wordNotNow, 30))
	return b
}

func rejectButton(a runs.Approval) slack.BlockElement {
	b := slack.NewButtonBlockElement(action.Reject, action.ButtonValue(a.Run, a.Digest), plainText(wordReject, maxButton))
	b.Style = slack.StyleDanger
	b.AccessibilityLabel = phrase.Shorten(rejectRequestOn+a.Cluster, maxButton)
	return b
}

// WhyPlanIsIncomplete explains why a newly posted request can't be approved yet. It returns "" if the whole plan fits into the message.
func (rd Renderer) WhyPlanIsIncomplete(r runs.Run) string {
	if rd.planFits(r) {
		return ""
	}
	return textPlanComes
}
