package main

import (
	"cmp"
	"slices"
	"time"

	"github.com/charmbracelet/x/ansi"

	"alsbot/internal/present/groupresult"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// mark shows at a glance the state of a host, a cluster or a run. The marks that most need a reader's attention come first.
type mark int

const (
	markBad mark = iota
	markWarning
	markBusy
	markGood
	markIdle
)

var markStyles = map[mark]struct{ sign, ascii, style string }{
	markBad:     {"✗", "x", red},
	markWarning: {"!", "!", yellow},
	markBusy:    {"›", ">", bold},
	markGood:    {"✓", "+", green},
	markIdle:    {"·", "-", faint},
}

// mark returns the sign of a mark, in the characters and the color that the screen can show.
func (s screen) mark(m mark) string {
	symbols := markStyles[m]
	if s.ascii {
		return s.styled(symbols.style, symbols.ascii)
	}
	return s.styled(symbols.style, symbols.sign)
}

// markOf returns the sign, such as ✓ or ✗, that a terminal shows for the state of a run. The state is "" for a run that doesn't exist yet.
// concern is true if the run warned of something, even though it succeeded.
func markOf(state runs.State, concern bool) mark {
	switch {
	case state == "":
		return markIdle
	case !state.Final():
		return markBusy
	case state == runs.Unconfirmed, state == runs.Succeeded && concern:
		return markWarning
	case state == runs.Succeeded:
		return markGood
	}

	return markBad
}

// row is the line of a host or a cluster in a run.
type row struct {
	mark       mark
	name, text string
	kind       string // Rows of one kind share a line if not all rows fit. That line has the kind as its text.
	// began is zero if the row shows no duration. ended is zero while the duration grows.
	began, ended time.Time
}

var turnMarks = map[runview.TurnStatus]mark{
	runview.Untouched: markIdle, runview.AtWork: markBusy, runview.HeldUp: markWarning, runview.Stopped: markBad,
	runview.Unknown: markBad, runview.Done: markGood, runview.LeftOut: markWarning,
}

// hostRows returns a row with the progress of each host in a rolling patch or reboot. A turn is the work on one host.
// A row without began shows no duration, and the duration of a row without ended keeps growing.
func hostRows(r runs.Run) (rows []row) {
	turns := runview.Turns(r)
	// If no host's turn explains a failure, the final check found it. That may be about any host, so none is shown as good.
	hasFailed := r.State == runs.Failed || r.State == runs.Unconfirmed
	hasUnfinishedTurn := slices.ContainsFunc(turns, func(t runview.Turn) bool {
		return t.Status != runview.Done && t.Status != runview.LeftOut
	})
	isEveryHostSuspect := hasFailed && !hasUnfinishedTurn

	for _, t := range turns {
		next := row{mark: turnMarks[t.Status], name: t.Node, text: cmp.Or(t.Result, t.Text), kind: t.Text, began: t.Began, ended: t.Ended}
		switch {
		case t.Status == runview.Done && isEveryHostSuspect:
			next.mark = markIdle
			next.text = "steps finished"
			next.kind = next.text
		case t.Status == runview.Stopped && t.Failure != "":
			next.text = t.Failure
		case t.Status == runview.Untouched, t.Status == runview.LeftOut:
			next.began = time.Time{}
		case t.Status == runview.AtWork:
			next.ended = time.Time{}
		}

		if r.State.Final() {
			next.ended = cmp.Or(next.ended, r.Ended)
		}

		rows = append(rows, next)
	}

	return rows
}

var answerMarks = map[groupresult.State]mark{
	groupresult.Failed: markBad, groupresult.Unhealthy: markWarning, groupresult.Pending: markBusy, groupresult.Fine: markGood,
}

// clusterRows returns a row for each cluster of a run on a group of clusters. For a query or a dry run, the row shows the cluster's
// answer. For a change (a sequence), it shows the state of the cluster's own run.
func clusterRows(r runs.Run) (rows []row) {
	if groupresult.Covers(r) {
		for _, answer := range groupresult.Rows(r) {
			rows = append(rows, row{mark: answerMarks[answer.State], name: answer.Cluster, text: answer.Text, kind: answer.State.String()})
		}
	} else if r.IsSequence() {
		for _, m := range r.Members {
			text := cmp.Or(m.Note, "waiting for its turn")
			rows = append(rows, row{mark: markOf(m.State, m.Warned), name: "@" + m.Cluster, text: text, kind: text})
		}
	}

	return rows
}

// condensed fits the rows of hosts or clusters into at most limit lines. First, rows of the same kind share a line, such as "5 hosts"
// that are waiting. That begins with the rows that need the least attention, whose marks have the highest values.
// If that isn't enough, the least important lines are replaced by their count. noun says what a row is, such as "host".
func condensed(rows []row, limit int, noun string) []row {
	limit = max(limit, 1)
	for current := markIdle; current >= markBad && len(rows) > limit; current-- {
		rows = mergeRows(rows, current, noun)
	}
	if len(rows) <= limit {
		return rows
	}

	slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(a.mark, b.mark) })
	kept := limit - 1
	return append(rows[:kept], row{mark: markIdle, name: "…", text: prose.Count(len(rows)-kept, "more line")})
}

// mergeRows shortens a list of hosts or clusters. Rows that have the sign m and the same kind, which is the text of their state, are
// replaced by one row with their count, such as "5 hosts". It doesn't change rows.
func mergeRows(rows []row, m mark, noun string) (merged []row) {
	countByKind := map[string]int{}
	for _, r := range rows {
		if r.mark == m {
			countByKind[r.kind]++
		}
	}

	isMerged := map[string]bool{}
	for _, r := range rows {
		count := countByKind[r.kind]
		switch {
		case r.mark != m || count == 1:
			merged = append(merged, r)
		case !isMerged[r.kind]:
			merged = append(merged, row{mark: m, name: prose.Count(count, noun), text: r.kind})
			isMerged[r.kind] = true
		}
	}
	return merged
}

// rows lays out rows in columns, one line for each. It shortens the texts, so that the durations stay visible.
func (s screen) rows(rows []row, now time.Time) (lines []string) {
	const (
		markWidth     = len("x ")
		durationWidth = len("  1 h 30 min")
		steadyWidth   = 32 // The texts change while a run goes on, and the durations shouldn't jump.
	)

	var nameWidth, reservedWidth int
	textWidth := steadyWidth
	for _, r := range rows {
		nameWidth = max(nameWidth, ansi.StringWidth(s.oneLine(r.name)))
		textWidth = max(textWidth, ansi.StringWidth(s.oneLine(r.text)))
		if !r.began.IsZero() {
			reservedWidth = durationWidth
		}
	}

	available := s.width() - 1 - markWidth - nameWidth - columnGap - reservedWidth
	textWidth = min(textWidth, max(minLastColumn/2, available))

	for _, r := range rows {
		text := s.cut(s.oneLine(r.text), textWidth)
		if !r.began.IsZero() {
			duration := cmp.Or(r.ended, now).Sub(r.began)
			text = padded(text, textWidth+columnGap) + s.styled(faint, prose.Duration(duration))
		}
		lines = append(lines, s.mark(r.mark)+" "+padded(s.oneLine(r.name), nameWidth+columnGap)+text)
	}

	return lines
}
