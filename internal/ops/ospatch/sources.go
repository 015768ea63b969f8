package ospatch

import (
	"slices"

	"alsbot/internal/apt"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file has what a node's sources leave in doubt, although its updates could be listed. None of it stops an installation.

// doubt is a reason why a node may lack security updates that alsbot doesn't list.
type doubt struct {
	key, clause string
	fix         model.Advice
}

// doubtsOf returns the doubts about the nodes that could be read, the worst first.
func doubtsOf(r model.Request, c model.Cluster, nodes []node) (doubts []doubt) {
	if clause, fix := failedSourceClause(nodes); clause != "" {
		doubts = append(doubts, doubt{"unrefreshed", clause, fix})
	}
	if clause := unsortedClause(nodes); clause != "" {
		fix := model.Offer("To install all updates, type %s.", command(r, c, "os", "patch", "--all"))
		doubts = append(doubts, doubt{"unsorted", clause, fix})
	}
	return doubts
}

// patchDoubts returns the doubts that matter to a request of `os patch`. Only a request for the security updates leaves out an
// update because of its archive.
func patchDoubts(r model.Request, c model.Cluster, nodes []node) []doubt {
	wantsSecurity := wantsSecurityUpdates(r, c)
	return slices.DeleteFunc(doubtsOf(r, c, nodes), func(d doubt) bool { return d.key == "unsorted" && !wantsSecurity })
}

// inDoubt reports whether a node may lack security updates that alsbot doesn't list.
func inDoubt(n node) bool {
	return len(n.Unrefreshed) > 0 || slices.ContainsFunc(n.Updates, isUnsorted)
}

// isUnsorted reports whether an update can be installed, and comes from an archive that doesn't mark its security updates.
func isUnsorted(u apt.Update) bool { return u.Unsorted != "" && u.Held == "" }

// unsortedArchives returns the archives of the nodes' unsorted updates.
func unsortedArchives(nodes ...node) (archives []string) {
	for _, n := range nodes {
		for _, u := range n.Updates {
			if isUnsorted(u) && !isUnknown(n) {
				archives = append(archives, u.Unsorted)
			}
		}
	}
	return prose.Unique(archives)
}

// unsortedClause names the updates that may or may not be security updates; "" if there are none.
func unsortedClause(nodes []node) string {
	_, on := updateNames(nodes, isUnsorted)
	if len(on) == 0 {
		return ""
	}
	archives := unsortedArchives(nodes...)
	return "The " + agree(archives, "archive ", "archives ") + prose.UpToThree(archives) + agree(archives, " has", " have") +
		" no security suite, so alsbot can't tell whether " + prose.NameOrCount(on, "node") + agree(on, " lacks", " lack") +
		" a security fix in " + prose.UpToThree(updateSources(nodes, isUnsorted))
}

// failedSourceClause names the first source that a node couldn't refresh, with all nodes on which it has failed; "" if none has.
func failedSourceClause(nodes []node) (clause string, fix model.Advice) {
	i := slices.IndexFunc(nodes, func(n node) bool { return len(n.Unrefreshed) > 0 })
	if i < 0 {
		return "", model.Advice{}
	}
	first := nodes[i].Unrefreshed[0]
	var on, others []string
	for _, n := range nodes {
		for _, source := range n.Unrefreshed {
			if source.Name == first.Name {
				on = append(on, n.name())
			} else {
				others = append(others, source.Name)
			}
		}
	}
	clause, fix = first.Explain(prose.NameOrCount(prose.Unique(on), "node"))
	if len(others) > 0 {
		clause += ". " + prose.Count(len(prose.Unique(others)), "other source") + " failed too"
	}
	return clause, fix
}

// failedSourceList lists each source that couldn't be refreshed, with its nodes.
func failedSourceList(nodes []node) string {
	var sources groups
	for _, n := range nodes {
		for _, source := range n.Unrefreshed {
			sources.add(source.Name, n.name())
		}
	}
	return sources.section("Sources that couldn't be refreshed", len(nodes))
}

// withDoubts adds the doubts about the nodes to the verdict of `os status`, and returns their clauses.
func withDoubts(v *model.Verdict, r model.Request, c model.Cluster, nodes []node) (clauses []string) {
	for _, d := range doubtsOf(r, c, nodes) {
		// The status of one package says nothing about the updates of the others.
		if d.key == "unsorted" && r.Arg(0) != "" {
			continue
		}
		clauses = append(clauses, d.clause)
		v.Concern = true
		v.Next = v.Next.Or(d.fix)
	}
	v.Report += failedSourceList(nodes)
	return clauses
}
