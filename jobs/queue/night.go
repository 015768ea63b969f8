package queue

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/work"
	"alsbot/internal/runs"
	"alsbot/internal/text/statewords"
	"alsbot/jobs/policy"
	"alsbot/store"
)

// nightFacts returns what the other runs of a run's night mean for its start. A night consists of the runs that are planned for the same
// time, such as a backup, a patch and a restart. They keep their order, and the failure of one may stop the later ones.
func (q *Manager) nightFacts(tx store.Tx, r runs.Run) (night gate.Night, err error) {
	if runs.NightOf(r).IsZero() {
		return night, nil
	}

	earlier, later, err := q.othersInNight(tx, r)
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
		delayed, err := q.isDelayed(tx, other)
		if err != nil {
			return night, err
		}

		night.Earlier = append(night.Earlier, gate.Earlier{
			Run:      other,
			Backup:   q.Rules.TakesBackup(other),
			IsUndone: resumes(r.Request, other.Request),
			Lacking:  hostsLackingBackup(other),
			Pending:  q.isPending(tx, other, r, queued),
			Delayed:  delayed,
		})
	}

	if night.Later, err = q.laterFacts(tx, r, later); err != nil {
		return night, err
	}

	if night.Leaders, err = q.leadersOf(tx, r); err != nil {
		return night, err
	}

	// The run brings service back, as `start` does.
	if q.Rules.GatePolicy(r).Resumes {
		night = night.ForResuming(time.Now())
	}
	return night, nil
}

// policyOf returns what the config says about a run's start. A run that brings service back (Resumes) may follow others that are planned
// for the same time (its night). If one of those has begun, the policy notes that too. With an error, it lacks only that note.
func (q *Manager) policyOf(tx store.Tx, r runs.Run) (gate.Policy, error) {
	p := q.Rules.GatePolicy(r)
	hasWindows := len(p.Cluster.Windows) > 0
	hasNight := !runs.NightOf(r).IsZero()
	if !p.Resumes || !hasWindows || !hasNight {
		return p, nil
	}

	earlier, _, err := q.othersInNight(tx, r)
	if err != nil {
		return p, err
	}

	p.EndsNight = slices.ContainsFunc(earlier, func(other runs.Run) bool { return !other.Started.IsZero() })
	return p, nil
}

// isDue reports whether a queued run belongs in its queue now.
func (q *Manager) isDue(tx store.Tx, r runs.Run) bool {
	p, _ := q.policyOf(tx, r) // A failed read is reported when the run's own driver asks the gate.
	return gate.IsDue(r, time.Now(), p)
}

// hostsLackingBackup returns the hosts on which a failed backup run left something, such as a database, without a verified file.
func hostsLackingBackup(r runs.Run) []string {
	isFailedBackup := r.State == runs.Failed && r.Request.Operation == archives.TakeSources
	if !isFailedBackup || r.Verdict == nil {
		return nil
	}
	return hostbackup.HostsLackingBackup(*r.Plan, *r.Verdict)
}

// Unprotected returns the hosts that a disruptive run has to leave out, because their backups failed in an earlier run for the same time.
func (q *Manager) Unprotected(tx store.Tx, r runs.Run) ([]string, error) {
	c, _ := q.Config.Cluster(r.Request.Cluster)
	isHarmless := r.Effect == model.Read || r.Effect == model.Change
	// Resumes is true for a run that brings service back, as `start` does.
	if len(c.Backup.Sources) == 0 || isHarmless || q.Rules.GatePolicy(r).Resumes {
		return nil, nil
	}

	night, err := q.nightFacts(tx, r)
	if err != nil {
		return nil, err
	}
	return night.Unprotected(r), nil
}

// stuckAfter is how long a cluster stays stopped or in maintenance while an earlier cluster of its group is unreachable in mid-run.
const stuckAfter = 30 * time.Minute

// isDelayed reports whether a run's time has come, but the run still waits for its maintenance window. A run on one cluster of a group
// (a sequence) is also delayed if it waits for an earlier cluster that has long been unreachable.
func (q *Manager) isDelayed(tx store.Tx, r runs.Run) (bool, error) {
	now := time.Now()
	switch {
	case r.State.Final(), r.State == runs.Running, now.Before(runs.NightOf(r)):
		return false, nil
	case !q.isDue(tx, r):
		return true, nil
	case r.Sequence != nil:
		return isStuck(tx, r.Sequence.Run, now)
	case isStandIn(r): // The sequence hasn't requested this run yet, so r is a placeholder with its ID.
		return isStuck(tx, r.ID, now)
	}
	return false, nil
}

