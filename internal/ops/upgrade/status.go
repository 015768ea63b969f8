package upgrade

import (
	"fmt"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// Status is the operation `upgrade status`.
var Status = model.Operation{
	Name: "upgrade status", Family: familyUpgrade, Effect: model.FixedEffect(model.Read),
	Summary: "show an upgrade's progress, node by node",
	Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 70, Text: "an upgrade's progress"},
	Example: "upgrade status @prod",
	Plan: func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		return model.NewReadPlan(r, probe.Kato(c, probe.UpgradeID, "node", "upgrade", "--status"), probe.Nodes(c)), nil
	},
	Judge: judgeStatus,
}

// judgeStatus shows the progress of an upgrade as kato reports it. Nodes that aren't done, failed, or are missing from kato's report
// are a concern.
func judgeStatus(_ model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	nodes, err := probe.ReadPart(rs, probe.UpgradeID, kato.ReadUpgrade)
	if err != nil {
		// If the layout is unknown and no node's progress was recognized, people get kato's output as it is.
		res, _ := rs.Of(probe.UpgradeID, "")
		recognizesAny := slices.ContainsFunc(nodes, func(p kato.Progress) bool { return p.Complete() || p.Unfinished() })
		if v, isShowable := probe.ShownAsItIs(res); isShowable && !recognizesAny {
			return v
		}
		return probe.PartialVerdict(err, prose.Count(len(nodes), "node"), model.Verdict{Report: progressTable(nodes)})
	}
	if len(nodes) == 0 {
		return model.Verdict{Outcome: model.Succeeded, Whole: true, Summary: "No upgrade is in progress."}
	}

	remaining := 0
	var failed []string
	for _, n := range nodes {
		if !n.Complete() {
			remaining++
		}
		if n.State == "failed" {
			failed = append(failed, n.Node)
		}
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Report: progressTable(nodes),
		Summary: "The upgrade of " + prose.Count(len(nodes), "node") + " is complete, according to kato."}
	if remaining > 0 {
		v.Concern = true
		v.Summary = fmt.Sprintf("%d of %s to go.", remaining, prose.Count(len(nodes), "node"))
	}
	if len(failed) > 0 {
		v.Summary = "The upgrade of " + prose.List(failed) + " failed, according to kato. " + v.Summary
	}

	if unreported := unreportedNodes(c, rs, nodes); len(unreported) > 0 {
		v.Concern = true
		v.Summary += fmt.Sprintf(" kato's report leaves out %s: %s.", prose.Count(len(unreported), "node"),
			prose.List(model.Cluster{Nodes: unreported}.NodeNames()))
	}

	return v
}

// unreportedNodes returns the nodes of kato's list of nodes that the progress of an upgrade doesn't mention. It returns none if the
// list couldn't be read.
func unreportedNodes(c model.Cluster, rs model.Results, progress []kato.Progress) (unreported []kato.Node) {
	listed, err := probe.IfComplete(probe.NodeListIn(rs, probe.NodesID))
	if err != nil {
		return nil
	}

	c.Nodes = listed // The nodes weren't looked up before this operation, and CanonicalName needs them.
	for _, n := range listed {
		isReported := slices.ContainsFunc(progress, func(p kato.Progress) bool { return c.CanonicalName(p.Node) == n.IP })
		if !isReported {
			unreported = append(unreported, n)
		}
	}

	return unreported
}

// progressTable returns a table with the state, the stage and the old and new version of each node.
func progressTable(nodes []kato.Progress) string {
	var rows [][]string
	for _, n := range nodes {
		versions := ""
		if n.From != "" || n.To != "" {
			versions = n.From + " -> " + n.To
		}
		rows = append(rows, []string{n.Node, n.State, n.Stage, versions})
	}
	return prose.Table(rows)
}
