package alert

import (
	"alsbot/internal/config"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file says how much people hear of a scheduled run whose failure is no news. Package housekeeping decides that when the run ends.

// SuppressionOf returns why people hear little or nothing of a run. The run that ends a schedule's failures is as quiet as the first of them.
func SuppressionOf(tx store.Tx, r runs.Run) (h problemstore.Suppression, isSuppressed bool, err error) {
	isUnattended := r.By.Source == runs.FromSchedule || r.By == runs.System
	if r.ID == "" || !isUnattended {
		return h, false, nil
	}

	hasEndedBadly := r.State.Final() && r.State != runs.Succeeded
	h, isSuppressed, err = problemstore.Suppressions.Get(tx, r.ID)
	if isSuppressed || err != nil || r.Series == "" || hasEndedBadly {
		return h, isSuppressed, err
	}
	return problemstore.Suppressions.Get(tx, r.Series)
}

// IsCatchUp reports whether a run is a further try of a scheduled time.
func IsCatchUp(tx store.Tx, cfg *config.Config, r runs.Run) (bool, error) {
	if r.By.Source != runs.FromSchedule || r.Slot.IsZero() || r.Series == "" {
		return false, nil
	}
	key := cfg.ScheduleKey(r.By.ID, r.Request.Cluster)
	slot, _, err := runs.LastSlot(tx, key)
	return slot.Run != "" && slot.Run != r.ID && slot.At.Equal(r.Slot), err
}
