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

// Progress says what a roll did to each of its nodes, in their order. For a retry, the nodes that only the earlier run worked on come
// first. Progress needs no output in the results. It returns nil for a plan that is no roll.
func Progress(p model.Plan, rs model.Results) (progress []turn.Progress) {
	var earlier []turn.Progress
	if p.Roll != nil {
		earlier = p.Roll.Earlier
	}

	var order []string
	steps := map[string][]model.Step{}
	for _, stepsOfTurn := range turnsOf(p) {
		node := stepsOfTurn[0].Turn.Node
		if steps[node] == nil {
			order = append(order, node)
			steps[node] = slices.Clip(stepsOfTurn) // Clip keeps a later append from overwriting the plan's steps.
		} else {
			steps[node] = append(steps[node], stepsOfTurn...)
		}
	}

	results := resultsByTurn(p, rs)
	for _, before := range earlier {
		if steps[before.Node] == nil {
			progress = append(progress, before)
		}
	}

	for _, node := range order {
		ofNode := progressOf(earlier, node)
		ofNode.Drained = p.Roll != nil && slices.Contains(p.Roll.Drained, node)
		if ofNode.State == turn.Done { // The node has a turn again, because another roll drained it after the earlier run.
			ofNode.State = turn.Begun
		}
		progress = append(progress, progressAfter(ofNode, steps[node], results[node]))
	}

	return progress
}

// turnsOf splits the steps of a plan into turns, in their order. A turn is a run of consecutive steps that are for the same node.
// Steps that belong to no node's turn are dropped.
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

// resultsByTurn groups the results of a roll by the node that their steps were for. A step that ran on another host, such as a drain on
// the load balancer, counts for the node that it drained. If a step has several results, the last one counts.
func resultsByTurn(p model.Plan, rs model.Results) map[string]model.Results {
	type resultID struct{ key, node string }
	lastIndex := make(map[resultID]int, len(rs))
	for i := range rs {
		lastIndex[resultID{rs[i].Key, rs[i].Node}] = i
	}

	byTurn := map[string]model.Results{}
	for i := range p.Steps {
		step := &p.Steps[i]
		index, ran := lastIndex[resultID{step.ResultKey(), step.Node}]
		if ran && step.Turn.Node != "" {
			byTurn[step.Turn.Node] = append(byTurn[step.Turn.Node], rs[index])
		}
	}

	return byTurn
}

// progressAfter says how far a roll got on one node: whether the node was left out, begun or done, and whether it is drained or rebooted.
// progress is the state before this run, steps contains the roll's steps for the node, and rs their results.
func progressAfter(progress turn.Progress, steps []model.Step, rs model.Results) turn.Progress {
	allPassed, workPassed := true, true
	for _, step := range steps {
		result, ran := rs.Find(step.ResultKey(), step.Node)
		if result.LeftOut {
			progress.State = turn.LeftOut
			return progress
		}

		if step.Turn.Phase == turn.Pause {
			continue
		}

		begun := ran && !result.NotBegun
		if begun && step.Turn.Disturbs() {
			progress.State = turn.Begun
			if step.Turn.Phase == turn.Drain {
				progress.Drained = true
			}
		}

		// Only a step that reboots has a reboot state.
		if result.Reboot.State != "" {
			progress.Reboot = result.Reboot
			progress.RebootKey = step.Key
		}

		if !passed(step, result, ran) {
			allPassed = false
			if step.Turn.Phase == turn.Work {
				workPassed = false
			}
		}

		if step.Turn.Phase == turn.Undrain && undrainPassed(steps, rs) {
			progress.Drained = false
		}
	}

	// Worked tells a retry that the operation's own steps succeeded, so that it needn't repeat them.
	progress.Worked = workPassed && progress.State == turn.Begun
	if allPassed {
		progress.State = turn.Done
		progress.Drained = false
	}

	return progress
}

// undrainPassed reports whether all undrain steps among the steps of a turn passed. They may run after a failure too.
func undrainPassed(steps []model.Step, rs model.Results) bool {
	for _, step := range steps {
		if step.Turn.Phase != turn.Undrain {
			continue
		}
		if result, ran := rs.Find(step.ResultKey(), step.Node); !passed(step, result, ran) {
			return false
		}
	}
	return true
}

// passed reports whether a roll goes on after a step. ran is false if the step has no result.
func passed(s model.Step, r model.Result, ran bool) bool {
	if !ran || r.NotBegun {
		return false
	}
	if s.Tolerate { // A tolerated step may fail.
		return true
	}

	endedByItself := r.Trouble == ""
	return endedByItself && r.Exit == GoodExit(s)
}

