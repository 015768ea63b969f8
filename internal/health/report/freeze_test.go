package report_test

import (
	"path/filepath"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/store"
)

// The store has an ended freeze of the config under an ID that 1.6.0 derived while allow_backups was false by default.
func TestAFreezeOfTheConfigAllowsBackupsAndKeepsItsID(t *testing.T) {
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"), store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()

	for _, tt := range []struct {
		key           *bool
		allowsBackups bool
		seed          string
	}{
		{nil, true, "freeze/2030-01-11/false/audit"},
		{new(false), false, "freeze/2030-01-11/false/audit"},
		{new(true), true, "freeze/2030-01-11/true/audit"},
	} {
		cfg := &config.Config{Freezes: []config.Freeze{{From: "01-01", To: "01-10", Reason: "audit", AllowBackups: tt.key}}}
		var found []report.Freeze
		err := st.View(t.Context(), func(tx store.Tx) (err error) {
			found, err = report.FreezesAt(tx, cfg, config.Cluster{Name: "prod", Zone: "UTC"}, time.Date(2030, 1, 5, 0, 0, 0, 0, time.UTC))
			return err
		})
		if err != nil || len(found) != 1 || found[0].Backups != tt.allowsBackups || found[0].ID != runs.NewID(tt.seed) {
			t.Errorf("%s: %+v, %v", tt.seed, found, err)
		}
	}
}
