package procedure

import (
	"slices"
	"strings"

	"alsbot/internal/kernel"
	"alsbot/internal/roll"
)

// rolled returns a plan whose steps run node by node. Each node gets the steps whose `on` names it, in the procedure's order.
func rolled(out kernel.Plan, c kernel.Cluster, rs kernel.Results) (kernel.Plan, error) {
	// With no node named, this only refuses a cluster whose list of nodes is unknown.
	if err := c.RequireListedNode(""); err != nil {
		return out, err
	}
	// No check can see a procedure's work as done, so Repeats makes a retry leave out what the earlier run has done.
	work := roll.Work{Repeats: true}
	for _, node := range roll.Order(c) {
		own := slices.DeleteFunc(slices.Clone(out.Steps), func(s kernel.Step) bool { return s.Node != c.StepNode(node) })
		if len(own) > 0 {
			work.Turns = append(work.Turns, roll.Turn{Node: node, Steps: own})
		}
	}
	out.Steps = nil
	roll.Plan(&out, c, rs, work)
	if len(out.Steps) == 0 {
		out.Nothing = strings.TrimSpace("no node is left to work on. " + strings.Join(roll.NeedingReboot(c, out, nil), " "))
		out.Nothing = strings.TrimSuffix(out.Nothing, ".")
	}
	return out, nil
}

// judgeConfigured judges a procedure of the config, which may be a roll or reboot nodes.
func judgeConfigured(r kernel.Request, c kernel.Cluster, p kernel.Plan, rs kernel.Results) kernel.Verdict {
	ran := func(s kernel.Step) bool {
		_, found := rs.Find(s.Key, s.Node)
		return found
	}
	// The table leaves out a roll's own waits, and the steps of turns that didn't run. Conclude reports on those.
	commands := p
	commands.Steps = slices.DeleteFunc(slices.Clone(p.Steps), func(s kernel.Step) bool {
		return s.Turn.Node != "" && (s.Turn.Waits() || !ran(s))
	})
	v := withDelivery(judgeProcedure(r, c, commands, rs), c, p, rs)
	first := slices.IndexFunc(p.Steps, func(s kernel.Step) bool { return s.Turn.Node != "" })
	switch {
	case first < 0 && !slices.ContainsFunc(p.Steps, func(s kernel.Step) bool { return s.Reboots }):
		return v
	case first > 0 && !ran(p.Steps[first]) && v.Outcome == kernel.Failed: // The backup couldn't be brought, so the roll never began.
		return v
	}
	return roll.Conclude(v, c, p, rs)
}
