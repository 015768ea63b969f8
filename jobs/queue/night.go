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

// nightOf returns the gate's facts about a run's night: the runs that are planned for the same time, and have to keep their order.
func (q *Manager) nightOf(tx store.Tx, r runs.Run) (night gate.Night, err error) {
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
			Lacking:  lacking(other),
			Pending:  q.isPending(tx, other, r, queued),
			Delayed:  delayed,
		})
	}

	if night.Later, err = q.laterFacts(tx, r, later); err != nil {
		return night, err
	}

	night.Leaders, err = q.leadersOf(tx, r)
	if q.Rules.GatePolicy(r).Resumes {
		night = night.ForResuming(time.Now())
	}
	return night, err
}

// policyOf returns what the config says about a run, and whether it ends a night that has begun.
func (q *Manager) policyOf(tx store.Tx, r runs.Run) (gate.Policy, error) {
	p := q.Rules.GatePolicy(r)
	if !p.Resumes || len(p.Cluster.Windows) == 0 || runs.NightOf(r).IsZero() {
		return p, nil
	}
	earlier, _, err := q.othersInNight(tx, r)
	p.EndsNight = slices.ContainsFunc(earlier, func(other runs.Run) bool { return !other.Started.IsZero() })
	return p, err
}

// isDue reports whether a queued run belongs in its queue now. The gate's own question about that run reports a failed read.
func (q *Manager) isDue(tx store.Tx, r runs.Run) bool {
	p, _ := q.policyOf(tx, r)
	return gate.IsDue(r, time.Now(), p)
}

// lacking returns the hosts on which a failed backup of sources has left a series without a verified file.
func lacking(r runs.Run) []string {
	if r.State != runs.Failed || r.Request.Operation != archives.TakeSources || r.Verdict == nil {
		return nil
	}
	return hostbackup.Lacking(*r.Plan, *r.Verdict)
}

// Unprotected returns the hosts that a run has to leave out, because their backups have failed in its night.
func (q *Manager) Unprotected(tx store.Tx, r runs.Run) ([]string, error) {
	c, _ := q.Config.Cluster(r.Request.Cluster)
	if len(c.Backup.Sources) == 0 || r.Effect == model.Read || r.Effect == model.Change || q.Rules.GatePolicy(r).Resumes {
		return nil, nil
	}
	night, err := q.nightOf(tx, r)
	return night.Unprotected(r), err
}

// stuckAfter is how long a cluster stays stopped or in maintenance while an earlier cluster of its group is unreachable in mid-run.
const stuckAfter = 30 * time.Minute

// isDelayed reports whether a run waits for its window, or for an earlier cluster that has long been unreachable.
func (q *Manager) isDelayed(tx store.Tx, r runs.Run) (bool, error) {
	now := time.Now()
	sequence := r.ID
	switch {
	case r.State.Final(), r.State == runs.Running, now.Before(runs.NightOf(r)):
		return false, nil
	case !q.isDue(tx, r):
		return true, nil
	case r.Sequence != nil:
		sequence = r.Sequence.Run
	case !isStandIn(r):
		return false, nil
	}

	seq, _, err := runs.Get(tx, sequence)
	if err != nil || seq.Turn() == len(seq.Members) || seq.Members[seq.Turn()].State != runs.Running {
		return false, err
	}

	atWork, _, err := runs.Head(tx, seq.Members[seq.Turn()].Run)
	return !atWork.Unresponsive.IsZero() && now.Sub(atWork.Unresponsive) > stuckAfter, err
}

// isStandIn reports whether a run comes from unrequestedMember.
func isStandIn(r runs.Run) bool { return r.Text == "" }

// laterFacts says how the commands stand that come after a run in its night. A schedule is independent of the later
// ones, unless those need approval.
func (q *Manager) laterFacts(tx store.Tx, r runs.Run, later []runs.Run) (facts []gate.Later, err error) {
	if !r.Slot.IsZero() {
		later = slices.DeleteFunc(later, func(other runs.Run) bool { return !gate.IsAskedAhead(other) })
	}

	for _, other := range later {
		a, _, unread := runs.GetApproval(tx, other.ID)
		err = errors.Join(err, unread)
		willAsk := other.State == runs.Planned && !isStandIn(other) && q.Rules.NeedsApproval(other)
		l := gate.Later{Run: other, Undecided: willAsk || other.State == runs.Awaiting, Resumes: resumes(other.Request, r.Request)}
		l.Unapproved = len(a.Votes) < a.Quorum

		switch {
		case len(a.Votes) > 0 && a.State == runs.ApprovalGiven:
			l.Decided = a.Votes[len(a.Votes)-1].At
		case other.Ended.Before(a.Expires):
			l.Decided = other.Ended
		case other.State.Final():
			l.Decided = a.Expires
		}

		facts = append(facts, l)
	}

	return facts, err
}

