package smallteam

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/report"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// publishAsVendor puts the next version of a package into Acme's archive, with a whole changelog that names no CVE.
func (l *life) publishAsVendor(name string) {
	l.publish(name, "")
	l.change(name, func(p *node.Package) {
		p.Vendor = true
		p.Security = false
		p.CVEs = nil
	})
}

func (l *life) monitoringIsGood() bool {
	known, err := l.Engine().Watched(l.t.Context(), "production")
	l.must(err)
	return known.Health(time.Now()).Patches.State == report.Good
}

func TestAnUnratedUpdateNeedsSomebodyAfterThirtyDays(t *testing.T) {
	playPatches(t, func(l *life) {
		l.publishAsVendor("nginx")
		l.morning(sunday, "all is well.*Noted: nginx from Acme has an unrated update, which no schedule will install")
		if posted := l.postedSince(at(sunday, 0)); len(posted) != 1 {
			t.Errorf("the morning should have only a report:\n%s", l.Transcript())
		}
		l.shows(l.ask("os status @production").Text(), "^✅.*nginx from Acme is unrated.*Install nginx on @staging first")
		l.shows(l.ask("os patch @production").Text(), "no security updates.*nginx from Acme is unrated")

		l.Stop()
		l.SleepUntil(at(28, 9))
		l.publishAsVendor("nginx") // A newer version restarts no clock.
		l.Start()
		l.morning(29, "all is well.*unrated")
		l.Stop()
		l.SleepUntil(at(30, 9))
		l.Start()
		l.morning(31, "need you.*os patch --all.*nginx from Acme has an unrated update on db1, .* in 30 days")
		l.shows(l.Do("problems @production").Pre+l.Do("problems @production").Text, "cluster:unrated:Acme")
		if l.monitoringIsGood() {
			t.Error("monitoring doesn't see what needs a person")
		}
		onStaging := l.press(l.report(), "Install nginx now")
		l.agree(l.press(onStaging, "Install on @production now"), "Install nginx on @production")
		l.productionRuns("nginx", true)
		l.morning(32, "all is well")
		if strings.Contains(l.report().Text(), "unrated") {
			t.Errorf("the update is installed:\n%s", l.report().Text())
		}
	})
}

func TestAnUnratedUpdateIsOnPlanOnlyIfStagingGetsItToo(t *testing.T) {
	for _, chooses := range []string{"--all", "nginx"} {
		t.Run(chooses, func(t *testing.T) {
			sweep.Nightly(t)
			playPatches(t, func(l *life) {
				l.edit("os patch --tested-on", "os patch "+chooses+" --tested-on")
				l.publishAsVendor("nginx")
				l.morning(sunday, "all is well.*@production.*Noted: nginx from Acme")
				l.edit("command: os patch,", "command: os patch "+chooses+",")
				l.morning(monday, "all is well.*On plan: nginx from Acme has an unrated update, which will go out on Thursday")
				l.SleepUntil(at(wednesday, 9))
				l.approveAll()
				l.morning(thursday, "all is well")
				l.productionRuns("nginx", true)
			})
		})
	}
}
