//go:build full

package systemd

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file has the steps of a repair, with real apt, dpkg and systemd.

const undoing = "os: {on_failure: undo}\n"

// nightly gives @web a schedule whose nights are one minute apart.
func (s site) nightly(keys string) {
	s.t.Helper()
	s.Reconfigure(hostbot.Options{Hosts: len(s.Nodes), Cluster: keys,
		Config: "schedules: [{name: night, cluster: web, cron: '* * * * *', command: os patch}]\n"})
}

// night waits for the first run that the schedule has requested since a time.
func (s site) night(since time.Time) (id string) {
	s.t.Helper()
	s.Await("a scheduled run", func() bool {
		for _, r := range s.Runs() {
			if r.By.Source == runs.FromSchedule && r.Asked.After(since) {
				id = r.ID
			}
		}
		return id != ""
	})
	return id
}

// outcome waits for the one new message about a patch that has failed, which has to say some things.
func (s site) outcome(id string, patterns ...string) {
	s.t.Helper()
	if r := s.End(id); r.State != runs.Failed {
		s.t.Fatalf("%s is %s", r.Text, r.State)
	}
	var calls []workspace.Message
	s.Await("the outcome", func() bool {
		calls = slices.DeleteFunc(s.Slack.Messages(scene.Prod), func(m workspace.Message) bool {
			return !strings.Contains(m.Text(), "run "+id+"  ·  os patch")
		})
		return len(calls) > 0
	})
	s.t.Log(calls[0].Text())
	s.says(calls[0].Text(), patterns...)
}

// pythonShop returns a shop that loads Python, OpenSSL, expat, xz and zlib.
func pythonShop(version, module string) hostbed.Package {
	return shop(version, "exec python3 -c 'import ssl, lzma, zlib, pyexpat, "+module+"; import http.server as h; "+
		"h.test(h.SimpleHTTPRequestHandler, port=8000)'")
}

func TestOneBadPackageAmongAllOfDebiansUpdates(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, asInitWrites)
	updates := s.web1.DebianUpdates(suite)
	if t.Logf("Debian has %d updates today", len(updates)); len(updates) == 0 {
		t.Fatal("the test needs a root that lacks some")
	}
	s.twoNights(asInitWrites, updates...)
}

func TestOneBadPackageAmongTheLibrariesThatItLoads(t *testing.T) {
	s := newServers(t, 2, brief)
	s.twoNights(brief, s.web1.Repack("libexpat1", ""), s.web1.Repack("zlib1g", ""))
}

// twoNights publishes a bad shop together with some updates. Nobody types anything.
func (s site) twoNights(keys string, updates ...hostbed.Package) {
	s.Install(pythonShop("1", "json"))
	s.awaitPort("8000")
	s.Publish(hostbed.Security, append(slices.Clone(updates), pythonShop("2", "cart"))...)
	s.nightly(keys + undoing)

	s.outcome(s.night(time.Time{}), "@leads .*shop 2 broke shop on web1, and was undone", `Held back: shop 2\.`)
	s.web1.Run("curl -fs http://localhost:8000/")

	s.ends(s.night(time.Now()), runs.Succeeded)
	s.have("shop", "1", "1")
	for _, p := range updates {
		s.have(p.Name, p.Version, p.Version)
	}
	s.onEach("curl -fs http://localhost:8000/")
}

// The first step is in vain, because the library is to blame. alsbot dies in the patch, and in each of the two steps.
func TestTheStepsOfARepairOutlastKills(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, brief+undoing)
	packages := func(version string) []hostbed.Package {
		all := []hostbed.Package{shop(version, "grep -q 1 /usr/share/libshop && "+serves, "Environment=LD_PRELOAD="+libraryFile), s.library(version)}
		all[1].File = "/usr/share/libshop"
		for i, p := range all {
			all[i].Postinst = "if [ -e /run/hold ]; then echo " + p.Name + " >>/run/configured; touch /run/held; " +
				"while [ -e /run/held ]; do sleep 0.1; done; fi\n" + p.Postinst
		}
		return all
	}
	s.Install(packages("1.1")...)
	s.Publish(hostbed.Security, packages("2")...)
	s.web1.Write("/run/hold", "")

	id := s.request("os patch", "If a host breaks, alsbot undoes its updates by itself")
	for range 4 {
		s.Await("dpkg", func() bool { return s.web1.Has("/run/held") })
		s.Restart()
		s.web1.Run("rm /run/held")
	}
	s.outcome(id, "@ann @bob .*libshop 2 broke shop on web1, and was undone", "undo of shop 2 didn't help")
	s.web1.Run("rm /run/hold; sort -o /run/configured /run/configured")
	s.holds("/run/configured", "libshop\nlibshop\nshop\nshop")

	s.patch(s.firstOffer(id))
	s.have("shop", "2", "2")
	s.have("libshop", "1.1", "1.1")
	s.onEach("systemctl is-active shop")
	s.says(s.web1.Run("grep ^Package /etc/apt/preferences.d/00-alsbot-undone.pref"), "^Package: libshop$")
}

