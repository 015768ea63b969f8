package runs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/store"
)

// A run on a large cluster is stored in three parts, so that no record grows with the cluster:
//
//   - its outline, in the bucket of all runs;
//   - its plan, its verdict and what it knows of the hosts, in pieces;
//   - its steps, in one record for each host. A step then changes only the record of its host.

var (
	largeParts  = piecesBucket[packedRun]{Name: "runs.parts"}    // The key is the run's ID.
	stepsByHost = store.Bucket[[]placedStep]{Name: "runs.steps"} // The key is ID/host.
)

// isStoredInParts reports whether the run may outgrow one record of the store, and so is split into several. That applies to a run on
// a large cluster, a run about many backups of plain hosts, and a daily report with the facts of many hosts.
func (r *Run) isStoredInParts() bool {
	const fewBackups, fewSeries = 100, 10
	// A series is one thing that is backed up on one host, such as a database.
	hasManySeries := r.Plan != nil && len(r.Plan.Series) > fewSeries
	hasManyBackups := len(r.Cluster.History.Archives)+r.Cluster.History.Older > fewBackups || hasManySeries
	isLargeBackup := r.Cluster.IsHosts() && hasManyBackups
	isLargeReport := r.Verdict != nil && len(r.Verdict.Data.Night) > pieceSize
	return r.Cluster.IsLarge() || isLargeBackup || isLargeReport
}

// layout describes the parts of a run that have their own records. It is stored in the run's outline.
type layout struct {
	Steps int  `json:"steps"`
	Roll  bool `json:"roll,omitempty"` // Roll is true if the plan is a guarded roll.
}

// placedStep is a step with its index in the run. Its Argv is left out if the plan's step at that index has the same Argv.
type placedStep struct {
	Index int `json:"index"`
	StepRecord
}

// hostKey returns the key of the record that contains a step. All steps of a host's turn share a record, wherever they run.
func hostKey(run string, s model.Step) string { return run + "/" + cmp.Or(s.Turn.Node, s.Node) }

// divide splits a large run for the store. outline is the small main record. rest contains what grows with the cluster: the plan, the
// verdict, and what the run knows of each host and backup. The steps are in neither result, because each host has a record for its own.
func divide(r Run) (outline, rest packedRun) {
	parts := Run{Plan: r.Plan, Verdict: r.Verdict}
	shape := &layout{Steps: len(r.Steps), Roll: r.Plan != nil && r.Plan.Roll != nil}
	exchangeHosts(&r.Cluster, &parts.Cluster)
	moveBackups(&r.Cluster.History, &parts.Cluster.History)

	r.Plan = nil
	r.Steps = nil
	if r.Verdict != nil { // The outline keeps the advice, because RenameAll changes its commands and reads only the outline.
		r.Verdict = &model.Verdict{Outcome: r.Verdict.Outcome, Next: r.Verdict.Next}
	}
	return packedRun{plainRun: (*plainRun)(&r), Layout: shape}, pack(parts)
}

// exchangeHosts swaps those fields of two clusters that grow with the number of hosts. A large run stores them apart from the rest.
func exchangeHosts(a, b *model.Cluster) {
	a.Nodes, b.Nodes = b.Nodes, a.Nodes
	a.Covered, b.Covered = b.Covered, a.Covered
	a.OS.ExcludeOn, b.OS.ExcludeOn = b.OS.ExcludeOn, a.OS.ExcludeOn
	a.OS.NeverRestartOn, b.OS.NeverRestartOn = b.OS.NeverRestartOn, a.OS.NeverRestartOn
	a.OS.KeepKernelsOn, b.OS.KeepKernelsOn = b.OS.KeepKernelsOn, a.OS.KeepKernelsOn
	a.History.Rolls, b.History.Rolls = b.History.Rolls, a.History.Rolls
}

// moveBackups appends the backups of one history to another, and removes them from the first. It appends rather than swaps,
// because release 1.2.0 stored the backups in the outline, and they must not be lost when such a run is read.
func moveBackups(from, to *model.History) {
	to.Archives = append(to.Archives, from.Archives...)
	to.Files = append(to.Files, from.Files...)
	from.Archives = nil
	from.Files = nil
}

// placedSteps groups the steps of a large run by the keys of their records in the store, one record for each host.
// Each step gets its index in the run, so that readSteps can restore the order.
func placedSteps(r Run) map[string][]placedStep {
	byHost := map[string][]placedStep{}
	for i, s := range r.Steps {
		isAsPlanned := r.Plan != nil && i < len(r.Plan.Steps) && slices.Equal(s.Step.Argv, r.Plan.Steps[i].Argv)
		if isAsPlanned { // readSteps takes the command from the plan.
			s.Step.Argv = nil
		}
		key := hostKey(r.ID, s.Step)
		byHost[key] = append(byHost[key], placedStep{i, s})
	}
	return byHost
}

