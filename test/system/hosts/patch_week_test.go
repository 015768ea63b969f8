//go:build full

package hosts

import (
	"fmt"
	"testing"
	"time"

	"alsbot/runs"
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

	id := s.Ask("os patch --tested-on edge @web")
	s.says(s.Request(id).Text(), "Install mailer and new", "untested: client, lib, plugin", "may not run there yet: mailer")
	s.ends(s.Approve(id), runs.Succeeded, "untested: client, lib, plugin")
	s.hasExactly(production, map[string]string{"app": "1", "lib": "1", "client": "1", "plugin": "1", "mailer": "2", "new": "2"})
}

func TestAReplicaThatTakesOverDoesNotAskAgain(t *testing.T) {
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
