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
	// Software has the versions to install, or the names of what has to restart. It is empty if an earlier alsbot has read the node.
	Software []model.Software
	Release  string
	// Since is when the work's clock has started, and Seen is when alsbot first saw these very versions.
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
	Failing           // The schedule's last run has failed.
	Missed            // Nobody has approved the schedule's last request.
	Stopped           // A bad update has stopped the schedule's last run.
	LeftOut           // That run has gone on without the host.
	Untestable        // Staging lacks the package.
	TooLate           // The schedule comes after the work's limit.
	Slipped           // The fix has missed the day that a report has named.
	PassedOver        // The last run should have done the work, and hasn't.
	Untried           // No schedule brings the version to staging.
	Blocked           // Staging doesn't work.
	Unread            // An earlier alsbot has read the host, and hasn't kept the versions.
	Uncovered         // Schedules patch the cluster, but not this package or host.
	Unscheduled       // No schedule does this kind of work.
	Uncorrected       // A held version has had no correction in time.
)

// Decision is what will become of some work.
type Decision struct {
	Work
	Cause Cause
	// At is when the work will be done. It is zero if nothing will do it.
	At time.Time

	by    *ScheduledChange // by will do the work, or is the reason why nothing will. It may belong to staging.
	ready readiness
}

// Cluster has what patches a cluster.
type Cluster struct {
	Name             string
	IsHosts          bool
	MaxAge           time.Duration
	ScheduledChanges []*ScheduledChange
	// HeldTogether has the packages that went back together with others, so that it is unknown which is bad.
	HeldTogether []string
	// Promised has the times that daily reports have named for the fixes that still wait. See Forecast.Promises.
	Promised map[string]time.Time
}

// Forecast has the fates of all work that waits on a cluster.
type Forecast struct {
	Decisions []Decision

	cluster Cluster
	need    Need
	now     time.Time
}

// Judge decides about each piece of work. Commands have their times in the zone of now.
// Only Judge calls the functions of routines, so those may read from a transaction that the outlook outlives.
func Judge(c Cluster, all []Work, now time.Time) *Forecast {
	o := &Forecast{cluster: c, now: now, Decisions: make([]Decision, 0, len(all))}
	for _, w := range all {
		f := c.decide(w, now)
		if isLate := c.MaxAge > 0 && !w.CanWait && latest(f.At, now).Sub(w.Since) > c.MaxAge; isLate && f.Cause == OnPlan {
			f.Cause = TooLate
			if f.Kind == Held {
				f.Cause = Uncorrected
			}
		}

		if f.Cause == OnPlan && o.hasSlipped(f) {
			f.Cause = Slipped
		}

		o.Decisions = append(o.Decisions, f)
	}

	o.need = o.firstNeed()
	return o
}

// decide returns the best fate that any routine gives some work, however late that is.
func (c Cluster) decide(w Work, now time.Time) Decision {
	if w.Kind == Held {
		return Decision{Work: w}
	}

	best := Decision{Work: w, Cause: Unscheduled}
	for _, r := range c.ScheduledChanges {
		f := r.decide(w, now)
		keepsTest := f.Cause == Uncovered && best.Cause == Uncovered && r.Test != nil
		if keepsTest || f.Cause < best.Cause || f.Cause == OnPlan && f.At.Before(best.At) {
			best = f
		}
	}

	return best
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
