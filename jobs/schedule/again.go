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

// This file makes up the scheduled reads and backups that have failed. Package alert decides when that is due.

// catchUpDue requests the runs that are due again. Most calls only read.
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

	for _, key := range due {
		id := ""
		failed := sc.Store.Update(ctx, func(tx store.Tx) (err error) {
			id, err = sc.catchUp(tx, key, now)
			return err
		})
		err = errors.Join(err, failed)
		if failed == nil && id != "" {
			sc.Kick(id)
		}
	}
	if err != nil && ctx.Err() == nil {
		sc.Log.Error("making up a scheduled run", "error", err)
	}
}

// catchUp requests a schedule's failed run again, and returns the new ID. It requests nothing if the schedule has gone on, has changed or
// is paused, or if a freeze forbids the run.
func (sc *Scheduler) catchUp(tx store.Tx, key string, now time.Time) (id string, err error) {
	again, _, err := problemstore.FurtherTries.Get(tx, key)
	st, _, unread := runs.Schedules.Get(tx, key)
	if err = errors.Join(err, unread); err != nil || !again.IsDue(now) {
		return "", err
	}

	var s config.Schedule
	for _, one := range sc.Config.Schedules {
		if one.Key() == key {
			s = one
		}
	}

	r, invalid := sc.Queues.Rules.RequestFor(s, again.Slot)
	if s.Name == "" || invalid != nil || st.Paused != nil || st.Failing == "" || !policy.ReadOnly(r) && now.Sub(again.Slot) > s.CatchUp {
		return "", problemstore.FurtherTries.Delete(tx, key)
	}

	if !policy.ReadOnly(r) {
		if answer, err := sc.Queues.AskGate(tx, r, gate.Request, gate.Found{}); err != nil || !answer.Starts() {
			return "", errors.Join(err, problemstore.FurtherTries.Delete(tx, key))
		}
	}

	again.IsRequested = true
	// The run of a later slot takes the place of this try.
	if err := problemstore.FurtherTries.Put(tx, key, again); err != nil || st.Run != again.Run {
		return "", err
	}

	r.ID, r.Asked = runs.NewID("again/"+again.Run), now
	r.Series, r.Nth = st.Failing, st.Failures+1
	st.Run = r.ID
	return r.ID, errors.Join(sc.Queues.Create(tx, &r), runs.Schedules.Put(tx, key, st))
}
