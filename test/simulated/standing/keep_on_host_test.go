package standing

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"alsbot/executor"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

const rehearsedWeekly = `
  - {name: rehearsal, cluster: web, cron: "0 5 * * Sun", command: backups rehearse latest, report: daily}`

// shrinkDisk gives web1 a disk of 5 MiB, of which uploads take a fifth. Its df counts the real files.
func (m team) shrinkDisk() {
	photos := make([]byte, 1<<20)
	rand.Read(photos)
	m.must(os.WriteFile(m.Web.Path("web1", "/srv/shop/photos"), photos, 0o600))
	df := m.Web.Path("web1", "/usr/bin/df")
	m.must(os.Remove(df))
	m.must(os.WriteFile(df, fmt.Appendf(nil, `#!/bin/sh
echo; du -kc %q %q 2>/dev/null | awk 'END { print "disk", 5120, $1, 5120 - $1 }'`,
		m.Web.Path("web1", "/srv/shop"), m.Web.Path("web1", "/var/backups")), 0o700))
}

func (m team) onWeb1(want int) []string {
	m.t.Helper()
	return m.files(want, m.Web.Path("web1", "/var/backups/alsbot/web1-*"))
}

func (m team) newestReport() (text string) {
	for _, message := range m.Slack.Messages(scene.Approve) {
		if strings.Contains(message.Text(), "Daily report") {
			text = message.Text()
		}
	}
	return text
}

func (m team) newestPrune() runs.Run {
	all := m.Runs()
	return all[slices.IndexFunc(all, func(r runs.Run) bool { return r.Request.Operation == "backups prune" })]
}

// succeedsCleanly types a command, which must succeed without a warning.
func (m team) succeedsCleanly(command string) runs.Run {
	m.t.Helper()
	r := m.do(command, runs.Succeeded)
	if r.Verdict.Concern {
		m.t.Errorf("%s warns: %s", command, r.Verdict.Summary)
	}
	return r
}

func (m team) oldestBackup() string {
	rows := m.do("backups --all", runs.Succeeded).Verdict.Table
	return rows[len(rows)-1][0]
}

func TestUploadsTakeAFifthOfTheDisk(t *testing.T) {
	sweep.Nightly(t)
	playSmallDisk(t, 10, 8)
}
func TestASmallDiskLastsForTenWeeks(t *testing.T) {
	sweep.Nightly(t)
	playSmallDisk(t, 70, 10)
}

func playSmallDisk(t *testing.T, nights, copies int) {
	dir := t.TempDir()
	keys := fmt.Sprintf("%s, encrypt: false, fetch: %q", shop, dir)
	const schedules = nightly + rehearsedWeekly + reported
	play(t, site(1, keys, schedules), func(m team) {
		m.shrinkDisk()
		for range 2 {
			m.Sleep(day)
			m.told(1, "(?s)Retention won't fit on web1.*keep_on_host: 1")
			m.matches(m.newestReport(), "Retention won't fit on web1")
		}
		m.Reload(site(1, keys+", keep_on_host: 1", schedules))
		m.Sleep(time.Duration(nights-2) * day)
		m.told(1, "won't fit|too little room|old backup")
		m.told(0, "Removed")
		m.onWeb1(2) // Those are the newest file, and the last rehearsed one.
		m.files(copies, dir+"/alsbot-*")
		m.matches(m.concerns(), "^$")
		if text := m.newestReport(); strings.Contains(text, "warns") || !strings.Contains(text, "1 copy") {
			t.Errorf("the daily report is: %s", text)
		}
		id := m.oldestBackup()
		m.succeedsCleanly("backups")
		m.succeedsCleanly("backups verify " + id)
		m.matches(m.succeedsCleanly("backups rehearse "+id).Verdict.Summary, "used a copy")
		m.files(0, m.Web.Home("web1")+"/.alsbot-*")
	})
}

