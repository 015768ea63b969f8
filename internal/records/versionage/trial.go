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
	// IsOut is true if a run left the machine drained or half changed.
	IsOut bool
	// Roles contains the roles that each ALS patch restarts. If software has no entry, a failure of any role counts against it.
	Roles map[string][]string
}

// repeatedAt is how often a service must fail during a test before its failure counts against any version, related or not.
// alsbot doesn't see all that a service loads, such as the modules of an interpreter.
const repeatedAt = 3

// setback is a period of trouble on a machine that matters to the test of a version.
type setback struct {
	machine.Spell
	service    string // service is "" for a failed check or a role.
	isOwn      bool   // isOwn is true if the service owns or loads the version, or if nobody knows.
	isRepeated bool   // isRepeated is true if the same trouble occurred at least repeatedAt times during the test.
}

// Try judges whether a package version has worked on this staging machine for the duration enough by a time, which may be in the future.
// stay is the period that the version spent there. A fault of a service that owns or loads the version sets its time back to zero,
// unless an undo ended that fault. During any other fault or outage, the version's time stands still. All those periods are setbacks.
// The result's Why says why the version hasn't passed, and is empty if it has.
func (b Bench) Try(software model.Software, stay Stay, at time.Time, enough time.Duration) model.Trial {
	setbacks := b.setbacks(software, stay)
	now := time.Now()

	// If the machine is broken now, the setbacks and the state are changed as if the trouble ended at this moment.
	broken := model.Trial{Node: b.Name}
	// A run left the machine drained or half changed, and the version is still installed.
	if b.IsOut && stay.Until.IsZero() {
		broken.Why = model.Broken
		b.State.NoteUndo(now) // b is a copy, which shows what an undo at this moment would leave.
		stay.Since = cmp.Or(stay.Since, now)
	}

	for i, s := range setbacks {
		if s.Lasts() {
			broken.Why = model.Broken
			broken.Service = cmp.Or(broken.Service, s.service)
			setbacks[i].Until = now
		}
	}

	trial := b.trialAfter(stay, setbacks, at, enough)
	if broken.Why == "" {
		return trial
	}

	// The test is only suspended if the version would pass once the trouble is over.
	broken.Suspended = trial.Why == ""
	return broken
}

// trialAfter judges whether a package version has worked on this staging machine for the duration enough by a time. stay is the period
// that the version spent there. setbacks are the periods of trouble, such as a failed service, which must all have ended. They pause
// the version's time, or restart it if the version may be the cause. The result's Why is empty if the version has passed.
func (b Bench) trialAfter(stay Stay, setbacks []setback, at time.Time, enough time.Duration) model.Trial {
	at = cmp.Or(stay.Until, at) // The test of a version ends when it is replaced.

	// away contains the periods in which the version wasn't seen running, and paused adds the setbacks. Outside measures the rest.
	away := slices.Concat(b.State.Absences, b.State.Undone, machine.Absences{stay.Away})
	paused := slices.Clone(away)
	for _, s := range setbacks {
		paused = append(paused, s.Spell)
	}

	trial := model.Trial{Node: b.Name, Since: stay.Since}
	var lastFailedService, resettingService string
	for _, s := range setbacks {
		if !s.Until.After(trial.Since) {
			continue
		}
		lastFailedService = cmp.Or(s.service, lastFailedService)

		// A repeated fault of an unrelated service resets only a test that hadn't passed yet.
		isRepeatedDuringTest := s.isRepeated && paused.Outside(trial.Since, s.From) < enough
		// isOwn means that the failed service may use the version.
		countsAgainstVersion := s.isOwn || isRepeatedDuringTest
		if countsAgainstVersion && !b.State.WasUndone(s.Spell) {
			trial.Since = s.Until
			resettingService = s.service
		}
	}

	// The version is installed, but its time hasn't started.
	if stay.Since.IsZero() {
		trial.Why = model.NotRunning
		return trial
	}

	hasPassed := !trial.Since.After(at) && paused.Outside(trial.Since, at) >= enough
	if hasPassed {
		return trial
	}

	blamed := cmp.Or(resettingService, lastFailedService)
	switch {
	// The machine is unreachable now.
	case b.State.Absences.Lasts():
		trial.Why = model.Unread
	case blamed != "" && away.Outside(stay.Since, at) >= enough: // Without the setbacks, the version would have passed.
		trial.Why = model.Interrupted
		trial.Service = blamed
	default:
		trial.Why = model.TooNew
	}
	return trial
}

