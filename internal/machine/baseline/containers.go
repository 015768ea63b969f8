package baseline

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file has the part that is about Docker's containers. A container becomes a Unit with the suffix ".container", so that the
// rules for services hold for it too.

const containerSuffix = ".container"

// IsContainer reports whether a name is that of a container.
func IsContainer(name string) bool { return strings.HasSuffix(name, containerSuffix) }

// dockerUnits has the services in which Docker's daemon may run.
var dockerUnits = []string{"docker.service", "snap.docker.dockerd.service"}

// restartsDocker has the packages whose installation restarts the daemon. Debian's and Ubuntu's docker.io leaves it running.
var restartsDocker = []string{"docker-ce", "moby-engine"}

// container is what Docker says about a container. containers.sh has the source of each field.
type container struct {
	ID, Name, Status, Error, Health string
	Exit, Restarts                  int
	PID                             json.Number
	OOM, AutoRemove                 bool
	Started, Finished               time.Time
	Policy, Network                 string
	OneOff, Project                 string // These are labels of Compose.
	Labels                          []string
	Ports                           map[string][]struct{ HostPort string }

	// stoppedWithDocker is true if the container has no restart policy, and had ended before Docker last started.
	stoppedWithDocker bool
}

// The results of a health check.
const (
	healthy   = "healthy"
	unhealthy = "unhealthy"
	checking  = "starting"
)

var (
	containerName = regexp.MustCompile(`^/[A-Za-z0-9][A-Za-z0-9_.-]{0,200}$`)
	// managedLabels, managedNames and managedNetworks mark the containers that an orchestrator or a CI runner starts and removes.
	managedLabels = Patterns{"com.docker.swarm.task*", "io.kubernetes.pod.*", "com.hashicorp.nomad.*", "com.amazonaws.ecs.task-arn",
		"com.gitlab.gitlab-runner.*", "io.drone*", "wp_uuid", "com.buildkite.*", "com.nirima.jenkins.*", "org.testcontainers*"}
	managedNames    = Patterns{"/GITEA-ACTIONS-TASK-*", "/FORGEJO-ACTIONS-TASK-*"}
	managedNetworks = Patterns{"github_network_*"}
)

// shortID returns as much of the ID as Docker shows.
func (c container) shortID() string { return c.ID[:min(len(c.ID), 12)] }

func (c container) isManaged() bool {
	return slices.ContainsFunc(c.Labels, managedLabels.match) || managedNames.match(c.Name) || managedNetworks.match(c.Network) ||
		c.OneOff == "True"
}

// persists reports whether Docker starts the container again when it starts itself. The policy on-failure doesn't promise that.
func (c container) persists() bool { return c.Policy == "always" || c.Policy == "unless-stopped" }

// hasDied reports whether a container is down although nobody is known to have stopped it. One that persists stays down only if a
// person has stopped it, or if Docker can't start it.
func (c container) hasDied() bool {
	const interrupted, terminated = 130, 143
	endedWell := slices.Contains([]int{0, interrupted, terminated}, c.Exit) && !c.OOM && !c.stoppedWithDocker
	return c.Status == "dead" || c.Error != "" || c.Status == "exited" && !c.persists() && !endedWell
}

// docker returns the service of Docker's daemon.
func (l Observation) docker() Unit {
	if snap := l.Unit(dockerUnits[1]); snap.Exists() && !l.Unit(dockerUnits[0]).IsActive() {
		return snap
	}
	return l.Unit(dockerUnits[0])
}

// timedOut is the line with the exit status of a command that `timeout` has ended.
const timedOut = "status 124"

// readContainers reads Docker's answer. The section is missing if Docker is off, or wasn't asked.
func (l *Observation) readContainers(all sections) {
	lines := all["containers"]
	var found []container
	var now time.Time
	isPartial, hasVanished := false, false

	for _, line := range lines {
		var c container
		switch seconds, isClock := strings.CutPrefix(line, "now "); {
		case json.Unmarshal([]byte(line), &c) == nil && containerName.MatchString(c.Name):
			found = append(found, c)
		case isClock:
			since, _ := strconv.ParseInt(seconds, 10, 64) // Without a time, all containers count as old.
			now = time.Unix(since, 0)
		default:
			isPartial = isPartial || line == "partial"
			hasVanished = hasVanished || strings.Contains(line, "No such ")
		}
	}

	switch {
	case lines == nil:
	case slices.Contains(lines, timedOut):
		l.Gaps = append(l.Gaps, DockerHangs)
	case now.IsZero(), isPartial && !hasVanished:
		l.Gaps = append(l.Gaps, DockerFails)
	default:
		l.hasDocker = true
		l.addContainers(found, now, all)
	}
}

