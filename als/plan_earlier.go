package als

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/als/state"
)

// withEarlierWants completes the plan of a run that was started by a release which stored no wants. They follow from the
// facts that its approvers saw. What only kato's history proves, a restart or an import, stays unconfirmed.
func withEarlierWants(r Request, c Cluster, p Plan) Plan {
	p.Before = state.State{}
	patches := cmp.Or(p.fact("patches"), p.fact("recorded-patches"))
	switch verb, word, _ := strings.Cut(r.Operation, " "); {
	case verb == "maintenance":
		p.Wants = []state.Want{mode(word)}
	case verb == "export":
		p.Wants = append([]state.Want{exportWant(c.at(exportNode(r, c)), r.Arg(0))}, modeWants(p)...)
	case verb == "patch" && patches.Value != "":
		p.Wants = patchWants(r, patches.Items(), patchTarget(r, c), p.Roles)
		p.Wants = slices.DeleteFunc(p.Wants, func(w state.Want) bool { return w.Subject == restartOf("") })
	case verb == "upgrade":
		for _, item := range p.fact("upgrade-order").Items() {
			if ip, version, ok := strings.Cut(item, " "); ok && version != "unknown" {
				p.Before[state.Subject{Kind: factVersion, Node: ip}] = state.Fact{Value: withNumbering(version)}
			}
		}
		nodes := upgradeNodes(r, c)
		p.Wants = append(upgradeWants(r, nodes, p.Before, allPairs(c, nodes, nil)), modeWants(p)...)
	case len(p.Roles) == 0:
		p.Wants = []state.Want{{Subject: state.Subject{Kind: "what " + r.Operation + " has changed"}}}
	case verb == "role":
		p.Wants = setWants(c, r.Operation, p.Roles)
	default:
		p.Wants = turnWants(r.Operation, p.Roles)
	}
	return p
}

// earlierRoles reads the roles of such a plan from the fact that allPairWords has written.
func earlierRoles(p Plan) (pairs []roleOn) {
	f := cmp.Or(p.fact("roles"), p.fact("restarting-roles"), p.fact("old-code-roles"), p.fact("stopping-roles"))
	for item := range strings.SplitSeq(f.Value, "; ") {
		if role, nodes, ok := strings.Cut(item, " on "); ok {
			for node := range strings.SplitSeq(nodes, ", ") {
				pairs = append(pairs, roleOn{role, node})
			}
		}
	}
	return pairs
}
