// Package s3test is an S3 server in the process of a test, with its content in
// memory.
package s3test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"alsbot/internal/config"
)

// Server is a running S3 server.
type Server struct {
	Config config.S3
	Client *minio.Client

	classes   *classes
	protector *protector
}

// Start starts a server with an empty bucket called als.
func Start(t *testing.T) *Server {
	t.Helper()
	return start(t, false)
}

// StartForBubble is Start for clients on the clock of testing/synctest. Call it outside the bubble. The server takes requests
// of any date, and closes each connection after its answer, because simulated time stands still while one is open.
func StartForBubble(t *testing.T) *Server {
	t.Helper()
	return start(t, true)
}

func start(t *testing.T, forBubble bool) *Server {
	t.Helper()
	options := []gofakes3.Option{gofakes3.WithLogger(gofakes3.DiscardLog())}
	if forBubble {
		options = append(options, gofakes3.WithTimeSkewLimit(0))
	}
	s := &Server{Config: config.S3{Region: "us-east-1", AccessKey: "tester", SecretKey: "testsecret", PathStyle: true}}
	objects := s3mem.New()
	s.classes = &classes{next: gofakes3.New(objects, options...).Server(), class: map[string]string{}, restore: map[string]string{}}
	s.protector = &protector{next: s.classes, objects: objects}
	front := &locks{next: s.protector, held: map[string]string{}}
	server := httptest.NewUnstartedServer(s.keys(front))
	server.Config.SetKeepAlivesEnabled(!forBubble)
	server.Start()
	t.Cleanup(server.Close)
	s.Config.Endpoint = server.URL
	var err error
	s.Client, err = minio.New(server.Listener.Addr().String(), &minio.Options{
		Creds: credentials.NewStaticV4("tester", "testsecret", ""), Region: "us-east-1", BucketLookup: minio.BucketLookupPath,
	})
	if err != nil {
		t.Fatal(err)
	}
	s.MakeBucket(t, "als")
	return s
}

// MakeBucket makes an empty bucket. gofakes3 lists the unfinished uploads only of
// a bucket that has had one.
func (s *Server) MakeBucket(t *testing.T, name string) {
	t.Helper()
	core := minio.Core{Client: s.Client}
	err := s.Client.MakeBucket(t.Context(), name, minio.MakeBucketOptions{})
	if err != nil {
		t.Fatal(err)
	}
	id, err := core.NewMultipartUpload(t.Context(), name, "first", minio.PutObjectOptions{})
	if err == nil {
		err = core.AbortMultipartUpload(t.Context(), name, "first", id)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// keys refuses another access key than the server's. It doesn't verify signatures.
func (s *Server) keys(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Authorization"), "Credential="+string(s.Config.AccessKey)+"/") {
			refuse(w, http.StatusForbidden, "InvalidAccessKeyId", "no such key")
			return
		}
		plain(r)
		next.ServeHTTP(w, r)
	})
}

// plain takes the signatures out of a body that is signed in chunks, which
// gofakes3 doesn't do for the parts of an upload.
func plain(r *http.Request) {
	if !strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		return
	}
	length := r.Header.Get("X-Amz-Decoded-Content-Length")
	r.ContentLength, _ = strconv.ParseInt(length, 10, 64)
	r.Header.Set("Content-Length", length)
	r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	r.Body = io.NopCloser(httputil.NewChunkedReader(r.Body))
}

// locks adds what gofakes3 lacks: retention and legal holds, which keep an object.
type locks struct {
	next http.Handler
	mu   sync.Mutex
	held map[string]string // path?kind → the lock's XML as it was set
}

func (l *locks) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !l.answers(w, r) {
		l.next.ServeHTTP(w, r)
	}
}

// answers is false for requests that have nothing to do with a lock.
func (l *locks) answers(w http.ResponseWriter, r *http.Request) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, kind := range []string{"retention", "legal-hold"} {
		lock := r.URL.Path + "?" + kind
		xml, held := l.held[lock]
		switch asked := r.URL.Query().Has(kind); {
		case !asked && r.Method == http.MethodDelete && held:
			refuse(w, http.StatusForbidden, "AccessDenied", "Access Denied because object protected by object lock.")
		case !asked:
			continue
		case r.Method == http.MethodPut:
			body, _ := io.ReadAll(r.Body)
			l.held[lock] = string(body)
		case held:
			_, _ = io.WriteString(w, xml)
		default:
			refuse(w, http.StatusNotFound, "NoSuchObjectLockConfiguration", "it has no lock")
		}
		return true
	}
	return false
}

func refuse(w http.ResponseWriter, status int, code, message string) {
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

// Objects returns the contents of the bucket by key.
func (s *Server) Objects(t *testing.T) map[string][]byte {
	t.Helper()
	all := map[string][]byte{}
	for o := range s.Client.ListObjects(t.Context(), "als", minio.ListObjectsOptions{Recursive: true}) {
		if o.Err != nil {
			t.Fatal(o.Err)
		}
		r, err := s.Client.GetObject(t.Context(), "als", o.Key, minio.GetObjectOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if all[o.Key], err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// Unfinished returns how many uploads are neither complete nor aborted.
func (s *Server) Unfinished(t *testing.T) (n int) {
	t.Helper()
	for up := range s.Client.ListIncompleteUploads(t.Context(), "als", "", true) {
		if up.Err != nil {
			t.Fatal(up.Err)
		}
		n++
	}
	return n
}
