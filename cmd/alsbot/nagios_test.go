package main

import (
	"bytes"
	"context"
	"errors"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/backups"
	"alsbot/internal/model"
	"alsbot/internal/ops/monitor"
	"alsbot/report"
	"alsbot/runs"
)

// watchedWell is a cluster of which everything is known and well.
func watchedWell(now time.Time) report.Cluster {
	b := &runs.Backup{Run: "one", Verdict: "verified", Path: "/mnt/nas/a.tgz", Size: 5, At: now.Add(-time.Hour)}
	return report.Cluster{
		Name: "prod", Limit: 26 * time.Hour, Backup: b,
		Roles:   &report.Reading{Run: "two", At: now.Add(-time.Minute), Summary: "All roles run.", Data: model.Data{Roles: &model.RoleCount{}}},
		Patches: &report.Reading{Run: "three", At: now.Add(-time.Hour), Data: model.Data{Patches: &model.PatchCount{Severities: map[string]int{"required": 0, "optional": 0, "unknown": 0}}}},
	}
}

// The generated configuration calls the checks of monitor.NagiosChecks: each is
// there, and says one line with performance data when all is well.
func TestNagiosChecksAgree(t *testing.T) {
	now := time.Now()
	line := regexp.MustCompile(`^ALSBOT [A-Z]+ OK - [^|\n]+ \| \w+=\d+\S*( \w+=\d+\S*)*\n$`)
	for _, check := range monitor.NagiosChecks {
		var out bytes.Buffer
		if err := judged(check, watchedWell(now), now).tell(&out, check); err != nil || !line.MatchString(out.String()) {
			t.Errorf("%s: %v: %q", check, err, out.String())
		}
	}
}

func TestNagiosCallsNoBackupZeroSecondsOld(t *testing.T) {
	now := time.Now()
	w := watchedWell(now)
	w.Backup.At = now.Add(-time.Second)
	if text := backupFinding(w, now).text; !strings.Contains(text, "less than a minute old") {
		t.Error(text)
	}
}

