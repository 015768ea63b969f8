//go:build full

package hosts

import (
	"testing"

	"alsbot/test/system/hostbed"
)

func TestTheSecondHostGetsTheVersionsOfTheFirst(t *testing.T) {
	s := newSite(t, 2)
	version := func(name, version string) hostbed.Package { return hostbed.Package{Name: name, Version: version} }
	needy := hostbed.Package{Name: "app", Version: "2", Depends: "fresh, exact (= 2)"}
	s.Install(version("lib", "1"), version("held", "1"), version("pinned", "1"), version("late", "1"))
	s.Nodes[0].Install(version("unused", "1"))
	s.Publish(hostbed.Security, needy, version("fresh", "2"), version("exact", "2"), version("lib", "2"), version("held", "2"),
		version("pinned", "2"), version("unused", "2"))
	like := "patch install --no-reboot --node web2 --like " + s.patch("os patch --no-reboot --node web1").ID

	s.Publish(hostbed.Security, app("3"), version("fresh", "3"), version("exact", "3"), version("lib", "3"), version("late", "2"))
	s.Nodes[1].Run("apt-mark hold held")
	s.Nodes[1].Write("/etc/apt/preferences.d/pinned", "Package: pinned\nPin: version 1\nPin-Priority: 1001\n")
	s.Withdraw("exact", "2")
	s.refused(like, "web2 no longer has exact 2")
	s.Publish(hostbed.Security, version("exact", "2"))
	s.says(s.Request(s.Ask(like)).Text(), "held and pinned are held back on web2", "not installed on web2 +unused")
	s.patch(like, "still waiting: .*app")
	s.hasExactly(s.Nodes[1], map[string]string{"app": "2", "fresh": "2", "exact": "2", "lib": "2", "held": "1", "pinned": "1", "late": "1"})
}

func TestADependencyThatWasNotProvedStopsTheRequest(t *testing.T) {
	s := newSite(t, 2)
	lib := hostbed.Package{Name: "lib", Version: "2"}
	s.Nodes[0].Install(lib)
	s.Nodes[1].Install(hostbed.Package{Name: "lib", Version: "1"})
	s.Publish(hostbed.Security, lib, hostbed.Package{Name: "app", Version: "2", Depends: "lib (>= 2)"})
	like := "os patch --node web2 --like " + s.patch("os patch --node web1").ID
	s.refused(like, "web2 also need lib 2")
	s.Nodes[1].Run("apt-mark hold lib")
	s.refused(like, "web2 also need lib")
}
