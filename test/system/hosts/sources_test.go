//go:build full

package hosts

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// mondoohq/cnspec#3837: a vendor's new kernel counted as no security update.
func TestAVendorsUpdateIsNeverCalledHarmless(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1)
	s.AddVendor()
	s.Publish(hostbed.Vendors, hostbed.Kernel(newKernel)...)
	const doubt = "update of linux-image-generic from Acme is unrated"
	hosts, text := s.status()
	if !slices.Equal(hosts[0].Unsorted, []string{"Acme"}) || strings.Contains(text, "No security updates") {
		t.Errorf("the reading is %+v", hosts[0])
	}
	s.says(text, doubt, "Install linux-image-generic without a test")
	s.ends(s.Ask("os patch"), runs.Succeeded, doubt)

	s.Publish(hostbed.Security, app("2"))
	s.patch("os patch", doubt)
	s.have("app", "2")
	s.have("linux-image-generic", oldKernel)

	s.patch("os patch --all")
	_, text = s.status()
	s.says(text, "No security updates are waiting")
}

// The changelog of nginx.org's packages is whole, and names only versions.
func TestAVendorsUpdateWithAWholeChangelogIsUnrated(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1)
	s.AddVendor()
	update := app("2")
	update.Changelog = hostbed.Entry("app", "2", "stable", 1, "2") + hostbed.Entry("app", "1", "stable", 60, "1")
	s.Publish(hostbed.Vendors, update)
	const unrated = "update of app from Acme is unrated"
	s.ends(s.Ask("os patch"), runs.Succeeded, unrated)
	hosts, text := s.status()
	s.says(text, unrated)
	if len(hosts[0].Unsorted) > 0 {
		t.Errorf("the released JSON has changed: %+v", hosts[0])
	}
	s.have("app", "1")
}

// python-discord/infra#609: a vendor's expired key kept all security updates from a fleet.
func TestASecurityUpdateIsInstalledDespiteAVendorsExpiredKey(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1)
	renew := s.AddVendor().ExpireKey()
	s.Publish(hostbed.Security, app("2"))
	const failure = `web1 couldn't refresh the source \S+ \(stable\)`
	id := s.Ask("os patch")
	s.says(s.Request(id).Text(), failure)
	s.ends(s.Approve(id), runs.Succeeded, failure, "sudo apt-get update")
	s.have("app", "2")
	hosts, text := s.status()
	if len(hosts[0].Unrefreshed) != 1 || strings.Contains(text, "No security updates") {
		t.Errorf("the reading is %+v", hosts[0])
	}
	s.says(text, failure)

	renew()
	_, text = s.status()
	s.says(text, "No security updates are waiting")
}
