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

// output keeps what commands print in an object storage. Each write is an object of its
// own, whose key ends with its offset: objects can't grow.
type output struct {
	*bucket
	closed atomic.Bool

	mu    sync.Mutex
	known map[string][]piece // known has the pieces of the outputs that are being written or were read last.
}

// piece is one object of an output.
type piece struct{ from, size int64 }

// outputsKnown is how many outputs have their pieces in memory. They change only through
// the replica that serves.
const outputsKnown = 1000

// OpenOutput keeps outputs at a URL such as s3://bucket/prefix.
func OpenOutput(s config.S3, url string) (store.Output, error) {
	name, prefix, ok := config.Bucket(url)
	if !ok {
		return store.OpenOutput(url)
	}
	b, err := openBucket(s, name, prefix)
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

func (o *output) check(ctx context.Context, name string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if o.closed.Load() {
		return store.ErrClosed
	}
	return store.CheckBlobName(name)
}

// trouble wraps an error of the storage in store.ErrUnavailable, so that the caller tries again.
func (o *output) trouble(doing, name string, err error) error {
	return fmt.Errorf("%s output %s: %w (%w)", doing, name, store.ErrUnavailable, o.explain("s3://"+o.name, err))
}

func (o *output) object(name string, offset int64) string {
	return o.key(name) + "/" + fmt.Sprintf("%019d", offset)
}

// pieces returns the objects of an output, by their offsets.
func (o *output) pieces(ctx context.Context, name string) ([]piece, error) {
	if err := o.check(ctx, name); err != nil {
		return nil, err
	}

	o.mu.Lock()
	all, ok := o.known[name]
	o.mu.Unlock()
	if ok {
		return all, nil
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	for info := range o.core.ListObjectsIter(ctx, o.name, minio.ListObjectsOptions{Prefix: o.key(name) + "/"}) {
		if info.Err != nil {
			return nil, o.trouble("reading", name, info.Err)
		}
		if from, err := strconv.ParseInt(info.Key[strings.LastIndexByte(info.Key, '/')+1:], 10, 64); err == nil {
			all = append(all, piece{from, info.Size})
		}
	}

	slices.SortFunc(all, func(a, b piece) int { return cmp.Compare(a.from, b.from) })
	o.remember(name, all)
	return all, nil
}

func (o *output) remember(name string, all []piece) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.known) >= outputsKnown {
		clear(o.known)
	}
	o.known[name] = all
}

func sizeOf(all []piece) (size int64) {
	for _, p := range all {
		size = max(size, p.from+p.size)
	}
	return size
}

func (o *output) BlobSize(ctx context.Context, name string) (int64, error) {
	all, err := o.pieces(ctx, name)
	return sizeOf(all), err
}

// WriteBlob writes one object. After a crash the same bytes may come again in other
// pieces; a reader takes them from either.
func (o *output) WriteBlob(ctx context.Context, name string, offset int64, p []byte) error {
	all, err := o.pieces(ctx, name)
	if err != nil {
		return err
	}
	if offset < 0 || offset > sizeOf(all) {
		return fmt.Errorf("writing output %s: offset %d is not within its %d bytes", name, offset, sizeOf(all))
	}
	if len(p) == 0 || slices.ContainsFunc(all, func(q piece) bool { return q.from == offset && q.size >= int64(len(p)) }) {
		return nil // These bytes are already stored.
	}
	if _, err := o.core.Client.PutObject(ctx, o.name, o.object(name, offset), bytes.NewReader(p), int64(len(p)),
		minio.PutObjectOptions{DisableMultipart: true}); err != nil {
		return o.trouble("writing", name, err)
	}

	now := slices.DeleteFunc(slices.Clone(all), func(q piece) bool { return q.from == offset })
	now = append(now, piece{offset, int64(len(p))})
	slices.SortFunc(now, func(a, b piece) int { return cmp.Compare(a.from, b.from) })
	o.remember(name, now)
	return nil
}

func (o *output) ReadBlob(ctx context.Context, name string, offset int64, p []byte) (n int, err error) {
	if offset < 0 {
		return 0, fmt.Errorf("reading output %s: offset %d is negative", name, offset)
	}

	all, err := o.pieces(ctx, name)
	for err == nil && n < len(p) {
		at := offset + int64(n)
		i := len(all) - 1 // The last piece that covers the byte is the newest.
		for i >= 0 && (all[i].from > at || at >= all[i].from+all[i].size) {
			i--
		}

		if i < 0 {
			break
		}

		var got int
		got, err = o.readPiece(ctx, name, all[i], at, p[n:])
		n += got
	}

	if err == nil && n == 0 && len(p) > 0 {
		return 0, io.EOF
	}
	return n, err
}

func (o *output) readPiece(ctx context.Context, name string, from piece, at int64, p []byte) (int, error) {
	p = p[:min(int64(len(p)), from.from+from.size-at)]
	opts := minio.GetObjectOptions{}
	if err := opts.SetRange(at-from.from, at-from.from+int64(len(p))-1); err != nil {
		return 0, err
	}

	r, _, _, err := o.core.GetObject(ctx, o.name, o.object(name, from.from), opts)
	if err != nil {
		return 0, o.trouble("reading", name, err)
	}
	defer r.Close()

	n, err := io.ReadFull(r, p)
	if err != nil {
		return n, o.trouble("reading", name, err)
	}
	return n, nil
}

func (o *output) DeleteBlob(ctx context.Context, name string) error {
	if err := o.check(ctx, name); err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	objects := o.core.Client.ListObjects(ctx, o.name, minio.ListObjectsOptions{Prefix: o.key(name) + "/", Recursive: true})
	for bad := range o.core.RemoveObjects(ctx, o.name, objects, minio.RemoveObjectsOptions{}) {
		return o.trouble("deleting", name, bad.Err)
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	delete(o.known, name)
	return nil
}
