package groupresult

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// This file lays out the screens of a few clusters, such as the hosts of `status`, instead of one sentence for each cluster.

// fewClusters is the size up to which a group shows the screens of its clusters.
const fewClusters = 3

// ScreenToKeep returns which lines of one cluster's answer, such as the hosts of `status`, are stored with a run on a group: all but the
// small print. It returns nil for a group of many clusters, which shows only their summaries.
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

// Headline returns the text that follows the cluster's name in the answer of a group. It is the first line of the cluster's own layout
// (Screen) without that name, or the cluster's summary if it has no layout.
func (row Row) Headline() string {
	if len(row.verdict.Screen) == 0 {
		return row.Text
	}
	return strings.TrimPrefix(row.verdict.Screen[0].Text, row.Cluster+" ")
}

// Lines returns the lines of one cluster's answer below its headline, such as a row for each host. There may be none.
func (row Row) Lines() []model.Line {
	screen := row.verdict.Screen
	if len(screen) == 0 {
		return screen
	}
	return screen[1:]
}
