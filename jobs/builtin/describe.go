package builtin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/statewords"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
)

// table is the cells of a table, row by row. The first row contains the heads of the columns.
type table [][]string

func newTable(heads ...string) *table { return &table{heads} }

// row appends a row.
func (t *table) row(cells ...string) { *t = append(*t, cells) }

// answer returns an answer that shows a text, and the table below it.
func (t *table) answer(text string) reply.Answer {
	return reply.Answer{Text: text, Table: *t, Pre: strings.TrimRight(prose.Table(*t), "\n")}
}

// ago says how long ago a time was, in the largest unit that fits. After two days, it returns the date.
func ago(t time.Time) string {
	switch age := time.Since(t); {
	case age < -time.Second: // The time was recorded while the clock was ahead.
		return t.UTC().Format(reply.TimeLayout)
	case age < time.Minute:
		return fmt.Sprintf("%ds ago", int(age.Seconds()))
	case age < time.Hour:
		return fmt.Sprintf("%dm ago", int(age.Minutes()))
	case age < 48*time.Hour:
		return fmt.Sprintf("%dh ago", int(age.Hours()))
	}

	return t.UTC().Format("2006-01-02")
}

// record builds a text with one line for each field: a name and a value.
type record struct{ strings.Builder }

// add adds a field, unless its value is empty.
func (rec *record) add(name, value string) {
	if value != "" {
		_, _ = fmt.Fprintf(rec, "%-10s %s\n", name, value)
	}
}

// clock formats a time in UTC, to the second. It returns "" for the zero time.
func clock(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05 MST")
}

// describeVote says who made a decision, such as "approved", and when. It returns "" if vote is nil.
func describeVote(decision any, vote *runs.Vote) string {
	if vote == nil {
		return ""
	}
	return fmt.Sprintf("%s by %s at %s", decision, vote.By.Name(), clock(vote.At))
}

// resultLine says what became of a run, who requested it and who approved it.
func resultLine(r runs.Run, approval *runs.Approval) string {
	text := fmt.Sprintf("`%s`: %s.", r.Brief(), statewords.Plain(r.State))
	if r.Verdict != nil {
		text += " " + strings.TrimSuffix(r.Verdict.Summary, ".") + "."
	}

	text += " Requested by " + r.By.Name()
	if approval != nil {
		for _, vote := range approval.Votes {
			text += ", approved by " + vote.By.Name()
		}
	}

	return text + "."
}

// describeRun returns the record that `run ID` shows: the request, the approval, the steps, the outcome, and then the whole plan.
//
// waits says what a queued run waits for, elsewhere how the run's patches did on other clusters, and releases what acknowledging the run
// would release. Each of them may be "". isCondensed counts the uneventful steps instead of listing them.
func describeRun(r runs.Run, approval *runs.Approval, waits, elsewhere, releases string, isCondensed bool) string {
	rec := &record{}
	rec.add("run", r.ID)
	rec.add("command", r.Text)
	rec.add("cluster", clusterLabel(cmp.Or(r.Request.Cluster, r.Request.Group)))
	rec.add("state", string(r.State))
	rec.add("requested", clock(r.Asked)+" by "+r.By.Name())
	rec.add("reason", r.Request.Reason)
	describeSequence(rec, r)
	// This run was requested in place of an earlier one, and Changed says why.
	if r.Replaces != "" {
		rec.add("replaces", r.Replaces+": "+r.Changed)
	}
	if approval != nil {
		describeApproval(rec, r, *approval)
	}

	rec.add("elsewhere", elsewhere)
	rec.add("digest", r.Digest)
	// A read on a group gets one row for each cluster. Its steps only contain the details of these rows, so they are left out.
	if groupresult.Covers(r) {
		for _, row := range groupresult.Rows(r) {
			rec.add(row.State.String(), row.Cluster+": "+row.Text)
		}
		r.Steps = nil
	}

	describeSteps(rec, r, isCondensed)
	describeOutcome(rec, r, waits, releases)

	if r.Plan != nil {
		rec.WriteString("\nThe plan\n" + r.Plan.Whole())
	}
	return strings.TrimRight(rec.String(), "\n")
}

