//go:build full

package apt_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

func TestPinsCoverWhatLiesBetweenTheGoodAndTheBadVersion(t *testing.T) {
	hostbed.OnEachSystem(t, pinsCoverWhatLiesBetween)
}

func pinsCoverWhatLiesBetween(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
	const file = "/etc/apt/preferences.d/00-alsbot-undone.pref"
	in := func(version string) []hostbed.Package {
		return []hostbed.Package{{Name: "shop", Version: version}, {Name: "cart++", Version: version, Fields: []string{"Source: shop"}}}
	}
	holds := []apt.Hold{{Name: "shop", Old: "1:1.9", Version: "1:1.10", Source: "shop"}}
	pin := func(holds []apt.Hold, onlyAdds bool, want string) apt.PinFacts {
		t.Helper()
		read := run(t, n, apt.PinCommand(holds, onlyAdds))
		wantProblem(t, read, "")
		if got := strings.Join(read.Pins.Versions, ", "); got != want || n.Has(file) == (want == "") {
			t.Fatalf("the pins are %q, want %q", got, want)
		}
		return read.Pins
	}
	b.Install(in("5")...)
	n.Run("apt-get -qq update")
	b.Publish(hostbed.Security, slices.Concat(in("1:1.9"), in("1:1.10~rc"), in("1:1.10"))...)
	pin(holds, false, "")

	// The node's lists are stale, and it is behind the good version.
	const all = "cart++ 1:1.10, cart++ 1:1.10~rc, shop 1:1.10, shop 1:1.10~rc"
	n.Run(`ln -s /bin/false /usr/bin/unattended-upgrade; echo 'APT::Periodic::Unattended-Upgrade "1";' >/etc/apt/apt.conf.d/20auto`)
	facts := pin(holds, false, all)
	if read := run(t, n, apt.ReadCommand(apt.State, nil)); facts.Leak.Lasts() || read.Pins.Stamp != facts.Stamp {
		t.Errorf("the pins have left %+v, and a read finds %+v", facts, read.Pins)
	}
	n.Run("apt-get -qq update; apt-get -qq upgrade")
	if has := n.Versions(); has["shop"] != "1:1.9" || has["cart++"] != "1:1.9" {
		t.Errorf("apt has installed %v", has)
	}
	pin(nil, true, all)

	// Release 1.4.0 has pinned only the undone versions.
	n.Run("rm /usr/bin/unattended-upgrade")
	n.Write(file, "Package: shop\nPin: version 1:1.10\nPin-Priority: -1\n\nPackage: released\nPin: version 2\nPin-Priority: -1\n")
	n.Write("/etc/apt/preferences", "Package: *\nPin: release o=Ubuntu\nPin-Priority: 900\n")
	n.Write("/etc/apt/preferences.d/0-vendor", "Package: sh*\nPin: release o=Ubuntu\nPin-Priority: 900\n")
	if leak := pin(holds, false, all).Leak; leak.Rival != "/etc/apt/preferences.d/0-vendor" || len(leak.Versions) != 1 {
		t.Errorf("the leak is %+v", leak)
	}
	n.Install(in("1:1.10")...)
	if has := pin(holds, false, "").Has; !slices.Equal(has, []string{"shop 1:1.10"}) {
		t.Errorf("the node is said to have %q", has)
	}
}
