//go:build full

package systemd

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

func TestServicesOnAnUpdatedLibraryRestartInTheirHostsTurn(t *testing.T) {
	s := newSite(t, 2, "")
	s.serve("shop")
	for _, host := range s.Nodes {
		host.Write("/etc/systemd/system/nginx.service.d/shop.conf", "[Service]\nEnvironment=LD_PRELOAD="+libraryFile+"\n")
		host.Run("systemctl daemon-reload; systemctl restart nginx")
	}
	untouched := starts(s.web1, "dbus", "systemd-logind", "systemd-journald")
	library := s.library("2")
	library.Postinst = "note install"
	s.Publish(hostbed.Security, library, s.rebuilt("libwrap0")) // Only sshd loads libwrap.

	id := s.Ask("os patch")
	s.says(s.Request(id).Text(), `Expect a restart of nginx, shop and ssh\.`)
	s.green(s.ends(s.Approve(id), runs.Succeeded), "restarted.*shop", "nginx", "ssh")

	s.happened("web1 drain, web1 install, web1 shop, web1 undrain, web2 drain, web2 install, web2 shop, web2 undrain")
	s.rebooted()
	for _, host := range s.Nodes {
		s.runsOldCode(host)
		host.Run("systemctl is-active shop; systemctl is-active nginx; systemctl is-active ssh")
	}
	if starts(s.web1, "dbus", "systemd-logind", "systemd-journald") != untouched {
		t.Error("a service that had no old code was restarted")
	}
	s.green(s.ask("os status"))
}

// Without PAM, a login stays in sshd's own unit, and so does every process that alsbot starts through it.
func TestAStepSurvivesTheRestartOfTheSSHDThatItRunsIn(t *testing.T) {
	s := newSite(t, 1, "")
	s.web1.Write("/etc/ssh/sshd_config.d/plain.conf", "UsePAM no\n")
	s.web1.Run("systemctl restart ssh")
	s.Restart()
	before := starts(s.web1, "ssh")
	s.Publish(hostbed.Security, s.rebuilt("libwrap0"))

	s.green(s.patch("os patch"), "restarted.*ssh")

	s.happened("web1 drain, web1 undrain")
	s.rebooted()
	if starts(s.web1, "ssh") == before {
		t.Error("sshd wasn't restarted")
	}
	s.web1.Run(`! grep '/lib/.* (deleted)$' "/proc/$(systemctl show --value -p MainPID ssh)/maps"`)
	s.green(s.ask("os status"))
}

func TestAUnitOfNeverRestartIsOnlyReported(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "os: {never_restart: [ledger]}\n")
	s.serve("shop")
	s.serve("ledger")
	s.Publish(hostbed.Security, s.library("2"))

	s.warns(s.patch("os patch"), "restarted.*shop", "ledger")

	s.happened("web1 drain, web1 shop, web1 undrain")
	s.rebooted()
	s.runsOldCode(s.web1, "ledger.service")
	s.warns(s.ask("os status"), "ledger")

	s.web1.Run("systemctl restart ledger")
	s.green(s.ask("os status"))
}

func TestNoRebootRestartsServicesAndLeavesDbusForTheReboot(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "")
	s.serve("shop")
	bus := starts(s.web1, "dbus")
	s.Publish(hostbed.Security, s.library("2"), s.rebuilt("libexpat1")) // Only dbus loads libexpat.

	s.warns(s.patch("os patch --no-reboot"), "restarted.*shop", "reboot")

	s.happened("web1 drain, web1 shop, web1 undrain")
	s.rebooted()
	s.runsOldCode(s.web1, "dbus.service")
	if starts(s.web1, "dbus") != bus {
		t.Error("dbus was restarted")
	}
	s.warns(s.ask("os status"), "dbus", "reboot")

	s.green(s.patch("os patch"))
	s.rebooted("web1")
	s.runsOldCode(s.web1)
	s.green(s.ask("os status"))
}

// Debian's libssl3 asks for no reboot and restarts nothing. It is loaded by sshd, nginx, logind and systemd itself.
func TestLogindOnAnOldOpenSSLMeansAReboot(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "")
	s.Publish(hostbed.Security, s.rebuilt("libssl3"))

	s.green(s.patch("os patch"), "reboot")

	s.happened("web1 drain, web1 boot, web1 undrain")
	s.rebooted("web1")
	s.runsOldCode(s.web1)
	s.green(s.ask("os status"))
}

func TestWithoutARebootOnlyLogindKeepsAnOldOpenSSL(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "")
	s.Publish(hostbed.Security, s.rebuilt("libssl3"))

	s.warns(s.patch("os patch --no-reboot"), "restarted.*nginx", "logind")

	s.rebooted()
	s.runsOldCode(s.web1, "systemd-logind.service") // The list lacks init.scope, since systemd has executed itself again.
}

func TestJobsAndUnsafeServicesAreNotRestartedThroughOthers(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	for _, name := range []string{"nightly", "xrdp", "bacula-fd", "volumes", "cloud-sql-proxy"} {
		s.serve(name)
	}
	const idle = "\n[Service]\nExecStart=/bin/sleep infinity\n"
	s.web1.Write("/etc/systemd/system/nightly.timer", "[Timer]\nOnActiveSec=1d\n")
	s.web1.Write("/etc/systemd/system/plugin.service", "[Unit]\nRequires=volumes.service"+idle)
	s.web1.Write("/etc/systemd/system/docker.service", "[Unit]\nRequires=plugin.service"+idle)
	s.web1.Write("/etc/systemd/system/podman.service", "[Unit]\nRequires=cloud-sql-proxy.service"+idle+"[Install]\nWantedBy=default.target\n")
	s.web1.Run("systemctl enable podman; systemctl start nightly.timer docker")
	spared := []string{"nightly", "xrdp", "bacula-fd", "volumes", "docker"}
	before := starts(s.web1, spared...)
	s.Publish(hostbed.Security, s.library("2"))

	s.warns(s.patch("os patch --no-reboot"), "restarted cloud-sql-proxy on web1", "needs a reboot")

	s.happened("web1 cloud-sql-proxy")
	if after := starts(s.web1, spared...); after != before {
		t.Errorf("the units were\n%s\nand are now\n%s", before, after)
	}
}

// Tomcat unpacks a library under a random name, loads it and deletes it.
func TestARestartThatDidNotHelpIsNotRepeated(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	s.web1.Write("/opt/tomcat/start", "#!/bin/sh\nfile=$(mktemp /opt/tomcat/temp/jnaXXXXXX.so)\ncp "+libraryFile+" $file\n"+
		`LD_PRELOAD="$LD_PRELOAD $file" exec perl -e '$0 = "sleep" if unlink $ARGV[0]; sleep' $file`)
	s.web1.Run("install -d -o nobody /opt/tomcat/temp")
	s.serve("tomcat", "ExecStart=", "ExecStart=/opt/tomcat/start")

	s.green(s.patch("os patch"), "restarted tomcat")
	s.ask("os patch")
	s.green(s.ask("os status"))
	s.happened("web1 tomcat")

	s.Publish(hostbed.Security, s.library("2"))
	s.green(s.patch("os patch"), "restarted tomcat")
	s.happened("web1 tomcat, web1 tomcat")
}
