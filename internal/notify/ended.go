package notify

import (
	"cmp"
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
		call, err := escalation.After(tx, r)
		if err != nil {
			return err
		}
		suppression, isSuppressed, err := alert.SuppressionOf(tx, *r)
		if err != nil {
			return err
		}
		if err := pingEnd(tx, cfg, r); err != nil {
			return err
		}

		// A run that missed its time has an alarm of its own.
		mustEscalate := call.Due && !r.MissedItsTime()
		needsNoNotification := isAnswered(r) && !mustEscalate
		if call.Waits || needsNoNotification {
			return nil
		}

		targets := cfg.Notified(string(call.About.State), r.Request.Cluster)
		if r.State == runs.Lost { // A step of a repair may be lost, and then blocks the queue.
			targets = prose.Unique(slices.Concat(targets, cfg.Notified(string(runs.Lost), r.Request.Cluster)))
		}

		getsNoMessage := isSuppressed && suppression.Thread == ""
		if getsNoMessage {
			targets = nil
		} else if isSuppressed {
			targets = slices.DeleteFunc(targets, func(target string) bool { return slices.Contains(suppression.Informed, target) })
		}

		if !cfg.HasSlack() && !getsNoMessage {
			if err := logResult(tx, call.About); err != nil {
				return err
			}
		}

		if call.About.By.Source == runs.FromSchedule {
			return notifyOfSchedule(tx, cfg, call, targets)
		}
		return runs.Notify(tx, notificationOf(call.About), targets...)
	}
}

// pingEnd reports the end of a scheduled run to the schedule's monitor, if it has one. A run that succeeded before its time is reported
// later, by the scheduler.
func pingEnd(tx store.Tx, cfg *config.Config, r *runs.Run) error {
	isCatchUp, err := alert.IsCatchUp(tx, cfg, *r)
	if err != nil {
		return err
	}

	hasMonitor := r.By.Source == runs.FromSchedule && cfg.Pings(r.By.ID)
	failsAgain := isCatchUp && r.State == runs.Failed // The monitor was already notified that this slot failed.
	if !hasMonitor || pings.IsEarly(*r) || failsAgain {
		return nil
	}
	return pings.End(tx, cfg, r, notificationOf(r))
}

// notificationOf returns the notification about the end of a run. For a change that didn't succeed, it includes the next step.
func notificationOf(r *runs.Run) runs.Notification {
	n := runs.Notification{Run: r.ID, Cluster: r.Request.Cluster, Text: describeEnd(r)}
	if r.State == runs.Succeeded || r.Effect == model.Read {
		return n
	}

	n.HasOutput = r.Verdict != nil && r.Verdict.Report != ""
	if next := runview.Of(*r).Next; !next.Empty() {
		n.Detail = prose.Sentence(next.Text)
	}
	return n
}

// logResult reports that a run failed, or that its schedule works again. It is for installations without Slack, where no message of the
// run says so, and where the alerts of the outbox go into the log.
func logResult(tx store.Tx, r *runs.Run) error {
	row := runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster}
	switch {
	case r.After != "": // A follow-up run has its own alert.
		return nil
	case r.State == runs.Failed, r.State == runs.Lost, r.State == runs.Unconfirmed:
		row.Text = describeEnd(r)
	case r.State == runs.Succeeded && r.Series != "":
		row.Text = describeRecovery(r)
		row.Solved = true
	default:
		return nil
	}

	return runs.Post(tx, row)
}

// describeRecovery says that a successful run ended a series of failures of its schedule.
func describeRecovery(r *runs.Run) string {
	return fmt.Sprintf("Schedule %s works again: %s, run %s. Failures before: %d.", r.By.ID, r.Brief(), r.ID, r.Nth-1)
}

// notifiedFailures contains the slot of the last failure of a schedule that a target was notified of.
var notifiedFailures = store.Bucket[time.Time]{Name: "notify.failures"} // The key is schedule/target.

// almostDay is less than the day on which clocks go forward.
const almostDay = 23 * time.Hour

// notifyOfSchedule notifies each target of a schedule's first failure, of each failure that is escalated, of the number of further
// failures once a day, and of the recovery. The daily report takes the place of that number for the targets that get it by mail.
func notifyOfSchedule(tx store.Tx, cfg *config.Config, call escalation.Decision, targets []string) error {
	r := call.About
	schedule := cfg.ScheduleKey(r.By.ID, r.Request.Cluster)
	if r.State == runs.Succeeded {
		return notifyOfRecovery(tx, cfg, r, schedule)
	}

	n := notificationOf(r)
	if r.Nth > 1 {
		n.Text = fmt.Sprintf("%s. Failures in a row: %d, since run %s.", strings.TrimSuffix(n.Text, "."), r.Nth, r.Series)
	}

	for _, target := range targets {
		key := schedule + "/" + target
		lastSlot, wasNotified, err := notifiedFailures.Get(tx, key)
		if err != nil {
			return err
		}

		isKnownFailure := wasNotified && r.Series != "" && !call.Due
		getsReport := alert.IsMail(cfg, target) && slices.Contains(cfg.Notified(config.OnDaily, r.Request.Cluster), target)
		needsDailyCount := !getsReport && r.Slot.Sub(lastSlot).Abs() >= almostDay
		if isKnownFailure && !needsDailyCount {
			continue
		}

		if err := runs.Notify(tx, n, target); err != nil {
			return err
		}
		if err := notifiedFailures.Put(tx, key, r.Slot); err != nil {
			return err
		}
	}

	return nil
}

// notifyOfRecovery reports the successful run r to the targets that were notified of a failure of its schedule, and forgets that they
// were. schedule is the key of the schedule.
func notifyOfRecovery(tx store.Tx, cfg *config.Config, r *runs.Run, schedule string) error {
	n := notificationOf(r)
	n.Text = describeRecovery(r)

	for _, target := range cfg.Notify {
		key := schedule + "/" + target.Name
		_, wasNotified, err := notifiedFailures.Get(tx, key)
		if err != nil {
			return err
		}
		if !wasNotified {
			continue
		}

		if r.Series != "" { // Without a series, the schedule's command changed since the run began.
			if err := runs.Notify(tx, n, target.Name); err != nil {
				return err
			}
		}
		if err := notifiedFailures.Delete(tx, key); err != nil {
			return err
		}
	}

	return nil
}

// isAnswered reports whether a run's end matters only to the person who typed it, and who got the answer: it was a read, or it never began.
func isAnswered(r *runs.Run) bool {
	isByPerson := r.By.Source == runs.FromSlack || r.By.Source == runs.FromLocal
	changedNothing := r.Effect == model.Read || r.Request.Dry || r.Started.IsZero()
	return isByPerson && changedNothing
}

// describeEnd says how a run ended, in the form that Slack's messages have for programs.
func describeEnd(r *runs.Run) string {
	view := runview.Of(*r)
	text := runview.Line(*r, r.Brief())
	if why := cmp.Or(view.Outcome, view.Trouble.Recorded, view.Summary.Recorded); why != "" {
		text += ". " + why
	}
	return text
}
