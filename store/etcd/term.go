package etcd

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sys/unix"
)

// term is a replica's lease, and the lock that it may hold under it.
type term struct {
	keys
	self  Replica
	lease atomic.Int64 // lease is a clientv3.LeaseID.
	until atomic.Int64 // The lease is certain to live until this value of clock.
	lock  atomic.Int64 // lock is the create revision of the lock that this replica holds, or 0 on standby.
	lost  chan struct{}
	why   atomic.Pointer[error] // why is the reason for which this replica no longer serves.
}

// register takes a new lease, and writes this replica's key under that lease.
func (t *term) register(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	askedAt := clock()
	lease, err := t.client.Grant(ctx, int64(t.cfg.Lease/time.Second))
	if err != nil {
		return explain(err)
	}

	selfJSON, err := json.Marshal(t.self)
	if err != nil {
		return err
	}
	if _, err := t.client.Put(ctx, t.cfg.Prefix+keyReplicas+t.self.ID, string(selfJSON), clientv3.WithLease(lease.ID)); err != nil {
		return explain(err)
	}

	t.lease.Store(int64(lease.ID))
	t.until.Store(int64(askedAt + time.Duration(lease.TTL)*time.Second))
	return nil
}

// renew asks etcd's leader to extend the lease, and counts the new period from the time of the request. The library's own KeepAlive
// doesn't say when it asked, so an answer that waited while this process was paused would wrongly count from now.
func (t *term) renew(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), attemptTimeout)
	defer cancel()

	askedAt := clock()
	lease, err := t.client.KeepAliveOnce(ctx, t.leaseID())
	if err != nil {
		return err
	}

	t.until.Store(int64(askedAt + time.Duration(lease.TTL)*time.Second))
	return nil
}

func (t *term) leaseID() clientv3.LeaseID { return clientv3.LeaseID(t.lease.Load()) }

// leaseMayHaveEnded reports whether the time has passed until which the lease was certain to live.
func (t *term) leaseMayHaveEnded() bool { return clock() >= time.Duration(t.until.Load()) }

// holdsLock reports whether this replica has acquired the lock. It stays true after the lock is lost: see Why.
func (t *term) holdsLock() bool { return t.lock.Load() != 0 }

// Lose ends the use of the store by this process, and closes the channel Lost. Only the first reason is kept.
func (t *term) Lose(why error) {
	if t.why.CompareAndSwap(nil, &why) {
		close(t.lost)
	}
}

// Lost returns a channel that is closed when this replica no longer serves. The method Why then returns the reason.
func (t *term) Lost() <-chan struct{} { return t.lost }

// Why returns why this replica no longer serves, or nil.
func (t *term) Why() error {
	if why := t.why.Load(); why != nil {
		return *why
	}
	return nil
}

// clock returns the time since the host started. Unlike Go's monotonic time, it keeps counting while the host is suspended.
func clock() time.Duration {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts); err != nil {
		panic(err) // Every Linux since 2.6.39 has this clock.
	}
	return time.Duration(ts.Nano())
}
