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
// most recently changed run comes first. An empty cluster selects all clusters.
func EachTouched(tx store.Tx, cluster string, since time.Time, fn func(Run)) error {
	var ids []string
	known := map[string]bool{"": true}
	add := func(id string) {
		if !known[id] {
			known[id] = true
			ids = append(ids, id)
		}
	}

	err := auditlog.EachEntry(tx, func(en auditlog.Entry) bool {
		// Entries of early versions name no cluster.
		if cluster == "" || en.Cluster == "" || en.Cluster == cluster {
			add(en.Run)
		}
		return !en.At.Before(since)
	})

	open, readErr := Active(tx)
	for _, id := range open {
		add(id)
	}

	for _, id := range ids {
		r, ok, getErr := records.Get(tx, id)
		if ok && (cluster == "" || r.Request.Cluster == cluster) {
			fn(r)
		}
		readErr = errors.Join(readErr, getErr)
	}

	return errors.Join(err, readErr)
}

// ActiveState returns the state of a run; ok is false once it is final.
func ActiveState(tx store.Tx, id string) (s State, ok bool, err error) { return active.Get(tx, id) }

// Open counts the runs that are not final, by state.
func Open(tx store.Tx) (map[State]int, error) {
	n := map[State]int{}
	err := active.Scan(tx, store.Range{}, func(_ string, s State) bool {
		n[s]++
		return true
	})
	return n, err
}

// EachActive calls fn with each run that is not final and for whose state keep
// is true, until fn returns an error.
func EachActive(tx store.Tx, keep func(State) bool, fn func(Run) error) error {
	var bad error
	err := active.Scan(tx, store.Range{}, func(id string, s State) bool {
		if !keep(s) {
			return true
		}
		r, ok, err := records.Get(tx, id)
		bad = err
		if ok {
			bad = errors.Join(err, fn(r))
		}
		return bad == nil
	})

	return errors.Join(err, bad)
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

// LatestSince is Latest for the runs that were requested, have run or have ended since a time. The zero time chooses all runs.
func LatestSince(tx store.Tx, cluster string, since time.Time, get Reader, fn func(Run) bool) error {
	older := false
	err := latest(tx, cluster, get, func(r Run) bool {
		older = r.Asked.Before(since)
		return !older && fn(r)
	})
	if err != nil || !older {
		return err
	}
	return olderThatRanSince(tx, cluster, since, get, fn)
}

// olderThatRanSince is the part of LatestSince for runs that were requested before the time, which no index finds.
func olderThatRanSince(tx store.Tx, cluster string, since time.Time, get Reader, fn func(Run) bool) error {
	ended, err := enteredSince(tx, since.Add(-time.Nanosecond), Succeeded, Unconfirmed, Failed, Cancelled, Lost, Rejected, Expired, Void)
	open, bad := Active(tx)
	err = errors.Join(err, bad)
	var found []Run

	for _, id := range slices.Compact(slices.Sorted(slices.Values(append(open, ended...)))) {
		h, ok, bad := Head(tx, id)
		err = errors.Join(err, bad)
		if ok && h.Asked.Before(since) && (h.State == Running || h.State.Final()) && (cluster == "" || h.Request.Cluster == cluster) {
			found = append(found, h)
		}
	}

	slices.SortStableFunc(found, func(a, b Run) int { return b.Asked.Compare(a.Asked) })
	for _, h := range found {
		r, _, bad := get(tx, h.ID)
		if bad != nil || !fn(r) {
			return errors.Join(err, bad)
		}
	}

	return err
}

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
	var bad error
	err := index.Scan(tx, store.Range{Prefix: prefix, Reverse: true}, func(_, id string) bool {
		r, ok, err := get(tx, id)
		bad = err
		return err == nil && (!ok || fn(r))
	})
	return errors.Join(err, bad)
}

// Recent returns the last n runs, newest first, of one cluster or, with "", of
// all.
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

// EndedBefore returns the runs that ended before limit, oldest first and no more than most. It leaves out the runs that people
// still have to be able to acknowledge: lost ones, and those whose updates are suspect.
func (l *Ledger) EndedBefore(ctx context.Context, limit time.Time, most int) (old []Run, err error) {
	err = l.st.View(ctx, func(tx store.Tx) error {
		var bad error
		err := byTime.Scan(tx, store.Range{}, func(key, id string) bool {
			if key > TimeKey(limit) {
				return false
			}

			r, ok, err := records.Get(tx, id)
			hasSuspects, unread := r.hasSuspects(tx)
			bad = errors.Join(err, unread)
			unacknowledged := hasSuspects || (r.State == Lost && r.Settled == nil)
			if ok && r.State.Final() && r.Ended.Before(limit) && !unacknowledged {
				old = append(old, r)
			}

			return bad == nil && len(old) < most
		})

		return errors.Join(err, bad)
	})

	return old, err
}

// Forget removes runs with their indexes and approvals. The audit log keeps its entries, and gets a new entry with the last digest
// of each run. Retention therefore can't hide that a record was edited.
func Forget(tx store.Tx, old []Run) error {
	for _, r := range old {
		if err := recordRemoval(tx, r.ID); err != nil {
			return err
		}

		at := TimeKey(r.Asked) + "/" + r.ID
		if err := errors.Join(
			byTime.Delete(tx, at), byCluster.Delete(tx, r.Request.Cluster+"/"+at),
			approvals.Delete(tx, r.ID), records.Delete(tx, r.ID), removeFromNight(tx, r),
			forgetItems(tx, r),
		); err != nil {
			return err
		}
	}

	return nil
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

// Counts says how many records there are of each kind.
func Counts(tx store.Tx) (string, error) {
	var text []string
	var bad error
	for _, b := range []string{byTime.Name, approvals.Name, auditlog.Bucket.Name, backupRecords.Name, slots.Name, outbox.Name} {
		n := 0
		bad = errors.Join(bad, tx.Scan(b, "", "", false, func(string, []byte) bool { n++; return true }))
		text = append(text, fmt.Sprintf("%s %d", strings.TrimSuffix(b, ".time"), n))
	}
	return strings.Join(text, ", "), bad
}
