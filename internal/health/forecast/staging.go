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

// Test is the --tested-on of a scheduled change: a version has to work on Staging for the duration For.
type Test struct {
	Staging *Staging
	For     time.Duration
	// WithUntestable is true with the flag of that name. Hidden is true if some viewers of the change's cluster may not see staging.
	WithUntestable, Hidden bool

	// forecasts caches the answers of the method forecast.
	forecasts map[candidate]readiness
}

// Staging is a cluster that --tested-on names.
type Staging struct {
	Cluster
	versionage.Staging
}

// candidate is a version that has to pass a test, with the release of the host that needs it.
type candidate struct {
	model.Software
	release   string
	isUnrated bool
}

// readiness says when a scheduled change may install some work. The zero value means at any time.
type readiness struct {
	// known is the time from which a request can include the work, and at is when the work's test ends.
	known, at time.Time
	// blocker is why the test can't end, or OnPlan.
	blocker Cause
	// stagingChange is the scheduled change that has yet to bring the version to staging.
	stagingChange *ScheduledChange
	isSuspect     bool
	// isLacking is true if no node of staging has the package, with any release.
	isLacking bool
}

// rollTime is the time that the forecast allows for the run that brings a version to staging.
const rollTime = 30 * time.Minute

// readiness returns when all package versions of an update will have passed their test on the staging cluster, or what blocks that.
// A blocker of OnPlan means that nothing does. A nil Test demands no test, and reboots and restarts need none.
func (t *Test) readiness(w Work, now time.Time) (total readiness) {
	switch {
	case t == nil, w.Kind == Reboot, w.Kind == Restart:
		return readiness{}
	case len(w.Software) == 0:
		return readiness{blocker: Unread}
	}

	for _, software := range w.Software {
		ready := t.forecast(candidate{Software: software, release: w.Release, isUnrated: w.Kind == Unrated}, now)
		// Staging doesn't have the package at all, and the command allows such updates.
		if ready.isLacking && t.WithUntestable {
			ready = readiness{at: w.Seen.Add(t.For)} // Instead of a test, the version waits for as long as a test would take.
		}

		total.known = latest(total.known, ready.known)
		total.at = latest(total.at, ready.at)
		total.isSuspect = total.isSuspect || ready.isSuspect

		// A blocker of a test that staging can give takes priority over Untestable, so that no button skips that test.
		replacesUntestable := total.blocker == Untestable && ready.blocker != OnPlan
		if total.blocker == OnPlan || replacesUntestable {
			total.blocker, total.stagingChange = ready.blocker, ready.stagingChange
		}
	}

	return total
}

// forecast returns when one package version will have passed its test on the staging cluster, or what blocks that.
// It caches its answers, because most hosts need the same versions.
func (t *Test) forecast(c candidate, now time.Time) readiness {
	if cached, ok := t.forecasts[c]; ok {
		return cached
	}
	if t.forecasts == nil {
		t.forecasts = map[candidate]readiness{}
	}
	t.forecasts[c] = readiness{blocker: Untried} // This ends the recursion if two clusters wait for each other.

	best := t.forecastOnBestNode(c, now)
	// A host failed with this version.
	if t.Staging.Suspects[c.String()] {
		best = readiness{blocker: Blocked, isSuspect: true}
	}

	t.forecasts[c] = best
	return best
}

// forecastOnBestNode returns the earliest time at which a package version will have passed its test on any node of the staging cluster.
// If the test can end on no node, the result has the blocker that comes first among the constants of Cause. OnPlan means no blocker.
// The blocker is Untestable if no node has both the package and the right release.
func (t *Test) forecastOnBestNode(c candidate, now time.Time) readiness {
	if len(t.Staging.Nodes) == 0 {
		return readiness{blocker: Blocked}
	}

	best := readiness{blocker: Untestable, isLacking: true}
	for i, node := range t.Staging.Nodes {
		installed, hasPackage := installedVersion(node, c.Name)
		best.isLacking = best.isLacking && !hasPackage
		releaseFits := node.Release == c.release || c.release == "" // A host that couldn't be read has no release.

		var onNode readiness
		switch {
		case !t.Staging.IsHosts, hasPackage && releaseFits:
			onNode = t.forecastOnNode(i, c, installed, now)
		case len(node.Stays) == 0: // alsbot knows no software of this node.
			onNode = readiness{blocker: Blocked}
		default:
			continue
		}

		isSooner := onNode.blocker == OnPlan && onNode.at.Before(best.at)
		if best.blocker == Untestable || onNode.blocker < best.blocker || isSooner {
			best = onNode
		}
	}

	return best
}

