//go:build full

package systemd

import (
	"fmt"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/store/etcdtest"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

func TestAShopThatRequiresPostgreSQLOutlivesItsUpdate(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, asInitWrites)
	s.serve("shop", "[Unit]", "Requires="+postgres+".service", "After="+postgres+".service")
	update := s.web1.Repack("postgresql-15", "")
	s.Publish(hostbed.Security, update)

	id := s.request("os patch", "Checks services, ports and mounts")
	s.green(s.ends(id, runs.Succeeded), "Restarted "+postgres, "Started shop, which had stopped on web1 and web2")
	s.have("postgresql-15", update.Version, update.Version)
	s.onEach("systemctl is-active shop; pg_isready")
	s.happened("web1 shop, web2 shop")
}

func TestASlowStartKeepsTheNextHostWaiting(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, asInitWrites)
	s.serve("shop", "ExecStartPre=/bin/sh -c '[ ! -e /var/slow ] || { sleep 90; note ready; }'")
	s.web1.Write("/var/slow", "")
	s.publishRebooting("2")

	s.green(s.patch("os patch"))
	s.says(s.Journal(), "^(web1 \\w+, )+web1 ready, web2")
	s.rebooted("web1", "web2")
}

func TestAVersionThatCrashesReachesOneHost(t *testing.T) {
	s := newPlainSite(t, 2, asInitWrites)
	s.serve("shop", "Restart=always", "ExecStart=",
		"ExecStart=/bin/sh -c '[ -e /etc/shop.bad ] || exec sleep infinity; sleep 25; echo out of stock; sleep 0.5; exit 1'")
	s.publishDoing("2", "touch /etc/shop.bad")

	s.fails("os patch", "shop keeps crashing on web1", "out of stock", "web2 is untouched")
	s.have("libshop", "2", "1")
}

func TestACrashLoopOnALaterHostFailsTheRoll(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, `roll: {observe: 8s, undrain: [{name: join, run: [sh, -c, "touch /tmp/traffic; sleep 4"]}]}`+"\n")
	s.serve("shop", "Restart=always", "ExecStart=",
		"ExecStart=/bin/sh -c '[ -e /etc/shop.bad ] || exec sleep infinity; until [ -e /tmp/traffic ]; do sleep 0.2; done; sleep 3; exit 1'")
	s.Nodes[1].Write("/etc/shop.bad", "")
	s.fails("restart shop", "web2 had passed its turn, but shop keeps crashing")
}

func TestABrokenNginxStaysInTheBaselineUntilItIsRestarted(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	old := s.web1.Versions()["nginx"]
	update := s.web1.Repack("nginx", `[ $(hostname) != web1 ] || trap 'systemctl stop nginx; echo "gone on;" >/etc/nginx/conf.d/new.conf' EXIT`)
	common := s.web1.Repack("nginx-common", "")
	s.Publish(hostbed.Security, update, common)

	id := s.Approve(s.Ask("os patch"))
	s.Await("the update", func() bool { return s.web1.Has("/etc/nginx/conf.d/new.conf") })
	s.Restart()
	const restart, log = "restart nginx.service --node web1 @web", "logs nginx --node web1 @web"
	undo := "os undo " + id + " nginx nginx-common --node web1 @web"
	s.warns(s.ends(id, runs.Failed), "nginx didn't come back on web1", "unknown directive", "Undo on web1.*Log")
	for _, command := range []string{"retry " + id, "os patch --all", "os reboot --all --node web2"} {
		s.refuses(command, "nginx didn't come back", undo+".*"+log)
	}
	s.have("nginx", update.Version, old)

	if first := s.firstOffer(s.fails(restart, "nginx didn't start on web1", "unknown directive", `\[Log\]`)); first != undo {
		t.Errorf("after a restart that has failed, the first offer is %q", first)
	}
	s.web1.Run("rm /etc/nginx/conf.d/new.conf")
	s.says(s.patch(restart), "Restarted nginx on web1", "Retry run "+id)
	s.green(s.patch("retry "+id), "Restarted nginx on web2")
	s.onEach("curl -fs http://localhost/")
	s.green(s.ask("status"))
}

