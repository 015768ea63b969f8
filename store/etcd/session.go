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
	Clusters []string  `json:"clusters"` // Clusters has the addresses of the cores that the replica manages.
	Serves   bool      `json:"serves"`   // Serves is filled in by Replicas.
}

// Session is a replica's place among the others. Join opens it, Serve waits
// until this replica is the one that serves, and Open opens the store.
type Session struct {
	term
	writer

	stop   context.CancelFunc
	close  sync.Once
	closed error // closed is the result of Close.
	done   chan struct{}

	beating sync.Mutex
	beaten  chan struct{} // beaten is closed and replaced at the end of each beat.
	poke    chan struct{} // A value in poke asks for a beat now.
}

// Join makes this replica known to the others. It fails if etcd can't be
// reached, or holds the records of another program (ErrForeign).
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
		done: make(chan struct{}), beaten: make(chan struct{}), poke: make(chan struct{}, 1),
	}
	err = s.checkOwner(ctx)
	if err == nil {
		err = s.register(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, client.Close())
	}

	living, stop := context.WithCancel(context.WithoutCancel(ctx))
	s.stop = stop
	go s.live(living)
	return s, nil
}

// ErrForeign means that the records below the prefix are another program's.
var ErrForeign = errors.New("another alsbot keeps its records there")

func (s *Session) checkOwner(ctx context.Context) error {
	raw, err := s.value(ctx, s.cfg.Prefix+keyClusters)
	if raw == nil {
		return err
	}

	var theirs []string
	if err := json.Unmarshal(raw, &theirs); err != nil {
		return fmt.Errorf("reading %s%s in etcd: %w", s.cfg.Prefix, keyClusters, err)
	}
	if slices.ContainsFunc(theirs, func(c string) bool { return slices.Contains(s.self.Clusters, c) }) {
		return nil
	}
	return fmt.Errorf("%w: it looks after %q, and this one after %q. Set another prefix. If the clusters of one alsbot were all replaced, run `etcdctl del %s%s`",
		ErrForeign, theirs, s.self.Clusters, s.cfg.Prefix, keyClusters)
}

// live keeps the lease alive until ctx ends.
func (s *Session) live(ctx context.Context) {
	defer close(s.done)

	for {
		err := s.beat(ctx)
		if ctx.Err() != nil {
			return
		}

		wait := s.cfg.Lease / 3
		if err != nil || s.trouble.Load() != nil {
			wait = min(wait, patience/4)
		}

		select {
		case <-ctx.Done():
			return
		case <-s.poke:
		case <-time.After(wait):
		}
	}
}

// beat renews the lease. If the lease has ended, a serving replica loses the store, and a standby registers again.
func (s *Session) beat(ctx context.Context) error {
	began := time.Now()
	err := s.renew(ctx)
	if err != nil { // the second try goes to another member of etcd
		err = s.renew(ctx)
	}

	switch {
	case ctx.Err() != nil:
	case err == nil && s.trouble.Load() != nil:
		s.recover()
	case errors.Is(err, rpctypes.ErrLeaseNotFound) && s.lock.Load() != 0:
		s.Lose(fmt.Errorf("%w: its lease ended (store.etcd.lease), as after a long pause or without a connection to etcd", store.ErrLost))
	case errors.Is(err, rpctypes.ErrLeaseNotFound):
		err = s.register(ctx)
	case err != nil && s.lock.Load() != 0:
		bad := fmt.Errorf("%w, nothing was written: %w", store.ErrUnavailable, explain(err))
		s.trouble.CompareAndSwap(nil, &trouble{bad, began})
	}

	s.beating.Lock()
	close(s.beaten)
	s.beaten = make(chan struct{})
	s.beating.Unlock()
	return err
}

// Current returns nil while the lease surely lives. After a pause it first asks
// etcd, so a process that stood still notices before it does anything.
func (s *Session) Current() error {
	for beats := 0; s.Why() == nil && clock() >= time.Duration(s.until.Load()); beats++ {
		// The first beat may have begun before the pause. If etcd is known to be unreachable, don't wait, because Slack expects a
		// quick answer.
		if beats == 2 || s.Ready() != nil {
			return fmt.Errorf("%w: no answer from etcd for longer than store.etcd.lease, so another replica may serve", store.ErrUnavailable)
		}

		s.beating.Lock()
		beaten := s.beaten
		s.beating.Unlock()
		select {
		case s.poke <- struct{}{}:
		default:
		}

		select {
		case <-beaten:
		case <-s.done:
			return store.ErrClosed
		}
	}

	return s.Why()
}

// Close gives the lock back and leaves.
func (s *Session) Close() error {
	s.close.Do(func() { s.closed = s.leave() })
	return s.closed
}

func (s *Session) leave() error {
	s.stop()
	<-s.done
	_, err := within(context.Background(), func(ctx context.Context) (*clientv3.LeaseRevokeResponse, error) {
		return s.client.Revoke(ctx, s.leaseID())
	})
	if errors.Is(err, rpctypes.ErrLeaseNotFound) || s.Why() != nil {
		err = nil
	}
	if err != nil {
		err = fmt.Errorf("giving back the lock: %w; it ends by itself after store.etcd.lease", explain(err))
	}
	if e := s.client.Close(); !errors.Is(e, context.Canceled) {
		err = errors.Join(err, e)
	}

	return err
}
