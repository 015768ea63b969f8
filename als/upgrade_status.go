package als

import (
	"fmt"
	"slices"

	"alsbot/als/kato"
)

var opUpgradeStatus = Operation{
	Name: "upgrade status", Family: familyUpgrade, Effect: always(Read),
	Summary: "show an upgrade's progress, node by node",
	Listing: Listing{Topic: TopicPatch, Rank: 70, Text: "an upgrade's progress"},
	Example: "upgrade status @prod",
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		return readPlan(r, c.probe(probeUpgrade, "node", "upgrade", "--status"), c.probeNodes()), nil
	},
	Judge: func(_ Request, c Cluster, _ Plan, rs Results) Verdict {
		nodes, err := readPart(rs, probeUpgrade, kato.ReadUpgrade)
		if err != nil {
			r, _ := rs.find(probeUpgrade, "")
			known := func(p kato.Progress) bool { return p.Complete() || p.Unfinished() }
			if shown, only := shownAsItIs(r); only && !slices.ContainsFunc(nodes, known) {
				return shown
			}
			return partRead(err, count(len(nodes), "node"), Verdict{Report: progressTable(nodes)})
		}
		if len(nodes) == 0 {
			return Verdict{Outcome: Succeeded, Whole: true, Summary: "No upgrade is in progress."}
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
		v := Verdict{Outcome: Succeeded, Whole: true, Report: progressTable(nodes),
			Summary: "The upgrade of " + count(len(nodes), "node") + " is complete, according to kato."}
		if left > 0 {
			v.Concern = true
			v.Summary = fmt.Sprintf("%d of %s to go.", left, count(len(nodes), "node"))
		}
		if len(failed) > 0 {
			v.Summary = "The upgrade of " + list(failed) + " failed, according to kato. " + v.Summary
		}
		if known, err := whole(nodeListIn(rs, probeNodes)); err == nil {
			c.Nodes = slices.Clone(known)
			known = slices.DeleteFunc(known, func(n kato.Node) bool {
				return slices.ContainsFunc(nodes, func(p kato.Progress) bool { return c.machine(p.Node) == n.IP })
			})
			if len(known) > 0 {
				v.Concern = true
				v.Summary += fmt.Sprintf(" kato's report leaves out %s: %s.", count(len(known), "node"), list(Cluster{Nodes: known}.ips()))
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
	return table(rows)
}
