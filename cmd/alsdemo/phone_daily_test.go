//go:build full

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/faraway"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
	"alsbot/store"
)

// daily types a command for the report, and returns the report's height on a phone and its text.
func (p phone) daily(command, name string) (px int, text string) {
	p.t.Helper()
	run, ok := p.ask(command, "Succeeded")
	if !ok {
		p.t.FailNow()
	}
	m, err := p.Workspace.WaitMessage(p.ctx, scene.Prod, func(m workspace.Message) bool {
		return strings.Contains(m.Fallback, "Succeeded: "+command+", run "+run)
	})
	p.must(err)
	article := fmt.Sprintf(`article[data-ts="%s"][data-edits="%d"]`, m.TS, m.Edits)
	p.until("Boolean(document.querySelector(" + quote(article+" .thread-link") + "))")
	// A copy of the report looks as it does in the morning: it has its sender, and no line "(edited)".
	// On the page, both depend on the timing.
	p.until("(document.querySelector('#list').insertAdjacentHTML('afterend', " + quote(p.message("Daily report", run)) + "), true)")
	px, text = p.measure("#list + article", "daily "+name)
	p.t.Logf("%s: %d px\n%s", name, px, text)
	return px, text
}

// ageBackups makes the backups of a cluster older. It stops the bot meanwhile.
func (p phone) ageBackups(d *director, cluster string, by time.Duration) {
	p.t.Helper()
	d.kill()
	p.must(p.Workspace.Wait(p.ctx, func() bool { return p.Workspace.Sockets() == 0 }))
	db, err := store.OpenBolt(filepath.Join(d.dir, "alsbot.db"), store.Ballast(0), store.Migrations(runs.Migrations()...))
	p.must(err)
	bucket := store.Bucket[runs.Backup]{Name: "backups"}
	err = db.Update(p.ctx, func(tx store.Tx) error {
		found := map[string]runs.Backup{}
		err := bucket.Scan(tx, store.Range{Prefix: cluster + "/"}, func(key string, b runs.Backup) bool {
			found[key] = b
			return true
		})
		for key, b := range found {
			b.Begun, b.At = b.Begun.Add(-by), b.At.Add(-by)
			err = errors.Join(err, bucket.Delete(tx, key), bucket.Put(tx, cluster+"/"+b.At.UTC().Format("20060102T150405.000000000Z"), b))
		}
		return err
	})
	p.must(errors.Join(err, db.Close()))
	p.must(d.start(p.ctx))
	p.must(p.Workspace.Wait(p.ctx, func() bool { return p.Workspace.Sockets() > 0 }))
}

// On a bad day, the report on the demo's five clusters fits on one screen of a phone. The reference shows this report.
func TestTheConversationInPicturesOfABadDay(t *testing.T) {
	sweep.Nightly(t)
	p := phone{t: t}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	// An automatic check between the faults and the report would change the report's words.
	unwatched := strings.Replace(extra, "watch: {every: 10s}", "watch: {every: 0}", 1)
	options := scene.Options{Profile: node.ALS13, Extra: faraway.Schedules(unwatched), Listen: "127.0.0.1:0"}
	p.must(withDemo(ctx, options, false, func(d *director) {
		p.must(d.setPace(0))
		p.Scene, p.film = d.scene, browse(t, strings.Trim(strings.TrimPrefix(d.scene.Workspace.URL(), "http://"), "/"))
		p.click("#demo-close")
		p.become(scene.Ann, inProd)
		for _, cluster := range []string{"@staging", "@prod", "@prod-us"} {
			p.ask("export cluster "+cluster, "Succeeded")
		}
		p.ageBackups(d, "prod", 24*time.Hour+5*time.Minute)
		p.ask("os status @all", "Succeeded")
		p.ask("status @web", "Succeeded") // alsbot reports a failed service only if it has seen that service running.
		p.must(p.Cluster.Fault("export", "truncated"))
		p.ask("export cluster @prod", "Failed")
		p.must(p.ProdUS.Fault("down@"+scene.CoreOfProdUS, "yes"))
		p.must(p.Web.Fault("unhealthy@"+brokenHost, "yes"))

		px, text := p.daily("daily @all", "on a bad day")
		if px == 0 || px > 700 {
			t.Errorf("the report takes %d px", px)
		}
		for part, want := range map[string]int{"Daily report": 1, "Backup: ": 5, "Patches: ": 3, "Updates: ": 2, "web2": 1, "10.0.": 0} {
			if n := strings.Count(text, part); n != want {
				t.Errorf("the report has %q %d times, not %d", part, n, want)
			}
		}
		p.has(text, "@prod-us is unreachable", "Check @prod-us", "@prod: backup failed", "last good one 24 h old")
		p.has(text, "nginx failed on web2", "vsphere-autoscaling-fix", "Updates: openssl")
		p.picture("daily", p.message("Daily report"))
	}))
}

// The daily report of 12 clusters fits on two screens of a phone.
func TestTheDailyReportFitsOnTwoScreens(t *testing.T) {
	const clusters = 12
	d := &director{dir: t.TempDir()}
	p := phone{t: t}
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
		if px, text := p.daily("daily", day); px == 0 || px > 2*700 || !strings.Contains(text, "12 of 12 clusters need you") {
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