// isStuck reports whether a command that goes through a group's clusters one by one (a sequence) hangs. That is so if its current run has
// had no contact with its node for longer than stuckAfter.
func isStuck(tx store.Tx, sequenceID string, now time.Time) (bool, error) {
	sequence, _, err := runs.Get(tx, sequenceID)
	if err != nil {
		return false, err
	}

	current := sequence.Turn()
	if current == len(sequence.Members) || sequence.Members[current].State != runs.Running {
		return false, nil
	}

	running, _, err := runs.Head(tx, sequence.Members[current].Run)
	if err != nil {
		return false, err
	}
	return !running.Unresponsive.IsZero() && now.Sub(running.Unresponsive) > stuckAfter, nil
}

// isStandIn reports whether a run only stands in for a member that its sequence hasn't requested yet. See unrequestedMember.
func isStandIn(r runs.Run) bool { return r.Text == "" }

// laterFacts describes the runs that are planned for the same time as r, and come after it: whether they are approved, and whether they
// bring back what r stops. A scheduled run is independent of the later runs, except those that were requested ahead for approval.
func (q *Manager) laterFacts(tx store.Tx, r runs.Run, later []runs.Run) ([]gate.Later, error) {
	isScheduled := !r.Slot.IsZero()
	var facts []gate.Later
	for _, other := range later {
		if isScheduled && !gate.IsAskedAhead(other) {
			continue
		}

		approval, _, err := runs.GetApproval(tx, other.ID)
		if err != nil {
			return nil, err
		}

		willAsk := other.State == runs.Planned && !isStandIn(other) && q.Rules.NeedsApproval(other)
		facts = append(facts, gate.Later{
			Run:        other,
			Undecided:  willAsk || other.State == runs.Awaiting,
			Unapproved: len(approval.Votes) < approval.Quorum,
			Decided:    decidedAt(other, approval),
			Resumes:    resumes(other.Request, r.Request),
		})
	}

	return facts, nil
}

// decidedAt returns when a run's request for approval was closed: by its last vote, by the run's end, or by its expiry.
// It returns the zero time if the request is still open, or if the run had none.
func decidedAt(r runs.Run, approval runs.Approval) time.Time {
	switch {
	case len(approval.Votes) > 0 && approval.State == runs.ApprovalGiven:
		return approval.Votes[len(approval.Votes)-1].At
	case r.Ended.Before(approval.Expires):
		return r.Ended
	case r.State.Final():
		return approval.Expires
	}
	return time.Time{}
}

// resumes reports whether a later request starts a role that an earlier request stops, or ends the maintenance that the earlier begins.
func resumes(later, earlier model.Request) bool {
	laterAction, earlierAction := later.Action(), earlier.Action()
	if earlierAction.Maintenance != "" {
		return earlierAction.Maintenance == "on" && laterAction.Maintenance == "off"
	}

	sameRoles := work.OfRequest(later).Overlaps(work.OfRequest(earlier))
	return earlierAction.Roles == model.StopsRoles && laterAction.Roles == model.StartsRoles && sameRoles
}

// othersInNight returns the other runs of a run's queue that are planned for the same time (its night). They are split into those that
// come before and after the run, each in their order.
func (q *Manager) othersInNight(tx store.Tx, r runs.Run) (earlier, later []runs.Run, err error) {
	ids, err := runs.OfNight(tx, r.Request.Cluster, runs.NightOf(r))
	if err != nil {
		return nil, nil, err
	}

	night := []runs.Run{r}
	for _, id := range ids {
		isOwnSequence := r.Sequence != nil && id == r.Sequence.Run
		if id == r.ID || isOwnSequence {
			continue
		}

		other, found, err := runs.Get(tx, id)
		if err != nil {
			return nil, nil, err
		}

		// A command on a group counts through a placeholder, until it has requested its run on this cluster.
		if found && other.IsSequence() {
			other, found = q.unrequestedMember(other, r.Request.Cluster)
		}

		sameKind := other.Slot.IsZero() == r.Slot.IsZero() // Both runs come from schedules, or neither does.
		sameQueue := found && runs.QueueOf(other.Request) == runs.QueueOf(r.Request)
		if sameQueue && sameKind {
			night = append(night, other)
		}
	}

	night = withoutRetried(night, r.ID)
	slices.SortFunc(night, q.compareInNight)
	q.moveRetypedBackups(night)

	i := slices.IndexFunc(night, func(other runs.Run) bool { return other.ID == r.ID })
	return night[:i], night[i+1:], nil
}