// The cases share two hosts, and each has its own packages. After each, dpkg has nothing left to do, and no unit has failed.
func TestEachKindOfCulpritIsFound(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, brief+undoing)
	for _, one := range []struct {
		name string
		play func(site)
	}{
		{"preinst", dpkgRefuses}, {"dependent", dpkgRefusesADependency}, {"postinst", dpkgLeavesOneUnconfigured}, {"new", aNewPackageTakesOver},
		{"plugin", aPluginNeedsTheBadVersion}, {"harm", theUndoCostsAService},
	} {
		if !t.Run(one.name, func(t *testing.T) {
			s := s
			s.t = t
			one.play(s)
			for _, host := range s.Nodes {
				if said, err := host.Try(`dpkg --audit; apt-get -qq check; systemctl --failed --no-legend`); err != nil || said != "" {
					t.Errorf("%s is worse off: %s %v", host.Name, said, err)
				}
			}
		}) {
			return
		}
	}
}

// app is shop under another name.
func app(name, version, script string) hostbed.Package {
	p, rename := shop(version, script), strings.NewReplacer("shop", name).Replace
	renamed := hostbed.Package{Name: name, Version: version, Postinst: rename(p.Postinst), Contents: map[string]string{}}
	for path, content := range p.Contents {
		renamed.Contents[rename(path)] = rename(content)
	}
	return renamed
}

// With so many packages, apt gives dpkg a directory of numbered debs.
func dpkgRefuses(s site) {
	var old, updates []hostbed.Package
	for _, name := range []string{"forge", "fix", "fix2", "fix3", "zfix", "zfix2", "zfix3"} {
		old, updates = append(old, tool(name, "1")), append(updates, tool(name, "2"))
	}
	updates[0].Preinst = "exit 1"
	s.Install(old...)
	s.serve("reader")
	s.Publish(hostbed.Security, append(updates, s.library("2"))...)

	id := s.fails("os patch", "forge", "nothing to undo", `Held back: forge 2\.`)
	s.says(s.firstOffer(id)+","+s.firstOffer(s.Ask("status")), "^retry "+id+",retry "+id+"$")
	s.patch("os patch")
	s.have("forge", "1", "1")
	for _, name := range []string{"fix", "zfix3", "libshop"} {
		s.have(name, "2", "2")
	}
	s.runsOldCode(s.web1)
}

func dpkgRefusesADependency(s site) {
	base, addon := tool("base", "2"), tool("addon", "2")
	base.Preinst, addon.Depends = "exit 1", "base (>= 2)"
	s.Install(tool("base", "1"), tool("addon", "1"), tool("aside", "1"))
	s.Publish(hostbed.Security, base, addon, tool("aside", "2"))

	s.outcome(s.request("os patch"), "was undone")
	s.patch("os patch")
	s.have("addon", "1", "1")
	s.have("aside", "2", "2")
}

// The scripts of the two versions differ, so a person decides.
func dpkgLeavesOneUnconfigured(s site) {
	update, user := tool("anvil", "2"), tool("smith", "2")
	update.Postinst, user.Depends = "exit 1", "anvil"
	s.Install(tool("anvil", "1"), tool("smith", "1"))
	s.Publish(hostbed.Security, update, user)

	id := s.request("os patch")
	s.outcome(id, "web1 needs you", "maintainer scripts of anvil differ")
	s.says(s.firstOffer(id), " anvil --node web1 ")
	s.patch(s.firstOffer(id))
	s.patch("os patch")
	s.have("anvil", "1", "1")
	s.have("smith", "2", "2")
}

