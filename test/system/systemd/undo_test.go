//go:build full

package systemd

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// onEachRelease runs a test on Debian 12 and 13.
func onEachRelease(t *testing.T, o hostbot.Options, test func(s site, release string)) {
	t.Helper()
	t.Parallel()
	for _, release := range []string{suite, debian13} {
		t.Run(release, func(t *testing.T) {
			o := o
			o.Systemd = release
			test(newSiteWith(t, o), release)
		})
	}
}

// shop returns a package with a service that runs a script. Its maintainer scripts are the same in each version.
func shop(version, script string, unitLines ...string) hostbed.Package {
	unit := "[Service]\nUser=nobody\nExecStart=/bin/sh /usr/lib/shop/serve\n" + strings.Join(unitLines, "\n")
	return hostbed.Package{Name: "shop", Version: version,
		Postinst: "systemctl daemon-reload; systemctl enable shop; systemctl restart shop || true",
		Contents: map[string]string{
			"/usr/lib/shop/serve":                  script + "\n",
			"/usr/lib/systemd/system/shop.service": unit + "\n[Install]\nWantedBy=multi-user.target\n",
		}}
}

const serves = "exec sleep infinity"

// tool returns a package without a service.
func tool(name, version string) hostbed.Package {
	return hostbed.Package{Name: name, Version: version, File: "/usr/share/" + name + "/version"}
}

// firstOffer returns the first command that alsbot offers after a run.
func (s site) firstOffer(id string) string {
	s.t.Helper()
	r := s.End(id)
	if len(r.Offers()) == 0 {
		s.t.Fatalf("%s offers nothing: %s", r.Text, r.Next.Text)
	}
	return r.Offers()[0]
}

// files returns the type, mode, owner, target and checksum of everything below some paths of the first host.
func (s site) files(paths ...string) []string {
	s.t.Helper()
	return strings.Split(s.web1.Run(`find "$@" -printf '%p %M %u:%g %l\n' -type f -exec cksum {} +`, paths...), "\n")
}

// same checks that two lists have the same lines.
func (s site) same(what string, before, after []string) {
	s.t.Helper()
	count := map[string]int{}
	for _, line := range before {
		count[line]--
	}
	for _, line := range after {
		count[line]++
	}
	var differences []string
	for _, line := range slices.Sorted(maps.Keys(count)) {
		if count[line] != 0 {
			differences = append(differences, fmt.Sprintf("%+d %s", count[line], line))
		}
	}
	if len(differences) > 0 {
		s.t.Errorf("%s differ in %d lines:\n%s", what, len(differences), strings.Join(differences[:min(len(differences), 40)], "\n"))
	}
}

func TestTheFirstOfferBringsTheShopBack(t *testing.T) {
	breakAndUndoTheShop(newPlainSite(t, 2, brief))
}

// With that config, the observations alone take more than a minute.
func TestAnUndoNeedsOnlyTheConfigThatInitWrites(t *testing.T) {
	sweep.Nightly(t)
	onEachRelease(t, hostbot.Options{Hosts: 2, Cluster: asInitWrites}, func(s site, _ string) { breakAndUndoTheShop(s) })
}

func breakAndUndoTheShop(s site) {
	s.Install(shop("1", serves), tool("innocent", "1"))
	s.Publish(hostbed.Security, shop("2", "echo no such table; exit 1"), tool("innocent", "2"))
	s.Withdraw("shop", "1")

	id := s.fails("os patch", "shop didn't come back on web1", "web1 got shop 1 → 2 and innocent", "no such table")
	s.says(s.ends(s.request(s.firstOffer(id), "shop 2 → 1"), runs.Succeeded), "Put shop 1 back on web1")
	s.onEach("systemctl is-active shop")
	s.have("shop", "1", "1")
	s.have("innocent", "2", "1")

	s.says(s.patch("os patch"), "Installed innocent on web2", "held back.*shop 2")
	s.have("innocent", "2", "2")
	s.web1.Run("apt-get update; NEEDRESTART_SUSPEND=1 apt-get -y upgrade; apt-cache madison shop | grep -w 2")
	s.have("shop", "1", "1")
	s.onEach("systemctl is-active shop")
}

