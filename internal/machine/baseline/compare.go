package baseline

import (
	"slices"
)

// Loss is a difference between a baseline and a later observation.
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
	// Path is the URL path at which a site failed after a redirect.
	Path string `json:"path,omitempty"`

	// MayBeSlow is true if the service runs, and may only need more time to listen or to answer.
	MayBeSlow bool `json:"-"`
	// MayHaveMoved is true if a disabled service was stopped cleanly, as a cluster manager does it.
	MayHaveMoved bool `json:"-"`
}

// LossKind says what happened to something in a baseline.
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
	Unstarted   LossKind = "unstarted" // A container without a restart policy stopped with Docker.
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
	Moved    LossKind = "moved"    // Another host took the service over.
	Ended    LossKind = "ended"    // A container finished its work.
	Expected LossKind = "foreseen" // A site lacks a back end that moved, or was switched off.
	// SwitchedOff is a service that was stopped and disabled, but not by a package. Detail is the instance that took its place, or "".
	SwitchedOff LossKind = "switched-off"
)

// failingKinds lists the kinds of loss that fail a host. Each kind may be the cause of those after it.
var failingKinds = []LossKind{
	Unreadable, Unmounted, AddressGone, Crashing, Failed, Silent, Starting, Stopped, Missing, Unstarted, StaleMount, ForwardingOff,
	Unhealthy, PortClosed, AddressClosed, SocketGone, ProgramGone, TableGone, InputGone, ConfigFails, SiteFails, Unsteady, SiteSilent,
	SiteUnasked,
}

// IsOfService reports whether a loss names a service or a container, which has a log.
func (loss Loss) IsOfService() bool {
	if loss.Part == PartLogins || loss.Part == PartFirewall || loss.IsOfSite() {
		return false
	}

	hasUnitSuffix := Plain(loss.Name) != loss.Name
	return hasUnitSuffix
}

// HasLog reports whether a log may explain why something no longer works after a change, as the journal of a failed service does.
// No log explains a missing firewall table or IP address, for example.
func (loss Loss) HasLog() bool {
	isUnit := loss.Part != PartLogins && loss.Part != PartFirewall
	kindsWithoutLog := []LossKind{Unreadable, Missing, AddressGone, StaleMount, ForwardingOff, ConfigFails, SiteUnasked}
	return isUnit && !slices.Contains(kindsWithoutLog, loss.Kind)
}

// NeedsStart reports whether something stays broken until a person starts it or switches it on, whichever package versions the host has.
// An example is a container without a restart policy that stopped with Docker.
func (loss Loss) NeedsStart() bool {
	return slices.Contains([]LossKind{Unstarted, ProgramGone, StaleMount, ForwardingOff}, loss.Kind)
}

// NeedsPerson reports whether an undo of packages would be useless, because a person has to start what no longer works on a host.
// Besides web sites, at least one thing must be lost, and each must need such a start, as a container without a restart policy does.
// Those losses then explain the lost sites too.
func NeedsPerson(lost []Loss) bool {
	mayNeedUndo := func(loss Loss) bool { return !loss.NeedsStart() && !loss.IsOfSite() }
	return len(lost) > 0 && !OnlySites(lost) && !slices.ContainsFunc(lost, mayNeedUndo)
}

// BlamesNoPackage reports whether the likeliest cause of the losses, which is the first, is a stale bind mount. Any update could have
// caused that, so no particular package is to blame.
func BlamesNoPackage(lost []Loss) bool { return len(lost) > 0 && lost[0].Kind == StaleMount }

// Compare finds what worked on a host before a change and is different now. Each difference is a loss.
// lost contains those that fail the host, such as a crashed service or a closed port, with the likeliest cause first.
// reported contains the harmless ones, such as a renamed service.
func (b Baseline) Compare(obs Observation, ignore Patterns) (lost, reported []Loss) {
	if !obs.HasUnits() {
		return []Loss{{Kind: Unreadable, Detail: obs.Unread}}, nil
	}

	// Each part of the baseline, such as the services, the ports or the mounts, has its own comparison.
	for _, p := range parts {
		if p.compare == nil {
			continue
		}

		for _, loss := range p.compare(b, obs, ignore) {
			loss.Part = p.name
			// The service whose restart was requested has to be back, even if the config ignores its whole part.
			if ignore.hasPart(p.name) && !b.isRequestedIn(p.name, loss.Name) {
				continue
			}

			if slices.Contains(failingKinds, loss.Kind) {
				lost = append(lost, loss)
			} else {
				reported = append(reported, loss)
			}
		}
	}

	slices.SortStableFunc(lost, func(a, b Loss) int { return slices.Index(failingKinds, a.Kind) - slices.Index(failingKinds, b.Kind) })
	return lost, reported
}

// isRequestedIn reports whether a service belongs to a part, and its restart was requested.
func (b Baseline) isRequestedIn(p Part, service string) bool {
	i := b.index(service)
	return i >= 0 && b.Services[i].Requested && b.Services[i].part() == p
}

// IsWhole reports whether each service of the baseline is active, and all else that worked before still works, except perhaps web sites.
func (b Baseline) IsWhole(obs Observation, ignore Patterns) bool {
	lost, _ := b.Compare(obs, ignore)
	lostAtMostSites := len(lost) == 0 || OnlySites(lost)
	isDown := func(s Service) bool { return !obs.Unit(s.Name).IsActive() }
	return lostAtMostSites && !slices.ContainsFunc(b.Services, isDown)
}

// Recheck returns what no longer works on a host that passed the comparison with its baseline earlier.
// A service in a crash loop is running in most observations, so a service also counts as lost if it just restarted by itself.
// The caller inspects the host again until Rules.Recovery is over.
func (b Baseline) Recheck(obs Observation, rules Rules) []Loss {
	lost, _ := b.Compare(obs, rules.Ignore)
	for _, s := range b.watched(obs, rules.Ignore) {
		u := obs.Unit(s.Name)
		justRestarted := u.runs() && u.hasRestarted() && u.age < rules.Recovery()
		if justRestarted && !s.expectsRestarts(u) {
			lost = slices.Insert(lost, 0, s.loss(Crashing))
		}
	}
	return lost
}

// Without returns the baseline without the services and sites that are gone for a harmless reason, so that no comparison expects them back.
// reported contains those harmless losses, such as a service that moved to another host.
// If a service moved, or was switched off without a successor, the sites that it served are removed too.
func (b Baseline) Without(reported []Loss) Baseline {
	for _, loss := range reported {
		// For a service that was switched off, Detail names the instance that took its place.
		hasNoSuccessor := loss.Kind == SwitchedOff && loss.Detail == ""
		isGone := loss.Kind == Moved || hasNoSuccessor
		if i := b.index(loss.Name); i >= 0 {
			if isGone && b.Services[i].listens() {
				// This explains why a site may now answer with a gateway error, such as 502.
				b.lacksBackend = true
			}
			b.Services = slices.Concat(b.Services[:i], b.Services[i+1:])
		}

		// A site whose address moved stays, because the address may return.
		b.Sites = b.Sites.Where(func(s Site) bool {
			lostItsServer := isGone && s.Server == loss.Name
			isExpectedToFail := loss.Kind == Expected && s.Name == loss.Name
			return !lostItsServer && !isExpectedToFail
		})
	}

	return b
}
