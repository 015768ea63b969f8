// Package groupresult sums up what the clusters of a group answered to one read: a row for each cluster, the worst first, and a verdict
// on all. It is pure. The engine, Slack and the command line all use it, so they agree, even before every cluster has answered.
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

// State says how a cluster answered. The states are in the order of the rows.
type State int

// The states, the worst first.
const (
	Failed    State = iota // The cluster couldn't be read, or a dry run can't start there.
	Unhealthy              // The answer needs attention.
	Pending                // The cluster hasn't answered.
	Fine
)

var stateWords = [...]string{Failed: "failed", Unhealthy: "warning", Pending: "unknown", Fine: "ok"}

// String returns the state as the command line prints it.
func (s State) String() string { return stateWords[s] }

// Row is one cluster's line in the answer.
type Row struct {
	Cluster string // with its @
	State   State
	Text    string
	verdict model.Verdict
}

// Covers reports whether this package can sum up a run. That is a read-only command or a dry run on a group of clusters, such as
// `status @production`, in which each cluster (a member) has its own answer.
func Covers(r runs.Run) bool {
	onlyReads := r.Effect == model.Read || r.Request.Dry
	if !r.OnGroup() || !onlyReads {
		return false
	}

	// Such a run has one step for each member. A step on alsbot's own host marks the daily report, which has no such rows.
	hasStepForEachMember := len(r.Members) > 0 && len(r.Steps) == len(r.Members)
	return hasStepForEachMember && r.Steps[0].Step.Node != model.Here
}

// Rows returns a row with each cluster's answer to a read-only command on a group, the worst first. Rows that are equally bad keep the
// group's order.
func Rows(r runs.Run) []Row {
	var rows []Row
	for _, member := range r.Members {
		row := Row{Cluster: "@" + member.Cluster, State: Pending, Text: "No answer yet."}
		if r.State.Final() {
			row.Text = "No answer before the run ended."
		}
		if member.Verdict != nil {
			row.verdict = *member.Verdict
			row.State = stateOf(*member.Verdict)
			row.Text = member.Verdict.Summary
		}
		rows = append(rows, row)
	}

	slices.SortStableFunc(rows, func(a, b Row) int {
		return cmp.Or(cmp.Compare(a.State, b.State), cmp.Compare(b.problemCount(), a.problemCount()))
	})
	return rows
}

// stateOf rates one cluster's answer to a read-only command: Failed if the command failed there, Unhealthy if it worked and found
// something that needs attention, and otherwise Fine.
func stateOf(v model.Verdict) State {
	switch {
	case v.Outcome != model.Succeeded:
		return Failed
	case v.Concern:
		return Unhealthy
	}
	return Fine
}