// describeSteps adds a field for each step of a run to its record. With isCondensed, it only counts the steps that ended with 0 or haven't
// begun.
func describeSteps(rec *record, r runs.Run, isCondensed bool) {
	counts := map[string]int{}
	for i, step := range r.Steps {
		state := stepState(step)
		if r.Effect == model.Read && r.State == runs.Running { // The steps of a read-only command are stored only at its end.
			state = "no result yet"
		} else if r.MayHaveRun && !step.OnNode() { // A restore of the store may have lost the record of this step.
			state = "not known"
		}

		mayBeCounted := isCondensed && step.Trouble == ""
		switch {
		case mayBeCounted && step.Exit != nil && *step.Exit == 0:
			counts["exit 0"]++
		case mayBeCounted && step.Exit == nil && step.Started.IsZero():
			counts[state]++
		default:
			rec.add(fmt.Sprintf("step %d", i+1), fmt.Sprintf("%q on %s: %s", step.Step.Name, step.Step.Node, state))
		}
	}

	for _, state := range slices.Sorted(maps.Keys(counts)) {
		rec.add("steps", fmt.Sprintf("%d of %d: %s", counts[state], len(r.Steps), state))
	}
}

// describeOutcome adds to a run's record how the run ended, or what it is doing now, and the next step. waits says what a queued run
// waits for, and releases what acknowledging the run would release.
func describeOutcome(rec *record, r runs.Run, waits, releases string) {
	rec.add("cancel", describeVote("requested", r.Cancel))
	if r.State == runs.Lost { // Nobody knows when a lost run ended.
		rec.add("lost", clock(r.Ended))
	} else {
		rec.add("ended", clock(r.Ended))
	}

	rec.add("now", waits)
	if !r.State.Final() {
		rec.add("now", r.Remark)
	}
	if r.Verdict != nil {
		rec.add("verdict", r.Verdict.Summary)
	}
	// Since says that the hosts which the run left out of service are back.
	if since := runview.Of(r).Since; since != "" {
		rec.add("later", since)
	}
	if r.Rechecked != nil {
		rec.add("later", r.Rechecked.Text)
	}

	rec.add("trouble", r.Trouble)
	rec.add("outcome", describeVote("acknowledged", r.Settled))
	if r.Unfinished() {
		rec.add("named", "by the daily report and monitoring; to end that, type `acknowledge "+r.ID+"`")
		rec.add("warning", releases)
	}

	canBeCancelled := !r.State.Final() && r.Cancel == nil
	hasAdvice := !r.Next.Empty() || r.Remark != ""
	if canBeCancelled && !hasAdvice {
		r.Next.Text = "to cancel it, type `cancel " + r.ID + "`"
	}
	rec.add("next", r.Next.String())
	if r.Verdict != nil {
		rec.add("otherwise", r.Verdict.LastResort)
	}
}

// describeApproval adds the state of a run's approval and its votes to the run's record.
func describeApproval(rec *record, r runs.Run, approval runs.Approval) {
	rec.add("approval", fmt.Sprintf("%s, %d of %d", approval.State, len(approval.Votes), approval.Quorum))
	if r.State == runs.Awaiting {
		if approval.State == runs.ApprovalWaiting {
			rec.add("", "open until "+clock(approval.Expires))
		}
		// Unshown says why approvers can't read the whole plan in Slack.
		if approval.Unshown != "" {
			rec.add("", "no Approve button: "+approval.Unshown)
		}
	}

	for _, vote := range approval.Votes {
		rec.add("", describeVote("approved", &vote))
	}

	rec.add("", describeVote(approval.State, approval.Closed))
}

// stepState describes how far a step got.
func stepState(step runs.StepRecord) string {
	switch {
	// Exit is nil until the step's command has ended with a known status. Trouble says what went wrong, if anything did.
	case step.Exit != nil && step.Trouble != "":
		return fmt.Sprintf("exit %d, %s", *step.Exit, step.Trouble)
	case step.Exit != nil:
		return fmt.Sprintf("exit %d, %s", *step.Exit, prose.Duration(step.Ended.Sub(step.Started)))
	case step.Trouble != "":
		return step.Trouble
	case !step.Started.IsZero():
		return "running since " + clock(step.Started)
	}

	return "not run"
}

// clusterLabel returns the name of a cluster or a group as people type it. The name "" stands for all clusters.
func clusterLabel(name string) string {
	if name == "" {
		return "all"
	}
	return "@" + name
}

// scope names the clusters that were searched, for the answer that a list is empty. Other clusters, which the person may not see, may
// have entries.
func (c call) scope(visible access.Clusters) string {
	switch {
	case c.req.Cluster != "":
		return "@" + c.req.Cluster
	case c.req.Group != "":
		return c.namePart(namesOf(visible))
	case len(visible) == len(c.Config.Clusters):
		return "any cluster"
	}
	return "the clusters that you can see"
}
