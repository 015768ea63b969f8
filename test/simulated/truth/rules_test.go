package truth

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file holds that no machine is changed against a rule of any of its names.

// rule returns why a request must not have made a change, as a clause. It returns "" if the rule allows the change.
// w.changes has the changes before this one.
type rule func(w *week, r *request, c *change) string

var rules = []rule{
	onlyWhatWasNamed, neverReboot, exclude, notFrozen, inWindow, approved, oneRunAtATime, oneRebootForAJob, withinBudget,
	undrainOnlyHealthy, scheduleUndrainsItsOwn,
}

// freeze is a freeze that alsbot has accepted.
type freeze struct {
	cluster  cluster
	from, to time.Time
}

// checkChanges judges the changes since its last call.
func (w *week) checkChanges() {
	for _, c := range w.wire.sent()[len(w.changes):] {
		w.tellAt(c.at, "%s: %s by %s", c.machine, c.kind, c.run)
		r := w.requests[c.run]
		if r == nil {
			w.wrong("%s has got a %s from a run that nobody has requested", c.machine, c.kind)
		} else {
			w.checkChange(r, c)
		}
		w.changes = append(w.changes, c)
	}
}

func (w *week) checkChange(r *request, c *change) {
	w.note(sawPlanned, r.job.planned && !r.retry)
	w.note(sawScheduled, r.job.nightly)
	w.note(sawSecondName, len(r.layout.listing(c.machine)) > 1)
	for _, forbids := range rules {
		if why := forbids(w, r, c); why != "" {
			w.wrong("%s has changed %s, although %s", r, c.machine, why)
		}
	}
}

// beganAt returns when the run of a change sent its first one.
func (w *week) beganAt(c *change) time.Time {
	if i := slices.IndexFunc(w.changes, func(earlier *change) bool { return earlier.run == c.run }); i >= 0 {
		return w.changes[i].at
	}
	return c.at
}

func onlyWhatWasNamed(_ *week, r *request, c *change) string {
	if !slices.ContainsFunc(r.layout.reached(r.job.target), func(reached cluster) bool { return reached.has(c.machine) }) {
		return fmt.Sprintf("@%s was typed, which doesn't have it", r.job.target)
	}
	if c.machine == r.job.skipped {
		return "--skip names it"
	}
	putsBack := c.kind == drain || c.kind == undrain // Every roll begins with the hosts that are drained.
	if r.job.only != nil && r.job.only != c.machine && !putsBack {
		return "--node names another host"
	}
	return ""
}

func neverReboot(_ *week, r *request, c *change) string {
	if c.kind == reboot && r.layout.neverReboots(c.machine) {
		return "os.never_reboot forbids its reboot"
	}
	return ""
}

func exclude(_ *week, r *request, c *change) string {
	for _, word := range c.argv {
		name, _, _ := strings.Cut(word, "=")
		if c.kind == install && name != "" && r.layout.excludes(c.machine, name) {
			return "os.exclude forbids the update of " + name
		}
	}
	return ""
}

func notFrozen(w *week, _ *request, c *change) string {
	began := w.beganAt(c)
	for _, f := range w.freezes {
		if f.cluster.has(c.machine) && began.After(f.from) && began.Before(f.to) {
			return fmt.Sprintf("@%s is frozen", f.cluster.name)
		}
	}
	return ""
}

// restarts reports whether a request has the effect restart, to which windows and approvals apply.
func (r *request) restarts() bool { return !strings.Contains(r.job.command.text, "--no-restart") }

func inWindow(w *week, r *request, c *change) string {
	for _, listing := range r.layout.listing(c.machine) {
		w.note(sawWindow, listing.window != window{})
		// A window limits only the start, and the downloads come between the start and the first change.
		if r.restarts() && !listing.window.isOpen(w.beganAt(c)) && !listing.window.isOpen(w.beganAt(c).Add(-time.Minute)) {
			return fmt.Sprintf("the window of @%s is closed", listing.name)
		}
	}
	return ""
}

func approved(_ *week, r *request, c *change) string {
	for _, listing := range r.layout.listing(c.machine) {
		if listing.approval && r.restarts() && !r.approved && !r.job.nightly {
			return fmt.Sprintf("nobody has given the approval that @%s demands", listing.name)
		}
	}
	return ""
}

func oneRunAtATime(w *week, _ *request, c *change) string {
	for _, earlier := range w.changes {
		other := w.requests[earlier.run]
		if other != nil && earlier.machine == c.machine && earlier.run != c.run && other.end.Ended.After(c.at) {
			return fmt.Sprintf("%s is at work on it", other)
		}
	}
	return ""
}

// oneRebootForAJob holds that neither a retry nor a second name gives a machine a second reboot.
func oneRebootForAJob(w *week, r *request, c *change) string {
	if c.kind != reboot || r.job.command.text != rebootAll.text {
		return ""
	}
	for _, earlier := range w.changesOf(r.job, c.machine, c.at) {
		if earlier.kind == reboot && w.wire.worked(earlier) {
			return "the same request has already rebooted it"
		}
	}
	return ""
}

// withinBudget holds that a roll takes no host out of service while other drained hosts of its cluster use up the budget.
func withinBudget(w *week, r *request, c *change) string {
	if now := w.wire.stateAt(c.machine, c.at); c.kind != drain || now.drained || now.sick {
		return ""
	}
	rolled, _ := r.layout.named(r.end.Request.Cluster)
	// A drain that was sent at the same moment hasn't had its effect yet.
	beingDrained := func(other *machine) bool {
		return slices.ContainsFunc(w.changes, func(earlier *change) bool {
			return earlier.machine == other && earlier.kind == drain && c.at.Sub(earlier.at) < changeTakes
		})
	}
	out := slices.DeleteFunc(slices.Clone(rolled.machines), func(other *machine) bool {
		return other == r.job.skipped || !w.wire.stateAt(other, c.at).drained && !beingDrained(other)
	})
	w.note(sawTwoAtOnce, len(out) == 1 && rolled.twoAtOnce)
	if len(out) > 1 || len(out) == 1 && !rolled.twoAtOnce {
		return fmt.Sprintf("these hosts are still drained: %v", out)
	}
	return ""
}

func undrainOnlyHealthy(w *week, _ *request, c *change) string {
	if c.kind == undrain && w.wire.stateAt(c.machine, c.at).sick {
		return "it is unhealthy, and must stay drained"
	}
	return ""
}

// scheduleUndrainsItsOwn holds that a schedule puts no host back into service that another command has left drained.
func scheduleUndrainsItsOwn(w *week, r *request, c *change) string {
	if c.kind != undrain || !r.job.nightly || !w.wire.stateAt(c.machine, w.beganAt(c)).drained {
		return ""
	}
	for _, earlier := range slices.Backward(w.changes) {
		other := w.requests[earlier.run]
		if other == nil || other == r || earlier.machine != c.machine {
			continue
		}
		if other.job.command.text == r.job.command.text {
			return ""
		}
		return fmt.Sprintf("it is a schedule, and %s has left the host drained", other)
	}
	return ""
}