// GoodExit returns the exit status with which a step succeeds.
func GoodExit(s model.Step) int {
	// Unless a step is Enforced, only the verdict checks its Expect.
	if s.Enforced && s.Expect != nil {
		return s.Expect.Exit
	}
	return 0
}

// Unmet says, as a clause, why a result doesn't meet the Expect of its step. It returns "" if it does.
func Unmet(s model.Step, r model.Result) string {
	why, _ := failure.Why(r, failure.ExpectationOf(s))
	return why.Reason
}

// StoppedAt returns the step at which a roll stopped: the first that failed, or else the first that didn't run. stopped is
// false if the roll went through.
func StoppedAt(p model.Plan, rs model.Results) (s model.Step, stopped bool) {
	allStops := stops(p, rs)
	if len(allStops) == 0 {
		return s, false
	}
	return allStops[0].step, true
}

// stop is the step at which a turn ended early.
type stop struct {
	step   model.Step
	result model.Result
	ran    bool
}

// stops returns, for each node that a roll didn't complete, the step at which it ended. Failures on a node come first. Then come the
// nodes that didn't begin because the check of the other nodes failed, and then the steps that didn't run.
// A node that the roll left out is no stop.
func stops(p model.Plan, rs model.Results) []stop {
	var failed, refused, notRun []stop
	results := resultsByTurn(p, rs)
	for _, steps := range turnsOf(p) {
		stopped, isIncomplete := firstStop(steps, results[steps[0].Turn.Node])
		if !isIncomplete || stopped.result.LeftOut {
			continue
		}

		switch {
		case !stopped.ran:
			notRun = append(notRun, stopped)
		case stopped.step.Turn.Phase == turn.Others:
			refused = append(refused, stopped)
		default:
			failed = append(failed, stopped)
		}
	}

	return slices.Concat(failed, refused, notRun)
}

// firstStop returns the first of the steps of one turn that didn't pass. found is false if all of them passed.
func firstStop(steps []model.Step, rs model.Results) (_ stop, found bool) {
	for _, step := range steps {
		result, ran := rs.Find(step.ResultKey(), step.Node)
		if !passed(step, result, ran) {
			return stop{step: step, result: result, ran: ran}, true
		}
	}
	return stop{}, false
}

// Failed returns the nodes whose turns failed. A stop in the check of the other nodes, in an undrain step or in the pause doesn't count.
func Failed(p model.Plan, rs model.Results) (nodes []string) {
	harmlessPhases := []turn.Phase{turn.Others, turn.Undrain, turn.Pause}
	for _, stopped := range stops(p, rs) {
		if stopped.ran && !slices.Contains(harmlessPhases, stopped.step.Turn.Phase) {
			nodes = append(nodes, stopped.step.Turn.Node)
		}
	}
	return nodes
}

// Compared returns the result of a host's comparison with its baseline. ran is false if the turn ended before the comparison.
func Compared(rs model.Results, host string) (r model.Result, ran bool) {
	return rs.Of(stepCompare, host)
}

// NodesIn returns the nodes whose turn is in a state.
func NodesIn(state turn.State, progress []turn.Progress) (nodes []string) {
	for _, at := range progress {
		if at.State == state {
			nodes = append(nodes, at.Node)
		}
	}
	return nodes
}

// Done returns the nodes whose turn is complete.
func Done(p model.Plan, rs model.Results) []string { return NodesIn(turn.Done, Progress(p, rs)) }

