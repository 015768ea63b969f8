package etcd

import (
	"bytes"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
)

// A transaction that is too large for one request goes through a journal. Its changes are written to journal/N in pieces, and the
// request that writes the last piece also writes the key journal. That request commits the transaction. The changes are then applied,
// and the request with the last of them removes the journal. A replica that takes over applies a committed journal, and removes an
// incomplete journal.

// maxPiece is how many bytes of a journal one key contains.
const maxPiece = 1 << 20

// commitByJournal commits a transaction that is too large for one etcd request. It first writes the changes in pieces to separate keys,
// the journal. The last request also writes the number of pieces, which commits the transaction. Only then are the changes applied to
// the records, and another replica can finish that after a crash. The caller holds mu.
func (s *Session) commitByJournal(changes []change) error {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(changes); err != nil {
		return err
	}

	for n := 0; ; n++ {
		piece := encoded.Next(maxPiece)
		ops := []clientv3.Op{clientv3.OpPut(s.pieceKey(n), string(piece))}
		isLast := encoded.Len() == 0
		if isLast {
			ops = append(ops, clientv3.OpPut(s.cfg.Prefix+keyJournal, strconv.Itoa(n+1)))
		}

		err := s.write(ops)
		switch {
		case isLast && errors.Is(err, errUnsure):
			// The journal may be committed, but the caller gets an error. So the journal must be removed before the next write.
			s.pending = [][]clientv3.Op{{s.dropJournal()}}
			return err
		case err != nil: // The pieces so far aren't a valid journal, and the next journal overwrites them.
			return s.asNothingWritten(err)
		case isLast:
			s.pending = s.splitIntoRequests(changes)
			_ = s.sendPending() // The transaction is committed. If applying it fails, that is retried before the next write.
			return nil
		}
	}
}

// asNothingWritten returns the error for a transaction that certainly isn't committed, although one of its requests failed with err.
// If err says that the outcome is unknown, it is replaced by the error of the outage, which says that nothing was written.
func (s *Session) asNothingWritten(err error) error {
	if current := s.outage.Load(); current != nil && errors.Is(err, errUnsure) {
		return current.err
	}
	return err
}

// pieceKey returns the key of piece n of the journal.
func (k *keys) pieceKey(n int) string {
	return fmt.Sprintf("%s%s/%06d", k.cfg.Prefix, keyJournal, n)
}

// dropJournal returns the operation that deletes the journal's mark and all its pieces.
func (k *keys) dropJournal() clientv3.Op {
	return clientv3.OpDelete(k.cfg.Prefix+keyJournal, clientv3.WithPrefix())
}

// splitIntoRequests divides the changes of a large transaction into requests that fit etcd's limits. The last request also removes the
// journal, the copy of these changes from which another replica could finish them after a crash.
func (k *keys) splitIntoRequests(changes []change) (requests [][]clientv3.Op) {
	var ops []clientv3.Op
	size := 0
	for _, c := range changes {
		changeSize := len(c.Key) + len(c.Value)
		if len(ops) == maxOps || size+changeSize > maxBytes {
			requests = append(requests, ops)
			ops = nil
			size = 0
		}
		ops = append(ops, c.op())
		size += changeSize
	}

	ops = append(ops, k.dropJournal())
	return append(requests, ops)
}

// takeOver prepares the first write of a replica that got the lock. It reads the number of the last write, and records which clusters
// the store belongs to. The previous holder may have left a journal, which is a large transaction stored in pieces. takeOver applies a
// committed journal, and removes an incomplete one. The caller holds mu.
func (s *Session) takeOver() error {
	if err := s.loadSequence(); err != nil {
		return err
	}

	clusters, err := json.Marshal(s.self.Clusters)
	if err != nil {
		return err
	}
	if err := s.write([]clientv3.Op{clientv3.OpPut(s.cfg.Prefix+keyClusters, string(clusters))}); err != nil {
		return err
	}

	changes, err := s.readJournal()
	if err != nil {
		return err
	}

	s.pending = s.splitIntoRequests(changes)
	return s.sendPending()
}

// loadSequence reads the number of the last write from etcd. In a new store, it creates the sequence key instead. The caller holds mu.
func (s *Session) loadSequence() error {
	key := s.cfg.Prefix + keySequence
	resp, err := withTimeout(context.Background(), func(ctx context.Context) (*clientv3.TxnResponse, error) {
		isMissing := clientv3.Compare(clientv3.CreateRevision(key), "=", 0)
		return s.client.Txn(ctx).If(isMissing).Then(clientv3.OpPut(key, "0")).Else(clientv3.OpGet(key)).Commit()
	})
	if err != nil {
		return explain(err)
	}
	if resp.Succeeded { // The key was missing.
		return nil
	}

	kv := resp.Responses[0].GetResponseRange().Kvs[0]
	if s.sequence, err = strconv.ParseInt(string(kv.Value), 10, 64); err != nil {
		return fmt.Errorf("%w: %s in etcd is %q", store.ErrDamaged, key, kv.Value)
	}

	s.tried = s.sequence
	return nil
}

// readJournal returns the changes of a large transaction that was committed to etcd in pieces (the journal), but may not be fully applied.
// It returns nil if there is no such transaction. The journal's own key marks the commit, and contains the number of pieces.
func (s *Session) readJournal() ([]change, error) {
	mark, err := s.value(context.Background(), s.cfg.Prefix+keyJournal)
	if err != nil || mark == nil {
		return nil, err
	}

	damaged := func(cause error) error {
		return fmt.Errorf("%w: the journal %s%s in etcd can't be read (%w)", store.ErrDamaged, s.cfg.Prefix, keyJournal, cause)
	}

	pieceCount, err := strconv.Atoi(string(mark))
	if err != nil {
		return nil, damaged(err)
	}

	var encoded bytes.Buffer
	for i := range pieceCount {
		piece, err := s.value(context.Background(), s.pieceKey(i))
		if err != nil {
			return nil, err
		}
		encoded.Write(piece)
	}

	var changes []change
	if err := gob.NewDecoder(&encoded).Decode(&changes); err != nil {
		return nil, damaged(err)
	}
	return changes, nil
}
