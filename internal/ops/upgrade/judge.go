package upgrade

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/judge"
	"alsbot/internal/text/prose"
)

// desiredAfterUpgrade wants every node to be above the lowest earlier version, or within the requested version, and all nodes to agree.
// Version numbers of ALS and of Stackato can't be compared, so across them only a change of version is wanted.
func desiredAfterUpgrade(r model.Request, nodes []string, before state.State, roles []model.RoleOnNode) []state.Desired {
	// With --resume, a node may have reached the new version before the interruption, so an unchanged version is no failure.
	want := state.Desired{Relation: state.Above, MissIsUnconfirmed: r.Has("resume")}
	var were []string
	for _, ip := range nodes {
		if v := before[state.Subject{Kind: judge.SubjectVersion, Node: ip}].Value; v != "" {
			were = append(were, v)
		}
	}

	slices.SortFunc(were, func(a, b string) int {
		order, _ := state.Compare(a, b)
		return order
	})

	if len(were) > 0 {
		want.Value = were[0]
	}

	if r.Has("rollback") {
		want.Relation = state.Below
		want.Value = strings.Join(were[max(0, len(were)-1):], "")
	}

	to := judge.WithNumbering(r.Flag("version"))
	sameNumbering := want.Value == "" || strings.HasPrefix(to, "ALS") == strings.HasPrefix(want.Value, "ALS")
	if to != "" && sameNumbering {
		want.Relation = state.Within
		want.Value = to
	}

	var desired []state.Desired
	for _, ip := range nodes {
		want.Subject = state.Subject{Kind: judge.SubjectVersion, Node: ip}
		desired = append(desired, want)
	}

	desired = append(desired, judge.DesiredRoles(roles, "running")...)
	// Versions that differ fail the run. An upgrade that kato still shows as in progress fails it only with --resume, and otherwise
	// leaves it unconfirmed, as do nodes that kato's list lacks.
	desired = append(desired, judge.DesiredNone(judge.SubjectVersions, false), judge.DesiredNone(judge.SubjectUpgrading, !r.Has("resume")))
	if r.Operation == "upgrade cluster" {
		desired = append(desired, judge.DesiredNone(judge.SubjectUnlisted, true))
	}

	return desired
}

func upgradeWording(r model.Request, c model.Cluster, _ model.Plan, rs model.Results, now state.State) judge.Wording {
	nodes := upgradeNodes(r, c)
	return judge.Wording{
		Done:  prose.CountIs(len(nodes), "node") + " at " + now[state.Subject{Kind: judge.SubjectVersion, Node: nodes[0]}].Value,
		Next:  model.Offer("To check for patches for the new version, type %s.", c.Command("patch", "status")),
		Again: upgradeAgain(r, c, rs),
		Idle:  !r.Has("version") && nothingNewer(rs),
	}
}

// nothingNewer reports whether kato has answered that there is no newer version.
func nothingNewer(rs model.Results) bool {
	r, ok := rs.Of(stepUpgrade, "")
	return ok && r.OK() && kato.NothingNewer(r.Output)
}

// upgradeAgain says how to continue an unfinished upgrade.
func upgradeAgain(r model.Request, c model.Cluster, rs model.Results) model.Advice {
	res, _ := rs.Of(stepUpgrade, "")
	if !strings.Contains(string(res.Output), "--resume") {
		return model.Advise("To check its progress, type %s. To continue, type %s; alsbot skips what is already done.",
			c.Command("upgrade", "status"), model.Typed("retry "+c.Run))
	}
	return model.Advise("kato asks to resume: fix the cause, then type %s.", c.Command(r.WithNode(r.Operation, "--resume")...))
}
