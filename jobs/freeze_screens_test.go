package jobs_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/sim/bubble"
	"alsbot/sim/enginetest"
	"alsbot/sim/scene"
)

func TestABareUnfreezeOffersTheClustersThatStayFrozen(t *testing.T) {
	ownChannels := func(c *config.Config) {
		twelveClusters(c)
		for i := 1; i < len(c.Clusters); i++ {
			c.Clusters[i].Channel = "C0OTHER"
			c.Clusters[i].Approvals = "C0OTHER"
		}
		c.Clusters[0].Channel = "C0PROD"
	}
	enginetest.Bubble(t, ownChannels, func(t *testing.T, h *enginetest.Rig) {
		h.Ask("U0ANN", "freeze until monday --reason audit")
		ans := h.Ask("U0ANN", "unfreeze")
		textHas(t, ans.Text, "!ended the freeze", "Still frozen: @c1, @c2, .*@c9, @c10\\.")
		if len(ans.Buttons) != 1 {
			t.Fatalf("the buttons are %+v", ans.Buttons)
		}
		h.Ask("U0ANN", "freeze until tuesday --reason move @c2")
		textHas(t, h.Ask("U0ANN", ans.Buttons[0].Command).Text, "Still frozen: @c2\\.")

		// With two freezes here, the person chooses one. That one holds on the other clusters too.
		h.Ask("U0ANN", "freeze until friday --reason closing")
		h.Ask("U0ANN", "freeze until in 1h --reason audit @prod")
		ans = h.Ask("U0ANN", h.Ask("U0ANN", "unfreeze").Buttons[0].Command)
		textHas(t, strings.Join(h.Posted(), "\n"), "ended the freeze of @prod .*closing")
		textHas(t, ans.Text, "Still frozen: @c1, ")
		if len(ans.Buttons) != 1 {
			t.Errorf("after a choice, the buttons are %+v", ans.Buttons)
		}
	})
}

func TestScreensKnowWhatAFreezeForbids(t *testing.T) {
	nightly := bubble.Config{More: `schedules: [{name: nightly, cluster: prod, cron: "0 2 * * *", command: export cluster}]`}
	bubble.Test(t, bubble.Options{Config: nightly}, func(t *testing.T, b *bubble.Bubble) {
		const wontStart = "Won.t start while @prod is frozen until"
		b.Say(scene.Ann, "restart router")
		b.Sleep(time.Minute)
		textHas(t, b.Home(scene.Ann), "Back up", "Run now", "!"+wontStart)

		textHas(t, b.Say(scene.Ann, "freeze until friday --reason audit --stop-backups").Text, "restart router.* won.t start")
		b.See("(?s)" + wontStart + ".*audit.*Approve")
		textHas(t, b.Home(scene.Ann), "!Back up", "!Run now", wontStart)

		b.Say(scene.Ann, "freeze until friday --reason audit")
		textHas(t, b.Home(scene.Ann), "Back up", "Run now", wontStart)

		b.Say(scene.Ann, "unfreeze")
		b.Sleep(time.Minute)
		request, _ := b.Offering(scene.Bob, "Approve", "router")
		textHas(t, request.Text(), "router", "!"+wontStart)
	})
}

func TestAClusterWithAProblemCountsAsFrozenToo(t *testing.T) {
	now := time.Now()
	var rows []report.Row
	for _, c := range []report.Cluster{{Hosts: []string{"web1"}}, {Lost: []problem.Run{{ID: "r1"}}}, {Contact: report.Contact{Cause: "no answer"}}} {
		c.Freezes = []report.Freeze{{Until: now.Add(time.Hour)}}
		rows = append(rows, c.Row(c.Health(now)))
	}
	textHas(t, report.Tally(rows), "^3 clusters: 1 unreachable, 1 with a problem, 3 frozen\\.$")
}
