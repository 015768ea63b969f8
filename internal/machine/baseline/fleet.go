package baseline

import (
	"time"
)

// This file has what a roll needs to know about the hosts whose turn it isn't.

// Steady returns the services and containers that run, are meant to run all the time, and don't keep restarting.
// A roll, which changes hosts one after another, notes these for all its hosts when it starts, to see later whether any of them broke.
func (obs Observation) Steady(rules Rules) (names []string) {
	for _, u := range obs.units {
		mayBeAJob := u.isContainer() && u.age < rules.Maturity()
		isSteady := obs.isLasting(*u) && !mayBeAJob && !u.isRestless(rules)
		if isSteady && !obs.isIgnored(*u, rules.Ignore) {
			names = append(names, u.Name)
		}
	}
	return names
}

// isIgnored reports whether the config ignores a unit, or the whole part to which it belongs.
func (obs Observation) isIgnored(u Unit, ignore Patterns) bool {
	return ignore.hasUnit(u) || ignore.hasPart(obs.partOf(u))
}

// FailedAmong returns the services that have failed, among those that a roll noted as running on the host when it started.
// A service that was stopped, or ended cleanly, doesn't count.
func (obs Observation) FailedAmong(noted []string) (failed []string) {
	for _, name := range noted {
		if obs.Unit(name).hasFailed() {
			failed = append(failed, name)
		}
	}
	return failed
}

// CrashingAmong returns the services that keep restarting, among those that a roll noted as running on the host when it started.
func (obs Observation) CrashingAmong(noted []string, rules Rules) (crashing []string) {
	for _, name := range noted {
		u := obs.Unit(name)
		justRestarted := u.runs() && u.hasRestarted() && u.age < rules.Maturity()
		if u.awaitsRestart() || justRestarted {
			crashing = append(crashing, name)
		}
	}
	return crashing
}

// Runs reports whether a service is active, and for how long it has been.
func (obs Observation) Runs(service string) (age time.Duration, runs bool) {
	u := obs.Unit(service)
	return u.age, u.IsActive()
}
