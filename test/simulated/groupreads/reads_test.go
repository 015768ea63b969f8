// Package groupreads_test plays reads on a group of clusters in simulated time.
package groupreads_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

const (
	groups    = "groups: {both: [prod, fresh]}\n"
	freshCore = "10.0.1.10"
)

func onThree(t *testing.T, test func(*testing.T, *bubble.Bubble)) {
	t.Helper()
	bubble.Test(t, bubble.Options{Fresh: true, Web: true, Config: bubble.Config{More: groups}}, test)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func matches(t *testing.T, text, pattern string) {
	t.Helper()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(text) {
		t.Errorf("%q doesn't match:\n%s", pattern, text)
	}
}

// messageOf returns the message of a run in #prod.
func messageOf(t *testing.T, b *bubble.Bubble, run string) workspace.Message {
	t.Helper()
	all := b.Slack.Messages(scene.Prod)
	i := slices.IndexFunc(all, func(m workspace.Message) bool { return strings.Contains(m.Fallback, "run "+run) })
	if i < 0 {
		t.Fatalf("run %s has no message:\n%s", run, b.Transcript())
	}
	return all[i]
}

// result types a command, and returns its message once the run has ended in a state.
func result(t *testing.T, b *bubble.Bubble, command string, want runs.State) (run, text string) {
	t.Helper()
	answer := b.Say(scene.Ann, command)
	if answer.Run == "" {
		t.Fatalf("%s: %s", command, answer.Text)
	}
	b.Ended(answer.Run, want)
	b.Sleep(5 * time.Second)
	return answer.Run, messageOf(t, b, answer.Run).Text()
}

func TestTheWorstClusterComesFirstAndHealthLearnsOfIt(t *testing.T) {
	onThree(t, func(t *testing.T, b *bubble.Bubble) {
		_, text := result(t, b, "status @all", runs.Succeeded)
		matches(t, text, `^✅ @prod All 15 roles.*✅ @fresh.*✅ @web`)

		must(t, b.Nodes.SetRole("10.0.0.12", "dea", "FATAL"))
		_, text = result(t, b, "status @all", runs.Succeeded)
		matches(t, text, `^⚠️ @prod needs attention`)

		b.Fresh.SetDown(freshCore, true)
		run, text := result(t, b, "status @all", runs.Failed)
		matches(t, text, `^❌ @fresh couldn't be read\. @prod needs attention.*❌ @fresh Unreachable.*⚠️ @prod .*dea.*✅ @web`)
		matches(t, b.Say(scene.Dan, "clusters").Text, `@fresh.*unreachable.*@prod.*dea`)
		matches(t, b.Say(scene.Dan, "output "+run).Text, `@prod \| 10.0.0.12 +dea +FATAL`)
		matches(t, b.Say(scene.Dan, "run "+run).Text, `failed +@fresh: Unreachable`)

		b.Fresh.SetDown(freshCore, false)
		b.Press(scene.Ann, "Retry", run)
		again := b.Ended(b.Runs()[0].ID, runs.Succeeded)
		if again.ID == run || again.Text != "status @all" {
			t.Errorf("the retry is run %s, %q", again.ID, again.Text)
		}
		b.VerifyAudit()
	})
}

func TestASilentClusterDelaysNoOtherAndARestartLosesNothing(t *testing.T) {
	onThree(t, func(t *testing.T, b *bubble.Bubble) {
		b.Fresh.Takes(time.Hour, "version")
		run := b.Say(scene.Ann, "version @both").Run
		b.Sleep(5 * time.Second)
		matches(t, messageOf(t, b, run).Text(), `@fresh hasn't answered.*@fresh No answer yet.*✅ @prod kato`)
		b.Stop()
		b.Fresh.Takes(time.Second, "version")
		b.Nodes.Takes(time.Hour, "version") // The run can only succeed if @prod isn't asked again.
		b.Start()
		b.Ended(run, runs.Succeeded)
		matches(t, messageOf(t, b, run).Text(), `^✅ Both clusters answered`)

		_, text := result(t, b, "version @both", runs.Failed)
		matches(t, text, `❌ @prod .*didn't end within 2m.*✅ @fresh`)

		run = b.Say(scene.Ann, "version @both").Run
		b.Sleep(5 * time.Second)
		b.Press(scene.Ann, "Cancel", run)
		b.Ended(run, runs.Cancelled)
		matches(t, messageOf(t, b, run).Text(), `^🚫 Cancelled.*@prod No answer before the run ended.*✅ @fresh`)
		b.VerifyAudit()
	})
}

func TestAReloadAfterALongStopAsksAgainAndNamesARemovedCluster(t *testing.T) {
	onThree(t, func(t *testing.T, b *bubble.Bubble) {
		b.Fresh.Takes(time.Hour, "status")
		run := b.Say(scene.Ann, "status @both").Run
		b.Sleep(5 * time.Second)
		b.Stop()
		must(t, b.Nodes.SetRole("10.0.0.12", "dea", "FATAL"))
		b.Sleep(time.Hour)
		b.Fresh = nil // The next config lacks it.
		b.Reload(bubble.Config{})
		b.Ended(run, runs.Failed)
		matches(t, messageOf(t, b, run).Text(), `❌ @fresh No longer in alsbot's config.*⚠️ @prod`)
	})
}

// withSecondName gives the machines of @fresh the further name @far, with more keys, and puts that into the group @two.
func withSecondName(b *bubble.Bubble, keys string) {
	c := b.Fresh.Config("far")
	b.Reload(bubble.Config{More: fmt.Sprintf("  - {name: far, core: %q, user: %s, identity_file: %q, known_hosts: %q, %s}\n"+
		"groups: {two: [prod, far]}", c.Core, c.User, c.IdentityFile, c.KnownHosts, keys)})
}

func lastOf(t *testing.T, all []workspace.Message) workspace.Message {
	t.Helper()
	if len(all) == 0 {
		t.Fatal("there is no message")
	}
	return all[len(all)-1]
}

func TestAPrivateAnswerIsCompletedInADirectMessageAndCanBeShared(t *testing.T) {
	onThree(t, func(t *testing.T, b *bubble.Bubble) {
		withSecondName(b, "reads: private")
		matches(t, b.Say(scene.Ann, "version @two").Text, `Both clusters answered`)

		b.Fresh.Takes(30*time.Second, "version")
		b.Say(scene.Ann, "version @two")
		b.Sleep(5 * time.Second)
		matches(t, lastOf(t, b.Slack.Ephemerals(scene.Ann, scene.Prod)).Text(), `@far No answer yet.*✅ @prod.*direct message`)
		b.Sleep(time.Minute)
		direct := b.Slack.Messages(b.Slack.Direct(scene.Ann))
		answers := func(m workspace.Message) bool { return strings.Contains(m.Fallback, "version @two") }
		if len(direct) != 1 || slices.ContainsFunc(b.Slack.Messages(scene.Prod), answers) {
			t.Fatalf("there are %d direct messages, and the channels have:\n%s", len(direct), b.Transcript())
		}
		matches(t, direct[0].Text(), `^✅ Both clusters answered`)
		b.PressOn(scene.Ann, direct[0].Buttons()[len(direct[0].Buttons())-1], direct[0])
		matches(t, b.See("Both clusters answered").Text(), `✅ @far`)
	})
}

func TestAHiddenClusterStaysHidden(t *testing.T) {
	onThree(t, func(t *testing.T, b *bubble.Bubble) {
		withSecondName(b, "reads: channel, access: {viewer: [S0OPS]}")
		matches(t, b.Say(scene.Ann, "version @two").Text, `✅ @far`)
		matches(t, b.Say(scene.Dan, "output "+b.Runs()[0].ID).Text, `no run`)
		_, err := b.Slack.Say(t.Context(), scene.Ann, scene.Prod, "@alsbot version @two")
		must(t, err)
		b.Sleep(time.Minute)
		b.Ended(b.Say(scene.Dan, "version @two").Run, runs.Succeeded)
		b.See(`@prod answered`)
		if all := b.Runs(); len(all) != 3 || !all[1].Private {
			t.Errorf("the mention hasn't become a private run: there are %d", len(all))
		}
		for _, m := range append(b.Slack.Messages(scene.Prod), b.Slack.Ephemerals(scene.Dan, scene.Prod)...) {
			if strings.Contains(m.Text(), "far") {
				t.Errorf("everybody can read:\n%s", m.Text())
			}
		}
	})
}

func TestPatchStatusIsATableOfPatchesAndClusters(t *testing.T) {
	sweep.Slow(t)
	for _, profile := range []string{node.ALS13, node.ALS11} {
		t.Run(profile, func(t *testing.T) {
			o := bubble.Options{Fresh: true, Web: true, Nodes: node.Options{Profile: profile}, Config: bubble.Config{More: groups}}
			bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
				fix := node.Patch{ID: 90, Name: "tls-fix", Description: "TLS", Severity: "required", Roles: []string{"router"}}
				must(t, b.Nodes.Publish(fix))
				fix.Installed = []string{freshCore, "10.0.1.11", "10.0.1.12"}
				must(t, b.Fresh.Publish(fix))
				must(t, b.Nodes.Publish(node.Patch{ID: 91, Name: "eu-fix", Description: "EU", Severity: "required", Roles: fix.Roles}))
				_, text := result(t, b, "patch status @all", runs.Succeeded)
				matches(t, text, `@web .*security update.*PATCH\W+@prod\W+@fresh\W`)
				matches(t, text, `eu-fix\W+waiting\W+not offered.*tls-fix\W+waiting\W+installed`)
				if known, _ := b.Engine().Watched(t.Context(), "prod"); known.Patches == nil || known.Patches.Data.Patches.Waiting != 4 {
					t.Errorf("the health of @prod has the patches %+v", known.Patches)
				}

				fix.ID, fix.Name, fix.Installed = 92, "old-fix", append(fix.Installed, "10.0.0.10", "10.0.0.11", "10.0.0.12", "10.0.0.13")
				must(t, errors.Join(b.Nodes.Publish(fix), b.Fresh.Publish(fix)))
				_, text = result(t, b, "patch status @all", runs.Succeeded)
				matches(t, text, `Installed everywhere: 1 patch`)
				_, text = result(t, b, "patch status --all @all", runs.Succeeded)
				matches(t, text, `old-fix\W+installed\W+installed`)

				b.Fresh.SetDown(freshCore, true)
				_, text = result(t, b, "patch status @both", runs.Failed)
				matches(t, text, `eu-fix\W+waiting\W+unknown`)
			})
		})
	}
}

