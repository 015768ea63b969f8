package releases

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// continued has the releases whose started runs go on.
var continued = []string{"1.6.0", "2.0.0", lastRelease}

// What was open when alsbot was updated goes on: approved commands, requests, and the commands that a recent release has started.
// Those that an older one has started end as lost.
func TestOpenRunsGoOn(t *testing.T) {
	sweep.Slow(t)
	for _, release := range releases(t) {
		t.Run(release, func(t *testing.T) {
			s := play(t, release)
			var open []record
			for _, raw := range stored(t, s.path("alsbot.db"))["runs"] {
				var r record
				s.check(json.Unmarshal(raw, &r))
				if !r.ended() {
					open = append(open, r)
				}
			}
			slices.SortFunc(open, func(a, b record) int { return inTurn(a) - inTurn(b) })
			s.mountAtBoot()
			s.start()
			paused := s.paused()
			rest := open
			if !slices.Contains(continued, release) {
				rest = s.losesStarted(open)
			}
			for _, r := range rest {
				s.goesOn(r)
			}
			if n := s.paused(); n > paused {
				t.Errorf("the paused schedule ran %d times", n-paused)
			}
			if states := strings.Join(states(open), " "); states != "awaiting_approval queued running" {
				t.Errorf("the fixture has runs that are %s", states)
			}
		})
	}
}

// losesStarted checks that the started runs have ended, acknowledges the lost ones, and returns the other runs.
func (s *stage) losesStarted(open []record) (rest []record) {
	s.t.Helper()
	for _, r := range open {
		if r.State != "running" || len(r.Members) > 0 {
			rest = append(rest, r)
			continue
		}

		if r.Effect == "read" { // A read leaves nothing to acknowledge.
			s.endsForItsAge(r.ID, "failed")
			continue
		}

		s.endsForItsAge(r.ID, "lost")
		_, err := s.Workspace.Say(s.t.Context(), scene.Ann, scene.Fresh, "/als acknowledge "+r.ID)
		s.check(err)
	}

	if len(rest) == len(open) {
		s.t.Error("the fixture has no started run")
	}
	return rest
}

// endsForItsAge waits until a run has ended in a state, because the release that started it is too old.
func (s *stage) endsForItsAge(id, state string) {
	s.t.Helper()
	if r := s.reaches(id, state); !strings.Contains(r.Trouble, "continues only the runs of 1.6.0 or later") {
		s.t.Errorf("%s has ended for another reason: %s", r.Text, r.Trouble)
	}
}

// mountAtBoot adds the disks of the open `relocate` requests to fstab. The older fixtures have mounted them by hand, which alsbot now refuses.
func (s *stage) mountAtBoot() {
	for _, ip := range []string{"10.0.0.11", "10.0.0.12"} {
		s.check(s.Cluster.Mount(ip, "/mnt/ebs", &node.Mount{Device: "/dev/vdb", Type: "ext4", Options: "rw"}))
	}
}

// paused counts the runs of the schedule that is paused. It would run every ten seconds.
func (s *stage) paused() (n int) {
	for _, r := range s.runs() {
		if r.By.ID == "paused" {
			n++
		}
	}
	return n
}

func states(all []record) (states []string) {
	for _, r := range all {
		states = append(states, r.State)
	}
	slices.Sort(states)
	return slices.Compact(states)
}

// inTurn orders requests so that none changes what another one is about.
func inTurn(r record) int {
	for i, text := range []string{"patch install --no-restart", "export ", "maintenance on", "patch update @"} {
		if strings.HasPrefix(r.Text, text) {
			return i + 1
		}
	}
	return 0
}

// goesOn holds that a run that was open goes on. If it has to be approved anew, its approvers hear
// why.
func (s *stage) goesOn(was record) {
	s.t.Helper()
	if len(was.Members) > 0 {
		s.sequenceGoesOn(was)
		return
	}
	now := s.run(was.ID)
	if was.State == "queued" && now.State == "awaiting_approval" || now.Changed != "" {
		s.t.Logf("%s is to be approved anew: %s", was.Text, now.Changed)
		if !strings.Contains(now.Changed, "alsbot was updated") || reflect.DeepEqual(was.Plan, now.Plan) {
			s.t.Errorf("%s is to be approved anew, because %q; its steps were\n%v, and are\n%v", was.Text, now.Changed, was.Plan, now.Plan)
		}
		s.await("a mention of those who approve "+was.Text, func() bool { return s.mentioned(was.ID) })
	}
	if now.State == "awaiting_approval" {
		s.approve(was.ID)
	}
	windowed := strings.HasSuffix(was.Text, "@prod")
	now = s.run(was.ID)
	if !windowed || now.State != "queued" {
		now = s.reaches(was.ID)
	}
	if now.State != "queued" && now.State != "succeeded" {
		s.t.Errorf("%s was %s, and is %s: %s%s", was.Text, was.State, now.State, now.Trouble, now.Verdict.Summary)
	}
}

// sequenceGoesOn approves the remaining runs of an open sequence, which then has to succeed.
func (s *stage) sequenceGoesOn(was record) {
	s.t.Helper()
	for i := range was.Members {
		var member string
		s.await("the next run of "+was.Text, func() bool {
			member = s.run(was.ID).Members[i].Run
			return member != ""
		})
		if s.reaches(member, "awaiting_approval", "succeeded").State != "succeeded" {
			s.approve(member)
		}
		s.reaches(member, "succeeded")
	}
	s.reaches(was.ID, "succeeded")
}

// mentioned reports whether the thread of a request mentions those who can approve it.
func (s *stage) mentioned(id string) bool {
	request, ok := s.offering(id, "approve")
	return ok && slices.ContainsFunc(s.Workspace.Thread(scene.Approve, request.TS), func(m workspace.Message) bool {
		return m.TS != request.TS && strings.Contains(string(m.Blocks), "S0LEADS")
	})
}
