package dailyrun

import (
	"context"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/health/daily"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/store"
)

// This file writes the report for the targets of the config's notify.

// maxNotifiedBytes keeps a report within one record of the store, even if JSON escapes every character.
const maxNotifiedBytes = 128 << 10

// notifications are the reports for the targets. Each has its target's name in To.
type notifications []runs.Notification

// notificationsOf returns a daily report for each target in the config's notify, such as a mail address, that lists the event daily.
// Each report is limited to the target's clusters. A report that a person requested goes to no target, unless they typed `schedule run`.
func (rp *Reporter) notificationsOf(ctx context.Context, r runs.Run, clusters access.Clusters, day daily.Report) (notifications, error) {
	isScheduled := r.By.Source == runs.FromSchedule || r.ForSchedule != ""
	if !isScheduled || r.Request.Dry {
		return nil, nil
	}

	var reports notifications
	for _, target := range rp.Config.Notify {
		var subscribed access.Clusters
		for _, c := range clusters {
			if slices.Contains(rp.Config.Notified(config.OnDaily, c.Name), target.Name) {
				subscribed = append(subscribed, c)
			}
		}
		if len(subscribed) == 0 {
			continue
		}

		part, err := rp.limitedTo(ctx, r, subscribed, day)
		if err != nil {
			return nil, err
		}

		notification, err := rp.notificationFor(ctx, r, target.Name, part)
		if err != nil {
			return nil, err
		}
		reports = append(reports, notification)
	}

	return reports, nil
}

// notificationFor returns the daily report of the run r as a subject and a plain text, for one target in the config's notify.
// For a mail, the subject names the most important problem.
func (rp *Reporter) notificationFor(ctx context.Context, r runs.Run, target string, day daily.Report) (runs.Notification, error) {
	message := day.Verdict().Lines
	notification := runs.Notification{To: target, Run: r.ID, Cluster: r.Request.Cluster, Text: message[0].Text}
	if alert.IsMail(rp.Config, target) {
		notification.Text = subjectOf(notification.Text, day)
	}

	var work []string
	if !rp.Config.HasSlack() { // Without Slack, no message of a run said what the run did.
		err := rp.Store.View(ctx, func(tx store.Tx) (err error) {
			work, err = describeChanges(tx, day)
			return err
		})
		if err != nil {
			return runs.Notification{}, err
		}
	}

	notification.Report = rp.bodyOf(message, work, day.Text())
	return notification, nil
}

// limitedTo returns the daily report that a person would get who may see only some of its clusters. It contacts no cluster again.
func (rp *Reporter) limitedTo(ctx context.Context, r runs.Run, clusters access.Clusters, day daily.Report) (daily.Report, error) {
	if len(clusters) == len(day.Clusters) {
		return day, nil
	}

	part, _, err := rp.readRecords(ctx, r, clusters)
	if err != nil {
		return daily.Report{}, err
	}

	// The sections about single clusters come from the whole report, which contains what the checks of the clusters found.
	part.Clusters = nil
	for _, c := range day.Clusters {
		if clusters.Has(c.Name) {
			part.Clusters = append(part.Clusters, c)
		}
	}
	return part, nil
}

// bodyOf returns the daily report as plain text, for a mail or another target outside Slack. The text contains the report's message, with a
// command in the place of each button, then the lines in work about what was installed and rebooted, and then the details.
func (rp *Reporter) bodyOf(message []model.Line, work []string, details string) string {
	var b strings.Builder
	for _, paragraph := range runview.Paragraphs(message) {
		for _, line := range paragraph {
			b.WriteString(runview.Plain(line) + "\n")
		}
		// Do is the command of the paragraph's button, if it has one.
		if command := paragraph[0].Do; command != "" {
			b.WriteString(model.Advise("Type %s.", command).Text + "\n")
		}
		b.WriteString("\n")
	}

	if len(work) > 0 {
		b.WriteString(strings.Join(work, "\n") + "\n\n")
	}

	heading := append([]string{"Details"}, runview.SmallPrint(message)...)
	text := b.String() + strings.Join(heading, " · ") + "\n\n" + details
	if len(text) > maxNotifiedBytes {
		wholeLines := text[:strings.LastIndexByte(text[:maxNotifiedBytes], '\n')+1]
		text = wholeLines + "… For the whole report, run `alsbot daily` on the alsbot host.\n"
	}

	if !rp.Config.HasSlack() {
		text += "\nTo run a command of this report, put `alsbot` before it on the alsbot host.\n"
	}
	return text
}

// add queues the reports. The caller ends the report's run in the same transaction, so a crash neither loses nor repeats them.
func (reports notifications) add(tx store.Tx) error {
	for _, notification := range reports {
		if err := runs.Notify(tx, notification, notification.To); err != nil {
			return err
		}
	}
	return nil
}
