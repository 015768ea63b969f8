package app_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// keeping is a config whose retention keeps some daily archives and no others; 0 turns it off.
func keeping(daily int) bubble.Config {
	return bubble.Config{Backup: fmt.Sprintf("keep: {daily: %d, weekly: 0, monthly: 0}", daily)}
}

// archives returns the files on the cluster's NAS whose names match.
func (c talk) archives(pattern string) []string {
	found, err := filepath.Glob(c.Nodes.Path(scene.Filesystem, "/mnt/nas/"+pattern))
	c.must(err)
	return found
}

// corrupt changes a byte in the middle of each archive that alsbot has named.
func (c talk) corrupt() {
	for _, file := range c.archives("helion-export-prod-*Z.tgz") {
		data, err := os.ReadFile(file)
		c.must(err)
		data[len(data)/2] ^= 0x10
		c.must(os.WriteFile(file, data, 0o600))
	}
}

// Retention is shown before it is done, is done by itself after an export, and never removes the last verified archive.
func TestRetentionOverDays(t *testing.T) {
	sweep.Nightly(t)
	converse(t, keeping(0), func(c talk) {
		c.shows("backups prune", "retention is off for @prod")
		one := c.succeeds("export cluster")
		c.succeeds("export cluster " + c.Nodes.Path(scene.Filesystem, "/mnt/nas/named.tgz"))
		ofNode := c.succeeds("export node --node 10.0.0.11")
		c.seeNone(`backups prune @prod  succeeded.*Removed`, scene.Prod)

		// With retention on, nothing is older than it keeps, and `backups --all` says why.
		c.Reload(keeping(1))
		c.shows("backups prune", "Nothing to do: retention .1 daily. removes none of 3 archives")
		c.shows("backups --all", "kept: someone named it")

		two := c.pruneByHand(one)

		// After an export it is done by itself.
		c.away(day)
		three := c.succeeds("export cluster")
		c.see(`backups prune[^\n]*  succeeded.*Removed 1 archive.*` + two + `.*removed`)

		// A failed export takes nothing away.
		c.away(day)
		c.must(c.Nodes.Fault("export", "truncated"))
		c.shows("export cluster", `export cluster[^\n]*  failed`)
		c.shows("backups prune", "Nothing to do")
		c.shows("backups verify "+three, "Intact: ")
		c.must(c.Nodes.Fault("export", ""))

		c.keepWhatHasChanged(three, ofNode)
	})
}

// pruneByHand makes the first archive dispensable by one of two days later, which it returns.
func (c talk) pruneByHand(one string) (two string) {
	c.Reload(keeping(0))
	c.away(2 * day)
	two = c.succeeds("export cluster")
	c.Reload(keeping(1))
	c.shows("plan backups prune",
		"removes "+one+".*verified, of .*in all.*1 archive.*stays: the last verified, daily.*stays: someone named it")
	c.answers(scene.Dan, "backups prune", "You need operator access")

	// alsbot stops in the middle of it, and goes on.
	c.Nodes.Takes(10*time.Second, "sh")
	prune := c.Say(scene.Ann, "backups prune").Run
	for r := c.Run(prune); len(r.Steps) == 0 || !r.Steps[0].Sent; r = c.Run(prune) {
		c.Sleep(time.Second)
	}
	c.Nodes.Takes(0, "sh")
	c.away(0)
	c.about(prune, `backups prune[^\n]*  succeeded.*Removed 1 archive.*`+one+`.*removed`, scene.Prod)
	c.shows("backups --all", two+"[^✅]*kept: the last verified, daily")
	c.shows("backups verify "+one, "no longer on its node: it was removed by retention")
	c.shows("backups prune", "Nothing to do: retention .* removes none of 3 archives")
	if len(c.archives("named.tgz")) != 1 {
		c.t.Error("the archive that somebody named is gone")
	}
	return two
}

