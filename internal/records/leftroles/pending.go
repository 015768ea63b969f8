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

// NotePending adds to a plan what earlier runs of its operation still owe: roles that they left down, and restarts that they promised.
// continues is true for a retry, and for a run on whose success further clusters wait. Such a run is stopped, because its success
// would say that the earlier work is done. Any other run is only warned.
// The cluster's records must already reflect the plan's checks, whose results are seen.
func NotePending(p *model.Plan, c model.Cluster, seen model.Results, continues bool) {
	if _, stopped := p.Stopped(); stopped || p.Effect == model.Read {
		return
	}

	var pending model.Findings
	if down, run := stillDown(*p, c); len(down) > 0 && (continues || p.Nothing != "") { // A plan with steps already warns of such roles.
		pending = append(pending, downFinding(c, seen, down, run))
	}
	if continues && p.Effect == model.Restart { // Any patch plan already warns of old code.
		pending = append(pending, missedRestarts(*p, c)...)
	}

	if continues && len(pending) > 0 {
		p.Nothing = ""
		for i := range pending {
			pending[i].Level = model.Stop
		}
	}

	p.Findings = append(pending, p.Findings...)
}

// finishes reports whether a plan's success would say that an earlier command is done. command has the operation and its patches.
func finishes(p model.Plan, command string) bool {
	patches, same := strings.CutPrefix(command+" ", p.Operation+" ")
	sharesPatch := slices.ContainsFunc(strings.Fields(patches), func(name string) bool { return slices.Contains(p.PatchNames(), name) })
	return same && (p.Nothing != "" || sharesPatch)
}

// restarts reports whether a plan restarts a role, so that its own verdict covers the role.
func restarts(p model.Plan, on model.RoleOnNode) bool {
	return p.Nothing == "" && p.Effect == model.Restart && slices.Contains(p.Roles, on)
}

// stillDown returns the roles that the runs which a plan finishes have left down, and the last of those runs.
func stillDown(p model.Plan, c model.Cluster) (down []model.RoleOnNode, run string) {
	for _, item := range itemsOf(c.History.Machines, machine.Unfinished) {
		for _, on := range pairsOf(item.Subjects, item.ALS.Node) {
			if finishes(p, item.Command) && !restarts(p, on) && !slices.Contains(down, on) {
				down = append(down, on)
				run = item.Run
			}
		}
	}
	return down, run
}

func downFinding(c model.Cluster, seen model.Results, down []model.RoleOnNode, run string) model.Finding {
	finding := model.Finding{Level: model.Warn, Key: "left-down", Subjects: []string{model.AllRoleWords(down)},
		Text: fmt.Sprintf("run %s left %s down", run, model.RoleWords(down)),
		Fix:  model.Offer("Fix the cause, then type %s.", c.RoleCommands("start", down)...)}
	if _, err := probe.ReadStatus(c, seen, probe.RolesID); err != nil {
		finding.Text = fmt.Sprintf("nobody has seen %s running since run %s", model.RoleWords(down), run)
		finding.Fix = model.Offer("To check the roles, type %s.", c.Command("status"))
	}
	return finding
}

// missedRestarts returns a finding for each run that a plan finishes, and that hasn't restarted the roles which it promised to restart.
func missedRestarts(p model.Plan, c model.Cluster) (found model.Findings) {
	for _, old := range c.History.OldCode {
		old = oldcode.Without(old, func(on model.RoleOnNode) bool { return restarts(p, on) })
		if old.Pending && len(old.Roles) > 0 && finishes(p, old.What) {
			found = append(found, model.Finding{Level: model.Warn, Key: "missed-restart", Text: oldcode.Describe(old),
				Fix: model.Offer("Restart them first: type %s.", c.RoleCommands("restart", old.Roles)...)})
		}
	}
	return found
}
