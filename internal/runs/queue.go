package runs

import (
	"cmp"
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
	if ops.OperationOf(req).Aside { // The operation, such as copying backups, doesn't affect the cluster's service.
		return req.Cluster + ownQueueSuffix
	}
	return req.Cluster
}

// queueKey returns a run's key in the queue with this name. The keys of a queue sort by the time at which the runs joined.
func queueKey(name string, r *Run) string { return name + "/" + TimeKey(r.Queued) + "/" + r.ID }

// Enqueue puts a run at the end of its queue, unless it is queued already. It overtakes no run, even after the clock was set back.
func Enqueue(tx store.Tx, r *Run) error {
	isQueued, err := Enqueued(tx, r)
	if err != nil || isQueued {
		return err
	}
	if err := Dequeue(tx, r); err != nil { // An early version may have put the run into another queue.
		return err
	}

	now := time.Now().UTC().Round(0)
	ahead, lastJoined, err := readQueue(tx, QueueOf(r.Request))
	if err != nil {
		return err
	}

	if !r.At.IsZero() { // A run with --at remembers when it joined, and behind which runs.
		r.Joined = now
		r.Ahead = ahead
	}

	position := now
	if !position.After(lastJoined) {
		position = lastJoined.Add(time.Nanosecond)
	}
	return EnqueueAt(tx, r, position)
}

// EnqueueStored puts a run at the end of its queue, and writes the run's record. Use it instead of Enqueue if no Ledger.Transition of
// this run is going to write the record.
func EnqueueStored(tx store.Tx, r *Run) error {
	if err := Enqueue(tx, r); err != nil {
		return err
	}
	return records.Put(tx, r.ID, *r)
}

// EnqueueAt puts a run into its queue as if the run had joined at the given time, which decides its position.
func EnqueueAt(tx store.Tx, r *Run, joined time.Time) error {
	r.Queued = joined
	return queue.Put(tx, queueKey(QueueOf(r.Request), r), r.ID)
}

// Dequeue takes a run out of its queue, if it is there. It also tries the cluster's main queue, where early versions put every run.
func Dequeue(tx store.Tx, r *Run) error {
	if r.Queued.IsZero() {
		return nil
	}

	if err := queue.Delete(tx, queueKey(QueueOf(r.Request), r)); err != nil {
		return err
	}
	return queue.Delete(tx, queueKey(r.Request.Cluster, r))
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

// readQueue returns the IDs of the runs in a queue, in order, and the time at which the last of them joined. It merges the queues of
// all clusters that share a machine. With an error, it returns the runs that it found, so that a blocked queue never looks empty.
func readQueue(tx store.Tx, name string) (ids []string, lastJoined time.Time, err error) {
	// A cluster's second queue is for work that doesn't affect its service, such as copying backups.
	ownCluster, isSecondQueue := strings.CutSuffix(name, ownQueueSuffix)
	clusters, err := namesSharing(tx, ownCluster, queue.Name)
	errs := []error{err}

	var rows []string // Each row is time/ID.
	for _, cluster := range clusters {
		prefix := cluster + "/"
		if isSecondQueue {
			prefix = cluster + ownQueueSuffix + "/"
		}

		err := queue.Scan(tx, store.Range{Prefix: prefix}, func(key, _ string) bool {
			rows = append(rows, strings.TrimPrefix(key, prefix))
			return true
		})
		errs = append(errs, err)
	}

	slices.Sort(rows)
	var lastTimeKey string
	for _, row := range rows {
		timeKey, id, _ := strings.Cut(row, "/")
		ids = append(ids, id)
		lastTimeKey = timeKey
	}

	lastJoined, _ = time.Parse(timeKeyLayout, lastTimeKey) // An empty queue has no time.
	return ids, lastJoined, errors.Join(errs...)
}

// InQueue counts the runs that wait in a cluster's queue, and the lost runs, which block it because their outcome is unknown. It reads
// no record of a run. If only a part of the queue could be read, it counts that part, and returns the error too.
func InQueue(tx store.Tx, cluster string) (waiting, lost int, err error) {
	ids, queueErr := Queue(tx, cluster)
	for _, id := range ids {
		state, isOpen, err := ActiveState(tx, id)
		if err != nil {
			return 0, 0, err
		}

		switch {
		case !isOpen: // Of the runs that ended, only lost ones stay in a queue.
			lost++
		case state == Queued:
			waiting++
		}
	}

	return waiting, lost, queueErr
}

// TryAcquire reports whether a run may start: it is first in its queue, and no other run in that queue is running or lost. The
// second check matters after the clock was set back, because the first run in the queue may then not be the one that started.
func TryAcquire(tx store.Tx, r *Run) (bool, error) {
	name := QueueOf(r.Request)
	ids, err := Queue(tx, name)
	if err != nil {
		return false, err
	}
	if len(ids) == 0 || ids[0] != r.ID {
		return false, nil
	}

	holder, err := Holder(tx, name, r.ID)
	if err != nil {
		return false, err
	}
	return holder == "", nil
}

// Holder returns the ID of the run that blocks a queue, or "". A run blocks it while it is running, or while it is lost: its outcome is
// unknown, and nobody acknowledged that. Holder ignores the run with the ID except.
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

		blocksQueue := r.State == Running || r.State == Lost
		if ok && blocksQueue && r.ID != except {
			id = r.ID
		}
	}

	return id, nil
}

