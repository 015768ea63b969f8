package capacity

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

func TestTheForecastAgreesWithRetention(t *testing.T) {
	for keep, every := range map[backups.Keep]time.Duration{
		{Daily: 7, Weekly: 4, Monthly: 12}:       day,
		{Last: 3, Daily: 14}:                     day,
		{Hourly: 24, Daily: 7}:                   time.Hour,
		{Weekly: 8, Within: [4]int{0, 0, 10, 0}}: 6 * time.Hour,
	} {
		var files []backups.Archive
		most := 0
		now := time.Date(2027, 1, 1, 3, 0, 0, 0, time.UTC)
		for i := range 500 {
			now = now.Add(every)
			files = append(files, backups.Archive{Run: strconv.Itoa(i), Verdict: backups.Verified, Scheduled: true, At: now})
			decisions := backups.Retain(keep, files, now)
			files = slices.DeleteFunc(files, func(a backups.Archive) bool { return decisions[a.Run].Remove })
			most = max(most, len(files))
		}
		if got := generations(keep, every); got != most {
			t.Errorf("%s: the forecast has %d files, and retention keeps up to %d", keep, got, most)
		}
	}
}

func TestTheOfferedLineFits(t *testing.T) {
	alone := config.Backup{Keep: config.Keep{Daily: 7, Weekly: 4, Monthly: 12}}
	copied := alone
	copied.Fetch = config.Locations{"/mnt/nas"}
	disk := func(files int64) []Disk {
		return []Disk{{Name: "disk", UsableSpace: files << 20, Series: []Series{{Size: 1 << 20}}}}
	}
	for want, found := range map[string]model.Findings{
		"`keep_on_host: 2`":                         Findings(copied, disk(21), disk(22)),
		"`keep_on_host: 1`":                         Findings(copied, disk(3), nil),
		"a larger disk":                             Findings(copied, disk(1), nil),
		"`keep: {daily: 3, weekly: 0, monthly: 0}`": Findings(alone, disk(5), nil),
		"`keep: {daily: 7, weekly: 4, monthly: 4}`": Findings(copied, disk(22), disk(15)),
		"another backup.fetch":                      Findings(copied, nil, disk(1)),
	} {
		if len(found) != 1 || !strings.Contains(found[0].Fix.Text, want) {
			t.Errorf("want %s, got %+v", want, found)
		}
	}
}
