package baseline

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/text/printed"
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
func (l Look) Services() Services {
	s := Services{HasContainers: l.hasDocker, DockerIsBusy: !l.hasDocker && (l.docker().IsActive() || l.docker().isStarting())}
	s.HasSites, s.Sites = l.hasSites, l.sites
	s.WebPorts = slices.DeleteFunc([]int{80, 443}, func(port int) bool {
		return !slices.ContainsFunc(l.listeners, func(on listener) bool { return on.Number == port })
	})
	for _, u := range l.units {
		name := strings.Clone(u.Name) // The name must not keep the whole answer in memory.
		isYoung := u.runs() && (u.isContainer() && u.age < usualMaturity || u.hasRestarted() && u.age < usualRecovery)
		switch {
		case l.isLasting(*u) && (!isYoung || u.exits == Clean):
			s.Running = append(s.Running, name)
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

// Disk is a filesystem, with how much of it is used.
type Disk struct {
	Point   string
	Percent int
}

// nearlyFull is the percentage from which a filesystem is named.
const nearlyFull = 95

// diskLine matches a line of `df -P`. Its groups are the percentage and the mount point.
var diskLine = regexp.MustCompile(` (\d{1,3})% +(/.*)$`)

// fullDisks reads the output of df. The mounts of containers and snaps only repeat another filesystem, or are always full.
func fullDisks(lines []string) (full []Disk) {
	for _, line := range lines {
		m := diskLine.FindStringSubmatch(line)
		if m == nil || (m[2] != "/tmp" && passingMounts.hasPath(m[2])) {
			continue
		}
		if percent, _ := strconv.Atoi(m[1]); percent >= nearlyFull { // The pattern has matched a few digits.
			full = append(full, Disk{Point: printed.Printable(m[2], 80), Percent: percent})
		}
	}
	return full
}

// Starts returns a text that changes with each new start of some services. allRun is false if one of them is down, or if
// a site that the look has asked doesn't work.
func (l Look) Starts(services []string) (starts string, allRun bool) {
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
