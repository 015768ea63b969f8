package notify

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file notifies the channel when a target begins to miss messages, and when it gets them again. While the outage lasts, it posts a
// count once a day, unless there is a daily report, which lists a target that missed a day of notices.

const (
	warnAgainAfter = 24 * time.Hour
	// briefOutage is the length of an outage that is over before anyone has read of it. Its end isn't announced.
	briefOutage = time.Minute
)

// postMissed tells the Slack channel that a target, such as a webhook or a schedule's monitor, didn't get a notification. why is a clause.
// If the channel already knows of the target's outage, the notification is only counted. The warning is repeated once a day, unless a
// daily report mentions the outage.
func (nf *Notifier) postMissed(tx store.Tx, n runs.Notification, why string) error {
	now := time.Now()
	outage, isKnown, err := problemstore.Outages.Get(tx, n.To)
	if err != nil {
		return err
	}

	isPing := n.Signal != ""
	isInReport := !isPing && slices.ContainsFunc(nf.Config.Schedules, config.Schedule.Daily)
	isWarningDue := !isInReport && now.Sub(outage.Notified).Abs() >= warnAgainAfter
	if isKnown && !isWarningDue {
		outage.More++
		return problemstore.Outages.Put(tx, n.To, outage)
	}
	if !isKnown {
		outage.Since = now
	}

	if err := nf.postInChannel(tx, n, runs.Outgoing{Text: nf.describeMissed(n, why, outage)}); err != nil {
		return err
	}
	return problemstore.Outages.Put(tx, n.To, problemstore.Outage{Since: outage.Since, Notified: now, Why: why})
}

// describeMissed returns the warning that a target didn't get a notification, with the number that it missed since the last warning.
func (nf *Notifier) describeMissed(n runs.Notification, why string, outage problemstore.Outage) string {
	more := ""
	if outage.More > 0 {
		more = fmt.Sprintf(" Since %s, it has missed %d more.", clock(outage.Notified), outage.More)
	}

	if isPing := n.Signal != ""; isPing {
		return fmt.Sprintf("⚠️ %s heard nothing of run %s: %s.%s Check the schedule's `ping` in alsbot's config.",
			nf.displayName(n.To), n.Run, why, more)
	}

	missed := strings.TrimSuffix(n.Text, ".")
	if n.Report != "" { // The title may name clusters that the channel must not see.
		missed = "the daily report"
	}
	return fmt.Sprintf("⚠️ %s didn't get a message: %s.%s The message was: %s. "+
		"To test `notify`, run `alsbot check --notify` on the alsbot host.", nf.displayName(n.To), why, more, missed)
}

// postReached ends the outage of a target that just got a notification, if it had one. It notifies the channel that the target gets
// messages again, unless the outage was brief and concerned a single message.
func (nf *Notifier) postReached(tx store.Tx, n runs.Notification) error {
	outage, isKnown, err := problemstore.Outages.Get(tx, n.To)
	if err != nil || !isKnown {
		return err
	}

	if outage.More > 0 || time.Since(outage.Since) > briefOutage {
		row := runs.Outgoing{Text: "✅ " + nf.displayName(n.To) + " gets messages again.", Solved: true}
		if err := nf.postInChannel(tx, n, row); err != nil {
			return err
		}
	}
	return problemstore.Outages.Delete(tx, n.To)
}

// postInChannel posts a message in the Slack channel of a notification's cluster or schedule, or else in that of the first cluster.
func (nf *Notifier) postInChannel(tx store.Tx, n runs.Notification, row runs.Outgoing) error {
	row.Kind = runs.PostChannel
	row.Cluster = n.Cluster
	for _, s := range nf.Config.Schedules {
		if runs.PingOf(s.Name) == n.To {
			row.Origin.Channel = s.Channel
		}
	}

	hasChannel := row.Cluster != "" || row.Origin.Channel != ""
	if !hasChannel && len(nf.Config.Clusters) > 0 {
		row.Cluster = nf.Config.Clusters[0].Name
	}
	return runs.Post(tx, row)
}

// displayName returns the name of a target as people read it. to is the stored name. For a monitor or a mail recipient, it has two parts
// with a colon between them, and the second part is the schedule or the address.
func (nf *Notifier) displayName(to string) string {
	target, part, hasPart := strings.Cut(to, ":")
	switch {
	case !hasPart:
		return target
	case to == runs.PingOf(part) && nf.Config.Pings(part):
		return "The monitor of schedule " + part
	}
	return fmt.Sprintf("%s (%s)", part, target)
}
