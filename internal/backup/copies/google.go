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

// putAtGoogle uploads an object of unknown size to Google Cloud Storage in parts, each with its MD5. minio-go would send the object
// there in one request, and would have to hold all of it in memory for the MD5.
func (b *bucket) putAtGoogle(ctx context.Context, key string, from io.Reader, opts minio.PutObjectOptions) error {
	uploadID, err := b.core.NewMultipartUpload(ctx, b.name, key, opts)
	if err != nil {
		return err
	}

	parts, err := b.putParts(ctx, key, uploadID, from, make([]byte, opts.PartSize))
	if err != nil {
		b.tryToAbort(ctx, key, uploadID)
		return err
	}
	if _, err := b.core.CompleteMultipartUpload(ctx, b.name, key, uploadID, parts, minio.PutObjectOptions{}); err != nil {
		b.tryToAbort(ctx, key, uploadID)
		return err
	}
	return nil
}

// tryToAbort aborts an upload in parts, even if ctx ended. If the abort fails, the next upload of this object or Tidy repeats it.
func (b *bucket) tryToAbort(ctx context.Context, key, uploadID string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), dropWait)
	defer cancel()
	_ = b.core.AbortMultipartUpload(ctx, b.name, key, uploadID)
}

// putParts sends all content of a reader to an upload, in parts of the buffer's size. Empty content is sent as one empty part.
func (b *bucket) putParts(ctx context.Context, key, uploadID string, from io.Reader, buffer []byte) ([]minio.CompletePart, error) {
	var parts []minio.CompletePart
	for {
		n, err := io.ReadFull(from, buffer)
		isAtEnd := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !isAtEnd {
			return nil, err
		}
		if n == 0 && len(parts) > 0 {
			return parts, nil
		}

		sum := md5.Sum(buffer[:n]) //nolint:gosec // see the import
		options := minio.PutObjectPartOptions{Md5Base64: base64.StdEncoding.EncodeToString(sum[:]), DisableContentSha256: true}
		part, err := b.core.PutObjectPart(ctx, b.name, key, uploadID, len(parts)+1, bytes.NewReader(buffer[:n]), int64(n), options)
		if err != nil {
			return nil, err
		}
		parts = append(parts, minio.CompletePart{PartNumber: part.PartNumber, ETag: part.ETag})

		if n < len(buffer) { // A part that doesn't fill the buffer is the last one.
			return parts, nil
		}
	}
}
