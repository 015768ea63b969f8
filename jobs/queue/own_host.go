package queue

import (
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file keeps the reboot of the alsbot host and all other runs apart. The reboot is ordered only while no run is at work, and from
// then on no run leaves its queue until the rebooting run has ended.

// planningTime is how long a new run counts as at work before it has started. The copy that follows a backup is such a run.
const planningTime = time.Minute

// OwnReboot returns the index of the first step of a run that may still reboot the alsbot host, or -1.
func OwnReboot(r runs.Run) int {
	return slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return rebootsOwnHost(r, s) && s.Ended.IsZero() })
}

func rebootsOwnHost(r runs.Run, s runs.StepRecord) bool {
	return s.Step.Reboots && r.Plan != nil && r.Plan.Roll != nil && r.Plan.Roll.OwnHost != "" && s.Step.Turn.Node == r.Plan.Roll.OwnHost
}

// AtWorkBeside returns a run that a reboot of the alsbot host would interrupt, or "". It ignores the run with the given ID.
// A run that only waits to order such a reboot itself isn't at work, so two of them can't wait for each other.
func AtWorkBeside(tx store.Tx, id string) (other string, err error) {
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running || s == runs.Planned }, func(r runs.Run) error {
		i := OwnReboot(r)
		switch {
		case r.ID == id, len(r.Members) > 0: // A change on a group works only through the runs of its clusters.
		case r.State == runs.Planned && time.Since(r.Asked) > planningTime:
		case i > 0 && !r.Steps[i].Sent && !r.Steps[i-1].Ended.IsZero() && r.Steps[i-1].Step.Turn.Node == r.Plan.Roll.OwnHost:
		default:
			other = r.ID
		}
		return nil
	})

	return other, err
}

func (q *Manager) mayRebootSelf() bool {
	return slices.ContainsFunc(q.Config.Clusters, func(c config.Cluster) bool { return c.OS.RebootSelf })
}

// RebootingSelf returns the running run that has ordered a reboot of the alsbot host, and when it has done so. id is "" if there is none.
func (q *Manager) RebootingSelf(tx store.Tx) (id string, since time.Time, err error) {
	if !q.mayRebootSelf() {
		return "", since, nil
	}

	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(r runs.Run) error {
		for _, s := range r.Steps {
			if rebootsOwnHost(r, s) && (s.Reboot.State == turn.Ordered || s.Reboot.State == turn.Rebooted) {
				id, since = r.ID, s.Started
			}
		}
		return nil
	})

	return id, since, err
}
