package config_test

import (
	"strings"
	"testing"

	"alsbot/internal/config"
)

func TestEveryKeyTakesTheDurationsOfFlags(t *testing.T) {
	for text, hours := range map[string]int{"2w": 336, "7 days": 168, "14D": 336, "1d 12h": 36, "24 hours": 24} {
		c := load(t, quiet+strings.ReplaceAll("    backup: {max_age: X, keep: {within: X}}\nstore: {keep_runs: X}\n", "X", text))
		backup := c.Clusters[0].Backup
		within := 24*backup.Keep.Within[2] + backup.Keep.Within[3]
		if int(backup.MaxAge.Hours()) != hours || c.Store.KeepRuns != backup.MaxAge || within != hours || len(c.Warnings) > 0 {
			t.Errorf("%s is %s, %s and %d hours, with the warnings %q", text, backup.MaxAge, c.Store.KeepRuns, within, c.Warnings)
		}
	}
}

func TestMinutesThatMayBeMonthsGetAWarning(t *testing.T) {
	for lines, want := range map[string]string{
		"    os: {undo_within: 1m}\n    backup: {keep: {within: 1m}}": "os.undo_within: is 1m, and m means minutes",

		"store: {keep_runs: 6m}":        "write 180d. If you mean minutes, write 6min",
		"defaults: {os: {max_age: 2M}}": "defaults.os.max_age: is 2M",
		"store: {keep_runs: 6min}":      "",
		"store: {keep_runs: 180d}":      "",
		"watch: {every: 5m}":            "",
	} {
		got := load(t, quiet+lines+"\n").Warnings
		if len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
			t.Errorf("%s: the warnings are %q, want %q", lines, got, want)
		}
	}
}

func TestADirectoryMayEndInASlash(t *testing.T) {
	file := write(t, quiet+"defaults: {backup: {directory: /srv/a/}}\nstore: {snapshots: {to: [/srv/b/, s3://bucket/]}}\n")
	c, err := config.Load(file, []string{"ALSBOT_CLUSTERS__0__BACKUP__FETCH=/srv/c/"})
	if err != nil {
		t.Fatal(err)
	}
	backup := c.Clusters[0].Backup
	if got := strings.Join(append(c.Store.Snapshots.To, backup.Directory, backup.Fetch[0]), " "); got != "/srv/b s3://bucket /srv/a /srv/c" {
		t.Errorf("the directories are %s", got)
	}
}
