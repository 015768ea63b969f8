// Package driver keeps one goroutine, a driver, for each open run, and lets others wake it. The engine decides what a driver does.
package driver

import (
	"context"
	"errors"
	"sync"
	"time"

	"alsbot/internal/gate"
	"alsbot/runs"
)

// Pool holds the driver of each run that is being carried forward.
type Pool struct {
	mu    sync.Mutex
	byRun map[string]*Driver
	start func(*Driver) // starts a driver's goroutine; nil before open and after close
	shut  bool
}

func NewPool() *Pool { return &Pool{byRun: map[string]*Driver{}} }

// Open lets kick start drivers.
func (ds *Pool) Open(start func(*Driver)) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	ds.start = start
}

// Close starts no more drivers.
func (ds *Pool) Close() {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	ds.shut, ds.start = true, nil
}

func (ds *Pool) Closed() bool {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	return ds.shut
}

// Kick wakes a run's driver, or starts one.
func (ds *Pool) Kick(id string) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	if d, ok := ds.byRun[id]; ok {
		d.nudge()
		return
	}
	if ds.start == nil {
		return
	}
	d := &Driver{Run: id, Wake: make(chan struct{}, 1)}
	ds.byRun[id] = d
	ds.start(d)
}

// Remove forgets a driver that has returned. A kick that it hasn't seen starts another.
func (ds *Pool) Remove(d *Driver) {
	ds.mu.Lock()
	delete(ds.byRun, d.Run)
	ds.mu.Unlock()
	if len(d.Wake) > 0 {
		ds.Kick(d.Run)
	}
}

// Driver carries one run forward. A value in wake tells it to look again.
type Driver struct {
	Run          string
	Wake         chan struct{}
	SawOpen      bool   // it has seen the run before its end
	StoreChecked bool   // no earlier store was put back since the request of a change
	LastError    string // the last error that it logged
	WaitsFor     string // what the queued run waited for last
	// Rights is what the check after the run's approval has found, for the next question to the gate only.
	Rights *gate.Rights
}

// nudge wakes the driver, now or when it rests next.
func (d *Driver) nudge() {
	select {
	case d.Wake <- struct{}{}:
	default:
	}
}

// Sleep waits until the driver is woken, the time is over or ctx ends. Timers don't notice when the clock is set,
// so a long rest looks at the clock now and then.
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

// CancelOnDecision returns a context for probing a run's cluster. It ends with
// the cause errCancelled or errEnded as soon as a person has decided so: a
// node that hangs then holds nobody up. The caller must call stop; a wake-up
// that came meanwhile wakes the driver again.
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
				switch now, _, err := ledger.Load(probing, r.ID); {
				case err != nil:
				case now.State.Final():
					cancel(ErrEnded)
				case now.Cancel != nil && r.Cancel == nil:
					cancel(ErrCancelled)
				}
			}
		}
		if woken {
			d.nudge()
		}
	}()
	return probing, func() {
		cancel(nil)
		<-done
	}
}

// MaxSleep is how long a driver sleeps at most before it looks at the clock again: the clock may have been set.
const MaxSleep = time.Minute

// ErrInterrupted says that people have decided about a run while its cluster was probed, or that
// alsbot stops.
var ErrInterrupted = errors.New("the run was decided about meanwhile")

var ErrCancelled = errors.New("cancelled")

var ErrEnded = errors.New("the run has ended meanwhile") // the store has its end
