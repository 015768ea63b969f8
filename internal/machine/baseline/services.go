package baseline

import (
	"iter"
	"slices"
	"strings"
	"time"
)

// This file has the parts that are about units: lasting services, oneshot units, services that a socket starts, and the rest of
// what a boot starts. Containers follow the same rules where they can.

// Service is a service or a container that has to be back.
type Service struct {
	Name  string `json:"name"`
	Ports []Port `json:"ports,omitempty"`
	// Sockets contains the path patterns of the service's Unix sockets.
	Sockets   []string  `json:"sockets,omitempty"`
	Addresses []Address `json:"addresses,omitempty"`
	// BindMounts are those of the container with ContainerID.
	BindMounts  []BindMount `json:"bind_mounts,omitempty"`
	ContainerID string      `json:"container_id,omitempty"`
	// Invocation and PID change when the service restarts. nginx can replace its processes within one invocation.
	Invocation string `json:"invocation,omitempty"`
	PID        int    `json:"pid,omitempty"`
	// ConfigPassed is true if the service passed the test of its config, and Healthy if the container passed its health check.
	ConfigPassed bool `json:"config_passed,omitempty"`
	Healthy      bool `json:"healthy,omitempty"`
	// Restless is true if the service had just restarted by itself, as a worker may after each job. Further restarts are no fault.
	Restless bool `json:"restless,omitempty"`
	// Worker is true if the service had been exiting cleanly and starting again. Further clean exits are no fault.
	Worker bool `json:"worker,omitempty"`
	// MayExit is true for a service that needs no process to be active, and had none.
	MayExit bool `json:"may_exit,omitempty"`
	// OnDemand is true if a socket started the service. The service may be idle afterwards, but has to be able to start.
	OnDemand bool `json:"on_demand,omitempty"`
	// ByHand is true if no boot was going to start the service when the turn began.
	ByHand bool `json:"by_hand,omitempty"`
	// Requested is true if the change is a restart of this service. It has to be active afterwards, even if the config ignores it.
	Requested bool `json:"requested,omitempty"`
}

// part returns the part of the baseline to which the service belongs.
func (s Service) part() Part {
	switch {
	case IsContainer(s.Name):
		return PartContainers
	case s.OnDemand:
		return PartOnDemand
	case s.MayExit:
		return PartOneshots
	}
	return PartServices
}

// loss returns a loss of the service, of the given kind.
func (s Service) loss(kind LossKind) Loss { return Loss{Kind: kind, Part: s.part(), Name: s.Name} }

// serviceOf returns the baseline's entry for a unit in its present state. Ports, sockets, addresses and mounts are added later.
func (obs Observation) serviceOf(u Unit) Service {
	needsNoProcess := u.IsActive() || u.is("RemainAfterExit", "yes")
	return Service{
		Name:         u.Name,
		Invocation:   u.invocation(),
		PID:          u.mainPID(),
		ConfigPassed: u.config.passed,
		Healthy:      u.container.Health == healthy,
		MayExit:      !u.runs() && needsNoProcess,
		OnDemand:     obs.partOf(u) == PartOnDemand,
		Worker:       u.exits == Clean,
		ByHand:       !u.Boots,
	}
}

var (
	// loginServices lists the services that come and go with the people who log in.
	loginServices = Patterns{"*getty*", "user@*"}
	// systemdHelpers lists systemd's own services, whose behavior changes from one version to the next.
	systemdHelpers = Patterns{"systemd-*"}
)

// partOf classifies a unit by its present state: as a container, a service that runs all the time, one that a socket starts, or a
// oneshot that a person started. It returns that part of the baseline, whose units have to be back after a change.
// It returns "" for any other unit, such as the job of a timer.
func (obs Observation) partOf(u Unit) Part {
	if u.isContainer() && u.runs() {
		return PartContainers
	}
	if !u.isService() || !u.IsActive() {
		return ""
	}

	switch {
	case u.hasTimer(), loginServices.HasUnit(u.Name): // These come and go by themselves.
		return ""
	case u.runs() && obs.isMeantToRun(u):
		return PartServices
	case systemdHelpers.HasUnit(u.Name):
		return ""
	case u.runs() && obs.isSocketActivated(u):
		return PartOnDemand
	case !u.runs() && obs.isOneshotStartedByHand(u):
		return PartOneshots
	}

	return ""
}

