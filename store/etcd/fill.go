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

// Fill writes the records of a snapshot file into etcd, reads them back and compares them. It returns the number of records. This
// replica must hold the lock. Before the records, Fill calls output, which copies the output of commands. If etcd contains a store
// already, Fill returns ErrNotEmpty or, with replace, removes that store's records. If Fill is interrupted, nobody can open the
// incomplete store, and the next Fill replaces it.
func (s *Session) Fill(snapshot string, replace bool, output func(store.Output) error) (records int, err error) {
	db, err := bolt.Open(snapshot, 0o600, &bolt.Options{ReadOnly: true})
	if err != nil {
		return 0, err
	}
	defer db.Close() //nolint:errcheck // it was only read from

	if err := s.deleteRecords(replace); err != nil {
		return 0, err
	}
	if err := output(&blobs{s: s}); err != nil {
		return 0, err
	}

	err = db.View(func(tx *bolt.Tx) error {
		if records, err = s.writeRecords(tx); err != nil {
			return err
		}
		return s.compare(tx, records)
	})

	return records, err
}

// ownBuckets is the prefix of the names of the store's internal buckets. They contain the schema number, without which no store can be
// opened. So that number is removed first and written last.
const ownBuckets = "\x00"

// deleteRecords removes all records from etcd, before a snapshot is copied in. Without replace, it returns ErrNotEmpty if etcd contains
// a complete store.
func (s *Session) deleteRecords(replace bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	// This replica has just got the lock, so it first finishes what the previous holder left undone.
	if err := s.takeOver(); err != nil {
		return err
	}

	if !replace { // Only a complete store has internal records, because they are written last.
		resp, err := s.get(context.Background(), s.ownKeys(), clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err != nil {
			return err
		}
		if resp.Count > 0 {
			return ErrNotEmpty
		}
	}

	return s.write([]clientv3.Op{clientv3.OpDelete(s.cfg.Prefix+keyData, clientv3.WithPrefix())})
}

// writeRecords writes all records of the snapshot tx to etcd in batches, and returns their number. The store's internal buckets, which
// contain the schema number, come last. So an interrupted copy can't be opened as a store.
func (s *Session) writeRecords(tx *bolt.Tx) (records int, err error) {
	var batch, internal []store.Change
	batchBytes := 0
	flush := func() error {
		err := s.Commit(batch)
		batch = batch[:0]
		batchBytes = 0
		return err
	}

	err = tx.ForEach(func(bucket []byte, b *bolt.Bucket) error {
		return b.ForEach(func(key, value []byte) error {
			records++
			c := store.Change{Bucket: string(bucket), Key: string(key), New: value}
			if bytes.HasPrefix(bucket, []byte(ownBuckets)) {
				internal = append(internal, c)
				return nil
			}

			if len(batch) == maxOps || batchBytes+len(value) > maxBytes/2 {
				if err := flush(); err != nil {
					return err
				}
			}

			batch = append(batch, c)
			batchBytes += len(key) + len(value)
			return nil
		})
	})
	if err != nil {
		return records, err
	}

	if err := flush(); err != nil {
		return records, err
	}
	return records, s.Commit(internal)
}

// compare reads all records from etcd, and returns ErrDamaged unless they are those of the snapshot tx. written is their expected number.
func (s *Session) compare(tx *bolt.Tx, written int) error {
	loaded := 0
	err := s.Load(func(bucket, key string, value []byte) error {
		loaded++
		b := tx.Bucket([]byte(bucket))
		if b == nil || !bytes.Equal(b.Get([]byte(key)), value) {
			return fmt.Errorf("%w: it isn't what was written", store.ErrDamaged)
		}
		return nil
	})
	if err != nil {
		return err
	}

	if loaded != written {
		return fmt.Errorf("%w: etcd returned %d records of %d", store.ErrDamaged, loaded, written)
	}
	return nil
}
