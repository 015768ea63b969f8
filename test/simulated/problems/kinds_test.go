package problems

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/machine/ownhost"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/troubles"
)

func TestDisksThatNeedNobodyStayGreen(t *testing.T) {
	play(t, troubles.Options{}, func(m team) {
		began := time.Now()
		m.Fill("stage1", 91)
		for range 2 { // The night's backup fills the disk, and its prune empties it.
			m.SleepUntil(time.Now().Truncate(troubles.Day).Add(26*time.Hour + 2*time.Minute))
			m.Fill("db1", 96)
			m.Sleep(20 * time.Minute)
			m.Fill("db1", 70)
			m.morningSays("all is well")
		}
		m.hears(began)
		m.lists()
	})
}

func TestADroppedDatabaseNeedsSomebodyUntilItsLossIsAccepted(t *testing.T) {
	play(t, troubles.Options{MailOnly: true}, func(m team) {
		began := time.Now()
		m.Must(m.Web.DropDatabase("db1", "shop"))
		m.morningSays("shop", "is gone")
		report := m.morningSays("shop", "is gone")
		m.hears(began, "shop")
		m.lists("db1:gone:shop:postgresql-15/main", "needs you")
		_, accept, _ := strings.Cut(report, "on purpose, type `")
		accept, _, _ = strings.Cut(accept, "`")
		m.Do(accept)
		m.morningSays("all is well")
	})
}

func TestAFailedRehearsalNeedsSomebodyUntilOneSucceeds(t *testing.T) {
	play(t, troubles.Options{}, func(m team) {
		m.Must(m.Web.Update(func(s *node.State) { s.Nodes["db1"].DiskFree = 1 << 20 }))
		failed := m.Ended(m.Do("schedule run rehearsal").Run, runs.Failed)
		m.Fill("db1", 50)
		for range 2 {
			m.morningSays("the rehearsal of", "retry "+failed.ID)
		}
		m.Ended(m.Do("retry "+failed.ID).Run, runs.Succeeded)
		m.morningSays("all is well")
	})
}

func TestMailThatIsRefusedForADayNeedsSomebody(t *testing.T) {
	play(t, troubles.Options{NoBackups: true}, func(m team) {
		m.Post.Refuse(true)
		m.Morning()
		m.lists()
		m.Morning()
		m.Sleep(time.Hour)
		m.lists("alsbot:mail:ann@example.com", "needs you")
		m.Post.Refuse(false)
		m.Morning()
		m.lists()
	})
}

func TestTheEndOfSupportIsAnnouncedOnce(t *testing.T) {
	play(t, troubles.Options{NoBackups: true, Watch: "6h", Now: time.Date(2026, time.June, 7, 23, 0, 0, 0, time.UTC)}, func(m team) {
		began := time.Now()
		m.Put("web1", "/etc/os-release", "ID=debian\nVERSION_ID=\"11\"\n")
		for range 3 {
			m.morningSays("all is well", "support")
		}
		m.hears(began, "support")
	})
}

// db1 and staging were last read before the update failed on web1.
func TestAnUndoByAPersonEndsAsAnAutomaticOne(t *testing.T) {
	play(t, troubles.Options{NoBackups: true, Edits: []string{`.*name: staging, cluster.*\n`, "", ", on_failure: undo", ""}}, func(m team) {
		m.Release("nginx", "breaks=nginx")
		for _, step := range []func(){
			func() { m.Do("os status @all") },
			func() { m.Say(scene.Ann, "os patch @production") },
			func() { m.Press(scene.Ann, "Undo on web1", "didn't come back") },
		} {
			step()
			m.Sleep(time.Minute)
			m.approveAll()
			m.Sleep(30 * time.Minute)
		}
		if text := textOf(m.screen("status @production")); worstIcon(text) != "" || strings.Contains(text, "staging") {
			t.Errorf("`status` says:\n%s", text)
		}
		m.contains("`problems`", m.Do("problems").Text, "All is well")
		m.morningSays("all is well", "nginx is held back")
	})
}

func TestAMirrorThatIsAwayMakesOneThread(t *testing.T) {
	play(t, troubles.Options{NoBackups: true}, func(m team) {
		began := time.Now()
		m.Must(m.Web.Fault("apt", "offline"))
		m.Morning()
		m.Morning()
		m.Must(m.Web.Fault("apt", ""))
		m.Morning()
		first := m.hears(began, "os patch @staging", "works again")[0]
		m.contains("the thread", m.thread(first), "Updates are unknown on web1 and db1")
	})
}

// alsbot knows its own host by the boot ID. The source is the directory of the copies, so both are on one disk on any machine.
func TestCopiesOnTheDiskOfTheirSourceNeedSomebody(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	options := troubles.Options{MailOnly: true, Edits: []string{`paths: \[/etc\]`, "paths: [NAS]", `.*name: backup, .*\n`, ""}}
	troubles.Play(t, options, func(t *testing.T, all *troubles.Team) {
		m := team{all, t}
		isExposed := func() bool {
			m.Sleep(2 * time.Hour)
			return slices.ContainsFunc(m.problems(), func(p listed) bool { return p.subject == "web1:exposed" && p.level == "needs you" })
		}
		if isExposed() {
			t.Error("copies on another machine count as exposed")
		}
		m.Put("web1", "/proc/sys/kernel/random/boot_id", ownhost.BootID()+"\n")
		if !isExposed() {
			t.Errorf("the list has %q", m.problems())
		}
		m.contains("the mail", m.transcript(m.heard(time.Time{})), "the only copies of web1's backups are on the same disk")
	})
}
