package builtin

import (
	"context"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// waiting counts the callers whose read hasn't begun.
func (s *sharedRead[T]) waiting() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.next {
		n += r.callers
	}
	return n
}

// Callers that arrive during a read don't get its result, which may be out of date. They share the next one.
func TestCallersShareOnlyALaterRead(t *testing.T) {
	const callers = 5
	var s sharedRead[int]
	var all sync.WaitGroup
	reads := 0
	count := func() (int, error) { reads++; return reads, nil }
	first, _ := s.get("prod", func() (int, error) {
		for range callers {
			all.Go(func() {
				if got, _ := s.get("prod", count); got != 2 {
					t.Errorf("a waiting caller got the result of read %d", got)
				}
			})
		}
		for s.waiting() < callers {
			runtime.Gosched()
		}
		return count()
	})
	all.Wait()
	if later, _ := s.get("prod", count); first != 1 || later != 3 {
		t.Errorf("the first caller got read %d, and a later one read %d", first, later)
	}
}

func TestCallersWithOtherKeysShareNothing(t *testing.T) {
	var s sharedRead[string]
	var all sync.WaitGroup
	keys := []string{"prod", "dev", "prod", "vault"}
	_, _ = s.get("", func() (string, error) {
		for _, key := range keys {
			all.Go(func() {
				if got, _ := s.get(key, func() (string, error) { return key, nil }); got != key {
					t.Errorf("the caller for %s got %s", key, got)
				}
			})
		}
		for s.waiting() < len(keys) {
			runtime.Gosched()
		}
		return "", nil
	})
	all.Wait()
}

// The clock is simulated, so the pauses are exact.
func TestAReadIsFollowedByARest(t *testing.T) {
	for took, want := range map[time.Duration]time.Duration{4 * time.Millisecond: 36 * time.Millisecond, time.Second: maxRest} {
		synctest.Test(t, func(t *testing.T) {
			var s sharedRead[time.Time]
			ended, _ := s.get("prod", func() (time.Time, error) {
				time.Sleep(took)
				return time.Now(), nil
			})
			began, _ := s.get("prod", func() (time.Time, error) { return time.Now(), nil })
			if got := began.Sub(ended); got != want {
				t.Errorf("after a read of %s, the next one waited %s, want %s", took, got, want)
			}
		})
	}
}

func TestAnErrorIsNotShared(t *testing.T) {
	var s sharedRead[string]
	var all sync.WaitGroup
	_, _ = s.get("prod", func() (string, error) {
		all.Go(func() { _, _ = s.get("prod", func() (string, error) { return "", context.Canceled }) })
		for s.waiting() < 1 {
			runtime.Gosched()
		}
		all.Go(func() {
			if got, err := s.get("prod", func() (string, error) { return "own", nil }); got != "own" || err != nil {
				t.Errorf("after another caller's error, a caller got %q, %v", got, err)
			}
		})
		for s.waiting() < 2 {
			runtime.Gosched()
		}
		return "", nil
	})
	all.Wait()
}
