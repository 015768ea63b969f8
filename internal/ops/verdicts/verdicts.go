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

// Conclude returns the final verdict on a run. It calls the operation's Judge, and adds what is the same for all operations. That includes
// the outcome of hooks, which are the team's own commands around the operation, and the backup files that commands produced.
func Conclude(op model.Operation, r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	ownPlan := procedure.PlanWithoutHooks(p)
	ownResults := procedure.ResultsWithoutHooks(rs)
	v := op.Judge(r, c, ownPlan, ownResults).WithAccount()

	// Only a procedure of the config has a Definition. Its plan doesn't say which roles it restarts.
	if op.Definition == "" {
		judge.NoteRestarts(&v, c, ownPlan, ownResults)
	}
	// Record the roles that a patch changed or was to restart, and that weren't restarted.
	if op.NotRestarted != nil {
		v.Unturned, v.Untouched = op.NotRestarted(r, c, ownPlan, ownResults, v.Outcome)
	}

	// The plan may have warned of roles that weren't restarted since they were patched. That stays true, because this run left them too.
	i := slices.IndexFunc(p.Findings, func(f model.Finding) bool { return f.Key == oldcode.FindingKey })
	if i >= 0 && v.Outcome == model.Succeeded {
		v.AddRemark(p.Findings[i].Text, p.Findings[i].Fix)
	}

	procedure.NoteHooks(&v, p, rs)
	noteProducedFiles(&v, c, p, rs)

	// Note which findings of the plan the verdict repeats, so that a message doesn't show them twice.
	for _, f := range p.Findings {
		if slices.Contains(v.Account.Remarks, f.Text) {
			v.Said = append(v.Said, f.Text)
		}
	}

	// Account contains the parts from which the summary is written, and isn't needed afterwards.
	v = v.WithSummary()
	v.Account = model.VerdictContent{}
	noteReadings(&v.Data, c, rs)
	return v.Truncated()
}

// noteReadings stores in a verdict's data what the run saw when it verified its work: the patches, the roles and the maintenance mode.
// It leaves out what wasn't read completely. Monitoring can use these values, and needn't ask the cluster again.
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

// noteProducedFiles records, as backups, the files that a run's hooks or procedure made, such as a dump of a database. A file that is too
// large or suspect keeps the run from succeeding. If the run went wrong anyway, that cause stays first in the summary.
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
