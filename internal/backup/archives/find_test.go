package archives_test

import (
	"fmt"
	"testing"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/opstest"
)

// The last verified backup is one that is somewhere, as far as its places say.
func TestFindBackup(t *testing.T) {
	t.Parallel()
	today := time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		name, node string
		copy       backups.Copy
		want       string // the run, and whether alsbot can't see it
	}{
		{"on its node", "f0=1073741824\nf1=1073741824\n", backups.Copy{Seen: backups.Missing}, "new false"},
		{"gone, with a copy", "f0=missing\nf1=1073741824\n", backups.Copy{Seen: backups.Present}, "new false"},
		{"gone, and its copy away", "f0=missing\nf1=1073741824\n", backups.Copy{Away: today}, "new true"},
		{"gone, and its copy too", "f0=missing\nf1=1073741824\n", backups.Copy{Seen: backups.Missing}, "old false"},
		{"all are gone", "f0=missing\nf1=missing\n", backups.Copy{Seen: backups.Missing}, ""},
		{"no answer, and its copy gone", "", backups.Copy{Seen: backups.Missing}, "new true"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			last := opstest.ArchiveWithCopies("new", today, "/one")
			c := opstest.ClusterWithBackups("/mnt/nas", opstest.ArchiveWithCopies("old", today.AddDate(0, 0, -1), "/one"), last)
			c.History.Backup = &last
			var rs model.Results
			for _, s := range archives.BackupProbes(c) {
				rs = append(rs, model.Result{Key: s.Key, Node: s.Node, Output: []byte("dir=/mnt/nas\n" + tt.node)})
			}
			c, news := archives.FindBackup(c, rs, func(one backups.Copy) backups.Copy {
				found := tt.copy
				found.Place = one.Place
				return found
			})
			got := ""
			if b := c.History.Backup; b != nil {
				got = fmt.Sprint(b.Run, " ", b.Unseen() != "")
			}
			if got != tt.want {
				t.Errorf("it is %q, not %q; news: %+v", got, tt.want, news)
			}
		})
	}
}
