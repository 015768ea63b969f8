package builtin

import (
	"sync"
	"sync/atomic"
	"time"
)

// After a shared read, the next one waits restFactor times as long as that took, but no longer than maxRest. Without a rest, a flood
// of callers keeps one processor reading all the time, and on a small machine everything else waits, such as /healthz.
const (
	restFactor = 4
	maxRest    = 100 * time.Millisecond
)

// sharedRead lets callers that wait for the same expensive read share its result, so that a flood of them costs less than one
// processor. A caller only gets a result whose read began after the caller had arrived. The zero value is ready to use.
type sharedRead[T any] struct {
	arrived atomic.Uint64 // numbers the callers

	mu     sync.Mutex // is held during a read
	key    string
	upTo   uint64 // the last caller that arrived before the read of result began
	result T
	rested time.Time // when the next read may begin
}

// get returns the result of read, or that of another caller with the same key. Callers must not change it.
func (s *sharedRead[T]) get(key string, read func() (T, error)) (T, error) {
	number := s.arrived.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.key == key && number <= s.upTo {
		return s.result, nil
	}
	time.Sleep(time.Until(s.rested))
	upTo := s.arrived.Load()
	began := time.Now()
	result, err := read()
	s.rested = time.Now().Add(min(restFactor*time.Since(began), maxRest))
	if err == nil {
		s.key = key
		s.upTo = upTo
		s.result = result
	}
	return result, err
}