// problemCount counts what is wrong in one cluster's answer, for sorting. Depending on the command, it counts the roles that are down,
// the urgent patches, or the nodes on which the fix of a CVE is waiting, or is installed and doesn't run yet.
func (row Row) problemCount() int {
	switch data := row.verdict.Data; {
	case data.Roles != nil:
		return data.Roles.Down
	case data.Patches != nil:
		return data.Patches.Urgent
	case data.CVE != nil:
		return data.CVE.Counts[model.FixWaiting] + data.CVE.Counts[model.FixInstalled]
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

// Summary says in a few sentences how the clusters of a group have answered a read-only command or a dry run so far, the worst first.
func Summary(r runs.Run) string {
	clustersByState := map[State][]string{}
	for _, row := range Rows(r) {
		clustersByState[row.State] = append(clustersByState[row.State], row.Cluster)
	}

	sentences := describeProblems(r, clustersByState)
	allClusters := prose.Count(len(r.Members), "cluster")
	switch {
	case r.Request.Dry && len(sentences) > 0:
		sentences = append(sentences, "Nothing ran.")
	case r.Request.Dry:
		sentences = append(sentences, "This is what would happen on "+allClusters+". Nothing ran.")
	case len(sentences) > 0: // The remaining cases are for a read with nothing else to report.
	case len(r.Members) == 1:
		sentences = append(sentences, clustersByState[Fine][0]+" answered.")
	case len(r.Members) == 2:
		sentences = append(sentences, "Both clusters answered.")
	default:
		sentences = append(sentences, "All "+allClusters+" answered.")
	}

	if sentence := waitingPatches(r); sentence != "" {
		sentences = append(sentences, sentence)
	}
	return strings.Join(sentences, " ")
}

// describeProblems sums up a command on a group. It returns a sentence each for the clusters that failed, that need attention, and that
// haven't answered. For a question about a CVE, the sentences about its fix come first, and replace the one about attention.
func describeProblems(r runs.Run, clustersByState map[State][]string) (sentences []string) {
	describe := func(state State, singular, plural string) {
		clusters := clustersByState[state]
		if len(clusters) == 1 {
			sentences = append(sentences, fmt.Sprintf(singular, clusters[0]))
		} else if len(clusters) > 1 {
			sentences = append(sentences, fmt.Sprintf(plural, nameOrCount(clusters)))
		}
	}

	fixes := describeFixes(r)
	switch {
	case r.Request.Dry:
		describe(Failed, "It can't start on %s.", "It can't start on %s.")
		describe(Unhealthy, "%s has a warning.", "%s have warnings.")
	case fixes != "":
		sentences = append(sentences, fixes)
		describe(Failed, "%s couldn't be read.", "%s couldn't be read.")
	default:
		describe(Failed, "%s couldn't be read.", "%s couldn't be read.")
		describe(Unhealthy, "%s needs attention.", "%s need attention.")
	}

	describe(Pending, "%s hasn't answered.", "%s haven't answered.")
	return sentences
}

// describeFixes adds up the clusters' answers to a question about a CVE, as in "CVE-2026-1234: the fix is waiting on 3 nodes."
// It returns "" for any other command.
func describeFixes(r runs.Run) string {
	total := model.CVEReading{Counts: map[model.FixState]int{}}
	for _, member := range r.Members {
		if member.Verdict == nil || member.Verdict.Data.CVE == nil {
			continue
		}

		reading := member.Verdict.Data.CVE
		total.ID = reading.ID
		total.RunsIn = prose.Unique(append(total.RunsIn, reading.RunsIn...))
		for state, count := range reading.Counts {
			total.Counts[state] += count
		}
	}

	sentences := total.Sentences(func(state model.FixState) string { return prose.Count(total.Counts[state], "node") })
	if len(sentences) == 0 {
		return ""
	}
	return strings.Join(sentences, ". ") + "."
}

// maxNames is how many clusters a sentence names. More are counted.
const maxNames = 3

// nameOrCount names a few clusters, as in "@a, @b and @c", and counts them if there are more than maxNames.
func nameOrCount(clusters []string) string {
	switch {
	case len(clusters) > maxNames:
		return prose.Count(len(clusters), "cluster")
	case len(clusters) <= 1:
		return strings.Join(clusters, "")
	}

	last := len(clusters) - 1
	return strings.Join(clusters[:last], ", ") + " and " + clusters[last]
}

// Table returns rows as the cells of a table, with a row of headings first.
func Table(rows []Row) [][]string {
	table := [][]string{{"CLUSTER", "STATE", "ANSWER"}}
	for _, row := range rows {
		table = append(table, []string{row.Cluster, row.State.String(), row.Text})
	}
	return table
}

// Verdict returns the result of a read-only command or a dry run on a group, once all its clusters have answered. The run fails if any
// cluster failed, and needs attention (Concern) unless all are Fine.
func Verdict(r runs.Run) model.Verdict {
	rows := Rows(r)
	worst := rows[0].State
	v := model.Verdict{Outcome: model.Succeeded, Summary: Summary(r), Concern: worst != Fine, Table: Table(rows)}
	if worst == Failed {
		v.Outcome = model.Failed
	}

	v.Report = prose.Table(v.Table)
	if patches := PatchesOf(r); len(patches.Names) > 0 {
		v.Report += "\n" + prose.Table(patches.Table(columnsInTerminal))
	}

	// Whole means that people needn't be shown the raw output. That is so for a dry run, for an operation on backups, or if each cluster's
	// report contains all its output.
	hasPartialReport := slices.ContainsFunc(rows, func(row Row) bool { return !row.verdict.Whole })
	v.Whole = r.Request.Dry || ops.OperationOf(r.Request).Archives || !hasPartialReport

	v.Next = nextStep(r, rows)
	return v.Truncated()
}

// nextStep returns what a person should do after a command on a group. rows has one answer for each cluster, the worst first. The advice
// is that of one of the worst rows. After a failure it always includes `retry`.
func nextStep(r runs.Run, rows []Row) model.Advice {
	next := adviceOfWorst(rows)
	retry := "retry " + r.ID
	if rows[0].State == Failed && !slices.Contains(next.Commands, retry) {
		return next.And(model.Advise("To ask all clusters again, type %s.", model.Typed(retry)))
	}
	return next
}

// adviceOfWorst picks one next step from the answers of a group's clusters, which are sorted with the worst first. It takes the first
// advice that says more than "read the output", among the rows that are as bad as the first. It prefers a cluster on which the fix of a
// CVE is waiting. Unless a command of the advice names that cluster, the text begins with its name. The result may be empty.
func adviceOfWorst(rows []Row) model.Advice {
	var candidates []Row
	for _, row := range rows {
		if cve := row.verdict.Data.CVE; cve != nil && cve.Counts[model.FixWaiting] != 0 {
			candidates = append(candidates, row)
		}
	}
	candidates = append(candidates, rows...)

	for _, row := range candidates {
		advice := row.verdict.Next.Specific()
		if advice.Empty() || row.State != rows[0].State {
			continue
		}

		advice = advice.Ended()
		// Reword says that the same command would be refused again. The group's advice doesn't take that from one cluster.
		advice.Reword = false
		namesCluster := func(command string) bool { return slices.Contains(strings.Fields(command), row.Cluster) }
		if !slices.ContainsFunc(advice.Commands, namesCluster) {
			advice.Text = row.Cluster + ": " + advice.Text
		}
		return advice
	}

	return model.Advice{}
}
