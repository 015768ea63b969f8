package als

import (
	"slices"
	"strings"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// What an upgrade is to bring about: another version on every node, the same on all.

// upgradeWants wants each node to have left the lowest version of before, and to be within the one that was
// asked for. Between the numbers of ALS and of Stackato only the former can be seen.
func upgradeWants(r Request, nodes []string, before state.State, roles []roleOn) []state.Want {
	want := state.Want{Relation: state.Above, Doubt: r.Has("resume")} // it may have had the new version since before the interruption
	var were []string
	for _, ip := range nodes {
		if v := before[state.Subject{Kind: factVersion, Node: ip}].Value; v != "" {
			were = append(were, v)
		}
	}
	slices.SortFunc(were, func(a, b string) int { order, _ := state.Compare(a, b); return order })
	if len(were) > 0 {
		want.Value = were[0]
	}
	if r.Has("rollback") {
		want.Relation = state.Below
		want.Value = strings.Join(were[max(0, len(were)-1):], "")
	}
	if to := withNumbering(r.Flag("version")); to != "" &&
		(want.Value == "" || strings.HasPrefix(to, "ALS") == strings.HasPrefix(want.Value, "ALS")) {
		want.Relation, want.Value = state.Within, to
	}
	var wants []state.Want
	for _, ip := range nodes {
		want.Subject = state.Subject{Kind: factVersion, Node: ip}
		wants = append(wants, want)
	}
	wants = append(append(wants, roleWants(roles, "running")...), none(factVersions, false), none(factUpgrading, !r.Has("resume")))
	if r.Operation == "upgrade cluster" {
		wants = append(wants, none(factUnlisted, true))
	}
	return wants
}

// none wants a list of what is wrong to be empty.
func none(kind string, doubt bool) state.Want {
	return state.Want{Subject: state.Subject{Kind: kind}, Value: state.None, Doubt: doubt}
}

func upgradeEnding(r Request, c Cluster, _ Plan, rs Results, now state.State) ending {
	nodes := upgradeNodes(r, c)
	return ending{
		done:  isAre(len(nodes), "node") + " at " + now[state.Subject{Kind: factVersion, Node: nodes[0]}].Value,
		next:  offer("To check for patches for the new version, type %s.", c.command("patch", "status")),
		again: upgradeAgain(r, c, rs),
		idle:  !r.Has("version") && nothingNewer(rs),
	}
}

// fixVanished is the handbook's advice if an upgrade removed kato and did not
// install the new one.
var fixVanished = Advise("On the core, in /s/code/sentinel/cli, run the last %s line of /s/logs/sentinel-cli.log again; "+
	"on Stackato 3.2 run /var/stackato/upgrade/fix-kato.sh.", Typed("bin/sentinel upgrade …"))

func nothingNewer(rs Results) bool {
	r, ok := rs.find(stepUpgrade, "")
	return ok && r.OK() && kato.NothingNewer(r.Output)
}

// upgradeAgain says how to continue an unfinished upgrade.
func upgradeAgain(r Request, c Cluster, rs Results) Advice {
	res, _ := rs.find(stepUpgrade, "")
	if !strings.Contains(string(res.Output), "--resume") {
		return Advise("To check its progress, type %s. To continue, type %s; alsbot skips what is already done.",
			c.command("upgrade", "status"), Typed("retry "+c.Run))
	}
	return Advise("kato asks to resume: fix the cause, then type %s.", c.command(withNode(r, r.Operation, "--resume")...))
}

// earlierUpgradeWants derives the wants of an old plan from the versions that its approvers saw.
func earlierUpgradeWants(r Request, c Cluster, p Plan) []state.Want {
	for _, item := range p.fact("upgrade-order").Items() {
		if ip, version, ok := strings.Cut(item, " "); ok && version != "unknown" {
			p.Before[state.Subject{Kind: factVersion, Node: ip}] = state.Fact{Value: withNumbering(version)}
		}
	}
	nodes := upgradeNodes(r, c)
	return append(upgradeWants(r, nodes, p.Before, allPairs(c, nodes, nil)), modeWants(p)...)
}
