package baseline

import (
	"slices"
	"strconv"
	"strings"
)

// This file has what a look says about a host between rolls.

// Services has the names of a host's services and containers, by their states.
type Services struct {
	// Running has only the lasting ones. A container, and a service that has restarted by itself, have to have run for a while,
	// unless their exits are clean.
	Running  []string
	Starting []string
	Failed   []string

	// Restarts says how often systemd or Docker has restarted each by itself.
	Restarts map[string]int
	// Exits says how those with several restarts have ended, where the host knows.
	Exits map[string]Exits
	// HasContainers is true if Docker has listed its containers. DockerIsBusy is true if it hasn't, and isn't off either.
	HasContainers, DockerIsBusy bool

	// HasSites is true if the look has searched for sites. Sites has their answers, and WebPorts says which of their ports listen.
	HasSites bool
	Sites    Sites
	WebPorts []int

	// Boot is the host's boot ID, and Listening has those of Running that have a port. Only a glance has the ID.
	Boot      string
	Listening []string
	// Gone has the services among a glance's subjects that nobody could or should start any more.
	Gone []string
}

// Excusing returns the services with the failures of some sites made unknown, because alsbot's own work may explain them.
func (s Services) Excusing(isExcused func(Site) bool) Services {
	s.Sites = slices.Clone(s.Sites)
	for i, site := range s.Sites {
		if site.Fails() && isExcused(site) {
			s.Sites[i].Status = Unasked
		}
	}
	return s
}

// Services returns the states of the host's services.
func (l Observation) Services() Services {
	s := Services{HasContainers: l.hasDocker, DockerIsBusy: !l.hasDocker && (l.docker().IsActive() || l.docker().isStarting())}
	s.HasSites = l.hasSites
	s.Sites = l.sites
	s.Boot = l.boot
	s.WebPorts = slices.DeleteFunc([]int{80, 443}, func(port int) bool {
		return !slices.ContainsFunc(l.listeners, func(on listener) bool { return on.Number == port })
	})

	for _, u := range l.units {
		name := strings.Clone(u.Name) // The name must not keep the whole answer in memory.
		isYoung := u.runs() && (u.isContainer() && u.age < usualMaturity || u.hasRestarted() && u.age < usualRecovery)
		switch {
		case l.boot != "" && u.isGone():
			s.Gone = append(s.Gone, name)
		case l.isLasting(*u) && (!isYoung || u.exits == Clean):
			s.Running = append(s.Running, name)
			if l.partOf(*u) == PartServices && slices.ContainsFunc(l.listeners, func(on listener) bool { return on.unit == name }) {
				s.Listening = append(s.Listening, name)
			}
		case u.hasFailed():
			s.Failed = append(s.Failed, name)
		case isYoung, u.isStarting(), u.awaitsRestart():
			s.Starting = append(s.Starting, name)
		}

		if count, _ := strconv.Atoi(u.properties["NRestarts"]); count > 0 { // A unit without restarts lacks the property.
			if s.Restarts == nil {
				s.Restarts = map[string]int{}
				s.Exits = map[string]Exits{}
			}
			s.Restarts[name] = count
			s.Exits[name] = u.exits
		}
	}

	return s
}

// isGone reports whether a service was removed. The unit of a cluster of PostgreSQL outlives its data, but no boot starts it once the
// cluster was upgraded or dropped.
func (u Unit) isGone() bool {
	isRetiredCluster := strings.HasPrefix(u.Name, "postgresql@") && !u.Boots
	isRetired := isRetiredCluster || !u.Exists()

	return isRetired && u.isService() && u.IsStopped()
}

// Starts returns a text that changes with each new start of some services. allRun is false if one of them is down, or if
// a site that the look has asked doesn't work.
func (l Observation) Starts(services []string) (starts string, allRun bool) {
	for _, name := range services {
		u := l.Unit(name)
		isUnknown := !l.HasUnits() || IsContainer(name) && !l.hasDocker
		if isUnknown || u.Exists() && !u.IsActive() && !l.isIdle(u) || u.container.Health == unhealthy {
			return "", false
		}
		starts += u.invocation() + " "
	}
	return starts, !slices.Contains(l.Gaps, NoSites) && !slices.ContainsFunc(l.sites, func(s Site) bool { return !s.Works() && s.Status != Away })
}
