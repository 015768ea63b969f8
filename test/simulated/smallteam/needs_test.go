package smallteam

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/nagios"
	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// playPatches plays the README's config with only stage1 and db1, and without backups.
func playPatches(t *testing.T, test func(l *life)) {
	t.Helper()
	play(t, func(m team) {
		test(newPatchLife(m, "curl", "nginx", kernel, database))
	})
}

func newPatchLife(m team, packages ...string) *life {
	l := newLife(m, 0, packages...)
	l.hasNoBackups = true
	delete(l.joined, "web1")
	delete(l.joined, "web2")
	l.edits = []string{`\{name: web\d.*?\}, `, "", `(?m)^  - \{name: (backup|rehearsal),.*\n`, ""}
	l.edit(`(?s)    backup:\n.*?(schedules:)`, "$1")
	return l
}

// morning waits for the report of a day, which has to match a pattern.
func (l *life) morning(day int, pattern string) {
	l.t.Helper()
	l.SleepUntil(at(day, 6).Add(10 * time.Minute))
	l.shows(l.report().Text(), pattern)
}

func (l *life) shows(text, pattern string) {
	l.t.Helper()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(text) {
		l.t.Fatalf("%s: this lacks %q:\n%s", today(), pattern, text)
	}
}

func (l *life) productionRuns(name string, want bool) {
	l.t.Helper()
	if got := l.isRunning(l.newest(name), "db1"); got != want {
		l.t.Fatalf("%s: db1 runs the fix of %s: %t\n%s", today(), name, got, l.Transcript())
	}
}

func TestAFixOnPlanIsGreenForPeopleAndMissingForPrograms(t *testing.T) {
	playPatches(t, func(l *life) {
		l.publish("curl", "")
		l.morning(sunday, `all is well.*1 fix goes out on Thursday \(curl\)`)
		if posted := l.postedSince(at(sunday, 0)); len(posted) != 1 || len(posted[0].Buttons()) > 0 {
			t.Errorf("the morning should have only a report without buttons:\n%s", l.Transcript())
		}
		l.shows(l.Home(scene.Ann), "✅ @production.*On plan: 1 fix goes out on Thursday")
		l.shows(l.Say(scene.Ann, "clusters").Text, "good; 1 fix goes out on Thursday")
		l.Say(scene.Ann, "status @production")
		status := l.Ended(l.Runs()[0].ID, runs.Succeeded)
		if row := status.Verdict.Screen[1]; row.Icon != "✅" || len(status.Offers()) > 0 {
			t.Errorf("status has the row %+v, and offers %q", row, status.Offers())
		}

		const missing = "1 security update missing"
		l.shows(status.Verdict.Report, missing)
		l.shows(l.Do("clusters").Pre, "good; 1 fix goes out on Thursday")
		known, err := l.Engine().Watched(t.Context(), "production")
		l.must(err)
		if part := nagios.Patches(known, known.Health(time.Now())); part.State != nagios.OK || !strings.HasPrefix(part.Data, "security=1;") {
			t.Errorf("monitoring gets %+v", part)
		}

		l.Say(scene.Ann, "schedule pause patching")
		l.morning(monday, "needs you.*schedule patching is paused")
		l.pressFirst(l.report())
		l.productionRuns("curl", false)
		l.shows(l.Home(scene.Ann), "✅ @production")

		l.Say(scene.Ann, "schedule pause updates")
		l.SleepUntil(at(tuesday, 12))
		l.check("production")
		l.shows(l.Home(scene.Ann), "❓ @production: updates unknown")
	})
}

func TestTheFirstButtonBringsAFixThatNoScheduleWill(t *testing.T) {
	for name, c := range map[string]struct {
		fix     string
		prepare func(*life)
		day     int
		says    string
		arrives int // arrives is the day on which production runs the fix.
	}{
		"untestable": {database, func(l *life) { l.edit(" --with-untestable", "") }, sunday, "@staging can't test " + database, sunday},
		"unapproved": {"curl", func(*life) {}, friday, "schedule patching has missed its run for curl", friday},
		"monthly":    {"curl", func(l *life) { l.edit(`\* \* Thu`, "1 * *") }, sunday, "curl would go out too late", tuesday},
		"skipped": {"curl", func(l *life) { l.edit("os patch --tested", "os patch nginx --tested") },
			tuesday, "no schedule installs curl", tuesday},
		"untried": {"curl", func(l *life) { l.Say(scene.Ann, "schedule pause staging") }, sunday, "schedule staging is paused", thursday},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "skipped" || name == "untried" {
				sweep.Nightly(t)
			}
			playPatches(t, func(l *life) {
				c.prepare(l)
				l.publish(c.fix, "")
				l.morning(c.day, "needs? you.*"+c.says)
				l.pressFirst(l.report())
				for day := c.day; day <= c.arrives; day++ {
					l.productionRuns(c.fix, day == c.arrives)
					l.morning(day+1, "all is well")
					l.approveAll()
				}
			})
		})
	}
}

