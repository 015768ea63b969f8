package osupdates

import (
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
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
	Evidence
	node node
	// reasons names the packages, or says why the answer is unknown.
	reasons []string
	// sources has the installed packages whose fix has this state.
	sources []string
	held    bool // held is true if the fix is waiting, and `os patch` wouldn't install it.
}

func isWorse(a, b model.FixState) bool {
	return slices.Index(model.FixStates, a) < slices.Index(model.FixStates, b)
}

// answerOf judges a node by the changelogs of its updates, and by those of its installed packages. The worst answer counts.
func answerOf(c model.Cluster, n node, search apt.Search, id string) fixAnswer {
	plain := func(state model.FixState, reason string) fixAnswer {
		return fixAnswer{State: state, node: n, reasons: []string{reason}}
	}
	for _, u := range n.Updates {
		if slices.Contains(n.fixesOf(c, u.Package).CVEs, id) {
			answer := plain(model.FixWaiting, n.sourceOf(u.Package)+" "+u.Version)
			if answer.held = u.Held != ""; answer.held {
				answer.reasons[0] += " is held back: " + u.Held
			}
			return answer
		}
	}

	if !n.Described || !search.Whole {
		return plain(model.FixUnknown, "the installed changelogs couldn't be searched")
	}

	answer := installedAnswer(n, search)
	switch unread := mayHaveFix(c, n, answer.sources); {
	case isWorse(answer.State, model.FixUnknown):
	case isUnknown(n):
		return plain(model.FixUnknown, "the updates couldn't be read")
	case len(unread) > 0:
		return plain(model.FixUnknown, "the changelog of the update of "+prose.UpToThree(unread)+" isn't read")
	case search.Searched == 0:
		return plain(model.FixUnknown, "no installed package has a changelog")
	}

	return answer
}

// mayHaveFix returns the sources whose updates may have a fix, or a second one, in a changelog that isn't read. fixed has the installed
// sources that name the ID. Once there are such sources, another package that never has a changelog leaves no doubt.
func mayHaveFix(c model.Cluster, n node, fixed []string) []string {
	return unreadSources(c, []node{n}, func(u apt.Update) bool {
		fixes := n.fixesOf(c, u.Package)
		counts := len(fixed) == 0 || fixes.Read.IsZero() || fixes.Failures > 0
		return slices.Contains(fixed, n.sourceOf(u.Package)) || counts && (u.Held == "" || u.Security)
	})
}

// installedAnswer returns the worst answer of the installed packages that name an ID.
func installedAnswer(n node, search apt.Search) fixAnswer {
	worst := fixAnswer{State: model.FixUnnamed, node: n}
	for i, hit := range search.Hits {
		found := WeighEvidence(hit, search, n.StaleSources())
		if i == 0 || isWorse(found.State, worst.State) {
			worst = fixAnswer{Evidence: found, node: n}
		}
		if found.State == worst.State {
			worst.sources = append(worst.sources, hit.Source)
			worst.reasons = append(worst.reasons, hit.Source+" "+hit.Version)
		}
	}

	return worst
}

// answersOf sorts the answers of some nodes by their states.
func answersOf(c model.Cluster, nodes []node, rs model.Results, id string) map[model.FixState][]fixAnswer {
	searches := resultsOf(rs, stepSearch)
	answers := map[model.FixState][]fixAnswer{}
	for _, n := range nodes {
		answer := answerOf(c, n, apt.ReadSearch(searches[c.StepNode(n.listedName)]), id)
		answers[answer.State] = append(answers[answer.State], answer)
	}
	return answers
}

// cveStatus puts the answer for each node into a verdict. It returns the summary's sentences, and the rows of the table.
func cveStatus(v *model.Verdict, r model.Request, c model.Cluster, nodes []node, rs model.Results) (found []string, rows [][]string) {
	id, _ := changelog.ParseCVE(r.Arg(0))
	searches := resultsOf(rs, stepSearch)
	reading := &model.CVEReading{ID: id, Nodes: map[model.FixState][]string{}, Counts: map[model.FixState]int{}}
	answers := map[model.FixState][]fixAnswer{}
	var reasons, causes, without groups

	for _, n := range nodes {
		search := apt.ReadSearch(searches[c.StepNode(n.listedName)])
		answer := answerOf(c, n, search, id)
		answers[answer.State] = append(answers[answer.State], answer)
		rows = append(rows, []string{n.name(), fixCells[answer.State]})
		reading.Nodes[answer.State] = append(reading.Nodes[answer.State], n.name())
		reading.Counts[answer.State]++
		for _, reason := range prose.Unique(answer.reasons) {
			reasons.add(fixCells[answer.State]+": "+reason, n.name())
		}

		switch {
		case answer.Cause != NoCause:
			causes.add(answer.causeClause(), n.name())
		case answer.State == model.FixRuns:
			reading.RunsIn = prose.Unique(append(reading.RunsIn, answer.sources...))
		case answer.State == model.FixUnnamed && len(search.Without) > 0:
			without.add(prose.List(search.Without), n.name())
		}
	}

	found = reading.Sentences(func(state model.FixState) string { return prose.NameOrCount(reading.Nodes[state], "node") })
	v.Report = prose.Table(rows) + reasons.section("Packages", len(nodes)) + without.section("Installed without a changelog", len(nodes))
	if behind := slices.Concat(answers[model.FixInstalled], answers[model.FixUnsure]); len(behind) > 0 {
		first := behind[0].causeClause()
		found = append(found, "On "+prose.NameOrCount(causes.nodes[first], "node")+", "+first)
	}

	if len(causes.texts) > 1 {
		v.Report += causes.section("What the fix waits for", len(nodes))
	}

	v.Data.CVE = reading
	v.Concern = reading.Counts[model.FixRuns] < len(nodes)
	v.Next = cveAdvice(r, c, id, answers)
	return append(found, unnamedClauses(c, nodesOf(answers[model.FixUnnamed]))...), rows
}

func nodesOf(answers []fixAnswer) (nodes []node) {
	for _, answer := range answers {
		nodes = append(nodes, answer.node)
	}
	return nodes
}
