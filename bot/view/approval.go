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

// These are the sizes of the parts of an approval request, in code points. Their sum is below MaxMessage, so the space for the
// plan never depends on who voted.
const (
	headLength    = 2400 // the command, who requested it, and why
	planLength    = 6000
	votesLength   = 500
	closingLength = 500
	freezeLength  = 250
	maxVotes      = 10 // how many voters are named
	maxComment    = 100
)

// Approval renders the message that asks people to approve a run's plan and, later, shows their decision. It has an Approve button only
// if approvers can read everything that they would approve.
func (rd Renderer) Approval(r runs.Run, a runs.Approval) Message {
	icon, stateLabel := approvalLabel(a.State)
	isOpen := IsOpenRequest(r, a)
	isOvertaken := a.State == runs.ApprovalWaiting && !isOpen
	isCancelled := a.State == runs.ApprovalVoid && r.State == runs.Cancelled
	if isOvertaken || isCancelled {
		icon, stateLabel = runview.OfState(r.State) // The run moved on, so nobody has to decide any more.
	}

	// The header of an open request is a question.
	prefix, suffix := icon+" "+stateLabel+": ", ""
	if isOpen {
		prefix, suffix = icon+" ", "?"
	}

	card := rd.newCard()
	card.header(prefix + requestHeadline(r, maxHeader-utf8.RuneCountInString(prefix+suffix)) + suffix)
	// freeze is set if the run would start during a freeze of changes.
	if isOpen && rd.freeze != "" {
		card.within(freezeLength, func() { card.line(card.text("⛔ " + prose.Sentence(rd.freeze))) })
	}

	// A void or expired request shows no plan, because nobody decided about that plan.
	isVoidOrExpired := a.State == runs.ApprovalVoid || a.State == runs.ApprovalExpired
	if r.Plan != nil && !isVoidOrExpired {
		addApprovedPlan(card, r, a)
	} else {
		card.within(headLength, func() { addRequest(card, r) })
	}

	if isOpen {
		// Say on which other clusters the same updates are already installed.
		addElsewhere(card)
	}

	card.within(votesLength, func() { addVotes(card, r, a, isOpen) })
	card.within(closingLength, func() { addClosing(card, a, stateLabel) })
	if a.State == runs.ApprovalGiven && hasVolatileFindings(r.Plan) {
		// The run's plan was checked again after the approval, so its warnings may be newer than those that the approvers saw.
		card.within(closingLength, func() { card.line(card.text(warnedAfter)) })
	}

	if isOpen {
		addDecisionPart(card, r, a)
	}

	card.context("run "+a.Run, "plan "+action.DigestPrefix(a.Digest))
	return card.finish(fmt.Sprintf("%s %s: %s, run %s. %s", icon, stateLabel, phrase.Shorten(r.Brief(), maxLine), a.Run, impactText(r)))
}

// hasVolatileFindings reports whether a plan warns of something that changes by itself, such as free space. plan may be nil.
func hasVolatileFindings(plan *model.Plan) bool {
	return plan != nil && slices.ContainsFunc(plan.Findings, func(f model.Finding) bool { return f.Volatile })
}

