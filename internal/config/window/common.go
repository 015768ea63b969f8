package window

import (
	"slices"
	"strings"
	"time"
)

// searchLimit is how far ahead a common time is sought. Zones change their clocks on different dates, so windows that usually
// overlap may miss each other for some weeks.
const searchLimit = 60 * 24 * time.Hour

// seasons contains a moment in winter and a moment in summer.
var seasons = []time.Time{time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC), time.Date(2026, time.July, 1, 0, 0, 0, 0, time.UTC)}

// Common narrows each maintenance window of own to the times at which each of the other lists has an open window too. It omits a window
// that would then stay closed in winter or in summer, so the result may be nil.
func Common(own []Window, others ...[]Window) (common []Window) {
	if len(others) == 0 {
		return own
	}

	for _, w := range own {
		w.within = &others
		staysClosed := func(from time.Time) bool { return w.Next(from).Sub(from) > searchLimit }
		if !slices.ContainsFunc(seasons, staysClosed) {
			common = append(common, w)
		}
	}

	return common
}

// nextCommon returns the first moment at or after from when this maintenance window is open, and so is one window of each list in
// w.within. Those are the windows of other clusters on the same machines.
// It returns a time in the far future if there is no such moment within searchLimit.
func (w Window) nextCommon(from time.Time) time.Time {
	for t := from; t.Sub(from) <= searchLimit; {
		next := w.nextOwn(t)
		for _, list := range *w.within {
			next = firstOpen(list, next)
		}
		if next.Equal(t) { // No window had to move the time forward, so all are open.
			return t
		}
		t = next
	}

	return never(from)
}

// firstOpen returns the first moment at or after t when one of some windows is open.
func firstOpen(list []Window, t time.Time) time.Time {
	first := never(t)
	for _, w := range list {
		if next := w.Next(t); next.Before(first) {
			first = next
		}
	}
	return first
}

// Text returns the texts of some windows, joined by "or".
func Text(list []Window) string {
	var texts []string
	for _, w := range list {
		texts = append(texts, w.String())
	}
	return strings.Join(texts, " or ")
}
