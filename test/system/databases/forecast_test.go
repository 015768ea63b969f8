//go:build full

package databases

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

func TestCheckNamesTheSchedulesThatFail(t *testing.T) {
	sweep.Nightly(t)
	const common = "sources: [{paths: [/etc/ssh, /srv/wiki]}]"
	s := newSite(t, 2, common)
	configure := func(sources, flags string) {
		o := options(2, sources)
		o.Config = `schedules:
  - {name: backup, cluster: web, cron: "0 3 29 2 *", command: backup}
  - {name: patch, cluster: web, cron: "0 4 29 2 *", command: os patch` + flags + `}
  - {name: reboot, cluster: web, cron: "0 5 29 2 *", command: os reboot` + flags + `}
  - {name: updates, cluster: web, cron: "0 6 29 2 *", command: os status` + flags + `}`
		s.Reconfigure(o)
	}
	end := func(state runs.State, pattern string, schedules ...string) {
		t.Helper()
		for _, name := range schedules {
			s.do("schedule run "+name, state, pattern)
		}
	}
	s.web1.Run("mkdir /srv/wiki; echo text >/srv/wiki/page")
	configure(common, "")
	s.says(`Schedule backup will fail: /srv/wiki doesn't exist on web2.*on: \[web1\]`, "check", "--connect")
	end(runs.Failed, "/srv/wiki", "backup")

	const divided = "sources: [{paths: /etc/ssh}, {paths: /srv/wiki, on: [web1]}]"
	configure(divided, "")
	s.Nodes[1].RemoveApt()
	s.says("Schedule patch will fail, and so will reboot and updates: web2 has no apt.*--skip web2", "check", "--connect")
	end(runs.Failed, "has no apt", "patch", "reboot", "updates")
	configure(divided, " --skip web2")
	end(runs.Succeeded, "", "backup", "patch", "updates")

	s.web1.Run("sed -i s/NOPASSWD:// /etc/sudoers /etc/sudoers.d/*")
	s.says("web1: Schedule backup will fail, and so will patch, reboot and updates: sudo", "check", "--connect")
	end(runs.Failed, "sudo", "backup", "patch", "reboot", "updates")
}