// isMeantToRun reports whether a running service should run all the time, because a boot starts it, a person started it, or it is
// enabled and not started on demand.
func (obs Observation) isMeantToRun(u Unit) bool {
	isEnabledForGood := u.is("UnitFileState", "enabled") && !u.isOnDemand()
	return u.Boots || isEnabledForGood || obs.isStartedByHand(u)
}

// isSocketActivated reports whether an active socket unit starts a service that serves many clients.
func (obs Observation) isSocketActivated(u Unit) bool {
	return len(obs.socketsOf(u)) > 0 && !obs.servesOneConnection(u)
}

// isOneshotStartedByHand reports whether a person started a service that is active without a process. The service must not be masked,
// and all units that could have started it must be stopped.
func (obs Observation) isOneshotStartedByHand(u Unit) bool {
	if u.is("UnitFileState", "masked") || !obs.isStartedByHand(u) {
		return false
	}

	for _, starter := range u.starters() {
		if !obs.Unit(starter).IsStopped() {
			return false
		}
	}
	return true
}

// isLasting reports whether a service or a container runs, and is meant to be there all the time.
func (obs Observation) isLasting(u Unit) bool { return u.runs() && obs.partOf(u) != "" }

// isStartedByHand reports whether nothing that systemd knows would start a service again.
func (obs Observation) isStartedByHand(u Unit) bool {
	isNotEnabled := u.is("UnitFileState", "disabled", "masked", "linked", "generated", "indirect", "enabled-runtime")
	if !isNotEnabled || u.Boots || u.isOnDemand() {
		return false
	}

	startsByItself := func(starter string) bool {
		other := obs.Unit(starter)
		return strings.HasSuffix(starter, ".device") || other.isOnDemand() || other.is("UnitFileState", "enabled")
	}
	return !slices.ContainsFunc(u.starters(), startsByItself)
}

// socketsOf returns the active socket units that start a service, and that a boot or a person started.
func (obs Observation) socketsOf(u Unit) (sockets []Unit) {
	for _, name := range u.unitsIn("TriggeredBy") {
		socket := obs.Unit(name)
		isActiveSocket := strings.HasSuffix(name, ".socket") && socket.IsActive()
		startedByBootOrPerson := socket.Boots || socket.IsDisabled()
		if isActiveSocket && startedByBootOrPerson {
			sockets = append(sockets, socket)
		}
	}
	return sockets
}

// servesOneConnection reports whether a socket started a service for a single client.
func (obs Observation) servesOneConnection(u Unit) bool {
	return slices.ContainsFunc(u.unitsIn("TriggeredBy"), func(name string) bool { return obs.Unit(name).is("Accept", "yes") })
}

// Immaturity returns how long to wait before a baseline is taken, so that it includes the services that have only just started.
// Take leaves out a service that is younger than Rules.Maturity. The result is 0 if all services are old enough.
func (obs Observation) Immaturity(rules Rules) (longest time.Duration) {
	for _, u := range obs.units {
		if obs.isLasting(*u) && !obs.isIgnored(*u, rules.Ignore) {
			longest = max(longest, rules.Maturity()-u.age)
		}
	}
	return longest
}

// takeAs returns the function that records the units of one kind in a baseline, such as the containers or the oneshot services.
// That function leaves out a service that has run for less than Rules.Maturity, because it may be a job of the boot, or in a crash loop.
func takeAs(p Part) func(*Baseline, Observation, Rules) {
	return func(b *Baseline, obs Observation, rules Rules) {
		for _, u := range obs.units {
			isTooYoung := u.runs() && u.age < rules.Maturity()
			if obs.partOf(*u) != p || isTooYoung || b.Has(u.Name) {
				continue
			}

			s := obs.serviceOf(*u)
			s.Restless = u.isRestless(rules)
			b.Services = append(b.Services, s)
		}
	}
}

// isRestless reports whether a unit restarted by itself so recently that further restarts are to be expected.
func (u Unit) isRestless(rules Rules) bool { return u.hasRestarted() && u.age < 2*rules.Observe }

// watched returns the services that have to be compared: those that the config doesn't ignore, and those whose restart was requested.
func (b Baseline) watched(obs Observation, ignore Patterns) (services []Service) {
	for _, s := range b.Services {
		if s.Requested || !s.isIgnored(obs.Unit(s.Name), ignore) {
			services = append(services, s)
		}
	}
	return services
}

