package judge

import (
	"fmt"
	"slices"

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

	roles := slices.DeleteFunc(probe.RestartedRoles(c, p, rs, p.Roles), func(on model.RoleOnNode) bool {
		// When kato stops all roles, it also names those that didn't run.
		was, known := p.Before[on.Subject()]
		return p.Before != nil && (!known || was.Value == "stopped")
	})

	if len(roles) > 0 {
		v.AddRemark("kato's output says that it stopped or restarted roles that were to keep running: "+model.RoleWords(roles),
			model.Offer("To check the roles, type %s.", c.Command("status")))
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

// CommandFact returns the outcome of a step that runs a kato command. The command counts as done only if kato's records confirm it
// and bad, which says that its output reports a failure, is false.
func CommandFact(c model.Cluster, p model.Plan, rs model.Results, steps []model.Step, step int, command string, bad bool) state.Fact {
	s := steps[step]
	r, ran := rs.Find(s.ResultKey(), s.Node)
	switch said := probe.RecordedOf(c, p, rs, steps, step, command); {
	case !ran || r.NotBegun:
		return state.Fact{Value: probe.NotBegun}
	case bad, said == probe.EvidenceFailure:
		return state.Fact{Value: probe.CommandFailed}
	case said == probe.EvidenceMissing:
		return state.Fact{Value: probe.NotInHistory}
	case said == probe.EvidenceDisputed:
		return state.Fact{Unread: "kato's log reports success, but its history doesn't have the command"}
	case said == probe.EvidenceSuccess:
		return state.Fact{Value: probe.CommandDone}
	}

	return state.Fact{Unread: "kato's log and history don't tell how it ended"}
}

// StopState describes the roles that haven't stopped yet: those that still run, and those that are stopping.
type StopState struct{ Running, Moving []string }

// StopStateOf returns which of these roles haven't stopped, according to a status.
func StopStateOf(status kato.Status, pairs []model.RoleOnNode) (st StopState) {
	for _, w := range pairs {
		now := status.Of(w.Node, w.Role)
		words := fmt.Sprintf("%s is %s", w, now)
		switch {
		// A FATAL role has no process. A role that the status lacks (Unknown), or whose node doesn't answer, isn't seen to run, so it is
		// in neither list.
		case now.Down(), now == "FATAL", now == kato.Unknown, now.Silent():
		// STOP, unlike STOPPED, is a passing state like STOPPING: the role is still on its way down.
		case now == "STOPPING" || now == "STOP":
			st.Moving = append(st.Moving, words)
		default:
			st.Running = append(st.Running, words)
		}
	}

	return st
}
