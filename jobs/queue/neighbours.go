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

// This file keeps a roll apart from a restart of its delegate, the host that a step of the roll names with `on`. That host may belong to
// another cluster, with another queue. A run of such a queue is called a neighbour.

// hasDelegates reports whether any cluster has a drain, health or undrain step that runs on another host (`on`), such as a load balancer.
func (q *Manager) hasDelegates() bool {
	isDelegated := func(s config.Step) bool { return s.On != "" }
	for _, c := range q.Config.Clusters {
		steps := slices.Concat(c.Roll.Drain, c.Roll.Healthy, c.Roll.Undrain)
		if slices.ContainsFunc(steps, isDelegated) {
			return true
		}
	}
	return false
}

// neighbourAtWork returns a running run that keeps the run r from starting. Either it reboots the alsbot host, or one of the two runs
// restarts a host that the other needs for its drain or health steps, such as a load balancer.
// id is "" if there is no such run. why is a clause for people.
func (q *Manager) neighbourAtWork(tx store.Tx, r runs.Run) (id, why string, err error) {
	rebooting, _, err := q.RebootingSelf(tx)
	if err != nil {
		return "", "", err
	}
	if rebooting != "" {
		return rebooting, "it reboots the alsbot host", nil
	}

	if r.Plan == nil || !q.hasDelegates() {
		return "", "", nil
	}

	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(other runs.Run) error {
		if other.Plan == nil {
			return nil
		}
		if q.disturbs(other, r) || q.disturbs(r, other) {
			id = other.ID
		}
		return nil
	})

	return id, "one of the two restarts a host that the other needs", err
}

// disturbs reports whether the run restart may restart a host that the run rolling, of another cluster, needs. An example is the load
// balancer on which rolling drains its own hosts. Both runs must have plans.
func (q *Manager) disturbs(restart, rolling runs.Run) bool {
	mayRestartHosts := restart.Effect == model.Restart || restart.Effect == model.Destroy
	if rolling.Plan.Roll == nil || !mayRestartHosts {
		return false
	}

	ids := q.Config.Machines().IDs()
	isNeeded := map[machine.ID]bool{}
	tasks := rolling.Cluster.Roll
	for _, task := range slices.Concat(tasks.Drain, tasks.Healthy, tasks.Undrain) {
		host, cluster, _ := strings.Cut(task.On, "@")
		if id, isElsewhere := ids[machine.Name{Cluster: cluster, Node: host}]; isElsewhere {
			isNeeded[id] = true
		}
	}

	return slices.ContainsFunc(restart.Plan.Steps, func(s model.Step) bool {
		isAroundWork := s.Turn.Node != "" && s.Turn.Phase != turn.Work // Such a step of a turn, like a drain, restarts nothing.
		id := ids[machine.Name{Cluster: restart.Request.Cluster, Node: s.Node}]
		return !isAroundWork && isNeeded[id]
	})
}

// WakeNeighbours makes the runs of all queues check again whether they may start. It does so only if the config allows that a run waits
// for a run of another queue, because of a shared load balancer or a reboot of the alsbot host.
func (q *Manager) WakeNeighbours(ctx context.Context) {
	if !q.hasDelegates() && !q.mayRebootSelf() {
		return
	}
	for _, c := range q.Config.Clusters {
		q.Wake(ctx, c.Name)
	}
}
