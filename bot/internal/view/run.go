package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/runs"
)

// RunStatus has everything that a run's message shows. Equal views give equal
// messages.
type RunStatus struct {
	Run      runs.Run
	Approval *runs.Approval
	Request  RequestLocation // where the approval request is, or why it is nowhere, while the run waits for approval
	WaitsFor string          // what the run waits for, while it is queued
	Tail     []byte          // the end of the run's output, while it runs
}

// RequestLocation says where an approval request was posted, or why it wasn't.
type RequestLocation struct {
	Channel string
	Refused string // the explanation for people, if no channel has accepted the request
}

const (
	tailLines    = 12
	maxTail      = 1500
	maxReport    = 6000
	maxFindings  = 3000 // all of them
	maxListEntry = 100
	maxCommand   = 300 // the command in the small print
)

// Run renders the one message of a run.
func (rd Renderer) Run(v RunStatus) Message {
	r := v.Run
	if a := v.Approval; a != nil && a.State == runs.ApprovalChecking { // it is approved, whether or not people can be looked up
		r.Unsure = cmp.Or(r.Unsure, r.Asked)
	}
	card := rd.newCard()
	if r.State == runs.Succeeded && r.Verdict != nil && r.Verdict.Lines != nil {
		return shortReport(card, r)
	}
	addHeadline(card, r)
	addRequester(card, r, v.Approval)
	addSharedNote(card, r)
	if r.Request.Reason != "" {
		card.line(card.text("Why: "), card.quote(r.Request.Reason))
	}
	addPlanChange(card, r)
	if r.State == runs.Queued {
		addWaitReason(card, v)
	}
	if a := v.Approval; a != nil && r.State == runs.Awaiting && a.State == runs.ApprovalWaiting {
		addRequestLocation(card, v.Request, a.Expires)
	}
	if r.Remark != "" && !r.State.Final() {
		card.line(card.text("⚠️ " + Sentence(r.Remark)))
	}
	if r.Cancel != nil && !r.State.Final() {
		card.line(append([]span{card.text(cancelRequestedBy)}, append(principal(card, r.Cancel.By),
			card.text(cancellationText(r)))...)...)
	}
	if r.Nth > 1 && r.State.Final() && r.State != runs.Succeeded {
		card.line(card.text(fmt.Sprintf(failedInARow, r.Nth, r.Series)))
	}
	addOutcome(card, r)
	addFindings(card, r, v.Approval != nil)
	if r.State == runs.Running {
		card.tail(string(v.Tail), tailLines, maxTail)
	}
	card.context(smallPrint(r)...)
	if !r.State.Final() && r.Cancel == nil {
		card.noButtonsHint = toCancelType + r.ID + "`."
		card.add(slack.NewActionBlock("run-"+r.ID, cancelButton(r)))
	}
	addEndButtons(card, r)
	return card.finish(fallbackText(r))
}

// addSharedNote says of when an answer is that somebody has shared.
func addSharedNote(card *card, r runs.Run) {
	if r.Shared != nil {
		card.line(card.text(sharedAt), date(r.Shared.At), card.text(checkedAt), date(r.Ended), card.text("."))
	}
}

// addPlanChange says what has changed since the command was requested: a new request has
// replaced the first one, or the run waits with a new plan.
func addPlanChange(card *card, r runs.Run) {
	switch {
	case r.Replaces != "":
		card.line(card.text(replacesRun + r.Replaces + "`: " + r.Changed))
	case r.Changed != "":
		card.line(card.text(changedMeanwhile + r.Changed))
	}
}

// addRequester says who asked for a run and who approved it, each with the time, and since when it runs. Where the
// headline is the result, the command stands here.
func addRequester(card *card, r runs.Run, a *runs.Approval) {
	var line []span
	if resultText(r) != "" {
		state := string(r.State)
		if r.Mistyped() {
			state = strings.ToLower(notStarted)
		}
		line = []span{card.code(Shorten(r.Brief(), maxCommand)), card.text("  "), card.text(state + " · ")}
	}
	line = append(append(line, principal(card, r.By)...), card.text(" asked "), date(r.Asked))
	last := r.Asked
	if a != nil && a.State == runs.ApprovalGiven {
		for _, v := range a.Votes {
			line = append(append(line, card.text(", ")), principal(card, v.By)...)
			line, last = append(line, card.text(" approved "), dateAfter(last, v.At)), v.At
		}
	}
	if !r.Started.IsZero() && elapsed(r) == "" {
		line = append(line, card.text(", started "), dateAfter(last, r.Started))
	}
	card.line(line...)
}

// smallPrint returns the last line of a run's message.
func smallPrint(r runs.Run) []string {
	return []string{stepProgress(r), exitText(r), elapsed(r), "run " + r.ID}
}

