package dailyrun

import (
	"slices"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/config"
	"alsbot/internal/health/daily"
	"alsbot/internal/health/report"
	"alsbot/internal/ops"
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
var shownInHealth = []string{status.Status.Name, osupdates.Status.Name, alspatch.Status.Name, osupdates.Undo.Name, backup.Fetch.Name}

// isSettled reports whether an unsuccessful run needs nothing beyond what its cluster's health shows.
// Errors of the store are ignored: without evidence, the run still needs somebody.
func isSettled(tx store.Tx, r runs.Run) bool {
	isUnsuccessful := r.State == runs.Failed || r.State == runs.Lost || r.State == runs.Unconfirmed
	if !isUnsuccessful {
		return false
	}

	isAcknowledged := r.Settled != nil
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

// isCaughtUp reports whether a schedule's command succeeded after the last time that it missed in a report's day, or whether somebody
// rejected the request for that time. Errors of the store are ignored: without evidence, the missed time still needs somebody.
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

	if state.Request != "" && state.AskedFor.Equal(lastMissed) {
		if request, _, _ := runs.Head(tx, state.Request); request.State == runs.Rejected {
			return true
		}
	}

	_, succeededLater, _ := runs.CaughtUpBy(tx, scheduled.Request, lastMissed)
	return succeededLater
}

// noteLasting adds to a report the repeated warning of a schedule with `report: daily`, which the schedule itself no longer posts.
// Only the newest run of a schedule on a cluster counts, and newest contains the end of the newest run so far.
func (rp *Reporter) noteLasting(day *daily.Report, r runs.Run, newest map[string]time.Time) {
	key := r.By.ID + " @" + r.Request.Cluster
	if r.By.Source != runs.FromSchedule || r.Ended.Before(newest[key]) {
		return
	}

	newest[key] = r.Ended
	entry := report.RunOf(r)
	isSuperseded := func(old report.Run) bool { return old.By == entry.By && old.Cluster == entry.Cluster }
	day.Lasting = slices.DeleteFunc(day.Lasting, isSuperseded)

	// The cluster's health shows the warnings about updates, patches and roles, and lastingWarnings finds those in Verdict.Lasting.
	family := ops.OperationOf(r.Request).Family
	isAboutUpdates := family == osupdates.Patch.Family || family == alspatch.Status.Family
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
	return isSuppressed && suppression.Thread == ""
}
