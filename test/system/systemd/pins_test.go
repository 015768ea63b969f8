//go:build full

package systemd

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// The archive has shop 2 and 3 with the same fault, and an admin's pin on web2 comes to beat alsbot's.
func TestUnattendedUpgradesDoesNotSpreadABadVersion(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	web2 := s.Nodes[1]
	s.withUnattendedUpgrades(s.Nodes...)
	s.Install(shop("1", serves))
	s.Publish(hostbed.Security, shop("2", "exit 1"), shop("3", "exit 1"))

	id := s.fails("os patch", "shop didn't come back on web1")
	s.upgradeUnattended(web2)
	s.have("shop", "3", "1")

	s.ends(s.request(s.firstOffer(id), "shop 3 → 1"), runs.Succeeded)
	s.upgradeUnattended(s.web1)
	s.have("shop", "1", "1")

	web2.Write("/etc/apt/preferences", "Package: shop\nPin: release o=Ubuntu\nPin-Priority: 900\n")
	s.upgradeUnattended(web2)
	s.have("shop", "1", "3")
	undo := s.request(s.firstOffer(s.Ask("status")), "shop 3 → 1")
	const cure = "mv -i /etc/apt/preferences /etc/apt/preferences.d/00-local-preferences"
	s.warns(s.ends(undo, runs.Succeeded), "shop runs again", "pin against shop 3 doesn't hold on web2.*/etc/apt/preferences beats it", cure)
	web2.Run(cure)
	s.upgradeUnattended(web2)
	s.have("shop", "1", "1")
	s.onEach("systemctl is-active shop")

	s.Publish(hostbed.Security, shop("4", serves))
	s.upgradeUnattended(web2)
	s.have("shop", "1", "4")
	s.ask("status")
	web2.Run("test ! -e /etc/apt/preferences.d/00-alsbot-undone.pref")
}
