package forecast

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/text/prose"
)

// This file checks that a fix goes out on the day that a daily report named for it. Such a day is called a promise.

// key identifies a fix for as long as it waits. It stays the same when a newer version takes the place of the offered one.
func (w Work) key() string { return strings.TrimSpace(w.Name + " " + w.From) }

// Promises returns when each waiting security update should be installed, according to the daily reports so far.
// If a report says "2 fixes go out on Friday", Friday is a promise, and people are told if it is broken.
// f is the forecast that the newest report showed, and may be nil. updatesUnknown is true if that report didn't know which updates wait,
// and so named no day. A promise ends with its fix. A later forecast doesn't postpone a promise, unless a request took the fix over
// or somebody decided that the fix can wait.
func Promises(f *Forecast, updatesUnknown bool) map[string]time.Time {
	promised := map[string]time.Time{}
	if f == nil {
		return promised
	}

	fixes := f.where(func(d Decision) bool { return d.Kind == Fix && !d.CanWait })
	reportNamedDays := f.IsOnPlan() && !updatesUnknown
	if len(fixes) > 0 && reportNamedDays {
		promised = f.newPromises(fixes)
	}

	for _, fix := range fixes {
		previous := f.cluster.Promised[fix.key()]
		if previous.IsZero() {
			continue
		}

		current := promised[fix.key()]
		// An overdue promise may move: such a fix is back on plan only if, for example, a request took it over.
		wouldPostpone := previous.Before(current) && !f.isOverdue(previous)
		if current.IsZero() || wouldPostpone {
			promised[fix.key()] = previous
		}
	}

	return promised
}

// newPromises returns the time by which a daily report says that each security update will be installed, by the update's key.
// There has to be at least one update, and a schedule or a request has to install each in time.
// A request that awaits approval promises nothing.
func (f *Forecast) newPromises(fixes []Decision) map[string]time.Time {
	firstDay := day(slices.MinFunc(fixes, compareAt).At, f.now)
	lastTime := slices.MaxFunc(fixes, compareAt).At

	promised := map[string]time.Time{}
	for _, fix := range fixes {
		at := fix.At
		if day(at, f.now) != firstDay { // The report names only the first day and the last.
			at = lastTime
		}
		if !fix.change.AwaitsApproval {
			promised[fix.key()] = latest(promised[fix.key()], at.UTC())
		}
	}
	return promised
}

// startPatience is how long after its time a schedule may take to plan its run.
const startPatience = time.Hour

// isOverdue reports whether a promised time passed more than startPatience ago.
func (f *Forecast) isOverdue(promised time.Time) bool {
	return f.now.After(promised.Add(startPatience))
}

// hasSlipped reports whether a security update missed the day that a daily report named for it, and would now be installed on a later day.
// It is false if somebody rejected the schedule's last request, because that person decided that the update can wait.
func (f *Forecast) hasSlipped(d Decision) bool {
	promised := f.cluster.Promised[d.key()]
	isPromisedFix := d.Kind == Fix && !promised.IsZero()
	if !isPromisedFix || !f.isOverdue(promised) {
		return false
	}

	// People saw the time of a request themselves, and a schedule's open run may still install the fix.
	if d.change.Schedule == "" || d.change.HasOpenRun {
		return false
	}

	date := func(t time.Time) string { return t.In(f.now.Location()).Format(time.DateOnly) }
	return date(d.At) > date(promised) && !d.change.Last().IsRejected
}

// whySlipped returns a clause that names the day that some fixes missed, and their new day. Both days come from d.
func (f *Forecast) whySlipped(d Decision, fixes []string) string {
	promised := f.cluster.Promised[d.key()].In(f.now.Location()).Format("Mon 2 Jan")
	if len(fixes) == 1 {
		return "the fix for " + fixes[0] + " has missed its day, " + promised + ", and would go out " + day(d.At, f.now)
	}
	return "the fixes for " + prose.Series(fixes) + " have missed their day, " + promised + ", and would go out " + day(d.At, f.now)
}
