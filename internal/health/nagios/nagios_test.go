package nagios

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/monitor"
	"alsbot/internal/runs"
)

// watchedWell is a cluster of which everything is known and well.
func watchedWell(now time.Time) report.Cluster {
	b := &runs.Backup{Run: "one", Verdict: "verified", Path: "/mnt/nas/a.tgz", Size: 5, At: now.Add(-time.Hour)}
	return report.Cluster{
		Name: "prod", Limit: 26 * time.Hour, Backup: b, Contact: report.Contact{At: now},
		Mode: &report.LastRead{At: now, Data: model.Data{Maintenance: "off"}},
		Roles: &report.LastRead{Run: "two", At: now.Add(-time.Minute), Summary: "All roles run.",
			Data: model.Data{Roles: &model.RoleCount{}}},
		Patches: &report.LastRead{Run: "three", At: now.Add(-time.Hour),
			Data: model.Data{Patches: &model.PatchCount{Severities: map[string]int{"required": 0, "optional": 0, "unknown": 0}}}},
	}
}

func judged(check string, c report.Cluster, now time.Time) Finding {
	h := c.Health(now)
	return map[string]Finding{
		"health": Health(h.List), "backup": Backup(c, h), "patches": Patches(c, h), "roles": Roles(c, h),
		"alsbot": Own(h.List, problem.List{}, c.NotReady),
	}[check]
}

// The generated configuration calls these checks.
func TestEachCheckHasOneLineWithDataWhenAllIsWell(t *testing.T) {
	now := time.Now()
	line := regexp.MustCompile(`^ALSBOT [A-Z]+ OK - [^|\n]+ \| \w+=\d+\S*( \w+=\d+\S*)*$`)
	for _, check := range monitor.NagiosChecks {
		if got := judged(check, watchedWell(now), now).Line(check); !line.MatchString(got) {
			t.Errorf("%s: %q", check, got)
		}
	}
}

func TestNoBackupIsZeroSecondsOld(t *testing.T) {
	now := time.Now()
	w := watchedWell(now)
	w.Backup.At = now.Add(-time.Second)
	if text := backupFigures(w, now).Text; !strings.Contains(text, "less than a minute old") {
		t.Error(text)
	}
}

