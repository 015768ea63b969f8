package undo

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// This file has the rolls in which a host loses its site, while its services run.

// breaksTheSite lets version 2 of a package make the site answer with a status. nginx runs with every version.
func (m team) breaksTheSite(name, status string) {
	m.edit("nginx", func(p *node.Package) { p.Bad = "" })
	m.edit(name, func(p *node.Package) { p.Bad, p.Harm = "2", status+"=site" })
}

// siteAnswers sets the status of a host's site, whatever its packages are. "" ends that.
func (m team) siteAnswers(host, status string) { m.must(m.Web.Fault("site@"+host, status)) }

// patchUntilTurnOf starts a patch, and returns during the pause that ends the turn of a host.
func (m team) patchUntilTurnOf(host string) runs.Run {
	m.t.Helper()
	id := m.request("os patch @web").ID
	m.Press(scene.Bob, "Approve", id)
	for r := m.Run(id); !r.State.Final(); r = m.Run(id) {
		if slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Sent && s.Step.Turn == turn.Part{Node: host, Phase: turn.Work} }) {
			return r
		}
		m.Sleep(10 * time.Second)
	}
	m.t.Fatalf("%s has had no turn", host)
	return runs.Run{}
}

func TestALostSiteIsRepairedStepByStep(t *testing.T) {
	sweep.Slow(t)
	play(t, selfHealing+quietNights+watching, func(m team) {
		m.breaksTheSite("openssl", "500")
		m.publish("2", "curl", "nginx", "openssl")
		m.night(nil, "openssl 2 broke shop.example.com on web1, and was undone", `Held back: openssl 2\.`)
		m.took("nginx failed", "openssl succeeded")
		m.has("web2", "1 1 1")
		m.do("os patch", runs.Succeeded)
		m.has("web1", "2 2 1")
		m.has("web2", "2 2 1")
	})
}

func TestAVersionStaysHeldUntilItsSiteWorks(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters+watching, func(m team) {
		m.breaksTheSite("curl", "500")
		m.publish("2", "curl")
		failed := m.do("os patch @staging", runs.Failed, "answers 500 on web1, and answered 200 before")
		if alerts := m.posted(func() { m.Sleep(time.Hour) }); len(alerts) > 0 {
			t.Errorf("the failure is told again: %s", alerts[0].Text())
		}
		m.do("retry "+failed.ID, runs.Failed, "answers 500")
		m.finish(m.request("os patch @production"))
		m.has("web2", "1 1 1")

		m.edit("curl", func(p *node.Package) { p.Bad = "" })
		m.do("retry "+failed.ID, runs.Succeeded)
		m.do("os patch @production", runs.Succeeded)
		m.has("web2", "2 1 1")
	})
}

const threeSelfHealing = `
  - {name: web, hosts: [<web1>, <web2>, <web3>], os: {on_failure: undo}, roll: {pause: 1m}}`

// web1 has passed when web2 has its turn, and web3 waits.
func TestASiteThatIsLostInAnotherHostsTurnGetsTheSlowWait(t *testing.T) {
	sweep.Slow(t)
	for _, proxy := range []string{"web1", "web3"} {
		t.Run(proxy, func(t *testing.T) {
			play(t, threeSelfHealing+"\nwatch: {every: 2m}", func(m team) {
				m.publish("2", "curl")
				r := m.patchUntilTurnOf("web2")
				m.siteAnswers(proxy, "500")
				if alerts := m.posted(func() { m.Sleep(13 * time.Minute) }); len(alerts) > 0 {
					t.Errorf("the wait has raised an alert: %s", alerts[0].Text())
				}
				m.says(m.Run(r.ID).Remark, "shop.example.com works again on "+proxy)
				m.Stop()
				m.Start()
				m.Sleep(time.Minute)
				m.has("web3", "1 1 1")
				m.siteAnswers(proxy, "")
				m.ended(m.finish(r), runs.Succeeded)
				m.has("web3", "2 1 1")
			})
		})
	}
}

func TestAProxyWhoseUpstreamStaysAwayLeadsToTheUndoThere(t *testing.T) {
	sweep.Nightly(t)
	for _, proxy := range []string{"web1", "web3"} {
		t.Run(proxy, func(t *testing.T) {
			play(t, threeSelfHealing, func(m team) {
				m.publish("2", "curl")
				r := m.patchUntilTurnOf("web2")
				m.siteAnswers(proxy, "502")
				r = m.ended(m.finish(r), runs.Failed, "answers 502 on "+proxy, "at work on web2")
				m.took()
				m.has("web3", "1 1 1")
				m.do(m.first(r), runs.Succeeded)
				m.has("web2", "1 1 1")
				m.siteAnswers(proxy, "")
				m.do("retry "+r.ID, runs.Succeeded)
				m.has("web3", "1 1 1")
			})
		})
	}
}

func TestAnErrorThatBeginsInAnotherHostsTurnIsLeftToAPerson(t *testing.T) {
	sweep.Slow(t)
	play(t, threeSelfHealing, func(m team) {
		m.publish("2", "curl")
		r := m.patchUntilTurnOf("web2")
		m.siteAnswers("web1", "500")
		r = m.ended(m.finish(r), runs.Failed, "answers 500 on web1", "at work on web2")
		m.Sleep(time.Hour)
		m.took()
		m.says(m.first(r), "os undo .*--node web1")
	})
}

func TestACancelEndsTheWaitForASite(t *testing.T) {
	play(t, threeSelfHealing, func(m team) {
		m.publish("2", "curl")
		r := m.patchUntilTurnOf("web2")
		m.siteAnswers("web1", "502")
		m.Sleep(3 * time.Minute)
		m.Say(scene.Ann, "cancel "+r.ID)
		m.Sleep(time.Minute)
		m.ended(m.Run(r.ID), runs.Failed, "answers 502")
		m.has("web3", "1 1 1")
	})
}

func TestASiteThatFailsBetweenRollsIsToldOnceAndBlocksNoRoll(t *testing.T) {
	sweep.Slow(t)
	play(t, pool+watching, func(m team) {
		m.do("status", runs.Succeeded)
		m.siteAnswers("web2", "500")
		if alerts := m.posted(func() { m.Sleep(time.Hour) }); len(alerts) != 1 {
			t.Fatalf("there are %d alerts", len(alerts))
		}
		m.See("the site shop.example.com answers 500 on web2")
		m.says(m.do(m.first(m.do("status", runs.Succeeded)), runs.Succeeded).Verdict.Report, "PHP Fatal error")
		m.publish("2", "curl")
		m.do("os patch", runs.Succeeded)
		m.says(m.concerns("web"), "answers 500 on web2")
		m.siteAnswers("web2", "")
		m.Sleep(time.Hour)
		m.See("@web has recovered")
	})
}
