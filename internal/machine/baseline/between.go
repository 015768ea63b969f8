package baseline

import (
	"slices"
	"strconv"
	"strings"
)

// This file has what an observation says about a host between rolls.

// Services contains the names of a host's services and containers, by their states.
type Services struct {
	// Running contains only the lasting services. A container, and a service that restarted by itself, must have run for a while,
	// unless their exits are clean.
	Running  []string
	Starting []string
	Failed   []string

	// Restarts says how often systemd or Docker restarted each service on its own.
	Restarts map[string]int
	// Exits says how the services with several restarts ended, where the host knows.
	Exits map[string]Exits
	// HasContainers is true if Docker listed its containers. DockerIsBusy is true if Docker didn't, although it is active or starting.
	HasContainers, DockerIsBusy bool

	// HasSites is true if the host searched for sites. Sites contains their answers,
	// and WebPorts says which of the ports 80 and 443 listen.
	HasSites bool
	Sites    Sites
	WebPorts []int

	// Boot is the host's boot ID, which only GlanceCommand reads. Listening contains the services in Running that listen on a port.
	Boot      string
	Listening []string
	// Gone contains the services among the subjects of GlanceCommand that were removed, so that nobody should start them any more.
	Gone []string
}

// Excusing returns a copy in which each failing site for which isExcused is true has the status Unasked.
// Callers use it for failures that alsbot's own work may explain.
func (s Services) Excusing(isExcused func(Site) bool) Services {
	s.Sites = slices.Clone(s.Sites)
	for i, site := range s.Sites {
		if site.Fails() && isExcused(site) {
			s.Sites[i].Status = Unasked
		}
	}
	return s
}

// Services sorts the host's services and containers into running, starting, failed and removed ones, and counts their restarts.
func (obs Observation) Services() Services {
	docker := obs.docker()
	isDockerOn := docker.IsActive() || docker.isStarting()
	s := Services{
		HasContainers: obs.hasDocker,
		DockerIsBusy:  isDockerOn && !obs.hasDocker,
		HasSites:      obs.hasSites,
		Sites:         obs.sites,
		WebPorts:      obs.listeningWebPorts(),
		Boot:          obs.boot,
	}
	isGlance := obs.boot != "" // Only GlanceCommand reads the boot ID.

	for _, u := range obs.units {
		name := strings.Clone(u.Name) // The name must not keep the whole answer in memory.
		isYoung := u.isYoung()
		// A worker that exits cleanly after each job is often young, but isn't in a crash loop.
		isStable := !isYoung || u.exits == Clean

		switch {
		case isGlance && u.isGone():
			s.Gone = append(s.Gone, name)
		case obs.isLasting(*u) && isStable:
			s.Running = append(s.Running, name)
			if obs.partOf(*u) == PartServices && obs.hasListener(name) {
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

// listeningWebPorts returns those of the ports 80 and 443 on which something listens. The result is never nil.
func (obs Observation) listeningWebPorts() []int {
	ports := []int{}
	for _, port := range []int{80, 443} {
		if slices.ContainsFunc(obs.listeners, func(socket listener) bool { return socket.Number == port }) {
			ports = append(ports, port)
		}
	}
	return ports
}

// hasListener reports whether a unit listens on any TCP port.
func (obs Observation) hasListener(unit string) bool {
	return slices.ContainsFunc(obs.listeners, func(socket listener) bool { return socket.unit == unit })
}

// isYoung reports whether a unit runs, but started so recently that it may be a short job or in a crash loop.
func (u Unit) isYoung() bool {
	isNewContainer := u.isContainer() && u.age < usualMaturity
	justRestarted := u.hasRestarted() && u.age < usualRecovery
	return u.runs() && (isNewContainer || justRestarted)
}

// isGone reports whether a service was removed. The unit of a PostgreSQL cluster outlives its data, but no boot starts the unit once
// the cluster was upgraded or dropped.
func (u Unit) isGone() bool {
	isRetiredCluster := strings.HasPrefix(u.Name, "postgresql@") && !u.Boots
	isRetired := isRetiredCluster || !u.Exists()

	return isRetired && u.isService() && u.IsStopped()
}

// Starts returns the IDs of the services' present starts as one text. Two such texts differ if a service restarted in between.
// allRun is false if a service is down, unhealthy or unknown, or if a site in the observation doesn't work.
// A stopped service that will start on demand doesn't count as down.
func (obs Observation) Starts(services []string) (starts string, allRun bool) {
	for _, name := range services {
		u := obs.Unit(name)
		isUnlistedContainer := IsContainer(name) && !obs.hasDocker
		isUnknown := !obs.HasUnits() || isUnlistedContainer
		isDown := u.Exists() && !u.IsActive() && !obs.isIdle(u)
		if isUnknown || isDown || u.container.Health == unhealthy {
			return "", false
		}
		starts += u.invocation() + " "
	}

	sitesAreUnknown := slices.Contains(obs.Gaps, NoSites)
	// A site with the status Away got no request, because the host doesn't have its address at present.
	hasBrokenSite := slices.ContainsFunc(obs.sites, func(s Site) bool { return !s.Works() && s.Status != Away })
	return starts, !sitesAreUnknown && !hasBrokenSite
}
