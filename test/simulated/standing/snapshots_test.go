package standing

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

func withSnapshots(c bubble.Config, keys string) bubble.Config {
	if !strings.Contains(keys, "age_recipients") {
		keys += ", encrypt: false"
	}
	c.Store = "snapshots: {" + keys + "}"
	return c
}

func TestSnapshotsAreDailyAndWatched(t *testing.T) {
	sweep.Slow(t)
	near, far := t.TempDir(), filepath.Join(t.TempDir(), "nas")
	if err := os.Mkdir(far, 0o700); err != nil {
		t.Fatal(err)
	}
	play(t, withSnapshots(site(1, shop, nightly), fmt.Sprintf("to: [%q, %q], keep: 3", near, far)), func(m team) {
		other := filepath.Join(near, "alsbot-snapshot-another-20200101T000000Z.db")
		m.must(os.WriteFile(other, []byte("of another installation"), 0o600))
		m.Sleep(4 * day)
		m.files(3, far+"/alsbot-snapshot-*Z.db")
		m.files(3, far+"/.alsbot/*")
		m.files(1, other)
		m.do("daily", runs.Succeeded)
		m.See("Snapshot of alsbot's store: .* read back in 2 of 2 locations")
		m.matches(m.ownProblems(), "^$")

		m.must(os.Rename(far, far+".away"))
		m.Sleep(day + 3*time.Hour)
		m.matches(m.ownProblems(), "is missing in .*/nas .*no such file")
		m.do("daily", runs.Succeeded)
		m.See("alsbot itself: the snapshot of its store is missing")
		m.must(os.Rename(near, near+".away"))
		m.Sleep(day)
		m.matches(m.ownProblems(), "has failed, and the last good one is")
		m.told(0, "Solved")

		m.must(os.Rename(near+".away", near))
		m.must(os.Rename(far+".away", far))
		m.Sleep(2 * time.Hour)
		m.told(1, "Solved: alsbot's store has a snapshot again")
		m.files(3, far+"/alsbot-snapshot-*Z.db")
	})
}

func TestARestoredStoreDropsNoWaitingChangeInSilence(t *testing.T) {
	play(t, site(1, shop, ""), func(m team) {
		planned := m.do(`backup --at "2027-01-09 23:00 UTC"`, runs.Queued)
		m.UpdateStore(func(tx store.Tx) error { return auditlog.Note(tx, auditlog.Entry{By: runs.System, Action: "restored"}) })
		m.Start()
		m.Sleep(time.Minute)
		m.told(1, "won't start, because alsbot's store was restored.*retry "+planned.ID)
		again := m.Say(scene.Ann, "retry "+planned.ID)
		m.Sleep(time.Hour)
		if r := m.Run(again.Run); r.State != runs.Queued || !r.At.Equal(planned.At) {
			t.Errorf("the retry is %s, for %s", r.State, r.At)
		}
	})
}
