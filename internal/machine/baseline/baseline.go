// Package baseline says whether a host with systemd still does its job after a change.
//
// A host prints facts, which Read turns into a Look. Before the change, Take keeps the lasting part of a look as the host's Baseline.
// Afterwards, a Watch compares further looks with it. Look.Hazards says beforehand which restart or reboot would fail.
// The package is pure, and has no sentences for people.
package baseline

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Baseline is what has to be back on a host after a change.
type Baseline struct {
	Services []Service `json:"services,omitempty"`
	// Units has the other active units that a boot starts, such as sockets. They may end, but must not fail.
	Units  []string `json:"units,omitempty"`
	Mounts []Mount  `json:"mounts,omitempty"`
}

// Service is a service that is meant to run all the time.
type Service struct {
	Name  string `json:"name"`
	Ports []Port `json:"ports,omitempty"`
	// Invocation and PID change when the service restarts. nginx can replace its processes within one invocation.
	Invocation string `json:"invocation,omitempty"`
	PID        int    `json:"pid,omitempty"`
	// ConfigPassed is true if the service has passed the test of its config.
	ConfigPassed bool `json:"config_passed,omitempty"`
	// Restless is true if the service had just restarted by itself, as a worker may after each job. Further restarts are no fault.
	Restless bool `json:"restless,omitempty"`
	// Optional is true if approvers were told that the service won't be back. Its loss is only reported.
	Optional bool `json:"optional,omitempty"`
	// MayExit is true for a requested service that needs no process to be active, and had none.
	MayExit bool `json:"may_exit,omitempty"`
	// Requested is true if the change is a restart of this service. It has to be active afterwards, even if the config ignores it.
	Requested bool `json:"requested,omitempty"`
}

// Port is a TCP port on which a service listens.
type Port struct {
	Number int  `json:"number"`
	Public bool `json:"public,omitempty"` // Public is false if only the host itself can connect.
}

// Mount is a mounted filesystem.
type Mount struct {
	Point  string `json:"point"`
	ByHand bool   `json:"by_hand,omitempty"` // No boot is known to mount it, so its loss is only reported.
}

// Rules has the config's settings for the comparison.
type Rules struct {
	Ignore Patterns
	// Observe is the time between the two looks that show a crash loop.
	Observe time.Duration
}

// UsualObservation is the default of Rules.Observe.
const UsualObservation = 30 * time.Second

// Maturity is how long a service must have run to count as lasting. A younger one may be a job of the boot, or in a crash loop.
func (r Rules) Maturity() time.Duration { return min(r.Observe, 20*time.Second) }

// Recovery is how long a service must run after it has restarted by itself, for a later look at its host to be clean.
func (r Rules) Recovery() time.Duration { return min(r.Observe, time.Minute) }

// firstRandomPort is the lowest port that Linux gives to a program which asks for any.
const firstRandomPort = 32768

// Take returns the baseline of a look from ForeseeCommand.
func Take(l Look, rules Rules) (b Baseline) {
	for _, u := range l.units {
		onlyGroups := strings.HasSuffix(u.Name, ".target")
		isMount := !u.is("Where", "")
		switch {
		case l.isLasting(*u) && u.age >= rules.Maturity():
			s := l.serviceOf(*u)
			s.Restless = !u.is("NRestarts", "") && u.age < 2*rules.Observe
			b.Services = append(b.Services, s)
		case u.Boots && u.IsActive() && !u.runs() && !u.hasTimer() && !onlyGroups && !isMount:
			b.Units = append(b.Units, u.Name)
		}
	}
	b.Mounts = l.lastingMounts()
	return b
}

// Immaturity returns how much longer the youngest service has to run before Take counts it. It is 0 if Take counts all.
func (l Look) Immaturity(rules Rules) (longest time.Duration) {
	for _, u := range l.units {
		if l.isLasting(*u) && !rules.Ignore.HasUnit(u.Names()...) {
			longest = max(longest, rules.Maturity()-u.age)
		}
	}
	return longest
}

// ofLogins has the services that come and go with the people who log in.
var ofLogins = Patterns{"*getty*", "user@*"}

// isLasting reports whether a service runs, and is meant to run all the time.
func (l Look) isLasting(u Unit) bool {
	if !u.runs() || u.hasTimer() || ofLogins.HasUnit(u.Name) {
		return false
	}
	return u.Boots || l.isStartedByHand(u) || (u.is("UnitFileState", "enabled") && !u.isOnDemand())
}

// isStartedByHand reports whether nothing that systemd knows would start a service again.
func (l Look) isStartedByHand(u Unit) bool {
	comesByItself := func(starter string) bool {
		other := l.Unit(starter)
		return strings.HasSuffix(starter, ".device") || other.isOnDemand() || other.is("UnitFileState", "enabled")
	}
	isOff := u.is("UnitFileState", "disabled", "masked", "linked", "generated", "indirect", "enabled-runtime")
	return isOff && !u.Boots && !u.isOnDemand() && !slices.ContainsFunc(u.starters(), comesByItself)
}

