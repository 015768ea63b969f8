package runs

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// notePurged records in the audit log which packages of old kernels a run of `os patch` removed, also if the run failed.
// Each host gets an entry.
func notePurged(tx store.Tx, r Run) error {
	if !r.patchesOS() {
		return nil
	}

	for _, step := range r.Steps {
		purged := r.purgedBy(step)
		if len(purged) == 0 {
			continue
		}

		detail := "on " + model.NodeName(step.Step.Turn.Node) + ": " + prose.UpToThree(purged)
		entry := auditlog.Entry{By: System, Action: auditlog.ActionPurged, Run: r.ID, Cluster: r.Request.Cluster,
			Detail: detail, Change: &auditlog.Change{Software: purged}}
		if err := auditlog.Note(tx, entry); err != nil {
			return err
		}
	}

	return nil
}

// purgedBy returns the packages of old kernels that a step removed from its host, with their versions. The inspection after the run
// normally lists them. Otherwise the step's exit status counts, which is 0 only if dpkg lists none of the planned packages.
func (r *Run) purgedBy(step StepRecord) (purged []string) {
	planned := osupdates.PurgedBy(step.Step)
	if len(planned) == 0 || !step.Sent {
		return nil
	}

	var confirmed []string
	if r.Verdict != nil && r.Verdict.Data.OS != nil {
		for _, inspected := range r.Verdict.Data.OS.Nodes {
			if inspected.Node == step.Step.Turn.Node {
				confirmed = inspected.Purged
				break
			}
		}
	}

	allPurged := confirmed == nil && step.exitedWithZero()
	for _, pkg := range planned {
		if allPurged || slices.Contains(confirmed, pkg.Name) {
			purged = append(purged, pkg.String())
		}
	}

	return purged
}
