package jobs_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/config"
	"alsbot/runs"
	"alsbot/sim/node"
	"alsbot/store"
	"alsbot/upkeep/enginetest"
)

// An import that its node never began, because the node went away just before, has wiped
// nothing.
func TestAnImportThatNeverBeganWipedNothing(t *testing.T) {
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	archive := filepath.Join(v.Cluster.Path(enginetest.Filesystem, "/mnt/nas"), "old.tgz")
	v.Export("export node " + archive)
	id := v.Run("U0ANN", "import node "+archive+" --node "+enginetest.Filesystem)
	v.Until(id, runs.Awaiting)
	v.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		if err != nil {
			return err
		}
		r.Queued = time.Now().UTC()
		if err := commenced(tx, &r); err != nil {
			return err
		}
		done, long := 0, r.Queued.Add(-time.Hour)
		r.Steps[0].Sent, r.Steps[0].Begun, r.Steps[0].Exit, r.Steps[0].Started, r.Steps[0].Ended = true, true, &done, long, long
		r.Steps[1].Started = long
		if err := enginetest.Records.Put(tx, id, r); err != nil {
			return err
		}
		return store.Bucket[runs.State]{Name: "runs.active"}.Put(tx, id, r.State)
	})
	r := v.Until(id, runs.Failed)
	v.Called(0, "data", "import")
	if why := r.Why(); !strings.Contains(why, "Nothing was imported, and nothing was wiped") || strings.Contains(r.Next.Text, "part of the data") {
		t.Errorf("%s\nNext: %s", why, r.Next)
	}
}

// An import that has probably worked isn't offered again: it would wipe what came since.
func TestAnImportThatMayHaveWorkedIsNotOfferedAgain(t *testing.T) {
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
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	v.Offline(func(store.Tx) error {
		v.Config.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: "0 0 * * *", Timezone: "UTC", Command: "export cluster", CatchUp: 72 * time.Hour}}
		return nil
	})
	settled(v.Rig, "nightly", time.Now().Add(-time.Hour))
	v.Offline(func(tx store.Tx) error {
		s, _, err := schedulesOf.Get(tx, "nightly")
		s.Last = s.Last.AddDate(0, 0, -1)
		return errors.Join(err, schedulesOf.Put(tx, "nightly", s))
	})
	midnight := time.Now().UTC().Truncate(24 * time.Hour)
	id := settled(v.Rig, "nightly", midnight.Add(-time.Second))[0].Run
	v.Until(id, runs.Succeeded)
	v.Offline(func(tx store.Tx) error {
		s, _, err := schedulesOf.Get(tx, "nightly")
		s.Last, s.Run = s.Last.AddDate(0, 0, -1), ""
		return errors.Join(err, schedulesOf.Put(tx, "nightly", s), enginetest.Records.Delete(tx, id),
			slotsOf.Delete(tx, "nightly/"+runs.TimeKey(midnight)), runs.Note(tx, runs.Entry{By: runs.System, Action: "restored"}))
	})
	rows := settled(v.Rig, "nightly", midnight.Add(-time.Second))
	if rows[0].Run != "" {
		r := v.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed, runs.Lost)
		t.Errorf("%s %s: %s\nNext: %s", rows[0].Outcome, r.State, r.Why(), r.Next)
	}
}
