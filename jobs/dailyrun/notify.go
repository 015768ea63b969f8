package dailyrun

import (
	"context"
	"errors"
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

// notificationsOf returns a scheduled report as each target gets it that lists the event daily. A report that a person has
// requested goes to no target, unless they have typed `schedule run`.
func (rp *Reporter) notificationsOf(ctx context.Context, r runs.Run, seen access.Clusters, day daily.Report) (notifications, error) {
	if r.By.Source != runs.FromSchedule && r.ForSchedule == "" || r.Request.Dry {
		return nil, nil
	}

	var all notifications
	for _, target := range rp.Config.Notify {
		own := slices.DeleteFunc(slices.Clone(seen), func(c config.Cluster) bool {
			return !slices.Contains(rp.Config.Notified(config.OnDaily, c.Name), target.Name)
		})
		if len(own) == 0 {
			continue
		}

		part, err := rp.limitedTo(ctx, r, own, day)
		if err != nil {
			return nil, err
		}

		message := part.Verdict().Lines
		n := runs.Notification{To: target.Name, Run: r.ID, Cluster: r.Request.Cluster, Text: message[0].Text}
		var work []string
		if alert.IsMail(rp.Config, target.Name) {
			n.Text = subjectOf(n.Text, part)
		}

		if !rp.Config.HasSlack() { // No message of a run has said what it did.
			if err := rp.Store.View(ctx, func(tx store.Tx) (err error) {
				work, err = workOf(tx, part)
				return err
			}); err != nil {
				return nil, err
			}
		}

		n.Report = rp.bodyOf(message, work, part.Text())
		all = append(all, n)
	}

	return all, nil
}

// limitedTo returns the report that a person would get who may see only some of its clusters. It reads no cluster again.
func (rp *Reporter) limitedTo(ctx context.Context, r runs.Run, own access.Clusters, day daily.Report) (daily.Report, error) {
	if len(own) == len(day.Clusters) {
		return day, nil
	}
	part, _, err := rp.recorded(ctx, r, own)
	part.Clusters = slices.DeleteFunc(slices.Clone(day.Clusters), func(c daily.Day) bool { return !own.Has(c.Name) })
	return part, err
}

// bodyOf returns the report's message as plain text, with a command in the place of each button, then the work of the day, and
// then its details.
func (rp *Reporter) bodyOf(message []model.Line, work []string, details string) string {
	var b strings.Builder
	for _, paragraph := range runview.Paragraphs(message) {
		for _, l := range paragraph {
			b.WriteString(runview.Plain(l) + "\n")
		}
		if command := paragraph[0].Do; command != "" {
			b.WriteString(model.Advise("Type %s.", command).Text + "\n")
		}
		b.WriteString("\n")
	}

	if len(work) > 0 {
		b.WriteString(strings.Join(work, "\n") + "\n\n")
	}

	text := b.String() + strings.Join(append([]string{"Details"}, runview.SmallPrint(message)...), " · ") + "\n\n" + details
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
func (all notifications) add(tx store.Tx) (err error) {
	for _, n := range all {
		err = errors.Join(err, runs.Notify(tx, n, n.To))
	}
	return err
}
