// Package baseline says whether a host with systemd still does its job after a change.
//
// A host prints facts, which Read turns into an Observation. Before the change, Take keeps the lasting part of an observation as the
// host's Baseline. Afterwards, a Watch compares further observations with the baseline. Observation.RestartRisks says beforehand which
// restart or reboot would fail. Each part of a baseline is one row of the table in parts.go. The package is pure.
//
// A container is a unit with the suffix .container, so that the rules for services apply to it. A site's name has the suffix .site.
package baseline

import (
	"slices"
	"strings"
	"time"
)

// Baseline is what has to work again on a host after a change. A baseline that release 1.3.0 stored has only Services, Units and Mounts.
type Baseline struct {
	// Services includes the containers.
	Services []Service `json:"services,omitempty"`
	// Units contains the other active units that a boot starts, such as sockets. They may end, but must not fail.
	Units    []string  `json:"units,omitempty"`
	Mounts   []Mount   `json:"mounts,omitempty"`
	Programs []Program `json:"programs,omitempty"`
	Tables   []Table   `json:"tables,omitempty"`
	Sites    Sites     `json:"sites,omitempty"`
	// Forwarding contains the kernel's settings of IP forwarding that were on.
	Forwarding []string `json:"forwarding,omitempty"`
	// Neighbours contains the other Unix sockets in the directories of the services' sockets. They needn't come back.
	Neighbours []string `json:"neighbours,omitempty"`

	// NeedsProbation is true if a restart hid the loss of a site for a while. An undo restarts services too, so a few good
	// observations prove nothing.
	NeedsProbation bool `json:"needs_probation,omitempty"`
	// lacksBackend is true if Without removed a service that used to listen, and that moved or was switched off without a successor.
	lacksBackend bool
	// isBetweenTurns is true if the host isn't having its turn, so that no package can have caused a change.
	isBetweenTurns bool
}

// Rules contains the config's settings for the comparison.
type Rules struct {
	Ignore Patterns
	// Observe is the time between the two observations that show a crash loop.
	Observe time.Duration
	// FailedRestarts contains the restarts that no host may repeat.
	FailedRestarts []FailedRestart
}

// UsualObservation is the default of Rules.Observe.
const UsualObservation = 30 * time.Second

const (
	usualMaturity = 20 * time.Second
	usualRecovery = time.Minute
)

// Maturity is how long a service must have run to count as lasting. A younger service may be a job of the boot, or in a crash loop.
func (r Rules) Maturity() time.Duration { return min(r.Observe, usualMaturity) }

// Recovery is how long a service must run after it restarted by itself, before a recheck of its host counts it as healthy.
func (r Rules) Recovery() time.Duration { return min(r.Observe, usualRecovery) }

// Of returns a baseline that knows only the names of some services.
func Of(services ...string) (b Baseline) {
	for _, name := range services {
		b.Services = append(b.Services, Service{Name: name})
	}
	return b
}

// Take returns the baseline of a host: the services, ports, mounts, sites and so on that work now, and must work again after a change.
// The observation must be from PrecheckCommand. The baseline includes the services in required, whether or not they run.
func Take(obs Observation, rules Rules, required ...string) Baseline {
	b := Of(required...)
	for i, name := range required {
		// A worker exits cleanly after each job and is started again, which is no crash loop.
		b.Services[i].Worker = obs.Unit(name).exits == Clean
	}

	for _, p := range parts {
		if p.take != nil {
			p.take(&b, obs, rules)
		}
	}
	return b
}

// index returns the index of a service in Services, or -1.
func (b Baseline) index(service string) int {
	return slices.IndexFunc(b.Services, func(s Service) bool { return s.Name == service })
}

// Has reports whether a service or a site belongs to the baseline.
func (b Baseline) Has(name string) bool { return b.index(name) >= 0 || len(b.Sites.Named(name)) > 0 }

// Subjects returns the arguments for InspectCommand that make it read everything that Compare needs: the services, containers and sites.
// They include the web servers of the sites that don't answer while the host is drained.
func (b Baseline) Subjects() []string {
	subjects := append(b.Names(), b.Sites.Subjects()...)
	for _, s := range b.Hidden() {
		subjects = union(subjects, strings.Fields(s.Server))
	}
	return subjects
}

// Names returns the baseline's services and containers.
func (b Baseline) Names() (names []string) {
	for _, s := range b.Services {
		names = append(names, s.Name)
	}
	return names
}

// Keep adds to b what worked on the host before an earlier change that failed, so that its damage isn't taken for the normal state.
// For example, an nginx that has been down since that change still has to come back.
// The earlier services get their process IDs from the observation now, so that only later restarts count.
func (b *Baseline) Keep(earlier Baseline, now Observation) {
	for _, s := range earlier.Services {
		u := now.Unit(s.Name)
		s.Invocation = u.invocation()
		s.PID = u.mainPID()
		s.Requested = false
		s.ByHand = !u.Boots

		if i := b.index(s.Name); i >= 0 {
			b.Services[i] = s
		} else {
			b.Services = append(b.Services, s)
		}
	}

	b.NeedsProbation = earlier.NeedsProbation
	b.Units = union(b.Units, earlier.Units)
	b.Mounts = union(b.Mounts, earlier.Mounts)
	b.Forwarding = union(b.Forwarding, earlier.Forwarding)
	b.Programs = union(b.Programs, earlier.Programs)
	b.Tables = union(b.Tables, earlier.Tables)

	newSites := b.Sites.Where(func(s Site) bool {
		_, isKnown := earlier.Sites.Find(s.SiteRequest)
		return !isKnown
	})
	b.Sites = slices.Concat(earlier.Sites, newSites)
}

// union appends to list each item of more that list doesn't contain yet.
func union[S ~[]T, T comparable](list, more S) S {
	for _, item := range more {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

// Request adds a service whose restart was requested to the baseline, so that it must be active afterwards, even if it is down now.
// If the service only groups other services, as postgresql does, Request also adds those members of the group that a boot starts.
func (b *Baseline) Request(service string, now Observation) {
	requested := now.Unit(service)
	isGroup := requested.is("Type", "oneshot")
	for _, name := range requested.unitsIn("Id", "ConsistsOf") {
		u := now.Unit(name)
		isBootService := u.Boots && u.isService() && !u.IsJob()
		isMember := isGroup && isBootService
		if name != requested.Name && !isMember {
			continue
		}

		if !b.Has(name) {
			s := now.serviceOf(u)
			s.Ports = now.portsOf(name)
			b.Services = append(b.Services, s)
		}

		b.Services[b.index(name)].Requested = true
	}
}

// Required returns the services, containers and sites that are certain to work on a host which passed the comparison with this baseline.
// It leaves out what the config ignores, and the services that need no process.
func (b Baseline) Required(ignore Patterns) (names []string) {
	for _, s := range b.Services {
		if !s.MayExit && !ignore.HasService(s.Name) {
			names = append(names, s.Name)
		}
	}

	// Only is set for a site that has to answer only while the host is drained, or only while it isn't.
	sites := b.Sites.Where(func(s Site) bool { return s.Only == "" && !ignore.HasSite(s) })
	return append(names, sites.Names()...)
}
