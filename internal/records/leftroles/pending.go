package leftroles

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
)

// NotePending adds warnings to a plan about what earlier runs of its operation left undone: ALS roles that they left down, and restarts
// that they promised. continues is true for a retry, and for a run on whose success further clusters wait. Such a run is stopped,
// because its success would say that the earlier work is done. Any other run is only warned.
// results are those of the plan's checks. The cluster's records must already reflect them.
func NotePending(p *model.Plan, c model.Cluster, results model.Results, continues bool) {
	if _, isStopped := p.Stopped(); isStopped || p.Effect == model.Read {
		return
	}

	var pending model.Findings
	down, run := stillDown(*p, c)
	hasNoSteps := p.Nothing != "" // A plan with steps already warns of roles that are down.
	needsFinding := continues || hasNoSteps
	if len(down) > 0 && needsFinding {
		pending = append(pending, downFinding(c, results, down, run))
	}
	if continues && p.Effect == model.Restart { // Any patch plan already warns of roles that weren't restarted.
		pending = append(pending, missedRestarts(*p, c)...)
	}

	if continues && len(pending) > 0 {
		// Nothing says why a plan has nothing to do. This plan must stop instead of succeeding.
		p.Nothing = ""
		for i := range pending {
			pending[i].Level = model.Stop
		}
	}

	p.Findings = append(pending, p.Findings...)
}

// finishes reports whether a plan's success would say that an earlier command is done. command consists of an operation and its
// patches. The plan must be of the same operation, and either have nothing to do or install one of those patches.
func finishes(p model.Plan, command string) bool {
	patches, isSameOperation := strings.CutPrefix(command+" ", p.Operation+" ")
	if !isSameOperation {
		return false
	}

	sharesPatch := slices.ContainsFunc(strings.Fields(patches), func(name string) bool { return slices.Contains(p.PatchNames(), name) })
	// Nothing is set in a plan that has nothing to do.
	return p.Nothing != "" || sharesPatch
}

// restarts reports whether a plan restarts a role, so that its own verdict covers the role.
func restarts(p model.Plan, role model.RoleOnNode) bool {
	return p.Nothing == "" && p.Effect == model.Restart && slices.Contains(p.Roles, role)
}

// stillDown returns the ALS roles that earlier runs left down, and that would stay down although this plan seems to complete those runs.
// That happens if the plan repeats their operation without restarting the roles. It also returns the ID of the last of those runs.
func stillDown(p model.Plan, c model.Cluster) (down []model.RoleOnNode, run string) {
	for _, item := range itemsOf(c.History.Machines, machine.Unfinished) {
		if !finishes(p, item.Command) {
			continue
		}

		for _, role := range pairsOf(item.Subjects, item.ALS.Node) {
			if !restarts(p, role) && !slices.Contains(down, role) {
				down = append(down, role)
				run = item.Run
			}
		}
	}
	return down, run
}

// downFinding returns the warning that a run left some roles down. If the results of the plan's checks contain no status of the
// roles, the warning only says that nobody saw them running since.
func downFinding(c model.Cluster, results model.Results, down []model.RoleOnNode, run string) model.Finding {
	finding := model.Finding{
		Level:    model.Warn,
		Key:      "left-down",
		Subjects: []string{model.AllRoleWords(down)},
		Text:     fmt.Sprintf("run %s left %s down", run, model.RoleWords(down)),
		Fix:      model.Offer("Fix the cause, then type %s.", c.RoleCommands("start", down)...),
	}

	if _, err := probe.ReadStatus(c, results, probe.RolesID); err != nil {
		finding.Text = fmt.Sprintf("nobody has seen %s running since run %s", model.RoleWords(down), run)
		finding.Fix = model.OfferTo("check the roles", c.Command("status"))
	}
	return finding
}

// missedRestarts returns a warning for each earlier run that patched ALS roles and didn't restart them as its plan promised. It covers
// only the runs that this plan would seem to complete. Roles that the plan restarts itself don't count.
func missedRestarts(p model.Plan, c model.Cluster) (findings model.Findings) {
	for _, old := range c.History.OldCode {
		old = oldcode.Without(old, func(role model.RoleOnNode) bool { return restarts(p, role) })
		hasPendingRestart := old.Pending && len(old.Roles) > 0
		if !hasPendingRestart || !finishes(p, old.What) {
			continue
		}

		findings = append(findings, model.Finding{
			Level: model.Warn,
			Key:   "missed-restart",
			Text:  oldcode.Describe(old),
			Fix:   model.Offer("Restart them first: type %s.", c.RoleCommands("restart", old.Roles)...),
		})
	}
	return findings
}
