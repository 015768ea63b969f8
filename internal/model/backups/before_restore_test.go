package backups_test

import (
	"testing"
	"time"

	"alsbot/internal/model/backups"
)

func TestAnExportBeforeARestoreReplacesNoBackup(t *testing.T) {
	start := time.Date(2026, time.March, 2, 3, 0, 0, 0, time.UTC)
	export := func(id, contents string, after time.Duration) backups.Archive {
		return backups.Archive{Run: id, Cluster: "prod", Operation: "export cluster", Contents: contents, Verdict: backups.Verified,
			Node: "core", Path: "/nas/helion-export-prod-" + id + "-20260302T030000Z.tgz", By: "slack ann", At: start.Add(after)}
	}
	all := []backups.Archive{
		export("wanted", "", 0),
		export("firsttry", backups.BeforeRestore, time.Hour),
		export("secondtry", backups.BeforeRestore, 2*time.Hour),
	}
	if all[1].Whole() || !all[1].HasEverything() {
		t.Error("the export before a restore must have everything, and must not count as the cluster's backup")
	}

	const day = 24 * time.Hour
	for _, tt := range []struct {
		id    string
		after time.Duration
		goes  bool
	}{
		{"wanted", 100 * day, false},
		{"firsttry", 6 * day, false},
		{"firsttry", 8 * day, true},
		{"secondtry", 100 * day, false},
	} {
		decision := backups.Retain(backups.Keep{Last: 1}, all, start.Add(tt.after))[tt.id]
		if decision.Remove != tt.goes {
			t.Errorf("%s after %s: %+v", tt.id, tt.after, decision)
		}
	}
}
