package osupdates

import (
	"regexp"
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file reads what runs on the nodes of a test cluster, for the requests that name that cluster with --tested-on.

var (
	stepInventory = model.StepID{Key: "os-inventory", Label: "read the installed packages"}
	stepUse       = model.StepID{Key: "os-use", Label: "check that the updates run"}
)

// witnessNames returns the nodes of a test cluster that are read as witnesses of a test: the first model.MaxWitnesses nodes.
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

// kernelPackage matches the packages that contain a kernel, or depend on the newest kernel.
var kernelPackage = regexp.MustCompile(`^(linux-(image|modules)|(proxmox|pve)-kernel)-`)

// witnessesOf says which package versions run on the first few nodes of a cluster. These nodes (the witnesses) show whether a version
// was tested, for --tested-on. A witness that isn't among the nodes, or whose installed packages weren't read, has only its name.
func witnessesOf(c model.Cluster, nodes []node) (witnesses []model.Witness) {
	for _, name := range witnessNames(c) {
		w := model.Witness{Node: c.StepNode(name)}
		i := slices.IndexFunc(nodes, func(n node) bool { return n.listedName == name && n.Described })
		if i >= 0 {
			w.Release = nodes[i].Release.String()
			w.Runs = nodes[i].running()
		}
		witnesses = append(witnesses, w)
	}
	return witnesses
}

// running says of each installed version whether it runs: it is completely installed, needs no reboot, and no process runs older code
// of its source.
func (n node) running() map[model.Software]bool {
	// A node gives only one reason for its reboot, which may hide a kernel. Without any reason, every package may be the cause.
	mayNeedReboot := n.Reboot != model.RebootNotNeeded
	isReasonUnknown := needsReboot(n) && len(n.RebootReason) == 0
	stale := n.StaleSources()

	runs := map[model.Software]bool{}
	for name, current := range n.Installed {
		isWaitingKernel := mayNeedReboot && kernelPackage.MatchString(name)
		awaitsBoot := isWaitingKernel || isReasonUnknown
		hasOldCode := slices.Contains(stale, changelog.NameOf(current.Source))
		runs[model.Software{Name: name, Version: current.Version}] = current.State == "installed" && !awaitsBoot && !hasOldCode
	}
	return runs
}

// UseProbes returns the probes that ask the test cluster of --tested-on whether a plan's updates really run there, and aren't only
// installed. It also returns the source packages that the probes ask about. Kernels and new packages are left out.
func UseProbes(t *model.Tested, p model.Plan) (steps []model.Step, sources []string) {
	if p.Updates == nil {
		return nil, nil
	}

	var byNode groups // Here each text is a node, and its members are the sources that it tested.
	for _, pkg := range p.Updates.Packages {
		trial := t.Trial(pkg.Span.Release, model.Software{Name: pkg.Name, Version: pkg.New})
		// Why is "" if the version passed its test, which it did on trial.Node.
		isTestedUpdate := trial.Why == "" && pkg.Old != ""
		isKernel := kernelPackage.MatchString(pkg.Name) || changelog.NameOf(pkg.Span.Source) == changelog.Kernel
		if isTestedUpdate && !isKernel {
			byNode.add(trial.Node, pkg.Span.Source)
			sources = append(sources, pkg.Span.Source)
		}
	}

	for _, witness := range byNode.texts {
		argv := apt.UseCommand(prose.Unique(byNode.nodes[witness]))
		steps = append(steps, stepUse.Probe(witness, argv).Tolerated().WithLimit(readLimit))
	}

	return steps, prose.Unique(sources)
}

// Unproved returns the source packages whose updates may be only installed on the test cluster, because the results of UseProbes
// contain no evidence that they run. It may modify sources.
func Unproved(sources []string, rs model.Results) []string {
	runs := map[string]bool{}
	for _, r := range rs {
		search := apt.ReadSearch(r)
		// The script didn't run to its end.
		if !search.Whole {
			continue
		}
		for _, hit := range search.Hits {
			if WeighEvidence(hit, search, nil).State == model.FixRuns {
				runs[hit.Source] = true
			}
		}
	}

	return slices.DeleteFunc(sources, func(source string) bool { return runs[source] })
}
