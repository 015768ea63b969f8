package procedure

import (
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
)

// choose returns the nodes that a request for a rolling procedure is about. Before the checks have run, rs is nil.
// Any other procedure has the zero Choice, which excludes no node.
func (p Procedure) choose(r model.Request, c model.Cluster, rs model.Results) (roll.Choice, error) {
	if !p.Roll {
		return roll.Choice{}, nil
	}

	// With no node named, this only refuses a cluster whose list of nodes is unknown.
	if err := c.RequireListedNode(""); err != nil {
		return roll.Choice{}, err
	}

	choice, err := roll.ChooseForWork(r, c)
	if rs == nil {
		return choice, err
	}
	return choice.Fit(c, rs), err
}

// concerned returns a test for the nodes on which a procedure's checks and verifications run. Those of a roll leave out the hosts
// that it must do without, and the hosts that would have had a turn if the request had chosen them.
func (p Procedure) concerned(c model.Cluster, values model.Placeholders, choice roll.Choice) func(node string) bool {
	if !p.Roll || !c.IsHosts() {
		return func(string) bool { return true }
	}

	notChosen := map[string]bool{}
	steps, _ := p.steps("step", p.Steps, c, values) // The plan reports an error.
	for _, s := range steps {
		notChosen[s.Node] = true
	}

	for _, node := range choice.Nodes {
		delete(notChosen, node)
	}

	return func(node string) bool { return !notChosen[node] && !choice.Excludes(node) }
}

// rolled returns a plan whose steps run node by node. Each node gets the steps whose `on` names it, in the procedure's order.
func rolled(out model.Plan, c model.Cluster, rs model.Results, choice roll.Choice) model.Plan {
	stepsOn := map[string][]model.Step{}
	for _, s := range out.Steps {
		stepsOn[s.Node] = append(stepsOn[s.Node], s)
	}

	choice.LeftOut = slices.DeleteFunc(slices.Clone(choice.LeftOut), func(node string) bool { return stepsOn[node] == nil })
	// No check can see a procedure's work as done, so Repeats makes a retry leave out what the earlier run has done.
	work := roll.Work{Choice: choice, Repeats: true}
	for _, node := range roll.Order(c) {
		if own := stepsOn[c.StepNode(node)]; len(own) > 0 && slices.Contains(choice.Nodes, node) {
			work.Turns = append(work.Turns, roll.Turn{Node: node, Steps: own})
		}
	}

	out.Steps = nil
	roll.Plan(&out, c, rs, work)
	if pace := roll.Pace(out); pace != "" {
		out.Brief.Extent = strings.TrimSpace(pace + " " + out.LastDurationNote())
	}

	if len(out.Steps) == 0 {
		out.Nothing = strings.TrimSpace("no node is left to work on. " + strings.Join(roll.NeedingReboot(c, out, nil), " "))
		out.Nothing = strings.TrimSuffix(out.Nothing, ".")
	}

	return out
}

// judgeConfigured judges a procedure of the config, which may be a roll or reboot nodes.
func judgeConfigured(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	byNode := rs.ByNode()
	ran := func(s model.Step) bool {
		_, found := byNode[s.Node].Find(s.Key, s.Node)
		return found
	}

	// The table leaves out a roll's own waits, and the steps of turns that didn't run. Conclude reports on those.
	commands := p
	commands.Steps = slices.DeleteFunc(slices.Clone(p.Steps), func(s model.Step) bool {
		return s.Turn.Node != "" && (s.Turn.Waits() || !ran(s))
	})
	leftOut := roll.LeftOut(p, rs)
	commands.Verify = slices.DeleteFunc(slices.Clone(p.Verify), func(s model.Step) bool { return slices.Contains(leftOut, s.Node) })
	v := archives.WithTransfers(judgeProcedure(r, c, commands, rs), c, p, rs)
	first := slices.IndexFunc(p.Steps, func(s model.Step) bool { return s.Turn.Node != "" })

	switch {
	case first < 0 && !slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.Reboots }):
		return v
	case first > 0 && !slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.Turn.Node != "" && ran(s) }) &&
		v.Outcome == model.Failed: // The backup couldn't be brought, so the roll never began.
		return v
	}

	return roll.Conclude(v, c, p, rs)
}
