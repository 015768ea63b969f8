package ospatch

import (
	"slices"

	"alsbot/internal/apt"
	"alsbot/internal/apt/changelog"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file answers `os status CVE-…`. A changelog that doesn't name an ID proves nothing, so no answer says "not affected".

var stepSearch = model.StepID{Key: "os-search", Label: "search the installed changelogs"}

// fixCells has each answer as a cell of the table.
var fixCells = map[model.FixState]string{
	model.FixWaiting:   "waiting",
	model.FixInstalled: "installed, doesn't run yet",
	model.FixUnsure:    "installed, may not run yet",
	model.FixUnknown:   "unknown",
	model.FixUnnamed:   "no changelog names it",
	model.FixRuns:      "the fix runs",
}

// searchSteps returns the steps that a question about a CVE needs besides the reading of the updates.
func searchSteps(r model.Request, c model.Cluster, names []string) ([]model.Step, error) {
	id, isCVE := changelog.ParseCVE(r.Arg(0))
	switch {
	case !isCVE:
		return nil, nil
	case c.OS.NoChangelogs:
		return nil, model.Refuse(model.Advise("Remove `changelogs: false` from the cluster's `os` in the config, or ask for a package."),
			"@%s doesn't read changelogs, so alsbot can't search for %s", c.Name, id)
	}
	return probes(c, stepSearch, names, apt.SearchCommand(id)), nil
}

// fixAnswer is what a node says about a CVE.
type fixAnswer struct {
	state  model.FixState
	reason string // reason names the package, or says why the answer is unknown.
	held   bool   // held is true if the fix is waiting, and `os patch` wouldn't install it.
}

// answerOf judges a node by the changelogs of its updates, and by those of its installed packages. The worst answer counts.
func answerOf(c model.Cluster, n node, search apt.Search, id string) fixAnswer {
	for _, u := range n.Updates {
		if slices.Contains(n.fixesOf(c, u.Package).CVEs, id) {
			reason := n.sourceOf(u.Package) + " " + u.Version
			if u.Held != "" {
				reason += " is held back: " + u.Held
			}
			return fixAnswer{state: model.FixWaiting, reason: reason, held: u.Held != ""}
		}
	}
	if !n.Described || !search.Whole {
		return fixAnswer{state: model.FixUnknown, reason: "the installed changelogs couldn't be searched"}
	}
	if answer, named := installedAnswer(n, search.Hits); named {
		return answer
	}
	unread := unreadSources(c, []node{n}, func(u apt.Update) bool { return u.Held == "" || u.Security })
	switch {
	case isUnknown(n):
		return fixAnswer{state: model.FixUnknown, reason: "the updates couldn't be read"}
	case len(unread) > 0:
		return fixAnswer{state: model.FixUnknown, reason: "the changelog of the update of " + prose.UpToThree(unread) + " isn't read"}
	case search.Searched == 0:
		return fixAnswer{state: model.FixUnknown, reason: "no installed package has a changelog"}
	}
	return fixAnswer{state: model.FixUnnamed}
}

// installedAnswer returns the worst answer of the installed packages that name an ID. named is false if there are none.
func installedAnswer(n node, hits []apt.Hit) (worst fixAnswer, named bool) {
	kernelHasIt := slices.ContainsFunc(hits, func(h apt.Hit) bool { return h.Place == apt.RunningKernel || h.Place == apt.RebuiltKernel })
	for _, hit := range hits {
		answer := fixAnswer{state: model.FixRuns, reason: hit.Source + " " + hit.Version}
		stale := hit.Place == apt.RebuiltKernel || hit.Place == "" && slices.Contains(n.StaleSources(), hit.Source)
		switch {
		case hit.Place == apt.IdleKernel && kernelHasIt:
			continue
		case hit.Place == apt.IdleKernel, stale && hit.Newest:
			answer.state = model.FixInstalled
		// The code that still runs is older than the installed version, and nothing says whether it is older than the fix.
		case stale, hit.Place == "" && n.OldCode.Unknown != "":
			answer.state = model.FixUnsure
		}
		if !named || slices.Index(model.FixStates, answer.state) < slices.Index(model.FixStates, worst.state) {
			worst = answer
		}
		named = true
	}
	return worst, named
}

// cveStatus puts the answer for each node into a verdict. It returns the summary's sentences, and the rows of the table.
func cveStatus(v *model.Verdict, r model.Request, c model.Cluster, nodes []node, rs model.Results) (found []string, rows [][]string) {
	id, _ := changelog.ParseCVE(r.Arg(0))
	searches := resultsOf(rs, stepSearch)
	reading := &model.CVEReading{ID: id, Nodes: map[model.FixState][]string{}, Counts: map[model.FixState]int{}}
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
		if answer.state == model.FixUnnamed && len(search.Without) > 0 {
			without.add(prose.List(search.Without), n.name())
		}
		waitsForPatch = waitsForPatch || answer.state == model.FixWaiting && !answer.held
	}
	found = reading.Sentences(func(state model.FixState) string { return prose.NameOrCount(reading.Nodes[state], "node") })
	// A release without support may never get the fix. That matters only where no fix is in sight.
	if ended := endedClause(c, nodes); ended != "" && reading.Counts[model.FixUnnamed] > 0 {
		found = append(found, ended)
	}
	v.Data.CVE = reading
	v.Concern = len(reading.Nodes[model.FixRuns]) < len(nodes)
	v.Report = prose.Table(rows) + reasons.section("Packages", len(nodes)) + without.section("Installed without a changelog", len(nodes))
	v.Next = cveAdvice(r, c, reading, waitsForPatch)
	return found, rows
}

// cveAdvice says what to do about the worst answer.
func cveAdvice(r model.Request, c model.Cluster, reading *model.CVEReading, waitsForPatch bool) model.Advice {
	has := func(state model.FixState) bool { return len(reading.Nodes[state]) > 0 }
	switch {
	case waitsForPatch:
		return model.Offer("To install, type %s.", command(r, c, "os", "patch"))
	case has(model.FixWaiting), has(model.FixInstalled), has(model.FixUnsure):
		return model.Offer("To see what the fix waits for, type %s.", command(r, c, "os", "status"))
	case has(model.FixUnknown):
		return model.Offer("To ask again, type %s.", command(r, c, "os", "status", reading.ID))
	case has(model.FixUnnamed):
		return model.Advise("The fix may not be released yet, or a changelog may leave the ID out. " +
			"Check your distribution's security tracker.")
	}
	return model.Advice{}
}
