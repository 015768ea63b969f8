package alert

import (
	"alsbot/internal/config"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file says how far people are notified of a scheduled run whose failure they already know of, or needn't know of.
// Package housekeeping decides that when the run ends.

// SuppressionOf returns why people get little or no notification of a run, for example because they already know why it failed.
// Only runs that no person requested can be suppressed. The run that ends a schedule's failures is as quiet as the first of those failures.
func SuppressionOf(tx store.Tx, r runs.Run) (suppression problemstore.Suppression, isSuppressed bool, err error) {
	isUnattended := r.By.Source == runs.FromSchedule || r.By == runs.System
	if r.ID == "" || !isUnattended {
		return suppression, false, nil
	}

	suppression, isSuppressed, err = problemstore.Suppressions.Get(tx, r.ID)
	if err != nil || isSuppressed {
		return suppression, isSuppressed, err
	}

	// r.Series is the first of the failed runs before this one. A run that failed itself doesn't inherit that run's suppression.
	hasEndedBadly := r.State.Final() && r.State != runs.Succeeded
	if r.Series == "" || hasEndedBadly {
		return suppression, false, nil
	}
	return problemstore.Suppressions.Get(tx, r.Series)
}

// IsCatchUp reports whether a run is a further try for a scheduled time, whose first run failed.
// r.Slot is the scheduled time, and r.Series is the ID of the first of the failed runs before r, or "".
func IsCatchUp(tx store.Tx, cfg *config.Config, r runs.Run) (bool, error) {
	isForSlot := r.By.Source == runs.FromSchedule && !r.Slot.IsZero()
	if !isForSlot || r.Series == "" {
		return false, nil
	}

	slot, _, err := runs.LastSlot(tx, cfg.ScheduleKey(r.By.ID, r.Request.Cluster))
	if err != nil {
		return false, err
	}

	hasOtherRun := slot.Run != "" && slot.Run != r.ID
	return hasOtherRun && slot.At.Equal(r.Slot), nil
}
