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

// chunkSize is how many bytes of a blob one key contains. Appending to a blob rewrites its last chunk.
const chunkSize = 64 << 10

// blobs keeps output in etcd, each chunk compressed in a key of its own.
type blobs struct {
	s      *Session
	closed atomic.Bool
}

// The errors are ignored because these options are valid.
var (
	compressor, _   = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	decompressor, _ = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(chunkSize))
)

func (b *blobs) MaxBlob() int64 { return maxBlob }

func (b *blobs) Close() error {
	b.closed.Store(true)
	return nil
}

// check returns an error if ctx has ended, the blobs are closed, or name isn't a valid name for a blob.
func (b *blobs) check(ctx context.Context, name string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if b.closed.Load() {
		return store.ErrClosed
	}
	return store.CheckBlobName(name)
}

// prefix returns the text with which the keys of a blob's chunks begin, without the final slash.
func (b *blobs) prefix(name string) string { return b.s.cfg.Prefix + keyBlobs + name }

// key returns the key of chunk i of a blob. It ends with the chunk's offset in bytes, padded so that the keys sort in order.
func (b *blobs) key(name string, i int64) string {
	return fmt.Sprintf("%s/%010d", b.prefix(name), i*chunkSize)
}

// readChunk returns chunk i of a blob, or nil if the blob is shorter.
func (b *blobs) readChunk(ctx context.Context, name string, i int64) ([]byte, error) {
	resp, err := b.s.get(ctx, b.key(name, i))
	if err != nil {
		return nil, fmt.Errorf("reading output %s: %w (%w)", name, store.ErrUnavailable, err)
	}
	if len(resp.Kvs) == 0 {
		return nil, nil
	}

	p, err := decompressor.DecodeAll(resp.Kvs[0].Value, nil)
	if err != nil {
		return nil, fmt.Errorf("reading output %s: %w (%s: %w)", name, store.ErrDamaged, resp.Kvs[0].Key, err)
	}
	return p, nil
}

// BlobSize returns the length of a blob, or 0 if it doesn't exist. All chunks except the last are full, so only the last is read.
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

	fullChunks := resp.Count - 1
	last, err := b.readChunk(ctx, name, fullChunks)
	if err != nil {
		return 0, err
	}
	return fullChunks*chunkSize + int64(len(last)), nil
}

// ReadBlob reads up to len(p) bytes at offset, chunk by chunk. It returns io.EOF only if there are no bytes at offset.
func (b *blobs) ReadBlob(ctx context.Context, name string, offset int64, p []byte) (n int, err error) {
	if err := b.check(ctx, name); err != nil {
		return 0, err
	}
	if offset < 0 {
		return 0, fmt.Errorf("reading output %s: offset %d is negative", name, offset)
	}

	for n < len(p) {
		position := offset + int64(n)
		chunk, err := b.readChunk(ctx, name, position/chunkSize)
		if err != nil {
			return n, err
		}

		start := position % chunkSize
		if start >= int64(len(chunk)) { // The blob ends here.
			break
		}
		n += copy(p[n:], chunk[start:])
	}

	if n == 0 && len(p) > 0 {
		return 0, io.EOF
	}
	return n, nil
}

// WriteBlob writes p at offset, which must not lie beyond the blob's end. It rewrites each chunk that p touches, and needs several
// requests for a long p.
func (b *blobs) WriteBlob(ctx context.Context, name string, offset int64, p []byte) error {
	size, err := b.BlobSize(ctx, name)
	if err != nil {
		return err
	}
	if offset < 0 || offset > size {
		return fmt.Errorf("writing output %s: offset %d is not within its %d bytes", name, offset, size)
	}
	if offset+int64(len(p)) > maxBlob {
		return fmt.Errorf("writing output %s: %w: etcd keeps at most %d bytes of each; to keep more, set store.output.url",
			name, store.ErrTooLong, maxBlob)
	}

	const chunksPerRequest = maxBytes/chunkSize - 1
	var ops []clientv3.Op
	for len(p) > 0 {
		index := offset / chunkSize
		var chunk []byte
		if index*chunkSize < size { // The chunk exists already, and its other bytes must be kept.
			if chunk, err = b.readChunk(ctx, name, index); err != nil {
				return err
			}
		}

		start := int(offset % chunkSize)
		n := min(len(p), chunkSize-start)
		growth := max(0, start+n-len(chunk))
		chunk = append(chunk, make([]byte, growth)...)
		copy(chunk[start:], p[:n])

		compressed := compressor.EncodeAll(chunk, nil)
		ops = append(ops, clientv3.OpPut(b.key(name, index), string(compressed)))
		offset += int64(n)
		p = p[n:]

		if len(ops) == chunksPerRequest || len(p) == 0 {
			if err := b.write(ops); err != nil {
				return fmt.Errorf("writing output %s: %w", name, err)
			}
			ops = nil
		}
	}

	return nil
}

// DeleteBlob deletes all chunks of a blob. A missing blob is no error.
func (b *blobs) DeleteBlob(ctx context.Context, name string) error {
	if err := b.check(ctx, name); err != nil {
		return err
	}

	deleteChunks := clientv3.OpDelete(b.prefix(name)+"/", clientv3.WithPrefix())
	if err := b.write([]clientv3.Op{deleteChunks}); err != nil {
		return fmt.Errorf("deleting output %s: %w", name, err)
	}
	return nil
}

// write sends ops as one etcd transaction. Like each write of records, it takes effect only if the counter of writes in etcd (the
// sequence key) is unchanged. So a request that arrives late can't bring back a deleted blob.
func (b *blobs) write(ops []clientv3.Op) error {
	b.s.mu.Lock()
	defer b.s.mu.Unlock()
	if err := b.s.prepare(); err != nil {
		return err
	}
	return b.s.write(ops)
}
