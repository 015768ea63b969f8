package machine

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
)

// This file records the periods in which a machine wasn't seen working. Those periods don't count as a test of its software.

// Spell is a period in which something was wrong. Until is zero while the period lasts.
type Spell struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until,omitzero"`
}

// Lasts reports whether the spell has begun, and hasn't ended.
func (s Spell) Lasts() bool { return !s.From.IsZero() && s.Until.IsZero() }

// After updates the last period in which something was wrong (a spell) with a check at the time at. If the check found something wrong,
// a new spell begins unless s still lasts. Otherwise s ends.
func (s Spell) After(isWrong bool, at time.Time) Spell {
	switch {
	case isWrong && !s.Lasts():
		return Spell{From: at}
	case !isWrong && s.Lasts():
		s.Until = at
	}
	return s
}

// Absences contains the periods from a machine's last answer before an outage to its first answer afterwards, the oldest first.
// The histories of faults have the same form.
type Absences []Spell

// maxAbsences is how many separate absences are stored. Beyond that, the two oldest count as one, with the time between them.
const maxAbsences = 20

// Lasts reports whether the last absence still lasts, because the machine didn't answer the last attempt to reach it.
func (a Absences) Lasts() bool { return len(a) > 0 && a[len(a)-1].Lasts() }

// Begin returns the absences after an attempt to reach the machine failed. The new absence begins with the machine's last answer, but
// not before the previous absence ended.
func (a Absences) Begin(lastAnswer time.Time) Absences {
	if a.Lasts() {
		return a
	}

	from := lastAnswer
	if len(a) > 0 && from.Before(a[len(a)-1].Until) {
		from = a[len(a)-1].Until
	}
	return a.With(Spell{From: from})
}

// With returns a copy of the periods with newest appended, unless newest is the zero value. If that makes more than maxAbsences, the two
// oldest become one.
func (a Absences) With(newest Spell) Absences {
	next := slices.Clone(a)
	if !newest.From.IsZero() {
		next = append(next, newest)
	}
	if len(next) > maxAbsences {
		next[1].From = next[0].From
		next = next[1:]
	}
	return next
}

// End returns the absences after the machine answered at the time at.
func (a Absences) End(at time.Time) Absences {
	if !a.Lasts() {
		return a
	}

	next := slices.Clone(a)
	next[len(next)-1].Until = at
	return next
}

// Outside returns how much of the time between from and until lies in none of the periods, such as how long a machine was reachable.
// The periods may overlap, and have any order. One that still lasts counts up to until.
func (a Absences) Outside(from, until time.Time) time.Duration {
	sorted := slices.SortedFunc(slices.Values(a), func(x, y Spell) int { return x.From.Compare(y.From) })

	present := until.Sub(from)
	countedUntil := from // The time before countedUntil is already counted, so overlapping absences are subtracted only once.
	for _, away := range sorted {
		if away.Lasts() || away.Until.After(until) {
			away.Until = until
		}
		if away.From.Before(countedUntil) {
			away.From = countedUntil
		}

		if away.Until.After(away.From) {
			present -= away.Until.Sub(away.From)
			countedUntil = away.Until
		}
	}

	return max(present, 0)
}

// Fault is the last period in which a service was failed, or kept restarting.
type Fault struct {
	Spell
	// First is when the trouble began. It is earlier than From if the service had one spell shortly after the other.
	First time.Time `json:"first"`
	// Earlier contains the spells before the last one.
	Earlier Absences `json:"earlier,omitempty"`
	// Glimpses contains the start times of those spells of a site that only one check saw, as during a deploy.
	Glimpses []time.Time `json:"glimpses,omitempty"`
	// Needs contains the packages that the service belongs to or loads. It counts only if NeedsAreKnown.
	Needs         []string `json:"needs,omitempty"`
	NeedsAreKnown bool     `json:"needs_known,omitempty"`
}

// Spells returns all known periods in which the service was failed or kept restarting, the oldest first.
func (f Fault) Spells() Absences {
	// Release 1.4.0 stored only the last spell, and in First when the trouble began.
	beganEarlier := !f.First.IsZero() && f.First.Before(f.From)
	if beganEarlier && len(f.Earlier) == 0 {
		return Absences{{From: f.First, Until: f.Until}}
	}
	return f.Earlier.With(f.Spell)
}

// Confirmed returns the spells without those that ended after a single check.
func (f Fault) Confirmed() Absences {
	wasOnlyGlimpsed := func(s Spell) bool { return !s.Lasts() && slices.ContainsFunc(f.Glimpses, s.From.Equal) }
	return slices.DeleteFunc(f.Spells(), wasOnlyGlimpsed)
}

