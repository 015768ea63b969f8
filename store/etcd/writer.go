package etcd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
)

// These stay well below etcd's own limits for one request: 128 operations and
// 1.5 MiB.
const (
	maxOps   = 100
	maxBytes = 5 << 18 // 1.25 MiB is enough for the longest value.
)

// attemptTimeout is how long one attempt of a write or a renewal may take, so that several attempts fit into requestTimeout.
const attemptTimeout = requestTimeout / 3

// writer holds the state that the writes of a session share. Each write raises the sequence key, on condition that the key still has
// the expected number. So a request that arrives late, after its caller gave up, changes nothing.
type writer struct {
	mu       sync.Mutex
	sequence int64 // sequence is the value of the sequence key, unless a write with an unknown outcome raised it.
	tried    int64 // tried is the highest number that was sent.
	// pending contains the requests that must be written before anything else: the rest of a large transaction, or the undoing of a
	// transaction whose outcome is unknown.
	pending [][]clientv3.Op

	outage atomic.Pointer[outage] // outage says why nothing can be written now, or is nil.
}

// outage keeps a session from writing until tryToEndOutage finds that etcd accepts writes again.
type outage struct {
	err   error
	since time.Time
}

// Ready returns nil while etcd accepts writes. It ignores an outage that is younger than requestTimeout, such as the election of a new
// leader, because writes wait that long.
func (s *Session) Ready() error {
	if err := s.Why(); err != nil {
		return err
	}
	if current := s.outage.Load(); current != nil && time.Since(current.since) > requestTimeout {
		return current.err
	}
	return nil
}

// awaitWritable waits until etcd accepts writes again after a failure (an outage). It returns an error if the outage lasts longer than
// requestTimeout, or if this replica has lost the store. The caller holds mu, which is released during the wait.
func (s *Session) awaitWritable() error {
	for s.outage.Load() != nil {
		if err := s.Ready(); err != nil {
			return err
		}
		s.mu.Unlock() // tryToEndOutage needs the mutex.
		time.Sleep(requestTimeout / 80)
		s.mu.Lock()
	}
	return s.Why()
}

// tryToEndOutage tests whether etcd accepts writes again after a failure. It sends the requests that earlier writes left pending, and then
// an empty write, which tests etcd even if nothing is pending. Other writes may resume only if both succeed.
func (s *Session) tryToEndOutage() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := errors.Join(s.sendPending(), s.write(nil)); err == nil {
		s.outage.Store(nil)
	}
}

// sendPending sends the requests in s.pending, in order, and keeps those that weren't written. The caller holds mu.
func (s *Session) sendPending() error {
	for len(s.pending) > 0 {
		if err := s.write(s.pending[0]); err != nil {
			return err
		}
		s.pending = s.pending[1:]
	}
	return nil
}

// errUnsure is wrapped by the error of a write that may have taken effect.
var errUnsure = errors.New("the outcome is unknown")

// write sends operations as one transaction, which takes effect only while this replica holds the lock. It repeats the request until
// etcd answers, for at most requestTimeout. The caller holds mu.
//
// Each attempt stores a new number in etcd's sequence key, and requires the previous number there. So a late request changes nothing,
// and the stored number shows which attempt took effect. If write fails with errUnsure, the next write decides the outcome: that write
// either finds that this one took effect, or keeps it from ever taking effect.
func (s *Session) write(ops []clientv3.Op) error {
	began := time.Now()
	firstAttempt := s.tried + 1 // This is the sequence number of the first attempt.
	var unsure error            // This becomes errUnsure once the outcome of an attempt is unknown.
	for {
		// This replica has lost the store.
		if err := s.Why(); err != nil {
			return err
		}

		s.tried++
		resp, err := s.attempt(ops)
		switch {
		case err == nil && resp.Succeeded:
			s.sequence = s.tried
			return nil
		case err == nil: // etcd answered, but the lock or the sequence number wasn't the expected one.
			stored, err := s.sequenceIn(resp)
			if err != nil {
				s.Lose(err)
				return err
			}
			s.sequence = stored
			if stored >= firstAttempt {
				return nil // An earlier attempt of this write succeeded.
			}
			continue // An earlier write with an unknown outcome succeeded.
		case isFinalRefusal(err):
			return s.beginOutage(err, unsure, began)
		}

		unsure = errUnsure
		if time.Since(began) > requestTimeout {
			return s.beginOutage(err, unsure, began)
		}

		time.Sleep(requestTimeout / 40)
	}
}

