package store

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"

	bolt "go.etcd.io/bbolt"
)

// Primary holds the authoritative records of which a mirror is a copy, and the right to change them. One mirror uses it at a time.
type Primary interface {
	// Load calls put for every record, in order.
	Load(put func(bucket, key string, value []byte) error) error
	// Commit makes all changes durable, or none. If it returns an error, the
	// changes don't count, and won't later.
	Commit(changes []Change) error
	// Current returns nil if no other process can have changed the records.
	// Otherwise it returns ErrUnavailable or ErrLost, wrapped.
	Current() error
	// Ready is Store.Ready.
	Ready() error
	// Lose reports that the mirror may no longer contain all records of the primary.
	Lose(why error)
	// Close gives the right to change the records back.
	Close() error
}

// Change is one record before and after a transaction. A nil slice means that
// the record doesn't exist.
type Change struct {
	Bucket, Key string
	Old, New    []byte
}

// record names a key.
type record struct{ bucket, key string }

// OpenMirror opens a store whose records are kept in primary, a remote store such as etcd. Its long output (blobs) is kept in output.
// The store reads from a local copy at path, which no other process may use: OpenMirror replaces that file, and Close removes it.
// primary and output are closed with the store, or at once if OpenMirror fails.
func OpenMirror(path string, primary Primary, output Output, opts ...Option) (Store, error) {
	set := newSettings(opts)
	set.primary = primary
	s, err := openMirror(path, set, output)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("loading the store: %w", err), output.Close(), primary.Close())
	}
	return s, nil
}

// openMirror creates a local database at path, and loads all records of the remote store (the primary, such as etcd) into it. After an
// error, the local file is removed.
func openMirror(path string, set settings, output Output) (_ *boltStore, err error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // A killed process may have left a file.
		return nil, err
	}

	db, file, err := openFile(path, temporaryFile)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, db.Close(), os.Remove(path))
		}
	}()

	if err := load(db, set); err != nil {
		return nil, err
	}

	s := &boltStore{Output: output}
	s.writer = newWriter(db, file, set, &ballast{}, s.subs.notify)
	return s, nil
}

// loadBatch is how many records one transaction of load writes: bbolt keeps
// what is uncommitted in memory.
const loadBatch = 10_000

// denseFill is how full bbolt makes the pages of a bucket whose keys arrive in order. No later key has to fit in between them.
const denseFill = 0.95

// load copies the records of the remote store (the primary, such as etcd) into the empty local database db, and brings both to this
// program's schema. An empty primary needs no migration, and only gets the current schema number.
func load(db *bolt.DB, set settings) error {
	count, err := copyRecords(db, set.primary)
	if err != nil {
		return err
	}
	if count > 0 {
		return migrate(db, set)
	}

	return db.Update(func(btx *bolt.Tx) error {
		t := newTx(btx, set)
		if err := t.setSchema(len(set.migrations)); err != nil {
			return err
		}
		if set.unmigrated != nil { // The caller only reads, and must not write a schema into an empty primary.
			return nil
		}
		return t.publish(set.primary)
	})
}

// copyRecords writes all records of primary into db, in transactions of loadBatch records, and returns their number.
func copyRecords(db *bolt.DB, primary Primary) (int, error) {
	tx, err := db.Begin(true)
	if err != nil {
		return 0, err
	}
	defer func() { _ = tx.Rollback() }() // A rollback has no effect after a commit.

	count := 0
	err = primary.Load(func(bucket, key string, value []byte) error {
		count++
		if count%loadBatch == 0 {
			if err := tx.Commit(); err != nil {
				return err
			}
			next, err := db.Begin(true)
			if err != nil {
				return err
			}
			tx = next
		}

		b, err := tx.CreateBucketIfNotExists([]byte(bucket))
		if err != nil {
			return err
		}

		b.FillPercent = denseFill
		return b.Put([]byte(key), value)
	})
	if err != nil {
		return 0, err
	}

	if err := tx.Commit(); err != nil {
		return 0, err
	}
	return count, nil
}

// checkCurrent returns an error if the store is a local copy of a remote store (the primary) that another process may have changed.
func (s settings) checkCurrent() error {
	if s.primary == nil {
		return nil
	}
	return s.primary.Current()
}

// newTx wraps a writable bbolt transaction. If the database is a local copy of a remote store (the primary), the transaction also tracks
// its changes, so that they can be committed there.
func newTx(tx *bolt.Tx, set settings) *boltTx {
	t := &boltTx{tx: tx, ordered: set.ordered}
	if set.primary != nil {
		t.before = map[record][]byte{}
	}
	return t
}

// saveOldValue keeps the value that a key of the bucket b has before its first change in this transaction. A local copy of a remote
// store, such as etcd, needs the old values to send its changes there.
func (t *boltTx) saveOldValue(bucket, key string, b *bolt.Bucket) {
	// There is no remote store.
	if t.before == nil {
		return
	}

	r := record{bucket, key}
	if _, known := t.before[r]; !known {
		t.before[r] = bytes.Clone(b.Get([]byte(key)))
	}
}

// publish commits the transaction's changes in primary, the remote store of which this database is a local copy. The local transaction
// may be committed only after that has succeeded. Without a primary, publish does nothing.
func (t *boltTx) publish(primary Primary) error {
	if primary == nil {
		return nil
	}

	changes := make([]Change, 0, len(t.before))
	for r, old := range t.before {
		current := t.tx.Bucket([]byte(r.bucket)).Get([]byte(r.key))
		createdOrDeleted := (old == nil) != (current == nil) // bytes.Equal treats a missing value like an empty value.
		if createdOrDeleted || !bytes.Equal(old, current) {
			changes = append(changes, Change{Bucket: r.bucket, Key: r.key, Old: old, New: current})
		}
	}

	if len(changes) == 0 {
		return nil
	}
	return primary.Commit(changes)
}

// failMirror handles a write error of the local copy (the mirror) of a remote store such as etcd. The copy may now lack committed
// records, so failMirror marks the writer as broken and gives up the remote store.
func (w *writer) failMirror(err error) error {
	// The cause isn't wrapped, because a full disk here isn't a full store.
	const format = "%w: alsbot can't use its copy of the store, %s (%v): restart alsbot, which loads it again"
	err = fmt.Errorf(format, ErrBroken, w.db.Path(), err)
	w.broken.Store(&err)
	w.set.primary.Lose(err)
	return err
}
