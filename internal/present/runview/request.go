package runview

import (
	"strings"

	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
)

// Request returns what an approver reads of a planned run, for places without Slack: what it does, and below that the risk, the
// extent and the warnings.
func Request(r runs.Run) (headline string, lines []string) {
	p := *r.Plan
	headline = impact.Question(r.Operation(), r.Request, r.Cluster, p)
	if !r.At.IsZero() {
		headline += ", " + r.Cluster.TitleTime(r.At)
	}

	if p.Nothing != "" {
		return headline, []string{impact.NothingYet(r.Request, p)}
	}

	extent := strings.Split(impact.Extent(p), "\n")
	lines = append([]string{strings.TrimSpace(impact.Risk(r.Operation(), p) + " " + extent[0])}, extent[1:]...)
	for _, f := range p.Warnings() {
		lines = append(lines, strings.TrimSpace(Concern+" "+about(r, f.Text).Sentence+" "+f.Fix.Text))
	}

	return headline, lines
}
