//go:build full

package systemd

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
	"alsbot/test/system/hostbot"
)

// newWatchedSite starts a host that alsbot checks all the time.
func newWatchedSite(t *testing.T) site {
	t.Helper()
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Cluster: brief, Systemd: suite, Config: "watch: {every: 2s}"})
	s.green(s.ask("status"))
	return s
}

// told returns what the channel shows beside the messages of runs.
func (s site) told() (all []workspace.Message) {
	for _, m := range s.Slack.Messages(scene.Prod) {
		if (m.Thread == "" || m.Broadcast) && !strings.Contains(m.Text(), " asked ") && !strings.Contains(m.Text(), "requested by") {
			all = append(all, m)
		}
	}
	return all
}

// tells waits for the nth of those messages, which has to be the last.
func (s site) tells(nth int, patterns ...string) workspace.Message {
	s.t.Helper()
	s.Await("a message about "+patterns[0], func() bool { return len(s.told()) >= nth })
	all := s.told()
	if len(all) > nth {
		s.t.Errorf("there is a further message: %s", all[nth].Text())
	}
	s.says(all[nth-1].Text(), patterns...)
	return all[nth-1]
}

// follow presses a button of an alert, and has its request approved.
func (s site) follow(alert workspace.Message, button string) {
	s.t.Helper()
	before := s.Runs()[0].ID
	if _, err := s.Slack.PressOld(s.t.Context(), scene.Ann, alert, button); err != nil {
		s.t.Fatal(err)
	}
	s.Await("the button's request", func() bool { return s.Runs()[0].ID != before })
	s.ends(s.Approve(s.Runs()[0].ID), runs.Succeeded)
}

// health checks the exit status and the line of `alsbot nagios health`.
func (s site) health(status int, pattern string) {
	s.t.Helper()
	check := s.Command("nagios", "health")
	out, _ := check.Output()
	if check.ProcessState.ExitCode() != status {
		s.t.Errorf("the check ends with %d, want %d: %s", check.ProcessState.ExitCode(), status, out)
	}
	s.says(string(out), pattern)
}

func TestAFullDiskAndADeadServiceEachMakeOneMessageAndOneAtTheirEnd(t *testing.T) {
	s := newWatchedSite(t)
	s.ask("os status")
	// A failed one-shot unit and a full disk that is read-only need nobody.
	s.web1.Run(`systemd-run --wait --unit certbot false || true
		for disk in data image; do mkdir /srv/$disk; mount -t tmpfs -o size=1m $disk /srv/$disk; done
		head -c 1m /dev/zero >/tmp/all; mount -o remount,size=1m /srv/image; cp /tmp/all /srv/image; mount -o remount,ro /srv/image
		cp /tmp/all /srv/data`)
	s.tells(1, `^⚠️ @web: the disk /srv/data on web1 is 100 % full\.`, `\[Check again\] \[Mute…\]`)
	s.health(1, "WARNING.*/srv/data")
	s.web1.Run("rm /srv/data/all")
	s.tells(2, "^✅ .*there is room again in /srv/data on web1")

	s.web1.Run("systemctl kill --signal KILL nginx")
	alert := s.tells(3, "^❌ @web: nginx failed on web1", "@leads", `\[Log of nginx on web1\]`)
	s.health(2, "CRITICAL.*nginx failed on web1")
	s.follow(alert, "Restart nginx on web1 now")
	s.tells(4, "^✅ @web has recovered.*nginx on web1 came back")
	s.green(s.ask("status"), "certbot is a failed unit")
	s.health(0, "OK")
}

func TestAServiceThatIsMissingAfterTheProvidersRebootIsUrgent(t *testing.T) {
	sweep.Nightly(t)
	s := newWatchedSite(t)
	s.web1.Run("systemctl disable nginx; systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot")
	var alert workspace.Message
	s.Await("the alert", func() bool {
		for _, m := range s.told() {
			if strings.Contains(m.Text(), "nginx hasn't started on web1 since its reboot") {
				alert = m
			}
		}
		return alert.TS != ""
	})
	s.says(alert.Text(), "^❌", "Enable nginx there")
	before := len(s.told())
	s.follow(alert, alert.Buttons()[0])
	s.web1.Run("systemctl is-active nginx")
	s.tells(before+1, "nginx on web1 came back")
}
