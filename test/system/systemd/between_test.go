//go:build full

package systemd

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/machine/baseline"
)

func TestAServiceThatFailsBetweenRollsIsAWarning(t *testing.T) {
	s := newPlainSite(t, 1, brief)
	s.web1.Run(`systemd-run --wait --unit job false || true
		mkdir /srv/small; mount -t tmpfs -o size=1m small /srv/small; head -c 1m /dev/zero >/srv/small/all`)
	s.green(s.ask("status"), "job is a failed unit", "/srv/small is 100 % full")
	const crash = "systemctl kill --signal KILL nginx; until systemctl -q is-failed nginx; do sleep 0.1; done"

	s.web1.Run(crash)
	s.warns(s.ask("status"), "web1  nginx failed", "logs nginx --node web1")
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
