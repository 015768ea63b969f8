package notify_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/notify"
	"alsbot/internal/runs"
	"alsbot/store"
)

func TestWhoHearsOfAnEnd(t *testing.T) {
	t.Parallel()
	all := []string{"failed", "lost", "unconfirmed"}
	cfg := &config.Config{
		Notify:    []config.Notify{{Name: "all", On: all}, {Name: "lost", On: []string{"lost"}}, {Name: "dev", On: all, Clusters: []string{"dev"}}},
		Schedules: []config.Schedule{{Name: "nightly", Ping: "https://hc.example/uuid"}, {Name: "silent"}},
	}
	person, nightly := runs.Principal{Source: runs.FromSlack, ID: "U0ANN"}, runs.Principal{Source: runs.FromSchedule, ID: "nightly"}
	for _, tt := range []struct {
		name string
		run  runs.Run
		want []string
	}{
		{"a change fails", runs.Run{By: person, State: runs.Failed, Effect: model.Change, Started: time.Now(), Trouble: "The disk is full."}, []string{"all Failed: export cluster @prod, run abc. The disk is full."}},
		{"nobody knows", runs.Run{By: person, State: runs.Lost, Effect: model.Change, Started: time.Now()}, []string{"all Lost: export cluster @prod, run abc", "lost Lost: export cluster @prod, run abc"}},
		{"a person's read", runs.Run{By: person, State: runs.Failed, Effect: model.Read, Started: time.Now()}, nil},
		{"it never began", runs.Run{By: person, State: runs.Failed, Effect: model.Change}, nil},
		{"it went well", runs.Run{By: person, State: runs.Succeeded, Effect: model.Change, Started: time.Now()}, nil},
		{"what alsbot started", runs.Run{By: runs.System, State: runs.Failed, Effect: model.Change}, []string{"all Failed: export cluster @prod, run abc"}},
		{"a schedule succeeds", runs.Run{By: nightly, State: runs.Succeeded, Verdict: &model.Verdict{Summary: "Verified."}}, []string{"ping:nightly Succeeded: export cluster @prod, run abc. Verified."}},
		{"a schedule fails", runs.Run{By: nightly, State: runs.Failed}, []string{"all Failed: export cluster @prod, run abc", "ping:nightly Failed: export cluster @prod, run abc"}},
		{"a schedule without a ping", runs.Run{By: runs.Principal{Source: runs.FromSchedule, ID: "silent"}, State: runs.Succeeded}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := newRig(t, cfg)
			r := tt.run
			r.ID, r.Text, r.Request = "abc", "export cluster @prod", model.Request{Operation: "export cluster", Cluster: "prod"}
			h.write(func(tx store.Tx) error { return notify.Ended(cfg)(tx, &r) })
			if got := h.left(""); !slices.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

// A schedule that fails every few minutes is told once, then once a day, and once when it works
// again. Whoever hears only of some failures hears of its first such one.
func TestFailuresInARowAreToldOnceADay(t *testing.T) {
	t.Parallel()
	cfg := &config.Config{Notify: []config.Notify{{Name: "all", On: []string{"failed", "lost"}}, {Name: "lost", On: []string{"lost"}}, {Name: "overdue", On: []string{"overdue"}}}}
	h, at := newRig(t, cfg), time.Date(2026, 3, 27, 3, 0, 0, 0, time.UTC)
	for i, tt := range []struct {
		after time.Duration
		state runs.State
		nth   int
		want  []string
	}{
		{0, runs.Failed, 0, []string{"all Failed: version @prod, run r0"}},
		{time.Minute, runs.Failed, 2, nil},
		{2 * time.Minute, runs.Lost, 3, []string{"lost Lost: version @prod, run r2. Failures in a row: 3, since run r0."}},
		{23 * time.Hour, runs.Failed, 4, []string{"all Failed: version @prod, run r3. Failures in a row: 4, since run r0."}},
		{24 * time.Hour, runs.Succeeded, 5, []string{"all Schedule looks works again: version @prod, run r4. Failures before: 4.", "lost Schedule looks works again: version @prod, run r4. Failures before: 4."}},
		{25 * time.Hour, runs.Succeeded, 0, nil},
		{26 * time.Hour, runs.Failed, 0, []string{"all Failed: version @prod, run r6"}},
		{27 * time.Hour, runs.Succeeded, 0, nil}, // of another command
		{28 * time.Hour, runs.Failed, 0, []string{"all Failed: version @prod, run r8"}},
	} {
		r := runs.Run{ID: fmt.Sprint("r", i), By: runs.Principal{Source: runs.FromSchedule, ID: "looks"}, State: tt.state, Slot: at.Add(tt.after), Nth: tt.nth, Request: model.Request{Operation: "version", Cluster: "prod"}}
		if tt.nth > 0 {
			r.Series = "r0"
		}
		h.write(func(tx store.Tx) error { return notify.Ended(cfg)(tx, &r) })
		if got := h.left(""); !slices.Equal(got, tt.want) {
			t.Errorf("run %d: they hear %q, want %q", i, got, tt.want)
		}
		h.write(func(tx store.Tx) error {
			var sent []runs.Notification
			err := runs.EachNotification(tx, "", func(n runs.Notification) bool { sent = append(sent, n); return true })
			for _, n := range sent {
				err = errors.Join(err, runs.Notified(tx, n))
			}
			return err
		})
	}
}

func TestTargetsHearOnlyTheOutcomeOfAnAutomaticUndo(t *testing.T) {
	t.Parallel()
	cfg := &config.Config{Notify: []config.Notify{{Name: "all", On: []string{"failed"}}}}
	h := newRig(t, cfg)
	patch := runs.Run{ID: "p1", By: runs.Principal{Source: runs.FromSchedule, ID: "night"}, State: runs.Failed, Effect: model.Restart,
		Request: model.Request{Operation: "os patch", Cluster: "web"}}
	patch.Repair.Steps = []string{"u1"}
	step := runs.Run{ID: "u1", By: runs.System, After: "p1", State: runs.Failed, Request: model.Request{Operation: "os undo", Cluster: "web"}}
	ends := func(r *runs.Run) {
		h.write(func(tx store.Tx) error { return errors.Join(runs.Create(tx, &patch), notify.Ended(cfg)(tx, r)) })
	}
	ends(&patch)
	ends(&step)
	step.State = runs.Succeeded
	patch.Repair.Over, patch.Rechecked = true, &runs.Later{Text: "It was undone."}
	ends(&step)
	if got, want := h.left(""), []string{"all Failed: os patch @web, run p1. It was undone."}; !slices.Equal(got, want) {
		t.Errorf("they hear %q, want %q", got, want)
	}
}
