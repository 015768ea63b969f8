package roll

import (
	"cmp"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Progress says what a roll has done to each of its nodes, in their order. It needs no output in the results. It returns nil for a
// plan that is no roll.
func Progress(p model.Plan, rs model.Results) (all []turn.Progress) {
	var earlier []turn.Progress
	if p.Roll != nil {
		earlier = p.Roll.Earlier
	}

	var order []string
	steps := map[string][]model.Step{}
	for _, ofTurn := range turnsOf(p) {
		node := ofTurn[0].Turn.Node
		if steps[node] == nil {
			order = append(order, node)
			steps[node] = slices.Clip(ofTurn)
		} else {
			steps[node] = append(steps[node], ofTurn...)
		}
	}

	results := resultsByTurn(p, rs)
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
		all = append(all, advanced(at, steps[node], results[node]))
	}

	return all
}

// turnsOf returns the steps of each turn, in the order of the plan.
func turnsOf(p model.Plan) (turns [][]model.Step) {
	for first := 0; first < len(p.Steps); {
		node := p.Steps[first].Turn.Node
		end := first + 1
		for end < len(p.Steps) && p.Steps[end].Turn.Node == node {
			end++
		}
		if node != "" {
			turns = append(turns, p.Steps[first:end])
		}
		first = end
	}

	return turns
}

// resultsByTurn returns the results of each node's turn, wherever its steps have run.
func resultsByTurn(p model.Plan, rs model.Results) map[string]model.Results {
	last := make(map[[2]string]int, len(rs))
	for i := range rs {
		last[[2]string{rs[i].Key, rs[i].Node}] = i
	}

	byTurn := map[string]model.Results{}
	for i := range p.Steps {
		s := &p.Steps[i]
		if at, ran := last[[2]string{s.ResultKey(), s.Node}]; ran && s.Turn.Node != "" {
			byTurn[s.Turn.Node] = append(byTurn[s.Turn.Node], rs[at])
		}
	}

	return byTurn
}