// addContainers adds a unit for each container that is meant to last.
func (l *Observation) addContainers(found []container, now time.Time, all sections) {
	started := map[string]bool{}
	for _, line := range all["starters"] { // Each line has a unit, and a word of its command.
		if unit, word, _ := strings.Cut(line, " "); l.Unit(unit).Boots && word != "" {
			started[word] = true
		}
	}

	// systemd gives whole seconds.
	dockerStarted := l.docker().since.Add(time.Second)
	slices.SortFunc(found, func(a, b container) int { return strings.Compare(a.Name, b.Name) })
	l.containers = found
	for _, c := range found {
		if c.AutoRemove || c.isManaged() {
			continue
		}
		c.stoppedWithDocker = c.Status == "exited" && !c.persists() && c.Finished.Before(dockerStarted)
		u := c.unit(now)
		u.exits = c.exitsIn(all["containers"])
		u.Boots = c.persists() || started[Plain(u.Name)] || started[c.Project]
		l.units = append(l.units, u)
		l.byName[u.Name] = u
	}
}

func (c container) unit(now time.Time) *Unit {
	u := &Unit{Name: strings.TrimPrefix(c.Name, "/") + containerSuffix, container: c, age: now.Sub(c.Started.Truncate(time.Second))}
	if u.age < 0 { // The clock was set back.
		u.age = old
	}

	u.properties = map[string]string{"Id": u.Name, "LoadState": "loaded", "ActiveState": "inactive",
		"InvocationID": fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(c.Started.String())))}
	if c.Restarts > 0 {
		u.properties["NRestarts"] = strconv.Itoa(c.Restarts)
	}

	switch {
	case c.Status == "running":
		u.properties["ActiveState"] = "active"
	case c.Status == "restarting":
		u.properties["ActiveState"] = "activating"
		u.properties["SubState"] = "auto-restart"
	case c.hasDied():
		u.properties["ActiveState"] = "failed"
	}

	return u
}

// compareContainers returns no loss for the containers of a Docker that is down and lost itself, because that loss says it all.
func (b Baseline) compareContainers(l Observation, ignore Patterns) (losses []Loss) {
	watched := b.watched(l, ignore)
	docker := l.docker()
	watchesDocker := slices.ContainsFunc(watched, func(s Service) bool { return s.Name == docker.Name })
	for _, s := range watched {
		switch {
		case !IsContainer(s.Name):
		case l.hasDocker:
			if kind := s.outcomeOf(l.Unit(s.Name)); kind != "" {
				losses = append(losses, s.loss(kind))
			}
		case docker.IsActive():
			return []Loss{{Kind: Silent, Name: docker.Name}}
		case docker.isStarting():
			losses = append(losses, s.loss(Starting))
		case !watchesDocker || l.isIdle(docker) || !docker.Exists():
			losses = append(losses, s.loss(Stopped))
		}
	}

	return losses
}

// outcomeOf returns what has become of a container; "" if it is back.
func (s Service) outcomeOf(u Unit) LossKind {
	switch c := u.container; {
	case u.runs() && s.Healthy && c.Health == checking:
		return Starting
	case u.runs() && s.Healthy && c.Health == unhealthy:
		return Unhealthy
	case u.runs(), s.isBetweenJobs(u):
		return ""
	case !u.Exists():
		return Missing
	case c.stoppedWithDocker && !u.Boots:
		return Unstarted
	case c.Status == "exited" && c.Exit == 0 && !c.persists() && !u.hasFailed():
		return Ended
	}

	return u.whyDown()
}

func (l Observation) precheckContainers(rules Rules) (found []RestartRisk) {
	for _, u := range l.units {
		if l.partOf(*u) == PartContainers && !u.Boots && u.age >= rules.Maturity() && !rules.Ignore.hasUnit(*u) {
			found = append(found, RestartRisk{Kind: NoPolicy, Name: u.Name, Packages: restartsDocker})
		}
	}
	return found
}

// ownerOfPort returns the unit to which a port of Docker's daemon belongs. It returns "" for the port of a container that somebody
// else manages. The port of a container with --rm stays the daemon's, because a unit may start that container again.
func (l Observation) ownerOfPort(port int, daemon string) string {
	for _, c := range l.containers {
		for _, bindings := range c.Ports {
			switch {
			case c.Status != "running", !slices.Contains(bindings, struct{ HostPort string }{strconv.Itoa(port)}):
			case c.isManaged():
				return ""
			case !c.AutoRemove:
				return strings.TrimPrefix(c.Name, "/") + containerSuffix
			}
		}
	}

	return daemon
}

// containerWithID returns the unit of a container, or "".
func (l Observation) containerWithID(id string) string {
	if i := slices.IndexFunc(l.containers, func(c container) bool { return c.ID == id }); i >= 0 {
		return strings.TrimPrefix(l.containers[i].Name, "/") + containerSuffix
	}
	return ""
}
