package backup_test

import (
	"testing"
	"time"

	"alsbot/internal/model/backups"
	"alsbot/internal/ops/opstest"
)

// An export while the alsbot host's clock is a month ahead makes no earlier archive old.
func TestAClockThatIsAheadAgesNoBackup(t *testing.T) {
	for _, tt := range []struct {
		ahead time.Duration
		goes  bool
	}{{0, true}, {31 * 24 * time.Hour, false}} {
		dir, now := t.TempDir(), time.Now().UTC()
		c := opstest.ClusterWithBackups(dir, opstest.WriteArchive(t, dir, "old", now.AddDate(0, 0, -3)),
			opstest.WriteArchive(t, dir, "new", now.Add(tt.ahead-time.Hour)))
		c.Asked, c.Keep = now.Add(tt.ahead), backups.Keep{Within: [4]int{2: 2}}
		if plan, _ := perform(t, []string{"/bin/sh"}, c, "backups prune"); (plan.Nothing == "") != tt.goes {
			t.Errorf("%s ahead: %+v", tt.ahead, plan.Facts)
		}
	}
}
