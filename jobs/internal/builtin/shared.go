package builtin

import (
	"sync"
	"sync/atomic"
)

// sharedRead lets callers that wait for the same expensive read share its result, so that a flood of them costs one processor at
// most. A caller only gets a result whose read began after the caller had arrived. The zero value is ready to use.
type sharedRead[T any] struct {
	arrived atomic.Uint64 // numbers the callers

	mu     sync.Mutex // is held during a read
	key    string
	upTo   uint64 // the last caller that arrived before the read of result began
	result T
}

// get returns the result of read, or that of another caller with the same key. Callers must not change it.
func (s *sharedRead[T]) get(key string, read func() (T, error)) (T, error) {
	number := s.arrived.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.key == key && number <= s.upTo {
		return s.result, nil
	}
	upTo := s.arrived.Load()
	result, err := read()
	if err == nil {
		s.key = key
		s.upTo = upTo
		s.result = result
	}
	return result, err
}
