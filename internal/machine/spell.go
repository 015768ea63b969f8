package machine

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
)

// This file keeps the times in which a machine wasn't seen working. Those times don't count as a test of its software.

// Spell is a time in which something was wrong. Until is zero while it lasts.
type Spell struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until,omitzero"`
}

// Lasts reports whether the spell has begun, and hasn't ended.
func (s Spell) Lasts() bool { return !s.From.IsZero() && s.Until.IsZero() }

// After returns the last spell after a reading, which has found the trouble or not.
func (s Spell) After(isWrong bool, at time.Time) Spell {
	switch {
	case isWrong && !s.Lasts():
		return Spell{From: at}
	case !isWrong && s.Lasts():
		s.Until = at
	}
	return s
}

// Absences has the spells from a machine's last answer before an outage to its first answer afterwards, the oldest first.
// The histories of faults have the same form.
type Absences []Spell

// maxAbsences is how many absences are told apart. Beyond that, the two oldest count as one, with the time between them.
const maxAbsences = 20

// Lasts reports whether the machine hasn't answered its last call.
func (all Absences) Lasts() bool { return len(all) > 0 && all[len(all)-1].Lasts() }

// Begin returns the absences after a call has failed.
func (all Absences) Begin(lastAnswer time.Time) Absences {
	if all.Lasts() {
		return all
	}
	if len(all) > 0 && lastAnswer.Before(all[len(all)-1].Until) {
		lastAnswer = all[len(all)-1].Until
	}
	return all.With(Spell{From: lastAnswer})
}

// With returns the spells with a newer one, unless that is the zero value.
func (all Absences) With(newest Spell) Absences {
	next := slices.Clone(all)
	if !newest.From.IsZero() {
		next = append(next, newest)
	}
	if len(next) > maxAbsences {
		next[1].From = next[0].From
		next = next[1:]
	}
	return next
}

// End returns the absences after the machine has answered.
func (all Absences) End(at time.Time) Absences {
	if !all.Lasts() {
		return all
	}
	next := slices.Clone(all)
	next[len(next)-1].Until = at
	return next
}

// Outside returns how much of a span of time lies in no absence. The spells may overlap, and have any order.
func (all Absences) Outside(from, until time.Time) time.Duration {
	present := until.Sub(from)
	for _, away := range slices.SortedFunc(slices.Values(all), func(a, b Spell) int { return a.From.Compare(b.From) }) {
		if away.Lasts() || away.Until.After(until) {
			away.Until = until
		}
		if away.From.Before(from) {
			away.From = from
		}
		if away.Until.After(away.From) {
			present -= away.Until.Sub(away.From)
			from = away.Until
		}
	}

	return max(present, 0)
}

// Fault is the last spell in which a service had failed, or kept restarting.
type Fault struct {
	Spell
	// First is when the trouble began. It is earlier than From if the service has had one spell shortly after the other.
	First time.Time `json:"first"`
	// Earlier has the spells before the last one.
	Earlier Absences `json:"earlier,omitempty"`
	// Glimpses has the beginnings of those spells of a site that only one check has seen, as during a deploy.
	Glimpses []time.Time `json:"glimpses,omitempty"`
	// Needs has the packages that the service belongs to or loads. It counts only if NeedsAreKnown.
	Needs         []string `json:"needs,omitempty"`
	NeedsAreKnown bool     `json:"needs_known,omitempty"`
}

// Spells returns all known spells of a fault, the oldest first.
func (f Fault) Spells() Absences {
	if len(f.Earlier) == 0 && !f.First.IsZero() && f.First.Before(f.From) { // Release 1.4.0 has kept only the last spell.
		return Absences{{From: f.First, Until: f.Until}}
	}
	return f.Earlier.With(f.Spell)
}

// Confirmed returns the spells without those that have ended after a single check.
func (f Fault) Confirmed() Absences {
	return slices.DeleteFunc(f.Spells(), func(s Spell) bool { return !s.Lasts() && slices.ContainsFunc(f.Glimpses, s.From.Equal) })
}

