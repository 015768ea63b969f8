package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file keeps out of a plan the updates, restarts and reboots after which a service wouldn't start.

// heldPackages returns the packages that restart risks hold back, because their installation would lose a service or a container.
func heldPackages(risks []baseline.RestartRisk) (names []string) {
	for _, risk := range risks {
		names = append(names, risk.Packages...)
	}
	return names
}

// withRestartRisks stores in each node what wouldn't come back after a restart or a reboot, such as a service whose config fails its
// test. prechecked contains those risks by host. It modifies nodes, and returns them.
func withRestartRisks(c model.Cluster, nodes []node, prechecked roll.Precheck) []node {
	for i := range nodes {
		n := &nodes[i]
		n.restartRisks = prechecked[n.listedName].RestartRisks
		// The read held such packages back as if os.exclude named them, so their reason must be corrected.
		if len(heldPackages(n.restartRisks)) > 0 {
			n.BlameConfig(exclusionsOf(c, n.listedName))
		}
	}
	return nodes
}

// holdsBack reports whether a restart risk holds back one of the node's updates.
func (n node) holdsBack() bool {
	held := heldPackages(n.restartRisks)
	return slices.ContainsFunc(n.Updates, func(u apt.Update) bool { return slices.Contains(held, u.Name) })
}

// rebootBlockers returns the names of what wouldn't be back after a reboot of the node, such as a service or a mount.
func (n node) rebootBlockers() (names []string) {
	for _, risk := range n.restartRisks {
		names = append(names, baseline.Plain(risk.Name))
	}
	return prose.Unique(names)
}

// restartable returns the node's services that still run replaced files, and that alsbot can restart. It leaves out those that are
// expected not to start again, for example because their config fails its test.
func (n node) restartable() []string {
	isAtRisk := func(service string) bool {
		return slices.ContainsFunc(n.restartRisks, func(risk baseline.RestartRisk) bool {
			return slices.Contains(risk.Units, service+".service")
		})
	}
	return slices.DeleteFunc(n.OldCode.Names(apt.Restartable), isAtRisk)
}

// warnOfRestartRisks warns if `os patch` leaves out an update, a restart or a reboot because something wouldn't come back afterwards.
// An example of such a risk is a service whose config fails its test. These warnings come before the plan's other warnings.
// w contains the packages to install, by host.
func warnOfRestartRisks(p *model.Plan, r model.Request, c model.Cluster, prechecked roll.Precheck, nodes []node, hosts []string, w work) {
	waiting := map[string][]apt.Update{}
	for _, n := range nodes {
		waiting[n.listedName] = n.Updates
	}

	// consequence says what the plan does about a risk. It returns "" if the risk doesn't matter.
	consequence := func(host string, risk baseline.RestartRisk) string {
		isFixedByUpdate := risk.EndsWith(func(cause baseline.FailedRestart) bool { return containsPackage(w[host], cause.Package()) })
		holdsBackUpdate := slices.ContainsFunc(waiting[host], func(u apt.Update) bool { return slices.Contains(risk.Packages, u.Name) })

		_, hasWork := w[host]
		mayNeedReboot := hasWork || c.History.Machines[host].Has(machine.NeedsReboot)
		mayReboot := !r.Has(flagNoReboot) && !slices.Contains(c.OS.NeverReboot, host)

		switch {
		case isFixedByUpdate:
			return ""
		case risk.ForbidsRestart():
			return "It gets no update or restart, and its host no reboot"
		case holdsBackUpdate:
			return "Docker gets no update there, and the host no reboot"
		case mayReboot && mayNeedReboot:
			return "alsbot doesn't reboot there"
		}
		return ""
	}

	p.Findings = slices.Insert(p.Findings, 0, prechecked.Findings(hosts, consequence)...)
}

// applyRestartRisks decides what `os reboot` does about hosts on which a service or a mount wouldn't come back, and warns of them.
// It removes from w the turns of the hosts that are left out.
//   - If a person asked for the reboot, alsbot warns and obeys. The host then fails its checks if something is missing.
//   - A schedule leaves out each host that has such a risk.
//   - No request reboots a host if a service would then start with a version that failed elsewhere. If that host is approved already,
//     its turn stays and only skips the reboot, so that the approval holds for the other hosts.
func applyRestartRisks(p *model.Plan, c model.Cluster, prechecked roll.Precheck, w *roll.Work) {
	approved, _ := boundWork(c)
	isLeftOut := func(host string) bool {
		if c.Scheduled && prechecked.ForbidsReboot(host) {
			return true
		}
		_, isApproved := approved[host]
		return !isApproved && slices.ContainsFunc(prechecked[host].RestartRisks, isBadRestart)
	}

	var hosts []string
	w.Accepted = map[string][]baseline.RestartRisk{}
	for _, t := range w.Turns {
		if len(t.Steps) == 0 { // The host is excluded from its reboot.
			continue
		}
		hosts = append(hosts, t.Node)
		if !c.Scheduled && prechecked.ForbidsReboot(t.Node) {
			w.Accepted[t.Node] = slices.DeleteFunc(slices.Clone(prechecked[t.Node].RestartRisks), isBadRestart)
		}
	}

	w.Turns = slices.DeleteFunc(slices.Clone(w.Turns), func(t roll.Turn) bool { return len(t.Steps) > 0 && isLeftOut(t.Node) })
	warnOfRebootRisks(p, c, prechecked, hosts, isLeftOut)
}

