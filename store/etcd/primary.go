package etcd

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
)

// Open opens the store once Serve has returned. It reads from a copy at path.
// Output goes to blobs in etcd unless output names another place.
func (s *Session) Open(path string, output store.Output, opts ...store.Option) (store.Store, error) {
	if output == nil {
		output = &blobs{s: s}
	}
	return store.OpenMirror(path, s, output, opts...)
}

// change is one record's change in etcd's own words.
type change struct {
	Key    string
	Value  []byte
	Absent bool
}

func (c change) op() clientv3.Op {
	if c.Absent {
		return clientv3.OpDelete(c.Key)
	}
	return clientv3.OpPut(c.Key, string(c.Value))
}

// dataKey returns the key of a record. A bucket's name may have any byte.
func (k *keys) dataKey(bucket, key string) string {
	return k.cfg.Prefix + keyData + url.PathEscape(bucket) + "/" + key
}

// ownKeys returns how the keys of the store's own buckets begin.
func (k *keys) ownKeys() string { return k.cfg.Prefix + keyData + url.PathEscape(ownBuckets) }

// Commit writes a transaction: in one request if it and what would take it back
// fit in, and by the journal otherwise.
func (s *Session) Commit(changes []store.Change) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.prepare(); err != nil {
		return err
	}

	todo := make([]change, len(changes))
	undo := make([]clientv3.Op, len(changes))
	size := 0
	for i, c := range changes {
		key := s.dataKey(c.Bucket, c.Key)
		todo[i] = change{key, c.New, c.New == nil}
		undo[i] = change{key, c.Old, c.Old == nil}.op()
		size += len(key) + max(len(c.Old), len(c.New))
	}

	if len(todo) > maxOps || size > maxBytes {
		return s.journal(todo)
	}

	ops := make([]clientv3.Op, len(todo))
	for i, c := range todo {
		ops[i] = c.op()
	}

	err := s.write(ops)
	if errors.Is(err, errUnsure) {
		s.left = [][]clientv3.Op{undo}
	}
	return err
}

// prepare makes sure that nothing is left to write, and that etcd takes writes.
// The caller holds mu.
func (s *Session) prepare() error {
	if err := s.writable(); err != nil {
		return err
	}
	return s.settle()
}

// loadPage is how many records Load asks for at once. Each may have 1 MiB.
const loadPage = 200

// Load finishes what the last holder of the lock has left, and reads every
// record. No one else writes: we have the lock.
func (s *Session) Load(put func(bucket, key string, value []byte) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.takeOver(); err != nil {
		return err
	}

	prefix := s.cfg.Prefix + keyData
	end := clientv3.GetPrefixRangeEnd(prefix)
	for from := prefix; ; {
		resp, err := s.get(context.Background(), from, clientv3.WithRange(end), clientv3.WithLimit(loadPage))
		if err != nil {
			return err
		}

		// The store's own keys sort first.
		if from == prefix && len(resp.Kvs) > 0 && !strings.HasPrefix(string(resp.Kvs[0].Key), s.ownKeys()) {
			return fmt.Errorf("%w: a copy into it was cut off; run `alsbot store copy` again", store.ErrDamaged)
		}

		for _, kv := range resp.Kvs {
			escaped, key, _ := strings.Cut(strings.TrimPrefix(string(kv.Key), prefix), "/")
			bucket, err := url.PathUnescape(escaped)
			if err == nil {
				err = put(bucket, key, kv.Value)
			}
			if err != nil {
				return fmt.Errorf("reading %q in etcd: %w", kv.Key, err)
			}
		}

		if !resp.More {
			return nil
		}

		from = string(resp.Kvs[len(resp.Kvs)-1].Key) + "\x00"
	}
}
