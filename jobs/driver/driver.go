// Package driver keeps one goroutine, a driver, for each open run, and lets others wake it. The engine decides what a driver does.
package driver

import (
	"context"
	"errors"
	"sync"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/runs"
	"alsbot/store"
)

// Pool holds the driver of each open run.
type Pool struct {
	mu     sync.Mutex
	byRun  map[string]*Driver
	start  func(*Driver) // starts a driver's goroutine; nil before Open and after Close
	closed bool
}

// NewPool returns a pool that starts no driver until Open is called.
func NewPool() *Pool { return &Pool{byRun: map[string]*Driver{}} }

// Open lets the pool start drivers. From now on, Kick calls start for each run that has no driver yet. start must run the driver in
// a new goroutine.
func (p *Pool) Open(start func(*Driver)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.start = start
}

// Close stops the pool from starting drivers.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.start = nil
}

// Closed reports whether Close was called.
func (p *Pool) Closed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.closed
}

// Kick wakes a run's driver, or starts one.
func (p *Pool) Kick(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if d, ok := p.byRun[id]; ok {
		d.Nudge()
		return
	}

	if p.start == nil {
		return
	}

	d := &Driver{Run: id, Wake: make(chan struct{}, 1)}
	p.byRun[id] = d
	p.start(d)
}

// Remove forgets a run's goroutine (its driver) that has returned. If a signal to wake it came too late, Remove starts a new one.
func (p *Pool) Remove(d *Driver) {
	p.mu.Lock()
	delete(p.byRun, d.Run)
	p.mu.Unlock()
	if len(d.Wake) > 0 {
		p.Kick(d.Run)
	}
}

// Driver is the state of the goroutine that carries one run forward. Only that goroutine may use the exported fields.
type Driver struct {
	Run          string
	Wake         chan struct{}
	SawOpen      bool   // the driver has seen the run before its end
	StoreChecked bool   // the store wasn't restored since the run was requested
	LastError    string // the last error that the driver has logged
	WaitsFor     string // what the queued run waited for last
	// Rights is what the check after the run's approval found. It is valid for the next question to the gate only.
	Rights *gate.Rights
}

// Branch returns a driver for another goroutine that works on the same run. Kick wakes only d, so the caller must pass each kick on with
// Nudge.
func (d *Driver) Branch() *Driver { return &Driver{Run: d.Run, Wake: make(chan struct{}, 1)} }

// Nudge wakes the driver, now or when it next sleeps.
func (d *Driver) Nudge() {
	select {
	case d.Wake <- struct{}{}:
	default:
	}
}

// Sleep waits until the driver is woken, the duration has passed or ctx ends. Timers don't notice when the clock is set, so a long sleep
// checks the clock every MaxSleep.
func (d *Driver) Sleep(ctx context.Context, duration time.Duration) {
	until := time.Now().Round(0).Add(duration)
	remaining := duration
	for {
		select {
		case <-ctx.Done():
			return
		case <-d.Wake:
			return
		case <-time.After(min(remaining, MaxSleep)):
		}

		if remaining <= MaxSleep {
			return
		}
		remaining = time.Until(until)
	}
}

// CancelOnDecision returns a context for probing a run's cluster, so that a node that hangs can't delay a cancel. The context ends
// with the cause ErrCancelled or ErrEnded as soon as a person cancels or ends the run. A cancel that r already contains is ignored.
// The caller must call stop. A kick that arrived in the meantime then wakes the driver again.
func (d *Driver) CancelOnDecision(ctx context.Context, ledger *runs.Ledger, r runs.Run) (probing context.Context, stop func()) {
	probing, cancel := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)

		woken := false
		for probing.Err() == nil {
			select {
			case <-probing.Done():
			case <-d.Wake:
				woken = true
				if decision := decisionOn(probing, ledger, r); decision != nil {
					cancel(decision)
				}
			}
		}

		if woken {
			d.Nudge()
		}
	}()

	return probing, func() {
		cancel(nil)
		<-done
	}
}

// decisionOn returns ErrEnded if a run has ended, and ErrCancelled if it was cancelled since r was read. Otherwise it returns nil, also
// if the store can't be read.
func decisionOn(ctx context.Context, ledger *runs.Ledger, r runs.Run) error {
	switch stored, err := ledger.LoadOutline(ctx, r.ID); {
	case err != nil:
		return nil
	case stored.State.Final():
		return ErrEnded
	case stored.Cancel != nil && r.Cancel == nil:
		return ErrCancelled
	}
	return nil
}

// MaxSleep is the longest time that a driver sleeps without checking the clock, which may have been set.
const MaxSleep = time.Minute

// WaitsForStore reports whether an error only means that the store can't be reached or is full. That says nothing about a run or its
// cluster, so the driver tries again.
func WaitsForStore(err error) bool {
	return errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrFull)
}

// ErrInterrupted says that probing ended early, because a person cancelled or ended the run, or because alsbot is stopping.
var ErrInterrupted = errors.New("the run was decided about meanwhile")

// ErrCancelled says that a person cancelled the run.
var ErrCancelled = errors.New("cancelled")

// ErrEnded says that the end of the run is already stored.
var ErrEnded = errors.New("the run has ended meanwhile")
