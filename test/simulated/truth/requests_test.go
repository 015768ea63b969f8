package truth

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

// job is what a person or a schedule wants done. A run, its retries and the members of its sequences all work on one job.
type job struct {
	command command
	target  string   // the name of a cluster or a group, as it was typed
	only    *machine // what --node names
	skipped *machine // what --skip names
	planned bool     // planned is true if the request has --at.
	nightly bool     // a schedule has requested it
	inOrder bool     // inOrder is true if the job's schedule has one_at_a_time.
	began   time.Time
}

// request is the test's own account of one run.
type request struct {
	id           string
	text         string
	job          *job
	layout       *layout
	retry        bool
	approved     bool
	acknowledged bool
	refusal      string   // the answer to a retry that alsbot has refused
	end          runs.Run // what people see of the run once it has ended
}

func (r *request) String() string {
	if r.retry {
		return fmt.Sprintf("the retry `%s`", r.text)
	}
	return fmt.Sprintf("`%s`", r.text)
}

// say has Ann type a command.
func (w *week) say(format string, args ...any) bubble.Answer {
	w.Sleep(time.Second) // What a person does never has the same time as the end of a run.
	text := fmt.Sprintf(format, args...)
	answer := w.Say(scene.Ann, text)
	w.tell("Ann types `%s`: %s", text, answer.Text)
	return answer
}

// ruleOfConfig matches the reasons for which alsbot may refuse a request of these weeks at once.
var ruleOfConfig = regexp.MustCompile(`frozen|os\.never_reboot|os\.exclude`)

// ask requests a job. It returns nil if alsbot refuses at once.
func (w *week) ask(j *job) (*request, bubble.Answer) {
	w.approachWindows()
	text := j.command.text
	if j.only != nil {
		c, _ := w.layout.named(j.target)
		text += " --node " + c.nameOf(j.only)
	}
	if j.skipped != nil {
		c, _ := w.layout.named(j.target)
		text += " --skip " + c.nameOf(j.skipped)
	}
	if j.planned {
		text += fmt.Sprintf(" --at %q", time.Now().UTC().Add(10*time.Minute).Format("2006-01-02 15:04"))
	}
	j.began = time.Now()
	answer := w.say("%s @%s", text, j.target)
	underWay := slices.ContainsFunc(w.open, func(other *request) bool {
		return other.job.command.text == j.command.text && strings.Contains(answer.Text, "run "+other.id+" already has")
	})
	if answer.Run == "" && w.layout.reached(j.target) != nil && !ruleOfConfig.MatchString(answer.Text) && !underWay {
		w.wrong("`%s @%s` is refused: %s", text, j.target, answer.Text)
	}
	return w.follow(answer.Run, j), answer
}

// nextNight returns the next time at which all windows open.
func nextNight() time.Time { return time.Now().UTC().Add(-night).Truncate(day).Add(day + night) }

// approachWindows lets time pass until the windows are about to open, if there are any. A run that waits for hours costs much more.
func (w *week) approachWindows() {
	const early = 8 * time.Minute
	hasWindow := slices.ContainsFunc(w.layout.clusters, func(c cluster) bool { return c.window != window{} })
	if hasWindow && !(window{night - early, night + time.Hour}).isOpen(time.Now()) {
		w.SleepUntil(nextNight().Add(-early))
	}
}

// follow begins to follow a run. It returns nil for the ID "".
func (w *week) follow(id string, j *job) *request {
	if id == "" || w.requests[id] != nil {
		return w.requests[id]
	}
	r := &request{id: id, text: w.Run(id).Text, job: j, layout: w.layout}
	w.requests[id] = r
	w.open = append(w.open, r)
	return r
}

// settle lets time pass until all runs have ended. Bob approves what needs that. Then all that has happened is judged.
func (w *week) settle() {
	const shortest, longest, patience = 30 * time.Second, 2 * time.Minute, 2 * day
	began := time.Now()
	for pause := shortest; w.attend(); pause = min(2*pause, longest) {
		if time.Since(began) > patience {
			w.t.Fatalf("these runs don't end: %v", w.open)
		}
		w.Sleep(pause)
	}
	w.wire.cuts.Wait()
	w.wire.observeAll()
	w.checkChanges()
	for _, r := range w.open {
		w.tellAt(r.end.Ended, "%s (%s) has ended: %s. %s", r, r.id, r.end.State, resultOf(r.end))
		w.checkResult(r)
	}
	w.open = nil
	w.checkScreens()
}

// attend approves the runs that wait for that, and reports whether a run is still open.
func (w *week) attend() (open bool) {
	for i := 0; i < len(w.open); i++ { // The list grows by the members of sequences.
		r := w.open[i]
		if r.end.ID != "" && r.end.State.Final() {
			continue
		}
		r.end = w.Run(r.id)
		for _, member := range r.end.Members {
			if member.Run != "" && w.requests[member.Run] == nil {
				w.follow(member.Run, r.job).retry = r.retry
			}
		}
		if r.end.State == runs.Awaiting {
			w.approve(r)
		}
		open = open || !r.end.State.Final()
	}
	return open
}

func (w *week) approve(r *request) {
	if message, offered := w.Offering(scene.Bob, "Approve", r.id); offered {
		r.approved = true
		w.tell("Bob approves %s: %s", r, w.PressOn(scene.Bob, "Approve", message).Text)
	}
}

// changesOf returns the changes that the runs of a job have sent to a machine until a time.
func (w *week) changesOf(j *job, m *machine, until time.Time) []*change {
	return slices.DeleteFunc(slices.Clone(w.changes), func(c *change) bool {
		r := w.requests[c.run]
		return r == nil || r.job != j || c.machine != m || c.at.After(until)
	})
}

// resultOf returns the sentences with which people are told how a run has ended.
func resultOf(run runs.Run) string {
	if run.State == runs.Succeeded && run.Verdict != nil {
		return run.Verdict.Summary
	}
	return run.Why()
}
