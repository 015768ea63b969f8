package roll

import (
	"slices"
	"strings"

	"alsbot/internal/failure"
	"alsbot/internal/kernel"
	"alsbot/internal/prose"
	"alsbot/internal/turn"
)

// Progress says what a roll has done to each of its nodes, in their order. It needs no output in the results. It returns nil for a
// plan that is no roll.
func Progress(p kernel.Plan, rs kernel.Results) (all []turn.Progress) {
	var earlier []turn.Progress
	if p.Roll != nil {
		earlier = p.Roll.Earlier
	}
	var order []string
	steps := map[string][]kernel.Step{}
	for _, s := range p.Steps {
		if node := s.Turn.Node; node != "" && s.Turn.Phase != turn.Pause {
			if steps[node] == nil {
				order = append(order, node)
			}
			steps[node] = append(steps[node], s)
		}
	}
	for _, was := range earlier {
		if steps[was.Node] == nil {
			all = append(all, was)
		}
	}
	for _, node := range order {
		at := progressOf(earlier, node)
		at.Drained = p.Roll != nil && slices.Contains(p.Roll.Drained, node)
		if at.State == turn.Done { // Another roll has drained the node since.
			at.State = turn.Begun
		}
		all = append(all, advanced(at, steps[node], rs))
	}
	return all
}

// advanced returns a node's progress after the steps of its turn.
func advanced(at turn.Progress, steps []kernel.Step, rs kernel.Results) turn.Progress {
	complete, worked := true, true
	for _, s := range steps {
		r, ran := rs.Find(s.ResultKey(), s.Node)
		if ran && !r.NotBegun && s.Turn.Disturbs() {
			at.State = turn.Begun
			if s.Turn.Phase == turn.Drain {
				at.Drained = true
			}
		}
		if r.Reboot.State != "" {
			at.Reboot = r.Reboot
			at.RebootKey = s.Key
		}
		if !passed(s, r, ran) {
			complete = false
			if s.Turn.Phase == turn.Work {
				worked = false
			}
		}
		if undrained(s, steps, rs) {
			at.Drained = false
		}
	}
	at.Worked = worked && at.State == turn.Begun
	if complete {
		at.State = turn.Done
		at.Drained = false
	}
	return at
}

// undrained reports whether s is an undrain step of a turn in which all of those have passed. They may run after a failure too.
func undrained(s kernel.Step, steps []kernel.Step, rs kernel.Results) bool {
	return s.Turn.Phase == turn.Undrain && !slices.ContainsFunc(steps, func(other kernel.Step) bool {
		r, ran := rs.Find(other.ResultKey(), other.Node)
		return other.Turn.Phase == turn.Undrain && !passed(other, r, ran)
	})
}

// passed reports whether a roll goes on after a step.
func passed(s kernel.Step, r kernel.Result, ran bool) bool {
	if !ran || r.NotBegun {
		return false
	}
	// A tolerated step may fail. Any other must have ended by itself, with the expected status.
	return s.Tolerate || r.Trouble == "" && r.Exit == GoodExit(s)
}

// GoodExit returns the exit status with which a step succeeds.
func GoodExit(s kernel.Step) int {
	// Unless a step is Enforced, only the verdict looks at its Expect.
	if s.Enforced && s.Expect != nil {
		return s.Expect.Exit
	}
	return 0
}

// Unmet says, as a clause, why a result doesn't meet the Expect of its step. It returns "" if it does.
func Unmet(s kernel.Step, r kernel.Result) string {
	f, _ := failure.Why(r, failure.ExpectationOf(s))
	return f.Reason
}

// StoppedAt returns the first step of a roll that has failed or didn't run. stopped is false if the roll went through.
func StoppedAt(p kernel.Plan, rs kernel.Results) (s kernel.Step, stopped bool) {
	for _, s := range p.Steps {
		if r, ran := rs.Find(s.ResultKey(), s.Node); s.Turn.Node != "" && !passed(s, r, ran) {
			return s, true
		}
	}
	return s, false
}

// NodesIn returns the nodes whose turn is in a state.
func NodesIn(state turn.State, all []turn.Progress) (nodes []string) {
	for _, at := range all {
		if at.State == state {
			nodes = append(nodes, at.Node)
		}
	}
	return nodes
}

// Done returns the nodes whose turn is complete.
func Done(p kernel.Plan, rs kernel.Results) []string { return NodesIn(turn.Done, Progress(p, rs)) }

// Rebooted returns the nodes that have proved a reboot with a new boot ID.
func Rebooted(p kernel.Plan, rs kernel.Results) (nodes []string) {
	for _, at := range Progress(p, rs) {
		if at.Reboot.State == turn.Rebooted {
			nodes = append(nodes, at.Node)
		}
	}
	return nodes
}

