package crowds

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/crowd"
	"alsbot/sim/sweep"
)

var keptBackups = flag.Int("kept", 3, "how many backups each series keeps; the default retention keeps up to 23")

func TestScheduledBackupsOfManyHosts(t *testing.T) {
	sweep.Slow(t)
	const seriesOfAHost = 5
	hosts, kept := 12, *keptBackups
	if sweep.Whole() { // These are as many series as the manual allows.
		hosts = 200
	}
	all := hosts * seriesOfAHost
	more := fmt.Sprintf(`defaults: {backup: {sources: [{postgresql: all}], keep: {last: %d, daily: 0, weekly: 0, monthly: 0}}}
schedules: [{name: hourly, cluster: web, cron: "10 * * * *", command: backup}]
`, kept)
	onSite(t, setup{hosts: crowd.New().Add(hosts, "web"), more: more}, func(s site) {
		s.Sleep(time.Duration(kept+1) * time.Hour)
		s.only("with too many or too few backups", "", func(h crowd.Host) bool { return len(h.Backups) != kept*seriesOfAHost })
		s.ends(s.ask("backups --node web7 --of b"), runs.Succeeded, fmt.Sprintf("%d backups, the newest first", kept))

		id := s.ask("backup")
		s.Sleep(crowd.DumpTime * 5 / 2)
		s.Stop()
		s.CutPower("web3")
		s.Change("web3", func(h *crowd.Host) { h.Down = false })
		s.Start()
		s.ends(id, runs.Failed, "No backup of c (PostgreSQL 15/main) on web3", fmt.Sprintf("%d of %d backups", all-1, all))
	})
}
