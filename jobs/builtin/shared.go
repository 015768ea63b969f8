package builtin

import (
	"errors"
	"sync"
	"time"
)

// After a shared read, the next one waits restFactor times as long as the read took, but no longer than maxRest. Without a rest, a flood
// of callers keeps one processor reading all the time, and on a small machine everything else waits, such as /healthz. The rest is
// short, because each caller that waits occupies one of the bot's workers.
const (
	restFactor = 9
	maxRest    = 50 * time.Millisecond
)

// errReadAbandoned is the error of a read that panicked.
var errReadAbandoned = errors.New("reading the store has ended without a result")

// sharedRead lets callers that wait for the same expensive read share its result, so that a flood of them costs less than one
// processor. A caller only gets a result whose read began after the caller arrived. Package singleflight would hand out the result of a
// read that is already in progress, which may lack the caller's own last change. The zero value is ready to use.
type sharedRead[T any] struct {
	mu   sync.Mutex
	next map[string]*reading[T] // by key, the read that hasn't begun yet

	turn      sync.Mutex // is held during a read, and during the rest before it
	restUntil time.Time  // when the next read may begin
}

// reading is one read, with the callers that joined it.
type reading[T any] struct {
	callers int
	done    chan struct{}
	result  T
	err     error
}

// get calls read, an expensive query of the store, and returns its result. Callers that wait with the same key share one call, so they must
// not change the result.
func (s *sharedRead[T]) get(key string, read func() (T, error)) (T, error) {
	shared, isFirst := s.join(key)
	if isFirst {
		s.carryOut(key, shared, read)
	}
	<-shared.done
	if shared.err != nil && !isFirst { // The error may be the first caller's own, such as the end of its context.
		return read()
	}
	return shared.result, shared.err
}

// join adds a caller to those who wait for the next query with a key, so that they can share its result. isFirst is true for the caller
// who has to carry out that query.
func (s *sharedRead[T]) join(key string) (shared *reading[T], isFirst bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.next == nil {
		s.next = map[string]*reading[T]{}
	}
	if s.next[key] == nil {
		// The query's own result replaces this error, unless the query panics.
		s.next[key] = &reading[T]{done: make(chan struct{}), err: errReadAbandoned}
	}

	shared = s.next[key]
	shared.callers++
	return shared, shared.callers == 1
}

// carryOut runs one query, read, for all callers that wait with the same key, and stores its result in shared. Queries run one at a time,
// with a short rest between them, so that a flood of callers can't occupy a processor.
func (s *sharedRead[T]) carryOut(key string, shared *reading[T], read func() (T, error)) {
	defer close(shared.done)
	s.turn.Lock()
	defer s.turn.Unlock()
	time.Sleep(time.Until(s.restUntil))

	// Callers that arrive from now on wait for the next query, so that nobody gets a result that is older than their call.
	s.mu.Lock()
	delete(s.next, key)
	s.mu.Unlock()

	began := time.Now()
	shared.result, shared.err = read()
	s.restUntil = time.Now().Add(min(restFactor*time.Since(began), maxRest))
}
