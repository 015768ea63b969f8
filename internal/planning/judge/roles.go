package judge

import (
	"fmt"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/probe"
)

// NoteRestarts remarks on the roles that kato's output names as stopped or restarted, although the plan didn't show them.
func NoteRestarts(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) {
	if p.Effect != model.Restart {
		return
	}

	var roles []model.RoleOnNode
	for _, role := range probe.RestartedRoles(c, p, rs, p.Roles) {
		// When kato stops all roles, it also names those that didn't run. Without the earlier state, every named role counts.
		earlier, isKnown := p.Before[role.Subject()]
		wasRunning := isKnown && earlier.Value != "stopped"
		if wasRunning || p.Before == nil {
			roles = append(roles, role)
		}
	}

	if len(roles) > 0 {
		v.AddRemark("kato's output says that it stopped or restarted roles that were to keep running: "+model.RoleWords(roles),
			model.OfferTo("check the roles", c.Command("status")))
	}
}

const (
	// RoleAbsent is the state of a role that its node doesn't have.
	RoleAbsent     = "missing"
	subjectRestart = "restart"
	// NodeSilent is the reason why a role's state is unknown if its node is unreachable.
	NodeSilent = "its node doesn't answer"
)

// RestartOf returns the subject of the restart on a node.
func RestartOf(node string) state.Subject { return state.Subject{Kind: subjectRestart, Node: node} }

// CommandFact returns the outcome of steps[index], which runs a kato command such as "restart". outputShowsFailure is true if the step's
// output reports a failure. The command counts as done only if that is false, and kato's log or history confirms the success.
// The exit status isn't enough, because some versions of kato always end with 0. If the outcome is unknown, Unread says why.
func CommandFact(
	c model.Cluster, p model.Plan, rs model.Results, steps []model.Step, index int, command string, outputShowsFailure bool,
) state.Fact {
	step := steps[index]
	result, ran := rs.Find(step.ResultKey(), step.Node)
	if !ran || result.NotBegun {
		return state.Fact{Value: probe.NotBegun}
	}

	switch recorded := probe.RecordedOf(c, p, rs, steps, index, command); {
	case outputShowsFailure, recorded == probe.EvidenceFailure:
		return state.Fact{Value: probe.CommandFailed}
	case recorded == probe.EvidenceMissing:
		return state.Fact{Value: probe.NotInHistory}
	case recorded == probe.EvidenceDisputed:
		return state.Fact{Unread: "kato's log reports success, but its history doesn't have the command"}
	case recorded == probe.EvidenceSuccess:
		return state.Fact{Value: probe.CommandDone}
	}

	return state.Fact{Unread: "kato's log and history don't tell how it ended"}
}

// StopState describes the roles that haven't stopped yet: those that still run, and those that are stopping.
type StopState struct{ Running, Moving []string }

// StopStateOf returns which of the roles in pairs haven't stopped according to a status, each as a clause "ROLE on NODE is STATE".
func StopStateOf(status kato.Status, pairs []model.RoleOnNode) (unstopped StopState) {
	for _, role := range pairs {
		condition := status.Of(role.Node, role.Role)
		clause := fmt.Sprintf("%s is %s", role, condition)
		switch {
		// A FATAL role has no process. A role that the status lacks (Unknown), or whose node doesn't answer, isn't seen to run, so it is
		// in neither list.
		case condition.Down(), condition == "FATAL", condition == kato.Unknown, condition.Silent():
		// STOP, unlike STOPPED, is a temporary state like STOPPING: the role is still shutting down.
		case condition == "STOPPING" || condition == "STOP":
			unstopped.Moving = append(unstopped.Moving, clause)
		default:
			unstopped.Running = append(unstopped.Running, clause)
		}
	}

	return unstopped
}
