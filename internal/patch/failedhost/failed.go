package failedhost

import (
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// Failed says that a run other than an undo has ended, and that some hosts haven't passed it.
type Failed []Failure

// Failure is what became of one of those hosts. The case has the versions that the host has got, which may be none.
type Failure struct {
	Case
	// WasFailing is true if the host had failed before its turn, and the installation itself has gone well.
	WasFailing bool
}

func (e Failed) apply(s State) State {
	first := len(s)
	for _, f := range e {
		c := f.Case
		s[:first].noteLoss(c)
		s[:first].takeOver(&c, f.WasFailing)
		if f.WasFailing {
			s[:first].excludeHarmless(&c)
		}

		s[:first].noteReplaced(c)
		holdRefused(&c)
		if len(c.Subjects) > 0 && !s[first:].standsFor(c) {
			s = append(s, c)
		}
	}

	return s
}

// noteLoss takes back what earlier cases have concluded from a host that seemed to work.
func (s State) noteLoss(failed Case) {
	if failed.Blame.Works {
		return
	}

	for _, old := range s.openOf(failed.FailedHost) {
		b := &old.Blame
		if b.Works {
			b.Lost = union(b.Lost, failed.Blame.Lost)
			b.Unproven = without(b.Unproven, old.OnFailedHost())
		}
		b.Works, b.WellSince = false, time.Time{}
	}
}

// takeOver decides which case holds a version that a host has got once more.
func (s State) takeOver(c *Case, wasFailing bool) {
	for i := range s {
		old, b := &s[i], &s[i].Blame
		again := only(only(c.Subjects, old.Subjects), union(b.Withdrawn, b.Unproven))
		switch {
		case old.FailedHost != c.FailedHost:
		case c.IsAboutOldCode(): // The earlier case may be over, and another installer has brought its versions back.
			old.Subjects = without(old.Subjects, c.Subjects)
		case c.Blame.From != "": // The modules of an earlier run need only one case.
			c.Subjects = without(c.Subjects, old.Subjects)
		case len(again) == 0 || !c.Blame.Installed:
		case wasFailing && len(versionsOf(again, b.Needed)) > 0: // The repair goes on where it was.
			b.Withdrawn, b.Unproven = without(b.Withdrawn, again), without(b.Unproven, again)
			if len(c.Blame.Lost) > 0 { // What the undo had cost may be back.
				b.Lost = c.Blame.Lost
			}
			c.Subjects = without(c.Subjects, again)
			c.Blame.Kept = without(c.Blame.Kept, machine.PackagesOf(again))
		default:
			*old = Only(*old, func(version string) bool { return !slices.Contains(again, version) })
			c.Blame.Retried = union(c.Blame.Retried, again)
		}
	}
}

// excludeHarmless takes the versions out of a case that came to a broken host which has lost nothing more with them. A version that
// has replaced a held one stays, because it hasn't repaired the host.
func (s State) excludeHarmless(c *Case) {
	earlier := slices.DeleteFunc(s.openOf(c.FailedHost), func(old *Case) bool { return len(old.OnFailedHost()) == 0 })
	var names, lost []string
	for _, old := range earlier {
		names = append(names, machine.PackagesOf(old.OnFailedHost())...)
		lost = append(lost, old.Blame.Lost...)
	}

	if len(earlier) == 0 || len(without(c.Blame.Lost, lost)) > 0 {
		return
	}

	c.Subjects = union(versionsOf(c.Subjects, names), c.Blame.Retried)
	for _, old := range earlier {
		c.Blame.Owners = union(old.Blame.Owners, c.Blame.Owners)
		c.Blame.Extensions = union(old.Blame.Extensions, c.Blame.Extensions)
		c.Blame.Servers = union(old.Blame.Servers, c.Blame.Servers)
		c.Blame.Loaded = union(old.Blame.Loaded, c.Blame.Loaded)
		c.Blame.Cleared = union(old.Blame.Cleared, c.Blame.Cleared)
		c.Blame.Restarted = union(old.Blame.Restarted, c.Blame.Restarted)
		if old.IsAboutOldCode() && old.Blame.From == "" { // The kept file has the version with which the host has failed first.
			c.Blame.Kept = without(c.Blame.Kept, machine.PackagesOf(old.Subjects))
		}
		if len(c.Subjects) == 0 && len(c.Blame.Kept) > 0 {
			old.Blame.Later = union(old.Blame.Later, []string{c.Run})
		}
	}
}

// noteReplaced notes which versions of a host's earlier cases a new case has replaced.
func (s State) noteReplaced(c Case) {
	for _, old := range s.openOf(c.FailedHost) {
		if replaced := without(versionsOf(old.OnFailedHost(), machine.PackagesOf(c.Subjects)), c.Subjects); len(replaced) > 0 {
			old.Blame.Replaced = union(old.Blame.Replaced, replaced)
		}
	}
}

// holdRefused holds the versions that dpkg has refused for good. If the host works, the run's other versions are only unproven.
func holdRefused(c *Case) {
	refused := versionsOf(c.Subjects, c.Blame.Refused)
	for _, version := range refused {
		c.Withdraw(version, c.Since)
	}
	if c.Blame.Works {
		c.Blame.Unproven = without(c.Subjects, refused)
	}
}

// standsFor lets one of a run's new cases stand for another host too, and reports whether one does. That begins once there are many,
// so that the record stays small.
func (s State) standsFor(c Case) bool {
	if len(s) < model.FewHosts {
		return false
	}

	unheld, closest := c.Subjects, -1
	shared := func(i int) int { return len(only(c.Subjects, s[i].Subjects)) }
	for i, other := range s {
		isAlike := other.Blame.Silent == c.Blame.Silent && other.Blame.Works == c.Blame.Works && other.Blame.From == c.Blame.From
		if !isAlike || len(unheld) == 0 {
			continue
		}
		unheld = without(unheld, other.Subjects)
		if closest < 0 || shared(i) > shared(closest) {
			closest = i
		}
	}

	if len(unheld) == 0 && c.IsAboutPackages() {
		s[closest].Blame.Others = append(slices.Clip(s[closest].Blame.Others), c.FailedHost)
	}
	return len(unheld) == 0
}