func TestNagiosStates(t *testing.T) {
	now := time.Now()
	for _, tt := range []struct {
		name, check string
		change      func(*report.Cluster)
		want        int
		text        string
	}{
		{"no backup", "backup", func(w *report.Cluster) { w.Backup = nil }, nagiosCritical, "no backup"},
		{"a backup of another core", "backup", func(w *report.Cluster) { w.Former, w.Backup = w.Backup, nil }, nagiosCritical, "of another core, from "},
		{"only copies are left", "backup", func(w *report.Cluster) { w.Backup.Seen, w.Backup.At = backups.Damaged, now.Add(-27*time.Hour) }, nagiosWarning, "27h0m0s old: backup one, of which only copies are left"},
		{"old backup", "backup", func(w *report.Cluster) { w.Backup.At = now.Add(-27 * time.Hour) }, nagiosWarning, "27h0m0s old"},
		{"very old backup", "backup", func(w *report.Cluster) { w.Backup.At = now.Add(-53 * time.Hour) }, nagiosCritical, "53h0m0s old"},
		{"the newest is suspect", "backup", func(w *report.Cluster) {
			w.Watches = []report.Concern{{Kind: "export", Text: "its last export, run x, is suspect"}}
		}, nagiosWarning, "; its last export, run x, is suspect"},
		{"roles with the old code", "patches", func(w *report.Cluster) {
			w.Watches = []report.Concern{{Kind: "old-code", Text: "dea may still run the old code"}}
		}, nagiosWarning, "waiting on prod: 0; dea may still run the old code"},
		{"patches", "patches", func(w *report.Cluster) { w.Patches.Data.Patches.Waiting = 2 }, nagiosWarning, "waiting on prod: 2"},
		{"required patches", "patches", func(w *report.Cluster) {
			n := w.Patches.Data.Patches
			n.Waiting, n.Urgent, n.Severities["required"], n.Severities["optional"] = 3, 1, 1, 2
		}, nagiosCritical, "waiting on prod: 3 (2 optional, 1 required) | waiting=3;0;;0 optional=2;0;;0 required=1;;0;0 unknown=0;;0;0"},
		{"patches of unknown severity", "patches", func(w *report.Cluster) {
			n := w.Patches.Data.Patches
			n.Waiting, n.Urgent, n.Severities["unknown"] = 2, 2, 2
		}, nagiosCritical, "waiting on prod: 2 (2 of unknown severity) | waiting=2;0;;0 optional=U;0;;0 required=U;;0;0 unknown=2;;0;0"},
		{"patches that kato counts and doesn't list", "patches", func(w *report.Cluster) { w.Patches.Data.Patches.Doubt = "kato counts 5 updates but lists 0" }, nagiosWarning, "waiting on prod: 0; kato counts 5"},
		{"patches never looked at", "patches", func(w *report.Cluster) { w.Patches = nil }, nagiosUnknown, "a schedule runs `patch status`"},
		{"roles down", "roles", func(w *report.Cluster) { w.Roles.Data.Roles.Down, w.Roles.Summary = 1, "dea | is\nFATAL" }, nagiosCritical, "dea / is FATAL"},
		{"a change that broke off", "roles", func(w *report.Cluster) {
			w.Watches = []report.Concern{{Kind: "change", Text: "run x (import cluster) failed"}}
		}, nagiosWarning, "run x (import cluster) failed"},
		{"an old look", "roles", func(w *report.Cluster) { w.Roles.At = now.Add(-2 * time.Hour) }, nagiosUnknown, "more than 1 h old: check that"},
		{"unreachable", "patches", func(w *report.Cluster) { w.Contact.Cause = "10.0.0.10 doesn't answer" }, nagiosUnknown, "@prod is unreachable: 10.0.0.10 doesn't answer\n"},
		{"unreachable, with required patches", "patches", func(w *report.Cluster) {
			n := w.Patches.Data.Patches
			n.Waiting, n.Urgent, n.Severities["required"] = 2, 2, 2
			w.Contact.Cause = "10.0.0.10 doesn't answer"
		}, nagiosCritical, "2 (2 required). But @prod is unreachable: 10.0.0.10 doesn't answer. The data is 1 h old | waiting=2;0;;0 "},
		{"unreachable, with optional patches", "patches", func(w *report.Cluster) {
			w.Patches.Data.Patches.Waiting = 2
			w.Contact.Cause = "10.0.0.10 doesn't answer"
		}, nagiosWarning, "The data is 1 h old | waiting=2;0;;0 "},
		{"unreachable, with a role down", "roles", func(w *report.Cluster) {
			w.Roles.Data.Roles.Down = 1
			w.Contact.Cause = "10.0.0.10 doesn't answer"
		}, nagiosCritical, "The data is 1 min old | down=1;"},
		{"unreachable hosts, with security updates", "patches", func(w *report.Cluster) {
			seen := model.OSReading{At: now.Add(-time.Hour), Nodes: []model.OSNode{{Node: "web1", Security: 3}}}
			w.OS = &report.Reading{At: seen.At, Data: model.Data{OS: &seen}}
			w.Hosts = []string{"web1"}
			w.Contact.Cause = "web1 doesn't answer"
		}, nagiosCritical, "The data is 1 h old | security=3;"},
		{"unreachable, and no backup", "backup", func(w *report.Cluster) { w.Contact.Cause, w.Backup = "10.0.0.10 doesn't answer", nil }, nagiosCritical, "no backup"},
		{"changed since", "roles", func(w *report.Cluster) { w.Roles.Since = "y" }, nagiosUnknown, "run y may have changed the cluster since the last check\n"},
		{"down, and changed since", "roles", func(w *report.Cluster) {
			w.Roles.Data.Roles.Down, w.Roles.Summary, w.Roles.Since = 1, "dea is FATAL.", "y"
		}, nagiosCritical, "dea is FATAL. But run y may have changed the cluster since"},
		{"a later look failed", "roles", func(w *report.Cluster) { w.Roles.Failed = "y" }, nagiosUnknown, "the last `status` failed, in run y"},
		{"no number", "roles", func(w *report.Cluster) { w.Roles.Data = model.Data{} }, nagiosUnknown, "run two didn't report a number for down"},
		{"a lost run", "alsbot", func(w *report.Cluster) { w.Lost = []string{"z", "y"} }, nagiosWarning, "someone must acknowledge z, y: type `run z`"},
		{"not ready", "alsbot", func(w *report.Cluster) { w.NotReady = "Slack does not answer" }, nagiosCritical, "Slack does not answer"},
		{"no such check", "else", func(*report.Cluster) {}, nagiosUnknown, "no check else"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := watchedWell(now)
			tt.change(&w)
			var out bytes.Buffer
			err := judged(tt.check, w, now).tell(&out, tt.check)
			var status exitError
			if !errors.As(err, &status) || int(status) != tt.want || !strings.Contains(out.String(), tt.text) || strings.Count(out.String(), "\n") != 1 {
				t.Errorf("%v: %q; want %d, %q", err, out.String(), tt.want, tt.text)
			}
		})
	}
}

// A plugin that is killed after 10 s tells nobody that alsbot doesn't answer.
func TestNagiosHearsWhenAlsbotIsSilent(t *testing.T) {
	t.Parallel()
	if nagiosPatience > 8*time.Second {
		t.Errorf("the plugin may take %v", nagiosPatience)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	var out bytes.Buffer
	err := new(cli).plugin(ctx, &out, []string{"alsbot"}, "prod", silentBot(t))
	if !errors.Is(err, exitError(nagiosUnknown)) || !strings.Contains(out.String(), "UNKNOWN - alsbot runs, but doesn't answer") {
		t.Errorf("%v, %s", err, out.String())
	}
}

// silentBot returns a socket at which nobody answers.
func silentBot(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a.sock")
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return path
}