func TestTheBaselineSurvivesATakeover(t *testing.T) {
	sweep.Nightly(t)
	etcd := etcdtest.Start(t, 1)
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Cluster: brief, Systemd: suite, Etcd: etcd.Endpoints()})
	s.publishDoing("2", "systemctl stop nginx; touch /run/held; while [ -e /run/held ]; do sleep 0.1; done")
	id := s.Approve(s.Ask("os patch"))
	s.Await("dpkg", func() bool { return s.web1.Has("/run/held") })
	s.TakeOver()
	s.web1.Run("rm /run/held")

	s.green(s.ends(id, runs.Succeeded), "Started nginx")
	s.web1.Run("systemctl is-active nginx")
}

func TestEachKindOfLossStopsTheRollUntilItIsAccepted(t *testing.T) {
	sweep.Nightly(t)
	// The last roll's only work is to prove the accepted host. A periodic check could do that first, and leave it nothing to approve.
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Systemd: suite, Cluster: brief + "os: {never_restart: [ledger]}\n",
		Config: "watch: {every: 0}\n"})
	s.serve("ledger")
	s.serve("managed")
	s.web1.Write("/etc/systemd/system/rules.service",
		"[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/test ! -e /etc/rules.bad\n[Install]\nWantedBy=multi-user.target\n")
	s.web1.Run(`systemctl disable managed; systemctl enable --now rules
		mkdir '/srv/my data'; printf '%s\n' 'data /srv/my\040data tmpfs nofail 0 0' >>/etc/fstab; mount '/srv/my data'`)
	s.Install(hostbed.Package{Name: "app", Version: "0"})
	for i, loss := range []struct{ script, says string }{
		{"systemctl stop ledger", "ledger didn't come back on web1"},
		{"systemctl stop managed", "managed didn't come back on web1"},
		{"touch /etc/rules.bad; systemctl restart rules || true", "rules didn't come back on web1"},
		{"umount '/srv/my data'", "/srv/my data isn't mounted on web1"},
		{"echo 'server { listen 127.0.0.1:80; }' >/etc/nginx/sites-enabled/default; systemctl restart nginx", "nginx .* port 80 on web1"},
		{"echo 'gone on;' >/etc/nginx/conf.d/new.conf", "nginx no longer passes its config test on web1"},
	} {
		s.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: fmt.Sprint(i + 1), Postinst: loss.script})
		id := s.Ask("os patch")
		s.Request(id)
		if i%2 == 1 { // A check between a request and its approval closes the acknowledged change. A roll with updates stays valid.
			s.End(s.Ask("status"))
		}
		s.warns(s.ends(s.Approve(id), runs.Failed), loss.says)
		s.Say("acknowledge " + id)
	}
	s.happened("") // Neither ledger nor managed was started.
	s.web1.Run("rm /etc/nginx/conf.d/new.conf")
	s.green(s.patch("os patch"))
}

func TestARenamedServiceIsReportedAndARemovedOneIsLost(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	const dir = "/usr/lib/systemd/system/"
	const unit = "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
	s.Install(hostbed.Package{Name: "app", Version: "1", Postinst: "systemctl enable --now old dropped",
		Contents: map[string]string{dir + "old.service": unit, dir + "dropped.service": unit}})
	s.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "2",
		Preinst: "systemctl disable --now old", Postinst: "systemctl enable --now new",
		Contents: map[string]string{dir + "old.service": unit, dir + "new.service": unit, dir + "dropped.service": unit}})
	s.green(s.patch("os patch"), "old is now called new on web1")

	s.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "3", Preinst: "systemctl disable --now dropped",
		Postinst: "systemctl daemon-reload", Contents: map[string]string{dir + "new.service": unit}})
	s.fails("os patch", "dropped no longer exists on web1")
}

func TestWhatCannotBeComparedIsSaid(t *testing.T) {
	sweep.Nightly(t)
	t.Run("ss", func(t *testing.T) {
		s := newPlainSite(t, 1, brief)
		s.web1.Run("rm /usr/bin/ss")
		s.publishDoing("2", "systemctl stop nginx")
		s.green(s.patch("os patch"), "Ports can't be compared on web1", "Started nginx")
	})
	t.Run("systemd", func(t *testing.T) {
		s := newSiteWith(t, hostbot.Options{Hosts: 1})
		s.publishRebooting("2")
		id := s.request("os patch", "Checks only that each host answers")
		s.green(s.ends(id, runs.Succeeded), "can't be compared on web1: no systemd")
	})
}
