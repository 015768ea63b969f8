package notify_test

import (
	"errors"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/notify"
	"alsbot/internal/runs"
	"alsbot/store"
)

// The run on @eu has succeeded. What the monitor hears depends on @us.
func TestOneClustersSuccessHidesNoOthersFailure(t *testing.T) {
	t.Parallel()
	member := func(cluster string) config.Schedule {
		return config.Schedule{Name: "nightly", Group: "production", Cluster: cluster, Ping: "https://hc.example/uuid"}
	}
	cfg := &config.Config{Schedules: []config.Schedule{member("eu"), member("us")}}
	slot := time.Date(2027, 1, 11, 3, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		at    time.Time  // the last slot on @us
		state runs.State // the state of that slot's run; "" if the slot was skipped
		want  runs.Signal
	}{
		"succeeded":       {slot, runs.Succeeded, runs.SignalSuccess},
		"failed":          {slot, runs.Failed, runs.SignalFail},
		"cancelled":       {slot, runs.Cancelled, runs.SignalFail},
		"skipped":         {slot, "", runs.SignalFail},
		"still running":   {slot, runs.Running, ""},
		"not yet started": {slot.AddDate(0, 0, -1), runs.Succeeded, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var got runs.Signal
			newRig(t, cfg).write(func(tx store.Tx) (err error) {
				row := runs.Slot{At: tt.at, Outcome: runs.SlotSkipped}
				if tt.state != "" {
					row.Outcome, row.Run = runs.SlotRan, "other"
					err = store.Bucket[runs.Run]{Name: "runs"}.Put(tx, "other", runs.Run{ID: "other", State: tt.state})
				}
				r := runs.Run{ID: "own", State: runs.Succeeded, Slot: slot, Request: model.Request{Cluster: "eu"},
					By: runs.Principal{Source: runs.FromSchedule, ID: "nightly"}}
				return errors.Join(err, runs.PutSlot(tx, "nightly @us", row),
					runs.Schedules.Put(tx, "nightly @us", runs.Schedule{Name: "nightly @us", Last: tt.at}), notify.Ended(cfg)(tx, &r),
					runs.EachNotification(tx, runs.PingOf("nightly"), func(n runs.Notification) bool { got += n.Signal; return true }))
			})
			if got != tt.want {
				t.Errorf("the monitor hears %q, want %q", got, tt.want)
			}
		})
	}
}
