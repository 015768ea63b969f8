package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
)

// Serve waits until this alsbot process (a replica) holds the lock in etcd, which makes it the one that serves. Meanwhile it calls report
// with the serving replica, or with the reason why that is unknown, whenever this may have changed. A replica that would migrate the
// store's schema first leaves the lock to older replicas, which couldn't serve after the migration. It does so only for the length of one
// lease, because they may be unable to serve anyway.
func (s *Session) Serve(ctx context.Context, report func(Replica, error)) error {
	var yieldingSince time.Time // This is when the replica began to leave the free lock to older replicas.
	for {
		yield := s.hasOlderReplica(ctx)
		if !yieldingSince.IsZero() && time.Since(yieldingSince) >= s.cfg.Lease {
			yield = false
		}

		holder, revision, err := s.acquire(ctx, yield)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			report(Replica{}, explain(err))
			pause(ctx, requestTimeout/4)
		case s.holdsLock():
			return s.checkOwner(ctx)
		case holder.ID == "": // The lock is free, and this replica left it to others.
			if yieldingSince.IsZero() {
				yieldingSince = time.Now()
			}
			pause(ctx, requestTimeout/8)
		// Another replica serves, so wait until it gives up the lock.
		default:
			yieldingSince = time.Time{}
			report(holder, nil)
			s.waitForEnd(ctx, revision)
		}
	}
}

// pause waits for the duration d, or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// hasOlderReplica reports whether this replica would migrate the store, while a replica with an older schema is registered. After the
// migration, the older replica could no longer serve.
func (s *Session) hasOlderReplica(ctx context.Context) bool {
	raw, _ := s.value(ctx, s.dataKey(store.SchemaBucket, store.SchemaKey)) // acquire reports what is wrong with etcd.
	schema, err := strconv.Atoi(string(raw))
	if err != nil || schema >= s.self.Schema {
		return false
	}

	registered, _ := replicas(ctx, s.client, s.cfg.Prefix)
	return slices.ContainsFunc(registered, func(r Replica) bool { return r.Schema < s.self.Schema })
}

// acquire takes the lock in etcd that lets this replica serve, if the lock is free. With yield, it only looks who holds the lock.
// The caller learns from holdsLock whether this replica got the lock. If the lock was taken already, acquire returns the holder, and the
// revision of etcd at which the holder had the lock.
func (s *Session) acquire(ctx context.Context, yield bool) (holder Replica, revision int64, err error) {
	selfJSON, err := json.Marshal(s.self)
	if err != nil {
		return holder, 0, err
	}

	key := s.cfg.Prefix + keyServing
	lease := s.leaseID()
	conditions := []clientv3.Cmp{clientv3.Compare(clientv3.CreateRevision(key), "=", 0)}
	if yield {
		// The comparisons contradict each other, so the lock isn't taken.
		conditions = append(conditions, clientv3.Compare(clientv3.CreateRevision(key), ">", 0))
	}

	resp, err := withTimeout(ctx, func(ctx context.Context) (*clientv3.TxnResponse, error) {
		return s.client.Txn(ctx).If(conditions...).
			Then(clientv3.OpPut(key, string(selfJSON), clientv3.WithLease(lease))).
			Else(clientv3.OpGet(key)).Commit()
	})
	if err != nil {
		return holder, 0, err
	}

	if resp.Succeeded {
		s.lock.Store(resp.Header.Revision)
		return holder, 0, nil
	}

	lockEntries := resp.Responses[0].GetResponseRange().Kvs
	// The lock is free, and yield kept this replica from taking it.
	if len(lockEntries) == 0 {
		return holder, 0, nil
	}

	kv := lockEntries[0]
	if err := json.Unmarshal(kv.Value, &holder); err != nil {
		return holder, 0, fmt.Errorf("reading %s: %w", key, err)
	}

	if holder.ID == s.self.ID && kv.Lease == int64(lease) { // An earlier attempt got the lock, and its answer was lost.
		s.lock.Store(kv.CreateRevision)
	}
	return holder, resp.Header.Revision, nil
}

// waitForEnd returns when the lock is deleted after the given revision of etcd, when the watch fails, or after one lease at the latest.
func (s *Session) waitForEnd(ctx context.Context, revision int64) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), s.cfg.Lease)
	defer cancel()

	deletions := s.client.Watch(ctx, s.cfg.Prefix+keyServing, clientv3.WithRev(revision+1), clientv3.WithFilterPut())
	for resp := range deletions {
		if resp.Err() != nil || len(resp.Events) > 0 {
			return
		}
	}
}

// Replicas returns the registered replicas: first the replica that serves, then the others, the oldest first.
func Replicas(ctx context.Context, cfg Config) ([]Replica, error) {
	client, err := dial(cfg)
	if err != nil {
		return nil, err
	}
	defer client.Close() //nolint:errcheck // it was only read from
	return replicas(ctx, client, cfg.Prefix)
}

// replicas returns the alsbot processes that are registered in etcd: first the one that serves, then the others, the oldest first.
// It reads the lock and the registrations in one transaction, so that they are consistent.
func replicas(ctx context.Context, client *clientv3.Client, prefix string) ([]Replica, error) {
	resp, err := withTimeout(ctx, func(ctx context.Context) (*clientv3.TxnResponse, error) {
		getLock := clientv3.OpGet(prefix + keyServing)
		getReplicas := clientv3.OpGet(prefix+keyReplicas, clientv3.WithPrefix())
		return client.Txn(ctx).Then(getLock, getReplicas).Commit()
	})
	if err != nil {
		return nil, explain(err)
	}

	lock := resp.Responses[0].GetResponseRange().Kvs
	// An empty list must not become null in JSON.
	serving := []Replica{}
	others := []Replica{}

	for _, kv := range resp.Responses[1].GetResponseRange().Kvs {
		var r Replica
		if err := json.Unmarshal(kv.Value, &r); err != nil {
			return nil, fmt.Errorf("reading %s in etcd: %w", kv.Key, err)
		}

		r.Serves = len(lock) > 0 && lock[0].Lease == kv.Lease
		if r.Serves {
			serving = append(serving, r)
		} else {
			others = append(others, r)
		}
	}

	slices.SortStableFunc(others, func(a, b Replica) int { return a.Since.Compare(b.Since) })
	return append(serving, others...), nil
}
