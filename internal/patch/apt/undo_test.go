//go:build full

package apt_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

// update keeps what an update replaces, and installs it. It returns the packages, and what the installation has printed.
func update(t *testing.T, n *hostbed.Node) (planned []apt.Package, installed apt.Output) {
	t.Helper()
	read := run(t, n, apt.ReadCommand(apt.PlanAll, nil))
	wantProblem(t, read, "")
	var names []string
	for _, p := range read.Plan {
		if !p.New {
			names = append(names, p.Name)
		}
	}
	download := run(t, n, apt.Keeping(apt.InstallCommand(apt.Download, read.Plan), names))
	wantProblem(t, download, "")
	for _, name := range names {
		if state := download.Undo.Debs[name]; state != apt.DebKept {
			t.Fatalf("the old version of %s is %q", name, state)
		}
	}
	return read.Plan, run(t, n, apt.InstallCommand(apt.Install, read.Plan))
}

func only(packages []apt.Package, names ...string) []apt.Package {
	return slices.DeleteFunc(slices.Clone(packages), func(p apt.Package) bool { return !slices.Contains(names, p.Name) })
}

// snapshot prints all that an undo has to leave as it was before the update.
const snapshot = `
	find /opt/test/ /etc/shop* -printf '%p %y %m %u %l\n' | grep -v 'dpkg-dist' | sort
	find /opt/test/ /etc/shop* -type f ! -name '*.dpkg-dist' -exec md5sum {} + | sort
	apt-mark showauto; dpkg-divert --list '/opt/*'; dpkg-query -W -f '${Package} ${Version} ${Status}\n' 'shop*'; dpkg --audit`

func TestAnUndoLeavesFilesMarksAndEditsAsTheyWere(t *testing.T) {
	hostbed.OnEachSystem(t, anUndoLeavesFilesMarksAndEditsAsTheyWere)
}

func anUndoLeavesFilesMarksAndEditsAsTheyWere(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
	in := func(version string) []hostbed.Package {
		return []hostbed.Package{
			{Name: "shop", Version: version, Config: "for " + version, Depends: "shop-lib++ (= " + version + ")", Postinst: "true",
				Contents: map[string]string{"opt/test/shop/a b\\c": version, "opt/test/shop/only-in-" + version: "x", "opt/test/shop/diverted": version,
					"opt/test/shop/excluded": version, "opt/test/moved/file": version},
				Links: map[string]string{"opt/test/shop/link": "only-in-" + version}},
			{Name: "shop-lib++", Version: version, Config: "for " + version, File: "opt/test/shop/library"},
			{Name: "shop-tool", Version: version, Config: "for " + version, Postinst: "echo " + version},
		}
	}
	n.Run(`mkdir -p /opt/test/elsewhere /etc/dpkg/dpkg.cfg.d; ln -s elsewhere /opt/test/moved; dpkg-divert --local --no-rename --add /opt/test/shop/diverted
		echo path-exclude=/opt/test/shop/excluded >/etc/dpkg/dpkg.cfg.d/excluded; dpkg-statoverride --add "#7" root 0640 /opt/test/shop/library`)
	b.Install(in("1:1.0~a")...)
	n.Run("echo edited >/etc/shop.conf; rm /etc/shop-tool.conf; apt-mark auto shop-lib++; echo own >/opt/test/shop/diverted")
	before := n.Run(snapshot)
	b.Publish(hostbed.Security, in("1:2.0")...)
	planned, installed := update(t, n)
	wantProblem(t, installed, "")

	look := run(t, n, apt.UndoCommand(apt.Inspect, nil, planned))
	want := map[string]apt.DebState{"shop": apt.DebSound, "shop-lib++": apt.DebSound, "shop-tool": apt.DebOtherScripts}
	if !maps.Equal(look.Undo.Debs, want) || look.Installed["shop"].Version != "1:2.0" {
		t.Errorf("the look has found %v and %v", look.Undo.Debs, look.Installed)
	}
	if try := run(t, n, apt.UndoCommand(apt.Try, nil, only(planned, "shop-lib++"))); !slices.Equal(try.Undo.Removes, []string{"shop"}) {
		t.Errorf("without its library, shop would have to go, and the trial removes %q", try.Undo.Removes)
	}
	wantProblem(t, run(t, n, apt.UndoCommand(apt.PutBack, nil, only(planned, "shop-lib++"))), "something else than was planned")
	for range 2 {
		wantProblem(t, run(t, n, apt.UndoCommand(apt.PutBack, nil, planned)), "")
		if after := n.Run(snapshot); after != before {
			t.Fatalf("before the update:\n%s\nafter the undo:\n%s", before, after)
		}
	}

	if empty := n.Run("find /etc/shop* -empty"); empty != "" {
		t.Errorf("the undo has left %s in the place of a deleted conffile", empty)
	}

	// The pins keep the system's own apt from the versions, and a read says why they stay out.
	if upgrade := n.Run("apt-get -qq update; apt-get -s dist-upgrade"); strings.Contains(upgrade, "Inst shop") {
		t.Errorf("apt would bring the undone versions back:\n%s", upgrade)
	}
	read := run(t, n, apt.ReadCommand(apt.PlanSecurity, nil))
	if u, _ := read.Update("shop"); len(read.Plan) > 0 || !u.Suspect || !u.Security {
		t.Errorf("the plan is %v, and shop's update is %+v", read.Plan, u)
	}
	read = run(t, n, apt.Unpinned(apt.ReadCommand(apt.PlanNamed, nil, "shop")))
	wantProblem(t, run(t, n, apt.InstallCommand(apt.Download, read.Plan)), "")
	wantProblem(t, run(t, n, apt.InstallCommand(apt.Install, read.Plan)), "")
	got := n.Run("dpkg-query -W -f '${Version} ' shop shop-tool; cat /etc/shop.conf; grep -h ^Package /etc/apt/preferences.d/*alsbot*")
	if want := "1:2.0 1:1.0~a edited\nPackage: shop-tool"; got != want {
		t.Errorf("after the second update the node has %q, want %q", got, want)
	}
}

