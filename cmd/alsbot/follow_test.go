package main

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

var askedAt = time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)

func TestOnlyASlowRunIsNarrated(t *testing.T) {
	t.Parallel()
	type seen struct {
		state     runs.State
		ended, at int // in milliseconds since the request
	}
	for name, tt := range map[string]struct {
		seen []seen
		want string
	}{
		"quick":            {[]seen{{runs.Planned, 0, 0}, {runs.Running, 0, 300}, {runs.Succeeded, 500, 600}}, ""},
		"quick, seen late": {[]seen{{runs.Running, 0, 900}, {runs.Succeeded, 999, 1200}}, ""},
		"a quick failure":  {[]seen{{runs.Planned, 0, 0}, {runs.Failed, 200, 300}}, "run r1: failed\n"},
		"slow": {[]seen{{runs.Planned, 0, 0}, {runs.Running, 0, 1000}, {runs.Running, 0, 1300}, {runs.Succeeded, 1400, 1600}},
			"accepted\nrun r1: running\nrun r1: succeeded\n"},
		"slow, seen at its end": {[]seen{{runs.Succeeded, 1000, 1200}}, "accepted\nrun r1: succeeded\n"},
		"approved at once": {[]seen{{runs.Awaiting, 0, 300}, {runs.Succeeded, 800, 900}},
			"accepted\nrun r1: awaiting_approval\nrun r1: succeeded\n"},
	} {
		var out, got strings.Builder
		n := narrator{out: &out, accepted: "accepted"}
		for _, s := range tt.seen {
			r := runs.Run{ID: "r1", State: s.state, Asked: askedAt, Ended: askedAt.Add(time.Duration(s.ended) * time.Millisecond)}
			n.showState(r, askedAt.Add(time.Duration(s.at)*time.Millisecond))
		}
		for line := range strings.Lines(out.String()) {
			if !strings.HasPrefix(line, "Waiting for an approver") {
				got.WriteString(line)
			}
		}
		if got.String() != tt.want {
			t.Errorf("%s: got %q, want %q", name, got.String(), tt.want)
		}
	}
}

func TestALongStepIsShownWithItsBytes(t *testing.T) {
	t.Parallel()
	r := runs.Run{Steps: []runs.StepRecord{
		{Started: askedAt, Ended: askedAt}, {Step: model.Step{Name: "export", Node: "10.0.0.11"}, Started: askedAt}, {},
	}}
	var out strings.Builder
	n := narrator{out: &out}
	for _, s := range []struct {
		seconds int
		bytes   int64
	}{{0, 0}, {1, 0}, {2, 0}, {4, 10 << 20}, {7, 20 << 20}, {34, 30 << 20}, {90, 30 << 20}} {
		now := askedAt.Add(time.Duration(s.seconds) * time.Second)
		n.step("r1", longStep(r, now), s.bytes, now)
	}
	const step = "run r1: step 2/3: export on 10.0.0.11"
	if want := step + "\n" + step + ", 10 MiB written\n" + step + ", 30 MiB written\n"; out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}
