package bot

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

// runView has everything that a run's message shows. Equal views give equal
// messages.
type runView struct {
	Run      runs.Run
	Approval *runs.Approval
	Asked    requestLocation // where the approval request is, or why it is nowhere, while the run waits for approval
	Waits    string          // what the run waits for, while it is queued
	Tail     []byte          // the end of the run's output, while it runs
}

// requestLocation says where an approval request was posted, or why it wasn't.
type requestLocation struct {
	Channel string
	Refused string // the explanation for people, if no channel has accepted the request
}

const (
	tailLines   = 12
	maxTail     = 1500
	maxReport   = 6000
	maxFindings = 3000 // all of them
	maxDigest   = 100
	maxTyped    = 300 // the command in the small print
)

// runMessage renders the one message of a run.
func (rd renderer) runMessage(v runView) content {
	r := v.Run
	if a := v.Approval; a != nil && a.State == runs.ApprovalChecking { // it is approved, whether or not people can be looked up
		r.Unsure = cmp.Or(r.Unsure, r.Asked)
	}
	card := rd.card()
	if r.State == runs.Succeeded && r.Verdict != nil && r.Verdict.Lines != nil {
		return linesMessage(card, r)
	}
	headline(card, r)
	requestedBy(card, r, v.Approval)
	shared(card, r)
	if r.Request.Reason != "" {
		card.line(card.say("Why: "), card.quote(r.Request.Reason))
	}
	changeOn(card, r)
	if r.State == runs.Queued {
		waitsOn(card, v)
	}
	if a := v.Approval; a != nil && r.State == runs.Awaiting && a.State == runs.ApprovalWaiting {
		askedFor(card, v.Asked, a.Expires)
	}
	if r.Remark != "" && !r.State.Final() {
		card.line(card.say("⚠️ " + sentence(r.Remark)))
	}
	if r.Cancel != nil && !r.State.Final() {
		card.line(append([]part{card.say(cancelRequestedBy)}, append(who(card, r.Cancel.By),
			card.say(cancelling(r)))...)...)
	}
	if r.Nth > 1 && r.State.Final() && r.State != runs.Succeeded {
		card.line(card.say(fmt.Sprintf(failedInARow, r.Nth, r.Series)))
	}
	became(card, r)
	findingsOf(card, r, v.Approval != nil)
	if r.State == runs.Running {
		card.tail(string(v.Tail), tailLines, maxTail)
	}
	card.context(smallPrint(r)...)
	if !r.State.Final() && r.Cancel == nil {
		card.typed = toCancelType + r.ID + "`."
		card.add(slack.NewActionBlock("run-"+r.ID, cancelButton(r)))
	}
	offers(card, r)
	return card.message(fallback(r))
}

// shared says of when an answer is that somebody has shared.
func shared(card *card, r runs.Run) {
	if r.Shared != nil {
		card.line(card.say(sharedAt), date(r.Shared.At), card.say(checkedAt), date(r.Ended), card.say("."))
	}
}

// changeOn says what has changed since the command was requested: a new request has
// replaced the first one, or the run waits with a new plan.
func changeOn(card *card, r runs.Run) {
	switch {
	case r.Replaces != "":
		card.line(card.say(replacesRun + r.Replaces + "`: " + r.Changed))
	case r.Changed != "":
		card.line(card.say(changedMeanwhile + r.Changed))
	}
}

// requestedBy says who asked for a run and who approved it, each with the time, and since when it runs. Where the
// headline is the result, the command stands here.
func requestedBy(card *card, r runs.Run, a *runs.Approval) {
	var line []part
	if resultOf(r) != "" {
		state := string(r.State)
		if r.Mistyped() {
			state = strings.ToLower(notStarted)
		}
		line = []part{card.code(shorten(r.Brief(), maxTyped)), card.say("  "), card.say(state + " · ")}
	}
	line = append(append(line, who(card, r.By)...), card.say(" asked "), date(r.Asked))
	last := r.Asked
	if a != nil && a.State == runs.ApprovalGiven {
		for _, v := range a.Votes {
			line = append(append(line, card.say(", ")), who(card, v.By)...)
			line, last = append(line, card.say(" approved "), dateAfter(last, v.At)), v.At
		}
	}
	if !r.Started.IsZero() && elapsed(r) == "" {
		line = append(line, card.say(", started "), dateAfter(last, r.Started))
	}
	card.line(line...)
}

// smallPrint returns the last line of a run's message.
func smallPrint(r runs.Run) []string {
	return []string{stepWords(r), exitWords(r), elapsed(r), "run " + r.ID}
}

// findingsOf draws the findings of a run's checks. Its trouble and verdict are not
// repeated as findings, approvers have seen the warnings, and a dry run reports both.
func findingsOf(card *card, r runs.Run, approved bool) {
	if r.Plan == nil || r.Request.Dry && r.State != runs.Failed {
		return
	}
	found := slices.DeleteFunc(r.Plan.WorstFirst(), func(f als.Finding) bool {
		warned := f.Level != als.Stop && (approved || !r.State.Final())
		said := r.Verdict != nil && strings.Contains(r.Verdict.Summary, f.Text)
		return f.Text == r.Trouble || said || warned || f.Key == als.RolesDown && rolesSeenAfter(r)
	})
	if len(found) > 0 {
		card.lines(card.fittingFindings(findingTexts(card, found), min(maxFindings, card.left))...)
	}
}

