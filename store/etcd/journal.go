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

// A transaction that is too large for one request goes through a journal: its
// changes are written to journal/N in pieces, and the request that writes the
// last piece also writes the key journal. With that the transaction counts.
// Then the changes are made, and the journal is removed with the last of them.
// Whoever takes over finishes a journal that counts, and removes one that
// doesn't.

// maxPiece is how much of a journal one key holds.
const maxPiece = 1 << 20

// journal commits a large transaction by writing it to the journal, and then applies it. The caller holds mu.
func (s *Session) journal(todo []change) error {
	var all bytes.Buffer
	if err := gob.NewEncoder(&all).Encode(todo); err != nil {
		return err
	}

	for n := 0; ; n++ {
		ops := []clientv3.Op{clientv3.OpPut(s.pieceKey(n), string(all.Next(maxPiece)))}
		last := all.Len() == 0
		if last {
			ops = append(ops, clientv3.OpPut(s.cfg.Prefix+keyJournal, strconv.Itoa(n+1)))
		}

		err := s.write(ops)
		switch {
		case err != nil && last && errors.Is(err, errUnsure):
			s.left = [][]clientv3.Op{{s.dropJournal()}}
			return err
		case err != nil: // The pieces so far aren't a valid journal, and the next journal overwrites them.
			return s.refused(err)
		case last:
			s.left = s.pieces(todo)
			_ = s.settle() // The transaction is committed. If applying it fails, that is retried before the next write.
			return nil
		}
	}
}

// refused returns the error of a transaction that surely doesn't count, though
// the outcome of one of its requests may be unknown.
func (s *Session) refused(err error) error {
	if t := s.trouble.Load(); t != nil && errors.Is(err, errUnsure) {
		return t.err
	}
	return err
}

func (k *keys) pieceKey(n int) string {
	return fmt.Sprintf("%s%s/%06d", k.cfg.Prefix, keyJournal, n)
}

func (k *keys) dropJournal() clientv3.Op {
	return clientv3.OpDelete(k.cfg.Prefix+keyJournal, clientv3.WithPrefix())
}

// pieces divides changes into requests. The last one removes the journal.
func (k *keys) pieces(todo []change) (all [][]clientv3.Op) {
	var ops []clientv3.Op
	size := 0
	for _, c := range todo {
		more := len(c.Key) + len(c.Value)
		if len(ops) == maxOps || size+more > maxBytes {
			all = append(all, ops)
			ops = nil
			size = 0
		}
		ops = append(ops, c.op())
		size += more
	}

	return append(all, append(ops, k.dropJournal()))
}

// takeOver reads the sequence number, notes whose records these are and deals
// with a journal. The caller holds mu.
func (s *Session) takeOver() error {
	sequence := s.cfg.Prefix + keySequence
	resp, err := within(context.Background(), func(ctx context.Context) (*clientv3.TxnResponse, error) {
		return s.client.Txn(ctx).If(clientv3.Compare(clientv3.CreateRevision(sequence), "=", 0)).
			Then(clientv3.OpPut(sequence, "0")).
			Else(clientv3.OpGet(sequence)).Commit()
	})
	if err != nil {
		return explain(err)
	}

	if !resp.Succeeded {
		kv := resp.Responses[0].GetResponseRange().Kvs[0]
		if s.sequence, err = strconv.ParseInt(string(kv.Value), 10, 64); err != nil {
			return fmt.Errorf("%w: %s in etcd is %q", store.ErrDamaged, sequence, kv.Value)
		}
		s.tried = s.sequence
	}

	clusters, err := json.Marshal(s.self.Clusters)
	if err != nil {
		return err
	}
	if err := s.write([]clientv3.Op{clientv3.OpPut(s.cfg.Prefix+keyClusters, string(clusters))}); err != nil {
		return err
	}

	todo, err := s.readJournal()
	if err != nil {
		return err
	}

	s.left = s.pieces(todo)
	return s.settle()
}

// readJournal returns the changes of a journal that counts, or none.
func (s *Session) readJournal() (todo []change, err error) {
	mark, err := s.value(context.Background(), s.cfg.Prefix+keyJournal)
	if mark == nil {
		return nil, err
	}

	n, err := strconv.Atoi(string(mark))
	var all bytes.Buffer
	for i := 0; i < n && err == nil; i++ {
		piece, err := s.value(context.Background(), s.pieceKey(i))
		if err != nil {
			return nil, err
		}
		all.Write(piece)
	}

	if err == nil {
		err = gob.NewDecoder(&all).Decode(&todo)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: the journal %s%s in etcd can't be read (%w)", store.ErrDamaged, s.cfg.Prefix, keyJournal, err)
	}
	return todo, nil
}
