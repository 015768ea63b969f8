package jobs_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

// noonOn returns a config with the group `both`, and a schedule that runs a command at noon on a cluster or a group.
func noonOn(where, command, members string) bubble.Config {
	return bubble.Config{More: fmt.Sprintf("watch: {every: 24h}\ngroups: {both: [%s]}\n"+
		"schedules: [{name: noon, cluster: %s, cron: '0 12 * * *', command: %q, catch_up: 6h, channel: %s}]",
		members, where, command, scene.Prod)}
}

// noonRuns returns the cluster and the state of each run of the schedule noon, sorted.
func noonRuns(b *bubble.Bubble) string {
	var all []string
	for _, r := range b.Runs() {
		if r.By == (runs.Principal{Source: runs.FromSchedule, ID: "noon"}) {
			all = append(all, r.Request.Cluster+" "+string(r.State))
		}
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func wantNoonRuns(t *testing.T, b *bubble.Bubble, want string) {
	t.Helper()
	if got := noonRuns(b); got != want {
		t.Fatalf("the schedule's runs are %q, want %q", got, want)
	}
}

// textHas fails the test unless a text matches each pattern. A pattern that begins with ! must not match.
func textHas(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, p := range patterns {
		if p, not := strings.CutPrefix(p, "!"); regexp.MustCompile("(?s)"+p).MatchString(text) == not {
			t.Errorf("want match %v for %q in:\n%s", !not, p, text)
		}
	}
}

func TestAScheduleOnAGroupRunsOnEachClusterByItself(t *testing.T) {
	config := noonOn("both", "maintenance off", "fresh, prod")
	bubble.Test(t, bubble.Options{Fresh: true, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		textHas(t, b.Do("schedule list").Pre, `noon .*never +maintenance off @both`, `!noon.*noon`)
		textHas(t, b.Home(scene.Ann), `noon.*maintenance off @both.*@fresh, @prod: next`, `!noon.*noon`)
		b.Say(scene.Ann, `freeze --until "in 5h" --reason audit @fresh`)
		textHas(t, b.Home(scene.Ann), `@fresh: planned for.*@fresh is frozen.*@prod: next`)
		b.Sleep(4 * time.Hour)
		wantNoonRuns(t, b, "prod succeeded")
		textHas(t, b.Say(scene.Ann, "schedule list").Text, `skipped on @fresh; succeeded on 1 cluster`, `Schedule noon @fresh skipped`)

		b.Fresh.SetDown(b.Fresh.Core, true)
		b.Sleep(24 * time.Hour)
		wantNoonRuns(t, b, "fresh failed, prod succeeded, prod succeeded")
		b.Fresh.SetDown(b.Fresh.Core, false)
		b.Sleep(24 * time.Hour)
		b.See("Schedule .?noon.? works again on @fresh, after 1 run")
		textHas(t, b.Transcript(), "!works again on @prod")
		textHas(t, b.Do("runs --by noon @fresh").Pre, "@fresh.*@fresh", "!@prod")
		b.Say(scene.Ann, "daily @both")
		textHas(t, b.See("Daily report").Text(), "Next: maintenance off on @fresh, @prod", "!Then: ")
		textHas(t, b.Transcript(), "2 scheduled runs due: 2 ran")
	})
}

func TestEachClusterOfAScheduleHasItsOwnZone(t *testing.T) {
	config := noonOn("all", "version", "prod")
	config.Cluster = "zone: Europe/Berlin"
	bubble.Test(t, bubble.Options{Fresh: true, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		b.Sleep(150 * time.Minute)
		wantNoonRuns(t, b, "prod succeeded")
		b.Sleep(time.Hour)
		wantNoonRuns(t, b, "fresh succeeded, prod succeeded")
	})
}

func TestAScheduleOnAGroupIsPausedAndRunByName(t *testing.T) {
	config := noonOn("both", "version", "prod, fresh")
	bubble.Test(t, bubble.Options{Fresh: true, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		b.Say(scene.Ann, "schedule pause noon @fresh")
		b.See("paused by @ann on @fresh.*schedule resume noon @fresh")
		b.Sleep(4 * time.Hour)
		wantNoonRuns(t, b, "prod succeeded")
		b.Say(scene.Ann, "schedule pause noon")
		b.See("paused by @ann on @prod")
		textHas(t, b.Say(scene.Ann, "schedule pause noon").Text, "already paused")
		textHas(t, b.Say(scene.Dan, "schedule resume noon").Text, "You need operator access")
		b.Say(scene.Ann, "schedule resume noon")
		b.See("resumed by @ann on @prod, @fresh")
		for typed, want := range map[string]string{"": "version @both", " @all": "version @both", " @fresh": "version @fresh"} {
			if r := b.Run(b.Do("schedule run noon" + typed).Run); r.Text != want {
				t.Errorf("`schedule run noon%s` has requested %q, want %q", typed, r.Text, want)
			}
		}
	})
}

func TestPeopleReachOnlyTheirClustersOfASchedule(t *testing.T) {
	config := noonOn("both", "version", "prod, fresh")
	config.Cluster = "access: {viewer: [U0ANN], operator: [U0BOB], approver: [U0BOB]}"
	bubble.Test(t, bubble.Options{Fresh: true, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		textHas(t, b.Say(scene.Ann, "schedule pause noon").Text, "you operate only @fresh.*schedule pause noon @fresh")
		textHas(t, b.Do("schedule list").Pre, "!paused")
		textHas(t, b.Say(scene.Dan, "schedule list").Text+b.Home(scene.Dan), "version @fresh", "!@prod")
	})
}

func TestAScheduleKeepsItsSlotsWhenItsClustersChange(t *testing.T) {
	bubble.Test(t, bubble.Options{Fresh: true, Config: noonOn("prod", "version", "prod")}, func(t *testing.T, b *bubble.Bubble) {
		// alsbot is down at noon, and comes back with a group. Only the cluster that had the schedule catches up.
		b.Stop()
		b.Sleep(4 * time.Hour)
		b.Reload(noonOn("both", "version", "prod, fresh"))
		b.Sleep(time.Minute)
		wantNoonRuns(t, b, "prod succeeded")
		textHas(t, b.Say(scene.Ann, "schedule list").Text, "last succeeded on 1 cluster; it hasn't run on @fresh yet")

		b.Say(scene.Ann, "schedule pause noon @prod")
		renamed := noonOn("both", "version", "live, fresh")
		renamed.Name, renamed.Cluster = "live", "formerly: prod"
		b.Reload(renamed)
		textHas(t, b.Do("schedule list @live").Pre, "paused by @ann .*succeeded.*version @live")
		b.Sleep(24 * time.Hour)
		wantNoonRuns(t, b, "fresh succeeded, live succeeded")

		renamed.More = noonOn("live", "version", "live").More
		b.Reload(renamed)
		textHas(t, b.Do("schedule list").Pre, "paused by @ann .*skipped.*version @live")

		// The schedule is paused everywhere, so a cluster that joins is paused too.
		renamed.More = noonOn("all", "version", "live").More
		b.Reload(renamed)
		b.Sleep(24 * time.Hour)
		wantNoonRuns(t, b, "fresh succeeded, live succeeded")
	})
}

// A scheduled restart needs no approval. That must still hold for a run that waits while its schedule gets a group.
func TestAWaitingRunKeepsItsScheduleWhenThatGetsAGroup(t *testing.T) {
	config := noonOn("prod", "restart router", "prod")
	config.Cluster = `windows: ["Mon 14:00-16:00"]`
	bubble.Test(t, bubble.Options{Fresh: true, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		b.Sleep(4 * time.Hour)
		wantNoonRuns(t, b, "prod queued")
		config.More = noonOn("both", "restart router", "prod, fresh").More
		b.Reload(config)
		b.Sleep(2 * time.Hour)
		wantNoonRuns(t, b, "prod succeeded")
	})
}

func TestTheDailyReportOnAGroupIsOneRun(t *testing.T) {
	config := noonOn("both", "daily", "prod, web")
	bubble.Test(t, bubble.Options{Fresh: true, Web: true, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		b.Sleep(4 * time.Hour)
		wantNoonRuns(t, b, " succeeded")
		textHas(t, b.See("daily @both").Text(), "@prod", "@web", "!@fresh")
		textHas(t, b.Do("runs @web").Pre, "daily @both")
		textHas(t, b.Do("runs @fresh").Pre, "!daily @both")
	})
}

func TestTheButtonsOfAScheduleOnHomeActOnAllItsClusters(t *testing.T) {
	bubble.Test(t, bubble.Options{Fresh: true, Config: noonOn("both", "version", "prod, fresh")}, func(t *testing.T, b *bubble.Bubble) {
		press := func(button string) {
			b.Home(scene.Ann)
			home, _ := b.Slack.Home(scene.Ann)
			if _, err := b.Slack.PressView(t.Context(), scene.Ann, home.ID, button); err != nil {
				t.Fatal(err)
			}
			b.Sleep(time.Minute)
		}
		press("Run now")
		textHas(t, b.Do("runs").Pre, "version @both")
		press("Pause")
		textHas(t, b.Home(scene.Ann), `@prod, @fresh: paused by @ann\n\[Run now\] \[Resume\]`)
	})
}
