package sequences

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

// procedures has `bounce`, which needs approval, and `mark`, which doesn't. Both fail on a cluster whose host is down.
const procedures = `procedures:
  - {name: bounce, summary: s, effect: restart, steps: [{name: a, on: all, run: [touch, bounced]}],
     verify: [{name: v, on: all, run: ["true"]}]}
  - {name: mark, summary: s, effect: change, steps: [{name: a, on: all, run: [touch, marked]}],
     verify: [{name: v, on: all, run: ["true"]}]}
`

// hostOf has the one host of each cluster of the group @trio.
var hostOf = map[string]string{"eu": "web1", "us": "web2", "ap": "web3"}

// trio returns a config with these clusters in the group @trio. more has further keys for some of them.
func trio(b *bubble.Bubble, more map[string]string, names ...string) bubble.Config {
	var text strings.Builder
	for _, name := range names {
		fmt.Fprintf(&text, "  - {name: %s, kind: hosts, user: %s, identity_file: %q, known_hosts: %q, channel: %s, approvals: %s,\n"+
			"     hosts: [{name: one, address: %q}], %s}\n",
			name, b.Web.User, b.Web.IdentityFile, b.Web.KnownHosts, scene.Prod, scene.Approve, b.Web.Addr(hostOf[name]), more[name])
	}
	return bubble.Config{More: text.String() + procedures + "groups: {trio: [" + strings.Join(names, ", ") + "]}"}
}

// withTrio runs a test with the group @trio, and verifies the audit log afterwards.
func withTrio(t *testing.T, test func(*testing.T, *bubble.Bubble)) {
	var o bubble.Options
	o.Nodes.Hosts = true
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		b.Reload(trio(b, nil, "eu", "us", "ap"))
		test(t, b)
		b.Sleep(time.Minute)
		b.VerifyAudit()
	})
}

func matches(t *testing.T, text, pattern string) {
	t.Helper()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(text) {
		t.Errorf("%q doesn't match %q", text, pattern)
	}
}

// member waits until member i of a sequence has a run in a state, and returns the run's ID.
func member(t *testing.T, b *bubble.Bubble, seq string, i int, state runs.State) string {
	t.Helper()
	for range 600 {
		if m := b.Run(seq).Members[i]; m.State == state {
			return m.Run
		}
		b.Sleep(time.Second)
	}
	t.Fatalf("member %d isn't %s: %+v", i, state, b.Run(seq).Members)
	return ""
}

// decide waits for the approval request of member i, and presses one of its buttons.
func decide(t *testing.T, b *bubble.Bubble, seq string, i int, button string) string {
	t.Helper()
	id := member(t, b, seq, i, runs.Awaiting)
	b.PressOn(scene.Bob, button, b.See("requested by.*run "+id+".*plan "))
	return id
}

// ran checks on which clusters runs have started.
func ran(t *testing.T, b *bubble.Bubble, want ...string) {
	t.Helper()
	all := slices.DeleteFunc(b.Runs(), func(r runs.Run) bool { return r.Started.IsZero() || r.Request.Operation == "daily" })
	var got []string
	for _, r := range all {
		got = append(got, r.Request.Cluster)
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("runs have started on %q, want %q", got, want)
	}
}

// newest returns the ID of the sequence that an answer names.
func newest(t *testing.T, a bubble.Answer) string {
	t.Helper()
	id := regexp.MustCompile(`Run .?([0-9a-z]{10}).?:`).FindStringSubmatch(a.Text)
	if id == nil {
		t.Fatalf("the answer names no new run: %s", a.Text)
	}
	return id[1]
}

