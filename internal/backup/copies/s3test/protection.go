package s3test

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/johannesboyne/gofakes3"
)

// Protection is a way in which the bucket als keeps its objects.
type Protection int32

// The protections.
const (
	Unprotected Protection = iota
	NoDelete               // The key lacks s3:DeleteObject, as on Amazon S3.
	CreateOnly             // The key may neither delete nor replace an object, as on Google Cloud Storage.
	BucketLock             // A lock refuses both, as on Cloudflare R2.
)

// Protect sets the protection for all further requests.
func (s *Server) Protect(p Protection) { s.protector.kind.Store(int32(p)) }

// Expire removes an object as a lifecycle rule does, whatever the key may do. object is a key or an s3:// URL.
func (s *Server) Expire(object string) error {
	s.Transition(object, "")
	_, err := s.protector.objects.DeleteObject("als", keyOf(pathOf(object)))
	return err
}

func keyOf(path string) string { return strings.TrimPrefix(path, "/als/") }

type protector struct {
	next    http.Handler
	objects gofakes3.Backend
	kind    atomic.Int32
}

func (p *protector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	kind := Protection(p.kind.Load())
	isOfUpload := r.URL.Query().Has("uploadId")
	isRefused := kind != Unprotected && r.Method == http.MethodDelete && !isOfUpload
	if kind >= CreateOnly && (r.Method == http.MethodPut && !isOfUpload || r.Method == http.MethodPost && isOfUpload) {
		_, absent := p.objects.HeadObject("als", keyOf(r.URL.Path))
		isRefused = absent == nil
	}
	if !isRefused {
		p.next.ServeHTTP(w, r)
		return
	}
	_, _ = io.Copy(io.Discard, r.Body)
	if kind == BucketLock {
		refuse(w, http.StatusConflict, "ObjectLockedByBucketPolicy", "The object is locked by the bucket policy.")
		return
	}
	refuse(w, http.StatusForbidden, "AccessDenied", "Access Denied")
}
