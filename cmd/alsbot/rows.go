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

// mark says at a glance how a host, a cluster or a run stands. The marks are sorted by how much they need a reader's attention.
type mark int

const (
	markBad mark = iota
	markWarning
	markBusy
	markGood
	markIdle
)

var markStyles = map[mark]struct{ sign, ascii, style string }{
	markBad: {"✗", "x", red}, markWarning: {"!", "!", yellow}, markBusy: {"›", ">", bold}, markGood: {"✓", "+", green},
	markIdle: {"·", "-", faint},
}

func (s screen) mark(m mark) string {
	look := markStyles[m]
	if s.ascii {
		return s.styled(look.style, look.ascii)
	}
	return s.styled(look.style, look.sign)
}

// markOf returns the mark for the state of a run.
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
	kind       string // Rows of one kind share a line if there is no room for all. That line has the kind as its text.
	// began is zero if the row shows no duration. ended is zero while the duration grows.
	began, ended time.Time
}

var turnMarks = map[runview.TurnStatus]mark{
	runview.Untouched: markIdle, runview.AtWork: markBusy, runview.HeldUp: markWarning, runview.Stopped: markBad,
	runview.Unknown: markBad, runview.Done: markGood, runview.LeftOut: markWarning,
}

// hostRows returns a row for each host of a roll.
func hostRows(r runs.Run) (rows []row) {
	turns := runview.Turns(r)
	// If no turn explains a failure, the final check has found it, and that may be about any host.
	inDoubt := (r.State == runs.Failed || r.State == runs.Unconfirmed) &&
		!slices.ContainsFunc(turns, func(t runview.Turn) bool { return t.Standing != runview.Done && t.Standing != runview.LeftOut })

	for _, t := range turns {
		next := row{mark: turnMarks[t.Standing], name: t.Node, text: cmp.Or(t.Result, t.Text), kind: t.Text, began: t.Began, ended: t.Ended}
		switch {
		case t.Standing == runview.Done && inDoubt:
			next.mark = markIdle
			next.text = "steps finished"
			next.kind = next.text
		case t.Standing == runview.Stopped && t.Failure != "":
			next.text = t.Failure
		case t.Standing == runview.Untouched, t.Standing == runview.LeftOut:
			next.began = time.Time{}
		case t.Standing == runview.AtWork:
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

// clusterRows returns a row for each cluster of a run on a group.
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

// condensed returns at most so many rows. First the rows that need no attention share lines. If that isn't enough, the least important
// lines give way to a count.
func condensed(rows []row, most int, noun string) []row {
	most = max(most, 1)
	for least := markIdle; least >= markBad && len(rows) > most; least-- {
		rows = merged(rows, least, noun)
	}
	if len(rows) <= most {
		return rows
	}
	slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(a.mark, b.mark) })
	return append(rows[:most-1], row{mark: markIdle, name: "…", text: prose.Count(len(rows)-most+1, "more line")})
}

// merged returns new rows in which those with one mark are counted by their kind.
func merged(rows []row, m mark, noun string) (fewer []row) {
	count := map[string]int{}
	for _, r := range rows {
		if r.mark == m {
			count[r.kind]++
		}
	}

	for _, r := range rows {
		switch n := count[r.kind]; {
		case r.mark != m || n == 1:
			fewer = append(fewer, r)
		case n > 1:
			fewer = append(fewer, row{mark: m, name: prose.Count(n, noun), text: r.kind})
			count[r.kind] = 0
		}
	}

	return fewer
}

// rows lays out rows in columns, one line for each. It shortens the texts, so that the durations stay in sight.
func (s screen) rows(rows []row, now time.Time) (lines []string) {
	const (
		markWidth     = len("x ")
		durationWidth = len("  1 h 30 min")
		steadyWidth   = 32 // The texts change while a run goes on, and the durations shouldn't jump.
	)
	var names, reserved int
	texts := steadyWidth

	for _, r := range rows {
		names = max(names, ansi.StringWidth(s.oneLine(r.name)))
		texts = max(texts, ansi.StringWidth(s.oneLine(r.text)))
		if !r.began.IsZero() {
			reserved = durationWidth
		}
	}

	texts = min(texts, max(minLastColumn/2, s.width()-1-markWidth-names-columnGap-reserved))
	for _, r := range rows {
		text := s.cut(s.oneLine(r.text), texts)
		if !r.began.IsZero() {
			text = padded(text, texts+columnGap) + s.styled(faint, prose.Duration(cmp.Or(r.ended, now).Sub(r.began)))
		}
		lines = append(lines, s.mark(r.mark)+" "+padded(s.oneLine(r.name), names+columnGap)+text)
	}

	return lines
}
