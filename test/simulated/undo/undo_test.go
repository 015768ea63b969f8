package undo

import (
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestOnePressBringsTheFailedHostBack(t *testing.T) {
	sweep.Slow(t)
	const report = "\nschedules: [{name: report, cron: \"30 9 * * *\", command: daily, channel: " + scene.Prod + "}]"
	play(t, pool+report, func(m team) {
		m.publish("2", "nginx", "curl")
		bad := m.do("os patch", runs.Failed, "nginx didn't come back on web1", "web1 got nginx 1 → 2 and curl")
		m.has("web1", "2 2 1 without nginx drained")
		undo := "os undo " + bad.ID + " nginx --node web1 @web"
		for _, r := range []runs.Run{bad, m.do("status", runs.Succeeded, "held back: curl, nginx"), m.do("os patch", runs.Failed, "nginx 2")} {
			if got := m.first(r); got != undo {
				t.Errorf("%s offers %q first", r.Text, got)
			}
		}
		m.Sleep(30 * time.Minute)
		if daily, offered := m.Offering(scene.Ann, "Undo on web1", "Daily report"); !offered || !strings.Contains(daily.Text(), "curl and nginx") {
			t.Errorf("the daily report doesn't name the packages, or offers no undo")
		}

		m.Press(scene.Ann, "Undo on web1", "didn't come back")
		m.Sleep(time.Minute)
		m.See("nginx 2 → 1 · reopens .*CVE-2027-1001")
		m.ended(m.finish(m.Runs()[0]), runs.Succeeded, "Put nginx 1 back on web1, and nginx runs again", "web1 is back in service")
		m.has("web1", "2 1 1")
		m.says(m.concerns("web"), `^the update nginx 2 is held back[^;]*; nginx is held back until`)
		m.do(undo, runs.Succeeded, "already back on web1")

		m.do("os patch", runs.Succeeded, "Installed curl on web2")
		m.has("web1", "2 1 1")
		m.has("web2", "2 1 1")
		m.Say(scene.Ann, "changes")
		m.Sleep(time.Minute)
		m.See("os undo.*nginx 1")
	})
}

func TestAnUndoThatDoesNotHelpOffersTheRest(t *testing.T) {
	sweep.Slow(t)
	play(t, pool, func(m team) {
		m.edit("curl", func(p *node.Package) { p.Bad, p.Harm = "2", "loops=nginx" })
		m.publish("2", "openssl", "curl")
		bad := m.do("os patch", runs.Failed)
		m.says(m.first(bad), " openssl --node")
		undo := m.do(m.first(bad), runs.Failed, "undo of openssl 2 didn't help")
		m.says(m.first(undo), "^os undo "+bad.ID+" --node web1")
		m.do(m.first(undo), runs.Succeeded)
		m.has("web1", "1 1 1")
	})
}

// The first undo is for openssl, which nginx loads. With curl, a second one follows for all packages.
func TestAnUndoThatDoesNotHelpNamesTheKernel(t *testing.T) {
	sweep.Nightly(t)
	for _, innocent := range [][]string{{"openssl"}, {"openssl", "curl"}} {
		t.Run(strings.Join(innocent, ","), func(t *testing.T) {
			play(t, pool, func(m team) {
				all, err := m.Web.Packages("web1")
				m.must(err)
				m.must(m.Web.SetPackages("web1", append(all, node.Package{Name: "linux-image-generic", Installed: "1", Candidate: "2",
					Security: true, Reboot: true, Bad: "2", Harm: "breaks=nginx"})))
				m.publish("2", innocent...)
				bad := m.do("os patch", runs.Failed, "nginx didn't come back on web1")
				last := bad
				for range innocent {
					last = m.do(m.first(last), runs.Failed, "didn't help")
				}
				byHand := "plan os undo " + bad.ID + " --node web1 @web"
				for _, r := range []runs.Run{last, m.do("status", runs.Succeeded)} {
					m.says(r.Next.Text, "linux-image-generic 2 is still installed.*`"+byHand+"`")
				}
				m.request(byHand)
				m.See("Plan only.*can't go back on web1: it is a kernel.*Start the old kernel from the boot loader's menu")
			})
		})
	}
}

func TestAnUndoGoesBackBeforeBothBadVersions(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters, func(m team) {
		m.edit("nginx", func(p *node.Package) { p.Bad = "2 3" })
		m.breakStaging()
		m.publish("3", "nginx")
		second := m.do("os patch @staging", runs.Failed, "nginx 2 → 3")
		m.do(m.first(second), runs.Succeeded)
		m.has("web1", "1 1 1")
	})
}