// keepWhatHasChanged checks that an archive stays which is no longer as it was made. The run says so, and the channel is told.
func (c talk) keepWhatHasChanged(old, ofNode string) {
	c.corrupt()
	newest := c.succeeds("export cluster")
	c.see("backups prune @prod, which alsbot started after run " + newest + ", didn.t succeed .failed.: Removed 0 of 1 archive")
	c.see(old + ".*STAYS.*which has to stay, is not as it was")
	c.shows("backups", "❌ "+ofNode+`[^\n]*altered on 10.0.0.11`)
	c.shows("backups prune", "Removed 0 of 1 archive.*"+old+".*STAYS.*it has changed since it was made, so it stays")
	c.shows("backups", "❌ "+old+`[^\n]*altered on 10.0.0.11`)
	c.shows("backups prune", "Nothing to do")
}

// A suspect archive counts for nothing, stays a week, and goes when a later one is verified.
func TestRetentionOfASuspectArchive(t *testing.T) {
	converse(t, keeping(1), func(c talk) {
		c.must(c.Nodes.Fault("export", "nofile"))
		suspect := c.shows("export cluster", `export cluster[^\n]*  failed.*suspect`)
		c.shows("backups --all", suspect+".*suspect, on 10.*kept: suspect, no later one is verified")
		c.shows("backups verify "+suspect, "Intact: .*it is unchanged since run "+suspect+" made it .suspect")
		c.away(200 * time.Hour)
		c.must(c.Nodes.Fault("export", ""))
		c.succeeds("export cluster")
		c.see("Removed 1 archive.*" + suspect + `.*removed.*suspect\.tgz`)
		if left := c.archives("*.suspect.tgz"); len(left) > 0 {
			c.t.Errorf("there are left: %v", left)
		}
	})
}

// While the node of the archives is down, none is called missing, damaged or removed.
func TestRetentionWhileTheNodeOfTheArchivesIsDown(t *testing.T) {
	converse(t, keeping(0), func(c talk) {
		one := c.succeeds("export cluster")
		c.away(2 * day)
		c.succeeds("export cluster")
		c.Reload(keeping(1))
		c.Nodes.SetDown(scene.Filesystem, true)
		c.shows("backups", one+".*out of reach on 10.0.0.11")
		c.shows("backups verify "+one, `backups verify [^\n]*  running.*10.0.0.11 .*refused`)
		c.shows("backups prune", `backups prune [^\n]*  (failed|succeeded)`)
		c.seeNone("missing at|Damaged|Gone: |Removed [1-9]", scene.Prod)
		if left := c.archives("helion-export-prod-*Z.tgz"); len(left) != 2 {
			c.t.Errorf("there are left: %v", left)
		}
		c.Nodes.SetDown(scene.Filesystem, false)
		c.shows("backups verify "+one, "Intact: ")
		c.shows("backups prune", `backups prune [^\n]*  succeeded.*Removed 1 archive`)
	})
}

// An export after a mishap takes away nothing that was made before, nor does time take what an import has used.
func TestRetentionAfterAMishap(t *testing.T) {
	converse(t, keeping(1), func(c talk) {
		before := c.succeeds("export cluster")
		c.succeeds("export cluster")
		c.shows("backups prune", "Nothing to do: retention .* removes none of 2 archives")
		c.shows("backups --all", before+".*requested within a day")
		c.Ended(c.approved("import cluster "+before), runs.Succeeded)
		c.away(2 * day)
		c.shows("backups --all", before+".*needed by an open run, or to repeat or undo the last import")
	})
}

func TestAnOldBackupIsSaid(t *testing.T) {
	converse(t, bubble.Config{}, func(c talk) {
		c.succeeds("export cluster")
		c.away(30 * time.Hour)
		c.see("@prod: its last backup is 30 h old, the limit is 26 h")
		c.shows("upgrade cluster", "the last verified one is 30 h old, more than the limit of 26 h")
	})
}
