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

// raceWatch is what a Watch remembers to find the services that started before their address was there.
type raceWatch struct {
	// late contains the addresses that the host lacked in some observation.
	late []Address
	// unboundSince says since when each service hasn't listened on an address that the host has.
	unboundSince map[string]time.Time
}

// awaitsAddress reports whether the host lacks an address that may still come.
func (w *Watch) awaitsAddress(now time.Time) bool {
	return hasKind(w.Check.Lost, AddressGone) && now.Sub(w.began) < addressLimit-w.Patience
}

// isTooEarlyFor reports whether a start of a service would be wasted, because the host still lacks its IP address or a filesystem.
// A container waits for any missing mount. A service doesn't wait for a mount that no boot makes, because it may make that mount itself.
func (w *Watch) isTooEarlyFor(s Service, obs Observation) bool {
	absent, _ := obs.checkAddresses(s, w.Ignore)
	lacksMount := slices.ContainsFunc(w.Check.Lost, func(loss Loss) bool {
		isMountedAtBoot := slices.Contains(w.Baseline.Mounts, Mount{Point: loss.Name, ByHand: false})
		mustWait := IsContainer(s.Name) || isMountedAtBoot
		return loss.Part == PartMounts && mustWait
	})

	return len(absent) > 0 || lacksMount
}

// retry picks the services and containers to restart now, because they seem to have started before an address or a mount was there.
// Each gets only one such restart. retry returns the losses that the restarts should repair, and notes them in Check.Retried.
// isLastChance is true if the host would fail otherwise.
func (w *Watch) retry(obs Observation, now time.Time, isLastChance bool) (due []Loss) {
	// Settled contains the services that needn't be back, such as those that another host took over.
	for _, s := range w.Baseline.Without(w.Settled).watched(obs, w.Ignore) {
		// lostRace also records the state of the addresses, so it runs for every service.
		loss, hasLost := w.lostRace(s, obs, now, isLastChance)
		hadItsRestart := slices.Contains(NamesOf(w.Check.Retried), s.Name) || s.Requested
		if !hasLost || !w.MayRestart || hadItsRestart {
			continue
		}
		if w.isTooEarlyFor(s, obs) || !obs.maySafelyRestart(s.Name, w.NeverStart) {
			continue
		}

		due = append(due, loss)
		// The earlier starts are forgotten, so that this restart doesn't look like a crash loop.
		delete(w.invocations, s.Name)
	}

	w.Check.Retried = slices.Concat(w.Check.Retried, due)

	return due
}

// lostRace reports whether a service seems to have started before something that it needs, such as an address or a mount.
// If so, it returns the loss that a restart may repair. isLastChance is true if the host would fail without a restart.
func (w *Watch) lostRace(s Service, obs Observation, now time.Time, isLastChance bool) (loss Loss, hasLost bool) {
	u := obs.Unit(s.Name)
	unbound, since := w.followAddresses(s, obs, now)

	// Docker doesn't try again if it couldn't start a container.
	dockerCouldNotStart := u.hasFailed() && u.container.Error != ""
	if dockerCouldNotStart && u.container.startsWithDocker() {
		return s.loss(Failed), true
	}
	if stale, isStale := w.lossOf(s.Name, StaleMount); isStale {
		return stale, true
	}

	// Only a service that started anew since the baseline can have lost a race.
	if !u.runs() || !s.hasNewProcessIn(u) {
		return Loss{}, false
	}

	// A service that hasn't opened the port anywhere may just be slow, unless the address is known to have come late.
	isGraceOver := isLastChance || now.Sub(since) >= bindGrace
	for _, address := range unbound {
		listensElsewhere := !obs.lacksPort(Port{Number: address.port().Number})
		missedAddress := listensElsewhere || slices.Contains(w.races.late, address)
		if missedAddress && isGraceOver {
			return address.closedLoss(s), true
		}
	}

	// A boot has other races too. A database is left alone, because it may be in its recovery, which a restart would begin again.
	isDatabase := dataServices.HasUnit(s.Name, Plain(s.Name))
	if isLastChance && w.HasRebooted && !isDatabase {
		return w.lossOf(s.Name, Unhealthy, PortClosed, SocketGone)
	}

	return Loss{}, false
}

// followAddresses tracks whether a service listens on the IP addresses on which it listened before a change.
// It remembers the addresses that the host lacks, because the service may miss them when they come up late.
// unbound contains those that the host has, and on which nothing listens. since is when the running service first had one, or zero.
func (w *Watch) followAddresses(s Service, obs Observation, now time.Time) (unbound []Address, since time.Time) {
	absent, unbound := obs.checkAddresses(s, w.Ignore)
	w.races.late = union(w.races.late, absent)

	if len(unbound) == 0 || !obs.Unit(s.Name).runs() {
		delete(w.races.unboundSince, s.Name)
	} else if w.races.unboundSince[s.Name].IsZero() {
		w.races.unboundSince[s.Name] = now
	}

	return unbound, w.races.unboundSince[s.Name]
}

// lossOf returns the first present loss of a service that has one of the kinds.
func (w *Watch) lossOf(service string, kinds ...LossKind) (loss Loss, exists bool) {
	for _, lost := range w.Check.Lost {
		if lost.Name == service && slices.Contains(kinds, lost.Kind) {
			return lost, true
		}
	}

	return Loss{}, false
}

// maySafelyRestart reports whether alsbot may restart a container, or a service with all that systemd restarts with it.
// never lists what must not be restarted on this host. alsbot also never restarts itself, a job, or an unsafe unit.
func (obs Observation) maySafelyRestart(name string, never Patterns) bool {
	if IsContainer(name) {
		isAlsbot := Patterns{"alsbot*"}.match(name)
		return !isAlsbot && !never.HasUnit(name, Plain(name))
	}

	for _, u := range obs.RestartsWith(name) {
		isAlsbot := u.Program == "alsbot" || Short(u.Name) == "alsbot"
		isHarmful := isAlsbot || u.IsUnsafe() || u.IsJob()
		if isHarmful || never.HasUnit(u.Names()...) {
			return false
		}
	}
	return true
}

// MayLoseRaces returns the services and containers that could start too early, before their public IP address or bind mount is there.
// It returns only those that alsbot would then restart. never lists what must not be restarted on this host.
func (obs Observation) MayLoseRaces(rules Rules, never Patterns) (names []string) {
	for _, s := range Take(obs, rules).watched(obs, rules.Ignore) {
		hasAddress := slices.ContainsFunc(s.Addresses, func(a Address) bool { return a.port().Public })
		mayLose := hasAddress || len(s.BindMounts) > 0
		if mayLose && obs.maySafelyRestart(s.Name, never) {
			names = append(names, s.Name)
		}
	}

	return names
}

// NamesOf returns the name of each loss, without duplicates.
func NamesOf(losses []Loss) (names []string) {
	for _, loss := range losses {
		names = union(names, []string{loss.Name})
	}

	return names
}