func TestAnUndoOfASuccessHoldsItsVersionsBack(t *testing.T) {
	sweep.Slow(t)
	play(t, strings.Replace(twoClusters, "<web1>", "<web1>, <web3>", 1), func(m team) {
		m.publish("2", "curl", "openssl")
		good := m.do("os patch @staging", runs.Succeeded)
		for _, guess := range []string{"undo", "rollback", "os undo", "os revert"} {
			m.says(m.Do(guess+" @staging").Text, "os undo "+good.ID)
		}
		m.do("os undo "+good.ID+" openssl", runs.Succeeded, `Put openssl 1 back on web1 and web3\.`)
		m.do("os patch @production", runs.Succeeded, "Held back.*openssl 2")
		for _, host := range hosts {
			m.has(host, "2 1 1")
		}
	})
}

func TestOnlyAnUndoOfFailedHostsNeedsNoWindowAndNoRoom(t *testing.T) {
	sweep.Slow(t)
	config := strings.Replace(pool, "<web2>], ", `<web2>, <web3>], windows: ["09:00-09:30"], `, 1)
	play(t, config, func(m team) {
		m.edit("nginx", func(p *node.Package) { p.Bad = "" }, "web1")
		m.publish("2", "nginx")
		bad := m.do("os patch", runs.Failed, "on web2")
		m.Sleep(time.Hour)
		everywhere := m.finish(m.request("os undo " + bad.ID))
		if everywhere.State != runs.Queued {
			t.Errorf("an undo that drains web1 is %s outside the window", everywhere.State)
		}
		m.Say(scene.Ann, "freeze --until 11:00 --reason release @web")
		m.says(m.Say(scene.Ann, m.first(bad)).Text, "unfreeze")
		m.Sleep(time.Hour)
		m.must(m.Web.Fault("down@web3", "yes"))
		m.do(m.first(bad), runs.Succeeded, "also brought nginx 2 to web1")
		m.has("web1", "1 2 1")
		m.has("web2", "1 1 1")
	})
}

func TestWhatCannotBeUndoneGetsItsCauseAndTheNextStep(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters, func(m team) {
		idle := m.do("os patch @staging", runs.Succeeded)
		m.do("os undo "+idle.ID, runs.Failed, "installed nothing")
		m.publish("2", "curl", "openssl")
		first := m.do("os patch @staging", runs.Succeeded)
		m.do("os undo nosuchrun @staging", runs.Failed, "no run.*os undo "+first.ID)
		m.do("os undo "+m.do("status @staging", runs.Succeeded).ID, runs.Failed, "only `os patch`")
		m.do("os undo "+first.ID+" @production", runs.Failed, "nothing on @production")
		m.do("os undo "+first.ID+" nginx", runs.Failed, "no package nginx.*curl.*openssl")
		m.do("os undo "+first.ID+" web1", runs.Failed, "--node web1")

		m.publish("3", "curl")
		second := m.do("os patch @staging", runs.Succeeded)
		m.do("os undo "+first.ID+" curl", runs.Failed, "has version 3 by now.*os undo "+second.ID)
		m.must(m.Web.Fault("down@web1", "yes"))
		m.do("os undo "+second.ID, runs.Failed, "unreachable")
		m.must(m.Web.Fault("down@web1", ""))
		for _, deb := range m.kept("web1") {
			m.must(os.Truncate(deb, 100))
		}
		m.do("os undo "+second.ID, runs.Failed, "damaged.*apt-get install --allow-downgrades curl=2")
		m.Sleep(8 * day)
		m.do("os undo "+second.ID, runs.Failed, "kept only for 7 days.*curl=2")
		m.has("web1", "3 1 2")
	})
}

