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

// heldPackages returns the packages whose installation would lose a service or a container.
func heldPackages(risks []baseline.RestartRisk) (names []string) {
	for _, h := range risks {
		names = append(names, h.Packages...)
	}
	return names
}

// withRestartRisks gives each node its hazards.
func withRestartRisks(c model.Cluster, nodes []node, prechecked roll.Precheck) []node {
	for i := range nodes {
		n := &nodes[i]
		n.restartRisks = prechecked[n.listedName].RestartRisks
		if len(heldPackages(n.restartRisks)) > 0 {
			n.BlameConfig(exclusionsOf(c, n.listedName))
		}
	}
	return nodes
}

// holdsBack reports whether a hazard keeps an update from a node.
func (n node) holdsBack() bool {
	return slices.ContainsFunc(n.Updates, func(u apt.Update) bool { return slices.Contains(heldPackages(n.restartRisks), u.Name) })
}

// rebootBlockers returns what wouldn't be back after a reboot.
func (n node) rebootBlockers() (names []string) {
	for _, h := range n.restartRisks {
		names = append(names, baseline.Plain(h.Name))
	}
	return prose.Unique(names)
}

// restartable returns the services that run old code, and that alsbot can restart.
func (n node) restartable() []string {
	return slices.DeleteFunc(n.OldCode.Names(apt.Restartable), func(service string) bool {
		return slices.ContainsFunc(n.restartRisks, func(h baseline.RestartRisk) bool { return slices.Contains(h.Units, service+".service") })
	})
}

// warnOfRestartRisks puts the hazards that matter to `os patch` before the plan's other warnings.
func warnOfRestartRisks(p *model.Plan, r model.Request, c model.Cluster, prechecked roll.Precheck, nodes []node, hosts []string, w work) {
	waiting := map[string][]apt.Update{}
	for _, n := range nodes {
		waiting[n.listedName] = n.Updates
	}

	found := prechecked.Findings(hosts, func(host string, h baseline.RestartRisk) string {
		_, hasWork := w[host]
		mayReboot := !r.Has(flagNoReboot) && !slices.Contains(c.OS.NeverReboot, host)
		isDue := c.History.Machines[host].Has(machine.NeedsReboot)
		isCorrected := h.EndsWith(func(cause baseline.FailedRestart) bool {
			return slices.ContainsFunc(w[host], func(p apt.Package) bool { return p.Name == cause.Package() })
		})

		switch {
		case isCorrected:
		case h.ForbidsRestart():
			return "It gets no update or restart, and its host no reboot"
		case slices.ContainsFunc(waiting[host], func(u apt.Update) bool { return slices.Contains(h.Packages, u.Name) }):
			return "Docker gets no update there, and the host no reboot"
		case mayReboot && (hasWork || isDue):
			return "alsbot doesn't reboot there"
		}

		return ""
	})

	p.Findings = slices.Insert(p.Findings, 0, found...)
}

// applyRestartRisks adds the hazards to the work of `os reboot`. A person is warned and obeyed, and the loss then fails the turn.
// A schedule leaves a host out that has a hazard.
// No request reboots into a restart that has failed elsewhere. If such a host's turn is approved already, the turn
// stays and its guard leaves the reboot out, so that the approval holds for the other hosts.
func applyRestartRisks(p *model.Plan, c model.Cluster, prechecked roll.Precheck, w *roll.Work) {
	approved, _ := boundWork(c)
	isLeftOut := func(host string) bool {
		_, isApproved := approved[host]
		return c.Scheduled && prechecked.ForbidsReboot(host) || !isApproved && slices.ContainsFunc(prechecked[host].RestartRisks, isBadRestart)
	}

	var hosts []string
	w.Accepted = map[string][]baseline.RestartRisk{}
	for _, t := range w.Turns {
		if len(t.Steps) == 0 { // The host is spared its reboot.
			continue
		}
		hosts = append(hosts, t.Node)
		if !c.Scheduled && prechecked.ForbidsReboot(t.Node) {
			w.Accepted[t.Node] = slices.DeleteFunc(slices.Clone(prechecked[t.Node].RestartRisks), isBadRestart)
		}
	}

	w.Turns = slices.DeleteFunc(slices.Clone(w.Turns), func(t roll.Turn) bool { return len(t.Steps) > 0 && isLeftOut(t.Node) })
	found := prechecked.Findings(hosts, func(host string, h baseline.RestartRisk) string {
		switch {
		case isBadRestart(h):
		case !isLeftOut(host):
			return roll.IfRebooted(h)
		case c.Scheduled:
			return "A schedule doesn't reboot there"
		}
		return ""
	})

	for i := range found { // alsbot obeys only against the warnings that approvers have seen.
		found[i].Volatile = c.Scheduled
	}

	refused := prechecked.Findings(hosts, func(_ string, h baseline.RestartRisk) string {
		if isBadRestart(h) {
			return "alsbot doesn't reboot there"
		}
		return ""
	})

	p.Findings = slices.Concat(refused, found, p.Findings)
}

