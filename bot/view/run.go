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

// RunStatus contains everything that a run's message shows.
type RunStatus struct {
	Run      runs.Run
	Approval *runs.Approval
	Request  RequestLocation // is set while the run waits for approval
	WaitsFor string          // says what a queued run waits for
	OnTime   bool            // The queued run waits only for its time.
	Tail     []byte          // the end of the output of a running run
	// Approvers contains the people and groups who can approve the request that a sequence waits for.
	Approvers []string
	// WasRequest is true if the message was the run's request for approval.
	WasRequest bool
	// Called contains the people and groups whom the message mentions, because the run failed unattended.
	Called []string
}

// RequestLocation says where an approval request was posted, or why it wasn't.
type RequestLocation struct {
	Channel string
	Refused string // the explanation for people, if no channel accepted the request
}

const (
	tailLines    = 12
	maxTail      = 1500
	maxReport    = 6000
	maxFindings  = 3000 // the length of all findings together
	maxListEntry = 100
	maxCommand   = 300 // the length of the command below a headline
)

// Run renders the one Slack message of a run, which is edited as the run goes on. Four kinds of runs have layouts of their own. In the
// order of the code, they are a change on a group of clusters, a query of a group, the daily report, and a result in rows, as of `status`.
func (rd Renderer) Run(status RunStatus) Message {
	r := status.Run
	if r.IsSequence() {
		return rd.sequence(status)
	}

	// The request is approved, and alsbot is checking the cluster again. Setting Unsure marks this copy of the run as stalled, so that it
	// isn't labeled as waiting for approval.
	if status.Approval != nil && status.Approval.State == runs.ApprovalChecking {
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

	status.Run = r
	return standardMessage(card, status)
}

// standardMessage renders a run that has no special layout: its headline, who requested it, what it waits for, its progress or its
// result, and its buttons.
func standardMessage(card *card, status RunStatus) Message {
	r := status.Run
	addHeadline(card, r, urgentMentionsOf(status.Called)...)
	addRequester(card, r, status.Approval)
	addSharedNote(card, r)
	addReason(card, r)
	addPlace(card, r)
	addPlanChange(card, r)
	addOpenRunNotes(card, status)

	// Nth is the run's position among a schedule's failures in a row, and Series names the first of them.
	if r.Nth > 1 && endedWithoutSuccess(r) {
		card.line(card.text(fmt.Sprintf(failedInARow, r.Nth, r.Series)))
	}
	if status.Approval == nil { // Say on which other clusters the updates are installed, unless the approval request does.
		addElsewhere(card)
	}
	if isDryRunWithChanges(r) {
		addRiskAndExtent(card, r.Operation(), *r.Plan)
	}

	addRollProgress(card, r)
	addOutcome(card, r)
	addHowToResume(card, r)

	// Approvers saw the warnings in the request. If an update broke a host (a repair), the warnings from before the failure would bury the
	// buttons. In both cases, show only what stopped the run.
	isRepair := len(r.Repair.Steps) > 0 || r.Repair.Host != ""
	onlyStops := status.Approval != nil || isRepair
	addFindings(card, r, onlyStops)
	if r.State == runs.Running {
		card.tail(string(status.Tail), tailLinesOf(r), maxTail)
	}

	// A running or failed run needs the space of the approved plan. `run ID` still shows that plan.
	needsSpace := r.State == runs.Running || r.State == runs.Failed
	// WasRequest is true if this same message was the approval request before.
	if status.WasRequest && !needsSpace {
		addApproved(card, r, *status.Approval)
	}

	card.context(smallPrint(r)...)
	if !r.State.Final() && r.Cancel == nil {
		addCancelButton(card, r)
	}
	addEndButtons(card, r)
	return card.finish(fallbackText(r))
}

// endedWithoutSuccess reports whether a run ended in any other way than by succeeding.
func endedWithoutSuccess(r runs.Run) bool { return r.State.Final() && r.State != runs.Succeeded }

// isDryRunWithChanges reports whether a run is a successful dry run whose plan would change something.
func isDryRunWithChanges(r runs.Run) bool {
	isSuccessfulDryRun := r.Request.Dry && r.State == runs.Succeeded
	hasWorkToDo := r.Plan != nil && r.Plan.Nothing == ""
	return isSuccessfulDryRun && hasWorkToDo && r.Effect != model.Read
}

// addReason adds the reason that the requester gave, if there is one.
func addReason(card *card, r runs.Run) {
	if r.Request.Reason != "" {
		card.line(card.text("Why: "), card.quote(r.Request.Reason))
	}
}

// addCancelButton adds the button that cancels a run, and the command that replaces it if Slack refuses buttons.
func addCancelButton(card *card, r runs.Run) {
	card.noButtonsHint = toCancelType + r.ID + "`."
	card.add(slack.NewActionBlock("run-"+r.ID, cancelButton(r)))
}

// addOpenRunNotes adds what matters only until a run ends: what it waits for, its remark, and who asked to cancel it.
func addOpenRunNotes(card *card, status RunStatus) {
	r := status.Run
	if r.State.Final() {
		return
	}

	if r.State == runs.Queued {
		addWaitReason(card, status)
	}
	if status.Approval != nil && IsOpenRequest(r, *status.Approval) {
		addWarningsForRequester(card, status)
		addRequestLocation(card, status.Request, status.Approval.Expires)
	}

	if r.Remark != "" {
		card.line(card.text("⚠️ " + prose.Sentence(r.Remark)))
	}
	if r.Cancel != nil {
		line := []span{card.text(cancelRequestedBy)}
		line = append(line, principal(card, r.Cancel.By)...)
		line = append(line, card.text(cancellationText(r)))
		card.line(line...)
	}
}

// addSharedNote says when the requester showed a private result to the channel, and when alsbot found that result.
func addSharedNote(card *card, r runs.Run) {
	if r.Shared != nil {
		card.line(card.text(sharedAt), date(r.Shared.At), card.text(checkedAt), date(r.Ended), card.text("."))
	}
}

// addPlanChange says how the plan changed since the command was requested, which is r.Changed. Either this run replaces an earlier run
// whose plan is no longer valid, or the same run waits with a new plan.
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
	if shown := runview.Of(r); shown.Headline != "" {
		line = []span{card.code(phrase.Shorten(r.Brief(), maxCommand)), card.text("  ")}
		// Below a headline about a problem, "succeeded" would seem to describe the cluster.
		isSuccessfulRead := r.Effect == model.Read && r.State == runs.Succeeded
		readFoundProblem := isSuccessfulRead && r.Verdict != nil && needsAttention(*r.Verdict)
		if !readFoundProblem {
			line = append(line, card.text(shown.State+" · "))
		}
	}

	line = append(line, principal(card, r.By)...)
	line = append(line, card.text(" asked "), date(r.Asked))
	previousTime := r.Asked
	if a != nil && a.State == runs.ApprovalGiven {
		for _, vote := range a.Votes {
			line = append(line, card.text(", "))
			line = append(line, principal(card, vote.By)...)
			line = append(line, card.text(" approved "), dateAfter(previousTime, vote.At))
			previousTime = vote.At
		}
	}

	// Once the small print says how long the run took, the start is left out.
	if !r.Started.IsZero() && elapsed(r) == "" {
		line = append(line, card.text(", started "), dateAfter(previousTime, r.Started))
	}

	card.line(line...)
}

