package osupdates

import (
	"cmp"
	"maps"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// With --like, the first plan contains the versions that an earlier run proved, in place of the newest versions. A run proves a version
// by installing and verifying it.

var likeFlag = model.Flag{Name: model.FlagLike, Kind: model.KindRun, Label: "The same as run",
	Help: "install exactly the package versions that this successful run installed"}

// explain says what a problem of apt on the named node is, and what to do. It adapts apt's usual advice to os.remove_old_kernels and
// to --like. With --like, it is no use to repeat the request, which would ask for the same versions.
func explain(c model.Cluster, problem apt.Blocker, name string) (clause string, fix model.Advice) {
	clause, fix = problem.Explain(name)
	if c.OS.RemoveOldKernels && problem.IsFullKernelDisk() {
		fix = fullDiskAdvice(c, name)
	}
	if c.Like == nil {
		return clause, fix
	}

	switch problem.Kind {
	case "gone": // The archive no longer has a version.
		fix = model.Advise("Patch the cluster of run %s again, and use the new run. To take the newest versions untried, type %s.",
			c.Like.Run, c.Command("os", "patch"))
	case "unproved": // A needed package is held back, or the earlier run didn't install it.
		fix = model.Advise("Update or release that package first. To see what is waiting, type %s.", c.Command("os", "status"))
	}
	return clause, fix
}

// checkReleases checks a request with --like, which installs the same versions as an earlier, successful run (the proved versions).
// It stops the plan unless that run installed packages on the OS release of each node, and each node answered for all of them.
func checkReleases(p *model.Plan, c model.Cluster, nodes []node) {
	for _, n := range nodes {
		if len(n.Problems) > 0 {
			continue // checkNodes reports the problem.
		}

		release := n.Release.String()
		proved := c.Like.Releases[release]
		if len(proved) == 0 || release == "" {
			provedReleases := prose.List(slices.Sorted(maps.Keys(c.Like.Releases)))
			p.Findings.Stop(n.name()+" runs "+cmp.Or(release, "an unknown release")+", and run "+c.Like.Run+
				" installed packages only on "+cmp.Or(provedReleases, "an unknown release"),
				model.Advise("Name a run on the same release, or choose another node with --node.").NeedingOtherWords())
			return
		}

		// If the node's answer leaves out a proved package, an empty Blocker explains that its output can't be read.
		isIncomplete := slices.ContainsFunc(proved, func(s model.Software) bool { return n.Proved[s.Name] == "" })
		if isIncomplete {
			p.Findings.Stop(apt.Blocker{}.Explain(n.name()))
		}
	}
}

// unplannedProved returns the packages that the earlier run of --like installed, and that a node doesn't get, with the names of those
// nodes. matches chooses them by the reason, which is a value of apt.Output.Proved such as "newer" or "absent".
func unplannedProved(nodes []node, matches func(state string) bool) (names, nodeNames []string) {
	for _, n := range nodes {
		for name, state := range n.Proved {
			if matches(state) && !containsPackage(n.Plan, name) {
				names = append(names, name)
				nodeNames = append(nodeNames, n.name())
			}
		}
	}

	slices.Sort(names)
	return slices.Compact(names), prose.Unique(nodeNames)
}

// heldBackLikeClause is for a request with --like, which installs the same versions as an earlier run. It says which of those versions
// are held back on the nodes, and why. It returns "" if there are none.
func heldBackLikeClause(nodes []node) string {
	// Suspect versions have a finding of their own, which names the failed host.
	isHeld := func(state string) bool { return apt.HeldWords(state) != "" && state != "suspect" }
	names, nodeNames := unplannedProved(nodes, isHeld)
	if len(names) == 0 {
		return ""
	}

	var reasons []string
	for _, n := range nodes {
		for _, state := range n.Proved {
			if isHeld(state) {
				reasons = append(reasons, apt.HeldWords(state))
			}
		}
	}
	reasons = prose.Unique(reasons)

	text := prose.Series(names) + " " + prose.IsOrAre(len(names)) + " held back on " + prose.NameOrCount(nodeNames, "node") +
		", and left out"
	if len(names) == 1 && len(reasons) == 1 {
		text += ": " + reasons[0]
	}
	return text
}

// newerThanProved says which installed packages are newer than the versions of the --like run. It returns "" if there are none.
func newerThanProved(nodes []node) string {
	names, nodeNames := unplannedProved(nodes, func(state string) bool { return state == apt.ProvedNewer })
	if len(names) == 0 {
		return ""
	}
	return prose.Series(names) + " " + prose.IsOrAre(len(names)) + " already newer on " + prose.NameOrCount(nodeNames, "node") +
		", and not downgraded"
}

// skippedFacts is for a request with --like, which installs the same versions as an earlier run. It returns the lines of the plan
// (facts) that list the packages which some nodes skip, because they have that version already, or don't have the package at all.
func skippedFacts(nodes []node) (facts []model.Fact) {
	kinds := []struct{ state, label string }{
		{apt.ProvedSame, "already installed on "},
		{apt.ProvedAbsent, "left out, because not installed on "},
	}

	for _, kind := range kinds {
		names, nodeNames := unplannedProved(nodes, func(state string) bool { return state == kind.state })
		if len(names) > 0 {
			label := kind.label + prose.NameOrCount(nodeNames, "node")
			facts = append(facts, model.Fact{Key: keptPrefix + kind.state, Name: label, Value: prose.JoinAll(names)})
		}
	}

	return facts
}

// nothingLike says why a request with --like has none of the earlier run's versions to install. facts lists the packages that are
// already installed or absent. The versions that are held back, or older than the installed ones, are in a warning instead.
func nothingLike(c model.Cluster, facts []model.Fact) string {
	text := "no version of run " + c.Like.Run + " is left to install"
	for _, f := range facts {
		text += ". " + prose.Capitalized(f.Name) + ": " + prose.UpToThree(f.Items())
	}
	return text
}

// remarkOnWaiting reports the security updates that a run with --like left, because people may think that the cluster is up to date.
func remarkOnWaiting(v *model.Verdict, r model.Request, c model.Cluster, after []node) {
	if names, _ := updateNames(after, isInstallableFix); len(names) > 0 {
		v.AddRemark("Security updates that run "+c.Like.Run+" didn't install are still waiting: "+prose.UpToThree(names),
			model.OfferTo("see them", command(r, c, "os", "status")))
	}
}
