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

// bucket is a location in an S3-compatible object storage.
type bucket struct {
	core         minio.Core
	name, prefix string
	keys         keyNames
}

// These are the keys of an object's metadata: the run that made the archive, and the archive's own SHA-256.
const (
	metaRun = "Alsbot-Run"
	metaSum = "Alsbot-Sha256"
)

const amazonEndpoint = "https://s3.amazonaws.com"

// openBucket returns the location at a prefix of the named bucket. It doesn't contact the storage yet.
func openBucket(cfg config.S3, name, prefix string) (*bucket, error) {
	endpoint := cfg.Endpoint
	if endpoint == "" {
		endpoint = amazonEndpoint
	}

	endpointURL, err := url.Parse(endpoint)
	if err != nil {
		return nil, fmt.Errorf("s3.endpoint: %w", err)
	}

	lookup := minio.BucketLookupAuto
	if cfg.PathStyle {
		lookup = minio.BucketLookupPath
	}

	creds, keys, err := credentialsOf(cfg)
	if err != nil {
		return nil, err
	}

	core, err := minio.NewCore(endpointURL.Host, &minio.Options{
		Creds:        creds,
		Secure:       endpointURL.Scheme == "https",
		Region:       cfg.Region,
		BucketLookup: lookup,
		MaxRetries:   6,
	})
	if err != nil {
		return nil, fmt.Errorf("s3.endpoint %s: %w", endpoint, err)
	}
	return &bucket{core: *core, name: name, prefix: prefix, keys: keys}, nil
}

// key returns the object key of a file in the location.
func (b *bucket) key(name string) string { return path.Join(b.prefix, name) }

// place returns the s3:// URL of a file in the location.
func (b *bucket) place(name string) string { return "s3://" + path.Join(b.name, b.key(name)) }

// The storage takes at most 10,000 parts of an object. A part stays in memory until it has arrived, so that it can be sent again.
// A small part is sent while the next one is being filled.
const (
	maxParts            = 10_000
	minPartSize         = 16 << 20
	partStep            = 1 << 20
	concurrentParts     = 2
	maxConcurrentlySent = 32 << 20 // Larger parts are sent one at a time.
)

// partSize returns the size of the parts of an object with this many bytes, as a multiple of partStep.
func partSize(size int64) uint64 {
	encryptedSize := size + size/1000 // Encryption adds at most a thousandth.
	exact := encryptedSize / maxParts
	roundedUp := (exact/partStep + 1) * partStep
	return uint64(max(minPartSize, roundedUp))
}

// upload is an object that is being written. The storage shows nothing of it until it is complete.
type upload struct {
	bucket *bucket
	name   string
	pipe   *io.PipeWriter
	cancel context.CancelFunc
	ended  chan struct{} // ended is closed once err is set.
	err    error
	sent   int64
}

// Begin starts the upload of an object. It first aborts the uploads of this object that an earlier process left.
func (b *bucket) Begin(ctx context.Context, save model.Save) (Draft, error) {
	if err := b.core.RemoveIncompleteUpload(ctx, b.name, b.key(save.Name)); err != nil {
		return nil, b.explain("looking for unfinished uploads of "+b.place(save.Name), err)
	}
	if err := b.checkNameIsFree(ctx, save); err != nil {
		return nil, err
	}

	partBytes := partSize(save.Size)
	options := minio.PutObjectOptions{
		PartSize:              partBytes,
		NumThreads:            concurrentParts,
		ConcurrentStreamParts: partBytes <= maxConcurrentlySent,
		SendContentMd5:        true,
		ContentType:           "application/octet-stream",
		UserMetadata:          map[string]string{metaRun: save.Run, metaSum: save.SHA256},
	}

	ctx, cancel := context.WithCancel(ctx)
	pipeReader, pipeWriter := io.Pipe()
	u := &upload{bucket: b, name: save.Name, pipe: pipeWriter, cancel: cancel, ended: make(chan struct{})}
	go func() {
		defer close(u.ended)
		u.err = b.put(ctx, b.key(save.Name), pipeReader, options)
		// Make every further Write fail, with the upload's error if there is one. CloseWithError always returns nil.
		_ = pipeReader.CloseWithError(errors.Join(u.err, io.ErrClosedPipe))
	}()

	return u, nil
}

