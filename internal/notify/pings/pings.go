// Package pings decides what the monitor of a schedule is told about the end of a run.
package pings

import (
	"errors"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// End tells the monitor of a run's schedule how the run has ended. A schedule on a group has one monitor for all its clusters.
// That monitor is told of a failure at once, and of a success only when the last scheduled time has succeeded on every cluster.
func End(tx store.Tx, cfg *config.Config, r *runs.Run, n runs.Notification) error {
	n.Signal = runs.SignalFail
	if r.State == runs.Succeeded {
		failed, pending, err := otherMembers(tx, cfg, r)
		switch {
		case err != nil || pending: // The run that ends last sends the ping.
			return err
		case len(failed) > 0:
			n.Text = "The last scheduled time didn't succeed on " + strings.Join(failed, ", ") + ". " + n.Text
		default:
			n.Signal = runs.SignalSuccess
		}
	}

	return runs.Notify(tx, n, runs.PingOf(r.By.ID))
}

// IsEarly reports whether a run has succeeded before its time, because its request had nothing to do. The monitor expects its ping
// at that time, so the scheduler calls End then.
func IsEarly(r runs.Run) bool { return r.State == runs.Succeeded && r.Ended.Before(r.At) }

// otherMembers returns the other clusters of a run's schedule on which the last scheduled time has failed, was skipped or was
// missed. pending is true if the result on some cluster is still to come.
func otherMembers(tx store.Tx, cfg *config.Config, r *runs.Run) (failed []string, pending bool, err error) {
	own, _, err := runs.Schedules.Get(tx, cfg.ScheduleKey(r.By.ID, r.Request.Cluster))
	for _, s := range cfg.Schedules {
		if s.Name != r.By.ID || s.Cluster == r.Request.Cluster || !s.IsMember() {
			continue
		}

		member, _, readErr := runs.Schedules.Get(tx, s.Key())
		state, resultErr := lastResult(tx, member)
		err = errors.Join(err, readErr, resultErr)
		switch {
		case member.Line == own.Line && member.Last.Before(r.Slot), !state.Final(): // The scheduler may not have got to this cluster yet.
			pending = true
		case state != runs.Succeeded:
			failed = append(failed, "@"+s.Cluster)
		}
	}

	return failed, pending, err
}

// lastResult returns the state of the run of a schedule's last time. A time without a run counts as failed, and a schedule whose
// first time is still to come as succeeded.
func lastResult(tx store.Tx, st runs.Schedule) (runs.State, error) {
	slot, came, err := runs.LastSlot(tx, st.Name)
	switch {
	case !came:
		return runs.Succeeded, err
	case slot.Run == "":
		return runs.Failed, err
	}

	r, kept, err := runs.Head(tx, slot.Run)
	switch {
	case kept && r.State == runs.Failed && st.Failing == "" && st.Run != "" && st.Run != r.ID: // alsbot has made the run up.
		return runs.Succeeded, err
	case kept:
		return r.State, err
	case st.Failing == "": // Retention has removed the run, but the schedule records no failure since its last success.
		return runs.Succeeded, err
	}

	return runs.Failed, err
}
