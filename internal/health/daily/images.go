package daily

import (
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file writes the line about the images of a cluster's Compose stacks.

// imagesLine says which stacks the day's runs have updated, and how the images are now. It returns "" for a cluster without stacks.
func (c judgedDay) imagesLine() string {
	summary := c.list.ImagesSummary()
	if summary == "" {
		return ""
	}

	if len(c.updatedStacks) > 0 {
		summary = "updated " + prose.NameOrCount(c.updatedStacks, "stack") + "; " + summary
	}
	return printed.Printable(summary, 2*report.MaxHeadline)
}

// sharedImages returns the text of the "Images:" line in a section for several clusters, or "" if none of them has stacks.
func sharedImages(clusters []judgedDay) string {
	var hasStacks bool
	var waiting, unknown int
	for _, c := range clusters {
		if c.Images == nil {
			continue
		}

		hasStacks = true
		waiting += min(len(c.Images.Waiting), 1)
		unknown += min(len(c.Images.Unknown), 1)
	}

	var clauses []string
	if unknown > 0 {
		clauses = append(clauses, "unknown on "+prose.Count(unknown, "cluster"))
	}
	if waiting > 0 {
		clauses = append(clauses, "new on "+prose.Count(waiting, "cluster"))
	}

	if hasStacks && len(clauses) == 0 {
		return "none new at the last check"
	}
	return joinClauses("; ", clauses...)
}

// stacksUpdatedOn returns the stacks to which the report's runs gave new images on a cluster.
func (d Report) stacksUpdatedOn(cluster string) (names []string) {
	for _, r := range d.Runs {
		for _, result := range r.Updated {
			if r.Cluster == cluster {
				names = append(names, result.Stack)
			}
		}
	}
	return prose.Unique(names)
}

// writeImages writes the summary of a cluster's images, and the reasons and fixes for which that has no space.
func (w *detailsWriter) writeImages(c judgedDay) {
	if text := c.imagesLine(); text != "" {
		w.line("  images: %s", text)
	}

	for _, p := range c.list.At(problem.OnPlan, problem.Noted).Where(problem.Problem.IsAboutImages).All {
		w.line("    %s", joinClauses(" ", prose.Sentence(p.Text), p.ByHand))
	}
}
