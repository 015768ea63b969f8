package runs

import (
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/store"
)

// queue holds who may change a cluster, in order. One run at a time changes a
// cluster; the queue is in the store, so its order survives a restart. Runs that
// leave the cluster as it is have a queue of their own.
var queue = store.Bucket[string]{Name: "line"} // cluster/time/ID → ID

// besideIt ends the name of the queue of what leaves a cluster as it is.
const besideIt = "+aside"

// QueueOf returns the name of the queue that a request belongs to.
func QueueOf(req als.Request) string {
	if op, _ := als.Operations.Find(req.Operation); op.Aside {
		return req.Cluster + besideIt
	}
	return req.Cluster
}

func queueKey(name string, r *Run) string { return name + "/" + TimeKey(r.Queued) + "/" + r.ID }

// Enqueue puts a run at the end of its queue, unless it is in it. It overtakes no run, even after the clock was set back.
func Enqueue(tx store.Tx, r *Run) error {
	if in, err := Enqueued(tx, r); in || err != nil {
		return err
	}
	if err := Dequeue(tx, r); err != nil {
		return err
	}
	now := time.Now().UTC().Round(0)
	ahead, last, err := readQueue(tx, QueueOf(r.Request))
	if !r.At.IsZero() {
		r.Joined, r.Ahead = now, ahead
	}
	if !now.After(last) {
		now = last.Add(time.Nanosecond)
	}
	return errors.Join(err, EnqueueAt(tx, r, now))
}

// EnqueueStored is Enqueue for another run than the one that the transaction is about. It writes the run's record too.
func EnqueueStored(tx store.Tx, r *Run) error {
	if err := Enqueue(tx, r); err != nil {
		return err
	}
	return records.Put(tx, r.ID, *r)
}

// EnqueueAt puts a run into its queue at the place that it had when it joined at
// a time.
func EnqueueAt(tx store.Tx, r *Run, joined time.Time) error {
	r.Queued = joined
	return queue.Put(tx, queueKey(QueueOf(r.Request), r), r.ID)
}

// Dequeue takes a run out of its queue, if it is in it. Early versions had every
// run in its cluster's.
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

// Queue lists the runs in a queue, first the one whose turn it is. The queue of
// those that change a cluster has the cluster's name. Several names of one core share
// their queue: two changes must never run there at once.
func Queue(tx store.Tx, name string) (ids []string, err error) {
	ids, _, err = readQueue(tx, name)
	return ids, err
}

// readQueue is Queue, and also returns the time in the key of the last run.
func readQueue(tx store.Tx, name string) (ids []string, last time.Time, err error) {
	cluster, aside := strings.CutSuffix(name, besideIt)
	names, err := namesOfCore(tx, cluster, queue.Name)
	var rows []string // the time and the ID
	for _, name := range names {
		if aside {
			name += besideIt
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
		case !open:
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

// Holder returns the run in a queue, other than except, that is at work now, or
// may be because it is lost; "" if none.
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

// changed holds, by cluster, the ID of the run that was the last to change it, and by
// cluster/subject that of the last one that may have changed the subject.
var changed = store.Bucket[string]{Name: "runs.changed"}

// replacedData is behind a cluster's name in changed for the last run that destroyed data, as an
// import does.
const replacedData = "/data"

// LastChange returns the run that was the last to end of those that changed a
// cluster, or may have; "" if none.
func LastChange(tx store.Tx, cluster string) (id string, err error) {
	id, _, err = changed.Get(tx, cluster)
	return id, err
}

// MissedTurn returns when the turn of a queued run came if alsbot didn't see it: the command of
// the run before it had ended on its node long before alsbot learned of that. Else it returns
// the zero time.
func MissedTurn(tx store.Tx, r *Run) (came time.Time, err error) {
	id, err := LastChange(tx, r.Request.Cluster)
	if id == "" || err != nil || QueueOf(r.Request) != r.Request.Cluster {
		return came, err
	}
	last, _, err := records.Get(tx, id)
	for _, s := range last.Steps {
		if s.Late && s.Ended.After(r.Queued) && last.State != Lost { // whose end a person decides
			came = s.Ended
		}
	}
	return came, err
}

// ChangedBy returns the runs that were the last to change something of a cluster, each
// subject by one, and the one that may be changing it now. They may have been requested
// long ago, and have waited for a window since.
func ChangedBy(tx store.Tx, cluster string) (list []Run, err error) {
	now, err := Holder(tx, cluster, "")
	ids := []string{now}
	for _, of := range []als.Subject{als.SubjectRoles, als.SubjectPatches} {
		id, _, bad := changed.Get(tx, cluster+"/"+string(of))
		ids, err = append(ids, id), errors.Join(err, bad)
	}
	for _, id := range ids {
		if id == "" {
			continue
		}
		r, ok, bad := records.Get(tx, id)
		if err = errors.Join(err, bad); ok {
			list = append(list, r)
		}
	}
	return list, err
}

// Changes lists what a run may have changed of its cluster.
func Changes(r Run) []als.Subject {
	if r.Effect == als.Read || r.Started.IsZero() {
		return nil
	}
	op, _ := als.Operations.Find(r.Request.Operation) // a procedure has only its effect
	if r.Effect == als.Restart || r.Effect == als.Destroy {
		return append([]als.Subject{als.SubjectRoles}, op.Changes...)
	}
	return op.Changes
}

// recordChange records the end of a run that may have changed its cluster.
func recordChange(tx store.Tx, r *Run) error {
	if r.Effect == als.Read || r.Started.IsZero() || QueueOf(r.Request) != r.Request.Cluster {
		return nil
	}
	subjects := []string{""}
	if r.Effect == als.Destroy {
		subjects = append(subjects, replacedData)
	}
	for _, of := range Changes(*r) {
		subjects = append(subjects, "/"+string(of))
	}
	names, err := namesOfCore(tx, r.Request.Cluster, cores.Name)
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
	more, bad := LostRuns(tx, cluster+besideIt)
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
