package jobs

import (
	"cmp"
	"fmt"
	"sync"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/jobs/reach"
)

// readsAtOnce is how many reads of one cluster run at the same time, and readsPerPerson is how many of them one person can have, so
// that nobody can crowd out the others. Further reads wait for at most reach.ProbeLimit.
const (
	readsAtOnce    = 200
	readsPerPerson = 20
)

// semaphore limits the concurrent reads of a cluster, or of one person on a cluster.
type semaphore struct {
	size, taken int
	waiting     []*waiter // the reads in line, oldest first
}

// waiter is a read that holds semaphores or waits for one. A waiting read has no driver, so it costs only this struct.
type waiter struct {
	run      string
	needs    []*semaphore // the semaphores that the read takes, in this order
	held     int          // how many of needs the read already holds
	timer    *time.Timer  // limits the wait
	timedOut bool
}

// readLimiter limits the concurrent reads of all clusters.
type readLimiter struct {
	kick func(run string) // called when a read may proceed, or waited too long

	mu         sync.Mutex
	semaphores map[string]*semaphore // by cluster, and by cluster and person
	waiters    map[string]*waiter
}

func newReadLimiter(kick func(run string)) *readLimiter {
	return &readLimiter{kick: kick, semaphores: map[string]*semaphore{}, waiters: map[string]*waiter{}}
}

// acquire limits how many read-only commands run at once, per cluster and per person. It reports whether a run may proceed. Otherwise the
// run waits in line, and is woken when its turn comes. The error is a refusal for a run that waited too long.
func (l *readLimiter) acquire(r runs.Run) (ok bool, err error) {
	if !policy.ReadOnly(r) {
		return true, nil // Changes aren't limited here.
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	w := l.waiters[r.ID]
	target := cmp.Or(r.Request.Cluster, r.Request.Group) // A read on a group takes one place, however many clusters it asks.
	if w == nil {
		personKey := target + "/" + string(r.By.Source) + "/" + r.By.ID
		needs := []*semaphore{l.semaphoreFor(personKey, readsPerPerson), l.semaphoreFor(target, readsAtOnce)}
		w = &waiter{run: r.ID, needs: needs}
		w.timer = time.AfterFunc(reach.ProbeLimit, func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			w.timedOut = true
			l.kick(w.run)
		})
		l.waiters[r.ID] = w
		w.advance()
	}

	// The run has both semaphores.
	if w.held == len(w.needs) {
		return true, nil
	}
	if !w.timedOut {
		return false, nil
	}

	return false, model.Unanswered(model.Refusal{Next: model.Advise("Check that the cluster's nodes are up, then try again"),
		Text: fmt.Sprintf("more than %d commands were waiting for @%s, and this one got no turn within %s. Nothing changed",
			w.needs[w.held].size, target, reach.ProbeLimit)})
}

// semaphoreFor returns the semaphore with a key. If there is none yet, it makes one of the given size.
func (l *readLimiter) semaphoreFor(key string, size int) *semaphore {
	if l.semaphores[key] == nil {
		l.semaphores[key] = &semaphore{size: size}
	}
	return l.semaphores[key]
}

// advance takes the semaphores that a waiting read-only command still needs, its person's and then its cluster's. It reports whether the
// command has all of them. At a full semaphore it joins the line. w.held counts the semaphores that it has.
func (w *waiter) advance() bool {
	for _, sem := range w.needs[w.held:] {
		if sem.taken == sem.size {
			sem.waiting = append(sem.waiting, w)
			return false
		}
		sem.taken++
		w.held++
	}
	w.timer.Stop()
	return true
}

// release frees the semaphores of a read-only command that ended, and wakes the next commands in line that can now run. It reports whether
// the limiter knew the run.
func (l *readLimiter) release(run string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	w := l.waiters[run]
	if w == nil {
		return false
	}

	delete(l.waiters, run)
	w.timer.Stop()
	for _, sem := range w.needs[:w.held] {
		sem.taken--
		for sem.taken < sem.size && len(sem.waiting) > 0 {
			next := sem.waiting[0]
			stillWaits := l.waiters[next.run] == next // A read that ended while it waited stays in line until here.
			if stillWaits && next.advance() {
				l.kick(next.run)
			}
			sem.waiting = sem.waiting[1:]
		}
	}

	return true
}
