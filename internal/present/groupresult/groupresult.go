// Package groupresult sums up what the clusters of a group have answered to one read: a row for each, the worst first, and a verdict on
// all. It is pure. The engine, Slack and the command line all use it, so they agree, also before every cluster has answered.
package groupresult

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// ShowAfter is how long the first answers wait for the others, before a person sees them.
const ShowAfter = 3 * time.Second

// State says how a cluster has answered. The states are in the order of the rows.
type State int

// The states, the worst first.
const (
	Failed    State = iota // The cluster couldn't be read, or a dry run can't start there.
	Unhealthy              // The answer needs attention.
	Pending                // The cluster hasn't answered.
	Fine
)

// String returns the state as the command line prints it.
func (s State) String() string { return [...]string{"failed", "warning", "unknown", "ok"}[s] }

// Row is one cluster's line in the answer.
type Row struct {
	Cluster string // with its @
	State   State
	Text    string
	verdict model.Verdict
}

// Covers reports whether a run is a read or a dry run on a group, whose members have answers of their own.
func Covers(r runs.Run) bool {
	// Such a run has one step for each member. A step on alsbot's own host marks the daily report, which has no such rows.
	return r.OnGroup() && (r.Effect == model.Read || r.Request.Dry) && len(r.Members) > 0 && len(r.Steps) == len(r.Members) &&
		r.Steps[0].Step.Node != model.Here
}

// Rows returns a row for each cluster of a run, the worst first. Rows that are equally bad keep the group's order.
func Rows(r runs.Run) []Row {
	var rows []Row
	for _, m := range r.Members {
		row := Row{Cluster: "@" + m.Cluster, State: Pending, Text: "No answer yet."}
		if r.State.Final() {
			row.Text = "No answer before the run ended."
		}
		if m.Verdict != nil {
			row.verdict = *m.Verdict
			row.State = stateOf(*m.Verdict)
			row.Text = m.Verdict.Summary
		}
		rows = append(rows, row)
	}

	slices.SortStableFunc(rows, func(a, b Row) int { return cmp.Or(cmp.Compare(a.State, b.State), cmp.Compare(b.weight(), a.weight())) })
	return rows
}

func stateOf(v model.Verdict) State {
	switch {
	case v.Outcome != model.Succeeded:
		return Failed
	case v.Concern:
		return Unhealthy
	}
	return Fine
}

// weight counts what is wrong in a row: the roles that are down, the urgent patches, or the nodes that are known to lack a fix.
func (row Row) weight() int {
	switch d := row.verdict.Data; {
	case d.Roles != nil:
		return d.Roles.Down
	case d.Patches != nil:
		return d.Patches.Urgent
	case d.CVE != nil:
		return d.CVE.Counts[model.FixWaiting] + d.CVE.Counts[model.FixInstalled]
	}
	return 0
}

// Answered counts the clusters of a run that have a row other than "no answer".
func Answered(r runs.Run) (n int) {
	for _, m := range r.Members {
		if m.Verdict != nil {
			n++
		}
	}
	return n
}

// Summary says how the clusters have answered so far, the worst first.
func Summary(r runs.Run) string {
	names := map[State][]string{}
	for _, row := range Rows(r) {
		names[row.State] = append(names[row.State], row.Cluster)
	}

	var says []string
	say := func(s State, one, many string) {
		if len(names[s]) == 1 {
			says = append(says, fmt.Sprintf(one, names[s][0]))
		} else if len(names[s]) > 1 {
			says = append(says, fmt.Sprintf(many, nameOrCount(names[s])))
		}
	}

	all := prose.Count(len(r.Members), "cluster")
	switch fixes := fixesOf(r); {
	case r.Request.Dry:
		say(Failed, "It can't start on %s.", "It can't start on %s.")
		say(Unhealthy, "%s has a warning.", "%s have warnings.")
	case fixes != "":
		says = append(says, fixes)
		say(Failed, "%s couldn't be read.", "%s couldn't be read.")
	default:
		say(Failed, "%s couldn't be read.", "%s couldn't be read.")
		say(Unhealthy, "%s needs attention.", "%s need attention.")
	}

	say(Pending, "%s hasn't answered.", "%s haven't answered.")
	switch {
	case r.Request.Dry && len(says) > 0:
		says = append(says, "Nothing ran.")
	case r.Request.Dry:
		says = append(says, "This is what would happen on "+all+". Nothing ran.")
	case len(says) > 0:
	case len(r.Members) == 1:
		says = append(says, names[Fine][0]+" answered.")
	case len(r.Members) == 2:
		says = append(says, "Both clusters answered.")
	default:
		says = append(says, "All "+all+" answered.")
	}

	if waiting := waitingPatches(r); waiting != "" {
		says = append(says, waiting)
	}
	return strings.Join(says, " ")
}

