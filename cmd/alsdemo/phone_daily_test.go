//go:build full

package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"alsbot/sim/faraway"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// daily asks for the report on all clusters, and returns its height on a phone and its text.
func (p phone) daily(name string) (px int, text string) {
	p.t.Helper()
	// After a person's message, the report has its sender above it, as it has in the morning.
	_, err := p.Workspace.Say(p.ctx, scene.Ann, scene.Prod, "Good morning")
	p.must(err)
	run, ok := p.ask("daily @all", "Succeeded")
	if !ok {
		p.t.FailNow()
	}
	m, err := p.Workspace.WaitMessage(p.ctx, scene.Prod, func(m workspace.Message) bool {
		return strings.Contains(m.Fallback, "Succeeded: daily @all, run "+run)
	})
	p.must(err)
	article := fmt.Sprintf(`article[data-ts="%s"][data-edits="%d"]`, m.TS, m.Edits)
	p.until("Boolean(document.querySelector(" + quote(article+" .thread-link") + "))")
	px, text = p.measure(article, "daily "+name)
	p.t.Logf("%s: %d px\n%s", name, px, text)
	return px, text
}

// On a bad day, the report on the demo's five clusters fits on one screen of a phone. The README shows this report.
func TestTheConversationInPicturesOfABadDay(t *testing.T) {
	sweep.Slow(t)
	p := phone{film: film{t: t}}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	options := scene.Options{Profile: node.ALS13, Extra: faraway.Schedules(extra), Listen: "127.0.0.1:0"}
	p.must(withDemo(ctx, options, false, func(d *director) {
		p.must(d.setPace(0))
		p.Scene, p.film = d.scene, browse(t, strings.Trim(strings.TrimPrefix(d.scene.Workspace.URL(), "http://"), "/"))
		p.click("#demo-close")
		p.become(scene.Ann, inProd)
		for _, cluster := range []string{"@staging", "@prod", "@prod-us"} {
			p.ask("export cluster "+cluster, "Succeeded")
		}
		p.ask("os status @all", "Succeeded")
		p.must(p.Cluster.Fault("export", "truncated"))
		p.ask("export cluster @prod", "Failed")
		p.must(p.ProdUS.Fault("down@"+scene.CoreOfProdUS, "yes"))
		p.must(p.Web.Fault("unhealthy@"+brokenHost, "yes"))

		px, text := p.daily("on a bad day")
		if px == 0 || px > 700 {
			t.Errorf("the report takes %d px", px)
		}
		for part, want := range map[string]int{"Daily report": 1, "Backup: ": 5, "Patches: ": 3, "Updates: ": 2, "web2": 1, "10.0.": 0} {
			if n := strings.Count(text, part); n != want {
				t.Errorf("the report has %q %d times, not %d", part, n, want)
			}
		}
		p.has(text, "@prod-us is unreachable", "Check @prod-us", "nginx failed on web2", "vsphere-autoscaling-fix", "openssl, glibc, rsync")
		p.picture("daily", p.message("Daily report"))
	}))
}

// The daily report of 12 clusters fits on two screens of a phone.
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
		if px, text := p.daily(day); px == 0 || px > 2*700 || !strings.Contains(text, "12 of 12 clusters need you") {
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
