package enginetest

import (
	"log/slog"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/direct"
	"alsbot/sim/node"
	"alsbot/store"
)

// Monday is when a Bubble begins.
var Monday = time.Date(2000, time.January, 3, 12, 0, 0, 0, time.UTC)

// Bubble is New in simulated time, on a cluster without SSH. Time passes only while the test and alsbot both wait.
func Bubble(t *testing.T, change func(*config.Config), test func(t *testing.T, h *Rig)) {
	t.Helper()
	BubbleAt(t, Monday, t.TempDir(), change, test)
}

// BubbleAt is a Bubble that begins at another time, from the year 2000 on, with the store and the nodes that an earlier one has left
// in dir. That is how a clock is set back. The nodes have forgotten their durable commands.
func BubbleAt(t *testing.T, at time.Time, dir string, change func(*config.Config), test func(t *testing.T, h *Rig)) {
	t.Helper()
	bubble(t, at, dir, node.Options{}, change, test)
}

// HostsBubble is a Bubble whose cluster consists of the plain hosts web1, web2 and web3.
func HostsBubble(t *testing.T, change func(*config.Config), test func(t *testing.T, h *Rig)) {
	t.Helper()
	bubble(t, Monday, t.TempDir(), node.Options{Hosts: true}, change, test)
}

// HostsBubbleOf is a HostsBubble with other hosts.
func HostsBubbleOf(t *testing.T, hosts []node.Spec, change func(*config.Config), test func(t *testing.T, h *Rig)) {
	t.Helper()
	bubble(t, Monday, t.TempDir(), node.Options{Hosts: true, Nodes: hosts}, change, test)
}

func bubble(t *testing.T, at time.Time, dir string, nodes node.Options, change func(*config.Config), test func(t *testing.T, h *Rig)) {
	t.Helper()
	nodes.Dir = filepath.Join(dir, "nodes")
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(at))
		c, err := direct.Start(nodes)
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
	if h.life.fatal != nil && !h.life.over.Load() {
		h.T.Fatal("the moment at which alsbot was to die has not come")
	}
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
