//go:build full

package apt_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

// follow runs the commands of a piece of advice as the login user does, and answers yes to apt's questions.
func follow(t *testing.T, n *hostbed.Node, fix model.Advice) (output string, err error) {
	t.Helper()
	if len(fix.Commands) == 0 {
		t.Fatalf("the advice %q has no command", fix)
	}
	printed, err := n.Command("sh", "-c", "yes | { "+strings.Join(fix.Commands, " && ")+"; }").CombinedOutput()
	t.Logf("%s\n%s", fix, printed)
	return string(printed), err
}

func mustFollow(t *testing.T, n *hostbed.Node, fix model.Advice) {
	t.Helper()
	if _, err := follow(t, n, fix); err != nil {
		t.Fatalf("the advice %q fails: %v", fix, err)
	}
}

// planAll reads a node, which has to succeed, and checks each update's version, why it is held back, and its unsorted archive.
func planAll(t *testing.T, n *hostbed.Node, want map[string]string) apt.Output {
	t.Helper()
	r := run(t, n, apt.ReadCommand(apt.PlanAll, nil))
	wantProblem(t, r, "")
	got := map[string]string{}
	for _, u := range r.Updates {
		got[u.Name] = strings.Join(strings.Fields(fmt.Sprint(u.Version, " ", u.Held, " ", u.Unsorted)), " ")
		if planned := slices.ContainsFunc(r.Plan, func(p apt.Package) bool { return p.Name == u.Name }); planned != (u.Held == "") {
			t.Errorf("the plan %v doesn't fit the update %+v", r.Plan, u)
		}
	}
	if !maps.Equal(got, want) {
		t.Fatalf("the updates are %q, want %q", got, want)
	}
	return r
}

func install(t *testing.T, n *hostbed.Node, plan []apt.Package) {
	t.Helper()
	wantProblem(t, run(t, n, apt.InstallCommand(apt.Install, plan)), "")
	versions := n.Versions()
	for _, p := range plan {
		if versions[p.Name] != p.Version {
			t.Errorf("the node has %s %s after the installation of %s", p.Name, versions[p.Name], p.Version)
		}
	}
}

// onlyFailedSource checks that only the vendor's source has failed, and returns the advice.
func onlyFailedSource(t *testing.T, r apt.Output, reasons ...string) model.Advice {
	t.Helper()
	if len(r.Unrefreshed) != 1 {
		t.Fatalf("the failed sources are %+v", r.Unrefreshed)
	}
	clause, fix := r.Unrefreshed[0].Explain("web1")
	t.Log(clause)
	hasReason := slices.ContainsFunc(reasons, func(reason string) bool { return strings.Contains(clause, reason) })
	if !strings.Contains(clause, "(stable)") || !hasReason {
		t.Errorf("the clause is %q, want one of %q", clause, reasons)
	}
	return fix
}

func TestAChangedLabelIsFollowedOnceTheHostHasAcceptedIt(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		vendor := b.AddVendor()
		b.Install(inVersion("1", "agent", "app", "tool")...)
		b.Publish(hostbed.Vendors, inVersion("2", "agent")...)
		b.Publish(hostbed.Updates, inVersion("2", "tool")...)
		n.Run("apt-get update")
		planAll(t, n, map[string]string{"agent": "2 Acme", "tool": "2"})

		vendor.Relabel("Acme Corporation")
		b.Publish(hostbed.Vendors, inVersion("3", "agent")...)
		b.Publish(hostbed.Security, inVersion("2", "app")...)
		r := planAll(t, n, map[string]string{"agent": "2 its source couldn't be refreshed Acme", "app": "2", "tool": "2"})
		mustFollow(t, n, onlyFailedSource(t, r, "changed its 'Label'"))
		if r = planAll(t, n, map[string]string{"agent": "3 Acme", "app": "2", "tool": "2"}); len(r.Unrefreshed) > 0 {
			t.Errorf("the accepted source still fails: %+v", r.Unrefreshed)
		}
		install(t, n, r.Plan)
	})
}

