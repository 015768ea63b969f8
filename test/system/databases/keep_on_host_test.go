//go:build full

package databases

import (
	"fmt"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

// A night is one run of a schedule here, and `last` stands in for the days of the default retention.
func TestTenNightsOnASmallDisk(t *testing.T) {
	sweep.Nightly(t)
	keys := "directory: /srv/disk/backups, sources: [{paths: /srv/disk/uploads}], keep: {last: 10}, " + encryptedCopies(t)
	s := newSite(t, 1, keys)
	n := s.web1
	n.Run(`mkdir /srv/disk; mount -t tmpfs -o size=10m disk /srv/disk; mkdir /srv/disk/uploads
		head -c 2M /dev/urandom >/srv/disk/uploads/photo`)
	s.says("warn .*won't fit on web1.*unless the files compress.*keep_on_host: 1", "check", "--connect")

	seen := map[string]bool{}
	night := func(state runs.State, patterns ...string) runs.Run {
		t.Helper()
		o := options(1, keys)
		o.Config = fmt.Sprintf(`schedules: [{name: backup, cluster: web, cron: "%d * * * * *", command: backup}]`, (time.Now().Second()+4)%60)
		s.Reconfigure(o)
		id := ""
		s.Await("the backup", func() bool {
			for _, r := range s.Runs() {
				if r.By.Source == runs.FromSchedule && !seen[r.ID] {
					id = r.ID
				}
			}
			return id != ""
		})
		seen[id] = true
		return s.ends(id, state, patterns...)
	}
	first := ids(night(runs.Succeeded, "won't fit on web1"))["/srv/disk/uploads"]
	s.says(`warn .*won't fit on web1: it needs \d+ MiB, and`, "check", "--connect")
	night(runs.Succeeded)
	night(runs.Succeeded)
	night(runs.Failed, "too little room")

	keys += ", keep_on_host: 1"
	s.Reconfigure(options(1, keys))
	hasOneFile := func() bool { return n.Run("ls /srv/disk/backups | wc -l") == "1" }
	s.Await("room on the full disk", hasOneFile)
	for range 6 {
		if v := night(runs.Succeeded).Verdict; v.Concern {
			t.Error(v.Summary)
		}
		s.Await("the removal of the older file", hasOneFile)
	}
	s.Reconfigure(options(1, keys))
	restore := s.do("restore "+first, runs.Succeeded, "used a copy")
	n.Run("cmp /srv/disk/uploads/photo /srv/disk/backups/restored-$1/srv/disk/uploads/photo", restore.ID)
	s.equal("the copies in the homes", n.Run("find /home -name '*.tgz' -o -name '*.zst'"), "")
}
