package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/phrase"
	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// RunStatus has everything that a run's message shows.
type RunStatus struct {
	Run      runs.Run
	Approval *runs.Approval
	Request  RequestLocation // is set while the run waits for approval
	WaitsFor string          // says what a queued run waits for
	OnTime   bool            // The queued run waits only for its time.
	Tail     []byte          // the end of the output of a running run
	// Approvers has the people and groups who can approve the request that a sequence waits for.
	Approvers []string
	// WasRequest is true if the message was the run's request for approval.
	WasRequest bool
	// Called has the people and groups whom the message mentions, because the run has failed unattended.
	Called []string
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
	maxFindings  = 3000 // the length of all findings together
	maxListEntry = 100
	maxCommand   = 300 // the length of the command below a headline
)

// Run renders the one message of a run.
func (rd Renderer) Run(v RunStatus) Message {
	r := v.Run
	if r.IsSequence() {
		return rd.sequence(v)
	}

	// The request is already approved. Mark this copy of the run as stalled, so that it isn't labelled as waiting for approval.
	if a := v.Approval; a != nil && a.State == runs.ApprovalChecking {
		r.Unsure = cmp.Or(r.Unsure, r.Asked)
	}

	card := rd.newCard()
	if groupresult.Covers(r) {
		return groupRead(card, r)
	}

	hasShortReport := r.Verdict != nil && r.Verdict.Lines != nil
	if r.State == runs.Succeeded && hasShortReport {
		return shortReport(card, r)
	}
	if screen := runview.ScreenOf(r); screen != nil {
		return screenMessage(card, r, screen)
	}

	addHeadline(card, r, urgentMentionsOf(v.Called)...)
	addRequester(card, r, v.Approval)
	addSharedNote(card, r)
	if r.Request.Reason != "" {
		card.line(card.text("Why: "), card.quote(r.Request.Reason))
	}

	addPlace(card, r)
	addPlanChange(card, r)
	if r.State == runs.Queued {
		addWaitReason(card, v)
	}

	if a := v.Approval; a != nil && r.State == runs.Awaiting && a.State == runs.ApprovalWaiting {
		addWarningsForRequester(card, v)
		addRequestLocation(card, v.Request, a.Expires)
	}

	if r.Remark != "" && !r.State.Final() {
		card.line(card.text("⚠️ " + prose.Sentence(r.Remark)))
	}
	if r.Cancel != nil && !r.State.Final() {
		card.line(append([]span{card.text(cancelRequestedBy)}, append(principal(card, r.Cancel.By),
			card.text(cancellationText(r)))...)...)
	}

	// Nth is the run's position among a schedule's failures in a row, and Series names the first of them.
	if r.Nth > 1 && r.State.Final() && r.State != runs.Succeeded {
		card.line(card.text(fmt.Sprintf(failedInARow, r.Nth, r.Series)))
	}
	if v.Approval == nil { // Otherwise the approval request has that line.
		addElsewhere(card)
	}
	if r.Request.Dry && r.State == runs.Succeeded && r.Plan != nil && r.Plan.Nothing == "" && r.Effect != model.Read {
		addRiskAndExtent(card, r.Operation(), *r.Plan)
	}

	addRollProgress(card, r)
	addOutcome(card, r)
	addHowToResume(card, r)
	isRepair := len(r.Repair.Steps) > 0 || r.Repair.Host != "" // The warnings from before the failure would bury its buttons.
	addFindings(card, r, v.Approval != nil || isRepair)
	if r.State == runs.Running {
		card.tail(string(v.Tail), tailLinesOf(r), maxTail)
	}
	if v.WasRequest && r.State != runs.Running && r.State != runs.Failed { // Those two need the room, and `run ID` has the plan.
		addApproved(card, r, *v.Approval)
	}

	card.context(smallPrint(r)...)
	if !r.State.Final() && r.Cancel == nil {
		card.noButtonsHint = toCancelType + r.ID + "`."
		card.add(slack.NewActionBlock("run-"+r.ID, cancelButton(r)))
	}

	addEndButtons(card, r)
	return card.finish(fallbackText(r))
}

