package housekeeping_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/housekeeping"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// ended returns the kinds of the rows that the end of runs adds to the outbox.
func ended(t *testing.T, cfg *config.Config, prepare func(store.Tx) error, all ...runs.Run) []string {
	t.Helper()
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	err = st.Update(t.Context(), func(tx store.Tx) error {
		err := prepare(tx)
		for _, r := range all {
			for _, hook := range housekeeping.Hooks(cfg) {
				err = errors.Join(err, hook(tx, &r))
			}
		}
		return err
	})
	rows, bad := runs.NewLedger(st).Outbox(t.Context(), 100)
	if err != nil || bad != nil {
		t.Fatal(err, bad)
	}
	var kinds []string
	for _, row := range rows {
		kinds = append(kinds, string(row.Kind)+" "+row.Run)
	}
	return kinds
}

// A requester is mentioned when an end is bad or late, and not when they have the
// answer before their eyes.
func TestRequestersAreMentioned(t *testing.T) {
	t.Parallel()
	cfg := &config.Config{Notices: []config.Notice{
		{Channel: "*", Mention: []string{"failed", "rejected"}, After: time.Minute}, {Channel: "C0QUIET"},
	}}
	asked := time.Now().Add(-time.Hour)
	base := runs.Run{ID: "r", By: runs.Principal{Source: runs.FromSlack, ID: "U0ANN"}, Effect: model.Restart, State: runs.Failed,
		Asked: asked, Started: asked, Ended: asked.Add(10 * time.Second), Origin: runs.Origin{Channel: "C0PROD"}}
	for name, tt := range map[string]struct {
		change func(r *runs.Run)
		want   bool
	}{
		"failed":                 {func(*runs.Run) {}, true},
		"refused at once":        {func(r *runs.Run) { r.Started, r.Digest = time.Time{}, "d" }, false},
		"rejected":               {func(r *runs.Run) { r.State, r.Started = runs.Rejected, time.Time{} }, true},
		"worked":                 {func(r *runs.Run) { r.State = runs.Succeeded }, false},
		"worked, late":           {func(r *runs.Run) { r.State, r.Ended = runs.Succeeded, asked.Add(2*time.Minute) }, true},
		"a read failed":          {func(r *runs.Run) { r.Effect = model.Read }, false},
		"cancelled by requester": {func(r *runs.Run) { r.Cancel, r.Ended = &runs.Vote{By: r.By}, asked.Add(time.Hour) }, false},
		"a quiet channel":        {func(r *runs.Run) { r.Origin.Channel = "C0QUIET" }, false},
		"on the command line":    {func(r *runs.Run) { r.By.Source = runs.FromLocal }, false},
	} {
		r := base
		tt.change(&r)
		got := ended(t, cfg, func(store.Tx) error { return nil }, r)
		if mentioned := strings.Contains(strings.Join(got, ","), "notice r"); mentioned != tt.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

// The failures of a schedule in a row are counted, and its recovery is said once.
func TestFailuresOfAScheduleAreCounted(t *testing.T) {
	t.Parallel()
	var all []runs.Run
	for i, state := range []runs.State{runs.Failed, runs.Cancelled, runs.Lost, runs.Succeeded, runs.Succeeded, runs.Failed} {
		all = append(all, runs.Run{ID: fmt.Sprint("r", i), By: runs.Principal{Source: runs.FromSchedule, ID: "nightly"}, State: state})
	}
	met := func(tx store.Tx) error { return runs.Schedules.Put(tx, "nightly", runs.Schedule{Name: "nightly"}) }
	if got := fmt.Sprint(ended(t, &config.Config{}, met, all...)); got != "[notice r3]" {
		t.Errorf("it says %s", got)
	}
}

// Approvers are reminded once, when half of a request's time is over.
func TestApproversAreReminded(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		id := h.Until(h.Run("U0ANN", "patch install"), runs.Awaiting).ID
		reminders := func() (n int) {
			rows, err := h.Ledger.Outbox(t.Context(), 1000)
			if err != nil {
				t.Fatal(err)
			}
			for _, row := range rows {
				if row.Kind == runs.PostReminder && row.Run == id {
					n++
				}
			}
			return n
		}
		if h.Pass(29 * time.Minute); reminders() > 0 {
			t.Error("they are reminded too early")
		}
		h.Pass(2 * time.Minute)
		h.Eventually("reminded", "the reminder", func(tx store.Tx) (bool, error) {
			v, err := tx.Get("reminded", id)
			return v != nil, err
		})
		h.Restart()
		h.Pass(5 * time.Minute)
		if n := reminders(); n != 1 {
			t.Errorf("they are reminded %d times", n)
		}
	})
}