// putLarge stores a run that is too large for one record. It writes the small main record, the plan and verdict, and one record for
// the steps of each host. It rewrites the steps of a host only if they changed.
func putLarge(tx store.Tx, r Run) error {
	outline, rest := divide(r)
	if err := storedRuns.Put(tx, r.ID, outline); err != nil {
		return err
	}
	if err := largeParts.Put(tx, r.ID, rest); err != nil {
		return err
	}

	for key, steps := range placedSteps(r) {
		encoded, err := json.Marshal(steps)
		if err != nil {
			return fmt.Errorf("writing the steps %s to the store: %w", key, err)
		}

		stored, err := tx.Get(stepsByHost.Name, key)
		if err != nil {
			return err
		}
		if bytes.Equal(stored, encoded) {
			continue
		}

		if err := tx.Put(stepsByHost.Name, key, encoded); err != nil {
			return err
		}
	}

	return nil
}

// complete returns the whole run for its main record in the store. It adds what is stored apart: the plan, steps and verdict of
// a large run, and the texts of the scripts, which runs share.
func complete(tx store.Tx, outline packedRun) (Run, error) {
	r, err := withParts(tx, outline)
	if err != nil {
		return r, err
	}
	err = r.readScripts(tx)
	return r, err
}

// withParts puts a large run together from its records: the main record, outline, and those with the plan, the verdict and the steps.
// It doesn't load the texts of scripts, so the steps still contain references to them.
func withParts(tx store.Tx, outline packedRun) (Run, error) {
	r := outline.run()
	// A run without a layout was stored in one record, and is complete already.
	if outline.Layout == nil {
		return r, nil
	}

	stored, err := largeParts.Get(tx, r.ID)
	if err != nil {
		return r, err
	}

	parts := stored.run()
	exchangeHosts(&r.Cluster, &parts.Cluster)
	moveBackups(&parts.Cluster.History, &r.Cluster.History)
	r.Plan = parts.Plan

	// The outline has the current advice, because RenameAll changes only the outline.
	if r.Verdict != nil && parts.Verdict != nil {
		parts.Verdict.Next = r.Verdict.Next
	}
	r.Verdict = parts.Verdict

	if outline.Layout.Steps > 0 {
		r.Steps, err = readSteps(tx, r, outline.Layout.Steps)
	}
	return r, err
}

// readSteps returns the steps of a large run, which are stored in one record for each host. count is how many there should be.
func readSteps(tx store.Tx, r Run, count int) ([]StepRecord, error) {
	const implausible = 1 << 20 // A damaged count must not exhaust the memory.
	if count < 0 || count > implausible {
		return nil, fmt.Errorf("reading run %s from the store: the number of its steps is damaged", r.ID)
	}

	steps := make([]StepRecord, count)
	numRead := 0
	var positionErr error
	err := stepsByHost.Scan(tx, store.Range{Prefix: r.ID + "/"}, func(_ string, placed []placedStep) bool {
		for _, s := range placed {
			isFreePosition := s.Index >= 0 && s.Index < count && steps[s.Index].ID == ""
			if !isFreePosition {
				positionErr = fmt.Errorf("reading run %s from the store: the position of its step %s is damaged", r.ID, s.ID)
				return false
			}

			isInPlan := r.Plan != nil && s.Index < len(r.Plan.Steps)
			if s.Step.Argv == nil && isInPlan { // The command was left out because it equals the plan's.
				s.Step.Argv = r.Plan.Steps[s.Index].Argv
			}
			steps[s.Index] = s.StepRecord
		}

		numRead += len(placed)
		return true
	})
	if err != nil {
		return nil, err
	}
	if positionErr != nil {
		return nil, positionErr
	}
	if numRead != count {
		return nil, fmt.Errorf("reading run %s from the store: it has %d of its %d steps", r.ID, numRead, count)
	}

	return steps, nil
}

// deleteParts removes the records that a large run has besides its outline.
func deleteParts(tx store.Tx, id string) error {
	if err := largeParts.Delete(tx, id); err != nil {
		return err
	}
	return deleteBelow(tx, stepsByHost.Name, id)
}

// largestRecord returns the size in bytes of the largest record of a run that is split over several: its main record, or the steps of
// one host. The plan and the verdict don't count, because they are cut into small pieces.
func largestRecord(r Run) (size int, err error) {
	outline, _ := divide(r)
	values := []any{outline}
	for _, steps := range placedSteps(r) {
		values = append(values, steps)
	}

	for _, value := range values {
		record, err := json.Marshal(value)
		if err != nil {
			return 0, err
		}
		size = max(size, len(record))
	}

	return size, nil
}

// runOfHost builds a partial run from a large run's main record and the steps of one host. That is enough to find out what the run did
// to that host, without reading the steps of all others.
func runOfHost(outline packedRun, steps []placedStep) Run {
	r := outline.run()
	// The real plan isn't loaded. This stub only says that the run works host by host.
	if outline.Layout.Roll {
		r.Plan = &model.Plan{Roll: &turn.Roll{}}
	}
	for _, s := range steps {
		r.Steps = append(r.Steps, s.StepRecord)
	}
	return r
}