func (l Look) serviceOf(u Unit) Service {
	s := Service{Name: u.Name, Invocation: u.invocation(), PID: u.mainPID(), ConfigPassed: u.config.passed}
	s.MayExit = !u.runs() && u.is("RemainAfterExit", "yes")
	public := map[int]bool{}
	for _, on := range l.listeners {
		if on.unit == u.Name && on.Number < firstRandomPort {
			public[on.Number] = public[on.Number] || on.Public
		}
	}
	for _, number := range slices.Sorted(maps.Keys(public)) {
		s.Ports = append(s.Ports, Port{Number: number, Public: public[number]})
	}
	return s
}

var (
	// passingMounts has the directories whose mounts belong to the kernel, to logins or to containers.
	passingMounts = Patterns{"/run", "/proc", "/sys", "/dev", "/tmp", "/snap", "/var/snap/*", "/var/lib/lxcfs", "/var/lib/docker/*",
		"/var/lib/containerd/*", "/var/lib/containers/*", "/var/lib/kubelet/*", "/var/lib/lx[cd]/*", "/var/lib/incus/*"}
	// passingTypes has the filesystems that containers and logins mount wherever they keep their files.
	passingTypes = []string{"overlay", "nsfs", "ecryptfs", "fuse.fuse-overlayfs", "fuse.portal", "fuse.gvfsd-fuse"}
)

// lastingMounts returns the mounts that are meant to stay. The root is left out, because a host without it doesn't answer.
func (l Look) lastingMounts() (mounts []Mount) {
	hasUnit := map[string]bool{}
	for _, u := range l.units {
		if u.Boots && u.file() != "" {
			hasUnit[u.properties["Where"]] = true
		}
	}
	for _, point := range slices.Sorted(maps.Keys(l.mounts)) {
		kind := l.mounts[point]
		onDemand := Patterns(l.automatic).hasMount(point) || strings.Contains(point, "/.zfs/")
		if point == "/" || passingMounts.hasMount(point) || slices.Contains(passingTypes, kind) || onDemand {
			continue
		}
		// ZFS keeps its own list of what to mount.
		boots := hasUnit[point] || slices.Contains(l.fstab, point) || kind == "zfs"
		mounts = append(mounts, Mount{Point: point, ByHand: !boots})
	}
	return mounts
}

// index returns the place of a service in Services, or -1.
func (b Baseline) index(service string) int {
	return slices.IndexFunc(b.Services, func(s Service) bool { return s.Name == service })
}

// Has reports whether a service belongs to the baseline.
func (b Baseline) Has(service string) bool { return b.index(service) >= 0 }

// Names returns the baseline's services, as subjects for LookCommand.
func (b Baseline) Names() (names []string) {
	for _, s := range b.Services {
		names = append(names, s.Name)
	}
	return names
}

// Keep adds what an earlier baseline has, so that the damage of a failed change doesn't pass for normal.
func (b *Baseline) Keep(earlier Baseline, now Look) {
	for _, s := range earlier.Services {
		s.Invocation = now.Unit(s.Name).invocation()
		s.PID = now.Unit(s.Name).mainPID()
		s.Requested = false
		if i := b.index(s.Name); i >= 0 {
			b.Services[i] = s
		} else {
			b.Services = append(b.Services, s)
		}
	}
	b.Units = slices.Compact(slices.Sorted(slices.Values(slices.Concat(b.Units, earlier.Units))))
	for _, m := range earlier.Mounts {
		if !slices.Contains(b.Mounts, m) {
			b.Mounts = append(b.Mounts, m)
		}
	}
}

// Request adds a service that is to be restarted, whether or not it runs. If it only groups others, as postgresql does, those
// that a boot starts are added too.
func (b *Baseline) Request(service string, now Look) {
	asked := now.Unit(service)
	for _, name := range asked.units("Id", "ConsistsOf") {
		u := now.Unit(name)
		isMember := asked.is("Type", "oneshot") && u.Boots && u.isService() && !u.IsJob()
		if name != asked.Name && !isMember {
			continue
		}
		if !b.Has(name) {
			b.Services = append(b.Services, now.serviceOf(u))
		}
		b.Services[b.index(name)].Requested = true
		b.Services[b.index(name)].Optional = false
	}
}

// Excuse makes the loss of a service something that is only reported.
func (b *Baseline) Excuse(service string) {
	if i := b.index(service); i >= 0 {
		b.Services[i].Optional = true
	}
}

// Required returns the services that run on a host which has passed its comparison.
func (b Baseline) Required(ignore Patterns) (names []string) {
	for _, s := range b.Services {
		if !s.Optional && !s.MayExit && !ignore.HasUnit(s.Name) {
			names = append(names, s.Name)
		}
	}
	return names
}
