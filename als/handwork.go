package als

import "slices"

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
		return judgeProcedure(r, c, plan, rs)
	}
	return op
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
