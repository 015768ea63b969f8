package copies

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// bucket is a place in an S3-compatible object storage.
type bucket struct {
	core         minio.Core
	name, prefix string
	keys         keyNames
}

// The keys of an object's metadata: the run that made the archive, and the
// archive's own SHA-256.
const (
	metaRun = "Alsbot-Run"
	metaSum = "Alsbot-Sha256"
)

const amazon = "https://s3.amazonaws.com"

func openBucket(s config.S3, name, prefix string) (*bucket, error) {
	endpoint := s.Endpoint
	if endpoint == "" {
		endpoint = amazon
	}

	u, err := url.Parse(endpoint)
	if err != nil {
		return nil, fmt.Errorf("s3.endpoint: %w", err)
	}

	how := minio.BucketLookupAuto
	if s.PathStyle {
		how = minio.BucketLookupPath
	}

	creds, keys, err := credentialsOf(s)
	if err != nil {
		return nil, err
	}

	core, err := minio.NewCore(u.Host, &minio.Options{
		Creds: creds, Secure: u.Scheme == "https", Region: s.Region, BucketLookup: how, MaxRetries: 6,
	})
	if err != nil {
		return nil, fmt.Errorf("s3.endpoint %s: %w", endpoint, err)
	}
	return &bucket{core: *core, name: name, prefix: prefix, keys: keys}, nil
}

func (b *bucket) key(name string) string   { return path.Join(b.prefix, name) }
func (b *bucket) place(name string) string { return "s3://" + path.Join(b.name, b.key(name)) }

// The storage takes at most 10,000 parts of an object. A part is in memory until
// it has arrived, so that it can be sent again. Small ones go while the next one
// comes.
const (
	partsMost  = 10_000
	partLeast  = 16 << 20
	partStep   = 1 << 20
	partsPair  = 2
	pairedMost = 32 << 20
)

// partSize returns the size of the parts of an object with this many bytes. A
// thousandth is for what encryption adds.
func partSize(size int64) uint64 {
	part := (size + size/1000) / partsMost
	return uint64(max(partLeast, (part/partStep+1)*partStep))
}

// upload is an object that is being written. The storage shows nothing of it
// until it is complete.
type upload struct {
	b      *bucket
	name   string
	in     *io.PipeWriter
	cancel context.CancelFunc
	ended  chan struct{} // ended is closed once err is set.
	err    error
	sent   int64
}

// Begin also aborts the uploads of this object that an earlier process left.
func (b *bucket) Begin(ctx context.Context, s model.Save) (Draft, error) {
	if err := b.core.RemoveIncompleteUpload(ctx, b.name, b.key(s.Name)); err != nil {
		return nil, b.explain("looking for unfinished uploads of "+b.place(s.Name), err)
	}
	if err := b.free(ctx, s); err != nil {
		return nil, err
	}

	ctx, cancel := context.WithCancel(ctx)
	out, in := io.Pipe()
	u := &upload{b: b, name: s.Name, in: in, cancel: cancel, ended: make(chan struct{})}
	part := partSize(s.Size)
	go func() {
		defer close(u.ended)
		u.err = b.put(ctx, b.key(s.Name), out, minio.PutObjectOptions{
			PartSize: part, NumThreads: partsPair, ConcurrentStreamParts: part <= pairedMost,
			SendContentMd5: true, ContentType: "application/octet-stream",
			UserMetadata: map[string]string{metaRun: s.Run, metaSum: s.SHA256},
		})
		_ = out.CloseWithError(errors.Join(u.err, io.ErrClosedPipe)) // CloseWithError always returns nil.
	}()

	return u, nil
}

// free returns an error if an object that isn't a copy of this archive has the
// name.
func (b *bucket) free(ctx context.Context, s model.Save) error {
	info, err := b.core.StatObject(ctx, b.name, b.key(s.Name), minio.StatObjectOptions{})
	switch {
	case err != nil && minio.ToErrorResponse(err).Code == minio.NoSuchKey:
		return nil
	case err != nil:
		return b.explain("looking for "+b.place(s.Name), err)
	case info.UserMetadata[metaSum] != s.SHA256:
		return fmt.Errorf("another file is at %s: move it away", b.place(s.Name))
	}
	return nil
}

func (u *upload) Write(p []byte) (int, error) {
	n, err := u.in.Write(p)
	u.sent += int64(n)
	if err != nil {
		<-u.ended
		err = u.b.explain("writing "+u.b.place(u.name), u.err)
	}
	return n, err
}