// attempt sends ops once, in a transaction that also raises the sequence key to s.tried. The transaction requires that this replica
// holds the lock, and that the sequence key contains s.sequence. If either is false, the response contains both keys instead.
func (s *Session) attempt(ops []clientv3.Op) (*clientv3.TxnResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
	defer cancel()

	lock := s.cfg.Prefix + keyServing
	sequence := s.cfg.Prefix + keySequence
	lockIsOurs := clientv3.Compare(clientv3.CreateRevision(lock), "=", s.lock.Load())
	sequenceIsUnchanged := clientv3.Compare(clientv3.Value(sequence), "=", decimal(s.sequence))
	raiseSequence := clientv3.OpPut(sequence, decimal(s.tried))

	return s.client.Txn(ctx).
		If(lockIsOurs, sequenceIsUnchanged).
		Then(append([]clientv3.Op{raiseSequence}, ops...)...).
		Else(clientv3.OpGet(lock), clientv3.OpGet(sequence)).
		Commit()
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

// sequenceIn returns the number of the last write that took effect, from etcd's response to a write whose conditions were false. It
// returns store.ErrLost unless this replica still holds the lock, and the number comes from one of its own earlier attempts.
func (s *Session) sequenceIn(resp *clientv3.TxnResponse) (int64, error) {
	lock := resp.Responses[0].GetResponseRange()
	sequence := resp.Responses[1].GetResponseRange()
	if len(lock.Kvs) == 0 || lock.Kvs[0].CreateRevision != s.lock.Load() {
		return 0, fmt.Errorf("%w: the lock in etcd is gone, or another replica has it", store.ErrLost)
	}

	if len(sequence.Kvs) == 1 {
		stored, err := strconv.ParseInt(string(sequence.Kvs[0].Value), 10, 64)
		// s.sequence is the last number known to be stored, and s.tried is the highest number that this replica has sent.
		isOurs := stored > s.sequence && stored <= s.tried
		if err == nil && isOurs {
			return stored, nil
		}
	}

	return 0, fmt.Errorf("%w: something else changed %s%s in etcd", store.ErrLost, s.cfg.Prefix, keySequence)
}

// isFinalRefusal reports whether err means that etcd certainly didn't perform the request, and would refuse a repetition too.
func isFinalRefusal(err error) bool {
	for _, known := range []error{
		rpctypes.ErrNoSpace, rpctypes.ErrPermissionDenied, rpctypes.ErrAuthFailed, rpctypes.ErrTooManyOps, rpctypes.ErrRequestTooLarge,
	} {
		if errors.Is(err, known) {
			return true
		}
	}
	return false
}

// beginOutage records that a write, which began at since, failed with err. It returns the error for the caller of that write. unsure is
// errUnsure if the write may have taken effect, and nil otherwise. Further writes aren't sent until tryToEndOutage ends the outage.
func (s *Session) beginOutage(err, unsure error, since time.Time) error {
	kind := store.ErrUnavailable
	if errors.Is(err, rpctypes.ErrNoSpace) {
		kind = store.ErrFull
	}

	cause := explain(err)
	current := &outage{err: fmt.Errorf("%w, nothing was written: %w", kind, cause), since: since}
	s.outage.Store(current)
	if unsure != nil {
		return fmt.Errorf("%w, %w: %w", kind, unsure, cause)
	}
	return current.err
}
