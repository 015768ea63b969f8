package week

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// This file checks the first two properties: what may start, and in which order.

// observe checks the runs that have begun since its last call. It is called before and after each act, so the record is
// as it was when they began.
func (w *week) observe() {
	w.meetRuns()
	for _, c := range w.wire.news() {
		r := w.requests[c.run]
		switch {
		case w.followers[c.run]:
		case r == nil:
			w.fail("nobody has asked for run %s, which sent `%s`", c.run, c.line)
		case r.began.IsZero():
			w.begin(r, c.at)
		case r != w.started[len(w.started)-1]:
			w.fail("%s sent `%s` after %s had begun", r, c.line, w.started[len(w.started)-1])
		}
	}
}

// meetRuns adds to the record the changes that alsbot has requested by itself. The store only says what they are.
func (w *week) meetRuns() {
	if !w.Running() {
		return
	}
	for _, run := range slices.Backward(w.RunsSince(w.met)) {
		if w.requests[run.ID] != nil || run.Effect == model.Read {
			continue
		}
		if run.By == runs.System && w.requests[run.After] != nil {
			w.followers[run.ID] = true
			continue
		}
		r := &request{id: run.ID, asked: run.Asked}
		if old := w.requests[run.Replaces]; old != nil {
			r.command, r.by, r.schedule, r.at, r.glass, old.repeated = old.command, old.by, old.schedule, old.at, old.glass, r
			w.tellAt(run.Asked, "alsbot repeats %s as run %s: %s", old, r.id, run.Changed)
		} else if i := w.rankOf(run.By.ID); i >= 0 && run.By.Source == runs.FromSchedule {
			r.command, r.schedule, r.at = w.nightly[i].command, run.By.ID, w.slotOn(run.Slot)
		} else {
			w.fail("nobody has asked for run %s (%s)", run.ID, run.Text)
		}
		w.requests[r.id] = r
	}
	w.met = time.Now()
}

func (w *week) rankOf(name string) int {
	return slices.IndexFunc(w.nightly, func(s schedule) bool { return s.name == name })
}

func (w *week) begin(r *request, at time.Time) {
	r.began, r.rank = at.In(w.zone), w.rankOf(r.schedule)
	w.tellAt(at, "%s STARTS", r)
	if why := cmp.Or(w.lacksConsent(r), w.frozen(r, at), w.badTime(r), w.repeats(r)); why != "" {
		w.fail("%s started although %s", r, why)
	}
	r.due = slices.MaxFunc([]time.Time{r.at, r.approved, r.asked}, time.Time.Compare)
	if r.schedule != "" {
		r.due = r.at
	}
	if opened := w.window.opened(r.began); w.windowed(r) && opened.After(r.due) {
		r.due = opened
		w.seen[startedInWindow]++
	}
	w.checkOrder(r)
	w.started = append(w.started, r)
	w.note(startedApproved, len(r.votes) > 0)
	w.note(startedByGlass, w.breaksGlass(r))
	w.note(backedUpFrozen, slices.ContainsFunc(w.freezes, func(f *freeze) bool { return f.holds(at) }))
}

func (w *week) breaksGlass(r *request) bool { return r.glass && w.glass }

func (w *week) needsApproval(r *request) bool {
	return restarts(r.command) && r.schedule == "" && !w.breaksGlass(r)
}

func (w *week) windowed(r *request) bool { return restarts(r.command) && !w.breaksGlass(r) }

// lacksConsent says whose consent or rights a run lacks now; "" if it has all.
func (w *week) lacksConsent(r *request) string {
	counted := slices.DeleteFunc(slices.Clone(r.votes), func(id string) bool { return id == r.by || !w.member(approverGroup, id) })
	switch {
	case r.refused != "":
		return "it was " + r.refused
	case r.schedule == "" && !w.member(operatorGroup, r.by):
		return nameOf(r.by) + ", who requested it, is no operator"
	case w.needsApproval(r) && len(counted) < w.quorum:
		return fmt.Sprintf("it needs %d approvals of present approvers, and has %d", w.quorum, len(counted))
	}
	return ""
}

