package jobs_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// refusing is a store that takes nothing for a while.
type refusing struct {
	store.Store
	full atomic.Bool
}

func (s *refusing) Ready() error {
	if s.full.Load() {
		return fmt.Errorf("%w: make room on the disk of alsbot.db", store.ErrFull)
	}
	return s.Store.Ready()
}

func (s *refusing) Update(ctx context.Context, fn func(store.Tx) error) error {
	if s.full.Load() {
		return store.ErrFull
	}
	return s.Store.Update(ctx, fn)
}

// The disk is full when a slot comes: it is not said that alsbot was down.
func TestASlotThatCameWhileTheDiskWasFull(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := slog.New(slog.DiscardHandler)
		bolt, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"), store.Ballast(0))
		if err != nil {
			t.Fatal(err)
		}
		st, exec := &refusing{Store: bolt}, executor.New(log)
		cfg := &config.Config{
			Clusters:  []config.Cluster{{Name: "prod", Core: "127.0.0.1:1", Channel: "C0PROD"}},
			Schedules: []config.Schedule{{Name: "hourly", Cluster: "prod", Cron: "0 * * * *", Timezone: "UTC", Command: "version"}},
			Notify:    []config.Notify{{Name: "oncall", On: []string{config.OnMissed}}, {Name: "other", On: []string{config.OnOverdue}}},
		}
		e, err := jobs.New(jobs.Options{Config: cfg, Store: st, Runner: exec, Log: log})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- e.Run(ctx) }()
		time.Sleep(30 * time.Minute) // synctest begins at midnight
		st.full.Store(true)
		time.Sleep(time.Hour)
		ans, err := e.Ask(ctx, reply.Ask{By: runs.Principal{Source: runs.FromSchedule, ID: "hourly"}, Key: "k", Text: "version"})
		if err != nil || !ans.Bad || strings.Count(ans.Text, "ake room") != 1 || !strings.Contains(ans.Text, "Nothing started") {
			t.Errorf("a command is answered %+v, %v", ans, err)
		}
		st.full.Store(false)
		time.Sleep(2 * time.Minute)
		var row runs.Slot
		var told, beyond string
		if err := st.View(t.Context(), func(tx store.Tx) error {
			return errors.Join(
				slotsOf.Scan(tx, store.Range{Prefix: "hourly/"}, func(_ string, r runs.Slot) bool { row = r; return true }),
				outboxOf.Scan(tx, store.Range{}, func(_ string, r runs.Outgoing) bool { told += r.Text; return true }),
				runs.EachNotification(tx, "", func(n runs.Notification) bool { beyond += n.To + " " + n.Text; return true }))
		}); err != nil {
			t.Error(err)
		}
		if row.Outcome != "missed" || !strings.Contains(row.Why, "couldn't record it") {
			t.Errorf("%+v", row)
		}
		if !strings.Contains(told, "the disk is full") || !strings.Contains(told, "type `schedule run hourly`") || strings.Contains(told, "alsbot started later") {
			t.Errorf("the channel hears %q", told)
		}
		if beyond != "oncall "+told {
			t.Errorf("beyond Slack they hear %q", beyond)
		}
		cancel()
		if err := errors.Join(<-done, exec.Close(), st.Close()); err != nil {
			t.Error(err)
		}
	})
}
