package forecast

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/text/prose"
)

// This file holds a fix to the day that a daily report has named for it.

// key identifies a fix for as long as it waits. It stays the same when a newer version takes the place of the offered one.
func (w Work) key() string { return strings.TrimSpace(w.Name + " " + w.From) }

// Promises returns what has been promised once a daily report has shown an outlook, which may be nil. A promise ends with its fix.
// A later forecast doesn't move it, unless a request has taken the fix over or somebody has decided that the fix can wait.
// isInDoubt is true if the report couldn't tell which updates wait, and so has named no day.
func Promises(o *Forecast, isInDoubt bool) map[string]time.Time {
	promised := map[string]time.Time{}
	if o == nil {
		return promised
	}

	fixes := o.where(func(f Decision) bool { return f.Kind == Fix && !f.CanWait })
	if len(fixes) > 0 && o.IsOnPlan() && !isInDoubt {
		byTime := func(a, b Decision) int { return a.At.Compare(b.At) }
		first, last := day(slices.MinFunc(fixes, byTime).At, o.now), slices.MaxFunc(fixes, byTime).At
		for _, f := range fixes {
			if day(f.At, o.now) != first { // The report names only the first day and the last.
				f.At = last
			}
			if !f.by.AwaitsApproval {
				promised[f.key()] = latest(promised[f.key()], f.At.UTC())
			}
		}
	}

	for _, f := range fixes {
		before, anew := o.cluster.Promised[f.key()], promised[f.key()]
		if !before.IsZero() && (anew.IsZero() || before.Before(anew) && !o.isOverdue(before)) {
			promised[f.key()] = before
		}
	}

	return promised
}

// startPatience is how long after its time a schedule may take to plan its run.
const startPatience = time.Hour

func (o *Forecast) isOverdue(promised time.Time) bool {
	return o.now.After(promised.Add(startPatience))
}

// hasSlipped reports whether a fix that is otherwise on plan has missed its day. People have seen the time of a request themselves.
func (o *Forecast) hasSlipped(f Decision) bool {
	promised := o.cluster.Promised[f.key()]
	if f.Kind != Fix || promised.IsZero() || !o.isOverdue(promised) || f.by.Schedule == "" || f.by.HasOpenRun {
		return false
	}
	date := func(t time.Time) string { return t.In(o.now.Location()).Format(time.DateOnly) }
	return date(f.At) > date(promised) && !f.by.Last().IsRejected
}

// whySlipped words the slip of some fixes.
func (o *Forecast) whySlipped(f Decision, fixes []string) string {
	promised := o.cluster.Promised[f.key()].In(o.now.Location()).Format("Mon 2 Jan")
	if len(fixes) == 1 {
		return "the fix for " + fixes[0] + " has missed its day, " + promised + ", and would go out " + day(f.At, o.now)
	}
	return "the fixes for " + prose.Series(fixes) + " have missed their day, " + promised + ", and would go out " + day(f.At, o.now)
}