func TestAnUndoThatFailsIsNotOfferedAgain(t *testing.T) {
	sweep.Slow(t)
	play(t, pool, func(m team) {
		m.publish("2", "nginx")
		bad := m.do("os patch", runs.Failed)
		m.must(m.Web.Fault("apt@web1", "fails"))
		undo := m.do(m.first(bad), runs.Failed, "apt failed on web1")
		m.says(m.first(undo), "^output ")
		m.says(m.first(m.do("status", runs.Succeeded)), "^output "+undo.ID)
		m.must(m.Web.Fault("apt@web1", ""))
		m.do("retry "+undo.ID, runs.Succeeded)
		m.has("web1", "1 1 1")
	})
}

func TestWithoutKeptPackagesTheLogComesFirst(t *testing.T) {
	sweep.Slow(t)
	play(t, strings.Replace(pool, "roll:", "os: {undo_within: 0}, roll:", 1), func(m team) {
		m.publish("2", "nginx")
		bad := m.do("os patch", runs.Failed, "plan os undo")
		m.says(m.first(bad), "^logs nginx")
		m.says(m.first(m.do("restart nginx.service --node web1", runs.Failed)), "^logs nginx")
		m.do("os undo "+bad.ID, runs.Failed, "undo_within is 0.*nginx=1")
		if kept := m.kept("web1"); len(kept) > 0 {
			t.Errorf("web1 has kept %q", kept)
		}
	})
}

func TestKeptPackagesExpireUnlessTheirUpdateIsSuspect(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters, func(m team) {
		m.publish("2", "curl")
		m.do("os patch @production", runs.Succeeded)
		m.edit("curl", func(p *node.Package) { p.Installed = "2" }, "web1")
		bad := m.breakStaging()
		m.Sleep(6 * day)
		if len(m.kept("web2")) != 1 {
			t.Errorf("after six days, web2 has %q", m.kept("web2"))
		}
		m.must(m.Web.Fault("down@web2", "yes"))
		m.Sleep(2 * day)
		m.must(m.Web.Fault("down@web2", ""))
		m.Sleep(2 * time.Hour)
		if len(m.kept("web2")) > 0 {
			t.Errorf("after eight days, web2 still has %q", m.kept("web2"))
		}
		m.do(m.first(bad), runs.Succeeded)
		m.has("web1", "2 1 1")
	})
}

func TestAnUndoBelievesOnlyDpkg(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters, func(m team) {
		m.publish("2", "curl")
		good := m.do("os patch @staging", runs.Succeeded)
		m.must(m.Web.Fault("apt@web1", "pretends"))
		m.do("os undo "+good.ID, runs.Failed, "curl.*web1")
		m.says(m.first(m.do("status @staging", runs.Succeeded)), "^output ")
		m.has("web1", "2 1 1")
	})
}

func TestTheSecondUndoTakesWhatABrokenHostHasGotSince(t *testing.T) {
	sweep.Nightly(t)
	play(t, twoClusters, func(m team) {
		m.edit("curl", func(p *node.Package) { p.Bad, p.Harm = "2", "breaks=nginx" })
		bad := m.breakStaging()
		for _, name := range []string{"curl", "openssl"} {
			m.publish("2", name)
			m.do("os patch @staging", runs.Failed, "web1 got "+name)
		}
		m.do(m.first(m.do(m.first(bad), runs.Failed, "didn't help")), runs.Succeeded)
		m.has("web1", "1 1 1")
	})
}

func TestNothingAdvisesARetryWhileTheUndoRuns(t *testing.T) {
	sweep.Slow(t)
	play(t, pool, func(m team) {
		m.publish("2", "nginx")
		undo := m.request(m.first(m.do("os patch", runs.Failed)))
		m.Press(scene.Bob, "Approve", undo.ID)
		seen := false
		for ; !m.Run(undo.ID).State.Final(); m.Sleep(time.Second) {
			known, err := m.Engine().Watched(m.t.Context(), "web")
			m.must(err)
			for _, item := range known.Items {
				seen = seen || item.AtWork
				if strings.HasPrefix(item.Next, "retry") {
					t.Fatalf("the item %s advises %q", item.Kind, item.Next)
				}
			}
		}
		if !seen {
			t.Error("the undo was never seen at work")
		}
	})
}
