package builtin

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/ops/work"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
)

// This file puts the changes at the top of `runs`, where the many reads and nightly backups would hide them.

// FlagChangesFirst makes FindRuns lead with the changes. The command line sets it for a person, and nobody types it.
const FlagChangesFirst = "changes-first"

// maxSearchedForChanges is how many of the newest runs are searched for changes. A small team has that many in about two months.
const maxSearchedForChanges = 500

// findChangesFirst returns the heads of up to limit runs for which maySee is true: the newest changes, and then the newest other runs.
func (c call) findChangesFirst(ctx context.Context, maySee func(runs.Run) bool, limit int) (RunList, error) {
	searched := max(limit, maxSearchedForChanges)
	list, err := c.findRuns(ctx, runs.Head, maySee, searched, maxSearched)
	if err != nil {
		return list, err
	}

	if len(list.Runs) >= limit { // The list is full, so nobody misses the runs that weren't searched.
		list.Cut = time.Time{}
	}
	list.Runs, list.Changes = changesFirst(list.Runs, limit)
	return list, nil
}

// changesFirst chooses up to limit of some runs, which have the newest first. It also returns how many changes lead the result.
// A quarter of the rows stays for the other runs, so that the ID of a recent read can still be found.
func changesFirst(newest []runs.Run, limit int) ([]runs.Run, int) {
	var changes, others []runs.Run
	for _, r := range newest {
		if policy.ReadOnly(r) || isRoutineBackup(r) {
			others = append(others, r)
		} else {
			changes = append(changes, r)
		}
	}

	keptForOthers := min(len(others), limit/4)
	changes = changes[:min(len(changes), limit-keptForOthers)]
	others = others[:min(len(others), limit-len(changes))]
	return slices.Concat(changes, others), len(changes)
}

// isRoutineBackup reports whether a schedule or alsbot itself has taken, copied or pruned backups with success.
func isRoutineBackup(r runs.Run) bool {
	isAutomatic := r.By.Source == runs.FromSchedule || r.By == runs.System
	return isAutomatic && r.State == runs.Succeeded && work.OfRequest(r.Request).OnlyBacksUp()
}