// isIgnored reports whether the config ignores a service by its name, an alias, the socket that starts it, or its whole kind, such as
// "containers". u is the service's present state.
func (s Service) isIgnored(u Unit, ignore Patterns) bool {
	isNamed := ignore.HasUnit(s.Name, Plain(s.Name)) || ignore.hasUnit(u)
	isSocketNamed := s.OnDemand && ignore.HasUnit(u.unitsIn("TriggeredBy")...)
	return isNamed || isSocketNamed || ignore.hasPart(s.part())
}

// upAgain yields the services of the baseline that are up after a change, each with the unit that does its work now.
// That is another unit if a package replaced the service by a new one. It skips ignored services, unless their restart was requested.
func (b Baseline) upAgain(obs Observation, ignore Patterns) iter.Seq2[Service, Unit] {
	return func(yield func(Service, Unit) bool) {
		for _, s := range b.watched(obs, ignore) {
			u := obs.Unit(s.Name)
			if heir, exists := b.heirOf(u, obs); exists {
				u = heir
			}
			if s.isUpAs(u) && !yield(s, u) {
				return
			}
		}
	}
}

// hasNewProcessIn reports whether a service restarted since the baseline. u is its present state.
func (s Service) hasNewProcessIn(u Unit) bool {
	return u.invocation() != s.Invocation || u.mainPID() != s.PID
}

// isUpAs reports whether a service is up in its present state u. It needs a process, unless it had none in the baseline either.
func (s Service) isUpAs(u Unit) bool {
	isUpWithoutProcess := s.MayExit && u.IsActive()
	return u.runs() || isUpWithoutProcess
}

// compareAs returns the function that checks whether the services of one kind, such as the oneshots, are back after a change.
// That function returns a loss for each service that is down, gone or renamed.
func compareAs(p Part) func(Baseline, Observation, Patterns) []Loss {
	return func(b Baseline, obs Observation, ignore Patterns) (losses []Loss) {
		for _, s := range b.watched(obs, ignore) {
			if s.part() != p {
				continue
			}
			if loss := b.compareService(s, obs); loss.Kind != "" {
				losses = append(losses, loss)
			}
		}
		return losses
	}
}

// compareService returns what happened to a service that worked before a change, for example that it failed or was renamed.
// It returns the zero Loss if the service is back, or is stopped and will start on demand.
func (b Baseline) compareService(s Service, obs Observation) Loss {
	u := obs.Unit(s.Name)
	switch {
	case s.isUpAs(u) && u.Name != s.Name: // The old name is now an alias.
		return Loss{Kind: Renamed, Name: s.Name, Detail: u.Name}
	case s.isUpAs(u), s.isBetweenJobs(u):
		return Loss{}
	}

	if !u.Exists() {
		// While a roll changes other hosts, no update can have removed the service here. If its ports and sockets still listen,
		// something else does its work. In both cases the result is Removed, which is only reported. Missing fails the host.
		if b.isBetweenTurns || s.isServedIn(obs) {
			return s.loss(Removed)
		}
		return s.loss(Missing)
	}

	if obs.isIdle(u) {
		return Loss{}
	}
	if heir, hasHeir := b.heirOf(u, obs); hasHeir {
		return Loss{Kind: Renamed, Name: s.Name, Detail: heir.Name}
	}

	loss := s.loss(u.whyDown())
	stoppedCleanly := loss.Kind == Stopped && u.IsStopped()
	// A cluster manager stops a disabled service cleanly when it moves that service to another host.
	loss.MayHaveMoved = stoppedCleanly && !u.Boots && !s.Requested
	return loss
}

// isServedIn reports whether a service had ports or sockets, and all of them listen in an observation, whoever owns them now.
func (s Service) isServedIn(obs Observation) bool {
	lacksPort := slices.ContainsFunc(s.Ports, obs.lacksPort)
	lacksSocket := slices.ContainsFunc(s.Sockets, func(socket string) bool { return !slices.Contains(obs.sockets, socket) })
	return s.listens() && !lacksPort && !lacksSocket
}

// whyDown returns the kind of loss for a unit that is down.
func (u Unit) whyDown() LossKind {
	switch {
	case u.awaitsRestart():
		return Crashing
	case u.isStarting():
		return Starting
	case u.hasFailed():
		return Failed
	}
	return Stopped
}

