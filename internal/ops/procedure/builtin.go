package procedure

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/text/printed"
)

// This file has ready-made values for the fields Checks, Plan and Judge of an Operation whose work is a list of commands: a
// Procedure. alsbot uses them for the setup that kato leaves to the administrator: quotas, volumes, SSH between nodes and
// monitoring agents. The Procedure needs the Effect and the Params of the operation, and the operation must set Survey.

// Checks returns the Checks that run the procedure's checks.
func Checks(p Procedure) func(model.Request, model.Cluster) ([]model.Step, error) { return p.probes }

// Plan returns the Plan that has the procedure's steps and verifications, and a finding for each check that failed.
func Plan(p Procedure) func(model.Request, model.Cluster, model.Results) (model.Plan, error) {
	return p.plan
}

// Judge compares each result with what its step expects. Every verification must print at least one key=value line, or the
// outcome is unconfirmed.
func Judge(r model.Request, c model.Cluster, plan model.Plan, rs model.Results) model.Verdict {
	return judgeProcedure(r, c, plan, markUnreadable(plan.Verify, rs))
}

// markUnreadable sets Trouble in the results of verifications that have no key=value line, which all of alsbot's scripts print.
// Such a result leaves the effect unknown. It doesn't show that the effect is missing.
func markUnreadable(verify []model.Step, rs model.Results) model.Results {
	rs = slices.Clone(rs)
	for i, r := range rs {
		verifies := slices.ContainsFunc(verify, func(s model.Step) bool { return s.ResultKey() == r.Key && s.Node == r.Node })
		if verifies && r.Trouble == "" && len(model.KeyValues(r.Output)) == 0 {
			rs[i].Trouble = "its answer couldn't be read" + printed.LastLine(r.Output)
		}
	}
	return rs
}

// SudoTask checks that a step which needs root can have it.
func SudoTask(on string) model.Task {
	return model.Task{
		Name: "sudo asks for no password", Key: "sudo", On: on, Run: []string{"sudo", "-n", "true"}, Level: model.Stop,
		Expect: model.Expect{Else: "sudo on {HERE} asks for a password first", Fix: precheck.SudoAsksNothing.Fix.Text},
	}
}

// RemoveTask removes what a script has left if it was killed in the middle.
func RemoveTask(key, on string, files ...string) model.Task {
	return model.Task{Name: "see that no half of a file is left", Key: key, On: on, Always: true, Tolerate: true,
		Run: append([]string{"sudo", "-n", "rm", "-f"}, files...)}
}
