package builtin

import (
	"cmp"
	"fmt"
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

// table is rows below their heads.
type table [][]string

func newTable(heads ...string) *table { return &table{heads} }

func (t *table) row(cells ...string) { *t = append(*t, cells) }

// answer returns the table below a text.
func (t *table) answer(text string) reply.Answer {
	return reply.Answer{Text: text, Table: *t, Pre: strings.TrimRight(prose.Table(*t), "\n")}
}

// ago renders how long ago a time was, in the largest unit that fits.
func ago(t time.Time) string {
	switch d := time.Since(t); {
	case d < -time.Second: // The time was recorded while the clock was ahead.
		return t.UTC().Format(reply.TimeLayout)
	case d < time.Minute:
		return fmt.Sprintf("%ds ago", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm ago", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh ago", int(d.Hours()))
	}

	return t.UTC().Format("2006-01-02")
}

// record builds a text with one line for each field: a name and a value.
type record struct{ strings.Builder }

// add adds a field, unless its value is empty.
func (d *record) add(name, is string) {
	if is != "" {
		_, _ = fmt.Fprintf(d, "%-10s %s\n", name, is)
	}
}

// clock renders a time to the second; "" if there was none.
func clock(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05 MST")
}

// signed says who made a decision, and when. It returns "" if d is nil.
func signed(what any, d *runs.Vote) string {
	if d == nil {
		return ""
	}
	return fmt.Sprintf("%s by %s at %s", what, d.By.Name(), clock(d.At))
}

// resultLine says what became of a run, who requested it and who approved it.
func resultLine(r runs.Run, a *runs.Approval) string {
	says := fmt.Sprintf("`%s`: %s.", r.Brief(), statewords.Plain(r.State))
	if r.Verdict != nil {
		says += " " + strings.TrimSuffix(r.Verdict.Summary, ".") + "."
	}

	says += " Requested by " + r.By.Name()
	if a != nil {
		for _, v := range a.Votes {
			says += ", approved by " + v.By.Name()
		}
	}

	return says + "."
}

// describeRun shows a whole run: who asked, who decided, its steps and its end,
// and then its whole plan. waits says what a queued run waits for, and releases what acknowledging the run releases.
func describeRun(r runs.Run, a *runs.Approval, waits, elsewhere, releases string) string {
	d := &record{}
	d.add("run", r.ID)
	d.add("command", r.Text)
	d.add("cluster", clusterWords(cmp.Or(r.Request.Cluster, r.Request.Group)))
	d.add("state", string(r.State))
	d.add("requested", clock(r.Asked)+" by "+r.By.Name())
	d.add("reason", r.Request.Reason)
	describeSequence(d, r)
	if r.Replaces != "" {
		d.add("replaces", r.Replaces+": "+r.Changed)
	}
	if a != nil {
		describeApproval(d, r, *a)
	}

	d.add("elsewhere", elsewhere)
	d.add("digest", r.Digest)
	if groupresult.Covers(r) { // Its steps only hold the details of the rows.
		for _, row := range groupresult.Rows(r) {
			d.add(row.State.String(), row.Cluster+": "+row.Text)
		}
		r.Steps = nil
	}

	for i, s := range r.Steps {
		state := stepState(s)
		if r.Effect == model.Read && r.State == runs.Running { // The steps of a read are stored only at its end.
			state = "no result yet"
		} else if r.MayHaveRun && !s.OnNode() { // A restore of the store may have lost the record of this step.
			state = "not known"
		}
		d.add(fmt.Sprintf("step %d", i+1), fmt.Sprintf("%q on %s: %s", s.Step.Name, s.Step.Node, state))
	}

	d.add("cancel", signed("requested", r.Cancel))
	if r.State == runs.Lost { // Nobody knows when a lost run ended.
		d.add("lost", clock(r.Ended))
	} else {
		d.add("ended", clock(r.Ended))
	}

	d.add("now", waits)
	if !r.State.Final() {
		d.add("now", r.Remark)
	}
	if r.Verdict != nil {
		d.add("verdict", r.Verdict.Summary)
	}
	if since := runview.Of(r).Since; since != "" {
		d.add("later", since)
	}
	if r.Rechecked != nil {
		d.add("later", r.Rechecked.Text)
	}

	d.add("trouble", r.Trouble)
	d.add("outcome", signed("acknowledged", r.Settled))
	if r.Unfinished() {
		d.add("named", "by the daily report and monitoring; to end that, type `acknowledge "+r.ID+"`")
		d.add("warning", releases)
	}

	if r.Next.Empty() && !r.State.Final() && r.Cancel == nil && r.Remark == "" {
		r.Next.Text = "to cancel it, type `cancel " + r.ID + "`"
	}

	d.add("next", r.Next.String())
	if r.Plan != nil {
		d.WriteString("\nThe plan\n" + r.Plan.Whole())
	}
	return strings.TrimRight(d.String(), "\n")
}

func describeApproval(d *record, r runs.Run, a runs.Approval) {
	d.add("approval", fmt.Sprintf("%s, %d of %d", a.State, len(a.Votes), a.Quorum))
	if r.State == runs.Awaiting {
		if a.State == runs.ApprovalWaiting {
			d.add("", "open until "+clock(a.Expires))
		}
		if a.Unshown != "" {
			d.add("", "no Approve button: "+a.Unshown)
		}
	}

	for _, v := range a.Votes {
		d.add("", signed("approved", &v))
	}

	d.add("", signed(a.State, a.Closed))
}

// stepState says in words how far a step has come.
func stepState(s runs.StepRecord) string {
	switch {
	case s.Exit != nil && s.Trouble != "":
		return fmt.Sprintf("exit %d, %s", *s.Exit, s.Trouble)
	case s.Exit != nil:
		return fmt.Sprintf("exit %d, %s", *s.Exit, prose.Duration(s.Ended.Sub(s.Started)))
	case s.Trouble != "":
		return s.Trouble
	case !s.Started.IsZero():
		return "running since " + clock(s.Started)
	}

	return "not run"
}

// clusterWords names a cluster for people; "" stands for all of them.
func clusterWords(name string) string {
	if name == "" {
		return "all"
	}
	return "@" + name
}

// scope names the clusters that an empty list has covered. Other clusters, which the person may not see, may have entries.
func (c call) scope(seen access.Clusters) string {
	switch {
	case c.req.Cluster != "":
		return "@" + c.req.Cluster
	case c.req.Group != "":
		return c.part(namesOf(seen))
	case len(seen) == len(c.Config.Clusters):
		return "any cluster"
	}
	return "the clusters that you can see"
}
