package undo

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/patch/apt"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// This file plays the ways on which an innocent version comes back.

// undoAll presses the first offer after a failed patch until an undo has helped.
func (m team) undoAll(command string) {
	m.t.Helper()
	for r := m.do(command, runs.Failed); r.State != runs.Succeeded; {
		m.says(m.first(r), "^os undo")
		r = m.finish(m.request(m.first(r)))
	}
}

// pins returns the packages in a host's file of pins.
func (m team) pins(host string) (names string) {
	text, _ := os.ReadFile(m.Web.Path(host, "/etc/apt/preferences.d/00-alsbot-undone.pref")) // The file goes with its last pin.
	for _, pin := range regexp.MustCompile(`Package:( \S+)`).FindAllSubmatch(text, -1) {
		names += string(pin[1])
	}
	return strings.TrimSpace(names)
}

func TestNoOtherHostGetsAnUnprovenVersionFirst(t *testing.T) {
	sweep.Slow(t)
	const config = `
  - {name: web, hosts: [<web1>, <web2>], roll: {max_unavailable: 2}}
  - {name: other, hosts: [<web3>]}`
	play(t, config, func(m team) {
		m.onlyBad("nginx", "openssl")
		m.publish("2", "nginx", "openssl")
		m.undoAll("os patch --node web2 @web")
		m.says(m.concerns("web"), "nginx 2 is unproven.*on web2 first")

		m.publish("2", "curl")
		m.do("os patch @other", runs.Succeeded)
		m.Web.SetDown("web2", true)
		m.do("os patch @web", runs.Succeeded, "Left out: web2")
		m.Web.SetDown("web2", false)
		m.do("os patch --skip web2 @web", runs.Succeeded)

		approved := m.finish(m.request(`os patch --at "Sun 03:00" @web`))
		m.See("nginx 2 was part of a failed run, so it is tried on web2 first")
		m.Web.SetDown("web2", true)
		m.Sleep(day)
		m.Web.SetDown("web2", false)
		if r := m.Run(approved.ID); !r.State.Final() {
			t.Errorf("the approved run is still %s", r.State)
		}
		m.do("os patch @web", runs.Failed, "on web2")
		m.has("web1", "2 1 1")
		m.has("web3", "2 1 1")
	})
}

func TestVersionsThatWentBackTogetherAreTriedOneByOne(t *testing.T) {
	sweep.Nightly(t)
	play(t, pool, func(m team) {
		m.edit("nginx", func(p *node.Package) { p.Bad = "" }, "web1")
		m.publish("2", "curl", "nginx", "openssl")
		m.do("os undo "+m.do("os patch", runs.Failed, "on web2").ID, runs.Succeeded)
		m.says(m.pins("web1"), "^curl nginx openssl$")
		m.do("os patch", runs.Succeeded, "Nothing was installed")

		for _, innocent := range []string{"curl", "openssl"} {
			m.says(m.first(m.do("daily @web", runs.Succeeded)), "^os status @web$")
			try := m.first(m.do("os status", runs.Succeeded, "will break web2 again"))
			m.says(try, "^os patch "+innocent+" --node web2 ")
			m.do(try, runs.Succeeded)
			m.See("installs " + innocent + " 2 anyway")
		}
		m.says(m.pins("web1")+","+m.pins("web2"), "^nginx,nginx$")
		m.do(m.first(m.do("os status", runs.Succeeded)), runs.Succeeded)
		m.has("web1", "2 1 2")
		m.has("web2", "2 1 2")
	})
}

func TestAnUndoThatLosesAServiceOffersTheNewVersion(t *testing.T) {
	sweep.Slow(t)
	play(t, pool, func(m team) {
		m.publish("2", "curl")
		good := m.do("os patch", runs.Succeeded)
		m.edit("curl", func(p *node.Package) { p.Bad, p.Harm = "1", "breaks=cron" })
		undo := m.request("os undo " + good.ID)
		m.Web.Takes(time.Minute, apt.UndoCommand(apt.PutBack, nil, nil)...)
		m.Press(scene.Bob, "Approve", undo.ID)
		m.Sleep(30 * time.Second)
		m.must(m.Web.StopService("web1", "cron"))
		undo = m.ended(m.finish(m.Run(undo.ID)), runs.Failed)
		for screen, step := range m.firstSteps(undo) {
			if step != "os patch curl --node web1 @web" {
				t.Errorf("%s offers %q", screen, step)
			}
		}
		m.do(m.first(undo), runs.Succeeded)
		m.has("web1", "2 1 1")
		m.says(m.concerns("web"), "^$")
	})
}

// Release 1.4.0 has stored this after an undo that took openssl back together with a bad nginx.
const heldBy140 = `[{"kind":"suspect","since":"2027-01-08T09:02:04Z","run":"6hnb6te9g4","command":"os patch",
"subjects":["nginx 2","openssl 2"],"victim":"web1","blame":{"lost":["nginx.service"],"owners":["nginx"],"loaded":["openssl"],
"kept":["nginx","openssl"],"installed":true,"withdrawn":["nginx 2","openssl 2"],"withdrawn_at":"2027-01-08T09:04:30Z",
"tried":["nginx","openssl"],"well_since":"2027-01-08T09:04:30Z","starts":"00000002 "},"operation":""}]`

func TestWhatAnEarlierReleaseHoldsStaysHeldUntilItIsTried(t *testing.T) {
	sweep.Slow(t)
	play(t, selfHealing, func(m team) {
		m.publish("2", "nginx", "openssl")
		m.UpdateStore(func(tx store.Tx) error { return tx.Put("clusters.items", "web", []byte(heldBy140)) })
		m.Start()
		m.do("os patch", runs.Succeeded, "Nothing was installed")
		offers := m.do(m.first(m.do("daily @web", runs.Succeeded)), runs.Succeeded).Offers()
		m.says(strings.Join(offers, ", "), "^os patch openssl --node web1 @web, os patch nginx --node web1 @web$")

		m.do(offers[1], runs.Failed)
		m.Sleep(10 * time.Minute)
		m.has("web1", "1 1 1")
		m.says(strings.Join(m.do("os status", runs.Succeeded).Offers(), ", "), "^"+offers[0]+"$")
		m.do(offers[0], runs.Succeeded)
		m.do("os patch", runs.Succeeded)
		m.has("web2", "1 1 2")
	})
}
