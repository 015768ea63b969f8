package standing

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// reported adds a daily report, without which the channel gets a reminder each day.
const reported = `
  - {name: report, cron: "0 7 * * *", command: daily, channel: ` + scene.Approve + `}`

func (m team) makeUps(most int) {
	m.t.Helper()
	if n := len(slices.DeleteFunc(m.Runs(), func(r runs.Run) bool { return r.CatchesUpIn == "" })); n > most {
		m.t.Errorf("%d runs have tried to make up copies, and %d are enough", n, most)
	}
}

func TestAMissingCopyStaysAProblemUntilItIsMade(t *testing.T) {
	sweep.Slow(t)
	dir := filepath.Join(t.TempDir(), "copies")
	play(t, site(2, fmt.Sprintf("%s, encrypt: false, fetch: %q", shop, dir), nightly+reported), func(m team) {
		m.must(os.Mkdir(dir, 0o700))
		m.Sleep(day)
		m.matches(m.concerns(), "^$")
		before := len(m.Slack.Messages(scene.Prod))
		m.must(os.Rename(dir, dir+".away"))
		m.Sleep(3*day - 5*time.Hour - 45*time.Minute) // The third backup without a copy is 15 minutes old.
		m.matches(m.concerns(), `has 0 of 1 copies \(also /srv/shop on web2\)`)
		m.Stop()
		m.Start()
		m.Sleep(time.Minute)
		m.makeUps(0)
		m.told(1, "has 0 of 1 copies")

		m.Say(scene.Ann, `freeze --until Friday --stop-backups --reason sale`)
		m.Sleep(time.Minute)
		m.See("froze")
		m.Web.SetDown("web2", true)
		m.must(os.Rename(dir+".away", dir))
		m.Sleep(5 * time.Hour)
		m.files(4, dir+"/*web1*")
		m.matches(m.concerns(), `the newest copy in .*/copies is 3 d`)
		m.told(0, "Solved")
		m.Web.SetDown("web2", false)
		m.Sleep(time.Hour + 5*time.Minute)
		m.files(8, dir+"/alsbot-*")
		m.matches(m.concerns(), "^$")
		m.Sleep(2 * time.Hour)
		m.makeUps(6)
		m.told(1, "Solved on")
		m.told(before+4, "")
	})
}

func TestACopyThatKeepsFailingIsTriedRarely(t *testing.T) {
	sweep.Nightly(t)
	dir := t.TempDir()
	play(t, site(1, fmt.Sprintf("%s, encrypt: false, fetch: %q", shop, dir), nightly+reported), func(m team) {
		m.Sleep(2 * day)
		before := len(m.Slack.Messages(scene.Prod))
		first := m.files(1, dir+"/alsbot-*20270110T*")[0] // The health judges only the newest copy.
		blocker := filepath.Join(dir, "."+filepath.Base(first)+".part")
		m.must(os.Remove(first))
		m.must(os.Mkdir(blocker, 0o700))
		m.Sleep(3 * day)
		m.makeUps(8)
		m.must(os.Remove(blocker))
		m.Sleep(day + time.Hour)
		m.files(1, first)
		m.told(1, "1 copy has vanished")
		m.told(before+1, "")
	})
}

func TestNeitherCancelledNorOutdatedCopiesAreMadeUp(t *testing.T) {
	sweep.Nightly(t)
	dir := filepath.Join(t.TempDir(), "copies")
	keys := fmt.Sprintf("%s, encrypt: false, fetch: %q", shop, dir)
	play(t, site(1, keys, nightly+reported), func(m team) {
		m.Sleep(3 * day)
		all := m.Runs()
		newest := all[slices.IndexFunc(all, func(r runs.Run) bool { return r.Request.Operation == "backups fetch" })]
		newest.State = runs.Cancelled
		m.UpdateStore(func(tx store.Tx) error { return store.Bucket[runs.Run]{Name: "runs"}.Put(tx, newest.ID, newest) })
		m.Start()
		m.Reload(site(1, keys+", keep: {daily: 2, weekly: 0, monthly: 0}", nightly+reported))
		m.must(os.Mkdir(dir, 0o700))
		m.Sleep(5 * time.Hour)
		m.matches(m.files(1, dir+"/alsbot-*")[0], "20270111T")
		m.makeUps(1)
	})
}

func TestAnExportReachesABucketWhileADirectoryStaysAway(t *testing.T) {
	t.Parallel()
	s3 := s3test.StartForBubble(t)
	dir := filepath.Join(t.TempDir(), "copies")
	withKey := func(key string) bubble.Config {
		return bubble.Config{Backup: fmt.Sprintf(`encrypt: false, fetch: [%q, "s3://als/prod"]`, dir), More: fmt.Sprintf(
			"watch: {every: 0}\ns3: {endpoint: %q, region: us-east-1, path_style: true, access_key: %s, secret_key: testsecret}",
			s3.Config.Endpoint, key)}
	}
	bubble.Test(t, bubble.Options{Config: withKey("revoked")}, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		m.Say(scene.Ann, "export cluster")
		m.Sleep(4 * time.Hour)
		m.makeUps(0)
		m.Reload(withKey("tester"))
		m.Sleep(4 * time.Hour)
		m.told(0, "Solved.*copies")
		m.must(os.Mkdir(dir, 0o700))
		m.Sleep(time.Hour + 10*time.Minute)
		m.files(1, dir+"/helion-export-*")
		m.makeUps(2)
		m.told(1, "Solved.*copies")
	})
	names := slices.Sorted(maps.Keys(s3.Objects(t)))
	if !slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "prod/helion-export-") }) {
		t.Errorf("the bucket has %q", names)
	}
}
