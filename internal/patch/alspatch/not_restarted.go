package alspatch

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
)

// notRestartedBy returns the roles that a patch run changed without a restart, and the roles that it didn't touch.
func notRestartedBy(r model.Request, c model.Cluster, p model.Plan, rs model.Results,
	outcome model.Outcome) (withOldCode, untouched model.RolePairs) {
	return rolesWithOldCode(r, c, p, rs), untouchedRoles(c, p, rs, outcome)
}

// rolesWithOldCode returns the ALS roles that kato patched but didn't restart, so that they still run the old code. Roles that don't run
// are left out, because they load the new code when they start. If the patches or the status can't be read after the run, a role stays in.
func rolesWithOldCode(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.RolePairs {
	if _, ran := lastCall(rs, stepPatch); !ran {
		return nil
	}

	// The roles in restarts.Same have the same processes as before the run, and those in restarts.Renewed have new ones.
	restarts := probe.RestartsOf(c, p, rs, p.Roles)
	candidates := p.Roles
	if shouldHaveRestarted(r, c, p, rs) { // Then only the roles whose processes are still the same can run old code.
		candidates = restarts.Same
		if len(candidates) == 0 {
			return nil
		}
	}

	// A restart in kato's output counts unless the role's processes are still the same.
	restarted := rolesWithout(probe.RestartedRoles(c, p, rs, nil), restarts.Same)
	restarted = append(restarted, restarts.Renewed...)

	waiting, err := locatedPatches(c, rs, probe.PatchesAfterID, probe.PatchNodesAfterID)
	knowsPatches := err == nil
	byNode, _ := probe.ReadPatches(c, rs, probe.PatchNodesAfterID)
	status, err := probe.ReadStatus(c, rs, probe.RolesAfterID)
	knowsStatus := err == nil

	hasNoOldCode := func(role model.RoleOnNode) bool {
		condition := status.Of(role.Node, role.Role)
		isDown := knowsStatus && !condition.Healthy() && !condition.Silent() // The roles of a silent node may be running.
		isUnchanged := knowsPatches && !changedRole(p, role, waiting, byNode)
		return slices.Contains(restarted, role) || isDown || isUnchanged
	}
	return slices.DeleteFunc(slices.Clone(candidates), hasNoOldCode)
}

// shouldHaveRestarted reports whether kato was to restart the affected roles, and didn't fail before it could.
func shouldHaveRestarted(r model.Request, c model.Cluster, p model.Plan, rs model.Results) bool {
	if r.Has(probe.FlagNoRestart) {
		return false
	}
	return p.Effect != model.Restart || patchOutcome(c, p, rs).Value != probe.CommandFailed
}

// changedRole reports whether a run changed the code of a role on a node, by installing or reverting one of its patches there.
// waiting lists the patches that are missing after the run, and byNode is the list that names the roles of all patches.
func changedRole(p model.Plan, role model.RoleOnNode, waiting, byNode kato.PatchList) bool {
	return slices.ContainsFunc(p.PatchNames(), func(name string) bool {
		if patch, listed := byNode.Find(name); listed && !slices.Contains(patch.Roles, role.Role) {
			return false
		}

		patch, isWaiting := waiting.Find(name)
		isMissing := isWaiting && patch.PendingOn(role.Node)
		if p.Operation == opRevertName {
			return isMissing
		}
		return !isMissing
	})
}

// untouchedRoles returns the roles that an unsuccessful patch run should have restarted, and that show no sign of a restart. Failed
// roles are left out, because they load the new code when they start.
func untouchedRoles(c model.Cluster, p model.Plan, rs model.Results, outcome model.Outcome) model.RolePairs {
	if outcome == model.Succeeded || len(p.PatchNames()) == 0 {
		return nil
	}

	// The roles in restarts.Same have the same processes as before the run, and those in restarts.Renewed have new ones.
	restarts := probe.RestartsOf(c, p, rs, p.Roles)
	reportedByKato := probe.RestartedRoles(c, p, rs, nil)
	commandSucceeded := patchOutcome(c, p, rs).Value == probe.CommandDone
	status, err := probe.ReadStatus(c, rs, probe.RolesAfterID)
	knowsStatus := err == nil

	isRestartedOrFailed := func(role model.RoleOnNode) bool {
		seemsRestarted := commandSucceeded || slices.Contains(reportedByKato, role) || slices.Contains(restarts.Renewed, role)
		isRestarted := seemsRestarted && !slices.Contains(restarts.Same, role)
		isFailed := knowsStatus && status.Of(role.Node, role.Role) == "FATAL"
		return isRestarted || isFailed
	}
	return slices.DeleteFunc(slices.Clone(p.Roles), isRestartedOrFailed)
}

// OldCodeAfter updates, after a run, the stored records of the ALS roles that were patched and still run the old code. It drops the roles
// that the run restarted, and adds those that it patched without a restart. before contains the records from before the run.
func OldCodeAfter(c model.Cluster, before []model.OldCode, run string, started time.Time, p model.Plan,
	v model.Verdict) (records []model.OldCode) {
	isPatchRun := slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.ResultKey() == stepPatch.Key })
	plansRestarts := p.Effect == model.Restart && !p.Action().Roles.OnlyStarts()
	// The verdict of a patch run says which roles missed their restart. Any other run has to succeed.
	didRestart := plansRestarts && (isPatchRun || v.Outcome == model.Succeeded)

	// A role leaves the earlier records if this run restarted it, or if it gets a record of this run.
	// The verdict's Untouched roles missed their restart, and its Unturned roles were patched without a restart.
	isSuperseded := func(role model.RoleOnNode) bool {
		isRestarted := didRestart && slices.Contains(p.Roles, role) && !slices.Contains(v.Untouched, role)
		return isRestarted || slices.Contains(v.Unturned, role)
	}

	for _, record := range before {
		record = oldcode.Without(record, isSuperseded)
		// Roles that are missing from kato's status may come back with the old code, so they keep a record alive.
		hasRoles := len(record.Roles) > 0 || len(record.Away) > 0
		if hasRoles && record.Run != run {
			records = append(records, record)
		}
	}

	if len(v.Unturned) > 0 {
		records = append(records, oldCodeOf(c, run, started, p, v.Unturned))
	}
	return records
}

