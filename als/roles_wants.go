package als

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// What start, stop and restart are to bring about. The roles' state proves a start or a stop. It doesn't prove a
// restart, since the roles ran before too: their processes must be new, or else kato must have recorded it.

func turnWants(operation string, pairs []roleOn) []state.Want {
	if operation == opStopName {
		return roleWants(pairs, "stopped")
	}
	return roleWants(pairs, "running")
}

func turnEnding(r Request, c Cluster, p Plan, rs Results, now state.State) ending {
	pairs := p.Roles
	end := ending{done: capitalized(runningClause(len(pairs)))}
	switch r.Operation {
	case opStartName:
		if len(r.Args) == 0 && !r.Has(flagNode) { // after a stop of everything, kato may have listed the core alone
			end.wants = turnWants(opStartName, otherRoles(now, pairs))
		}
	case opStopName:
		end.done = "Stopped: " + pairWords(pairs)
		end.next = offer("To start again, type %s.", turnCommands(c, opStartName, pairs)...)
		var fallen []roleOn
		if end.facts, fallen = afterStop(now, pairs); len(fallen) > 0 {
			end.done += ". Failed before: " + pairWords(fallen)
		}
		for _, on := range fallen {
			end.moot = append(end.moot, on.subject())
		}
		stopped := slices.DeleteFunc(slices.Clone(pairs), func(on roleOn) bool { return now[on.subject()].Value != "stopped" })
		if len(stopped) > 0 && len(stopped)+len(fallen) < len(pairs) {
			end.touched = "Stopped: " + pairWords(stopped)
		}
	case opRestartName:
		end.done = "Restarted: " + pairWords(pairs)
		end.facts, end.wants = restartWants(c, p, rs)
		end.again = Advise("To check, type %s.", c.command("logs", "supervisord"))
		if left := stillToRestart(pairs, end.facts); len(left) > 0 {
			end.again = offer("To try again, type %s.", turnCommands(c, opRestartName, left)...)
		}
		done := slices.DeleteFunc(slices.Clone(pairs), func(on roleOn) bool {
			is := now[on.subject()].Value
			return end.facts[restartOf(on.Node)].Value != commandDone || is != "running" && is != ""
		})
		if len(done) > 0 {
			end.touched = "Restarted: " + pairWords(done)
		}
	}
	return end
}

// otherRoles returns the roles of a state that aren't among these.
func otherRoles(now state.State, pairs []roleOn) (others []roleOn) {
	for subject := range now {
		if on := (roleOn{subject.Name, subject.Node}); subject.Kind == factRole && !slices.Contains(pairs, on) {
			others = append(others, on)
		}
	}
	slices.SortFunc(others, func(a, b roleOn) int { return strings.Compare(a.String(), b.String()) })
	return others
}

// afterStop returns the roles that had failed, and so needn't stop. Its facts say that a role is in an unknown state while its
// node doesn't answer.
func afterStop(now state.State, pairs []roleOn) (facts state.State, fallen []roleOn) {
	facts = state.State{}
	for _, on := range pairs {
		switch now[on.subject()].Value {
		case "FATAL":
			fallen = append(fallen, on)
		case factSilent:
			facts[on.subject()] = state.Fact{Unread: nodeSilent}
		}
	}
	return facts, fallen
}

const (
	factRestart = "restart"
	nodeSilent  = "its node doesn't answer"
)

func restartOf(node string) state.Subject { return state.Subject{Kind: factRestart, Node: node} }

// What became of a command, by kato and its records.
const (
	commandDone   = "done"
	commandFailed = "failed"
	notBegun      = "not begun"
	notInHistory  = "missing from kato's history"
)

// commandFact returns what became of one of the steps that run a kato command. Only if neither kato (bad) nor its
// records deny it, it is done.
func commandFact(c Cluster, p Plan, rs Results, steps []Step, step int, command string, bad bool) state.Fact {
	s := steps[step]
	r, ran := rs.Find(s.ResultKey(), s.Node)
	switch said := recordedOf(c, p, rs, steps, step, command); {
	case !ran || r.NotBegun:
		return state.Fact{Value: notBegun}
	case bad, said == evidenceFailure:
		return state.Fact{Value: commandFailed}
	case said == evidenceMissing:
		return state.Fact{Value: notInHistory}
	case said == evidenceSuccess:
		return state.Fact{Value: commandDone}
	}
	return state.Fact{Unread: "kato's log and history don't tell how it ended"}
}

// restartWants wants the roles of each node to have restarted.
func restartWants(c Cluster, p Plan, rs Results) (facts state.State, wants []state.Want) {
	facts = state.State{}
	for i, s := range p.Steps {
		r, _ := rs.Find(s.ResultKey(), s.Node)
		bad := hasFailed(r, cleanExit)
		node := turnedNode(c, s)
		there := slices.DeleteFunc(slices.Clone(p.Roles), func(on roleOn) bool { return on.Node != node })
		facts[restartOf(node)] = restartsOf(c, p, rs, there).fact(commandFact(c, p, rs, p.Steps, i, p.Operation, bad))
		wants = append(wants, state.Want{Subject: restartOf(node), Value: commandDone})
	}
	return facts, wants
}

// stillToRestart returns the roles that are known not to have restarted. What can't be known is no reason for a restart.
func stillToRestart(pairs []roleOn, now state.State) []roleOn {
	return slices.DeleteFunc(slices.Clone(pairs), func(on roleOn) bool {
		became := now[restartOf(on.Node)].Value
		return became == commandDone || became == ""
	})
}

// turnedNode returns the node whose roles a step starts, stops or restarts.
func turnedNode(c Cluster, s Step) string {
	if i := slices.Index(s.Argv, "--node"); i >= 0 {
		return s.Argv[i+1]
	}
	return c.CoreIP()
}

// restartHolds keeps a restart from the next node if the roles of this one don't come back.
// Old versions of kato end with 0 then.
func restartHolds(c Cluster, p Plan, after Step, rs Results) (why string, waits bool) {
	r, _ := rs.Find(after.ResultKey(), after.Node)
	if said := kato.Complaint(r.Output); said != "" {
		return said, false
	}
	status, err := c.status(rs, probeRoles)
	if err != nil { // what kato says is all that is known then
		return "", false
	}
	node := turnedNode(c, after)
	down, moving := notRunning(status, slices.DeleteFunc(slices.Clone(p.Roles), func(w roleOn) bool { return w.Node != node }))
	return list(append(down, moving...)), len(down) == 0 && len(moving) > 0
}

// stopState is the state of the roles after a stop, in words.
type stopState struct{ running, moving []string }

func stopStateOf(status kato.Status, pairs []roleOn) (st stopState) {
	for _, w := range pairs {
		now := status.Of(w.Node, w.Role)
		words := fmt.Sprintf("%s is %s", w, now)
		switch {
		case now.Down(), now == "FATAL", now == kato.Unknown, now.Silent():
		case now == "STOPPING" || now == "STOP":
			st.moving = append(st.moving, words)
		default:
			st.running = append(st.running, words)
		}
	}
	return st
}
