package notify

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"alsbot/runs"
	"alsbot/store"
)

// outage records the time from the first message that a target missed to the next message that it gets. The channel is told of the
// beginning and the end, and once a day in between.
type outage struct {
	Since time.Time `json:"since"`
	Told  time.Time `json:"told"`
	More  int       `json:"more,omitempty"` // More counts the messages missed since the last report.
}

var outages = store.Bucket[outage]{Name: "notify.outages"} // The key is the target's name.

const (
	tellAgain = 24 * time.Hour
	// briefly is how long an outage may last that is over before anyone has read of it.
	briefly = time.Minute
)

// tellMissed tells the channel that a target didn't get a notification.
func (nf *Notifier) tellMissed(tx store.Tx, n runs.Notification, why string) error {
	now := time.Now()
	was, known, err := outages.Get(tx, n.To)
	if err != nil {
		return err
	}
	if known && now.Sub(was.Told).Abs() < tellAgain {
		was.More++
		return outages.Put(tx, n.To, was)
	}
	if !known {
		was.Since = now
	}
	more := ""
	if was.More > 0 {
		more = fmt.Sprintf(" Since %s, it has missed %d more.", clock(was.Told), was.More)
	}
	missed := strings.TrimSuffix(n.Text, ".")
	if n.Report != "" { // The title may name clusters that the channel must not see.
		missed = "the daily report"
	}
	text := fmt.Sprintf("⚠️ %s didn't get a message: %s.%s The message was: %s. To test `notify`, run `alsbot check --notify` on the alsbot host.",
		nf.nameOf(n.To), why, more, missed)
	isPing := n.Signal != ""
	if isPing {
		text = fmt.Sprintf("⚠️ %s heard nothing of run %s: %s.%s Check the schedule's `ping` in alsbot's config.", nf.nameOf(n.To), n.Run, why, more)
	}
	return errors.Join(nf.tell(tx, n, runs.Outgoing{Text: text}), outages.Put(tx, n.To, outage{Since: was.Since, Told: now}))
}

// tellReached tells the channel that a target gets messages again.
func (nf *Notifier) tellReached(tx store.Tx, n runs.Notification) error {
	was, known, err := outages.Get(tx, n.To)
	if err != nil || !known {
		return err
	}
	if was.More > 0 || time.Since(was.Since) > briefly {
		err = nf.tell(tx, n, runs.Outgoing{Text: "✅ " + nf.nameOf(n.To) + " gets messages again.", Solved: true})
	}
	return errors.Join(err, outages.Delete(tx, n.To))
}

// tell says something in the channel that a notification is about: that of its cluster or
// schedule, or else of the first cluster.
func (nf *Notifier) tell(tx store.Tx, n runs.Notification, row runs.Outgoing) error {
	row.Kind = runs.TellChannel
	row.Cluster = n.Cluster
	for _, s := range nf.Config.Schedules {
		if runs.PingOf(s.Name) == n.To {
			row.Origin.Channel = s.Channel
		}
	}
	if row.Cluster == "" && row.Origin.Channel == "" && len(nf.Config.Clusters) > 0 {
		row.Cluster = nf.Config.Clusters[0].Name
	}
	return runs.Tell(tx, row)
}

// nameOf returns the words for a target.
func (nf *Notifier) nameOf(to string) string {
	target, part, divided := strings.Cut(to, ":")
	switch {
	case !divided:
		return target
	case to == runs.PingOf(part) && nf.Config.Pings(part):
		return "The monitor of schedule " + part
	}
	return fmt.Sprintf("%s (%s)", part, target)
}
