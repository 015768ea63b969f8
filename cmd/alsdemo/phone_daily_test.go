//go:build full

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"alsbot/sim/faraway"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// The daily report of 12 clusters fits on two screens of a phone, and has a line for each cluster.
func TestTheDailyReportFitsOnTwoScreens(t *testing.T) {
	const clusters = 12
	d := &director{dir: t.TempDir()}
	p := phone{film: film{t: t}}
	var err error
	d.scene, err = scene.Start(scene.Options{Dir: d.dir, Profile: node.ALS13, Patience: patience})
	p.must(err)
	t.Cleanup(func() { d.kill(); p.must(d.scene.Close()) })
	raw, err := os.ReadFile(d.scene.Config)
	p.must(err)
	_, prod, _ := strings.Cut(string(raw), "clusters:\n")
	var names []string
	for i := 1; i < clusters; i++ { // They are other names of the simulated cluster, which is the last entry of the config.
		name := fmt.Sprintf("prod-europe-%d", i)
		names, raw = append(names, name), append(raw, strings.Replace(prod, "name: prod", "name: "+name, 1)...)
	}
	p.must(os.WriteFile(d.scene.Config, append(raw, faraway.Schedules(extra)...), 0o600))
	d.bot.env = []string{"ALSBOT_WATCH__EVERY=0"}
	p.must(d.start(t.Context()))
	p.Scene, p.film = d.scene, browse(t, strings.Trim(strings.TrimPrefix(d.scene.Workspace.URL(), "http://"), "/"))
	p.become(scene.Ann, inProd)
	fits := func(day string) {
		run, ok := p.ask("daily", "Succeeded")
		if !ok {
			t.FailNow()
		}
		m, err := p.Workspace.WaitMessage(p.ctx, scene.Prod, func(m workspace.Message) bool {
			return strings.Contains(m.Fallback, "Succeeded: daily, run "+run)
		})
		p.must(err)
		px, text := p.measure(fmt.Sprintf(`article[data-ts="%s"][data-edits="%d"]`, m.TS, m.Edits), "daily "+day)
		t.Logf("%s: %d px\n%s", day, px, text)
		if px == 0 || px > 2*700 || strings.Count(text, "patches: ") != clusters {
			t.Errorf("%s: the report takes %d px, or lacks a cluster", day, px)
		}
	}
	fits("without backups")
	for _, name := range names[:3] {
		p.ask("export cluster @"+name, "Succeeded")
	}
	p.must(d.publish())
	p.must(p.Cluster.SetRole(worker, "dea", "FATAL"))
	fits("with some backups, and a role down")
}
