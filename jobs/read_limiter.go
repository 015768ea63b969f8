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
	run   string
	needs []*semaphore // the semaphores that the read takes, in this order
	has   int
	timer *time.Timer // limits the wait
	late  bool
}

// readLimiter limits the concurrent reads of all clusters.
type readLimiter struct {
	kick func(run string) // called when a read may proceed, or has waited too long

	mu         sync.Mutex
	semaphores map[string]*semaphore // by cluster, and by cluster and person
	waiters    map[string]*waiter
}

func newReadLimiter(kick func(run string)) *readLimiter {
	return &readLimiter{kick: kick, semaphores: map[string]*semaphore{}, waiters: map[string]*waiter{}}
}

// acquire reports whether a run may proceed. Otherwise the run waits in line, and is kicked when its turn comes. The error is a
// refusal for a read that has waited too long.
func (l *readLimiter) acquire(r runs.Run) (ok bool, err error) {
	if !policy.ReadOnly(r) {
		return true, nil // Changes aren't limited here.
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	w := l.waiters[r.ID]
	where := cmp.Or(r.Request.Cluster, r.Request.Group) // A read on a group takes one place, however many clusters it asks.
	if w == nil {
		person := where + "/" + string(r.By.Source) + "/" + r.By.ID
		w = &waiter{run: r.ID, needs: []*semaphore{l.of(person, readsPerPerson), l.of(where, readsAtOnce)}}
		w.timer = time.AfterFunc(reach.ProbeLimit, func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			w.late = true
			l.kick(w.run)
		})
		l.waiters[r.ID] = w
		w.advance()
	}

	if w.has == len(w.needs) {
		return true, nil
	}
	if !w.late {
		return false, nil
	}

	return false, model.Unanswered(model.Refusal{Next: model.Advise("Check that the cluster's nodes are up, then try again"),
		Text: fmt.Sprintf("more than %d commands were waiting for @%s, and this one got no turn within %s. Nothing changed",
			w.needs[w.has].size, where, reach.ProbeLimit)})
}

// of returns the semaphore with a key. If there is none yet, it makes one of the given size.
func (l *readLimiter) of(key string, size int) *semaphore {
	if l.semaphores[key] == nil {
		l.semaphores[key] = &semaphore{size: size}
	}
	return l.semaphores[key]
}

// advance takes the semaphores that the read still needs, and reports whether it has all of them. At a full semaphore it joins the
// line.
func (w *waiter) advance() bool {
	for _, p := range w.needs[w.has:] {
		if p.taken == p.size {
			p.waiting = append(p.waiting, w)
			return false
		}
		p.taken++
		w.has++
	}
	w.timer.Stop()
	return true
}

// release passes the semaphores of an ended run to the next reads in line. It reports whether the limiter knew the run.
func (l *readLimiter) release(run string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	w := l.waiters[run]
	if w == nil {
		return false
	}

	delete(l.waiters, run)
	w.timer.Stop()
	for _, p := range w.needs[:w.has] {
		p.taken--
		for p.taken < p.size && len(p.waiting) > 0 {
			next := p.waiting[0]
			stillWaits := l.waiters[next.run] == next
			if stillWaits && next.advance() {
				l.kick(next.run)
			}
			p.waiting = p.waiting[1:]
		}
	}

	return true
}
