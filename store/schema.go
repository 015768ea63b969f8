package store

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	bolt "go.etcd.io/bbolt"

	"alsbot/store/crashpoint"
)

// Migration is one step of the schema. It reads and writes like an update.
type Migration func(Tx) error

// These name the record that has the number of the store's schema: how many migrations it has
// seen, in decimal. Callers can't name that bucket.
const (
	SchemaBucket = "\x00store"
	SchemaKey    = "schema"
)

var (
	metaBucket = []byte(SchemaBucket)
	schemaKey  = []byte(SchemaKey)
)

// Unmigrated opens a store with the schema that it has, and calls report if that isn't this program's. The caller must not
// write to such a store.
func Unmigrated(report func(schema int)) Option {
	return func(s *settings) { s.unmigrated = report }
}

// CopyBeside has the copy from before a migration written to path.schema-N. Without this option the copy is beside the
// database's file, which is temporary for a mirror.
func CopyBeside(path string) Option {
	return func(s *settings) { s.copyBase = path }
}

// setSchema records how many migrations the file has seen.
func (t *boltTx) setSchema(steps int) error {
	b, err := t.tx.CreateBucketIfNotExists(metaBucket)
	if err != nil {
		return err
	}
	t.remember(string(metaBucket), string(schemaKey), b)
	return b.Put(schemaKey, strconv.AppendInt(nil, int64(steps), 10))
}

func schema(tx *bolt.Tx) (int, error) {
	b := tx.Bucket(metaBucket)
	if b == nil {
		return 0, errors.New("it is a bbolt file, but not one of ours; set another path")
	}
	steps, err := strconv.Atoi(string(b.Get(schemaKey)))
	if err != nil || steps < 0 {
		return 0, fmt.Errorf("its schema number is %q", b.Get(schemaKey))
	}
	return steps, nil
}

// migrate brings the file to this program's schema.
func migrate(db *bolt.DB, set settings) error {
	var seen int
	err := db.View(func(tx *bolt.Tx) (err error) {
		seen, err = schema(tx)
		return err
	})
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	known := len(set.migrations)
	if seen != known && set.unmigrated != nil {
		set.unmigrated(seen)
		return nil
	}

	if seen > known {
		return fmt.Errorf("%w: it has schema %d, but this alsbot supports only up to %d; start the newer alsbot, or restore an older snapshot", ErrNewer, seen, known)
	}
	if seen == known {
		return nil
	}

	aside := fmt.Sprintf("%s.schema-%d", cmp.Or(set.copyBase, db.Path()), seen) // The copy allows a return to the earlier version.
	if err := db.View(func(tx *bolt.Tx) error { return cmp.Or(tx.CopyFile(aside, 0o600), syncPath(aside)) }); err != nil {
		return fmt.Errorf("keeping a copy of it before its migration: %w", err)
	}

	err = db.Update(func(tx *bolt.Tx) error {
		t := newTx(tx, set)
		defer t.end()

		for i, step := range set.migrations[seen:] {
			if err := step(t); err != nil {
				return fmt.Errorf("bringing it from schema %d to %d (it was left at %d): %w", seen+i, seen+i+1, seen, err)
			}
		}

		if err := t.setSchema(known); err != nil {
			return err
		}

		crashpoint.Point(crashpoint.BeforeCommit)
		err := t.publish(set.primary)
		crashpoint.Point(crashpoint.AfterCommit) // etcd has the migration now, and the file doesn't yet.
		return err
	})
	if err == nil && set.migrated != nil {
		set.migrated(seen, known)
	}

	return err
}
