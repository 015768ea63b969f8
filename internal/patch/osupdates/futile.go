package osupdates

import (
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file keeps alsbot from rebooting a node again for a reason that the last reboot didn't remove.

// withReading stores in a plan what was just read from the nodes, such as their updates. From there it reaches the machines' records.
// It returns the cluster with the need for a reboot already applied to those records. If warn is true, it warns of the nodes that get
// no reboot because the last one didn't help.
func withReading(p *model.Plan, c model.Cluster, nodes []node, rs model.Results, warn bool) model.Cluster {
	p.OS = readingOf(c, asStatusWouldRead(c, nodes, rs), rs, stepRead)

	records := map[string]machine.Record{}
	maps.Copy(records, c.History.Machines)
	for _, n := range p.OS.Nodes {
		record := records[c.StepNode(n.Node)]
		record.SeeReboot(n.RebootNeed(), p.OS.At)
		records[c.StepNode(n.Node)] = record
	}

	c.History.Machines = records

	names := namesOf(nodes, func(n node) bool { return needsReboot(n) && !rebootHelps(c, n) })
	if len(names) > 0 && warn {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "os-futile", Volatile: true,
			Text: "a reboot is still due on " + prose.NameOrCount(names, "node") + ", but the last one didn't help",
			Fix: model.Advise("Check which kernel the boot loader starts. Then type %s.",
				c.Command("os", "reboot", "--all", "--node", names[0]))})
	}

	return c
}

// asStatusWouldRead returns the nodes as `os status` would have read them, so that one request's choices don't reach monitoring.
// It drops the problems that only this plan has, and doesn't hold back the packages that only this plan holds back.
func asStatusWouldRead(c model.Cluster, planned []node, rs model.Results) []node {
	nodes := slices.Clone(planned)
	for i, n := range planned {
		// apt was asked a second time there, with risky or untested packages held back, so its first answer counts.
		if n.holdsBack() || c.Tested != nil {
			isRead := func(r model.Result) bool { return r.Key == stepRead.Key && r.Node == c.StepNode(n.listedName) }
			if first := slices.IndexFunc(rs, isRead); first >= 0 {
				n.Output = apt.Read(rs[first])
				n = n.withChangelogs(c)
			}
		}

		// The problems that came up after the updates were listed concern only this plan.
		if n.Listed {
			n.Problems = n.Problems[:n.ListProblems]
		}

		nodes[i] = n
	}

	return nodes
}

// repeatsNeed reports whether a node that a run rebooted asks for another reboot only for reasons that are in earlier, the reasons before
// the reboot. A new reason has another origin, such as unattended-upgrades. A kernel that doesn't run always counts as repeated, because
// the packages' request for a reboot may have hidden that reason before.
func repeatsNeed(n node, earlier []string) bool {
	isNew := func(reason string) bool { return !slices.Contains(earlier, reason) }
	return machine.IsKernel(n.RebootReason) || !slices.ContainsFunc(n.RebootReason, isNew)
}

// futileReason returns why the record of a node says that it needs a reboot. futile is true if the last reboot didn't remove that reason.
func futileReason(c model.Cluster, name string) (reason []string, futile bool) {
	item, _ := c.History.Machines[c.StepNode(name)].Find(machine.NeedsReboot)
	return item.Subjects, item.Futile
}

// rebootHelps reports whether a node needs a reboot, and wasn't already rebooted in vain for the same reason.
func rebootHelps(c model.Cluster, n node) bool {
	_, futile := futileReason(c, n.listedName)
	return needsReboot(n) && !futile
}

// rebootQuestion returns the command that asks a node after an installation whether it needs a reboot. The command ignores a reason
// that the last reboot didn't remove, unless one of the installed packages may bring that reason anew.
func rebootQuestion(c model.Cluster, name string, installed []apt.Package, limits apt.Limits) []string {
	reason, futile := futileReason(c, name)
	renewed := slices.ContainsFunc(installed, func(p apt.Package) bool { return len(reason) == 0 || slices.Contains(reason, p.Name) })
	if !futile || renewed {
		return apt.RebootNeedCommand(limits)
	}

	if len(reason) == 0 { // The node named no package as the reason.
		reason = []string{"packages"}
	}
	return apt.RebootNeedCommand(limits, reason...)
}
