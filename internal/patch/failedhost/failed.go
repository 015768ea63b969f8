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

// apply records the hosts that failed in a run. Each failure with suspect package versions gets a case, the record that keeps those
// versions from other hosts. The earlier cases of the same hosts are updated first, and may take versions out of the new case.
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

		// Subjects contains the suspect versions. If many hosts fail alike, absorb lets them share a case.
		if len(c.Subjects) > 0 && !opened.absorb(c) {
			s = append(s, c)
		}
	}

	return s
}

// noteLoss updates the open records (cases) of a host's earlier failures when the host fails again. If they said that the host works,
// they no longer do, and the versions that the host still has no longer count as probably innocent (Unproven).
// A failure after which the host still works changes nothing.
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

// takeOver handles a package version that is suspect in two failures of the same host. Each failure has a record, its case: c is the new
// one, and s contains the earlier ones. takeOver decides which case keeps the version in Subjects, and removes it from the other.
// wasFailing is true if the host was already broken before the new run, and the installation itself succeeded.
func (s State) takeOver(c *Case, wasFailing bool) {
	for i := range s {
		old := &s[i]
		if old.FailedHost != c.FailedHost {
			continue
		}

		blame := &old.Blame
		inBoth := only(c.Subjects, old.Subjects)
		// These versions had been undone, or were to be tried again, and the new run brought them back.
		reinstalled := only(inBoth, union(blame.Withdrawn, blame.Unproven))
		switch {
		case c.IsAboutOldCode(): // The run only restarted services. Another installer may have brought back the versions of an ended case.
			old.Subjects = without(old.Subjects, c.Subjects)
		case c.Blame.From != "": // The versions are modules that an earlier run installed, and they need only one case.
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

// excludeHarmless clears updates of suspicion that went to a host which was already broken. c is the record of the new failure, and s
// contains the earlier ones. If no further service stopped working, the new versions aren't suspect, and are removed from c.Subjects.
// A version that replaced a suspect version stays, because it didn't repair the host. c then inherits from the earlier records which
// packages are tied to the broken services.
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

		// The earlier failure came from a restart with versions that were installed before. The file that is kept for an undo of such a
		// package contains the version with which the host failed first, so an undo wouldn't help.
		if old.IsAboutOldCode() && old.Blame.From == "" {
			c.Blame.Kept = without(c.Blame.Kept, machine.PackagesOf(old.Subjects))
		}
		// A case without versions ends at once, so the earlier case remembers that this run can be undone too.
		if len(c.Subjects) == 0 && len(c.Blame.Kept) > 0 {
			old.Blame.Later = union(old.Blame.Later, []string{c.Run})
		}
	}
}

// noteReplaced records which suspect versions a host no longer has, because a later failed run upgraded the same packages.
// c is the record of that later failure, and s contains the earlier ones.
func (s State) noteReplaced(c Case) {
	for _, old := range s.openOf(c.FailedHost) {
		ofSamePackages := versionsOf(old.OnFailedHost(), machine.PackagesOf(c.Subjects))
		if replaced := without(ofSamePackages, c.Subjects); len(replaced) > 0 {
			old.Blame.Replaced = union(old.Blame.Replaced, replaced)
		}
	}
}

// holdRefused marks the versions that dpkg refused to unpack as withdrawn, so that no host gets them until a person releases them.
// If the host works, the other versions of the failed run are marked as unproven: probably innocent, and to be tried again.
func holdRefused(c *Case) {
	refused := versionsOf(c.Subjects, c.Blame.Refused)
	for _, version := range refused {
		c.Withdraw(version, c.Since)
	}
	if c.Blame.Works {
		c.Blame.Unproven = without(c.Subjects, refused)
	}
}

// absorb keeps the stored state small if many hosts fail in one run. c is the record (case) of one host's failure, and s contains those
// that the run has opened so far. If they are many, and similar cases among them already hold back all package versions of c, absorb
// lists the host of c in the most similar case. It then returns true, and c needs no case of its own.
func (s State) absorb(c Case) bool {
	if len(s) < model.FewHosts {
		return false
	}

	unheld := c.Subjects
	closest := -1
	sharedVersions := func(i int) int { return len(only(c.Subjects, s[i].Subjects)) }
	for i, other := range s {
		// Cases are similar if their hosts agree in whether they answer, whether they work, and which earlier run installed the versions.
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
