package enginetest

import (
	"log/slog"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/config"
	"alsbot/runs"
	"alsbot/sim/direct"
	"alsbot/sim/node"
	"alsbot/store"
)

// Bubble is New in simulated time, on a cluster without SSH. The test begins on Monday, 3 January 2000, at noon UTC.
// Time passes only while the test and alsbot both wait.
func Bubble(t *testing.T, change func(*config.Config), test func(t *testing.T, h *Rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(60 * time.Hour)
		dir := t.TempDir()
		c, err := direct.Start(node.Options{Dir: filepath.Join(dir, "nodes")})
		if err != nil {
			t.Fatal(err)
		}
		h := &Rig{T: t, Cluster: c.Cluster, Direct: c}
		h.begin(dir, c.Config("prod"), c, change)
		test(t, h)
	})
}

// Pass lets simulated time pass, and returns when alsbot has done all that is due by then.
func (h *Rig) Pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// Away stops alsbot when it has done all that is due, lets simulated time pass, and starts it again.
// The commands on the nodes go on meanwhile.
func (h *Rig) Away(d time.Duration) {
	h.T.Helper()
	h.Pass(0)
	h.Stop()
	h.Pass(d)
	h.Open()
}

// Simulated runs an engine without nodes in a bubble of simulated time, on
// what before has written to the store, until then returns.
func Simulated(t *testing.T, cfg *config.Config, log *slog.Logger, before func(store.Tx) error, then func(*Rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"), store.Ballast(0))
		if err != nil {
			t.Fatal(err)
		}
		if err := st.Update(t.Context(), before); err != nil {
			t.Fatal(err)
		}
		h := &Rig{T: t, Config: cfg, ended: map[string]int{}}
		h.Parts, h.halt = Assemble(t, cfg, st, &Groups{}, log, func(runs.Run) {})
		then(h)
		h.Stop()
	})
}
