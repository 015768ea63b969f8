package baseline

import (
	"slices"
	"time"
)

// This file has what a roll needs to know about the hosts whose turn it isn't.

// Steady returns the lasting services and containers that don't keep restarting. A roll notes those of all its hosts when it starts.
func (l Observation) Steady(rules Rules) (names []string) {
	for _, u := range l.units {
		mayBeAJob := u.isContainer() && u.age < rules.Maturity()
		if l.isLasting(*u) && !mayBeAJob && !u.isRestless(rules) && !rules.Ignore.hasUnit(*u) && !rules.Ignore.hasPart(l.partOf(*u)) {
			names = append(names, u.Name)
		}
	}
	return names
}

// FailedAmong returns those of some noted services that have failed. One that was stopped, or has ended well, doesn't count.
func (l Observation) FailedAmong(noted []string) []string {
	return slices.DeleteFunc(slices.Clone(noted), func(name string) bool { return !l.Unit(name).hasFailed() })
}

// CrashingAmong returns those of some noted services that keep restarting.
func (l Observation) CrashingAmong(noted []string, rules Rules) []string {
	return slices.DeleteFunc(slices.Clone(noted), func(name string) bool {
		u := l.Unit(name)
		return !u.awaitsRestart() && (!u.runs() || !u.hasRestarted() || u.age >= rules.Maturity())
	})
}

// Runs reports whether a service is active, and for how long it has been.
func (l Observation) Runs(service string) (age time.Duration, runs bool) {
	u := l.Unit(service)
	return u.age, u.IsActive()
}
