package slackapi

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"

	"alsbot/jobs"
)

const (
	// cacheAge is how long an answer of Slack about people stays in the cache.
	cacheAge = 5 * time.Minute
	// Slack allows 100 look-ups of people a minute. Commands, which anyone can
	// type, take at most this many in any: lookupsMore a minute after a burst.
	lookupBurst      = 60
	lookupsPerMinute = 30
)

var errTooMany = errors.New("too many people were looked up in Slack; try again in a few seconds")

func newLookupLimit() *rate.Limiter {
	return rate.NewLimiter(rate.Every(time.Minute/lookupsPerMinute), lookupBurst)
}

// cache caches what Slack says about one kind of thing, by its ID. Callers who
// want the same at the same time share one call.
type cache[T any] struct {
	fetch   func(ctx context.Context, id string) (T, error)
	limit   *rate.Limiter // of calls for cached answers
	flights singleflight.Group
	mu      sync.Mutex
	known   map[string]cacheEntry[T]
}

// cacheEntry is what Slack has said about an ID.
type cacheEntry[T any] struct {
	value T
	at    time.Time
}

// get returns what Slack says about an ID. Without an answer, it returns an error
// and never an old value. A caller that gives up doesn't take the answer from the
// others.
func (l *cache[T]) get(ctx context.Context, id string, f jobs.Freshness) (T, error) {
	l.mu.Lock()
	last, ok := l.known[id]
	l.mu.Unlock()
	if ok && f == jobs.Cached && time.Since(last.at) < cacheAge {
		return last.value, nil
	}
	// A fresh answer is for somebody who has rights: no call for others delays it.
	answer := l.flights.DoChan(fmt.Sprint(f, id), func() (any, error) {
		if f == jobs.Cached && !l.limit.Allow() {
			return nil, errTooMany
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), CallLimit)
		defer cancel()
		return l.fetchAndStore(ctx, id)
	})
	var none T
	select {
	case a := <-answer:
		if a.Err != nil {
			return none, a.Err
		}
		v, _ := a.Val.(T)
		return v, nil
	case <-ctx.Done():
		return none, fmt.Errorf("looking up %s: %w", id, ctx.Err())
	}
}

func (l *cache[T]) fetchAndStore(ctx context.Context, id string) (T, error) {
	asked := time.Now()
	value, err := l.fetch(ctx, id)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.known == nil {
		l.known = make(map[string]cacheEntry[T])
	}
	if err == nil && !asked.Before(l.known[id].at) {
		l.known[id] = cacheEntry[T]{value, asked}
	}
	return value, err
}
