//go:build full

package systemd

import (
	"errors"
	"io"
	"log/slog"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/executor"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// debian13 has systemd 257 and OpenSSH 10.0.
const debian13 = "trixie"

func succeeds(host *hostbed.Node, script string) bool {
	_, err := host.Try(script)
	return err == nil
}

func TestAnInstallationOutlivesALoginThatLogindKills(t *testing.T) {
	t.Parallel()
	const hasLogin = `systemctl list-units --no-legend 'session-*.scope' | grep -q .`
	for _, release := range []string{suite, debian13} {
		t.Run(release, func(t *testing.T) {
			if release == debian13 {
				sweep.Nightly(t)
			}
			s := newSiteWith(t, hostbot.Options{Hosts: 1, Cluster: hostbot.Roll, Systemd: release})
			s.web1.Write("/etc/systemd/logind.conf.d/kill.conf", "[Login]\nKillUserProcesses = yes\n")
			s.web1.Run("systemctl restart systemd-logind")
			s.Restart()
			s.Install(hostbed.Package{Name: "app", Version: "1"})
			s.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "2",
				Postinst: "note install; touch /run/held; while [ -e /run/held ]; do sleep 0.1; done"})
			id := s.Ask("os patch")
			if request := s.Request(id).Text(); strings.Contains(request, "lost connection") {
				t.Errorf("the request warns without a reason:\n%s", request)
			}
			id = s.Approve(id)
			s.Await("dpkg", func() bool { return s.web1.Has("/run/held") })
			s.web1.Run(hasLogin)

			s.Kill()
			s.Await("the end of the login", func() bool { return !succeeds(s.web1, hasLogin) })
			s.web1.Run("rm /run/held")
			s.Restart()

			s.ends(id, runs.Succeeded)
			s.happened("web1 drain, web1 install, web1 undrain")
			if version := s.web1.Versions()["app"]; version != "2" {
				t.Errorf("app is %s", version)
			}
			s.Await("the end of alsbot's scopes", func() bool {
				return s.web1.Run(`systemctl list-units --all --no-legend 'alsbot-*.scope'`) == ""
			})
		})
	}
}

func TestACommandRunsWithinItsLoginIfItMayNotLeaveIt(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "")
	s.web1.Write("/etc/systemd/logind.conf.d/kill.conf", "[Login]\nKillUserProcesses = yes\n")
	s.web1.Write("/etc/sudoers.d/bed", hostbed.User+" ALL=(ALL) NOPASSWD: ALL, !/usr/bin/busctl\n")
	s.web1.Run("chmod 440 /etc/sudoers.d/bed; systemctl restart systemd-logind")
	s.Restart()
	s.Install(hostbed.Package{Name: "app", Version: "1"})
	s.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "2", Postinst: "note install"})

	id := s.Ask("os patch")

	s.says(s.Request(id).Text(), "A lost connection would end dpkg on web1")
	s.ends(s.Approve(id), runs.Succeeded)
	s.happened("web1 drain, web1 install, web1 undrain")
}

// newInhibitedSite has a host on which the unit "backup" inhibits shutdowns.
func newInhibitedSite(t *testing.T, release string) site {
	t.Helper()
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Cluster: hostbot.Roll, Systemd: release})
	s.web1.Run(`
		systemd-run --unit backup systemd-inhibit --what=sleep:shutdown --who=pg-dump --why='The "nightly" dump' sleep infinity
		systemd-run --unit player systemd-inhibit --what=sleep --who=player --why=shutdown sleep infinity
		systemd-run --unit upgrades systemd-inhibit --what=shutdown --mode=delay --who=upgrades sleep infinity`)
	s.Await("the inhibitors", func() bool { return succeeds(s.web1, `[ "$(systemd-inhibit --list --no-legend | wc -l)" = 3 ]`) })
	return s
}

