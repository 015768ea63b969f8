package failedhost

import (
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
)

// This file contains the cases about old code: versions that a host got earlier, usually from unattended-upgrades, and with which a
// service failed at its first start. Other hosts may already have those versions, so the restart is what has to be held back.

// OfOldCode returns a separate failure record (case) that blames versions which were installed before the failed run, for example by
// unattended-upgrades. A service kept running its old code until the run restarted it, and then failed with those versions.
// old contains the versions with their services, and failed is the case of the run itself.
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

// WithoutOldCode limits the record of a failure to the packages that the failed run itself installed. It drops the versions that were
// installed earlier (OldCode), and the run's packages that aren't suspect because those versions are the likelier cause (Cleared).
func WithoutOldCode(c Case) Case {
	c.Subjects = without(c.Subjects, versionsOf(c.Subjects, c.Blame.Cleared))
	c.Blame.OldCode = nil
	return c
}

// Unexplained decides which earlier installed versions (OldCode) are to blame when an already broken host fails again after a restart.
// s contains the open records of the host's earlier failures, and blame describes the new one. If a further service stopped working,
// all versions in blame.OldCode count. Otherwise only a version that replaced a suspect version counts, because it didn't repair the host.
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

// FailedRestarts returns the service restarts that no host of a cluster may repeat, each with the package version that it failed with.
// c is the record of one host's failure, and failedHost is the name under which the people of that cluster know the host.
// The versions may come from an earlier installation (OldCode), or from the failed run itself. The run's own packages count too,
// because another installer, such as unattended-upgrades, may have brought them to other hosts.
func FailedRestarts(c Case, cluster, failedHost string) (restarts []baseline.FailedRestart) {
	blame := c.Blame
	// Versions that are probably innocent forbid no restart.
	held := without(c.Subjects, Unproven(c))
	old := blame.OldCode
	if !c.IsAboutOldCode() && len(blame.Restarted) > 0 {
		// Only packages that own the broken services, or that those services had loaded, count.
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

// RestartRisksOf returns the services that a host must not restart, because they would load a version with which a restart failed before.
// It needs only what a check of the host's updates shows. services contains the short names of the services that haven't restarted
// since an update, and hasVersion reports whether a version is installed there.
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

// addOldCode adds to a host's rollback plan the versions that were installed before the failed run, and that broke a service at its
// restart. s contains the open records of the host's failures. It sets Gone if the host has none of those versions any more.
// It sets Cleared to the run whose own packages aren't suspect, because those versions are the likelier cause.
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

// noteReturns notices that a host runs a suspect version again, after the version was taken off (Withdrawn) or upgraded (Replaced).
// c is the record of a failed restart with versions that were installed earlier, and e says what is installed on the host now.
func (e Read) noteReturns(c *Case) {
	blame := &c.Blame
	for _, version := range union(blame.Withdrawn, blame.Replaced) {
		// The version is back once it is installed, and the services have started with it.
		isBack := e.Has[version] == Same && !e.RunsOldCode
		if isBack || e.Has[version] == Older {
			blame.Replaced = without(blame.Replaced, []string{version})
		}
		if isBack {
			blame.Withdrawn = without(blame.Withdrawn, []string{version})
			// The host has to prove its health anew.
			blame.WellSince = time.Time{}
		}
	}
}
