package jobs_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// An import that its node never began, because the node went away just before, has wiped
// nothing.
func TestAnImportThatNeverBeganWipedNothing(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		v := h.Vault(config.Keep{})
		archive := filepath.Join(v.Cluster.Path(enginetest.Filesystem, "/mnt/nas"), "old.tgz")
		v.Export("export node " + archive)
		id := v.Run("U0ANN", "import node "+archive+" --node "+enginetest.Filesystem)
		v.Until(id, runs.Awaiting)
		v.DiesWhen(id, func(r runs.Run, _ runs.Approval) bool { return len(r.Steps) > 1 && !r.Steps[1].Started.IsZero() })
		v.Press("U0BOB", id, true)
		v.Away(time.Hour)
		r := v.Until(id, runs.Failed)
		v.Called(0, "data", "import")
		if why := r.Why(); !strings.Contains(why, "Nothing was imported, and nothing was wiped") || strings.Contains(r.Next.Text, "part of the data") {
			t.Errorf("%s\nNext: %s", why, r.Next)
		}
	})
}

// An import that has probably worked isn't offered again: it would wipe what came since.
func TestAnImportThatMayHaveWorkedIsNotOfferedAgain(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	archive := filepath.Join(v.Cluster.Path(enginetest.Filesystem, "/mnt/nas"), "old.tgz")
	v.Export("export node " + archive)
	v.Fault("exit", "1:history")
	v.Fault("nolog", "yes")
	id := v.Run("U0ANN", "import node "+archive+" --node "+enginetest.Filesystem)
	v.Until(id, runs.Awaiting)
	v.Press("U0BOB", id, true)
	if r := v.Until(id, runs.Unconfirmed); strings.Contains(r.Next.Text, "retry") {
		t.Errorf("%s\nNext: %s", r.Why(), r.Next)
	}
}

// Where only another node's clock is wrong, what alsbot ran there isn't somebody else's either.
func TestAWrongClockOfANodeMakesNoOthers(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	v.Export("export cluster")
	date := filepath.Join(v.Cluster.Home(enginetest.Filesystem), "bin", "date")
	must(t, os.WriteFile(date, []byte("#!/bin/sh\nexec /bin/date -d '1 hour' \"$@\"\n"), 0o755))
	must(t, v.Cluster.Update(func(s *node.State) {
		for i := range s.History {
			if s.History[i].Node == enginetest.Filesystem {
				s.History[i].Time = s.History[i].Time.Add(time.Hour)
			}
		}
	}))
	if c := night(v.Rig); len(c.Others) > 0 || !strings.Contains(strings.Join(c.Unread, "; "), "the clock of 10.0.0.11 is 1 h off") {
		t.Errorf("run by others, not by alsbot: %v; unread: %s", c.Others, c.Unread)
	}
}

// A store that was put back to last night doesn't know what ran since: it doesn't catch up on
// that, and doesn't call a backup failed that is there.
func TestARestoredStoreCatchesUpOnNothing(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		v := h.Vault(config.Keep{})
		changed(h, func(c *config.Config) {
			c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: "0 0 * * *", Timezone: "UTC", Command: "export cluster", CatchUp: 72 * time.Hour}}
		})
		v.Pass(0)
		var snapshot bytes.Buffer
		must(t, v.Store.Snapshot(t.Context(), &snapshot))
		midnight := enginetest.Monday.Add(12 * time.Hour)
		v.Away(13 * time.Hour)
		id := settled(v.Rig, "nightly", midnight.Add(-time.Second))[0].Run
		v.Until(id, runs.Succeeded)
		v.Stop()
		must(t, os.WriteFile(v.Config.Store.Path, snapshot.Bytes(), 0o600))
		v.Offline(func(tx store.Tx) error { return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "restored"}) })
		rows := settled(v.Rig, "nightly", midnight.Add(-time.Second))
		if rows[0].Run != "" {
			r := v.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed, runs.Lost)
			t.Errorf("%s %s: %s\nNext: %s", rows[0].Outcome, r.State, r.Why(), r.Next)
		}
	})
}
