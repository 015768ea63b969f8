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

	// A run is read every pollEvery. A large run costs alsbot more to read, so each of its steps adds pollPerStep.
	pollEvery   = 300 * time.Millisecond
	pollPerStep = 500 * time.Microsecond

	quickRun     = time.Second      // A shorter run or step prints no progress.
	measureEvery = 3 * time.Second  // The size of a growing archive is read this often.
	repeatEvery  = 30 * time.Second // A step's line is repeated with the new size this often.
)

// follow waits for the end of the run id, prints its progress and its result, and returns its exit status as an error. accepted is
// the bot's answer to the command, which is printed unless the run is quick. The run doesn't depend on follow: if the waiting ends
// early, the error says how to go on.
func follow(ctx context.Context, client *botClient, id, accepted string, out, errOut io.Writer) error {
	p := startProgress(errOut, "run "+id)
	defer p.end()
	out = p.above(out)

	tick := time.NewTicker(pollEvery)
	defer tick.Stop()

	// A terminal that can redraw gets a board that is updated in place. Anything else gets a narrator, which only adds lines.
	var view progressView = &narrator{out: out, advisor: client.advisor, accepted: accepted}
	if isTerminal(out) && screenOf(errOut).redraws {
		view = &board{out: out, progress: p, accepted: accepted}
	}

	var archive archiveMeter
	warnings := warner{out: out}
	lastAnswerAt := time.Now()
	for ; ; <-tick.C {
		r, err := client.readRun(ctx, id)
		isBotAway := errors.Is(err, errNotRunning) || errors.As(err, &standsByError{})
		// The bot is briefly away during a reload or an update, so polling goes on for restartTime.
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("run %s continues in the background; to see it, run `alsbot do \"run %s\"`", id, id)
		case isBotAway && time.Since(lastAnswerAt) < restartTime:
			view.unanswered()
			continue
		case errors.As(err, new(*url.Error)): // The bot stopped in the middle of an answer.
			continue
		case err != nil:
			return explainLostContact(id, err)
		}

		lastAnswerAt = time.Now()
		tick.Reset(pollEvery + time.Duration(len(r.Steps))*pollPerStep)
		view.update(ctx, client, r, lastAnswerAt)
		warnings.update(ctx, client, r)
		if r.State.Final() {
			p.end()
			return printOutcome(ctx, client, r, out)
		}

		step := longStep(r, lastAnswerAt)
		written := archive.written(ctx, client, id, step)
		view.step(id, step, written, lastAnswerAt)
		p.setStep(step, written)
	}
}

// explainLostContact returns the error for a run that can no longer be followed. If the bot stopped or was replaced, the error says
// that the run isn't lost, so that nobody requests it again. Any other err is returned unchanged.
func explainLostContact(id string, err error) error {
	switch {
	case errors.Is(err, errNotRunning):
		return fmt.Errorf("alsbot has stopped. Run %s isn't lost: commands that it has started on nodes continue, "+
			"and alsbot will resume it at the next start. Do not request it again; when alsbot is back, run `alsbot do \"run %s\"`", id, id)
	case errors.As(err, &standsByError{}):
		return fmt.Errorf("run %s isn't lost: the replica that serves continues it. Do not request it again; "+
			"on the host that serves, run `alsbot do \"run %s\"`. Here, %w", id, id, err)
	case errors.As(err, &otherReleaseError{}):
		return fmt.Errorf("another version of alsbot has taken over run %s. Do not request it again; "+
			"to see it, run `alsbot do \"run %s\"`", id, id)
	}
	return err
}

// progressView shows what happens to a run before its result.
type progressView interface {
	// update gets each reading of the run, including the last.
	update(ctx context.Context, client *botClient, r runs.Run, now time.Time)
	// step gets the step that takes long, or "", and the size of its archive.
	step(id, step string, bytes int64, now time.Time)
	// unanswered is called while the bot is away.
	unanswered()
}

// narrator is the progressView for pipes and for terminals that can't redraw. It only adds lines, and none about a quick success.
type narrator struct {
	out      io.Writer
	advisor  advisor
	accepted string // accepted is printed before the first line.

	lastState runs.State
	lastStep  string
	lastBytes int64
	lastAt    time.Time

	lastNotes  []string // lastNotes contains what was printed last about each member of a sequence.
	lastAsking string   // lastAsking is the ID of the last member's run that waited for approval.

	rows earlyRows
}

