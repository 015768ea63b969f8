package copies

import (
	"bytes"
	"context"
	"crypto/md5" //nolint:gosec // the storage's check of a transfer, not a signature
	"encoding/base64"
	"errors"
	"io"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// put uploads an object of unknown size in parts, each with its MD5.
func (b *bucket) put(ctx context.Context, key string, from io.Reader, opts minio.PutObjectOptions) error {
	if s3utils.IsGoogleEndpoint(*b.core.EndpointURL()) {
		return b.putAtGoogle(ctx, key, from, opts)
	}
	_, err := b.core.Client.PutObject(ctx, b.name, key, from, -1, opts)
	return err
}

// putAtGoogle does what put does for Google Cloud Storage. minio-go sends an object there in one request, and
// would have to hold all of it in memory for the MD5.
func (b *bucket) putAtGoogle(ctx context.Context, key string, from io.Reader, opts minio.PutObjectOptions) error {
	id, err := b.core.NewMultipartUpload(ctx, b.name, key, opts)
	if err != nil {
		return err
	}

	parts, err := b.putParts(ctx, key, id, from, make([]byte, opts.PartSize))
	if err == nil {
		_, err = b.core.CompleteMultipartUpload(ctx, b.name, key, id, parts, minio.PutObjectOptions{})
	}
	if err != nil {
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), dropWait)
		defer cancel()
		// If the abort fails, the next upload of this object or Tidy repeats it.
		_ = b.core.AbortMultipartUpload(last, b.name, key, id)
	}

	return err
}

// putParts sends all that from has, in parts of the buffer's size.
func (b *bucket) putParts(ctx context.Context, key, id string, from io.Reader, buffer []byte) (parts []minio.CompletePart, err error) {
	for n := len(buffer); n == len(buffer); { // A part that doesn't fill the buffer is the last one.
		n, err = io.ReadFull(from, buffer)
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, err
		}

		if n == 0 && len(parts) > 0 {
			break
		}

		sum := md5.Sum(buffer[:n]) //nolint:gosec // see the import
		part, err := b.core.PutObjectPart(ctx, b.name, key, id, len(parts)+1, bytes.NewReader(buffer[:n]), int64(n),
			minio.PutObjectPartOptions{Md5Base64: base64.StdEncoding.EncodeToString(sum[:]), DisableContentSha256: true})
		if err != nil {
			return nil, err
		}

		parts = append(parts, minio.CompletePart{PartNumber: part.PartNumber, ETag: part.ETag})
	}

	return parts, nil
}
