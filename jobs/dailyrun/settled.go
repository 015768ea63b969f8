package dailyrun

import (
	"slices"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/config"
	"alsbot/internal/health/daily"
	"alsbot/internal/health/report"
	"alsbot/internal/ops"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/ops/status"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/store"
)

// This file finds the failed and missed runs of a day that no longer need a person, and the warnings that still do.

// shownInHealth contains the operations whose failure a cluster's health shows for as long as it matters: as an unknown state, as a
// broken host, or as a missing copy.
var shownInHealth = []string{
	status.Status.Name, osupdates.Status.Name, alspatch.Status.Name, osupdates.Undo.Name, backup.Fetch.Name,
	stacks.Status.Name, stacks.Undo.Name,
}

// isSettled reports whether the daily report needn't ask anybody to look at an unsuccessful run. That is so if somebody acknowledged it,
// if a later run did its work, or if the report's section on the cluster's health shows what is still wrong.
// Errors of the store are ignored: without evidence, the run still needs somebody.
func isSettled(tx store.Tx, r runs.Run) bool {
	isUnsuccessful := r.State == runs.Failed || r.State == runs.Lost || r.State == runs.Unconfirmed
	if !isUnsuccessful {
		return false
	}

	isAcknowledged := r.Settled != nil
	// Repair is set if an update broke a host, and tracks its automatic undo.
	hasRepair := r.Repair.Over || r.Repair.Host != ""
	isBuiltIn := r.Request.Definition == ""
	healthShowsFailure := isBuiltIn && slices.Contains(shownInHealth, r.Request.Operation)
	if isAcknowledged || hasRepair || healthShowsFailure {
		return true
	}

	// The health shows a bad update and the host that it broke, whoever undoes the update.
	isHeldBack, _ := machinestore.HasSuspects(tx, r.ID)
	if isHeldBack && r.State == runs.Failed {
		return true
	}

	_, succeededLater, _ := runs.CaughtUpBy(tx, r.Request, r.Ended)
	return succeededLater
}

// isCaughtUp reports whether the last time that a schedule missed in a daily report's period needs no attention. That is so if its command
// succeeded later, or if somebody rejected the request for that time.
// Errors of the store are ignored: without evidence, the missed time still needs somebody.
func (rp *Reporter) isCaughtUp(tx store.Tx, schedule config.Schedule, state runs.Schedule, day daily.Report) bool {
	slots, _ := runs.SlotsBetween(tx, schedule.Key(), day.From, day.To)
	i := slices.IndexFunc(slots, func(slot runs.Slot) bool { return slot.Outcome == runs.SlotMissed })
	if i < 0 {
		return false
	}
	lastMissed := slots[i].At

	scheduled, err := policy.ScheduledRun(rp.Config, rp.Commands, schedule)
	if err != nil {
		return false
	}
	if schedule.Daily() { // This report takes the place of the missed report.
		return true
	}

	// The schedule had asked for approval for the missed time.
	if state.Request != "" && state.AskedFor.Equal(lastMissed) {
		if request, _, _ := runs.Head(tx, state.Request); request.State == runs.Rejected {
			return true
		}
	}

	_, succeededLater, _ := runs.CaughtUpBy(tx, scheduled.Request, lastMissed)
	return succeededLater
}

// addRepeatedWarning adds the warning of a scheduled run to a daily report, if people were already notified of it once.
// A schedule with `report: daily` doesn't post such a warning again, and leaves it to the report.
// Only the newest run of a schedule on a cluster counts, and newest contains the end of the newest run so far.
func (rp *Reporter) addRepeatedWarning(day *daily.Report, r runs.Run, newest map[string]time.Time) {
	key := r.By.ID + " @" + r.Request.Cluster
	if r.By.Source != runs.FromSchedule || r.Ended.Before(newest[key]) {
		return
	}

	newest[key] = r.Ended
	entry := report.RunOf(r)
	isSuperseded := func(old report.Run) bool { return old.By == entry.By && old.Cluster == entry.Cluster }
	day.Lasting = slices.DeleteFunc(day.Lasting, isSuperseded)

	// The cluster's health shows the warnings about updates, images and roles, and lastingWarnings finds those in Verdict.Lasting.
	family := ops.OperationOf(r.Request).Family
	isAboutUpdates := family == osupdates.Patch.Family || family == alspatch.Status.Family || family == stacks.Status.Family
	isShownInHealth := isAboutUpdates || r.Request.Operation == status.Status.Name
	if !r.Attention.Announced || isShownInHealth || r.Verdict.Lasting != "" {
		return
	}

	i := rp.Config.ScheduleOn(r.By.ID, r.Request.Cluster)
	if i >= 0 && rp.Config.Schedules[i].Report == config.ReportDaily {
		entry.Why = r.Verdict.Summary
		day.Lasting = append(day.Lasting, entry)
	}
}

// wasSuppressed reports whether a failed run got no message, because alsbot tried it again, or because its cause is muted.
// If the failure still matters, the list of problems shows it.
func wasSuppressed(tx store.Tx, r runs.Run) bool {
	suppression, isSuppressed, _ := problemstore.Suppressions.Get(tx, r.ID) // If the record can't be read, the run counts.
	// Without a thread, the run got no message at all.
	return isSuppressed && suppression.Thread == ""
}
