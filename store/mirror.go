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
	// Lose says that the mirror no longer has what the truth has.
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

// OpenMirror opens a store whose records are kept in truth and whose blobs are
// kept in output. It reads from a copy at path, which must be the caller's alone:
// OpenMirror replaces it, and Close removes it. Truth and output are closed with
// the store, or if OpenMirror fails.
func OpenMirror(path string, primary Primary, output Output, opts ...Option) (Store, error) {
	set := newSettings(opts)
	set.primary = primary
	s, err := openMirror(path, set, output)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("loading the store: %w", err), output.Close(), primary.Close())
	}
	return s, nil
}

func openMirror(path string, set settings, output Output) (_ *boltStore, err error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // A killed process may have left a file.
		return nil, err
	}

	db, file, err := openFile(path, true)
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

// load copies the truth into an empty file and brings both to this program's
// schema.
func load(db *bolt.DB, set settings) error {
	tx, err := db.Begin(true)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // has no effect after a commit

	n := 0
	err = set.primary.Load(func(bucket, key string, value []byte) error {
		n++
		if n%loadBatch == 0 {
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

		b.FillPercent = 0.95 // The keys arrive in order, so pages can be filled.
		return b.Put([]byte(key), value)
	})
	if err != nil {
		return err
	}
	if err := tx.Commit(); err != nil {
		return err
	}
	if n > 0 {
		return migrate(db, set)
	}

	return db.Update(func(btx *bolt.Tx) error {
		t := newTx(btx, set)
		// A reader must not write a schema into an empty truth.
		if err := t.setSchema(len(set.migrations)); err != nil || set.unmigrated != nil {
			return err
		}
		return t.publish(set.primary)
	})
}

// current returns an error if another process may have changed the records.
func (s settings) current() error {
	if s.primary == nil {
		return nil
	}
	return s.primary.Current()
}

func newTx(tx *bolt.Tx, set settings) *boltTx {
	t := &boltTx{tx: tx, ordered: set.ordered}
	if set.primary != nil {
		t.before = map[record][]byte{}
	}
	return t
}

// remember keeps what a key has before its first change.
func (t *boltTx) remember(bucket, key string, b *bolt.Bucket) {
	if t.before == nil {
		return
	}
	r := record{bucket, key}
	if _, known := t.before[r]; !known {
		t.before[r] = bytes.Clone(b.Get([]byte(key)))
	}
}

// publish has the truth commit what the transaction has changed. Only then may
// the transaction itself be committed.
func (t *boltTx) publish(primary Primary) error {
	if primary == nil {
		return nil
	}

	changes := make([]Change, 0, len(t.before))
	for r, old := range t.before {
		now := t.tx.Bucket([]byte(r.bucket)).Get([]byte(r.key))
		createdOrDeleted := (old == nil) != (now == nil) // bytes.Equal can't tell a missing value from an empty one.
		if createdOrDeleted || !bytes.Equal(old, now) {
			changes = append(changes, Change{r.bucket, r.key, old, now})
		}
	}

	if len(changes) == 0 {
		return nil
	}
	return primary.Commit(changes)
}

// fell handles a write error of the mirror's own file. The mirror may now lack committed records, so fell marks the
// writer as broken and gives up the store.
func (w *writer) fell(err error) error {
	err = fmt.Errorf("%w: alsbot can't use its copy of the store, %s (%v): restart alsbot, which loads it again", ErrBroken, w.db.Path(), err) //nolint:errorlint // a full disk here isn't a full store
	w.broken.Store(&err)
	w.set.primary.Lose(err)
	return err
}
