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

// Ended returns the hook that reports the end of a run outside Slack: to the mail and webhook targets, and to the monitor that the run's
// schedule pings. A suppressed failure, whose cause people already know, goes only to the targets that weren't told of that cause.
func Ended(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		decision, err := escalation.After(tx, r)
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

		// A run with --at that never started has an alarm of its own.
		mustEscalate := decision.Due && !r.MissedItsTime()
		needsNoNotification := isAnswered(r) && !mustEscalate
		// Waits is true while alsbot is still undoing a bad update, or is going to try a copy again.
		if decision.Waits || needsNoNotification {
			return nil
		}

		targets := cfg.Notified(string(decision.About.State), r.Request.Cluster)
		if r.State == runs.Lost { // A step of a repair may be lost, and then blocks the queue.
			targets = prose.Unique(slices.Concat(targets, cfg.Notified(string(runs.Lost), r.Request.Cluster)))
		}

		// Without a thread, the failure is muted or is being retried silently.
		getsNoMessage := isSuppressed && suppression.Thread == ""
		if getsNoMessage {
			targets = nil
		} else if isSuppressed {
			targets = slices.DeleteFunc(targets, func(target string) bool { return slices.Contains(suppression.Informed, target) })
		}

		if !cfg.HasSlack() && !getsNoMessage {
			if err := logResult(tx, decision.About); err != nil {
				return err
			}
		}

		if decision.About.By.Source == runs.FromSchedule {
			return notifyOfSchedule(tx, cfg, decision, targets)
		}
		return runs.Notify(tx, notificationOf(decision.About), targets...)
	}
}

// pingEnd reports the end of a scheduled run to the schedule's monitor, such as healthchecks.io, if it has one. A run that was created in
// advance and succeeded before its time is reported later, by the scheduler.
func pingEnd(tx store.Tx, cfg *config.Config, r *runs.Run) error {
	isCatchUp, err := alert.IsCatchUp(tx, cfg, *r)
	if err != nil {
		return err
	}

	hasMonitor := r.By.Source == runs.FromSchedule && cfg.Pings(r.By.ID)
	failsAgain := isCatchUp && r.State == runs.Failed // The run is a retry, and the monitor already knows of the failure.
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
	case r.After != "": // A run that alsbot started after another, such as a copy, has its own alert.
		return nil
	case r.State == runs.Failed, r.State == runs.Lost, r.State == runs.Unconfirmed:
		row.Text = describeEnd(r)
	// Series names the first of the schedule's preceding failures, so the schedule works again.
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

// notifyOfSchedule reports the end of a scheduled run to mail and webhook targets, without repeating the same failure each time.
// A target learns of the first failure, of each failure that is escalated (call.Due), and of the recovery. It gets the number of further
// failures once a day, unless it gets the daily report by mail.
func notifyOfSchedule(tx store.Tx, cfg *config.Config, call escalation.Decision, targets []string) error {
	r := call.About
	schedule := cfg.ScheduleKey(r.By.ID, r.Request.Cluster)
	if r.State == runs.Succeeded {
		return notifyOfRecovery(tx, cfg, r, schedule)
	}

	n := notificationOf(r)
	// Nth is the run's position among the consecutive failures, and Series is the ID of the first.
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

		if r.Series != "" { // Series names the first failure. It is empty if the schedule's command changed since.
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
	changedNothing := r.Effect == model.Read || r.Request.Dry || r.Started.IsZero() || r.Mistyped()
	return isByPerson && changedNothing
}

// describeEnd says in one line of plain text how a run ended and why, in the form that Slack's messages have for programs.
func describeEnd(r *runs.Run) string {
	view := runview.Of(*r)
	text := runview.Line(*r, r.Brief())
	if why := cmp.Or(view.Outcome, view.Trouble.Recorded, view.Summary.Recorded); why != "" {
		text += ". " + why
	}
	return text
}