// glimpsesAfter returns Glimpses after a check has seen the site fail.
func (f Fault) glimpsesAfter(at time.Time) (glimpses []time.Time) {
	for _, s := range f.Earlier {
		if slices.ContainsFunc(f.Glimpses, s.From.Equal) {
			glimpses = append(glimpses, s.From)
		}
	}
	if !f.Lasts() {
		glimpses = append(glimpses, at)
	}
	return glimpses
}

const (
	// faultMemory is how long the fault of a service that no longer exists is remembered.
	faultMemory = 31 * 24 * time.Hour
	// relapseWithin is how soon after a spell another one counts as the same trouble.
	relapseWithin = 3 * 24 * time.Hour
)

// LongAgo is the time of what had begun before alsbot first looked.
var LongAgo = time.Unix(1, 0).UTC()

// trouble is what a reading has found of a service. first is when it began, if it is new.
type trouble struct {
	first  time.Time
	isOver bool // The service has restarted since the last reading, and runs now.
}

// faultsAfter returns the faults that follow from a reading, which has found some troubles.
func (r ServiceReading) faultsAfter(found map[string]trouble, at time.Time) (faults map[string]Fault) {
	for name, fault := range r.Faults {
		if _, isWrong := found[name]; !isWrong {
			fault.Spell = fault.After(false, at)
		}
		if fault.Lasts() || slices.Contains(r.Lasting, name) || at.Sub(fault.Until) < faultMemory {
			faults = with(faults, name, fault)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(found)) {
		fault, known := faults[name]
		if !fault.Lasts() {
			fault.Earlier = fault.Spells()
		}
		if !fault.Lasts() && at.Sub(fault.Until) > relapseWithin {
			fault.First = found[name].first
		}
		if baseline.IsSite(name) {
			fault.Glimpses = fault.glimpsesAfter(at)
		}

		fault.Spell = fault.After(true, at).After(!found[name].isOver, at)
		if known || len(faults) < maxLasting {
			faults = with(faults, name, fault)
		}
	}

	return faults
}

// LastFault returns when the newest fault of a service began, or the zero time.
func (r ServiceReading) LastFault() (from time.Time) {
	for _, fault := range r.Faults {
		if fault.First.After(from) {
			from = fault.First
		}
	}
	return from
}

// SeeChecks records whether the machine has passed its checks in a reading. For ALS, down has the roles that don't run on some node.
func (s *State) SeeChecks(passes bool, down []string, at time.Time) {
	if !passes && !s.Unhealthy.Lasts() {
		s.UnhealthyBefore = s.UnhealthyBefore.With(s.Unhealthy)
	}

	s.Unhealthy = s.Unhealthy.After(!passes, at)
	var roles map[string]Spell
	for _, role := range append(slices.Collect(maps.Keys(s.RolesDown)), down...) {
		if len(roles) < maxLasting {
			roles = with(roles, role, s.RolesDown[role].After(slices.Contains(down, role), at))
		}
	}

	s.RolesDown = roles
}

// fixedWithin is how soon after an undo a reading has to find a service running, so that the undo counts as its cure.
const fixedWithin = 10 * time.Minute

// NoteUndo records that an undo has brought the machine back. Call it before the open items are closed: the outage began with the oldest.
func (s *State) NoteUndo(at time.Time) {
	began := at
	for _, item := range s.Left.Items {
		if item.Kind == Unfinished && item.Since.Before(began) {
			began = item.Since
		}
	}
	// Old undos are dropped and not merged, because the time between them would excuse other faults.
	s.Undone = s.Undone[max(len(s.Undone)+1-maxAbsences, 0):].With(Spell{From: began, Until: at})
}

// WasUndone reports whether a spell has ended during the repair of an update that was undone. That update is to blame for it then.
func (s State) WasUndone(spell Spell) bool {
	return slices.ContainsFunc(s.Undone, func(outage Spell) bool {
		return !spell.Until.Before(outage.From) && !spell.From.After(outage.Until) && spell.Until.Sub(outage.Until) <= fixedWithin
	})
}
