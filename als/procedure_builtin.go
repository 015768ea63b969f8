package als

import (
	"slices"

	"alsbot/als/kato"
)

// This file has ready-made values for the fields Checks, Plan and Judge of an Operation whose work is a list of commands: a
// Procedure. alsbot uses them for the setup that kato leaves to the administrator: quotas, volumes, SSH between nodes and
// monitoring agents. The Procedure needs the Effect and the Params of the operation, and the operation must set Survey.

// procedureChecks returns the Checks that run the procedure's checks.
func procedureChecks(p Procedure) func(Request, Cluster) ([]Step, error) { return p.probes }

// procedurePlan returns the Plan that has the procedure's steps and verifications, and a finding for each check that failed.
func procedurePlan(p Procedure) func(Request, Cluster, Results) (Plan, error) { return p.plan }

// procedureJudge returns the Judge that compares each result with what its task expects. Every verification must print at
// least one key=value line, or the outcome is unconfirmed.
func procedureJudge(p Procedure) func(Request, Cluster, Plan, Results) Verdict {
	return func(r Request, c Cluster, plan Plan, rs Results) Verdict {
		plan.Verify = slices.Clone(plan.Verify)
		w, _ := p.wordsFor(r, c, nil)
		// A plan that an earlier release has stored has no expectations. Take them from the procedure.
		for i, s := range plan.Verify {
			for _, t := range p.Verify {
				if s.Expect == nil && s.ResultKey() == t.key("verify") {
					plan.Verify[i].Expect = t.Expect.filled(w)
				}
			}
		}
		return judgeProcedure(r, c, plan, markUnreadable(plan.Verify, rs))
	}
}

// markUnreadable sets Trouble in the results of verifications that have no key=value line, which all of alsbot's scripts print.
// Such a result leaves the effect unknown. It doesn't show that the effect is missing.
func markUnreadable(verify []Step, rs Results) Results {
	rs = slices.Clone(rs)
	for i, r := range rs {
		verifies := slices.ContainsFunc(verify, func(s Step) bool { return s.ResultKey() == r.Key && s.Node == r.Node })
		if verifies && r.Trouble == "" && len(keyValues(r.Output)) == 0 {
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
