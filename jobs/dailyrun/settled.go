package dailyrun

import (
	"errors"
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

// This file finds the failed and missed runs of a day that need nobody any more, and the warnings that still do.

// inHealth has the operations whose failure the health shows for as long as it matters: as unknown, as a broken host, or as a missing copy.
var inHealth = []string{status.Status.Name, osupdates.Status.Name, alspatch.Status.Name, osupdates.Undo.Name, backup.Fetch.Name}

// isSettled reports whether an unsuccessful run needs nothing beyond what its cluster's health shows.
func isSettled(tx store.Tx, r runs.Run) (bool, error) {
	switch {
	case r.State != runs.Failed && r.State != runs.Lost && r.State != runs.Unconfirmed:
		return false, nil
	case r.Settled != nil, r.Repair.Over, r.Repair.Host != "", r.Request.Definition == "" && slices.Contains(inHealth, r.Request.Operation):
		return true, nil
	}
	isHeldBack, unread := machinestore.HasSuspects(tx, r.ID) // The health shows a bad update and its victim, whoever undoes it.
	_, found, err := runs.CaughtUpBy(tx, r.Request, r.Ended)
	return found || isHeldBack && r.State == runs.Failed, errors.Join(err, unread)
}

// isCaughtUp reports whether a schedule's command has succeeded since its last missed time, or somebody has rejected that time.
func (rp *Reporter) isCaughtUp(tx store.Tx, s config.Schedule, st runs.Schedule, d daily.Report) (bool, error) {
	slots, err := runs.SlotsBetween(tx, s.Key(), d.From, d.To)
	own, invalid := policy.ScheduledRun(rp.Config, rp.Commands, s)
	i := slices.IndexFunc(slots, func(slot runs.Slot) bool { return slot.Outcome == runs.SlotMissed })
	if i < 0 || invalid != nil {
		return false, err
	}
	if s.Daily() { // This report takes the place of the missed one.
		return true, err
	}

	if st.Request != "" && st.AskedFor.Equal(slots[i].At) {
		if request, _, unread := runs.Head(tx, st.Request); request.State == runs.Rejected {
			return true, errors.Join(err, unread)
		}
	}

	_, found, unread := runs.CaughtUpBy(tx, own.Request, slots[i].At)
	return found, errors.Join(err, unread)
}

// noteLasting keeps in a report the warning that a schedule with `report: daily` no longer posts. Only a schedule's newest run counts,
// whose time newest has. The health speaks for updates and patches.
func (rp *Reporter) noteLasting(d *daily.Report, r runs.Run, newest map[string]time.Time) {
	key := r.By.ID + " @" + r.Request.Cluster
	if r.By.Source != runs.FromSchedule || r.Ended.Before(newest[key]) {
		return
	}

	newest[key] = r.Ended
	told := report.RunOf(r)
	d.Lasting = slices.DeleteFunc(d.Lasting, func(old report.Run) bool { return old.By == told.By && old.Cluster == told.Cluster })
	isShown := slices.Contains([]string{osupdates.Patch.Family, alspatch.Status.Family}, ops.OperationOf(r.Request).Family) ||
		r.Request.Operation == status.Status.Name
	if !r.Attention.Announced || isShown || r.Verdict.Lasting != "" {
		return
	}

	if i := rp.Config.ScheduleOn(r.By.ID, r.Request.Cluster); i >= 0 && rp.Config.Schedules[i].Report == config.ReportDaily {
		told.Why = r.Verdict.Summary
		d.Lasting = append(d.Lasting, told)
	}
}

// wasSuppressed reports whether a failed run got no message, because alsbot has tried it again, or because its cause is muted.
// The list of problems has what is left of it.
func wasSuppressed(tx store.Tx, r runs.Run) bool {
	suppression, isSuppressed, _ := problemstore.Suppressions.Get(tx, r.ID) // Without an answer, the run counts.
	return isSuppressed && suppression.Thread == ""
}
