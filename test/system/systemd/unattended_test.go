//go:build full

package systemd

import (
	"alsbot/test/system/hostbed"
)

// This file gives hosts Debian's own unattended-upgrades.

// unattendedConfig switches the program on for the bed's security suite. The machine's power and network don't matter to a test.
const unattendedConfig = `APT::Periodic::Update-Package-Lists "1";
APT::Periodic::Unattended-Upgrade "1";
#clear Unattended-Upgrade::Origins-Pattern;
Unattended-Upgrade::Origins-Pattern { "origin=Ubuntu,archive=` + string(hostbed.Security) + `"; };
Unattended-Upgrade::OnlyOnACPower "false";
Unattended-Upgrade::Skip-Updates-On-Metered-Connections "false";
`

// withUnattendedUpgrades installs the program on some hosts, and switches it on. It runs only when the test calls upgradeUnattended.
func (s site) withUnattendedUpgrades(hosts ...*hostbed.Node) {
	s.t.Helper()
	s.Publish(hostbed.Main, hosts[0].DebianUpdates(suite, "unattended-upgrades")...)
	for _, host := range hosts {
		host.Run(`systemctl mask --now apt-daily.timer apt-daily-upgrade.timer unattended-upgrades.service
			apt-get -qq update
			DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get -qq install --no-install-recommends unattended-upgrades
			rm -f /run/reboot-required*`)
		host.Write("/etc/apt/apt.conf.d/90unattended", unattendedConfig)
	}
}

// upgradeUnattended does on a host what apt's timers do each day. No service restarts unless its package does that.
func (s site) upgradeUnattended(host *hostbed.Node) {
	s.t.Helper()
	s.t.Logf("unattended-upgrade on %s:\n%s", host.Name, host.Run(`apt-get -qq update; NEEDRESTART_SUSPEND=1 unattended-upgrade --verbose`))
}
