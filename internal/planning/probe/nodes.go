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
	isSingleNode := len(nodes) == 1 && len(status) == 1
	if isSingleNode || len(nodes) == 0 {
		return nil
	}

	var unlisted []string
	for _, node := range status.Nodes(model.AnyRole) {
		if !slices.ContainsFunc(nodes, func(n kato.Node) bool { return n.Name() == node }) {
			unlisted = append(unlisted, model.NodeName(node))
		}
	}

	return unlisted
}

// warnOfSeveralCores returns a warning if more than one of the nodes has the role primary, which only the core should have.
func warnOfSeveralCores(nodes []kato.Node) []model.Finding {
	var cores []string
	for _, node := range nodes {
		if slices.Contains(node.Roles, "primary") {
			cores = append(cores, node.Name())
		}
	}
	if len(cores) < 2 {
		return nil
	}

	return []model.Finding{{
		Level:    model.Warn,
		Key:      "two-cores",
		Subjects: cores,
		Text:     "kato lists " + prose.List(cores) + " with the role primary, but a cluster has one core",
		Fix: model.Advise("If they are one machine, give both the same address in %s of the cluster in alsbot's config. "+
			"If one is gone, run %s on the core.", model.Typed("addresses"), model.Typed("kato node remove --skip-detach IP")),
	}}
}

// FindingUnreachable is the key of the finding that MergeUnreachable makes. Its subjects are the nodes.
const FindingUnreachable = "unreachable"

// MergeUnreachable replaces a plan's findings about unreachable nodes by a single finding, if any of them stops the plan. Each check
// that needs such a node would otherwise report it in its own words.
func MergeUnreachable(p *model.Plan, c model.Cluster, checks model.Results) {
	nodes := unreachableNodes(c, checks)
	if len(nodes) == 0 {
		return
	}

	isUnreachable := map[string]bool{}
	for _, node := range nodes {
		isUnreachable[node] = true
	}

	isAboutUnreachable := func(f model.Finding) bool {
		return slices.ContainsFunc(slices.Concat(f.Subjects, f.Nodes), func(node string) bool { return isUnreachable[node] })
	}
	stopsPlan := slices.ContainsFunc(p.Findings, func(f model.Finding) bool { return f.Level == model.Stop && isAboutUnreachable(f) })
	if !stopsPlan {
		return
	}

	others := slices.DeleteFunc(p.Findings, isAboutUnreachable)
	p.Findings = append(model.Findings{unreachableFinding(c, nodes)}, others...)
}

// unreachableNodes returns the nodes that don't answer kato, and the nodes other than the core that a check couldn't reach.
func unreachableNodes(c model.Cluster, checks model.Results) []string {
	var nodes []string
	status, _ := ReadStatus(c, checks, RolesID) // A status that can't be read has no nodes.
	for _, node := range status.Nodes(model.AnyRole) {
		if status.Silent(node) {
			nodes = append(nodes, node)
		}
	}

	for _, node := range checks.Unreached() {
		if node != model.Core {
			nodes = append(nodes, node)
		}
	}
	return prose.Unique(nodes)
}

// unreachableFinding returns the finding that stops a plan because some nodes are unreachable. nodes must not be empty.
func unreachableFinding(c model.Cluster, nodes []string) model.Finding {
	fix := model.Advise("Check that the node is up and that sshd is running there. If it is permanently gone, run %s on the core.",
		model.Typed("kato node remove --skip-detach "+shell.Names(nodes[0])))
	if c.IsHosts() {
		fix = model.AdviseOnDeadHost(nodes[0])
	}

	return model.Finding{
		Level:    model.Stop,
		Key:      FindingUnreachable,
		Subjects: nodes,
		Text:     describeUnreachable(nodes) + ". Nothing changed",
		Fix:      fix,
	}
}

// The IDs of the probes of the old cluster from which an import reads.
var (
	OldNodesID = model.StepID{Key: "old-nodes", Label: "list the old cluster's nodes"}
	OldRolesID = model.StepID{Key: "old-roles", Label: "list the old cluster's roles"}
)

// KatoOnOldCore returns a read-only step that runs kato on host, the core of the old cluster from which an import reads, by SSH from node.
// A shell interprets words, the arguments of kato, so they must contain nothing that a person typed.
func KatoOnOldCore(id model.StepID, host, node, words string) model.Step {
	return OnOldCore(id, host, node, `exec bash -lc 'PATH="$HOME/bin:$PATH"; kato `+words+`'`)
}

// OnOldCore returns a read-only step that runs a command line on host, the core of the old cluster from which an import reads.
// It connects by SSH from node. A shell interprets words, so they must contain nothing that a person typed.
func OnOldCore(id model.StepID, host, node, words string) model.Step {
	argv := []string{"ssh", "-n", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=yes", "-o", "ConnectTimeout=10", "--", host, words}
	return id.Probe(node, argv).Tolerated()
}

func describeUnreachable(nodes []string) string {
	return prose.UpToThree(nodes) + " " + prose.IsOrAre(len(nodes)) + " unreachable"
}

// CauseOf returns the cause of a run that a finding stopped. It is the zero value unless nodes were unreachable.
func CauseOf(f model.Finding) cause.Cause {
	if f.Key != FindingUnreachable {
		return cause.Cause{}
	}
	return cause.Cause{Code: cause.Unreachable, Clause: describeUnreachable(f.Subjects)}
}