// isIdle reports whether a service ended cleanly, and a trigger or D-Bus will start it when it is needed.
func (obs Observation) isIdle(u Unit) bool {
	if !u.IsStopped() || u.isStarting() {
		return false
	}

	isStartedByBus := !u.Boots && !u.is("BusName", "")
	return isStartedByBus || obs.hasActiveTrigger(u)
}

// hasActiveTrigger reports whether a unit that starts u on demand, such as a socket, is active.
func (obs Observation) hasActiveTrigger(u Unit) bool {
	return slices.ContainsFunc(u.unitsIn("TriggeredBy"), func(trigger string) bool { return obs.Unit(trigger).IsActive() })
}

// possibleHeirs returns the new services that may have taken the place of a former service, if that is stopped and no boot starts it.
func (b Baseline) possibleHeirs(former Unit, obs Observation) (heirs []Unit) {
	isSwitchedOff := former.isService() && former.IsStopped() && !former.Boots
	if !isSwitchedOff {
		return nil
	}

	for _, u := range obs.units {
		isBootService := u.Boots && obs.partOf(*u) == PartServices
		isNew := !b.Has(u.Name) && u.file() != former.file()
		if isBootService && isNew {
			heirs = append(heirs, *u)
		}
	}
	return heirs
}

// heirOf returns the new service that replaces a former one which is stopped and no longer starts at boot.
// An upgrade causes that if it ships its service under a new name. The same package must own both unit files.
func (b Baseline) heirOf(former Unit, obs Observation) (heir Unit, exists bool) {
	owner := obs.owners[former.file()]
	if owner == "" {
		return Unit{}, false
	}

	for _, candidate := range b.possibleHeirs(former, obs) {
		if obs.owners[candidate.file()] == owner {
			return candidate, true
		}
	}
	return Unit{}, false
}

// precheckDisabled returns the function that warns about the units of one kind, such as the oneshots, that a reboot would leave down.
// Somebody started them by hand, and no boot would start them.
func precheckDisabled(p Part) func(Observation, Rules) []RestartRisk {
	return func(obs Observation, rules Rules) (risks []RestartRisk) {
		for _, u := range obs.units {
			if obs.partOf(*u) != p || rules.Ignore.hasUnit(*u) {
				continue
			}
			if obs.isStartedByHand(*u) {
				risks = append(risks, RestartRisk{Kind: NotEnabled, Name: u.Name})
			}
		}
		return risks
	}
}

// precheckSocketUnits returns a risk for each service that only sockets start, if no boot would start any of them. The risk names a socket.
func (obs Observation) precheckSocketUnits(rules Rules) (risks []RestartRisk) {
	for _, u := range obs.units {
		if obs.partOf(*u) != PartOnDemand || rules.Ignore.hasUnit(*u) {
			continue
		}

		sockets := obs.socketsOf(*u) // A service of PartOnDemand has at least one.
		bootsOrIsIgnored := func(socket Unit) bool { return socket.Boots || rules.Ignore.hasUnit(socket) }
		if !slices.ContainsFunc(sockets, bootsOrIsIgnored) {
			risks = append(risks, RestartRisk{Kind: NotEnabled, Name: sockets[0].Name})
		}
	}
	return risks
}

// takeUnits records the active units that a boot starts and that have no process, such as sockets and finished oneshot services.
// It leaves out targets, which only group other units, mounts, which have their own part, and the jobs of timers.
func (b *Baseline) takeUnits(obs Observation, _ Rules) {
	for _, u := range obs.units {
		isActiveWithoutProcess := u.IsActive() && !u.runs()
		isTarget := strings.HasSuffix(u.Name, ".target")
		isMount := !u.is("Where", "")
		isLeftOut := isTarget || isMount || u.hasTimer()
		if u.Boots && isActiveWithoutProcess && !isLeftOut {
			b.Units = append(b.Units, u.Name)
		}
	}
}

// compareUnits checks the units without a process, such as sockets, that were active before a change. They may end, but must not fail.
// It returns a loss for each that failed or is still starting. It skips those that are compared as services.
func (b Baseline) compareUnits(obs Observation, ignore Patterns) (losses []Loss) {
	for _, name := range b.Units {
		u := obs.Unit(name)
		if !u.Exists() || b.Has(name) || ignore.hasUnit(u) {
			continue
		}
		if u.hasFailed() || u.isStarting() {
			losses = append(losses, Loss{Kind: u.whyDown(), Name: name})
		}
	}
	return losses
}
