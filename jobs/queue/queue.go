// Package queue keeps the queue of each cluster, in which one change runs at a time. It collects the stored facts for the gate,
// routes a planned run to its next state, and lists what is coming.
package queue

import (
	"context"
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

// JoinIfDue puts a run that just got its last approval into its queue, unless the run waits for its time or its maintenance window.
// It joins at once so that a run which is approved later, and checked more quickly, can't overtake it.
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
	if q.Rules.StartsIn(*r) <= 0 {
		return q.Join(tx, r)
	}

	if err := Leave(tx, r); err != nil {
		return err
	}
	return appowners.NotifyOwners(q.Config)(tx, r)
}

// Leave takes a queued run out of its queue, to wait outside. The run will be planned again before it starts.
func Leave(tx store.Tx, r *runs.Run) error {
	if err := runs.Dequeue(tx, r); err != nil {
		return err
	}

	r.Queued = time.Now().UTC().Round(0)
	r.Waited = true
	r.Ahead = nil
	return nil
}

// Join puts a due run into its queue, unless it is already there. Other runs that have become due join with it, all in their proper
// order, so the order doesn't depend on which run's goroutine wakes first.
func (q *Manager) Join(tx store.Tx, r *runs.Run) error {
	if isInQueue, err := runs.Enqueued(tx, r); isInQueue || err != nil {
		return err
	}

	due, err := q.otherDueRuns(tx, *r)
	if err != nil {
		return err
	}

	due = append(due, r)
	positions := map[string]gate.Position{}
	for _, dueRun := range due {
		positions[dueRun.ID] = q.Position(*dueRun)
	}
	slices.SortFunc(due, func(a, b *runs.Run) int { return gate.Compare(positions[a.ID], positions[b.ID]) })

	for _, dueRun := range due {
		if dueRun != r {
			if err := q.joinUnlessHeld(tx, dueRun); err != nil {
				return err
			}
			continue
		}

		if err := runs.Enqueue(tx, r); err != nil {
			return err
		}

		// After a stop of alsbot, other schedules may still have times to catch up on that come before the later runs.
		isNewScheduledRun := r.State == runs.Planned && !r.Slot.IsZero()
		if isNewScheduledRun {
			break
		}
	}

	return nil
}

// joinUnlessHeld puts a stored run into its queue, unless it has to wait outside for other runs that are planned for the same time.
func (q *Manager) joinUnlessHeld(tx store.Tx, r *runs.Run) error {
	night, err := q.nightFacts(tx, *r)
	if err != nil || night.WaitsFor() != "" {
		return err
	}
	return runs.EnqueueStored(tx, r)
}

// otherDueRuns returns the other runs that are due and haven't joined their queue yet, on a run's cluster and on the clusters that
// shared machines link with it.
func (q *Manager) otherDueRuns(tx store.Tx, r runs.Run) (due []*runs.Run, err error) {
	ownCluster, _ := q.Config.Cluster(r.Request.Cluster)
	machines := q.Config.Machines()
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Queued }, func(other runs.Run) error {
		c, _ := q.Config.Cluster(other.Request.Cluster)
		isLinked := machines.Circle(c.Name) == machines.Circle(ownCluster.Name)
		if other.ID == r.ID || !isLinked || !q.isDue(tx, other) {
			return nil
		}

		isInQueue, err := runs.Enqueued(tx, &other)
		if err != nil {
			return err
		}
		if !isInQueue {
			due = append(due, &other)
		}
		return nil
	})

	return due, err
}

// Waiting returns the text that says what a queued run waits for. For a run that awaits approval, the text names the freeze in which
// the run would start, if there is one. For any other run it is "".
func (q *Manager) Waiting(ctx context.Context, id string) (text string, err error) {
	r, _, err := q.Ledger.Load(ctx, id)
	if err != nil {
		return "", err
	}
	if r.State != runs.Queued && r.State != runs.Awaiting {
		return "", nil
	}

	err = q.Store.View(ctx, func(tx store.Tx) error {
		text, err = q.describeWait(tx, r)
		return err
	})
	return text, err
}

// describeWait returns the text that tells people what a queued run waits for. For a run that awaits approval, it names only a freeze.
func (q *Manager) describeWait(tx store.Tx, r runs.Run) (string, error) {
	answer, err := q.Forecast(tx, r)
	if err != nil {
		return "", err
	}

	switch {
	// Rule is the rule that the run would break.
	case answer.Rule == gate.NotFrozen:
		return "won't start while " + answer.Why, nil
	case r.State == runs.Awaiting:
		return "", nil
	case answer.Rule == gate.SameName:
		// The cluster was renamed since the request.
		c, _ := q.Config.Cluster(r.Request.Cluster)
		return "waiting: " + clusteridentity.RenameAdvice(r.Request.Cluster, c.Name), nil
	case answer.Ends():
		return "won't start: " + answer.Why, nil
	case answer.For == gate.Time && gate.IsEarly(r):
		return "waiting for its time, and for the clusters before it", nil
	case answer.For == gate.Time:
		return "starts" + q.Rules.StartClause(r) + ", if the cluster is still as planned", nil
	case answer.For == gate.Window:
		return "waiting for its window, which opens at " + policy.FormatOpening(answer.Until), nil
	}

	night, err := q.nightFacts(tx, r)
	if err != nil {
		return "", err
	}
	if others := night.WaitsFor(); others != "" {
		return "waiting for " + others, nil
	}

	neighbour, why, err := q.neighbourAtWork(tx, r)
	if err != nil {
		return "", err
	}
	if neighbour != "" {
		return "waiting for run " + neighbour + ", because " + why, nil
	}

	return q.describePosition(tx, r)
}

// describePosition returns the text that says what is ahead of a run in its queue.
func (q *Manager) describePosition(tx store.Tx, r runs.Run) (string, error) {
	name := runs.QueueOf(r.Request)
	lost, err := runs.LostRuns(tx, name)
	if err != nil {
		return "", err
	}
	if len(lost) > 0 { // An unknown outcome blocks the queue from any position, because the clock may have been set back.
		return "the " + BlockedText(r.Request.Cluster, lost[0]), nil
	}

	ids, err := runs.Queue(tx, name)
	if err != nil {
		return "", err
	}

	position := slices.Index(ids, r.ID)
	if position <= 0 {
		return "next in the queue", nil
	}

	first, _, err := runs.Head(tx, ids[0])
	if err != nil {
		return "", err
	}

	first = q.AsSeenOn(r.Request.Cluster, first)
	text := fmt.Sprintf("number %d in the @%s queue, behind run %s (%s)", position, r.Request.Cluster, ids[0], first.BriefWithoutTime())
	if first.State == runs.Running && !first.Unresponsive.IsZero() {
		text += fmt.Sprintf(". No contact with its node since %s: to see what you can do, type `run %s`",
			first.Unresponsive.UTC().Format(reply.TimeLayout), ids[0])
	}

	return text, nil
}

// AsSeenOn returns a run of a shared queue as the viewers of a cluster may see it. If they may not see its cluster, its command is hidden.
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
