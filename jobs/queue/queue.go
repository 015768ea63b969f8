// Package queue keeps the queue of each cluster, in which one change runs at a time. It collects the stored facts for the gate,
// routes a planned run to its next state, and lists what is coming.
package queue

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/jobs/appowners"
	"alsbot/jobs/clusteridentity"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// Manager keeps the queue of each cluster, and asks the gate about runs with the facts that the store has.
type Manager struct {
	Config   *config.Config
	Store    store.Store
	Ledger   *runs.Ledger
	Log      *slog.Logger
	Commands model.Catalogue
	Rules    policy.Rules
	Kick     func(run string) // wakes the driver of a run
}

// Create stores a new run. A change that is due joins its queue at once, and keeps that position while it is planned.
func (q *Manager) Create(tx store.Tx, r *runs.Run) error {
	if err := q.askAgain(tx, r); err != nil {
		return err
	}
	q.Rules.KeepRules(r)
	if !policy.ReadOnly(*r) && gate.HoldsPlace(*r, time.Now(), q.Rules.GatePolicy(*r)) {
		if err := q.Join(tx, r); err != nil {
			return err
		}
	}
	return runs.Create(tx, r)
}

// JoinIfDue gives a run that has just got its last approval its position, unless it waits for its time or its window. Otherwise a
// run that is approved later, and checked more quickly, would overtake it.
func (q *Manager) JoinIfDue(tx store.Tx, r *runs.Run) error {
	if !q.isDue(tx, *r) {
		return nil
	}
	return q.Join(tx, r)
}

// Enqueue puts a run into the state Queued. The run joins its cluster's queue only when it is due, so it delays no other run before
// that.
func (q *Manager) Enqueue(tx store.Tx, r *runs.Run) error {
	r.State = runs.Queued
	r.Unstall()
	if q.Rules.StartsIn(*r) > 0 {
		return errors.Join(Leave(tx, r), appowners.NotifyOwners(q.Config)(tx, r))
	}
	return q.Join(tx, r)
}

// Leave takes a queued run out of its queue, to wait outside. The run will be planned again before it starts.
func Leave(tx store.Tx, r *runs.Run) error {
	err := runs.Dequeue(tx, r)
	r.Queued = time.Now().UTC().Round(0)
	r.Waited = true
	r.Ahead = nil
	return err
}

// Join puts a due run into its queue, unless it is already there. Other runs that have become due join with it, all in the gate's
// order, so the order doesn't depend on which driver wakes first.
func (q *Manager) Join(tx store.Tx, r *runs.Run) error {
	if in, err := runs.Enqueued(tx, r); in || err != nil {
		return err
	}

	due, err := q.otherDueRuns(tx, *r)
	if err != nil {
		return err
	}

	due = append(due, r)
	positions := map[string]gate.Position{}
	for _, one := range due {
		positions[one.ID] = q.Position(*one)
	}

	slices.SortFunc(due, func(a, b *runs.Run) int { return gate.Compare(positions[a.ID], positions[b.ID]) })
	for _, one := range due {
		if one != r {
			err = errors.Join(err, q.joinUnlessHeld(tx, one))
			continue
		}
		// After a stop of alsbot, other schedules may still have times to catch up on that come before the later runs.
		err = errors.Join(err, runs.Enqueue(tx, r))
		if r.State == runs.Planned && !r.Slot.IsZero() {
			break
		}
	}

	return err
}

// joinUnlessHeld puts a stored run into its queue, unless the run has to wait outside for others of its night.
func (q *Manager) joinUnlessHeld(tx store.Tx, r *runs.Run) error {
	night, err := q.nightOf(tx, *r)
	if err != nil || night.WaitsFor() != "" {
		return err
	}
	return runs.EnqueueStored(tx, r)
}

// otherDueRuns returns the other runs that are due and have yet to join their queue, on a run's cluster and on those that
// shared machines link with it.
func (q *Manager) otherDueRuns(tx store.Tx, r runs.Run) (due []*runs.Run, err error) {
	own, _ := q.Config.Cluster(r.Request.Cluster)
	machines := q.Config.Machines()
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Queued }, func(other runs.Run) error {
		c, _ := q.Config.Cluster(other.Request.Cluster)
		isLinked := machines.Circle(c.Name) == machines.Circle(own.Name)
		if other.ID == r.ID || !isLinked || !q.isDue(tx, other) {
			return nil
		}
		in, err := runs.Enqueued(tx, &other)
		if !in {
			due = append(due, &other)
		}
		return err
	})

	return due, err
}

