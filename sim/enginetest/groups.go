package enginetest

import (
	"context"
	"errors"
	"sync"

	"alsbot/jobs/access"
)

// Groups is a directory whose members can be changed.
type Groups struct {
	mu      sync.Mutex
	members map[string][]string
	people  map[string]access.Person
	down    bool
}

// Members implements access.Directory.
func (g *Groups) Members(_ context.Context, group string, _ access.Freshness) ([]string, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.down {
		return nil, errors.New("slack does not answer")
	}
	return g.members[group], nil
}

// Person implements access.Directory: everyone is a full member, unless SetPerson
// says something else. Who somebody is stays in the cache while Slack is down.
func (g *Groups) Person(_ context.Context, user string, f access.Freshness) (access.Person, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.down && f != access.Cached {
		return access.Person{}, errors.New("slack does not answer")
	}
	if p, ok := g.people[user]; ok {
		return p, nil
	}
	return access.Person{Membership: access.FullMember}, nil
}

// Closed implements access.Directory: every channel takes messages.
func (g *Groups) Closed(string) string { return "" }

// SharedAppWarning implements access.Directory: no other program uses the Slack app.
func (g *Groups) SharedAppWarning() string { return "" }

// SetPerson says who a user is.
func (g *Groups) SetPerson(user string, p access.Person) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.people == nil {
		g.people = map[string]access.Person{}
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