// RebootedNow is like Rebooted, without the reboots of the run that a retry continues.
func RebootedNow(p kernel.Plan, rs kernel.Results) []string {
	// The earlier run's progress is kept in Roll.
	p.Roll = nil
	return Rebooted(p, rs)
}

// Conclude adds the roll to an operation's verdict. If the roll went through, it only reports the spared nodes that need a reboot.
// Otherwise the verdict fails, and says why, in what state the failed node was left, and which nodes are done or untouched.
// If one of the operation's own steps has failed, the verdict's own Account.Wrong and Next are kept, where it has them.
func Conclude(v kernel.Verdict, c kernel.Cluster, p kernel.Plan, rs kernel.Results) kernel.Verdict {
	if s, stopped := StoppedAt(p, rs); stopped {
		r, ran := rs.Find(s.ResultKey(), s.Node)
		explained := ran && !r.NotBegun && s.Turn.Phase == turn.Work && !s.Reboots && len(v.Account.Wrong) > 0
		if !explained {
			v.Account.Wrong = []string{whyStopped(s, r, ran)}
			v.Account.Cause = ""
			v.Next = r.Fix.AsSentence()
		}
		v.Outcome = kernel.Failed
		// The failure is certain, so the verdict neither waits for an unseen node nor says that there was nothing to do.
		v.Unseen = false
		v.Idle = false
		v.Account.Touched = whatWasTouched(Progress(p, rs))
		v.Next = v.Next.Specific()
		if v.Next.Empty() && s.Turn.Phase == turn.Healthy {
			v.Next = kernel.Advise("Repair %s.", kernel.NodeName(s.Turn.Node))
		}
		v.Next = v.Next.And(kernel.Advise("To go on from there, type %s.", kernel.Typed("retry "+c.Run)))
	}
	v = v.WithAccount()
	if back := backInService(p, rs); v.Outcome == kernel.Succeeded && len(back) > 0 {
		v.Account.Touched = append(v.Account.Touched, nodeList(back)+" "+prose.IsOrAre(len(back))+" back in service")
	}
	if v.Outcome == kernel.Succeeded && slices.Contains(p.Facts, c.CoveredFact()) {
		v.Account.Touched = append(v.Account.Touched, prose.Capitalized(c.AllCovered()))
	}
	for _, sentence := range NeedingReboot(c, p, rs) {
		v.AddRemark(sentence, kernel.Advice{})
	}
	return v.WithSummary()
}

// backInService returns the nodes that an earlier roll has left drained, and whose turn is complete now.
func backInService(p kernel.Plan, rs kernel.Results) []string {
	return slices.DeleteFunc(Done(p, rs), func(node string) bool { return p.Roll == nil || !slices.Contains(p.Roll.Drained, node) })
}

// whyStopped says why a step has stopped the roll. It begins with a node's name where it can, which must keep its spelling.
func whyStopped(s kernel.Step, r kernel.Result, ran bool) string {
	node := kernel.NodeName(s.Turn.Node)
	switch {
	case !ran:
		return "The roll stopped before it was complete"
	case s.Turn.Phase == turn.Pause:
		return "The roll stopped after " + node + ": " + r.Trouble
	case s.Turn.Phase == turn.Others:
		return "The roll stopped before " + node + ": " + r.Trouble
	case s.Turn.Phase == turn.Healthy && strings.HasPrefix(r.Trouble, node+" "):
		return r.Trouble
	case s.Reboots && r.Exit != 0:
		return node + " refused or failed to reboot" + failure.LastWords(r.Output)
	}
	f, _ := failure.Why(r, failure.ExpectationOf(s))
	return prose.Capitalized(f.Text)
}

// whatWasTouched has a sentence for the node at which a roll has stopped, one for those that are done, and one for the rest.
func whatWasTouched(all []turn.Progress) (sentences []string) {
	var untouched []string
	for _, at := range all {
		switch {
		case at.State == turn.Begun:
			sentences = append(sentences, leftAs(at))
		case at.Drained:
			sentences = append(sentences, kernel.NodeName(at.Node)+" is still drained")
		case at.State == turn.Untouched:
			untouched = append(untouched, at.Node)
		}
	}
	if done := NodesIn(turn.Done, all); len(done) > 0 {
		sentences = append(sentences, nodeList(done)+" "+prose.IsOrAre(len(done))+" done")
	}
	if len(untouched) > 0 {
		sentences = append(sentences, nodeList(untouched)+" "+prose.IsOrAre(len(untouched))+" untouched")
	}
	return sentences
}

// leftAs says in what state a roll has left the node at which it stopped.
func leftAs(at turn.Progress) string {
	text := kernel.NodeName(at.Node)
	switch at.Reboot.State {
	case turn.Rebooted:
		text += " was rebooted"
	case turn.Ordered:
		text += " was told to reboot, hasn't been seen back"
	default:
		text += " wasn't rebooted"
	}
	if at.Drained {
		return text + " and is still drained"
	}
	return strings.Replace(text, ", ", " and ", 1)
}
