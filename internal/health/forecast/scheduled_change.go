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

// ScheduledChange is a schedule of an operation that patches, reboots or restarts, or an open request for such an operation.
type ScheduledChange struct {
	// Schedule is "" for a request.
	Schedule string
	Request  model.Request
	// AwaitsApproval is true for a request that is not approved yet.
	AwaitsApproval bool
	// IsAtWork is true for a request that is running.
	IsAtWork bool
	// HasOpenRun is true for a schedule whose run is due, and hasn't ended.
	HasOpenRun bool
	// Hosts contains the plain hosts that the change works on, and is nil for ALS.
	Hosts map[string]bool
	// Only contains the versions to which a request is bound. It is nil for a schedule.
	Only map[model.Software]bool
	// Next returns the first start for work that can be planned from known on, and installed from ready on.
	// It returns the zero time if there is no such start.
	Next func(known, ready time.Time) time.Time
	// Night returns the first time, not before from, at which the schedule's work would be no surprise to people.
	Night func(from time.Time) time.Time
	// Test is nil without --tested-on.
	Test *Test
	// Inactive is Paused, Failing or OnPlan.
	Inactive Cause
	// Last returns what the schedule's last time left undone.
	Last func() Last
}

// Last is the last time of a schedule, or the later run of its command by a person.
type Last struct {
	Run string
	// Asked is when the run's work was chosen, and At is when the run was due.
	Asked, At time.Time
	// Cause applies to work that was due and still waits: Missed, Stopped, Failing or PassedOver.
	// OnPlan means that the schedule's next time is good enough.
	Cause   Cause
	LeftOut []string
	// Excused contains the packages and patches that the run left out for a reason which ends by itself.
	Excused []string
	// IsRejected is true if somebody decided that the work can wait.
	IsRejected bool
}

// installs reports whether the change installs updates or patches, rather than only rebooting or restarting.
func (sc *ScheduledChange) installs() bool {
	return sc.Request.Operation == patchHosts || sc.Request.Operation == patchALS
}

// covers reports whether the command of this schedule or request would do some work, such as an update or a reboot on one host.
// It ignores when the command runs, and any test on staging. No command covers an update that a person or the config holds back.
func (sc *ScheduledChange) covers(w Work) bool {
	isOnOtherHost := sc.Hosts != nil && !sc.Hosts[w.Node]
	if w.Kind == Excluded || isOnOtherHost {
		return false
	}

	operation := sc.Request.Operation
	namesNothing := len(sc.Request.Args) == 0
	patchesEverything := operation == patchHosts && namesNothing

	switch w.Kind {
	case Reboot:
		rebootsAfterPatching := patchesEverything && !sc.Request.Has("no-reboot")
		return operation == reboot || rebootsAfterPatching
	case Restart:
		restartsServices := operation == restart && sc.coversSoftware(w.Software)
		rebootsEveryHost := operation == reboot && sc.Request.Has("all")
		return restartsServices || patchesEverything || rebootsEveryHost
	case Unrated:
		// A vendor's update without a CVE is installed only if a request names it or is bound to its version, or with --all.
		choosesPackages := !namesNothing || sc.Only != nil
		if !choosesPackages && !sc.Request.Has("all") {
			return false
		}
	default: // Other work only needs an installation.
	}

	return sc.installs() && sc.coversSoftware(w.Software)
}

// coversSoftware reports whether the command of this schedule or request includes all the given packages, patches or services.
// An empty list stands for unknown software, which only a command without arguments includes.
func (sc *ScheduledChange) coversSoftware(needed []model.Software) bool {
	namesNothing := len(sc.Request.Args) == 0
	if len(needed) == 0 {
		return namesNothing
	}

	for _, software := range needed {
		namesSoftware := func(arg string) bool { return arg == software.Name || baseline.Short(arg) == software.Name }
		isIncluded := namesNothing || slices.ContainsFunc(sc.Request.Args, namesSoftware)
		// A request installs exactly the versions in its plan.
		if sc.Only != nil {
			isIncluded = sc.Only[software]
		}
		if !isIncluded {
			return false
		}
	}
	return true
}

// decide returns when this schedule or request will do some work, such as an update on one host, or why it won't.
// The cause is Unscheduled if it has nothing to do with the work. That is also the result for a request that won't do the work,
// because only schedules are named as the reason why work waits.
func (sc *ScheduledChange) decide(w Work, now time.Time) Decision {
	unscheduled := Decision{Work: w, Cause: Unscheduled}
	isRequest := sc.Schedule == ""
	isCovered := sc.covers(w)
	// A schedule that installs other fixes is still relevant to a fix: it gives the cause Uncovered.
	isScheduleForFixes := !isRequest && w.Kind == Fix && sc.installs()
	if !isCovered && !isScheduleForFixes {
		return unscheduled
	}

	// ready says when the version will have passed its test on staging, or what blocks that test.
	decision := Decision{Work: w, change: sc, ready: sc.Test.readiness(w, now)}
	ready := decision.ready
	switch {
	// The version failed on staging, so plain hosts hold it back.
	case ready.isSuspect && sc.Hosts != nil:
		decision.Kind = Held
	case !isCovered:
		decision.Cause = Uncovered
	// The schedule is paused, or keeps failing.
	case sc.Inactive != OnPlan:
		decision.Cause = sc.Inactive
	case ready.blocker != OnPlan:
		decision.Cause = ready.blocker
		if ready.stagingChange != nil {
			decision.change = ready.stagingChange
		}
	default:
		decision.At = sc.Next(ready.known, ready.at)
		if decision.At.IsZero() {
			decision.Cause = TooLate
		} else if !isRequest && ready.at.Before(now) {
			// The work is ready, so the schedule's last run may already have failed to do it.
			decision.Cause = sc.Last().causeFor(w, ready)
		}
	}

	if isRequest && decision.Cause != OnPlan {
		return unscheduled
	}
	return decision
}

// causeFor says why an update or other work still waits, although the schedule's last run should have done it.
// It returns OnPlan, for no fault, if the work came too late for that run, or was skipped for a reason that ends by itself.
func (l Last) causeFor(w Work, ready readiness) Cause {
	isExcused := func(software model.Software) bool { return slices.Contains(l.Excused, software.Name) }
	switch {
	// The test on staging ended after that run was due, or began after its work was chosen.
	case ready.at.After(l.At), ready.known.After(l.Asked):
		return OnPlan
	case slices.Contains(l.LeftOut, w.Node): // This comes before w.Seen: alsbot sees the updates of a dead host only when the host is back.
		return LeftOut
	case w.Seen.After(l.Asked), slices.ContainsFunc(w.Software, isExcused):
		return OnPlan
	}
	return l.Cause
}
