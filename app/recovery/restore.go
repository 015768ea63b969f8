package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/app"
	"alsbot/internal/model"
	"alsbot/internal/notify/announce"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/printed"
	"alsbot/jobs/housekeeping"
	"alsbot/store"
	"alsbot/store/crashpoint"
	"alsbot/store/installation"
)

// This file turns a snapshot into the store. Anybody who can write to the snapshot's location may have made it, so no work in it
// may continue by itself.

// These buckets contain work that alsbot would do without a request, partly with commands from the records of runs.
var (
	unsentBuckets  = []string{"outbox", "notifications"}
	pendingBuckets = []string{"leftovers", "second.looks"}
)

// restore makes a downloaded snapshot alsbot's store. It first ends all runs and pending work in the snapshot, because a snapshot isn't
// trusted, and nothing in it may continue by itself. trySnapshot must have put the snapshot into the work directory.
func (r *recovery) restore(ctx context.Context, snapshot *candidate) error {
	r.Progress("restoring the snapshot", 0, 0)
	cfg := r.preparedConfig()
	st, err := app.OpenStore(cfg, store.Ballast(0))
	if err != nil {
		return err
	}

	ended, err := r.prepare(ctx, st, snapshot)
	if err = errors.Join(err, st.Close()); err != nil {
		return fmt.Errorf("preparing the snapshot: %w", err)
	}

	crashpoint.Point(betweenSteps)
	if err := r.install(ctx, cfg.Store.Path); err != nil {
		return err
	}

	r.own.snapshot = snapshot.place()
	r.Say("Restored the snapshot of " + moment(snapshot.at) + ".")
	if len(ended) > 0 {
		r.Say("These changes were open then. They may have run since, and none goes on. If one is still needed, type `retry ID`:")
	}

	for _, run := range ended {
		const maxLength = 300
		r.Say("  " + printed.Printable(fmt.Sprintf("%s: %s, by %s", run.ID, run.Text, run.By.Name()), maxLength))
	}

	return nil
}

// prepare makes st, the opened snapshot of a lost store, safe to start with. It records the restore, and gives the installation a new
// name, so that nodes can refuse the old alsbot. It ends the unfinished runs, and drops unsent messages and pending work.
// It returns the ended runs that a person may want to request again.
func (r *recovery) prepare(ctx context.Context, st store.Store, snapshot *candidate) (ended []runs.Run, err error) {
	var open []string
	path := r.preparedConfig().Store.Path
	head := auditlog.HeadFile{Path: store.HeadPath(path), Store: path}
	err = head.Restored(ctx, st, "`alsbot recover` has restored "+snapshot.place(), func(tx store.Tx, last time.Time) (err error) {
		open, err = openRuns(tx)
		if err != nil {
			return err
		}
		if err := clearBuckets(tx, unsentBuckets); err != nil {
			return err
		}

		predecessors := append(slices.Clone(r.lost), r.own.id.Name)
		if err := installation.Renew(tx, snapshot.place(), predecessors); err != nil {
			return err
		}

		text := "⚠️ alsbot was recovered from its snapshot of " + moment(last) + ". No request or run of that time goes on. " +
			"Schedules and freezes are as they were then: to check, type `schedule list`."
		return announce.Everywhere(tx, r.Config, runs.Outgoing{Text: text})
	})
	if err != nil {
		return nil, err
	}

	ledger := runs.NewLedger(st, housekeeping.Hooks(r.Config)...)
	for _, id := range open {
		run, err := ledger.Transition(ctx, id, runs.System, endRun)
		if err != nil {
			return nil, err
		}
		// A run that only reads isn't worth listing, nor is one that another run triggered automatically (After).
		if run.Effect != model.Read && run.After == "" {
			ended = append(ended, run)
		}
	}

	err = st.Update(ctx, func(tx store.Tx) error { return clearBuckets(tx, pendingBuckets) })
	return ended, err
}

// openRuns returns the IDs of the runs that haven't ended. It reads every run, because an attacker could have added a run that the
// index of open runs doesn't list.
func openRuns(tx store.Tx) (open []string, err error) {
	type stateOnly struct{ State runs.State }
	bucket := store.Bucket[stateOnly]{Name: "runs"}
	err = bucket.Scan(tx, store.Range{}, func(id string, run stateOnly) bool {
		if !run.State.Final() {
			open = append(open, id)
		}
		return true
	})
	return open, err
}

// endRun ends a run that was unfinished when the restored snapshot was taken. A run that was changing live data becomes lost: its outcome
// is unknown, so a person has to acknowledge it. Any other run is invalidated.
func endRun(tx store.Tx, run *runs.Run) error {
	const why = "alsbot was recovered from a snapshot"
	isChange := func(s runs.StepRecord) bool { return !s.Step.Repeatable && !s.Step.Harmless }
	firstChange := slices.IndexFunc(run.Steps, isChange)
	wasChanging := run.State == runs.Running && run.Effect != model.Read && firstChange >= 0
	if !wasChanging {
		return runs.Invalidate(tx, run, why+" since this was requested")
	}

	run.Lose(max(firstChange, run.InFlight()), why)
	run.Trouble = why + " that was taken during this run, so nobody knows how far it came"
	return nil
}

// clearBuckets deletes every record in the buckets.
func clearBuckets(tx store.Tx, buckets []string) error {
	const reverse = false
	for _, bucket := range buckets {
		// The keys are collected first, because a scan must not write.
		var keys []string
		err := tx.Scan(bucket, "", "", reverse, func(key string, _ []byte) bool {
			keys = append(keys, key)
			return true
		})
		if err != nil {
			return err
		}

		for _, key := range keys {
			if err := tx.Delete(bucket, key); err != nil {
				return err
			}
		}
	}
	return nil
}
