package jobs

import (
	"context"
	"fmt"
	"sync"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/runs"
)

// readsAtOnce is how many reads of one cluster are carried forward at the same
// time, and readsOfOne how many of them one person can have: what anyone can ask
// for must not hold up what others ask. The others wait no longer than checkLimit.
const (
	readsAtOnce = 200
	readsOfOne  = 20
)

// places are the places for the reads of a cluster, or of one person there. A
// read that is carried forward holds one of each.
type places chan struct{}

// readPlaces holds the places of all clusters.
type readPlaces struct {
	mu       sync.Mutex
	clusters map[string]places
	people   map[string]places // by cluster and person; there are no more of them than people with rights
}

func newReadPlaces(clusters []config.Cluster) *readPlaces {
	rp := &readPlaces{clusters: map[string]places{}, people: map[string]places{}}
	for _, c := range append([]config.Cluster{{}}, clusters...) { // one without a name is for what concerns all
		rp.clusters[c.Name] = make(places, readsAtOnce)
	}
	return rp
}

// of returns the places that a read needs, in the order in which it takes them. A
// cluster that left the config has none.
func (rp *readPlaces) of(r runs.Run) []places {
	all, ok := rp.clusters[r.Request.Cluster]
	if !ok {
		return nil
	}
	rp.mu.Lock()
	defer rp.mu.Unlock()
	key := r.Request.Cluster + "/" + string(r.By.Source) + "/" + r.By.ID
	if rp.people[key] == nil {
		rp.people[key] = make(places, readsOfOne)
	}
	return []places{rp.people[key], all}
}

// readOnly reports whether a run changes nothing.
func readOnly(r runs.Run) bool { return r.Effect == als.Read || r.Request.Dry }

// takePlaces waits until the driver has all places that a read needs. It returns false if the
// driver was woken, and has to look at the run again. A read that waits for too long ends in words.
func (e *Engine) takePlaces(ctx context.Context, d *driver, r runs.Run) bool {
	timer := time.NewTimer(checkLimit)
	defer timer.Stop()
	for needs := e.reads.of(r); len(d.places) < len(needs); {
		next := needs[len(d.places)]
		select {
		case next <- struct{}{}:
			d.places = append(d.places, next)
		case <-d.wake:
			return false
		case <-ctx.Done():
			return false
		case <-timer.C:
			why := fmt.Sprintf("more than %d commands were waiting for @%s, and this one got no turn within %s. Nothing changed",
				cap(next), r.Request.Cluster, checkLimit)
			err := e.ledger.Fail(ctx, d.run, why, als.Advise("Check that the cluster's nodes are up, then try again"))
			if err != nil && ctx.Err() == nil {
				e.log.Error("ending a command that waits for too long", "run", d.run, "error", err)
			}
			return false
		}
	}
	return true
}

func (d *driver) releasePlaces() {
	for _, p := range d.places {
		<-p
	}
}
