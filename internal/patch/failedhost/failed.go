package failedhost

import (
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// Failed is the event that a run other than an undo ended, and that some hosts didn't pass it.
type Failed []Failure

// Failure describes one of those hosts. The case contains the versions that the host got in the run, which may be none.
type Failure struct {
	Case
	// WasFailing is true if the host had failed before its turn, and the installation itself succeeded.
	WasFailing bool
}

// apply opens a case for each failure that has suspect versions, and updates the earlier cases of the same hosts.
func (e Failed) apply(s State) State {
	firstNew := len(s)
	for _, failure := range e {
		c := failure.Case
		earlier, opened := s[:firstNew], s[firstNew:]
		earlier.noteLoss(c)
		earlier.takeOver(&c, failure.WasFailing)
		if failure.WasFailing {
			earlier.excludeHarmless(&c)
		}
		earlier.noteReplaced(c)
		holdRefused(&c)

		if len(c.Subjects) > 0 && !opened.absorb(c) {
			s = append(s, c)
		}
	}

	return s
}

// noteLoss updates the open cases of a host that failed again. If they said that the host works, they no longer do, and the versions
// that the host still has no longer count as probably innocent. A failure after which the host still works changes nothing.
func (s State) noteLoss(failed Case) {
	if failed.Blame.Works {
		return
	}

	for _, old := range s.openOf(failed.FailedHost) {
		blame := &old.Blame
		if blame.Works {
			blame.Lost = union(blame.Lost, failed.Blame.Lost)
			blame.Unproven = without(blame.Unproven, old.OnFailedHost())
		}
		blame.Works = false
		blame.WellSince = time.Time{}
	}
}

// takeOver decides which case holds a version that a host got once more: the new case c, or an earlier case of the same host in s.
// It removes the version from the other case. wasFailing is that of Failure.
func (s State) takeOver(c *Case, wasFailing bool) {
	for i := range s {
		old := &s[i]
		if old.FailedHost != c.FailedHost {
			continue
		}

		blame := &old.Blame
		inBoth := only(c.Subjects, old.Subjects)
		reinstalled := only(inBoth, union(blame.Withdrawn, blame.Unproven))
		switch {
		case c.IsAboutOldCode(): // The earlier case may be over, and another installer brought its versions back.
			old.Subjects = without(old.Subjects, c.Subjects)
		case c.Blame.From != "": // The modules of an earlier run need only one case.
			c.Subjects = without(c.Subjects, old.Subjects)
		case len(reinstalled) == 0 || !c.Blame.Installed:
			continue
		case wasFailing && len(versionsOf(reinstalled, blame.Needed)) > 0:
			// The run put back what a harmful undo had removed, so the repair goes on in the earlier case.
			blame.Withdrawn = without(blame.Withdrawn, reinstalled)
			blame.Unproven = without(blame.Unproven, reinstalled)
			if len(c.Blame.Lost) > 0 { // What the undo broke may be back, so the new list replaces the old.
				blame.Lost = c.Blame.Lost
			}
			c.Subjects = without(c.Subjects, reinstalled)
			c.Blame.Kept = without(c.Blame.Kept, machine.PackagesOf(reinstalled))
		default: // The host failed with these versions a second time.
			*old = Only(*old, func(version string) bool { return !slices.Contains(reinstalled, version) })
			c.Blame.Retried = union(c.Blame.Retried, reinstalled)
		}
	}
}

// excludeHarmless is for the new case c of a host that was already broken. If the host lost nothing more, the new versions aren't
// suspect, and are removed from c. A version that replaced a held version stays, because it didn't repair the host. c then inherits
// from the earlier cases which packages are tied to the lost services.
func (s State) excludeHarmless(c *Case) {
	earlier := slices.DeleteFunc(s.openOf(c.FailedHost), func(old *Case) bool { return len(old.OnFailedHost()) == 0 })
	var heldPackages, lost []string
	for _, old := range earlier {
		heldPackages = append(heldPackages, machine.PackagesOf(old.OnFailedHost())...)
		lost = append(lost, old.Blame.Lost...)
	}

	lostMore := len(without(c.Blame.Lost, lost)) > 0
	if len(earlier) == 0 || lostMore {
		return
	}

	c.Subjects = union(versionsOf(c.Subjects, heldPackages), c.Blame.Retried)
	for _, old := range earlier {
		c.Blame.Owners = union(old.Blame.Owners, c.Blame.Owners)
		c.Blame.Extensions = union(old.Blame.Extensions, c.Blame.Extensions)
		c.Blame.Servers = union(old.Blame.Servers, c.Blame.Servers)
		c.Blame.Loaded = union(old.Blame.Loaded, c.Blame.Loaded)
		c.Blame.Cleared = union(old.Blame.Cleared, c.Blame.Cleared)
		c.Blame.Restarted = union(old.Blame.Restarted, c.Blame.Restarted)

		// The file that is kept of such a package contains the version with which the host failed first, so an undo wouldn't help.
		if old.IsAboutOldCode() && old.Blame.From == "" {
			c.Blame.Kept = without(c.Blame.Kept, machine.PackagesOf(old.Subjects))
		}
		// A case without versions ends at once, so the earlier case remembers that this run can be undone too.
		if len(c.Subjects) == 0 && len(c.Blame.Kept) > 0 {
			old.Blame.Later = union(old.Blame.Later, []string{c.Run})
		}
	}
}

// noteReplaced records in a host's earlier cases which of their versions the versions of the new case c replaced.
func (s State) noteReplaced(c Case) {
	for _, old := range s.openOf(c.FailedHost) {
		ofSamePackages := versionsOf(old.OnFailedHost(), machine.PackagesOf(c.Subjects))
		if replaced := without(ofSamePackages, c.Subjects); len(replaced) > 0 {
			old.Blame.Replaced = union(old.Blame.Replaced, replaced)
		}
	}
}

// holdRefused marks the versions that dpkg refused to unpack as withdrawn, so that they stay held until a person releases them.
// If the host works, the other versions of the run are only unproven.
func holdRefused(c *Case) {
	refused := versionsOf(c.Subjects, c.Blame.Refused)
	for _, version := range refused {
		c.Withdraw(version, c.Since)
	}
	if c.Blame.Works {
		c.Blame.Unproven = without(c.Subjects, refused)
	}
}

// absorb keeps the record small if many hosts fail in one run. s contains the cases that the run has opened so far. If they are many,
// and similar cases among them already hold all versions of c, absorb lists the host of c in the most similar case, and returns true.
// c then needs no case of its own.
func (s State) absorb(c Case) bool {
	if len(s) < model.FewHosts {
		return false
	}

	unheld := c.Subjects
	closest := -1
	sharedVersions := func(i int) int { return len(only(c.Subjects, s[i].Subjects)) }
	for i, other := range s {
		isAlike := other.Blame.Silent == c.Blame.Silent && other.Blame.Works == c.Blame.Works && other.Blame.From == c.Blame.From
		if !isAlike || len(unheld) == 0 {
			continue
		}

		unheld = without(unheld, other.Subjects)
		if closest < 0 || sharedVersions(i) > sharedVersions(closest) {
			closest = i
		}
	}

	if len(unheld) > 0 {
		return false
	}
	if c.IsAboutPackages() {
		s[closest].Blame.Others = append(slices.Clip(s[closest].Blame.Others), c.FailedHost)
	}
	return true
}
