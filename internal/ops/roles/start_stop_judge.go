package roles

import (
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// This file judges start, stop and restart. The roles' state proves a start or a stop. It doesn't prove a
// restart, since the roles ran before too: their processes must be new, or else kato must have recorded it.

func desiredAfterStartStop(operation string, pairs []model.RoleOnNode) []state.Desired {
	if operation == opStopName {
		return judge.DesiredRoles(pairs, "stopped")
	}
	return judge.DesiredRoles(pairs, "running")
}

func startStopWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	pairs := p.Roles
	end := judge.Wording{Done: prose.Capitalized(prose.RunningClause(len(pairs), "role"))}
	switch r.Operation {
	case opStartName:
		// After a stop of everything, kato may have listed only the core, so the other roles must run too.
		if len(r.Args) == 0 && !r.Has(model.FlagNode) {
			end.Desired = desiredAfterStartStop(opStartName, probe.OtherRoles(now, pairs))
		}
	case opStopName:
		end.Done = "Stopped: " + model.RoleWords(pairs)
		end.Next = model.Offer("To start again, type %s.", c.RoleCommands(opStartName, pairs)...)
		var failed []model.RoleOnNode
		end.Facts, failed = afterStop(now, pairs)
		if len(failed) > 0 {
			end.Done += ". Failed before: " + model.RoleWords(failed)
		}

		// A role that had failed isn't running, so it is no miss that it doesn't show as stopped.
		for _, on := range failed {
			end.Moot = append(end.Moot, on.Subject())
		}

		stopped := slices.DeleteFunc(slices.Clone(pairs), func(on model.RoleOnNode) bool { return now[on.Subject()].Value != "stopped" })
		if len(stopped) > 0 && len(stopped)+len(failed) < len(pairs) {
			end.Touched = "Stopped: " + model.RoleWords(stopped)
		}
	case opRestartName:
		end.Done = "Restarted: " + model.RoleWords(pairs)
		end.Facts, end.Desired = desiredAfterRestart(c, p, rs)
		end.Again = model.Advise("To check, type %s.", c.Command("logs", "supervisord"))
		if left := stillToRestart(pairs, end.Facts); len(left) > 0 {
			end.Again = model.Offer("To try again, type %s.", c.RoleCommands(opRestartName, left)...)
		}

		done := slices.DeleteFunc(slices.Clone(pairs), func(on model.RoleOnNode) bool {
			is := now[on.Subject()].Value
			return end.Facts[judge.RestartOf(on.Node)].Value != probe.CommandDone || is != "running" && is != ""
		})

		if len(done) > 0 {
			end.Touched = "Restarted: " + model.RoleWords(done)
		}
	}

	return end
}

// afterStop returns the roles that had failed, and so needn't stop. Its facts say that a role is in an unknown state while its
// node doesn't answer.
func afterStop(now state.State, pairs []model.RoleOnNode) (facts state.State, failed []model.RoleOnNode) {
	facts = state.State{}
	for _, on := range pairs {
		switch now[on.Subject()].Value {
		case "FATAL":
			failed = append(failed, on)
		case judge.Unreachable:
			facts[on.Subject()] = state.Fact{Unread: judge.NodeSilent}
		}
	}
	return facts, failed
}

// desiredAfterRestart wants the roles of each node to have restarted.
func desiredAfterRestart(c model.Cluster, p model.Plan, rs model.Results) (facts state.State, desired []state.Desired) {
	facts = state.State{}
	for i, s := range p.Steps {
		r, _ := rs.Find(s.ResultKey(), s.Node)
		bad := failure.Occurred(r, failure.CleanExit)
		node := targetNode(c, s)
		there := slices.DeleteFunc(slices.Clone(p.Roles), func(on model.RoleOnNode) bool { return on.Node != node })
		saidByKato := judge.CommandFact(c, p, rs, p.Steps, i, p.Operation, bad)
		seenInProcesses := probe.RestartsOf(c, p, rs, there)
		facts[judge.RestartOf(node)] = seenInProcesses.Fact(saidByKato)
		desired = append(desired, state.Desired{Subject: judge.RestartOf(node), Value: probe.CommandDone})
	}

	return facts, desired
}

// stillToRestart returns the roles that are known not to have restarted. An unknown outcome is no reason for another restart.
func stillToRestart(pairs []model.RoleOnNode, now state.State) []model.RoleOnNode {
	return slices.DeleteFunc(slices.Clone(pairs), func(on model.RoleOnNode) bool {
		became := now[judge.RestartOf(on.Node)].Value
		return became == probe.CommandDone || became == ""
	})
}

// targetNode returns the node whose roles a step starts, stops or restarts.
func targetNode(c model.Cluster, s model.Step) string {
	if i := slices.Index(s.Argv, "--node"); i >= 0 {
		return s.Argv[i+1]
	}
	return c.CoreIP()
}

// checkRestartedNode says why a restart must not go on to the next node, and whether waiting may help. It reads the status, because
// old versions of kato exit with 0 even if the roles don't come back.
func checkRestartedNode(c model.Cluster, p model.Plan, after model.Step, rs model.Results) (why string, waits bool) {
	r, _ := rs.Find(after.ResultKey(), after.Node)
	if said := kato.Complaint(r.Output); said != "" {
		return said, false
	}

	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	// Without a status, only kato's output is known, and it shows no error.
	if err != nil {
		return "", false
	}

	node := targetNode(c, after)
	down, moving := probe.NotRunning(status, slices.DeleteFunc(slices.Clone(p.Roles), func(w model.RoleOnNode) bool {
		return w.Node != node
	}))
	return prose.List(append(down, moving...)), len(down) == 0 && len(moving) > 0
}