// Rebooted returns the nodes that proved a reboot with a new boot ID.
func Rebooted(p model.Plan, rs model.Results) (nodes []string) {
	for _, progress := range Progress(p, rs) {
		if progress.Reboot.State == turn.Rebooted {
			nodes = append(nodes, progress.Node)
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

// Conclude adds the outcome of the roll to an operation's verdict. If the roll went through, it only adds remarks, such as the hosts
// that were left out, and the nodes that need a reboot which alsbot must not order. Otherwise the verdict fails, and says why, in what
// state the failed node was left, and which nodes are done or untouched.
// If one of the operation's own steps failed, the verdict's own Account.Wrong and Next are kept, where it has them.
func Conclude(v model.Verdict, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	if allStops := stops(p, rs); len(allStops) > 0 {
		explainStop(&v, c, p, rs, allStops)
		failVerdict(&v, c, p, rs, allStops[0])
	}

	v = v.WithAccount()
	if v.Outcome == model.Succeeded {
		if back := backInService(p, rs); len(back) > 0 {
			v.Account.Touched = append(v.Account.Touched, nodeList(back)+" "+prose.IsOrAre(len(back))+" back in service")
		}
		if slices.Contains(p.Facts, c.CoveredFact()) {
			v.Account.Touched = append(v.Account.Touched, prose.Capitalized(c.AllCovered()))
		}
	}

	remarkOnServices(&v, c, p, rs)
	remarkOnHosts(&v, c, p, rs)

	if c.IsLarge() && p.Roll != nil {
		v.Sheet = sheet(p, rs) + "\n" + v.Report
		v.Abridged = new(string) // A message attaches the sheet as a file, and shows no report.
	}

	return v.WithSummary()
}

// explainStop writes into a verdict why a roll stopped. allStops contains the step at which each unfinished node stopped, failures first,
// and must not be empty. If one of the operation's own steps failed, and the verdict already explains that, the explanation is kept.
func explainStop(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results, allStops []stop) {
	first := allStops[0]
	step, result := first.step, first.result
	begun := first.ran && !result.NotBegun
	isOwnStep := step.Turn.Phase == turn.Work && !step.Reboots
	isExplained := begun && isOwnStep && len(v.Account.Wrong) > 0
	if !isExplained {
		v.Account.Wrong = []string{whyStopped(step, result, first.ran)}
		v.Account.Cause = ""
		v.Next = result.Fix.AsSentence()

		requested := ""
		if p.Roll != nil {
			requested = p.Roll.Unit
		}
		explainByServices(v, c, allStops, requested)
	}

	// A program held a systemd inhibitor lock, and blocked the reboot for too long.
	if step.Key == stepReboot.Key && result.Exit == inhibited {
		v.Next = model.Advise("Let that program finish, or stop it. Before systemd 257, you can also add its unit to roll.ignore.")
	}

	// If the work itself failed, also say which services the host lacked afterwards.
	compared, _ := rs.Of(stepCompare, step.Node)
	if step.Turn.Phase == turn.Work && len(compared.Services.Lost) > 0 {
		v.Account.Wrong = append(v.Account.Wrong, lostSentence(step.Node, compared.Services))
	}
	if others := otherFailures(allStops); len(others) > 0 {
		v.Account.Wrong = append(v.Account.Wrong, "The turn has failed on "+nodeList(others)+" too")
	}
}

// failVerdict marks the verdict of a stopped roll as failed, says in what state the nodes are, and completes the advice.
// first is the step that stopped the roll.
func failVerdict(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results, first stop) {
	v.Outcome = model.Failed
	// The failure is certain, so the verdict neither waits for an unseen node nor says that there was nothing to do.
	v.Unseen = false
	v.Idle = false

	restartsService := p.Roll != nil && p.Roll.Unit != ""
	mayReboot := !restartsService && p.Images == nil
	v.Account.Touched = whatWasTouched(Progress(p, rs), mayReboot)

	v.Next = v.Next.Specific()
	if v.Next.Empty() && first.step.Turn.Phase == turn.Healthy {
		v.Next = model.Advise("Repair %s.", model.NodeName(first.step.Turn.Node))
	}
	if first.result.Cause != cause.Suspect { // A retry would install the suspect update.
		v.Next = v.Next.And(GoOn(c.Run))
	}
}

// remarkOnHosts adds remarks about the hosts that a roll left out, that changed in the config, that another cluster keeps drained,
// or that need a reboot by hand.
func remarkOnHosts(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) {
	if hosts := LeftOut(p, rs); len(hosts) > 0 {
		v.AddRemark(leftOutText(withAbsences(*p.Roll, rs), hosts), catchUp(c, *p.Roll, hosts))
	}

	v.Account.Remarks = append(v.Account.Remarks, changeSentences(c.HostChanges)...)

	if p.Roll != nil {
		for _, node := range p.Roll.Elsewhere {
			if warning, elsewhere := DrainedElsewhere(c, node); elsewhere {
				v.AddRemark(warning.Text, warning.Fix)
			}
		}
	}

	for _, sentence := range NeedingReboot(c, p, rs) {
		v.AddRemark(sentence, model.Advice{})
	}
}

// GoOn returns the last sentence of the advice for a roll that stopped, which names the command to retry the run.
func GoOn(run string) model.Advice {
	return model.Advise("To go on from there, type %s.", model.Typed("retry "+run))
}

// otherFailures returns the further nodes on which a roll failed, besides the node of the first stop. A stop in the check of the other
// nodes, or in the pause, is no failure of a node.
func otherFailures(allStops []stop) (nodes []string) {
	for _, other := range allStops[1:] {
		phase := other.step.Turn.Phase
		isBetweenTurns := phase == turn.Others || phase == turn.Pause
		if other.ran && !isBetweenTurns {
			nodes = append(nodes, other.step.Turn.Node)
		}
	}
	return nodes
}

// sheet returns a table of what a roll did to each of its hosts.
func sheet(p model.Plan, rs model.Results) string {
	why := map[string]string{}
	for _, stopped := range stops(p, rs) {
		if stopped.ran {
			why[stopped.step.Turn.Node] = printed.Printable(whyStopped(stopped.step, stopped.result, stopped.ran), maxCell)
		}
	}

	states := map[turn.State]string{turn.Done: "done", turn.Begun: "stopped", turn.Untouched: "untouched", turn.LeftOut: "left out"}
	rows := [][]string{{"HOST", "TURN", "REBOOT", "DRAINED", "WHY"}}
	for _, host := range p.Roll.LeftOut {
		rows = append(rows, []string{host, states[turn.LeftOut]})
	}

	for _, progress := range Progress(p, rs) {
		drained := "no"
		if progress.Drained {
			drained = "yes"
		}
		reboot := cmp.Or(string(progress.Reboot.State), "none")
		rows = append(rows, []string{progress.Node, states[progress.State], reboot, drained, why[progress.Node]})
	}

	return prose.Table(rows)
}

// maxCell limits the length of the reason in a row of a sheet, and of a quoted entry of a journal.
const maxCell = 300

// backInService returns the nodes that an earlier roll left drained, and that their turns in this roll put back in service.
func backInService(p model.Plan, rs model.Results) []string {
	if p.Roll == nil {
		return nil
	}
	return without(only(Done(p, rs), p.Roll.Drained), p.Roll.Elsewhere)
}

// whyStopped says why a step stopped the roll. The sentence may begin with the name of a node, which must keep its spelling.
func whyStopped(s model.Step, r model.Result, ran bool) string {
	node := model.NodeName(s.Turn.Node)
	switch {
	case !ran:
		return "The roll stopped before it was complete"
	case s.Turn.Phase == turn.Pause:
		return "The roll stopped after " + node + ": " + r.Trouble
	// The check of the other nodes failed, before the work on this node began.
	case s.Turn.Phase == turn.Others && len(r.Services.Lost) == 0:
		return "The roll stopped before " + node + ": " + r.Trouble
	case r.Cause == cause.Unhealthy:
		return r.Trouble
	// Something that worked before, such as a service, no longer does.
	case len(r.Services.Lost) > 0:
		return lostSentence(node, r.Services)
	case s.Key == stepReboot.Key && r.Exit == inhibited:
		return "A program blocks the reboot of " + node + failure.LastWords(r.Output)
	case s.Reboots && r.Exit != 0:
		return node + " refused or failed to reboot" + failure.LastWords(r.Output)
	}

	why, _ := failure.Why(r, failure.ExpectationOf(s))
	return prose.Capitalized(why.Text)
}

// whatWasTouched says in what state the nodes are at which a roll stopped, which nodes are done, and which are untouched. Nodes in the
// same state share a sentence. Without mayReboot, no sentence speaks of a reboot.
func whatWasTouched(progress []turn.Progress, mayReboot bool) (sentences []string) {
	type nodeState struct {
		begun, drained bool
		reboot         turn.RebootState
	}
	var states []nodeState
	nodesIn := map[nodeState][]string{}
	var untouched []string

	for _, ofNode := range progress {
		state := nodeState{begun: ofNode.State == turn.Begun, drained: ofNode.Drained}
		wasOrdered := ofNode.Reboot.State == turn.Rebooted || ofNode.Reboot.State == turn.Ordered
		if state.begun && wasOrdered {
			state.reboot = ofNode.Reboot.State
		}

		switch {
		case state.begun || state.drained:
			if nodesIn[state] == nil {
				states = append(states, state)
			}
			nodesIn[state] = append(nodesIn[state], ofNode.Node)
		case ofNode.State == turn.Untouched:
			untouched = append(untouched, ofNode.Node)
		}
	}

	for _, state := range states {
		nodes := nodesIn[state]
		if state.begun && mayReboot {
			sentences = append(sentences, leftAs(nodes, state.reboot, state.drained))
		} else if state.drained {
			sentences = append(sentences, nodeList(nodes)+" "+prose.IsOrAre(len(nodes))+" still drained")
		}
	}

	if done := NodesIn(turn.Done, progress); len(done) > 0 {
		sentences = append(sentences, nodeList(done)+" "+prose.IsOrAre(len(done))+" done")
	}
	if len(untouched) > 0 {
		sentences = append(sentences, nodeList(untouched)+" "+prose.IsOrAre(len(untouched))+" untouched")
	}

	return sentences
}

// leftAs says in what state a roll left some nodes at which it stopped: whether they were rebooted, and whether they are drained.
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
