package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

const (
	// restartTime is how long alsbot may be unreachable before it counts as stopped. It is briefly away during a reload or an
	// update.
	restartTime = 10 * time.Second

	// A run is read every pollEvery. A large one costs alsbot more to read, so each of its steps adds pollPerStep.
	pollEvery   = 300 * time.Millisecond
	pollPerStep = 500 * time.Microsecond

	quickRun     = time.Second      // A shorter run or step prints no progress.
	measureEvery = 3 * time.Second  // The size of a growing archive is read this often.
	repeatEvery  = 30 * time.Second // A step's line is repeated with the new size this often.
)

// follow waits for the end of a run and prints the result; accepted is the bot's answer to the command. The run doesn't
// depend on follow: if the waiting ends early, the error says how to go on.
func follow(ctx context.Context, l *local, id, accepted string, out, errOut io.Writer) error {
	p := working(errOut, "run "+id)
	defer p.end()

	out = p.above(out)
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()

	var story progressView = &narrator{out: out, advisor: l.advisor, accepted: accepted}
	if isTerminal(out) && screenOf(errOut).redraws {
		story = &board{out: out, progress: p, accepted: accepted}
	}

	var archive meter
	warnings := warner{out: out}
	answered := time.Now() // This is when the bot last answered.
	for ; ; <-tick.C {
		var r runs.Run
		err := l.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(id)+"?brief", nil, &r)
		var cut *url.Error // This error means that the bot stopped in the middle of an answer.
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("run %s continues in the background; to see it, run `alsbot do \"run %s\"`", id, id)
		case (errors.Is(err, errNotRunning) || errors.As(err, &standsByError{})) && time.Since(answered) < restartTime:
			story.unanswered()
			continue
		case errors.Is(err, errNotRunning):
			return fmt.Errorf("alsbot has stopped. Run %s isn't lost: commands that it has started on nodes continue, "+
				"and alsbot will resume it at the next start. Do not request it again; when alsbot is back, run `alsbot do \"run %s\"`", id, id)
		case errors.As(err, &standsByError{}):
			return fmt.Errorf("run %s isn't lost: the replica that serves continues it. Do not request it again; "+
				"on the host that serves, run `alsbot do \"run %s\"`. Here, %w", id, id, err)
		case errors.As(err, &otherReleaseError{}):
			return fmt.Errorf("another version of alsbot has taken over run %s. Do not request it again; "+
				"to see it, run `alsbot do \"run %s\"`", id, id)
		case errors.As(err, &cut):
			continue
		case err != nil:
			return err
		}

		answered = time.Now()
		tick.Reset(pollEvery + time.Duration(len(r.Steps))*pollPerStep)
		story.update(ctx, l, r, answered)
		warnings.update(ctx, l, r)
		if r.State.Final() {
			p.end()
			return ended(ctx, l, r, out)
		}

		step := longStep(r, answered)
		bytes := archive.written(ctx, l, id, step)
		story.step(id, step, bytes, answered)
		p.at(step, bytes)
	}
}

// progressView shows what happens to a run before its result.
type progressView interface {
	// update gets each reading of the run, also the last.
	update(ctx context.Context, l *local, r runs.Run, now time.Time)
	// step gets the step that takes long, or "", and the size of its archive.
	step(id, step string, bytes int64, now time.Time)
	// unanswered is called while the bot is away.
	unanswered()
}

// narrator is the teller for pipes and for terminals that can't redraw. It only adds lines, and none about a quick success.
type narrator struct {
	out      io.Writer
	advisor  advisor
	accepted string // accepted is printed before the first line.

	lastState runs.State
	lastStep  string
	lastBytes int64
	lastAt    time.Time

	lastNotes  []string // lastNotes has what was printed last about each member of a sequence.
	lastAsking string   // lastAsking is the last member's run that has waited for approval.

	rows earlyRows
}

func (n *narrator) update(ctx context.Context, l *local, r runs.Run, now time.Time) {
	if r.IsSequence() {
		n.members(ctx, l, r)
		return
	}

	beginsToWait := r.State == runs.Awaiting && n.lastState != r.State
	n.state(r, now)
	if beginsToWait {
		showPromotion(ctx, l, r, n.out)
	}
	if !r.State.Final() {
		n.rows.show(n.out, r, now)
	}
}

func (*narrator) unanswered() {}

// state prints a run's state if that has changed.
func (n *narrator) state(r runs.Run, now time.Time) {
	if r.State == n.lastState || n.lastState == "" && quiet(r, now) {
		return
	}
	if n.lastState == "" && !quick(r, now) {
		show(n.out, n.accepted)
	}

	n.lastState = r.State
	show(n.out, "run "+r.ID+": "+string(r.State))
	if r.State == runs.Awaiting {
		n.advisor.say(n.out, "Waiting for an approver in Slack; to see open requests, run `alsbot do \"approvals\"`. "+
			"Ctrl-C leaves it waiting; to withdraw it, run `alsbot do \"cancel "+r.ID+"\"`")
	}
}

// quick reports whether a run has ended within quickRun, or still may.
func quick(r runs.Run, now time.Time) bool {
	if r.State.Final() {
		now = r.Ended
	}
	return r.State != runs.Awaiting && now.Sub(r.Asked) < quickRun
}

// quiet reports whether a run's state needn't be printed: the run is quick, and has succeeded or still may.
func quiet(r runs.Run, now time.Time) bool {
	return quick(r, now) && (!r.State.Final() || r.State == runs.Succeeded)
}

// step prints a step when it is new, and again when its archive has appeared or has grown for a while.
func (n *narrator) step(id, step string, bytes int64, now time.Time) {
	grown := bytes > n.lastBytes && (n.lastBytes == 0 || now.Sub(n.lastAt) >= repeatEvery)
	if step == "" || step == n.lastStep && !grown {
		return
	}

	n.lastStep = step
	n.lastBytes = bytes
	n.lastAt = now
	if bytes > 0 {
		step += ", " + prose.Size(bytes) + " written"
	}

	show(n.out, "run "+id+": "+step)
}

// longStep names the step that a run has been at for longer than a moment; "" if there is none.
func longStep(r runs.Run, now time.Time) string {
	for i, s := range r.Steps {
		if !s.Started.IsZero() && s.Ended.IsZero() && now.Sub(s.Started) >= quickRun {
			return fmt.Sprintf("step %d/%d: %s on %s", i+1, len(r.Steps), s.Step.Name, s.Step.Node)
		}
	}
	return ""
}

// meter asks the bot how much of an archive a step has written.
type meter struct {
	step  string
	bytes int64
	at    time.Time
	// failed is true if the node didn't answer or the bot is too old. The step is then shown without a size.
	failed bool
}

func (m *meter) written(ctx context.Context, l *local, id, step string) int64 {
	if step != m.step {
		*m = meter{step: step}
	}
	if step == "" || m.failed || time.Since(m.at) < measureEvery {
		return m.bytes
	}

	if err := l.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(id)+"/written", nil, &m.bytes); err != nil {
		m.bytes = 0
		m.failed = true
	}

	m.at = time.Now()
	return m.bytes
}
