package jobs_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/config"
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
groups: {production: [eu, us], hosts: [web]}
schedules: [{name: one, cron: "0 3 * * *", `+schedule+"}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(path, nil, jobs.CheckCommands)
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestAScheduleWithAMistakeRunsNowhere(t *testing.T) {
	for schedule, want := range map[string]string{
		"cluster: hosts, command: maintenance off":              "no cluster of @hosts has the command `maintenance off`",
		"cluster: production, command: backups rehearse latest": "can destroy data, so it takes no group",
		"cluster: production, command: version @eu":             "the schedule's cluster is production",
		"cluster: production, command: daily":                   `schedules\[0\].channel: is required`,
		"cluster: prodction, command: version":                  `neither a cluster nor a group \(did you mean production\?\)`,
	} {
		cfg := loadWithSchedule(t, schedule)
		if len(cfg.Schedules) != 0 || len(cfg.Broken) != 1 {
			t.Fatalf("%s: %d schedules run, and the mistakes are %v", schedule, len(cfg.Schedules), cfg.Broken)
		}
		textHas(t, cfg.Broken[0].Message(), want)
	}
}

func TestAScheduleLeavesOutAClusterThatLacksItsCommand(t *testing.T) {
	cfg := loadWithSchedule(t, "cluster: all, command: export cluster")
	if len(cfg.Broken) != 0 || len(cfg.Schedules) != 2 || cfg.ScheduleOn("one", "web") >= 0 {
		t.Fatalf("the schedules are %v, and the mistakes are %v", cfg.Schedules, cfg.Broken)
	}
	textHas(t, strings.Join(cfg.Warnings, "\n"), "schedule one leaves out @web, which has no command `export cluster`")
}

func TestClustersThatGoOneAtATimeShareTheirZone(t *testing.T) {
	for _, s := range loadWithSchedule(t, "cluster: production, command: patch install, one_at_a_time: true").Schedules {
		if s.Timezone != "Europe/Berlin" {
			t.Errorf("%s runs in %s", s.Key(), s.Timezone)
		}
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

func TestCheckWarnsOfATestThatReadersMayNotSee(t *testing.T) {
	for access, warns := range map[string]bool{"{}": false, "{viewer: [S0OPS, S0DEVS]}": false, "{viewer: [S0DEVS]}": true} {
		path := filepath.Join(t.TempDir(), "config.yaml")
		if err := os.WriteFile(path, []byte(`
slack: {app_token: xapp-123456, bot_token: xoxb-123456}
access: {viewer: [S0OPS]}
defaults: {known_hosts: /etc/ssh/ssh_known_hosts, user: helion}
clusters:
  - {name: staging, core: "192.0.2.1:22", channel: C0STAGING, access: `+access+`}
  - {name: prod, core: "192.0.2.2:22", channel: C0PROD}
schedules: [{name: weekly, cluster: prod, cron: "0 3 * * Thu", command: patch install --tested-on staging}]
`), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg, err := config.Load(path, nil, jobs.CheckCommands)
		if err != nil {
			t.Fatal(err)
		}
		if text := strings.Join(cfg.Warnings, "\n"); strings.Contains(text, "may not see @staging") != warns || len(cfg.Schedules) != 1 {
			t.Errorf("with the access %s, the warnings are:\n%s", access, text)
		}
	}
}
