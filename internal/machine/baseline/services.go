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
	// Sockets has the patterns of the paths of its Unix sockets.
	Sockets   []string  `json:"sockets,omitempty"`
	Addresses []Address `json:"addresses,omitempty"`
	// BindMounts are those of the container with ContainerID.
	BindMounts  []BindMount `json:"bind_mounts,omitempty"`
	ContainerID string      `json:"container_id,omitempty"`
	// Invocation and PID change when the service restarts. nginx can replace its processes within one invocation.
	Invocation string `json:"invocation,omitempty"`
	PID        int    `json:"pid,omitempty"`
	// ConfigPassed is true if the service has passed the test of its config, and Healthy if the container has passed its health check.
	ConfigPassed bool `json:"config_passed,omitempty"`
	Healthy      bool `json:"healthy,omitempty"`
	// Restless is true if the service had just restarted by itself, as a worker may after each job. Further restarts are no fault.
	Restless bool `json:"restless,omitempty"`
	// Worker is true if the service had been exiting cleanly and starting again. Further clean exits are no fault.
	Worker bool `json:"worker,omitempty"`
	// MayExit is true for a service that needs no process to be active, and had none.
	MayExit bool `json:"may_exit,omitempty"`
	// OnDemand is true if a socket has started the service. It may be idle afterwards, but has to start.
	OnDemand bool `json:"on_demand,omitempty"`
	// ByHand is true if no boot was going to start the service when the turn began.
	ByHand bool `json:"by_hand,omitempty"`
	// Requested is true if the change is a restart of this service. It has to be active afterwards, even if the config ignores it.
	Requested bool `json:"requested,omitempty"`
}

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

func (s Service) loss(kind LossKind) Loss { return Loss{Kind: kind, Part: s.part(), Name: s.Name} }

func (l Observation) serviceOf(u Unit) Service {
	return Service{Name: u.Name, Invocation: u.invocation(), PID: u.mainPID(), ConfigPassed: u.config.passed,
		Healthy: u.container.Health == healthy, MayExit: !u.runs() && (u.IsActive() || u.is("RemainAfterExit", "yes")),
		OnDemand: l.partOf(u) == PartOnDemand, Worker: u.exits == Clean, ByHand: !u.Boots}
}

var (
	// ofLogins has the services that come and go with the people who log in.
	ofLogins = Patterns{"*getty*", "user@*"}
	// ofSystemd has systemd's own helpers, whose ways change from one version to the next.
	ofSystemd = Patterns{"systemd-*"}
)

// partOf returns the part in which a unit is a Service, as it is now. It returns "" if the unit is none.
func (l Observation) partOf(u Unit) Part {
	switch {
	case u.isContainer() && u.runs():
		return PartContainers
	case !u.isService() || !u.IsActive() || u.hasTimer() || ofLogins.HasUnit(u.Name):
	case u.runs() && (u.Boots || l.isStartedByHand(u) || u.is("UnitFileState", "enabled") && !u.isOnDemand()):
		return PartServices
	case ofSystemd.HasUnit(u.Name):
	case u.runs() && len(l.socketsOf(u)) > 0 && !l.servesOneConnection(u):
		return PartOnDemand
	case u.runs(), u.is("UnitFileState", "masked"):
	case l.isStartedByHand(u) && !slices.ContainsFunc(u.starters(), func(by string) bool { return !l.Unit(by).IsStopped() }):
		return PartOneshots
	}

	return ""
}

// isLasting reports whether a service or a container runs, and is meant to be there all the time.
func (l Observation) isLasting(u Unit) bool { return u.runs() && l.partOf(u) != "" }

// isStartedByHand reports whether nothing that systemd knows would start a service again.
func (l Observation) isStartedByHand(u Unit) bool {
	comesByItself := func(starter string) bool {
		other := l.Unit(starter)
		return strings.HasSuffix(starter, ".device") || other.isOnDemand() || other.is("UnitFileState", "enabled")
	}
	isOff := u.is("UnitFileState", "disabled", "masked", "linked", "generated", "indirect", "enabled-runtime")
	return isOff && !u.Boots && !u.isOnDemand() && !slices.ContainsFunc(u.starters(), comesByItself)
}

