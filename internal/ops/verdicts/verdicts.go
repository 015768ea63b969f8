// Package verdicts turns the results of a run into its whole verdict.
package verdicts

import (
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/procedure"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// Conclude calls Judge, and adds to its verdict what is the same for all operations, such as the outcome of hooks. It also
// counts the patches and roles that the verification has read completely, and notes the maintenance mode, so that monitoring
// needs no read of its own.
func Conclude(op model.Operation, r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	ownPlan := procedure.PlanWithoutHooks(p)
	ownResults := procedure.ResultsWithoutHooks(rs)
	v := op.Judge(r, c, ownPlan, ownResults).WithAccount()

	// Only a procedure of the config has a Definition. Its plan doesn't say which roles it restarts.
	if op.Definition == "" {
		judge.NoteRestarts(&v, c, ownPlan, ownResults)
	}
	if op.NotRestarted != nil {
		v.Unturned, v.Untouched = op.NotRestarted(r, c, ownPlan, ownResults, v.Outcome)
	}

	i := slices.IndexFunc(p.Findings, func(f model.Finding) bool { return f.Key == oldcode.FindingKey })
	if i >= 0 && v.Outcome == model.Succeeded {
		v.AddRemark(p.Findings[i].Text, p.Findings[i].Fix) // This run hasn't restarted those roles either.
	}

	procedure.NoteHooks(&v, p, rs)
	noteProducedFiles(&v, c, p, rs)
	for _, f := range p.Findings {
		if slices.Contains(v.Account.Remarks, f.Text) {
			v.Said = append(v.Said, f.Text)
		}
	}

	v = v.WithSummary()
	v.Account = model.VerdictContent{}
	if list, err := probe.ReadPatches(c, rs, probe.PatchesAfterID); err == nil {
		all, _ := judge.AllPatches(c, rs, judge.ReadingAfter) // Without that list, only the missing patches are known.
		v.Data.Patches = judge.CountPatches(list)
		v.Data.PatchInventory = judge.PatchInventory(list, all)
	}

	if status, err := probe.ReadStatus(c, rs, probe.RolesAfterID); err == nil && probe.StatusIsComplete(c.Nodes, status) {
		v.Data.Roles = judge.CountRoles(status)
	}

	judge.SetReadTimes(&v.Data, rs)
	if on, err := probe.ReadStep(rs, probe.MaintenanceAfterID, kato.ReadBool); err == nil {
		v.Data.Maintenance = prose.OnOff(on)
	}
	return v.Truncated()
}

// noteProducedFiles records the files that a run's commands have made. One that is no backup keeps the run from succeeding.
// If the run has gone wrong anyway, that cause stays first in the summary.
func noteProducedFiles(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) {
	files, doubts := procedure.ProducedFiles(p, c, rs)
	v.Archives = append(v.Archives, files...)

	hadSucceeded := v.Outcome == model.Succeeded
	for _, doubt := range doubts {
		if hadSucceeded {
			v.ReportGap(doubt.Text, doubt.Fix)
		} else {
			v.AddRemark(doubt.Text, doubt.Fix)
		}
	}
}
