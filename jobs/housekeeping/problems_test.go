package housekeeping_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// oldBackup gives the cluster a verified backup that is too old.
func oldBackup(h *enginetest.Rig) {
	h.T.Helper()
	h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded)
	h.Pass(0)
	h.Stop()
	h.Config.Clusters[0].Backup.MaxAge = 26 * time.Hour
	h.Away(30 * time.Hour)
	watched(h, true)
}

// watched waits until an alert about the overdue backup of @prod is open, or no longer.
func watched(h *enginetest.Rig, on bool) {
	h.T.Helper()
	awaitAlert(h, problem.BackupOverdue, on)
}

func awaitAlert(h *enginetest.Rig, kind problem.Kind, isOpen bool) {
	h.T.Helper()
	h.Eventually(problemstore.AlertsBucket.Name, "the alert", func(tx store.Tx) (bool, error) {
		all, err := problemstore.Alerts(tx, "prod")
		return slices.ContainsFunc(all, func(a problemstore.Alert) bool { return a.Kind == string(kind) && a.IsOpen() }) == isOpen, err
	})
}

// The channel hears of an old backup once, whatever restarts, and once that
// there is a new one. Who wants to know beyond Slack hears of the old one.
func TestAnOldBackupIsSaidOnceAndItsEndToo(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) {
		c.Notify = []config.Notify{{Name: "oncall", On: []string{config.OnOverdue}}, {Name: "dev", On: []string{config.OnOverdue}, Clusters: []string{"dev"}}}
	}, func(t *testing.T, h *enginetest.Rig) {
		oldBackup(h)
		h.Restart()
		h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded)
		h.Pass(time.Hour)
		watched(h, false)
		says := h.Posted()
		if len(says) != 2 || !strings.Contains(says[0], "30 h old, the limit is 26 h. Next, type `export cluster @prod`") || !strings.Contains(says[1], "Solved on @prod: no backup is overdue") {
			t.Errorf("the channel hears %q", says)
		}
		var beyond []string
		if err := h.Store.View(t.Context(), func(tx store.Tx) error {
			return runs.EachNotification(tx, "", func(n runs.Notification) bool { beyond = append(beyond, n.To+" "+n.Text); return true })
		}); err != nil {
			t.Fatal(err)
		}
		if len(beyond) != 2 || "⚠️ "+strings.TrimPrefix(beyond[0], "oncall ") != says[0] || "✅ "+strings.TrimPrefix(beyond[1], "oncall ") != says[1] {
			t.Errorf("beyond Slack they hear %q", beyond)
		}
	})
}

// Without a daily report the channel is reminded once a day, also after a clock
// was wrong.
func TestTheChannelIsReminded(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for _, tt := range []struct {
		name          string
		later         time.Duration
		daily, paused bool
		again         bool
	}{
		{"an hour later", time.Hour, false, false, false}, {"a day later", 25 * time.Hour, false, false, true},
		{"a clock was wrong", -9000 * time.Hour, false, false, true}, {"the daily report has it", 25 * time.Hour, true, false, false},
		{"somebody has paused the daily report", 25 * time.Hour, true, true, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			setUp := func(c *config.Config) {
				c.Clusters[0].Backup.MaxAge = 26 * time.Hour
				if tt.daily {
					c.Schedules = append(c.Schedules, config.Schedule{Name: "morning", Cron: "0 8 1 1 *", Timezone: "UTC", Command: "daily", Channel: "C0OPS"})
				}
			}
			dir, told := t.TempDir(), enginetest.Monday
			enginetest.BubbleAt(t, enginetest.Monday, dir, setUp, func(_ *testing.T, h *enginetest.Rig) {
				h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded)
				h.Away(30*time.Hour + max(0, -tt.later))
				watched(h, true)
				if told = time.Now().UTC(); tt.paused {
					h.Ask("U0ANN", "schedule pause morning")
				}
			})
			enginetest.BubbleAt(t, told.Add(tt.later), dir, setUp, func(t *testing.T, h *enginetest.Rig) {
				h.Pass(0)
				says := fmt.Sprint(h.Posted())
				if again := strings.Contains(says, ", since 2"); again != tt.again || tt.later < 0 && strings.Contains(says, told.Format("since 2006-01-02")) {
					t.Errorf("the channel hears %s", says)
				}
			})
		})
	}
}

// The channel hears that there is no backup, and not what a run's message has just told.
func TestTheChannelHearsOfWhatNobodyHasTold(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) { c.Clusters[0].Channel = "C0OPS" }, func(t *testing.T, h *enginetest.Rig) {
		// The hourly check at the start must come first. If it saw the failure, the next day's check would post a reminder.
		h.Pass(0)
		h.Fault("pretend", "yes:config set")
		h.Until(h.Run("U0ANN", "maintenance on"), runs.Failed)
		h.Away(25 * time.Hour)
		awaitAlert(h, problem.BackupOverdue, true)
		awaitAlert(h, problem.Unfinished, true)
		said := strings.Join(h.Posted(), "\n")
		if !strings.Contains(said, "@prod: no backup. Next, type `export cluster @prod`") || strings.Contains(said, "failed") {
			t.Errorf("the channel hears %s", said)
		}
	})
}

// A new cluster has a day for its first backup, even if the hourly check comes before the engine has recorded the cluster.
func TestAClusterThatIsNotRecordedYetHasNoAlert(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(*config.Config) {}, func(t *testing.T, h *enginetest.Rig) {
		var known report.Cluster
		if err := h.Store.View(t.Context(), func(tx store.Tx) (err error) {
			known, err = report.ReadWhole(tx, h.Config, config.Cluster{Name: "new"}, time.Now())
			return err
		}); err != nil {
			t.Fatal(err)
		}

		if all := known.Health(time.Now()).List.Needy().All; len(all) != 1 || !all[0].IsEarly {
			t.Errorf("the problems are %+v", all)
		}
	})
}
