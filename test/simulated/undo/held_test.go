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

func TestASuspectVersionStaysOutAndOtherFixesGoOn(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters+nightly, func(m team) {
		m.breakStaging()
		m.publish("2", "curl")
		m.Sleep(day)
		m.has("web1", "2 2 1 without nginx") // curl has come to a host that was broken before, so it isn't suspect.
		m.has("web2", "2 1 1")
		m.ended(m.last("production"), runs.Succeeded, "Held back.*nginx 2")
		m.do("os patch @production", runs.Succeeded, "nginx 2 is held back.*web1 of @staging")
		m.has("web2", "2 1 1")
	})
}

func TestACorrectedVersionEndsTheWarning(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters+nightly, func(m team) {
		m.breakStaging()
		m.publish("3", "nginx")
		m.Sleep(day)
		m.has("web1", "1 3 1")
		m.has("web2", "1 3 1")
		if said := m.concerns("staging"); said != "" {
			t.Errorf("no host has nginx 2 or is offered it, and health says: %s", said)
		}
	})
}

func TestAcknowledgingReleasesOnlyWhatIsNotKnownToBeBad(t *testing.T) {
	sweep.Slow(t)
	for name, one := range map[string]struct {
		before       func(team)
		answer, web2 string
	}{
		"repaired":   {func(m team) { m.repair("web1"); m.repair("web2") }, "may now get nginx 2", "1 2 1"},
		"downgraded": {func(m team) { m.downgrade("web1") }, "still hold back.*nginx 2", "1 1 1"},
		"excluded": {func(m team) {
			m.Reload(configOf(strings.Replace(twoClusters, "name: staging,", "name: staging, os: {exclude: [ngin*]},", 1)))
		}, "still hold back.*nginx 2", "1 1 1"},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, twoClusters, func(m team) {
				bad := m.breakStaging()
				m.says(m.Say(scene.Ann, "run "+bad.ID).Text, "Acknowledging it also releases its suspect updates")
				one.before(m)
				m.says(m.Say(scene.Ann, "acknowledge "+bad.ID).Text, one.answer)
				m.do("os patch @production", runs.Succeeded)
				m.has("web2", one.web2)
			})
		})
	}
}

func TestAFailedHostIsFollowedUnderANewName(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters, func(m team) {
		bad := m.breakStaging()
		m.Reload(configOf(strings.Replace(twoClusters, "<web1>", "<stage=web1>", 1)))
		m.says(m.first(m.do("status @staging", runs.Succeeded)), "os undo "+bad.ID+" nginx --node stage @staging")
		m.repair("web1")
		m.repair("web2")
		m.do("retry "+bad.ID, runs.Succeeded)
		m.do("os patch @production", runs.Succeeded)
		m.has("web2", "1 2 1")
	})
}

func TestALostServiceHasToRunForFiveMinutes(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters, func(m team) {
		m.breakStaging()
		m.repair("web1")
		for range 2 { // Somebody starts the service anew before each reading.
			m.do("status @staging", runs.Succeeded, "held back: nginx 2")
			m.Sleep(10 * time.Minute)
			m.must(m.Web.StartService("web1", "nginx"))
		}
		m.do("status @staging", runs.Succeeded, "held back: nginx 2")
		m.do("status @staging", runs.Succeeded, "held back: nginx 2")
		m.Sleep(5 * time.Minute)
		if r := m.do("status @staging", runs.Succeeded); strings.Contains(r.Verdict.Summary, "held back") {
			t.Errorf("nginx has run for five minutes: %s", r.Verdict.Summary)
		}
	})
}

func TestAnEarlierApprovalDropsTheSuspectVersion(t *testing.T) {
	sweep.Slow(t)
	play(t, strings.Replace(twoClusters, "<web2>", "<web2>, <web3>", 1), func(m team) {
		m.publish("2", "nginx")
		m.edit("curl", func(p *node.Package) { p.Candidate = "2" }, "web3")
		m.must(m.Web.ReplaceLibrary("web2", "zlib1g"))
		m.must(os.WriteFile(m.Web.Path("web2", "/var/run/reboot-required"), nil, 0o644))
		later := m.finish(m.request("os patch @production --at 14:00"))
		m.breakStaging()
		m.publish("2", "openssl") // Nobody has approved this one.
		m.Sleep(6 * time.Hour)
		r := m.ended(m.Run(later.ID), runs.Succeeded,
			"Installed curl on web3", "Held back.*nginx 2", "Old code still runs in nginx on web2", "A reboot is due on web2")
		m.has("web2", "1 1 1")
		m.has("web3", "2 1 1")
		m.says(m.first(r), "^os patch")
		m.do(m.first(r), runs.Succeeded, "Rebooted web2")
		m.has("web2", "1 1 2")
	})
}

