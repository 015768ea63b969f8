package procedure

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/text/printed"
)

// This file contains ready-made values for the fields Checks, Plan and Judge of an Operation whose work is a list of commands: a
// Procedure. alsbot uses them for the setup that kato leaves to the administrator: quotas, volumes, SSH between nodes and
// monitoring agents. The Procedure needs the Effect and the Params of the operation, and the operation must set Survey.

// Checks returns a function for Operation.Checks that runs the procedure's checks.
func Checks(p Procedure) func(model.Request, model.Cluster) ([]model.Step, error) { return p.probes }

// Plan returns a function for Operation.Plan. Its plan contains the procedure's steps and verifications, and a finding for each check
// that failed.
func Plan(p Procedure) func(model.Request, model.Cluster, model.Results) (model.Plan, error) {
	return p.plan
}

// Judge compares each result with what its step expects. Every verification must print at least one key=value line, or the
// outcome is unconfirmed.
func Judge(r model.Request, c model.Cluster, plan model.Plan, rs model.Results) model.Verdict {
	return judgeProcedure(r, c, plan, markUnreadable(plan.Verify, rs))
}

// markUnreadable returns a copy of the results in which a verification counts as not answered if it printed no key=value line. All of
// alsbot's scripts print one. Such a result gets Trouble, like a timeout: it shows neither that the change worked, nor that it failed.
func markUnreadable(verify []model.Step, rs model.Results) model.Results {
	rs = slices.Clone(rs)
	for i, res := range rs {
		isVerification := slices.ContainsFunc(verify, func(s model.Step) bool { return s.ResultKey() == res.Key && s.Node == res.Node })
		if !isVerification || res.Trouble != "" {
			continue
		}
		if len(model.KeyValues(res.Output)) == 0 {
			rs[i].Trouble = "its answer couldn't be read" + printed.LastLine(res.Output)
		}
	}
	return rs
}

// SudoTask returns a check that stops the plan if sudo asks for a password. on chooses the nodes, as Task.On does.
func SudoTask(on string) model.Task {
	return model.Task{
		Name: "sudo asks for no password", Key: "sudo", On: on, Run: []string{"sudo", "-n", "true"}, Level: model.Stop,
		Expect: model.Expect{Else: "sudo on {HERE} asks for a password first", Fix: precheck.SudoAsksNothing.Fix.Text},
	}
}

// RemoveTask returns a task that removes the files that a script leaves if it is killed in the middle. The task runs even after a
// failure, and its own failure is tolerated. on chooses the nodes, as Task.On does.
func RemoveTask(key, on string, files ...string) model.Task {
	return model.Task{Name: "see that no half of a file is left", Key: key, On: on, Always: true, Tolerate: true,
		Run: append([]string{"sudo", "-n", "rm", "-f"}, files...)}
}
