package failedhost

import (
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// This file contains the cases about old code: versions that a host got earlier, usually from unattended-upgrades, and with which a
// service failed at its first start. Other hosts may already have those versions, so the restart is what has to be held back.

// OfOldCode returns a separate case for some of the old code in a failure: versions that were installed before the run, and with which
// a service failed at its first start.
func OfOldCode(failed Case, old []baseline.OldCode) Case {
	c := Case{Item: failed.Item, FailedHost: failed.FailedHost, Blame: machine.Blame{
		Lost: failed.Blame.Lost, Cleared: failed.Blame.Cleared, OldCode: old, Installed: true, Sources: map[string]string{},
	}}
	c.Subjects = versionsIn(old)
	c.Unchecked = false
	c.Blame.Loaded = machine.PackagesOf(c.Subjects)
	for _, code := range old {
		c.Blame.Restarted = union(c.Blame.Restarted, code.Units)
		c.Blame.Sources[code.Package()] = code.Source
	}
	return c
}

// WithoutOldCode returns the case about the packages that the failed run itself installed. It drops the old code, and the packages
// that aren't suspect because the old code is the likelier cause.
func WithoutOldCode(c Case) Case {
	c.Subjects = without(c.Subjects, versionsOf(c.Subjects, c.Blame.Cleared))
	c.Blame.OldCode = nil
	return c
}

// Unexplained returns the old code that is to blame for a further failure of a broken host. s contains the open cases of that host,
// and blame describes the new failure. If the host lost nothing more, only a version that replaced a held version counts, because it
// didn't repair the host.
func (s State) Unexplained(blame machine.Blame) []baseline.OldCode {
	var lost, replaced []string
	for _, c := range s {
		lost = append(lost, c.Blame.Lost...)
		replaced = append(replaced, machine.PackagesOf(c.Blame.Replaced)...)
	}

	lostMore := len(without(blame.Lost, lost)) > 0
	var unexplained []baseline.OldCode
	for _, code := range blame.OldCode {
		if lostMore || slices.Contains(replaced, code.Package()) {
			unexplained = append(unexplained, code)
		}
	}
	return unexplained
}

func versionsIn(old []baseline.OldCode) (versions []string) {
	for _, code := range old {
		versions = append(versions, code.Version)
	}
	return union(versions)
}

// FailedRestarts returns the restarts that failed in a case, and that no host of a cluster may repeat. failedHost is how the readers of
// that cluster know the case's host. A case about a run's own packages has such restarts too, because another installer may have
// brought those packages to other hosts.
func FailedRestarts(c Case, cluster, failedHost string) (restarts []baseline.FailedRestart) {
	blame := c.Blame
	held := without(c.Subjects, Unproven(c))
	old := blame.OldCode
	if !c.IsAboutOldCode() && len(blame.Restarted) > 0 {
		for _, version := range versionsOf(held, union(blame.Owners, blame.Loaded)) {
			old = append(old, baseline.OldCode{Version: version, Units: blame.Restarted})
		}
	}

	for _, code := range old {
		if slices.Contains(held, code.Version) {
			restarts = append(restarts, baseline.FailedRestart{OldCode: code, Where: failedHost, Cluster: cluster, Run: c.Run})
		}
	}

	return restarts
}

// RestartRisksOf returns the restart risks of a host, as far as a reading of its updates shows them. services contains the short names
// of the services that run old code there, and hasVersion reports whether a version is installed there.
func RestartRisksOf(failed []baseline.FailedRestart, services []string, hasVersion func(version string) bool) []baseline.RestartRisk {
	var units []string
	for _, service := range services {
		units = append(units, service+".service")
	}

	var old []baseline.OldCode
	for _, restart := range failed {
		if hasVersion(restart.Version) {
			old = append(old, baseline.OldCode{Version: restart.Version, Units: units})
		}
	}

	return baseline.FailedRestartRisks(old, failed)
}

// Corrections returns those packages of some bad versions for which a host is offered another version that isn't held back.
func Corrections(versions, offered, held []string) []string {
	ofSamePackages := versionsOf(offered, machine.PackagesOf(versions))
	return machine.PackagesOf(without(ofSamePackages, union(versions, held)))
}

// Held returns the versions of all cases.
func (s State) Held() (versions []string) {
	for _, c := range s {
		versions = append(versions, c.Subjects...)
	}
	return versions
}

// WithOffers returns a rollback plan with Corrected set: the packages of its old code for which a new version is among the updates
// that its host is offered.
func (s State) WithOffers(plan machine.RollbackPlan, offered []string) machine.RollbackPlan {
	plan.Corrected = Corrections(versionsIn(plan.OldCode), offered, s.Held())
	return plan
}

// addOldCode adds the old code in the open cases of a host, which are s, to the host's rollback plan. It also sets Cleared and Gone.
func (s State) addOldCode(plan *machine.RollbackPlan) {
	var installed []string
	for _, c := range s {
		installed = append(installed, c.OnFailedHost()...)
		if !c.IsAboutOldCode() {
			continue
		}

		for _, restart := range FailedRestarts(c, "", "") {
			if slices.Contains(c.Blame.Withdrawn, restart.Version) { // The version is gone, so it needs no downgrade.
				restart.Back = nil
			}
			plan.OldCode = append(plan.OldCode, restart.OldCode)
			if len(c.Blame.Cleared) > 0 {
				plan.Cleared = c.Run
			}
		}
	}

	stillInstalled := versionsOf(installed, machine.PackagesOf(versionsIn(plan.OldCode)))
	plan.Gone = len(plan.OldCode) > 0 && len(stillInstalled) == 0
}

// noteReturns records which versions of a case about old code its host runs again, after they were withdrawn or replaced.
func (e Read) noteReturns(c *Case) {
	blame := &c.Blame
	for _, version := range union(blame.Withdrawn, blame.Replaced) {
		isBack := e.Has[version] == Same && !e.RunsOldCode
		if isBack || e.Has[version] == Older {
			blame.Replaced = without(blame.Replaced, []string{version})
		}
		if isBack {
			blame.Withdrawn = without(blame.Withdrawn, []string{version})
			blame.WellSince = time.Time{}
		}
	}
}
