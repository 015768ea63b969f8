package jobs

import (
	"fmt"
	"sync"
	"time"

	"alsbot/als"
	"alsbot/jobs/internal/policy"
	"alsbot/jobs/internal/reach"
	"alsbot/runs"
)

// readsAtOnce is how many reads of one cluster are carried forward at the same
// time, and readsOfOne how many of them one person can have: what anyone can ask
// for must not hold up what others ask. The others wait no longer than checkLimit.
const (
	readsAtOnce    = 200
	readsPerPerson = 20
)

// semaphore are those for the reads of a cluster, or of one person there.
type semaphore struct {
	size, taken int
	waiting     []*waiter // who waits, first the longest
}

// waiter is a read that has places or waits for one. While it waits it has no driver: this is all that it costs.
type waiter struct {
	run   string
	needs []*semaphore // in the order in which it takes them
	has   int
	timer *time.Timer // ends the waiting
	late  bool
}

// readLimiter holds the places of all clusters.
type readLimiter struct {
	kick func(run string) // once it has its places, or has waited for too long

	mu         sync.Mutex
	semaphores map[string]*semaphore // by cluster, and by cluster and person; there are no more of them than people with rights
	waiters    map[string]*waiter
}

func newReadLimiter(kick func(run string)) *readLimiter {
	return &readLimiter{kick: kick, semaphores: map[string]*semaphore{}, waiters: map[string]*waiter{}}
}

// acquire reports whether a read has its places. If not, it is in line for them. The error is for people.
func (rp *readLimiter) acquire(r runs.Run) (ok bool, err error) {
	if !policy.ReadOnly(r) {
		return true, nil // it needs none
	}
	rp.mu.Lock()
	defer rp.mu.Unlock()
	rd := rp.waiters[r.ID]
	if rd == nil {
		person := r.Request.Cluster + "/" + string(r.By.Source) + "/" + r.By.ID
		rd = &waiter{run: r.ID, needs: []*semaphore{rp.of(person, readsPerPerson), rp.of(r.Request.Cluster, readsAtOnce)}}
		rd.timer = time.AfterFunc(reach.ProbeLimit, func() {
			rp.mu.Lock()
			defer rp.mu.Unlock()
			rd.late = true
			rp.kick(rd.run)
		})
		rp.waiters[r.ID] = rd
		rd.advance()
	}
	if ok = rd.has == len(rd.needs); ok || !rd.late {
		return ok, nil
	}
	return false, &als.Refusal{Next: als.Advise("Check that the cluster's nodes are up, then try again"),
		Text: fmt.Sprintf("more than %d commands were waiting for @%s, and this one got no turn within %s. Nothing changed",
			rd.needs[rd.has].size, r.Request.Cluster, reach.ProbeLimit)}
}

func (rp *readLimiter) of(key string, most int) *semaphore {
	if rp.semaphores[key] == nil {
		rp.semaphores[key] = &semaphore{size: most}
	}
	return rp.semaphores[key]
}

// advance takes places until it has all, which it reports, or has to join a line.
func (rd *waiter) advance() bool {
	for _, p := range rd.needs[rd.has:] {
		if p.taken == p.size {
			p.waiting = append(p.waiting, rd)
			return false
		}
		p.taken++
		rd.has++
	}
	rd.timer.Stop()
	return true
}

// release passes on the places of a run that has ended. It reports whether the run had any, or was in line.
func (rp *readLimiter) release(run string) bool {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	rd := rp.waiters[run]
	if rd == nil {
		return false
	}
	delete(rp.waiters, run)
	rd.timer.Stop()
	for _, p := range rd.needs[:rd.has] {
		for p.taken--; p.taken < p.size && len(p.waiting) > 0; p.waiting = p.waiting[1:] {
			if next := p.waiting[0]; rp.waiters[next.run] == next && next.advance() {
				rp.kick(next.run)
			}
		}
	}
	return true
}
