package osupdates

import (
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file keeps alsbot from rebooting a node again for a reason against which a reboot hasn't helped.

// withReading puts what the checks have read into a plan, for the records of the machines. It returns the cluster with the records
// as they will be then, and with warn it names the nodes that get no reboot because the last one didn't help.
func withReading(p *model.Plan, c model.Cluster, nodes []node, rs model.Results, warn bool) model.Cluster {
	p.OS = readingOf(c, withoutPlan(c, nodes, rs), rs, stepRead)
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

// withoutPlan returns nodes as `os status` would have read them: without the problems of this plan, and the packages that it holds back.
func withoutPlan(c model.Cluster, planned []node, rs model.Results) []node {
	nodes := slices.Clone(planned)
	for i, n := range planned {
		first := -1
		if n.holdsBack() || c.Tested != nil {
			first = slices.IndexFunc(rs, func(r model.Result) bool { return r.Key == stepRead.Key && r.Node == c.StepNode(n.listedName) })
		}

		if first >= 0 {
			n.Output = apt.Read(rs[first])
			n = n.withChangelogs(c)
		}

		if n.Listed {
			n.Problems = n.Problems[:n.ListProblems]
		}

		nodes[i] = n
	}

	return nodes
}

// repeatsNeed reports whether a node that a run has rebooted gives a reason that it had before. Other packages come from something
// else, such as unattended-upgrades. A kernel that doesn't run always counts, because the packages' request may have hidden it.
func repeatsNeed(n node, earlier []string) bool {
	isNew := func(reason string) bool { return !slices.Contains(earlier, reason) }
	return machine.IsKernel(n.RebootReason) || !slices.ContainsFunc(n.RebootReason, isNew)
}

// futileReason returns why a node needs a reboot, if its last reboot didn't help against that.
func futileReason(c model.Cluster, name string) (reason []string, futile bool) {
	item, _ := c.History.Machines[c.StepNode(name)].Find(machine.NeedsReboot)
	return item.Subjects, item.Futile
}

// rebootHelps reports whether a node needs a reboot, and hasn't had one for the same reason.
func rebootHelps(c model.Cluster, n node) bool {
	_, futile := futileReason(c, n.listedName)
	return needsReboot(n) && !futile
}

// rebootQuestion returns the command that asks a node after an installation whether it needs a reboot. A reason against which a
// reboot hasn't helped doesn't count, unless the installation may bring that reason anew.
func rebootQuestion(c model.Cluster, name string, installed []apt.Package, limits apt.Limits) []string {
	reason, futile := futileReason(c, name)
	renewed := slices.ContainsFunc(installed, func(p apt.Package) bool { return len(reason) == 0 || slices.Contains(reason, p.Name) })
	if !futile || renewed {
		return apt.RebootNeedCommand(limits)
	}
	if len(reason) == 0 { // The node has named no package.
		reason = []string{"packages"}
	}
	return apt.RebootNeedCommand(limits, reason...)
}
