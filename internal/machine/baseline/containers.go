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

// dockerUnits lists the services in which Docker's daemon may run: that of the package, and that of the snap.
var dockerUnits = []string{"docker.service", "snap.docker.dockerd.service"}

// packagesRestartingDocker lists the packages whose installation restarts the daemon. Debian's and Ubuntu's docker.io doesn't.
var packagesRestartingDocker = []string{"docker-ce", "moby-engine"}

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

// isManaged reports whether an orchestrator, a CI runner or `docker compose run` starts and removes the container.
func (c container) isManaged() bool {
	hasManagedLabel := slices.ContainsFunc(c.Labels, managedLabels.match)
	isCIJob := managedNames.match(c.Name) || managedNetworks.match(c.Network)
	return hasManagedLabel || isCIJob || c.OneOff == "True"
}

// unitName returns the name of the Unit that stands for the container.
func (c container) unitName() string { return strings.TrimPrefix(c.Name, "/") + containerSuffix }

// startsWithDocker reports whether Docker starts the container whenever the daemon starts. The policy on-failure doesn't promise that.
func (c container) startsWithDocker() bool {
	return c.Policy == "always" || c.Policy == "unless-stopped"
}

// hasDied reports whether a container is down although nobody is known to have stopped it. A container that starts with Docker stays
// down only if a person stopped it, or if Docker can't start it.
func (c container) hasDied() bool {
	if c.Status == "dead" || c.Error != "" {
		return true
	}

	const interrupted, terminated = 130, 143 // These are the exit statuses after SIGINT and SIGTERM.
	endedWell := slices.Contains([]int{0, interrupted, terminated}, c.Exit) && !c.OOM && !c.stoppedWithDocker
	return c.Status == "exited" && !c.startsWithDocker() && !endedWell
}

// docker returns the service of Docker's daemon. That is the snap's service if it exists and the package's service isn't active.
func (obs Observation) docker() Unit {
	packaged, snap := obs.Unit(dockerUnits[0]), obs.Unit(dockerUnits[1])
	if snap.Exists() && !packaged.IsActive() {
		return snap
	}
	return packaged
}

// timedOut is the line with the exit status of a command that `timeout` ended.
const timedOut = "status 124"

// readContainers reads Docker's list of containers from a host's output. That section is missing if Docker is off, or wasn't asked.
// If Docker hung or failed, it notes in Gaps that the containers can't be compared.
func (obs *Observation) readContainers(output sections) {
	lines := output["containers"]
	if lines == nil {
		return
	}

	var containers []container
	var now time.Time
	isPartial, hasVanished := false, false
	for _, line := range lines {
		var c container
		if err := json.Unmarshal([]byte(line), &c); err == nil && containerName.MatchString(c.Name) {
			containers = append(containers, c)
			continue
		}
		if text, isClock := strings.CutPrefix(line, "now "); isClock {
			seconds, _ := strconv.ParseInt(text, 10, 64) // Without a time, all containers count as old.
			now = time.Unix(seconds, 0)
			continue
		}

		isPartial = isPartial || line == "partial"
		hasVanished = hasVanished || strings.Contains(line, "No such ")
	}

	// A partial answer is harmless if a container was removed while Docker was being asked.
	isIncomplete := isPartial && !hasVanished
	switch {
	case slices.Contains(lines, timedOut):
		obs.Gaps = append(obs.Gaps, DockerHangs)
	case now.IsZero(), isIncomplete:
		obs.Gaps = append(obs.Gaps, DockerFails)
	default:
		obs.hasDocker = true
		obs.addContainers(containers, now, output)
	}
}

// addContainers adds each container that is meant to last as a unit, so that the rules for systemd's services apply to it too.
// It leaves out containers with --rm, and those that an orchestrator or a CI runner manages. now is the time on the host.
func (obs *Observation) addContainers(containers []container, now time.Time, output sections) {
	// A container also starts at boot if a unit that a boot starts names it, or its Compose directory, in a command.
	namedByBootUnit := map[string]bool{}
	for _, line := range output["starters"] { // Each line has a unit, and a word of its command.
		if unit, word, _ := strings.Cut(line, " "); obs.Unit(unit).Boots && word != "" {
			namedByBootUnit[word] = true
		}
	}

	// systemd gives whole seconds.
	dockerStarted := obs.docker().since.Add(time.Second)

	slices.SortFunc(containers, func(a, b container) int { return strings.Compare(a.Name, b.Name) })
	obs.containers = containers
	for _, c := range containers {
		if c.AutoRemove || c.isManaged() {
			continue
		}

		c.stoppedWithDocker = c.Status == "exited" && !c.startsWithDocker() && c.Finished.Before(dockerStarted)
		u := c.unit(now)
		u.exits = c.exitsIn(output["containers"])
		u.Boots = c.startsWithDocker() || namedByBootUnit[Plain(u.Name)] || namedByBootUnit[c.Project]
		obs.units = append(obs.units, u)
		obs.byName[u.Name] = u
	}
}

