//go:build full

package systemd

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

const loseUpstream = "echo 'upstream app { server gone.invalid; }' >/etc/nginx/conf.d/app.conf"

func TestNginxWithABadConfigGetsNoUpdateRestartOrReboot(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	old := s.web1.Versions()["nginx"]
	update := s.web1.Repack("nginx", "")
	s.Publish(hostbed.Security, update, s.web1.Repack("nginx-common", ""), s.rebuilt("libssl3"))
	s.onEach(loseUpstream)
	before := starts(s.web1, "nginx")

	finding := []string{"config of nginx fails its test on web1 and web2", "host not found in upstream", "Repair the config, or add nginx"}
	s.warns(s.ends(s.request("os patch", finding...), runs.Succeeded), finding...)
	s.says(s.ask("status"), "needs a reboot, but nginx wouldn't come back", "Next: .*os patch")
	s.warns(s.ask("os patch"), finding...)
	s.rebooted()
	s.have("nginx", old, old)
	s.onEach("curl -fs http://localhost/")
	if starts(s.web1, "nginx") != before {
		t.Error("nginx was restarted")
	}

	s.onEach("rm /etc/nginx/conf.d/app.conf")
	s.green(s.patch("os patch"))
	s.rebooted("web1", "web2")
	s.have("nginx", update.Version, update.Version)
}

func TestAHostIsLookedAtAgainInItsTurn(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, `roll: {observe: 3s, drain: [{name: somebody edits, run: [sudo, sh, -c, "`+loseUpstream+`"]}]}`+"\n")
	before := starts(s.web1, "nginx")
	s.warns(s.patch("os reboot --all"), "config of nginx fails", "reboot was left out")
	s.web1.Run("rm /etc/nginx/conf.d/app.conf")
	s.fails("restart nginx", "config of nginx fails", "It still runs")
	if starts(s.web1, "nginx") != before {
		t.Error("nginx was restarted")
	}
}

func TestAServiceThatNoBootStartsKeepsItsHostUp(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, brief)
	s.onEach("systemctl disable nginx")
	s.publishRebooting("2")

	finding := []string{"No boot would start nginx on web1 and web2", "systemctl enable nginx", "roll.ignore"}
	s.warns(s.ends(s.request("os patch", finding...), runs.Succeeded), finding...)
	s.rebooted()
	s.onEach("systemctl is-active nginx")

	s.web1.Run("systemctl enable nginx")
	s.warns(s.patch("os patch"), "No boot would start nginx on web2")
	s.rebooted("web1")
	s.onEach("systemctl is-active nginx")

	s.ignore("nginx")
	s.green(s.patch("os patch"))
	s.rebooted("web1", "web2")
}

func TestAScheduledRebootLeavesOutWhatATypedOneLoses(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	s.web1.Run("systemctl disable nginx")
	s.Reconfigure(hostbot.Options{Hosts: 1, Cluster: brief,
		Config: `schedules: [{name: often, cluster: web, cron: "* * * * *", command: os reboot --all}]`})
	s.Await("the schedule", func() bool { return len(s.Runs()) > 0 })
	s.says(s.End(s.Runs()[0].ID).Verdict.Summary, "No boot would start nginx on web1")
	s.rebooted()

	s.ignore("")
	s.web1.Run("mount -t tmpfs usb /mnt; echo 'vault UUID=1 none luks' >/etc/crypttab")
	id := s.request("os reboot --all", "No boot would start nginx", "/mnt is mounted by hand", "vault may ask for a passphrase")
	s.Until(id, func(r runs.Run) bool { return r.State == runs.Running })
	s.warns(s.ends(id, runs.Failed), "/mnt isn't mounted on web1", "Also affected: nginx")
	s.rebooted("web1")

	s.web1.Run(`systemctl enable nginx; echo 'usb /mnt tmpfs defaults 0 0' >>/etc/fstab; mount /mnt
		echo 'vault UUID=1 /etc/vault.key luks' >/etc/crypttab`)
	s.says(s.patch("restart nginx"), "Restarted nginx on web1")
	s.Say("acknowledge " + id)
	id = s.Approve(s.Ask("os reboot --all"))
	s.green(s.ends(id, runs.Succeeded))
	if warnings := s.End(id).Plan.Warnings(); len(warnings) > 0 {
		t.Errorf("the cures have left the warnings %v", warnings)
	}
}

func TestEachProgramIsTestedWithTheConfigThatItWasStartedWith(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 1, brief)
	s.web1.Write("/etc/nginx/edge.conf", "events {}\nhttp { server { listen 81; } }\n")
	s.web1.Write("/etc/systemd/system/edge.service",
		"[Service]\nExecStart=/usr/sbin/nginx -g 'daemon off; pid /run/edge.pid;' -c /etc/nginx/edge.conf\n")
	s.web1.Run(`echo 'Listen 82' >/etc/apache2/ports.conf; echo PORT=83 >>/etc/default/haproxy
		printf 'frontend front\n  bind ":$PORT"\n' >>/etc/haproxy/haproxy.cfg
		systemctl enable --now apache2 haproxy; systemctl start edge; systemctl reload haproxy`)
	for _, row := range []struct{ unit, file string }{
		{"edge", "/etc/nginx/edge.conf"},
		{"ssh", "/etc/ssh/sshd_config"},
		{"apache2", "/etc/apache2/apache2.conf"},
		{"haproxy", "/etc/haproxy/haproxy.cfg"},
		{postgres, "/etc/postgresql/15/main/postgresql.conf"},
		{"postgresql", "/etc/postgresql/15/main/postgresql.conf"},
	} {
		before := starts(s.web1, row.unit)
		s.web1.Run(`echo 'nonsense on;' >>"$1"`, row.file)
		s.refuses("restart "+row.unit, "config of "+row.unit+".* fails its test on web1", row.file)
		s.web1.Run(`sed -i '$d' "$1"`, row.file)
		s.green(s.patch("restart "+row.unit), "Restarted "+row.unit)
		if starts(s.web1, row.unit) == before {
			t.Errorf("%s wasn't restarted", row.unit)
		}
	}

	s.web1.Run(loseUpstream + "; rm /usr/bin/timeout")
	s.Request(s.Ask("restart nginx")) // A test that can't be run is no finding.
}

// Any service can call its program nginx.
func TestAConfigIsTestedAsTheUserOfItsService(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	s.web1.Run("cp /bin/sleep /opt/nginx; systemd-run --unit impostor --service-type exec --uid nobody /opt/nginx infinity; rm /opt/nginx")
	s.web1.Write("/opt/nginx", "#!/bin/sh\nnote \"$(id -un)\"\n")
	s.Request(s.Ask("os reboot --all"))
	s.happened("web1 nobody")
}

func TestRestartTakesTheHostsThatHaveTheUnit(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, hostbot.Roll+"os: {never_restart: [cron]}\n")
	s.web1.Run("pg_dropcluster --stop 15 main; systemctl daemon-reload")
	for command, why := range map[string]string{
		"restart dbus":                         "unsafe",
		"restart debug-shell --node web1":      "unsafe",
		"restart systemd-poweroff --node web1": "job|switched off",
		"restart apt-daily":                    "repeat a job",
		"restart cron":                         "os.never_restart lists cron",
		"restart ngnix":                        "no host .* has the service ngnix.*nginx",
		"restart postgresql@14-main":           "no host .* has the service",
		"restart multi-user.target":            "isn't a service",
	} {
		s.refuses(command, why)
	}
	s.green(s.patch("restart "+postgres), "Restarted "+postgres+" on web2")
	s.happened("web2 drain, web2 undrain")
}