func TestARunThatDropsAllItsUpdatesSaysWhatIsStillDue(t *testing.T) {
	sweep.Slow(t)
	play(t, strings.Replace(twoClusters, "<web2>", "<web2>, <web3>", 1), func(m team) {
		m.publish("2", "nginx")
		m.must(m.Web.ReplaceLibrary("web2", "zlib1g"))
		m.must(os.WriteFile(m.Web.Path("web3", "/var/run/reboot-required"), nil, 0o644))
		later := m.finish(m.request("os patch @production --at 14:00"))
		m.breakStaging()
		m.Sleep(6 * time.Hour)
		r := m.ended(m.Run(later.ID), runs.Succeeded,
			"^Nothing was installed.*nginx 2 is held back.*Old code still runs in nginx on web2. A reboot is due on web3")
		m.do(r.Offers()[0], runs.Succeeded, "Restarted nginx on web2", "Rebooted web3")
		m.has("web2", "1 1 1")
	})
}

func TestARebootByHandIsNamedOnceWhileUpdatesAreHeldBack(t *testing.T) {
	sweep.Slow(t)
	play(t, strings.Replace(twoClusters, "name: production,", "name: production, os: {never_reboot: [web2]},", 1), func(m team) {
		m.must(os.WriteFile(m.Web.Path("web2", "/var/run/reboot-required"), nil, 0o644))
		m.breakStaging()
		r := m.do("os patch @production", runs.Succeeded, "nginx 2 is held back", "web2 needs a reboot by hand")
		if said := r.Verdict.Summary + " " + r.Next.Text; strings.Count(said, "web2") != 1 {
			t.Errorf("the result repeats itself: %s", said)
		}
	})
}

func TestNoRetryInstallsWhatItsFailedHostNoLongerHas(t *testing.T) {
	sweep.Slow(t)
	play(t, pool, func(m team) {
		m.publish("2", "nginx", "curl")
		bad := m.do("os patch nginx curl", runs.Failed)
		m.downgrade("web1")
		m.do("retry "+bad.ID, runs.Succeeded, "Held back.*nginx 2")
		m.has("web1", "2 1 1")
		m.has("web2", "2 1 1")
	})
}

func TestTheRetryOfASequenceSpreadsNothing(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters+"\napproval: {effects: [destroy]}", func(m team) {
		m.publish("2", "nginx")
		sequence := m.do("os patch nginx @all", runs.Failed)
		sequence = m.do("retry "+sequence.ID, runs.Failed)
		m.do(m.first(m.do("status @staging", runs.Succeeded)), runs.Succeeded)
		m.finish(m.request("retry " + sequence.ID))
		m.has("web1", "1 1 1")
		m.has("web2", "1 1 1")
	})
}

func TestNamingAnUndoneVersionWarnsAndReleasesIt(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters+"\napproval: {effects: [destroy]}", func(m team) {
		bad := m.breakStaging()
		m.do(m.first(bad), runs.Succeeded)
		m.says(m.Say(scene.Ann, "acknowledge "+bad.ID).Text, "still hold back.*nginx 2")
		m.repair("web1")
		m.repair("web2")
		m.do("os patch @staging", runs.Succeeded)
		m.has("web1", "1 1 1")

		answer := m.Say(scene.Ann, "os patch nginx @staging")
		m.Sleep(10 * time.Second)
		m.See("installs nginx 2 anyway")
		m.ended(m.finish(m.Run(answer.Run)), runs.Succeeded)
		m.do("os patch @production", runs.Succeeded)
		m.has("web1", "1 2 1")
		m.has("web2", "1 2 1")
	})
}

func TestAFailedHostThatHasLeftWarnsOnlyWhileItsVersionIsOffered(t *testing.T) {
	sweep.Slow(t)
	play(t, twoClusters, func(m team) {
		m.breakStaging()
		m.Reload(configOf(strings.Replace(twoClusters, "<web1>", "<web3>", 1)))
		m.do("os patch @staging", runs.Succeeded, "nginx 2 is held back")
		m.says(m.concerns("staging"), "nginx 2 is held back")
		m.publish("3", "nginx")
		m.do("os patch @staging", runs.Succeeded)
		if said := m.concerns("staging"); said != "" {
			t.Errorf("no host has nginx 2 or is offered it, and health says: %s", said)
		}
	})
}
