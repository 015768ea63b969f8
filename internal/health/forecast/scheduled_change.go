package forecast

import (
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
)

// These operations do waiting work.
const (
	patchHosts = "os patch"
	patchALS   = "patch install"
	reboot     = "os reboot"
	restart    = "restart"
)

// Operations returns the names of the operations that do the waiting work of plain hosts, or of ALS.
func Operations(isHosts bool) []string {
	if isHosts {
		return []string{patchHosts, reboot, restart}
	}
	return []string{patchALS, restart}
}

// ScheduledChange is a schedule of one of those operations, or an open request for it.
type ScheduledChange struct {
	// Schedule is "" for a request.
	Schedule string
	Request  model.Request
	// AwaitsApproval is true for a request that nobody has approved yet.
	AwaitsApproval bool
	// IsAtWork is true for a request that has started.
	IsAtWork bool
	// HasOpenRun is true for a schedule whose run is due, and hasn't ended.
	HasOpenRun bool
	// Hosts has the plain hosts that it works on, and is nil for ALS.
	Hosts map[string]bool
	// Only has the versions to which a request is bound. It is nil for a schedule.
	Only map[model.Software]bool
	// Next returns the first start for work that can be planned from one time on, and installed from another. It is zero if there is none.
	Next func(known, ready time.Time) time.Time
	// Night returns the first time from another one on at which the schedule's work would be no surprise.
	Night func(from time.Time) time.Time
	// Test is nil without --tested-on.
	Test *Test
	// Inactive is Paused, Failing or OnPlan.
	Inactive Cause
	// Last returns what the schedule's last time has left undone.
	Last func() Last
}

// Last is the last time of a schedule, or the later run of its command by a person.
type Last struct {
	Run string
	// Asked is when its work was chosen, and At is when that was due.
	Asked, At time.Time
	// Cause is what holds for work that was due and still waits: Missed, Stopped, Failing or PassedOver. With OnPlan, the next time will do.
	Cause   Cause
	LeftOut []string
	// Excused has the packages and patches that the run has left out for a reason which ends by itself.
	Excused []string
	// IsRejected is true if somebody has decided that the work can wait.
	IsRejected bool
}

func (r *ScheduledChange) installs() bool {
	return r.Request.Operation == patchHosts || r.Request.Operation == patchALS
}

// does reports whether the routine's command does some work, once that is ready.
func (r *ScheduledChange) does(w Work) bool {
	takesAll := len(r.Request.Args) == 0
	isLeft := func(one model.Software) bool {
		if r.Only != nil {
			return !r.Only[one]
		}
		isIt := func(name string) bool { return name == one.Name || baseline.Short(name) == one.Name }
		return !takesAll && !slices.ContainsFunc(r.Request.Args, isIt)
	}

	hasAll := !slices.ContainsFunc(w.Software, isLeft) && (takesAll || len(w.Software) > 0)
	switch operation := r.Request.Operation; {
	case w.Kind == Excluded, r.Hosts != nil && !r.Hosts[w.Node]:
		return false
	case w.Kind == Unrated && takesAll && r.Only == nil && !r.Request.Has("all"):
		return false
	case w.Kind == Reboot:
		return operation == reboot || operation == patchHosts && takesAll && !r.Request.Has("no-reboot")
	case w.Kind == Restart:
		return operation == restart && hasAll || operation == patchHosts && takesAll || operation == reboot && r.Request.Has("all")
	}

	return r.installs() && hasAll
}

// decide returns what one routine will do about some work. A request that won't do it is no reason for anything.
func (r *ScheduledChange) decide(w Work, now time.Time) Decision {
	none := Decision{Work: w, Cause: Unscheduled}
	isRequest, does := r.Schedule == "", r.does(w)
	if !does && (isRequest || w.Kind != Fix || !r.installs()) {
		return none
	}

	f := Decision{Work: w, by: r, ready: r.Test.readiness(w, now)}
	switch {
	case f.ready.isSuspect && r.Hosts != nil:
		f.Kind = Held
	case !does:
		f.Cause = Uncovered
	case r.Inactive != OnPlan:
		f.Cause = r.Inactive
	case f.ready.blocker != OnPlan:
		f.Cause = f.ready.blocker
		if f.ready.bringer != nil {
			f.by = f.ready.bringer
		}
	default:
		f.At = r.Next(f.ready.known, f.ready.at)
		if f.At.IsZero() {
			f.Cause = TooLate
		} else if !isRequest && f.ready.at.Before(now) {
			f.Cause = r.Last().causeFor(w, f.ready)
		}
	}

	if isRequest && f.Cause != OnPlan {
		return none
	}
	return f
}

// causeFor says why work still waits although it was due at a schedule's last time. It returns OnPlan for newer work.
func (l Last) causeFor(w Work, ready readiness) Cause {
	isExcused := func(one model.Software) bool { return slices.Contains(l.Excused, one.Name) }
	switch {
	case ready.at.After(l.At), ready.known.After(l.Asked):
		return OnPlan
	case slices.Contains(l.LeftOut, w.Node): // alsbot sees the updates of a dead host only when that is back.
		return LeftOut
	case w.Seen.After(l.Asked), slices.ContainsFunc(w.Software, isExcused):
		return OnPlan
	}
	return l.Cause
}
