package app

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/dustin/go-humanize"

	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
	"alsbot/store/etcd"
)

// Copied counts what CopyStore copied.
type Copied struct {
	Records int   `json:"records"` // Records is 0 if the target is a file, which is copied as a whole.
	Outputs int   `json:"outputs"`
	Bytes   int64 `json:"bytes"` // Bytes is the total size of the outputs.
	// Moved is the new name of the source's file if that was store.path, so that no bot starts with it again. It is "" for other
	// sources, such as a snapshot.
	Moved string `json:"moved,omitempty"`
}

// CopyStore copies a store into another store. The target must be empty, unless replace is true. Each store is written "bolt:PATH"
// or "etcd:", which means the etcd of cfg. Neither store may be in use. The copy keeps the source's schema, and is read back and
// compared. Output that the source lacks, as a snapshot does, stays untouched in the target. w receives every copied byte, to
// show progress.
func CopyStore(ctx context.Context, cfg *config.Config, from, to string, replace bool, w io.Writer) (Copied, error) {
	source, err := configWithStore(cfg, from)
	if err != nil {
		return Copied{}, err
	}
	target, err := configWithStore(cfg, to)
	if err != nil {
		return Copied{}, err
	}
	if sameStore(source.Store, target.Store) {
		return Copied{}, fmt.Errorf("%s and %s are the same store", from, to)
	}

	if source.Store.Engine == "bolt" {
		if _, err := os.Stat(source.Store.Path); err != nil { // OpenStore would create a missing file.
			return Copied{}, err
		}
	}
	st, _, err := openUnmigrated(source, store.Ballast(0)) // The source is only read, so it reserves no space for a full disk.
	if err != nil {
		return Copied{}, err
	}

	c := storeCopy{ctx: ctx, from: st, progress: w, replace: replace}
	if err := errors.Join(c.into(target), st.Close()); err != nil {
		return c.Copied, err
	}

	isLiveStore := source.Store.Engine == "bolt" && sameFile(source.Store.Path, cfg.Store.Path)
	if !isLiveStore {
		return c.Copied, nil
	}

	// To the nodes, both stores are the same installation, so only one may start. The source is renamed to ensure that.
	c.Moved = store.MovedPath(source.Store.Path)
	return c.Copied, os.Rename(source.Store.Path, c.Moved)
}

// sameStore reports whether two settings that come from one config name the same store. A config has only one etcd.
func sameStore(a, b config.Store) bool {
	if a.Engine != b.Engine {
		return false
	}
	return a.Engine == "etcd" || a.Path == b.Path
}

// sameFile reports whether two paths lead to the same existing file.
func sameFile(a, b string) bool {
	infoA, _ := os.Stat(a) // A missing file is equal to no other file.
	infoB, _ := os.Stat(b)
	return os.SameFile(infoA, infoB)
}

// configWithStore returns a copy of cfg that uses the store named by where, which is "bolt:PATH" or "etcd:".
func configWithStore(cfg *config.Config, where string) (*config.Config, error) {
	engine, path, _ := strings.Cut(where, ":")
	changed := *cfg
	changed.Store.Engine = engine
	switch {
	case engine == "bolt" && path != "":
		changed.Store.Path = path
	case engine != "etcd" || path != "":
		return nil, fmt.Errorf("%q isn't a store: write bolt:PATH, or etcd: for the one in the config", where)
	case len(cfg.Store.Etcd.Endpoints) == 0:
		return nil, errors.New("store.etcd.endpoints is empty: say in the config where etcd is")
	}

	return &changed, nil
}

// storeCopy is one call of CopyStore in progress.
type storeCopy struct {
	Copied
	ctx         context.Context
	from        store.Store
	outputNames []string  // outputNames contains the names of the outputs to copy.
	progress    io.Writer // progress receives every copied byte, to show progress.
	replace     bool
}

// into copies the source's records, and what the commands of its runs printed, into the store that the config target names.
func (c *storeCopy) into(target *config.Config) (err error) {
	c.outputNames, err = blobNames(c.ctx, c.from)
	if err != nil {
		return err
	}

	if target.Store.Engine == "etcd" {
		return c.intoEtcd(target)
	}
	return c.intoFile(target.Store.Path)
}

// writeRecords writes a snapshot of the source's records into a new file.
func (c *storeCopy) writeRecords(path string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(c.from.Snapshot(c.ctx, io.MultiWriter(f, c.progress)), f.Sync(), f.Close())
}