// IsPatchStep reports whether a step runs a patch command of kato.
func IsPatchStep(s model.Step) bool {
	return s.ResultKey() == stepPatch.Key || strings.HasPrefix(s.ResultKey(), stepPatch.Key+":")
}

// OldCodeIfLost returns the record of the roles that may run old code after a patch run that ended without a verdict. These are all
// roles of its plan, except for those that were stopped or had failed before the run.
func OldCodeIfLost(c model.Cluster, run string, started time.Time, p model.Plan) model.OldCode {
	wasDown := func(role model.RoleOnNode) bool {
		before := p.Before[role.Subject()].Value
		return before == "stopped" || before == "FATAL"
	}
	running := slices.DeleteFunc(slices.Clone(p.Roles), wasDown)

	record := oldCodeOf(c, run, started, p, running)
	record.Unsure = true
	return record
}

// oldCodeOf returns the record of some roles that a run leaves with old code, with the processes that they had before the run.
func oldCodeOf(c model.Cluster, run string, started time.Time, p model.Plan, roles model.RolePairs) model.OldCode {
	// The record's time is by the node's clock, if the plan recorded that clock.
	if nodeTime, err := time.Parse(time.RFC3339, p.Noted(probe.SubjectClock)); err == nil {
		started = nodeTime
	}

	record := model.OldCode{Run: run, Since: started, Roles: roles, Core: c.CoreIP(), Pending: p.Effect == model.Restart,
		What: p.Operation + " " + strings.Join(p.PatchNames(), " ")}
	for _, role := range roles {
		processes := oldcode.OwnProcesses(probe.NotedProcesses(p, role.Node), role.Role)
		record = record.WithProcesses(role.Node, processes)
	}
	return record
}

// noteOldCode warns of the ALS roles that an earlier run patched without a restart, so that they still run the old code. It considers
// only the roles that this plan won't restart, on the target node or on any node if target is "". The warning offers to restart them.
func noteOldCode(p *model.Plan, c model.Cluster, rs model.Results, target string) {
	isIrrelevant := func(role model.RoleOnNode) bool {
		node, _ := c.Node(role.Node)
		isOnOtherNode := target != "" && role.Node != target
		hasLeftNode := !slices.Contains(node.Roles, role.Role)
		return isOnOtherNode || hasLeftNode || slices.Contains(p.Roles, role)
	}

	var clauses []string
	var roles []model.RoleOnNode
	for _, record := range oldcode.Remaining(c, c.History.OldCode, rs) {
		record = oldcode.Without(record, isIrrelevant)
		if len(record.Roles) > 0 {
			clauses = append(clauses, oldcode.Describe(record))
			roles = append(roles, record.Roles...)
		}
	}
	if len(roles) == 0 {
		return
	}

	fix := model.OfferTo("restart them", c.RoleCommands("restart", roles)...)
	text := strings.Join(clauses, ". Also, ")
	p.Findings.Add(model.Finding{Level: model.Warn, Key: oldcode.FindingKey, Subjects: []string{model.AllRoleWords(roles)},
		Text: text, Fix: fix})
}
