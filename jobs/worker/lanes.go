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

// lane has the steps of one host: its turn in a roll, or its download.
type lane struct {
	first int // first is the index of its first step in the run.
	// run is a copy of the run that has only the lane's steps. So a failure elsewhere doesn't end the lane, and no step costs more
	// because the cluster is large.
	run    runs.Run
	driver *driver.Driver
	// survived has the trials that other hosts had passed when the lane began. Nobody changes this map.
	survived map[string]bool
	// revived has what the roll has started or restarted while the host waited for its turn.
	revived []baseline.Revival
	// turnsAtWork is that of the lane's roll.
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

// lanes are the lanes of a run that are at work. Only the goroutine of the run's driver may call its methods.
type lanes struct {
	w      *Worker
	driver *driver.Driver
	run    *runs.Run // run gets the steps of each lane back when that lane has ended.

	atWork map[*lane]bool
	ended  chan *lane
	// halted is set as soon as a step has failed in any lane. No further lane may start then.
	halted atomic.Bool

	// These fields have the first of each that any lane has ended with.
	lost *lostStep
	err  error
}

func (w *Worker) newLanes(d *driver.Driver, r *runs.Run) *lanes {
	all := &lanes{w: w, driver: d, run: r, atWork: map[*lane]bool{}, ended: make(chan *lane)}
	all.halted.Store(slices.ContainsFunc(r.Steps, runs.StepRecord.Bad))
	return all
}

// newLane returns a lane for the steps from first up to end.
func (all *lanes) newLane(first, end int) *lane {
	l := &lane{first: first, run: *all.run, driver: all.driver.Branch()}
	l.run.Steps = slices.Clone(all.run.Steps[first:end])
	return l
}

// start runs a lane in a new goroutine.
func (all *lanes) start(l *lane, work func() error) {
	all.atWork[l] = true
	go func() {
		defer func() {
			if p := recover(); p != nil {
				l.panicked = fmt.Sprintf("%v\n%s", p, debug.Stack())
			}
			if l.panicked != nil || l.err != nil || l.lost != nil {
				all.halted.Store(true)
			}
			all.ended <- l
		}()
		l.err = work()
	}()
}

// runStep runs step i of a lane, unless it has ended or is skipped. Call it on the lane's goroutine.
func (all *lanes) runStep(ctx context.Context, l *lane, i int) error {
	if l.lost != nil || !isLeft(l.run.Steps[i], l.run.Skips(i)) {
		return nil
	}

	begins, err := all.w.maySend(ctx, &l.run, i)
	if begins && err == nil {
		begins, err = all.w.heedGuard(ctx, &l.run, i)
	}
	if begins && err == nil {
		begins, err = all.w.hasWork(ctx, &l.run, i)
	}
	if begins && err == nil {
		l.lost, err = all.w.carryOut(ctx, l.driver, &l.run, i)
	}
	if l.run.Steps[i].Bad() || l.lost != nil {
		all.halted.Store(true)
	}

	return cmp.Or(ctx.Err(), err)
}

// awaitEnd returns the next lane that ends. Meanwhile it wakes the lanes whenever the run's driver is woken.
func (all *lanes) awaitEnd() *lane {
	for {
		select {
		case l := <-all.ended:
			return all.collect(l)
		case <-all.driver.Wake:
			all.wake()
		}
	}
}

// justEnded returns a lane that has ended, without waiting. It returns nil if there is none.
func (all *lanes) justEnded() *lane {
	select {
	case l := <-all.ended:
		return all.collect(l)
	default:
		return nil
	}
}

func (all *lanes) wake() {
	for l := range all.atWork {
		l.driver.Nudge()
	}
}

// collect takes over what a lane has done.
func (all *lanes) collect(l *lane) *lane {
	delete(all.atWork, l)
	copy(all.run.Steps[l.first:], l.run.Steps)
	all.lost = cmp.Or(all.lost, l.lost)
	all.err = cmp.Or(all.err, l.err)
	if l.err != nil { // The run may have ended, which the other lanes learn only if they are woken.
		all.wake()
	}

	if l.panicked != nil {
		all.finish()
		panic(l.panicked) // The driver fails the run.
	}

	return l
}

// finish waits for all lanes.
func (all *lanes) finish() {
	for len(all.atWork) > 0 {
		all.awaitEnd()
	}
}
