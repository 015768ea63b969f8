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
	// person waits until the directory says who the user is.
	person   func() (Person, error)
	answers  chan groupAnswer       // gets one answer for each group that is looked up
	received map[string]groupAnswer // the answers that were taken from that channel, by group
}

// groupAnswer is the directory's answer on whether the user is in a group.
type groupAnswer struct {
	group    string
	isMember bool
	err      error
}

// inquire starts the Slack lookups that decide whether a user is on each of some access lists, which contain IDs of users and user groups.
// It looks up the groups of a list only if that list doesn't name the user. The lookups run concurrently, and end with ctx.
// f says whether cached answers will do.
func inquire(ctx context.Context, dir Directory, user string, f Freshness, lists ...[]string) *inquiry {
	var groups []string
	for _, ids := range lists {
		if user != "" && !namesUser(ids, user) {
			groups = append(groups, groupsAmong(ids)...)
		}
	}

	slices.Sort(groups)
	groups = slices.Compact(groups)

	q := &inquiry{user: user, answers: make(chan groupAnswer, len(groups)), received: map[string]groupAnswer{}}
	lookUpPerson := func() (Person, error) {
		person, err := dir.Person(ctx, user, f)
		if err != nil {
			return person, fmt.Errorf("looking up who %s is: %w", user, err)
		}
		return person, nil
	}

	for _, group := range groups {
		go func() {
			users, err := dir.Members(ctx, group, f)
			q.answers <- groupAnswer{group, slices.Contains(users, user), err}
		}()
	}

	if len(groups) > 0 { // Look the person up while the groups are being looked up.
		lookUpPerson = inBackground(lookUpPerson)
	}

	q.person = sync.OnceValues(lookUpPerson)
	return q
}

// inBackground starts the lookup of a person in Slack, and returns a function that waits for its result. It waits on a channel, because the
// simulated time of tests stands still while a goroutine waits for a lock.
func inBackground(lookUp func() (Person, error)) func() (Person, error) {
	var person Person
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		person, err = lookUp()
	}()

	return func() (Person, error) {
		<-done
		return person, err
	}
}

// listed reports whether the user is on an access list, directly or through a Slack user group. The lookups of those groups must already
// have been started for q. listed returns as soon as one group contains the user, so a failed or slow lookup delays nobody who is in
// another group. If no group contains the user, the error joins the errors of all failed lookups.
func (q *inquiry) listed(ids []string) (bool, error) {
	// The person has no Slack account that alsbot knows.
	if q.user == "" {
		return false, nil
	}
	if namesUser(ids, q.user) {
		return true, nil
	}

	groups := groupsAmong(ids)
	for {
		var errs []error
		isWaiting := false
		for _, group := range groups {
			answer, isReceived := q.received[group]
			if answer.isMember {
				return true, nil
			}
			isWaiting = isWaiting || !isReceived
			errs = append(errs, answer.err)
		}
		if !isWaiting {
			return false, errors.Join(errs...)
		}

		answer := <-q.answers
		q.received[answer.group] = answer
	}
}

// namesUser reports whether a list of IDs contains a user, or "*" for everybody. It ignores user groups.
func namesUser(ids []string, user string) bool {
	return slices.Contains(ids, user) || slices.Contains(ids, "*")
}

// groupsAmong returns the IDs of user groups in a list.
func groupsAmong(ids []string) (groups []string) {
	for _, id := range ids {
		if isUserGroup(id) {
			groups = append(groups, id)
		}
	}
	return groups
}

// isUserGroup reports whether a Slack ID is that of a user group. Those IDs begin with S.
func isUserGroup(id string) bool { return strings.HasPrefix(id, "S") }
