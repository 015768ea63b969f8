package queue

import (
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file keeps the reboot of the alsbot host and all other runs apart. The reboot is ordered only while no other run is working, and
// from then on no run leaves its queue until the rebooting run has ended.

// planningTime is how long a new run counts as working before it has started. The copy that follows a backup is such a run.
const planningTime = time.Minute

// OwnReboot returns the index of the first step of a run that may still reboot the alsbot host, or -1.
func OwnReboot(r runs.Run) int {
	return slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return rebootsOwnHost(r, s) && s.Ended.IsZero() })
}

// rebootsOwnHost reports whether a step of a run reboots the alsbot host.
func rebootsOwnHost(r runs.Run, s runs.StepRecord) bool {
	if !s.Step.Reboots || r.Plan == nil || r.Plan.Roll == nil {
		return false
	}

	ownHost := r.Plan.Roll.OwnHost
	return ownHost != "" && s.Step.Turn.Node == ownHost
}

// AtWorkBeside returns the ID of a run that a reboot of the alsbot host would interrupt, or "". It ignores the run with the given ID.
// A run that only waits to order such a reboot itself doesn't count, so two of them can't wait for each other.
func AtWorkBeside(tx store.Tx, id string) (other string, err error) {
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running || s == runs.Planned }, func(r runs.Run) error {
		if r.ID != id && isWorking(r) {
			other = r.ID
		}
		return nil
	})

	return other, err
}

// isWorking reports whether a reboot of the alsbot host would interrupt a run that is planned or running.
func isWorking(r runs.Run) bool {
	if len(r.Members) > 0 { // A change on a group works only through the runs of its clusters.
		return false
	}
	if r.State == runs.Planned && time.Since(r.Asked) > planningTime {
		return false
	}
	return !waitsToRebootOwnHost(r)
}

// waitsToRebootOwnHost reports whether the next step in the turn of the alsbot host is a reboot that hasn't been ordered yet.
func waitsToRebootOwnHost(r runs.Run) bool {
	i := OwnReboot(r)
	if i <= 0 || r.Steps[i].Sent {
		return false
	}

	previous := r.Steps[i-1]
	return !previous.Ended.IsZero() && previous.Step.Turn.Node == r.Plan.Roll.OwnHost
}

// mayRebootSelf reports whether the config of any cluster allows alsbot to reboot its own host.
func (q *Manager) mayRebootSelf() bool {
	return slices.ContainsFunc(q.Config.Clusters, func(c config.Cluster) bool { return c.OS.RebootSelf })
}

// RebootingSelf returns the running run that ordered a reboot of the alsbot host, and when it did so. id is "" if there is none.
func (q *Manager) RebootingSelf(tx store.Tx) (id string, since time.Time, err error) {
	if !q.mayRebootSelf() {
		return "", since, nil
	}

	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(r runs.Run) error {
		for _, s := range r.Steps {
			isOrdered := s.Reboot.State == turn.Ordered || s.Reboot.State == turn.Rebooted
			if isOrdered && rebootsOwnHost(r, s) {
				id = r.ID
				since = s.Started
			}
		}
		return nil
	})

	return id, since, err
}