func TestAnExpiredKeyStopsOnlyItsOwnSource(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		vendor := b.AddVendor()
		b.Install(inVersion("1", "app")...)
		// The admin prefers the vendor's web server. Without the vendor's lists, apt would replace it with the distribution's.
		n.Install(inVersion("1", "server")...)
		b.Publish(hostbed.Vendors, inVersion("1", "server")...)
		n.Write("/etc/apt/preferences.d/acme", "Package: *\nPin: release o=Acme\nPin-Priority: 900\n")
		n.Run("apt-get update")
		b.Publish(hostbed.Vendors, inVersion("1.1", "server")...)
		b.Publish(hostbed.Security, inVersion("2", "app", "server")...)
		renew := vendor.ExpireKey()
		b.Publish(hostbed.Vendors, inVersion("1", "extra")...)

		r := planAll(t, n, map[string]string{"app": "2", "server": "2 a pin keeps it"})
		fix := onlyFailedSource(t, r, "EXPKEYSIG", "xpired")
		install(t, n, r.Plan)
		onlyFailedSource(t, run(t, n, apt.ReadCommand(apt.List, nil)), "EXPKEYSIG", "xpired")

		if output, _ := follow(t, n, fix); !strings.Contains(output, "stable InRelease: ") {
			t.Error("the advice doesn't show the source")
		}
		renew()
		mustFollow(t, n, fix)
		r = run(t, n, apt.ReadCommand(apt.List, nil))
		if u, _ := r.Update("server"); len(r.Unrefreshed)+len(r.Problems) > 0 || u.Version != "1.1" {
			t.Errorf("with a new key: %+v", r)
		}

		// Without a fresh security source, nothing is known.
		n.Run("sed -i 's|/ubuntu bed-security|/moved bed-security|' /etc/apt/sources.list")
		wantProblem(t, run(t, n, apt.ReadCommand(apt.PlanAll, nil)), "couldn't refresh its package lists: “E: ")
	})
}

func TestADowngradeAndAnotherBuildAreNoUpdates(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		b.Publish(hostbed.Main, inVersion("1", "pinned", "exposed")...)
		n.Install(append(inVersion("2", "pinned", "exposed", "app"), hostbed.Package{Name: "rebuilt", Version: "2"})...)
		b.Rebuild(hostbed.Security, hostbed.Package{Name: "rebuilt", Version: "2", Depends: "app"})
		b.Publish(hostbed.Security, inVersion("3", "app", "exposed")...)
		n.Write("/etc/apt/preferences.d/pin", "Package: pinned exposed\nPin: version 1\nPin-Priority: 1001\n")
		if upgrade := n.Run("apt-get -qq update; apt-get -s dist-upgrade"); !strings.Contains(upgrade, "Inst pinned [2] (1 ") {
			t.Fatalf("apt wants no downgrade:\n%s", upgrade)
		}
		if policy := n.Run("apt-cache policy rebuilt"); !strings.Contains(policy, "\n     2 500") {
			t.Fatalf("apt sees no other build:\n%s", policy)
		}
		want := map[string]string{"app": "3", "exposed": "3 a pin keeps it",
			"pinned": "1 it is pinned to this older version, and alsbot never downgrades"}
		install(t, n, planAll(t, n, want).Plan)
		if got := n.Versions(); got["pinned"] != "2" || got["exposed"] != "2" {
			t.Errorf("the node has %v", got)
		}
	})
}

func TestEachSolverGivesTheSameReasons(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		b.Install(inVersion("1", "greedy", "victim", "needy", "held", "broken", "app")...)
		n.Run("apt-mark hold held")
		b.Publish(hostbed.Security, append(inVersion("2", "held", "app"),
			hostbed.Package{Name: "greedy", Version: "2", Fields: []string{"Conflicts: victim"}},
			hostbed.Package{Name: "needy", Version: "2", Depends: "held (>= 2)"},
			hostbed.Package{Name: "broken", Version: "2", Depends: "nowhere"})...)
		planAll(t, n, map[string]string{"app": "2", "held": "2 it is on hold", "greedy": "2 it would remove another package",
			"needy": "2 it needs a package that is on hold", "broken": "2 apt can't meet its dependencies"})
	})
}

func TestAProvedKernelIsPlannedWithItsImage(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		b.Install(hostbed.Kernel("6.8.0-1")...)
		b.Publish(hostbed.Security, slices.Concat(hostbed.Kernel("6.8.0-2"), hostbed.Kernel("6.8.0-3"))...)
		var proved []model.Software
		for _, p := range hostbed.Kernel("6.8.0-2") {
			proved = append(proved, model.Software{Name: p.Name, Version: p.Version})
		}
		r := run(t, n, apt.LikeCommand(model.Proof{Releases: map[string][]model.Software{"Ubuntu 60.04": proved}}, nil))
		wantProblem(t, r, "")
		if len(r.Plan) != 2 || r.Plan[0].Version != "6.8.0-2" || r.Plan[1].Version != "6.8.0-2" {
			t.Errorf("the plan is %v", r.Plan)
		}
	})
}