// warnOfRebootRisks warns in a plan of `os reboot` of what wouldn't come back on the hosts, before the plan's other findings.
// First come the services that already failed to restart with the same version on another host. isLeftOut reports whether the plan
// leaves a host out because of its risks.
func warnOfRebootRisks(p *model.Plan, c model.Cluster, prechecked roll.Precheck, hosts []string, isLeftOut func(host string) bool) {
	// Each callback returns the consequence that the warning names, or "" for no warning.
	otherRisks := prechecked.Findings(hosts, func(host string, risk baseline.RestartRisk) string {
		switch {
		case isBadRestart(risk):
			return ""
		case !isLeftOut(host):
			return roll.IfRebooted(risk)
		case c.Scheduled:
			return "A schedule doesn't reboot there"
		}
		return ""
	})

	// alsbot reboots in spite of a risk only if approvers saw its warning, so the approval of a person's request depends on the warning.
	for i := range otherRisks {
		otherRisks[i].Volatile = c.Scheduled
	}

	badRestarts := prechecked.Findings(hosts, func(_ string, risk baseline.RestartRisk) string {
		if isBadRestart(risk) {
			return "alsbot doesn't reboot there"
		}
		return ""
	})

	p.Findings = slices.Concat(badRestarts, otherRisks, p.Findings)
}

// isBadRestart reports whether a risk is that of repeating a restart which failed on another host.
func isBadRestart(risk baseline.RestartRisk) bool { return risk.Kind == baseline.BadRestart }

// restartingPackages returns those of a host's approved packages that must not be installed after all. Their installation would
// restart a service with a version that failed on another host after the approval.
func restartingPackages(risks []baseline.RestartRisk, approved []apt.Package) (names []string) {
	for _, p := range approved {
		repeatsFailure := func(risk baseline.RestartRisk) bool {
			return isBadRestart(risk) && slices.Contains(risk.Packages, p.Name)
		}
		if slices.ContainsFunc(risks, repeatsFailure) {
			names = append(names, p.Name)
		}
	}
	return names
}

// hasVersion reports whether a version, written "NAME VERSION", is installed on a node.
func (n node) hasVersion(version string) bool {
	name, number, _ := strings.Cut(version, " ")
	return n.Installed[name].Version == number
}

// missingFailedVersions returns the versions with which a restart failed in the cluster, and that the node doesn't have installed.
func (n node) missingFailedVersions(c model.Cluster) (versions []string) {
	for _, failed := range c.Suspects.Restarts {
		if !n.hasVersion(failed.Version) {
			versions = append(versions, failed.Version)
		}
	}
	return versions
}

// failedRestartRisks returns the failed restarts that a node would repeat, as far as its reading shows them.
func (n node) failedRestartRisks(c model.Cluster) []baseline.RestartRisk {
	return failedhost.RestartRisksOf(c.Suspects.Restarts, n.OldCode.Names(), n.hasVersion)
}

// adviseOnRestarts returns a clause for `os status` about the hosts on which a service must keep running replaced files, because its
// restart with the new version failed on another host. It returns none if there are no such hosts. Unless something else is more
// urgent, the way to solve that becomes the verdict's advice.
func adviseOnRestarts(v *model.Verdict, c model.Cluster, nodes []node) (clauses []string) {
	list := openitem.List{Cluster: c.Name, Hosts: true}
	hasSecurityUpdate := false
	rollback, hasBrokenHost := (openitem.List{Items: c.History.Open}).RollbackPlan()
	for _, n := range nodes {
		var offered []string
		for _, u := range n.Updates {
			if u.Held == "" {
				offered = append(offered, softwareOf(u.Package).String())
				hasSecurityUpdate = hasSecurityUpdate || u.Security
			}
		}

		// The broken host failed with an update from before its run. This may be the first time that apt offers it a corrected version.
		if len(rollback.OldCode) > 0 && rollback.Nodes[0] == n.listedName {
			v.Next = failedhost.Advice(failedhost.State{}.WithOffers(rollback, offered), model.Advice{})
		}

		list.Items = append(list.Items, n.failedRestartItems(c, offered)...)
	}

	if len(list.Items) == 0 {
		return nil
	}

	// A statement describes the same problem on several hosts, with what to do.
	first := list.Statements()[0]
	needsPerson := first.ByHand != ""
	// Together lists updates that were undone together, and that a person can try one by one on the failed host. Such a trial may show
	// that the restart is no risk, so it comes before any work by hand.
	hasTrials := slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool { return len(item.Together) > 0 })
	trialComesFirst := hasTrials && needsPerson
	hasMoreUrgentAdvice := hasBrokenHost || trialComesFirst || v.Outcome != model.Succeeded
	if !hasMoreUrgentAdvice {
		v.Next = first.Advice
		v.Concern = true
		if hasSecurityUpdate && needsPerson {
			v.Next = v.Next.And(model.OfferTo("install the other updates", c.ScheduleOr(c.Command(patchName))))
		}
	}

	return []string{prose.Capitalized(first.Text)}
}

// failedRestartItems returns a problem to show (an item) for each of the node's services whose restart with the same version failed on
// another host. offered lists the node's installable updates, which may correct the cause. If a security update does, the item names
// the cluster's schedule, which would install it.
func (n node) failedRestartItems(c model.Cluster, offered []string) (items []machine.ShownItem) {
	for _, risk := range n.failedRestartRisks(c) {
		corrected := failedhost.Corrections(risk.Versions(), offered, nil)
		item := machine.ShownItem{Node: n.listedName, Kind: machine.OldCode, RestartRisk: &risk, Corrected: corrected}

		isSecurityFix := func(u apt.Update) bool { return u.Security && slices.Contains(corrected, u.Name) }
		if slices.ContainsFunc(n.Updates, isSecurityFix) {
			item.Schedule = c.PatchedBy
		}
		items = append(items, item)
	}
	return items
}
