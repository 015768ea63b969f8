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

func (e *LockedError) Error() string {
	if e.Until.IsZero() {
		return fmt.Sprintf("%s is locked by its bucket, and can't be removed yet", e.Place)
	}
	return fmt.Sprintf("%s is locked by its bucket until %s", e.Place, e.Until.UTC().Format("2006-01-02 15:04 MST"))
}

// ErrUndeletable is the error for a bucket that refuses to delete or replace a file, because of its own lock or the key's rights.
var ErrUndeletable = errors.New("the bucket keeps old files")

var errDenied = errors.New("has no right to do this")

// isBucketLock recognizes the answers of Cloudflare R2, Google Cloud Storage and MinIO about a locked object.
func isBucketLock(response minio.ErrorResponse) bool {
	hasLockCode := response.Code == "ObjectLockedByBucketPolicy" || response.Code == "RetentionPolicyNotMet"
	return hasLockCode || strings.Contains(response.Message, "WORM protected")
}

// explainRemoval says why the bucket didn't remove a file, and what to do. If the bucket refuses all removals, because of a lock or of
// missing rights, the error is ErrUndeletable, and names no file.
func (b *bucket) explainRemoval(name string, err error) error {
	response := minio.ToErrorResponse(err)
	switch {
	case isBucketLock(response):
		return fmt.Errorf("%w while they are locked (%s)", ErrUndeletable, response.Code)
	case response.Code == minio.AccessDenied:
		return fmt.Errorf("%w, because %s lacks s3:DeleteObject", ErrUndeletable, b.keys.access)
	}
	return b.explain("removing "+b.place(name), err)
}

// rights lists the permissions that alsbot needs in a bucket of copies.
const rights = "s3:ListBucket, s3:GetObject, s3:PutObject, s3:DeleteObject, s3:ListBucketMultipartUploads and s3:AbortMultipartUpload"

// explain says what an error of the storage means and what to do. doing describes the action that failed, such as "reading s3://…".
func (b *bucket) explain(doing string, err error) error {
	// These errors explain themselves.
	if errors.Is(err, context.Canceled) || errors.As(err, new(noCredentialsError)) {
		return fmt.Errorf("%s: %w", doing, err)
	}

	var response minio.ErrorResponse
	if !errors.As(err, &response) {
		return fmt.Errorf("%s: no answer from %s (s3.endpoint): %w", doing, b.core.Client.EndpointURL().Host, err)
	}
	if isBucketLock(response) {
		return fmt.Errorf("%s: %w while they are locked (%s)", doing, ErrUndeletable, response.Code)
	}
	if response.Code == "AccessDenied" {
		return fmt.Errorf("%s: %s %w. It needs %s (%s)", doing, b.keys.access, errDenied, rights, response.Code)
	}

	if meaning := b.meaningOf(response); meaning != "" {
		return fmt.Errorf("%s: %s (%s)", doing, meaning, response.Code)
	}
	return fmt.Errorf("%s: the storage answered: %w", doing, err)
}

// meaningOf says in plain words what an error response of the storage means. It returns "" for an unknown response.
func (b *bucket) meaningOf(response minio.ErrorResponse) string {
	switch response.Code {
	case "NoSuchBucket":
		return fmt.Sprintf("there is no bucket %s. Create it, or correct its name in the config", b.name)
	case "InvalidAccessKeyId", "XAdminUserNotFound":
		return "the storage doesn't know " + b.keys.access
	case "SignatureDoesNotMatch":
		return b.keys.secret + " doesn't belong to " + b.keys.access
	case "AuthorizationHeaderMalformed", "PermanentRedirect", "IllegalLocationConstraintException":
		return "the bucket is in another region. Set s3.region"
	case "RequestTimeTooSkewed":
		return "the clock of the alsbot host is wrong. Set up NTP"
	case "QuotaExceeded", "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded", "EntityTooLarge", "InsufficientStorage":
		return "the storage has no room for it"
	}

	switch response.StatusCode {
	case http.StatusInsufficientStorage:
		return "the storage has no room for it"
	case http.StatusServiceUnavailable, http.StatusTooManyRequests:
		return "the storage is still too busy after several tries"
	}
	return ""
}