// update prints what changed since the run was last polled. That is the run's state or, for a run on a group of clusters, the progress
// or the answers of its clusters.
func (n *narrator) update(ctx context.Context, client *botClient, r runs.Run, now time.Time) {
	// A sequence is a change on a group of clusters, in which each cluster has a run of its own.
	if r.IsSequence() {
		n.showMembers(ctx, client, r)
		return
	}

	beginsToWait := r.State == runs.Awaiting && n.lastState != r.State
	n.showState(r, now)
	if beginsToWait {
		// This prints on which other clusters the requested patches are already installed.
		showPromotion(ctx, client, r, n.out)
	}
	if !r.State.Final() {
		n.rows.show(n.out, r, now)
	}
}

func (*narrator) unanswered() {}

// showState prints a run's state if the state changed. It prints nothing as long as the run may still succeed within quickRun, because
// the result alone is then enough. Before the first state of a slower run, it prints the bot's answer to the command.
func (n *narrator) showState(r runs.Run, now time.Time) {
	isFirstLine := n.lastState == ""
	if r.State == n.lastState {
		return
	}
	if isFirstLine && mayBeQuickSuccess(r, now) {
		return
	}

	if isFirstLine && !isQuick(r, now) {
		show(n.out, n.accepted)
	}
	n.lastState = r.State
	show(n.out, "run "+r.ID+": "+string(r.State))
	if r.State == runs.Awaiting {
		n.advisor.showText(n.out, "Waiting for an approver in Slack; to see open requests, run `alsbot do \"approvals\"`. "+
			"Ctrl-C leaves it waiting; to withdraw it, run `alsbot do \"cancel "+r.ID+"\"`")
	}
}

// isQuick reports whether a run ended within quickRun, or still may. A run that waits for approval isn't quick.
func isQuick(r runs.Run, now time.Time) bool {
	if r.State.Final() {
		now = r.Ended
	}
	return r.State != runs.Awaiting && now.Sub(r.Asked) < quickRun
}

// mayBeQuickSuccess reports whether a run succeeded within quickRun, or still may. The state of such a run needn't be printed.
func mayBeQuickSuccess(r runs.Run, now time.Time) bool {
	endedBadly := r.State.Final() && r.State != runs.Succeeded
	return isQuick(r, now) && !endedBadly
}

// step prints the description of a run's current long step, when that step is new. If the step writes a backup, bytes is its size so far.
// The line is then repeated when the file appears, and every repeatEvery while it grows. step is "" if no step takes long.
func (n *narrator) step(id, step string, bytes int64, now time.Time) {
	if step == "" {
		return
	}

	isSizeDue := n.lastBytes == 0 || now.Sub(n.lastAt) >= repeatEvery
	hasNewSize := bytes > n.lastBytes && isSizeDue
	if step == n.lastStep && !hasNewSize {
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

// longStep describes the first step of a run that has been running for at least quickRun. It returns "" if there is none.
func longStep(r runs.Run, now time.Time) string {
	for i, s := range r.Steps {
		isRunning := !s.Started.IsZero() && s.Ended.IsZero()
		if isRunning && now.Sub(s.Started) >= quickRun {
			return fmt.Sprintf("step %d/%d: %s on %s", i+1, len(r.Steps), s.Step.Name, s.Step.Node)
		}
	}
	return ""
}

// archiveMeter asks the bot how much of an archive a step has written.
type archiveMeter struct {
	step  string
	bytes int64
	at    time.Time // at is when the bot was last asked.
	// failed is true if the node didn't answer or the bot is too old. The step is then shown without a size.
	failed bool
}

// written returns how many bytes of its backup archive the current step of the run id has written, or 0 if that is unknown. It asks the
// bot at most once in measureEvery. step describes the current step, and is "" if no step takes long.
func (m *archiveMeter) written(ctx context.Context, client *botClient, id, step string) int64 {
	if step != m.step {
		*m = archiveMeter{step: step}
	}
	if step == "" || m.failed || time.Since(m.at) < measureEvery {
		return m.bytes
	}

	if err := client.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(id)+"/written", nil, &m.bytes); err != nil {
		m.bytes = 0
		m.failed = true
	}

	m.at = time.Now()
	return m.bytes
}
