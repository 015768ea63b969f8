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

// Serve waits until this replica has the lock. Meanwhile it calls told with the serving replica, or with the reason why that is
// unknown, whenever this may have changed. A replica that would migrate the store's schema first leaves the lock to older replicas.
// It does so only for one lease, because they may be unable to serve.
func (s *Session) Serve(ctx context.Context, told func(Replica, error)) error {
	var left time.Time // left is the time since which the free lock has been left to older replicas.
	for {
		leave := s.olderThere(ctx) && (left.IsZero() || time.Since(left) < s.cfg.Lease)
		holder, seen, err := s.acquire(ctx, leave)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			told(Replica{}, explain(err))
			pause(ctx, patience/4)
		case s.lock.Load() != 0:
			return s.checkOwner(ctx)
		case holder.ID == "":
			if left.IsZero() {
				left = time.Now()
			}
			pause(ctx, patience/8)
		default:
			left = time.Time{}
			told(holder, nil)
			s.waitForEnd(ctx, seen)
		}
	}
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// olderThere reports whether another replica is known that can serve only as long as this one doesn't change
// the store's schema.
func (s *Session) olderThere(ctx context.Context) bool {
	raw, _ := s.value(ctx, s.dataKey(store.SchemaBucket, store.SchemaKey)) // acquire reports what is wrong with etcd
	if schema, err := strconv.Atoi(string(raw)); err != nil || schema >= s.self.Schema {
		return false
	}
	all, _ := replicas(ctx, s.client, s.cfg.Prefix)
	return slices.ContainsFunc(all, func(r Replica) bool { return r.Schema < s.self.Schema })
}

// acquire takes the lock if it is free, unless this replica leaves it to others. Otherwise it
// returns the holder, if there is one, and the revision at which it held the lock.
func (s *Session) acquire(ctx context.Context, leave bool) (holder Replica, seen int64, err error) {
	me, err := json.Marshal(s.self)
	if err != nil {
		return holder, 0, err
	}

	key := s.cfg.Prefix + keyServing
	lease := s.leaseID()
	free := []clientv3.Cmp{clientv3.Compare(clientv3.CreateRevision(key), "=", 0)}
	if leave {
		// The comparisons contradict each other, so the lock isn't taken.
		free = append(free, clientv3.Compare(clientv3.CreateRevision(key), ">", 0))
	}

	resp, err := within(ctx, func(ctx context.Context) (*clientv3.TxnResponse, error) {
		return s.client.Txn(ctx).If(free...).
			Then(clientv3.OpPut(key, string(me), clientv3.WithLease(lease))).
			Else(clientv3.OpGet(key)).Commit()
	})
	if err != nil {
		return holder, 0, err
	}

	if resp.Succeeded {
		s.lock.Store(resp.Header.Revision)
		return holder, 0, nil
	}

	held := resp.Responses[0].GetResponseRange().Kvs
	if len(held) == 0 {
		return holder, 0, nil
	}

	kv := held[0]
	if err := json.Unmarshal(kv.Value, &holder); err != nil {
		return holder, 0, fmt.Errorf("reading %s: %w", key, err)
	}

	if holder.ID == s.self.ID && kv.Lease == int64(lease) { // An earlier attempt got the lock, and its answer was lost.
		s.lock.Store(kv.CreateRevision)
	}
	return holder, resp.Header.Revision, nil
}

// waitForEnd returns when the holder may have given the lock up.
func (s *Session) waitForEnd(ctx context.Context, seen int64) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), s.cfg.Lease)
	defer cancel()
	for resp := range s.client.Watch(ctx, s.cfg.Prefix+keyServing, clientv3.WithRev(seen+1), clientv3.WithFilterPut()) {
		if resp.Err() != nil || len(resp.Events) > 0 {
			return
		}
	}
}

// Replicas returns the replicas that are there: the one that serves, then the others by age.
func Replicas(ctx context.Context, cfg Config) ([]Replica, error) {
	client, err := dial(cfg)
	if err != nil {
		return nil, err
	}
	defer client.Close() //nolint:errcheck // it was only read from
	return replicas(ctx, client, cfg.Prefix)
}

func replicas(ctx context.Context, client *clientv3.Client, prefix string) ([]Replica, error) {
	resp, err := within(ctx, func(ctx context.Context) (*clientv3.TxnResponse, error) {
		return client.Txn(ctx).Then(clientv3.OpGet(prefix+keyServing), clientv3.OpGet(prefix+keyReplicas, clientv3.WithPrefix())).Commit()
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
