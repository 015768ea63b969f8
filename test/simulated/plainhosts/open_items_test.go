package plainhosts

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

const noApproval = "approval: {effects: [destroy]}\n"

func fault(t *testing.T, b *bubble.Bubble, name, value string) {
	t.Helper()
	if err := b.Web.Fault(name, value); err != nil {
		t.Fatal(err)
	}
}

func lacks(t *testing.T, text, pattern string) {
	t.Helper()
	if regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("%q matches %q", text, pattern)
	}
}

// leaveDrained has a roll stop at web2, and returns its run.
func leaveDrained(t *testing.T, b *bubble.Bubble) runs.Run {
	t.Helper()
	fault(t, b, "boot@web2", "unhealthy")
	return ends(t, b, "os reboot --all", runs.Failed, "web2 was rebooted and is still drained")
}

// screens returns what each screen says about @web.
func screens(t *testing.T, b *bubble.Bubble) map[string]string {
	t.Helper()
	said := map[string]string{}
	for _, command := range []string{"status", "hosts", "status @all", "daily"} {
		v := ends(t, b, command, runs.Succeeded, "").Verdict
		said[command] = v.Summary + "\n" + v.Report
		if command == "daily" {
			said[command] = ""
			for _, line := range v.Lines {
				said[command] += line.Text + "\n"
			}
		}
	}
	said["clusters"] = b.Say(scene.Ann, "clusters").Text
	said["Home"] = b.Home(scene.Ann)
	return said
}

// dailyDetails returns what the thread of a daily report says.
func dailyDetails(b *bubble.Bubble) string {
	return b.Ended(b.Do("daily").Run, runs.Succeeded).Verdict.Report
}

var saysDrained = regexp.MustCompile(`web2(: [^.]*| is) still drained`)

func TestEveryScreenShowsADrainedHostUntilItIsBack(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, onlyHosts(noApproval+"watch: {every: 0}"), func(t *testing.T, b *bubble.Bubble) {
		roll := leaveDrained(t, b)
		showDrained := func() {
			t.Helper()
			for name, text := range screens(t, b) {
				hasRows := name == "status @all" || name == "Home" // The row of a host repeats the worst problem of its cluster.
				if n := len(saysDrained.FindAllString(text, -1)); (n != 1 && !hasRows) || n == 0 {
					t.Errorf("%s says %d times that web2 is drained:\n%s", name, n, text)
				}
				lacks(t, text, "All 3 hosts|: 3 hosts healthy|✅ .?@web")
			}
		}
		showDrained()
		ends(t, b, "status", runs.Succeeded, `NEXT\nweb2 .*failed +drained, unfinished change[^\n]* retry `+roll.ID)
		ends(t, b, "undrain web2", runs.Failed, "web2 isn't healthy.*It stays drained")
		ends(t, b, "undrain web1", runs.Succeeded, "no run has left web1 drained")
		ends(t, b, "undrain web9", runs.Failed, "no node web9")

		fault(t, b, "unhealthy@web2", "")
		b.Say(scene.Ann, "acknowledge "+roll.ID)
		showDrained()
		status := ends(t, b, "status", runs.Succeeded, `1 of 3 hosts needs you.*NEXT\nweb2 .*ok +drained[^\n]* undrain web2 @web`)
		if v := status.Verdict; !v.Concern || len(v.Data.OpenItems) == 0 || v.Data.OpenItems[0].Next != "undrain web2 @web" {
			t.Errorf("the verdict has the concern %t and the items %+v", v.Concern, v.Data.OpenItems)
		}
		b.Sleep(61 * time.Minute)
		b.See("⚠️ @web: web2 is still drained\\.\\s+\\[Undrain web2")

		ends(t, b, "undrain web2", runs.Succeeded, `^\s*web2 is back in service`)
		if _, err := os.Stat(b.Web.Home("web2") + "/draining"); err == nil {
			t.Error("web2 is still out of the pool")
		}
		for _, text := range screens(t, b) {
			lacks(t, text, "drained|failed on web2")
		}

		b.Sleep(time.Minute)
		matches(t, b.See(`os reboot --all @web +failed · `).Text(), "web2 came back into service at")
		matches(t, b.See("It was: @web: web2 is still drained").Text(), `^✅ Solved[^[]*$`)
		lacks(t, b.Transcript()[strings.LastIndex(b.Transcript(), "Last 24 h"):], "still drained")
	})
}

func TestUndrainDoesNotFinishTheChange(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, onlyHosts(noApproval), func(t *testing.T, b *bubble.Bubble) {
		roll := leaveDrained(t, b)
		b.Sleep(11 * time.Minute)
		if strings.Contains(b.Transcript(), "❌ @web:") {
			t.Error("an alert repeats what the run has said")
		}
		fault(t, b, "unhealthy@web2", "")
		b.Sleep(6 * time.Minute)
		b.See(`⚠️ @web: web2 is still drained`)
		ends(t, b, "undrain web2", runs.Succeeded, "web2 is back in service.*"+roll.ID+".* failed on web2")
		if v := ends(t, b, "status", runs.Succeeded, "web2: os reboot --all failed here").Verdict; !v.Concern {
			t.Error("status is green")
		}
	})
}

func TestARunAtWorkIsShownAndRaisesNoAlert(t *testing.T) {
	const slow = `watch: {every: 0}
procedures: [{name: wait, summary: s, effect: restart, roll: true, steps: [{name: wait, run: [test, -e, never], patience: 10m}]}]`
	bubble.Test(t, onlyHosts(noApproval+slow), func(t *testing.T, b *bubble.Bubble) {
		run := b.Say(scene.Ann, "wait").Run
		b.Sleep(time.Minute)
		atWork := "web1 is drained while run " + run + ".* is at work"
		if v := ends(t, b, "status", runs.Succeeded, "A run is at work on 1 host. web1: drained, in progress .run "+run).Verdict; v.Concern {
			t.Error("work in progress is a concern")
		}
		matches(t, b.Home(scene.Ann), "⏳[^\n]*"+atWork)
		known, err := b.Engine().Watched(t.Context(), "web")
		if problems := known.Health(time.Now()).Problems; err != nil || len(problems) > 0 {
			t.Errorf("the problems are %v: %v", problems, err)
		}
		b.Say(scene.Ann, "cancel "+run)
		b.Ended(run, runs.Cancelled)
		matches(t, b.Home(scene.Ann), "web1 is still drained")
	})
}

func TestProceduresKeepTheNamesOfNewCommands(t *testing.T) {
	sweep.Slow(t)
	const own = `watch: {every: 0}
procedures:
  - {name: undrain, summary: s, effect: read, steps: [{name: a, on: web1, run: ["true"]}]}
  - {name: hosts, summary: s, effect: read, steps: [{name: a, on: web1, run: ["true"]}]}
  - {name: nodes check, summary: s, effect: read, steps: [{name: a, on: web1, run: ["true"]}]}`
	bubble.Test(t, onlyHosts(noApproval+own), func(t *testing.T, b *bubble.Bubble) {
		for _, command := range []string{"undrain", "hosts", "nodes check"} {
			ends(t, b, command, runs.Succeeded, "1 command")
		}
		roll := leaveDrained(t, b)
		b.Say(scene.Ann, "acknowledge "+roll.ID)
		ends(t, b, "nodes", runs.Succeeded, "web2 .*drained.* retry "+roll.ID)
	})
}
