package backups_test

import (
	"testing"
	"time"

	"alsbot/internal/model/backups"
)

func TestKeepOnHostSparesWhatRetentionNeverRemoves(t *testing.T) {
	now := time.Date(2027, 1, 9, 9, 0, 0, 0, time.UTC)
	export := func(id string, age time.Duration) backups.Archive {
		return backups.Archive{Run: id, Operation: "export cluster", Cluster: "prod", Node: "core", Verdict: backups.Verified,
			Path: "/b/helion-export-prod-20270101T030000Z.tgz", At: now.Add(-age)}
	}
	for name, change := range map[string]func(old, newest *backups.Archive){
		"":                  func(_, newest *backups.Archive) { newest.Scheduled = true },
		"the last verified": func(_, newest *backups.Archive) { newest.Verdict = backups.Suspect },
		"the last complete": func(_, newest *backups.Archive) { newest.Lacks = []string{"redis"} },
		"the last restored": func(old, _ *backups.Archive) { old.Restored = now },
		"needed by a run":   func(old, _ *backups.Archive) { old.Held = true },
		"named":             func(old, _ *backups.Archive) { old.Path = "/b/mine.tgz" },
		"just requested":    func(old, _ *backups.Archive) { old.At = now.Add(-23 * time.Hour) },
		"adopted":           func(old, _ *backups.Archive) { old.AdoptedFrom = "/mnt/nas" },
		"altered":           func(old, _ *backups.Archive) { old.Seen = backups.Altered },
		"suspect":           func(old, _ *backups.Archive) { old.Verdict = backups.Suspect },
	} {
		old, newest := export("old", 1000*time.Hour), export("newest", time.Hour)
		change(&old, &newest)
		if decisions := backups.RetainOnHost(1, []backups.Archive{old, newest}, now); decisions["old"].Remove != (name == "") || decisions["newest"].Remove {
			t.Errorf("%q: %+v", name, decisions)
		}
	}
}