// resumes reports whether a request starts a role that an earlier one stops, or ends the maintenance that it begins.
func resumes(later, earlier model.Request) bool {
	undo, do := later.Action(), earlier.Action()
	if do.Maintenance != "" {
		return do.Maintenance == "on" && undo.Maintenance == "off"
	}

	sameRoles := work.OfRequest(later).Overlaps(work.OfRequest(earlier))
	return do.Roles == model.StopsRoles && undo.Roles == model.StartsRoles && sameRoles
}

// othersInNight returns the runs that come before and after a run in its night and in its queue, in their order.
func (q *Manager) othersInNight(tx store.Tx, r runs.Run) (earlier, later []runs.Run, err error) {
	ids, err := runs.OfNight(tx, r.Request.Cluster, runs.NightOf(r))
	if err != nil {
		return nil, nil, err
	}

	all := []runs.Run{r}
	for _, id := range ids {
		if id == r.ID || r.Sequence != nil && id == r.Sequence.Run {
			continue
		}

		other, found, err := runs.Get(tx, id)
		if err != nil {
			return nil, nil, err
		}

		if found && other.IsSequence() {
			other, found = q.unrequestedMember(other, r.Request.Cluster)
		}

		sameKind := other.Slot.IsZero() == r.Slot.IsZero() // Both runs come from schedules, or neither does.
		if found && sameKind && runs.QueueOf(other.Request) == runs.QueueOf(r.Request) {
			all = append(all, other)
		}
	}

	all = withoutRetried(all, r.ID)
	slices.SortFunc(all, q.compareInNight)
	q.moveRetypedBackups(all)
	own := slices.IndexFunc(all, func(one runs.Run) bool { return one.ID == r.ID })
	return all[:own], all[own+1:], nil
}

// moveRetypedBackups gives a backup the position of one that had ended without starting when it was typed.
func (q *Manager) moveRetypedBackups(night []runs.Run) {
	replaced := map[string]bool{}
	for i, again := range night {
		at := slices.IndexFunc(night[:i], func(old runs.Run) bool {
			wasDropped := old.State.Final() && old.Started.IsZero() && !old.Ended.After(gate.PlannedAt(again))
			return wasDropped && !replaced[old.ID] && old.Request.Operation == again.Request.Operation
		})
		if at >= 0 && again.Slot.IsZero() && q.Rules.TakesBackup(again) {
			replaced[night[at].ID] = true
			copy(night[at+2:], night[at+1:i])
			night[at+1] = again
		}
	}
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
func (q *Manager) isPending(tx store.Tx, earlier, r runs.Run, queued []string) bool {
	if earlier.State.Final() || !q.isDue(tx, earlier) { // A run that waits for its window delays no other run.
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

// leadersOf says how a run's command stands on the clusters that come before the run's cluster.
func (q *Manager) leadersOf(tx store.Tx, r runs.Run) (leaders []gate.Leader, err error) {
	if gate.IsEarly(r) {
		leader, err := leaderIn(tx, *r.Sequence)
		return []gate.Leader{leader}, err
	}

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

// leaderIn says how a sequence stands on all clusters before a place. The sequence's record decides, so that a run starts only
// when its sequence has moved on to it.
func leaderIn(tx store.Tx, place runs.Position) (gate.Leader, error) {
	seq, found, err := runs.Get(tx, place.Run)
	own := place.Nth - 1
	switch turn := seq.Turn(); {
	case err != nil:
		return gate.Leader{}, err
	case !found, seq.State.Final(), turn < own && seq.Members[turn].State.Final() && seq.Members[turn].State != "":
		return gate.Leader{Bad: "run " + place.Run + " has stopped before this cluster"}, nil
	case turn < own, seq.Cancel != nil: // A sequence that is cancelled cancels this run too.
		return gate.Leader{Open: true}, nil
	}

	before, _, err := runs.Get(tx, seq.Members[own-1].Run)
	return succeeded(before), err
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
	case !r.HasDoneItsWork():
		return gate.Leader{Bad: fmt.Sprintf("run %s on a cluster before this one %s", r.ID, statewords.Of(r.State).Ended)}, nil
	}

	return succeeded(r), nil
}

// succeeded returns the leader whose run has succeeded.
func succeeded(r runs.Run) gate.Leader {
	if n := len(r.Steps); n > 0 && r.Steps[n-1].Late { // The command ended on its node while alsbot was away.
		return gate.Leader{Ended: r.Steps[n-1].Ended}
	}
	return gate.Leader{Ended: r.Ended}
}

// WakeNight makes the open runs of a night ask the gate again. Call it after one of that night's runs or sequences has moved on.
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
	err := q.Store.View(ctx, func(tx store.Tx) (err error) {
		for _, cluster := range clusters {
			ids, unread := runs.OfNight(tx, cluster, night)
			err = errors.Join(err, unread)
			for _, id := range ids {
				state, _, unread := runs.ActiveState(tx, id)
				err = errors.Join(err, unread)
				if (state == runs.Queued || state == runs.Awaiting) && id != moved.ID {
					waiting = append(waiting, id)
				}
			}
		}

		return err
	})
	if err != nil && ctx.Err() == nil {
		q.Log.Error("reading the runs of a night", "run", moved.ID, "error", err)
	}

	for _, id := range waiting {
		q.Kick(id)
	}
}
