// Package pings decides which ping the monitor of a schedule gets at the end of a run.
package pings

import (
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// End queues the notification n as the ping that reports to the monitor of a run's schedule how the run ended. A schedule on a group has
// one monitor for all its clusters. That monitor is notified of a failure at once, and of a success only when the last scheduled time
// succeeded on every cluster.
func End(tx store.Tx, cfg *config.Config, r *runs.Run, n runs.Notification) error {
	n.Signal = runs.SignalFail
	if r.State == runs.Succeeded {
		failed, pending, err := resultsOnOtherClusters(tx, cfg, r)
		if err != nil {
			return err
		}

		switch {
		case pending: // The run that ends last sends the ping.
			return nil
		case len(failed) > 0:
			n.Text = "The last scheduled time didn't succeed on " + strings.Join(failed, ", ") + ". " + n.Text
		default:
			n.Signal = runs.SignalSuccess
		}
	}

	return runs.Notify(tx, n, runs.PingOf(r.By.ID))
}

// IsEarly reports whether a run succeeded before its time, because its request had nothing to do. The monitor expects its ping
// at that time, so the scheduler calls End then.
func IsEarly(r runs.Run) bool { return r.State == runs.Succeeded && r.Ended.Before(r.At) }

// resultsOnOtherClusters takes a run of a schedule on a group. It returns the group's other clusters on which the last scheduled time
// failed, was skipped or was missed. pending is true if the result on some cluster is still to come.
func resultsOnOtherClusters(tx store.Tx, cfg *config.Config, r *runs.Run) (failed []string, pending bool, err error) {
	ownState, _, err := runs.Schedules.Get(tx, cfg.ScheduleKey(r.By.ID, r.Request.Cluster))
	if err != nil {
		return nil, false, err
	}

	for _, s := range cfg.Schedules {
		isOtherMember := s.Name == r.By.ID && s.IsMember() && s.Cluster != r.Request.Cluster
		if !isOtherMember {
			continue
		}

		state, _, err := runs.Schedules.Get(tx, s.Key())
		if err != nil {
			return nil, false, err
		}
		result, err := lastResult(tx, state)
		if err != nil {
			return nil, false, err
		}

		// The scheduler may not have recorded the run's scheduled time for this cluster yet. Line is the schedule's cron line.
		lacksSlot := state.Line == ownState.Line && state.Last.Before(r.Slot)
		switch {
		case lacksSlot || !result.Final():
			pending = true
		case result != runs.Succeeded:
			failed = append(failed, "@"+s.Cluster)
		}
	}

	return failed, pending, nil
}

// lastResult returns the state of the run for a schedule's last scheduled time, called a slot. A time that was skipped or missed counts as
// failed. A schedule whose first time is still to come counts as succeeded, and so does a failed run whose retry succeeded.
func lastResult(tx store.Tx, schedule runs.Schedule) (runs.State, error) {
	slot, hasSlot, err := runs.LastSlot(tx, schedule.Name)
	if err != nil {
		return "", err
	}
	if !hasSlot {
		return runs.Succeeded, nil
	}
	if slot.Run == "" {
		return runs.Failed, nil
	}

	r, isKept, err := runs.Head(tx, slot.Run)
	if err != nil {
		return "", err
	}

	isFailing := schedule.Failing != ""
	if !isKept { // Retention removed the run, so only the schedule's record shows whether it failed since its last success.
		if isFailing {
			return runs.Failed, nil
		}
		return runs.Succeeded, nil
	}

	hasLaterRun := schedule.Run != "" && schedule.Run != r.ID
	isCaughtUp := r.State == runs.Failed && hasLaterRun && !isFailing
	if isCaughtUp {
		return runs.Succeeded, nil
	}
	return r.State, nil
}