func TestEachClusterIsApprovedAfterTheOneBefore(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		a := b.Say(scene.Ann, `bounce --reason "release day" @trio`)
		matches(t, a.Text, "begins with @eu. @us, @ap follow")
		b.See("Now at @eu, 1 of 3.*@eu: waiting for 1 approval by .*@us, @ap: untouched")
		matches(t, b.Say(scene.Ann, "bounce @trio").Text, "run "+a.Run+" already has .?bounce.? under way for @eu")
		matches(t, b.Say(scene.Ann, "runs").Text, "^1 waiting")
		decide(t, b, a.Run, 0, "Approve")
		b.See("requested by.*release day.*Cluster 2 of 3 in @trio; @eu has succeeded")
		b.Stop()
		b.Start()
		b.Sleep(2 * time.Minute)
		decide(t, b, a.Run, 1, "Approve")
		last := decide(t, b, a.Run, 2, "Approve")
		b.Ended(a.Run, runs.Succeeded)
		b.See("Done on 3 clusters.*@eu, @us, @ap: done")
		b.Sleep(time.Minute)
		if n := len(regexp.MustCompile(`✅ Succeeded: .?bounce`).FindAllString(b.Slack.Transcript(scene.Prod), -1)); n != 1 {
			t.Errorf("the requester was told of an end %d times", n)
		}
		ran(t, b, "eu", "us", "ap")
		matches(t, b.Say(scene.Ann, "run "+a.Run).Text, "@ap +"+last+" +done")
		matches(t, b.Say(scene.Ann, "output "+a.Run).Text, last)
		matches(t, b.Say(scene.Ann, "retry "+a.Run).Text, "no cluster of run \\w+ is left")
	})
}

func TestRetryGoesOnWhereAFailureHasStopped(t *testing.T) {
	sweep.Slow(t)
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		b.Web.SetDown("web2", true)
		id := b.Say(scene.Ann, "mark @trio").Run
		b.Sleep(30 * time.Minute)
		failed := b.Ended(id, runs.Failed).Members[1].Run
		stopped := b.See("Stopped at @us, 2 of 3.*@eu: done.*@us: one is unreachable. Nothing changed there.*@ap: untouched")
		matches(t, b.Say(scene.Ann, "runs").Text, "^1 failed since")
		if listed := b.Say(scene.Ann, "runs failed").Text; strings.Contains(listed, id) || !strings.Contains(listed, failed) {
			t.Errorf("the list of failures should have only the member's run:\n%s", listed)
		}
		b.Web.SetDown("web2", false)
		b.Ended(newest(t, b.PressOn(scene.Ann, "Retry", stopped)), runs.Succeeded)
		b.Sleep(time.Minute)
		matches(t, b.PressOn(scene.Ann, "Retry", stopped).Text, "no cluster of run \\w+ is left")
		matches(t, b.Say(scene.Ann, "retry "+failed).Text, "has done this on @us since")
		ran(t, b, "eu", "us", "ap")
		if daily := b.Ended(b.Do("daily").Run, runs.Succeeded); strings.Contains(daily.Verdict.Report, "@trio") {
			t.Errorf("the daily report lists the sequence beside its runs:\n%s", daily.Verdict.Report)
		}
	})
}

func TestAMemberThatWasRetriedAloneIsNotRepeated(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "bounce @trio").Run
		rejected := decide(t, b, id, 0, "Reject")
		b.Ended(id, runs.Failed)
		alone := b.Say(scene.Ann, "retry "+rejected).Run
		matches(t, b.Say(scene.Ann, "retry "+id).Text, "run "+alone+" already has")
		b.PressOn(scene.Bob, "Approve", b.See("requested by.*run "+alone+".*plan "))
		b.Ended(alone, runs.Succeeded)
		ran(t, b, "eu")
		again := b.Say(scene.Ann, "retry "+id)
		matches(t, again.Text, "goes on with @us. @ap follows")
		member(t, b, again.Run, 1, runs.Awaiting)
	})
}

func TestCancelStopsASequence(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		id := b.Say(scene.Ann, "bounce @trio").Run
		decide(t, b, id, 0, "Approve")
		open := member(t, b, id, 1, runs.Awaiting)
		matches(t, b.Say(scene.Dan, "cancel "+id).Text, "You need operator access")
		matches(t, b.Say(scene.Ann, "cancel "+id).Text, "Done on 1 of 3.*On @us: Run "+open+" is cancelled")
		b.Ended(open, runs.Cancelled)
		b.Ended(id, runs.Cancelled)

		id = b.Say(scene.Ann, "retry "+id).Run
		b.Say(scene.Ann, "cancel "+member(t, b, id, 1, runs.Awaiting))
		if m := b.Ended(id, runs.Cancelled).Members[2]; m.Run != "" {
			t.Errorf("@ap was requested after the cancellation: %+v", m)
		}
		ran(t, b, "eu")
	})
}

