package alspatch

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
)

// notRestartedBy returns the roles that a patch run has changed without a restart, and those that it hasn't touched.
func notRestartedBy(r model.Request, c model.Cluster, p model.Plan, rs model.Results,
	outcome model.Outcome) (model.RolePairs, model.RolePairs) {
	return rolesWithOldCode(r, c, p, rs), untouchedRoles(c, p, rs, outcome)
}

// rolesWithOldCode returns the roles that kato has patched but not restarted. Roles that don't run are left out, because they load
// the new code when they start.
func rolesWithOldCode(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.RolePairs {
	if _, ran := lastCall(rs, stepPatch); !ran {
		return nil
	}

	seen := probe.RestartsOf(c, p, rs, p.Roles)
	roles := p.Roles
	shouldHaveRestarted := !r.Has(probe.FlagNoRestart) && (p.Effect != model.Restart || patchOutcome(c, p, rs).Value != probe.CommandFailed)
	if shouldHaveRestarted { // Then only the roles whose processes are still the same can run old code.
		roles = seen.Same
		if len(roles) == 0 {
			return nil
		}
	}

	after, unread := locatedPatches(c, rs, probe.PatchesAfterID, probe.PatchNodesAfterID)
	where, _ := probe.ReadPatches(c, rs, probe.PatchNodesAfterID)
	status, unseen := probe.ReadStatus(c, rs, probe.RolesAfterID)
	claimed := slices.DeleteFunc(probe.RestartedRoles(c, p, rs, nil), func(on model.RoleOnNode) bool {
		return slices.Contains(seen.Same, on)
	})
	restarted := append(claimed, seen.Renewed...)
	return slices.DeleteFunc(slices.Clone(roles), func(on model.RoleOnNode) bool {
		changed := func(name string) bool {
			known, listed := where.Find(name)
			pt, waits := after.Find(name)
			if listed && !slices.Contains(known.Roles, on.Role) {
				return false
			}
			pending := waits && pt.PendingOn(on.Node)
			if p.Operation == opRevertName {
				return pending
			}
			return !pending
		}

		condition := status.Of(on.Node, on.Role)
		notRunning := unseen == nil && !condition.Healthy() && !condition.Silent() // The roles of a silent node may be running.
		unchanged := unread == nil && !slices.ContainsFunc(p.PatchNames(), changed)
		return slices.Contains(restarted, on) || notRunning || unchanged
	})
}

// untouchedRoles returns the roles that an unsuccessful patch run should have restarted, and that show no sign of a restart. Failed
// roles are left out, because they load the new code when they start.
func untouchedRoles(c model.Cluster, p model.Plan, rs model.Results, outcome model.Outcome) model.RolePairs {
	if outcome == model.Succeeded || len(p.PatchNames()) == 0 {
		return nil
	}

	seen := probe.RestartsOf(c, p, rs, p.Roles)
	claimed := probe.RestartedRoles(c, p, rs, nil)
	status, unread := probe.ReadStatus(c, rs, probe.RolesAfterID)
	done := patchOutcome(c, p, rs).Value == probe.CommandDone
	return slices.DeleteFunc(slices.Clone(p.Roles), func(on model.RoleOnNode) bool {
		restarted := done || slices.Contains(claimed, on) || slices.Contains(seen.Renewed, on)
		return restarted && !slices.Contains(seen.Same, on) || unread == nil && status.Of(on.Node, on.Role) == "FATAL"
	})
}

// OldCodeAfter updates the record of roles that run old code when a run has ended. It drops the roles that the run restarted, and
// adds those that it patched without a restart.
func OldCodeAfter(c model.Cluster, before []model.OldCode, run string, started time.Time, p model.Plan,
	v model.Verdict) (left []model.OldCode) {
	patched := slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.ResultKey() == stepPatch.Key })
	restarted := p.Effect == model.Restart && !p.Action().Roles.OnlyStarts() && (patched || v.Outcome == model.Succeeded)
	// A role leaves the earlier records if this run has restarted it, or gets a record of this run.
	// The verdict's Untouched roles have missed their restart, and its Unturned roles were patched without one.
	superseded := func(on model.RoleOnNode) bool {
		renewed := restarted && slices.Contains(p.Roles, on) && !slices.Contains(v.Untouched, on)
		return renewed || slices.Contains(v.Unturned, on)
	}

	for _, o := range before {
		o = oldcode.Without(o, superseded)
		// Roles that are away from kato's status may come back with the old code, so they keep a record alive.
		if len(o.Roles)+len(o.Away) > 0 && o.Run != run {
			left = append(left, o)
		}
	}

	if len(v.Unturned) > 0 {
		left = append(left, oldCodeOf(c, run, started, p, v.Unturned))
	}
	return left
}

// Patches reports whether a step runs a patch command of kato.
func Patches(s model.Step) bool {
	return s.ResultKey() == stepPatch.Key || strings.HasPrefix(s.ResultKey(), stepPatch.Key+":")
}

// OldCodeIfLost returns the roles that may run old code after a patch run without a verdict: all of its plan that were running.
func OldCodeIfLost(c model.Cluster, run string, started time.Time, p model.Plan) model.OldCode {
	running := slices.DeleteFunc(slices.Clone(p.Roles), func(on model.RoleOnNode) bool {
		was := p.Before[on.Subject()].Value
		return was == "stopped" || was == "FATAL"
	})
	old := oldCodeOf(c, run, started, p, running)
	old.Unsure = true
	return old
}

// oldCodeOf returns the record of roles that a run leaves with old code.
func oldCodeOf(c model.Cluster, run string, started time.Time, p model.Plan, roles model.RolePairs) model.OldCode {
	// The record's time is by the node's clock, if the plan has noted that.
	if at, err := time.Parse(time.RFC3339, p.Noted(probe.SubjectClock)); err == nil {
		started = at
	}
	old := model.OldCode{Run: run, Since: started, Roles: roles, Core: c.CoreIP(), Pending: p.Effect == model.Restart,
		What: p.Operation + " " + strings.Join(p.PatchNames(), " ")}
	for _, on := range roles {
		old = old.WithProcesses(on.Node, oldcode.OwnProcesses(probe.NotedProcesses(p, on.Node), on.Role))
	}
	return old
}

// noteOldCode tells in the plan which roles of a node ("" for any) run old code and won't be restarted by it, and offers to restart
// them.
func noteOldCode(p *model.Plan, c model.Cluster, rs model.Results, target string) {
	var said []string
	var all []model.RoleOnNode
	irrelevant := func(on model.RoleOnNode) bool {
		n, _ := c.Node(on.Node)
		otherNode := target != "" && on.Node != target
		return otherNode || slices.Contains(p.Roles, on) || !slices.Contains(n.Roles, on.Role)
	}

	for _, o := range oldcode.Remaining(c, c.History.OldCode, rs) {
		o = oldcode.Without(o, irrelevant)
		if len(o.Roles) > 0 {
			said = append(said, oldcode.Describe(o))
			all = append(all, o.Roles...)
		}
	}

	if len(all) == 0 {
		return
	}

	next := model.Offer("To restart them, type %s.", c.RoleCommands("restart", all)...)
	text := strings.Join(said, ". Also, ")
	p.Findings.Add(model.Finding{Level: model.Warn, Key: oldcode.FindingKey, Subjects: []string{model.AllRoleWords(all)},
		Text: text, Fix: next})
}