// moveRetypedBackups reorders in place the sorted runs that are planned for one time. If somebody typed a backup again after an earlier
// one had ended without starting, the new backup moves to just behind the earlier one. So it takes the position of the earlier one.
func (q *Manager) moveRetypedBackups(night []runs.Run) {
	isReplaced := map[string]bool{}
	for i, retyped := range night {
		oldIndex := slices.IndexFunc(night[:i], func(old runs.Run) bool {
			wasDropped := old.State.Final() && old.Started.IsZero() && !old.Ended.After(gate.PlannedAt(retyped))
			return wasDropped && !isReplaced[old.ID] && old.Request.Operation == retyped.Request.Operation
		})
		if oldIndex < 0 {
			continue
		}

		isTypedBackup := retyped.Slot.IsZero() && q.Rules.TakesBackup(retyped)
		if isTypedBackup {
			isReplaced[night[oldIndex].ID] = true
			newIndex := oldIndex + 1
			copy(night[newIndex+1:], night[newIndex:i]) // The runs in between move back by one.
			night[newIndex] = retyped
		}
	}
}

// compareInNight orders two runs of a night as the gate does, by when they were planned and by the order of their schedules.
func (q *Manager) compareInNight(a, b runs.Run) int {
	position := func(r runs.Run) gate.Position {
		return gate.Position{Asked: gate.PlannedAt(r), Schedule: q.Rules.ScheduleOf(r), ID: r.ID}
	}
	return gate.Compare(position(a), position(b))
}

// unrequestedMember returns a placeholder for a run that doesn't exist yet. The sequence seq runs a command on a group's clusters one by
// one, and will request that run when it reaches the cluster. ok is false if the run exists, or if the cluster isn't in the sequence.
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

	req.Cluster = cluster
	req.Group = ""
	standIn = runs.Run{ID: seq.ID, Request: req, Effect: seq.Effect, By: seq.By, Asked: seq.Asked, Ended: seq.Ended, State: runs.Planned}

	switch {
	case seq.State == runs.Cancelled:
		standIn.State = runs.Cancelled
	case seq.State.Final():
		standIn.State = runs.Void
	}

	return standIn, true
}

// isPending reports whether the run r has to wait outside its queue for a run that is planned for the same time, and must come first.
// queued lists the IDs in that queue.
func (q *Manager) isPending(tx store.Tx, earlier, r runs.Run, queued []string) bool {
	if earlier.State.Final() || !q.isDue(tx, earlier) { // A run that waits for its window delays no other run.
		return false
	}

	earlierPosition := slices.Index(queued, earlier.ID)
	earlierInQueue := earlierPosition >= 0
	if ownPosition := slices.Index(queued, r.ID); ownPosition >= 0 {
		return !earlierInQueue || earlierPosition > ownPosition
	}

	// Held is when a run first waited for others with the same time. A queued run that never did joins the queue together with r.
	joinTogether := earlier.State == runs.Queued && earlier.Held.IsZero()
	return !earlierInQueue && !joinTogether
}

// scheduleMembers returns the entry for each cluster of a run's schedule, if that schedule takes one cluster at a time. Otherwise it
// returns nil.
func (q *Manager) scheduleMembers(r runs.Run) (members []config.Schedule) {
	if !q.Rules.TakesOneAtATime(r) {
		return nil
	}
	for _, s := range q.Config.Schedules {
		if s.Name == r.By.ID {
			members = append(members, s)
		}
	}
	return members
}

// leadersOf returns how a command on a group has gone on the clusters that come before a run's cluster (its leaders). The run starts only
// after they have succeeded.
func (q *Manager) leadersOf(tx store.Tx, r runs.Run) (leaders []gate.Leader, err error) {
	// A person's command on the group has requested the run before its turn. Otherwise only a schedule can have leaders.
	if gate.IsEarly(r) {
		leader, err := leaderInSequence(tx, *r.Sequence)
		return []gate.Leader{leader}, err
	}

	for _, s := range q.scheduleMembers(r) {
		if s.Cluster == r.Request.Cluster {
			break
		}
		leader, err := leaderOfSchedule(tx, s, r.Slot)
		if err != nil {
			return nil, err
		}
		leaders = append(leaders, leader)
	}

	return leaders, nil
}

