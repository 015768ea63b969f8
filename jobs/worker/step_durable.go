package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"alsbot/executor"
	"alsbot/internal/model/cause"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
	"alsbot/jobs/reach"
)

// watchAtLeast is the least time that a step is watched before it counts as too slow. Just after alsbot starts, the clock of its
// host may be wrong.
const watchAtLeast = 10 * time.Minute

// harmlessPatience is how long a harmless step waits for its node. It ends before a person may give up on the run, which would
// lose the results of the other hosts.
const harmlessPatience = GiveUpAfter - time.Minute

var errSilent = errors.New("the host has stopped answering")

// runDurably runs a step as a durable command, which goes on without alsbot's connection. It starts the command on its node or
// attaches to it, and guards it until it ends.
func (w *Worker) runDurably(ctx context.Context, d *driver.Driver, recorder *stepRecorder, cancelled bool) (executor.Exit, error) {
	if err := recorder.loadEarlierOutput(); err != nil {
		return executor.Exit{}, err
	}

	secret := w.Config.Secret(recorder.rec.Step.Secret).Reveal()
	isSecretMissing := recorder.rec.Step.Secret != "" && secret == ""
	if isSecretMissing && !recorder.maybeSent {
		return executor.Exit{}, fmt.Errorf("it wasn't sent, because the config no longer has %s", recorder.rec.Step.Secret)
	}
	if recorder.rec.Step.Finishes { // The command must not be interrupted.
		return w.runToItsEnd(ctx, d, recorder, secret, cancelled)
	}

	guarded, detach := context.WithCancel(ctx)
	revoking := cancelled && !recorder.rec.Begun
	g := &guard{w: w, d: d, recorder: recorder, detach: detach, nodeKnows: make(chan struct{}), revoking: revoking}
	if cancelled {
		g.why = driver.ErrCancelled
	}

	guardDone := make(chan struct{})
	go func() {
		defer close(guardDone)
		g.watch(guarded)
	}()

	if revoking { // Wait for the node, or Run would start a cancelled command that never reached it.
		select {
		case <-g.nodeKnows:
		case <-guarded.Done():
		}
	}

	exit, err := w.Runner.Run(guarded, recorder.target, recorder.command(secret), recorder)
	detach()
	<-guardDone

	if errors.Is(recorder.cutReason(), errSilent) {
		recorder.rec.Cause = cause.Unreachable
		return executor.Exit{State: executor.Lost, Why: errSilent.Error()}, nil
	}
	if errors.Is(recorder.cutReason(), driver.ErrEnded) {
		return executor.Exit{State: executor.Lost, Why: driver.ErrEnded.Error()}, nil
	}
	return exit, w.failureOfExit(ctx, recorder.rec, exit, err)
}

// command returns the step as a durable command that goes on from its record.
func (sr *stepRecorder) command(secret string) executor.Command {
	return executor.Command{
		ID: sr.rec.ID, Argv: sr.rec.Step.Command(), Input: secret, Offset: sr.rec.Size,
		Started: sr.rec.Begun, StartBy: sr.startBy(), Sent: sr.maybeSent,
	}
}

// runToItsEnd starts or follows a command on a node that must not be interrupted, such as dpkg. A cancel only keeps the command from
// beginning. A command that exceeds its time limit fails once it has ended.
func (w *Worker) runToItsEnd(ctx context.Context, d *driver.Driver, recorder *stepRecorder, secret string,
	cancelled bool) (executor.Exit, error) {
	command := recorder.command(secret)
	if cancelled {
		// A deadline in the past revokes a command that hasn't begun.
		command.StartBy = expiredStartBy
	}

	known := runs.Run{ID: recorder.run}
	if cancelled || recorder.rec.Step.Always {
		// CancelOnDecision ignores a cancel that the run already has, so only the run's end interrupts the wait.
		known.Cancel = &runs.Vote{}
	}

	overdue := time.AfterFunc(recorder.timeUntilOverdue(), func() {
		recorder.setCut(reach.TooSlow(recorder.limit(), nil))
		recorder.remark("the step has exceeded its time limit. It must not be interrupted, so alsbot waits for its end and stops then")
	})

	attached, stop := d.CancelOnDecision(ctx, w.Ledger, known)
	exit, err := w.Runner.Run(attached, recorder.target, command, recorder)
	decision := context.Cause(attached)
	stop()
	overdue.Stop()

	switch {
	case errors.Is(decision, driver.ErrEnded):
		return executor.Exit{State: executor.Lost, Why: driver.ErrEnded.Error()}, nil
	case errors.Is(decision, driver.ErrCancelled) && err != nil: // Attach again, to revoke the command or to follow it to its end.
		recorder.maybeSent = true
		return w.runToItsEnd(ctx, d, recorder, secret, true)
	case cancelled && exit.State == executor.NotBegun:
		exit.State = executor.Revoked
	}

	return exit, w.failureOfExit(ctx, recorder.rec, exit, err)
}

