package smallteam

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// idOf returns the CVE ID that the newest fix of a package names.
func (l *life) idOf(name string) string {
	return fmt.Sprint("CVE-2027-", 1000+slices.Index(l.fixes, l.newest(name)))
}

// ask has Ann type a command, and returns the message of its run.
func (l *life) ask(command string) workspace.Message {
	l.t.Helper()
	l.Sleep(time.Second)
	began := time.Now()
	answer := l.Say(scene.Ann, command)
	l.Sleep(2 * time.Minute)
	if len(l.RunsSince(began)) == 0 {
		l.t.Fatalf("%s became no run: %s", command, answer.Text)
	}
	return l.messageOf(l.Runs()[0])
}

func (l *life) messageOf(r runs.Run) workspace.Message {
	l.t.Helper()
	for _, one := range slices.Backward(append(l.Slack.Messages(scene.Prod), l.Slack.Ephemerals(scene.Ann, scene.Prod)...)) {
		if one.Thread == "" && strings.Contains(one.Text(), "run "+r.ID) {
			return one
		}
	}
	l.t.Fatalf("run %s has no message:\n%s", r.ID, l.Transcript())
	return workspace.Message{}
}

// press has Ann press the first button, whose label has to match a pattern. It returns the message of the new run.
func (l *life) press(message workspace.Message, label string) workspace.Message {
	l.t.Helper()
	l.shows(strings.Join(message.Buttons(), "|"), "^"+label)
	l.Sleep(time.Second)
	began := time.Now()
	answer := l.PressOn(scene.Ann, message.Buttons()[0], message)
	l.Sleep(10 * time.Minute)
	made := l.RunsSince(began)
	if len(made) == 0 {
		l.t.Fatalf("the button has made no run: %s", answer.Text)
	}
	return l.messageOf(made[len(made)-1])
}

// agree has Bob approve a request that has to match a pattern.
func (l *life) agree(request workspace.Message, pattern string) {
	l.t.Helper()
	l.shows(request.Text(), pattern)
	l.PressOn(scene.Bob, "Approve", request)
	l.Sleep(10 * time.Minute)
}

const shorterTest = "The test is shorter than the usual 2 days"

// The kernel's hole becomes known on Wednesday, after Bob has approved the week's run with an older kernel.
func TestAnUrgentFixTakesThreePressesAndLeavesTheWeekAlone(t *testing.T) {
	playPatches(t, func(l *life) {
		l.SleepUntil(at(monday, 9))
		l.publish("curl", "")
		l.publish(kernel, "")
		l.SleepUntil(at(wednesday, 9))
		l.approveAll()
		l.publish(kernel, "")
		l.publish("nginx", "")
		l.Sleep(time.Hour)

		answer := l.ask("os status " + l.idOf(kernel)) // The channel has both clusters.
		onStaging := l.press(answer, "Install CVE-.* @staging")
		l.productionRuns(kernel, false)
		l.agree(l.press(onStaging, "Install on @production now"), "Install "+kernel+" on @production.*"+shorterTest)
		if versions := l.installed("db1"); versions != "curl 1, nginx 1, "+kernel+" 3" || l.installed("stage1") != "curl 2, nginx 1, "+kernel+" 3" {
			t.Errorf("db1 has %s, and stage1 has %s", versions, l.installed("stage1"))
		}
		l.productionRuns(kernel, true)

		l.morning(thursday, "all is well")
		l.shows(l.messageOf(l.lastOf("patching", runs.Succeeded)).Text(), "^✅ Installed curl on db1.*Newer versions")
		l.productionRuns("curl", true)
		l.productionRuns("nginx", false)
	})
}

