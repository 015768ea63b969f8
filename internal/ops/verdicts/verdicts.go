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

// Conclude calls the operation's Judge, and adds to that verdict what is the same for all operations, such as the outcome of hooks and
// the files that commands produced.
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

	// If the plan warned of roles that still run old code, the warning stays true, because this run didn't restart them either.
	i := slices.IndexFunc(p.Findings, func(f model.Finding) bool { return f.Key == oldcode.FindingKey })
	if i >= 0 && v.Outcome == model.Succeeded {
		v.AddRemark(p.Findings[i].Text, p.Findings[i].Fix)
	}

	procedure.NoteHooks(&v, p, rs)
	noteProducedFiles(&v, c, p, rs)

	// Note which findings of the plan the verdict repeats.
	for _, f := range p.Findings {
		if slices.Contains(v.Account.Remarks, f.Text) {
			v.Said = append(v.Said, f.Text)
		}
	}

	v = v.WithSummary()
	v.Account = model.VerdictContent{}
	noteReadings(&v.Data, c, rs)
	return v.Truncated()
}

// noteReadings adds to a verdict's data the patches, the roles and the maintenance mode, as far as the run's verification read them
// completely. Monitoring then needs no read of its own.
func noteReadings(data *model.Data, c model.Cluster, rs model.Results) {
	if patches, err := probe.ReadPatches(c, rs, probe.PatchesAfterID); err == nil {
		allPatches, _ := judge.AllPatches(c, rs, judge.ReadingAfter) // Without that list, only the missing patches are known.
		data.Patches = judge.CountPatches(patches)
		data.PatchInventory = judge.PatchInventory(patches, allPatches)
	}

	if status, err := probe.ReadStatus(c, rs, probe.RolesAfterID); err == nil && probe.StatusIsComplete(c.Nodes, status) {
		data.Roles = judge.CountRoles(status)
	}

	judge.SetReadTimes(data, rs)
	if on, err := probe.ReadStep(rs, probe.MaintenanceAfterID, kato.ReadBool); err == nil {
		data.Maintenance = prose.OnOff(on)
	}
}

// noteProducedFiles records the files that a run's commands made. A file that is too large or suspect keeps the run from succeeding.
// If the run went wrong anyway, that cause stays first in the summary.
func noteProducedFiles(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) {
	files, findings := procedure.ProducedFiles(p, c, rs)
	v.Archives = append(v.Archives, files...)

	hadSucceeded := v.Outcome == model.Succeeded
	for _, finding := range findings {
		if hadSucceeded {
			v.ReportGap(finding.Text, finding.Fix)
		} else {
			v.AddRemark(finding.Text, finding.Fix)
		}
	}
}
