package plainhosts

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestAProducedFileIsTheBackupOfHosts(t *testing.T) {
	sweep.Slow(t)
	dir, copies := t.TempDir(), t.TempDir()
	options := onlyHosts(fmt.Sprintf(`procedures:
  - {name: dump, summary: s, effect: change, verify: [{name: v, on: web2, run: ["true"]}],
     steps: [{name: a, on: web2, run: [cp, /etc/passwd, "%[1]s/{RUN}.dump"], produces: "%[1]s/{RUN}.dump"}]}
  - {name: load, summary: s, effect: change, params: [{name: DUMP, kind: backup, files: "*.dump"}],
     steps: [{name: a, on: web1, run: [cmp, /etc/passwd, "{DUMP}"]}], verify: [{name: v, on: web1, run: ["true"]}]}
schedules: [{name: nightly, cluster: web, cron: "10 9 * * *", command: dump, catch_up: 1h}]`, dir))
	options.Config.Cluster = fmt.Sprintf("backup: {directory: %q, encrypt: false, fetch: %q}", dir, copies)
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		b.Web.SetDown("web2", true)
		b.Sleep(40 * time.Minute)
		b.Web.SetDown("web2", false)
		b.Sleep(10 * time.Minute)
		ends(t, b, "backups", runs.Succeeded, `The backups are good.*node, alsbot \(from web2\)`)
		ends(t, b, "backups verify latest --copy host", runs.Succeeded, "Intact")
		ends(t, b, "load latest", runs.Succeeded, "verified")
		if made, _ := filepath.Glob(copies + "/alsbot-backup-web-*.dump"); len(made) != 1 {
			t.Errorf("the copies are %q", made)
		}
	})
}

func TestAChangeTouchesNoHostWhileOneIsDead(t *testing.T) {
	const more = `procedures: [{name: mark, summary: s, effect: restart, steps: [{name: a, on: all, run: [touch, mark]}],
  verify: [{name: v, on: "role:web", run: [test, -e, mark]}]}]`
	bubble.Test(t, onlyHosts(more), func(t *testing.T, b *bubble.Bubble) {
		b.Web.SetDown("web3", true)
		ends(t, b, "mark", runs.Failed, "web3 is unreachable. Nothing changed")
		b.Web.SetDown("web3", false)
		id := b.Say(scene.Ann, `mark --at "in 1h"`).Run
		b.Press(scene.Bob, "Approve", id)
		b.Web.SetDown("web3", true)
		b.Sleep(65 * time.Minute)
		if r := b.Run(id); r.State.Final() || !r.Started.IsZero() {
			t.Fatalf("the run didn't wait for web3: it is %s", r.State)
		}
		b.Web.SetDown("web3", false)
		b.Ended(id, runs.Succeeded)
	})
}

func TestClustersShareAQueueAndFreezesOnlyWithAHost(t *testing.T) {
	sweep.Slow(t)
	const slow = `procedures: [{name: work, summary: s, effect: change, steps: [{name: a, on: all, run: [touch, slowly]}],
  verify: [{name: v, on: all, run: ["true"]}]}]`
	bubble.Test(t, onlyHosts(slow), func(t *testing.T, b *bubble.Bubble) {
		entry := func(name, address string) string {
			return fmt.Sprintf("  - {name: %s, kind: hosts, user: %s, identity_file: %q, known_hosts: %q, hosts: [{name: one, address: %q}]}\n",
				name, b.Web.User, b.Web.IdentityFile, b.Web.KnownHosts, address)
		}
		b.Reload(bubble.Config{More: entry("part", b.Web.Addr("web3")) + entry("apart", "apart.invalid:22") + slow})
		b.Web.Takes(10*time.Minute, "touch", "slowly")
		whole, part := b.Say(scene.Ann, "work @web").Run, b.Say(scene.Ann, "work @part").Run
		ends(t, b, "work @apart", runs.Failed, "one")
		if b.Run(whole).State != runs.Running {
			t.Error("the run of another cluster has waited")
		}
		b.Sleep(time.Hour)
		if first, second := b.Ended(whole, runs.Succeeded), b.Ended(part, runs.Succeeded); second.Started.Before(first.Ended) {
			t.Error("two runs have worked on web3 at once")
		}
		b.Say(scene.Ann, `freeze --until "in 2h" --reason busy @part`)
		matches(t, b.Say(scene.Ann, "work @web").Text, "frozen")
		ends(t, b, "work @apart", runs.Failed, "one")
	})
}
