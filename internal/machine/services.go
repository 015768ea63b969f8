package machine

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
)

// maxLasting is how many lasting services are remembered of a host. The instances of a template may come and go forever.
const maxLasting = 500

// ServiceReading is what alsbot knows of a host's services, containers and sites between rolls. It changes only if they do, so it
// has no time of reading.
type ServiceReading struct {
	// Lasting contains the lasting services that alsbot saw running.
	Lasting []string `json:"lasting,omitempty"`
	// Failed contains those of them that failed, and Since is when alsbot first saw one of these failures.
	Failed []string  `json:"failed,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	// Restarts says how often systemd or Docker had restarted each service when it last ran steadily. It is complete only if
	// CountsServices is true, because release 1.3.0 didn't count. Looping contains those of Failed that keep restarting.
	Restarts       map[string]int `json:"restarts,omitempty"`
	CountsServices bool           `json:"counts_services,omitempty"`
	Looping        []string       `json:"looping,omitempty"`
	// Restless says since when some services are known to restart by themselves and keep working, as a worker may after each job.
	// Their restarts are no failure, unless the host says that they crashed.
	Restless map[string]time.Time `json:"restless,omitempty"`
	// Periodic contains the services that exited cleanly, or whose loop of restarts ended without a roll. If the host doesn't say how they
	// exit, their next loop counts as a worker's busy period.
	Periodic []string `json:"periodic,omitempty"`
	// Faults contains the last period in which each service had failed, or was restarting by itself.
	Faults map[string]Fault `json:"faults,omitempty"`
	// Sites contains the requests that alsbot saw working, each with its last answer.
	Sites baseline.Sites `json:"sites,omitempty"`
	// Boots is about the services that a reboot may lose.
	Boots Boots `json:"boots,omitzero"`
}

// loopingRestarts is how many restarts make a loop, if no reading in between saw the service run steadily.
const loopingRestarts = 2

// longestBusyPeriod is how long a periodic service may restart without a rest.
const longestBusyPeriod = 24 * time.Hour

// uncounted stands in Restarts for a service whose restarts so far don't count. It is more than any real count.
const uncounted = 1 << 30

// After returns what alsbot knows of a host's services after a new check (seen), which began at the time at. It decides which services
// failed or are in a restart loop, and updates the history of their faults. Containers and websites count as services.
// Only the services in Lasting are judged, which alsbot once saw running for a while.
func (r ServiceReading) After(seen baseline.Services, at time.Time) ServiceReading {
	sites := r.sitesAfter(seen)
	seen = withSites(seen, sites)

	next := ServiceReading{Lasting: r.Lasting, CountsServices: true, Faults: r.Faults, Sites: sites}
	next = next.withRunning(seen.Running)
	isForgottenSite := func(name string) bool { return baseline.IsSite(name) && len(sites.Named(name)) == 0 }
	next.Lasting = slices.DeleteFunc(next.Lasting, isForgottenSite)
	next.Restless = r.restlessAfter(seen, at)
	next.Boots = r.Boots.after(seen)
	// Docker listed its containers.
	if seen.HasContainers {
		next.seeContainers(seen)
	}

	troubled := map[string]trouble{}
	for _, name := range next.Lasting {
		if r.isPeriodic(name, seen) {
			next.Periodic = append(next.Periodic, name)
		}
		if t, isTroubled := next.judgeService(r, name, seen, at); isTroubled {
			troubled[name] = t
		}
		if count := r.steadyRestarts(name, seen); count > 0 {
			next.Restarts = with(next.Restarts, name, count)
		}
	}

	next.Faults = next.faultsAfter(troubled, at)
	return next
}

// judgeService decides whether a service failed or is in a restart loop, and adds it to r.Failed and r.Looping accordingly. seen is the
// new check of the host, and before is what was known until then. If the service failed or restarted suspiciously often, judgeService
// returns true, with when that trouble began and whether it is over.
func (r *ServiceReading) judgeService(before ServiceReading, name string, seen baseline.Services, at time.Time) (trouble, bool) {
	isStarting := isStartingUp(name, seen)
	isUnknown := seen.DockerIsBusy && baseline.IsContainer(name)

	// A loop of restarts is no failure for a service that is known to restart while it works, unless the service crashes.
	restlessSince, isRestless := r.Restless[name]
	restartsWhileWorking := isRestless || before.isInBusyPeriod(name, at)
	mayBeBusy := restartsWhileWorking && seen.Exits[name] != baseline.Crashed
	loops := isStarting && before.hasRestartedOften(name, seen)
	isFailedLoop := loops && !mayBeBusy

	staysLooping := isUnknown && slices.Contains(before.Looping, name)
	if isFailedLoop || staysLooping {
		r.Looping = append(r.Looping, name)
	}

	wasFailed := slices.Contains(before.Failed, name)
	staysFailed := wasFailed && (isStarting || isUnknown)
	if slices.Contains(seen.Failed, name) || staysFailed || isFailedLoop {
		r.Failed = append(r.Failed, name)
		r.Since = cmp.Or(before.Since, at)
		if wasFailed { // Release 1.3.0 stored no faults, so only Since says when the failure began.
			return trouble{first: before.Since}, true
		}
		return trouble{first: at}, true
	}

	isWorker := seen.Exits[name] == baseline.Clean
	restartedAgain := !isWorker && seen.Restarts[name] >= max(loopingRestarts, before.Restarts[name]+1)
	// The service doesn't count as failed, but its restarts go into the history of its faults.
	if loops || restartedAgain {
		return trouble{first: cmp.Or(restlessSince, before.firstSeen(at)), isOver: !loops}, true
	}
	return trouble{}, false
}

// isStartingUp reports whether an observation shows a service as starting. A worker that exits cleanly after each job doesn't count.
func isStartingUp(name string, seen baseline.Services) bool {
	isWorker := seen.Exits[name] == baseline.Clean
	return slices.Contains(seen.Starting, name) && !isWorker
}

// steadyRestarts returns how often a service had restarted when it was last seen running, and not starting up. Later checks detect
// a restart loop by comparing with this count. r has the stored counts, and seen is the new check of the host.
func (r ServiceReading) steadyRestarts(name string, seen baseline.Services) int {
	switch {
	case baseline.IsContainer(name) && !seen.HasContainers: // Docker didn't list its containers.
		return r.Restarts[name]
	// The service may be in a loop, so the stored count must not rise.
	case isStartingUp(name, seen):
		return min(seen.Restarts[name], r.Restarts[name])
	}
	return seen.Restarts[name]
}

// isPeriodic reports whether a service restarts as part of its normal work, like a worker that exits after each job. If the new check
// (seen) says how the service exits, that decides. Otherwise it counts as periodic once a restart loop of it has ended.
func (r ServiceReading) isPeriodic(name string, seen baseline.Services) bool {
	if exits := seen.Exits[name]; exits != "" {
		return exits == baseline.Clean
	}

	// Only a loop that ended by itself counts. If a run of alsbot had ended it, the service would no longer be in Failed.
	wasInFailedLoop := slices.Contains(r.Looping, name) && slices.Contains(r.Failed, name)
	hasComeToRest := wasInFailedLoop && slices.Contains(seen.Running, name)
	return hasComeToRest || slices.Contains(r.Periodic, name)
}

// isInBusyPeriod reports whether a service's restarts at the time at can be those of a worker that exits after each job. The service
// must be known for that (Periodic), and must have been restarting for less than longestBusyPeriod.
func (r ServiceReading) isInBusyPeriod(name string, at time.Time) bool {
	fault := r.Faults[name]
	lastsTooLong := fault.Lasts() && at.Sub(fault.From) >= longestBusyPeriod
	return slices.Contains(r.Periodic, name) && !lastsTooLong
}

// with sets a key of a map that may be nil, and returns the map. A reading has no empty maps, so that it equals its stored form.
func with[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}

// firstSeen dates the restarts of a service that a check found at the time at. If the previous record r didn't count restarts, they may
// be very old.
func (r ServiceReading) firstSeen(at time.Time) time.Time {
	if !r.CountsServices {
		return LongAgo
	}
	return at
}

// hasRestartedOften reports whether a service restarted at least loopingRestarts times since it last ran steadily.
func (r ServiceReading) hasRestartedOften(name string, seen baseline.Services) bool {
	return seen.Restarts[name] >= r.Restarts[name]+loopingRestarts
}

// restlessAfter returns the services that restart by themselves and keep working, each with the time since which that is known.
// From the new check (seen), it adds those that restarted several times before alsbot knew them, or that restarted several times and
// still run. Containers never count.
func (r ServiceReading) restlessAfter(seen baseline.Services, at time.Time) map[string]time.Time {
	restless := maps.Clone(r.Restless)
	for _, name := range slices.Sorted(maps.Keys(seen.Restarts)) {
		if len(restless) >= maxLasting {
			break
		}
		if _, isKnown := restless[name]; isKnown {
			continue
		}
		if baseline.IsContainer(name) || !r.hasRestartedOften(name, seen) {
			continue
		}

		isNew := !r.CountsServices || !slices.Contains(r.Lasting, name)
		keepsRunning := slices.Contains(seen.Running, name) && !slices.Contains(r.Failed, name)
		if isNew || keepsRunning {
			restless = with(restless, name, r.firstSeen(at))
		}
	}

	return restless
}

// seeContainers updates Lasting, the list of what should keep running on a host, from Docker's containers in a new check. It removes
// those that were stopped or removed. It adds those that Docker restarts, because a container in a loop may never be seen running.
func (r *ServiceReading) seeContainers(seen baseline.Services) {
	present := slices.Concat(seen.Running, seen.Starting, seen.Failed)
	isGone := func(name string) bool { return baseline.IsContainer(name) && !slices.Contains(present, name) }
	r.Lasting = slices.DeleteFunc(r.Lasting, isGone)

	for _, name := range seen.Starting {
		isRestartingContainer := baseline.IsContainer(name) && seen.Restarts[name] > 0
		canAdd := !slices.Contains(r.Lasting, name) && len(r.Lasting) < maxLasting
		if isRestartingContainer && canAdd {
			r.Lasting = append(r.Lasting, name)
		}
	}
}

// AfterTurn returns what alsbot knows of a host's services after a run worked on the host, for example patched it, and the host passed
// its checks with the given services running. A container that ended during that work is forgotten, so that it doesn't count as failed
// after a reboot.
func (r ServiceReading) AfterTurn(running []string, at time.Time) ServiceReading {
	next := r.withRunning(running)
	next.Sites = r.sitesAfterTurn(running)
	next.Boots = Boots{Missing: without(r.Boots.Missing, running)}
	next.Lasting = slices.DeleteFunc(next.Lasting, func(name string) bool {
		hasEnded := !slices.Contains(running, name) && !slices.Contains(next.Failed, name)
		return baseline.IsContainer(name) && hasEnded
	})

	// After a boot, a service may restart several times until its database answers. So the count begins with the next reading.
	next.Restarts = nil
	for _, name := range running[:min(len(running), maxLasting)] {
		next.Restarts = with(next.Restarts, name, uncounted)
	}

	// A service that is known to restart by itself (restless) loses that mark if it had no restarts and no fault before the work.
	next.Restless = nil
	for name, since := range r.Restless {
		hadCalmedDown := slices.Contains(r.Lasting, name) && r.Restarts[name] == 0 && !r.Faults[name].Lasts()
		if !hadCalmedDown {
			next.Restless = with(next.Restless, name, since)
		}
	}

	troubled := map[string]trouble{}
	for _, name := range next.Failed {
		troubled[name] = trouble{first: next.Since}
	}

	next.Faults = next.faultsAfter(troubled, at)
	return next
}

// withRunning records that some services were seen running. They are added to Lasting, the services that should keep running, and
// removed from Failed. If Lasting gets too long, it keeps only the failed and the running services.
func (r ServiceReading) withRunning(running []string) ServiceReading {
	next := r
	next.Lasting = slices.Clone(r.Lasting)
	for _, name := range running[:min(len(running), maxLasting)] {
		if !slices.Contains(next.Lasting, name) {
			next.Lasting = append(next.Lasting, name)
		}
	}

	next.Failed = nil
	next.Since = time.Time{}
	for _, name := range r.Failed {
		if !slices.Contains(running, name) {
			next.Failed = append(next.Failed, name)
			next.Since = r.Since
		}
	}

	if len(next.Lasting) > maxLasting {
		next.Lasting = slices.Concat(next.Failed, running)
		next.Lasting = next.Lasting[:min(len(next.Lasting), maxLasting)]
	}

	return next
}

// Item returns the problem to report about a host's failed services and websites, without those that ignore matches. open is false if
// there are none. The item's Looping is true if all its failed services keep restarting.
func (r ServiceReading) Item(ignore baseline.Patterns) (item Item, open bool) {
	item = Item{Kind: FailedService, Since: r.Since, Looping: true}
	for _, name := range r.Failed {
		if r.Ignores(name, ignore) {
			continue
		}

		item.Subjects = append(item.Subjects, baseline.Short(name))
		if !baseline.IsSite(name) && !slices.Contains(r.Looping, name) {
			item.Looping = false
		}
	}

	// The services come first, because they may explain the sites.
	services := slices.DeleteFunc(slices.Clone(item.Subjects), baseline.IsSite)
	item.Subjects = append(services, r.Sites.Named(item.Subjects...).Names()...)

	item.Looping = item.Looping && len(services) > 0
	item.Status = r.statusOf(item.Subjects)
	return item, len(item.Subjects) > 0
}
