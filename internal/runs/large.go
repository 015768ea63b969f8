package runs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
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

// isStoredInParts reports whether the run is on a large cluster, is about many backups of plain hosts, or is a daily report
// with the facts of many hosts.
func (r *Run) isStoredInParts() bool {
	const fewBackups, fewSeries = 100, 10
	manyBackups := len(r.Cluster.History.Archives) > fewBackups || (r.Plan != nil && len(r.Plan.Series) > fewSeries)
	return r.Cluster.IsLarge() || (r.Cluster.IsHosts() && manyBackups) || r.Verdict != nil && len(r.Verdict.Data.Night) > pieceSize
}

// layout is in the outline of a run whose other parts have their own records.
type layout struct {
	Steps int  `json:"steps"`
	Roll  bool `json:"roll,omitempty"` // Roll is true if the plan is a guarded roll.
}

// placedStep is a step with its index in the run. Its Argv is left out if the plan has the same at that index.
type placedStep struct {
	Index int `json:"index"`
	StepRecord
}

// hostKey returns the key of the record that has a step. All steps of a host's turn share one, wherever they run.
func hostKey(run string, s model.Step) string { return run + "/" + cmp.Or(s.Turn.Node, s.Node) }

// divide returns the outline of a run, and a run that has only what the outline lacks, apart from the steps.
func divide(r Run) (outline, rest packedRun) {
	parts := Run{Plan: r.Plan, Verdict: r.Verdict}
	shape := &layout{Steps: len(r.Steps), Roll: r.Plan != nil && r.Plan.Roll != nil}
	exchangeHosts(&r.Cluster, &parts.Cluster)
	moveBackups(&r.Cluster.History, &parts.Cluster.History)
	r.Plan = nil
	r.Steps = nil
	if r.Verdict != nil { // RenameAll changes the commands of the advice, and finds them only in the outline.
		r.Verdict = &model.Verdict{Outcome: r.Verdict.Outcome, Next: r.Verdict.Next}
	}
	return packedRun{plainRun: (*plainRun)(&r), Layout: shape}, pack(parts)
}

// exchangeHosts swaps the fields of two clusters that have an entry for each host.
func exchangeHosts(a, b *model.Cluster) {
	a.Nodes, b.Nodes = b.Nodes, a.Nodes
	a.Covered, b.Covered = b.Covered, a.Covered
	a.OS.ExcludeOn, b.OS.ExcludeOn = b.OS.ExcludeOn, a.OS.ExcludeOn
	a.OS.NeverRestartOn, b.OS.NeverRestartOn = b.OS.NeverRestartOn, a.OS.NeverRestartOn
	a.OS.KeepKernelsOn, b.OS.KeepKernelsOn = b.OS.KeepKernelsOn, a.OS.KeepKernelsOn
	a.History.Rolls, b.History.Rolls = b.History.Rolls, a.History.Rolls
}

// moveBackups moves the backups of one history to another. 1.2.0 has stored them in the outline, where they then stay.
func moveBackups(from, to *model.History) {
	to.Archives = append(to.Archives, from.Archives...)
	to.Files = append(to.Files, from.Files...)
	from.Archives = nil
	from.Files = nil
}

// placedSteps returns the steps of a run by the keys of their records.
func placedSteps(r Run) map[string][]placedStep {
	byHost := map[string][]placedStep{}
	for i, s := range r.Steps {
		if r.Plan != nil && i < len(r.Plan.Steps) && slices.Equal(s.Step.Argv, r.Plan.Steps[i].Argv) {
			s.Step.Argv = nil
		}
		key := hostKey(r.ID, s.Step)
		byHost[key] = append(byHost[key], placedStep{i, s})
	}
	return byHost
}

// putLarge stores a run in parts. It rewrites the steps of a host only if they have changed.
func putLarge(tx store.Tx, r Run) error {
	outline, rest := divide(r)
	if err := errors.Join(storedRuns.Put(tx, r.ID, outline), largeParts.Put(tx, r.ID, rest)); err != nil {
		return err
	}

	for key, steps := range placedSteps(r) {
		now, err := json.Marshal(steps)
		if err != nil {
			return fmt.Errorf("writing the steps %s to the store: %w", key, err)
		}

		before, err := tx.Get(stepsByHost.Name, key)
		if err == nil && !bytes.Equal(before, now) {
			err = tx.Put(stepsByHost.Name, key, now)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// complete returns the whole run of an outline.
func complete(tx store.Tx, outline packedRun) (Run, error) {
	r, err := withParts(tx, outline)
	if err == nil {
		err = r.readScripts(tx)
	}
	return r, err
}

// withParts returns the run of an outline with the parts that have their own records.
func withParts(tx store.Tx, outline packedRun) (Run, error) {
	r := outline.run()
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
	if r.Verdict != nil && parts.Verdict != nil {
		parts.Verdict.Next = r.Verdict.Next
	}

	r.Verdict = parts.Verdict
	if outline.Layout.Steps > 0 {
		r.Steps, err = readSteps(tx, r, outline.Layout.Steps)
	}
	return r, err
}

// readSteps returns the steps of a run from the records of its hosts.
func readSteps(tx store.Tx, r Run, count int) ([]StepRecord, error) {
	const implausible = 1 << 20 // A damaged count must not exhaust the memory.
	if count < 0 || count > implausible {
		return nil, fmt.Errorf("reading run %s from the store: the number of its steps is damaged", r.ID)
	}

	steps := make([]StepRecord, count)
	found := 0
	var damaged error
	err := stepsByHost.Scan(tx, store.Range{Prefix: r.ID + "/"}, func(_ string, placed []placedStep) bool {
		for _, s := range placed {
			if s.Index < 0 || s.Index >= count || steps[s.Index].ID != "" {
				damaged = fmt.Errorf("reading run %s from the store: the position of its step %s is damaged", r.ID, s.ID)
				return false
			}
			if s.Step.Argv == nil && r.Plan != nil && s.Index < len(r.Plan.Steps) {
				s.Step.Argv = r.Plan.Steps[s.Index].Argv
			}
			steps[s.Index] = s.StepRecord
		}

		found += len(placed)
		return true
	})
	if err := cmp.Or(err, damaged); err != nil {
		return nil, err
	}
	if found != count {
		return nil, fmt.Errorf("reading run %s from the store: it has %d of its %d steps", r.ID, found, count)
	}

	return steps, nil
}

// deleteParts removes the records that a large run has besides its outline.
func deleteParts(tx store.Tx, id string) error {
	return errors.Join(largeParts.Delete(tx, id), deleteBelow(tx, stepsByHost.Name, id))
}

// largestRecord returns the size in bytes of the largest record of a run that is stored in parts.
func largestRecord(r Run) (size int, err error) {
	outline, _ := divide(r)
	all := []any{outline}
	for _, steps := range placedSteps(r) {
		all = append(all, steps)
	}

	for _, one := range all {
		record, unwritten := json.Marshal(one)
		size = max(size, len(record))
		err = errors.Join(err, unwritten)
	}

	return size, err
}

// ofHost returns a run that has only the steps of one host, which is enough to tell what that host's turn has done.
func ofHost(outline packedRun, steps []placedStep) Run {
	r := outline.run()
	if outline.Layout.Roll {
		r.Plan = &model.Plan{Roll: &turn.Roll{}}
	}
	for _, s := range steps {
		r.Steps = append(r.Steps, s.StepRecord)
	}
	return r
}
