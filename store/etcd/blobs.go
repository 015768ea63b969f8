package etcd

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/klauspost/compress/zstd"
	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
)

// maxBlob is how many bytes a blob in etcd can have.
const maxBlob = 64 << 20

// chunk is how many bytes of a blob one key holds. Whoever appends to a blob
// writes its last chunk again.
const chunk = 64 << 10

// blobs keeps output in etcd, each chunk compressed in a key of its own.
type blobs struct {
	s      *Session
	closed atomic.Bool
}

var (
	packer, _   = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest)) // these options are valid
	unpacker, _ = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(chunk))
)

func (b *blobs) MaxBlob() int64 { return maxBlob }

func (b *blobs) Close() error {
	b.closed.Store(true)
	return nil
}

func (b *blobs) check(ctx context.Context, name string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if b.closed.Load() {
		return store.ErrClosed
	}
	return store.CheckBlobName(name)
}

func (b *blobs) prefix(name string) string { return b.s.cfg.Prefix + keyBlobs + name }

func (b *blobs) key(name string, i int64) string {
	return fmt.Sprintf("%s/%010d", b.prefix(name), i*chunk)
}

// chunk returns chunk i of a blob, or nil if the blob is shorter.
func (b *blobs) chunk(ctx context.Context, name string, i int64) ([]byte, error) {
	resp, err := b.s.get(ctx, b.key(name, i))
	if err != nil {
		return nil, fmt.Errorf("reading output %s: %w (%w)", name, store.ErrUnavailable, err)
	}
	if len(resp.Kvs) == 0 {
		return nil, nil
	}

	p, err := unpacker.DecodeAll(resp.Kvs[0].Value, nil)
	if err != nil {
		return nil, fmt.Errorf("reading output %s: %w (%s: %w)", name, store.ErrDamaged, resp.Kvs[0].Key, err)
	}
	return p, nil
}

func (b *blobs) BlobSize(ctx context.Context, name string) (int64, error) {
	if err := b.check(ctx, name); err != nil {
		return 0, err
	}

	resp, err := b.s.get(ctx, b.prefix(name)+"/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return 0, fmt.Errorf("reading output %s: %w (%w)", name, store.ErrUnavailable, err)
	}
	if resp.Count == 0 {
		return 0, nil
	}

	last, err := b.chunk(ctx, name, resp.Count-1)
	return (resp.Count-1)*chunk + int64(len(last)), err
}

func (b *blobs) ReadBlob(ctx context.Context, name string, offset int64, p []byte) (n int, err error) {
	if err := b.check(ctx, name); err != nil {
		return 0, err
	}
	if offset < 0 {
		return 0, fmt.Errorf("reading output %s: offset %d is negative", name, offset)
	}

	for n < len(p) {
		at := offset + int64(n)
		c, err := b.chunk(ctx, name, at/chunk)
		if err != nil {
			return n, err
		}
		if int64(len(c)) <= at%chunk {
			break
		}
		n += copy(p[n:], c[at%chunk:])
	}

	if n == 0 && len(p) > 0 {
		return 0, io.EOF
	}
	return n, nil
}

func (b *blobs) WriteBlob(ctx context.Context, name string, offset int64, p []byte) error {
	size, err := b.BlobSize(ctx, name)
	if err != nil {
		return err
	}
	if offset < 0 || offset > size {
		return fmt.Errorf("writing output %s: offset %d is not within its %d bytes", name, offset, size)
	}
	if offset+int64(len(p)) > maxBlob {
		return fmt.Errorf("writing output %s: %w: etcd keeps at most %d bytes of each; to keep more, set store.output.url", name, store.ErrTooLong, maxBlob)
	}

	var ops []clientv3.Op
	for len(p) > 0 {
		i := offset / chunk
		from := int(offset % chunk)
		var c []byte
		if i*chunk < size {
			if c, err = b.chunk(ctx, name, i); err != nil {
				return err
			}
		}

		n := min(len(p), chunk-from)
		c = append(c, make([]byte, max(0, from+n-len(c)))...)
		copy(c[from:], p[:n])
		ops = append(ops, clientv3.OpPut(b.key(name, i), string(packer.EncodeAll(c, nil))))
		offset += int64(n)
		p = p[n:]
		if len(ops) == maxBytes/chunk-1 || len(p) == 0 {
			if err := b.write(ops); err != nil {
				return fmt.Errorf("writing output %s: %w", name, err)
			}
			ops = nil
		}
	}

	return nil
}

func (b *blobs) DeleteBlob(ctx context.Context, name string) error {
	if err := b.check(ctx, name); err != nil {
		return err
	}
	if err := b.write([]clientv3.Op{clientv3.OpDelete(b.prefix(name)+"/", clientv3.WithPrefix())}); err != nil {
		return fmt.Errorf("deleting output %s: %w", name, err)
	}
	return nil
}

// write shares the sequence of all writes, so that a late one can't bring back
// what was deleted.
func (b *blobs) write(ops []clientv3.Op) error {
	b.s.mu.Lock()
	defer b.s.mu.Unlock()
	if err := b.s.prepare(); err != nil {
		return err
	}
	return b.s.write(ops)
}
