package runs

import (
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// queue orders the runs that change a cluster, so that only one runs at a time. It is in the store, so the order survives a
// restart. Operations that don't affect the cluster's service have a second queue.
var queue = store.Bucket[string]{Name: clusterkeys.Queues} // cluster/time/ID → ID

// ownQueueSuffix follows the cluster's name in the name of its second queue.
const ownQueueSuffix = "+aside"

// QueueOf returns the name of the queue that a request belongs to.
func QueueOf(req model.Request) string {
	if ops.OperationOf(req).Aside { // The operation doesn't affect the cluster's service.
		return req.Cluster + ownQueueSuffix
	}
	return req.Cluster
}

func queueKey(name string, r *Run) string { return name + "/" + TimeKey(r.Queued) + "/" + r.ID }

// Enqueue puts a run at the end of its queue, unless it is queued already. It overtakes no run, even after the clock was set back.
func Enqueue(tx store.Tx, r *Run) error {
	if in, err := Enqueued(tx, r); in || err != nil {
		return err
	}
	if err := Dequeue(tx, r); err != nil {
		return err
	}

	now := time.Now().UTC().Round(0)
	ahead, last, err := readQueue(tx, QueueOf(r.Request))
	if !r.At.IsZero() { // A run with --at remembers when it joined, and behind which runs.
		r.Joined = now
		r.Ahead = ahead
	}

	if !now.After(last) {
		now = last.Add(time.Nanosecond)
	}
	return errors.Join(err, EnqueueAt(tx, r, now))
}

// EnqueueStored is Enqueue for a run that isn't the subject of the current transition. It also writes the run's record.
func EnqueueStored(tx store.Tx, r *Run) error {
	if err := Enqueue(tx, r); err != nil {
		return err
	}
	return records.Put(tx, r.ID, *r)
}

// EnqueueAt puts a run into its queue at the position that belongs to the time joined.
func EnqueueAt(tx store.Tx, r *Run, joined time.Time) error {
	r.Queued = joined
	return queue.Put(tx, queueKey(QueueOf(r.Request), r), r.ID)
}

// Dequeue takes a run out of its queue, if it is there. It also tries the cluster's main queue, where early versions put every run.
func Dequeue(tx store.Tx, r *Run) error {
	if r.Queued.IsZero() {
		return nil
	}
	return errors.Join(queue.Delete(tx, queueKey(QueueOf(r.Request), r)), queue.Delete(tx, queueKey(r.Request.Cluster, r)))
}

// Enqueued reports whether a run is in its queue.
func Enqueued(tx store.Tx, r *Run) (bool, error) {
	id, ok, err := queue.Get(tx, queueKey(QueueOf(r.Request), r))
	return ok && id == r.ID, err
}

// Queue lists the runs in a queue, beginning with the run whose turn it is. The main queue of a cluster has the cluster's name.
// Clusters with a machine in common share their queue, because two changes must never run on one machine at once.
func Queue(tx store.Tx, name string) (ids []string, err error) {
	ids, _, err = readQueue(tx, name)
	return ids, err
}

// readQueue is Queue, and also returns the time in the key of the last run.
func readQueue(tx store.Tx, name string) (ids []string, last time.Time, err error) {
	cluster, aside := strings.CutSuffix(name, ownQueueSuffix)
	names, err := namesSharing(tx, cluster, queue.Name)
	var rows []string // Each row is time/ID.
	for _, name := range names {
		if aside {
			name += ownQueueSuffix
		}
		err = errors.Join(err, queue.Scan(tx, store.Range{Prefix: name + "/"}, func(key, _ string) bool {
			rows = append(rows, strings.TrimPrefix(key, name+"/"))
			return true
		}))
	}

	slices.Sort(rows)
	var at, id string
	for _, row := range rows {
		at, id, _ = strings.Cut(row, "/")
		ids = append(ids, id)
	}

	last, _ = time.Parse(timeKeyLayout, at) // An empty queue has no time.
	return ids, last, err
}

// InQueue counts the runs in a cluster's queue that wait for their turn, and the
// lost ones that block it. It reads no record of a run.
func InQueue(tx store.Tx, cluster string) (waiting, lost int, err error) {
	ids, err := Queue(tx, cluster)
	for _, id := range ids {
		state, open, bad := ActiveState(tx, id)
		switch {
		case bad != nil:
			return 0, 0, bad
		case !open: // Of the runs that have ended, only lost ones stay in a queue.
			lost++
		case state == Queued:
			waiting++
		}
	}

	return waiting, lost, err
}

// TryAcquire reports whether a run is first in its queue and no other
// run in it is running or lost. The second condition also holds after a clock
// was set back.
func TryAcquire(tx store.Tx, r *Run) (bool, error) {
	name := QueueOf(r.Request)
	ids, err := Queue(tx, name)
	if err != nil || len(ids) == 0 || ids[0] != r.ID {
		return false, err
	}
	holder, err := Holder(tx, name, r.ID)
	return holder == "" && err == nil, err
}

// Holder returns the run that blocks a queue because it is running or lost, or "". It ignores the run except.
func Holder(tx store.Tx, name, except string) (id string, err error) {
	ids, err := Queue(tx, name)
	if err != nil {
		return "", err
	}

	for _, other := range ids {
		r, ok, err := Head(tx, other)
		if err != nil {
			return "", err
		}
		if ok && (r.State == Running || r.State == Lost) && r.ID != except {
			id = r.ID
		}
	}

	return id, nil
}

// changed holds the ID of the last run that changed a cluster, under the cluster's name.
var changed = store.Bucket[string]{Name: clusterkeys.Changed}

// replacedData is the suffix of the key in changed for the last run that destroyed data.
const replacedData = "/data"

// LastChange returns the last finished run that changed a cluster or may have changed it, or "".
func LastChange(tx store.Tx, cluster string) (id string, err error) {
	id, _, err = changed.Get(tx, cluster)
	return id, err
}

// MissedTurn returns when a queued run's turn came while alsbot was not watching: the previous run's command ended on its node long
// before alsbot saw that. Otherwise it returns the zero time.
func MissedTurn(tx store.Tx, r *Run) (came time.Time, err error) {
	id, err := LastChange(tx, r.Request.Cluster)
	// The last change is that of the main queue, which has the cluster's name, so it says nothing about the second queue.
	if id == "" || err != nil || QueueOf(r.Request) != r.Request.Cluster {
		return came, err
	}

	last, _, err := records.Get(tx, id)
	for _, s := range last.Steps {
		// A late step ended while alsbot wasn't watching. A lost run frees the queue only when a person acknowledges it.
		if s.Late && s.Ended.After(r.Queued) && last.State != Lost {
			came = s.Ended
		}
	}

	return came, err
}

// Changes lists the subjects that a run may have changed on its cluster.
func Changes(r Run) []model.Subject {
	if r.Effect == model.Read || r.Started.IsZero() {
		return nil
	}
	op := r.Operation() // A procedure isn't in the catalogue, so only its effect counts.
	if r.Effect == model.Restart || r.Effect == model.Destroy {
		return append([]model.Subject{model.SubjectRoles}, op.Changes...)
	}
	return op.Changes
}

// recordChange records the end of a run that may have changed its cluster.
func recordChange(tx store.Tx, r *Run) error {
	// A run outside the main queue, which has the cluster's name, doesn't affect the cluster's service.
	if r.Effect == model.Read || r.Started.IsZero() || QueueOf(r.Request) != r.Request.Cluster {
		return nil
	}

	subjects := []string{""} // These are suffixes of keys. The empty one is for any change of the cluster.
	if r.Effect == model.Destroy {
		subjects = append(subjects, replacedData)
	}

	names, err := namesSharing(tx, r.Request.Cluster, cores.Name)
	for _, name := range names {
		for _, of := range subjects {
			err = errors.Join(err, changed.Put(tx, name+of, r.ID))
		}
	}

	return err
}

// LostOn returns the lost runs in both queues of a cluster.
func LostOn(tx store.Tx, cluster string) ([]string, error) {
	lost, err := LostRuns(tx, cluster)
	more, bad := LostRuns(tx, cluster+ownQueueSuffix)
	return append(lost, more...), errors.Join(err, bad)
}

// LostRuns returns the lost runs in a queue, where they stay until a
// person acknowledges them.
func LostRuns(tx store.Tx, name string) (lost []string, err error) {
	ids, err := Queue(tx, name)
	for _, id := range ids {
		r, _, bad := Head(tx, id)
		if err == nil {
			err = bad
		}
		if r.State == Lost {
			lost = append(lost, id)
		}
	}

	return lost, err
}
