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

// startStopWording returns the texts for the verdict on `start`, `stop` or `restart` of ALS roles. It also returns further conditions for
// success, such as that the roles really restarted. now is the state that was observed after the run.
func startStopWording(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	switch r.Operation {
	case opStopName:
		return stopWording(c, p.Roles, now)
	case opRestartName:
		return restartWording(c, p, rs, now)
	}

	wording := judge.Wording{Done: prose.Capitalized(prose.RunningClause(len(p.Roles), "role"))}

	// After a stop of everything, kato may have listed only the core, so the other roles must run too.
	isForEverything := len(r.Args) == 0 && !r.Has(model.FlagNode)
	if r.Operation == opStartName && isForEverything {
		wording.Desired = desiredAfterStartStop(opStartName, probe.OtherRoles(now, p.Roles))
	}

	return wording
}

// stopWording returns the texts for the verdict on stopping some roles. now is the state that was observed after the run.
func stopWording(c model.Cluster, pairs []model.RoleOnNode, now state.State) judge.Wording {
	facts, failed := afterStop(now, pairs)
	wording := judge.Wording{
		Done:  "Stopped: " + model.RoleWords(pairs),
		Next:  model.OfferTo("start again", c.RoleCommands(opStartName, pairs)...),
		Facts: facts,
	}
	if len(failed) > 0 {
		wording.Done += ". Failed before: " + model.RoleWords(failed)
	}

	// A role that had failed isn't running, so it needn't show as stopped.
	for _, pair := range failed {
		wording.Moot = append(wording.Moot, pair.Subject())
	}

	var stopped []model.RoleOnNode
	for _, pair := range pairs {
		if now[pair.Subject()].Value == "stopped" {
			stopped = append(stopped, pair)
		}
	}

	// If only some roles stopped, the verdict says which.
	isIncomplete := len(stopped)+len(failed) < len(pairs)
	if len(stopped) > 0 && isIncomplete {
		wording.Touched = "Stopped: " + model.RoleWords(stopped)
	}

	return wording
}

// restartWording returns the texts for the verdict on restarting the plan's roles, and whether each node's roles restarted.
// now is the state that was observed after the run.
func restartWording(c model.Cluster, p model.Plan, rs model.Results, now state.State) judge.Wording {
	wording := judge.Wording{Done: "Restarted: " + model.RoleWords(p.Roles)}
	wording.Facts, wording.Desired = desiredAfterRestart(c, p, rs)

	wording.Again = model.Advise("To check, type %s.", c.Command("logs", "supervisord"))
	if pending := stillToRestart(p.Roles, wording.Facts); len(pending) > 0 {
		wording.Again = model.OfferTo("try again", c.RoleCommands(opRestartName, pending)...)
	}

	var restarted []model.RoleOnNode
	for _, pair := range p.Roles {
		didNodeRestart := wording.Facts[judge.RestartOf(pair.Node)].Value == probe.CommandDone
		roleState := now[pair.Subject()].Value
		isRunningOrUnknown := roleState == "running" || roleState == ""
		if didNodeRestart && isRunningOrUnknown {
			restarted = append(restarted, pair)
		}
	}

	if len(restarted) > 0 {
		wording.Touched = "Restarted: " + model.RoleWords(restarted)
	}

	return wording
}

// afterStop looks at the state of some roles after `stop`, and finds those that can't show as stopped. facts marks each role whose node
// doesn't answer as unknown. failed contains the roles that had crashed for good, and so needn't stop.
func afterStop(now state.State, pairs []model.RoleOnNode) (facts state.State, failed []model.RoleOnNode) {
	facts = state.State{}
	for _, pair := range pairs {
		switch now[pair.Subject()].Value {
		case "FATAL":
			failed = append(failed, pair)
		case judge.Unreachable:
			facts[pair.Subject()] = state.Fact{Unread: judge.NodeSilent}
		}
	}
	return facts, failed
}

// desiredAfterRestart returns what the verdict on `restart` compares for each node. desired requires that the node's roles restarted, and
// facts says whether they did. The evidence is whether the roles have new processes, together with what kato recorded about its command.
func desiredAfterRestart(c model.Cluster, p model.Plan, rs model.Results) (facts state.State, desired []state.Desired) {
	facts = state.State{}
	for i, s := range p.Steps {
		res, _ := rs.Find(s.ResultKey(), s.Node)
		failed := failure.Occurred(res, failure.CleanExit)
		saidByKato := judge.CommandFact(c, p, rs, p.Steps, i, p.Operation, failed)

		node := targetNode(c, s)
		seenInProcesses := probe.RestartsOf(c, p, rs, rolesOn(p.Roles, node))

		facts[judge.RestartOf(node)] = seenInProcesses.Fact(saidByKato)
		desired = append(desired, state.Desired{Subject: judge.RestartOf(node), Value: probe.CommandDone})
	}

	return facts, desired
}

// stillToRestart returns the roles that are known not to have restarted. An unknown outcome is no reason for another restart.
func stillToRestart(pairs []model.RoleOnNode, facts state.State) (pending []model.RoleOnNode) {
	for _, pair := range pairs {
		outcome := facts[judge.RestartOf(pair.Node)].Value
		// An empty value means that the outcome is unknown.
		if outcome != "" && outcome != probe.CommandDone {
			pending = append(pending, pair)
		}
	}
	return pending
}

// targetNode returns the node whose roles a step starts, stops or restarts.
func targetNode(c model.Cluster, s model.Step) string {
	if i := slices.Index(s.Argv, "--node"); i >= 0 {
		return s.Argv[i+1]
	}
	return c.CoreIP()
}

// checkRestartedNode says why a restart must not go on to the next node after a step, or "" if it may. waits is true if the roles may
// still come up. It reads the status, because old versions of kato exit with 0 even if the roles don't come back.
func checkRestartedNode(c model.Cluster, p model.Plan, step model.Step, rs model.Results) (why string, waits bool) {
	res, _ := rs.Find(step.ResultKey(), step.Node)
	if complaint := kato.Complaint(res.Output); complaint != "" {
		return complaint, false
	}

	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil { // Without a status, only kato's output is known, and it shows no error.
		return "", false
	}

	down, moving := probe.NotRunning(status, rolesOn(p.Roles, targetNode(c, step)))
	return prose.List(append(down, moving...)), len(down) == 0 && len(moving) > 0
}
