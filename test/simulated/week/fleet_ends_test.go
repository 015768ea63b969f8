package week

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
)

// This file checks that every run on a group ends, that its end is true, and that its requester is told.

func (f *fleet) checkEnds() {
	messages := f.Slack.Messages(scene.Prod)
	for _, r := range f.requests {
		if run := f.Run(r.id); !run.State.Final() {
			f.fail("%s never ends: it is %s", r, run.State)
		}
	}
	for _, seq := range f.sequences {
		f.checkSequence(seq)
		if first := seq.memberOn(seq.clusters[0]); first != nil {
			seq.began = first.began
		}
		f.checkTold(seq.request, f.Run(seq.id), messages)
	}
}

// checkSequence checks that a sequence has succeeded if and only if all its clusters have, and that it hasn't stopped for nothing.
func (f *fleet) checkSequence(seq *change) {
	run, n := f.Run(seq.id), f.doneBy(seq, time.Now())
	whole := n == len(seq.clusters)
	noneFailed := !whole && seq.memberOn(seq.clusters[n]) == nil
	switch {
	case whole != (run.State == runs.Succeeded):
		f.fail("%s is %s, with a success on %d of %d clusters", seq, run.State, n, len(seq.clusters))
	case noneFailed && seq.refused == "" && !f.obstructed(seq.clusters[n], span{seq.asked, run.Ended.Add(1)}):
		f.fail("%s has stopped before @%s, and nothing was in its way: %s", seq, seq.clusters[n], run.Why())
	}
	f.note(wentThrough, whole && n > 1)
	f.note(stoppedEarly, len(seq.members) < len(seq.clusters))
}

// obstructed reports whether something may have kept a run on a cluster from being requested or from starting during a time.
func (f *fleet) obstructed(name string, during span) bool {
	return f.frozenIn(name, during) || slices.ContainsFunc(f.upsets, func(t time.Time) bool { return during.overlaps(span{t, t.Add(1)}) })
}

// checkNights checks that the schedule has run on each cluster of its group, in every night in which nothing was in its way.
func (f *fleet) checkNights() {
	for slot, clusters := range f.nights {
		ran := 0
		for _, name := range clusters {
			if slices.ContainsFunc(f.changes, func(c *change) bool {
				return c.schedule != "" && c.target == name && c.at.Equal(slot) && f.succeeded(c)
			}) {
				ran++
			} else if !f.obstructed(name, span{slot.Add(-time.Hour), slot.Add(time.Hour)}) {
				f.fail("the schedule didn't run on @%s at %s", name, f.clock(slot))
			}
		}
		f.note(quietNight, ran == len(clusters))
	}
}

// read has somebody read the status of a group. The answer must come although a cluster is down, and name every cluster truly.
func (f *fleet) read(group string) {
	id := f.say(scene.Dan, "status @"+group).Run
	if id == "" {
		return
	}
	f.requests[id] = &request{id: id, command: "status @" + group}
	f.Sleep(5 * time.Second)
	text := ""
	for _, m := range f.Slack.Messages(scene.Prod) {
		if m.Thread == "" && strings.Contains(m.Fallback, id) {
			text = m.Text()
		}
	}
	for _, name := range f.now.members[group] {
		down, row := f.down[name] > 0, `(✅|⚠️) @`+name+`\s`
		if down {
			row = `❌ @` + name + `\s+Unreachable`
		}
		if !regexp.MustCompile(row).MatchString(text) || down && strings.HasPrefix(text, "✅") {
			f.fail("the answer to run %s is wrong about @%s: %s", id, name, text)
		}
		f.note(readDeadCluster, f.down[name] > 0)
	}
}
