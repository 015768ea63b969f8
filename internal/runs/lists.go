package runs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// Active returns the IDs of the runs that are not final.
func Active(tx store.Tx) (ids []string, err error) {
	err = active.Scan(tx, store.Range{}, func(id string, _ State) bool {
		ids = append(ids, id)
		return true
	})
	return ids, err
}

// EachTouched calls fn with the runs that are open or have audit entries since a time, however long ago they were requested. The
// most recently changed run comes first. An empty cluster selects all clusters. A damaged record doesn't hide the others:
// EachTouched continues, and returns all errors at the end.
func EachTouched(tx store.Tx, cluster string, since time.Time, fn func(Run)) error {
	ids, err := touchedIDs(tx, cluster, since)
	for _, id := range ids {
		r, ok, readErr := records.Get(tx, id)
		err = errors.Join(err, readErr)

		isSelected := cluster == "" || r.Request.Cluster == cluster
		if ok && isSelected {
			fn(r)
		}
	}
	return err
}

// touchedIDs returns the IDs of the runs that have audit entries since a time, newest first, and then those of the other unended runs.
// Some may belong to other clusters. If either list can't be read, the IDs that were found are returned along with the error.
func touchedIDs(tx store.Tx, cluster string, since time.Time) ([]string, error) {
	var ids []string
	isListed := map[string]bool{"": true} // An entry that isn't about a run has the ID "".
	add := func(id string) {
		if !isListed[id] {
			isListed[id] = true
			ids = append(ids, id)
		}
	}

	logErr := auditlog.EachEntry(tx, func(entry auditlog.Entry) bool {
		// Entries of early versions name no cluster.
		mayBeOfCluster := entry.Cluster == cluster || entry.Cluster == ""
		if cluster == "" || mayBeOfCluster {
			add(entry.Run)
		}
		return !entry.At.Before(since)
	})

	openIDs, activeErr := Active(tx)
	for _, id := range openIDs {
		add(id)
	}

	return ids, errors.Join(logErr, activeErr)
}

// ActiveState returns the state of a run; ok is false once it is final.
func ActiveState(tx store.Tx, id string) (s State, ok bool, err error) { return active.Get(tx, id) }

// Open counts the runs that are not final, by state.
func Open(tx store.Tx) (map[State]int, error) {
	counts := map[State]int{}
	err := active.Scan(tx, store.Range{}, func(_ string, s State) bool {
		counts[s]++
		return true
	})
	return counts, err
}

// EachActive calls fn with each run that is not final and whose state keep accepts. It stops at the first error of fn.
func EachActive(tx store.Tx, keep func(State) bool, fn func(Run) error) error {
	visit := func(id string) error {
		r, ok, err := records.Get(tx, id)
		if err != nil || !ok {
			return err
		}
		return fn(r)
	}

	var visitErr error
	if err := active.Scan(tx, store.Range{}, func(id string, state State) bool {
		if keep(state) {
			visitErr = visit(id)
		}
		return visitErr == nil
	}); err != nil {
		return err
	}
	return visitErr
}

// Latest calls fn with the runs of a cluster, newest first, until fn returns false. An empty cluster selects all clusters.
func Latest(tx store.Tx, cluster string, fn func(Run) bool) error {
	return latest(tx, cluster, Get, fn)
}

// LatestHeads is like Latest, but faster, because it reads the runs without their plans, steps and verdicts.
func LatestHeads(tx store.Tx, cluster string, fn func(Run) bool) error {
	return latest(tx, cluster, Head, fn)
}

// Reader reads a run. It is Get or Head.
type Reader func(tx store.Tx, id string) (Run, bool, error)

