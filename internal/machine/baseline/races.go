package baseline

import (
	"slices"
	"time"
)

// This file has the one restart that a service or a container gets if it may have started before an address or a mount was there.

// addressLimit is how long a Watch waits for an address, unless its Patience is longer.
const addressLimit = 3 * time.Minute

// bindGrace is how long a service gets to listen on an address by itself.
const bindGrace = 5 * time.Second

// raceWatch is what a Watch remembers for those restarts.
type raceWatch struct {
	// late has the addresses that the host lacked in some look.
	late []Address
	// unboundSince says since when each service hasn't listened on an address that the host has.
	unboundSince map[string]time.Time
}

// awaitsAddress reports whether the host lacks an address that may still come.
func (w *Watch) awaitsAddress(now time.Time) bool {
	isGone := func(loss Loss) bool { return loss.Kind == AddressGone }
	return slices.ContainsFunc(w.Check.Lost, isGone) && now.Sub(w.began) < addressLimit-w.Patience
}

// isTooEarlyFor reports whether a start of a service would be wasted, because an address or a filesystem is still missing.
// A service doesn't wait for a mount that no boot makes, because that may be its own work.
func (w *Watch) isTooEarlyFor(s Service, l Observation) bool {
	absent, _ := l.checkAddresses(s, w.Ignore)
	lacksMount := slices.ContainsFunc(w.Check.Lost, func(loss Loss) bool {
		waitsForIt := IsContainer(s.Name) || slices.Contains(w.Baseline.Mounts, Mount{Point: loss.Name})
		return loss.Part == PartMounts && waitsForIt
	})

	return len(absent) > 0 || lacksMount
}

// retry returns the losses whose services and containers get their restart now, and notes them in the check.
func (w *Watch) retry(l Observation, now time.Time, isLastChance bool) (due []Loss) {
	for _, s := range w.Baseline.Without(w.Settled).watched(l, w.Ignore) {
		loss, hasLost := w.lostRace(s, l, now, isLastChance)
		hadItsRestart := slices.Contains(NamesOf(w.Check.Retried), s.Name) || s.Requested
		if hasLost && w.MayRestart && !hadItsRestart && !w.isTooEarlyFor(s, l) && l.maySafelyRestart(s.Name, w.NeverStart) {
			due = append(due, loss)
			delete(w.invocations, s.Name)
		}
	}

	w.Check.Retried = slices.Concat(w.Check.Retried, due)

	return due
}

// lostRace returns the loss that a restart of a service may end.
func (w *Watch) lostRace(s Service, l Observation, now time.Time, isLastChance bool) (loss Loss, hasLost bool) {
	u := l.Unit(s.Name)
	unbound, since := w.followAddresses(s, l, now)

	// Docker doesn't try again if it couldn't start a container.
	if u.hasFailed() && u.container.Error != "" && u.container.startsWithDocker() {
		return s.loss(Failed), true
	}
	if stale, isStale := w.lossOf(s.Name, StaleMount); isStale {
		return stale, true
	}

	if !u.runs() || !s.hasNewProcessIn(u) {
		return Loss{}, false
	}

	// A service that hasn't opened the port anywhere may just be slow, unless the address is known to have come late.
	isGraceOver := isLastChance || now.Sub(since) >= bindGrace
	for _, a := range unbound {
		hasMissed := !l.lacksPort(Port{Number: a.port().Number}) || slices.Contains(w.races.late, a)
		if hasMissed && isGraceOver {
			return a.closedLoss(s), true
		}
	}

	// A boot has other races too. A database may be in its recovery, which a restart would begin again.
	if isLastChance && w.HasRebooted && !keepsData.HasUnit(s.Name, Plain(s.Name)) {
		return w.lossOf(s.Name, Unhealthy, PortClosed, SocketGone)
	}

	return Loss{}, false
}

// followAddresses returns the addresses that the host has and on which a service doesn't listen, and since when there are some.
func (w *Watch) followAddresses(s Service, l Observation, now time.Time) (unbound []Address, since time.Time) {
	absent, unbound := l.checkAddresses(s, w.Ignore)
	w.races.late = union(w.races.late, absent)

	if len(unbound) == 0 || !l.Unit(s.Name).runs() {
		delete(w.races.unboundSince, s.Name)
	} else if w.races.unboundSince[s.Name].IsZero() {
		w.races.unboundSince[s.Name] = now
	}

	return unbound, w.races.unboundSince[s.Name]
}

// lossOf returns a service's present loss of one of some kinds.
func (w *Watch) lossOf(service string, kinds ...LossKind) (found Loss, exists bool) {
	for _, loss := range w.Check.Lost {
		if loss.Name == service && slices.Contains(kinds, loss.Kind) {
			return loss, true
		}
	}

	return Loss{}, false
}

// maySafelyRestart reports whether alsbot may restart a container, or a service with all that systemd restarts with it.
func (l Observation) maySafelyRestart(name string, never Patterns) bool {
	if IsContainer(name) {
		return !never.HasUnit(name, Plain(name)) && !(Patterns{"alsbot*"}).match(name)
	}

	return !slices.ContainsFunc(l.RestartsWith(name), func(u Unit) bool {
		isAlsbot := u.Program == "alsbot" || Short(u.Name) == "alsbot"
		return isAlsbot || u.IsUnsafe() || u.IsJob() || never.HasUnit(u.Names()...)
	})
}

// MayLoseRaces returns the services and containers that depend on an address or a bind mount, and that alsbot would restart for it.
func (l Observation) MayLoseRaces(rules Rules, never Patterns) (names []string) {
	for _, s := range Take(l, rules).watched(l, rules.Ignore) {
		hasAddress := slices.ContainsFunc(s.Addresses, func(a Address) bool { return a.port().Public })
		mayLose := hasAddress || len(s.BindMounts) > 0
		if mayLose && l.maySafelyRestart(s.Name, never) {
			names = append(names, s.Name)
		}
	}

	return names
}

// NamesOf returns what some losses are about.
func NamesOf(losses []Loss) (names []string) {
	for _, loss := range losses {
		names = union(names, []string{loss.Name})
	}

	return names
}
