package notify

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file tells the channel when a target begins to miss messages, and when it gets them again. Without a daily report, which lists
// a target that has missed a day of notices, it adds a count once a day.

const (
	warnAgain = 24 * time.Hour
	// briefly is how long an outage may last that is over before anyone has read of it.
	briefly = time.Minute
)

// postMissed tells the channel that a target didn't get a notification.
func (nf *Notifier) postMissed(tx store.Tx, n runs.Notification, why string) error {
	now := time.Now()
	was, known, err := problemstore.Outages.Get(tx, n.To)
	if err != nil {
		return err
	}

	isPing := n.Signal != ""
	isInReport := !isPing && slices.ContainsFunc(nf.Config.Schedules, config.Schedule.Daily)
	if known && (isInReport || now.Sub(was.Notified).Abs() < warnAgain) {
		was.More++
		return problemstore.Outages.Put(tx, n.To, was)
	}

	if !known {
		was.Since = now
	}

	more := ""
	if was.More > 0 {
		more = fmt.Sprintf(" Since %s, it has missed %d more.", clock(was.Notified), was.More)
	}

	missed := strings.TrimSuffix(n.Text, ".")
	if n.Report != "" { // The title may name clusters that the channel must not see.
		missed = "the daily report"
	}

	text := fmt.Sprintf("⚠️ %s didn't get a message: %s.%s The message was: %s. To test `notify`, run `alsbot check --notify` on the alsbot host.",
		nf.nameOf(n.To), why, more, missed)
	if isPing {
		text = fmt.Sprintf("⚠️ %s heard nothing of run %s: %s.%s Check the schedule's `ping` in alsbot's config.", nf.nameOf(n.To), n.Run, why, more)
	}

	return errors.Join(nf.post(tx, n, runs.Outgoing{Text: text}),
		problemstore.Outages.Put(tx, n.To, problemstore.Outage{Since: was.Since, Notified: now, Why: why}))
}

// postReached tells the channel that a target gets messages again.
func (nf *Notifier) postReached(tx store.Tx, n runs.Notification) error {
	was, known, err := problemstore.Outages.Get(tx, n.To)
	if err != nil || !known {
		return err
	}
	if was.More > 0 || time.Since(was.Since) > briefly {
		err = nf.post(tx, n, runs.Outgoing{Text: "✅ " + nf.nameOf(n.To) + " gets messages again.", Solved: true})
	}
	return errors.Join(err, problemstore.Outages.Delete(tx, n.To))
}

// post says something in the channel that a notification is about: that of its cluster or
// schedule, or else of the first cluster.
func (nf *Notifier) post(tx store.Tx, n runs.Notification, row runs.Outgoing) error {
	row.Kind = runs.PostChannel
	row.Cluster = n.Cluster
	for _, s := range nf.Config.Schedules {
		if runs.PingOf(s.Name) == n.To {
			row.Origin.Channel = s.Channel
		}
	}

	if row.Cluster == "" && row.Origin.Channel == "" && len(nf.Config.Clusters) > 0 {
		row.Cluster = nf.Config.Clusters[0].Name
	}
	return runs.Post(tx, row)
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
