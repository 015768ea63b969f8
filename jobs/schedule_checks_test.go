package jobs_test

import (
	"os"
	"path/filepath"
	"testing"

	"alsbot/config"
	"alsbot/jobs"
)

func loadWithSchedule(t *testing.T, schedule string) *config.Config {
	t.Helper()
	path := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(path, []byte(`
slack: {app_token: xapp-123456, bot_token: xoxb-123456}
defaults: {known_hosts: /etc/ssh/ssh_known_hosts}
clusters:
  - {name: eu, core: "192.0.2.1:22", user: helion, scratch: true, zone: Europe/Berlin}
  - {name: us, core: "192.0.2.2:22", user: helion, scratch: true}
  - {name: web, kind: hosts, user: ops, hosts: [{name: web1, address: "192.0.2.3:22"}]}
groups: {production: [eu, us]}
schedules: [{name: one, cron: "0 3 * * *", `+schedule+"}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(path, nil, jobs.CheckCommands)
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestAScheduleThatOneMemberCannotRunRunsNowhere(t *testing.T) {
	for schedule, want := range map[string]string{
		"cluster: all, command: maintenance off":                "@web belongs to @all, and has no command `maintenance off`",
		"cluster: production, command: backups rehearse latest": "can destroy data, so it takes no group",
		"cluster: production, command: version @eu":             "the schedule's cluster is production",
		"cluster: production, command: daily":                   `schedules\[0\].channel: is required`,
		"cluster: prodction, command: version":                  `neither a cluster nor a group \(did you mean production\?\)`,
	} {
		cfg := loadWithSchedule(t, schedule)
		if len(cfg.Schedules) != 0 || len(cfg.Broken) != 1 {
			t.Fatalf("%s: %d schedules run, and the mistakes are %v", schedule, len(cfg.Schedules), cfg.Broken)
		}
		textHas(t, cfg.Broken[0].Says(), want)
	}
}

func TestTheConfigPrintsAScheduleOnAGroupAsItWasWritten(t *testing.T) {
	cfg := loadWithSchedule(t, "cluster: all, command: patch install")
	text, err := cfg.Masked()
	if err != nil || len(cfg.Schedules) != 3 {
		t.Fatal(err, cfg.Schedules, cfg.Broken)
	}
	textHas(t, text, "name: one\n +cluster: all", "!name: one.*name: one")
}
