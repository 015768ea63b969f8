package undo

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/apt"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// This file holds three laws on hosts with several services:
//
//  1. No service that worked when the repair began is down when it ends.
//  2. If one restart cures the loss, nothing is undone or held.
//  3. With one bad package, every fix outside the step that helped arrives without a person. If the bad package is the service's own
//     or its extension, that step has no other service's package and no shared library.

var inUse = strings.Fields("app cron curl libxml2 nginx openssl php-cart php-fpm postgresql-15 worker zlib1g")

// playInUse is play for hosts in use, which have version 1 of each of their packages.
func playInUse(t *testing.T, config string, test func(team)) {
	t.Helper()
	play(t, config, func(m team) {
		var all []node.Package
		for _, name := range inUse {
			all = append(all, node.Package{Name: name, Installed: "1", Candidate: "1", Security: true})
		}
		for _, host := range hosts {
			m.must(m.Web.SetPackages(host, all))
			m.must(m.Web.PutInUse(host))
		}
		test(m)
	})
}

func (m team) harms(name, versions, harm string, on ...string) {
	m.edit(name, func(p *node.Package) { p.Bad, p.Harm = versions, harm }, on...)
}

// lacks checks which services and sites are down on a host, and which packages it doesn't have in the newest version.
func (m team) lacks(host, down, outdated string) {
	m.t.Helper()
	all, err := m.Web.Packages(host)
	m.must(err)
	var old []string
	for _, p := range all {
		if p.Installed != p.Candidate {
			old = append(old, p.Name)
		}
	}
	lost := slices.Concat(m.Web.LostServices(host), m.Web.LostSites(host))
	if !slices.Equal(lost, strings.Fields(down)) || !slices.Equal(old, strings.Fields(outdated)) {
		m.t.Fatalf("%s has lost %q and lacks %q, want %q and %q", host, lost, old, down, outdated)
	}
}

// untilRestartOf returns just after a roll has put its restart of a service for a site on record.
func (m team) untilRestartOf(id, service string) {
	m.t.Helper()
	for range 400 {
		m.Sleep(5 * time.Second)
		if slices.ContainsFunc(m.Run(id).Steps, func(s runs.StepRecord) bool {
			return slices.Contains(baseline.Revived(s.Services.Revivals), service+".service")
		}) {
			return
		}
	}
	m.t.Fatalf("%s wasn't restarted", service)
}

// approved returns the ID of a patch that has just been approved.
func (m team) approved() string {
	id := m.request("os patch").ID
	m.Press(scene.Bob, "Approve", id)
	return id
}

func TestOneBadPackageOnAHostInUse(t *testing.T) {
	for name, one := range map[string]struct {
		bad, harm, held, says string
		isNightly             bool
	}{
		"an extension": {bad: "php-cart", harm: "500=php-fpm", held: "php-cart", says: "php-cart 2 broke shop.example.com on web1, and was undone"},
		"the service of an extension": {bad: "php-fpm", harm: "500=php-fpm", held: "php-fpm",
			says: "php-fpm 2 broke shop.example.com.*php-cart 2 didn't help", isNightly: true},
		"an app that answers 404": {bad: "app", harm: "404=app", held: "app", says: "app 2 broke app.example.com", isNightly: true},
		"a worker":                {bad: "worker", harm: "breaks=worker", held: "worker", says: "worker 2 broke worker", isNightly: true},
		"a library of a worker":   {bad: "zlib1g", harm: "breaks=worker", held: "zlib1g", says: "zlib1g 2 broke worker", isNightly: true},
		"a library of an app": {bad: "libxml2", harm: "500=app", held: "libxml2 openssl zlib1g",
			says: "app 2 didn't help.*nginx 2 didn't help", isNightly: true},
		"a tool": {bad: "curl", harm: "breaks=worker", held: "curl libxml2 openssl php-cart", says: "went back together", isNightly: true},
	} {
		t.Run(name, func(t *testing.T) {
			if sweep.Slow(t); one.isNightly {
				sweep.Nightly(t)
			}
			playInUse(t, selfHealing+quietNights, func(m team) {
				m.harms(one.bad, "2", one.harm)
				m.publish("2", inUse...)
				m.night(nil, one.says)
				m.lacks("web2", "", strings.Join(inUse, " "))
				m.Sleep(day)
				m.lacks("web1", "", one.held)
				m.lacks("web2", "", one.held)
			})
		})
	}
}

