package queue

import (
	"context"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file keeps a roll and a restart of its `on` host apart. That host may belong to another cluster, with another queue.

// hasDelegates reports whether the roll of any cluster has a step with `on`.
func (q *Manager) hasDelegates() bool {
	return slices.ContainsFunc(q.Config.Clusters, func(c config.Cluster) bool {
		return slices.ContainsFunc(slices.Concat(c.Roll.Drain, c.Roll.Healthy, c.Roll.Undrain), func(s config.Step) bool { return s.On != "" })
	})
}

// neighbourAtWork returns a running run that restarts a host which a run's roll needs, or the other way round, or that reboots the
// alsbot host. id is "" if there is none. why is a clause for people.
func (q *Manager) neighbourAtWork(tx store.Tx, r runs.Run) (id, why string, err error) {
	if id, _, err := q.RebootingSelf(tx); id != "" || err != nil {
		return id, "it reboots the alsbot host", err
	}
	if r.Plan == nil || !q.hasDelegates() {
		return "", "", nil
	}

	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(other runs.Run) error {
		if other.Plan != nil && (q.disturbs(other, r) || q.disturbs(r, other)) {
			id = other.ID
		}
		return nil
	})

	return id, "one of the two restarts a host that the other needs", err
}

// disturbs reports whether a run may restart a host of its own on which the roll of another cluster runs steps.
func (q *Manager) disturbs(restart, rolling runs.Run) bool {
	if rolling.Plan.Roll == nil || (restart.Effect != model.Restart && restart.Effect != model.Destroy) {
		return false
	}

	ids := q.Config.Machines().IDs()
	needed := map[machine.ID]bool{}
	for _, t := range slices.Concat(rolling.Cluster.Roll.Drain, rolling.Cluster.Roll.Healthy, rolling.Cluster.Roll.Undrain) {
		host, cluster, _ := strings.Cut(t.On, "@")
		if id, isElsewhere := ids[machine.Name{Cluster: cluster, Node: host}]; isElsewhere {
			needed[id] = true
		}
	}

	return slices.ContainsFunc(restart.Plan.Steps, func(s model.Step) bool {
		isForOthers := s.Turn.Node != "" && s.Turn.Phase != turn.Work
		return !isForOthers && needed[ids[machine.Name{Cluster: restart.Request.Cluster, Node: s.Node}]]
	})
}

// WakeNeighbours makes the runs of all queues ask the gate again, if one may have waited for a run of another queue.
func (q *Manager) WakeNeighbours(ctx context.Context) {
	if !q.hasDelegates() && !q.mayRebootSelf() {
		return
	}
	for _, c := range q.Config.Clusters {
		q.Wake(ctx, c.Name)
	}
}
