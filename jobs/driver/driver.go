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
	mu    sync.Mutex
	byRun map[string]*Driver
	start func(*Driver) // starts a driver's goroutine; nil before Open and after Close
	shut  bool
}

// NewPool returns a pool that starts no driver until Open is called.
func NewPool() *Pool { return &Pool{byRun: map[string]*Driver{}} }

// Open ends the wait of a new pool: from now on, the pool starts a driver for each run that has something to do. It calls start for
// that, which must run the driver in a new goroutine.
func (p *Pool) Open(start func(*Driver)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.start = start
}

// Close stops the pool from starting drivers.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shut = true
	p.start = nil
}

// Closed reports whether Close was called.
func (p *Pool) Closed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.shut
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

// Remove forgets a driver that has returned. If the driver has missed a kick, Remove starts a new one.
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
	// Rights is what the check after the run's approval has found, for the next question to the gate only.
	Rights *gate.Rights
}

// Branch returns a driver for another goroutine that works on the same run. Kick wakes only d, so the caller passes that on.
func (d *Driver) Branch() *Driver { return &Driver{Run: d.Run, Wake: make(chan struct{}, 1)} }

// Nudge wakes the driver, now or when it next sleeps.
func (d *Driver) Nudge() {
	select {
	case d.Wake <- struct{}{}:
	default:
	}
}

// Sleep waits until the driver is woken, t has passed or ctx ends. Timers don't notice when the clock is set, so a long sleep
// checks the clock every MaxSleep.
func (d *Driver) Sleep(ctx context.Context, t time.Duration) {
	for until := time.Now().Round(0).Add(t); ; t = time.Until(until) {
		select {
		case <-ctx.Done():
			return
		case <-d.Wake:
			return
		case <-time.After(min(t, MaxSleep)):
		}
		if t <= MaxSleep {
			return
		}
	}
}

// CancelOnDecision returns a context for probing a run's cluster, so that a node that hangs can't delay a cancel. The context ends
// with the cause ErrCancelled or ErrEnded as soon as a person has cancelled or ended the run. The caller must call stop. A kick
// that arrived in the meantime then wakes the driver again.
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
				switch now, err := ledger.LoadOutline(probing, r.ID); {
				case err != nil:
				case now.State.Final():
					cancel(ErrEnded)
				case now.Cancel != nil && r.Cancel == nil:
					cancel(ErrCancelled)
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

// MaxSleep is the longest time that a driver sleeps without checking the clock, which may have been set.
const MaxSleep = time.Minute

// WaitsForStore reports whether an error only means that the store can't be reached or is full. That says nothing about a run or its
// cluster, so the driver tries again.
func WaitsForStore(err error) bool {
	return errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrFull)
}

// ErrInterrupted says that probing ended early, because a person cancelled or ended the run, or because alsbot is stopping.
var ErrInterrupted = errors.New("the run was decided about meanwhile")

// ErrCancelled says that a person has cancelled the run.
var ErrCancelled = errors.New("cancelled")

// ErrEnded says that the store already has the end of the run.
var ErrEnded = errors.New("the run has ended meanwhile")
