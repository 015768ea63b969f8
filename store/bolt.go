package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// lockWait is how long OpenBolt waits for the holder of the lock: long enough
// for a restart, short enough that a second bot fails at once.
const lockWait = time.Second

// Option changes how OpenBolt opens a store.
type Option func(*settings)

type settings struct {
	ordered    map[string]bool
	migrations []Migration
	migrated   func(from, to int)
	unmigrated func(schema int) // unmigrated is nil if the store may be migrated.
	copyBase   string           // copyBase is the base path for the copy before a migration. The default is the database's path.
	slow       func(commit time.Duration)
	committed  func(commit time.Duration)
	ballast    int64
	check      string // check is fullCheck or recordsCheck.
	lost       func(output string)
	primary    Primary // primary is nil unless the store is a mirror.
}

func newSettings(opts []Option) settings {
	set := settings{ordered: map[string]bool{}, ballast: 64 << 20, check: fullCheck}
	for _, o := range opts {
		o(&set)
	}
	return set
}

// Ordered names the buckets whose keys only grow, such as logs. Their pages
// are filled to 95 %, which halves the file.
func Ordered(buckets ...string) Option {
	return func(s *settings) {
		for _, b := range buckets {
			s.ordered[b] = true
		}
	}
}

// Migrations sets the steps of the schema, in order and without gaps. OpenBolt
// applies the steps that a file lacks in one transaction. It refuses a file
// with more steps with ErrNewer.
func Migrations(steps ...Migration) Option {
	return func(s *settings) { s.migrations = steps }
}

// Migrated makes OpenBolt call report after it has migrated a file to a newer schema.
func Migrated(report func(from, to int)) Option {
	return func(s *settings) { s.migrated = report }
}

// Slow makes the store call report after a commit that took over a quarter of a
// second, at most once every ten minutes.
func Slow(report func(commit time.Duration)) Option {
	return func(s *settings) { s.slow = report }
}

// Committed makes the store call report after each commit, with how long it
// took. The next commit waits for report.
func Committed(report func(commit time.Duration)) Option {
	return func(s *settings) { s.committed = report }
}

// Lost makes OpenBolt call report when it creates an empty store in the place of a lost one: the database file is missing, but the
// files that belong beside it exist. output is the new name of the lost store's output directory, or "" if there was none.
func Lost(report func(output string)) Option {
	return func(s *settings) { s.lost = report }
}

// Ballast sets how many bytes the store reserves for a full disk (default 64
// MiB); 0 reserves none.
func Ballast(bytes int64) Option {
	return func(s *settings) { s.ballast = bytes }
}

// LowMemory makes OpenBolt check only the records of the file, which needs little memory. Use it only for a copy that is discarded.
func LowMemory() Option {
	return func(s *settings) { s.check = recordsCheck }
}

// boltStore keeps everything in one bbolt file, and blobs in files beside it:
//
//	PATH          the database
//	PATH.lock     names the holder
//	PATH.ballast  reserves space for a full disk
//	PATH.output/  the blobs
//
// The records' owner keeps one more file there:
//
//	PATH.head     says how far the records were; see HeadPath
type boltStore struct {
	Output
	*writer
	lock *os.File // A mirror has no lock.
	subs watchers
	once sync.Once
	err  error // err is the result of Close.
}

// OpenBolt opens the database at path, or creates an empty one. It first checks an existing file in a child process (see CheckMain),
// because bbolt faults on damaged files. It returns ErrHeld within two seconds if another process has the file open. After ErrHeld,
// ErrDamaged or ErrNewer, the file is unchanged.
func OpenBolt(path string, opts ...Option) (Store, error) {
	s, err := openBolt(path, newSettings(opts))
	if err != nil {
		return nil, fmt.Errorf("opening the store %s: %w", path, err)
	}
	return s, nil
}

// openBolt locks the database at path, checks or creates it, migrates its schema, and starts its writer. It also reserves some disk space
// (the ballast), which is freed if the disk fills up. After an error, the database is closed and the lock is released again.
func openBolt(path string, set settings) (_ *boltStore, err error) {
	lock, err := acquire(path+".lock", lockWait)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = release(lock)
		}
	}()

	if err := prepare(path, set); err != nil {
		return nil, err
	}

	db, file, err := openFile(path, durableFile)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = db.Close()
		}
	}()

	if err := migrate(db, set); err != nil {
		return nil, err
	}

	blobs, err := openBlobDir(path + ".output")
	if err != nil {
		return nil, err
	}

	s := &boltStore{lock: lock, Output: blobs}
	reserve := &ballast{path: path + ".ballast", size: set.ballast}
	reserve.fill()
	s.writer = newWriter(db, file, set, reserve, s.subs.notify)
	blobs.freeSpace = reserve.release
	return s, nil
}

// prepare checks the database at path for damage, or creates it if it is missing.
func prepare(path string, set settings) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		// The store may have been moved or lost, and then left files behind.
		if err := handleMissingFile(path, set.lost); err != nil {
			return err
		}
		return create(path, set)
	}
	if err != nil {
		return err
	}
	if err := check(path, set.check); err != nil {
		return err
	}
	if info.Mode().Perm() != 0o600 { // A restored snapshot may have other permissions.
		return os.Chmod(path, 0o600)
	}

	return nil
}