// socketsOf returns the active socket units that start a service, and that a boot or a person has started.
func (l Observation) socketsOf(u Unit) (sockets []Unit) {
	for _, name := range u.units("TriggeredBy") {
		if socket := l.Unit(name); strings.HasSuffix(name, ".socket") && socket.IsActive() && (socket.Boots || socket.IsDisabled()) {
			sockets = append(sockets, socket)
		}
	}
	return sockets
}

// servesOneConnection reports whether a socket has started a service for a single client.
func (l Observation) servesOneConnection(u Unit) bool {
	return slices.ContainsFunc(u.units("TriggeredBy"), func(name string) bool { return l.Unit(name).is("Accept", "yes") })
}

// Immaturity returns how much longer the youngest service has to run before Take counts it. It is 0 if Take counts all.
func (l Observation) Immaturity(rules Rules) (longest time.Duration) {
	for _, u := range l.units {
		if l.isLasting(*u) && !rules.Ignore.hasUnit(*u) && !rules.Ignore.hasPart(l.partOf(*u)) {
			longest = max(longest, rules.Maturity()-u.age)
		}
	}
	return longest
}

// takeAs returns the function that takes the services of a part.
func takeAs(p Part) func(*Baseline, Observation, Rules) {
	return func(b *Baseline, l Observation, rules Rules) {
		for _, u := range l.units {
			if l.partOf(*u) == p && (u.age >= rules.Maturity() || !u.runs()) && !b.Has(u.Name) {
				s := l.serviceOf(*u)
				s.Restless = u.isRestless(rules)
				b.Services = append(b.Services, s)
			}
		}
	}
}

func (u Unit) isRestless(rules Rules) bool { return u.hasRestarted() && u.age < 2*rules.Observe }

// watched returns the services that the config doesn't ignore.
func (b Baseline) watched(l Observation, ignore Patterns) []Service {
	return slices.DeleteFunc(slices.Clone(b.Services), func(s Service) bool {
		u := l.Unit(s.Name)
		isIgnored := ignore.HasUnit(s.Name, Plain(s.Name)) || ignore.hasUnit(u) || ignore.hasPart(s.part()) ||
			s.OnDemand && ignore.HasUnit(u.units("TriggeredBy")...)
		return isIgnored && !s.Requested
	})
}

// upAgain yields the watched services that are up again, each with the unit that does its work now.
func (b Baseline) upAgain(l Observation, ignore Patterns) iter.Seq2[Service, Unit] {
	return func(yield func(Service, Unit) bool) {
		for _, s := range b.watched(l, ignore) {
			u := l.Unit(s.Name)
			if heir, exists := b.heirOf(u, l); exists {
				u = heir
			}
			if s.isUpAs(u) && !yield(s, u) {
				return
			}
		}
	}
}

// hasNewProcessIn reports whether a service has restarted since the baseline.
func (s Service) hasNewProcessIn(u Unit) bool {
	return u.invocation() != s.Invocation || u.mainPID() != s.PID
}

func (s Service) isUpAs(u Unit) bool { return u.runs() || u.IsActive() && s.MayExit }

// compareAs returns the function that compares the services of a part.
func compareAs(p Part) func(Baseline, Observation, Patterns) []Loss {
	return func(b Baseline, l Observation, ignore Patterns) (losses []Loss) {
		for _, s := range b.watched(l, ignore) {
			if s.part() != p {
				continue
			}
			if loss := b.compareService(s, l); loss.Kind != "" {
				losses = append(losses, loss)
			}
		}
		return losses
	}
}

