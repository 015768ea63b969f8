package runs

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// notePurged records in the audit log which packages of old kernels a run of `os patch` has removed, however the run has ended.
// Each host gets an entry.
func notePurged(tx store.Tx, r Run) error {
	if !r.patchesOS() {
		return nil
	}

	for _, s := range r.Steps {
		purged := r.purgedBy(s)
		if len(purged) == 0 {
			continue
		}
		err := auditlog.Note(tx, auditlog.Entry{By: System, Action: auditlog.ActionPurged, Run: r.ID, Cluster: r.Request.Cluster,
			Detail: "on " + model.NodeName(s.Step.Turn.Node) + ": " + prose.UpToThree(purged), Change: &auditlog.Change{Software: purged}})
		if err != nil {
			return err
		}
	}

	return nil
}

// purgedBy returns the packages that a step has removed, with their versions. Where the verdict doesn't know them, the step's exit
// status counts, which is 0 only if dpkg lists none of the planned packages.
func (r *Run) purgedBy(s StepRecord) (purged []string) {
	planned := osupdates.PurgedBy(s.Step)
	if len(planned) == 0 || !s.Sent {
		return nil
	}

	var judged []string
	if r.Verdict != nil && r.Verdict.Data.OS != nil {
		nodes := r.Verdict.Data.OS.Nodes
		if i := slices.IndexFunc(nodes, func(n model.OSNode) bool { return n.Node == s.Step.Turn.Node }); i >= 0 {
			judged = nodes[i].Purged
		}
	}

	for _, one := range planned {
		if slices.Contains(judged, one.Name) || judged == nil && s.Exit != nil && *s.Exit == 0 {
			purged = append(purged, one.String())
		}
	}

	return purged
}