func TestAnUndoTakesHalfInstalledAndSplitPackages(t *testing.T) {
	hostbed.OnEachSystem(t, anUndoTakesHalfInstalledAndSplitPackages)
}

func anUndoTakesHalfInstalledAndSplitPackages(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
	b.Install(hostbed.Package{Name: "shop", Version: "1", File: "opt/test/cart", Postinst: "! rm /run/fails-once"})
	before := n.Run(snapshot)
	killsDpkg := `[ "$1" = abort-upgrade ] || pkill -KILL -x dpkg`
	for _, next := range [][]hostbed.Package{
		{{Name: "shop", Version: "2", File: "opt/test/cart", Postinst: "false"}},
		{{Name: "shop", Version: "3", File: "opt/test/cart", Postinst: killsDpkg}},
		{{Name: "shop", Version: "4", File: "opt/test/cart", Preinst: killsDpkg}},
		{{Name: "shop", Version: "5", Depends: "cart", Postinst: "false"},
			{Name: "cart", Version: "5", File: "opt/test/cart", Fields: []string{"Breaks: shop (<< 5)", "Replaces: shop (<< 5)"}}},
	} {
		b.Publish(hostbed.Security, next...)
		planned, installed := update(t, n)
		wantProblem(t, installed, "dpkg")
		try := run(t, n, apt.UndoCommand(apt.Try, nil, planned))
		wantProblem(t, try, "")
		if len(try.Undo.Removes) != len(next)-1 {
			t.Errorf("the undo of version %s would remove %q", next[0].Version, try.Undo.Removes)
		}
		if next[0].Version == "2" { // This undo fails halfway, and is repeated.
			n.Run("touch /run/fails-once")
			wantProblem(t, run(t, n, apt.UndoCommand(apt.PutBack, nil, planned)), "apt failed")
		}
		wantProblem(t, run(t, n, apt.UndoCommand(apt.PutBack, nil, planned)), "")
		if after := n.Run(snapshot); after != before {
			t.Fatalf("before version %s:\n%s\nafter its undo:\n%s", next[0].Version, before, after)
		}
	}
}

func TestKeptFilesAreCheckedAndNeverTakeTheLastRoom(t *testing.T) {
	t.Parallel()
	b := hostbed.New(t, "web1")
	n := b.Nodes[0]
	b.Install(inVersion("1", "shop", "tool")...)
	b.Publish(hostbed.Security, hostbed.Package{Name: "shop", Version: "2"}, hostbed.Package{Name: "tool", Version: "2", Depends: "shop (>= 2)"})
	suspect := []model.Software{{Name: "shop", Version: "2"}}
	read := run(t, n, apt.HoldingBack(apt.ReadCommand(apt.PlanAll, nil), suspect))
	if tool, _ := read.Update("tool"); len(read.Plan) > 0 || !tool.Suspect || read.Installed["shop"].Version != "1" {
		t.Errorf("the plan is %v, and the update that needs a suspect one is %+v", read.Plan, tool)
	}

	planned := run(t, n, apt.ReadCommand(apt.PlanAll, nil)).Plan
	download := apt.Keeping(apt.InstallCommand(apt.Download, planned), []string{"shop"})
	n.Run("mkdir -p /var/cache/alsbot/kept; mount -t tmpfs -o size=1m none /var/cache/alsbot/kept")
	full := run(t, n, download)
	wantProblem(t, full, "")
	if full.Undo.Debs["shop"] != apt.DebNoSpace {
		t.Errorf("on a full disk, the download reports %v", full.Undo.Debs)
	}
	n.Run("umount /var/cache/alsbot/kept")

	planned, _ = update(t, n)
	n.Run(`for deb in /var/cache/alsbot/kept/*/shop_1.deb; do truncate -s -1 "$deb"; done`)
	wantProblem(t, run(t, n, apt.UndoCommand(apt.PutBack, nil, planned)), "the kept file of shop is damaged")
	set, _ := apt.KeptBy(download)
	if err := n.Command(apt.ExpireCommand([]string{set})...).Run(); err != nil {
		t.Fatal(err)
	}
	wantProblem(t, run(t, n, apt.UndoCommand(apt.PutBack, nil, planned)), "the kept file of shop is missing")
	if versions := n.Versions(); versions["shop"] != "2" || versions["tool"] != "2" {
		t.Errorf("an undo that was refused has left shop %s and tool %s", versions["shop"], versions["tool"])
	}
}