// needsAttention reports whether a verdict, or the headline of its screen, reports a problem.
func needsAttention(verdict model.Verdict) bool {
	return verdict.Concern || runview.HeadlineIcon(verdict.Screen) != ""
}

// smallPrint returns the last line of a run's message.
func smallPrint(r runs.Run) []string {
	return []string{stepProgress(r), exitText(r), elapsed(r), "run " + r.ID}
}

// addFindings adds what the checks before a run found, the worst first, unless people see it elsewhere. With onlyStops, it adds only the
// findings that forbid the run, and no warnings.
func addFindings(card *card, r runs.Run, onlyStops bool) {
	reportHasFindings := r.Request.Dry && r.State != runs.Failed // The report of a dry run contains them.
	if r.Plan == nil || reportHasFindings {
		return
	}

	var findings []model.Finding
	for _, finding := range r.Plan.WorstFirst() {
		if showsFinding(r, finding, onlyStops) {
			findings = append(findings, finding)
		}
	}

	if len(findings) > 0 {
		texts := findingTexts(card, findings)
		card.lines(card.fitFindings(texts, min(maxFindings, card.remaining))...)
	}
}

// showsFinding reports whether a run's message lists something that the checks before the run found. A finding of the level Stop forbids
// the run, and any other is a warning. With onlyStops, the message lists no warnings.
func showsFinding(r runs.Run, finding model.Finding, onlyStops bool) bool {
	isInVerdict := r.Verdict != nil && slices.Contains(r.Verdict.Said, finding.Text)
	if isInVerdict || finding.Text == r.Trouble { // The message shows this text already.
		return false
	}
	// The warning says that roles were down before the run. It is left out if the result has their newer state.
	if finding.Key == precheck.RolesDown && rolesCheckedAfterChange(r) {
		return false
	}

	if finding.Level == model.Stop {
		return true
	}
	if onlyStops {
		return false
	}

	// A warning appears when the run ends. Only the warning that the plan installs a suspect update appears earlier.
	return r.State.Final() || finding.Key == suspect.FindingKey
}

