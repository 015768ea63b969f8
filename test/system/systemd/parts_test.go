//go:build full

package systemd

import (
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// This file has the parts of a baseline that are neither lasting services nor containers.

// enabled ends a unit that a boot can start.
const enabled = "\n[Install]\nWantedBy=multi-user.target\n"

// firewall is a config of nftables that closes a port, and leaves other tables alone.
const firewall = "table inet guard {\n chain input {\n  type filter hook input priority 0\n  tcp dport 111 drop\n }\n}\n"

// asAnn runs a script in a login of the user ann, on each host.
func (s site) asAnn(script string) {
	s.t.Helper()
	for _, host := range s.Nodes {
		host.Run(`id ann || useradd --create-home ann
			systemd-run --quiet --wait --uid ann --property PAMName=login --working-directory /home/ann sh -ec "$1"`,
			strings.ReplaceAll(script, "$", "$$"))
	}
}

func (s site) awaitPort(port string) {
	s.t.Helper()
	for _, host := range s.Nodes {
		s.Await("port "+port, func() bool { return succeeds(host, "curl -fs http://localhost:"+port+"/") })
	}
}

func TestAnAppThatALoginHasStartedKeepsItsHostUp(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	s.asAnn("setsid nohup python3 -m http.server 3000 >/dev/null 2>&1 &")
	s.asAnn(`mkdir -p .config/systemd/user
		printf '[Service]\nExecStart=python3 -m http.server 3001\n[Install]\nWantedBy=default.target\n' >.config/systemd/user/blog.service
		systemctl --user start blog`)
	s.awaitPort("3000")
	s.awaitPort("3001")
	s.publishRebooting("2")

	const cure = "loginctl enable-linger ann; runuser -u ann -- env XDG_RUNTIME_DIR=/run/user/$(id -u ann) systemctl --user enable blog"
	findings := []string{"A login has started python3 on port 3000 on web1 and web2", "add 3000 to roll.ignore",
		"No boot would start ann's service blog on port 3001", regexp.QuoteMeta(cure)}
	s.warns(s.ends(s.request("os patch", findings...), runs.Succeeded), findings...)
	s.rebooted()

	s.onEach(cure)
	for _, host := range s.Nodes { // `pm2 startup` writes such a unit, and doesn't start it.
		host.Write("/etc/systemd/system/pm2-ann.service", "[Service]\nUser=ann\nExecStart=python3 -m http.server 3000"+enabled)
	}
	for _, host := range s.Nodes { // su opens a session, as a login does.
		host.Write("/etc/systemd/system/vendor.service",
			"[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=su - ann -c 'setsid -f python3 -m http.server 3002 >/dev/null 2>&1'"+enabled)
	}
	s.onEach("systemctl enable pm2-ann; systemctl enable --now vendor")
	s.awaitPort("3002")
	s.onEach("ss -Hlnt --cgroup sport 3002 | grep session-")
	s.green(s.patch("os patch"))
	s.rebooted("web1", "web2")
	s.onEach("curl -fs http://localhost:3000/ http://localhost:3001/")

	s.Publish(hostbed.Security, s.rebuilt("zlib1g"))
	s.warns(s.patch("os patch"), "Old code still runs in ann/blog", "systemctl --user restart blog")
	s.asAnn("systemctl --user restart blog")
	s.awaitPort("3001")
	s.warns(s.ask("os status"), "Old code still runs in python3 on web1 and web2: no service owns the process")
	s.onEach("pkill -f 'http.server 300[2]'; while ss -Hlnt sport 3002 | grep .; do sleep 0.1; done; systemctl restart vendor")
	s.awaitPort("3002")
	s.green(s.ask("os status"))

	s.publishDoing("3", "pkill -f 'http.server 300[1]'")
	s.fails("os patch", "program blog no longer listens on port 3001 on web1", "add 3001 to roll.ignore")
	s.have("libshop", "3", "2")
}

func TestAFirewallIsNotLostOnASecondHost(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 2, brief)
	for _, host := range s.Nodes {
		host.Write("/etc/nftables.conf", firewall)
	}
	s.onEach("systemctl start nftables")
	s.publishRebooting("2")
	finding := []string{"No boot would start nftables on web1 and web2", "systemctl enable nftables"}
	s.warns(s.ends(s.request("os patch", finding...), runs.Succeeded), finding...)
	s.rebooted()

	// No boot loads this rule. Docker makes its table again.
	s.onEach("systemctl enable nftables; iptables -A INPUT -p tcp --dport 112 -j DROP")
	id := s.fails("os patch", "table ip filter has lost its rules for input on web1")
	s.rebooted("web1")
	s.web1.Run("nft list table inet guard")

	s.ignore("filter")
	s.green(s.patch("retry " + id))
	s.rebooted("web1", "web2")
}

