//go:build full

package hosts

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

func TestOnlySecurityUpdatesAreInstalledUnlessAllAreWanted(t *testing.T) {
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Cluster: `os: {exclude: ["postgres*"]}`})
	for _, name := range []string{"modsecurity", "postgresql", "held"} {
		s.Install(hostbed.Package{Name: name, Version: "1"})
	}
	s.Nodes[0].Run("apt-mark hold held")
	s.Publish(hostbed.Security, app("1:2"), hostbed.Package{Name: "postgresql", Version: "2"}, hostbed.Package{Name: "held", Version: "2"})
	s.Publish(hostbed.Updates, hostbed.Package{Name: "modsecurity", Version: "2"})
	hosts, text := s.status()
	if h := hosts[0]; h.Security != 1 || h.Other != 1 || h.HeldSecurity != 2 {
		t.Errorf("the reading is %+v", h)
	}
	s.says(text, "postgresql", "held")
	s.patch("os patch")
	s.hasExactly(s.Nodes[0], map[string]string{"app": "1:2", "modsecurity": "1", "postgresql": "1", "held": "1"})
	s.patch("os patch --all")
	s.hasExactly(s.Nodes[0], map[string]string{"app": "1:2", "modsecurity": "2", "postgresql": "1", "held": "1"})
	s.rebooted("")
}

func TestVersionsThatAppearDuringARollAreNotInstalled(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2)
	s.Install(hostbed.Package{Name: "lib", Version: "1"})
	s.Publish(hostbed.Security, hostbed.Package{Name: "lib", Version: "2"})
	awaitDpkg, letEnd := s.publishSlowApp()
	id := s.Approve(s.Ask("os patch"))
	awaitDpkg()
	s.Publish(hostbed.Security, app("3"), hostbed.Package{Name: "lib", Version: "3"})
	s.Nodes[1].Run("apt-get update")
	letEnd()
	s.ends(id, runs.Succeeded)
	for _, n := range s.Nodes {
		s.hasExactly(n, map[string]string{"app": "2", "lib": "2"})
	}
}

func TestAVersionThatAppearsBeforeTheApprovalIsNotInstalled(t *testing.T) {
	s := newSite(t, 1)
	s.Publish(hostbed.Security, app("2"))
	id := s.Ask("os patch")
	s.Request(id)
	s.Publish(hostbed.Security, app("3"))
	s.Nodes[0].Run("apt-get update")
	r := s.End(s.Approve(id))
	want := map[runs.State]string{runs.Succeeded: "2", runs.Void: "1"}[r.State]
	s.have("app", want)
}

func TestAHostThatWouldNeedMoreThanWasApprovedGetsNothing(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2)
	s.Install(hostbed.Package{Name: "lib", Version: "1"}, hostbed.Package{Name: "tool", Version: "1"})
	s.Publish(hostbed.Security, hostbed.Package{Name: "tool", Version: "2", Depends: "lib"})
	awaitDpkg, letEnd := s.publishSlowApp()
	id := s.Approve(s.Ask("os patch"))
	awaitDpkg()
	s.Nodes[1].Run("dpkg --purge lib")
	letEnd()
	s.ends(id, runs.Failed, "web2", "lib")
	s.hasExactly(s.Nodes[1], map[string]string{"app": "1", "tool": "1"})
}

func TestWhatSomebodyInstalledMeanwhileIsNeverDowngraded(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 3)
	awaitDpkg, letEnd := s.publishSlowApp()
	id := s.Approve(s.Ask("os patch"))
	awaitDpkg()
	s.Nodes[1].Run("apt-get update; apt-get -y install app")
	s.Nodes[2].Install(app("3"))
	letEnd()
	s.says(s.result(s.End(id)), "web3", `app.*\b3\b`)
	s.have("app", "2", "2", "3")
	if journal := s.Journal(); strings.Count(journal, "install") != 3 {
		t.Errorf("a package was installed again: %s", journal)
	}
}

func TestNothingIsRemoved(t *testing.T) {
	s := newSite(t, 1)
	s.Install(hostbed.Package{Name: "old", Version: "1"}, hostbed.Package{Name: "pushy", Version: "1"})
	s.Publish(hostbed.Security, app("2"), hostbed.Package{Name: "pushy", Version: "2", Fields: []string{"Conflicts: old"}})
	_, text := s.status()
	s.says(text, "pushy", "remov")
	s.patch("os patch --all")
	s.hasExactly(s.Nodes[0], map[string]string{"app": "2", "old": "1", "pushy": "1"})
}

func TestAViewerNeitherTakesAptsLocksNorRefreshesTwice(t *testing.T) {
	s := newSite(t, 1)
	n := s.Nodes[0]
	s.Publish(hostbed.Security, app("2"))
	n.HoldLock(hostbed.DpkgLock)
	n.HoldLock(hostbed.ListsLock)
	for range 2 {
		if hosts, _ := s.status(); hosts[0].Security != 1 {
			t.Errorf("the reading is %+v", hosts[0])
		}
	}
	if lists := n.Run("find /var/lib/apt/lists -name '*Packages*'"); lists != "" || s.Refreshes() != 1 {
		t.Errorf("there were %d refreshes, and apt's own lists are %q", s.Refreshes(), lists)
	}
}
