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

// This file makes a store of a snapshot. Anybody who can write to its location may have made it, so nothing in it goes on by itself.

// These buckets have work that alsbot would do without a request, partly with commands from the records of runs.
var (
	unsent  = []string{"outbox", "notifications"}
	pending = []string{"leftovers", "second.looks"}
)

// restore ends all work in the snapshot that try has opened, and only then puts it in the store's place.
func (r *recovery) restore(ctx context.Context, c *candidate) error {
	r.Progress("restoring the snapshot", 0, 0)
	cfg := r.preparedConfig()
	st, err := app.OpenStore(cfg, store.Ballast(0))
	if err != nil {
		return err
	}

	ended, err := r.prepare(ctx, st, c)
	if err = errors.Join(err, st.Close()); err != nil {
		return fmt.Errorf("preparing the snapshot: %w", err)
	}

	crashpoint.Point(betweenSteps)
	if err := r.install(ctx, cfg.Store.Path); err != nil {
		return err
	}

	r.own.snapshot = c.place()
	r.Say("Restored the snapshot of " + moment(c.at) + ".")
	if len(ended) > 0 {
		r.Say("These changes were open then. They may have run since, and none goes on. If one is still needed, type `retry ID`:")
	}

	for _, run := range ended {
		r.Say("  " + printed.Printable(fmt.Sprintf("%s: %s, by %s", run.ID, run.Text, run.By.Name()), 300))
	}

	return nil
}

// prepare returns the changes that it has ended.
func (r *recovery) prepare(ctx context.Context, st store.Store, c *candidate) (ended []runs.Run, err error) {
	var open []string
	path := r.preparedConfig().Store.Path
	head := auditlog.HeadFile{Path: store.HeadPath(path), Store: path}
	err = head.Restored(ctx, st, "`alsbot recover` has restored "+c.place(), func(tx store.Tx, last time.Time) (err error) {
		open, err = openRuns(tx)
		text := "⚠️ alsbot was recovered from its snapshot of " + moment(last) + ". No request or run of that time goes on. " +
			"Schedules and freezes are as they were then: to check, type `schedule list`."
		return errors.Join(err, empty(tx, unsent), installation.Renew(tx, c.place(), slices.Concat(r.lost, []string{r.own.id.Name})),
			announce.Everywhere(tx, r.Config, runs.Outgoing{Text: text}))
	})
	if err != nil {
		return nil, err
	}

	ledger := runs.NewLedger(st, housekeeping.Hooks(r.Config)...)
	for _, id := range open {
		run, err := ledger.Transition(ctx, id, runs.System, end)
		if err != nil {
			return nil, err
		}
		if run.Effect != model.Read && run.After == "" {
			ended = append(ended, run)
		}
	}

	return ended, st.Update(ctx, func(tx store.Tx) error { return empty(tx, pending) })
}

// openRuns reads every run, because the index of the open ones could leave a planted run out.
func openRuns(tx store.Tx) (open []string, err error) {
	err = store.Bucket[struct{ State runs.State }]{Name: "runs"}.Scan(tx, store.Range{}, func(id string, r struct{ State runs.State }) bool {
		if !r.State.Final() {
			open = append(open, id)
		}
		return true
	})
	return open, err
}

// end ends a run of the snapshot. One that was changing live data waits for a person.
func end(tx store.Tx, run *runs.Run) error {
	const why = "alsbot was recovered from a snapshot"
	changes := func(s runs.StepRecord) bool { return !s.Step.Repeatable && !s.Step.Harmless }
	i := slices.IndexFunc(run.Steps, changes)
	if run.State != runs.Running || run.Effect == model.Read || i < 0 {
		return runs.Invalidate(tx, run, why+" since this was requested")
	}
	run.Lose(max(i, run.InFlight()), why)
	run.Trouble = why + " that was taken during this run, so nobody knows how far it came"
	return nil
}

func empty(tx store.Tx, buckets []string) (err error) {
	for _, bucket := range buckets {
		var keys []string
		err = errors.Join(err, tx.Scan(bucket, "", "", false, func(key string, _ []byte) bool {
			keys = append(keys, key)
			return true
		}))
		for _, key := range keys {
			err = errors.Join(err, tx.Delete(bucket, key))
		}
	}

	return err
}
