//go:build full

package hosts

import (
	"fmt"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/store/etcdtest"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

func TestAnUpdateThatNeedsAnUntestedPackageStaysOut(t *testing.T) {
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Balancer: true})
	production, staging := s.Nodes[0], s.Nodes[1]
	for _, name := range []string{"lib", "client", "plugin", "mailer"} {
		s.Install(hostbed.Package{Name: name, Version: "1"})
	}
	tested := []hostbed.Package{
		{Name: "lib", Version: "2"}, {Name: "client", Version: "2", Depends: "lib (>= 2)"},
		{Name: "extra", Version: "2"}, {Name: "plugin", Version: "2", Depends: "extra"},
		{Name: "new", Version: "2"}, {Name: "mailer", Version: "2", Depends: "new", File: "/usr/local/share/Mail.pm"}}
	staging.Run(`mkfifo /run/ready; setsid perl -e 'open READY, ">/run/ready"; close READY; sleep' >/dev/null 2>&1 & cat /run/ready`)
	staging.Install(tested...)
	s.Publish(hostbed.Security, append(tested, hostbed.Package{Name: "lib", Version: "3"}, hostbed.Package{Name: "extra", Version: "3"})...)

	const leftOut = "untested: lib .not yet on @edge.; client, plugin .needs an untested package"
	id := s.Ask("os patch --tested-on edge @web")
	s.says(s.Request(id).Text(), "Install mailer and new", leftOut, "may not run there yet: mailer")
	s.ends(s.Approve(id), runs.Succeeded, leftOut)
	s.hasExactly(production, map[string]string{"app": "1", "lib": "1", "client": "1", "plugin": "1", "mailer": "2", "new": "2"})
}

func TestARunForLaterDropsWhatHasLeftTheArchive(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1)
	for _, name := range []string{"lib", "client", "kernel", "tool", "tool-data"} {
		s.Install(hostbed.Package{Name: name, Version: "1"})
	}
	tool := func(version string) []hostbed.Package {
		return []hostbed.Package{{Name: "tool", Version: version, Depends: "tool-data (= " + version + ")"},
			{Name: "tool-data", Version: version}}
	}
	s.Publish(hostbed.Security, append(tool("2"), hostbed.Package{Name: "lib", Version: "2"},
		hostbed.Package{Name: "client", Version: "2", Depends: "lib (>= 2)"},
		hostbed.Package{Name: "image-2", Version: "2"}, hostbed.Package{Name: "kernel", Version: "2", Depends: "image-2"})...)
	id := s.Ask("os patch --at 20s")
	s.Request(id)

	s.Withdraw("lib", "2")
	s.Withdraw("kernel", "2")
	s.Publish(hostbed.Security, append(tool("3"), hostbed.Package{Name: "lib", Version: "3"})...)

	r := s.ends(s.Approve(id), runs.Succeeded, "Installed tool and tool-data",
		"Left out: kernel, lib .the approved version is no longer offered.; client .needs a version that is left out",
		`\[Install lib and client\]`)
	s.says(r.Verdict.Next.Text, "os patch lib client")
	s.hasExactly(s.Nodes[0], map[string]string{"app": "1", "lib": "1", "client": "1", "kernel": "1", "tool": "2", "tool-data": "2"})
}

func TestAReplicaThatTakesOverDoesNotAskAgain(t *testing.T) {
	sweep.Nightly(t)
	const schedule = `schedules: [{name: nightly, cluster: web, cron: "0 %d * * *", command: os reboot --all, ask: 24h}]`
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Etcd: etcdtest.Start(t, 1).Endpoints()})
	// The schedule asks at once, so it must not exist while the host gets its packages.
	s.Reconfigure(hostbot.Options{Hosts: 1, Config: fmt.Sprintf(schedule, time.Now().UTC().Add(12*time.Hour).Hour())})
	s.Await("the request of the schedule", func() bool { return len(s.Runs()) > 0 })
	id := s.Runs()[0].ID
	s.Request(id)

	s.TakeOver()

	approved := s.Until(s.Approve(id), func(r runs.Run) bool { return r.State == runs.Queued })
	if all := s.Runs(); len(all) != 1 || approved.State != runs.Queued {
		t.Errorf("there are %d runs, and the approved one is %s: %s", len(all), approved.State, approved.Why())
	}
}