// `ufw disable` leaves jumps into empty chains, which no boot brings back.
func TestAFirewallThatWasSwitchedOffIsNoLoss(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 1, brief)
	s.Publish(hostbed.Main, s.web1.DebianUpdates(suite, "ufw")...)
	s.web1.Run("apt-get update; DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ufw; ufw logging off")
	// The network of a test host outlasts a reboot, so nftables has to empty it.
	s.web1.Run("echo flush ruleset >/etc/nftables.conf; systemctl enable nftables")
	s.web1.Run("ufw --force enable; ufw disable; iptables -S INPUT | grep ufw-before-input")
	s.publishRebooting("2")
	s.green(s.patch("os patch"))
	s.rebooted("web1")
	s.web1.Run("! iptables -S | grep ufw")

	s.web1.Run("ufw --force enable")
	s.publishDoing("3", "ufw disable")
	s.fails("os patch", "The firewall.* has lost its")
}

func TestAMovedSocketOfPHPReachesOneHost(t *testing.T) {
	s := newDockerSite(t, 2, brief)
	pool := func(version, socket string) hostbed.Package {
		return hostbed.Package{Name: "pool", Version: version, Postinst: "systemctl restart php8.2-fpm", Contents: map[string]string{
			"/etc/php/8.2/fpm/pool.d/shop.conf": "[shop]\nuser = nobody\npm = static\npm.max_children = 1\nlisten = " + socket + "\n"}}
	}
	s.onEach("systemctl enable php8.2-fpm")
	s.Install(pool("1", "/run/php/shop.sock"))
	s.Publish(hostbed.Security, pool("2", "/run/php/shop-new.sock"))

	id := s.fails("os patch", "php8.2-fpm no longer listens on /run/php/shop.sock on web1", "add /run/php/shop.sock to roll.ignore")
	s.have("pool", "2", "1")
	s.says(s.patch(s.firstOffer(id)), "Put pool 1 back")
	s.web1.Run("test -S /run/php/shop.sock")
}

// module returns a package with the Python module cart, which is a web app.
func module(version, code string) hostbed.Package {
	return hostbed.Package{Name: "cart", Version: version, Contents: map[string]string{"/usr/lib/python3/dist-packages/cart.py": code}}
}

const cart = "def app(environ, answer):\n    answer('200 OK', [])\n    return [b'cart']\n"

func TestAnAppThatItsSocketStartsIsTried(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	s.installRebooting(module("1", cart))
	for _, host := range s.Nodes {
		host.Write("/etc/systemd/system/gunicorn.socket", "[Socket]\nListenStream=8000"+enabled)
		host.Write("/etc/systemd/system/gunicorn.service", "[Service]\nUser=nobody\nExecStart=gunicorn cart:app\n")
	}
	s.onEach("systemctl start gunicorn.socket")
	s.awaitPort("8000")
	s.says(s.Request(s.Ask("os reboot --all")).Text(), "No boot would start gunicorn.socket")
	s.onEach("systemctl enable gunicorn.socket")
	broken := module("2", "import missing\n")
	broken.Reboot = true
	s.Publish(hostbed.Security, broken)

	id := s.fails("os patch", "gunicorn didn't come back on web1")
	s.have("cart", "2", "1")
	s.says(s.patch(s.firstOffer(id)), "Put cart 1 back")
	s.onEach("curl -fs http://localhost:8000/")
}

func TestABadModuleReachesOneHost(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	s.Install(module("1", cart))
	for _, host := range s.Nodes {
		host.Write("/etc/systemd/system/shop.service", "[Service]\nUser=nobody\nExecStart=gunicorn --bind :8000 cart:app"+enabled)
	}
	s.onEach("systemctl enable --now shop")
	s.awaitPort("8000")
	s.Publish(hostbed.Security, module("2", "import missing\n"))

	id := s.request("os patch", "Expect a restart of shop")
	s.warns(s.ends(id, runs.Failed), "shop didn't come back on web1")
	s.have("cart", "2", "1")
	s.says(s.patch(s.firstOffer(id)), "Put cart 1 back")
	s.onEach("curl -fs http://localhost:8000/")
}

