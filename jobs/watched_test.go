package jobs_test

import (
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/clusteridentity"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// A change may have waited for a window for days. What was seen of the roles before it
// began no longer holds.
func TestAChangeThatWaitedForDaysOutdatesALook(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) { c.Approval.ExpiresAfter = 7 * 24 * time.Hour }, func(t *testing.T, h *enginetest.Rig) {
		id := h.Until(h.Run("U0ANN", "stop dea"), runs.Awaiting).ID
		h.Away(2 * 24 * time.Hour)
		h.Until(h.Run("U0ANN", "version"), runs.Succeeded)
		h.Away(3 * 24 * time.Hour)
		h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
		h.Until(h.Run("U0ANN", "patch status"), runs.Succeeded)
		h.Pass(time.Second)
		h.Fault("silent", "yes:stop")
		h.Press("U0BOB", id, true)
		h.Begun(id)
		if w, err := h.Engine.Watched(t.Context(), "prod"); err != nil || w.Roles == nil || w.Roles.Since != id {
			t.Errorf("%v, %+v", err, w.Roles)
		}
		h.Ask("U0ANN", "cancel "+id)
		h.Until(id, runs.Cancelled)
	})
}

// A look of a clock that was ahead is not the newest one until that day.
func TestALookOfAClockThatWasAheadHidesNoLaterOne(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	wrong := h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
	must(t, h.Ledger.Amend(t.Context(), wrong.ID, func(r *runs.Run) {
		r.Started, r.Ended = r.Started.AddDate(0, 0, 1), r.Ended.AddDate(0, 0, 1)
	}))
	change := h.Run("U0ANN", "restart router")
	h.Until(change, runs.Awaiting)
	h.Press("U0BOB", change, true)
	h.Until(change, runs.Succeeded)
	must(t, h.Ledger.Amend(t.Context(), change, func(r *runs.Run) { r.Ended = r.Ended.AddDate(0, 0, 1) }))
	right := h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
	if w, err := h.Engine.Watched(t.Context(), "prod"); err != nil || w.Roles == nil || w.Roles.Run != right.ID || w.Roles.Since != "" {
		t.Errorf("the last look is run %s, and Nagios has %+v, %v", right.ID, w.Roles, err)
	}
}

// What was seen an hour ago says nothing once a later look has failed.
func TestALookThatFailedOutdatesTheOneBefore(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
	h.Fault("down@10.0.0.10", "yes")
	failed := h.Until(h.Run("U0ANN", "status"), runs.Failed)
	if w, err := h.Engine.Watched(t.Context(), "prod"); err != nil || w.Roles == nil || w.Roles.Failed != failed.ID {
		t.Errorf("run %s has failed, and Nagios has %+v, %v", failed.ID, w.Roles, err)
	}
}

// What the daily report has seen is what alsbot saw last.
func TestWhatTheDailyReportSawCounts(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
	h.Until(h.Run("U0ANN", "patch status"), runs.Succeeded)
	must(t, h.Cluster.SetRole("10.0.0.10", "router", "FATAL"))
	id := h.Run("U0DAN", "daily")
	h.Until(id, runs.Succeeded)
	w, err := h.Engine.Watched(t.Context(), "prod")
	if err != nil || w.Roles == nil || w.Roles.Run != id || w.Roles.Data.Roles.Down != 1 || !strings.Contains(w.Roles.Summary, "FATAL") || w.Patches == nil || w.Patches.Run != id {
		t.Errorf("%v: roles %+v, patches %+v", err, w.Roles, w.Patches)
	}
}

// So is what a plan's checks have seen.
func TestWhatAPlanSawCounts(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
	must(t, h.Cluster.SetRole("10.0.0.10", "router", "FATAL"))
	id := h.Run("U0ANN", "plan restart dea")
	h.Until(id, runs.Succeeded)
	if w, err := h.Engine.Watched(t.Context(), "prod"); err != nil || w.Roles == nil || w.Roles.Run != id || w.Roles.Data.Roles.Down != 1 {
		t.Errorf("%v: roles %+v", err, w.Roles)
	}
}

