package jobs

import (
	"fmt"
	"sync"
	"time"

	"alsbot/als"
	"alsbot/runs"
)

// readsAtOnce is how many reads of one cluster are carried forward at the same
// time, and readsOfOne how many of them one person can have: what anyone can ask
// for must not hold up what others ask. The others wait no longer than checkLimit.
const (
	readsAtOnce = 200
	readsOfOne  = 20
)

// places are those for the reads of a cluster, or of one person there.
type places struct {
	most, taken int
	line        []*reader // who waits, first the longest
}

// reader is a read that has places or waits for one. While it waits it has no driver: this is all that it costs.
type reader struct {
	run   string
	needs []*places // in the order in which it takes them
	has   int
	timer *time.Timer // ends the waiting
	late  bool
}

// readPlaces holds the places of all clusters.
type readPlaces struct {
	kick func(run string) // once it has its places, or has waited for too long

	mu      sync.Mutex
	places  map[string]*places // by cluster, and by cluster and person; there are no more of them than people with rights
	readers map[string]*reader
}

func newReadPlaces(kick func(run string)) *readPlaces {
	return &readPlaces{kick: kick, places: map[string]*places{}, readers: map[string]*reader{}}
}

// readOnly reports whether a run changes nothing.
func readOnly(r runs.Run) bool { return r.Effect == als.Read || r.Request.Dry }

// take reports whether a read has its places. If not, it is in line for them. The error is for people.
func (rp *readPlaces) take(r runs.Run) (ok bool, err error) {
	if !readOnly(r) {
		return true, nil // it needs none
	}
	rp.mu.Lock()
	defer rp.mu.Unlock()
	rd := rp.readers[r.ID]
	if rd == nil {
		person := r.Request.Cluster + "/" + string(r.By.Source) + "/" + r.By.ID
		rd = &reader{run: r.ID, needs: []*places{rp.of(person, readsOfOne), rp.of(r.Request.Cluster, readsAtOnce)}}
		rd.timer = time.AfterFunc(checkLimit, func() {
			rp.mu.Lock()
			defer rp.mu.Unlock()
			rd.late = true
			rp.kick(rd.run)
		})
		rp.readers[r.ID] = rd
		rd.moveUp()
	}
	if ok = rd.has == len(rd.needs); ok || !rd.late {
		return ok, nil
	}
	return false, &als.Refusal{Next: als.Advise("Check that the cluster's nodes are up, then try again"),
		Text: fmt.Sprintf("more than %d commands were waiting for @%s, and this one got no turn within %s. Nothing changed",
			rd.needs[rd.has].most, r.Request.Cluster, checkLimit)}
}

func (rp *readPlaces) of(key string, most int) *places {
	if rp.places[key] == nil {
		rp.places[key] = &places{most: most}
	}
	return rp.places[key]
}

// moveUp takes places until it has all, which it reports, or has to join a line.
func (rd *reader) moveUp() bool {
	for _, p := range rd.needs[rd.has:] {
		if p.taken == p.most {
			p.line = append(p.line, rd)
			return false
		}
		p.taken++
		rd.has++
	}
	rd.timer.Stop()
	return true
}

// leave passes on the places of a run that has ended. It reports whether the run had any, or was in line.
func (rp *readPlaces) leave(run string) bool {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	rd := rp.readers[run]
	if rd == nil {
		return false
	}
	delete(rp.readers, run)
	rd.timer.Stop()
	for _, p := range rd.needs[:rd.has] {
		for p.taken--; p.taken < p.most && len(p.line) > 0; p.line = p.line[1:] {
			if next := p.line[0]; rp.readers[next.run] == next && next.moveUp() {
				rp.kick(next.run)
			}
		}
	}
	return true
}
