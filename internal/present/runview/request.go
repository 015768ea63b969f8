package runview

import (
	"strings"

	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
)

// Request returns what an approver reads of a planned run, for places without Slack. The headline says what the run does, and when if it
// starts later. The lines give its worst consequence, its extent (where and in which order it works) and its warnings. r must have a plan.
func Request(r runs.Run) (headline string, lines []string) {
	plan := *r.Plan
	headline = impact.Question(r.Operation(), r.Request, r.Cluster, plan)
	if !r.At.IsZero() {
		headline += ", " + r.Cluster.TitleTime(r.At)
	}

	// The plan has nothing to do at present, as for a start that follows a planned stop.
	if plan.Nothing != "" {
		return headline, []string{impact.NothingYet(r.Request, plan)}
	}

	// The risk shares a line with the first line of the extent.
	extent := strings.Split(impact.Extent(plan), "\n")
	lines = []string{strings.TrimSpace(impact.Risk(r.Operation(), plan) + " " + extent[0])}
	lines = append(lines, extent[1:]...)

	for _, warning := range plan.Warnings() {
		sentence := statementAbout(r, warning.Text).Sentence
		lines = append(lines, strings.TrimSpace(Concern+" "+sentence+" "+warning.Fix.Text))
	}

	return headline, lines
}
