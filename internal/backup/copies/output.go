package copies

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/minio/minio-go/v7"

	"alsbot/internal/config"
	"alsbot/store"
)

// output keeps what commands print in an object storage. Objects can't grow, so each write is an object of its own, whose key ends with
// the write's offset.
type output struct {
	*bucket
	closed atomic.Bool

	mu    sync.Mutex
	known map[string][]piece // known contains the pieces of the outputs that are being written or were read last.
}

// piece is one object of an output.
type piece struct{ offset, size int64 }

// end returns the offset of the first byte after the piece.
func (p piece) end() int64 { return p.offset + p.size }

// byOffset orders pieces by their offsets.
func byOffset(a, b piece) int { return cmp.Compare(a.offset, b.offset) }

// maxKnownOutputs is how many outputs have their pieces in memory. That cache stays valid, because outputs change only through the
// replica that serves.
const maxKnownOutputs = 1000

// OpenOutput opens the storage of outputs at a URL such as s3://bucket/prefix. It leaves any other URL to store.OpenOutput.
func OpenOutput(cfg config.S3, url string) (store.Output, error) {
	name, prefix, isBucket := config.Bucket(url)
	if !isBucket {
		return store.OpenOutput(url)
	}

	b, err := openBucket(cfg, name, prefix)
	if err != nil {
		return nil, err
	}
	return &output{bucket: b, known: map[string][]piece{}}, nil
}

func (o *output) MaxBlob() int64 { return math.MaxInt64 }

func (o *output) Close() error {
	o.closed.Store(true)
	return nil
}

// check returns an error if ctx ended, the storage is closed, or name isn't a valid name for an output.
func (o *output) check(ctx context.Context, name string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if o.closed.Load() {
		return store.ErrClosed
	}
	return store.CheckBlobName(name)
}

// unavailable wraps an error of the storage in store.ErrUnavailable, so that the caller tries again.
func (o *output) unavailable(doing, name string, err error) error {
	return fmt.Errorf("%s output %s: %w (%w)", doing, name, store.ErrUnavailable, o.explain("s3://"+o.name, err))
}

// objectKey returns the key of the piece of an output that begins at an offset.
func (o *output) objectKey(name string, offset int64) string {
	return o.key(name) + "/" + fmt.Sprintf("%019d", offset)
}

// pieces returns the S3 objects in which a command's output is stored, sorted by their offsets. Objects can't grow, so each write is an
// object of its own. The bucket is listed only if the objects aren't cached.
func (o *output) pieces(ctx context.Context, name string) ([]piece, error) {
	if err := o.check(ctx, name); err != nil {
		return nil, err
	}

	o.mu.Lock()
	pieces, isCached := o.known[name]
	o.mu.Unlock()
	if isCached {
		return pieces, nil
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	for info := range o.core.ListObjectsIter(ctx, o.name, minio.ListObjectsOptions{Prefix: o.key(name) + "/"}) {
		if info.Err != nil {
			return nil, o.unavailable("reading", name, info.Err)
		}
		lastSegment := info.Key[strings.LastIndexByte(info.Key, '/')+1:]
		if offset, err := strconv.ParseInt(lastSegment, 10, 64); err == nil {
			pieces = append(pieces, piece{offset: offset, size: info.Size})
		}
	}

	slices.SortFunc(pieces, byOffset)
	o.remember(name, pieces)
	return pieces, nil
}

// remember caches the pieces of an output. A full cache is emptied first.
func (o *output) remember(name string, pieces []piece) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.known) >= maxKnownOutputs {
		clear(o.known)
	}
	o.known[name] = pieces
}

// sizeOf returns the size of the output that consists of these pieces, which may overlap.
func sizeOf(pieces []piece) (size int64) {
	for _, p := range pieces {
		size = max(size, p.end())
	}
	return size
}

// BlobSize returns the size of an output, which is 0 if nothing was written to it.
func (o *output) BlobSize(ctx context.Context, name string) (int64, error) {
	pieces, err := o.pieces(ctx, name)
	if err != nil {
		return 0, err
	}
	return sizeOf(pieces), nil
}