// LatestSince is like Latest, but only for the runs that were requested, were running or ended since a time. The zero time selects
// all runs. get reads each run.
func LatestSince(tx store.Tx, cluster string, since time.Time, get Reader, fn func(Run) bool) error {
	reachedOlderRuns := false
	err := latest(tx, cluster, get, func(r Run) bool {
		reachedOlderRuns = r.Asked.Before(since)
		return !reachedOlderRuns && fn(r)
	})
	if err != nil || !reachedOlderRuns {
		return err
	}
	return olderThatRanSince(tx, cluster, since, get, fn)
}

// olderThatRanSince calls fn, newest first and until it returns false, with the runs that were requested before a time, and that
// ended since or are still running. No index finds those runs, so it reads the audit log and the list of open runs.
func olderThatRanSince(tx store.Tx, cluster string, since time.Time, get Reader, fn func(Run) bool) error {
	justBefore := since.Add(-time.Nanosecond) // enteredSince excludes the time itself.
	endedIDs, err := enteredSince(tx, justBefore, Succeeded, Unconfirmed, Failed, Cancelled, Lost, Rejected, Expired, Void)
	if err != nil {
		return err
	}
	openIDs, err := Active(tx)
	if err != nil {
		return err
	}

	ids := slices.Concat(openIDs, endedIDs)
	slices.Sort(ids)
	ids = slices.Compact(ids)

	var heads []Run
	for _, id := range ids {
		r, ok, err := Head(tx, id)
		if err != nil {
			return err
		}

		isOlder := ok && r.Asked.Before(since)
		isRunningOrEnded := r.State == Running || r.State.Final()
		isSelected := cluster == "" || r.Request.Cluster == cluster
		if isOlder && isRunningOrEnded && isSelected {
			heads = append(heads, r)
		}
	}

	slices.SortStableFunc(heads, func(a, b Run) int { return b.Asked.Compare(a.Asked) })
	for _, older := range heads {
		r, _, err := get(tx, older.ID)
		if err != nil {
			return err
		}
		if !fn(r) {
			return nil
		}
	}

	return nil
}

// latest calls fn with the runs of a cluster, newest first, until fn returns false. An empty cluster selects all clusters.
// get reads each run.
func latest(tx store.Tx, cluster string, get Reader, fn func(Run) bool) error {
	if cluster != "" {
		return latestIn(tx, byCluster, cluster+"/", get, fn)
	}
	return latestIn(tx, byTime, "", get, fn)
}

// LatestWithoutCluster is Latest for the runs on groups, and for the daily reports of all clusters.
func LatestWithoutCluster(tx store.Tx, get Reader, fn func(Run) bool) error {
	return latestIn(tx, byCluster, "/", get, fn)
}

// latestIn calls fn with the runs that an index lists under a prefix, newest first, until fn returns false.
func latestIn(tx store.Tx, index store.Bucket[string], prefix string, get Reader, fn func(Run) bool) error {
	var readErr error
	if err := index.Scan(tx, store.Range{Prefix: prefix, Reverse: true}, func(_, id string) bool {
		r, ok, err := get(tx, id)
		if err != nil {
			readErr = err
			return false
		}
		// An entry whose run is gone is skipped.
		return !ok || fn(r)
	}); err != nil {
		return err
	}
	return readErr
}

// Recent returns the last n runs of a cluster, newest first. An empty cluster selects all clusters.
func (l *Ledger) Recent(ctx context.Context, cluster string, n int) ([]Run, error) {
	var list []Run
	err := l.st.View(ctx, func(tx store.Tx) error {
		return Latest(tx, cluster, func(r Run) bool {
			list = append(list, r)
			return len(list) < n
		})
	})
	return list, err
}

// InProgress returns the open runs that change something or wait to. It leaves out reads and dry runs, which end soon.
func (l *Ledger) InProgress(ctx context.Context) ([]Run, error) {
	var open []Run
	err := l.st.View(ctx, func(tx store.Tx) error {
		return EachActive(tx, func(State) bool { return true }, func(r Run) error {
			if r.Effect != model.Read && !r.Request.Dry {
				open = append(open, r)
			}
			return nil
		})
	})
	return open, err
}

