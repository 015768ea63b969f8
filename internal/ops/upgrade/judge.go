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

// desiredAfterUpgrade returns the desired state after an upgrade of some nodes: each has its new version, the roles run, all nodes have
// the same version, and no upgrade is in progress. before is the state before the run.
func desiredAfterUpgrade(r model.Request, nodes []string, before state.State, roles []model.RoleOnNode) []state.Desired {
	var desired []state.Desired
	version := desiredVersion(r, nodes, before)
	for _, ip := range nodes {
		version.Subject = state.Subject{Kind: judge.SubjectVersion, Node: ip}
		desired = append(desired, version)
	}

	desired = append(desired, judge.DesiredRoles(roles, "running")...)

	// Versions that differ fail the run. An upgrade that kato still shows as in progress fails it only with --resume, and otherwise
	// leaves it unconfirmed, as do nodes that kato's list lacks.
	const missFails, missIsUnconfirmed = false, true
	desired = append(desired, judge.DesiredNone(judge.SubjectVersions, missFails))
	desired = append(desired, judge.DesiredNone(judge.SubjectUpgrading, !r.Has("resume")))
	if r.Operation == "upgrade cluster" {
		desired = append(desired, judge.DesiredNone(judge.SubjectUnlisted, missIsUnconfirmed))
	}

	return desired
}

// desiredVersion returns the condition that each node's version must meet after an upgrade. The caller sets its Subject, the node.
// With --version, the node must have that version. Otherwise any version counts that is above the lowest one that the nodes had before,
// or for --rollback below the highest.
func desiredVersion(r model.Request, nodes []string, before state.State) state.Desired {
	var earlier []string
	for _, ip := range nodes {
		if version := before[state.Subject{Kind: judge.SubjectVersion, Node: ip}].Value; version != "" {
			earlier = append(earlier, version)
		}
	}

	slices.SortFunc(earlier, func(a, b string) int {
		order, _ := state.Compare(a, b)
		return order
	})

	var lowest, highest string
	if len(earlier) > 0 {
		lowest, highest = earlier[0], earlier[len(earlier)-1]
	}

	// With --resume, a node may have reached the new version before the interruption, so an unchanged version is no failure.
	desired := state.Desired{Relation: state.Above, Value: lowest, MissIsUnconfirmed: r.Has("resume")}
	if r.Has("rollback") {
		desired.Relation = state.Below
		desired.Value = highest
	}

	// Version numbers of ALS and of its relative Stackato can't be compared. If --version uses the other numbering, it is ignored here.
	requested := judge.WithNumbering(r.Flag("version"))
	hasSameNumbering := desired.Value == "" || strings.HasPrefix(requested, "ALS") == strings.HasPrefix(desired.Value, "ALS")
	if requested != "" && hasSameNumbering {
		desired.Relation = state.Within
		desired.Value = requested
	}

	return desired
}

// upgradeWording returns the texts for the verdict on an upgrade. now is the state that was observed after the run.
func upgradeWording(r model.Request, c model.Cluster, _ model.Plan, rs model.Results, now state.State) judge.Wording {
	nodes := upgradeNodes(r, c)
	version := now[state.Subject{Kind: judge.SubjectVersion, Node: nodes[0]}].Value
	return judge.Wording{
		Done:  prose.CountIs(len(nodes), "node") + " at " + version,
		Next:  model.OfferTo("check for patches for the new version", c.Command("patch", "status")),
		Again: upgradeAgain(r, c, rs),
		Idle:  !r.Has("version") && nothingNewer(rs),
	}
}

// nothingNewer reports whether kato answered that there is no newer version.
func nothingNewer(rs model.Results) bool {
	r, ok := rs.Of(stepUpgrade, "")
	return ok && r.OK() && kato.NothingNewer(r.Output)
}

// upgradeAgain says how to continue an unfinished upgrade.
func upgradeAgain(r model.Request, c model.Cluster, rs model.Results) model.Advice {
	res, _ := rs.Of(stepUpgrade, "")
	// kato names --resume in its output if it wants the upgrade to be resumed.
	if !strings.Contains(string(res.Output), "--resume") {
		return model.Advise("To check its progress, type %s. To continue, type %s; alsbot skips what is already done.",
			c.Command("upgrade", "status"), model.Typed("retry "+c.Run))
	}
	return model.Advise("kato asks to resume: fix the cause, then type %s.", c.Command(r.WithNode(r.Operation, "--resume")...))
}
