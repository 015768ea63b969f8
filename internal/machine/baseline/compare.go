package baseline

import (
	"slices"
)

// Loss is a difference between a baseline and a later look.
type Loss struct {
	Kind LossKind `json:"kind"`
	// Name is a unit or a mount point.
	Name string `json:"name,omitempty"`
	Port int    `json:"port,omitempty"`
	// Detail is the complaint of a config test, the new name of a service, or why the host couldn't be read.
	Detail string `json:"detail,omitempty"`
}

// LossKind says what has become of a part of a baseline.
type LossKind string

// The kinds of loss that fail a host.
const (
	Unreadable  LossKind = "unreadable"
	Unmounted   LossKind = "unmounted"
	Crashing    LossKind = "crashing"
	Failed      LossKind = "failed"
	Starting    LossKind = "starting"
	Stopped     LossKind = "stopped"
	PortClosed  LossKind = "port"
	ConfigFails LossKind = "config" // The service still runs, but wouldn't survive its next restart.
)

// The kinds of loss that are only reported.
const (
	Removed  LossKind = "removed"
	Renamed  LossKind = "renamed"
	Foreseen LossKind = "foreseen" // No boot was going to bring the service or the mount back.
)

// failing has the kinds of loss that fail a host. Each may be the cause of those after it.
var failing = []LossKind{Unreadable, Unmounted, Crashing, Failed, Starting, Stopped, PortClosed, ConfigFails}

// Compare returns the losses that fail a host, the likeliest cause first, and those that are only reported.
func (b Baseline) Compare(l Look, ignore Patterns) (lost, reported []Loss) {
	if !l.HasUnits() {
		return []Loss{{Kind: Unreadable, Detail: l.Unread}}, nil
	}
	var all []Loss
	for _, s := range b.watched(l, ignore) {
		all = append(all, b.compareService(s, l, ignore)...)
	}
	for _, name := range b.Units {
		u := l.Unit(name)
		if u.Exists() && (u.hasFailed() || u.isStarting()) && !b.Has(name) && !ignore.HasUnit(u.Names()...) {
			all = append(all, Loss{Kind: u.whyDown(), Name: name})
		}
	}
	all = append(all, b.compareMounts(l, ignore)...)
	for _, loss := range all {
		if slices.Contains(failing, loss.Kind) {
			lost = append(lost, loss)
		} else {
			reported = append(reported, loss)
		}
	}
	slices.SortStableFunc(lost, func(a, b Loss) int { return slices.Index(failing, a.Kind) - slices.Index(failing, b.Kind) })
	return lost, reported
}

// Recheck returns the losses of a host that has passed. A service in a crash loop runs at most looks, so a service also counts as
// lost while it has only just restarted by itself. The caller looks again until Rules.Recovery could have passed.
func (b Baseline) Recheck(l Look, rules Rules) []Loss {
	lost, _ := b.Compare(l, rules.Ignore)
	for _, s := range b.watched(l, rules.Ignore) {
		if u := l.Unit(s.Name); u.runs() && !s.Restless && !u.is("NRestarts", "") && u.age < rules.Recovery() {
			lost = slices.Insert(lost, 0, Loss{Kind: Crashing, Name: s.Name})
		}
	}
	return lost
}

// watched returns the services that the config doesn't ignore.
func (b Baseline) watched(l Look, ignore Patterns) []Service {
	return slices.DeleteFunc(slices.Clone(b.Services), func(s Service) bool {
		return !s.Requested && (ignore.HasUnit(s.Name) || ignore.HasUnit(l.Unit(s.Name).Names()...))
	})
}

func (b Baseline) compareService(s Service, l Look, ignore Patterns) (losses []Loss) {
	u := l.Unit(s.Name)
	switch {
	case u.runs(), u.IsActive() && s.MayExit:
	case !u.Exists():
		return []Loss{{Kind: Removed, Name: s.Name}}
	case l.isIdle(u):
		return nil
	case s.Optional:
		return []Loss{{Kind: Foreseen, Name: s.Name}}
	default:
		for _, heir := range b.possibleHeirs(u, l) {
			if owner := l.owners[u.file()]; owner != "" && owner == l.owners[heir.file()] {
				return []Loss{{Kind: Renamed, Name: s.Name, Detail: heir.Name}}
			}
		}
		return []Loss{{Kind: u.whyDown(), Name: s.Name}}
	}
	if u.Name != s.Name {
		losses = append(losses, Loss{Kind: Renamed, Name: s.Name, Detail: u.Name})
	}
	for _, port := range s.Ports {
		serves := func(on listener) bool { return on.Number == port.Number && (on.Public || !port.Public) }
		if !slices.ContainsFunc(l.listeners, serves) && !ignore.hasPort(port.Number) && !slices.Contains(l.Gaps, NoPorts) {
			losses = append(losses, Loss{Kind: PortClosed, Name: s.Name, Port: port.Number})
		}
	}
	if s.ConfigPassed && u.complaint() != "" {
		losses = append(losses, Loss{Kind: ConfigFails, Name: s.Name, Detail: u.complaint()})
	}
	return losses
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
func (l Look) isIdle(u Unit) bool {
	waits := slices.ContainsFunc(u.units("TriggeredBy"), func(trigger string) bool { return l.Unit(trigger).IsActive() })
	return u.IsStopped() && !u.isStarting() && (waits || (!u.Boots && !u.is("BusName", "")))
}

// possibleHeirs returns the new services that may have taken the place of one which is switched off.
func (b Baseline) possibleHeirs(old Unit, l Look) (heirs []Unit) {
	if old.Boots || !old.IsStopped() {
		return nil
	}
	for _, u := range l.units {
		if u.Boots && l.isLasting(*u) && !b.Has(u.Name) && u.file() != old.file() {
			heirs = append(heirs, *u)
		}
	}
	return heirs
}

func (b Baseline) compareMounts(l Look, ignore Patterns) (losses []Loss) {
	for _, m := range b.Mounts {
		isComing := func(u *Unit) bool { return u.is("Where", m.Point) && u.isStarting() }
		switch {
		case l.mounts[m.Point] != "", ignore.hasMount(m.Point), slices.Contains(l.automatic, m.Point), slices.Contains(l.Gaps, NoMounts):
		case m.ByHand:
			losses = append(losses, Loss{Kind: Foreseen, Name: m.Point})
		case slices.ContainsFunc(l.units, isComing):
			losses = append(losses, Loss{Kind: Starting, Name: m.Point})
		default:
			losses = append(losses, Loss{Kind: Unmounted, Name: m.Point})
		}
	}
	return losses
}

// Without returns the baseline without the services whose loss a host has passed with.
func (b Baseline) Without(reported []Loss) Baseline {
	b.Services = slices.DeleteFunc(slices.Clone(b.Services), func(s Service) bool {
		return slices.ContainsFunc(reported, func(loss Loss) bool { return loss.Name == s.Name })
	})
	return b
}
