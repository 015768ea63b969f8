package worker

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"alsbot/executor"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
)

// This file lets one run work on several hosts at once. Each host's steps are a lane, which one goroutine runs in their order.

// lane contains the steps of one host: its turn in a roll, or its download.
type lane struct {
	first int // first is the index of its first step in the run.
	// run is a copy of the run that contains only the lane's steps. So a failure elsewhere doesn't end the lane, and no step costs more
	// because the cluster is large.
	run    runs.Run
	driver *driver.Driver
	// passedTrials contains the trials (see trialsOf) that other hosts had passed when the lane began. Nobody changes this map.
	passedTrials map[string]bool
	// revived contains the services that the roll started or restarted on the host while the host waited for its turn.
	revived []baseline.Revival
	// turnsAtWork points to the field of the same name in the lane's roll.
	turnsAtWork *sync.Map

	// The lane's goroutine sets these fields before it ends.
	lost     *lostStep
	err      error
	panicked any
}

// lostStep is a step whose outcome is unknown.
type lostStep struct {
	id   string
	exit executor.Exit
}

// lanes manages the running lanes of a run. Only the goroutine of the run's driver may call its methods.
type lanes struct {
	w      *Worker
	driver *driver.Driver
	run    *runs.Run // run gets the steps of each lane back when that lane has ended.

	atWork map[*lane]bool
	ended  chan *lane
	// halted is set as soon as a step fails in any lane. No further lane may start then.
	halted atomic.Bool

	// These fields contain the first lost step and the first error with which any lane ended.
	lost *lostStep
	err  error
}

// newLanes returns the manager for the lanes of a run. It is halted from the start if a step of the run has already failed.
func (w *Worker) newLanes(d *driver.Driver, r *runs.Run) *lanes {
	ls := &lanes{w: w, driver: d, run: r, atWork: map[*lane]bool{}, ended: make(chan *lane)}
	ls.halted.Store(slices.ContainsFunc(r.Steps, runs.StepRecord.HasFailed))
	return ls
}

// newLane returns a lane for the steps from first up to end.
func (ls *lanes) newLane(first, end int) *lane {
	l := &lane{first: first, run: *ls.run, driver: ls.driver.Branch()}
	l.run.Steps = slices.Clone(ls.run.Steps[first:end])
	return l
}

// start runs the work of one host (a lane) in a new goroutine. After a panic, an error or a step with an unknown outcome (lost),
// no further lane starts.
func (ls *lanes) start(l *lane, work func() error) {
	ls.atWork[l] = true
	go func() {
		defer func() {
			if p := recover(); p != nil {
				l.panicked = fmt.Sprintf("%v\n%s", p, debug.Stack())
			}
			if l.panicked != nil || l.err != nil || l.lost != nil {
				ls.halted.Store(true)
			}
			ls.ended <- l
		}()
		l.err = work()
	}()
}

// runStep runs step i of one host's steps (a lane), unless the step has ended or is skipped. If it fails, or its outcome is unknown
// (lost), no further lane starts. Call it on the lane's goroutine.
func (ls *lanes) runStep(ctx context.Context, l *lane, i int) error {
	if l.lost != nil || !isLeft(l.run.Steps[i], l.run.Skips(i)) {
		return nil
	}

	err := ls.runIfAllowed(ctx, l, i)
	if l.run.Steps[i].HasFailed() || l.lost != nil {
		ls.halted.Store(true)
	}

	return cmp.Or(ctx.Err(), err)
}

// runIfAllowed runs step i of one host's steps (a lane) after three checks. The run must still be allowed to send it, the step must not
// stop a service that wouldn't start again (its guard), and it must have something to do.
func (ls *lanes) runIfAllowed(ctx context.Context, l *lane, i int) (err error) {
	if begins, err := ls.w.maySend(ctx, &l.run, i); !begins || err != nil {
		return err
	}
	if begins, err := ls.w.checkGuard(ctx, &l.run, i); !begins || err != nil {
		return err
	}
	if begins, err := ls.w.hasWork(ctx, &l.run, i); !begins || err != nil {
		return err
	}

	l.lost, err = ls.w.carryOut(ctx, l.driver, &l.run, i)
	return err
}

// awaitEnd waits until the steps of one host (a lane) end, and returns that lane. Meanwhile it passes on each signal, such as a cancel.
func (ls *lanes) awaitEnd() *lane {
	for {
		select {
		case l := <-ls.ended:
			return ls.collect(l)
		case <-ls.driver.Wake:
			ls.wake()
		}
	}
}

// justEnded returns a lane that has ended, without waiting. It returns nil if there is none.
func (ls *lanes) justEnded() *lane {
	select {
	case l := <-ls.ended:
		return ls.collect(l)
	default:
		return nil
	}
}

// wake makes all running lanes check whether the run was cancelled or ended.
func (ls *lanes) wake() {
	for l := range ls.atWork {
		l.driver.Nudge()
	}
}

// collect takes over the results of a goroutine that ran one host's steps (a lane), and has ended. It copies the steps and the outcome
// back to the run, and returns the lane. It repeats a panic of the lane.
func (ls *lanes) collect(l *lane) *lane {
	delete(ls.atWork, l)
	copy(ls.run.Steps[l.first:], l.run.Steps)
	ls.lost = cmp.Or(ls.lost, l.lost)
	ls.err = cmp.Or(ls.err, l.err)
	if l.err != nil { // The run may have ended, which the other lanes learn only if they are woken.
		ls.wake()
	}

	if l.panicked != nil {
		ls.finish()
		panic(l.panicked) // The driver fails the run.
	}

	return l
}

// finish waits for all lanes.
func (ls *lanes) finish() {
	for len(ls.atWork) > 0 {
		ls.awaitEnd()
	}
}
