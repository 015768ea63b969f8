package housekeeping_test

import (
	"os"
	"strings"
	"testing"

	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// Another replica may have served when a copy was made: that it isn't on this host doesn't mean
// that it is gone.
func TestACopyOnTheHostOfAnotherReplicaIsNotGone(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{Last: 5})
	v.Config.Store.Engine = "etcd"
	disk := v.Dir
	if own, err := os.MkdirTemp("/dev/shm", "alsbot"); err == nil { // a filesystem of the host's own, as /var often is
		disk = own
		t.Cleanup(func() { _ = os.RemoveAll(own) })
	}
	v.Fetching(disk)
	var all []runs.Backup
	for range 2 {
		b := v.Export("export cluster")
		v.Eventually("backups", "the copy of "+b.Run, func(tx store.Tx) (bool, error) {
			b, err := enginetest.FindBackup(tx, b.Run)
			return len(b.Copies) == 1, err
		})
		all = append(all, v.Archive(b.Run))
	}
	first, second := all[0], all[1]
	if here, _ := os.Hostname(); first.Copies[0].Host != here {
		t.Fatalf("the copy is on %q", first.Copies[0].Host)
	}
	v.Offline(func(tx store.Tx) error { // as another host sees it
		if err := os.Remove(first.Copies[0].Place); err != nil {
			return err
		}
		return runs.UpdateBackups(tx, "prod", func(b runs.Backup) (runs.Backup, bool) {
			b.Copies[0].Host = "another"
			return b, b.Run == first.Run
		})
	})
	v.Export("export cluster") // by now alsbot has looked after the copies
	now := v.Archive(first.Run)
	if len(now.Copies) != 1 || len(v.Archive(second.Run).Copies) != 1 || now.Copies[0].Seen != "" || now.Copies[0].Away.IsZero() {
		t.Fatalf("on record are %+v", now.Copies)
	}
	if says := strings.Join(v.Posted(), "\n"); !strings.Contains(says, "stored on another") || strings.Contains(says, "size has changed") {
		t.Errorf("the channel hears %s", says)
	}
	if found, err := copies.Read(t.Context(), v.Config, v.Config.Clusters[0], now.Copies[0]); err == nil || !strings.Contains(err.Error(), "stored on another") {
		t.Errorf("a reading says %+v, %v", found, err)
	}
}
