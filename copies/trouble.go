package copies

import (
	"context"
	"errors"
	"fmt"
	"net/http"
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
	what := ""
	switch r.Code {
	case "NoSuchBucket":
		what = fmt.Sprintf("there is no bucket %s. Create it, or correct its name in the config", b.name)
	case "InvalidAccessKeyId", "XAdminUserNotFound":
		what = "the storage doesn't know " + b.keys.access
	case "SignatureDoesNotMatch":
		what = b.keys.secret + " doesn't belong to " + b.keys.access
	case "AccessDenied":
		what = b.keys.access + " has no right to do this. It needs " + rights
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