// checkNameIsFree returns an error if an object that isn't a copy of this archive already has the new copy's name.
func (b *bucket) checkNameIsFree(ctx context.Context, save model.Save) error {
	info, err := b.core.StatObject(ctx, b.name, b.key(save.Name), minio.StatObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil
	}
	if err != nil {
		return b.explain("looking for "+b.place(save.Name), err)
	}

	if info.UserMetadata[metaSum] != save.SHA256 {
		return fmt.Errorf("another file is at %s: move it away", b.place(save.Name))
	}
	return nil
}

// Write passes bytes to the upload. If the upload ended early, Write returns the upload's own error.
func (u *upload) Write(p []byte) (int, error) {
	n, err := u.pipe.Write(p)
	u.sent += int64(n)
	if err != nil {
		<-u.ended
		return n, u.bucket.explain("writing "+u.bucket.place(u.name), u.err)
	}
	return n, nil
}

// Keep completes the object, and checks that it has the size that was sent. An object of another size is removed. The storage already
// compared the MD5 of each part.
func (u *upload) Keep() error {
	defer u.cancel()

	_ = u.pipe.Close() // Close always returns nil.
	<-u.ended
	if u.err != nil {
		return u.bucket.explain("writing "+u.bucket.place(u.name), u.err)
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	size, err := u.bucket.Size(ctx, u.name)
	if err != nil {
		return err
	}
	if size != u.sent {
		err := fmt.Errorf("%s has %d bytes after %d were sent", u.bucket.place(u.name), size, u.sent)
		return errors.Join(err, u.bucket.core.RemoveObject(ctx, u.bucket.name, u.bucket.key(u.name), minio.RemoveObjectOptions{}))
	}
	return nil
}

// dropWait is how long alsbot waits for the storage to abort an upload.
const dropWait = 5 * time.Second

// Drop aborts the upload. It never fails.
func (u *upload) Drop() error {
	_ = u.pipe.CloseWithError(context.Canceled) // CloseWithError always returns nil.
	u.cancel()
	select {
	case <-u.ended:
	case <-time.After(dropWait): // The next upload of this object, or Tidy, aborts the abandoned upload.
	}
	return nil
}

// Open returns an object's content from an offset on. The error is fs.ErrNotExist if there is no such object, and an *ArchivedError
// if the object is in archive storage.
func (b *bucket) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	var options minio.GetObjectOptions
	if offset > 0 {
		if err := options.SetRange(offset, 0); err != nil {
			return nil, fmt.Errorf("reading %s from byte %d: %w", b.place(name), offset, err)
		}
	}

	body, _, _, err := b.core.GetObject(ctx, b.name, b.key(name), options)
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
	return body, nil
}

func (b *bucket) Size(ctx context.Context, name string) (int64, error) {
	info, err := b.stat(ctx, name)
	return info.Size, err
}

// stat returns an object's metadata. It distinguishes a missing object from a missing bucket, although the storage
// answers a HEAD request for both alike. Only a missing object gives fs.ErrNotExist.
func (b *bucket) stat(ctx context.Context, name string) (minio.ObjectInfo, error) {
	doing := "looking for " + b.place(name)
	info, err := b.core.StatObject(ctx, b.name, b.key(name), minio.StatObjectOptions{})
	if err == nil {
		return info, nil
	}
	if minio.ToErrorResponse(err).Code != minio.NoSuchKey {
		return info, b.explain(doing, err)
	}

	bucketExists, err := b.core.BucketExists(ctx, b.name)
	if err != nil {
		return info, b.explain(doing, err)
	}
	if !bucketExists {
		return info, b.explain(doing, minio.ErrorResponse{Code: minio.NoSuchBucket})
	}
	return info, fmt.Errorf("%s: %w", b.place(name), fs.ErrNotExist)
}