// failureOfExit returns the failure that the exit and the error of a durable command amount to, or nil. An exit status is no failure
// here. The error is dropped if it only concerns output that the store already contains.
func (w *Worker) failureOfExit(ctx context.Context, s *runs.StepRecord, exit executor.Exit, err error) error {
	outputMissing := exit.State == executor.Finished && s.Size < exit.Size
	if outputMissing && w.adoptStoredOutput(ctx, s, exit.Size) {
		return nil
	}
	if err != nil {
		return err
	}

	switch exit.State {
	case executor.Revoked:
		return fmt.Errorf("%w before it began", driver.ErrCancelled)
	case executor.NotBegun:
		return fmt.Errorf("it never began: %s", exit.Why)
	default:
		return nil
	}
}

// adoptStoredOutput accepts the stored output of a command if it has the full size, although the node no longer has it. That happens when
// the store was restored from a snapshot and the node has been cleaned since. It reports whether it accepted the output.
func (w *Worker) adoptStoredOutput(ctx context.Context, s *runs.StepRecord, size int64) bool {
	storedSize, err := w.Store.BlobSize(ctx, s.Blob)
	if err != nil || storedSize != size {
		return false
	}
	s.Size = storedSize
	return true
}

// guard ends a durable step on its node, with its whole process tree, when the step is cancelled, takes too long, or waits at a prompt
// that nobody will answer. If a person has given up on the run, the guard only detaches from the step.
type guard struct {
	w        *Worker
	d        *driver.Driver
	recorder *stepRecorder
	detach   func()
	why      error // why the step has to end; nil while it may run
	// revoking is true while a step has to end that may never have begun. nodeKnows is closed once the node has recorded that, so that
	// a later start begins nothing.
	revoking  bool
	nodeKnows chan struct{}
}

// watch cancels a running command on its node if a person cancels the run, if it takes too long, or if it waits at a prompt.
// It only stops following the command if the run has ended, or if the node of a step that changes no live data stays silent.
// Otherwise it returns when ctx ends.
func (g *guard) watch(ctx context.Context) {
	tick := time.NewTicker(verifyPause)
	defer tick.Stop()

	deadline := time.NewTimer(g.recorder.timeUntilOverdue())
	defer deadline.Stop()

	confirmed := false
	for {
		if g.why != nil && !confirmed {
			confirmed = g.end(ctx)
		}

		var why error
		select {
		case <-ctx.Done():
			return
		case <-g.d.Wake:
			why = g.w.interruption(ctx, g.recorder)
			if errors.Is(why, driver.ErrEnded) {
				g.recorder.setCut(why)
				g.detach()
				return
			}
		case <-deadline.C:
			if left := g.recorder.timeLeft(); left > 0 {
				deadline.Reset(left)
			} else {
				why = reach.TooSlow(g.recorder.limit(), nil)
			}
		case <-tick.C:
			if g.recorder.rec.Step.Harmless && g.recorder.silentFor() > harmlessPatience {
				g.recorder.setCut(errSilent)
				g.detach()
				return
			}
			why = g.recorder.unansweredPrompt()
		}

		g.why = cmp.Or(g.why, why)
	}
}

// end asks the node to end the step, and reports whether the node confirmed that.
func (g *guard) end(ctx context.Context) (confirmed bool) {
	g.recorder.setCut(g.why)
	err := g.w.Runner.Cancel(ctx, g.recorder.target, g.recorder.rec.ID, CancelGrace)
	if err != nil && ctx.Err() == nil {
		g.w.Log.Warn("cancelling a step", "run", g.recorder.run, "node", g.recorder.target.Name, "error", err)
	}

	if g.revoking {
		g.noteRevocation(ctx, err)
	}

	return err == nil
}

// noteRevocation handles the result of a request to cancel a command that may never have begun. If the node got the request, it closes
// nodeKnows: a later attempt to start the command then begins nothing.
func (g *guard) noteRevocation(ctx context.Context, err error) {
	nodeKnows := err == nil || errors.Is(err, executor.ErrRunsOn)
	if !nodeKnows {
		if ctx.Err() == nil { // No other call reaches the node now, so report the lost contact here.
			g.recorder.showContact(err)
		}
		return
	}

	if ctx.Err() == nil {
		g.recorder.showContact(nil)
	}
	g.revoking = false
	close(g.nodeKnows)
}