// rolesCheckedAfterChange reports whether a run's result has the state of the cluster's roles after a change that didn't fail. Warnings
// about the roles from before the change may then be out of date.
func rolesCheckedAfterChange(r runs.Run) bool {
	isChangeWithoutFailure := r.Effect != model.Read && r.State != runs.Failed
	hasRoles := r.Verdict != nil && r.Verdict.Data.Roles != nil
	return isChangeWithoutFailure && hasRoles
}

// addRequestLocation says where the approval request is, and until when it is open.
func addRequestLocation(card *card, location RequestLocation, expires time.Time) {
	line := []span{card.text(approvalRequested)}
	switch {
	case location.Refused != "":
		line = []span{card.text(approvalNotRequested + location.Refused + runWaits)}
	case location.Channel != "":
		line = append(line, card.text(" in "), channel(location.Channel))
	}
	card.line(append(line, card.text("; expires "), date(expires), card.text("."))...)
}

// cancellationText says what alsbot does about a run that somebody asked to cancel, and that hasn't ended yet.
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
	shown := runview.Of(r)
	hasSummary := r.Verdict != nil && r.Verdict.Summary != ""
	// If there is a headline, it already gives the result.
	if hasSummary && shown.Headline == "" {
		card.line(card.text(shown.Summary.Sentence))
	}
	if shown.Trouble.Sentence != shown.Headline {
		card.line(card.text(shown.Trouble.Sentence))
	}

	// A check after the run's end found something other than the verdict.
	if shown.Later.Sentence != "" {
		card.line(card.text(concernIcon + " " + shown.Later.Sentence))
	}
	// A person acknowledged that the outcome is unknown, or gave up on an unreachable node.
	if r.Settled != nil {
		card.line(append([]span{card.text(acknowledgedBy)}, principal(card, r.Settled.By)...)...)
	}
	// A service stopped working after an update, and this is the last entry in its log.
	if shown.LogLine != "" {
		card.pre(shown.LogLine, maxLine)
	}

	addNext(card, r, shown.Next)

	text := reportText(r)
	if shown.Outcome != "" { // The headline is about an automatic undo.
		text = "Before the undo: " + shown.Summary.Sentence + "\n\n" + text
	}
	addReport(card, r, text)
}

