package standing

import (
	"crypto/rand"
	"os"
	"regexp"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/postgres"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

const withShare = "keep: {daily: 1, weekly: 0, monthly: 0}, sources: [{paths: [/srv/shop, /srv/shop-nas, /srv/shop-spare]}]"

// fillShare gives web1 a share with one file of some bytes, and a path that never has a file. It returns that file.
func (m team) fillShare(size int) string {
	m.must(os.MkdirAll(m.Web.Path("web1", "/srv/shop-spare/new"), 0o755))
	m.must(os.MkdirAll(m.Web.Path("web1", "/srv/shop-nas/2027"), 0o755))
	file, contents := m.Web.Path("web1", "/srv/shop-nas/2027/photo"), make([]byte, size)
	_, _ = rand.Read(contents) // It never fails.
	m.must(os.WriteFile(file, contents, 0o600))
	return file
}

// acceptAsAdvised types the command of a run's advice as an approver, and returns the answer.
func (m team) acceptAsAdvised(r runs.Run) string {
	defer m.Sleep(2 * time.Minute)
	return m.Say(scene.Bob, regexp.MustCompile("backups accept [^`]+").FindString(r.Next.Text)).Text
}

func TestAPathThatHasBecomeEmptyIsMissingUntilItIsAccepted(t *testing.T) {
	sweep.Nightly(t)
	play(t, site(1, withShare, nightly), func(m team) {
		photo := m.fillShare(1)
		whole := m.do("backup", runs.Succeeded)
		// The records of 1.4.0 have no notes about empty paths.
		m.UpdateStore(func(tx store.Tx) error {
			return runs.UpdateBackups(tx, "web", func(b runs.Backup) (runs.Backup, bool) {
				b.Notes = nil
				return b, true
			})
		})
		m.Start()
		m.must(os.Remove(photo))
		first := m.do("backup", runs.Failed)
		m.matches(first.Verdict.Summary, `a path has become empty: /srv/shop-nas\. The other paths are saved`)
		m.Sleep(2 * day)
		m.matches(m.concerns(), `had become empty: /srv/shop-nas \[`)
		m.files(1, m.Web.Path("web1", "/var/backups/alsbot/*"+whole.ID+".t[ag]*"))

		m.matches(m.acceptAsAdvised(first), "/srv/shop-nas may be empty on web1")
		m.matches(m.concerns(), "^$")
		m.fillShare(1)
		m.do("backup", runs.Succeeded)
		m.Sleep(2 * day)
		m.files(0, m.Web.Path("web1", "/var/backups/alsbot/*"+first.ID+".t[ag]*"))
		m.must(os.Remove(photo))
		m.do("backup", runs.Succeeded)
		m.matches(m.concerns(), "^$")
	})
}

func TestALargeShareIsMissedUnderANewListOfPaths(t *testing.T) {
	sweep.Slow(t)
	play(t, site(1, "sources: [{paths: [/srv/shop, /srv/shop-nas]}]", ""), func(m team) {
		photo := m.fillShare(4 << 20)
		m.do("backup", runs.Succeeded)
		m.must(os.Remove(photo))
		m.Reload(site(1, withShare, ""))
		m.do("backup", runs.Failed)
		m.matches(m.acceptAsAdvised(m.do("backup", runs.Failed)), "/srv/shop-nas may be empty on web1. Later backups are compared")
		m.do("backup", runs.Succeeded)
		m.matches(m.concerns(), "^$")
	})
}

func TestADatabaseThatIsEmptyOnItsNewHostIsSuspect(t *testing.T) {
	sweep.Slow(t)
	play(t, site(2, "sources: [{postgresql: all, on: web1}]", ""), func(m team) {
		m.must(m.Web.SetDatabase("web1", "blog", postgres.Tables{"posts": {}}))
		m.must(m.Web.SetDatabase("web2", "blog", nil))
		m.do("backup", runs.Succeeded)
		m.Reload(site(2, "sources: [{postgresql: all, on: web2}]", ""))
		r := m.do("backup", runs.Failed)
		m.matches(r.Verdict.Summary, "blog .* on web2: the file is suspect, because it has no tables")
		m.matches(m.acceptAsAdvised(r), "has accepted")
		m.do("backup", runs.Succeeded)
	})
}

func TestASeriesThatHasEndedRaisesNoWarning(t *testing.T) {
	play(t, site(2, "sources: [{paths: [/srv/shop, /srv/shpo]}, {paths: /srv/none, on: web2}]", ""), func(m team) {
		m.do("backup", runs.Failed)
		m.matches(m.do("backups --all", runs.Succeeded).Verdict.Summary, "lacks data")
		m.Reload(site(2, "sources: [{paths: /srv/shop, on: web1}], ignore: [\"web2:*\"]", nightly))
		m.do("backup", runs.Succeeded)
		for _, command := range []string{"backups", "backups --all"} {
			if v := m.do(command, runs.Succeeded).Verdict; v.Concern {
				t.Errorf("`%s` has a concern: %s", command, v.Summary)
			}
		}
		m.matches(m.concerns(), "^$")
	})
}
