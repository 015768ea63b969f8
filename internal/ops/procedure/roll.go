package procedure

import (
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
)

// choose returns the nodes for a procedure that works node by node (Roll), as --node and --skip choose them. rs contains the results of the
// health checks, which may exclude further nodes, and is nil before they have run. Any other procedure has the zero Choice, which excludes
// no node.
func (p Procedure) choose(r model.Request, c model.Cluster, rs model.Results) (roll.Choice, error) {
	if !p.Roll {
		return roll.Choice{}, nil
	}

	// With no node named, this only refuses a cluster whose list of nodes is unknown.
	if err := c.RequireListedNode(""); err != nil {
		return roll.Choice{}, err
	}

	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return roll.Choice{}, err
	}

	if rs == nil {
		return choice, nil
	}
	return choice.Fit(c, rs), nil
}

// checkedNodeFilter returns a function that reports whether a procedure's checks and verifications run on a node. Usually they run on all
// their nodes. The exception is a procedure that works on plain hosts one by one (Roll). With `--node web1`, it doesn't check web2, whose
// steps won't run, but still checks a host that has only checks. It never checks a host that the choice excludes, as by --skip.
func (p Procedure) checkedNodeFilter(c model.Cluster, values model.Placeholders, choice roll.Choice) func(node string) bool {
	if !p.Roll || !c.IsHosts() {
		return func(string) bool { return true }
	}

	notChosen := map[string]bool{}
	steps, _ := p.steps("step", p.Steps, c, values) // Planning the steps reports any error.
	for _, s := range steps {
		notChosen[s.Node] = true
	}

	for _, node := range choice.Nodes {
		delete(notChosen, node)
	}

	return func(node string) bool { return !notChosen[node] && !choice.Excludes(node) }
}

// asRoll returns the plan with its steps arranged as a roll, in which one node finishes all its steps before the next node begins.
// Each chosen node gets a turn with the steps whose `on` names it, in the procedure's order. Without any turn, the plan has nothing to do.
func asRoll(plan model.Plan, c model.Cluster, rs model.Results, choice roll.Choice) model.Plan {
	stepsOn := map[string][]model.Step{}
	for _, s := range plan.Steps {
		stepsOn[s.Node] = append(stepsOn[s.Node], s)
	}

	// A node without steps needn't be reported as left out.
	hasNoSteps := func(node string) bool { return stepsOn[node] == nil }
	choice.LeftOut = slices.DeleteFunc(slices.Clone(choice.LeftOut), hasNoSteps)

	// No check can see that a procedure's work is done, so Repeats makes a retry leave out what the earlier run did.
	work := roll.Work{Choice: choice, Repeats: true}
	for _, node := range roll.Order(c) {
		steps := stepsOn[c.StepNode(node)]
		if len(steps) > 0 && slices.Contains(choice.Nodes, node) {
			work.Turns = append(work.Turns, roll.Turn{Node: node, Steps: steps})
		}
	}

	plan.Steps = nil
	roll.Plan(&plan, c, rs, work)
	if pace := roll.Pace(plan); pace != "" {
		plan.Brief.Extent = strings.TrimSpace(pace + " " + plan.LastDurationNote())
	}

	if len(plan.Steps) == 0 {
		plan.Nothing = strings.TrimSpace("no node is left to work on. " + strings.Join(roll.NeedingReboot(c, plan, nil), " "))
		plan.Nothing = strings.TrimSuffix(plan.Nothing, ".")
	}

	return plan
}

// judgeConfigured decides whether a procedure of the config worked. Besides its commands, it judges the transfer of a backup that the
// procedure takes, and its reboots. If it works node by node, in a roll, it also judges each node's turn.
func judgeConfigured(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	byNode := rs.ByNode()
	isInTurn := func(s model.Step) bool { return s.Turn.Node != "" }
	ranInTurn := func(s model.Step) bool {
		_, ran := byNode[s.Node].Find(s.Key, s.Node)
		return ran && isInTurn(s)
	}

	// The table leaves out alsbot's own waiting between commands, and the steps of turns that didn't run. roll.Conclude reports on those.
	commands := p
	commands.Steps = nil
	for _, s := range p.Steps {
		isCommandOfTurn := ranInTurn(s) && !s.Turn.Waits()
		if !isInTurn(s) || isCommandOfTurn {
			commands.Steps = append(commands.Steps, s)
		}
	}

	leftOut := roll.LeftOut(p, rs)
	commands.Verify = nil
	for _, s := range p.Verify {
		if !slices.Contains(leftOut, s.Node) {
			commands.Verify = append(commands.Verify, s)
		}
	}

	v := archives.WithTransfers(judgeProcedure(r, c, commands, rs), c, p, rs)

	firstInTurn := slices.IndexFunc(p.Steps, isInTurn)
	isRoll := firstInTurn >= 0
	reboots := slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.Reboots })
	if !isRoll && !reboots {
		return v
	}

	// The steps before the first turn transfer the backup. If they failed, the roll never began.
	hasStepsBeforeRoll := firstInTurn > 0
	failedBeforeRoll := hasStepsBeforeRoll && v.Outcome == model.Failed && !slices.ContainsFunc(p.Steps, ranInTurn)
	if failedBeforeRoll {
		return v
	}

	return roll.Conclude(v, c, p, rs)
}
