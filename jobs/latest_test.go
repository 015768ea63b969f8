package jobs_test

import (
	"os"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

func TestAProcedureTakesTheLatestFileThatFits(t *testing.T) {
	d := newDumps(t, enginetest.Filesystem)
	if r := d.Until(d.Run("U0ANN", "db load latest"), runs.Failed); !strings.Contains(r.Why(), "no verified backup named billing-*.dump") {
		t.Error(r.Why())
	}
	d.dump("billing")
	_, newest := d.dump("billing")
	d.dump("another")
	r := d.Until(d.Run("U0ANN", "db load latest"), runs.Awaiting)
	if strings.Contains(r.Text, "latest") || !strings.Contains(r.Typed, "latest") {
		t.Errorf("%s, typed as %s", r.Text, r.Typed)
	}
	d.dump("billing")
	d.Press("U0BOB", r.ID, true)
	d.Until(r.ID, runs.Unconfirmed)
	if loaded, err := os.ReadFile(d.target); err != nil || strings.TrimSpace(string(loaded)) != newest {
		t.Errorf("loaded %s, want %s: %v", loaded, newest, err)
	}
}

// The config is the approval of a schedule, also once `latest` has become an ID.
func TestAScheduleResolvesLatestForEachRun(t *testing.T) {
	sweep.Slow(t)
	d := newDumps(t, enginetest.Filesystem)
	d.dump("billing")
	d.Stop()
	d.Config.Schedules = []config.Schedule{{Name: "load", Cluster: "prod", Cron: "* * * * * *", Timezone: "UTC", Command: "db load latest"}}
	d.Open()
	loads := func(other string) (text string) {
		d.Eventually("runs", "a scheduled load", func(tx store.Tx) (bool, error) {
			err := runs.Latest(tx, "prod", func(r runs.Run) bool {
				if r.By.ID == "load" && r.State == runs.Unconfirmed && r.Text != other {
					text = r.Text
				}
				return text == ""
			})
			return text != "", err
		})
		return text
	}
	first := loads("")
	d.dump("billing")
	if second := loads(first); strings.Contains(first+second, "latest") {
		t.Errorf("%s, then %s", first, second)
	}
}