// intoFile copies the store into a bolt database at path, and the output of commands beside it. The file appears at path only after
// everything else was copied.
func (c *storeCopy) intoFile(path string) error {
	if _, err := os.Stat(path); err == nil && !c.replace {
		return fmt.Errorf("there is a store at %s already: name another file, or add --replace", path)
	}

	lock, err := store.Lock(path)
	if err != nil {
		return err
	}
	defer lock.Close()

	output, err := store.OpenOutput(path + ".output")
	if err != nil {
		return err
	}

	partialPath := path + ".copy"
	defer os.Remove(partialPath) //nolint:errcheck // the file is gone after a success

	if err := errors.Join(c.copyOutputs(output), output.Close()); err != nil {
		return err
	}
	if err := c.writeRecords(partialPath); err != nil {
		return err
	}
	return os.Rename(partialPath, path)
}

// intoEtcd copies the store into the etcd of cfg. The output of commands goes to store.output.url if that is set, and otherwise into
// etcd too.
func (c *storeCopy) intoEtcd(cfg *config.Config) (err error) {
	session, err := lockIdleEtcd(cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, session.Close()) }()

	dir, err := os.MkdirTemp("", "alsbot-store-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // it is a temporary directory

	file := filepath.Join(dir, "records")
	if err := c.writeRecords(file); err != nil {
		return err
	}

	c.Records, err = session.Fill(file, c.replace, func(output store.Output) error {
		if url := cfg.Store.Output.URL; url != "" {
			if output, err = copies.OpenOutput(cfg.S3, url); err != nil {
				return fmt.Errorf("store.output.url: %w", err)
			}
		}
		return errors.Join(c.copyOutputs(output), output.Close())
	})
	if errors.Is(err, etcd.ErrNotEmpty) {
		err = fmt.Errorf("%w: to remove them, add --replace", err)
	}

	return err
}

// blobNames returns the names under which the store keeps what the commands of all runs printed. The source may have an older schema,
// so blobNames reads a temporary copy, which has this version's schema.
func blobNames(ctx context.Context, source store.Store) (names []string, err error) {
	st, err := openTemporary(func(w io.Writer) error { return source.Snapshot(ctx, w) })
	if err != nil {
		return nil, err
	}

	err = st.View(ctx, func(tx store.Tx) error {
		const allClusters = ""
		return runs.Latest(tx, allClusters, func(r runs.Run) bool {
			for _, s := range r.Steps {
				if s.Blob != "" {
					names = append(names, s.Blob)
				}
			}
			return true
		})
	})

	return names, errors.Join(err, st.Close())
}

// copyOutputs copies what the commands of all runs printed.
func (c *storeCopy) copyOutputs(to store.Output) error {
	for _, name := range c.outputNames {
		if err := c.copyOutput(to, name); err != nil {
			return err
		}
	}
	return nil
}

// copyOutput copies what one command printed, which is stored under name. It copies in pieces, and reads each piece back to compare it.
func (c *storeCopy) copyOutput(to store.Output, name string) error {
	size, err := c.from.BlobSize(c.ctx, name)
	if err != nil || size == 0 {
		return err
	}
	if limit := to.MaxBlob(); size > limit {
		return fmt.Errorf("output %s has %s, and etcd keeps at most %s: set store.output.url",
			name, humanize.IBytes(uint64(size)), humanize.IBytes(uint64(limit)))
	}

	const pieceSize = 1 << 20
	piece := make([]byte, pieceSize)
	readBack := make([]byte, pieceSize)
	for offset := int64(0); offset < size; {
		n, err := c.from.ReadBlob(c.ctx, name, offset, piece)
		if err != nil {
			return err
		}
		if err := to.WriteBlob(c.ctx, name, offset, piece[:n]); err != nil {
			return err
		}

		read, err := to.ReadBlob(c.ctx, name, offset, readBack[:n])
		if err != nil {
			return err
		}
		if !bytes.Equal(readBack[:read], piece[:n]) {
			return fmt.Errorf("%w: output %s isn't what was written", store.ErrDamaged, name)
		}

		_, _ = c.progress.Write(piece[:n]) // The writer only counts bytes, and can't fail.
		offset += int64(n)
	}

	c.Outputs++
	c.Bytes += size
	return nil
}
