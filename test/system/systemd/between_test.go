//go:build full

package systemd

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/machine/baseline"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

func TestAServiceThatFailsBetweenRollsIsAWarning(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	s.web1.Run(`systemd-run --wait --unit job false || true
		mkdir /srv/small; mount -t tmpfs -o size=1m small /srv/small; head -c 1m /dev/zero >/srv/small/all`)
	s.warns(s.ask("status"), "The host needs you", "job is a failed unit", "/srv/small is 100 % full")
	s.web1.Run("systemctl reset-failed job; rm /srv/small/all")
	const crash = "systemctl kill --signal KILL nginx; until systemctl -q is-failed nginx; do sleep 0.1; done"

	s.web1.Run(crash)
	s.warns(s.ask("status"), "web1  nginx failed", `\[Log of nginx on web1\]`)
	s.says(s.Shown(s.Ask("daily"), "Daily report"), "@web: nginx failed on web1")
	s.green(s.patch("restart nginx"))
	s.green(s.ask("status"))

	s.web1.Run("systemctl stop nginx")
	s.green(s.ask("status"))
	s.web1.Run("systemctl start nginx; " + crash)
	s.warns(s.ask("status"), "web1  nginx failed")
	s.ignore("nginx")
	s.green(s.ask("status"))
}

func TestACrashLoopBetweenRollsIsAWarningAndAWorkerIsNone(t *testing.T) {
	s := newPlainSite(t, 1, brief)
	const restarts = `until [ "$(systemctl show --value -p NRestarts "$1")" -ge "$2" ]; do sleep 0.2; done`
	s.web1.Write("/etc/systemd/system/worker.service",
		"[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=/bin/sleep 1\nRestart=always\n[Install]\nWantedBy=multi-user.target\n")
	s.web1.Run("systemctl enable --now worker; "+restarts, "worker", "2")
	s.serve("shop", "Restart=always", "[Unit]", "StartLimitIntervalSec=0")
	s.green(s.ask("status"))

	s.web1.Run(`for crash in 1 2; do systemctl kill --signal KILL shop; set -- shop $crash; ` + restarts + `
		until systemctl -q is-active shop; do sleep 0.1; done; done`)
	text := s.ask("status")
	s.warns(text, "web1  shop keeps restarting")
	if strings.Contains(text, "worker") {
		t.Errorf("the worker is a finding:\n%s", text)
	}
}

func TestThePackagesOfAServiceThatIsDown(t *testing.T) {
	s := newPlainSite(t, 1, brief)
	s.web1.Write("/usr/local/bin/job", "#!/usr/bin/env bash\nsleep 1d\n")
	s.web1.Write("/etc/systemd/system/job.service", "[Service]\nExecStart=/usr/local/bin/job\n")
	s.web1.Run("systemctl stop nginx; systemctl daemon-reload")
	command := baseline.NeedsCommand("nginx.service", "job.service", "absent.service")
	needs := baseline.ReadNeeds(s.web1.Run(command[2], command[4:]...))
	for service, want := range map[string][]string{
		"nginx.service": {"nginx", "nginx-common", "libssl3", "libc6"},
		"job.service":   {"bash", "libc6"},
	} {
		if slices.ContainsFunc(want, func(name string) bool { return !slices.Contains(needs[service], name) }) {
			t.Errorf("%s needs %q, which should include %q", service, needs[service], want)
		}
	}
	if slices.Contains(needs["job.service"], "libssl3") || len(needs["absent.service"]) > 0 {
		t.Errorf("some packages are too many: %q", needs)
	}
}

func TestCleanExitsAreNoFaultUnlessAnUpdateBeginsThem(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 1, brief)
	// A job ends with the status in a file. Without that file, or with the file "idle", there is nothing to do.
	const job = `until test -s /srv/jobs/$1 -a ! -e /srv/jobs/idle; do sleep 1; done; sleep 1; read status </srv/jobs/$1; exit $status`
	s.web1.Run("mkdir /srv/jobs")
	s.web1.Write("/srv/jobs/run", job)
	for _, name := range []string{"worker", "shop"} {
		s.web1.Write("/etc/systemd/system/"+name+".service", "[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=always\n"+
			"ExecStart=/bin/sh /srv/jobs/run "+name+"\n[Install]\nWantedBy=multi-user.target\n")
	}
	s.web1.Run("systemctl enable --now worker shop")
	s.Install(hostbed.Package{Name: "app", Version: "1"})
	s.contain("--name mailer --restart always -v /srv/jobs:/srv/jobs box sh /srv/jobs/run worker")
	s.green(s.ask("status"))
	const threeJobs = `echo $1 >/srv/jobs/worker
		for count in 'docker inspect --format {{.RestartCount}} mailer' 'systemctl show --value -p NRestarts worker'; do
			enough=$(($($count) + 3)); until [ $($count) -ge $enough ]; do sleep 0.5; done
		done`
	s.web1.Run(threeJobs, "0")
	s.green(s.ask("status"))

	// The workers are idle before the roll, and get busy during it.
	s.web1.Run("touch /srv/jobs/idle; sleep 20")
	s.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "2", Postinst: "rm /srv/jobs/idle; systemctl restart nginx; sleep 2"})
	s.green(s.patch("os patch"))
	s.green(s.ask("status")) // After a turn, restarts count from the next reading.

	s.web1.Run(threeJobs, "3")
	s.warns(s.ask("status"), "worker", "mailer", "keep restarting")
	s.web1.Run("docker rm -f mailer; systemctl disable --now worker")

	s.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "3", Postinst: "echo 0 >/srv/jobs/shop; sleep 5"})
	s.fails("os patch", "shop keeps crashing on web1")
}
