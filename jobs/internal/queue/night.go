package queue

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/config"
	"alsbot/internal/gate"
	"alsbot/internal/grammar"
	"alsbot/internal/text/statewords"
	"alsbot/jobs/internal/policy"
	"alsbot/runs"
	"alsbot/store"
)

// nightOf returns the gate's facts about a run's night: the runs that are planned for the same time, and have to keep their order.
func (q *Manager) nightOf(tx store.Tx, r runs.Run) (night gate.Night, err error) {
	if runs.NightOf(r).IsZero() {
		return night, nil
	}
	earlier, err := q.earlierInNight(tx, r)
	if err != nil {
		return night, err
	}
	if earlier, err = q.withoutNeedless(tx, earlier); err != nil {
		return night, err
	}
	queued, err := runs.Queue(tx, runs.QueueOf(r.Request))
	if err != nil {
		return night, err
	}
	for _, other := range earlier {
		night.Earlier = append(night.Earlier, gate.Earlier{
			Run:     other,
			Backup:  q.Rules.TakesBackup(other),
			Pending: q.isPending(other, r, queued),
		})
	}
	night.Leaders, err = q.leadersOf(tx, r)
	return night, err
}

// earlierInNight returns the runs that come before a run in its night and in its queue, in their order.
func (q *Manager) earlierInNight(tx store.Tx, r runs.Run) (earlier []runs.Run, err error) {
	ids, err := runs.OfNight(tx, r.Request.Cluster, runs.NightOf(r))
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		if id == r.ID || r.Sequence != nil && id == r.Sequence.Run {
			continue
		}
		other, found, err := runs.Get(tx, id)
		if err != nil {
			return nil, err
		}
		if found && other.IsSequence() {
			other, found = q.unrequestedMember(other, r.Request.Cluster)
		}
		sameKind := other.Slot.IsZero() == r.Slot.IsZero() // Both runs come from schedules, or neither does.
		if found && sameKind && runs.QueueOf(other.Request) == runs.QueueOf(r.Request) && q.compareInNight(other, r) < 0 {
			earlier = append(earlier, other)
		}
	}
	slices.SortFunc(earlier, q.compareInNight)
	return earlier, nil
}

func (q *Manager) compareInNight(a, b runs.Run) int {
	position := func(r runs.Run) gate.Position {
		return gate.Position{Asked: gate.PlannedAt(r), Schedule: q.Rules.ScheduleOf(r), ID: r.ID}
	}
	return gate.Compare(position(a), position(b))
}

// unrequestedMember returns a stand-in for the run that a sequence hasn't requested on a cluster. ok is false if that run exists.
func (q *Manager) unrequestedMember(seq runs.Run, cluster string) (standIn runs.Run, ok bool) {
	i := slices.IndexFunc(seq.Members, func(m runs.Member) bool { return m.Cluster == cluster })
	if i < 0 || seq.Members[i].Run != "" {
		return runs.Run{}, false
	}
	commands := policy.CommandsOn(q.Config, q.Commands, cluster)
	req, err := grammar.Parse(seq.Members[i].Command, commands)
	if err != nil { // The config no longer has the command, so the sequence will stop before this cluster.
		req = seq.Request
	}
	req.Cluster, req.Group = cluster, ""
	standIn = runs.Run{ID: seq.ID, Request: req, Effect: seq.Effect, By: seq.By, Asked: seq.Asked, Ended: seq.Ended, State: runs.Planned}
	switch {
	case seq.State == runs.Cancelled:
		standIn.State = runs.Cancelled
	case seq.State.Final():
		standIn.State = runs.Void
	}
	return standIn, true
}

// isPending reports whether a run has to wait outside its queue for an earlier run of its night. queued has the IDs in that queue.
func (q *Manager) isPending(earlier, r runs.Run, queued []string) bool {
	due := gate.IsDue(earlier, time.Now(), q.Rules.GatePolicy(earlier))
	if earlier.State.Final() || !due { // A run that waits for its window delays no other run.
		return false
	}
	earlierPosition := slices.Index(queued, earlier.ID)
	earlierInQueue := earlierPosition >= 0
	if ownPosition := slices.Index(queued, r.ID); ownPosition >= 0 {
		return !earlierInQueue || earlierPosition > ownPosition
	}
	// A queued run that never had to wait for others of its night (Held) joins the queue together with this one.
	joinTogether := earlier.State == runs.Queued && earlier.Held.IsZero()
	return !earlierInQueue && !joinTogether
}

