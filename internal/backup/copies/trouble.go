package copies

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// LockedError is the error for a copy that its bucket's object lock keeps.
type LockedError struct {
	Place string
	Until time.Time // Until is zero if the end of the lock is unknown.
}

func (l *LockedError) Error() string {
	if l.Until.IsZero() {
		return fmt.Sprintf("%s is locked by its bucket, and can't be removed yet", l.Place)
	}
	return fmt.Sprintf("%s is locked by its bucket until %s", l.Place, l.Until.UTC().Format("2006-01-02 15:04 MST"))
}

// ErrUndeletable is the error for a bucket that refuses to delete or replace a file, because of its own lock or the key's rights.
var ErrUndeletable = errors.New("the bucket keeps old files")

var errDenied = errors.New("has no right to do this")

// isBucketLock recognizes the answers of Cloudflare R2, Google Cloud Storage and MinIO about a locked object.
func isBucketLock(r minio.ErrorResponse) bool {
	return r.Code == "ObjectLockedByBucketPolicy" || r.Code == "RetentionPolicyNotMet" || strings.Contains(r.Message, "WORM protected")
}

// explainRemoval is explain for a removal. A refusal concerns all files, so it names none.
func (b *bucket) explainRemoval(name string, err error) error {
	switch r := minio.ToErrorResponse(err); {
	case isBucketLock(r):
		return fmt.Errorf("%w while they are locked (%s)", ErrUndeletable, r.Code)
	case r.Code == minio.AccessDenied:
		return fmt.Errorf("%w, because %s lacks s3:DeleteObject", ErrUndeletable, b.keys.access)
	}
	return b.explain("removing "+b.place(name), err)
}

// rights are those that copies need in their bucket.
const rights = "s3:ListBucket, s3:GetObject, s3:PutObject, s3:DeleteObject, s3:ListBucketMultipartUploads and s3:AbortMultipartUpload"

// explain says what an error of the storage means and what to do.
func (b *bucket) explain(doing string, err error) error {
	if errors.Is(err, context.Canceled) || errors.As(err, new(noCredentialsError)) {
		return fmt.Errorf("%s: %w", doing, err)
	}

	var r minio.ErrorResponse
	if !errors.As(err, &r) {
		return fmt.Errorf("%s: no answer from %s (s3.endpoint): %w", doing, b.core.Client.EndpointURL().Host, err)
	}
	if isBucketLock(r) {
		return fmt.Errorf("%s: %w while they are locked (%s)", doing, ErrUndeletable, r.Code)
	}

	what := ""
	switch r.Code {
	case "NoSuchBucket":
		what = fmt.Sprintf("there is no bucket %s. Create it, or correct its name in the config", b.name)
	case "InvalidAccessKeyId", "XAdminUserNotFound":
		what = "the storage doesn't know " + b.keys.access
	case "SignatureDoesNotMatch":
		what = b.keys.secret + " doesn't belong to " + b.keys.access
	case "AccessDenied":
		return fmt.Errorf("%s: %s %w. It needs %s (%s)", doing, b.keys.access, errDenied, rights, r.Code)
	case "AuthorizationHeaderMalformed", "PermanentRedirect", "IllegalLocationConstraintException":
		what = "the bucket is in another region. Set s3.region"
	case "RequestTimeTooSkewed":
		what = "the clock of the alsbot host is wrong. Set up NTP"
	case "QuotaExceeded", "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded", "EntityTooLarge", "InsufficientStorage":
		what = "the storage has no room for it"
	}

	switch {
	case what != "":
	case r.StatusCode == http.StatusInsufficientStorage:
		what = "the storage has no room for it"
	case r.StatusCode == http.StatusServiceUnavailable, r.StatusCode == http.StatusTooManyRequests:
		what = "the storage is still too busy after several tries"
	default:
		return fmt.Errorf("%s: the storage answered: %w", doing, err)
	}

	return fmt.Errorf("%s: %s (%s)", doing, what, r.Code)
}
