package week

import (
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// This file checks the third property: every accepted run ends, and its requester is told.

// checkEnds waits for the runs that people have requested, and checks what Slack shows of their ends.
func (w *week) checkEnds() {
	asked := slices.SortedFunc(maps.Values(w.requests), func(a, b *request) int { return a.asked.Compare(b.asked) })
	limit := time.Now().Add(4 * day) // No window stays closed for longer.
	for _, r := range asked {
		for !w.Run(r.id).State.Final() {
			if time.Now().After(limit) {
				w.fail("%s never ends: it is %s", r, w.Run(r.id).State)
			}
			w.pass(time.Now().Add(6 * time.Hour))
		}
	}
	w.pass(time.Now().Add(5 * time.Minute))
	messages := w.Slack.Messages(scene.Prod)
	for _, r := range asked {
		run := w.Run(r.id)
		if nothingToDo(run) {
			w.checkNothingToDo(r, run.Ended)
		} else if run.State == runs.Succeeded && r.began.IsZero() {
			w.fail("%s has succeeded, and no node has heard of it", r)
		}
		if r.schedule == "" {
			w.checkTold(r, run, messages)
		}
	}
}

func nothingToDo(r runs.Run) bool {
	return r.Verdict != nil && strings.HasPrefix(r.Verdict.Summary, "Nothing to do")
}

// checkTold checks that a run's message shows its end, and that the requester was mentioned unless the end came at once or by their wish.
func (w *week) checkTold(r *request, run runs.Run, messages []workspace.Message) {
	i := slices.IndexFunc(messages, func(m workspace.Message) bool {
		head, _, _ := strings.Cut(strings.ToLower(m.Fallback), ". ") // The rest may be about other runs.
		return m.Thread == "" && strings.HasSuffix(head, "run "+r.id) && strings.Contains(head, string(run.State))
	})
	if i < 0 {
		w.fail("%s is %s, and no message in #prod says so", r, run.State)
	}
	if run.Ended.Sub(r.asked) <= time.Minute || run.State == runs.Cancelled {
		return
	}
	if !slices.ContainsFunc(messages, func(m workspace.Message) bool {
		return m.Thread == messages[i].TS && strings.Contains(string(m.Blocks), r.by)
	}) {
		w.fail("%s is %s, and nothing in its thread mentions %s", r, run.State, nameOf(r.by))
	}
	w.note(toldOfNoStart, r.began.IsZero())
}

// checkBackups checks that each night has its backup, unless a freeze or an outage has taken most of the time for catching up.
func (w *week) checkBackups(since time.Time) {
	for slot := w.slotOn(since.Add(day)); slot.Add(catchUp).Before(time.Now()); slot = w.slotOn(midnight(slot).AddDate(0, 0, 1)) {
		night, lastHour := span{slot, slot.Add(catchUp)}, span{slot.Add(catchUp - time.Hour), slot.Add(catchUp)}
		switch {
		case slices.ContainsFunc(w.started, func(r *request) bool { return r.schedule == backupSchedule && r.at.Equal(slot) }):
			w.note(backedUpLate, slices.ContainsFunc(w.outages, span{slot, slot.Add(time.Second)}.overlaps))
		case slices.ContainsFunc(w.freezes, func(f *freeze) bool { return !f.backups && night.overlaps(span{f.from, f.until}) }):
		case slices.ContainsFunc(w.outages, lastHour.overlaps):
		default:
			w.fail("the backup of %s never started", w.clock(slot))
		}
	}
}