// scheduleMembers returns the members of a run's schedule if that schedule takes one cluster at a time, and otherwise nil.
func (q *Manager) scheduleMembers(r runs.Run) (members []config.Schedule) {
	i := q.Rules.ScheduleOf(r)
	if i < 0 || !q.Config.Schedules[i].OneAtATime {
		return nil
	}
	for _, s := range q.Config.Schedules {
		if s.Name == r.By.ID {
			members = append(members, s)
		}
	}
	return members
}

// leadersOf says how a run's scheduled time stands on the clusters that come before the run's cluster.
func (q *Manager) leadersOf(tx store.Tx, r runs.Run) (leaders []gate.Leader, err error) {
	for _, s := range q.scheduleMembers(r) {
		if s.Cluster == r.Request.Cluster {
			break
		}
		leader, err := leaderAt(tx, s, r.Slot)
		if err != nil {
			return nil, err
		}
		leaders = append(leaders, leader)
	}
	return leaders, nil
}

// leaderAt says how one time of a schedule stands on one cluster. The text names no cluster, because the readers of a later
// cluster's channel may not be allowed to see it.
func leaderAt(tx store.Tx, s config.Schedule, at time.Time) (gate.Leader, error) {
	record, _, err := runs.Schedules.Get(tx, s.Key())
	if err != nil {
		return gate.Leader{}, err
	}
	slots, err := runs.SlotsBetween(tx, s.Key(), at, at.Add(time.Nanosecond))
	switch {
	case err != nil:
		return gate.Leader{}, err
	case len(slots) == 0: // The time is still to be recorded, or the cluster has joined the schedule since.
		return gate.Leader{Open: record.Last.Before(at)}, nil
	case slots[0].Paused:
		return gate.Leader{}, nil
	case slots[0].Frozen:
		return gate.Leader{Bad: "a cluster before this one is frozen"}, nil
	case slots[0].Run == "":
		return gate.Leader{Bad: fmt.Sprintf("a cluster before this one has %s its run", slots[0].Outcome)}, nil
	}
	r, found, err := runs.Get(tx, slots[0].Run)
	switch {
	case err != nil:
		return gate.Leader{}, err
	case !found:
		return gate.Leader{Bad: "the run on a cluster before this one is no longer on record"}, nil
	case !r.State.Final():
		return gate.Leader{Open: true}, nil
	case r.State != runs.Succeeded:
		return gate.Leader{Bad: fmt.Sprintf("run %s on a cluster before this one %s", r.ID, statewords.Of(r.State).Ended)}, nil
	}
	if n := len(r.Steps); n > 0 && r.Steps[n-1].Late { // The command ended on its node while alsbot was away.
		return gate.Leader{Ended: r.Steps[n-1].Ended}, nil
	}
	return gate.Leader{Ended: r.Ended}, nil
}

// WakeNight makes the open runs of a night ask the gate again. Call it after one of that night's runs or sequences has ended.
func (q *Manager) WakeNight(ctx context.Context, ended runs.Run) {
	night := runs.NightOf(ended)
	if night.IsZero() {
		return
	}
	clusters := runs.ClustersOf(ended)
	for _, s := range q.scheduleMembers(ended) {
		clusters = append(clusters, s.Cluster)
	}
	var waiting []string
	err := q.Store.View(ctx, func(tx store.Tx) (err error) {
		for _, cluster := range clusters {
			ids, unread := runs.OfNight(tx, cluster, night)
			err = errors.Join(err, unread)
			for _, id := range ids {
				state, _, unread := runs.ActiveState(tx, id)
				err = errors.Join(err, unread)
				if state == runs.Queued {
					waiting = append(waiting, id)
				}
			}
		}
		return err
	})
	if err != nil && ctx.Err() == nil {
		q.Log.Error("reading the runs of a night", "run", ended.ID, "error", err)
	}
	for _, id := range waiting {
		q.Kick(id)
	}
}
