package promotion

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs"
	"alsbot/sim/bubble"
	"alsbot/sim/direct"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

// team has the ALS clusters @prod and @fresh, which gets the patches first.
type team struct {
	*bubble.Bubble
	t *testing.T
}

// withTeam runs a test in which both clusters lack the patches one and two.
func withTeam(t *testing.T, o bubble.Options, test func(team)) {
	t.Helper()
	t.Parallel()
	o.Fresh = true
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		m.offer(b.Nodes, "one", "two")
		m.offer(b.Fresh, "one", "two")
		test(m)
	})
}

func (m team) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// offer sets the list of a cluster's patches. Those that it already had keep their state.
func (m team) offer(c *direct.Cluster, names ...string) {
	m.t.Helper()
	m.must(c.Update(func(s *node.State) {
		s.Patches = slices.DeleteFunc(s.Patches, func(p *node.Patch) bool { return !slices.Contains(names, p.Name) })
		for i, name := range names {
			if !slices.ContainsFunc(s.Patches, func(p *node.Patch) bool { return p.Name == name }) {
				s.Patches = append(s.Patches, &node.Patch{ID: i + 1, Name: name, Description: "A fix.", Severity: "optional",
					Roles: []string{"dea"}})
			}
		}
	}))
}

// has checks which patches some node of @prod has.
func (m team) has(want string) {
	m.t.Helper()
	var names []string
	m.must(m.Nodes.Update(func(s *node.State) {
		for _, p := range s.Patches {
			if len(p.Installed) > 0 {
				names = append(names, p.Name)
			}
		}
	}))
	if got := strings.Join(names, " "); got != want {
		m.t.Errorf("@prod has the patches %q, and should have %q", got, want)
	}
}

func (m team) says(text, pattern string) {
	m.t.Helper()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(text) {
		m.t.Errorf("%q is missing in:\n%s", pattern, text)
	}
}

// request has Ann request a command, and returns its run and what approvers read.
func (m team) request(command string) (id, text string) {
	m.t.Helper()
	answer := m.Say(scene.Ann, command)
	if answer.Run == "" {
		m.t.Fatalf("%s became no run: %s", command, answer.Text)
	}
	m.Sleep(time.Minute)
	message, ok := m.Offering(scene.Bob, "Approve", "run "+answer.Run)
	if !ok {
		m.t.Fatalf("nobody is asked to approve %s: %s", command, m.Run(answer.Run).Why())
	}
	return answer.Run, message.Text()
}

func (m team) approve(id string, want runs.State) runs.Run {
	m.t.Helper()
	m.Press(scene.Bob, "Approve", "run "+id)
	return m.Ended(id, want)
}

// do has a command requested and approved. It has to succeed.
func (m team) do(command string) string {
	m.t.Helper()
	id, _ := m.request(command)
	return m.approve(id, runs.Succeeded).ID
}

// refused checks that a command gets a refusal at once, and becomes no run.
func (m team) refused(command, pattern string) {
	m.t.Helper()
	before := len(m.Runs())
	m.says(m.Say(scene.Ann, command).Text, pattern)
	if len(m.Runs()) > before {
		m.t.Errorf("%s became a run", command)
	}
}

// stops checks that a command fails before anybody is asked to approve it.
func (m team) stops(command, pattern string) {
	m.t.Helper()
	m.says(m.Ended(m.Say(scene.Ann, command).Run, runs.Failed).Why(), pattern)
}

func TestProductionGetsExactlyThePatchesOfStaging(t *testing.T) {
	sweep.Slow(t)
	for _, profile := range []string{node.ALS10, node.ALS11, node.ALS13} {
		for _, flags := range []string{"", "--first"} {
			t.Run(profile+flags, func(t *testing.T) {
				withTeam(t, bubble.Options{Nodes: node.Options{Profile: profile}}, func(m team) {
					first, text := m.request("patch install @fresh")
					m.says(text, "Not installed anywhere else")
					m.approve(first, runs.Succeeded)
					m.Sleep(time.Minute)
					if _, ok := m.Offering(scene.Ann, "Do the same on…", first); !ok {
						t.Errorf("the success offers nothing:\n%s", m.Transcript())
					}
					m.offer(m.Nodes, "one", "two", "three")
					id, text := m.request("patch install @prod --like " + first + " " + flags)
					m.says(text, `Install one and two.*restart more than once: dea.*Already on @fresh since`)
					m.offer(m.Nodes, "one", "two", "three", "four")
					if r := m.approve(id, runs.Succeeded); r.Verdict.Concern {
						t.Errorf("the run ends with a warning: %s", r.Verdict.Summary)
					}
					m.has("one two")
					m.Sleep(time.Minute)
					if _, back := m.Offering(scene.Ann, "Do the same on…", "run "+id); back {
						t.Error("production offers to do the same on staging")
					}
				})
			})
		}
	}
}