// create writes an empty database under another name, and renames it when it is complete and on disk. A power cut during bbolt's own
// initialization would otherwise leave a file that can't be opened.
func create(path string, set settings) error {
	temp := path + ".new"
	if err := os.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	db, err := bolt.Open(temp, 0o600, &bolt.Options{NoSync: true, Timeout: lockWait})
	if err != nil {
		return err
	}

	err = db.Update(func(tx *bolt.Tx) error {
		t := &boltTx{tx: tx}
		return t.setSchema(len(set.migrations))
	})
	err = errors.Join(err, db.Sync(), db.Close()) // The database has to be closed after an error too.
	if err != nil {
		return errors.Join(err, os.Remove(temp))
	}

	if err := os.Rename(temp, path); err != nil {
		return err
	}
	return syncPath(filepath.Dir(path))
}

// These are the values of the parameter temporary of openFile.
const (
	temporaryFile = true
	durableFile   = false
)

// openFile opens the database at path for writing, and also returns the file that bbolt holds open. A temporary database is never
// synced, because its content needn't survive a crash.
func openFile(path string, temporary bool) (*bolt.DB, *os.File, error) {
	var file *os.File
	db, err := bolt.Open(path, 0o600, &bolt.Options{
		OpenFile: func(name string, flag int, mode os.FileMode) (f *os.File, err error) {
			file, err = os.OpenFile(name, flag, mode)
			return file, err
		},
		Timeout:      lockWait,
		FreelistType: bolt.FreelistMapType,
		NoStatistics: true,
		NoSync:       temporary, NoGrowSync: temporary, NoFreelistSync: temporary,
		// This is address space, not memory. While the file fits in it,
		// writers never wait for readers to end before bbolt maps the file
		// again.
		InitialMmapSize: 1 << 30,
	})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, nil, errOtherProgram
	}

	return db, file, err
}

// View runs fn in a read-only transaction. If the database is a local copy of a remote store such as etcd, View fails unless that copy
// is known to be current.
func (s *boltStore) View(ctx context.Context, fn func(Tx) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := s.set.checkCurrent(); err != nil {
		return err
	}

	err := s.db.View(func(tx *bolt.Tx) error {
		t := &boltTx{tx: tx}
		defer t.end()
		return fn(t)
	})
	if errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		return ErrClosed
	}

	return err
}

func (s *boltStore) Watch(ctx context.Context, bucket string) <-chan struct{} {
	return s.subs.add(ctx, bucket)
}

// Snapshot writes a consistent copy of the database to w. It copies into a temporary file first, because a slow w would hold a
// transaction open, which makes the database grow.
func (s *boltStore) Snapshot(ctx context.Context, w io.Writer) error {
	if err := s.snapshot(ctx, w); err != nil {
		return fmt.Errorf("copying the store %s: %w", s.path, err)
	}
	return nil
}

// snapshot copies the database into an unlinked temporary file beside it, and from there to w.
func (s *boltStore) snapshot(ctx context.Context, w io.Writer) error {
	temp, err := os.CreateTemp(filepath.Dir(s.path), filepath.Base(s.path)+".snapshot-")
	if err != nil {
		return err
	}
	defer func() { _ = temp.Close() }()

	if err := os.Remove(temp.Name()); err != nil { // Unlink the file now, so that a crash leaves nothing behind.
		return err
	}

	err = s.db.View(func(tx *bolt.Tx) error {
		_, err := tx.WriteTo(contextWriter{ctx, temp})
		return err
	})

	switch {
	case errors.Is(err, bolterrors.ErrDatabaseNotOpen):
		return ErrClosed
	case ctx.Err() != nil: // bbolt doesn't wrap the context's error.
		return ctx.Err()
	case err != nil:
		return err
	}

	if _, err := temp.Seek(0, io.SeekStart); err != nil {
		return err
	}

	_, err = io.Copy(contextWriter{ctx, w}, temp)
	return err
}

// contextWriter writes to w until ctx ends.
type contextWriter struct {
	ctx context.Context
	w   io.Writer
}

func (c contextWriter) Write(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	return c.w.Write(p)
}

// Close writes the queued updates, closes the database and gives up the right to write. If the file is only a local copy of a remote
// store (the primary), it is removed. Each step is tried, even if an earlier step failed. Later calls return the first call's result.
func (s *boltStore) Close() error {
	s.once.Do(func() {
		s.stop()
		s.subs.close()
		s.err = errors.Join(s.Output.Close(), s.closeDB())
		if s.set.primary != nil {
			s.err = errors.Join(s.err, os.RemoveAll(s.path), s.set.primary.Close())
			return
		}
		s.err = errors.Join(s.err, release(s.lock))
	})

	return s.err
}

// closeDB closes the database, and also reports if its file was removed or replaced. After a panic in bbolt, it closes only the file,
// because bbolt may then hold a lock for which its Close would wait forever.
func (s *boltStore) closeDB() error {
	if s.faulted.Load() {
		return s.file.Close()
	}
	return errors.Join(s.checkNotReplaced(), s.db.Close())
}

// syncPath makes the content of a file durable, or the names in a directory.
func syncPath(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
