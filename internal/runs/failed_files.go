package runs

import (
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/procedure"
)

// archives returns the backups that a run's verdict reports, or nil if the run has no verdict.
func (r *Run) archives() []Backup {
	if r.Verdict == nil {
		return nil
	}
	return r.Verdict.Archives
}

// failedFiles returns the record of a failed backup for each file, such as a database dump, that a run was to make and didn't.
// The state in which the run ended makes no difference.
func (r *Run) failedFiles() (failed []Backup) {
	wasAttempted := !r.Started.IsZero() || r.State == Failed
	if r.Plan == nil || r.Request.Dry || !wasAttempted {
		return nil
	}

	type fileOnNode struct{ node, file string }
	made := map[fileOnNode]bool{}
	for _, b := range r.archives() {
		made[fileOnNode{b.Node, b.File}] = true
	}

	for _, b := range slices.Concat(r.failedSourceFiles(), r.failedProducedFiles()) {
		if !made[fileOnNode{b.Node, b.File}] {
			failed = append(failed, b)
		}
	}
	return failed
}

// failedSourceFiles returns the record of a failed backup for each thing that the run's plan backs up on a host, such as a database.
// The plan calls each of those a series. The caller, failedFiles, drops the records of the backups that the run did make.
// The backup script removes its own unfinished file, so a record names a leftover file only if its step's outcome is unknown.
func (r *Run) failedSourceFiles() (files []Backup) {
	if r.Request.Operation != archives.TakeSources {
		return nil
	}

	hasUnknownOutcome := map[string]bool{}
	for _, s := range r.Steps {
		if s.Sent && s.Exit == nil {
			hasUnknownOutcome[s.Step.Node] = true
		}
	}

	for _, series := range r.Plan.Series {
		b := Backup{File: series.Part.Name(), Source: &series.Part, Node: series.Node, Verdict: backups.Failed,
			Trouble: series.Blocker, Fix: series.Fix.Text}
		// The command of a lost run may still be running, so its file isn't called a leftover.
		if hasUnknownOutcome[series.Node] && r.State != Lost {
			b.Leftover = series.Path
		}
		files = append(files, b)
	}

	return files
}

// failedProducedFiles returns the record of a failed backup for each step that the config says makes a file, with `produces` in a
// procedure or hook. The caller, failedFiles, drops the records of the files that the run did make. A record names a leftover file
// only if the step is known to have failed, because any other file may be complete.
func (r *Run) failedProducedFiles() (files []Backup) {
	for i, s := range r.Steps {
		// Produces marks the step that reads a file. The step before it makes that file.
		if s.Step.Produces == "" || i == 0 {
			continue
		}

		maker := r.Steps[i-1]
		if !maker.Sent && r.State != Failed { // The run was cancelled, or it left the host out.
			continue
		}

		expectedExit := 0
		if maker.Step.Expect != nil {
			expectedExit = maker.Step.Expect.Exit
		}

		b := Backup{File: procedure.ConfiguredName(maker.Step), Node: s.Step.Node, Verdict: backups.Failed}
		if maker.Exit != nil && *maker.Exit != expectedExit {
			b.Leftover = s.Step.Produces
		}

		files = append(files, b)
	}

	return files
}