func TestTheWeeksRunEndsWellIfTheUrgentWayHasDoneItsWork(t *testing.T) {
	playPatches(t, func(l *life) {
		l.SleepUntil(at(monday, 9))
		l.publish("curl", "")
		l.publish(kernel, "")
		l.SleepUntil(at(wednesday, 9))
		l.approveAll()
		l.publish(kernel, "")
		l.Sleep(time.Hour)
		onStaging := l.press(l.ask("os status"), "Patch @staging")
		l.agree(l.press(onStaging, "Install on @production now"), shorterTest)
		l.productionRuns(kernel, true)
		l.productionRuns("curl", true)
		boot, err := l.Web.BootID("db1")
		l.must(err)

		l.morning(thursday, "all is well")
		l.shows(l.messageOf(l.lastOf("patching", runs.Succeeded)).Text(), "^✅ The updates were already installed on db1")
		if now, _ := l.Web.BootID("db1"); now != boot {
			t.Error("db1 has rebooted again")
		}
	})
}

// installed lists the versions that a host has of the packages which staging has too.
func (l *life) installed(host string) string {
	all, err := l.Web.Packages(host)
	l.must(err)
	var versions []string
	for _, p := range all {
		if p.Name != database {
			versions = append(versions, p.Name+" "+p.Installed)
		}
	}
	return strings.Join(versions, ", ")
}

func TestTheFirstButtonOfOSStatusHurriesAFix(t *testing.T) {
	playPatches(t, func(l *life) {
		l.publish("nginx", "")
		onStaging := l.press(l.ask("os status @production"), "Install nginx on @staging first")
		l.agree(l.press(onStaging, "Install on @production now"), shorterTest)
		l.productionRuns("nginx", true)

		// Staging has had this one since last night.
		l.publish("curl", "")
		l.SleepUntil(at(sunday, 9))
		l.agree(l.press(l.ask("os status @production"), "Install curl on @production now"), shorterTest)
		l.productionRuns("curl", true)

		l.publish(database, "")
		l.Sleep(time.Hour)
		request := l.press(l.ask("os status "+l.idOf(database)+" @production"), "Install "+database+" without a test: @staging lacks it")
		l.agree(request, database+" goes out untested")
		l.productionRuns(database, true)
		l.shows(l.press(l.messageOf(l.Runs()[0]), "Check CVE").Text(), "the fix runs on db1")

		l.edit(" --tested-on.*-untestable", "")
		l.publish("curl", "")
		l.Sleep(time.Hour)
		l.agree(l.press(l.ask("os status @production"), "Install curl without a test"), "Install curl on @production")
		l.productionRuns("curl", true)
	})
}

// Each button was posted before staging failed with the fix.
func TestNoUrgentWayOverridesAHold(t *testing.T) {
	playPatches(t, func(l *life) {
		l.publish("nginx", "breaks=nginx")
		id := l.idOf("nginx")
		answers := []workspace.Message{l.ask("os status @production"), l.ask("os status " + id + " @production")}
		l.morning(sunday, "nginx is held back")
		for _, answer := range answers {
			result := l.press(answer, "Install nginx on @staging first")
			l.shows(result.Text(), "(?i)held back")
			if slices.Contains(result.Buttons(), "Install on @production now") {
				t.Errorf("this offers the bad version:\n%s", result.Text())
			}
		}
		l.shows(l.ask("os patch "+id+" @production").Text(), "The fix for "+id+" waits on db1, but nginx 2 is held back")
		for host := range l.joined {
			l.shows(l.installed(host), "nginx 1")
		}
	})
}

func TestStagingOffersNoPackageThatHasBrokenProduction(t *testing.T) {
	sweep.Nightly(t)
	playPatches(t, func(l *life) {
		l.publish("nginx", "")
		all, err := l.Web.Packages("db1")
		l.must(err)
		bad := &all[slices.IndexFunc(all, func(p node.Package) bool { return p.Name == "nginx" })]
		bad.Bad = "2"
		bad.Harm = "breaks=nginx"
		l.must(l.Web.SetPackages("db1", all))
		onStaging := l.ask("os patch " + l.idOf("nginx") + " @staging")
		l.agree(l.press(onStaging, "Install on @production now"), shorterTest)
		l.Sleep(time.Hour)

		l.shows(l.press(onStaging, "Install on @production now").Text(), "held back")
		if again := l.ask("os patch nginx @staging"); slices.Contains(again.Buttons(), "Install on @production now") {
			t.Errorf("this offers the bad version:\n%s", again.Text())
		}
		l.productionRuns("nginx", false)
	})
}