func TestARebootWaitsForAnInhibitor(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	for _, release := range []string{suite, debian13} {
		t.Run(release, func(t *testing.T) {
			waitsForInhibitor(newInhibitedSite(t, release))
		})
	}
}

func waitsForInhibitor(s site) {
	id := s.Approve(s.Ask("os reboot --all"))
	s.Await("the wait", func() bool { return succeeds(s.web1, `grep -qs 'Waiting .* pg-dump' /home/*/.alsbot/runs/*/out`) })
	s.rebooted()

	s.web1.Try("systemctl stop backup") // The reboot may end this command.

	s.ends(id, runs.Succeeded)
	s.rebooted("web1")
}

func TestAnInhibitorThatStaysIsNamed(t *testing.T) {
	sweep.Nightly(t)
	s := newInhibitedSite(t, suite)
	s.web1.Write("/usr/local/bin/sleep", "#!/bin/sh\n# The pauses of the order take no time.\n[ \"$1\" = 5 ] || exec /usr/bin/sleep \"$@\"\n")

	text := s.ends(s.Approve(s.Ask("os reboot --all")), runs.Failed)

	s.says(text, `pg-dump \(process \d+, reason: The .nightly. dump\) still inhibits the reboot`)
	s.rebooted()
	s.web1.Run("systemctl is-active backup")

	s.ignore("backup")
	s.patch("os reboot --all")
	s.rebooted("web1")
}

// One refusal costs 5 s by default. Here it costs an hour, so that no penalty expires while a slow test runs.
func TestARefusedKeyDoesNotLockOtherClustersOutOfABastion(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	bed := hostbed.NewSystemd(t, debian13, "gate")
	gate := bed.Nodes[0]
	gate.Write("/etc/ssh/sshd_config.d/penalties.conf", "PerSourcePenalties authfail:1h min:8h max:24h\n")
	gate.Run("systemctl restart ssh")
	wrongKey := filepath.Join(t.TempDir(), "id")
	if output, err := exec.Command("ssh-keygen", "-q", "-N", "", "-t", "ecdsa", "-f", wrongKey).CombinedOutput(); err != nil {
		t.Fatalf("ssh-keygen: %v: %s", err, output)
	}
	good := executor.Target{
		Name: "web1", Addr: gate.Address, Via: hostbed.User + "@" + gate.Address,
		User: hostbed.User, IdentityFile: bed.IdentityFile, KnownHosts: bed.KnownHosts,
	}
	refused := good
	refused.IdentityFile = wrongKey
	x := executor.New(slog.New(slog.DiscardHandler))
	defer x.Close()

	for range 12 {
		_, err := x.Exec(t.Context(), refused, []string{"true"}, io.Discard)
		if failure := new(executor.Error); !errors.As(err, &failure) || failure.Kind != executor.Denied {
			t.Fatalf("the wrong key should be refused: %v", err)
		}
	}

	if _, err := x.Exec(t.Context(), good, []string{"true"}, io.Discard); err != nil {
		t.Error(err)
	}
}

// sshd has its default penalties here.
func TestTheFirstStepsWithAKeyThatIsNotAuthorizedLockNobodyOut(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	bot := hostbot.Start(t, hostbot.Options{Hosts: 1, Systemd: debian13, Program: hostbot.Program(t)})
	n := bot.Nodes[0]
	n.Run(`mv "/home/$1/.ssh/authorized_keys" /root/keys; systemctl restart ssh; pkill -u "$1" sshd || true`, hostbed.User)
	say := func(times int, want string, args ...string) {
		for range times {
			if said, _ := bot.Command(args...).CombinedOutput(); !strings.Contains(string(said), want) {
				t.Fatalf("%s says:\n%s\n%s", args, said, n.Run("journalctl -u ssh -n 30"))
			}
		}
	}
	say(3, "Every key of @web is trusted", "trust", "web")
	say(1, "doesn't accept", "check", "--connect")
	say(8, "doesn't accept", "status")
	say(1, "Every key of @web is trusted", "trust", "web")
}
