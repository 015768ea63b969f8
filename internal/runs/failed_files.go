package runs

import (
	"cmp"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/procedure"
)

// archives returns what a run's verdict reports of backups.
func (r *Run) archives() []Backup {
	if r.Verdict == nil {
		return nil
	}
	return r.Verdict.Archives
}

// failedFiles returns a record for each file that a run was to make and hasn't, however the run has ended.
func (r *Run) failedFiles() []Backup {
	if r.Plan == nil || r.Request.Dry || (r.Started.IsZero() && r.State != Failed) {
		return nil
	}
	made := map[[2]string]bool{}
	for _, b := range r.archives() {
		made[[2]string{b.Node, b.File}] = true
	}
	all := slices.Concat(r.sourceFiles(), r.producedFiles())
	return slices.DeleteFunc(all, func(b Backup) bool { return made[[2]string{b.Node, b.File}] })
}

// sourceFiles returns a failed record for each series that the run backs up. The script removes its own unfinished file, so a file
// is left only if nobody knows how its step has ended.
func (r *Run) sourceFiles() (all []Backup) {
	if r.Request.Operation != archives.TakeSources {
		return nil
	}

	unknown := map[string]bool{}
	for _, s := range r.Steps {
		unknown[s.Step.Node] = unknown[s.Step.Node] || (s.Sent && s.Exit == nil)
	}

	for _, work := range r.Plan.Series {
		b := Backup{File: work.Part.Name(), Source: &work.Part, Node: work.Node, Verdict: backups.Failed,
			Trouble: work.Blocker, Fix: work.Fix.Text}
		if unknown[work.Node] && r.State != Lost {
			b.Leftover = work.Path
		}
		all = append(all, b)
	}

	return all
}

// producedFiles returns a failed record for each step with `produces`. Only the file of a step that is known to have failed is a
// leftover. Any other may be whole.
func (r *Run) producedFiles() (all []Backup) {
	for i, s := range r.Steps {
		// Produces marks the step that reads a file. The step before it makes that file.
		if s.Step.Produces == "" || i == 0 {
			continue
		}

		maker := r.Steps[i-1]
		if !maker.Sent && r.State != Failed { // The run was cancelled, or has left the host out.
			continue
		}

		b := Backup{File: procedure.ConfiguredName(maker.Step), Node: s.Step.Node, Verdict: backups.Failed}
		if wanted := cmp.Or(maker.Step.Expect, &model.Expect{}).Exit; maker.Exit != nil && *maker.Exit != wanted {
			b.Leftover = s.Step.Produces
		}

		all = append(all, b)
	}

	return all
}
