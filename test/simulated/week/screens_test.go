package week

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/sim/scene"
)

// This file checks the last two properties: what alsbot says is coming, and what it says of the cluster's health.

// forecast is what alsbot has announced at a time.
type forecast struct {
	at     time.Time
	events []report.Event
}

// coming asks what is coming, if nothing is broken and there is time for something to come. Otherwise it returns nil.
func (w *week) coming(until time.Time) *forecast {
	if !w.canTalk() || w.away[nodes] > 0 || time.Until(until) < 5*time.Minute {
		return nil
	}
	events, err := w.Engine().Coming(w.t.Context(), runs.Principal{Source: runs.FromSlack, ID: scene.Bob})
	w.must(err)
	return &forecast{time.Now(), events}
}

// checkComing compares a forecast with what has happened since. Nobody has done anything in that time.
func (w *week) checkComing(f *forecast) {
	if f == nil {
		return
	}
	var announced []*request // the runs that have begun
	for _, e := range f.events {
		r := w.requestOf(e, f.at)
		switch {
		case r == nil:
		case r.began.IsZero():
			w.checkNotBegun(r, e, f.at)
		case e.Skipped != "" && w.blamesSurprise(e.Skipped):
		case e.Skipped != "":
			w.fail("%s started, although at %s alsbot said that it won't: %s", r, w.clock(f.at), e.Skipped)
		case r.began.Before(e.At), r.began.After(e.At) && !e.InQueue && !w.busy(r, e.At, e.At):
			w.fail("%s started at %s, although at %s alsbot announced it for %s", r, w.clock(r.began), w.clock(f.at), w.clock(e.At))
		case !r.due.After(e.At): // Otherwise its window closed while it stood in the queue.
			if n := len(announced); n > 0 && slices.Index(w.started, announced[n-1]) > slices.Index(w.started, r) {
				w.fail("%s started before %s, although at %s alsbot announced the other order", r, announced[n-1], w.clock(f.at))
			}
			announced = append(announced, r)
			w.seen[cameAsAnnounced]++
		}
	}
	for _, r := range w.started {
		listed := slices.ContainsFunc(f.events, func(e report.Event) bool { return e.Run == r.id || e.Schedule != "" && e.Schedule == r.schedule })
		if !listed && r.began.Sub(f.at) > time.Minute { // A run that has waited for the end of an outage may be about to start.
			w.fail("%s started, although at %s alsbot didn't announce it", r, w.clock(f.at))
		}
	}
}

// requestOf returns the change that an event has announced; nil if the event is a read. A slot without a run is a request without an ID.
func (w *week) requestOf(e report.Event, since time.Time) *request {
	i := w.rankOf(e.Schedule)
	if i < 0 {
		return w.requests[e.Run]
	}
	slot := w.slotOn(since)
	if !slot.After(since) {
		slot = w.slotOn(midnight(slot).AddDate(0, 0, 1))
	}
	for _, r := range w.requests {
		if r.schedule == e.Schedule && r.at.Equal(slot) {
			return r
		}
	}
	return &request{command: w.nightly[i].command, schedule: e.Schedule, at: slot}
}

// checkNotBegun checks that an announced run which hasn't begun has a reason that alsbot couldn't foresee.
func (w *week) checkNotBegun(r *request, e report.Event, since time.Time) {
	if e.At.After(time.Now()) {
		return
	}
	if e.Skipped != "" {
		w.seen[skippedAnnounced]++
		return
	}
	var run runs.Run
	if r.id != "" {
		run = w.Run(r.id)
	}
	switch {
	case run.State == runs.Succeeded && nothingToDo(run):
	case e.Asks && w.lacksConsent(r) != "":
	case surprised(run), w.blamesSurprise(run.Trouble):
	case r.id != "" && w.frozen(r, e.At) == "" && w.busy(r, since, time.Now()): // What ran before it has delayed it, or has ended it.
	case r.id != "" && w.busy(r, e.At, e.At):
	default:
		w.fail("%s didn't start, although at %s alsbot announced it for %s: %s %s", r, w.clock(since), w.clock(e.At), run.State, run.Why())
	}
}

// surprised reports whether a run has ended by what alsbot looks up only at the start: people's rights, and the cluster.
func surprised(r runs.Run) bool {
	return strings.Contains(r.Trouble, "no longer has") || strings.Contains(r.Trouble, "changed after")
}

// blamesSurprise reports whether the reason why a run doesn't start names a run that was surprised.
func (w *week) blamesSurprise(reason string) bool {
	for id := range w.requests {
		if strings.Contains(reason, id) && surprised(w.Run(id)) {
			return true
		}
	}
	return false
}

// busy reports whether a run other than r was at work at some moment of a time.
func (w *week) busy(r *request, from, to time.Time) bool {
	return slices.ContainsFunc(w.started, func(other *request) bool {
		if other == r || other.began.After(to) || from.Sub(other.began) > day {
			return false
		}
		ended := w.Run(other.id).Ended
		return ended.IsZero() || !ended.Before(from)
	})
}

// green matches the ways in which Home and `clusters` say that a cluster, or all of its roles, are well.
var green = regexp.MustCompile(`(?m)^✅ \*?@prod|^All \d+ roles are running|\sgood\s*$`)

// look has somebody read Home and `clusters`. If the cluster is in a bad state, they also ask for the daily report.
func (w *week) look() {
	if !w.canTalk() {
		return
	}
	failed, rolesRead := w.wire.lastCheck()
	failed = failed || !w.roleFell.IsZero() && rolesRead.After(w.roleFell)
	w.note(lookedAtFailure, failed)
	for name, screen := range map[string]string{"Home": w.Home(scene.Bob), "`clusters`": w.Say(scene.Bob, "clusters").Text} {
		w.note(greenScreen, strings.Contains(screen, "✅ @prod"))
		if failed && green.MatchString(screen) {
			w.fail("%s is green, although the last check failed: %s", name, screen)
		}
	}
	if w.away[nodes] == 0 && w.roleFell.IsZero() {
		return
	}
	id := w.say(scene.Bob, "daily").Run
	for _, m := range w.Slack.Messages(scene.Prod) {
		isGreen := regexp.MustCompile("✅ @|all is well|nothing needs you").MatchString(m.Text())
		if id != "" && strings.Contains(m.Fallback, id) && isGreen {
			w.fail("the daily report is green: %s", m.Text())
		}
	}
}