// Check returns ErrOther if an object isn't the recorded copy. It compares only the size and the checksum in the metadata, because
// downloading the object would cost its whole traffic. The storage compared the MD5 of each part during the upload.
func (b *bucket) Check(ctx context.Context, name string, c backups.Copy) error {
	info, err := b.stat(ctx, name)
	if err != nil {
		return err
	}

	// The metadata contains the SHA-256 of the archive, but the record of an encrypted copy has that of the encrypted bytes.
	sum := info.UserMetadata[metaSum]
	hasRightSum := sum != "" && (c.Encrypted || sum == c.SHA256)
	if info.Size != c.Size || !hasRightSum {
		return fmt.Errorf("%s: %w: move it away", c.Place, ErrOther)
	}
	return nil
}

// Remove removes an object that is still the recorded copy. It returns a *LockedError if the bucket's object lock keeps the object.
func (b *bucket) Remove(ctx context.Context, name string, c backups.Copy) error {
	if err := b.Check(ctx, name, c); err != nil {
		return err
	}
	if err := b.checkUnlocked(ctx, name, c.Place); err != nil {
		return err
	}

	err := b.core.RemoveObject(ctx, b.name, b.key(name), minio.RemoveObjectOptions{})
	if err == nil {
		return nil
	}
	// Only the message shows a lock. The error code is AccessDenied, the same as for a missing permission.
	if strings.Contains(minio.ToErrorResponse(err).Message, "object lock") {
		return &LockedError{Place: c.Place}
	}
	return b.explainRemoval(name, err)
}

// checkUnlocked returns a *LockedError for place if an object is under retention or a legal hold. In a bucket with versions, a removal
// would only hide such an object. If the storage doesn't answer these requests, the object counts as unlocked.
func (b *bucket) checkUnlocked(ctx context.Context, name, place string) error {
	mode, until, err := b.core.GetObjectRetention(ctx, b.name, b.key(name), "")
	hasRetention := err == nil && mode != nil && until != nil
	if hasRetention && until.After(time.Now()) {
		return &LockedError{Place: place, Until: *until}
	}

	legalHold, err := b.core.GetObjectLegalHold(ctx, b.name, b.key(name), minio.GetObjectLegalHoldOptions{})
	if err == nil && *legalHold == minio.LegalHoldEnabled {
		return &LockedError{Place: place}
	}
	return nil
}

// Tidy aborts the unfinished uploads of alsbot's copies that began before a time.
func (b *bucket) Tidy(ctx context.Context, before time.Time) error {
	for _, namePrefix := range []string{"helion-export-", "alsbot-"} {
		if err := b.abortUploads(ctx, b.key(namePrefix), before); err != nil {
			return err
		}
	}
	return nil
}

// abortUploads aborts the unfinished uploads of copies whose keys have a prefix, if they began before a time.
func (b *bucket) abortUploads(ctx context.Context, prefix string, before time.Time) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	const recursive = true
	for unfinished := range b.core.ListIncompleteUploads(ctx, b.name, prefix, recursive) {
		if unfinished.Err != nil {
			return b.explain("looking for unfinished uploads in "+b.place(""), unfinished.Err)
		}

		isOwnCopy := path.Dir(unfinished.Key) == path.Dir(prefix) && backups.OwnCopy(path.Base(unfinished.Key))
		if !isOwnCopy || !unfinished.Initiated.Before(before) {
			continue
		}
		if err := b.core.AbortMultipartUpload(ctx, b.name, unfinished.Key, unfinished.UploadID); err != nil {
			return b.explain("aborting an old upload in "+b.place(""), err)
		}
	}

	return nil
}

// FreeSpace reports the free space as unknown, because a bucket doesn't show any.
func (b *bucket) FreeSpace(context.Context) (model.CopyLocation, error) {
	return model.CopyLocation{Free: -1}, nil
}
