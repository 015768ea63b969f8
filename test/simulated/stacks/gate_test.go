package stacks

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// noon is three hours after the start of each test.
var noon = bubble.Monday.Add(3 * time.Hour)

func TestAScheduleInstallsTheImageThatItHasAskedFor(t *testing.T) {
	sweep.Slow(t)
	const config = `
  - {name: web, hosts: [<web1>], ` + backsUp + `, ` + hurries + `}
schedules:
  - {name: images, cluster: web, cron: "0 12 * * *", command: stacks update, ask: 2h}`

	play(t, config, func(m team) {
		m.start("shop", "web1")
		m.publish("shop", node.Image{Version: "2"})

		m.SleepUntil(noon.Add(-110 * time.Minute))
		m.publish("shop", node.Image{Version: "3", Crashes: true})
		m.approve(m.last("images"))

		m.SleepUntil(noon.Add(-time.Minute))
		m.stores("web1", "shop 1")

		m.SleepUntil(noon)
		m.Ended(m.last("images").ID, runs.Succeeded)
		m.runs("web1", "shop", "2 running")
		m.stores("web1", "shop 1, shop 2")
		if got := m.requests("ask"); got != 1 {
			t.Errorf("one run has asked the registry %d times", got)
		}
	})
}

func TestProductionGetsOnlyWhatHasRunOnStaging(t *testing.T) {
	sweep.Slow(t)
	const config = `
  - {name: staging, hosts: [<web1>], approval: {effects: []}, ` + hurries + `}
  - {name: production, hosts: [<web2>], ` + backsUp + `, ` + hurries + `}
schedules:
  - {name: images, cluster: production, cron: "0 12 * * *", command: "stacks update --tested-on staging --tested-for 24h"}`

	play(t, config, func(m team) {
		m.start("shop", "web1", "web2")
		m.publish("shop", node.Image{Version: "2"})

		// Staging needs no backup.
		m.do("stacks update @staging", runs.Succeeded)
		m.runs("web1", "shop", "2 running")

		m.SleepUntil(noon.Add(time.Hour))
		m.Ended(m.last("images").ID, runs.Succeeded)
		m.runs("web2", "shop", "1 running")

		m.publish("shop", node.Image{Version: "3", Crashes: true})
		m.SleepUntil(noon.Add(day + time.Hour))
		m.Ended(m.last("images").ID, runs.Succeeded)
		m.runs("web2", "shop", "2 running")
		m.stores("web2", "shop 1, shop 2")
	})
}

func TestOnlyTheUndoOfAFailedHostNeedsNoWindow(t *testing.T) {
	sweep.Slow(t)
	const config = `
  - {name: web, hosts: [<web1>], windows: ["12:00-13:00"], ` + backsUp + `, ` + drains + `}`

	play(t, config, func(m team) {
		m.start("shop", "web1")
		m.publish("shop", node.Image{Version: "2", Crashes: true})

		update := m.request("stacks update")
		m.approve(update)
		m.SleepUntil(noon.Add(-time.Minute))
		m.stores("web1", "shop 1")

		m.SleepUntil(noon.Add(2 * time.Hour))
		m.Ended(update.ID, runs.Failed)
		m.runs("web1", "shop", "2 restarting")

		m.do(m.first(update), runs.Succeeded)
		m.runs("web1", "shop", "1 running")
		if m.isDrained("web1") {
			t.Error("web1 is still drained")
		}
	})
}

func TestAFreezeStopsAScheduledUpdate(t *testing.T) {
	const config = `
  - {name: web, hosts: [<web1>], ` + backsUp + `}
schedules:
  - {name: images, cluster: web, cron: "0 12 * * *", command: stacks update}`

	play(t, config, func(m team) {
		m.start("shop", "web1")
		m.publish("shop", node.Image{Version: "2"})

		m.Say(scene.Ann, `freeze --until Wednesday --reason sale @web`)
		m.See("frozen")

		m.SleepUntil(noon.Add(2 * time.Hour))
		m.stores("web1", "shop 1")
	})
}

// A person repairs the stack by hand. A retry then puts its host back in service, and leaves the image held back.
func TestAHeldImageGoesOnOnlyIfItsStackIsNamed(t *testing.T) {
	sweep.Slow(t)
	play(t, pool, func(m team) {
		m.start("shop", "web1", "web2")
		m.publish("shop", node.Image{Version: "2"})

		// Only web1 has data that the new image refuses.
		m.write("web1", "shop", "schema", "9")
		update := m.do("stacks update", runs.Failed)

		m.do("undrain web1", runs.Failed)
		m.do("retry "+update.ID, runs.Failed)
		if !m.isDrained("web1") {
			t.Error("web1 is in service while its stack is down")
		}

		m.write("web1", "shop", "schema", "0")
		m.onHost("web1", "docker", "restart", "shop-app-1")
		m.Sleep(10 * time.Minute)

		m.do("retry "+update.ID, runs.Succeeded)
		m.runs("web1", "shop", "2 running")
		m.runs("web2", "shop", "1 running")
		if m.isDrained("web1") {
			t.Error("web1 is still drained")
		}

		m.do("stacks update shop", runs.Succeeded)
		m.runs("web2", "shop", "2 running")
	})
}

func TestAPersonWithoutSlackUpdatesAndUndoes(t *testing.T) {
	sweep.Slow(t)
	const config = `
  - {name: web, hosts: [<web1>], approval: {effects: []}, ` + backsUp + `, ` + hurries + `}`

	play(t, config, func(m team) {
		text := strings.Replace(configOf(config).Clusters(m.Bubble), ", channel: "+scene.Prod+", reads: channel", "", 1)
		m.Reload(bubble.Config{WithoutSlack: true, Clusters: func(*bubble.Bubble) string { return text }})
		m.start("shop", "web1")
		m.publish("shop", node.Image{Version: "2", Crashes: true})

		m.Do("stacks update")
		update := m.Ended(m.Runs()[0].ID, runs.Failed)
		m.runs("web1", "shop", "2 restarting")

		m.Do(m.first(update))
		m.Ended(m.Runs()[0].ID, runs.Succeeded)
		m.runs("web1", "shop", "1 running")
	})
}
