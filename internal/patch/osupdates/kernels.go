package osupdates

import (
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file plans the purge of old kernels, which os.remove_old_kernels puts before a node's installation.

var (
	stepKernels = model.StepID{Key: "os-kernels", Label: "look for old kernels"}
	stepPurge   = model.StepID{Key: "os-purge", Label: "remove old kernels"}
)

// purges contains the kernels to purge, by node.
type purges map[string][]apt.OldKernel

// purgesOf returns the kernels that a plan purges.
func purgesOf(p model.Plan) purges {
	kernels := purges{}
	for _, s := range p.Steps {
		if s.Key == stepPurge.Key {
			kernels[s.Turn.Node] = apt.KernelsOf(s.Argv)
		}
	}
	return kernels
}

// removesKernels reports whether os.remove_old_kernels is on under all names of a node.
func removesKernels(c model.Cluster, name string) bool {
	return c.OS.RemoveOldKernels && !slices.Contains(c.OS.KeepKernelsOn, c.StepNode(name))
}

// boundPurges returns the kernels that a run's first plan purges. bound is false if the run isn't bound to an earlier plan yet.
func boundPurges(c model.Cluster) (approved purges, bound bool) {
	if _, bound = boundWork(c); !bound {
		return purges{}, false
	}
	return purgesOf(*c.Planned), true
}

// kernelProbes returns the probes that list the old kernels of the named nodes, for os.remove_old_kernels. A run that was planned
// before (bound) only checks the kernels of its first plan.
func kernelProbes(c model.Cluster, names []string) (steps []model.Step) {
	approved, bound := boundPurges(c)
	for _, name := range names {
		checksApproved := len(approved[name]) > 0
		choosesNow := !bound && removesKernels(c, name)
		if checksApproved || choosesNow {
			steps = append(steps, probes(c, stepKernels, []string{name}, apt.OldKernelsCommand(approved[name]))...)
		}
	}
	return steps
}

// planPurges returns the old kernels to purge before the installation, by node. A run's first plan chooses them. When the run is
// planned again (bound), they are only checked. It also updates the problems of the nodes: a filesystem isn't too full if the purge
// frees enough space.
func planPurges(p *model.Plan, c model.Cluster, rs model.Results, nodes []node) purges {
	kernels, bound := boundPurges(c)
	results := resultsOf(rs, stepKernels)
	var unread []node
	for i := range nodes {
		n := &nodes[i]
		result, asked := results[c.StepNode(n.listedName)]
		if !asked {
			continue
		}

		listing := node{Output: apt.Read(result), listedName: n.listedName}
		switch {
		case bound:
			n.Problems = slices.Concat(listing.Problems, n.Problems)
			checkPurgeAllowed(p, c, listing, kernels[n.listedName])
		case len(n.Plan) == 0: // Old kernels alone are no reason to take a node out of service.
		case len(listing.Problems) > 0:
			unread = append(unread, listing)
		default:
			kernels[n.listedName] = chooseKernels(c, listing, n.Plan)
		}

		n.Problems = slices.DeleteFunc(n.Problems, func(problem apt.Blocker) bool {
			return listing.PurgeSolves(problem, kernels[n.listedName])
		})
	}

	warnOfUnreadKernels(p, unread)
	return kernels
}

// chooseKernels returns the old kernels to purge on a node, the oldest first. A kernel stays if one of its packages is excluded or
// gets an update.
func chooseKernels(c model.Cluster, n node, updates []apt.Package) []apt.OldKernel {
	mustStay := func(p apt.Package) bool {
		return n.Excludes(exclusionsOf(c, n.listedName), p.Name) || containsPackage(updates, p.Name)
	}

	var kernels []apt.OldKernel
	for _, kernel := range n.OldKernels {
		if !slices.ContainsFunc(kernel.Packages, mustStay) {
			kernels = append(kernels, kernel)
		}
	}

	slices.SortFunc(kernels, func(a, b apt.OldKernel) int { return apt.CompareVersions(a.Release, b.Release) })
	return kernels
}

// checkPurgeAllowed stops a run that is planned again, for example at its start, if the config now forbids the purge of the approved
// kernels on a node.
func checkPurgeAllowed(p *model.Plan, c model.Cluster, n node, approved []apt.OldKernel) {
	if _, stopped := p.Stopped(); stopped {
		return
	}

	requestAgain := model.Advise("Request the command again.")
	if !removesKernels(c, n.listedName) {
		p.Findings.Stop("os.remove_old_kernels is now off for "+n.name(), requestAgain)
		return
	}

	for _, pkg := range packagesOfKernels(approved) {
		if n.Excludes(exclusionsOf(c, n.listedName), pkg.Name) {
			p.Findings.Stop("os.exclude now names "+pkg.Name, requestAgain)
			return
		}
	}
}

// warnOfUnreadKernels warns of the nodes whose old kernels couldn't be listed. They still get their updates.
func warnOfUnreadKernels(p *model.Plan, unread []node) {
	if len(unread) == 0 {
		return
	}

	clause, fix := unread[0].unknown()
	nodes := prose.NameOrCount(namesOf(unread, anyNode), "node")
	p.Findings.Add(model.Finding{Level: model.Warn, Key: keptPrefix + "kernels", Volatile: true, Fix: fix,
		Text: "Old kernels stay on " + nodes + ", because " + clause})
}

// packagesOfKernels returns the packages of all the given kernels.
func packagesOfKernels(kernels []apt.OldKernel) (packages []apt.Package) {
	for _, k := range kernels {
		packages = append(packages, k.Packages...)
	}
	return packages
}

// steps returns the steps that purge a node's old kernels before its installation. The first step waits for dpkg's lock.
func (kernels purges) steps(c model.Cluster, name string) []model.Step {
	if len(kernels[name]) == 0 {
		return nil
	}

	purge := stepPurge.Step(c.StepNode(name), apt.PurgeCommand(kernels[name]))
	purge.Finishes = true // dpkg must not be interrupted.
	return []model.Step{idleStep(c, name), purge}
}

// downloadCommand returns the command that downloads a node's packages. It is another command if a purge follows on that node.
func (kernels purges) downloadCommand(name string, packages []apt.Package) []string {
	if len(kernels[name]) > 0 {
		return apt.DownloadBeforePurge(packages)
	}
	return apt.InstallCommand(apt.Download, packages)
}

// purgePrefix begins the keys of the facts about kernels to purge.
const purgePrefix = keptPrefix + "kernels-"

// facts returns the lines of a plan (facts) that list the kernel packages to purge. Nodes that purge the same packages share one fact.
// w contains the packages to install by node, and a node without any purges nothing.
func (kernels purges) facts(c model.Cluster, w work) (facts []model.Fact) {
	var byPackages groups
	for _, name := range w.nodes(c) {
		var listed []string
		for _, p := range packagesOfKernels(kernels[name]) {
			listed = append(listed, p.Name+" "+p.Version)
		}
		if len(listed) > 0 && len(w[name]) > 0 {
			byPackages.add(prose.JoinAll(listed), model.NodeName(name))
		}
	}

	for i, text := range byPackages.texts {
		facts = append(facts, model.Fact{Key: purgePrefix + strconv.Itoa(i),
			Name: "purged first on " + prose.List(byPackages.nodes[text]), Value: text})
	}

	return facts
}

// phrase names the kernels and their nodes, as the object of a sentence. It returns "" if there are none.
func (kernels purges) phrase(c model.Cluster) string {
	var releases, nodes []string
	for _, name := range c.NodeNames() {
		for _, k := range kernels[name] {
			releases = append(releases, k.Release)
			nodes = append(nodes, model.NodeName(name))
		}
	}

	releases = prose.Unique(releases)
	if len(releases) == 0 {
		return ""
	}
	return "the old " + agree(releases, "kernel ", "kernels ") + prose.Series(releases) + " from " +
		prose.NameOrCount(prose.Unique(nodes), "node")
}

// withPurges adds the kernels that a plan purges to its brief. They belong to the brief's risk, because a request may be shown without
// the brief's extent.
func withPurges(b model.Brief, c model.Cluster, p model.Plan) model.Brief {
	if kernels := purgesOf(p).phrase(c); kernels != "" {
		b.Risk = strings.TrimSpace("First removes " + kernels + ". " + b.Risk)
	}
	return b
}

// fullDiskAdvice says what to do about a full disk in a cluster that already has os.remove_old_kernels.
func fullDiskAdvice(c model.Cluster, name string) model.Advice {
	if !removesKernels(c, name) {
		return model.Advise("Free some space there, or set os.remove_old_kernels in every cluster that lists this machine.")
	}
	return model.Advise("Free some space there. The kernels that os.remove_old_kernels may remove don't free enough.")
}