func TestAPlanSaysWhatEachClusterWouldDo(t *testing.T) {
	onThree(t, func(t *testing.T, b *bubble.Bubble) {
		b.Say(scene.Ann, `freeze --until 2h --reason "audit" @fresh`)
		_, text := result(t, b, "plan restart router @both", runs.Succeeded)
		matches(t, text, `@fresh has a warning. Nothing ran.*⚠️ @fresh Restart router.*frozen`)
		matches(t, text, `✅ @prod Restart router on @prod\. It needs 1 approval`)
		_, text = result(t, b, `plan restart mysql --node 10.0.0.11 --at "in 3 hours" @both`, runs.Failed)
		matches(t, text, `can't start on @fresh.*@prod .*It starts on`)
		if calls, _ := b.Nodes.Called("restart"); len(calls) > 0 {
			t.Errorf("a plan has restarted: %v", calls)
		}
	})
}

const procedures = `procedures:
  - {name: word, summary: print a word, effect: read, steps: [{name: print, on: core, run: [echo, "password=hunter2secret"]}]}
  - name: checked
    summary: stop at a failure
    effect: read
    steps:
      - {name: check, on: core, run: [sh, -c, "echo broken; exit 3"]}
      - {name: go on, on: core, run: [echo, went-on]}
      - {name: tidy, on: core, run: [echo, tidied], always: true}
`

func TestProceduresKeepTheirOrderAndTheirSecrets(t *testing.T) {
	bubble.Test(t, bubble.Options{Fresh: true, Config: bubble.Config{More: groups + procedures}}, func(t *testing.T, b *bubble.Bubble) {
		_, text := result(t, b, "word @both", runs.Succeeded)
		matches(t, text, `@prod “password=`)
		run, _ := result(t, b, "checked @both", runs.Failed)
		output := b.Say(scene.Dan, "output "+run).Text
		matches(t, output, `@prod \|   broken.*@prod \|   tidied.*@fresh \|   broken`)
		if all := b.Transcript() + output; strings.Contains(all, "went-on") || strings.Contains(all, "hunter2") {
			t.Errorf("a step after a failure has run, or a secret shows:\n%s", all)
		}
	})
}
