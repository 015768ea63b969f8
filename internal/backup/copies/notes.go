package copies

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/minio/minio-go/v7"
)

// This file lists locations, and keeps small files, the notes, in them. Package offsite uses these methods for the records of copies.

// List returns the sizes of the regular files in a folder by their names. The folder "" is the location itself. A missing folder counts
// as empty, but a missing location is an error.
func (d directory) List(ctx context.Context, folder string) (map[string]int64, error) {
	explain := func(err error) error { return fmt.Errorf("listing %s: %w", path.Join(string(d), folder), err) }

	dir, err := d.openFolder(ctx, folder)
	switch {
	case errors.Is(err, errDirectory):
		return nil, err
	case errors.Is(err, fs.ErrNotExist):
		return map[string]int64{}, nil
	case err != nil:
		return nil, explain(err)
	}

	// A slow disk may need minutes for thousands of files, so the reading gets the guard's longer time limits.
	sizes := map[string]int64{}
	dirGuard := &guard{ctx: ctx, disk: d, release: dir.Close}
	err = dirGuard.do(func() error {
		entries, err := dir.ReadDir(-1)
		if err != nil {
			return errors.Join(err, dir.Close())
		}
		for _, entry := range entries {
			if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
				sizes[entry.Name()] = info.Size()
			}
		}
		return dir.Close()
	})
	if err != nil {
		return nil, explain(err)
	}
	return sizes, nil
}

// openFolder opens a folder of the directory, with a time limit. The caller must close it.
func (d directory) openFolder(ctx context.Context, folder string) (*os.File, error) {
	open := func() (*os.File, error) {
		root, err := d.root()
		if err != nil {
			return nil, err
		}
		defer root.Close() //nolint:errcheck // Closing a directory loses no data.
		return root.OpenFile(path.Join(".", folder), os.O_RDONLY|syscall.O_DIRECTORY, 0)
	}

	closeAbandoned := func(f *os.File) { _ = f.Close() }
	return timedCall(ctx, d, open, closeAbandoned)
}

// ReadNote returns the beginning of a file, up to maxBytes.
func (d directory) ReadNote(ctx context.Context, name string, maxBytes int64) ([]byte, error) {
	return inRoot(ctx, d, func(root *os.Root) ([]byte, error) {
		f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // A named pipe must not block.
		if err != nil {
			return nil, err
		}
		defer f.Close() //nolint:errcheck // Closing a file that was opened for reading loses no data.
		return io.ReadAll(io.LimitReader(f, maxBytes))
	})
}

// WriteNote replaces a file in one step, and makes its folder if necessary.
func (d directory) WriteNote(ctx context.Context, name string, content []byte) error {
	content = bytes.Clone(content) // An abandoned call must not use the memory of its caller.
	return d.change(ctx, func(root *os.Root) error { return d.writeNote(root, name, content) })
}

// writeNote writes content to a temporary file, and then renames that file to name. It blocks while the disk hangs.
func (d directory) writeNote(root *os.Root, name string, content []byte) error {
	if err := root.MkdirAll(path.Dir(name), 0o700); err != nil {
		return withRemedy(err, string(d))
	}

	part := path.Join(path.Dir(name), PartName(path.Base(name)))
	_ = root.Remove(part) // A crash may have left this file. If it can't be removed, OpenFile reports that.
	f, err := root.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return withRemedy(err, string(d))
	}

	_, err = f.Write(content)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, root.Remove(part))
	}
	return root.Rename(part, name)
}

// RemoveNote removes a file, if it exists.
func (d directory) RemoveNote(ctx context.Context, name string) error {
	return d.change(ctx, func(root *os.Root) error {
		if err := root.Remove(name); !errors.Is(err, fs.ErrNotExist) {
			return withRemedy(err, string(d))
		}
		return nil
	})
}

// List returns the sizes of the objects directly in a folder by their names. The folder "" is the location itself.
func (b *bucket) List(ctx context.Context, folder string) (map[string]int64, error) {
	prefix := strings.TrimPrefix(b.key(folder)+"/", "/")
	sizes := map[string]int64{}
	for info := range b.core.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if info.Err != nil {
			return nil, b.explain("listing "+b.place(folder), info.Err)
		}
		name := strings.TrimPrefix(info.Key, prefix)
		isInSubfolder := strings.Contains(name, "/")
		if name != "" && !isInSubfolder {
			sizes[name] = info.Size
		}
	}

	return sizes, ctx.Err()
}

// ReadNote returns the beginning of an object, up to maxBytes.
func (b *bucket) ReadNote(ctx context.Context, name string, maxBytes int64) ([]byte, error) {
	r, err := b.Open(ctx, name, 0)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, maxBytes))
}

// WriteNote stores a small JSON object in one request.
func (b *bucket) WriteNote(ctx context.Context, name string, content []byte) error {
	options := minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true, ContentType: "application/json"}
	if _, err := b.core.Client.PutObject(ctx, b.name, b.key(name), bytes.NewReader(content), int64(len(content)), options); err != nil {
		return b.explain("writing "+b.place(name), err)
	}
	return nil
}

// RemoveNote removes an object. The error is ErrUndeletable if the bucket or the key allows no removal.
func (b *bucket) RemoveNote(ctx context.Context, name string) error {
	if err := b.core.RemoveObject(ctx, b.name, b.key(name), minio.RemoveObjectOptions{}); err != nil {
		return b.explainRemoval(name, err)
	}
	return nil
}