// EndedBefore returns the runs that ended before limit, oldest first, and at most `most` of them. It leaves out the runs that people
// still have to be able to acknowledge: runs with an unknown outcome, and runs whose updates are suspected of having broken a host.
func (l *Ledger) EndedBefore(ctx context.Context, limit time.Time, most int) (old []Run, err error) {
	err = l.st.View(ctx, func(tx store.Tx) error {
		var readErr error
		if err := byTime.Scan(tx, store.Range{}, func(key, id string) bool {
			if key > TimeKey(limit) { // This run and all later runs were requested after limit.
				return false
			}

			r, isRemovable, err := removableRun(tx, id, limit)
			if err != nil {
				readErr = err
				return false
			}
			if isRemovable {
				old = append(old, r)
			}
			return len(old) < most
		}); err != nil {
			return err
		}
		return readErr
	})

	return old, err
}

// removableRun reads a run, and reports whether retention may remove it. The run must have ended before limit. It stays while its
// updates are suspected of having broken a host, and while its outcome is unknown and nobody acknowledged that.
func removableRun(tx store.Tx, id string, limit time.Time) (r Run, isRemovable bool, err error) {
	r, ok, err := records.Get(tx, id)
	if err != nil || !ok {
		return r, false, err
	}
	hasSuspects, err := r.hasSuspects(tx)
	if err != nil {
		return r, false, err
	}

	endedBeforeLimit := r.State.Final() && r.Ended.Before(limit)
	isUnacknowledgedLoss := r.State == Lost && r.Settled == nil
	return r, endedBeforeLimit && !hasSuspects && !isUnacknowledgedLoss, nil
}

// Forget removes runs with their indexes and approvals. The audit log keeps its entries, and gets a new entry with the last digest
// of each run. Retention therefore can't hide that a record was edited.
func Forget(tx store.Tx, old []Run) error {
	for _, r := range old {
		if err := recordRemoval(tx, r.ID); err != nil {
			return err
		}
		if err := deleteRun(tx, r); err != nil {
			return err
		}
	}
	return nil
}

// deleteRun removes a run's record and everything that refers to it, apart from its audit entries.
func deleteRun(tx store.Tx, r Run) error {
	timeAndID := TimeKey(r.Asked) + "/" + r.ID
	if err := byTime.Delete(tx, timeAndID); err != nil {
		return err
	}
	if err := byCluster.Delete(tx, r.Request.Cluster+"/"+timeAndID); err != nil {
		return err
	}
	if err := approvals.Delete(tx, r.ID); err != nil {
		return err
	}
	if err := records.Delete(tx, r.ID); err != nil {
		return err
	}
	if err := removeFromNight(tx, r); err != nil {
		return err
	}
	return forgetItems(tx, r)
}

// recordRemoval writes the audit entry which says that retention removes a run.
func recordRemoval(tx store.Tx, id string) error {
	r, ok, err := records.Get(tx, id)
	if err != nil || !ok {
		return err
	}
	return revise(tx, r, System, func(tx store.Tx) error {
		return Record(tx, System, auditlog.ActionRemoved, id, "retention: it ended "+r.Ended.UTC().Format(time.RFC3339))
	})
}

// Counts returns a line for diagnostics that says how many records there are of each kind, such as "runs 12, approvals 3".
// If a bucket can't be read, the others are still counted, and the line is returned along with the error.
func Counts(tx store.Tx) (string, error) {
	var parts []string
	var errs []error
	for _, bucket := range []string{byTime.Name, approvals.Name, auditlog.Bucket.Name, backupRecords.Name, slots.Name, outbox.Name} {
		count := 0
		err := tx.Scan(bucket, "", "", false, func(string, []byte) bool {
			count++
			return true
		})
		errs = append(errs, err)
		parts = append(parts, fmt.Sprintf("%s %d", strings.TrimSuffix(bucket, ".time"), count))
	}
	return strings.Join(parts, ", "), errors.Join(errs...)
}
