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
	tryFor   = patience / 3
)

// writer holds what the writes of a session share. Each write raises the
// sequence key from the number that it expects there, so that a request that
// arrives late, after its caller had given up, changes nothing.
type writer struct {
	mu       sync.Mutex
	sequence int64 // sequence is the value of the sequence key, unless a write with an unknown outcome raised it.
	tried    int64 // tried is the highest number that was sent.
	// left has what must be written before anything else, one request each:
	// the rest of a large transaction, or what takes a refused one back.
	left [][]clientv3.Op

	trouble atomic.Pointer[trouble] // trouble says why nothing can be written now, or is nil.
}

// trouble keeps a session from writing until recover has found that etcd takes
// writes again.
type trouble struct {
	err   error
	since time.Time
}

// Ready returns nil while etcd takes writes. It overlooks a trouble that is
// younger than patience, such as the choice of a new leader: writes wait as long.
func (s *Session) Ready() error {
	if err := s.Why(); err != nil {
		return err
	}
	if t := s.trouble.Load(); t != nil && time.Since(t.since) > patience {
		return t.err
	}
	return nil
}

// writable waits until etcd takes writes again. It returns an error if the trouble lasts longer than patience. The caller holds mu.
func (s *Session) writable() error {
	for s.trouble.Load() != nil {
		if err := s.Ready(); err != nil {
			return err
		}
		s.mu.Unlock() // recover needs it
		time.Sleep(patience / 80)
		s.mu.Lock()
	}
	return s.Why()
}

// recover writes the pending requests in s.left, and clears s.trouble if etcd accepts them.
func (s *Session) recover() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := errors.Join(s.settle(), s.write(nil)); err == nil {
		s.trouble.Store(nil)
	}
}

// settle sends the pending requests in s.left, in order. The caller holds mu.
func (s *Session) settle() error {
	for len(s.left) > 0 {
		if err := s.write(s.left[0]); err != nil {
			return err
		}
		s.left = s.left[1:]
	}
	return nil
}

// errUnsure is wrapped by the error of a write that may count.
var errUnsure = errors.New("the outcome is unknown")

// write sends operations as one transaction, which counts only while we hold the
// lock. It repeats them until etcd has answered, for at most patience. If it
// fails with errUnsure, the next write decides: either it finds that this one
// counted, or it keeps it from ever counting. The caller holds mu.
func (s *Session) write(ops []clientv3.Op) error {
	began := time.Now()
	first := s.tried + 1 // This is the sequence number of the first attempt.
	var unsure error     // This becomes errUnsure once an attempt has had an unknown outcome.
	for {
		if err := s.Why(); err != nil {
			return err
		}

		s.tried++
		resp, err := s.try(ops)
		switch {
		case err == nil && resp.Succeeded:
			s.sequence = s.tried
			return nil
		case err == nil:
			n, err := s.sequenceIn(resp)
			if err != nil {
				s.Lose(err)
				return err
			}
			s.sequence = n
			if n >= first {
				return nil // An earlier attempt of this write has succeeded.
			}
			continue // An earlier write with an unknown outcome has succeeded.
		case definite(err):
			return s.refuse(err, unsure, began)
		}

		unsure = errUnsure
		if time.Since(began) > patience {
			return s.refuse(err, unsure, began)
		}

		time.Sleep(patience / 40)
	}
}

func (s *Session) try(ops []clientv3.Op) (*clientv3.TxnResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), tryFor)
	defer cancel()
	lock := s.cfg.Prefix + keyServing
	sequence := s.cfg.Prefix + keySequence
	return s.client.Txn(ctx).
		If(clientv3.Compare(clientv3.CreateRevision(lock), "=", s.lock.Load()),
			clientv3.Compare(clientv3.Value(sequence), "=", number(s.sequence))).
		Then(append([]clientv3.Op{clientv3.OpPut(sequence, number(s.tried))}, ops...)...).
		Else(clientv3.OpGet(lock), clientv3.OpGet(sequence)).
		Commit()
}

func number(n int64) string { return strconv.FormatInt(n, 10) }

// sequenceIn returns the sequence number that kept a write from counting, if it is
// one of ours.
func (s *Session) sequenceIn(resp *clientv3.TxnResponse) (int64, error) {
	lock := resp.Responses[0].GetResponseRange()
	sequence := resp.Responses[1].GetResponseRange()
	if len(lock.Kvs) == 0 || lock.Kvs[0].CreateRevision != s.lock.Load() {
		return 0, fmt.Errorf("%w: the lock in etcd is gone, or another replica has it", store.ErrLost)
	}

	if len(sequence.Kvs) == 1 {
		if n, err := strconv.ParseInt(string(sequence.Kvs[0].Value), 10, 64); err == nil && n > s.sequence && n <= s.tried {
			return n, nil
		}
	}

	return 0, fmt.Errorf("%w: something else changed %s%s in etcd", store.ErrLost, s.cfg.Prefix, keySequence)
}

// definite reports whether etcd has surely not done what it was asked for, and
// won't do it if it is asked again.
func definite(err error) bool {
	for _, known := range []error{
		rpctypes.ErrNoSpace, rpctypes.ErrPermissionDenied, rpctypes.ErrAuthFailed, rpctypes.ErrTooManyOps, rpctypes.ErrRequestTooLarge,
	} {
		if errors.Is(err, known) {
			return true
		}
	}
	return false
}

// refuse turns the error of a write into one for its callers. Until recover
// ends the trouble, further writes get an answer at once.
func (s *Session) refuse(err, unsure error, since time.Time) error {
	kind := store.ErrUnavailable
	if errors.Is(err, rpctypes.ErrNoSpace) {
		kind = store.ErrFull
	}

	cause := explain(err)
	t := &trouble{fmt.Errorf("%w, nothing was written: %w", kind, cause), since}
	s.trouble.Store(t)
	if unsure != nil {
		return fmt.Errorf("%w, %w: %w", kind, unsure, cause)
	}
	return t.err
}
