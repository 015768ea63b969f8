package ospatch

import (
	"slices"

	"alsbot/internal/apt"
	"alsbot/internal/changelog"
	"alsbot/internal/kernel"
	"alsbot/internal/prose"
)

// This file answers `os status CVE-…`. A changelog that doesn't name an ID proves nothing, so no answer says "not affected".

var stepSearch = kernel.StepID{Key: "os-search", Label: "search the installed changelogs"}

// fixCells has each answer as a cell of the table.
var fixCells = map[kernel.FixState]string{
	kernel.FixWaiting:   "waiting",
	kernel.FixInstalled: "installed, doesn't run yet",
	kernel.FixUnsure:    "installed, may not run yet",
	kernel.FixUnknown:   "unknown",
	kernel.FixUnnamed:   "no changelog names it",
	kernel.FixRuns:      "the fix runs",
}

// searchSteps returns the steps that a question about a CVE needs besides the reading of the updates.
func searchSteps(r kernel.Request, c kernel.Cluster, names []string) ([]kernel.Step, error) {
	id, isCVE := changelog.ParseCVE(r.Arg(0))
	switch {
	case !isCVE:
		return nil, nil
	case c.OS.NoChangelogs:
		return nil, kernel.Refuse(kernel.Advise("Remove `changelogs: false` from the cluster's `os` in the config, or ask for a package."),
			"@%s doesn't read changelogs, so alsbot can't search for %s", c.Name, id)
	}
	return probes(c, stepSearch, names, apt.SearchCommand(id)), nil
}

// fixAnswer is what a node says about a CVE.
type fixAnswer struct {
	state  kernel.FixState
	reason string // reason names the package, or says why the answer is unknown.
	held   bool   // held is true if the fix is waiting, and `os patch` wouldn't install it.
}

// answerOf judges a node by the changelogs of its updates, and by those of its installed packages. The worst answer counts.
func answerOf(c kernel.Cluster, n node, search apt.Search, id string) fixAnswer {
	for _, u := range n.Updates {
		if slices.Contains(n.fixesOf(c, u.Package).CVEs, id) {
			reason := n.sourceOf(u.Package) + " " + u.Version
			if u.Held != "" {
				reason += " is held back: " + u.Held
			}
			return fixAnswer{state: kernel.FixWaiting, reason: reason, held: u.Held != ""}
		}
	}
	if !n.Described || !search.Whole {
		return fixAnswer{state: kernel.FixUnknown, reason: "the installed changelogs couldn't be searched"}
	}
	if answer, named := installedAnswer(n, search.Hits); named {
		return answer
	}
	unread := unreadSources(c, []node{n}, func(u apt.Update) bool { return u.Held == "" || u.Security })
	switch {
	case isUnknown(n):
		return fixAnswer{state: kernel.FixUnknown, reason: "the updates couldn't be read"}
	case len(unread) > 0:
		return fixAnswer{state: kernel.FixUnknown, reason: "the changelog of the update of " + prose.UpToThree(unread) + " isn't read"}
	case search.Searched == 0:
		return fixAnswer{state: kernel.FixUnknown, reason: "no installed package has a changelog"}
	}
	return fixAnswer{state: kernel.FixUnnamed}
}

// installedAnswer returns the worst answer of the installed packages that name an ID. named is false if there are none.
func installedAnswer(n node, hits []apt.Hit) (worst fixAnswer, named bool) {
	kernelHasIt := slices.ContainsFunc(hits, func(h apt.Hit) bool { return h.Place == apt.RunningKernel || h.Place == apt.RebuiltKernel })
	for _, hit := range hits {
		answer := fixAnswer{state: kernel.FixRuns, reason: hit.Source + " " + hit.Version}
		stale := hit.Place == apt.RebuiltKernel || hit.Place == "" && slices.Contains(n.StaleSources(), hit.Source)
		switch {
		case hit.Place == apt.IdleKernel && kernelHasIt:
			continue
		case hit.Place == apt.IdleKernel, stale && hit.Newest:
			answer.state = kernel.FixInstalled
		// The code that still runs is older than the installed version, and nothing says whether it is older than the fix.
		case stale, hit.Place == "" && n.OldCode.Unknown != "":
			answer.state = kernel.FixUnsure
		}
		if !named || slices.Index(kernel.FixStates, answer.state) < slices.Index(kernel.FixStates, worst.state) {
			worst = answer
		}
		named = true
	}
	return worst, named
}

// cveStatus puts the answer for each node into a verdict. It returns the summary's sentences, and the rows of the table.
func cveStatus(v *kernel.Verdict, r kernel.Request, c kernel.Cluster, nodes []node, rs kernel.Results) (found []string, rows [][]string) {
	id, _ := changelog.ParseCVE(r.Arg(0))
	searches := resultsOf(rs, stepSearch)
	reading := &kernel.CVEReading{ID: id, Nodes: map[kernel.FixState][]string{}, Counts: map[kernel.FixState]int{}}
	var reasons, without groups
	var waitsForPatch bool
	for _, n := range nodes {
		search := apt.ReadSearch(searches[c.StepNode(n.listedName)])
		answer := answerOf(c, n, search, id)
		cell := fixCells[answer.state]
		rows = append(rows, []string{n.name(), cell})
		reading.Nodes[answer.state] = append(reading.Nodes[answer.state], n.name())
		reading.Counts[answer.state]++
		if answer.reason != "" {
			reasons.add(cell+": "+answer.reason, n.name())
		}
		if answer.state == kernel.FixUnnamed && len(search.Without) > 0 {
			without.add(prose.List(search.Without), n.name())
		}
		waitsForPatch = waitsForPatch || answer.state == kernel.FixWaiting && !answer.held
	}
	found = reading.Sentences(func(state kernel.FixState) string { return prose.NameOrCount(reading.Nodes[state], "node") })
	// A release without support may never get the fix. That matters only where no fix is in sight.
	if ended := endedClause(c, nodes); ended != "" && reading.Counts[kernel.FixUnnamed] > 0 {
		found = append(found, ended)
	}
	v.Data.CVE = reading
	v.Concern = len(reading.Nodes[kernel.FixRuns]) < len(nodes)
	v.Report = prose.Table(rows) + reasons.section("Packages", len(nodes)) + without.section("Installed without a changelog", len(nodes))
	v.Next = cveAdvice(r, c, reading, waitsForPatch)
	return found, rows
}

// cveAdvice says what to do about the worst answer.
func cveAdvice(r kernel.Request, c kernel.Cluster, reading *kernel.CVEReading, waitsForPatch bool) kernel.Advice {
	has := func(state kernel.FixState) bool { return len(reading.Nodes[state]) > 0 }
	switch {
	case waitsForPatch:
		return kernel.Offer("To install, type %s.", command(r, c, "os", "patch"))
	case has(kernel.FixWaiting), has(kernel.FixInstalled), has(kernel.FixUnsure):
		return kernel.Offer("To see what the fix waits for, type %s.", command(r, c, "os", "status"))
	case has(kernel.FixUnknown):
		return kernel.Offer("To ask again, type %s.", command(r, c, "os", "status", reading.ID))
	case has(kernel.FixUnnamed):
		return kernel.Advise("The fix may not be released yet, or a changelog may leave the ID out. " +
			"Check your distribution's security tracker.")
	}
	return kernel.Advice{}
}