func TestAFreezeIsSaidAtTheStartAndStopsTheSequence(t *testing.T) {
	sweep.Nightly(t)
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		b.Say(scene.Ann, `freeze --until "in 2 days" --reason "sale" @ap`)
		a := b.Say(scene.Ann, `mark --at "in 2h" @trio`)
		matches(t, a.Text, "begins with @eu on Mon.*follow.*@ap is frozen.*stops before @ap")
		b.Sleep(119 * time.Minute)
		ran(t, b)
		b.Sleep(3 * time.Hour)
		b.Ended(a.Run, runs.Failed)
		b.See("Stopped at @ap.*didn't start, because @ap is frozen")
		matches(t, b.Say(scene.Ann, "retry "+a.Run).Text, "Nothing started: @ap is frozen")
		b.Say(scene.Ann, "unfreeze @ap")
		b.Ended(b.Say(scene.Ann, "retry "+a.Run).Run, runs.Succeeded)
		ran(t, b, "eu", "us", "ap")
	})
}

func TestAReloadStopsASequenceAtTheMemberThatItConcerns(t *testing.T) {
	for why, config := range map[string]func(*bubble.Bubble) bubble.Config{
		"@us is no longer in the config": func(b *bubble.Bubble) bubble.Config { return trio(b, nil, "eu", "ap") },
		"no longer has operator access on @us": func(b *bubble.Bubble) bubble.Config {
			return trio(b, map[string]string{"us": "access: {operator: [S0LEADS]}"}, "eu", "us", "ap")
		},
	} {
		withTrio(t, func(t *testing.T, b *bubble.Bubble) {
			id := b.Say(scene.Ann, "bounce @trio").Run
			member(t, b, id, 0, runs.Awaiting)
			b.Reload(config(b))
			decide(t, b, id, 0, "Approve")
			matches(t, b.Ended(id, runs.Failed).Trouble, why)
			ran(t, b, "eu")
			if strings.Contains(why, "config") {
				matches(t, b.Say(scene.Ann, "retry "+id).Text, "goes on with @ap. This leaves out @us")
			}
		})
	}
}

func TestARequestNamesNoHiddenCluster(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		b.Reload(trio(b, map[string]string{"eu": "access: {viewer: [S0OPS]}"}, "eu", "us", "ap"))
		id := b.Say(scene.Ann, "bounce @trio").Run
		decide(t, b, id, 0, "Approve")
		second := member(t, b, id, 1, runs.Awaiting)
		b.See("requested by.*Cluster 2 of 3 in @trio; the cluster before it has succeeded")
		if seen := b.Say(scene.Dan, "run "+second).Text; strings.Contains(seen, "@eu") || !strings.Contains(seen, "2 of 3") {
			t.Errorf("a viewer of @us reads: %s", seen)
		}
		matches(t, b.Say(scene.Dan, "run "+id).Text, "no run")
	})
}

func TestNothingIsRequestedLongAfterItsTurn(t *testing.T) {
	withTrio(t, func(t *testing.T, b *bubble.Bubble) {
		b.Web.Takes(10*time.Minute, "touch", "marked")
		id := b.Say(scene.Ann, "mark @trio").Run
		member(t, b, id, 0, runs.Running)
		b.Sleep(time.Minute)
		b.Stop()
		b.Sleep(5 * time.Hour)
		b.Start()
		matches(t, b.Ended(id, runs.Failed).Trouble, "at @us.*more than an hour ago")
		ran(t, b, "eu")
	})
}

func TestWhatBelongsToOneClusterTakesNoGroup(t *testing.T) {
	bubble.Test(t, bubble.Options{Fresh: true}, func(t *testing.T, b *bubble.Bubble) {
		for command, why := range map[string]string{
			"restart router --node 10.0.0.12":           "--node names a node of one cluster",
			`restart router --break-glass --reason "x"`: "--break-glass is for an emergency on one cluster",
			"backups put latest":                        "names a backup of one cluster",
			"import cluster latest":                     "can destroy data",
		} {
			matches(t, b.Say(scene.Ann, command+" @all").Text, why+", so it takes no group")
		}
		if n := len(b.Runs()); n > 0 {
			t.Errorf("%d runs were made", n)
		}
	})
}
