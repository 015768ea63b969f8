package jobs_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"alsbot/internal/config"
	"alsbot/jobs"
)

const orderedClusters = `
slack: {app_token: xapp-123456, bot_token: xoxb-123456}
defaults: {known_hosts: /etc/ssh/ssh_known_hosts, user: helion, zone: Europe/Berlin, channel: C0123456789}
clusters:
  - {name: a, core: "192.0.2.1:22"}
  - {name: b, core: "192.0.2.2:22"}
  - {name: tokyo, core: "192.0.2.3:22", zone: Asia/Tokyo}
  - {name: sat, core: "192.0.2.4:22", windows: ["Sat 03:00-06:00"]}
  - {name: sun, core: "192.0.2.5:22", windows: ["Sun 03:00-06:00"]}
  - {name: web, kind: hosts, zone: Asia/Tokyo, hosts: [{name: web1, address: "192.0.2.6:22"}]}
groups: {some: [%s]}
schedules: [{name: one, cluster: some, cron: "0 3 * * Fri", %s}]
`

func TestTheDefaultOfOneAtATime(t *testing.T) {
	const berlin = "Europe/Berlin"
	for _, tt := range []struct {
		name, group, keys string
		takesTurns        bool
		lastZone          string
	}{
		{"a restart", "a, b", "command: patch install", true, berlin},
		{"with an approval", "a, b", "command: patch install, ask: 24h", true, berlin},
		{"switched off", "a, b", "command: patch install, one_at_a_time: false", false, berlin},
		{"a backup", "a, b", "command: export cluster", false, berlin},
		{"only a plan", "a, b", "command: plan patch install", false, berlin},
		{"a command that brings service back", "a, b", "command: start mysql", false, berlin},
		{"two zones", "a, tokyo", "command: patch install", false, "Asia/Tokyo"},
		{"the schedule's own zone", "a, tokyo", "command: patch install, timezone: UTC", true, "UTC"},
		{"another zone is left out", "web, a, b", "command: restart router", true, berlin},
		{"windows in order", "a, sat, sun", "command: patch install", true, berlin},
		{"a window would pass", "sun, sat", "command: patch install", false, berlin},
	} {
		t.Run(tt.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "config.yaml")
			if err := os.WriteFile(path, fmt.Appendf(nil, orderedClusters, tt.group, tt.keys), 0o600); err != nil {
				t.Fatal(err)
			}
			cfg, err := config.Load(path, nil, jobs.CheckCommands)
			if err != nil {
				t.Fatal(err)
			}
			if len(cfg.Broken) > 0 {
				t.Fatal(cfg.Broken)
			}

			last := cfg.Schedules[len(cfg.Schedules)-1]
			if last.TakesOneAtATime() != tt.takesTurns || last.Timezone != tt.lastZone {
				t.Errorf("one at a time: %t, in %s", last.TakesOneAtATime(), last.Timezone)
			}
		})
	}
}
