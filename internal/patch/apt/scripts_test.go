//go:build full

package apt_test

import (
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

// run runs a script with the real apt, inside an isolated node.
func run(t *testing.T, n *hostbed.Node, argv []string) apt.Output {
	t.Helper()
	output, err := n.Command(argv...).CombinedOutput()
	result := model.Result{Key: "script", Output: output}
	if exit := new(exec.ExitError); errors.As(err, &exit) {
		result.Exit = exit.ExitCode()
	}
	t.Logf("%.60q:\n%s", argv[3:], output)
	return apt.Read(result)
}

func wantProblem(t *testing.T, r apt.Output, want string) {
	t.Helper()
	got := ""
	if len(r.Problems) > 0 {
		got, _ = r.Problems[0].Explain("web1")
	}
	if !strings.Contains(got, want) || want == "" && got != "" {
		t.Fatalf("the problem is %q, want %q", got, want)
	}
}

func inVersion(version string, names ...string) (packages []hostbed.Package) {
	for _, name := range names {
		packages = append(packages, hostbed.Package{Name: name, Version: version})
	}
	return packages
}

func TestUpdatesAreSortedAndOnePlanIsInstalled(t *testing.T) {
	hostbed.OnEachSystem(t, updatesAreSortedAndOnePlanIsInstalled)
}

func updatesAreSortedAndOnePlanIsInstalled(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
	b.Install(slices.Concat(hostbed.Kernel("6.8.0-1"), []hostbed.Package{{Name: "conf", Version: "1.1", Config: "a"}},
		inVersion("1.1", "hidden", "libc++", "modsecurity", "held", "pg-main", "pg-tool", "greedy", "victim", "slow", "slowfix", "pinned"))...)
	n.Run("echo local >/etc/conf.conf; apt-mark hold held; apt-mark auto libc++")
	n.Write("/etc/apt/preferences.d/pin", "Package: pinned\nPin: version 1.1\nPin-Priority: 1001\n")
	b.Publish(hostbed.Security, slices.Concat(hostbed.Kernel("6.8.0-2"), inVersion("1.2", "hidden", "held", "pg-main", "slowfix", "pinned"),
		[]hostbed.Package{{Name: "conf", Version: "1.10", Config: "b"}, {Name: "libc++", Version: "1:0.9"},
			{Name: "pg-tool", Version: "1.2", Depends: "pg-main (>= 1.2)"},
			{Name: "greedy", Version: "1.2", Fields: []string{"Conflicts: victim"}}})...)
	phased := []string{"Phased-Update-Percentage: 0"}
	b.Publish(hostbed.Updates, append(inVersion("1.3", "hidden", "modsecurity"),
		hostbed.Package{Name: "slow", Version: "1.3", Fields: phased}, hostbed.Package{Name: "slowfix", Version: "1.3", Fields: phased})...)
	n.Write("/etc/apt/apt.conf.d/phasing", `APT::Get::Never-Include-Phased-Updates "true";`)

	r := run(t, n, apt.ReadCommand(apt.PlanSecurity, []string{"pg-m*"}))
	wantProblem(t, r, "")
	got := map[string]string{}
	for _, u := range r.Updates {
		got[u.Name] = strings.TrimSpace(fmt.Sprint(u.Version, " ", u.Security, " ", u.Held))
	}
	want := map[string]string{
		"conf": "1.10 true", "hidden": "1.3 true", "libc++": "1:0.9 true", "linux-image-generic": "6.8.0-2 true", "slowfix": "1.3 true",
		"modsecurity": "1.3 false", "held": "1.2 true it is on hold", "pg-main": "1.2 true os.exclude names it",
		"pg-tool": "1.2 true it needs a package that os.exclude names", "greedy": "1.2 true it would remove another package",
		"slow": "1.3 false its phased release hasn't reached this node", "pinned": "1.2 true a pin keeps it",
	}
	if !maps.Equal(got, want) || !r.SecuritySource || r.Reboot != model.RebootNotNeeded || len(r.Plan) != 6 {
		t.Fatalf("got %+v", r)
	}

	versions := n.Versions()
	wantProblem(t, run(t, n, apt.InstallCommand(apt.Download, r.Plan)), "")
	if !maps.Equal(n.Versions(), versions) {
		t.Error("the download has installed something")
	}
	b.StopRepository()
	done := run(t, n, apt.InstallCommand(apt.Install, r.Plan))
	wantProblem(t, done, "")
	for _, p := range r.Plan {
		versions[p.Name] = p.Version
	}
	if !maps.Equal(n.Versions(), versions) || len(done.Changed) != 6 || !slices.Equal(done.Kept, []string{"/etc/conf.conf.dpkg-dist"}) {
		t.Errorf("the node has %v after %+v", n.Versions(), done)
	}
	if got := n.Run("cat /etc/conf.conf; apt-mark showauto"); got != "local\nlibc++\nlinux-image-6.8.0-2-generic" {
		t.Errorf("the config file and the auto marks are %q", got)
	}
	if again := run(t, n, apt.InstallCommand(apt.Install, r.Plan)); len(again.Problems)+len(again.Changed) > 0 {
		t.Errorf("a second installation: %+v", again)
	}

	n.Run("rm /run/reboot-required*")
	if r = run(t, n, apt.ReadCommand(apt.List, nil)); r.RebootFor != "kernel 6.8.0-2-generic" || !r.Listed || b.Refreshes() != 1 {
		t.Errorf("after %d refreshes: %+v", b.Refreshes(), r)
	}
	n.Run("touch -d '11 minutes ago' /var/cache/alsbot/apt/refreshed")
	wantProblem(t, run(t, n, apt.ReadCommand(apt.List, nil)), "couldn't refresh")
}

func TestOnlyTheApprovedVersionsAreInstalled(t *testing.T) {
	hostbed.OnEachSystem(t, onlyTheApprovedVersionsAreInstalled)
}

func onlyTheApprovedVersionsAreInstalled(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
	b.Install(inVersion("1", "app", "lib", "tool")...)
	b.Publish(hostbed.Security, append(inVersion("2", "lib", "tool"), hostbed.Package{Name: "app", Version: "2", Depends: "lib (>= 2)"})...)
	plan := run(t, n, apt.ReadCommand(apt.PlanNamed, nil, "app")).Plan
	versions := n.Versions()
	refused := func(stage apt.InstallStage, packages []apt.Package, want string) {
		t.Helper()
		wantProblem(t, run(t, n, apt.InstallCommand(stage, packages)), want)
		if !maps.Equal(n.Versions(), versions) {
			t.Fatalf("the node has %v", n.Versions())
		}
	}
	refused(apt.Install, plan[:1], "something else than was planned, with lib 2")
	refused(apt.Check, []apt.Package{{Name: "app", Version: "1.5"}}, "no longer has app 1.5")

	// This apt-get does more than it has simulated, as it would if the node changed between the two. Only the hook can notice.
	n.Write("/usr/local/bin/apt-get", "#!/bin/sh\ncase $* in *Pre-Install*) set -- \"$@\" tool=2 ;; esac\nexec /usr/bin/apt-get \"$@\"\n")
	refused(apt.Install, plan, "something else than was planned, with tool 2")
	n.Run("rm /usr/local/bin/apt-get /var/cache/alsbot/apt/cache/archives/*.deb")

	n.Write("/etc/apt/apt.conf.d/patience", `DPkg::Lock::Timeout "1";`)
	release := n.HoldLock(hostbed.DpkgLock)
	refused(apt.Download, plan, "unattended-upgr (process ")
	release()
	free := n.FillBoot()
	refused(apt.Check, plan, "/boot is too full")
	free()
	b.Withdraw("lib", "2")
	refused(apt.Download, plan, "no longer has lib")

	n.Install(hostbed.Package{Name: "lib", Version: "3"})
	done := run(t, n, apt.InstallCommand(apt.Install, plan))
	if got := n.Versions(); len(done.Problems) > 0 || done.Newer["lib"] != "3" || got["app"] != "2" || got["lib"] != "3" {
		t.Errorf("the node has %v after %+v", got, done)
	}
	n.InterruptDpkg()
	wantProblem(t, run(t, n, apt.ReadCommand(apt.State, nil)), "left interrupted half installed")
	n.RemoveApt()
	wantProblem(t, run(t, n, apt.ReadCommand(apt.List, nil)), "has no apt")
}