// glimpsesAfter returns the start times of a website's outages that only one check saw (glimpses), as during a deploy. A check at the
// time at just saw the site fail. A new outage starts as a glimpse. One that already lasts is none any more, because this is its
// second check.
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

// LongAgo stands for the start of something that began before alsbot first inspected the machine.
var LongAgo = time.Unix(1, 0).UTC()

// trouble is what a reading found wrong with a service. first is when the trouble began, if it is new.
type trouble struct {
	first  time.Time
	isOver bool // The service restarted since the last reading, and runs now.
}

// faultsAfter returns each service's history of failures after a check at the time at. troubles contains the services that this check
// found failed or restarting. For any other service, a failure that still lasted ends now.
func (r ServiceReading) faultsAfter(troubles map[string]trouble, at time.Time) (faults map[string]Fault) {
	for name, fault := range r.Faults {
		_, isWrong := troubles[name]
		if !isWrong {
			fault.Spell = fault.After(isWrong, at)
		}

		isRecent := fault.Lasts() || at.Sub(fault.Until) < faultMemory
		// An old history stays only as long as the service is still expected to run.
		if isRecent || slices.Contains(r.Lasting, name) {
			faults = with(faults, name, fault)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(troubles)) {
		fault, isKnown := faults[name]
		if isKnown || len(faults) < maxLasting {
			faults = with(faults, name, fault.withTrouble(name, troubles[name], at))
		}
	}

	return faults
}

// withTrouble returns the named service's history of failures after a check at the time at found it failed or restarting (t).
// A new period of failure (a spell) begins, unless one already lasts. It ends at once if the service runs again.
func (f Fault) withTrouble(name string, t trouble, at time.Time) Fault {
	if !f.Lasts() {
		f.Earlier = f.Spells()
		// A failure soon after the last one counts as the same trouble, and keeps its start.
		if isRelapse := at.Sub(f.Until) <= relapseWithin; !isRelapse {
			f.First = t.first
		}
	}
	// For a website, the outages that only one check saw are marked, because a deploy may cause those.
	if baseline.IsSite(name) {
		f.Glimpses = f.glimpsesAfter(at)
	}

	if !f.Lasts() {
		f.Spell = Spell{From: at}
	}
	isStillWrong := !t.isOver
	f.Spell = f.After(isStillWrong, at)
	return f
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

// SeeChecks records whether the machine passed its health checks at the time at, and so begins or ends a period (a spell) in which it is
// unhealthy. For an ALS cluster, down contains the roles that don't run on some node, and each role has its own period.
func (s *State) SeeChecks(passes bool, down []string, at time.Time) {
	beginsSpell := !passes && !s.Unhealthy.Lasts()
	if beginsSpell {
		s.UnhealthyBefore = s.UnhealthyBefore.With(s.Unhealthy)
	}
	s.Unhealthy = s.Unhealthy.After(!passes, at)

	knownRoles := slices.Collect(maps.Keys(s.RolesDown))
	var roles map[string]Spell
	for _, role := range append(knownRoles, down...) {
		if len(roles) < maxLasting {
			isDown := slices.Contains(down, role)
			roles = with(roles, role, s.RolesDown[role].After(isDown, at))
		}
	}

	s.RolesDown = roles
}

// fixedWithin is how soon after an undo a reading has to find a service running, so that the undo counts as its fix.
const fixedWithin = 10 * time.Minute

// NoteUndo records that an undo brought the machine back at the time at. Call it before the open items are closed, because the outage
// began with the oldest unfinished item.
func (s *State) NoteUndo(at time.Time) {
	began := at
	for _, item := range s.Left.Items {
		if item.Kind == Unfinished && item.Since.Before(began) {
			began = item.Since
		}
	}

	// Old undos are dropped and not merged, because the time between them would excuse other faults.
	excess := max(len(s.Undone)+1-maxAbsences, 0)
	s.Undone = s.Undone[excess:].With(Spell{From: began, Until: at})
}

// WasUndone reports whether a period in which something failed (spell) ended during an outage that `os undo` repaired, or within
// fixedWithin after it. The undone update is then to blame for that failure.
func (s State) WasUndone(spell Spell) bool {
	return slices.ContainsFunc(s.Undone, func(outage Spell) bool {
		overlaps := !spell.Until.Before(outage.From) && !spell.From.After(outage.Until)
		endedInTime := spell.Until.Sub(outage.Until) <= fixedWithin
		return overlaps && endedInTime
	})
}
