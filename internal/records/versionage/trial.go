package versionage

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
)

// This file says for how long a version was seen working on a machine.

// Bench is a machine on which versions are tested.
type Bench struct {
	Name   string
	State  machine.State
	Ignore baseline.Patterns
	// IsOut is true if a run has left the machine drained or half changed.
	IsOut bool
	// Roles has the roles that each ALS patch restarts. Every role counts against software that has no entry.
	Roles map[string][]string
}

// repeatedAt is the number of the spell from which a service that keeps failing during a test counts against any version.
// alsbot doesn't see all that a service loads, such as the modules of an interpreter.
const repeatedAt = 3

// setback is a spell that matters to a version.
type setback struct {
	machine.Spell
	service    string // service is "" for a failed check or a role.
	isOwn      bool   // The service owns or loads the version, or nobody knows.
	isRepeated bool
}

// Try returns how a version stands at a time, which may lie ahead. It passes if it has worked for long enough by then.
// A fault of a service that owns or loads it sets its time back to zero, unless an undo has ended that fault.
// During any other fault or outage, its time stands still.
func (b Bench) Try(one model.Software, stay Stay, at time.Time, enough time.Duration) model.Trial {
	setbacks := b.setbacks(one, stay)
	broken := model.Trial{Node: b.Name}
	now := time.Now()
	if b.IsOut && stay.Until.IsZero() {
		broken.Why = model.Broken
		b.State.NoteUndo(now) // b is a copy, which shows what an undo at this moment would leave.
		stay.Since = cmp.Or(stay.Since, now)
	}

	for i, s := range setbacks {
		if s.Lasts() {
			broken.Why, broken.Service = model.Broken, cmp.Or(broken.Service, s.service)
			setbacks[i].Until = now
		}
	}

	if broken.Why == "" {
		return b.count(stay, setbacks, at, enough)
	}

	broken.Suspended = b.count(stay, setbacks, at, enough).Why == ""
	return broken
}

// count returns how a version stands after setbacks that have all ended.
func (b Bench) count(stay Stay, setbacks []setback, at time.Time, enough time.Duration) model.Trial {
	trial := model.Trial{Node: b.Name, Since: stay.Since}
	at = cmp.Or(stay.Until, at)
	away := slices.Concat(b.State.Absences, b.State.Undone, machine.Absences{stay.Away})
	idle := slices.Clone(away)
	for _, s := range setbacks {
		idle = append(idle, s.Spell)
	}

	var lastFailed, setBackBy string
	for _, s := range setbacks {
		if !s.Until.After(trial.Since) {
			continue
		}
		lastFailed = cmp.Or(s.service, lastFailed)
		if !b.State.WasUndone(s.Spell) && (s.isOwn || s.isRepeated && idle.Outside(trial.Since, s.From) < enough) {
			trial.Since = s.Until
			setBackBy = s.service
		}
	}

	blamed := cmp.Or(setBackBy, lastFailed)
	switch {
	case stay.Since.IsZero():
		trial.Why = model.NotRunning
	case !trial.Since.After(at) && idle.Outside(trial.Since, at) >= enough:
	case b.State.Absences.Lasts():
		trial.Why = model.Unread
	case blamed != "" && away.Outside(stay.Since, at) >= enough:
		trial.Why, trial.Service = model.Interrupted, blamed
	default:
		trial.Why = model.TooNew
	}

	return trial
}

// setbacks returns the spells that matter to a version, the oldest first. Trouble that is older than the version matters only if it is
// the version's own, and trouble after its replacement doesn't.
func (b Bench) setbacks(one model.Software, stay Stay) (all []setback) {
	add := func(service string, isOwn bool, spells ...machine.Spell) {
		count := 0
		for _, spell := range spells {
			if spell.From.IsZero() || !stay.Until.IsZero() && !spell.From.Before(stay.Until) {
				continue
			}
			if spell.From.After(stay.Since) && !b.State.WasUndone(spell) {
				count++
			}
			all = append(all, setback{Spell: spell, service: baseline.Called(service), isOwn: isOwn, isRepeated: count >= repeatedAt})
		}
	}

	add("", false, b.State.UnhealthyBefore.With(b.State.Unhealthy)...)
	for role, spell := range b.State.RolesDown {
		if own := b.Roles[one.Name]; len(own) == 0 || slices.Contains(own, role) || slices.Contains(own, "all") {
			add("", true, spell)
		}
	}

	came := cmp.Or(stay.After, stay.Since) // Release 1.3.0 has stored only Since.
	for service, fault := range b.State.Services.Faults {
		switch {
		case b.State.Services.Ignores(service, b.Ignore):
		case concerns(service, fault, one):
			add(service, true, fault.Confirmed()...)
		case fault.First.After(came):
			add(service, false, slices.DeleteFunc(fault.Confirmed(), func(s machine.Spell) bool { return !s.From.After(came) })...)
		}
	}

	slices.SortFunc(all, func(a, b setback) int { return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.service, b.service)) })
	return all
}

// Troubles names what keeps the machine from testing now. The names are only for comparing two readings.
func (b Bench) Troubles() (found []string) {
	lasts := map[string]bool{"/out": b.IsOut, "/unwell": b.State.Unhealthy.Lasts(), "/absent": b.State.Absences.Lasts()}
	for service, fault := range b.State.Services.Faults {
		_, isRestless := b.State.Services.Restless[service]
		hasFailed := !isRestless || slices.Contains(b.State.Services.Failed, service)
		lasts[service] = fault.Lasts() && hasFailed && !b.State.Services.Ignores(service, b.Ignore)
	}

	for trouble, isThere := range lasts {
		if isThere {
			found = append(found, b.Name+" "+trouble)
		}
	}

	return found
}

// concerns reports whether a service may own or load a package. A container has its own files.
func concerns(service string, fault machine.Fault, one model.Software) bool {
	name, _, _ := strings.Cut(one.Name, ":")
	return !baseline.IsContainer(service) && (!fault.NeedsAreKnown || slices.Contains(fault.Needs, name))
}

// Faulty returns the services that have had a fault since a time, and whose packages matter.
func (b Bench) Faulty(since time.Time) (services []string) {
	for service, fault := range b.State.Services.Faults {
		if (fault.Lasts() || fault.Until.After(since)) && !baseline.IsContainer(service) && !b.State.Services.Ignores(service, b.Ignore) {
			services = append(services, service)
		}
	}
	slices.Sort(services)
	return services
}
