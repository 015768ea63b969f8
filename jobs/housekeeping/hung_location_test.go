package housekeeping_test

import (
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/housekeeping/snapshots"
	"alsbot/sim/enginetest"
)

func TestTheLocationBehindAHungOneGetsItsSnapshotAndItsCopies(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{Last: 9})
	hung := t.TempDir()
	if !hang(t, hung) {
		t.SkipNow()
	}
	v.Fetching(hung, v.Dir)
	cfg := *v.Config
	cfg.Store.Path = t.TempDir() + "/alsbot.db"
	cfg.Store.Snapshots.Keep = 1
	taken, err := snapshots.Take(t.Context(), &cfg, v.Store, runs.System, []string{hung, v.Dir})
	if len(taken.Places) != 1 || err == nil || !strings.Contains(err.Error(), hung+" on the alsbot host doesn't answer") {
		t.Errorf("%+v, %v", taken, err)
	}
	copied(v, v.Export("export cluster"))
}
