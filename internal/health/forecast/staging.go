package forecast

import (
	"slices"
	"sort"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/records/versionage"
)

// This file forecasts when a version will have passed its test, if nothing goes wrong on staging.

// Test is the --tested-on of a routine.
type Test struct {
	Staging *Staging
	For     time.Duration
	// WithUntestable is true with that flag, and Hidden if some viewers of the routine's cluster may not see staging.
	WithUntestable, Hidden bool

	forecasts map[question]readiness
}

// Staging is a cluster that --tested-on names.
type Staging struct {
	Cluster
	versionage.Staging
}

type question struct {
	model.Software
	release   string
	isUnrated bool
}

// readiness says when a routine may install some work. The zero value means at any time.
type readiness struct {
	// known is from when a request can have the work, and at is when its test ends.
	known, at time.Time
	blocker   Cause
	// bringer is the routine that has yet to bring the version to staging.
	bringer   *ScheduledChange
	isSuspect bool
	// isLacking is true if no node of staging has the package, with any release.
	isLacking bool
}

// rollTime is allowed for the run that brings a version to staging.
const rollTime = 30 * time.Minute

// readiness returns when the last version of some work will have passed.
func (t *Test) readiness(w Work, now time.Time) (all readiness) {
	switch {
	case t == nil, w.Kind == Reboot, w.Kind == Restart:
		return all
	case len(w.Software) == 0:
		return readiness{blocker: Unread}
	}

	for _, one := range w.Software {
		r := t.forecast(question{one, w.Release, w.Kind == Unrated}, now)
		if r.isLacking && t.WithUntestable {
			r = readiness{at: w.Seen.Add(t.For)}
		}
		all.known, all.at = latest(all.known, r.known), latest(all.at, r.at)
		all.isSuspect = all.isSuspect || r.isSuspect
		// An obstacle to a test that staging can give comes first, so that no button skips that test.
		if all.blocker == OnPlan || all.blocker == Untestable && r.blocker != OnPlan {
			all.blocker, all.bringer = r.blocker, r.bringer
		}
	}

	return all
}

// forecast returns the readiness of one version on the node of staging where it stands best. Most hosts ask the same questions.
func (t *Test) forecast(q question, now time.Time) readiness {
	if known, isKnown := t.forecasts[q]; isKnown {
		return known
	}
	if t.forecasts == nil {
		t.forecasts = map[question]readiness{}
	}
	t.forecasts[q] = readiness{blocker: Untried} // This is the answer if two clusters wait for each other.

	s := t.Staging
	best := readiness{blocker: Untestable, isLacking: true}
	if len(s.Nodes) == 0 {
		best = readiness{blocker: Blocked}
	}
	for i, n := range s.Nodes {
		installed, has := versionOn(n, q.Name)
		best.isLacking = best.isLacking && !has
		r := readiness{blocker: Blocked}
		switch {
		case !s.IsHosts, has && (n.Release == q.release || q.release == ""): // A host that couldn't be read has no release.
			r = t.forecastOn(i, q, installed, now)
		case len(n.Stays) > 0:
			continue
		}
		if best.blocker == Untestable || r.blocker < best.blocker || r.blocker == OnPlan && r.at.Before(best.at) {
			best = r
		}
	}
	if s.Suspects[q.String()] {
		best = readiness{blocker: Blocked, isSuspect: true}
	}
	t.forecasts[q] = best
	return best
}

// versionOn returns the version of a package that a node has.
func versionOn(n versionage.Node, name string) (model.Software, bool) {
	for one, stay := range n.Stays {
		if one.Name == name && stay.Until.IsZero() {
			return one, true
		}
	}
	return model.Software{}, false
}

// forecastOn returns the readiness of a version on one node of staging.
func (t *Test) forecastOn(node int, q question, installed model.Software, now time.Time) readiness {
	n, bench := t.Staging.Nodes[node], t.Staging.Benches[node]
	one := q.Software
	stay, isThere := n.Stays[one]
	passesBy := func(at time.Time) bool { return bench.Try(one, stay, at, t.For).Why == "" }
	if hasNewer := apt.CompareVersions(installed.Version, one.Version) > 0; hasNewer && (!isThere || !passesBy(now)) {
		one, isThere = installed, true // The next reading will find that version in the archive.
		stay = n.Stays[one]
	}

	isExcluded := bench.State.Updates.HeldSecurity > 0 && slices.ContainsFunc(bench.State.Left.Fixes, func(fix machine.Fix) bool {
		return fix.Held && slices.Contains(strings.Fields(fix.Packages), one.Name)
	})
	if stay.Since.IsZero() && !bench.IsOut && !isExcluded {
		first := Work{Kind: Fix, Node: n.Name, Software: []model.Software{one}, Release: q.release, Seen: now}
		if isThere {
			first.Kind = Reboot
		} else if q.isUnrated {
			first.Kind = Unrated
		}
		return t.after(t.Staging.decide(first, now))
	}

	end := now.Add(t.For + time.Minute)
	if !passesBy(end) {
		return readiness{blocker: Blocked}
	}

	second := func(n int) time.Time { return stay.Since.Add(time.Duration(n) * time.Second) }
	passed := sort.Search(int(end.Sub(stay.Since).Seconds()), func(n int) bool { return passesBy(second(n)) })
	return readiness{known: stay.Since, at: second(passed)}
}

// after returns the readiness of a version whose test begins when staging has done some work.
func (t *Test) after(onStaging Decision) readiness {
	r := readiness{bringer: onStaging.by, isSuspect: onStaging.Kind == Held}
	switch cause := onStaging.Cause; {
	case !onStaging.At.IsZero():
		r.known = onStaging.At // A request waits for a run that is at work on staging.
		r.at = r.known.Add(rollTime + t.For)
	case t.Hidden:
		r.blocker = Blocked
	case cause == Paused, cause == Failing:
		r.blocker = cause
	default:
		r.blocker, r.bringer = Untried, nil
	}

	if t.Hidden {
		r.bringer = nil
	}
	return r
}