// leaderInSequence returns how a command that goes through a group's clusters one by one (a sequence) has gone before a position.
// Those clusters are still open, have failed, or have succeeded. The sequence's record decides, so that a run starts only when its
// sequence has moved on to it.
func leaderInSequence(tx store.Tx, position runs.Position) (gate.Leader, error) {
	sequence, found, err := runs.Get(tx, position.Run)
	if err != nil {
		return gate.Leader{}, err
	}

	ownIndex := position.Nth - 1
	current := sequence.Turn()
	isAtEarlierCluster := current < ownIndex

	hasStopped := !found || sequence.State.Final()
	if !hasStopped && isAtEarlierCluster { // The current member hasn't done its work, so its end stops the sequence.
		state := sequence.Members[current].State
		// The state is empty until the run is requested.
		hasStopped = state != "" && state.Final()
	}

	switch {
	case hasStopped:
		return gate.Leader{Failure: "run " + position.Run + " has stopped before this cluster"}, nil
	case isAtEarlierCluster, sequence.Cancel != nil: // A sequence that is cancelled cancels this run too.
		return gate.Leader{Open: true}, nil
	}

	previous, _, err := runs.Get(tx, sequence.Members[ownIndex-1].Run)
	if err != nil {
		return gate.Leader{}, err
	}
	return successfulLeader(previous), nil
}

// leaderOfSchedule returns how a schedule's run for a time has gone on one cluster, for a later cluster of the group that waits for it.
// The run is still open, has failed, or has succeeded. The text names no cluster, because the readers of a later cluster's channel may not
// be allowed to see that name.
func leaderOfSchedule(tx store.Tx, s config.Schedule, at time.Time) (gate.Leader, error) {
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
		// A paused cluster delays no other.
		return gate.Leader{}, nil
	case slots[0].Frozen:
		return gate.Leader{Failure: "a cluster before this one is frozen"}, nil
	case slots[0].Run == "":
		// No run was created, and Outcome says why.
		return gate.Leader{Failure: fmt.Sprintf("a cluster before this one has %s its run", slots[0].Outcome)}, nil
	}

	r, found, err := runs.Get(tx, slots[0].Run)
	switch {
	case err != nil:
		return gate.Leader{}, err
	case !found:
		return gate.Leader{Failure: "the run on a cluster before this one is no longer on record"}, nil
	case !r.State.Final():
		return gate.Leader{Open: true}, nil
	case !r.HasDoneItsWork():
		return gate.Leader{Failure: fmt.Sprintf("run %s on a cluster before this one %s", r.ID, statewords.Of(r.State).Ended)}, nil
	}

	return successfulLeader(r), nil
}

// successfulLeader returns the leader for a run that succeeded, with the time at which the run's work was over.
func successfulLeader(r runs.Run) gate.Leader {
	if n := len(r.Steps); n > 0 && r.Steps[n-1].Late { // The command ended on its node while alsbot was away.
		return gate.Leader{Ended: r.Steps[n-1].Ended}
	}
	return gate.Leader{Ended: r.Ended}
}

// WakeNight makes the waiting runs that are planned for the same time as moved (its night) check again whether they may start.
// Call it after that run has moved on.
func (q *Manager) WakeNight(ctx context.Context, moved runs.Run) {
	night := runs.NightOf(moved)
	if night.IsZero() {
		return
	}

	clusters := runs.ClustersOf(moved)
	for _, s := range q.scheduleMembers(moved) {
		clusters = append(clusters, s.Cluster)
	}

	var waiting []string
	err := q.Store.View(ctx, func(tx store.Tx) (errs error) {
		// A record that can't be read must not keep the other runs from being woken.
		for _, cluster := range clusters {
			ids, err := runs.OfNight(tx, cluster, night)
			errs = errors.Join(errs, err)
			for _, id := range ids {
				state, _, err := runs.ActiveState(tx, id)
				errs = errors.Join(errs, err)
				isWaiting := state == runs.Queued || state == runs.Awaiting
				if isWaiting && id != moved.ID {
					waiting = append(waiting, id)
				}
			}
		}

		return errs
	})
	if err != nil && ctx.Err() == nil {
		q.Log.Error("reading the runs of a night", "run", moved.ID, "error", err)
	}

	for _, id := range waiting {
		q.Kick(id)
	}
}