func TestKeepOnHostFreesADiskThatIsAlreadyFull(t *testing.T) {
	sweep.Nightly(t)
	keys := fmt.Sprintf("%s, encrypt: false, fetch: %q", shop, t.TempDir())
	play(t, site(1, keys, nightly+reported), func(m team) {
		m.shrinkDisk()
		m.Sleep(4 * day)
		m.See("(?s)too little room.*keep_on_host: 1")
		m.Say(scene.Ann, `freeze --until "in 2h" --stop-backups --reason audit`)
		m.Reload(site(1, keys+", keep_on_host: 1", nightly+reported))
		m.Sleep(time.Minute)
		m.onWeb1(3)
		m.Sleep(3 * time.Hour)
		m.onWeb1(1)
		m.succeedsCleanly("backups prune")
		m.Sleep(day)
		m.matches(m.concerns(), "^$")
	})
}

func TestAFileStaysOnItsHostUntilEachCopyIsIntact(t *testing.T) {
	sweep.Slow(t)
	first, second := t.TempDir(), filepath.Join(t.TempDir(), "nas")
	in := func(locations string) bubble.Config {
		return site(1, shop+", keep_on_host: 1, encrypt: false, fetch: "+locations, nightly+reported)
	}
	play(t, in(first), func(m team) {
		m.Sleep(day)
		original := m.onWeb1(1)[0]
		damaged := m.files(1, first+"/alsbot-*")[0]
		content, err := os.ReadFile(damaged)
		m.must(err)
		content[20]++
		m.must(os.WriteFile(damaged, content, 0o600))
		m.Sleep(3 * day)
		m.files(1, original)
		m.onWeb1(2)
		m.told(1, "(?s)stays on its node.*Move .* away")
		m.matches(m.newestReport(), "stays on its node")
		m.must(os.Remove(damaged))
		m.succeedsCleanly("backups fetch " + m.oldestBackup())
		m.onWeb1(1)

		m.Reload(in("[" + first + ", " + second + "]")) // The new location isn't there yet.
		m.Sleep(day)
		m.do("backups prune", runs.Succeeded)
		m.See("no copy in .*nas")
		m.onWeb1(2)
		m.must(os.Mkdir(second, 0o700))
		m.Sleep(2 * time.Hour)
		m.onWeb1(1)
		m.files(2, second+"/alsbot-*")
		m.matches(m.concerns(), "^$")
	})
}

// slowRemovals lets each removal of a file take five minutes to reach its node.
type slowRemovals struct{ executor.Runner }

func (s slowRemovals) Run(ctx context.Context, t executor.Target, c executor.Command, sink executor.Sink) (executor.Exit, error) {
	if slices.Contains(c.Argv, "alsbot-prune") {
		select {
		case <-ctx.Done():
			return executor.Exit{}, ctx.Err()
		case <-time.After(5 * time.Minute):
		}
	}
	return s.Runner.Run(ctx, t, c, sink)
}

func TestAPruneDoesNotRelyOnWhatWasTrueAtItsStart(t *testing.T) {
	sweep.Slow(t)
	for name, meanwhile := range map[string]func(m team, dir string){
		"vanished": func(m team, dir string) { m.must(os.Remove(m.files(1, dir+"/alsbot-*20270110T*")[0])) },
		"away":     func(m team, dir string) { m.must(os.Rename(dir, dir+".away")) },
		"needed":   func(m team, _ string) { m.Say(scene.Ann, "restore "+m.oldestBackup()) },
		"killed": func(m team, dir string) { // alsbot dies between the reading of a copy and the removal.
			r := m.newestPrune()
			r.Steps[1].Sent = false
			m.UpdateStore(func(tx store.Tx) error { return store.Bucket[runs.Run]{Name: "runs"}.Put(tx, r.ID, r) })
			m.must(os.Truncate(r.Steps[0].Step.Copy.Place, 1))
			m.Start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			keys := fmt.Sprintf("%s, encrypt: false, fetch: %q", shop, dir)
			options := bubble.Options{Now: time.Date(2027, 1, 9, 9, 0, 0, 0, time.UTC), Nodes: node.Options{Hosts: true},
				Config: site(1, keys, nightly), Between: func(nodes executor.Runner) executor.Runner { return slowRemovals{nodes} }}
			bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
				m := team{b, t}
				m.Sleep(3 * day)
				m.Reload(site(1, keys+", keep_on_host: 1", nightly))
				m.Sleep(time.Minute)
				id := m.newestPrune().ID
				meanwhile(m, dir)
				m.Sleep(20 * time.Minute)
				m.matches(m.Ended(id, runs.Succeeded).Verdict.Report, `(?s) removed .* stays `)
				m.onWeb1(2)
			})
		})
	}
}

