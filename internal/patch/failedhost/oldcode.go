package failedhost

import (
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// This file has the cases about old code: versions that a host had got earlier, usually from unattended-upgrades, and with which a
// service has failed at its first start. Other hosts may have them already, so the restart is what has to be held back.

// OfOldCode returns the case about some of the old code in a failure.
func OfOldCode(failed Case, old []baseline.OldCode) Case {
	c := Case{Item: failed.Item, FailedHost: failed.FailedHost, Blame: machine.Blame{
		Lost: failed.Blame.Lost, Cleared: failed.Blame.Cleared, OldCode: old, Installed: true, Sources: map[string]string{},
	}}
	c.Subjects, c.Unchecked = versionsIn(old), false
	c.Blame.Loaded = machine.PackagesOf(c.Subjects)
	for _, o := range old {
		c.Blame.Restarted = union(c.Blame.Restarted, o.Units)
		c.Blame.Sources[o.Package()] = o.Source
	}
	return c
}

// WithoutOldCode returns the case about the run's own packages in a failure.
func WithoutOldCode(c Case) Case {
	b := &c.Blame
	c.Subjects = without(c.Subjects, versionsOf(c.Subjects, b.Cleared))
	b.OldCode = nil
	return c
}

// Unexplained returns the old code that is to blame for a further failure of the broken host whose open cases these are.
// If the host has lost nothing more, only a version counts that has replaced a held one, because it hasn't repaired the host.
func (s State) Unexplained(b machine.Blame) []baseline.OldCode {
	var lost, replaced []string
	for _, c := range s {
		lost, replaced = append(lost, c.Blame.Lost...), append(replaced, machine.PackagesOf(c.Blame.Replaced)...)
	}
	return slices.DeleteFunc(slices.Clone(b.OldCode), func(o baseline.OldCode) bool {
		return len(without(b.Lost, lost)) == 0 && !slices.Contains(replaced, o.Package())
	})
}

func versionsIn(old []baseline.OldCode) (versions []string) {
	for _, o := range old {
		versions = append(versions, o.Version)
	}
	return union(versions)
}

// FailedRestarts returns the restarts of a case that no host of a cluster may repeat. victim names the case's host for that cluster.
// A case about a run's own packages has some too, because another installer may have brought those to other hosts.
func FailedRestarts(c Case, cluster, failedHost string) (all []baseline.FailedRestart) {
	b := c.Blame
	held := without(c.Subjects, Unproven(c))
	old := b.OldCode
	if !c.IsAboutOldCode() && len(b.Restarted) > 0 {
		for _, version := range versionsOf(held, union(b.Owners, b.Loaded)) {
			old = append(old, baseline.OldCode{Version: version, Units: b.Restarted})
		}
	}

	for _, o := range old {
		if slices.Contains(held, o.Version) {
			all = append(all, baseline.FailedRestart{OldCode: o, Where: failedHost, Cluster: cluster, Run: c.Run})
		}
	}

	return all
}

// RestartRisksOf returns the hazards of a host as far as a reading of its updates shows them. services has the short names of what runs
// old code there, and has reports whether the host has a version.
func RestartRisksOf(failed []baseline.FailedRestart, services []string, has func(version string) bool) []baseline.RestartRisk {
	var units []string
	for _, service := range services {
		units = append(units, service+".service")
	}

	var old []baseline.OldCode
	for _, f := range failed {
		if has(f.Version) {
			old = append(old, baseline.OldCode{Version: f.Version, Units: units})
		}
	}

	return baseline.FailedRestartRisks(old, failed)
}

// Corrections returns the packages of some versions for which a host is offered another version that isn't held.
func Corrections(versions, offered, held []string) []string {
	return machine.PackagesOf(without(versionsOf(offered, machine.PackagesOf(versions)), union(versions, held)))
}

// Held returns the versions of all cases.
func (s State) Held() (versions []string) {
	for _, c := range s {
		versions = append(versions, c.Subjects...)
	}
	return versions
}

// WithOffers returns a way that knows the corrections among the updates which its host is offered.
func (s State) WithOffers(w machine.RollbackPlan, offered []string) machine.RollbackPlan {
	w.Corrected = Corrections(versionsIn(w.OldCode), offered, s.Held())
	return w
}

// addOldCode gives a way the old code of its host's open cases.
func (s State) addOldCode(w *machine.RollbackPlan) {
	var present []string
	for _, c := range s {
		present = append(present, c.OnFailedHost()...)
		for _, f := range FailedRestarts(c, "", "") {
			if !c.IsAboutOldCode() {
				continue
			}
			if slices.Contains(c.Blame.Withdrawn, f.Version) {
				f.Back = nil
			}
			w.OldCode = append(w.OldCode, f.OldCode)
			if len(c.Blame.Cleared) > 0 {
				w.Cleared = c.Run
			}
		}
	}

	w.Gone = len(w.OldCode) > 0 && len(versionsOf(present, machine.PackagesOf(versionsIn(w.OldCode)))) == 0
}

// noteReturns notes which versions of a case about old code its host runs again, after it had others.
func (e Read) noteReturns(c *Case) {
	b := &c.Blame
	for _, version := range union(b.Withdrawn, b.Replaced) {
		isBack := e.Has[version] == Same && !e.RunsOldCode
		if isBack || e.Has[version] == Older {
			b.Replaced = without(b.Replaced, []string{version})
		}
		if isBack {
			b.Withdrawn, b.WellSince = without(b.Withdrawn, []string{version}), time.Time{}
		}
	}
}
