package slackapi

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"

	"alsbot/jobs/access"
)

const (
	// cacheAge is how long an answer of Slack about people stays in the cache.
	cacheAge = 5 * time.Minute
	// Slack allows 100 look-ups of people a minute. Anybody can type commands, so their look-ups are limited to less than that:
	// lookupBurst at once, and then lookupsPerMinute.
	lookupBurst      = 60
	lookupsPerMinute = 30
)

var errTooMany = errors.New("too many people were looked up in Slack; try again in a few seconds")

func newLookupLimit() *rate.Limiter {
	return rate.NewLimiter(rate.Every(time.Minute/lookupsPerMinute), lookupBurst)
}

// cache stores Slack's answers about one kind of object, by ID. Callers that ask for the same ID at the same time share one call.
type cache[T any] struct {
	fetch   func(ctx context.Context, id string) (T, error)
	limit   *rate.Limiter // limits the calls for callers that would accept a cached answer
	flights singleflight.Group
	mu      sync.Mutex
	known   map[string]cacheEntry[T]
}

// cacheEntry is what Slack has said about an ID.
type cacheEntry[T any] struct {
	value T
	at    time.Time
}

// get returns what Slack says about an ID. If Slack doesn't answer, it returns an error and never an expired value. If one caller
// gives up, the shared call continues for the others.
func (l *cache[T]) get(ctx context.Context, id string, f access.Freshness) (T, error) {
	l.mu.Lock()
	last, ok := l.known[id]
	l.mu.Unlock()
	if ok && f == access.Cached && time.Since(last.at) < cacheAge {
		return last.value, nil
	}

	// Fresh answers are needed for people who have rights. They get their own calls, so that other look-ups don't delay them.
	answer := l.flights.DoChan(fmt.Sprint(f, id), func() (any, error) {
		if f == access.Cached && !l.limit.Allow() {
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
