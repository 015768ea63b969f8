package app_test

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// namedByItsStart checks that an export has succeeded, has started at a time, and has that time in its archive's name.
func namedByItsStart(t *testing.T, b *bubble.Bubble, id string, start time.Time) {
	t.Helper()
	r := b.Ended(id, runs.Succeeded)
	if r.Started.Sub(start).Abs() > time.Minute {
		t.Errorf("run %s started at %s, want %s", id, r.Started, start)
	}
	if got, want := path.Base(r.Verdict.Archives[0].Path), r.Started.UTC().Format("-20060102T1504"); !strings.Contains(got, want) {
		t.Errorf("run %s started at %s and wrote %s", id, r.Started, got)
	}
}

// slowExport makes the first export take three hours.
type slowExport struct {
	executor.Runner
	begun *atomic.Bool
}

func (s slowExport) Run(ctx context.Context, t executor.Target, c executor.Command, sink executor.Sink) (executor.Exit, error) {
	exit, err := s.Runner.Run(ctx, t, c, sink)
	if slices.Contains(c.Argv, "export") && !s.begun.Swap(true) {
		time.Sleep(3 * time.Hour)
	}
	return exit, err
}

func TestAnArchiveIsNamedByItsStartAndKeepsItsApproval(t *testing.T) {
	sweep.Slow(t)
	o := bubble.Options{
		Config:  bubble.Config{More: "approval: {effects: [change], expires_after: 2h}"},
		Between: func(nodes executor.Runner) executor.Runner { return slowExport{nodes, new(atomic.Bool)} },
	}
	bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
		approvedLate := b.Say(scene.Ann, "export cluster").Run
		b.Sleep(time.Hour)
		b.Press(scene.Bob, "Approve", approvedLate)
		b.Sleep(time.Minute)
		queued := b.Say(scene.Ann, "export cluster --maintenance").Run
		b.Press(scene.Bob, "Approve", queued)

		at := time.Now().Add(20 * day)
		later := b.Say(scene.Ann, `export cluster --at "in 20d"`).Run
		if plan := b.Run(later).Plan.Text(); !strings.Contains(plan, "helion-export-prod-"+at.UTC().Format("20060102T150405Z")) {
			t.Errorf("the plan doesn't name the archive by %s:\n%s", at, plan)
		}
		b.Press(scene.Bob, "Approve", later)

		b.Sleep(4 * time.Hour)
		namedByItsStart(t, b, approvedLate, bubble.Monday.Add(time.Hour))
		namedByItsStart(t, b, queued, bubble.Monday.Add(4*time.Hour))
		b.Stop()
		b.SleepUntil(at.Add(5 * time.Minute))
		b.Start()
		namedByItsStart(t, b, later, at.Add(5*time.Minute))
	})
}

func TestRunsAreFilteredByWhenTheyRan(t *testing.T) {
	sweep.Slow(t)
	converse(t, bubble.Config{}, func(c talk) {
		early := c.succeeds("maintenance on")
		night := c.approved(`restart router --at "in 3d"`)
		waiting := c.shows(`maintenance off --at "in 9d"`, "Starts on")
		c.must(c.Nodes.Fault("fatal", "router"))
		c.Sleep(3*day + time.Hour)
		c.Ended(night, runs.Failed)
		recent := c.succeeds("version")
		for command, want := range map[string][]string{
			"runs failed --since yesterday":       {night},
			"runs failed --since yesterday @prod": {night},
			"runs failed --since 10m":             nil,
			"runs --by U0ANN --since yesterday":   {recent, night},
			"runs --by U0ANN --since 4d":          {recent, night, waiting, early},
		} {
			list := c.Do(command).Pre
			for _, id := range []string{early, night, waiting, recent} {
				if n := strings.Count(list, id); n > 1 || (n == 1) != slices.Contains(want, id) {
					t.Errorf("`%s` has run %s %d times:\n%s", command, id, n, list)
				}
			}
		}
	})
}