// installedVersion returns the version of a package that is installed on a node, and whether there is one.
func installedVersion(n versionage.Node, name string) (model.Software, bool) {
	// A stay is the period that a version spent on the node. It has no end while the version is installed.
	for software, stay := range n.Stays {
		if software.Name == name && stay.Until.IsZero() {
			return software, true
		}
	}
	return model.Software{}, false
}

// forecastOnNode returns when a package version will have worked for t.For on the staging node with the index i, or what blocks that.
// installed is the version of the same package that the node has now.
func (t *Test) forecastOnNode(i int, c candidate, installed model.Software, now time.Time) readiness {
	// stay is the period that the version spent on the node. bench knows the node's failures, and judges whether the version passes.
	node, bench := t.Staging.Nodes[i], t.Staging.Benches[i]
	version := c.Software
	stay, isOnNode := node.Stays[version]
	passesBy := func(at time.Time) bool { return bench.Try(version, stay, at, t.For).Why == "" }

	if apt.CompareVersions(installed.Version, version.Version) > 0 {
		hasPassed := isOnNode && passesBy(now)
		if !hasPassed {
			// Follow the newer version that the node has instead. The hosts will be offered that version when they are next read.
			version, isOnNode = installed, true
			stay = node.Stays[version]
		}
	}

	// If the version doesn't run yet, its test begins when staging installs it, or reboots.
	// IsOut is true if a run left the node drained or half changed.
	mayRunLater := !bench.IsOut && !isUpdateExcluded(bench.State, version.Name)
	if stay.Since.IsZero() && mayRunLater {
		work := Work{Kind: Fix, Node: node.Name, Software: []model.Software{version}, Release: c.release, Seen: now}
		if isOnNode {
			work.Kind = Reboot
		} else if c.isUnrated {
			work.Kind = Unrated
		}
		return t.readinessAfterWork(t.Staging.decide(work, now))
	}

	latestEnd := now.Add(t.For + time.Minute)
	if !passesBy(latestEnd) {
		return readiness{blocker: Blocked}
	}

	// Search for the first second at which the version passes.
	timeAfter := func(seconds int) time.Time { return stay.Since.Add(time.Duration(seconds) * time.Second) }
	maxSeconds := int(latestEnd.Sub(stay.Since).Seconds())
	neededSeconds := sort.Search(maxSeconds, func(seconds int) bool { return passesBy(timeAfter(seconds)) })
	return readiness{known: stay.Since, at: timeAfter(neededSeconds)}
}

// isUpdateExcluded reports whether a person or the config holds back the security update of a binary package on a machine.
func isUpdateExcluded(state machine.State, packageName string) bool {
	if state.Updates.HeldSecurity <= 0 {
		return false
	}
	return slices.ContainsFunc(state.Left.Fixes, func(fix machine.Fix) bool {
		return fix.Held && slices.Contains(strings.Fields(fix.Packages), packageName)
	})
}

// readinessAfterWork returns when a version will have passed its test, if the staging cluster first has to install it or to reboot.
// onStaging says when staging will do that, or why it won't. If some viewers may not see staging (t.Hidden),
// the result reveals neither its schedule or request nor the exact blocker.
func (t *Test) readinessAfterWork(onStaging Decision) readiness {
	ready := readiness{stagingChange: onStaging.change, isSuspect: onStaging.Kind == Held}
	switch cause := onStaging.Cause; {
	case !onStaging.At.IsZero():
		ready.known = onStaging.At // A request waits for a run that is in progress on staging.
		ready.at = ready.known.Add(rollTime + t.For)
	case t.Hidden:
		ready.blocker = Blocked
	case cause == Paused, cause == Failing:
		ready.blocker = cause
	default:
		ready.blocker, ready.stagingChange = Untried, nil
	}

	if t.Hidden {
		ready.stagingChange = nil
	}
	return ready
}
