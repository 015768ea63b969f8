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

// Screen returns the headline and the rows of `backups`, one for each thing that is backed up, the worst first. uncovered describes
// the data that has no backup. Its rows come between the faulty backups and the good ones. Rows that don't fit on a phone are only counted.
func (o Overview) Screen(uncovered coverage.Cluster) (screen []model.Line) {
	var bad, warning, good []model.Line
	for _, s := range o.Series {
		row := o.row(s)
		switch row.Icon {
		case model.IconBad:
			bad = append(bad, row)
		case model.IconWarn:
			warning = append(warning, row)
		default:
			good = append(good, row)
		}
	}

	headline := o.headline(len(bad), len(warning), uncovered)
	uncovered.Unsearched = o.withoutKnownOutages(uncovered.Unsearched)

	// The rows about data without a backup take space from the good rows, but never from the rows with a fault.
	rows := slices.Concat(bad, warning, good)
	shownFaulty := min(len(bad)+len(warning), maxRows)
	freeRows := maxRows - rowsPerFind*len(uncovered.Finds)
	shown := max(min(len(rows), freeRows), shownFaulty)
	screen = slices.Concat([]model.Line{headline}, rows[:shownFaulty], FindRows(uncovered), rows[shownFaulty:shown])

	hidden := len(rows) - shown
	if hidden == 0 {
		return screen
	}

	summary := model.Line{Icon: model.IconGood, Head: fmt.Sprintf("%d more", hidden), Text: "good"}
	if hidden > len(good) {
		summary.Icon = model.IconWarn
		summary.Text = fmt.Sprintf("%d of them good", len(good))
	}
	return append(screen, summary)
}

// headline returns the headline of `backups`, such as "2 of 5 backups need you." badRows and warningRows count the rows
// with the icon of an error, and of a warning. uncovered describes the data that has no backup.
func (o Overview) headline(badRows, warningRows int, uncovered coverage.Cluster) model.Line {
	if badRows+warningRows == 0 {
		return headlineOfGood(uncovered)
	}

	uncopied := 0
	for _, s := range o.Series {
		needsCopies := s.Good != nil && len(s.Locations) > 0
		if needsCopies && s.Copies() == 0 {
			uncopied++
		}
	}

	lacksOnlyCopies := badRows == 0 && warningRows == uncopied
	if lacksOnlyCopies {
		return model.Line{Icon: model.IconWarn, Text: o.countSentence(uncopied, "has no copy", "have no copy")}
	}
	return model.Line{Icon: model.IconWarn, Text: o.countSentence(badRows+warningRows, "needs you", "need you")}
}

// countSentence returns a sentence such as "2 of 5 backups need you." singular and plural are the two forms of its end.
func (o Overview) countSentence(count int, singular, plural string) string {
	if len(o.Series) == 1 {
		return "The backup " + singular + "."
	}

	end := plural
	if count == 1 {
		end = singular
	}
	return fmt.Sprintf("%d of %d backups %s.", count, len(o.Series), end)
}

// withoutKnownOutages returns the hosts that couldn't be searched for data, apart from the unreachable hosts
// whose rows of backups already say that they are out of reach.
func (o Overview) withoutKnownOutages(unsearched []coverage.UnsearchedHost) (remaining []coverage.UnsearchedHost) {
	isOutOfReach := map[string]bool{}
	for _, s := range o.Series {
		// Unseen is set if no place that has the backup can be reached.
		if s.Good != nil && s.Good.Unseen() != "" {
			isOutOfReach[s.Host] = true
		}
	}

	for _, host := range unsearched {
		isAlreadyShown := host.IsUnreachable && isOutOfReach[host.Host]
		if !isAlreadyShown {
			remaining = append(remaining, host)
		}
	}
	return remaining
}

// hasAny reports whether a series has at least one of some faults.
func (o Overview) hasAny(s State, faults ...Fault) bool {
	return slices.ContainsFunc(faults, func(f Fault) bool { return o.Has(s, f) })
}

// isNewestUnverified reports whether the series has a newest backup, and that backup is in any other state than verified.
func (s State) isNewestUnverified() bool { return s.Last != "" && s.Last != backups.Verified }

// row returns the row of `backups` for one thing that is backed up, such as a database. Wrong is true if its backups have a fault.
// Do is the command that makes the missing copies, if that is possible.
func (o Overview) row(s State) model.Line {
	row := model.Line{Icon: model.IconGood, Head: s.String(), Text: o.rowText(s), Wrong: o.hasAny(s, Faults...)}
	lacksCopies := s.Copies() < len(s.Locations)

	switch {
	case o.hasAny(s, Failed, Suspect, Unloadable, OutOfReach, None, Overdue), s.Good == nil, s.isNewestUnverified():
		row.Icon = model.IconBad
	// Unseen is set if no place that has the backup can be reached.
	case row.Wrong, lacksCopies, s.Good.Unseen() != "":
		row.Icon = model.IconWarn
	}

	// alsbot copies a backup only from its node, and Away is set while that node is unreachable.
	canBeCopied := s.Good != nil && s.Good.OnNode() && s.Good.Away.IsZero()
	if lacksCopies && canBeCopied {
		row.Do = model.Typed("backups fetch " + s.Good.Run)
	}
	return row
}

// rowText describes the backups of one thing, such as a database, as in "5 h old, 2 copies, rehearsed 3 days ago". It says what is wrong
// with the newest backup, and gives the age and the copies of the last good one. A rehearsal is a test restore.
func (o Overview) rowText(s State) string {
	var trouble string
	switch {
	case o.Has(s, Unloadable):
		trouble = "the newest didn't load in a rehearsal"
	case o.Has(s, Failed):
		trouble = "failed at " + prose.Written(s.LastAt)
	case s.isNewestUnverified():
		trouble = "the newest is " + s.Last
	}

	if s.Good == nil {
		if trouble != "" {
			trouble += "; "
		}
		return trouble + "no good backup"
	}

	age := prose.Age(later(o.Now, s.Good.At), s.Good.At) + " old"
	if trouble != "" {
		age = trouble + "; the last " + s.Good.Quality() + " one is " + age
	}

	facts := []string{age}
	if s.Good.Unseen() != "" {
		facts = append(facts, "out of reach")
	}
	if o.Has(s, Overdue) {
		facts = append(facts, "overdue")
	}
	if o.Has(s, Incomplete) {
		facts = append(facts, backups.Incomplete)
	}
	facts = append(facts, o.copyWords(s))

	if o.Has(s, Unproven) {
		facts = append(facts, "an older one didn't load in a rehearsal")
	}
	if !s.Rehearsed.IsZero() && !o.hasAny(s, Unproven, Unloadable) {
		facts = append(facts, "rehearsed "+prose.Age(o.Now, s.Rehearsed)+" ago"+s.Extent)
	}
	return strings.Join(facts, ", ")
}

// copyWords says how many copies the last good backup has, or in which restic repository it is. s.Good must not be nil.
func (o Overview) copyWords(s State) string {
	copies := s.Copies()
	snapshot := archives.SnapshotOf(*s.Good)
	switch {
	// For a restic snapshot, only a small receipt is copied to the locations, and not the data.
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
