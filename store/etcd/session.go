package etcd

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
)

// Replica is one running program.
type Replica struct {
	ID       string    `json:"id"`
	Host     string    `json:"host"`
	PID      int       `json:"pid"`
	Version  string    `json:"version"`
	Schema   int       `json:"schema,omitempty"` // Schema is the store schema of this replica's program. Earlier versions leave it 0.
	HTTP     string    `json:"http,omitempty"`   // HTTP is where the replica takes Slack's requests in HTTP mode.
	Since    time.Time `json:"since"`
	Clusters []string  `json:"clusters"` // Clusters contains the addresses of the cores that the replica manages.
	Serves   bool      `json:"serves"`   // Serves is filled in by Replicas.
}

// Session is one replica's membership in the group of replicas. Join opens the session, Serve waits until this replica may serve, and
// Open opens the store.
type Session struct {
	term
	writer

	stop      context.CancelFunc
	closeOnce sync.Once
	closeErr  error // closeErr is the result of Close.
	done      chan struct{}

	beatMu    sync.Mutex
	beatEnded chan struct{} // beatEnded is closed and replaced at the end of each beat, which is one renewal of the lease.
	beatNow   chan struct{} // A value in beatNow asks for a beat at once.
}

// Join registers this replica in etcd, and keeps its lease alive until Close. It fails if etcd can't be reached, or contains the records
// of another program (ErrForeign).
func Join(ctx context.Context, cfg Config, self Replica) (*Session, error) {
	client, err := dial(cfg)
	if err != nil {
		return nil, err
	}

	self.ID = rand.Text()[:10]
	self.PID = os.Getpid()
	self.Since = time.Now().UTC().Truncate(time.Second)
	self.Host, _ = os.Hostname()

	s := &Session{
		keys: keys{cfg, client}, self: self, lost: make(chan struct{}),
		done: make(chan struct{}), beatEnded: make(chan struct{}), beatNow: make(chan struct{}, 1),
	}

	if err := s.checkOwner(ctx); err != nil {
		return nil, errors.Join(err, client.Close())
	}
	if err := s.register(ctx); err != nil {
		return nil, errors.Join(err, client.Close())
	}

	sessionCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	s.stop = stop
	go s.keepAlive(sessionCtx)
	return s, nil
}

// ErrForeign means that the records below the prefix are another program's.
var ErrForeign = errors.New("another alsbot keeps its records there")

// checkOwner returns ErrForeign if the records in etcd belong to an alsbot that has no cluster in common with this replica.
// A store that names no clusters yet belongs to anybody.
func (s *Session) checkOwner(ctx context.Context) error {
	raw, err := s.value(ctx, s.cfg.Prefix+keyClusters)
	if err != nil || raw == nil {
		return err
	}

	var storedClusters []string
	if err := json.Unmarshal(raw, &storedClusters); err != nil {
		return fmt.Errorf("reading %s%s in etcd: %w", s.cfg.Prefix, keyClusters, err)
	}

	isOurs := func(cluster string) bool { return slices.Contains(s.self.Clusters, cluster) }
	if slices.ContainsFunc(storedClusters, isOurs) {
		return nil
	}
	return fmt.Errorf("%w: it looks after %q, and this one after %q. Set another prefix. "+
		"If the clusters of one alsbot were all replaced, run `etcdctl del %s%s`",
		ErrForeign, storedClusters, s.self.Clusters, s.cfg.Prefix, keyClusters)
}

// keepAlive renews the lease three times per lease period, and more often after an error or during an outage, until ctx ends.
func (s *Session) keepAlive(ctx context.Context) {
	defer close(s.done)

	for {
		err := s.beat(ctx)
		if ctx.Err() != nil {
			return
		}

		wait := s.cfg.Lease / 3
		if err != nil || s.outage.Load() != nil {
			wait = min(wait, requestTimeout/4)
		}

		select {
		case <-ctx.Done():
			return
		case <-s.beatNow:
		case <-time.After(wait):
		}
	}
}

