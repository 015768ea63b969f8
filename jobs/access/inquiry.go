package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// inquiry asks the directory about one user: who the user is, and about all groups at once. Slack allows three seconds for an
// answer, which is too short for one lookup after another. Only one goroutine may use an inquiry.
type inquiry struct {
	user string
	// person waits until the directory has said who the user is.
	person  func() (Person, error)
	arrive  chan membership
	arrived map[string]membership // by group
}

// membership is the directory's answer on whether the user is in a group.
type membership struct {
	group  string
	member bool
	err    error
}

// inquire starts the look-ups that decide whether a user is on each of some lists of user IDs and group IDs. It looks up the
// groups of a list only if that list doesn't name the user. The look-ups end with ctx.
func inquire(ctx context.Context, dir Directory, user string, f Freshness, lists ...[]string) *inquiry {
	var groups []string
	for _, ids := range lists {
		if user != "" && !namesUser(ids, user) {
			groups = append(groups, groupsAmong(ids)...)
		}
	}

	slices.Sort(groups)
	groups = slices.Compact(groups)
	q := &inquiry{user: user, arrive: make(chan membership, len(groups)), arrived: map[string]membership{}}
	lookUp := func() (Person, error) {
		who, err := dir.Person(ctx, user, f)
		if err != nil {
			return who, fmt.Errorf("looking up who %s is: %w", user, err)
		}
		return who, nil
	}

	for _, group := range groups {
		go func() {
			users, err := dir.Members(ctx, group, f)
			q.arrive <- membership{group, slices.Contains(users, user), err}
		}()
	}

	if len(groups) > 0 { // Look the person up while the groups are being looked up.
		lookUp = inBackground(lookUp)
	}

	q.person = sync.OnceValues(lookUp)
	return q
}

// inBackground starts a lookup, and returns a function that waits for its result. It waits on a channel, because simulated time
// stands still while a goroutine waits for a lock.
func inBackground(lookUp func() (Person, error)) func() (Person, error) {
	var who Person
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		who, err = lookUp()
	}()

	return func() (Person, error) {
		<-done
		return who, err
	}
}

// listed reports whether the user is on one of the inquiry's lists, by name or by group. It returns as soon as one group has the
// user, so a group that can't be looked up holds up nobody who is in another.
func (q *inquiry) listed(ids []string) (bool, error) {
	if q.user == "" {
		return false, nil
	}
	if namesUser(ids, q.user) {
		return true, nil
	}

	for {
		var trouble error
		open := false
		for _, group := range groupsAmong(ids) {
			m, ok := q.arrived[group]
			if m.member {
				return true, nil
			}
			open = open || !ok
			trouble = errors.Join(trouble, m.err)
		}

		if !open {
			return false, trouble
		}

		m := <-q.arrive
		q.arrived[m.group] = m
	}
}

// namesUser reports whether a list of IDs has a user, or "*" for everybody. It ignores user groups.
func namesUser(ids []string, user string) bool {
	return slices.Contains(ids, user) || slices.Contains(ids, "*")
}

// groupsAmong returns the IDs of user groups in a list. In Slack, those begin with S.
func groupsAmong(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !strings.HasPrefix(id, "S") })
}