// setbacks returns the periods of trouble on a staging machine that matter to the test of a package version, the oldest first: failed
// checks, ALS roles that were down, and faults of services. stay is the period that the version spent on the machine.
// A fault that is older than the version matters only if the service owns or loads the version.
func (b Bench) setbacks(software model.Software, stay Stay) (setbacks []setback) {
	// Trouble is the version's own if the version may have caused it. That restarts its test, which other trouble mostly just pauses.
	const own, unrelated = true, false
	add := func(service string, isOwn bool, spells ...machine.Spell) {
		setbacks = append(setbacks, b.setbacksFrom(spells, stay, service, isOwn)...)
	}

	add("", unrelated, b.State.UnhealthyBefore.With(b.State.Unhealthy)...)

	restarted := b.Roles[software.Name]
	concernsAllRoles := len(restarted) == 0 || slices.Contains(restarted, "all")
	for role, spell := range b.State.RolesDown {
		if concernsAllRoles || slices.Contains(restarted, role) {
			add("", own, spell)
		}
	}

	arrived := cmp.Or(stay.After, stay.Since) // Release 1.3.0 stored only Since.
	isOlderThanVersion := func(spell machine.Spell) bool { return !spell.From.After(arrived) }
	for service, fault := range b.State.Services.Faults {
		if b.State.Services.Ignores(service, b.Ignore) {
			continue
		}

		if mayUse(service, fault, software) {
			add(service, own, fault.Confirmed()...)
		} else if fault.First.After(arrived) {
			add(service, unrelated, slices.DeleteFunc(fault.Confirmed(), isOlderThanVersion)...)
		}
	}

	slices.SortFunc(setbacks, func(a, b setback) int { return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.service, b.service)) })
	return setbacks
}

// setbacksFrom converts the periods (spells) of one kind of trouble, the oldest first, to setbacks in the test of a package version.
// stay is the period that the version spent on the machine. Trouble that began after the version was replaced is left out.
// service is "" if the trouble is no service's. isOwn is true if the version may have caused the trouble.
func (b Bench) setbacksFrom(spells []machine.Spell, stay Stay, service string, isOwn bool) (setbacks []setback) {
	numDuringTest := 0
	for _, spell := range spells {
		beganAfterStay := !stay.Until.IsZero() && !spell.From.Before(stay.Until)
		if spell.From.IsZero() || beganAfterStay {
			continue
		}

		if spell.From.After(stay.Since) && !b.State.WasUndone(spell) {
			numDuringTest++
		}
		isRepeated := numDuringTest >= repeatedAt
		setbacks = append(setbacks, setback{Spell: spell, service: baseline.Called(service), isOwn: isOwn, isRepeated: isRepeated})
	}
	return setbacks
}

// Troubles names what keeps a staging machine from testing updates now, in no particular order: it is out of service, unhealthy or
// unreachable, or a service has failed. The names aren't shown to people. They only reveal a difference between two checks.
func (b Bench) Troubles() (troubles []string) {
	add := func(name string) { troubles = append(troubles, b.Name+" "+name) }
	if b.IsOut {
		add("/out")
	}
	if b.State.Unhealthy.Lasts() {
		add("/unwell")
	}
	if b.State.Absences.Lasts() {
		add("/absent")
	}

	services := b.State.Services
	for service, fault := range services.Faults {
		// A service that keeps restarting counts only while it is failed.
		_, isRestless := services.Restless[service]
		hasFailed := !isRestless || slices.Contains(services.Failed, service)
		if fault.Lasts() && hasFailed && !services.Ignores(service, b.Ignore) {
			add(service)
		}
	}

	return troubles
}

// mayUse reports whether a faulty service may own or load a package. If the service's packages are unknown, it may use any package.
// A container uses none, because it has its own files.
func mayUse(service string, fault machine.Fault, software model.Software) bool {
	if baseline.IsContainer(service) {
		return false
	}

	name, _, _ := strings.Cut(software.Name, ":") // The architecture may follow a colon.
	return !fault.NeedsAreKnown || slices.Contains(fault.Needs, name)
}

// Faulty returns the sorted services of a staging machine that failed since a time. Their packages have to be known, to decide which
// updates may be at fault. It leaves out containers, and the services that the config ignores.
func (b Bench) Faulty(since time.Time) (services []string) {
	for service, fault := range b.State.Services.Faults {
		hadFault := fault.Lasts() || fault.Until.After(since)
		isExempt := baseline.IsContainer(service) || b.State.Services.Ignores(service, b.Ignore)
		if hadFault && !isExempt {
			services = append(services, service)
		}
	}
	slices.Sort(services)
	return services
}