// advanced returns a node's progress after the steps of its turn.
func advanced(at turn.Progress, steps []model.Step, rs model.Results) turn.Progress {
	complete, worked := true, true
	for _, s := range steps {
		r, ran := rs.Find(s.ResultKey(), s.Node)
		if r.LeftOut {
			at.State = turn.LeftOut
			return at
		}

		if s.Turn.Phase == turn.Pause {
			continue
		}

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
func undrained(s model.Step, steps []model.Step, rs model.Results) bool {
	return s.Turn.Phase == turn.Undrain && !slices.ContainsFunc(steps, func(other model.Step) bool {
		r, ran := rs.Find(other.ResultKey(), other.Node)
		return other.Turn.Phase == turn.Undrain && !passed(other, r, ran)
	})
}

// passed reports whether a roll goes on after a step.
func passed(s model.Step, r model.Result, ran bool) bool {
	if !ran || r.NotBegun {
		return false
	}
	// A tolerated step may fail. Any other must have ended by itself, with the expected status.
	return s.Tolerate || r.Trouble == "" && r.Exit == GoodExit(s)
}

// GoodExit returns the exit status with which a step succeeds.
func GoodExit(s model.Step) int {
	// Unless a step is Enforced, only the verdict looks at its Expect.
	if s.Enforced && s.Expect != nil {
		return s.Expect.Exit
	}
	return 0
}

// Unmet says, as a clause, why a result doesn't meet the Expect of its step. It returns "" if it does.
func Unmet(s model.Step, r model.Result) string {
	f, _ := failure.Why(r, failure.ExpectationOf(s))
	return f.Reason
}

// StoppedAt returns the step at which a roll has stopped: the first that has failed, or else the first that didn't run. stopped is
// false if the roll went through.
func StoppedAt(p model.Plan, rs model.Results) (s model.Step, stopped bool) {
	all := stops(p, rs)
	if len(all) == 0 {
		return s, false
	}
	return all[0].step, true
}

// stop is the step at which a turn has ended early.
type stop struct {
	step   model.Step
	result model.Result
	ran    bool
}

// stops returns where each incomplete turn has ended. Failures within a turn come first, then the check that has kept a turn from
// beginning, and then the steps that didn't run. A turn that was left out is no stop.
func stops(p model.Plan, rs model.Results) []stop {
	var failed, refused, notRun []stop
	results := resultsByTurn(p, rs)
	for _, steps := range turnsOf(p) {
		for _, s := range steps {
			r, ran := results[s.Turn.Node].Find(s.ResultKey(), s.Node)
			switch {
			case passed(s, r, ran):
				continue
			case r.LeftOut:
			case !ran:
				notRun = append(notRun, stop{s, r, ran})
			case s.Turn.Phase == turn.Others:
				refused = append(refused, stop{s, r, ran})
			default:
				failed = append(failed, stop{s, r, ran})
			}

			break
		}
	}

	return slices.Concat(failed, refused, notRun)
}

// Failed returns the nodes whose turns have failed.
func Failed(p model.Plan, rs model.Results) (nodes []string) {
	for _, at := range stops(p, rs) {
		if at.ran && !slices.Contains([]turn.Phase{turn.Others, turn.Undrain, turn.Pause}, at.step.Turn.Phase) {
			nodes = append(nodes, at.step.Turn.Node)
		}
	}
	return nodes
}

// Compared returns the result of a host's comparison with its baseline. ran is false if the turn has ended before that.
func Compared(rs model.Results, host string) (r model.Result, ran bool) {
	return rs.Of(stepCompare, host)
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
func Done(p model.Plan, rs model.Results) []string { return NodesIn(turn.Done, Progress(p, rs)) }

// Rebooted returns the nodes that have proved a reboot with a new boot ID.
func Rebooted(p model.Plan, rs model.Results) (nodes []string) {
	for _, at := range Progress(p, rs) {
		if at.Reboot.State == turn.Rebooted {
			nodes = append(nodes, at.Node)
		}
	}
	return nodes
}

// RebootedNow is like Rebooted, without the reboots of the run that a retry continues.
func RebootedNow(p model.Plan, rs model.Results) []string {
	// The earlier run's progress is kept in Roll.
	p.Roll = nil
	return Rebooted(p, rs)
}

// Conclude adds the roll to an operation's verdict. If the roll went through, it only reports the spared nodes that need a reboot.
// Otherwise the verdict fails, and says why, in what state the failed node was left, and which nodes are done or untouched.
// If one of the operation's own steps has failed, the verdict's own Account.Wrong and Next are kept, where it has them.
func Conclude(v model.Verdict, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	if all := stops(p, rs); len(all) > 0 {
		s := all[0].step
		r := all[0].result
		ran := all[0].ran
		explained := ran && !r.NotBegun && s.Turn.Phase == turn.Work && !s.Reboots && len(v.Account.Wrong) > 0
		if !explained {
			v.Account.Wrong = []string{whyStopped(s, r, ran)}
			v.Account.Cause = ""
			v.Next = r.Fix.AsSentence()
			explainByServices(&v, c, all, cmp.Or(p.Roll, &turn.Roll{}).Unit)
		}

		if s.Key == stepReboot.Key && r.Exit == inhibited {
			v.Next = model.Advise("Let that program finish, or stop it. Before systemd 257, you can also add its unit to roll.ignore.")
		}
		if compared, _ := rs.Of(stepCompare, s.Node); s.Turn.Phase == turn.Work && len(compared.Services.Lost) > 0 {
			v.Account.Wrong = append(v.Account.Wrong, lostSentence(s.Node, compared.Services))
		}
		if others := otherFailures(all); len(others) > 0 {
			v.Account.Wrong = append(v.Account.Wrong, "The turn has failed on "+nodeList(others)+" too")
		}

		v.Outcome = model.Failed
		// The failure is certain, so the verdict neither waits for an unseen node nor says that there was nothing to do.
		v.Unseen = false
		v.Idle = false
		v.Account.Touched = whatWasTouched(Progress(p, rs), p.Roll == nil || p.Roll.Unit == "")
		v.Next = v.Next.Specific()
		if v.Next.Empty() && s.Turn.Phase == turn.Healthy {
			v.Next = model.Advise("Repair %s.", model.NodeName(s.Turn.Node))
		}
		if r.Cause != cause.Suspect { // A retry would install the suspect update.
			v.Next = v.Next.And(GoOn(c.Run))
		}
	}

	v = v.WithAccount()
	if back := backInService(p, rs); v.Outcome == model.Succeeded && len(back) > 0 {
		v.Account.Touched = append(v.Account.Touched, nodeList(back)+" "+prose.IsOrAre(len(back))+" back in service")
	}
	if v.Outcome == model.Succeeded && slices.Contains(p.Facts, c.CoveredFact()) {
		v.Account.Touched = append(v.Account.Touched, prose.Capitalized(c.AllCovered()))
	}

	remarkOnServices(&v, c, p, rs)
	if hosts := LeftOut(p, rs); len(hosts) > 0 {
		v.AddRemark(leftOutText(withAbsences(*p.Roll, rs), hosts), catchUp(c, *p.Roll, hosts))
	}

	v.Account.Remarks = append(v.Account.Remarks, changeSentences(c.HostChanges)...)
	for _, node := range cmp.Or(p.Roll, &turn.Roll{}).Elsewhere {
		if f, elsewhere := DrainedElsewhere(c, node); elsewhere {
			v.AddRemark(f.Text, f.Fix)
		}
	}

	for _, sentence := range NeedingReboot(c, p, rs) {
		v.AddRemark(sentence, model.Advice{})
	}

	if c.IsLarge() && p.Roll != nil {
		v.Sheet = sheet(p, rs) + "\n" + v.Report
		v.Abridged = new(string) // A message has the file in the place of the report.
	}

	return v.WithSummary()
}

// GoOn ends the advice of a roll that has stopped.
func GoOn(run string) model.Advice {
	return model.Advise("To go on from there, type %s.", model.Typed("retry "+run))
}

// otherFailures returns the nodes whose turns have failed besides that of the first stop.
func otherFailures(all []stop) (nodes []string) {
	for _, other := range all[1:] {
		if phase := other.step.Turn.Phase; other.ran && phase != turn.Others && phase != turn.Pause {
			nodes = append(nodes, other.step.Turn.Node)
		}
	}
	return nodes
}

// sheet returns a table of what a roll has done to each of its hosts.
func sheet(p model.Plan, rs model.Results) string {
	why := map[string]string{}
	for _, at := range stops(p, rs) {
		if at.ran {
			why[at.step.Turn.Node] = printed.Printable(whyStopped(at.step, at.result, at.ran), maxCell)
		}
	}

	states := map[turn.State]string{turn.Done: "done", turn.Begun: "stopped", turn.Untouched: "untouched", turn.LeftOut: "left out"}
	rows := [][]string{{"HOST", "TURN", "REBOOT", "DRAINED", "WHY"}}
	for _, host := range p.Roll.LeftOut {
		rows = append(rows, []string{host, states[turn.LeftOut]})
	}

	for _, at := range Progress(p, rs) {
		drained := "no"
		if at.Drained {
			drained = "yes"
		}
		rows = append(rows, []string{at.Node, states[at.State], cmp.Or(string(at.Reboot.State), "none"), drained, why[at.Node]})
	}

	return prose.Table(rows)
}

// maxCell limits the reason in a row of a sheet.
const maxCell = 300

// backInService returns the nodes that an earlier roll has left drained, and whose turn is complete now.
func backInService(p model.Plan, rs model.Results) []string {
	if p.Roll == nil {
		return nil
	}
	return without(only(Done(p, rs), p.Roll.Drained), p.Roll.Elsewhere)
}

// whyStopped says why a step has stopped the roll. It begins with a node's name where it can, which must keep its spelling.
func whyStopped(s model.Step, r model.Result, ran bool) string {
	node := model.NodeName(s.Turn.Node)
	switch {
	case !ran:
		return "The roll stopped before it was complete"
	case s.Turn.Phase == turn.Pause:
		return "The roll stopped after " + node + ": " + r.Trouble
	case s.Turn.Phase == turn.Others && len(r.Services.Lost) == 0:
		return "The roll stopped before " + node + ": " + r.Trouble
	case r.Cause == cause.Unhealthy:
		return r.Trouble
	case len(r.Services.Lost) > 0:
		return lostSentence(node, r.Services)
	case s.Key == stepReboot.Key && r.Exit == inhibited:
		return "A program blocks the reboot of " + node + failure.LastWords(r.Output)
	case s.Reboots && r.Exit != 0:
		return node + " refused or failed to reboot" + failure.LastWords(r.Output)
	}

	f, _ := failure.Why(r, failure.ExpectationOf(s))
	return prose.Capitalized(f.Text)
}

// whatWasTouched says in what state the nodes are at which a roll has stopped, which are done, and which are untouched. Nodes in the
// same state share a sentence. Without mayReboot, no sentence speaks of a reboot.
func whatWasTouched(all []turn.Progress, mayReboot bool) (sentences []string) {
	type state struct {
		begun, drained bool
		reboot         turn.RebootState
	}
	var states []state
	nodesIn := map[state][]string{}
	var untouched []string

	for _, at := range all {
		now := state{begun: at.State == turn.Begun, drained: at.Drained}
		if now.begun && (at.Reboot.State == turn.Rebooted || at.Reboot.State == turn.Ordered) {
			now.reboot = at.Reboot.State
		}

		switch {
		case now.begun || now.drained:
			if nodesIn[now] == nil {
				states = append(states, now)
			}
			nodesIn[now] = append(nodesIn[now], at.Node)
		case at.State == turn.Untouched:
			untouched = append(untouched, at.Node)
		}
	}

	for _, now := range states {
		if nodes := nodesIn[now]; now.begun && mayReboot {
			sentences = append(sentences, leftAs(nodes, now.reboot, now.drained))
		} else if now.drained {
			sentences = append(sentences, nodeList(nodes)+" "+prose.IsOrAre(len(nodes))+" still drained")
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

// leftAs says in what state a roll has left some nodes at which it stopped.
func leftAs(nodes []string, reboot turn.RebootState, drained bool) string {
	was, has := "was", "has"
	if len(nodes) > 1 {
		was, has = "were", "have"
	}

	var predicates []string
	switch reboot {
	case turn.Rebooted:
		predicates = []string{was + " rebooted"}
	case turn.Ordered:
		predicates = []string{was + " told to reboot", has + "n't been seen back"}
	default:
		predicates = []string{was + "n't rebooted"}
	}

	if drained {
		predicates = append(predicates, prose.IsOrAre(len(nodes))+" still drained")
	}
	return nodeList(nodes) + " " + prose.Series(predicates)
}