// changed holds the ID of the last run that changed a cluster, under the cluster's name.
var changed = store.Bucket[string]{Name: clusterkeys.Changed}

// replacedData is the suffix of the key in changed for the last run that destroyed data.
const replacedData = "/data"

// LastChange returns the ID of the last finished run that changed a cluster or may have changed it, or "".
func LastChange(tx store.Tx, cluster string) (id string, err error) {
	id, _, err = changed.Get(tx, cluster)
	return id, err
}

// MissedTurn returns the time at which a queued run could have started, if alsbot was down or out of contact then. That is the case
// if the previous run's command ended on its node long before alsbot saw that. Otherwise it returns the zero time.
func MissedTurn(tx store.Tx, r *Run) (came time.Time, err error) {
	id, err := LastChange(tx, r.Request.Cluster)
	if err != nil {
		return time.Time{}, err
	}
	// The last change is that of the main queue. It says nothing about the second queue, in which copies of backups wait.
	if id == "" || !r.isInMainQueue() {
		return time.Time{}, nil
	}

	previous, _, err := records.Get(tx, id)
	if err != nil {
		return time.Time{}, err
	}
	if previous.State == Lost { // A lost run frees the queue only when a person acknowledges it.
		return time.Time{}, nil
	}

	for _, s := range previous.Steps {
		if s.Late && s.Ended.After(r.Queued) { // A late step ended while alsbot wasn't watching.
			came = s.Ended
		}
	}
	return came, nil
}

// isInMainQueue reports whether a run belongs to its cluster's main queue, which has the cluster's name.
func (r *Run) isInMainQueue() bool { return QueueOf(r.Request) == r.Request.Cluster }

// Changes lists what a run may have changed on its cluster, such as the ALS roles or the installed patches. What was last seen of those
// subjects is then outdated.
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

// recordChange records an ended run as the last change of its cluster, and of each cluster that shares a machine with it.
func recordChange(tx store.Tx, r *Run) error {
	isStartedChange := r.Effect != model.Read && !r.Started.IsZero()
	// A run outside the main queue doesn't affect the cluster's service.
	if !isStartedChange || !r.isInMainQueue() {
		return nil
	}

	clusters, err := namesSharing(tx, r.Request.Cluster, cores.Name)
	if err != nil {
		return err
	}

	for _, cluster := range clusters {
		if err := changed.Put(tx, cluster, r.ID); err != nil {
			return err
		}
		if r.Effect == model.Destroy {
			if err := changed.Put(tx, cluster+replacedData, r.ID); err != nil {
				return err
			}
		}
	}

	return nil
}

// LostOn returns the IDs of the lost runs in both queues of a cluster. An error in one queue doesn't hide the runs of the other.
func LostOn(tx store.Tx, cluster string) ([]string, error) {
	inMain, mainErr := LostRuns(tx, cluster)
	inSecond, secondErr := LostRuns(tx, cluster+ownQueueSuffix)
	return append(inMain, inSecond...), errors.Join(mainErr, secondErr)
}

// LostRuns returns the IDs of the lost runs in a queue, where they stay until a person acknowledges them. A damaged record doesn't
// hide the others: the list is returned along with the first error.
func LostRuns(tx store.Tx, name string) (lost []string, err error) {
	ids, firstErr := Queue(tx, name)
	for _, id := range ids {
		r, _, err := Head(tx, id)
		firstErr = cmp.Or(firstErr, err)
		if r.State == Lost {
			lost = append(lost, id)
		}
	}

	return lost, firstErr
}