// addSharedNote says when a private result was shared, and how old it is.
func addSharedNote(card *card, r runs.Run) {
	if r.Shared != nil {
		card.line(card.text(sharedAt), date(r.Shared.At), card.text(checkedAt), date(r.Ended), card.text("."))
	}
}

// addPlanChange says what has changed since the command was requested. Either a new request has replaced the first one, or the
// run waits with a new plan.
func addPlanChange(card *card, r runs.Run) {
	switch {
	case r.Replaces != "":
		card.line(card.text(replacesRun + r.Replaces + "`: " + r.Changed))
	case r.Changed != "":
		card.line(card.text(changedMeanwhile + r.Changed))
	}
}

// addRequester says who requested a run and who approved it, each with the time, and when it started. If the headline shows the
// result instead of the command, this line also shows the command.
func addRequester(card *card, r runs.Run, a *runs.Approval) {
	var line []span
	if said := runview.Of(r); said.Headline != "" {
		line = []span{card.code(phrase.Shorten(r.Brief(), maxCommand)), card.text("  ")}
		// Below bad news, "succeeded" would seem to be about the cluster.
		if isBadNews := r.Effect == model.Read && r.State == runs.Succeeded && r.Verdict != nil && isBad(*r.Verdict); !isBadNews {
			line = append(line, card.text(said.State+" · "))
		}
	}

	line = append(append(line, principal(card, r.By)...), card.text(" asked "), date(r.Asked))
	last := r.Asked
	if a != nil && a.State == runs.ApprovalGiven {
		for _, v := range a.Votes {
			line = append(append(line, card.text(", ")), principal(card, v.By)...)
			line = append(line, card.text(" approved "), dateAfter(last, v.At))
			last = v.At
		}
	}

	if !r.Started.IsZero() && elapsed(r) == "" {
		line = append(line, card.text(", started "), dateAfter(last, r.Started))
	}

	card.line(line...)
}

// isBad reports whether a verdict, or the headline of its screen, has found something that needs attention.
func isBad(v model.Verdict) bool {
	return v.Concern || runview.HeadlineIcon(v.Screen) != ""
}

// smallPrint returns the last line of a run's message.
func smallPrint(r runs.Run) []string {
	return []string{stepProgress(r), exitText(r), elapsed(r), "run " + r.ID}
}

// addFindings adds the findings of a run's checks. It leaves out what people see elsewhere: findings that the run's error or
// verdict repeats, warnings that approvers have seen, and the findings of a dry run, whose report has them.
func addFindings(card *card, r runs.Run, onlyStops bool) {
	if r.Plan == nil || r.Request.Dry && r.State != runs.Failed {
		return
	}

	found := slices.DeleteFunc(r.Plan.WorstFirst(), func(f model.Finding) bool {
		warned := f.Level != model.Stop && (onlyStops || !r.State.Final() && f.Key != suspect.FindingKey)
		said := r.Verdict != nil && slices.Contains(r.Verdict.Said, f.Text)
		return f.Text == r.Trouble || said || warned || f.Key == precheck.RolesDown && rolesSeenAfter(r)
	})

	if len(found) > 0 {
		card.lines(card.fitFindings(findingTexts(card, found), min(maxFindings, card.remaining))...)
	}
}

// rolesSeenAfter reports whether the verdict describes the roles after a change that didn't fail. Findings about the roles from
// before the change may then be out of date.
func rolesSeenAfter(r runs.Run) bool {
	return r.Effect != model.Read && r.State != runs.Failed && r.Verdict != nil && r.Verdict.Data.Roles != nil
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
	case !r.Unresponsive.IsZero(): // The run's node is unreachable.
		return cancelWhenReachable
	case cancelInRoll(r) != "":
		return ". " + cancelInRoll(r)
	}
	return cancelInProgress
}