// rolesSeenAfter reports whether the verdict tells of the roles after a change that worked.
// What they were before it may be true no longer.
func rolesSeenAfter(r runs.Run) bool {
	return r.Effect != als.Read && r.State != runs.Failed && r.Verdict != nil && r.Verdict.Data.Roles != nil
}

// runWords returns the icon and the words for a run as it is now.
func runWords(r runs.Run) (icon, words string) {
	switch {
	case r.Verifying():
		return verifyingWords()
	case r.Mistyped():
		return concernIcon, notStarted
	case r.State == runs.Awaiting && r.Stalled(): // The run is approved, and waits for Slack or for a node.
		return approvalWords(runs.ApprovalChecking)
	case r.Request.Dry && r.State == runs.Succeeded:
		return dryWords()
	case r.MayHaveRun:
		icon, words = stateWords(r.State)
		return icon, strings.TrimSuffix(words, nothingRan)
	case r.State == runs.Succeeded && (r.Verdict != nil && r.Verdict.Concern || r.LookedAgain != nil):
		_, words = stateWords(r.State)
		return concernIcon, words
	}
	return stateWords(r.State)
}

// askedFor says where the approval request is, and until when it is open.
func askedFor(card *card, at requestLocation, until time.Time) {
	line := []part{card.say(approvalRequested)}
	switch {
	case at.Refused != "":
		line = []part{card.say(approvalNotRequested + at.Refused + runWaits)}
	case at.Channel != "":
		line = append(line, card.say(" in "), channel(at.Channel))
	}
	card.line(append(line, card.say("; expires "), date(until), card.say("."))...)
}

// fallback returns the message in one line: ICON State: COMMAND, run ID.
// SUMMARY. Programs read it, so the state is its own word.
func fallback(r runs.Run) string {
	icon, _ := runWords(r)
	s := fallbackOf(icon, r)
	if r.Verdict != nil && r.Verdict.Summary != "" {
		s += ". " + r.Verdict.Summary
	} else if r.Trouble != "" {
		s += ". " + r.Trouble
	}
	if r.LookedAgain != nil {
		s = strings.TrimSuffix(s, ".") + ". " + r.LookedAgain.Text
	}
	return s
}

// fallbackOf returns how the fallback text of what speaks of a run begins.
func fallbackOf(icon string, r runs.Run) string {
	return fmt.Sprintf("%s %s: %s, run %s", icon, stateWord(r.State), shorten(r.Text, maxLine), r.ID)
}

// cancelling explains what a cancellation does before the run has ended.
func cancelling(r runs.Run) string {
	switch {
	case r.Verifying():
		return cancelVerifying
	case !r.Unheard.IsZero():
		return cancelWhenReachable
	}
	return cancelUnderWay
}

// became shows how the run ended: the verdict, the trouble, the next step.
func became(card *card, r runs.Run) {
	next, report, rows := r.Next, "", [][]string(nil)
	if v := r.Verdict; v != nil {
		if v.Summary != "" && resultOf(r) == "" {
			card.line(card.say(summaryOf(r)))
		}
		next, report, rows = r.Next.Or(v.Next), v.Report, v.Table
	}
	if trouble := sentence(r.Trouble); trouble != resultOf(r) {
		card.line(card.say(trouble))
	}
	if r.LookedAgain != nil {
		card.line(card.say(concernIcon + " " + sentence(r.LookedAgain.Text)))
	}
	if r.Settled != nil {
		card.line(append([]part{card.say(acknowledgedBy)}, who(card, r.Settled.By)...)...)
	}
	if !next.Empty() {
		card.line(card.bold(wordNext), card.say(" "+next.Text))
	}
	// Of a change that went well the report is only evidence, and the summary of one that failed has said what matters.
	evidence := r.State == runs.Succeeded && r.Verdict != nil && !r.Verdict.Concern && rows == nil
	if r.Effect != als.Read && !r.Request.Dry && (evidence || r.State != runs.Succeeded) {
		card.folded(wordDetails, func() { card.pre(report, maxReport) })
		return
	}
	card.report(report, rows)
}

// who shows a principal: people by their Slack name, others by what they are.
func who(card *card, p runs.Principal) []part {
	switch p.Source {
	case runs.FromSlack:
		return []part{user(p.ID)}
	case runs.FromSchedule:
		return []part{card.say("schedule "), card.code(p.ID)}
	case runs.FromLocal:
		return []part{card.code(p.ID), card.say(onCommandLine)}
	}
	return []part{card.say("alsbot")}
}

// stepWords says which step of its plan the run is at.
func stepWords(r runs.Run) string {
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
		return plural(total, "step", "steps")
	case begun == total && r.State.Final():
		return ""
	case r.State.Final() || r.Verifying():
		return fmt.Sprintf("step %d/%d", begun, total)
	}
	return fmt.Sprintf(stepOf, begun, total, last.Step.Name, last.Step.Node)
}

// exitWords says the exit status that counts: that of the first step that
// failed, else of the last step; nothing is said of status 0. The exit status of
// a lost step is unknown.
func exitWords(r runs.Run) string {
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

func verdictSummary(r runs.Run) string {
	if r.Verdict == nil {
		return ""
	}
	return r.Verdict.Summary
}