func TestStates(t *testing.T) {
	now := time.Now()
	for _, tt := range []struct {
		name, check string
		change      func(*report.Cluster)
		want        State
		text        string
	}{
		{"no backup", "backup", func(w *report.Cluster) { w.Backup = nil }, Critical, "no backup"},
		{"a backup of another core", "backup", func(w *report.Cluster) { w.Former, w.Backup = w.Backup, nil }, Critical, "of another core, from "},
		{"only copies are left", "backup", func(w *report.Cluster) { w.Backup.Seen, w.Backup.At = backups.Damaged, now.Add(-27*time.Hour) }, Warning, "27h0m0s old: backup one, of which only copies are left"},
		{"old backup", "backup", func(w *report.Cluster) { w.Backup.At = now.Add(-27 * time.Hour) }, Warning, "27h0m0s old"},
		{"very old backup", "backup", func(w *report.Cluster) { w.Backup.At = now.Add(-53 * time.Hour) }, Critical, "53h0m0s old"},
		{"the newest is suspect", "backup", func(w *report.Cluster) {
			w.Newest = &runs.Backup{Run: "x", Verdict: backups.Suspect, At: now}
		}, Warning, "its last export, run x, is suspect; "},
		{"roles with the old code", "patches", func(w *report.Cluster) {
			w.Items = []machine.ShownItem{{Node: "10.0.0.12", Kind: machine.OldCode, Subjects: []string{"dea"}, ALS: &machine.ALS{}}}
		}, Warning, "; patches waiting on prod: 0"},
		{"patches that can wait", "patches", func(w *report.Cluster) { w.Patches.Data.Patches.Waiting = 2 }, OK, "waiting on prod: 2"},
		{"required patches", "patches", func(w *report.Cluster) {
			n := w.Patches.Data.Patches
			n.Waiting, n.Urgent, n.Severities["required"], n.Severities["optional"] = 3, 1, 1, 2
		}, Critical, "waiting on prod: 3 (2 optional, 1 required) | waiting=3;;;0 optional=2;;;0 required=1;;;0 unknown=0;;;0"},
		{"patches of unknown severity", "patches", func(w *report.Cluster) {
			n := w.Patches.Data.Patches
			n.Waiting, n.Urgent, n.Severities["unknown"] = 2, 2, 2
		}, Critical, "waiting on prod: 2 (2 of unknown severity) | waiting=2;;;0 optional=U;;;0 required=U;;;0 unknown=2;;;0"},
		{"patches that kato counts and doesn't list", "patches", func(w *report.Cluster) { w.Patches.Data.Patches.WhyUncertain = "kato counts 5 updates but lists 0" }, Warning, "kato counts 5 updates but lists 0; patches waiting on prod: 0"},
		{"patches never looked at", "patches", func(w *report.Cluster) { w.Patches = nil }, Unknown, "a schedule runs `patch status @prod`"},
		{"roles down", "roles", func(w *report.Cluster) { w.Roles.Data.Roles.Down, w.Roles.Data.Roles.Text = 1, "dea | is\nFATAL" }, Critical, "dea / is FATAL"},
		{"a change that broke off", "roles", func(w *report.Cluster) {
			w.Unfinished = []report.Run{{ID: "x", Text: "import cluster", State: "failed"}}
		}, Warning, "import cluster"},
		{"an old look", "roles", func(w *report.Cluster) { w.Roles.At = now.Add(-2 * time.Hour) }, Unknown, "more than 1 h old: check that"},
		{"unreachable", "patches", func(w *report.Cluster) { w.Contact.Cause = "10.0.0.10 doesn't answer" }, Unknown, "@prod is unreachable: 10.0.0.10 doesn't answer\n"},
		{"unreachable, with required patches", "patches", func(w *report.Cluster) {
			n := w.Patches.Data.Patches
			n.Waiting, n.Urgent, n.Severities["required"] = 2, 2, 2
			w.Contact.Cause = "10.0.0.10 doesn't answer"
		}, Critical, "2 (2 required). But @prod is unreachable: 10.0.0.10 doesn't answer. The data is 1 h old | waiting=2;;;0 "},
		{"unreachable, with optional patches", "patches", func(w *report.Cluster) {
			w.Patches.Data.Patches.Waiting = 2
			w.Contact.Cause = "10.0.0.10 doesn't answer"
		}, Unknown, "@prod is unreachable"},
		{"unreachable, with a role down", "roles", func(w *report.Cluster) {
			w.Roles.Data.Roles.Down = 1
			w.Contact.Cause = "10.0.0.10 doesn't answer"
		}, Critical, "10.0.0.10 doesn't answer | down=1;"},
		{"unreachable hosts, with security updates", "patches", func(w *report.Cluster) {
			seen := model.OSReading{At: now.Add(-time.Hour), Nodes: []model.OSNode{{Node: "web1", Security: 3}}}
			w.OS = &report.LastRead{At: seen.At, Data: model.Data{OS: &seen}}
			w.Hosts = []string{"web1"}
			w.Items = []machine.ShownItem{{Node: "web1", Kind: machine.Updates, Count: 3}}
			w.Contact.Cause = "web1 doesn't answer"
		}, Critical, "The data is 1 h old | security=3;"},
		{"unreachable, and no backup", "backup", func(w *report.Cluster) { w.Contact.Cause, w.Backup = "10.0.0.10 doesn't answer", nil }, Critical, "no backup"},
		{"changed since", "roles", func(w *report.Cluster) { w.Roles.Since = "y" }, Unknown, "run y may have changed the cluster since the last check\n"},
		{"down, and changed since", "roles", func(w *report.Cluster) {
			w.Roles.Data.Roles.Down, w.Roles.Data.Roles.Text, w.Roles.Since = 1, "dea is FATAL.", "y"
		}, Critical, "dea is FATAL. But run y may have changed the cluster since"},
		{"a later look failed", "roles", func(w *report.Cluster) { w.Roles.Failed = "y" }, Unknown, "the last `status` failed, in run y"},
		{"a lost run", "alsbot", func(w *report.Cluster) { w.Lost = []problem.Run{{ID: "z"}} }, Critical, "nobody knows how run z ended"},
		{"not ready", "alsbot", func(w *report.Cluster) { w.NotReady = "Slack does not answer" }, Critical, "Slack does not answer"},
		{"the next step", "health", func(w *report.Cluster) { w.Backup = nil }, Warning, "@prod: no backup. Next, type `export cluster @prod`"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := watchedWell(now)
			tt.change(&w)

			got := judged(tt.check, w, now)
			if line := got.Line(tt.check) + "\n"; got.State != tt.want || !strings.Contains(line, tt.text) || strings.Count(line, "\n") != 1 {
				t.Errorf("%q; want %d, %q", line, tt.want, tt.text)
			}
		})
	}
}
