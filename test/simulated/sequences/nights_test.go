package sequences

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

const atNight = ` --at "09:20"`

// night is the time of atNight.
var night = bubble.Monday.Add(20 * time.Minute)

// withBoth runs a test with two ALS clusters in the group @both. more has further keys of the config.
func withBoth(t *testing.T, more string, test func(*testing.T, *bubble.Bubble)) {
	config := bubble.Config{More: "groups: {both: [prod, fresh]}\nwatch: {every: 0}\n" + more}
	bubble.Test(t, bubble.Options{Fresh: true, Config: config}, test)
}

// runOn returns the newest run of an operation on a cluster.
func runOn(t *testing.T, b *bubble.Bubble, operation, cluster string) runs.Run {
	t.Helper()
	all := b.Runs()
	i := slices.IndexFunc(all, func(r runs.Run) bool { return r.Request.Operation == operation && r.Request.Cluster == cluster })
	if i < 0 {
		t.Fatalf("@%s has no run of %s:\n%s", cluster, operation, b.Transcript())
	}
	return all[i]
}

// approveAll approves each request that is made during some time, the newest first.
func approveAll(t *testing.T, b *bubble.Bubble, during time.Duration) {
	t.Helper()
	for end := time.Now().Add(during); time.Now().Before(end); b.Sleep(time.Minute) {
		for _, r := range b.Runs() {
			if r.State != runs.Awaiting {
				continue
			}
			if _, err := b.Engine().Decide(t.Context(), r.ID, true, "", runs.Principal{Source: runs.FromSlack, ID: scene.Bob}); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func planNight(b *bubble.Bubble, commands ...string) (ids []string) {
	for _, command := range commands {
		ids = append(ids, b.Say(scene.Ann, command+atNight).Run)
		b.Sleep(10 * time.Second)
	}
	return ids
}

func TestTheSecondClusterKeepsTheOrderOfTheNight(t *testing.T) {
	withBoth(t, "", func(t *testing.T, b *bubble.Bubble) {
		ids := planNight(b, "stop mysql @both", "start mysql @both")
		decide(t, b, ids[0], 0, "Approve")
		decide(t, b, ids[1], 0, "Approve")
		decide(t, b, ids[1], 1, "Approve")
		b.SleepUntil(night.Add(30 * time.Minute))
		matches(t, b.Run(ids[1]).Members[1].Note, "waiting for run .*stop mysql.*planned before it")
		b.Stop()
		b.Start()
		approveAll(t, b, 5*time.Minute)
		b.Ended(ids[0], runs.Succeeded)
		b.Ended(ids[1], runs.Succeeded)
		stop := runOn(t, b, "stop", "fresh")
		if start := runOn(t, b, "start", "fresh"); start.Started.Before(stop.Ended) {
			t.Errorf("mysql was started at %s, and stopped at %s", start.Started, stop.Ended)
		}
	})
}

func TestAPatchOnOneClusterWaitsForTheBackupOfItsGroup(t *testing.T) {
	sweep.Slow(t)
	for failing, want := range map[string]runs.State{"": runs.Succeeded, "prod": runs.Void} {
		withBoth(t, "approval: {effects: [destroy]}", func(t *testing.T, b *bubble.Bubble) {
			b.Nodes.Takes(40*time.Minute, "data", "export")
			ids := planNight(b, "export cluster @both", "patch install @fresh")
			if failing != "" {
				must(t, b.Nodes.Fault("export", "nofile"))
			}
			b.SleepUntil(night.Add(time.Hour))
			patch := b.Ended(ids[1], want)
			if want == runs.Void {
				matches(t, patch.Trouble, "export cluster @fresh.*came before it and didn't start")
			} else if export := runOn(t, b, "export cluster", "fresh"); patch.Started.Before(export.Ended) {
				t.Errorf("the patch started at %s, and the backup ended at %s", patch.Started, export.Ended)
			}
		})
	}
}

func TestABackupThatWasCancelledBeforeItsNightStopsThePatch(t *testing.T) {
	withBoth(t, "approval: {effects: [destroy]}", func(t *testing.T, b *bubble.Bubble) {
		ids := planNight(b, "export cluster @prod", "patch install @prod", "export cluster @fresh")
		b.Say(scene.Ann, "cancel "+ids[0])
		b.Say(scene.Ann, "cancel "+ids[2])
		matches(t, b.Say(scene.Ann, "approvals").Text, "Won't start: .?patch install.*was cancelled")
		b.Sleep(time.Minute)
		knowingly := planNight(b, "patch install @fresh")[0]
		b.SleepUntil(night.Add(time.Hour))
		matches(t, b.Ended(ids[1], runs.Void).Trouble, "came before it and was cancelled")
		b.Ended(knowingly, runs.Succeeded)
	})
}

func TestAnUnconfirmedRunStopsThePlannedRestartBehindIt(t *testing.T) {
	const poke = "procedures: [{name: poke, summary: s, effect: change, steps: [{name: a, on: core, run: [touch, poked]}]}]\n"
	withBoth(t, poke+"approval: {effects: [destroy]}", func(t *testing.T, b *bubble.Bubble) {
		ids := planNight(b, "poke @prod", "restart router @prod")
		b.SleepUntil(night.Add(time.Hour))
		b.Ended(ids[0], runs.Unconfirmed)
		matches(t, b.Ended(ids[1], runs.Void).Trouble, "came before it and couldn't be confirmed")
	})
}

func TestARunForLaterOutlivesAFailedAttempt(t *testing.T) {
	sweep.Slow(t)
	for fails, want := range map[bool]runs.State{true: runs.Succeeded, false: runs.Void} {
		withTrio(t, func(t *testing.T, b *bubble.Bubble) {
			config := trio(b, nil, "eu")
			config.More = strings.Replace(config.More, "[touch, bounced]", "[systemctl, is-active, nginx]", 1)
			b.Reload(config)
			later := planNight(b, "bounce @eu")[0]
			approveAll(t, b, time.Minute)
			if fails {
				must(t, b.Web.Fault("unhealthy@web1", "yes"))
			}
			now := b.Say(scene.Ann, "bounce @eu").Run
			approveAll(t, b, 5*time.Minute)
			if first := b.Run(now); first.Started.IsZero() || (first.State == runs.Failed) != fails {
				t.Fatalf("the first attempt is %s: %s", first.State, first.Why())
			}
			must(t, b.Web.Fault("unhealthy@web1", ""))
			b.SleepUntil(night)
			b.Ended(later, want)
		})
	}
}

func TestAScheduleTakesOneClusterAtATime(t *testing.T) {
	sweep.Slow(t)
	const schedule = "\n" + `watch: {every: 0}
schedules: [{name: nightly, cluster: trio, cron: "20 9 * * *", command: bounce, one_at_a_time: true}]`
	for _, c := range []struct {
		name    string
		prepare func(*bubble.Bubble)
		started []string
		why     string
	}{
		{"all is well", func(*bubble.Bubble) {}, []string{"eu", "us", "ap"}, ""},
		{"a paused cluster is left out", func(b *bubble.Bubble) { b.Say(scene.Ann, "schedule pause nightly @us") }, []string{"eu", "ap"}, ""},
		{"a freeze stops it", func(b *bubble.Bubble) { b.Say(scene.Ann, `freeze --until "in 2 days" --reason sale @us`) },
			[]string{"eu"}, "a cluster before this one is frozen"},
		{"a failure stops it", func(b *bubble.Bubble) { b.Web.SetDown("web2", true) }, []string{"eu"}, "on a cluster before this one"},
		{"a long outage stops it", func(b *bubble.Bubble) {
			b.SleepUntil(night.Add(25 * time.Minute))
			b.Stop()
			b.Sleep(5 * time.Hour)
			b.Start()
		}, []string{"eu", "us"}, "while alsbot was stopped"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withTrio(t, func(t *testing.T, b *bubble.Bubble) {
				config := trio(b, nil, "eu", "us", "ap")
				config.More += schedule
				b.Reload(config)
				b.Web.Takes(20*time.Minute, "touch", "bounced")
				c.prepare(b)
				b.SleepUntil(night.Add(8 * time.Hour))
				ran(t, b, c.started...)
				var before runs.Run
				for _, cluster := range c.started {
					r := runOn(t, b, "bounce", cluster)
					if r.Started.Before(before.Ended) {
						t.Errorf("@%s started at %s, and the cluster before it ended at %s", cluster, r.Started, before.Ended)
					}
					before = r
				}
				matches(t, runOn(t, b, "bounce", "ap").Trouble, c.why)
			})
		})
	}
}

func TestScheduleRunLeavesOutWhatTheScheduleLeavesOut(t *testing.T) {
	config := bubble.Config{More: `schedules: [{name: nightly, cluster: all, cron: "0 3 * * *", command: export cluster}]`}
	bubble.Test(t, bubble.Options{Fresh: true, Web: true, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		b.Ended(newest(t, b.Say(scene.Ann, "schedule run nightly")), runs.Succeeded)
		ran(t, b, "prod", "fresh")
	})
}

func TestASequenceThatStopsAtAHiddenClusterDoesNotNameIt(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		config := trio(b, map[string]string{"us": "access: {viewer: [S0OPS]}"}, "eu", "us", "ap")
		shared := "channel: " + scene.Prod + ", approvals: " + scene.Approve + ",\n     hosts: [{name: one, address: \"" + b.Web.Addr("web2")
		config.More = strings.Replace(config.More, shared, strings.Replace(shared, scene.Prod, scene.Approve, 1), 1)
		b.Reload(config)
		b.Web.SetDown("web2", true)
		id := b.Say(scene.Ann, "mark @trio").Run
		b.Ended(id, runs.Failed)
		b.See("Stopped at a restricted cluster, 2 of 3")
		b.Sleep(time.Minute)
		for _, m := range b.Slack.Messages(scene.Prod) {
			if strings.Contains(m.Text()+m.Fallback, "@us") {
				t.Errorf("#prod reads: %s", m.Text())
			}
		}
		matches(t, b.Say(scene.Ann, "run "+id).Text, "@us")
		matches(t, b.Slack.Transcript(scene.Approve), "mark @us")
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A check that hangs is no mistake of the person who typed the backup, so the night has no backup.
func TestABackupWhoseChecksHangStopsThePatchAfterIt(t *testing.T) {
	withBoth(t, "approval: {effects: [destroy]}", func(t *testing.T, b *bubble.Bubble) {
		hang := func(value string) {
			if err := b.Nodes.Fault("silent", value); err != nil {
				t.Fatal(err)
			}
		}
		hang("yes")
		backup := b.Say(scene.Ann, "export cluster --at 09:20 @prod").Run
		b.Sleep(time.Second)
		hang("")
		patch := b.Say(scene.Ann, "patch install --at 09:20 @prod").Run
		b.SleepUntil(night.Add(time.Minute))
		b.Ended(backup, runs.Failed)
		matches(t, b.Ended(patch, runs.Void).Trouble, "came before it and failed")
	})
}