const nightlyExport = `watch: {every: 0}
schedules: [{name: export, cluster: prod, cron: "0 3 * * *", command: export cluster}]
`

func TestAnExportLeavesItsNodeOnlyIfItsKeyAndItsBucketGiveItBack(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	s3 := s3test.StartForBubble(t)
	key, _ := age.GenerateX25519Identity()
	other, _ := age.GenerateX25519Identity()
	with := func(recipient *age.X25519Identity, identity string) bubble.Config {
		return bubble.Config{
			Backup: fmt.Sprintf(`fetch: "s3://als/prod", keep_on_host: 1, age_recipients: [%s], age_identity: %q`, recipient.Recipient(), identity),
			More: nightlyExport + fmt.Sprintf("s3: {endpoint: %q, region: us-east-1, path_style: true, access_key: tester, secret_key: testsecret}",
				s3.Config.Endpoint)}
	}
	bubble.Test(t, bubble.Options{Config: with(key, "")}, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		prune := func(files int, pattern string) {
			t.Helper()
			m.Sleep(time.Minute)
			m.matches(m.do("backups prune", runs.Succeeded).Verdict.Summary, pattern)
			m.files(files, m.Nodes.Path(scene.Filesystem, "/mnt/nas/helion-export-*"))
		}
		m.Sleep(2 * day)
		prune(2, "lacks the key")
		m.Reload(with(other, other.String()))
		prune(2, "lacks the key")
		object := m.newestPrune().Steps[0].Step.Copy.Place
		s3.Transition(object, "GLACIER")
		m.Reload(with(key, key.String()))
		prune(2, "archive storage")
		s3.Thaw(object)
		prune(2, "archive storage")
		s3.Transition(object, "STANDARD_IA")
		prune(1, "Removed 1 archive")

		m.succeedsCleanly("backups")
		restore := m.do("import cluster "+m.oldestBackup(), runs.Awaiting)
		m.Press(scene.Bob, "Approve", restore.ID)
		_, err := m.Slack.Submit(t.Context(), scene.Bob, map[string][]string{"name": {"prod"}})
		m.must(err)
		m.Sleep(time.Hour)
		m.Ended(restore.ID, runs.Succeeded)
		m.files(0, m.Nodes.Home(m.Nodes.Core)+"/.alsbot-*")
	})
}

func TestAnExportThatIsItsOwnCopyStays(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	bubble.Test(t, bubble.Options{Config: bubble.Config{More: nightlyExport}}, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		share := m.Nodes.Path(scene.Filesystem, "/mnt/nas")
		m.Reload(bubble.Config{Backup: "keep_on_host: 1, encrypt: false, fetch: " + share, More: nightlyExport})
		m.Sleep(2 * day)
		info, err := os.Stat(m.files(2, share+"/helion-export-*")[0])
		m.must(err)
		m.See("seem to be the same directory")

		m.Reload(bubble.Config{Backup: "encrypt: false, fetch: " + t.TempDir(), More: nightlyExport})
		m.must(m.Nodes.Update(func(s *node.State) { s.Nodes[scene.Filesystem].DiskFree = 5 * info.Size() }))
		m.Sleep(day)
		m.See("(?s)Retention won't fit on .*keep_on_host: 2")
		m.Reload(bubble.Config{Backup: "keep_on_host: 2, encrypt: false, fetch: " + t.TempDir(), More: nightlyExport})
		m.Sleep(2 * day)
		m.files(4, share+"/helion-export-*") // The first two are still the copies of the former location.
	})
}