// beat renews this replica's lease in etcd once. If the lease has ended, a serving replica loses the store, and a standby registers
// again. After any other failure, a serving replica pauses its writes (an outage), and a later success tries to resume them. At the end,
// beat wakes all callers that wait to learn whether the lease is still alive.
func (s *Session) beat(ctx context.Context) error {
	began := time.Now()
	err := s.renew(ctx)
	if err != nil { // The second try goes to another member of etcd.
		err = s.renew(ctx)
	}

	leaseEnded := errors.Is(err, rpctypes.ErrLeaseNotFound)
	switch {
	case ctx.Err() != nil: // The session is closing.
	case err == nil && s.outage.Load() != nil:
		s.tryToEndOutage()
	case leaseEnded && s.holdsLock():
		s.Lose(fmt.Errorf("%w: its lease ended (store.etcd.lease), as after a long pause or without a connection to etcd", store.ErrLost))
	case leaseEnded:
		err = s.register(ctx)
	case err != nil && s.holdsLock():
		unavailable := fmt.Errorf("%w, nothing was written: %w", store.ErrUnavailable, explain(err))
		s.outage.CompareAndSwap(nil, &outage{err: unavailable, since: began})
	}

	s.beatMu.Lock()
	close(s.beatEnded)
	s.beatEnded = make(chan struct{})
	s.beatMu.Unlock()
	return err
}

// Current returns nil while this replica's lease is certain to be alive, so that no other replica can have changed the store. If the lease
// may have ended, Current first waits for a renewal (a beat). So a process that was paused notices the loss of its lock before it does
// anything.
func (s *Session) Current() error {
	const maxBeats = 2 // The first beat may have begun before the pause.
	// Why returns an error once this replica has lost the store.
	for beats := 0; s.Why() == nil && s.leaseMayHaveEnded(); beats++ {
		// If etcd is known to be unreachable, don't wait, because Slack expects a quick answer.
		if beats == maxBeats || s.Ready() != nil {
			return fmt.Errorf("%w: no answer from etcd for longer than store.etcd.lease, so another replica may serve", store.ErrUnavailable)
		}
		if err := s.awaitBeat(); err != nil {
			return err
		}
	}

	return s.Why()
}

// awaitBeat asks for a renewal of the lease (a beat) at once, and waits until the next renewal ends, which may have begun earlier.
// It returns store.ErrClosed if the session is closed meanwhile.
func (s *Session) awaitBeat() error {
	s.beatMu.Lock()
	beatEnded := s.beatEnded
	s.beatMu.Unlock()

	select {
	case s.beatNow <- struct{}{}:
	default: // A beat was asked for already.
	}

	select {
	case <-beatEnded:
		return nil
	case <-s.done:
		return store.ErrClosed
	}
}

// Close gives up the lock and this replica's registration. Later calls return the result of the first call.
func (s *Session) Close() error {
	s.closeOnce.Do(func() { s.closeErr = s.leave() })
	return s.closeErr
}

// leave stops the renewals, revokes the lease, and closes the client. The client is closed even if the revocation fails.
func (s *Session) leave() error {
	s.stop()
	<-s.done

	err := s.revokeLease()
	if closeErr := s.client.Close(); !errors.Is(closeErr, context.Canceled) {
		return errors.Join(err, closeErr)
	}
	return err
}

// revokeLease ends the lease, which deletes the lock and this replica's registration. A failure is no error if the lease has ended
// already, or if this replica has lost the store.
func (s *Session) revokeLease() error {
	_, err := withTimeout(context.Background(), func(ctx context.Context) (*clientv3.LeaseRevokeResponse, error) {
		return s.client.Revoke(ctx, s.leaseID())
	})

	nothingToGiveBack := errors.Is(err, rpctypes.ErrLeaseNotFound) || s.Why() != nil
	if err == nil || nothingToGiveBack {
		return nil
	}
	return fmt.Errorf("giving back the lock: %w; it ends by itself after store.etcd.lease", explain(err))
}