// The service's package doesn't depend on the module, so nothing says that it needs a restart.
func TestTheResultNamesAServiceWithOldModules(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	s.Install(module("1", cart))
	s.Install(shop("1", "exec gunicorn --bind :8000 cart:app"))
	s.awaitPort("8000")
	s.Publish(hostbed.Security, module("2", "import missing\n"))

	id := s.Approve(s.Ask("os patch"))
	undo := "os undo " + id + " @web"
	s.warns(s.ends(id, runs.Succeeded), "Old modules of cart may still run in shop on web1 and web2", undo)
	s.patch(s.firstOffer(s.fails(s.firstOffer(id), "shop .* on web1", "first start of shop with the modules of run "+id)))
	s.have("cart", "1", "1")
	s.onEach("curl -fs http://localhost:8000/")

	// Nobody restarts the service after the next bad module, until a later update reboots the host.
	s.Publish(hostbed.Security, module("3", "import missing\n"))
	s.patch("os patch")
	s.publishRebooting("2")
	offer := s.firstOffer(s.fails("os patch", "shop didn't come back on web1", "first start of shop with the modules"))
	for _, screen := range []string{"status", "os status", "daily"} {
		if other := s.firstOffer(s.Ask(screen)); other != offer {
			t.Errorf("%s offers %q, and the result %q", screen, other, offer)
		}
	}
	s.patch(offer)
	s.have("libshop", "2", "1")
	s.have("cart", "1", "1")
	s.onEach("curl -fs http://localhost:8000/")
}

func TestAServiceThatFailsOnAWaitingHostStopsTheRoll(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, brief)
	web2 := s.Nodes[1]
	web2.Write("/etc/systemd/system/app.service",
		"[Service]\nExecStart=/bin/sh -c 'until [ -e /run/cut ]; do sleep 0.1; done; "+
			"echo the database has gone; sleep 0.3; exit 1'"+enabled)
	web2.Run("systemctl enable --now app")
	s.publishDoing("2", "[ $(hostname) != web1 ] || { touch /run/held; while [ -e /run/held ]; do sleep 0.1; done; }")
	id := s.Approve(s.Ask("os patch"))
	s.Await("dpkg", func() bool { return s.web1.Has("/run/held") })
	web2.Run("touch /run/cut; until systemctl -q is-failed app; do sleep 0.1; done") // The test hosts share no network.
	s.Restart()
	s.web1.Run("rm /run/held")

	s.warns(s.ends(id, runs.Failed), "app failed on web2 while the roll was at work", "the database has gone", "web1 is done",
		"Tried one start of app on web2")
	s.have("libshop", "2", "1")
	s.warns(s.ask("status"), "web2  app failed")
	web2.Run("rm /run/cut")
	s.says(s.patch(s.firstOffer(id)), "Restarted app on web2")
	s.green(s.patch("retry " + id))
	s.have("libshop", "2", "2")
	s.green(s.ask("status"))
}

func TestAPortThatOpensAfterNinetySecondsIsWaitedFor(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 1, asInitWrites)
	s.web1.Write("/etc/systemd/system/graylog.service",
		"[Service]\nExecStart=/bin/sh -c '[ ! -e /var/slow ] || sleep 90; exec python3 -m http.server 9000'"+enabled)
	s.web1.Run("systemctl enable --now graylog")
	s.awaitPort("9000")
	s.publishDoing("2", "touch /var/slow; systemctl restart graylog")
	s.green(s.patch("os patch"))
	s.web1.Run("curl -fs http://localhost:9000/")
}

// The test plays keepalived's part, because the test hosts share no network.
func TestAFailoverIsOnlyReported(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, brief)
	s.onEach("systemctl disable nginx")
	const hold = "touch /run/held; while [ -e /run/held ]; do sleep 0.1; done"
	s.publishDoing("2", "systemctl stop nginx")
	id := s.fails("os patch", "nginx didn't come back on web1") // web2 has always run it, and has taken nothing over.
	s.Say("acknowledge " + id)
	s.web1.Run("systemctl start nginx")
	s.Nodes[1].Run("systemctl stop nginx")

	s.publishDoing("3", hold)
	id = s.Approve(s.Ask("os patch"))
	for i, host := range s.Nodes {
		s.Await("dpkg", func() bool { return host.Has("/run/held") })
		host.Run("systemctl stop nginx")
		s.Nodes[1-i].Run("systemctl start nginx")
		host.Run("rm /run/held")
	}
	s.says(s.ends(id, runs.Succeeded), "nginx was stopped on web1, and now runs on web2", "nginx was stopped on web2, and now runs on web1")
	s.Nodes[1].Run("! systemctl is-active nginx")
}

func TestModemManagerWithoutAModemIsRestarted(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 2, brief)
	for _, host := range s.Nodes {
		host.Write("/etc/systemd/system/ModemManager.service.d/bed.conf",
			"[Unit]\nConditionVirtualization=\n[Service]\nEnvironment=LD_PRELOAD="+libraryFile+"\n")
	}
	s.onEach("systemctl daemon-reload; systemctl enable --now ModemManager")
	s.serve("shop")
	s.Nodes[1].Run("systemctl disable --now shop")
	s.Publish(hostbed.Security, s.library("2"))
	s.green(s.patch("os patch"), "Restarted ModemManager and shop on web1, and ModemManager on web2")
	s.rebooted()
}
