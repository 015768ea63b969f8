package machine

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
)

// maxLasting is how many lasting services are remembered of a host. The instances of a template may come and go for ever.
const maxLasting = 500

// ServiceReading is what alsbot knows of a host's services, containers and sites between rolls. It changes only if they do, so it
// has no time of reading.
type ServiceReading struct {
	// Lasting has the lasting services that alsbot has seen running.
	Lasting []string `json:"lasting,omitempty"`
	// Failed has those of them that have failed, and Since is when alsbot first saw one so.
	Failed []string  `json:"failed,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	// Restarts says how often systemd or Docker had restarted each of them when it last ran steadily. It is complete only if
	// CountsServices, because release 1.3.0 didn't count. Looping has those of Failed that keep restarting.
	Restarts       map[string]int `json:"restarts,omitempty"`
	CountsServices bool           `json:"counts_services,omitempty"`
	Looping        []string       `json:"looping,omitempty"`
	// Restless says since when some services are known to restart by themselves and to go on, as a worker may after each job.
	// Their restarts are no failure, unless the host says that they have crashed.
	Restless map[string]time.Time `json:"restless,omitempty"`
	// Periodic has the services that have exited cleanly, or whose loop has ended without a roll. If the host doesn't say how they
	// exit, their next loop counts as a worker's busy period.
	Periodic []string `json:"periodic,omitempty"`
	// Faults has the last time in which each service had failed, or was restarting by itself.
	Faults map[string]Fault `json:"faults,omitempty"`
	// Sites has the requests that alsbot has seen working, each with its last answer.
	Sites baseline.Sites `json:"sites,omitempty"`
	// Boots is about the services that a reboot may lose.
	Boots Boots `json:"boots,omitzero"`
}

// loopingRestarts is how many restarts make a loop, if no reading in between has seen the service run steadily.
const loopingRestarts = 2

// longestBusyPeriod is how long a periodic service may restart without a rest.
const longestBusyPeriod = 24 * time.Hour

// uncounted stands in Restarts for a service whose restarts so far don't count. It is more than any real count.
const uncounted = 1 << 30

// After returns the reading after a look at all services, which began at a time.
func (r ServiceReading) After(seen baseline.Services, at time.Time) ServiceReading {
	sites := r.sitesAfter(seen)
	seen = withSites(seen, sites)
	next := ServiceReading{Lasting: r.Lasting, CountsServices: true, Faults: r.Faults, Sites: sites}.withRunning(seen.Running)
	next.Lasting = slices.DeleteFunc(next.Lasting, func(name string) bool { return baseline.IsSite(name) && len(sites.Named(name)) == 0 })
	next.Restless = r.restlessAfter(seen, at)
	next.Boots = r.Boots.after(seen)
	if seen.HasContainers {
		next.seeContainers(seen)
	}

	troubled := map[string]trouble{}
	for _, name := range next.Lasting {
		isWorker := seen.Exits[name] == baseline.Clean
		isStarting := slices.Contains(seen.Starting, name) && !isWorker
		isUnknown := seen.DockerIsBusy && baseline.IsContainer(name)
		staysFailed := slices.Contains(r.Failed, name) && (isStarting || isUnknown)
		restlessSince, isRestless := next.Restless[name]
		mayBeBusy := seen.Exits[name] != baseline.Crashed && (isRestless || r.isInBusyPeriod(name, at))
		if r.isPeriodic(name, seen) {
			next.Periodic = append(next.Periodic, name)
		}

		loops := isStarting && r.hasRestartedOften(name, seen)
		switch {
		case slices.Contains(seen.Failed, name), staysFailed, loops && !mayBeBusy:
			next.Failed = append(next.Failed, name)
			next.Since = cmp.Or(r.Since, at)
			troubled[name] = trouble{first: at}
			if slices.Contains(r.Failed, name) { // Release 1.3.0 has kept no faults.
				troubled[name] = trouble{first: r.Since}
			}
		case loops, !isWorker && seen.Restarts[name] >= max(loopingRestarts, r.Restarts[name]+1):
			troubled[name] = trouble{first: cmp.Or(restlessSince, r.firstSeen(at)), isOver: !loops}
		}

		if loops && !mayBeBusy || isUnknown && slices.Contains(r.Looping, name) {
			next.Looping = append(next.Looping, name)
		}

		count := seen.Restarts[name]
		if baseline.IsContainer(name) && !seen.HasContainers {
			count = r.Restarts[name]
		} else if isStarting {
			count = min(count, r.Restarts[name])
		}

		if count > 0 {
			next.Restarts = with(next.Restarts, name, count)
		}
	}

	next.Faults = next.faultsAfter(troubled, at)
	return next
}

// isPeriodic reports whether a service belongs to Periodic after a look.
func (r ServiceReading) isPeriodic(name string, seen baseline.Services) bool {
	if exits := seen.Exits[name]; exits != "" {
		return exits == baseline.Clean
	}
	// A turn that has ended a loop has removed the service from Failed.
	hasComeToRest := slices.Contains(r.Looping, name) && slices.Contains(r.Failed, name) && slices.Contains(seen.Running, name)
	return hasComeToRest || slices.Contains(r.Periodic, name)
}

func (r ServiceReading) isInBusyPeriod(name string, at time.Time) bool {
	fault := r.Faults[name]
	return slices.Contains(r.Periodic, name) && (!fault.Lasts() || at.Sub(fault.From) < longestBusyPeriod)
}

// with sets a key of a map that may be nil. A reading has no empty maps, so that it equals its stored form.
func with[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}

// firstSeen returns from when restarts count that a reading at a time has found.
func (r ServiceReading) firstSeen(at time.Time) time.Time {
	if !r.CountsServices {
		return LongAgo
	}
	return at
}

func (r ServiceReading) hasRestartedOften(name string, seen baseline.Services) bool {
	return seen.Restarts[name] >= r.Restarts[name]+loopingRestarts
}

// restlessAfter adds the services that have restarted several times before alsbot knew them, or without being caught in a loop.
func (r ServiceReading) restlessAfter(seen baseline.Services, at time.Time) map[string]time.Time {
	restless := maps.Clone(r.Restless)
	for _, name := range slices.Sorted(maps.Keys(seen.Restarts)) {
		_, isKnown := restless[name]
		if isKnown || baseline.IsContainer(name) || !r.hasRestartedOften(name, seen) || len(restless) >= maxLasting {
			continue
		}
		isNew := !r.CountsServices || !slices.Contains(r.Lasting, name)
		if isNew || slices.Contains(seen.Running, name) && !slices.Contains(r.Failed, name) {
			restless = with(restless, name, r.firstSeen(at))
		}
	}

	return restless
}

// seeContainers forgets the containers that were stopped or removed. It adds those that Docker restarts, because one in a loop may
// never be seen running.
func (r *ServiceReading) seeContainers(seen baseline.Services) {
	present := slices.Concat(seen.Running, seen.Starting, seen.Failed)
	r.Lasting = slices.DeleteFunc(r.Lasting, func(name string) bool { return baseline.IsContainer(name) && !slices.Contains(present, name) })
	for _, name := range seen.Starting {
		if baseline.IsContainer(name) && seen.Restarts[name] > 0 && !slices.Contains(r.Lasting, name) && len(r.Lasting) < maxLasting {
			r.Lasting = append(r.Lasting, name)
		}
	}
}

// AfterTurn returns the reading after the host has passed a turn with some services. A container that has ended in that turn is
// forgotten, so that a reboot doesn't make it look as if it had died.
func (r ServiceReading) AfterTurn(running []string, at time.Time) ServiceReading {
	next := r.withRunning(running)
	next.Sites = r.sitesAfterTurn(running)
	next.Boots = Boots{Missing: without(r.Boots.Missing, running)}
	next.Lasting = slices.DeleteFunc(next.Lasting, func(name string) bool {
		return baseline.IsContainer(name) && !slices.Contains(running, name) && !slices.Contains(next.Failed, name)
	})

	// After a boot, a service may restart several times until its database answers. So the count begins with the next reading.
	next.Restarts = nil
	for _, name := range running[:min(len(running), maxLasting)] {
		next.Restarts = with(next.Restarts, name, uncounted)
	}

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

// withRunning returns the reading after some lasting services were seen running.
func (r ServiceReading) withRunning(running []string) ServiceReading {
	next := r
	next.Lasting = slices.Clone(r.Lasting)
	next.Failed, next.Since = nil, time.Time{}
	for _, name := range running[:min(len(running), maxLasting)] {
		if !slices.Contains(next.Lasting, name) {
			next.Lasting = append(next.Lasting, name)
		}
	}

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

// Item returns the open item about the failed services that no pattern exempts.
func (r ServiceReading) Item(ignore baseline.Patterns) (item Item, open bool) {
	item = Item{Kind: FailedService, Since: r.Since, Looping: true}
	for _, name := range r.Failed {
		if !r.Ignores(name, ignore) {
			item.Looping = item.Looping && (slices.Contains(r.Looping, name) || baseline.IsSite(name))
			item.Subjects = append(item.Subjects, baseline.Short(name))
		}
	}

	// The services come first, because they may explain the sites.
	services := slices.DeleteFunc(slices.Clone(item.Subjects), baseline.IsSite)
	item.Subjects = append(services, r.Sites.Named(item.Subjects...).Names()...)
	item.Looping = item.Looping && len(services) > 0
	item.Status = r.statusOf(item.Subjects)
	return item, len(item.Subjects) > 0
}