func aNewPackageTakesOver(s site) {
	interpreter := func(name, program, priority string) hostbed.Package {
		return hostbed.Package{Name: name, Version: "1", Prerm: "update-alternatives --remove php " + program,
			Postinst: "update-alternatives --install /usr/bin/php php " + program + " " + priority}
	}
	update := app("worker", "2", "exec php infinity")
	update.Depends = "php9"
	s.Install(interpreter("php8", "/bin/sleep", "8"))
	s.Install(app("worker", "1", "exec php infinity"))
	s.Publish(hostbed.Security, update, interpreter("php9", "/bin/false", "9"))

	s.outcome(s.request("os patch"), "php9 1 broke worker on web1, and was undone", "undo of worker 2 didn't help")
	s.says(s.ask("os patch"), "Nothing was installed")
	s.have("php9", "", "")
}

func aPluginNeedsTheBadVersion(s site) {
	plugin := tool("plugin", "2")
	plugin.Depends = "blog (>= 2)"
	s.Install(app("blog", "1", serves), tool("plugin", "1"), tool("other", "1"))
	s.Publish(hostbed.Security, app("blog", "2", "exit 1"), plugin, tool("other", "2"))

	s.outcome(s.request("os patch"), "An update broke blog on web1, and was undone", "blog and plugin went back together")
	s.patch("os patch")
	s.have("plugin", "1", "1")
	s.have("other", "2", "2")
}

func theUndoCostsAService(s site) {
	s.Install(app("wiki", "1", "[ ! -e /tmp/converted ] && "+serves))
	id := s.update(app("wiki", "2", "touch /tmp/converted; "+serves))

	again := s.firstOffer(s.fails("os undo "+id, "wiki didn't come back on web1"))
	s.says(again, "^os patch wiki --node web1 ")
	s.patch(again)
	s.have("wiki", "2", "2")
}

func TestAModuleOfTheSameRunGoesBackBeforeTheRest(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 1, brief+undoing)
	s.Install(module("1", cart), tool("innocent", "1"))
	s.web1.Write("/etc/systemd/system/shop.service", "[Service]\nUser=nobody\nExecStart=gunicorn --bind :8000 cart:app"+enabled)
	s.onEach("systemctl enable --now shop")
	s.awaitPort("8000")
	s.Publish(hostbed.Security, module("2", "import missing\n"), tool("innocent", "2"))
	s.publishRebooting("2")

	s.outcome(s.request("os patch"), "cart 2 broke shop on web1, and was undone")
	s.have("innocent", "2")
	s.onEach("curl -fs http://localhost:8000/")
}

func TestAnApprovedScheduleThatFailsMentionsItsApprover(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	s.Install(shop("1", serves))
	s.Publish(hostbed.Security, shop("2", "exit 1"))
	at := time.Now().UTC().Add(2 * time.Minute)
	s.Reconfigure(hostbot.Options{Hosts: 1, Cluster: brief,
		Config: fmt.Sprintf("schedules: [{name: night, cluster: web, cron: '%d %d * * *', command: os patch, ask: 1h}]\n", at.Minute(), at.Hour())})

	s.outcome(s.Approve(s.night(time.Time{})), "@bob .*shop didn't come back on web1", "Undo on web1")
}

// Such a service is up at most readings, which must not pass for a repair.
func TestASlowCrashLoopIsUndone(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, undoing)
	s.Install(shop("1", serves, "Restart=always"))
	s.Publish(hostbed.Security, shop("2", "sleep 20; exit 1", "Restart=always"))
	s.outcome(s.request("os patch"), "shop 2 broke shop on web1, and was undone")
	s.have("shop", "1")
}

func TestAHostWithoutSudoGetsNoUndo(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief+undoing)
	s.Install(tool("hardening", "1"))
	s.Publish(hostbed.Security, hostbed.Package{Name: "hardening", Version: "2",
		Contents: map[string]string{"/etc/sudoers.d/zz-hardening": hostbed.User + " ALL=(ALL) PASSWD: ALL\n"}})
	s.says(s.firstOffer(s.fails("os patch")), "^status ")
	s.web1.Run("rm /etc/sudoers.d/zz-hardening")
	s.says(s.firstOffer(s.Ask("status")), "^(os undo|retry) ")
}
