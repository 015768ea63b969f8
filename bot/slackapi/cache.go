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

// cacheEntry is Slack's answer about an ID, with the time at which alsbot asked.
type cacheEntry[T any] struct {
	value T
	at    time.Time
}

// get returns what Slack says about the ID of a user or a user group. With access.Cached, the answer may be up to cacheAge old, and
// look-ups are rate-limited. With access.Fresh, Slack is always asked. If Slack doesn't answer, get returns an error and never an expired
// value. Callers for the same ID share one call, which continues for the others if one of them gives up.
func (c *cache[T]) get(ctx context.Context, id string, freshness access.Freshness) (T, error) {
	c.mu.Lock()
	last, ok := c.known[id]
	c.mu.Unlock()

	mayUseCache := ok && freshness == access.Cached
	if mayUseCache && time.Since(last.at) < cacheAge {
		return last.value, nil
	}

	// Fresh answers are needed for people who have rights. They get their own calls, so that other look-ups don't delay them.
	answer := c.flights.DoChan(fmt.Sprint(freshness, id), func() (any, error) {
		if freshness == access.Cached && !c.limit.Allow() {
			return nil, errTooMany
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), CallLimit)
		defer cancel()
		return c.fetchAndStore(ctx, id)
	})

	var none T
	select {
	case result := <-answer:
		if result.Err != nil {
			return none, result.Err
		}
		v, _ := result.Val.(T)
		return v, nil
	case <-ctx.Done():
		return none, fmt.Errorf("looking up %s: %w", id, ctx.Err())
	}
}

// fetchAndStore asks Slack about an ID, and caches the answer unless the answer to a later request is cached already.
func (c *cache[T]) fetchAndStore(ctx context.Context, id string) (T, error) {
	asked := time.Now()
	value, err := c.fetch(ctx, id)
	if err != nil {
		return value, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.known == nil {
		c.known = make(map[string]cacheEntry[T])
	}
	if !asked.Before(c.known[id].at) {
		c.known[id] = cacheEntry[T]{value: value, at: asked}
	}

	return value, nil
}
