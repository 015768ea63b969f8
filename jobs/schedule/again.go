package schedule

import (
	"context"
	"errors"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/store"
)

// This file catches up on the scheduled reads and backups that failed. Package housekeeping decides when that is due.

// catchUpDue starts the retries of failed scheduled runs that are due, such as a backup whose host is reachable again.
// Most calls only read the store.
func (sc *Scheduler) catchUpDue(ctx context.Context) {
	now := time.Now().UTC().Round(0)
	var due []string
	err := sc.Store.View(ctx, func(tx store.Tx) error {
		due = nil
		return problemstore.FurtherTries.Scan(tx, store.Range{}, func(key string, again problemstore.Again) bool {
			if again.IsDue(now) {
				due = append(due, key)
			}
			return true
		})
	})

	errs := []error{err} // One schedule's failure doesn't stop the others.
	for _, key := range due {
		runID := ""
		err := sc.Store.Update(ctx, func(tx store.Tx) (err error) {
			runID, err = sc.catchUp(tx, key, now)
			return err
		})
		if err != nil {
			errs = append(errs, err)
		} else if runID != "" {
			sc.Kick(runID)
		}
	}

	if err := errors.Join(errs...); err != nil && ctx.Err() == nil {
		sc.Log.Error("making up a scheduled run", "error", err)
	}
}

// catchUp requests the failed run of the schedule with a key again, and returns the new run's ID. It requests nothing if the schedule ran
// since, changed or is paused, or if a freeze forbids the run.
func (sc *Scheduler) catchUp(tx store.Tx, key string, now time.Time) (id string, err error) {
	again, _, err := problemstore.FurtherTries.Get(tx, key)
	if err != nil {
		return "", err
	}
	state, _, err := runs.Schedules.Get(tx, key)
	if err != nil {
		return "", err
	}
	if !again.IsDue(now) {
		return "", nil
	}

	r, isWanted, err := sc.catchUpRequest(tx, key, state, again.Slot, now)
	if err != nil {
		return "", err
	}
	if !isWanted {
		return "", problemstore.FurtherTries.Delete(tx, key)
	}

	again.IsRequested = true
	if err := problemstore.FurtherTries.Put(tx, key, again); err != nil {
		return "", err
	}
	if state.Run != again.Run { // The schedule has run again since the failure, so no retry is needed.
		return "", nil
	}

	r.ID, r.Asked = runs.NewID("again/"+again.Run), now
	// The retry reports in the Slack thread of the schedule's first failure.
	r.Series, r.Nth = state.Failing, state.Failures+1
	if err := sc.Queues.Create(tx, &r); err != nil {
		return "", err
	}

	state.Run = r.ID
	return r.ID, runs.Schedules.Put(tx, key, state)
}

// catchUpRequest returns a run, without an ID, that repeats the failed run of the schedule with a key. slot is the time for which that run
// was scheduled. isWanted is false if the schedule is no longer configured, is paused or no longer fails. It is also false for a change
// that is later than catch_up allows, or that a rule such as a freeze forbids.
func (sc *Scheduler) catchUpRequest(tx store.Tx, key string, state runs.Schedule, slot, now time.Time) (r runs.Run, isWanted bool,
	err error) {
	var schedule config.Schedule
	for _, s := range sc.Config.Schedules {
		if s.Key() == key {
			schedule = s
		}
	}

	isActive := schedule.Name != "" && state.Paused == nil
	if !isActive || state.Failing == "" {
		return r, false, nil
	}

	if r, err = sc.Queues.Rules.RequestFor(schedule, slot); err != nil {
		return r, false, nil //nolint:nilerr // The config no longer allows the command, so the try is dropped.
	}
	if policy.ReadOnly(r) {
		return r, true, nil
	}
	if now.Sub(slot) > schedule.CatchUp {
		return r, false, nil
	}

	answer, err := sc.Queues.AskGate(tx, r, gate.Request, gate.Found{})
	if err != nil {
		return r, false, err
	}
	return r, answer.Starts(), nil
}
