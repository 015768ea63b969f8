package enginetest

import (
	"context"
	"errors"
	"sync"

	"alsbot/jobs"
)

// Groups is a directory whose members can be changed.
type Groups struct {
	mu      sync.Mutex
	members map[string][]string
	people  map[string]jobs.Person
	down    bool
}

// Members implements jobs.Directory.
func (g *Groups) Members(_ context.Context, group string, _ jobs.Freshness) ([]string, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.down {
		return nil, errors.New("slack does not answer")
	}
	return g.members[group], nil
}

// Person implements jobs.Directory: everyone is a full member, unless SetPerson
// says something else. Who somebody is stays in the cache while Slack is down.
func (g *Groups) Person(_ context.Context, user string, f jobs.Freshness) (jobs.Person, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.down && f != jobs.Cached {
		return jobs.Person{}, errors.New("slack does not answer")
	}
	if p, ok := g.people[user]; ok {
		return p, nil
	}
	return jobs.Person{Standing: jobs.FullMember}, nil
}

// Closed implements jobs.Directory: every channel takes messages.
func (g *Groups) Closed(string) string { return "" }

// Company implements jobs.Directory: no other program uses the Slack app.
func (g *Groups) Company() string { return "" }

// SetPerson says who a user is.
func (g *Groups) SetPerson(user string, p jobs.Person) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.people == nil {
		g.people = map[string]jobs.Person{}
	}
	g.people[user] = p
}

// Set replaces the members of a group.
func (g *Groups) Set(group string, users ...string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.members[group] = users
}

// Silent makes the directory answer nothing, or answer again.
func (g *Groups) Silent(down bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.down = down
}