func TestOneRestartCuresASite(t *testing.T) {
	sweep.Slow(t)
	playInUse(t, selfHealing, func(m team) {
		m.harms("postgresql-15", "2", "stops=postgresql-15")
		m.publish("2", "postgresql-15")
		request, _ := m.Offering(scene.Bob, "Approve", m.request("os patch").ID)
		m.says(request.Text(), "If a site fails, alsbot restarts app or php-fpm once")
		id := m.approved()
		m.untilRestartOf(id, "app")
		m.Stop()
		m.Start()
		m.Sleep(4 * time.Minute)
		m.lacks("web2", "", "postgresql-15")
		m.ended(m.finish(m.Run(id)), runs.Succeeded, "Restarted app on web1 and web2, which brought app.example.com back")
		m.took()
		for _, host := range []string{"web1", "web2"} {
			m.lacks(host, "", "")
			if starts := fmt.Sprint(m.Web.Starts(host, "app"), m.Web.Starts(host, "php-fpm")); starts != "2 1" {
				t.Errorf("app and php-fpm have started %s times on %s", starts, host)
			}
		}
		m.says(m.concerns("web"), "^$")
	})
}

func TestAServiceInNeverRestartGetsNoRestartForItsSite(t *testing.T) {
	sweep.Nightly(t)
	playInUse(t, "\n  - {name: web, hosts: [<web1>], os: {never_restart: [app]}}", func(m team) {
		m.harms("postgresql-15", "2", "stops=postgresql-15")
		m.publish("2", "postgresql-15")
		m.do("os patch", runs.Failed, "app.example.com answers 500")
		if m.Web.Starts("web1", "app") != 1 {
			t.Error("app was restarted")
		}
	})
}

// web1 has passed when the database has its turn on web2, and web3 waits.
func TestOneRestartCuresASiteWhoseDatabaseIsOnAnotherHost(t *testing.T) {
	sweep.Slow(t)
	playInUse(t, threeSelfHealing, func(m team) {
		m.publish("2", "curl")
		r := m.patchUntilTurnOf("web2")
		m.must(m.Web.Sicken("web1", "app", "500"))
		m.must(m.Web.Sicken("web3", "app", "503"))
		m.untilRestartOf(r.ID, "app")
		m.Sleep(time.Minute)
		m.Stop()
		m.Start()
		m.Sleep(4 * time.Minute)
		m.lacks("web3", "", "curl")
		m.ended(m.finish(r), runs.Succeeded, "Restarted app on web1 and web3")
		for _, host := range hosts {
			m.lacks(host, "", "")
		}
		if starts := fmt.Sprint(m.Web.Starts("web1", "app"), m.Web.Starts("web3", "app")); starts != "2 2" {
			t.Errorf("the apps have started %s times", starts)
		}
	})
}

func TestABadUpdateThatARestartHidesReachesOneHost(t *testing.T) {
	sweep.Slow(t)
	playInUse(t, selfHealing, func(m team) {
		m.harms("postgresql-15", "2", "stops=postgresql-15")
		m.publish("2", "app", "postgresql-15")
		id := m.approved()
		m.untilRestartOf(id, "app")
		m.Sleep(4 * time.Minute)
		m.must(m.Web.Sicken("web1", "app", "500"))
		m.ended(m.finish(m.Run(id)), runs.Failed, "answers 500", "Tried one restart of app on web1")
		m.Sleep(2 * time.Minute)
		m.took("app running") // The undo's own restart may hide the fault too.
		m.Sleep(10 * time.Minute)
		m.took("app succeeded")
		m.lacks("web1", "", "app")
		m.lacks("web2", "", "app postgresql-15")
	})
}

// withTypo breaks the worker at its next start, whatever its packages are.
func (m team) withTypo() { m.harms("cron", "1 2", "breaks=worker") }