func TestAPatchThatIsGoneStopsTheRequestAndTheStart(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		like := "patch install @prod --like " + m.do("patch install @fresh")
		id, _ := m.request(like + ` --at "in 2h"`)
		m.Press(scene.Bob, "Approve", id)
		m.offer(m.Nodes, "one")
		m.stops(like, "doesn't offer two")
		m.Sleep(3 * time.Hour)
		m.says(m.Ended(id, runs.Void).Why(), "doesn't offer two")
		m.has("")
	})
}

func TestWhatTheClusterHasIsLeftOut(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		like := "patch install @prod --like " + m.do("patch install @fresh")
		m.do("patch install one @prod")
		id, text := m.request(like)
		m.says(text, "Install two.*Left out: one is installed already")
		m.approve(id, runs.Succeeded)
		m.says(m.Ended(m.Say(scene.Ann, like).Run, runs.Succeeded).Verdict.Summary, "Nothing to do: one is installed already, two is")
	})
}

func TestAFailureLeavesTheNextPatchForARetry(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		id, _ := m.request("patch install @prod --like " + m.do("patch install @fresh"))
		m.offer(m.Nodes, "one", "two", "three")
		m.must(m.Nodes.Fault("manifest", "1"))
		r := m.approve(id, runs.Failed)
		m.says(r.Next.Text, "--like")
		if r.Steps[1].Sent {
			t.Error("the second patch has followed a failure")
		}
		m.must(m.Nodes.Fault("manifest", ""))
		m.do("retry " + id)
		m.has("one two")
	})
}

func TestOnlyASuccessOfTheSameCommandIsAProof(t *testing.T) {
	withTeam(t, bubble.Options{Web: true}, func(m team) {
		const like = "patch install @prod --like "
		id, _ := m.request("patch install @fresh")
		m.refused(like+id, "hasn't ended yet")
		m.Say(scene.Ann, "cancel "+id)
		m.refused(like+id, "hasn't succeeded")
		m.refused(like+m.Ended(m.Say(scene.Ann, "plan patch install @fresh").Run, runs.Succeeded).ID, "installed nothing")
		m.refused(like+m.Ended(m.Say(scene.Ann, "status @fresh").Run, runs.Succeeded).ID, "was .?status")
		m.refused(like+"nosuchrun0", "There is no run")
		id = m.do("patch install @fresh")
		m.refused(like+id+" one", "--like takes exactly")
		m.refused("patch install @web --like "+id, "was .?patch install.?, and this is .?os patch")
		m.refused("patch install @all --like "+id, "and this is .?os patch")
		m.refused("os patch @web --all --like "+id, "--like takes exactly")
	})
}

func TestAnotherReleaseNeedsItsOwnProof(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		id := m.do("patch install @fresh")
		m.must(m.Nodes.Update(func(s *node.State) {
			for _, n := range s.Nodes {
				n.Version = "1.2.7"
			}
		}))
		m.stops("patch install @prod --like "+id, "@prod has kato 1.2.7, and run "+id)
	})
}

func TestARevertTakesTheProofBack(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		like := "patch install @prod --like " + m.do("patch install @fresh")
		waiting, _ := m.request(like)
		m.do("patch revert two @fresh")
		m.refused(like, "two has been reverted")
		m.says(m.approve(waiting, runs.Void).Why(), "two has been reverted")
		_, text := m.request("patch install @prod")
		m.says(text, `Partly on @fresh \(1 of 2\)`)
		m.has("")
	})
}

func TestAPatchThatWasInstalledByHandIsFirstSeen(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		m.Ended(m.Say(scene.Ann, "patch status @fresh").Run, runs.Succeeded)
		m.must(m.Fresh.Update(func(s *node.State) {
			for ip := range s.Nodes {
				s.Patches[0].Installed = append(s.Patches[0].Installed, ip)
			}
		}))
		m.Ended(m.Say(scene.Ann, "patch status @fresh").Run, runs.Succeeded)
		_, text := m.request("patch install one @prod")
		m.says(text, "Already on @fresh, first seen ")
	})
}

