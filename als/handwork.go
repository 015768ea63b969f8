package als

import (
	"slices"

	"alsbot/als/kato"
)

// Handwork is what kato leaves to the administrator, once in a cluster's life: quotas, volumes, SSH between nodes and
// monitoring agents. Each is a procedure like those of the config, and alsbot brings it along.

// handwork completes an operation with what a procedure does.
func handwork(op Operation, p Procedure) Operation {
	p.Name, p.Effect, p.Params = op.Name, Change, op.Params
	op.Effect, op.Survey, op.Checks, op.Plan = always(Change), true, p.probes, p.plan
	op.Judge = func(r Request, c Cluster, plan Plan, rs Results) Verdict {
		plan.Verify = slices.Clone(plan.Verify)
		w, _ := p.wordsFor(r, c, nil)
		for i, s := range plan.Verify { // an earlier release stored no expectations
			for _, t := range p.Verify {
				if s.Expect == nil && s.ResultKey() == t.key("verify") {
					plan.Verify[i].Expect = t.Expect.filled(w)
				}
			}
		}
		return judgeProcedure(r, c, plan, withUnread(plan.Verify, rs))
	}
	return op
}

// withUnread marks the results of alsbot's own checks that have none of the lines which those scripts print. Such a result
// leaves the effect unknown. It doesn't show that the effect is missing.
func withUnread(checks []Step, rs Results) Results {
	rs = slices.Clone(rs)
	for i, r := range rs {
		ofCheck := slices.ContainsFunc(checks, func(s Step) bool { return s.ResultKey() == r.Key && s.Node == r.Node })
		if ofCheck && r.Trouble == "" && len(keyValues(r.Output)) == 0 {
			rs[i].Trouble = "its answer couldn't be read" + kato.LastLine(r.Output)
		}
	}
	return rs
}

// sudoTask checks that a step which needs root can have it.
func sudoTask(on string) Task {
	return Task{
		Name: "sudo asks for no password", Key: "sudo", On: on, Run: []string{"sudo", "-n", "true"}, Level: Stop,
		Expect: Expect{Else: "sudo on {HERE} asks for a password first", Fix: sudoAsksNothing.Fix.Text},
	}
}

// removeTask removes what a script has left if it was killed in the middle.
func removeTask(key, on string, files ...string) Task {
	return Task{Name: "see that no half of a file is left", Key: key, On: on, Always: true, Tolerate: true,
		Run: append([]string{"sudo", "-n", "rm", "-f"}, files...)}
}

// namedNode returns the node that a request is about. It must name one if there are
// several.
func namedNode(r Request, c Cluster) (string, error) {
	switch {
	case r.Has(flagNode):
		if err := c.reaches(r.Flag(flagNode)); err != nil {
			return "", err
		}
		return r.Flag(flagNode), nil
	case len(c.Nodes) > 1:
		return "", refuse(Advise("Which node? Add --node: %s.", list(c.ips())), "the cluster has %d nodes", len(c.Nodes))
	}
	return c.CoreIP(), nil
}
