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

// These name the record that contains the store's schema number: how many migrations were applied, in decimal.
// A Tx refuses the name of that bucket.
const (
	SchemaBucket = "\x00store"
	SchemaKey    = "schema"
)

var (
	metaBucket = []byte(SchemaBucket)
	schemaKey  = []byte(SchemaKey)
)

// Unmigrated opens a store without migrating it, and calls report with the store's schema if that differs from this program's.
// The caller must not write to such a store.
func Unmigrated(report func(schema int)) Option {
	return func(s *settings) { s.unmigrated = report }
}

// CopyBeside makes the store write its copy from before a migration to path.schema-N. Without this option the copy is beside the
// database's file, which is temporary for a mirror.
func CopyBeside(path string) Option {
	return func(s *settings) { s.copyBase = path }
}

// setSchema records how many migrations were applied to the file.
func (t *boltTx) setSchema(steps int) error {
	b, err := t.tx.CreateBucketIfNotExists(metaBucket)
	if err != nil {
		return err
	}
	t.saveOldValue(string(metaBucket), string(schemaKey), b)
	return b.Put(schemaKey, strconv.AppendInt(nil, int64(steps), 10))
}

// schema returns how many migrations were applied to the file. It fails for a bbolt file that isn't a store.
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

// migrate brings the file to this program's schema, in one transaction, and keeps a copy of the file from before. It refuses a newer
// schema with ErrNewer. With the option Unmigrated, it only reports a different schema.
func migrate(db *bolt.DB, set settings) error {
	var from int
	err := db.View(func(tx *bolt.Tx) (err error) {
		from, err = schema(tx)
		return err
	})
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	to := len(set.migrations)
	if from != to && set.unmigrated != nil {
		set.unmigrated(from)
		return nil
	}

	if from > to {
		return fmt.Errorf("%w: it has schema %d, but this alsbot supports only up to %d; start the newer alsbot, or restore an older snapshot",
			ErrNewer, from, to)
	}
	if from == to {
		return nil
	}

	copyPath := fmt.Sprintf("%s.schema-%d", cmp.Or(set.copyBase, db.Path()), from) // The copy allows a return to the earlier version.
	if err := copyAndSync(db, copyPath); err != nil {
		return fmt.Errorf("keeping a copy of it before its migration: %w", err)
	}

	if err := db.Update(func(tx *bolt.Tx) error { return applyMigrations(tx, set, from) }); err != nil {
		return err
	}

	if set.migrated != nil {
		set.migrated(from, to)
	}
	return nil
}

// copyAndSync writes a copy of db to path, and makes the copy durable.
func copyAndSync(db *bolt.DB, path string) error {
	return db.View(func(tx *bolt.Tx) error {
		if err := tx.CopyFile(path, 0o600); err != nil {
			return err
		}
		return syncPath(path)
	})
}

// applyMigrations runs all migrations after the schema from in the transaction tx, and records the new schema. If the file is a local
// copy of a remote store such as etcd (the primary), the changes are committed there first.
func applyMigrations(tx *bolt.Tx, set settings, from int) error {
	t := newTx(tx, set)
	defer t.end()

	for i, step := range set.migrations[from:] {
		if err := step(t); err != nil {
			return fmt.Errorf("bringing it from schema %d to %d (it was left at %d): %w", from+i, from+i+1, from, err)
		}
	}

	if err := t.setSchema(len(set.migrations)); err != nil {
		return err
	}

	crashpoint.Point(crashpoint.BeforeCommit)
	err := t.publish(set.primary)
	crashpoint.Point(crashpoint.AfterCommit) // etcd has the migration now, and the file doesn't yet.
	return err
}
