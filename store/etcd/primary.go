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

// Open opens the store, once this replica holds the lock (after Serve). The store reads from a local copy at path. If output is nil, the
// output of commands is kept in etcd too.
func (s *Session) Open(path string, output store.Output, opts ...store.Option) (store.Store, error) {
	if output == nil {
		output = &blobs{s: s}
	}
	return store.OpenMirror(path, s, output, opts...)
}

// change is the new state of one key in etcd: its value, or Absent if it is deleted. The journal stores changes in gob encoding.
type change struct {
	Key    string
	Value  []byte
	Absent bool
}

// op returns the operation that makes the change.
func (c change) op() clientv3.Op {
	if c.Absent {
		return clientv3.OpDelete(c.Key)
	}
	return clientv3.OpPut(c.Key, string(c.Value))
}

// dataKey returns the key of a record. The bucket's name is escaped, because it may contain any byte.
func (k *keys) dataKey(bucket, key string) string {
	return k.cfg.Prefix + keyData + url.PathEscape(bucket) + "/" + key
}

// ownKeys returns the prefix of the keys of the store's internal buckets.
func (k *keys) ownKeys() string { return k.cfg.Prefix + keyData + url.PathEscape(ownBuckets) }

// Commit writes a transaction to etcd. It uses one request if both the changes and their undoing fit into one. Otherwise it stores the
// changes in pieces first (the journal), so that they still apply all or not at all. If the outcome of the request is unknown, Commit
// returns an error, and the changes are undone before the next write.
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
		todo[i] = change{Key: key, Value: c.New, Absent: c.New == nil}
		undo[i] = change{Key: key, Value: c.Old, Absent: c.Old == nil}.op()
		size += len(key) + max(len(c.Old), len(c.New))
	}

	if len(todo) > maxOps || size > maxBytes {
		return s.commitByJournal(todo)
	}

	ops := make([]clientv3.Op, len(todo))
	for i, c := range todo {
		ops[i] = c.op()
	}

	err := s.write(ops)
	if errors.Is(err, errUnsure) {
		s.pending = [][]clientv3.Op{undo}
	}
	return err
}

// prepare must precede a new write. It waits until etcd accepts writes. It then sends what earlier writes left pending: the rest of a
// large transaction, or the undoing of one whose outcome is unknown. The caller holds mu.
func (s *Session) prepare() error {
	if err := s.awaitWritable(); err != nil {
		return err
	}
	return s.sendPending()
}

// loadPage is how many records Load asks for at once. Each may contain 1 MiB.
const loadPage = 200

// Load finishes what the last holder of the lock left undone, and calls put for every record, in order. The records can't change
// meanwhile, because this replica holds the lock.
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

		// The store's internal keys sort first, and a copy writes them last. If they are missing, the copy is incomplete.
		hasFirstRecord := from == prefix && len(resp.Kvs) > 0
		if hasFirstRecord && !strings.HasPrefix(string(resp.Kvs[0].Key), s.ownKeys()) {
			return fmt.Errorf("%w: a copy into it was cut off; run `alsbot store copy` again", store.ErrDamaged)
		}

		for _, kv := range resp.Kvs {
			path := strings.TrimPrefix(string(kv.Key), prefix)
			if err := putRecord(put, path, kv.Value); err != nil {
				return fmt.Errorf("reading %q in etcd: %w", kv.Key, err)
			}
		}

		if !resp.More {
			return nil
		}

		lastKey := resp.Kvs[len(resp.Kvs)-1].Key
		from = string(lastKey) + "\x00" // This is the smallest key after lastKey.
	}
}

// putRecord passes one record to put. path is the record's key in etcd below data/: the escaped bucket, a slash and the key.
func putRecord(put func(bucket, key string, value []byte) error, path string, value []byte) error {
	escaped, key, _ := strings.Cut(path, "/")
	bucket, err := url.PathUnescape(escaped)
	if err != nil {
		return err
	}
	return put(bucket, key, value)
}
