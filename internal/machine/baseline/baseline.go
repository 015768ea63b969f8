// Package baseline says whether a host with systemd still does its job after a change.
//
// A host prints facts, which Read turns into a Observation. Before the change, Take keeps the lasting part of a look as the host's Baseline.
// Afterwards, a Watch compares further looks with it. Look.RestartRisks says beforehand which restart or reboot would fail.
// Each part of a baseline is one row of the table in parts.go. The package is pure.
//
// A container is a unit with the suffix .container, so that the rules for services hold for it. A site's name has the suffix .site.
package baseline

import (
	"slices"
	"strings"
	"time"
)

// Baseline is what has to be back on a host after a change. One that release 1.3.0 stored has only Services, Units and Mounts.
type Baseline struct {
	// Services has the containers too.
	Services []Service `json:"services,omitempty"`
	// Units has the other active units that a boot starts, such as sockets. They may end, but must not fail.
	Units    []string  `json:"units,omitempty"`
	Mounts   []Mount   `json:"mounts,omitempty"`
	Programs []Program `json:"programs,omitempty"`
	Tables   []Table   `json:"tables,omitempty"`
	Sites    Sites     `json:"sites,omitempty"`
	// Forwarding has the kernel's settings of forwarding that were on.
	Forwarding []string `json:"forwarding,omitempty"`
	// Neighbours has the other Unix sockets in the directories of the services' own. They needn't be back.
	Neighbours []string `json:"neighbours,omitempty"`

	// NeedsProbation is true if a restart has hidden the loss of a site for a while. An undo restarts too, so a few good looks prove nothing.
	NeedsProbation bool `json:"needs_probation,omitempty"`
	// lacksBackend is true if Without has met the loss of a service that used to listen.
	lacksBackend bool
	// isBetweenTurns is true if no package can have caused a change.
	isBetweenTurns bool
}

// Rules has the config's settings for the comparison.
type Rules struct {
	Ignore Patterns
	// Observe is the time between the two looks that show a crash loop.
	Observe time.Duration
	// FailedRestarts has the restarts that no host may repeat.
	FailedRestarts []FailedRestart
}

// UsualObservation is the default of Rules.Observe.
const UsualObservation = 30 * time.Second

const (
	usualMaturity = 20 * time.Second
	usualRecovery = time.Minute
)

// Maturity is how long a service must have run to count as lasting. A younger one may be a job of the boot, or in a crash loop.
func (r Rules) Maturity() time.Duration { return min(r.Observe, usualMaturity) }

// Recovery is how long a service must run after it has restarted by itself, for a later look at its host to be clean.
func (r Rules) Recovery() time.Duration { return min(r.Observe, usualRecovery) }

// Of returns a baseline that knows only the names of some services.
func Of(services ...string) (b Baseline) {
	for _, name := range services {
		b.Services = append(b.Services, Service{Name: name})
	}
	return b
}

// Take returns the baseline of a look from PrecheckCommand. It also has the services in due, whether or not they run.
func Take(l Observation, rules Rules, due ...string) Baseline {
	b := Of(due...)
	for i, name := range due {
		b.Services[i].Worker = l.Unit(name).exits == Clean
	}
	for _, p := range parts {
		if p.take != nil {
			p.take(&b, l, rules)
		}
	}
	return b
}

// index returns the place of a service in Services, or -1.
func (b Baseline) index(service string) int {
	return slices.IndexFunc(b.Services, func(s Service) bool { return s.Name == service })
}

// Has reports whether a service or a site belongs to the baseline.
func (b Baseline) Has(name string) bool { return b.index(name) >= 0 || len(b.Sites.Named(name)) > 0 }

// Subjects returns the subjects with which InspectCommand reads all that Compare needs.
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

// Keep adds what an earlier baseline has, so that the damage of a failed change doesn't pass for normal.
func (b *Baseline) Keep(earlier Baseline, now Observation) {
	for _, s := range earlier.Services {
		s.Invocation = now.Unit(s.Name).invocation()
		s.PID = now.Unit(s.Name).mainPID()
		s.Requested = false
		s.ByHand = !now.Unit(s.Name).Boots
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
	b.Sites = slices.Concat(earlier.Sites, b.Sites.Where(func(s Site) bool {
		_, isKept := earlier.Sites.Find(s.SiteRequest)
		return !isKept
	}))
}

func union[S ~[]T, T comparable](all, more S) S {
	for _, one := range more {
		if !slices.Contains(all, one) {
			all = append(all, one)
		}
	}
	return all
}

// Request adds a service that is to be restarted, whether or not it runs. If it only groups others, as postgresql does, those
// that a boot starts are added too.
func (b *Baseline) Request(service string, now Observation) {
	asked := now.Unit(service)
	for _, name := range asked.units("Id", "ConsistsOf") {
		u := now.Unit(name)
		isMember := asked.is("Type", "oneshot") && u.Boots && u.isService() && !u.IsJob()
		if name != asked.Name && !isMember {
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

// Required returns the services, containers and sites that work on a host which has passed its comparison.
func (b Baseline) Required(ignore Patterns) (names []string) {
	for _, s := range b.Services {
		if !s.MayExit && !ignore.HasService(s.Name) {
			names = append(names, s.Name)
		}
	}
	return append(names, b.Sites.Where(func(s Site) bool { return s.Only == "" && !ignore.HasSite(s) }).Names()...)
}
