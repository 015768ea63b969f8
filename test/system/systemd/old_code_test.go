//go:build full

package systemd

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// runtime returns the two packages of a runtime, whose library has the version in its path. Version 6.0.2 is broken.
func (s site) runtime(version string) []hostbed.Package {
	library := "/usr/lib/runtime/" + version + "/libruntime.so"
	start := "LD_PRELOAD=" + library + " " + serves
	if version == "6.0.2" {
		start = "echo the runtime is broken; exit 1"
	}
	return []hostbed.Package{
		{Name: "runtime", Version: version, Contents: map[string]string{
			library: s.library(version).Contents[libraryFile], "/usr/lib/runtime/start": start + "\n"}},
		{Name: "runtime-tools", Fields: []string{"Source: runtime"}, Version: version, Depends: "runtime (= " + version + ")"},
	}
}

func TestABrokenRuntimeFromUnattendedUpgradesCostsOneHost(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, brief+undoing)
	web2 := s.Nodes[1]
	s.withUnattendedUpgrades(s.Nodes...)
	s.Install(append(s.runtime("6.0.1"), shop("1", ". /usr/lib/runtime/start"), tool("fix", "1"))...)
	s.Publish(hostbed.Security, s.runtime("6.0.2")...)
	s.upgradeUnattended(s.web1)
	s.upgradeUnattended(web2)
	s.Publish(hostbed.Security, tool("fix", "2"))
	before := starts(web2, "shop")

	id := s.Approve(s.Ask("os patch"))
	s.says(s.ends(id, runs.Failed), "shop ran the code from before runtime 6.0.2", `Held back: runtime 6\.0\.2\.`)
	advice := s.End(id).Next
	s.web1.Run("NEEDRESTART_SUSPEND=1 " + strings.TrimPrefix(advice.Commands[1], "sudo ") + " --yes --no-remove")
	s.patch(advice.Offers[1])

	s.Restart()
	s.Publish(hostbed.Security, shop("2", ". /usr/lib/runtime/start"))
	s.warns(s.patch("os patch"), "restart of shop on web2 would load runtime 6.0.2")
	s.have("fix", "2", "2")
	s.have("shop", "2", "1")
	s.have("runtime", "6.0.1", "6.0.2")
	if starts(web2, "shop") != before {
		t.Error("shop has restarted on web2")
	}

	s.Publish(hostbed.Security, s.runtime("6.0.3")...)
	s.patch("os patch")
	s.onEach(`grep -q runtime/6.0.3 "/proc/$(systemctl show --value -p MainPID shop)/maps"`)
}

// The restart comes from shop's own postinst, which fails with it. So dpkg names shop, and its undo fails in the same way.
func TestAPostinstThatRestartsIntoABrokenRuntime(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, brief+undoing)
	strict := func(version string) hostbed.Package {
		p := shop(version, ". /usr/lib/runtime/start")
		p.Postinst += "; sleep 1; systemctl is-active shop"
		return p
	}
	s.Install(append(s.runtime("6.0.1"), strict("1"), tool("fix", "1"))...)
	s.Publish(hostbed.Security, s.runtime("6.0.2")...)
	s.onEach("apt-get -qq update; NEEDRESTART_SUSPEND=1 apt-get -qq install runtime runtime-tools")
	s.Publish(hostbed.Security, tool("fix", "2"), strict("2"))
	before := starts(s.Nodes[1], "shop")

	id := s.Approve(s.Ask("os patch"))
	s.outcome(id, "shop ran the code from before runtime 6.0.2")
	advice := s.End(id).Next
	s.web1.Run("NEEDRESTART_SUSPEND=1 " + strings.TrimPrefix(advice.Commands[1], "sudo ") + " --yes --no-remove")
	s.patch(advice.Offers[1])
	s.patch("retry " + id)
	s.have("fix", "2", "2")
	s.have("shop", "2", "1")
	if s.onEach("systemctl is-active shop"); starts(s.Nodes[1], "shop") != before {
		t.Error("shop has restarted on web2")
	}
}

// certbot's plugin for nginx starts the program itself, so a renewal in a cron job leaves nginx in the unit of cron.
func TestAServerThatCronHasStartedIsOldCode(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 1, brief)
	s.Install(s.library("1"))
	s.web1.Run(`systemctl stop nginx
		echo "* * * * * root rm /etc/cron.d/renew; LD_PRELOAD=$1 /usr/sbin/nginx" >/etc/cron.d/renew
		until [ -s /run/nginx.pid ]; do sleep 1; done
		grep -q cron.service "/proc/$(cat /run/nginx.pid)/cgroup"`, libraryFile)
	s.Publish(hostbed.Security, s.library("2"))

	const warning = "Old code still runs in nginx on web1: no service owns the process"
	s.warns(s.patch("os patch"), warning)
	s.warns(s.ask("os status"), warning)

	s.web1.Run(`nginx -s quit; while [ -e /run/nginx.pid ]; do sleep 0.1; done; systemctl start nginx`)
	s.green(s.ask("os status"))
}
