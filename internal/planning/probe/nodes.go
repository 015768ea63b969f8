package probe

import (
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// The IDs of the probes that list the nodes, before and after a change.
var (
	NodesID      = model.StepID{Key: "nodes", Label: "list the nodes"}
	NodesAfterID = model.StepID{Key: "nodes-after", Label: "list the nodes again"}
)

// Nodes returns the probe of the list of nodes.
func Nodes(c model.Cluster) model.Step {
	return Kato(c, NodesID, "node", "list").Tolerated()
}

// UnlistedNodes returns the nodes of a status that a list of nodes lacks.
func UnlistedNodes(nodes []kato.Node, status kato.Status) []string {
	// kato may show a cluster's only node under another name or none. Without a list, there is nothing to compare.
	if len(nodes) == 1 && len(status) == 1 || len(nodes) == 0 {
		return nil
	}

	var out []string
	for _, node := range status.Nodes(model.AnyRole) {
		if !slices.ContainsFunc(nodes, func(n kato.Node) bool { return n.Name() == node }) {
			out = append(out, model.NodeName(node))
		}
	}

	return out
}

// twoCores warns of a list of nodes in which more than one has the role of the core.
func twoCores(nodes []kato.Node) []model.Finding {
	cores := model.Cluster{Nodes: model.Cluster{Nodes: nodes}.NodesWith("primary")}.NodeNames()
	if len(cores) < 2 {
		return nil
	}
	return []model.Finding{{Level: model.Warn, Key: "two-cores", Subjects: cores,
		Text: "kato lists " + prose.List(cores) + " with the role primary, but a cluster has one core",
		Fix: model.Advise("If they are one machine, give both the same address in %s of the cluster in alsbot's config. "+
			"If one is gone, run %s on the core.", model.Typed("addresses"), model.Typed("kato node remove --skip-detach IP"))}}
}

// FindingUnreachable is the key of the finding that MergeUnreachable makes. Its subjects are the nodes.
const FindingUnreachable = "unreachable"

// MergeUnreachable replaces the findings about unreachable nodes by one, if one of them stops the plan. Each check that
// needs such a node would otherwise report it in its own words.
func MergeUnreachable(p *model.Plan, c model.Cluster, checks model.Results) {
	status, _ := ReadStatus(c, checks, RolesID)
	nodes := slices.DeleteFunc(status.Nodes(model.AnyRole), func(node string) bool { return !status.Silent(node) })
	nodes = prose.Unique(append(nodes, slices.DeleteFunc(checks.Unreached(), func(node string) bool { return node == model.Core })...))
	if len(nodes) == 0 {
		return
	}

	isSilent := map[string]bool{}
	for _, node := range nodes {
		isSilent[node] = true
	}

	about := func(f model.Finding) bool {
		return slices.ContainsFunc(slices.Concat(f.Subjects, f.Nodes), func(node string) bool { return isSilent[node] })
	}
	if !slices.ContainsFunc(p.Findings, func(f model.Finding) bool { return f.Level == model.Stop && about(f) }) {
		return
	}

	once := model.Finding{Level: model.Stop, Key: FindingUnreachable, Subjects: nodes,
		Text: areUnreachable(nodes) + ". Nothing changed",
		Fix: model.Advise("Check that the node is up and that sshd is running there. If it is permanently gone, run %s on the core.",
			model.Typed("kato node remove --skip-detach "+shell.Names(nodes[0])))}
	if c.IsHosts() {
		once.Fix = model.Advise("Check that the host is up and that sshd is running there. " +
			"If it is permanently gone, remove it from the config.")
	}

	p.Findings = append(model.Findings{once}, slices.DeleteFunc(p.Findings, about)...)
}

// The IDs of the probes of the old cluster from which an import reads.
var (
	OldNodesID = model.StepID{Key: "old-nodes", Label: "list the old cluster's nodes"}
	OldRolesID = model.StepID{Key: "old-roles", Label: "list the old cluster's roles"}
)

// KatoOnOldCore returns a probe that runs kato on the old core, by SSH from a node. The words contain nothing that a person
// typed.
func KatoOnOldCore(id model.StepID, host, node, words string) model.Step {
	return OnOldCore(id, host, node, `exec bash -lc 'PATH="$HOME/bin:$PATH"; kato `+words+`'`)
}

// OnOldCore returns a probe that runs words in the old core's shell. The words
// contain nothing that a person typed.
func OnOldCore(id model.StepID, host, node, words string) model.Step {
	return id.Probe(node, []string{"ssh", "-n", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=yes", "-o", "ConnectTimeout=10", "--",
		host, words}).Tolerated()
}

func areUnreachable(nodes []string) string {
	return prose.UpToThree(nodes) + " " + prose.IsOrAre(len(nodes)) + " unreachable"
}

// CauseOf returns the cause of a run that a finding has stopped. It is the zero value unless nodes were unreachable.
func CauseOf(f model.Finding) cause.Cause {
	if f.Key != FindingUnreachable {
		return cause.Cause{}
	}
	return cause.Cause{Code: cause.Unreachable, Clause: areUnreachable(f.Subjects)}
}
