package osupdates

import (
	"cmp"
	"maps"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// With --like, the first plan has the versions that an earlier run has proved, in place of the newest ones.

var likeFlag = model.Flag{Name: model.FlagLike, Kind: model.KindRun, Label: "The same as run",
	Help: "install exactly the package versions that this successful run installed"}

// explain says what a node's first problem is, and what to do. With --like, another request would want the same versions.
func explain(c model.Cluster, problem apt.Blocker, name string) (clause string, fix model.Advice) {
	clause, fix = problem.Explain(name)
	if c.OS.RemoveOldKernels && problem.IsFullKernelDisk() {
		fix = fullDiskAdvice(c, name)
	}

	// "gone" means that the archive no longer has a version, and "unproved" that a needed package is held back or new to the run.
	if c.Like != nil && (problem.Kind == "gone" || problem.Kind == "unproved") {
		fix = model.Advise("Patch the cluster of run %s again, and use the new run. To take the newest versions untried, type %s.",
			c.Like.Run, c.Command("os", "patch"))
		if problem.Kind == "unproved" {
			fix = model.Advise("Update or release that package first. To see what is waiting, type %s.", c.Command("os", "status"))
		}
	}

	return clause, fix
}

// checkReleases stops a plan unless the run has proved versions for each node's release, and the node has accounted for all of them.
func checkReleases(p *model.Plan, c model.Cluster, nodes []node) {
	for _, n := range nodes {
		proved := c.Like.Releases[n.Release.String()]
		switch {
		case len(n.Problems) > 0:
		case len(proved) == 0 || n.Release.String() == "":
			p.Findings.Stop(n.name()+" runs "+cmp.Or(n.Release.String(), "an unknown release")+", and run "+c.Like.Run+
				" installed packages only on "+cmp.Or(prose.List(slices.Sorted(maps.Keys(c.Like.Releases))), "an unknown release"),
				model.Advise("Name a run on the same release, or choose another node with --node.").NeedingOtherWords())
			return
		// The node's answer leaves out a proved package. The empty problem says that its output can't be read.
		case slices.ContainsFunc(proved, func(s model.Software) bool { return n.Proved[s.Name] == "" }):
			p.Findings.Stop(apt.Blocker{}.Explain(n.name()))
		}
	}
}

// unplanned returns the proved packages that are in some state on a node, and that this node doesn't get. It also returns those nodes.
func unplanned(nodes []node, is func(state string) bool) (names, on []string) {
	for _, n := range nodes {
		for name, state := range n.Proved {
			if is(state) && !slices.ContainsFunc(n.Plan, func(p apt.Package) bool { return p.Name == name }) {
				names = append(names, name)
				on = append(on, n.name())
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), prose.Unique(on)
}

// heldOfProved says which proved versions are held back, and why. It returns "" if there are none.
func heldOfProved(nodes []node) string {
	var reasons []string
	names, on := unplanned(nodes, func(state string) bool {
		isHeld := apt.HeldWords(state) != "" && state != "suspect" // A finding of its own names the victim.
		if isHeld {
			reasons = append(reasons, apt.HeldWords(state))
		}
		return isHeld
	})

	if len(names) == 0 {
		return ""
	}

	text := prose.Series(names) + " " + prose.IsOrAre(len(names)) + " held back on " + prose.NameOrCount(on, "node") + ", and left out"
	if len(names) == 1 && len(prose.Unique(reasons)) == 1 {
		text += ": " + reasons[0]
	}
	return text
}

// newerThanProved says which packages are newer than the proved versions. It returns "" if there are none.
func newerThanProved(nodes []node) string {
	names, on := unplanned(nodes, func(state string) bool { return state == apt.ProvedNewer })
	if len(names) == 0 {
		return ""
	}
	return prose.Series(names) + " " + prose.IsOrAre(len(names)) + " already newer on " + prose.NameOrCount(on, "node") +
		", and not downgraded"
}

// skippedFacts lists the proved packages that some nodes don't need.
func skippedFacts(nodes []node) (facts []model.Fact) {
	kinds := []struct{ state, label string }{
		{apt.ProvedSame, "already installed on "},
		{apt.ProvedAbsent, "left out, because not installed on "},
	}

	for _, kind := range kinds {
		names, on := unplanned(nodes, func(state string) bool { return state == kind.state })
		if len(names) > 0 {
			label := kind.label + prose.NameOrCount(on, "node")
			facts = append(facts, model.Fact{Key: keptPrefix + kind.state, Name: label, Value: prose.JoinAll(names)})
		}
	}

	return facts
}

// nothingLike says why no node gets one of the proved versions. A finding reports those that are held back or older.
func nothingLike(c model.Cluster, skipped []model.Fact) string {
	text := "no version of run " + c.Like.Run + " is left to install"
	for _, f := range skipped {
		text += ". " + prose.Capitalized(f.Name) + ": " + prose.UpToThree(f.Items())
	}
	return text
}

// remarkOnWaiting reports the security updates that a run with --like has left, because people may take the cluster for up to date.
func remarkOnWaiting(v *model.Verdict, r model.Request, c model.Cluster, after []node) {
	if names, _ := updateNames(after, func(u apt.Update) bool { return u.Security && u.Held == "" }); len(names) > 0 {
		v.AddRemark("Security updates that run "+c.Like.Run+" didn't install are still waiting: "+prose.UpToThree(names),
			model.Offer("To see them, type %s.", command(r, c, "os", "status")))
	}
}