func TestTheHealthOfStagingIsShownAndVoidsNoApproval(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		like := "patch install @prod --like " + m.do("patch install @fresh")
		id, text := m.request(like)
		if strings.Contains(text, "unreachable") {
			t.Errorf("@fresh is up:\n%s", text)
		}
		m.Fresh.SetDown(m.Run(m.Runs()[1].ID).Cluster.CoreIP(), true)
		m.Ended(m.Say(scene.Ann, "status @fresh").Run, runs.Failed)
		m.Sleep(10 * time.Minute)
		m.says(m.Engine().Promotion(m.t.Context(), m.Run(id)).Elsewhere, "@fresh isn't healthy: unreachable")
		m.approve(id, runs.Succeeded)
	})
}

func TestAHiddenClusterIsNeverNamed(t *testing.T) {
	hidden := bubble.Config{Cluster: "access: {viewer: [S0LEADS], operator: [" + scene.Cat + "]}"}
	withTeam(t, bubble.Options{Config: hidden}, func(m team) {
		id := m.Do("patch install @prod").Run
		m.Sleep(time.Minute)
		m.approve(id, runs.Succeeded)
		m.refused("patch install @fresh --like "+id, "There is no run")
		open, text := m.request("patch install @fresh")
		if regexp.MustCompile(`@prod|anywhere else`).MatchString(text) {
			t.Errorf("the request tells of another cluster:\n%s", text)
		}
		like := model.Request{Operation: "patch install", Flags: map[string][]string{model.FlagLike: {m.approve(open, runs.Succeeded).ID}}}
		f, err := m.Engine().Form(m.t.Context(), runs.Principal{Source: runs.FromSlack, ID: scene.Ann}, like, scene.Prod)
		if err == nil || strings.Contains(err.Error(), "prod") {
			t.Errorf("Ann may choose from %q (%v)", f.Clusters, err)
		}
		f, err = m.Engine().Form(m.t.Context(), runs.Principal{Source: runs.FromSlack, ID: scene.Cat}, like, scene.Prod)
		if err != nil || !slices.Equal(f.Clusters, []string{"prod"}) || f.Request.Cluster != "prod" || len(f.Groups) > 0 {
			t.Errorf("Cat may choose from %q and %q (%v)", f.Clusters, f.Groups, err)
		}
	})
}

func TestOneClusterHearsOfNoOther(t *testing.T) {
	t.Parallel()
	bubble.Test(t, bubble.Options{Web: true}, func(t *testing.T, b *bubble.Bubble) {
		team{b, t}.do("patch install @prod")
		b.Sleep(time.Minute)
		if _, offered := b.Offering(scene.Ann, "Do the same on…", ""); offered || strings.Contains(b.Transcript(), "anywhere else") {
			t.Errorf("there is no other ALS cluster:\n%s", b.Transcript())
		}
	})
}

func TestARenamedClusterKeepsItsPatches(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		m.do("patch install @prod")
		m.Reload(bubble.Config{Name: "live", Cluster: "formerly: prod"})
		_, text := m.request("patch install @fresh")
		m.says(text, "Already on @live since")
	})
}

func TestAScheduleTakesNoLike(t *testing.T) {
	cfg := &config.Config{Clusters: []config.Cluster{{Name: "prod"}},
		Schedules: []config.Schedule{{Name: "again", Cluster: "prod", Command: "patch install --like k3v9t2k3v9"}}}
	if bad := jobs.CheckCommands(cfg); len(bad) != 1 || !strings.Contains(bad[0].Text, "leave out --like") {
		t.Errorf("the problems are %v", bad)
	}
}

func TestAnApprovedRequestOutlivesTheRunThatItIsLike(t *testing.T) {
	sweep.Slow(t)
	withTeam(t, bubble.Options{Config: bubble.Config{Store: "keep_runs: 1h"}}, func(m team) {
		like := "patch install @prod --like " + m.do("patch install one @fresh")
		m.do("patch install two @fresh")
		id, _ := m.request(like + ` --at "in 30h"`)
		m.Press(scene.Bob, "Approve", id)
		m.Sleep(26 * time.Hour)
		m.refused(like, "There is no run")
		m.Sleep(5 * time.Hour)
		m.Ended(id, runs.Succeeded)
		m.has("one")
	})
}

func TestASequenceTakesAProofAndIsNone(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		first := m.do("patch install one @fresh")
		sequence := m.Say(scene.Ann, "patch install @all --like "+first).Run
		m.Sleep(time.Minute)
		member := m.approve(m.Run(sequence).Members[0].Run, runs.Succeeded)
		m.Ended(sequence, runs.Succeeded)
		m.has("one")
		if _, offered := m.Offering(scene.Ann, "Do the same on…", "run "+member.ID); offered {
			t.Error("the member of a sequence offers to do the same")
		}
		m.refused("patch install @prod --like "+sequence, "was for a group")
	})
}
