//go:build full

package hosts

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

func TestAnUpdateThatNamesACVEIsASecurityUpdate(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2)
	s.Install(hostbed.Package{Name: "calm", Version: "1"}, hostbed.Package{Name: "bare", Version: "1"})
	first := func(name string) string { return hostbed.Entry(name, "1", hostbed.Main, 300, "First release.") }
	fixed := app("2")
	fixed.Changelog = hostbed.Entry("app", "2", hostbed.Security, 16, "Fix CVE-2026-1234.") + first("app")
	s.Publish(hostbed.Updates, fixed, hostbed.Package{Name: "bare", Version: "2"},
		hostbed.Package{Name: "calm", Version: "2", Changelog: hostbed.Entry("calm", "2", hostbed.Updates, 3, "Tidy up.") + first("calm")})

	id := s.Ask("os patch --node web1")
	s.says(s.Request(id).Text(), "Install app on", "app → 2 · waited 16 days · 1 CVE: CVE-2026-1234", "changelog of bare")
	s.ends(s.Approve(id), runs.Succeeded)
	s.hasExactly(s.Nodes[0], map[string]string{"app": "2", "calm": "1", "bare": "1"})

	s.ends(s.Ask("os status CVE-2026-1234"), runs.Succeeded, "the fix is waiting on web2. The fix runs on web1")
	_, text := s.status()
	s.says(text, "1 security update is waiting on web2", "The fix for app has waited 16 days", "changelog is unknown: the package has none")
	list, err := s.Command("changes", "--hosts").Output()
	if err != nil {
		t.Fatal(err)
	}
	s.says(string(list), `web1 +app +1 +2 +16 +CVE-2026-1234\n$`)
}

// The package that brings a new kernel has a changelog without IDs on Ubuntu. Only the headers' changelog names the hole.
func TestACVEChoosesTheWholeKernel(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1)
	headers := func(version, changelog string) hostbed.Package {
		return hostbed.Package{Name: "linux-libc-dev", Version: version, Fields: []string{"Source: linux"}, Changelog: changelog}
	}
	kernel := func(release string) []hostbed.Package {
		both := hostbed.Kernel(release)
		both[1].Fields = []string{"Source: linux-meta"}
		return both
	}
	s.Install(append(kernel(newKernel), headers("1", ""))...)
	entries := hostbed.Entry("linux", "2", hostbed.Security, 1, "Fix CVE-2026-1234.") + hostbed.Entry("linux", "1", hostbed.Main, 90, "First.")
	s.Publish(hostbed.Security, append(kernel("6.8.0-3"), headers("2", entries), app("2"))...)

	s.patch("os patch CVE-2026-1234")
	s.have("linux-image-generic", "6.8.0-3")
	s.have("linux-libc-dev", "2")
	s.have("app", "1")
}
