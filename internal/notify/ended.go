package notify

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
	"alsbot/internal/notify/escalation"
	"alsbot/internal/notify/pings"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// Ended returns the hook that reports the end of a run to the notification targets, and to the monitor of the run's schedule.
func Ended(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		call, bad := escalation.After(tx, r)
		suppression, isSuppressed, unread := alert.SuppressionOf(tx, *r)
		isCaughtUp, unknown := alert.IsCatchUp(tx, cfg, *r)
		bad = errors.Join(bad, unread, unknown)
		failsAgain := isCaughtUp && r.State == runs.Failed // Monitors have heard of this time's failure.
		if by := r.By; by.Source == runs.FromSchedule && cfg.Pings(by.ID) && !pings.IsEarly(*r) && !failsAgain {
			bad = errors.Join(bad, pings.End(tx, cfg, r, notificationOf(r)))
		}

		// A run that has missed its time has an alarm of its own.
		if call.Waits || answered(r) && (!call.Due || r.MissedItsTime()) {
			return bad
		}

		targets := cfg.Notified(string(call.About.State), r.Request.Cluster)
		if r.State == runs.Lost { // A step of a repair may be lost, and then blocks the queue.
			targets = prose.Unique(slices.Concat(targets, cfg.Notified(string(runs.Lost), r.Request.Cluster)))
		}

		targets = slices.DeleteFunc(targets, func(target string) bool {
			return isSuppressed && (suppression.Thread == "" || slices.Contains(suppression.Informed, target))
		})
		r = call.About
		if !cfg.HasSlack() && (!isSuppressed || suppression.Thread != "") {
			bad = errors.Join(bad, logResult(tx, r))
		}

		if r.By.Source == runs.FromSchedule {
			return errors.Join(bad, notifyOfSchedule(tx, cfg, call, targets))
		}
		return errors.Join(bad, runs.Notify(tx, notificationOf(r), targets...))
	}
}

func notificationOf(r *runs.Run) runs.Notification {
	n := runs.Notification{Run: r.ID, Cluster: r.Request.Cluster, Text: textOf(r)}
	if r.State == runs.Succeeded || r.Effect == model.Read {
		return n
	}

	n.HasOutput = r.Verdict != nil && r.Verdict.Report != ""
	if next := runview.Of(*r).Next; !next.Empty() {
		n.Detail = prose.Sentence(next.Text)
	}
	return n
}

// logResult reports that a run has failed, or that its schedule works again. Without Slack, no message of the run says so, and the
// alerts of the outbox go into the log.
func logResult(tx store.Tx, r *runs.Run) error {
	row := runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster}
	switch {
	case r.After != "": // A follow-up run has its own alert.
		return nil
	case r.State == runs.Failed, r.State == runs.Lost, r.State == runs.Unconfirmed:
		row.Text = textOf(r)
	case r.State == runs.Succeeded && r.Series != "":
		row.Text = worksAgain(r)
		row.Solved = true
	default:
		return nil
	}

	return runs.Post(tx, row)
}

func worksAgain(r *runs.Run) string {
	return fmt.Sprintf("Schedule %s works again: %s, run %s. Failures before: %d.", r.By.ID, r.Brief(), r.ID, r.Nth-1)
}

// failures holds when a target was last notified that a schedule fails.
var failures = store.Bucket[time.Time]{Name: "notify.failures"} // The key is schedule/target.

// almostDay is less than the day on which clocks go forward.
const almostDay = 23 * time.Hour

// notifyOfSchedule notifies each target of a schedule's first failure, of each that calls people, of the number of further failures
// once a day, and of the recovery. The daily report takes the place of that number for those who get it by mail.
func notifyOfSchedule(tx store.Tx, cfg *config.Config, call escalation.Call, targets []string) (err error) {
	r := call.About
	n := notificationOf(r)
	schedule := cfg.ScheduleKey(r.By.ID, r.Request.Cluster)
	if r.State == runs.Succeeded {
		for _, t := range cfg.Notify {
			key := schedule + "/" + t.Name
			_, notified, readErr := failures.Get(tx, key)
			err = errors.Join(err, readErr)
			if !notified {
				continue
			}

			if r.Series != "" { // Without a series, the schedule's command has changed since the run began.
				n.Text = worksAgain(r)
				err = errors.Join(err, runs.Notify(tx, n, t.Name))
			}

			err = errors.Join(err, failures.Delete(tx, key))
		}

		return err
	}

	if r.Nth > 1 {
		n.Text = fmt.Sprintf("%s. Failures in a row: %d, since run %s.", strings.TrimSuffix(n.Text, "."), r.Nth, r.Series)
	}

	for _, to := range targets {
		key := schedule + "/" + to
		last, notified, readErr := failures.Get(tx, key)
		err = errors.Join(err, readErr)
		failedBefore := r.Series != ""
		getsReport := alert.IsMail(cfg, to) && slices.Contains(cfg.Notified(config.OnDaily, r.Request.Cluster), to)
		if notified && failedBefore && !call.Due && (getsReport || r.Slot.Sub(last).Abs() < almostDay) {
			continue
		}
		err = errors.Join(err, runs.Notify(tx, n, to), failures.Put(tx, key, r.Slot))
	}

	return err
}

// answered reports whether a run's end matters only to the person who typed it:
// it was a read, or it never began.
func answered(r *runs.Run) bool {
	person := r.By.Source == runs.FromSlack || r.By.Source == runs.FromLocal
	return person && (r.Effect == model.Read || r.Request.Dry || r.Started.IsZero())
}

// textOf says how a run ended, in the form that Slack's messages have for
// programs.
func textOf(r *runs.Run) string {
	v := runview.Of(*r)
	text := runview.Line(*r, r.Brief())
	if why := cmp.Or(v.Outcome, v.Trouble.Recorded, v.Summary.Recorded); why != "" {
		text += ". " + why
	}
	return text
}
