package app

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"alsbot/internal/config"
	"alsbot/store"
)

// The functions of this file read the store while no bot uses it. None of them migrates the store, so the version that wrote it
// can still start with it.

// WriteRecords writes a snapshot of the store that the config names. The snapshot keeps the store's schema.
func WriteRecords(ctx context.Context, cfg *config.Config, w io.Writer) error {
	if cfg.Store.Engine != "etcd" {
		return withOwnershipAdvice(store.Copy(cfg.Store.Path, w), cfg.Store.Path, os.Getuid())
	}
	st, _, err := openUnmigrated(cfg)
	if err != nil {
		return err
	}
	return errors.Join(st.Snapshot(ctx, w), st.Close())
}

// OpenCopy opens a temporary copy of the store that the config names. It fails while a bot uses the store. The store itself
// stays as it is, even if another version of alsbot wrote it.
func OpenCopy(cfg *config.Config) (store.Store, error) {
	return openTemporary(func(w io.Writer) error { return WriteRecords(context.Background(), cfg, w) })
}

// OpenLowMemoryCopy opens a temporary copy of the store that the config names, for a reader whose memory must not grow with the store's
// file. It checks only the records of the copy for damage: see store.LowMemory. A store in etcd is copied as usual.
func OpenLowMemoryCopy(cfg *config.Config) (store.Store, error) {
	if cfg.Store.Engine == "etcd" {
		return OpenCopy(cfg)
	}
	return openTemporary(func(w io.Writer) error {
		return withOwnershipAdvice(store.CopySparingly(cfg.Store.Path, w), cfg.Store.Path, os.Getuid())
	}, store.LowMemory())
}

// OpenToRead opens the store that the config names, if the store has this version's schema. Otherwise it opens a temporary copy and
// sets copied. What the caller writes to a copy is discarded.
func OpenToRead(ctx context.Context, cfg *config.Config) (_ store.Store, copied bool, err error) {
	st, otherSchema, err := openUnmigrated(cfg)
	if err != nil || !otherSchema {
		return st, false, err
	}

	temporary, err := openTemporary(func(w io.Writer) error {
		return errors.Join(st.Snapshot(ctx, w), st.Close())
	})
	if err != nil {
		_ = st.Close() // The store is still open if the copy failed early. A second Close does nothing.
	}
	return temporary, true, err
}

// openUnmigrated opens the store without migrating it, and reports whether its schema differs from that of this version.
func openUnmigrated(cfg *config.Config, opts ...store.Option) (st store.Store, otherSchema bool, err error) {
	unmigrated := store.Unmigrated(func(int) { otherSchema = true })
	st, err = OpenStore(cfg, append(opts, unmigrated)...)
	return st, otherSchema, err
}

// openTemporary opens the snapshot that write produces, migrated to this version's schema. Closing the store removes its files.
func openTemporary(write func(io.Writer) error, opts ...store.Option) (_ store.Store, err error) {
	dir, err := os.MkdirTemp("", "alsbot-store-")
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(dir))
		}
	}()

	cfg := &config.Config{}
	cfg.Store.Engine = "bolt"
	cfg.Store.Path = filepath.Join(dir, "records")
	f, err := os.OpenFile(cfg.Store.Path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(write(f), f.Close()); err != nil {
		return nil, err
	}

	st, err := OpenStore(cfg, append(opts, store.Ballast(0))...) // A temporary copy reserves no space for a full disk.
	if err != nil {
		return nil, err
	}
	return &idleStore{st, dir}, nil
}