func TestOSPatchSaysWhyACVEChangesNothing(t *testing.T) {
	playPatches(t, func(l *life) {
		l.edit("on_failure: undo", "$0, exclude: [curl]")
		l.publish("curl", "")
		l.publish("nginx", "")
		l.ask("os patch " + l.idOf("nginx") + " @staging")
		before := l.installed("stage1")
		l.shows(l.Say(scene.Ann, "os patch CVE-2027-1 @staging").Text, "malformed CVE ID.*CVE-2026-1234")
		l.shows(l.Say(scene.Ann, "CVE-2027-1").Text, "malformed CVE ID")
		l.shows(l.ask("os status 2027-1000 @staging").Text(), "malformed CVE ID")
		for args, want := range map[string]string{
			"cve-2027-1":                     "malformed CVE ID",
			"CVE-2027-9999":                  "No changelog on stage1 names CVE-2027-9999.*The flaw may be there all the same.*tracker",
			l.idOf("curl"):                   "curl 2 is held back: .*os.exclude",
			strings.ToLower(l.idOf("nginx")): "already installed on stage1.*Install on @production now",
			l.idOf("nginx") + " curl":        "CVE IDs or packages, but not both",
		} {
			text := l.ask("os patch " + args + " @staging").Text()
			l.shows(text, want)
			if strings.Contains(text, "affected") || !l.Runs()[0].Started.IsZero() || l.installed("stage1") != before {
				t.Errorf("%s has started, or says too much:\n%s", args, text)
			}
		}
		l.shows(l.ask("os patch "+l.idOf("nginx")+" @production").Text(), "Install nginx on @production.*This skips the test on @staging")
	})
}

func TestTheUrgentWayObeysAFreezeAndABrokenStaging(t *testing.T) {
	sweep.Nightly(t)
	playPatches(t, func(l *life) {
		l.publish("nginx", "")
		onStaging := l.press(l.ask("os status @production"), "Install nginx on @staging first")
		l.Say(scene.Ann, `freeze --until "in 2 days" --reason "the sale" @production`)
		l.shows(l.PressOn(scene.Ann, onStaging.Buttons()[0], onStaging).Text, "frozen")

		l.must(l.Web.StopService("stage1", "nginx"))
		l.check("staging")
		answer := l.ask("os status @production")
		l.shows(answer.Text(), "@staging isn't healthy")
		l.press(answer, "Check @staging")
		l.productionRuns("nginx", false)
	})
}

func TestAFixThatMissesItsDayNeedsSomebody(t *testing.T) {
	playPatches(t, func(l *life) {
		l.SleepUntil(at(monday, 9))
		l.publish(kernel, "")
		l.morning(tuesday, "all is well.*1 fix goes out on Thursday \\(")
		l.publish(kernel, "")
		l.morning(wednesday, "all is well.*1 fix goes out on Thursday 21 Jan")
		l.Stop()
		l.Start()
		l.morning(thursday, "needs you.*has missed its day, Thu 14 Jan")
		l.shows(l.Say(scene.Ann, "problems").Text, "missed its day")
		l.pressFirst(l.report())
		l.shows(l.Home(scene.Ann), "✅ @production")
		l.morning(friday, "all is well")
		l.productionRuns(kernel, true)
	})
}

func TestOneFailedCheckOfASiteCostsNoTest(t *testing.T) {
	for checks, arrives := range map[int]bool{1: true, 2: false} {
		t.Run(fmt.Sprint(checks), func(t *testing.T) {
			sweep.Nightly(t)
			playPatches(t, func(l *life) {
				l.SleepUntil(at(monday, 9))
				l.publish("nginx", "")
				l.SleepUntil(at(tuesday, 16))
				l.must(l.Web.Fault("site@stage1", "502"))
				for range checks {
					l.check("staging")
					l.Sleep(5 * time.Minute)
				}
				l.must(l.Web.Fault("site@stage1", ""))
				l.check("staging")
				l.SleepUntil(at(wednesday, 9))
				l.approveAll()
				l.SleepUntil(at(thursday, 9))
				l.productionRuns("nginx", arrives)
			})
		})
	}
}
