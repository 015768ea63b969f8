package osupdates

import (
	"cmp"
	"regexp"
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file reads what runs on the nodes of a cluster, for the requests that name it with --tested-on.

var (
	stepInventory = model.StepID{Key: "os-inventory", Label: "read the installed packages"}
	stepUse       = model.StepID{Key: "os-use", Label: "check that the updates run"}
)

func witnessNames(c model.Cluster) []string {
	names := c.NodeNames()
	return names[:min(len(names), model.MaxWitnesses)]
}

// InventoryProbes returns the reads of a cluster that --tested-on names. They need no package lists.
func InventoryProbes(c model.Cluster) []model.Step {
	return readsOf(c, stepInventory, witnessNames(c), apt.Inventory)
}

// ReadInventory reads the results of InventoryProbes.
func ReadInventory(c model.Cluster, rs model.Results) *model.Inventory {
	return inventoryOf(c, readNodes(c, rs, stepInventory, witnessNames(c)))
}

// kernelPackage matches the packages that have a kernel, or depend on the newest one.
var kernelPackage = regexp.MustCompile(`^(linux-(image|modules)|(proxmox|pve)-kernel)-`)

// witnessesOf says what runs on those of some nodes whose installed packages were read.
func witnessesOf(c model.Cluster, nodes []node) (witnesses []model.Witness) {
	for _, name := range witnessNames(c) {
		w := model.Witness{Node: c.StepNode(name)}
		if i := slices.IndexFunc(nodes, func(n node) bool { return n.listedName == name && n.Described }); i >= 0 {
			w.Release, w.Runs = nodes[i].Release.String(), nodes[i].running()
		}
		witnesses = append(witnesses, w)
	}
	return witnesses
}

// running says of each installed version whether it runs. A node gives only one reason for its reboot, which may hide a kernel.
func (n node) running() map[model.Software]bool {
	all := map[model.Software]bool{}
	stale := n.StaleSources()
	for name, has := range n.Installed {
		awaitsBoot := n.Reboot != model.RebootNotNeeded && kernelPackage.MatchString(name) || needsReboot(n) && len(n.RebootReason) == 0
		all[model.Software{Name: name, Version: has.Version}] = has.State == "installed" && !awaitsBoot &&
			!slices.Contains(stale, changelog.NameOf(has.Source))
	}
	return all
}

// UseProbes asks the nodes that have tested the updates of a plan whether those really run. It also returns the sources in question.
func UseProbes(t *model.Tested, p model.Plan) (steps []model.Step, sources []string) {
	var byNode groups
	for _, one := range cmp.Or(p.Updates, &changelog.Planned{}).Packages {
		trial := t.Trial(one.Span.Release, model.Software{Name: one.Name, Version: one.New})
		if trial.Why == "" && one.Old != "" && !kernelPackage.MatchString(one.Name) && changelog.NameOf(one.Span.Source) != changelog.Kernel {
			byNode.add(trial.Node, one.Span.Source)
			sources = append(sources, one.Span.Source)
		}
	}

	for _, on := range byNode.texts {
		steps = append(steps, stepUse.Probe(on, apt.UseCommand(prose.Unique(byNode.nodes[on]))).Tolerated().WithLimit(readLimit))
	}

	return steps, prose.Unique(sources)
}

// Unproved returns those of some sources for which the results of UseProbes have no evidence that they run.
func Unproved(sources []string, rs model.Results) []string {
	runs := map[string]bool{}
	for _, r := range rs {
		found := apt.ReadSearch(r)
		for _, hit := range found.Hits {
			runs[hit.Source] = runs[hit.Source] || found.Whole && WeighEvidence(hit, found, nil).State == model.FixRuns
		}
	}
	return slices.DeleteFunc(sources, func(source string) bool { return runs[source] })
}
