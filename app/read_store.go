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

// The functions of this file read the store while no bot has it. None of them migrates it, so the version that wrote the
// store can still start with it.

// WriteRecords writes a snapshot of the store that the config names, with the schema that the store has.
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

// OpenCopy opens a copy of the store that the config names, for as long as no bot has it. The store
// stays as it is, also if another version wrote it.
func OpenCopy(cfg *config.Config) (store.Store, error) {
	return openTemporary(func(w io.Writer) error { return WriteRecords(context.Background(), cfg, w) })
}

// OpenLowMemoryCopy is OpenCopy for a reader whose memory must not grow with the store's file: see store.LowMemory.
func OpenLowMemoryCopy(cfg *config.Config) (store.Store, error) {
	if cfg.Store.Engine == "etcd" {
		return OpenCopy(cfg)
	}
	return openTemporary(func(w io.Writer) error {
		return withOwnershipAdvice(store.CopySparingly(cfg.Store.Path, w), cfg.Store.Path, os.Getuid())
	}, store.LowMemory())
}

// OpenToRead opens the store that the config names if it has this version's schema. Otherwise it opens a copy, and what the
// caller writes there is discarded.
func OpenToRead(ctx context.Context, cfg *config.Config) (_ store.Store, copied bool, err error) {
	st, otherSchema, err := openUnmigrated(cfg)
	if err != nil || !otherSchema {
		return st, false, err
	}
	temporary, err := openTemporary(func(w io.Writer) error { return errors.Join(st.Snapshot(ctx, w), st.Close()) })
	if err != nil {
		_ = st.Close() // The store is still open if the copy failed early. A second Close does nothing.
	}
	return temporary, true, err
}

// openUnmigrated opens the store with the schema that it has, and reports whether that is another one than this version's.
func openUnmigrated(cfg *config.Config, opts ...store.Option) (st store.Store, otherSchema bool, err error) {
	st, err = OpenStore(cfg, append(opts, store.Unmigrated(func(int) { otherSchema = true }))...)
	return st, otherSchema, err
}

// openTemporary opens the snapshot that write produces, migrated to this version's schema. Close removes it.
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

	own := &config.Config{}
	own.Store.Engine = "bolt"
	own.Store.Path = filepath.Join(dir, "records")
	f, err := os.OpenFile(own.Store.Path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(write(f), f.Close()); err != nil {
		return nil, err
	}

	st, err := OpenStore(own, append(opts, store.Ballast(0))...) // A temporary copy reserves no space for a full disk.
	if err != nil {
		return nil, err
	}
	return &idleStore{st, dir}, nil
}