// What was recorded of a cluster isn't told of another one that has got its name. A core
// with another address is the same by its host key.
func TestAnotherClusterOfTheSameName(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	v.Export("export cluster")
	v.Until(v.Run("U0ANN", "status"), runs.Succeeded)
	core, keys := v.Config.Clusters[0].Core, v.Config.Clusters[0].KnownHosts
	known, err := os.ReadFile(keys)
	must(t, err)
	host, port, _ := net.SplitHostPort(core)
	moved := strings.ReplaceAll(string(known), "["+host+"]:"+port, "[127.0.0.1]:"+port)
	for _, tt := range []struct {
		core, known string
		same        bool
	}{
		{"127.0.0.1:" + port, moved, true},
		{"127.0.0.9:1", string(known), true}, // it hasn't answered yet
		{v.Cluster.Addr(enginetest.Filesystem), string(known), false},
		{core, string(known), true},
	} {
		v.Offline(func(store.Tx) error {
			v.Config.Clusters[0].Core = tt.core
			return os.WriteFile(keys, []byte(tt.known), 0o600)
		})
		must(t, clusteridentity.Register(t.Context(), v.Store, v.Config, time.Now()))
		w, err := v.Engine.Watched(t.Context(), "prod")
		if err != nil || (w.Backup != nil) != tt.same || (w.Former == nil) != tt.same || (w.Newest != nil) != tt.same || (w.Roles != nil) != tt.same {
			t.Errorf("%s: %v, backup %v, newest %v, roles %+v", tt.core, err, w.Backup, w.Newest, w.Roles)
		}
	}
}

// A node can hold back what a run reads at its end. What alsbot has begun to read since is newer.
func TestALookAtTheEndOfARunHidesNoNewerOne(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	change := h.Run("U0ANN", "restart router")
	h.Until(change, runs.Awaiting)
	h.Press("U0BOB", change, true)
	h.Until(change, runs.Succeeded)
	must(t, h.Cluster.SetRole("10.0.0.11", "mysql", "FATAL"))
	newer := h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
	must(t, h.Ledger.Amend(t.Context(), change, func(r *runs.Run) { r.Ended = time.Now().UTC() }))
	if w, err := h.Engine.Watched(t.Context(), "prod"); err != nil || w.Roles == nil || w.Roles.Run != newer.ID || w.Roles.Since != "" {
		t.Errorf("run %s has read the roles last, and Nagios has %+v, %v", newer.ID, w.Roles, err)
	}
}

// Nor does what a plan or the daily report has read, and a report that got an old answer tells the newer one.
func TestAnOlderLookReplacesNoNewerOne(t *testing.T) {
	t.Parallel()
	dir, newer := t.TempDir(), ""
	enginetest.BubbleAt(t, enginetest.Monday.Add(40*time.Second), dir, nil, func(t *testing.T, h *enginetest.Rig) {
		must(t, h.Cluster.SetRole("10.0.0.11", "mysql", "FATAL"))
		newer = h.Until(h.Run("U0ANN", "plan restart dea"), runs.Succeeded).ID
		must(t, h.Cluster.SetRole("10.0.0.11", "mysql", "RUNNING"))
	})
	enginetest.BubbleAt(t, enginetest.Monday, dir, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Until(h.Run("U0ANN", "plan restart dea"), runs.Succeeded)
		daily := h.Until(h.Run("U0ANN", "daily"), runs.Succeeded)
		if w, err := h.Engine.Watched(t.Context(), "prod"); err != nil || w.Roles == nil || w.Roles.Run != newer {
			t.Errorf("%+v, %v", w.Roles, err)
		}
		if text := details(h, daily); !strings.Contains(text, "mysql on 10.0.0.11 is FATAL") {
			t.Error(text)
		}
	})
}

// What the daily report couldn't read isn't known to be as it was before.
func TestWhatTheDailyReportCouldNotReadCounts(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
	h.Until(h.Run("U0ANN", "patch status"), runs.Succeeded)
	h.Fault("crash", "yes:status")
	h.Fault("exit", "1:process list")
	daily := h.Run("U0ANN", "daily")
	h.Until(daily, runs.Succeeded)
	w, err := h.Engine.Watched(t.Context(), "prod")
	if err != nil || w.Roles == nil || w.Roles.Failed != daily {
		t.Errorf("run %s couldn't read the roles, and Nagios has %+v, %v", daily, w.Roles, err)
	}
	h.Fault("crash", "")
	h.Until(h.Run("U0ANN", "daily"), runs.Succeeded)
	if w, err := h.Engine.Watched(t.Context(), "prod"); err != nil || w.Roles.Failed != "" || w.Patches.Failed != "" {
		t.Errorf("it could read all since, and Nagios has %+v, %+v, %v", w.Roles, w.Patches, err)
	}
}
