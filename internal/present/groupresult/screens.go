package groupresult

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/runs"
)

// This file gives people the screens of a few clusters, such as the hosts of `status`, in the place of a sentence for each.

// fewClusters is how many clusters show their screens.
const fewClusters = 3

// ScreenToKeep returns the part of a member's screen that a run on a group stores. Of many clusters, that is the first warning.
func ScreenToKeep(r runs.Run, screen []model.Line) []model.Line {
	screen = slices.DeleteFunc(slices.Clone(screen), func(l model.Line) bool { return l.Small })
	switch {
	case len(r.Members) <= fewClusters:
		return screen
	case warns(screen) && len(screen) > 1 && warns(screen[1:2]):
		return screen[:2]
	case warns(screen):
		return screen[:1]
	}
	return nil
}

func warns(screen []model.Line) bool {
	icon := runview.HeadlineIcon(screen)
	return icon == model.IconBad || icon == model.IconWarn
}

// ForPeople returns a run whose rows follow the screens of its members. Programs get the run as it is stored.
func ForPeople(r runs.Run) runs.Run {
	if !HasScreens(r) {
		return r
	}
	r.Members = slices.Clone(r.Members)
	for i, m := range r.Members {
		if m.Verdict == nil || len(m.Verdict.Screen) == 0 {
			continue
		}
		v := *m.Verdict
		switch {
		case len(r.Members) <= fewClusters:
			v.Concern = warns(v.Screen)
			v.Summary, v.Screen = v.Screen[0].Text, v.Screen[1:]
		case v.Concern:
			v.Screen = nil
		default:
			worst := v.Screen[len(v.Screen)-1]
			v.Summary = strings.TrimPrefix(worst.Head+": "+worst.Text, ": ")
			v.Screen, v.Concern = nil, true
		}
		v.Summary = strings.TrimPrefix(v.Summary, "@"+m.Cluster+" ") // The row begins with that name.
		r.Members[i].Verdict = &v
	}
	if r.Verdict != nil {
		r.Verdict = new(Verdict(r))
	}
	return r
}

// HasScreens reports whether a member of a read on a group has a screen.
func HasScreens(r runs.Run) bool {
	return slices.ContainsFunc(r.Members, func(m runs.Member) bool { return m.Verdict != nil && len(m.Verdict.Screen) > 0 })
}

// Lines returns what stands below a row of a run from ForPeople.
func (row Row) Lines() []model.Line { return row.verdict.Screen }
