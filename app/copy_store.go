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

// Copied counts what CopyStore has copied.
type Copied struct {
	Records int   `json:"records"` // Records is 0 if the target is a file, which is copied as a whole.
	Outputs int   `json:"outputs"`
	Bytes   int64 `json:"bytes"` // Bytes is the total size of the outputs.
	// Moved is the new name of the source's file if that was store.path, so that no bot starts with it again. It is "" for other
	// sources, such as a snapshot.
	Moved string `json:"moved,omitempty"`
}

// CopyStore copies a store into another store. The target must be empty, unless replace is true. Each store is written "bolt:PATH"
// or "etcd:", which cfg describes, and neither may be in use. The copy keeps the source's schema, and is read back and compared.
// Output that the source lacks, as a snapshot does, stays untouched in the target.
func CopyStore(ctx context.Context, cfg *config.Config, from, to string, replace bool, w io.Writer) (n Copied, err error) {
	source, err := atStore(cfg, from)
	if err != nil {
		return n, err
	}

	target, err := atStore(cfg, to)
	if err != nil {
		return n, err
	}
	if source.Store.Engine == target.Store.Engine && (source.Store.Engine == "etcd" || source.Store.Path == target.Store.Path) {
		return n, fmt.Errorf("%s and %s are the same store", from, to)
	}

	if source.Store.Engine == "bolt" {
		if _, err := os.Stat(source.Store.Path); err != nil { // OpenStore would create a missing file.
			return n, err
		}
	}

	st, _, err := openUnmigrated(source, store.Ballast(0)) // The source is only read, so it reserves no space for a full disk.
	if err != nil {
		return n, err
	}

	c := storeCopy{ctx: ctx, from: st, progress: w, replace: replace}
	c.blobs, err = blobNames(ctx, st)
	switch {
	case err != nil:
	case target.Store.Engine == "etcd":
		err = c.intoEtcd(target)
	default:
		err = c.intoFile(target.Store.Path)
	}

	err = errors.Join(err, st.Close())
	if err == nil && source.Store.Engine == "bolt" && sameFile(source.Store.Path, cfg.Store.Path) {
		// To the nodes both are the same installation: only one of them may start.
		c.Moved = store.MovedPath(source.Store.Path)
		err = os.Rename(source.Store.Path, c.Moved)
	}

	return c.Copied, err
}

func sameFile(a, b string) bool {
	one, _ := os.Stat(a) // A missing file is equal to no other file.
	other, _ := os.Stat(b)
	return os.SameFile(one, other)
}

// atStore returns cfg with another store.
func atStore(cfg *config.Config, where string) (*config.Config, error) {
	engine, path, _ := strings.Cut(where, ":")
	c := *cfg
	c.Store.Engine = engine
	switch {
	case engine == "bolt" && path != "":
		c.Store.Path = path
	case engine != "etcd" || path != "":
		return nil, fmt.Errorf("%q isn't a store: write bolt:PATH, or etcd: for the one in the config", where)
	case len(cfg.Store.Etcd.Endpoints) == 0:
		return nil, errors.New("store.etcd.endpoints is empty: say in the config where etcd is")
	}

	return &c, nil
}

type storeCopy struct {
	Copied
	ctx      context.Context
	from     store.Store
	blobs    []string  // blobs has the names of the outputs to copy.
	progress io.Writer // progress receives every copied byte, to show progress.
	replace  bool
}

// snapshot writes the records into a new file.
func (c *storeCopy) snapshot(path string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(c.from.Snapshot(c.ctx, io.MultiWriter(f, c.progress)), f.Sync(), f.Close())
}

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

	part := path + ".copy"
	defer os.Remove(part) //nolint:errcheck // it is gone after a success

	if err := errors.Join(c.outputs(output), output.Close()); err != nil {
		return err
	}
	if err := c.snapshot(part); err != nil {
		return err
	}
	return os.Rename(part, path)
}

func (c *storeCopy) intoEtcd(cfg *config.Config) (err error) {
	s, err := takeIdle(cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	dir, err := os.MkdirTemp("", "alsbot-store-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // it is a temporary directory

	file := filepath.Join(dir, "records")
	if err := c.snapshot(file); err != nil {
		return err
	}

	c.Records, err = s.Fill(file, c.replace, func(output store.Output) error {
		if url := cfg.Store.Output.URL; url != "" {
			if output, err = copies.OpenOutput(cfg.S3, url); err != nil {
				return fmt.Errorf("store.output.url: %w", err)
			}
		}
		return errors.Join(c.outputs(output), output.Close())
	})
	if errors.Is(err, etcd.ErrNotEmpty) {
		err = fmt.Errorf("%w: to remove them, add --replace", err)
	}

	return err
}

// blobNames returns the names of the outputs of all runs. It reads them from a copy, which has this version's schema.
func blobNames(ctx context.Context, of store.Store) (names []string, err error) {
	st, err := openTemporary(func(w io.Writer) error { return of.Snapshot(ctx, w) })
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

// outputs copies what the commands of all runs have printed.
func (c *storeCopy) outputs(to store.Output) error {
	for _, name := range c.blobs {
		if err := c.output(to, name); err != nil {
			return err
		}
	}
	return nil
}

// output copies one output in pieces, and reads each piece back to compare it.
func (c *storeCopy) output(to store.Output, name string) error {
	size, err := c.from.BlobSize(c.ctx, name)
	if err != nil || size == 0 {
		return err
	}
	if most := to.MaxBlob(); size > most {
		return fmt.Errorf("output %s has %s, and etcd keeps at most %s: set store.output.url", name, humanize.IBytes(uint64(size)), humanize.IBytes(uint64(most)))
	}

	piece := make([]byte, 1<<20)
	readBack := make([]byte, 1<<20)
	for at := int64(0); at < size; {
		n, err := c.from.ReadBlob(c.ctx, name, at, piece)
		if err != nil {
			return err
		}
		if err := to.WriteBlob(c.ctx, name, at, piece[:n]); err != nil {
			return err
		}

		read, err := to.ReadBlob(c.ctx, name, at, readBack[:n])
		if err != nil {
			return err
		}
		if !bytes.Equal(readBack[:read], piece[:n]) {
			return fmt.Errorf("%w: output %s isn't what was written", store.ErrDamaged, name)
		}

		_, _ = c.progress.Write(piece[:n]) // The writer only counts bytes, and can't fail.
		at += int64(n)
	}

	c.Outputs++
	c.Bytes += size
	return nil
}
