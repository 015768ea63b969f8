package etcd

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	bolt "go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
)

// ErrNotEmpty means that there are records that Fill would replace.
var ErrNotEmpty = errors.New("the store in etcd has records already")

// Fill writes the records of a snapshot into etcd, reads them back and compares
// them. This replica must hold the lock. Fill first calls output, which copies
// the output of commands. Records that are there already are an error
// (ErrNotEmpty) or, with replace, removed. If Fill is cut off, nobody can open
// what it leaves, and the next Fill replaces it.
func (s *Session) Fill(snapshot string, replace bool, output func(store.Output) error) (records int, err error) {
	db, err := bolt.Open(snapshot, 0o600, &bolt.Options{ReadOnly: true})
	if err != nil {
		return 0, err
	}
	defer db.Close() //nolint:errcheck // it was only read from

	if err := s.empty(replace); err != nil {
		return 0, err
	}
	if err := output(&blobs{s: s}); err != nil {
		return 0, err
	}

	err = db.View(func(tx *bolt.Tx) error {
		if records, err = s.fill(tx); err != nil {
			return err
		}
		return s.compare(tx, records)
	})

	return records, err
}

// ownBuckets is how the names of the store's own buckets begin. The number of its
// schema is there, without which no store can be opened: it is removed first and
// written last.
const ownBuckets = "\x00"

// empty removes all records. Without replace, it returns ErrNotEmpty if etcd has a complete store.
func (s *Session) empty(replace bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.takeOver(); err != nil {
		return err
	}

	own := s.ownKeys()
	all := s.cfg.Prefix + keyData
	if !replace {
		resp, err := s.get(context.Background(), own, clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err != nil {
			return err
		}
		if resp.Count > 0 {
			return ErrNotEmpty
		}
	}

	return s.write([]clientv3.Op{clientv3.OpDelete(all, clientv3.WithPrefix())})
}

// fill writes all records of a snapshot in batches, the store's own buckets last, and returns their number.
func (s *Session) fill(tx *bolt.Tx) (records int, err error) {
	var batch, own []store.Change
	size := 0
	flush := func() error {
		err := s.Commit(batch)
		batch = batch[:0]
		size = 0
		return err
	}

	err = tx.ForEach(func(bucket []byte, b *bolt.Bucket) error {
		return b.ForEach(func(key, value []byte) error {
			records++
			c := store.Change{Bucket: string(bucket), Key: string(key), New: value}
			if bytes.HasPrefix(bucket, []byte(ownBuckets)) {
				own = append(own, c)
				return nil
			}

			if len(batch) == maxOps || size+len(value) > maxBytes/2 {
				if err := flush(); err != nil {
					return err
				}
			}

			batch = append(batch, c)
			size += len(key) + len(value)
			return nil
		})
	})
	if err == nil {
		err = flush()
	}
	if err == nil {
		err = s.Commit(own)
	}

	return records, err
}

// compare returns an error unless etcd has the same records.
func (s *Session) compare(tx *bolt.Tx, records int) error {
	n := 0
	err := s.Load(func(bucket, key string, value []byte) error {
		n++
		if b := tx.Bucket([]byte(bucket)); b == nil || !bytes.Equal(b.Get([]byte(key)), value) {
			return fmt.Errorf("%w: it isn't what was written", store.ErrDamaged)
		}
		return nil
	})
	if err == nil && n != records {
		err = fmt.Errorf("%w: etcd returned %d records of %d", store.ErrDamaged, n, records)
	}

	return err
}