func TestARestartByHandDoesNotReleaseAVersionThatCrashes(t *testing.T) {
	sweep.Nightly(t)
	onEachRelease(t, hostbot.Options{Hosts: 2}, func(s site, _ string) {
		// @web is staging here.
		production := fmt.Sprintf("  - {name: production, kind: hosts, user: %s, identity_file: %s, known_hosts: %s, channel: %s, "+
			"reads: channel, hosts: [{name: web2, address: %q}]}\n", hostbed.User, s.IdentityFile, s.KnownHosts, scene.Prod, s.Nodes[1].Address)
		s.Reconfigure(hostbot.Options{Hosts: 1, Cluster: asInitWrites, Config: production})
		s.Install(shop("1", serves, "Restart=always"), tool("innocent", "1"))
		s.Publish(hostbed.Security, shop("2", "sleep 20; exit 1", "Restart=always"))
		s.fails("os patch @web", "shop keeps crashing on web1")

		for range 2 {
			s.web1.Run("systemctl restart shop")
			s.warns(s.ask("status @web"), "shop 2")
		}
		s.Publish(hostbed.Security, tool("innocent", "2"))
		s.says(s.patch("os patch @production"), "Installed innocent on web2", "held back.*shop 2")
		s.have("shop", "2", "1")
		s.have("innocent", "1", "2")
	})
}

// realUpdates publishes Debian's updates of some packages. Where Debian has none today, it publishes the installed files as a
// higher version.
func (s site) realUpdates(release string, names ...string) {
	s.t.Helper()
	installed := s.web1.Versions()
	updates := s.web1.DebianUpdates(release, names...)
	for _, name := range names {
		if !slices.ContainsFunc(updates, func(p hostbed.Package) bool { return p.Name == name }) {
			s.t.Logf("Debian has no update of %s today, so it is repacked", name)
			updates = append(updates, s.web1.Repack(name, ""))
		}
	}
	for _, p := range updates {
		s.t.Logf("the pair of %s is %s and %s", p.Name, installed[p.Name], p.Version)
	}
	s.Publish(hostbed.Security, updates...)
}

// The hosts' archive never has the old versions.
func TestDebiansOwnUpdatesGoBackWithoutATrace(t *testing.T) {
	sweep.Nightly(t)
	onEachRelease(t, hostbot.Options{Hosts: 1, Cluster: asInitWrites, Servers: true}, func(s site, release string) {
		names := strings.Fields(s.web1.Run(`dpkg -S /usr/sbin/nginx /usr/lib/*/libssl.so.3 /usr/lib/postgresql/*/bin/postgres | cut -d : -f 1`))
		s.realUpdates(release, names...)
		s.web1.Run(`echo '# edited' >>/etc/nginx/nginx.conf; rm /etc/nginx/koi-win; apt-mark auto "$2" nginx-common; apt-mark manual "$1"
			ldconfig`, names...)
		const listPackages = `dpkg-query -W -f '${Package} ${Version} ${Status}\n'; apt-mark showauto | sed 's/$/ is automatic/'`
		sql := func(statement string) string { return s.web1.Run(`runuser -l postgres -c "psql -Atc '$1'"`, statement) }
		versions, packages, files := s.web1.Versions(), s.web1.Run(listPackages), s.files("/usr", "/etc")

		id := s.Approve(s.Ask("os patch"))
		s.ends(id, runs.Succeeded)
		for _, name := range names {
			if s.web1.Versions()[name] == versions[name] {
				s.t.Fatalf("%s wasn't updated", name)
			}
		}
		sql("create table orders as select generate_series(1, 1000) id")

		s.ends(s.request("os undo "+id, "nginx .* → "+regexp.QuoteMeta(versions["nginx"])), runs.Succeeded)
		s.same("the packages", strings.Split(packages, "\n"), strings.Split(s.web1.Run(listPackages), "\n"))
		isPin := func(line string) bool { return strings.Contains(line, "/etc/apt/preferences.d/00-alsbot-undone.pref") }
		s.same("the files", files, slices.DeleteFunc(s.files("/usr", "/etc"), isPin))
		if sum := sql("select sum(id) from orders"); sum != "500500" {
			s.t.Errorf("the orders that the new PostgreSQL has written add up to %s", sum)
		}
		s.web1.Run(`curl -fs http://localhost/`)
		if old := s.web1.Run(findOldCode); strings.Contains(old, "nginx") || strings.Contains(old, "postgresql") {
			s.t.Errorf("the new versions still run in:\n%s", old)
		}
		if upgrade := s.web1.Run("apt-get update >/dev/null; apt-get -s upgrade"); strings.Contains(upgrade, "\nInst ") {
			s.t.Errorf("apt would bring an update back:\n%s", upgrade)
		}
	})
}