// addFindings draws the findings of a run's checks. Its trouble and verdict are not
// repeated as findings, approvers have seen the warnings, and a dry run reports both.
func addFindings(card *card, r runs.Run, approved bool) {
	if r.Plan == nil || r.Request.Dry && r.State != runs.Failed {
		return
	}
	found := slices.DeleteFunc(r.Plan.WorstFirst(), func(f als.Finding) bool {
		warned := f.Level != als.Stop && (approved || !r.State.Final())
		said := r.Verdict != nil && strings.Contains(r.Verdict.Summary, f.Text)
		return f.Text == r.Trouble || said || warned || f.Key == als.RolesDown && rolesSeenAfter(r)
	})
	if len(found) > 0 {
		card.lines(card.fitFindings(findingTexts(card, found), min(maxFindings, card.remaining))...)
	}
}

// rolesSeenAfter reports whether the verdict tells of the roles after a change that worked.
// What they were before it may be true no longer.
func rolesSeenAfter(r runs.Run) bool {
	return r.Effect != als.Read && r.State != runs.Failed && r.Verdict != nil && r.Verdict.Data.Roles != nil
}

// addRequestLocation says where the approval request is, and until when it is open.
func addRequestLocation(card *card, at RequestLocation, until time.Time) {
	line := []span{card.text(approvalRequested)}
	switch {
	case at.Refused != "":
		line = []span{card.text(approvalNotRequested + at.Refused + runWaits)}
	case at.Channel != "":
		line = append(line, card.text(" in "), channel(at.Channel))
	}
	card.line(append(line, card.text("; expires "), date(until), card.text("."))...)
}

// cancellationText explains what a cancellation does before the run has ended.
func cancellationText(r runs.Run) string {
	switch {
	case r.Verifying():
		return cancelVerifying
	case !r.Unheard.IsZero():
		return cancelWhenReachable
	}
	return cancelUnderWay
}

// addOutcome shows how the run ended: the verdict, the trouble, the next step.
func addOutcome(card *card, r runs.Run) {
	next, report, rows := r.Next, "", [][]string(nil)
	if v := r.Verdict; v != nil {
		if v.Summary != "" && resultText(r) == "" {
			card.line(card.text(summaryText(r)))
		}
		next, report, rows = r.Next.Or(v.Next), v.Report, v.Table
	}
	if trouble := Sentence(r.Trouble); trouble != resultText(r) {
		card.line(card.text(trouble))
	}
	if r.LookedAgain != nil {
		card.line(card.text(concernIcon + " " + Sentence(r.LookedAgain.Text)))
	}
	if r.Settled != nil {
		card.line(append([]span{card.text(acknowledgedBy)}, principal(card, r.Settled.By)...)...)
	}
	if !next.Empty() {
		card.line(card.bold(wordNext), card.text(" "+next.Text))
	}
	// Of a change that went well the report is only evidence, and the summary of one that failed has said what matters.
	evidence := r.State == runs.Succeeded && r.Verdict != nil && !r.Verdict.Concern && rows == nil
	if r.Effect != als.Read && !r.Request.Dry && (evidence || r.State != runs.Succeeded) {
		card.folded(wordDetails, func() { card.pre(report, maxReport) })
		return
	}
	card.report(report, rows)
}

// principal shows a principal: people by their Slack name, others by what they are.
func principal(card *card, p runs.Principal) []span {
	switch p.Source {
	case runs.FromSlack:
		return []span{user(p.ID)}
	case runs.FromSchedule:
		return []span{card.text("schedule "), card.code(p.ID)}
	case runs.FromLocal:
		return []span{card.code(p.ID), card.text(onCommandLine)}
	}
	return []span{card.text("alsbot")}
}

// stepProgress says which step of its plan the run is at.
func stepProgress(r runs.Run) string {
	if r.Plan == nil || len(r.Plan.Steps) == 0 {
		return ""
	}
	begun, last := 0, runs.StepRecord{}
	for _, s := range r.Steps {
		if !s.Started.IsZero() {
			begun, last = begun+1, s
		}
	}
	total := len(r.Plan.Steps)
	switch {
	case begun == 0:
		return Plural(total, "step", "steps")
	case begun == total && r.State.Final():
		return ""
	case r.State.Final() || r.Verifying():
		return fmt.Sprintf("step %d/%d", begun, total)
	}
	return fmt.Sprintf(stepOf, begun, total, last.Step.Name, last.Step.Node)
}

// exitText says the exit status that counts: that of the first step that
// failed, else of the last step; nothing is said of status 0. The exit status of
// a lost step is unknown.
func exitText(r runs.Run) string {
	var counts *runs.StepRecord
	for i, s := range r.Steps {
		if r.State == runs.Lost && s.Exit == nil && !s.Ended.IsZero() {
			return fmt.Sprintf(exitUnknown, s.Step.Name, s.Step.Node)
		}
		if s.Exit == nil {
			continue
		}
		counts = &r.Steps[i]
		if *s.Exit != 0 && !s.Step.Tolerate {
			break
		}
	}
	if counts == nil || *counts.Exit == 0 {
		return ""
	}
	return fmt.Sprintf(exitStatus, *counts.Exit, counts.Step.Name, counts.Step.Node)
}

// elapsed says how long a run took; "" if it hasn't begun or hasn't ended. No one knows when a lost run ended.
func elapsed(r runs.Run) string {
	if r.Started.IsZero() || r.Ended.IsZero() || r.State == runs.Lost {
		return ""
	}
	return "took " + als.Duration(r.Ended.Sub(r.Started))
}