// fixesOf sums up the answers to a question about a CVE. It returns "" for any other read.
func fixesOf(r runs.Run) string {
	all := model.CVEReading{Counts: map[model.FixState]int{}}
	for _, m := range r.Members {
		if m.Verdict == nil || m.Verdict.Data.CVE == nil {
			continue
		}
		all.ID = m.Verdict.Data.CVE.ID
		all.RunsIn = prose.Unique(append(all.RunsIn, m.Verdict.Data.CVE.RunsIn...))
		for state, count := range m.Verdict.Data.CVE.Counts {
			all.Counts[state] += count
		}
	}

	sentences := all.Sentences(func(state model.FixState) string { return prose.Count(all.Counts[state], "node") })
	if len(sentences) == 0 {
		return ""
	}
	return strings.Join(sentences, ". ") + "."
}

// maxNames is how many clusters a sentence names. More are counted.
const maxNames = 3

func nameOrCount(clusters []string) string {
	last := len(clusters) - 1
	switch {
	case last >= maxNames:
		return prose.Count(len(clusters), "cluster")
	case last < 1:
		return strings.Join(clusters, "")
	}
	return strings.Join(clusters[:last], ", ") + " and " + clusters[last]
}

// Table returns rows as cells below their heads.
func Table(rows []Row) [][]string {
	table := [][]string{{"CLUSTER", "STATE", "ANSWER"}}
	for _, row := range rows {
		table = append(table, []string{row.Cluster, row.State.String(), row.Text})
	}
	return table
}

// Verdict judges a run whose clusters have all answered. It fails if one of them has failed, and has a concern if one has.
func Verdict(r runs.Run) model.Verdict {
	rows := Rows(r)
	v := model.Verdict{Outcome: model.Succeeded, Summary: Summary(r), Concern: rows[0].State != Fine, Table: Table(rows)}
	v.Report = prose.Table(v.Table)
	if patches := PatchesOf(r); len(patches.Names) > 0 {
		v.Report += "\n" + prose.Table(patches.Table(columnsInTerminal))
	}

	// The output needn't be shown for a dry run, for an operation on archives, or if each cluster's report has all its output.
	v.Whole = r.Request.Dry || ops.OperationOf(r.Request).Archives ||
		!slices.ContainsFunc(rows, func(row Row) bool { return !row.verdict.Whole })
	if rows[0].State == Failed {
		v.Outcome = model.Failed
	}

	v.Next = nextStep(r, rows)
	return v.Truncated()
}

// nextStep returns the advice of the worst row that has any. Among rows that are equally bad, a fix that waits comes first.
// After a failure the advice always includes `retry`.
func nextStep(r runs.Run, rows []Row) (next model.Advice) {
	waiting := slices.DeleteFunc(slices.Clone(rows), func(row Row) bool {
		return row.verdict.Data.CVE == nil || row.verdict.Data.CVE.Counts[model.FixWaiting] == 0
	})
	for _, row := range append(waiting, rows...) {
		if own := row.verdict.Next.Specific(); !own.Empty() && row.State == rows[0].State {
			next = own.Ended()
			next.Reword = false
			namesCluster := func(command string) bool { return slices.Contains(strings.Fields(command), row.Cluster) }
			if !slices.ContainsFunc(own.Commands, namesCluster) {
				next.Text = row.Cluster + ": " + next.Text
			}
			break
		}
	}

	retry := "retry " + r.ID
	if rows[0].State == Failed && !slices.Contains(next.Commands, retry) {
		return next.And(model.Advise("To ask all clusters again, type %s.", model.Typed(retry)))
	}
	return next
}