func isBadRestart(h baseline.RestartRisk) bool { return h.Kind == baseline.BadRestart }

// restartingPackages returns those of a host's approved packages whose installation would repeat a restart that has failed since.
func restartingPackages(risks []baseline.RestartRisk, approved []apt.Package) (names []string) {
	for _, p := range approved {
		if slices.ContainsFunc(risks, func(h baseline.RestartRisk) bool { return isBadRestart(h) && slices.Contains(h.Packages, p.Name) }) {
			names = append(names, p.Name)
		}
	}
	return names
}

// hasVersion reports whether a version is installed on a node.
func (n node) hasVersion(version string) bool {
	name, number, _ := strings.Cut(version, " ")
	return n.Installed[name].Version == number
}

// lacking returns the versions of failed restarts that a node doesn't have.
func (n node) lacking(c model.Cluster) (versions []string) {
	for _, f := range c.Suspects.Restarts {
		if !n.hasVersion(f.Version) {
			versions = append(versions, f.Version)
		}
	}
	return versions
}

// failedRestartRisks returns the failed restarts that a node would repeat, as far as its reading shows them.
func (n node) failedRestartRisks(c model.Cluster) []baseline.RestartRisk {
	return failedhost.RestartRisksOf(c.Suspects.Restarts, n.OldCode.Names(), n.hasVersion)
}

// adviseOnRestarts lets `os status` name the hosts that must keep their old code, and their cure. It returns a clause, or none.
func adviseOnRestarts(v *model.Verdict, c model.Cluster, nodes []node) (clauses []string) {
	list := openitem.List{Cluster: c.Name, Hosts: true}
	canInstall := false
	way, isBroken := (openitem.List{Items: c.History.Open}).RollbackPlan()
	for _, n := range nodes {
		var offered []string
		for _, u := range n.Updates {
			if u.Held == "" {
				offered = append(offered, softwareOf(u.Package).String())
				canInstall = canInstall || u.Security
			}
		}

		if len(way.OldCode) > 0 && way.Nodes[0] == n.listedName { // This reading may be the first to find a correction.
			v.Next = failedhost.Advice(failedhost.State{}.WithOffers(way, offered), model.Advice{})
		}

		for _, h := range n.failedRestartRisks(c) {
			item := machine.ShownItem{Node: n.listedName, Kind: machine.OldCode, RestartRisk: &h,
				Corrected: failedhost.Corrections(h.Versions(), offered, nil)}
			if slices.ContainsFunc(n.Updates, func(u apt.Update) bool { return u.Security && slices.Contains(item.Corrected, u.Name) }) {
				item.Schedule = c.PatchedBy
			}
			list.Items = append(list.Items, item)
		}
	}

	if len(list.Items) == 0 {
		return nil
	}

	first := list.Statements()[0]
	// The trial of a version on the failed host may show that it is no hazard.
	hasTrials := slices.ContainsFunc(c.History.Open, func(item machine.ShownItem) bool { return len(item.Together) > 0 })
	if !isBroken && (!hasTrials || first.ByHand == "") && v.Outcome == model.Succeeded {
		v.Next, v.Concern = first.Advice, true
		if canInstall && first.ByHand != "" {
			v.Next = v.Next.And(model.Offer("To install the other updates, type %s.", c.ScheduleOr(c.Command(patchName))))
		}
	}

	return []string{prose.Capitalized(first.Text)}
}
