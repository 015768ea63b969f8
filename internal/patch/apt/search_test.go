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
	"alsbot/internal/patch/osupdates"
	"alsbot/test/system/hostbed"
)

const asked = "CVE-2026-1234"

func search(t *testing.T, n *hostbed.Node) apt.Search {
	t.Helper()
	result := resultOn(n, apt.SearchCommand(asked))
	t.Logf("%s", result.Output)
	found := apt.ReadSearch(result)
	if !found.Whole {
		t.Fatal("the search hasn't ended")
	}
	return found
}

// fixed returns a package whose installed version has the fix.
func fixed(name string, files ...string) hostbed.Package {
	p := hostbed.Package{Name: name, Version: "2", Changelog: entry(name, "2", 1, asked), Contents: map[string]string{}}
	for _, file := range files {
		p.Contents[file] = "#!/usr/bin/env perl\n"
	}
	return p
}

// wantCauses checks what the fix of each source waits for.
func wantCauses(t *testing.T, n *hostbed.Node, want map[string]osupdates.Cause) {
	t.Helper()
	found, got := search(t, n), map[string]osupdates.Cause{}
	for _, hit := range found.Hits {
		finding := osupdates.WeighEvidence(hit, found, nil)
		got[hit.Source] = finding.Cause
		if (finding.State == model.FixRuns) != (finding.Cause == osupdates.NoCause) {
			t.Errorf("%s: %+v", hit.Source, finding)
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("the causes are %v, want %v", got, want)
	}
}

func TestInstalledChangelogsAreSearched(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		b.Install(
			hostbed.Package{Name: "early", Version: "3", Changelog: entry("early", "3", 1, "Tidy up.") +
				entry("early", "2", 9, "Really fix "+asked+".") + entry("early", "1", 20, "Fix "+asked)},
			hostbed.Package{Name: "libnew", Version: "3", Fields: []string{"Source: new"}, Changelog: entry("new", "3", 1, "Fix "+asked)},
			hostbed.Package{Name: "a-tool", Version: "3", Fields: []string{"Source: new"}},
			hostbed.Package{Name: "longer", Version: "3", Changelog: entry("longer", "3", 1, "Fix "+asked+"5")},
			hostbed.Package{Name: "bare", Version: "3"},
			hostbed.Package{Name: "linux-libc-dev", Version: "9", Fields: []string{"Source: linux"}, Changelog: entry("linux", "9", 1, asked)})
		found := search(t, n)
		var hits []string
		for _, hit := range found.Hits {
			hits = append(hits, fmt.Sprint(hit.Source, " ", hit.Version, " ", hit.Newest))
		}
		if !slices.Equal(hits, []string{"early 2 false", "new 3 true"}) || !slices.Equal(found.Without, []string{"bare"}) || found.Searched != 3 {
			t.Errorf("the search has found %+v", found)
		}
	})
}

func TestAFixRunsOnlyIfNothingOlderCouldHaveLoadedIt(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		const startPerl = `setsid perl -e '$0 = "mailer"; open READY, ">/run/ready"; print READY $$; close READY; sleep' >/dev/null 2>&1 &
			cat /run/ready`
		perl := n.Run("mkfifo /run/ready; " + startPerl)
		script := fixed("script", "/usr/local/sbin/mailer")
		script.Postinst = "chmod 755 /usr/local/sbin/mailer"
		b.Install(script, fixed("module", "/usr/local/share/Mail.pm"), fixed("django", "/usr/local/share/django.py"),
			fixed("library", "/usr/local/lib/libone.so.1", "/usr/share/doc/library/example.pl"), fixed("roots", "/usr/local/share/roots.crt"),
			fixed("loader", "/boot/loader.efi"))
		want := map[string]osupdates.Cause{"script": osupdates.Interpreter, "module": osupdates.Interpreter, "django": osupdates.NoCause,
			"library": osupdates.NoCause, "roots": osupdates.AnyProgram, "loader": osupdates.NeedsBoot}
		wantCauses(t, n, want)

		n.Run("kill -9 $1; "+startPerl, perl)
		want["script"], want["module"] = osupdates.NoCause, osupdates.NoCause
		wantCauses(t, n, want)

		n.Write("/usr/local/bin/sudo", "#!/bin/sh\nshift\nexec /usr/bin/sudo -n setpriv --bounding-set=-all --inh-caps=-all \"$@\"\n")
		for name := range want {
			want[name] = osupdates.UnreadProcesses
		}
		wantCauses(t, n, want)

		n.Run("touch -d yesterday /var/lib/dpkg/info/*.list") // The node has booted since.
		for name := range want {
			want[name] = osupdates.NoCause
		}
		wantCauses(t, n, want)
	})
}

