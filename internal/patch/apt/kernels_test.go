//go:build full

package apt_test

import (
	"maps"
	"slices"
	"testing"

	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

func TestOnlyOldKernelsArePurged(t *testing.T) { hostbed.OnEachSystem(t, onlyOldKernelsArePurged) }

// The node's apt has no config that protects kernels, so its autoremove lists even the running and the newest one.
func onlyOldKernelsArePurged(t *testing.T, _ *hostbed.Bed, n *hostbed.Node) {
	image := func(abi string) hostbed.Package { return hostbed.Kernel("6.8.0-" + abi)[0] }
	old, unapproved, running, manual, held, needed, newest := image("1"), image("2"), image("3"), image("4"), image("5"), image("6"),
		image("10")
	old.Config = "a"
	unapproved.File = "/usr/lib/modules/6.8.0-2-generic/vmlinuz" // Debian has the image there from Linux 7.2 on.
	n.Install(append(inVersion("1", "linux-headers-6.8.0-1", "linux-modules-6.8.0-1-generic", "linux-headers-6.8.0-10",
		"linux-modules-6.8.0-5-generic", "libold-6.8.0-1"), old, unapproved, running, manual, held, needed, newest,
		hostbed.Package{Name: "driver", Version: "1", Depends: needed.Name})...)
	n.Run(`apt-mark auto $(dpkg-query -W -f '${Package}\n' | grep -vx "$1"); apt-mark hold linux-modules-6.8.0-5-generic
		echo 6.8.0-3-generic >/run/kernel
		echo 'APT::Get::AutomaticRemove "true";' >/etc/apt/apt.conf.d/eager
		[ "$(apt-get -s autoremove | grep -cE "^Remv ($2|$3|libold-6.8.0-1) ")" = 3 ]`, manual.Name, running.Name, newest.Name)
	want := n.Versions()

	found := run(t, n, apt.OldKernelsCommand(nil)).OldKernels
	slices.SortFunc(found, func(a, b apt.OldKernel) int { return apt.CompareVersions(a.Release, b.Release) })
	if len(found) != 2 || found[0].Release != "6.8.0-1-generic" || found[1].Release != "6.8.0-2-generic" {
		t.Fatalf("the old kernels are %v", found)
	}

	n.Write("/run/kernel", "6.8.0-2-generic\n")
	wantProblem(t, run(t, n, apt.PurgeCommand(found)), unapproved.Name+" can no longer be removed")
	n.Write("/run/kernel", "6.8.0-3-generic\n")

	gone := []string{"linux-headers-6.8.0-1", old.Name, "linux-modules-6.8.0-1-generic"}
	maps.DeleteFunc(want, func(name, _ string) bool { return slices.Contains(gone, name) })
	for _, changed := range [][]string{gone, nil} { // The second purge finds its work done.
		r := run(t, n, apt.PurgeCommand(found[:1]))
		wantProblem(t, r, "")
		if got := n.Versions(); !maps.Equal(got, want) || !slices.Equal(r.Changed, changed) {
			t.Errorf("the purge reports %q, and leaves %v", r.Changed, got)
		}
	}
}
