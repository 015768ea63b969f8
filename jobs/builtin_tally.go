package jobs

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"alsbot/runs"
	"alsbot/store"
)

// tally counts the runs that people have to know of. It is taken from all records, not from the rows that a list shows.
type tally struct{ running, waiting, lost, failed, unconfirmed int }

// tally counts the runs of the clusters that a person sees; shows says which runs those are.
func (c call) tally(tx store.Tx, seen clusters, shows func(cluster string) bool) (t tally, err error) {
	open, unread := runs.Active(tx)
	ended, unknown := runs.FailedSince(tx, time.Now().Add(-24*time.Hour))
	err = errors.Join(unread, unknown)
	for _, id := range append(open, ended...) {
		r, ok, bad := runs.Head(tx, id)
		err = errors.Join(err, bad)
		switch on := r.Request.Cluster; {
		case !ok || !shows(on) || c.req.Cluster != "" && on != c.req.Cluster:
		case r.State == runs.Running:
			t.running++
		case !r.State.Final():
			t.waiting++
		case r.State == runs.Unconfirmed:
			t.unconfirmed++
		case r.State == runs.Failed && !r.Mistyped():
			t.failed++
		}
	}
	for _, in := range seen {
		lost, bad := runs.LostOn(tx, in.Name)
		t.lost, err = t.lost+len(lost), errors.Join(err, bad)
	}
	return t, err
}

// String says how many runs go on or wait, and how many have failed since yesterday.
func (t tally) String() string {
	var says []string
	for _, count := range []struct {
		n    int
		what string
	}{
		{t.running, "running"}, {t.waiting, "waiting"}, {t.lost, "with an unknown outcome"},
		{t.unconfirmed, "not confirmed since yesterday"}, {t.failed, "failed since yesterday"},
	} {
		if count.n > 0 {
			says = append(says, fmt.Sprintf("%d %s", count.n, count.what))
		}
	}
	if len(says) == 0 {
		return "Nothing is running, and nothing has failed since yesterday."
	}
	return strings.Join(says, ", ") + "."
}