// addDecisionPart adds the end of a request that still waits for approval: what may prevent its approval, and its buttons. It moves the
// collapsed section with the plan below the buttons.
func addDecisionPart(card *card, r runs.Run, a runs.Approval) {
	// A remark may say, for example, that nobody can approve the request.
	if r.Remark != "" {
		card.within(closingLength, func() { card.line(card.bold("⚠️ "), card.text(prose.Sentence(r.Remark))) })
	}

	// Unshown says why approvers can't read the whole plan. Nobody can approve while it is set.
	if a.Unshown != "" {
		card.line(card.bold(notApprovableYet), card.text(" "+a.Unshown+keepsTrying+a.Run+"`."))
	}

	card.noButtonsHint = fmt.Sprintf(textNoButtons, a.Run, a.Run)
	card.add(slack.NewActionBlock("approval-"+a.Run, decisionButtons(r, a)...))
	card.moveFoldedToEnd()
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

// impactText says what a run does and whom it affects, which is what approvers must know first. Without a plan, it names only the kind of
// effect, such as "Makes changes." If a run for a later time has nothing to do now, the text says that in place of the impact.
func impactText(r runs.Run) string {
	if r.Plan == nil {
		return prose.Sentence(effectText(r.Effect, r.Cluster.IsHosts()))
	}
	return requestHeadline(r, maxLine) + ". " + cmp.Or(nothingToDoYet(r), impact.Line(r.Operation(), *r.Plan))
}

// addApprovedPlan adds everything that an approval of the run covers: the risk, the command, the warnings, and the steps in a collapsed
// section. It reports whether all of it fits into the message, which depends only on the run. If the plan doesn't fit, a last line says
// where to read all of it.
func addApprovedPlan(card *card, r runs.Run, a runs.Approval) (fits bool) {
	plan := model.Plan{}
	if r.Plan != nil {
		plan = *r.Plan
	}

	// nothingYet is set only if the run is for a later time, and would have nothing to do now.
	nothingYet := nothingToDoYet(r)
	if nothingYet != "" {
		card.line(card.text(nothingYet))
	} else {
		addRiskAndExtent(card, r.Operation(), plan)
	}

	// The warnings and the folded steps share planLength.
	space := planLength
	requestFits := card.within(headLength, func() { addRequest(card, r) })
	warningsFit := card.within(planLength, func() { space -= addWarnings(card, plan) })
	fits = requestFits && warningsFit
	if nothingYet != "" && len(plan.Steps) == 0 {
		return fits
	}

	card.folded("Plan: "+prose.Count(len(plan.SharedSteps()), "step"), func() {
		impactFits := card.within(maxImpact, func() { addImpact(card, plan) })
		stepsFit := card.within(space, func() { addPlan(card, plan, space) })
		addFoldedExtent(card, plan)

		fits = fits && impactFits && stepsFit
		if !fits {
			addWholePlanHint(card, a)
		}
	})

	return fits
}

// addWholePlanHint tells approvers where to read all of a plan that the message had to shorten. That is the request's thread if the plan
// was posted there (a.Filed), and otherwise the command `run ID`.
func addWholePlanHint(card *card, a runs.Approval) {
	if a.Filed && a.Channel != "" { // Earlier versions didn't record the channel.
		card.line(card.text(shortenedFile+" in "), channel(a.Channel), card.text("."))
		return
	}

	card.line(card.text(shortenedSeeRun + a.Run + "`."))
}

// maxBoldRisk is the length of the longest risk that is bold as a whole. In a longer one, the first sentence would not stand out.
const maxBoldRisk = 160

// addRiskAndExtent adds what approvers read first: the worst consequence of a plan, in bold. The plan's extent follows on the same line,
// such as "Restarts router on 2 nodes." Below that, each change that the plan lists gets a line.
func addRiskAndExtent(card *card, op model.Operation, plan model.Plan) {
	extent := extentLines(card, plan)
	boldPart, rest := impact.Risk(op, plan), ""
	if len(boldPart) > maxBoldRisk {
		boldPart, rest = phrase.FirstSentence(boldPart)
	}

	riskLine := []span{card.bold(boldPart), card.text(strings.TrimRight(rest+" "+extent[0], " "))}
	lines := append([][]span{riskLine}, changeLines(card, extent)...)
	card.lines(lines...)
}

// changeLines renders the changes of a plan, such as the packages to update with their CVEs, one on each line. extent describes the plan
// line by line. Its first line is a summary, and is skipped.
func changeLines(card *card, extent []string) (lines [][]span) {
	for _, change := range extent[1:] {
		lines = append(lines, []span{card.text(change)})
	}
	return lines
}

// planFits reports whether everything that an approval covers fits into the message of the request.
func (rd Renderer) planFits(r runs.Run) bool {
	return addApprovedPlan(rd.newCard(), r, runs.Approval{})
}

// addRequest adds what was requested: the command, its requester, its start time and its reason. If they apply, it adds the cluster's
// position in a change on several clusters, and what changed in the plan since the request.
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

// addVotes adds who approved, how many approvals are needed, and until when an open request can be decided.
func addVotes(card *card, r runs.Run, a runs.Approval, isOpen bool) {
	// If a single approval is needed and nobody voted, there is nothing to count.
	awaitsSoleVote := isOpen && len(a.Votes) == 0 && a.Quorum == 1
	if awaitsSoleVote {
		// Slot is set for a scheduled run. If its request expires at its start time, the headline already shows that time.
		expiresAtStart := !r.Slot.IsZero() && a.Expires.Sub(r.At).Abs() <= time.Minute
		if !expiresAtStart {
			card.line(card.text(strings.TrimPrefix(openUntil, ". ")), date(a.Expires))
		}
		return
	}

	line := []span{card.text(fmt.Sprintf("%d of %s", len(a.Votes), prose.Count(a.Quorum, "approval")))}
	for i, vote := range a.Votes {
		if i == maxVotes {
			line = append(line, card.text(fmt.Sprintf(" and %d more", len(a.Votes)-i)))
			break
		}

		separator := ", "
		if i == 0 {
			separator = ": "
		}

		line = append(line, card.text(separator))
		line = append(line, principal(card, vote.By)...)
		line = append(line, card.text(" "), date(vote.At))
		if vote.Why != "" {
			line = append(line, card.text(" (“"), card.quote(phrase.Shorten(vote.Why, maxComment)), card.text("”)"))
		}
	}

	if isOpen {
		line = append(line, card.text(openUntil), date(a.Expires))
	}

	card.line(line...)
}

// addClosing adds when and why an approval request ended without approval, and who rejected it. stateLabel says how it ended, such as
// "Rejected" or "Expired".
func addClosing(card *card, a runs.Approval, stateLabel string) {
	if a.Closed != nil {
		line := []span{card.bold(stateLabel)}
		if a.Closed.By.ID != "" && a.State == runs.ApprovalRejected {
			line = append(line, card.text(" by "))
			line = append(line, principal(card, a.Closed.By)...)
		}
		card.line(append(line, card.text(" "), date(a.Closed.At))...)
	}

	if a.Why == "" {
		return
	}
	if a.State == runs.ApprovalRejected { // A person wrote this reason.
		card.line(card.quote(prose.Sentence(a.Why)))
	} else {
		card.line(card.text(prose.Sentence(a.Why)))
	}
}

// decisionButtons returns the buttons of a request that waits for approval: Approve, Reject, and "Approve with a comment".
func decisionButtons(r runs.Run, a runs.Approval) []slack.BlockElement {
	// Unshown is set while a part of the plan can't be read in Slack. Nobody may approve then.
	if a.Unshown != "" {
		return []slack.BlockElement{rejectButton(a)}
	}
	comment := button(action.Comment, action.ButtonValue(a.Run, a.Digest), approveWithComment, false)
	return []slack.BlockElement{approveButton(r, a), rejectButton(a), comment}
}

// approveButton returns the Approve button of a request. Its value names the run and the plan, so that a press can't approve another plan.
// Slack asks for a confirmation that repeats the run's impact.
func approveButton(r runs.Run, a runs.Approval) slack.BlockElement {
	b := slack.NewButtonBlockElement(action.Approve, action.ButtonValue(a.Run, a.Digest), plainText(wordApprove, maxButton))
	b.Style = slack.StylePrimary
	b.AccessibilityLabel = phrase.Shorten("Approve "+r.Request.Operation+" on "+a.Cluster, maxButton)

	// A modal asks for the cluster's name, so the button needs no confirmation of its own.
	if reply.NeedsName(r) {
		return b
	}

	b.Confirm = confirmation(approveOn+a.Cluster+"?", impactText(r), wordApprove, wordNotNow)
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
