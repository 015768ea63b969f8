package slackapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/jobs/access"
)

// slackGroup counts how often Slack is asked for its members.
type slackGroup struct {
	mu    sync.Mutex
	asked int
	users []string
	err   error
}

// fetch answers as Slack does, after a second.
func (g *slackGroup) fetch(context.Context, string) ([]string, error) {
	g.mu.Lock()
	g.asked++
	g.mu.Unlock()
	time.Sleep(time.Second)
	return g.users, g.err
}

func TestMembersAreCachedForFiveMinutes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &slackGroup{users: []string{"U1"}}
		of := memberCache(g.fetch).Members
		want := func(fresh access.Freshness, asked int, members string) {
			t.Helper()
			got, err := of(t.Context(), "S1", fresh)
			if err != nil || strings.Join(got, " ") != members || g.asked != asked {
				t.Errorf("got %v, %v; Slack was asked %d times, not %d", got, err, g.asked, asked)
			}
		}
		var wg sync.WaitGroup
		for range 10 {
			wg.Go(func() {
				if got, err := of(t.Context(), "S1", false); err != nil || len(got) != 1 {
					t.Errorf("got %v, %v", got, err)
				}
			})
		}
		wg.Wait()
		want(false, 1, "U1")
		g.users = []string{"U1", "U2"}
		time.Sleep(4 * time.Minute)
		want(false, 1, "U1")
		want(true, 2, "U1 U2")
		want(false, 2, "U1 U2")
	})
}

func TestMembersAreNotGuessedWithoutSlack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &slackGroup{users: []string{"U1"}}
		of := memberCache(g.fetch).Members
		if got, err := of(t.Context(), "S1", false); err != nil || len(got) != 1 {
			t.Fatalf("got %v, %v", got, err)
		}
		time.Sleep(6 * time.Minute)
		g.err = errors.New("no answer")
		for _, fresh := range []access.Freshness{access.Fresh, access.Cached} {
			if got, err := of(t.Context(), "S1", fresh); err == nil || got != nil {
				t.Errorf("fresh %v: an old list was used: %v", fresh, got)
			}
		}
		impatient, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if _, err := of(impatient, "S1", false); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("waited on: %v", err)
		}
		synctest.Wait()
		time.Sleep(time.Second)
	})
}

// groupsOf answers look-ups of groups as a test says, after delay.
type groupsOf struct {
	mu    sync.Mutex
	of    map[string][]string
	asked int
	delay time.Duration
	err   error
}

func (g *groupsOf) fetch(ctx context.Context, group string) ([]string, error) {
	g.mu.Lock()
	g.asked++
	users, err, delay := slices.Clone(g.of[group]), g.err, g.delay
	g.mu.Unlock()
	select {
	case <-time.After(delay):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return users, err
}

func (g *groupsOf) set(change func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	change()
}

func (g *groupsOf) count() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.asked
}

// Many commands at once cost one look-up. Look-ups of unknown IDs are rate-limited, even while Slack fails. Fresh look-ups for
// approvers aren't limited, and don't wait for another call that hangs.
func TestLookUpsHaveALimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &groupsOf{of: map[string][]string{"S1": {"U0BOB"}}, delay: 100 * time.Millisecond}
		c := memberCache(g.fetch)
		var wg sync.WaitGroup
		for range 50 {
			wg.Go(func() { _, _ = c.Members(t.Context(), "S1", access.Cached) })
		}
		wg.Wait()
		if g.count() != 1 {
			t.Errorf("Slack was asked %d times", g.count())
		}
		g.set(func() { g.err, g.asked = errors.New("503"), 0 })
		for i := range 600 {
			_, _ = c.Members(t.Context(), fmt.Sprint("S", i+2), access.Cached)
		}
		if n := g.count(); n < 60 || n > 100 {
			t.Errorf("Slack was asked %d times in a minute", n)
		}
		g.set(func() { g.err, g.delay = nil, time.Hour })
		time.Sleep(6 * time.Minute)
		wg.Go(func() { _, _ = c.Members(t.Context(), "S1", access.Cached) })
		synctest.Wait()
		g.set(func() { g.delay = 0 })
		began := time.Now()
		if users, err := c.Members(t.Context(), "S1", access.Fresh); err != nil || len(users) != 1 || time.Since(began) > 0 {
			t.Errorf("an approver waits: %v, %v, after %s", users, err, time.Since(began))
		}
		wg.Wait()
	})
}

// memberCache returns a client that looks up the members of groups with fetch.
func memberCache(fetch func(context.Context, string) ([]string, error)) *Client {
	return &Client{members: &cache[[]string]{fetch: fetch, limit: newLookupLimit()}}
}