// reportText returns the report of a run's verdict, or "" if the run has no verdict.
func reportText(r runs.Run) string {
	if r.Verdict == nil {
		return ""
	}

	text := r.Verdict.ReportForPeople()
	if r.Verdict.LastResort != "" {
		text = strings.TrimSpace(strings.TrimSpace(text) + "\n\n" + r.Verdict.LastResort)
	}
	if r.Request.Dry { // Slack converts no time in a block of code, so the times are written in the cluster's zone.
		text = prose.InZone(text, r.Cluster.Zone)
	}
	return text
}

// addReport adds text, the detailed report of a run's result. What people rarely need goes into a collapsed section.
func addReport(card *card, r runs.Run, text string) {
	var rows [][]string
	if r.Verdict != nil {
		rows = r.Verdict.Table
	}

	// Collapse the report of a change if it only confirms a success, without a warning or a table. Do so too if the change didn't succeed,
	// because the summary already explains that.
	isChange := r.Effect != model.Read && !r.Request.Dry
	onlyConfirms := r.Verdict != nil && !r.Verdict.Concern && rows == nil
	isRarelyNeeded := r.State != runs.Succeeded || onlyConfirms
	if isChange && isRarelyNeeded {
		card.folded(wordDetails, func() { card.pre(text, maxReport) })
		return
	}

	// The lists below the table of `os status` grow with the updates, and the summary contains their most urgent facts.
	isOSStatus := r.Effect == model.Read && r.Verdict != nil && r.Verdict.Data.OS != nil
	if isOSStatus && len(r.Request.Args) == 0 {
		table, lists, _ := strings.Cut(text, "\n\n")
		card.pre(table, maxReport)
		card.folded(wordDetails, func() { card.pre(lists, maxReport) })
		return
	}

	card.report(text, rows)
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

// stepProgress says which step of its plan a run is at. Before the first step begins, it says how many steps there are. It returns ""
// for a run that succeeded, or that ended after all its steps began.
func stepProgress(r runs.Run) string {
	if r.Plan == nil || len(r.Plan.Steps) == 0 {
		return ""
	}

	// The present step is the last begun step of the list. If several nodes work at once, it is the step that began last.
	isOneAtATime := r.Plan.Roll.AtOnce() == 1
	begun := 0
	present := runs.StepRecord{}
	for _, step := range r.Steps {
		if step.Started.IsZero() {
			continue
		}
		begun++
		if isOneAtATime || !step.Started.Before(present.Started) {
			present = step
		}
	}

	total := len(r.Plan.Steps)
	endedAtLastStep := r.State.Final() && begun == total
	switch {
	case begun == 0:
		return prose.Count(total, "step")
	case r.State == runs.Succeeded || endedAtLastStep:
		return ""
	case r.State.Final() || r.Verifying():
		return fmt.Sprintf("step %d/%d", begun, total)
	}

	return fmt.Sprintf(stepOf, begun, total, present.Step.Name, present.Step.Node)
}

// exitText describes the exit status of the first step that failed, or else of the last step. It returns "" if that is the status that
// the step should have. If the run's outcome is unknown (Lost) and a step ended without a status, it says that the status is unknown.
func exitText(r runs.Run) string {
	var decisive *runs.StepRecord
	for i, record := range r.Steps {
		if record.Exit == nil {
			if r.State == runs.Lost && !record.Ended.IsZero() {
				return fmt.Sprintf(exitUnknown, record.Step.Name, record.Step.Node)
			}
			continue
		}

		// A search for a file goes on in the next backup, so this status is no failure.
		if archives.IsSearch(record.Step) && *record.Exit == archives.SearchGoesOn {
			continue
		}

		decisive = &r.Steps[i]
		// Tolerate lets the plan go on although the step fails.
		failed := *record.Exit != roll.GoodExit(record.Step) && !record.Step.Tolerate
		if failed {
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