// compareService returns the zero Loss for a service that is back.
func (b Baseline) compareService(s Service, l Observation) Loss {
	u := l.Unit(s.Name)
	heir, hasHeir := b.heirOf(u, l)
	switch {
	case s.isUpAs(u) && u.Name != s.Name:
		return Loss{Kind: Renamed, Name: s.Name, Detail: u.Name}
	case s.isUpAs(u), s.isBetweenJobs(u):
		return Loss{}
	case !u.Exists() && b.isBetweenTurns, !u.Exists() && s.isServedIn(l):
		return s.loss(Removed)
	case !u.Exists():
		return s.loss(Missing)
	case l.isIdle(u):
		return Loss{}
	case hasHeir:
		return Loss{Kind: Renamed, Name: s.Name, Detail: heir.Name}
	}

	loss := s.loss(u.whyDown())
	loss.MayHaveMoved = loss.Kind == Stopped && u.IsStopped() && !u.Boots && !s.Requested
	return loss
}

// isServedIn reports whether a service had ports or sockets, and all of them listen.
func (s Service) isServedIn(l Observation) bool {
	lacksSocket := func(socket string) bool { return !slices.Contains(l.sockets, socket) }
	return s.listens() && !slices.ContainsFunc(s.Ports, l.lacksPort) && !slices.ContainsFunc(s.Sockets, lacksSocket)
}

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

// isIdle reports whether a service has ended in good order, and will be started when it is needed.
func (l Observation) isIdle(u Unit) bool {
	return u.IsStopped() && !u.isStarting() && (l.hasActiveTrigger(u) || (!u.Boots && !u.is("BusName", "")))
}

func (l Observation) hasActiveTrigger(u Unit) bool {
	return slices.ContainsFunc(u.units("TriggeredBy"), func(trigger string) bool { return l.Unit(trigger).IsActive() })
}

// possibleHeirs returns the new services that may have taken the place of one which is switched off.
func (b Baseline) possibleHeirs(former Unit, l Observation) (heirs []Unit) {
	if former.Boots || !former.IsStopped() || !former.isService() {
		return nil
	}
	for _, u := range l.units {
		if u.Boots && l.partOf(*u) == PartServices && !b.Has(u.Name) && u.file() != former.file() {
			heirs = append(heirs, *u)
		}
	}
	return heirs
}

// heirOf returns the new service of the same package that has taken the place of one which is switched off.
func (b Baseline) heirOf(former Unit, l Observation) (heir Unit, exists bool) {
	for _, heir := range b.possibleHeirs(former, l) {
		if owner := l.owners[former.file()]; owner != "" && owner == l.owners[heir.file()] {
			return heir, true
		}
	}
	return heir, false
}

// precheckDisabled returns the function that finds the units of a part which no boot would start.
func precheckDisabled(p Part) func(Observation, Rules) []RestartRisk {
	return func(l Observation, rules Rules) (found []RestartRisk) {
		for _, u := range l.units {
			if l.partOf(*u) == p && l.isStartedByHand(*u) && !rules.Ignore.hasUnit(*u) {
				found = append(found, RestartRisk{Kind: NotEnabled, Name: u.Name})
			}
		}
		return found
	}
}

func (l Observation) precheckSocketUnits(rules Rules) (found []RestartRisk) {
	for _, u := range l.units {
		if l.partOf(*u) != PartOnDemand || rules.Ignore.hasUnit(*u) {
			continue
		}
		sockets := l.socketsOf(*u)
		if !slices.ContainsFunc(sockets, func(socket Unit) bool { return socket.Boots || rules.Ignore.hasUnit(socket) }) {
			found = append(found, RestartRisk{Kind: NotEnabled, Name: sockets[0].Name})
		}
	}
	return found
}

func (b *Baseline) takeUnits(l Observation, _ Rules) {
	for _, u := range l.units {
		onlyGroups := strings.HasSuffix(u.Name, ".target")
		isMount := !u.is("Where", "")
		if u.Boots && u.IsActive() && !u.runs() && !u.hasTimer() && !onlyGroups && !isMount {
			b.Units = append(b.Units, u.Name)
		}
	}
}

func (b Baseline) compareUnits(l Observation, ignore Patterns) (losses []Loss) {
	for _, name := range b.Units {
		if u := l.Unit(name); u.Exists() && (u.hasFailed() || u.isStarting()) && !b.Has(name) && !ignore.hasUnit(u) {
			losses = append(losses, Loss{Kind: u.whyDown(), Name: name})
		}
	}
	return losses
}