func TestARepairLeavesTheServicesThatWorkAlone(t *testing.T) {
	sweep.Slow(t)
	playInUse(t, selfHealing+quietNights, func(m team) {
		m.withTypo()
		m.publish("2", "app", "curl", "zlib1g")
		outcome := m.night(nil, "After an update, worker on web1 failed", "app belongs to the service app, which works")
		m.lacks("web1", "worker", "curl zlib1g")
		m.says(outcome.Buttons()[0], "^Log$")
		plan := m.request("os undo " + m.last("night").ID + " app --node web1")
		m.says(fmt.Sprint(plan.Plan.Warnings()), "app goes back although its service app works")
		m.Say(scene.Ann, "cancel "+plan.ID)

		m.harms("cron", "", "")
		m.must(m.Web.StartService("web1", "worker"))
		m.Sleep(2 * day)
		m.lacks("web1", "", "")
		m.lacks("web2", "", "")
	})
}

// The other service needs the new version of a library that the worker loads too.
func TestAStepThatCostsAServiceIsPutBackAtOnce(t *testing.T) {
	for harm, cost := range map[string]string{"breaks=nginx": "nginx", "500=site": "shop.example.com"} {
		t.Run(cost, func(t *testing.T) {
			if sweep.Slow(t); cost != "nginx" {
				sweep.Nightly(t)
			}
			playInUse(t, selfHealing+quietNights, func(m team) {
				m.withTypo()
				m.publish("2", "curl", "zlib1g")
				m.Web.Takes(time.Minute, apt.UndoCommand(apt.PutBack, []string{"worker.service"}, nil)...)
				outcome := m.night(func() {
					m.Sleep(10 * time.Second)
					m.harms("zlib1g", "1", harm, "web1")
					for range 30 { // alsbot dies again and again, also between the steps.
						m.Sleep(13 * time.Second)
						m.Stop()
						m.Start()
					}
				}, "web1 needs you", "The undo of zlib1g 2 cost "+cost+", so alsbot has installed that update again")
				m.says(outcome.Buttons()[0], "^Undo on web1$")
				m.Sleep(2 * day)
				operations := map[string]int{}
				for _, r := range m.undos() {
					operations[r.Request.Operation]++
				}
				if !maps.Equal(operations, map[string]int{"os undo": 1, "os patch": 1}) {
					t.Errorf("alsbot has taken the steps %v", operations)
				}
				m.lacks("web1", "worker", "")
				m.lacks("web2", "", "curl zlib1g")

				m.harms("cron", "", "")
				m.must(m.Web.StartService("web1", "worker"))
				m.Sleep(2 * day)
				m.lacks("web2", "", "")
				m.says(m.concerns("web"), "^$")
			})
		})
	}
}

func TestNoVersionIsPutBackThatNobodyHasApproved(t *testing.T) {
	sweep.Nightly(t)
	playInUse(t, selfHealing+quietNights, func(m team) {
		m.withTypo()
		m.harms("zlib1g", "1", "breaks=nginx", "web1")
		m.publish("2", "zlib1g")
		m.night(func() {
			m.untilFirstUndoIsJudged()
			m.publish("3", "zlib1g")
		}, "cost nginx", "nobody has approved zlib1g 3")
	})
}

func TestANew4xxBehindTheDrainOutlastsAKill(t *testing.T) {
	sweep.Nightly(t)
	playInUse(t, pool, func(m team) {
		m.harms("app", "2", "404=app")
		m.publish("2", "app")
		m.Web.Takes(time.Minute, "touch", "draining")
		id := m.approved()
		m.Sleep(30 * time.Second)
		m.must(m.Web.Sicken("web1", "app", "503"))
		m.untilRestartOf(id, "app")
		m.Stop()
		m.Start()
		r := m.ended(m.finish(m.Run(id)), runs.Failed, "answers 404 on web1")
		if !slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Step.Turn.Phase == turn.Undrain && s.Sent }) {
			t.Error("the drain hasn't hidden the site")
		}
		m.lacks("web2", "", "app")
	})
}
