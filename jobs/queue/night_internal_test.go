package queue

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/runs"
	"alsbot/store"
)

func TestOnlyASuccessLetsAScheduleGoOnToItsNextCluster(t *testing.T) {
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"), store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	at := time.Now()
	for _, state := range []runs.State{runs.Succeeded, runs.Unconfirmed, runs.Failed, runs.Cancelled, runs.Lost, runs.Expired, runs.Void} {
		s := config.Schedule{Name: string(state), Cluster: "eu"}
		var leader gate.Leader
		err := st.Update(t.Context(), func(tx store.Tx) (err error) {
			unwritten := errors.Join(runs.Create(tx, &runs.Run{ID: s.Name, State: state}),
				runs.PutSlot(tx, s.Key(), runs.Slot{At: at, Outcome: runs.SlotRan, Run: s.Name}))
			leader, err = leaderOfSchedule(tx, s, at)
			return errors.Join(err, unwritten)
		})
		if stops := leader.Failure != ""; err != nil || leader.Open || stops != (state != runs.Succeeded) {
			t.Errorf("after a cluster whose run is %s: %+v (%v)", state, leader, err)
		}
	}
}