// addOutcome adds how the run ended: the verdict, the error, the next step and the report.
func addOutcome(card *card, r runs.Run) {
	said := runview.Of(r)
	report := ""
	var rows [][]string
	if v := r.Verdict; v != nil {
		if v.Summary != "" && said.Headline == "" {
			card.line(card.text(said.Summary.Sentence))
		}
		report = v.ReportForPeople()
		if r.Request.Dry { // Slack converts no time in a block of code.
			report = prose.InZone(report, r.Cluster.Zone)
		}
		rows = v.Table
	}

	if problem := said.Trouble.Sentence; problem != said.Headline {
		card.line(card.text(problem))
	}

	// A check after the run's end has found something other than the verdict.
	if said.Later.Sentence != "" {
		card.line(card.text(concernIcon + " " + said.Later.Sentence))
	}
	if r.Settled != nil {
		card.line(append([]span{card.text(acknowledgedBy)}, principal(card, r.Settled.By)...)...)
	}
	if said.LogLine != "" {
		card.pre(said.LogLine, maxLine)
	}

	addNext(card, r, said.Next)
	if said.Outcome != "" {
		report = "Before the undo: " + said.Summary.Sentence + "\n\n" + report
	}

	// Fold the report of a change away if it only confirms a success, or if the summary already explains a failure.
	evidence := r.State == runs.Succeeded && r.Verdict != nil && !r.Verdict.Concern && rows == nil
	if r.Effect != model.Read && !r.Request.Dry && (evidence || r.State != runs.Succeeded) {
		card.folded(wordDetails, func() { card.pre(report, maxReport) })
		return
	}

	// The lists below the table of `os status` grow with the updates, and the summary has their most urgent facts.
	if r.Effect == model.Read && r.Verdict != nil && r.Verdict.Data.OS != nil && len(r.Request.Args) == 0 {
		table, lists, _ := strings.Cut(report, "\n\n")
		card.pre(table, maxReport)
		card.folded(wordDetails, func() { card.pre(lists, maxReport) })
		return
	}

	card.report(report, rows)
}

// principal shows who did something: a person by their Slack name, a schedule, a local user, or alsbot.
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

	begun := 0
	last := runs.StepRecord{}
	for _, s := range r.Steps {
		if !s.Started.IsZero() {
			begun++
			if !s.Started.Before(last.Started) || r.Plan.Roll.AtOnce() == 1 {
				last = s
			}
		}
	}

	total := len(r.Plan.Steps)
	switch {
	case begun == 0:
		return prose.Count(total, "step")
	case r.State == runs.Succeeded, begun == total && r.State.Final():
		return ""
	case r.State.Final() || r.Verifying():
		return fmt.Sprintf("step %d/%d", begun, total)
	}

	return fmt.Sprintf(stepOf, begun, total, last.Step.Name, last.Step.Node)
}

// exitText reports the exit status of the first step that failed, or else of the last step. It returns "" for status 0, and says
// that the status of a lost step is unknown.
func exitText(r runs.Run) string {
	var decisive *runs.StepRecord
	for i, s := range r.Steps {
		if r.State == runs.Lost && s.Exit == nil && !s.Ended.IsZero() {
			return fmt.Sprintf(exitUnknown, s.Step.Name, s.Step.Node)
		}
		if s.Exit == nil || archives.IsSearch(s.Step) && *s.Exit == archives.SearchGoesOn {
			continue
		}
		decisive = &r.Steps[i]
		if *s.Exit != roll.GoodExit(s.Step) && !s.Step.Tolerate {
			break
		}
	}

	if decisive == nil || *decisive.Exit == roll.GoodExit(decisive.Step) {
		return ""
	}
	return fmt.Sprintf(exitStatus, *decisive.Exit, decisive.Step.Name, decisive.Step.Node)
}

// elapsed says how long a run took. It returns "" if the run hasn't started or ended, or is lost, because then its end is unknown.
func elapsed(r runs.Run) string {
	if r.Started.IsZero() || r.Ended.IsZero() || r.State == runs.Lost {
		return ""
	}
	return "took " + prose.Duration(r.Ended.Sub(r.Started))
}
