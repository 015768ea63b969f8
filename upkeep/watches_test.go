package upkeep_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/config"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
	"alsbot/upkeep/enginetest"
)

// oldBackup is a rig whose cluster has a verified backup that is too old.
func oldBackup(t *testing.T, change func(*config.Config)) (h *enginetest.Rig, put func(tx store.Tx, age time.Duration) error) {
	t.Helper()
	h = enginetest.New(t, func(c *config.Config) {
		c.Clusters[0].Backup.MaxAge = 26 * time.Hour
		change(c)
	})
	put = func(tx store.Tx, age time.Duration) error {
		at := time.Now().UTC().Add(-age)
		return store.Bucket[runs.Backup]{Name: "backups"}.Put(tx, "prod/"+at.Format("20060102T150405.000000000Z"), runs.Backup{
			Run: "abc", Operation: "export cluster", Cluster: "prod", Path: "/mnt/nas/a.tgz", Verdict: "verified", At: at})
	}
	h.Offline(func(tx store.Tx) error { return put(tx, 30*time.Hour) })
	watched(h, true)
	return h, put
}

// watched waits until the backups of @prod are under watch, or no longer.
func watched(h *enginetest.Rig, on bool) {
	h.T.Helper()
	h.Eventually(report.Watches.Name, "the watch", func(tx store.Tx) (bool, error) {
		_, there, err := report.Watches.Get(tx, "prod/backup")
		return there == on, err
	})
}

// The channel hears of an old backup once, whatever restarts, and once that
// there is a new one. Who wants to know beyond Slack hears of the old one.
func TestAnOldBackupIsSaidOnceAndItsEndToo(t *testing.T) {
	t.Parallel()
	h, put := oldBackup(t, func(c *config.Config) {
		c.Notify = []config.Notify{{Name: "oncall", On: []string{config.OnOverdue}}, {Name: "dev", On: []string{config.OnOverdue}, Clusters: []string{"dev"}}}
	})
	h.Restart()
	h.Offline(func(tx store.Tx) error { return put(tx, time.Hour) })
	watched(h, false)
	says := h.Posted()
	if len(says) != 2 || !strings.Contains(says[0], "30 h old, the limit is 26 h. Next, type `export cluster @prod`") || !strings.Contains(says[1], "Solved on @prod: its last backup is ") {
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
}

// Without a daily report the channel is reminded once a day, also after a clock
// was wrong.
func TestTheChannelIsReminded(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name          string
		told          time.Duration
		daily, paused bool
		again         bool
	}{
		{"an hour later", -time.Hour, false, false, false}, {"a day later", -25 * time.Hour, false, false, true},
		{"a clock was wrong", 9000 * time.Hour, false, false, true}, {"the daily report has it", -25 * time.Hour, true, false, false},
		{"somebody has paused the daily report", -25 * time.Hour, true, true, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			h, _ := oldBackup(t, func(c *config.Config) {
				if tt.daily {
					c.Schedules = append(c.Schedules, config.Schedule{Name: "morning", Cron: "0 8 1 1 *", Timezone: "UTC", Command: "daily", Channel: "C0OPS"})
				}
			})
			if tt.paused {
				h.Eventually(runs.Schedules.Name, "the schedule", func(tx store.Tx) (bool, error) {
					_, there, err := runs.Schedules.Get(tx, "morning")
					return there, err
				})
				h.Ask("U0ANN", "schedule pause morning")
			}
			told := time.Now().Add(tt.told).UTC()
			h.Offline(func(tx store.Tx) error {
				w, _, err := report.Watches.Get(tx, "prod/backup")
				if w.Told, w.Text = told, "before"; tt.told > 0 {
					w.Since = told
				}
				return errors.Join(err, report.Watches.Put(tx, "prod/backup", w))
			})
			h.Eventually(report.Watches.Name, "another look", func(tx store.Tx) (bool, error) {
				w, _, err := report.Watches.Get(tx, "prod/backup")
				return w.Text != "before", err
			})
			if again := slices.ContainsFunc(h.Posted(), func(s string) bool { return strings.Contains(s, ", since 2") }); again != tt.again || tt.told > 0 && strings.Contains(fmt.Sprint(h.Posted()), told.Format("since 2006-01-02")) {
				t.Errorf("the channel hears %q", h.Posted())
			}
		})
	}
}

// The channel hears that there is no backup, and not what a run's message has just told.
func TestTheChannelHearsOfWhatNobodyHasTold(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) { c.Clusters[0].Channel = "C0OPS" })
	id := h.Run("U0ANN", "maintenance on")
	h.Until(id, runs.Succeeded)
	h.Offline(func(tx store.Tx) error {
		r, _, err := enginetest.Records.Get(tx, id)
		r.State = runs.Failed
		return errors.Join(err, enginetest.Records.Put(tx, id, r), store.Bucket[string]{Name: "runs.unfinished"}.Put(tx, "prod/maintenance on/", id),
			store.Bucket[time.Time]{Name: "daily.met"}.Put(tx, "prod", time.Now().Add(-25*time.Hour)))
	})
	for _, kind := range []string{"backup", "change"} {
		h.Eventually(report.Watches.Name, "the watch", func(tx store.Tx) (bool, error) {
			_, there, err := report.Watches.Get(tx, "prod/"+kind)
			return there, err
		})
	}
	said := strings.Join(h.Posted(), "\n")
	if !strings.Contains(said, "@prod: no backup. Next, type `export cluster @prod`") || strings.Contains(said, "failed") {
		t.Errorf("the channel hears %s", said)
	}
}