func TestNewMicrocodeNeedsARebootOnHardware(t *testing.T) {
	b := hostbed.New(t, "web1")
	n := b.Nodes[0]
	b.Install(fixed("amd64-microcode", "/usr/local/lib/amd.bin"))
	check := func(reason string, state model.FixState) {
		t.Helper()
		r, found := run(t, n, apt.ReadCommand(apt.State, nil)), search(t, n)
		if got := osupdates.WeighEvidence(found.Hits[0], found, r.StaleSources()); r.RebootFor != reason || got.State != state {
			t.Errorf("the reboot is needed for %q, and the fix is %+v; want %q and %s", r.RebootFor, got, reason, state)
		}
		if inTurn := apt.RebootReasonOf(resultOn(n, apt.RebootNeedCommand(apt.Limits{}))); strings.Join(inTurn, "") != reason {
			t.Errorf("a turn would reboot for %q, want %q", inTurn, reason)
		}
	}
	n.Write("/usr/local/bin/systemd-detect-virt", "#!/bin/sh\n[ ! -e /run/hardware ]\n")
	check("", model.FixUnsure)
	n.Run("touch /run/hardware")
	check("amd64-microcode", model.FixInstalled)
	n.Run("touch -d 2001-01-01 /var/lib/dpkg/info/amd64-microcode.list") // The node has booted since.
	check("", model.FixRuns)
}

func TestKernelsAreComparedByTheirVersions(t *testing.T) {
	kernel := func(prefix, release, version, source, text string) hostbed.Package {
		return hostbed.Package{Name: prefix + release, Version: version, File: "/boot/vmlinuz-" + release, Changelog: text,
			Fields: []string{"Source: " + source}}
	}
	reverted := entry("linux", "6.1.98-1", 80, "Revert "+asked) + entry("linux", "6.1.90-1", 90, asked)
	debian := []hostbed.Package{
		kernel("linux-image-", "6.1.0-40-amd64", "6.1.176-1", "linux", entry("linux", "6.1.176-1", 9, "Other.")+reverted),
		kernel("linux-image-", "6.1.0-41-amd64", "6.1.192-1", "linux-signed-amd64 (6.1.192+1)",
			entry("linux-signed-amd64", "6.1.192+1", 1, asked)+reverted)}
	proxmox := []hostbed.Package{
		kernel("proxmox-kernel-", "6.8.12-3-pve", "6.8.12-3", "proxmox-kernel-6.8", entry("proxmox-kernel-6.8", "6.8.12-3", 9, "Other.")),
		kernel("proxmox-kernel-", "6.8.12-4-pve", "6.8.12-4", "proxmox-kernel-6.8", entry("proxmox-kernel-6.8", "6.8.12-4", 1, asked))}
	ubuntu := []hostbed.Package{
		kernel("linux-modules-", "5.15.0-9-generic", "5.15.0-9.9", "linux", entry("linux", "5.15.0-9.9", 9, asked)),
		kernel("linux-modules-", "5.15.0-20-generic", "5.15.0-20.21", "linux", entry("linux", "5.15.0-20.21", 1, "Other.")),
		kernel("linux-modules-", "6.8.0-1-generic", "6.8.0-1.1", "linux-hwe", entry("linux-hwe", "6.8.0-1.1", 50, "Other."))}
	n := hostbed.New(t, "web1").Nodes[0]
	n.Write("/usr/local/bin/uname", "#!/bin/sh\ncat /run/uname$1\n")
	for _, c := range []struct {
		installed      []hostbed.Package
		running, build string
		want           model.FixState
	}{
		{debian, "6.1.0-40-amd64", "6.1.176-1", model.FixInstalled},
		{debian, "6.1.0-41-amd64", "6.1.192-1", model.FixRuns},
		{debian, "6.1.0-41-amd64", "6.1.190-1", model.FixInstalled},
		{proxmox, "6.8.12-3-pve", "", model.FixInstalled},
		{proxmox, "6.8.12-4-pve", "", model.FixRuns},
		{ubuntu, "5.15.0-20-generic", "", model.FixRuns},
		{ubuntu, "6.8.0-1-generic", "", model.FixUnsure},
	} {
		n.Run(`dpkg-query -W -f '${Package}\n' | xargs -r dpkg --purge`)
		n.Install(c.installed...)
		n.Run(`echo "$1" >/run/uname-r; echo "#1 SMP Debian $2 (2024-02-01)" >/run/uname-v`, c.running, c.build)
		found := search(t, n)
		worst := slices.IndexFunc(model.FixStates, func(state model.FixState) bool {
			return slices.ContainsFunc(found.Hits, func(hit apt.Hit) bool { return osupdates.WeighEvidence(hit, found, nil).State == state })
		})
		if worst != slices.Index(model.FixStates, c.want) {
			t.Errorf("with %s %s running, the fix isn't %q: %+v", c.running, c.build, c.want, found)
		}
	}
}

func TestAProgramThatAnUpdateHasMovedIsStillOldCode(t *testing.T) {
	n := hostbed.New(t, "web1").Nodes[0]
	n.Run(`mkfifo /run/ready /run/never; install -D /bin/sh /usr/local/app-1.0/app
		setsid /usr/local/app-1.0/app -c 'echo >/run/ready; read x </run/never' >/dev/null 2>&1 & cat /run/ready; rm -r /usr/local/app-1.0`)
	n.Install(fixed("app", "/usr/local/app-2.0/app", "/usr/local/app-2.0/libapp.so"))
	wantCauses(t, n, map[string]osupdates.Cause{"app": osupdates.ReplacedFile})
}