// Waiting says what a queued run waits for. Of a request for approval, it says in which freeze it would start.
// Otherwise it returns "".
func (q *Manager) Waiting(ctx context.Context, id string) (says string, err error) {
	r, _, err := q.Ledger.Load(ctx, id)
	if err != nil || r.State != runs.Queued && r.State != runs.Awaiting {
		return "", err
	}
	err = q.Store.View(ctx, func(tx store.Tx) error {
		says, err = q.waiting(tx, r)
		return err
	})
	return says, err
}

// waiting is Waiting for a run that is queued or awaits approval, within a transaction.
func (q *Manager) waiting(tx store.Tx, r runs.Run) (string, error) {
	switch ans, err := q.Forecast(tx, r); {
	case err != nil:
		return "", err
	case ans.Rule == gate.NotFrozen:
		return "won't start while " + ans.Why, nil
	case r.State == runs.Awaiting:
		return "", nil
	case ans.Rule == gate.SameName:
		c, _ := q.Config.Cluster(r.Request.Cluster)
		return "waiting: " + clusteridentity.RenameAdvice(r.Request.Cluster, c.Name), nil
	case ans.Ends():
		return "won't start: " + ans.Why, nil
	case ans.For == gate.Time && gate.IsEarly(r):
		return "waiting for its time, and for the clusters before it", nil
	case ans.For == gate.Time:
		return "starts" + q.Rules.StartClause(r) + ", if the cluster is still as planned", nil
	case ans.For == gate.Window:
		return "waiting for its window, which opens at " + policy.FormatOpening(ans.Until), nil
	}

	night, err := q.nightOf(tx, r)
	if others := night.WaitsFor(); others != "" || err != nil {
		return "waiting for " + others, err
	}
	if other, why, err := q.neighbourAtWork(tx, r); other != "" || err != nil {
		return "waiting for run " + other + ", because " + why, err
	}
	return q.describePosition(tx, r)
}

// describePosition says what is ahead of a run in its queue.
func (q *Manager) describePosition(tx store.Tx, r runs.Run) (string, error) {
	name := runs.QueueOf(r.Request)
	lost, err := runs.LostRuns(tx, name) // They block the queue wherever they stand: the clock may have been set back.
	if len(lost) > 0 {
		return "the " + BlockedText(r.Request.Cluster, lost[0]), err
	}

	ids, unread := runs.Queue(tx, name)
	i := slices.Index(ids, r.ID)
	err = errors.Join(err, unread)
	if i <= 0 || err != nil {
		return "next in the queue", err
	}

	first, _, err := runs.Head(tx, ids[0])
	first = q.AsSeenOn(r.Request.Cluster, first)
	says := fmt.Sprintf("number %d in the @%s queue, behind run %s (%s)", i, r.Request.Cluster, ids[0], first.BriefWithoutTime())
	if first.State == runs.Running && !first.Unresponsive.IsZero() {
		says += fmt.Sprintf(". No contact with its node since %s: to see what you can do, type `run %s`",
			first.Unresponsive.UTC().Format(reply.TimeLayout), ids[0])
	}

	return says, err
}

// AsSeenOn returns a run of a shared queue without its command, unless the viewers of a cluster may read that.
func (q *Manager) AsSeenOn(cluster string, other runs.Run) runs.Run {
	if !audience.OfCluster(q.Config, cluster).MaySee(other.Request.Cluster) {
		other.Request = model.Request{Operation: "a command of another cluster"}
	}
	return other
}

// BlockedText says that a lost run blocks the queue of a cluster, and how to unblock it.
func BlockedText(cluster, lost string) string {
	return fmt.Sprintf("@%s queue is blocked: the outcome of run %s is unknown. Check the cluster, then type `acknowledge %s`",
		cluster, lost, lost)
}

// List returns the IDs of the runs in a queue. If the store fails, it logs the error and returns none.
func (q *Manager) List(ctx context.Context, name string) (ids []string) {
	err := q.Store.View(ctx, func(tx store.Tx) (err error) {
		ids, err = runs.Queue(tx, name)
		return err
	})
	if err != nil && ctx.Err() == nil {
		q.Log.Error("reading a queue", "queue", name, "error", err)
	}
	return ids
}

// Wake makes the runs of a queue ask the gate again. Call it after a run has left the queue.
func (q *Manager) Wake(ctx context.Context, name string) {
	for _, id := range q.List(ctx, name) {
		q.Kick(id)
	}
}
