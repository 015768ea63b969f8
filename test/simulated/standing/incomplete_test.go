package standing

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/sweep"
)

// moveUploads puts a link into web1's shop, which leads out of all sources. The simulated host lies in a temporary folder, and
// nobody misses those, so the link leads to /etc.
func (m team) moveUploads() {
	m.must(os.Symlink("/etc", m.Web.Path("web1", "/srv/shop/moved")))
}

// runsOf returns the states of the runs of an operation, the newest first.
func (m team) runsOf(operation string) string {
	var states []string
	for _, r := range m.Runs() {
		if r.Request.Operation == operation {
			states = append(states, string(r.State))
		}
	}
	return strings.Join(states, " ")
}

func TestAnIncompleteBackupIsOneProblemAndStopsNothing(t *testing.T) {
	sweep.Slow(t)
	const thenRestart = `
  - {name: reboot, cluster: web, cron: "0 3 * * *", command: os reboot --all, report: daily}`
	play(t, site(1, fmt.Sprintf("%s, encrypt: false, fetch: %q", shop, t.TempDir()), nightly+thenRestart+reported), func(m team) {
		m.moveUploads()
		m.Sleep(2*day + time.Hour)

		m.matches(m.runsOf("backups take"), "^unconfirmed unconfirmed$")
		m.matches(m.runsOf("backups fetch"), "^succeeded succeeded$")
		m.matches(m.runsOf("os reboot"), "^succeeded succeeded$")
		m.matches(m.concerns(), `^the last backup of /srv/shop on web1 is incomplete: .*moved -> .*\[backups take --node web1 @web\]\n$`)
		if praise := regexp.MustCompile(`.*(verified|good one|all is well).*`).FindString(m.Transcript()); praise != "" {
			t.Errorf("Slack shows %q", praise)
		}

		m.do("backups", runs.Succeeded)
		m.See("△△ .*incomplete")
		m.matches(m.acceptAsAdvised(m.do("backup", runs.Unconfirmed)), "This gap is intended from now on")
		m.matches(m.concerns(), "^$")
		m.Sleep(day)
		m.matches(m.runsOf("backups take"), "^succeeded unconfirmed")
	})
}

func TestAGroupGoesOnAfterAnIncompleteBackup(t *testing.T) {
	sweep.Slow(t)
	c := site(1, shop, "")
	web := c.Clusters
	c.Clusters = func(b *bubble.Bubble) string {
		first := strings.TrimSuffix(web(b), "\nwatch: {every: 0}\n")
		second := strings.NewReplacer("name: web\n", "name: other\n", "web1", "web2", b.Web.Addr("web1"), b.Web.Addr("web2")).Replace(first)
		return first + second + "groups: {both: [web, other]}\n"
	}

	play(t, c, func(m team) {
		m.moveUploads()
		r := m.do("backup @both", runs.Unconfirmed)
		m.matches(r.Verdict.Summary, "The backup of @web is incomplete")
		m.matches(string(r.Members[1].State), "succeeded")
		m.See("Cluster 2 of 2 in @both; it follows @web")
	})
}

func TestDamagedCopiesAreFoundWithinAWeekAndReplaced(t *testing.T) {
	sweep.Slow(t)
	dir := t.TempDir()
	play(t, site(1, fmt.Sprintf("%s, encrypt: false, fetch: %q", shop, dir), nightly), func(m team) {
		// The file server damages each new copy, and keeps its size.
		damaged := map[string]bool{}
		for range 8 {
			m.Sleep(day - 6*time.Hour + 30*time.Minute)
			files, err := filepath.Glob(dir + "/alsbot-backup-*")
			m.must(err)
			for _, file := range files {
				if contents, err := os.ReadFile(file); err == nil && !damaged[file] {
					damaged[file] = true
					m.must(os.WriteFile(file, make([]byte, len(contents)), 0o600))
				}
			}
			m.Sleep(6*time.Hour - 30*time.Minute)
		}
		m.told(1, "has damaged the copies of [5-8] backups")

		m.Sleep(3 * time.Hour)
		m.matches(m.concerns(), "^$")
		for _, b := range m.recorded()[:5] {
			m.do("backups verify "+b.Run+" --copy alsbot", runs.Succeeded)
		}
	})
}