// WriteBlob stores bytes at an offset of a command's output. S3 objects can't grow, so each write becomes an object of its own, a piece.
// After a crash, the same bytes may arrive again, divided into other pieces. A reader may take them from any piece.
func (o *output) WriteBlob(ctx context.Context, name string, offset int64, p []byte) error {
	pieces, err := o.pieces(ctx, name)
	if err != nil {
		return err
	}
	if offset < 0 || offset > sizeOf(pieces) {
		return fmt.Errorf("writing output %s: offset %d is not within its %d bytes", name, offset, sizeOf(pieces))
	}

	written := piece{offset: offset, size: int64(len(p))}
	isAlreadyStored := slices.ContainsFunc(pieces, func(old piece) bool { return old.offset == offset && old.size >= written.size })
	if len(p) == 0 || isAlreadyStored {
		return nil
	}

	options := minio.PutObjectOptions{DisableMultipart: true}
	if _, err := o.core.Client.PutObject(ctx, o.name, o.objectKey(name, offset), bytes.NewReader(p), written.size, options); err != nil {
		return o.unavailable("writing", name, err)
	}

	// The new object replaced any piece at the same offset. Readers may still use the old slice, so it isn't changed.
	updated := []piece{written}
	for _, old := range pieces {
		if old.offset != offset {
			updated = append(updated, old)
		}
	}
	slices.SortFunc(updated, byOffset)
	o.remember(name, updated)
	return nil
}

// ReadBlob reads a command's output from an offset on, until p is full or the output ends. The output is stored in several S3 objects,
// its pieces. ReadBlob returns io.EOF only if there was nothing to read.
func (o *output) ReadBlob(ctx context.Context, name string, offset int64, p []byte) (n int, err error) {
	if offset < 0 {
		return 0, fmt.Errorf("reading output %s: offset %d is negative", name, offset)
	}
	pieces, err := o.pieces(ctx, name)
	if err != nil {
		return 0, err
	}

	for n < len(p) {
		position := offset + int64(n)
		next, found := pieceAt(pieces, position)
		if !found {
			break
		}

		count, err := o.readPiece(ctx, name, next, position, p[n:])
		n += count
		if err != nil {
			return n, err
		}
	}

	if n == 0 && len(p) > 0 {
		return 0, io.EOF
	}
	return n, nil
}

// pieceAt returns the piece that contains the byte at a position. If several do, it returns the last one, which is the newest.
func pieceAt(pieces []piece, position int64) (piece, bool) {
	for _, p := range slices.Backward(pieces) {
		if p.offset <= position && position < p.end() {
			return p, true
		}
	}
	return piece{}, false
}

// readPiece reads from one of the S3 objects in which a command's output is stored, until p is full or that object ends.
// position counts from the start of the whole output.
func (o *output) readPiece(ctx context.Context, name string, from piece, position int64, p []byte) (int, error) {
	length := min(int64(len(p)), from.end()-position)
	start := position - from.offset
	var options minio.GetObjectOptions
	if err := options.SetRange(start, start+length-1); err != nil {
		return 0, err
	}

	body, _, _, err := o.core.GetObject(ctx, o.name, o.objectKey(name, from.offset), options)
	if err != nil {
		return 0, o.unavailable("reading", name, err)
	}
	defer body.Close()

	n, err := io.ReadFull(body, p[:length])
	if err != nil {
		return n, o.unavailable("reading", name, err)
	}
	return n, nil
}

// DeleteBlob removes all S3 objects in which a command's output is stored.
func (o *output) DeleteBlob(ctx context.Context, name string) error {
	if err := o.check(ctx, name); err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	objects := o.core.Client.ListObjects(ctx, o.name, minio.ListObjectsOptions{Prefix: o.key(name) + "/", Recursive: true})
	// RemoveObjects sends only the failures.
	for failed := range o.core.RemoveObjects(ctx, o.name, objects, minio.RemoveObjectsOptions{}) {
		return o.unavailable("deleting", name, failed.Err)
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	delete(o.known, name)
	return nil
}