// frozen says which freeze forbids a run at a time; "" if none does.
func (w *week) frozen(r *request, at time.Time) string {
	for _, f := range w.freezes {
		if f.holds(at) && (!f.backups || r.command != export) {
			return fmt.Sprintf("the freeze %q holds until %s", f.reason, w.clock(f.until))
		}
	}
	return ""
}

// latest is how long after its --at a restart may still begin: two hours behind other runs, and ten minutes after its turn.
const latest = 2*time.Hour + 10*time.Minute

// badTime says why a run shouldn't have begun when it did; "" if the time was right.
func (w *week) badTime(r *request) string {
	switch {
	case r.began.Before(r.at):
		return "its time is " + w.clock(r.at)
	case w.windowed(r) && !w.window.open(r.began):
		return fmt.Sprintf("the window %s is closed", w.window)
	case r.schedule == "" && !r.at.IsZero() && restarts(r.command) && r.began.Sub(r.at) > latest:
		return "its time was " + w.clock(r.at)
	}
	return ""
}

// repeats says which run has already done what a run is about to do; "" if none has.
func (w *week) repeats(r *request) string {
	for _, other := range w.started {
		switch {
		case other.command != r.command || other.schedule != r.schedule:
		case r.schedule != "" && other.at.Equal(r.at):
			return fmt.Sprintf("%s had the same slot", other)
		case w.needsApproval(r) && other.began.After(r.asked) && (r.at.IsZero() || other.at.IsZero() || r.at.Equal(other.at)):
			return fmt.Sprintf("%s has done the same since the request", other)
		}
	}
	return ""
}

// checkOrder checks that no run has overtaken a run that begins now.
func (w *week) checkOrder(r *request) {
	for _, earlier := range w.started {
		if w.goesFirst(r, earlier) {
			w.fail("%s, due %s, was overtaken by %s, due %s", r, w.clock(r.due), earlier, w.clock(earlier.due))
		}
		w.note(dueTogether, r.due.Equal(earlier.due))
	}
}

// checkNothingToDo checks that a run for a certain time found nothing to do only after the runs before it had ended.
func (w *week) checkNothingToDo(r *request, ended time.Time) {
	if r.at.IsZero() || restarts(r.command) {
		return
	}
	r.due, r.rank = r.at, w.rankOf(r.schedule)
	for _, other := range w.started {
		if w.goesFirst(other, r) && w.Run(other.id).Ended.After(ended) {
			w.fail("%s found nothing to do at %s, before %s had ended", r, w.clock(ended), other)
		}
	}
}

// goesFirst reports whether a run must start before another. If the config has changed under one of them, the record can't tell.
func (w *week) goesFirst(a, b *request) bool {
	unsure := func(r *request) bool { return r.asked.Before(w.reordered) && (restarts(r.command) || r.schedule != "") }
	return !unsure(a) && !unsure(b) && cmp.Or(a.due.Compare(b.due), a.asked.Compare(b.asked), cmp.Compare(a.rank, b.rank)) < 0
}

// checkNodeRanEachOnce checks that no run has sent a command twice, and that kato has changed nothing more often than it was told to.
func (w *week) checkNodeRanEachOnce() {
	sent, times := map[command]bool{}, map[string]int{}
	for _, c := range w.wire.commands {
		same := command{run: c.run, node: c.node, line: c.line}
		if sent[same] {
			w.fail("run %s sent `%s` to %s twice", c.run, c.line, c.node)
		}
		sent[same] = true
		times[c.line]++
	}
	calls, err := w.Nodes.Calls()
	w.must(err)
	for _, call := range calls {
		line := "kato " + strings.Join(call.Argv, " ")
		for _, change := range []string{"restart", "data export", "patch install", maintenanceOn, maintenanceOff} {
			if !strings.HasPrefix(line, "kato "+change) {
				continue
			}
			if times[line]--; times[line] < 0 {
				w.fail("`%s` ran at %s, which is once more than it was sent", line, w.clock(call.At))
			}
		}
	}
}
