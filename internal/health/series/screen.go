package series

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/text/prose"
)

// This file writes what people read of `backups` on plain hosts: one row for each thing that is backed up.

// maxRows is how many rows fit on a phone. The others are counted.
const maxRows = 8

// Screen returns the headline and the rows of a standing, the worst first.
// rest has the data outside of the series.
func (st Overview) Screen(rest coverage.Cluster) (screen []model.Line) {
	var bad, doubtful, good []model.Line
	uncopied := 0
	isOutOfReach := map[string]bool{} // The rows of these hosts already say that they don't answer.
	for _, s := range st.Series {
		row := st.row(s)
		switch row.Icon {
		case model.IconBad:
			bad = append(bad, row)
		case model.IconWarn:
			doubtful = append(doubtful, row)
		default:
			good = append(good, row)
		}

		isOutOfReach[s.Host] = isOutOfReach[s.Host] || s.Good != nil && s.Good.Unseen() != ""
		if s.Good != nil && len(s.Locations) > 0 && s.Copies() == 0 {
			uncopied++
		}
	}

	ofAll := func(count int, one, many string) string {
		if count == 1 {
			many = one
		}
		if len(st.Series) == 1 {
			return "The backup " + one + "."
		}
		return fmt.Sprintf("%d of %d backups %s.", count, len(st.Series), many)
	}

	headline := model.Line{Icon: model.IconWarn}
	switch {
	case len(bad)+len(doubtful) == 0:
		headline = headlineOfGood(rest)
	case len(bad) == 0 && len(doubtful) == uncopied:
		headline.Text = ofAll(uncopied, "has no copy", "have no copy")
	default:
		headline.Text = ofAll(len(bad)+len(doubtful), "needs you", "need you")
	}

	rows := slices.Concat(bad, doubtful, good)
	rest.Unsearched = slices.DeleteFunc(slices.Clone(rest.Unsearched), func(d coverage.UnsearchedHost) bool { return d.IsUnreachable && isOutOfReach[d.Host] })
	troubled := min(len(rows)-len(good), maxRows)
	shown := max(min(len(rows), maxRows-rowsOfAFind*len(rest.Finds)), troubled)
	screen = slices.Concat([]model.Line{headline}, rows[:troubled], FindRows(rest), rows[troubled:shown])
	if more := len(rows) - shown; more > 0 && more <= len(good) {
		screen = append(screen, model.Line{Icon: model.IconGood, Head: fmt.Sprintf("%d more", more), Text: "good"})
	} else if more > 0 {
		screen = append(screen, model.Line{Icon: model.IconWarn, Head: fmt.Sprintf("%d more", more),
			Text: fmt.Sprintf("%d of them good", len(good))})
	}

	return screen
}

// row returns the row of a series. It is Wrong if the series has a fault. Its Do makes the copies that are missing.
func (st Overview) row(s State) model.Line {
	row := model.Line{Icon: model.IconGood, Head: s.String()}
	has := func(faults ...Fault) bool {
		return slices.ContainsFunc(faults, func(f Fault) bool { return st.Has(s, f) })
	}
	row.Wrong = has(Faults...)
	hasLostTheNewest := s.Last != "" && s.Last != backups.Verified
	switch {
	case has(Failed, Suspect, Unloadable, OutOfReach, None, Overdue), s.Good == nil, hasLostTheNewest:
		row.Icon = model.IconBad
	case row.Wrong, s.Copies() < len(s.Locations), s.Good.Unseen() != "":
		row.Icon = model.IconWarn
	}

	var facts []string
	switch {
	case has(Unloadable):
		facts = append(facts, "the newest didn't load in a rehearsal")
	case has(Failed):
		facts = append(facts, "failed at "+prose.Written(s.LastAt))
	case hasLostTheNewest:
		facts = append(facts, "the newest is "+s.Last)
	}

	if s.Good == nil {
		row.Text = strings.Join(append(facts, "no good backup"), "; ")
		return row
	}

	age := prose.Age(later(st.Now, s.Good.At), s.Good.At) + " old"
	if len(facts) > 0 {
		age = facts[0] + "; the last " + s.Good.Quality() + " one is " + age
	}

	facts = []string{age}
	add := func(holds bool, words string) {
		if holds {
			facts = append(facts, words)
		}
	}

	add(s.Good.Unseen() != "", "out of reach")
	add(has(Overdue), "overdue")
	add(has(Incomplete), backups.Incomplete)
	facts = append(facts, st.copyWords(s))
	if s.Copies() < len(s.Locations) && s.Good.OnNode() && s.Good.Away.IsZero() {
		row.Do = model.Typed("backups fetch " + s.Good.Run)
	}

	add(has(Unproven), "an older one didn't load in a rehearsal")
	add(!s.Rehearsed.IsZero() && !has(Unproven, Unloadable), "rehearsed "+prose.Age(st.Now, s.Rehearsed)+" ago"+s.Extent)
	row.Text = strings.Join(facts, ", ")
	return row
}

// copyWords says how many copies the last good backup of a series has, or in which repository it is.
func (st Overview) copyWords(s State) string {
	copies := s.Copies()
	switch snapshot := archives.SnapshotOf(*s.Good); {
	case snapshot != nil && copies < len(s.Locations):
		return "in " + snapshot.Repository + ", its receipt lacks a copy"
	case snapshot != nil:
		return "in " + snapshot.Repository
	case copies == 0 && len(s.Locations) > 0 && !s.Locations[0].Newest.IsZero():
		return "no copy since " + prose.Written(s.Locations[0].Newest)
	case copies == 0:
		return "no copy"
	case copies < len(s.Locations):
		return fmt.Sprintf("%d of %d copies", copies, len(s.Locations))
	case copies == 1:
		return "1 copy"
	}

	return fmt.Sprintf("%d copies", copies)
}
