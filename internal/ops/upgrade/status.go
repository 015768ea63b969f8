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
	Judge: func(_ model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
		nodes, err := probe.ReadPart(rs, probe.UpgradeID, kato.ReadUpgrade)
		if err != nil {
			r, _ := rs.Of(probe.UpgradeID, "")
			known := func(p kato.Progress) bool { return p.Complete() || p.Unfinished() }
			// If the layout is unknown and no node's progress was recognized, people get kato's output as it is.
			if shown, only := probe.ShownAsItIs(r); only && !slices.ContainsFunc(nodes, known) {
				return shown
			}
			return probe.PartialVerdict(err, prose.Count(len(nodes), "node"), model.Verdict{Report: progressTable(nodes)})
		}
		if len(nodes) == 0 {
			return model.Verdict{Outcome: model.Succeeded, Whole: true, Summary: "No upgrade is in progress."}
		}
		left := 0
		var failed []string
		for _, n := range nodes {
			if !n.Complete() {
				left++
			}
			if n.State == "failed" {
				failed = append(failed, n.Node)
			}
		}
		v := model.Verdict{Outcome: model.Succeeded, Whole: true, Report: progressTable(nodes),
			Summary: "The upgrade of " + prose.Count(len(nodes), "node") + " is complete, according to kato."}
		if left > 0 {
			v.Concern = true
			v.Summary = fmt.Sprintf("%d of %s to go.", left, prose.Count(len(nodes), "node"))
		}
		if len(failed) > 0 {
			v.Summary = "The upgrade of " + prose.List(failed) + " failed, according to kato. " + v.Summary
		}
		if known, err := probe.IfComplete(probe.NodeListIn(rs, probe.NodesID)); err == nil {
			c.Nodes = slices.Clone(known)
			known = slices.DeleteFunc(known, func(n kato.Node) bool {
				return slices.ContainsFunc(nodes, func(p kato.Progress) bool { return c.CanonicalName(p.Node) == n.IP })
			})
			if len(known) > 0 {
				v.Concern = true
				v.Summary += fmt.Sprintf(" kato's report leaves out %s: %s.", prose.Count(len(known), "node"),
					prose.List(model.Cluster{Nodes: known}.NodeNames()))
			}
		}
		return v
	},
}

func progressTable(nodes []kato.Progress) string {
	var rows [][]string
	for _, n := range nodes {
		versions := ""
		if n.From+n.To != "" {
			versions = n.From + " -> " + n.To
		}
		rows = append(rows, []string{n.Node, n.State, n.Stage, versions})
	}
	return prose.Table(rows)
}
