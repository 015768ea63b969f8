package groupresult

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// This file lays out the screens of a few clusters, such as the hosts of `status`, in the place of a sentence for each.

// fewClusters is how many clusters show their screens.
const fewClusters = 3

// ScreenToKeep returns the part of a member's screen that a run on a group stores. Of many clusters, the summaries have to do.
func ScreenToKeep(r runs.Run, screen []model.Line) []model.Line {
	if len(r.Members) > fewClusters {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(screen), func(l model.Line) bool { return l.Small })
}

// HasScreens reports whether a member of a read on a group has a screen.
func HasScreens(r runs.Run) bool {
	return slices.ContainsFunc(r.Members, func(m runs.Member) bool { return m.Verdict != nil && len(m.Verdict.Screen) > 0 })
}

// Headline returns what stands behind the cluster's name, above Lines.
func (row Row) Headline() string {
	if len(row.verdict.Screen) == 0 {
		return row.Text
	}
	return strings.TrimPrefix(row.verdict.Screen[0].Text, row.Cluster+" ")
}

// Lines returns the rest of the cluster's screen.
func (row Row) Lines() []model.Line { return row.verdict.Screen[min(1, len(row.verdict.Screen)):] }