// unit returns the container as a Unit, with its state in the terms of systemd. now is the time on the host.
func (c container) unit(now time.Time) *Unit {
	u := &Unit{Name: c.unitName(), container: c, age: now.Sub(c.Started.Truncate(time.Second))}
	if u.age < 0 { // The clock was set back.
		u.age = unknownAge
	}

	u.properties = map[string]string{
		"Id":          u.Name,
		"LoadState":   "loaded",
		"ActiveState": "inactive",
		// Like the ID that systemd gives a service, this changes with each start.
		"InvocationID": fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(c.Started.String()))),
	}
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

// compareContainers returns a loss for each container that ran before a change and isn't back.
// If Docker is active but doesn't list its containers, it returns one loss for Docker instead.
// If Docker is down and is reported as a lost service itself, it returns nothing, because that explains the containers.
func (b Baseline) compareContainers(obs Observation, ignore Patterns) (losses []Loss) {
	watched := b.watched(obs, ignore)
	docker := obs.docker()
	watchesDocker := slices.ContainsFunc(watched, func(s Service) bool { return s.Name == docker.Name })
	dockerCountsAsLost := watchesDocker && !obs.isIdle(docker) && docker.Exists()

	for _, s := range watched {
		if !IsContainer(s.Name) {
			continue
		}

		switch {
		case obs.hasDocker:
			// Docker listed its containers, so each can be judged by its own state.
			if kind := s.containerLoss(obs.Unit(s.Name)); kind != "" {
				losses = append(losses, s.loss(kind))
			}
		case docker.IsActive():
			return []Loss{{Kind: Silent, Name: docker.Name}}
		case docker.isStarting():
			losses = append(losses, s.loss(Starting))
		case !dockerCountsAsLost:
			losses = append(losses, s.loss(Stopped))
		}
	}

	return losses
}

// containerLoss says what happened to a container that ran before a change. u is its present state.
// It returns "" if the container is back, or is a worker that only waits for its next start.
func (s Service) containerLoss(u Unit) LossKind {
	c := u.container
	mustBeHealthy := u.runs() && s.Healthy
	exitedCleanly := c.Status == "exited" && c.Exit == 0 && !u.hasFailed()

	switch {
	case mustBeHealthy && c.Health == checking:
		return Starting
	case mustBeHealthy && c.Health == unhealthy:
		return Unhealthy
	case u.runs(), s.isBetweenJobs(u):
		return ""
	case !u.Exists():
		return Missing
	case c.stoppedWithDocker && !u.Boots:
		return Unstarted
	case exitedCleanly && !c.startsWithDocker():
		return Ended
	}

	return u.whyDown()
}

// precheckContainers warns before a change about the running containers that nothing would start again after a restart of Docker.
// It returns a risk for each, except for those that have only just started and may be short jobs.
func (obs Observation) precheckContainers(rules Rules) (risks []RestartRisk) {
	for _, u := range obs.units {
		isLastingContainer := obs.partOf(*u) == PartContainers && u.age >= rules.Maturity()
		if isLastingContainer && !u.Boots && !rules.Ignore.hasUnit(*u) {
			risks = append(risks, RestartRisk{Kind: NoPolicy, Name: u.Name, Packages: packagesRestartingDocker})
		}
	}
	return risks
}

// ownerOfPort returns the container that publishes a port on which Docker's daemon listens, or else daemon, which is the daemon's unit.
// It returns "" for the port of a container that somebody else manages. The port of a container with --rm stays the daemon's, because
// a unit may start that container again.
func (obs Observation) ownerOfPort(port int, daemon string) string {
	for _, c := range obs.containers {
		if c.Status != "running" || !c.publishes(port) {
			continue
		}

		if c.isManaged() {
			return ""
		}
		if !c.AutoRemove {
			return c.unitName()
		}
	}

	return daemon
}

// publishes reports whether a port of the host leads to the container.
func (c container) publishes(port int) bool {
	binding := struct{ HostPort string }{strconv.Itoa(port)}
	for _, bindings := range c.Ports {
		if slices.Contains(bindings, binding) {
			return true
		}
	}
	return false
}

// containerWithID returns the unit name of the container that has an ID, or "".
func (obs Observation) containerWithID(id string) string {
	for _, c := range obs.containers {
		if c.ID == id {
			return c.unitName()
		}
	}
	return ""
}
