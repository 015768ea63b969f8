package baseline

import (
	"slices"
)

// Loss is a difference between a baseline and a later look.
type Loss struct {
	Kind LossKind `json:"kind"`
	Part Part     `json:"part,omitempty"` // A loss that release 1.3.0 stored has none.
	// Name is a unit, a container, a site, a program, a table, an address, a setting or a mount point.
	Name string `json:"name,omitempty"`
	Port int    `json:"port,omitempty"`
	// Detail is the complaint of a config test, the new name or host of a service, the path of a socket or of a mount's source, an
	// address, the family of a table, the server of a site, or why the host couldn't be read.
	Detail string `json:"detail,omitempty"`
	// Was and Is are the statuses of a site.
	Was HTTPStatus `json:"was,omitempty"`
	Is  HTTPStatus `json:"is,omitempty"`
	// Path is where a site has failed after a redirect.
	Path string `json:"path,omitempty"`

	// MayBeSlow is true if a service runs, and may not have got as far as to listen or to answer.
	MayBeSlow bool `json:"-"`
	// MayHaveMoved is true if a disabled service was stopped cleanly, as a cluster manager does it.
	MayHaveMoved bool `json:"-"`
}

// LossKind says what has become of a part of a baseline.
type LossKind string

// The kinds of loss that fail a host.
const (
	Unreadable  LossKind = "unreadable"
	Unmounted   LossKind = "unmounted"
	Crashing    LossKind = "crashing"
	Failed      LossKind = "failed"
	Silent      LossKind = "silent" // Docker runs, and doesn't list its containers.
	Starting    LossKind = "starting"
	Stopped     LossKind = "stopped"
	Missing     LossKind = "missing"   // No service or container has the name.
	Unstarted   LossKind = "unstarted" // A container without a restart policy has stopped with Docker.
	Unhealthy   LossKind = "unhealthy"
	PortClosed  LossKind = "port"
	SocketGone  LossKind = "socket"
	ProgramGone LossKind = "program"
	TableGone   LossKind = "table"
	InputGone   LossKind = "input" // A table has rules, but no longer any for the packets to the host itself.
	SiteFails   LossKind = "site"  // A site answers with 500 or above, or with a new 4xx.
	SiteSilent  LossKind = "site-silent"
	SiteUnasked LossKind = "site-unasked"
	Unsteady    LossKind = "unsteady" // A site that was steady fails some requests.
	ConfigFails LossKind = "config"   // The service still runs, but wouldn't survive its next restart.

	AddressGone   LossKind = "address"        // The host lacks an address on which a service listened.
	AddressClosed LossKind = "address-closed" // The host has that address, and the service listens only on others.
	StaleMount    LossKind = "stale-mount"
	ForwardingOff LossKind = "forwarding"
)

// The kinds of loss that are only reported.
const (
	Removed  LossKind = "removed" // The service no longer exists, and its ports and sockets still listen.
	Renamed  LossKind = "renamed"
	Moved    LossKind = "moved"    // Another host has taken the service over.
	Ended    LossKind = "ended"    // A container has done its work.
	Expected LossKind = "foreseen" // A site lacks a back end that has moved, or was switched off.
	// SwitchedOff is a service that was stopped and disabled, and by no package. Detail is the instance that has taken its place, or "".
	SwitchedOff LossKind = "switched-off"
)

// failing has the kinds of loss that fail a host. Each may be the cause of those after it.
var failing = []LossKind{Unreadable, Unmounted, AddressGone, Crashing, Failed, Silent, Starting, Stopped, Missing, Unstarted, StaleMount,
	ForwardingOff, Unhealthy, PortClosed, AddressClosed, SocketGone, ProgramGone, TableGone, InputGone, ConfigFails, SiteFails, Unsteady,
	SiteSilent, SiteUnasked}

// IsOfService reports whether a loss names a service or a container, which has a log.
func (loss Loss) IsOfService() bool {
	return loss.Part != PartLogins && loss.Part != PartFirewall && !loss.IsOfSite() && Plain(loss.Name) != loss.Name
}

