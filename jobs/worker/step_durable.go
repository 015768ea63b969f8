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

// runDurably starts a step on its node or attaches to it, and guards it until
// it ends.
func (w *Worker) runDurably(ctx context.Context, d *driver.Driver, recorder *stepRecorder, cancelled bool) (executor.Exit, error) {
	if err := recorder.loadEarlierOutput(); err != nil {
		return executor.Exit{}, err
	}

	secret := w.Config.Secret(recorder.rec.Step.Secret).Reveal()
	if secret == "" && recorder.rec.Step.Secret != "" && !recorder.maybeSent {
		return executor.Exit{}, fmt.Errorf("it wasn't sent, because the config no longer has %s", recorder.rec.Step.Secret)
	}
	if recorder.rec.Step.Finishes { // The command must not be interrupted.
		return w.runToItsEnd(ctx, d, recorder, secret, cancelled)
	}

	gctx, detach := context.WithCancel(ctx)
	g := &guard{w: w, d: d, recorder: recorder, detach: detach, nodeKnows: make(chan struct{}), revoking: cancelled && !recorder.rec.Begun}
	if cancelled {
		g.why = driver.ErrCancelled
	}

	revoking := g.revoking
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		g.watch(gctx)
	}()

	if revoking { // Wait for the node, or Run would start a cancelled command that never reached it.
		select {
		case <-g.nodeKnows:
		case <-gctx.Done():
		}
	}

	exit, err := w.Runner.Run(gctx, recorder.target, recorder.command(secret), recorder)
	detach()
	<-watched
	if errors.Is(recorder.cutReason(), errSilent) {
		recorder.rec.Cause = cause.Unreachable
		return executor.Exit{State: executor.Lost, Why: errSilent.Error()}, nil
	}

	if errors.Is(recorder.cutReason(), driver.ErrEnded) {
		return executor.Exit{State: executor.Lost, Why: driver.ErrEnded.Error()}, nil
	}
	return exit, w.readExit(ctx, recorder.rec, exit, err)
}

// command returns the step as a durable command that goes on from its record.
func (k *stepRecorder) command(secret string) executor.Command {
	return executor.Command{
		ID: k.rec.ID, Argv: k.rec.Step.Command(), Input: secret, Offset: k.rec.Size,
		Started: k.rec.Begun, StartBy: k.startBy(), Sent: k.maybeSent,
	}
}

// runToItsEnd is runDurably for a command that must not be interrupted. A cancel only keeps it from beginning. A command that has
// exceeded its time limit fails once it has ended.
func (w *Worker) runToItsEnd(ctx context.Context, d *driver.Driver, recorder *stepRecorder, secret string,
	cancelled bool) (executor.Exit, error) {
	command := recorder.command(secret)
	known := runs.Run{ID: recorder.run}
	if cancelled { // After StartBy, the executor revokes a command that hasn't begun, and follows one that has.
		command.StartBy = time.Unix(1, 0)
	}
	if cancelled || recorder.rec.Step.Always {
		// CancelOnDecision ignores a cancel that the run already has, so only the run's end interrupts the wait.
		known.Cancel = &runs.Vote{}
	}

	overdue := time.AfterFunc(max(recorder.left(), min(recorder.limit(), watchAtLeast)), func() {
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
	case errors.Is(decision, driver.ErrCancelled) && err != nil:
		recorder.maybeSent = true
		return w.runToItsEnd(ctx, d, recorder, secret, true)
	case cancelled && exit.State == executor.NotBegun:
		exit.State = executor.Revoked
	}

	return exit, w.readExit(ctx, recorder.rec, exit, err)
}

// readExit returns the error that an exit amounts to.
func (w *Worker) readExit(ctx context.Context, s *runs.StepRecord, exit executor.Exit, err error) error {
	if exit.State == executor.Finished && s.Size < exit.Size && w.adoptStoredOutput(ctx, s, exit.Size) {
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

// adoptStoredOutput accepts the stored output of a command if it is complete, although the node no longer has it. That happens when
// the store was restored from a snapshot and the node has been cleaned since.
func (w *Worker) adoptStoredOutput(ctx context.Context, s *runs.StepRecord, size int64) bool {
	n, err := w.Store.BlobSize(ctx, s.Blob)
	if err != nil || n != size {
		return false
	}
	s.Size = n
	return true
}

// guard ends a durable step on its node, with its whole process tree, when it
// is cancelled, takes too long, or waits at a prompt that nobody will answer.
// It leaves a step alone whose run a person has given up.
type guard struct {
	w        *Worker
	d        *driver.Driver
	recorder *stepRecorder
	detach   func()
	why      error // why the step has to end; nil while it may run
	// revoking is true while a step has to end that may never have begun. Once
	// the node knows that, so that a start begins nothing, nodeKnows is closed.
	revoking  bool
	nodeKnows chan struct{}
}

// watch guards the step until ctx ends.
func (g *guard) watch(ctx context.Context) {
	tick := time.NewTicker(verifyPause)
	defer tick.Stop()

	deadline := time.NewTimer(max(g.recorder.left(), min(g.recorder.limit(), watchAtLeast)))
	defer deadline.Stop()

	for acked := false; ; {
		if g.why != nil && !acked {
			acked = g.end(ctx)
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
			if left := g.recorder.left(); left > 0 {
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

// end tells the node to end the step, and reports whether the node has
// confirmed it.
func (g *guard) end(ctx context.Context) (acked bool) {
	g.recorder.setCut(g.why)
	err := g.w.Runner.Cancel(ctx, g.recorder.target, g.recorder.rec.ID, CancelGrace)
	if err != nil && ctx.Err() == nil {
		g.w.Log.Warn("cancelling a step", "run", g.recorder.run, "node", g.recorder.target.Name, "error", err)
	}

	switch known := err == nil || errors.Is(err, executor.ErrRunsOn); {
	case !g.revoking:
	case known:
		if ctx.Err() == nil {
			g.recorder.showLink(nil)
		}
		g.revoking = false
		close(g.nodeKnows)
	case ctx.Err() == nil: // No other call reaches the node now, so report the lost contact here.
		g.recorder.showLink(err)
	}

	return err == nil
}