func TestAHeldFixNeedsSomebodyOnlyWhenItIsLate(t *testing.T) {
	sweep.Nightly(t)
	playPatches(t, func(l *life) {
		l.edit("on_failure: undo", "$0, max_age: 2d")
		l.publish("nginx", "breaks=nginx")
		l.morning(sunday, "all is well.*nginx is held back")
		l.morning(wednesday, "2 of 2 clusters need you.*no corrected version of nginx.*To do: ")

		// The warning has been announced, and now stands only in the report.
		l.morning(thursday, "no corrected version of nginx")
		for _, one := range l.postedSince(at(wednesday, 7)) {
			if !strings.Contains(one.Text(), "Daily report") {
				t.Errorf("this is no news:\n%s", one.Text())
			}
		}
	})
}

func TestAFailingScheduleIsNoPlan(t *testing.T) {
	playPatches(t, func(l *life) {
		l.publish("curl", "")
		l.Web.SetDown("stage1", true)
		l.SleepUntil(at(sunday, 4))
		l.Web.SetDown("stage1", false)
		l.morning(sunday, "need you.*schedule staging has failed")
		l.pressFirst(l.report())
		l.shows(l.Home(scene.Ann), "✅ @production.*1 fix goes out on Thursday")
	})
}

func TestNoButtonLeadsAroundABrokenStagingOrIntoAFreeze(t *testing.T) {
	sweep.Nightly(t)
	playPatches(t, func(l *life) {
		l.edit("schedules:\n", "$0  - {name: web, cluster: production, cron: '0 2 * * *', command: os patch nginx}\n")
		l.publish("curl", "")
		l.SleepUntil(at(sunday, 4))
		l.must(l.Web.StopService("stage1", "cron"))
		l.morning(sunday, `cron failed.*To do: .*the test of curl can't go on[^[]*$`)
		l.must(l.Web.StartService("stage1", "cron"))
		l.Say(scene.Ann, `freeze --until "in 20 days" --reason "the sale" @production`)
		l.morning(wednesday, `curl would go out too late.*To do: Lift the freeze[^[]*$`)
	})
}

func TestALastingWarningIsPostedOnceAndThenStandsInTheReport(t *testing.T) {
	playPatches(t, func(l *life) {
		l.edit("schedules:\n", "$0  - {name: log, cluster: production, cron: '0 2 * * *', command: logs absent, report: daily}\n")
		l.morning(monday, "schedule log still warns: The journal has no entries")
		if posted := l.postedSince(at(sunday, 0)); len(posted) != 3 {
			t.Errorf("two mornings should have one warning and two reports:\n%s", l.Transcript())
		}
	})
}

func TestAPackageThatChangesDailyNeedsSomebodyBeforeItIsLate(t *testing.T) {
	sweep.Nightly(t)
	playPatches(t, func(l *life) {
		l.edit("on_failure: undo", "$0, max_age: 7d")
		for day := saturday; day < wednesday; day++ {
			l.publish("curl", "")
			l.SleepUntil(at(day+1, 9))
		}
		l.shows(l.report().Text(), "curl would go out too late.*To do: If a newer version.*os patch curl @production")
	})
}

func TestALateHeldFixDoesNotHideTheButtonForOthers(t *testing.T) {
	playPatches(t, func(l *life) {
		l.edit("on_failure: undo", "$0, max_age: 1d")
		l.edit(`(?m)^  - \{name: patching,.*\n`, "")
		l.publish("nginx", "breaks=nginx")
		l.publish("curl", "")
		l.morning(tuesday, `@staging: no corrected version.*type /als os patch nginx.*\[Patch @production now\]`)
		l.pressFirst(l.report())
		l.productionRuns("curl", true)
		l.productionRuns("nginx", false)
	})
}

func TestTheForecastWaitsForAWindow(t *testing.T) {
	sweep.Nightly(t)
	playPatches(t, func(l *life) {
		l.edit(`\* \* Thu.*`, `* * Mon", command: os patch}`)
		l.edit("  - name: production\n", "$0    windows: [Mon 22:00-24:00 UTC]\n")
		l.publish("curl", "")
		l.morning(sunday, "all is well.*1 fix goes out on Monday")
		l.morning(monday, "all is well.*1 fix goes out today")
		l.productionRuns("curl", false)
		l.morning(tuesday, "all is well")
		l.productionRuns("curl", true)
	})
}