// HasLog reports whether the journal of what a loss names may explain it.
func (loss Loss) HasLog() bool {
	isUnit := loss.Part != PartLogins && loss.Part != PartFirewall
	return isUnit && !slices.Contains([]LossKind{Unreadable, Missing, AddressGone, StaleMount, ForwardingOff, ConfigFails, SiteUnasked}, loss.Kind)
}

// NeedsStart reports whether only a person can end a loss, whichever versions the host has.
func (loss Loss) NeedsStart() bool {
	return slices.Contains([]LossKind{Unstarted, ProgramGone, StaleMount, ForwardingOff}, loss.Kind)
}

// NeedsPerson reports whether no undo would end some losses. Those that NeedsStart is true for explain the sites among them.
func NeedsPerson(lost []Loss) bool {
	mayNeedUndo := func(loss Loss) bool { return !loss.NeedsStart() && !loss.IsOfSite() }
	return len(lost) > 0 && !OnlySites(lost) && !slices.ContainsFunc(lost, mayNeedUndo)
}

// BlamesNoPackage reports whether the likeliest cause of some losses is one that any update could have had.
func BlamesNoPackage(lost []Loss) bool { return len(lost) > 0 && lost[0].Kind == StaleMount }

// Compare returns the losses that fail a host, the likeliest cause first, and those that are only reported.
func (b Baseline) Compare(l Observation, ignore Patterns) (lost, reported []Loss) {
	if !l.HasUnits() {
		return []Loss{{Kind: Unreadable, Detail: l.Unread}}, nil
	}

	for _, p := range parts {
		if p.compare == nil {
			continue
		}

		for _, loss := range p.compare(b, l, ignore) {
			loss.Part = p.name
			switch i := b.index(loss.Name); {
			case ignore.hasPart(p.name) && (i < 0 || !b.Services[i].Requested || b.Services[i].part() != p.name):
			case slices.Contains(failing, loss.Kind):
				lost = append(lost, loss)
			default:
				reported = append(reported, loss)
			}
		}
	}

	slices.SortStableFunc(lost, func(a, b Loss) int { return slices.Index(failing, a.Kind) - slices.Index(failing, b.Kind) })
	return lost, reported
}

// IsWhole reports whether each service is active, and nothing but sites is lost.
func (b Baseline) IsWhole(l Observation, ignore Patterns) bool {
	lost, _ := b.Compare(l, ignore)
	isDown := func(s Service) bool { return !l.Unit(s.Name).IsActive() }
	return (len(lost) == 0 || OnlySites(lost)) && !slices.ContainsFunc(b.Services, isDown)
}

// Recheck returns the losses of a host that has passed. A service in a crash loop runs at most looks, so a service also counts as
// lost while it has only just restarted by itself. The caller looks again until Rules.Recovery could have passed.
func (b Baseline) Recheck(l Observation, rules Rules) []Loss {
	lost, _ := b.Compare(l, rules.Ignore)
	for _, s := range b.watched(l, rules.Ignore) {
		if u := l.Unit(s.Name); u.runs() && !s.Restless && !s.worksAs(u) && u.hasRestarted() && u.age < rules.Recovery() {
			lost = slices.Insert(lost, 0, s.loss(Crashing))
		}
	}
	return lost
}

// Without returns the baseline without the services and sites whose loss a host has passed with.
func (b Baseline) Without(reported []Loss) Baseline {
	for _, loss := range reported {
		isGone := loss.Kind == Moved || loss.Kind == SwitchedOff && loss.Detail == ""
		if i := b.index(loss.Name); i >= 0 {
			b.lacksBackend = b.lacksBackend || isGone && b.Services[i].listens()
			b.Services = slices.Concat(b.Services[:i], b.Services[i+1:])
		}
		// A site whose address has moved stays, because the address may return.
		b.Sites = b.Sites.Where(func(s Site) bool {
			return (!isGone || s.Server != loss.Name) && (loss.Kind != Expected || s.Name != loss.Name)
		})
	}

	return b
}
