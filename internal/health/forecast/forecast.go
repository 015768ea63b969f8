// Package forecast decides whether the work that waits on a cluster is on plan, or needs a person. Work is on plan if an active schedule
// or an open request will do it before it is late. Every screen prints this decision.
//
// The package is pure. Package report reads its facts from the store.
package forecast

import (
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// Kind is a kind of waiting work.
type Kind int

// The kinds of work.
const (
	Fix      Kind = iota // A security update or a patch of ALS has to be installed.
	Held                 // A suspect version waits for its correction.
	Excluded             // A person or the config holds a security update back.
	Trial                // An unproven version has to be tried on the host that has failed.
	Reboot               // A host has to reboot.
	Restart              // Services or roles run old code.
	Unrated              // A vendor's update, which may be a security update, has to be installed.
)

// Work is one thing that waits on one node. A patch of ALS has no node.
type Work struct {
	Kind Kind
	Node string
	// Item is the kind of open item that shows the work.
	Item machine.Kind
	// Name is a source package or a patch.
	Name string
	// From is the installed version of a source package that has a fix.
	From string
	// Software contains the versions to install, or the names of what has to restart.
	// It is empty if an earlier version of alsbot read the node.
	Software []model.Software
	Release  string
	// Since is when the work began to wait, and Seen is when alsbot first saw these exact versions.
	Since, Seen time.Time
	// CanWait is true for a patch that never becomes late.
	CanWait bool
}

// Cause says why work needs a person. Of several causes, screens name the lowest.
type Cause int

// The causes.
const (
	OnPlan      Cause = iota
	Paused            // The schedule is paused.
	Failing           // The schedule's last run failed.
	Missed            // Nobody approved the schedule's last request.
	Stopped           // A bad update stopped the schedule's last run.
	LeftOut           // The schedule's last run went on without the host.
	Untestable        // Staging lacks the package.
	TooLate           // The schedule comes after the work's limit.
	Slipped           // The fix missed the day that a daily report named.
	PassedOver        // The last run should have done the work, and didn't.
	Untried           // No schedule brings the version to staging.
	Blocked           // Staging doesn't work.
	Unread            // An earlier version of alsbot read the host, and didn't keep the versions.
	Uncovered         // Schedules patch the cluster, but not this package or host.
	Unscheduled       // No schedule does this kind of work.
	Uncorrected       // A held version got no correction in time.
)

// Decision is what will become of some work.
type Decision struct {
	Work
	Cause Cause
	// At is when the work will be done. It is zero if nothing will do it.
	At time.Time

	change *ScheduledChange // change will do the work, or is the reason why nothing will. It may belong to staging.
	ready  readiness
}

// Cluster contains the schedules and requests that patch a cluster, and the limits that they have to keep.
type Cluster struct {
	Name             string
	IsHosts          bool
	MaxAge           time.Duration
	ScheduledChanges []*ScheduledChange
	// HeldTogether contains the packages that were rolled back together with others, so that it is unknown which is bad.
	HeldTogether []string
	// Promised contains the times that daily reports named for the fixes that still wait. See Promises.
	Promised map[string]time.Time
}

// Forecast contains the decisions about all work that waits on a cluster.
type Forecast struct {
	Decisions []Decision

	cluster Cluster
	need    Need
	now     time.Time
}

// Judge decides for each piece of waiting work, such as a security update or a reboot, whether a schedule or a request will do it in time.
// If not, the decision's Cause says why. The commands that Judge suggests contain their times in the zone of now.
// Only Judge calls the function fields of the scheduled changes, so those may read from a transaction that the forecast outlives.
func Judge(c Cluster, waiting []Work, now time.Time) *Forecast {
	result := &Forecast{cluster: c, now: now, Decisions: make([]Decision, 0, len(waiting))}
	for _, work := range waiting {
		decision := c.decide(work, now)

		hasLimit := c.MaxAge > 0 && !work.CanWait
		isLate := hasLimit && latest(decision.At, now).Sub(work.Since) > c.MaxAge
		if decision.Cause == OnPlan && isLate {
			decision.Cause = TooLate
			// The version is held back because a host failed with it, and no corrected version came in time.
			if decision.Kind == Held {
				decision.Cause = Uncorrected
			}
		}
		// The fix missed the day that a daily report named for it.
		if decision.Cause == OnPlan && result.hasSlipped(decision) {
			decision.Cause = Slipped
		}

		result.Decisions = append(result.Decisions, decision)
	}

	result.need = result.firstNeed()
	return result
}

// decide says when some work, such as an update, will be done, however late that is. It asks each schedule and open request of the cluster.
// The earliest one that will do the work wins. If none will, the result has the reason that comes first among the constants of Cause.
func (c Cluster) decide(w Work, now time.Time) Decision {
	// A version with which a host failed waits for its correction. That counts as on plan, without a time.
	if w.Kind == Held {
		return Decision{Work: w}
	}

	best := Decision{Work: w, Cause: Unscheduled}
	for _, change := range c.ScheduledChanges {
		decision := change.decide(w, now)

		// Among schedules that don't cover the work, prefer one with a test, so that the suggested command keeps that test.
		bothUncovered := decision.Cause == Uncovered && best.Cause == Uncovered
		keepsTest := bothUncovered && change.Test != nil
		isSooner := decision.Cause == OnPlan && decision.At.Before(best.At)
		if decision.Cause < best.Cause || isSooner || keepsTest {
			best = decision
		}
	}

	return best
}

// compareAt orders decisions by the time at which their work will be done.
func compareAt(a, b Decision) int { return a.At.Compare(b.At) }

// compareSince orders decisions by the time at which their work began to wait.
func compareSince(a, b Decision) int { return a.Since.Compare(b.Since) }

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
