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

// purges has the kernels to purge on each node.
type purges map[string][]apt.OldKernel

// purgesOf returns the kernels that a plan purges.
func purgesOf(p model.Plan) purges {
	all := purges{}
	for _, s := range p.Steps {
		if s.Key == stepPurge.Key {
			all[s.Turn.Node] = apt.KernelsOf(s.Argv)
		}
	}
	return all
}

// removesKernels reports whether os.remove_old_kernels is on under all names of a node.
func removesKernels(c model.Cluster, name string) bool {
	return c.OS.RemoveOldKernels && !slices.Contains(c.OS.KeepKernelsOn, c.StepNode(name))
}

// boundPurges returns the kernels of the plan that a run is bound to.
func boundPurges(c model.Cluster) (approved purges, bound bool) {
	if _, bound = boundWork(c); !bound {
		return purges{}, false
	}
	return purgesOf(*c.Planned), true
}

// kernelProbes returns the reads that planPurges needs.
func kernelProbes(c model.Cluster, names []string) (steps []model.Step) {
	approved, bound := boundPurges(c)
	for _, name := range names {
		if len(approved[name]) > 0 || !bound && removesKernels(c, name) {
			steps = append(steps, probes(c, stepKernels, []string{name}, apt.OldKernelsCommand(approved[name]))...)
		}
	}
	return steps
}

// planPurges returns the kernels to purge. A first plan chooses them, and a later plan only checks them. It updates the problems of
// the nodes: a filesystem isn't too full if the purge makes enough room.
func planPurges(p *model.Plan, c model.Cluster, rs model.Results, nodes []node) purges {
	all, bound := boundPurges(c)
	results := resultsOf(rs, stepKernels)
	var unread []node
	for i := range nodes {
		n := &nodes[i]
		result, asked := results[c.StepNode(n.listedName)]
		if !asked {
			continue
		}

		found := node{Output: apt.Read(result), listedName: n.listedName}
		switch {
		case bound:
			n.Problems = slices.Concat(found.Problems, n.Problems)
			checkPurgeAllowed(p, c, found, all[n.listedName])
		case len(n.Plan) == 0: // Old kernels alone are no reason to take a node out of service.
		case len(found.Problems) > 0:
			unread = append(unread, found)
		default:
			all[n.listedName] = chooseKernels(c, found, n.Plan)
		}

		n.Problems = slices.DeleteFunc(n.Problems, func(one apt.Blocker) bool { return found.PurgeSolves(one, all[n.listedName]) })
	}

	warnOfUnreadKernels(p, unread)
	return all
}

// chooseKernels returns a node's old kernels, the oldest first. A kernel stays if one of its packages is excluded or gets an update.
func chooseKernels(c model.Cluster, found node, updates []apt.Package) []apt.OldKernel {
	stays := func(p apt.Package) bool {
		return found.Excludes(exclusionsOf(c, found.listedName), p.Name) ||
			slices.ContainsFunc(updates, func(update apt.Package) bool { return update.Name == p.Name })
	}
	kernels := slices.DeleteFunc(slices.Clone(found.OldKernels), func(k apt.OldKernel) bool { return slices.ContainsFunc(k.Packages, stays) })
	slices.SortFunc(kernels, func(a, b apt.OldKernel) int { return apt.CompareVersions(a.Release, b.Release) })
	return kernels
}

// checkPurgeAllowed stops a plan that is bound to a purge which the config has come to forbid.
func checkPurgeAllowed(p *model.Plan, c model.Cluster, found node, approved []apt.OldKernel) {
	if _, stopped := p.Stopped(); stopped {
		return
	}

	again := model.Advise("Request the command again.")
	packages := packagesOfKernels(approved)
	excluded := slices.IndexFunc(packages, func(one apt.Package) bool { return found.Excludes(exclusionsOf(c, found.listedName), one.Name) })
	switch {
	case !removesKernels(c, found.listedName):
		p.Findings.Stop("os.remove_old_kernels is now off for "+found.name(), again)
	case excluded >= 0:
		p.Findings.Stop("os.exclude now names "+packages[excluded].Name, again)
	}
}

// warnOfUnreadKernels warns of the nodes whose old kernels couldn't be listed. They still get their updates.
func warnOfUnreadKernels(p *model.Plan, unread []node) {
	if len(unread) == 0 {
		return
	}
	clause, fix := unread[0].unknown()
	on := prose.NameOrCount(namesOf(unread, anyNode), "node")
	p.Findings.Add(model.Finding{Level: model.Warn, Key: keptPrefix + "kernels", Volatile: true, Fix: fix,
		Text: "Old kernels stay on " + on + ", because " + clause})
}

func packagesOfKernels(kernels []apt.OldKernel) (packages []apt.Package) {
	for _, k := range kernels {
		packages = append(packages, k.Packages...)
	}
	return packages
}

// steps returns the steps that come before a node's installation. The first one waits for dpkg's lock.
func (all purges) steps(c model.Cluster, name string) []model.Step {
	if len(all[name]) == 0 {
		return nil
	}
	purge := stepPurge.Step(c.StepNode(name), apt.PurgeCommand(all[name]))
	purge.Finishes = true // dpkg must not be interrupted.
	return []model.Step{idleStep(c, name), purge}
}

// downloadCommand returns the command that downloads a node's packages.
func (all purges) downloadCommand(name string, packages []apt.Package) []string {
	if len(all[name]) > 0 {
		return apt.DownloadBeforePurge(packages)
	}
	return apt.InstallCommand(apt.Download, packages)
}

// purgePrefix begins the keys of the facts about kernels to purge.
const purgePrefix = keptPrefix + "kernels-"

// facts lists the packages to purge, in one fact for each set of nodes that lose the same.
func (all purges) facts(c model.Cluster, w work) (facts []model.Fact) {
	var same groups
	for _, name := range w.nodes(c) {
		var listed []string
		for _, p := range packagesOfKernels(all[name]) {
			listed = append(listed, p.Name+" "+p.Version)
		}
		if len(listed) > 0 && len(w[name]) > 0 {
			same.add(prose.JoinAll(listed), model.NodeName(name))
		}
	}

	for i, text := range same.texts {
		facts = append(facts, model.Fact{Key: purgePrefix + strconv.Itoa(i),
			Name: "purged first on " + prose.List(same.nodes[text]), Value: text})
	}

	return facts
}

// phrase names the kernels and their nodes, as the object of a sentence. It returns "" if there are none.
func (all purges) phrase(c model.Cluster) string {
	var releases, nodes []string
	for _, name := range c.NodeNames() {
		for _, k := range all[name] {
			releases = append(releases, k.Release)
			nodes = append(nodes, model.NodeName(name))
		}
	}

	if releases = prose.Unique(releases); len(releases) == 0 {
		return ""
	}
	return "the old " + agree(releases, "kernel ", "kernels ") + prose.Series(releases) + " from " +
		prose.NameOrCount(prose.Unique(nodes), "node")
}

// withPurges adds a plan's old kernels to its brief. They are part of the risk, because a request may fold its extent away.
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
