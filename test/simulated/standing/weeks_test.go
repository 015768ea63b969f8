package standing

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func (m team) files(want int, pattern string) []string {
	m.t.Helper()
	all, _ := filepath.Glob(pattern)
	if len(all) != want {
		m.t.Fatalf("%s has %d files, and not %d: %q", pattern, len(all), want, all)
	}
	return all
}

func TestAHostThatTheSchedulesSkipBecomesOverdue(t *testing.T) {
	sweep.Slow(t)
	const onlyOne = `
  - {name: backup, cluster: web, cron: "0 3 * * *", command: backup --node web1}`
	play(t, site(2, shop, onlyOne), func(m team) {
		m.Sleep(day)
		m.matches(m.concerns(), "^$")
		m.Sleep(4 * time.Hour)
		m.matches(m.concerns(), `^/srv/shop on web2 has no backup \[backups take @web\]`)
		m.matches(m.do("backups", runs.Succeeded).Verdict.Summary, "needs you. /srv/shop on web2: no good backup")
		m.do("backups take @web", runs.Succeeded)
		m.matches(m.concerns(), "^$")
		m.Sleep(27 * time.Hour)
		m.matches(m.concerns(), `^the last backup of /srv/shop on web2 is 27 h`)
	})
}

func TestAWeekendWithoutBackupsIsNoProblem(t *testing.T) {
	sweep.Slow(t)
	const onWeekdays = `
  - {name: backup, cluster: web, cron: "0 3 * * Mon-Fri", command: backup}`
	play(t, site(2, shop, onWeekdays), func(m team) {
		m.Sleep(8*day + 3*time.Hour)
		m.matches(m.concerns(), "^$")
		if v := m.do("backups", runs.Succeeded).Verdict; v.Concern {
			t.Errorf("`backups` has a concern: %s", v.Summary)
		}
		m.Say(scene.Ann, "schedule pause backup")
		m.Sleep(day)
		m.matches(m.concerns(), "^the last backup of /srv/shop on web. is 3 d")
	})
}

func TestWithoutSchedulesTheNewestBackupIsDueByItsAge(t *testing.T) {
	play(t, site(2, shop, ""), func(m team) {
		m.do("backup", runs.Succeeded)
		m.Sleep(27 * time.Hour)
		m.matches(m.concerns(), "is 27 h.* old, the limit is 26 h")
		m.do("backup --node web1", runs.Succeeded)
		m.matches(m.concerns(), "^$")
	})
}

func TestARollNamesAnOverdueBackupOfItsHosts(t *testing.T) {
	play(t, site(2, shop, nightly), func(m team) {
		for _, host := range []string{"web1", "web2"} {
			m.must(m.Web.SetPackages(host, []node.Package{{Name: "openssl", Installed: "1", Candidate: "2", Security: true}}))
		}
		m.Sleep(day)
		m.Say(scene.Ann, "schedule pause backup")
		m.Sleep(3 * day)
		m.do("backup --node web1", runs.Succeeded)
		m.do("os patch --node web1", runs.Awaiting)
		m.told(0, "(?s)Approve.*last backup of|last backup of.*Approve")
		request, _ := m.Offering(scene.Bob, "Approve", m.do("os patch --node web2", runs.Awaiting).ID)
		m.matches(request.Text(), "last backup of /srv/shop on web2 is 3 d")
	})
}

func TestAFullDiskGetsRoomFromALowerKeep(t *testing.T) {
	sweep.Slow(t)
	play(t, site(1, shop, nightly), func(m team) {
		m.Sleep(4 * day)
		m.must(m.Web.Update(func(s *node.State) { s.Nodes["web1"].DiskFree = 1 << 10 }))
		m.Reload(site(1, shop+", keep: {daily: 2, weekly: 0, monthly: 0}", nightly))
		m.matches(m.do("backup", runs.Failed).Next.Text, "backups prune")
		m.do("backups prune", runs.Succeeded)
		m.files(2, m.Web.Path("web1", "/var/backups/alsbot/web1-*"))
	})
}

func TestRecordsComeAndGoWithTheirCopies(t *testing.T) {
	sweep.Slow(t)
	dir := t.TempDir()
	play(t, site(1, fmt.Sprintf("%s, encrypt: false, fetch: %q, keep: {daily: 2, weekly: 0, monthly: 0}", shop, dir), nightly), func(m team) {
		m.Sleep(2 * day)
		m.files(2, dir+"/.alsbot/alsbot-backup-web-web1-srv-shop-*Z.t*.json")
		m.must(os.RemoveAll(dir + "/.alsbot")) // The copies of an earlier release have no records.
		m.Sleep(time.Hour)
		m.files(2, dir+"/.alsbot/*")
		m.Sleep(2 * day)
		m.files(2, dir+"/.alsbot/*")
		for _, file := range m.files(2, dir+"/alsbot-*") {
			m.files(1, dir+"/.alsbot/"+filepath.Base(file)+".json")
		}
	})
}

func TestABackupThatHasLeftItsHostGetsNoAdviceToFetchIt(t *testing.T) {
	first, second := t.TempDir(), t.TempDir()
	play(t, site(1, fmt.Sprintf("%s, encrypt: false, fetch: %q", shop, first), nightly), func(m team) {
		m.Sleep(day)
		m.must(os.Remove(m.files(1, m.Web.Path("web1", "/var/backups/alsbot/web1-*"))[0]))
		m.do("backups", runs.Succeeded)
		m.Reload(site(1, fmt.Sprintf("%s, encrypt: false, fetch: [%q, %q]", shop, first, second), nightly))
		m.matches(m.concerns(), `has 1 of 2 copies \[backups take @web\]`)
		m.do("backups take @web", runs.Succeeded)
		m.files(1, second+"/alsbot-backup-*")
	})
}
