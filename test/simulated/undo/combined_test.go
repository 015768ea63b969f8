package undo

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// This file plays the automatic undo together with other features.

func TestAServiceThatDiesAfterItsRepairRaisesAnAlertAndProvesNothing(t *testing.T) {
	sweep.Slow(t)
	play(t, selfHealing+quietNights+watching, func(m team) {
		m.onlyBad("nginx", "openssl")
		m.publish("2", "nginx", "openssl")
		m.Sleep(time.Hour + 7*time.Minute)
		m.has("web1", "1 1 1")
		m.must(m.Web.StopService("web1", "nginx"))
		m.Sleep(time.Hour)
		m.See("❌ @web: nginx failed on web1")
		m.do("os patch", runs.Succeeded, "Nothing was installed")
		m.has("web2", "1 1 1")
	})
}

func TestTheUpdatesComeBackAfterAnOutageWithAnotherCause(t *testing.T) {
	sweep.Slow(t)
	const checked = "roll: {healthy: [{name: upstream, run: [test, '!', -e, draining, -o, '!', -e, outage], patience: 1m}], "
	play(t, strings.Replace(selfHealing, "roll: {", checked, 1)+quietNights, func(m team) {
		m.publish("2", "curl")
		outage := filepath.Join(m.Web.Home("web1"), "outage")
		m.must(os.WriteFile(outage, nil, 0o644))
		m.night(nil, "curl 2 didn't help")
		m.must(os.Remove(outage))
		m.says(m.first(m.do("status", runs.Succeeded)), "^retry "+m.last("night").ID)
		m.Sleep(day)
		m.has("web1", "2 1 1")
		m.has("web2", "2 1 1")
	})
}

func TestAnUndoHasHelpedAlthoughItsUndrainFails(t *testing.T) {
	sweep.Slow(t)
	play(t, strings.Replace(selfHealing, "[rm, -f, draining]", "[rm, nothing]", 1)+quietNights, func(m team) {
		m.publish("2", "nginx")
		if text := m.night(nil, "has helped, but web1 is still drained").Text(); strings.Contains(text, "didn't help") {
			t.Error("the message contradicts itself")
		}
		m.says(m.first(m.last("night"))+","+m.first(m.do("status", runs.Succeeded)), "^undrain web1 @web,undrain web1 @web$")
	})
}

func TestASequenceCallsOnceForALaterCluster(t *testing.T) {
	sweep.Nightly(t)
	for _, onFailure := range []string{"stop", "undo"} {
		t.Run(onFailure, func(t *testing.T) {
			play(t, `
  - {name: a, hosts: [<web1>]}
  - {name: b, hosts: [<web2>], os: {on_failure: `+onFailure+`}}
  - {name: c, hosts: [<web3>]}
approval: {effects: [destroy]}`, func(m team) {
				m.repair("web1")
				m.publish("2", "curl", "nginx")
				m.request("os patch --at 14:00 @all")
				all := m.posted(func() { m.Sleep(6 * time.Hour) })
				if len(all) != 1 || len(mentioning(all, scene.Ann)) != 1 {
					m.t.Fatalf("there are %d new messages, and %d mention Ann", len(all), len(mentioning(all, scene.Ann)))
				}
				m.PressOn(scene.Ann, all[0].Buttons()[0], all[0])
				m.Sleep(20 * time.Minute)
				m.has("web2", "2 1 1")
				m.has("web3", map[string]string{"stop": "1 1 1", "undo": "2 1 1"}[onFailure])
			})
		})
	}
}

func TestAHostThatLeavesTheConfigIsNotCalledRepaired(t *testing.T) {
	sweep.Slow(t)
	play(t, selfHealing+quietNights, func(m team) {
		m.onlyBad("curl")
		m.publish("2", "curl", "nginx")
		m.night(func() {
			m.untilFirstUndoIsJudged()
			m.Reload(configOf(strings.Replace(selfHealing, "<web1>, ", "", 1) + quietNights))
		}, "web1 needs you")
	})
}
