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

// fixCells contains the text that the table shows for each state of a fix.
var fixCells = map[model.FixState]string{
	model.FixWaiting:   "waiting",
	model.FixInstalled: "installed, doesn't run yet",
	model.FixUnsure:    "installed, may not run yet",
	model.FixUnknown:   "unknown",
	model.FixUnnamed:   "no changelog names it",
	model.FixRuns:      "the fix runs",
}

// searchSteps returns the probes that search the named nodes' installed changelogs for the CVE ID in a request. It returns none if the
// first argument is no such ID, and refuses the request if the cluster doesn't read changelogs.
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
	// sources contains the installed packages whose fix has this state.
	sources []string
	held    bool // held is true if the fix is waiting, and `os patch` wouldn't install it.
}

// isWorse reports whether state a of a fix is worse than state b. model.FixStates lists the worst state first.
func isWorse(a, b model.FixState) bool {
	return slices.Index(model.FixStates, a) < slices.Index(model.FixStates, b)
}

// answerOf says whether the fix for the CVE id waits as an update on a node, is installed, or already runs. It judges by the changelogs
// of the node's updates, and by search, the result of searching the changelogs of the installed packages. The worst answer counts.
func answerOf(c model.Cluster, n node, search apt.Search, id string) fixAnswer {
	answerWith := func(state model.FixState, reason string) fixAnswer {
		return fixAnswer{State: state, node: n, reasons: []string{reason}}
	}

	for _, u := range n.Updates {
		if slices.Contains(n.fixesOf(c, u.Package).CVEs, id) {
			answer := answerWith(model.FixWaiting, n.sourceOf(u.Package)+" "+u.Version)
			answer.held = u.Held != ""
			if answer.held {
				answer.reasons[0] += " is held back: " + u.Held
			}
			return answer
		}
	}

	// The list of installed packages wasn't read, or the search didn't run to its end.
	if !n.Described || !search.Whole {
		return answerWith(model.FixUnknown, "the installed changelogs couldn't be searched")
	}

	answer := installedAnswer(n, search)
	if isWorse(answer.State, model.FixUnknown) {
		return answer
	}

	// A better answer than "unknown", such as "the fix runs", holds only if all updates and their changelogs were read.
	unread := mayHaveFix(c, n, answer.sources)
	switch {
	case isUnknown(n):
		return answerWith(model.FixUnknown, "the updates couldn't be read")
	case len(unread) > 0:
		return answerWith(model.FixUnknown, "the changelog of the update of "+prose.UpToThree(unread)+" isn't read")
	case search.Searched == 0:
		return answerWith(model.FixUnknown, "no installed package has a changelog")
	}

	return answer
}

// mayHaveFix returns the source packages whose waiting updates may fix a CVE, because their changelogs aren't read. fixed lists the
// installed sources whose changelogs already name the CVE. An update of one of those counts too, because it may have a second fix.
func mayHaveFix(c model.Cluster, n node, fixed []string) []string {
	return unreadSources(c, []node{n}, func(u apt.Update) bool {
		if slices.Contains(fixed, n.sourceOf(u.Package)) {
			return true
		}

		// Once an installed source names the CVE, another package whose changelog can never be read doesn't make the answer unknown.
		fixes := n.fixesOf(c, u.Package)
		// Nobody tried to read it yet, or the attempts failed for a reason that may pass.
		mayStillBeRead := fixes.Read.IsZero() || fixes.Failures > 0
		if len(fixed) > 0 && !mayStillBeRead {
			return false
		}
		// An update that is held back counts only if it is a security update.
		return u.Held == "" || u.Security
	})
}

// installedAnswer says whether an installed fix for a CVE runs on a node. search lists the installed packages whose changelogs name
// the CVE, and the worst state among them counts. Without such a package, the answer is that no changelog names it.
func installedAnswer(n node, search apt.Search) fixAnswer {
	worst := fixAnswer{State: model.FixUnnamed, node: n}
	for i, hit := range search.Hits {
		evidence := WeighEvidence(hit, search, n.StaleSources())
		if i == 0 || isWorse(evidence.State, worst.State) {
			worst = fixAnswer{Evidence: evidence, node: n}
		}
		if evidence.State == worst.State {
			worst.sources = append(worst.sources, hit.Source)
			worst.reasons = append(worst.reasons, hit.Source+" "+hit.Version)
		}
	}

	return worst
}

// answersOf returns the answer of each node about the CVE id, grouped by the state of the fix.
func answersOf(c model.Cluster, nodes []node, rs model.Results, id string) map[model.FixState][]fixAnswer {
	searches := resultsOf(rs, stepSearch)
	answers := map[model.FixState][]fixAnswer{}
	for _, n := range nodes {
		answer := answerOf(c, n, apt.ReadSearch(searches[c.StepNode(n.listedName)]), id)
		answers[answer.State] = append(answers[answer.State], answer)
	}
	return answers
}

// cveStatus answers `os status CVE-…`: it writes the state of the fix on each node into a verdict. It returns the sentences for the
// summary, and the rows of the table.
func cveStatus(v *model.Verdict, r model.Request, c model.Cluster, nodes []node, rs model.Results) (sentences []string, rows [][]string) {
	id, _ := changelog.ParseCVE(r.Arg(0))
	searches := resultsOf(rs, stepSearch)
	reading := &model.CVEReading{ID: id, Nodes: map[model.FixState][]string{}, Counts: map[model.FixState]int{}}
	answers := map[model.FixState][]fixAnswer{}
	var reasons, causes, withoutChangelog groups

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
			withoutChangelog.add(prose.List(search.Without), n.name())
		}
	}

	sentences = reading.Sentences(func(state model.FixState) string { return prose.NameOrCount(reading.Nodes[state], "node") })
	v.Report = prose.Table(rows) + reasons.section("Packages", len(nodes))
	v.Report += withoutChangelog.section("Installed without a changelog", len(nodes))
	if notRunning := installedButNotRunning(answers); len(notRunning) > 0 {
		cause := notRunning[0].causeClause()
		sentences = append(sentences, "On "+prose.NameOrCount(causes.nodes[cause], "node")+", "+cause)
	}

	if len(causes.texts) > 1 {
		v.Report += causes.section("What the fix waits for", len(nodes))
	}

	v.Data.CVE = reading
	v.Concern = reading.Counts[model.FixRuns] < len(nodes)
	v.Next = cveAdvice(r, c, id, answers)
	sentences = append(sentences, unnamedClauses(c, nodesOf(answers[model.FixUnnamed]))...)
	return sentences, rows
}

// installedButNotRunning returns the answers of the nodes on which the fix is installed, but doesn't run yet or may not run yet.
func installedButNotRunning(answers map[model.FixState][]fixAnswer) []fixAnswer {
	return slices.Concat(answers[model.FixInstalled], answers[model.FixUnsure])
}

// nodesOf returns the nodes that gave the answers.
func nodesOf(answers []fixAnswer) (nodes []node) {
	for _, answer := range answers {
		nodes = append(nodes, answer.node)
	}
	return nodes
}