// Keep completes the object and looks whether the storage has all of it. The
// storage has compared the MD5 of each part.
func (u *upload) Keep() error {
	defer u.cancel()

	_ = u.in.Close() // Close always returns nil.
	<-u.ended
	if u.err != nil {
		return u.b.explain("writing "+u.b.place(u.name), u.err)
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	size, err := u.b.Size(ctx, u.name)
	if err == nil && size != u.sent {
		err = errors.Join(fmt.Errorf("%s has %d bytes after %d were sent", u.b.place(u.name), size, u.sent),
			u.b.core.RemoveObject(ctx, u.b.name, u.b.key(u.name), minio.RemoveObjectOptions{}))
	}

	return err
}

// dropWait is how long alsbot waits until the storage has aborted an upload.
const dropWait = 5 * time.Second

func (u *upload) Drop() error {
	_ = u.in.CloseWithError(context.Canceled) // CloseWithError always returns nil.
	u.cancel()
	select {
	case <-u.ended:
	case <-time.After(dropWait): // The next upload of this object, or Tidy, aborts the abandoned upload.
	}
	return nil
}

func (b *bucket) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	var how minio.GetObjectOptions
	if offset > 0 {
		if err := how.SetRange(offset, 0); err != nil {
			return nil, fmt.Errorf("reading %s from byte %d: %w", b.place(name), offset, err)
		}
	}

	r, _, _, err := b.core.GetObject(ctx, b.name, b.key(name), how)
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil, fmt.Errorf("%s: %w", b.place(name), fs.ErrNotExist)
	}

	if minio.ToErrorResponse(err).Code == minio.InvalidObjectState {
		info, _ := b.stat(ctx, name) // The metadata only adds details.
		return nil, b.archived(name, info)
	}
	if err != nil {
		return nil, b.explain("reading "+b.place(name), err)
	}
	return r, nil
}

func (b *bucket) Size(ctx context.Context, name string) (int64, error) {
	info, err := b.stat(ctx, name)
	return info.Size, err
}

// stat returns an object's metadata. It distinguishes a missing object from a missing bucket, although the storage
// answers a HEAD request for both alike.
func (b *bucket) stat(ctx context.Context, name string) (minio.ObjectInfo, error) {
	info, err := b.core.StatObject(ctx, b.name, b.key(name), minio.StatObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		there, bad := b.core.BucketExists(ctx, b.name)
		switch {
		case bad != nil:
			err = bad
		case there:
			return info, fmt.Errorf("%s: %w", b.place(name), fs.ErrNotExist)
		default:
			err = minio.ErrorResponse{Code: minio.NoSuchBucket}
		}
	}
	if err != nil {
		return info, b.explain("looking for "+b.place(name), err)
	}

	return info, nil
}

// Check compares only the size and the checksum in the metadata, because downloading the object would cost its whole
// traffic. The storage has compared the MD5 of each part during the upload.
func (b *bucket) Check(ctx context.Context, name string, c backups.Copy) error {
	info, err := b.stat(ctx, name)
	if err != nil {
		return err
	}
	sum := info.UserMetadata[metaSum]
	wrongSum := sum == "" || !c.Encrypted && sum != c.SHA256
	if info.Size != c.Size || wrongSum {
		return fmt.Errorf("%s: %w: move it away", c.Place, ErrOther)
	}
	return nil
}

func (b *bucket) Remove(ctx context.Context, name string, c backups.Copy) error {
	if err := b.Check(ctx, name, c); err != nil {
		return err
	}

	// With versions, a removal would only hide a locked object.
	mode, until, err := b.core.GetObjectRetention(ctx, b.name, b.key(name), "")
	if err == nil && mode != nil && until != nil && until.After(time.Now()) {
		return &LockedError{Place: c.Place, Until: *until}
	}

	hold, err := b.core.GetObjectLegalHold(ctx, b.name, b.key(name), minio.GetObjectLegalHoldOptions{})
	if err == nil && *hold == minio.LegalHoldEnabled {
		return &LockedError{Place: c.Place}
	}

	err = b.core.RemoveObject(ctx, b.name, b.key(name), minio.RemoveObjectOptions{})
	switch {
	case err == nil:
		return nil
	// The error code is AccessDenied, the same as for a missing permission.
	case strings.Contains(minio.ToErrorResponse(err).Message, "object lock"):
		return &LockedError{Place: c.Place}
	}

	return b.explainRemoval(name, err)
}

func (b *bucket) Tidy(ctx context.Context, before time.Time) error {
	for _, beginning := range []string{"helion-export-", "alsbot-"} {
		if err := b.abortUploads(ctx, b.key(beginning), before); err != nil {
			return err
		}
	}
	return nil
}

// abortUploads aborts the unfinished uploads of copies whose keys have a prefix, if they began before a time.
func (b *bucket) abortUploads(ctx context.Context, prefix string, before time.Time) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	for up := range b.core.ListIncompleteUploads(ctx, b.name, prefix, true) {
		if up.Err != nil {
			return b.explain("looking for unfinished uploads in "+b.place(""), up.Err)
		}
		if path.Dir(up.Key) != path.Dir(prefix) || !backups.OwnCopy(path.Base(up.Key)) || !up.Initiated.Before(before) {
			continue
		}
		if err := b.core.AbortMultipartUpload(ctx, b.name, up.Key, up.UploadID); err != nil {
			return b.explain("aborting an old upload in "+b.place(""), err)
		}
	}

	return nil
}

// FreeSpace returns what is known of the free space, which is nothing.
func (b *bucket) FreeSpace(context.Context) (model.CopyLocation, error) {
	return model.CopyLocation{Free: -1}, nil
}
