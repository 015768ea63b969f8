package copies_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/sim/sweep"
)

// A storage that is busy for a moment, slow, or loses what it was sent: the copy
// is whole, or there is an error and no copy.
func TestBadStorage(t *testing.T) {
	sweep.Slow(t)
	server := s3test.Start(t)
	part := func(r *http.Request) bool { return r.Method == http.MethodPut && r.URL.Query().Get("partNumber") != "" }
	for _, tt := range []struct {
		name, want string
		// does answers a request itself, or returns false: the storage answers then
		does func(n int64, w http.ResponseWriter, r *http.Request) bool
	}{
		{"busy for a moment", "", func(n int64, w http.ResponseWriter, r *http.Request) bool {
			if n%3 != 0 {
				return false
			}
			_, _ = io.Copy(io.Discard, r.Body)
			w.WriteHeader(http.StatusServiceUnavailable)
			return true
		}},
		{"slow", "", func(int64, http.ResponseWriter, *http.Request) bool {
			time.Sleep(50 * time.Millisecond)
			return false
		}},
		{"a part is lost", "writing s3://als/" + name, func(_ int64, w http.ResponseWriter, r *http.Request) bool {
			if !part(r) || r.URL.Query().Get("partNumber") != "1" {
				return false
			}
			_, _ = io.Copy(io.Discard, r.Body)
			w.Header().Set("ETag", `"d41d8cd98f00b204e9800998ecf8427e"`)
			return true
		}},
		{"it refuses in the middle", "s3.access_key has no right to do this", func(_ int64, w http.ResponseWriter, r *http.Request) bool {
			if !part(r) {
				return false
			}
			return forbid(w, r)
		}},
		{"it breaks off", "writing s3://als/" + name, func(_ int64, _ http.ResponseWriter, r *http.Request) bool {
			if !part(r) {
				return false
			}
			panic(http.ErrAbortHandler)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			cfg := inFront(t, server, tt.does)
			s := model.Save{Dir: "s3://als/" + strings.ReplaceAll(tt.name, " ", "-"), Name: name, Size: int64(len(archive)), SHA256: sum(archive)}
			err := copyTo(t, cfg, s)
			place, bad := copies.At(&config.Config{S3: server.Config}, s.Dir)
			if bad != nil {
				t.Fatal(bad)
			}
			size, missing := place.Size(t.Context(), name)
			want := strings.Replace(tt.want, "s3://als/", s.Dir+"/", 1)
			if tt.want == "" && (err != nil || size != s.Size) || tt.want != "" && (err == nil || missing == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("%v; the storage has %d bytes, %v", err, size, missing)
			}
		})
	}
}

func forbid(w http.ResponseWriter, r *http.Request) bool {
	_, _ = io.Copy(io.Discard, r.Body)
	w.WriteHeader(http.StatusForbidden)
	_, _ = io.WriteString(w, "<Error><Code>AccessDenied</Code><Message>no</Message></Error>")
	return true
}

// inFront returns the config of a storage for which does may answer the nth
// request.
func inFront(t *testing.T, server *s3test.Server, does func(n int64, w http.ResponseWriter, r *http.Request) bool) *config.Config {
	t.Helper()
	to, err := url.Parse(server.Config.Endpoint)
	if err != nil {
		t.Fatal(err)
	}
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(to)
		r.Out.Host = r.In.Host // it is signed
	}}
	var n atomic.Int64
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !does(n.Add(1), w, r) {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(front.Close)
	cfg := &config.Config{S3: server.Config}
	cfg.S3.Endpoint = front.URL
	return cfg
}

// The check of a place fails without any right that a copy needs later.
func TestCheckNeedsTheRightsOfACopy(t *testing.T) {
	server := s3test.Start(t)
	for right, needs := range map[string]func(r *http.Request) bool{
		"s3:ListBucket":                 func(r *http.Request) bool { return r.Method == http.MethodHead }, // or what is missing looks forbidden
		"s3:GetObject":                  func(r *http.Request) bool { return r.Method == http.MethodGet && r.URL.RawQuery == "" },
		"s3:PutObject":                  func(r *http.Request) bool { return r.Method == http.MethodPut },
		"s3:DeleteObject":               func(r *http.Request) bool { return r.Method == http.MethodDelete && r.URL.RawQuery == "" },
		"s3:ListBucketMultipartUploads": func(r *http.Request) bool { return r.URL.Query().Has("uploads") && r.Method == http.MethodGet },
	} {
		cfg := inFront(t, server, func(_ int64, w http.ResponseWriter, r *http.Request) bool { return needs(r) && forbid(w, r) })
		place, err := copies.At(cfg, "s3://als/"+strings.ToLower(right[3:]))
		if err != nil {
			t.Fatal(err)
		}
		if err := place.Try(t.Context()); err == nil || !strings.Contains(err.Error(), right) {
			t.Errorf("without %s: %v", right, err)
		}
	}
}

// A copy under a legal hold stays, as one under retention does.
func TestHeldCopyStays(t *testing.T) {
	t.Parallel()
	var removed atomic.Bool
	storage := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodHead:
			h := w.Header()
			h.Set("Content-Length", "6")
			h.Set("ETag", `"x"`)
			h.Set("Last-Modified", "Mon, 23 Nov 2026 03:00:00 GMT")
			h.Set("X-Amz-Meta-Alsbot-Sha256", "sum")
		case r.URL.Query().Has("legal-hold"):
			_, _ = io.WriteString(w, "<LegalHold><Status>ON</Status></LegalHold>")
		case r.Method == http.MethodDelete: // only hides the object, as with versions
			removed.Store(true)
			w.WriteHeader(http.StatusNoContent)
		default:
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, "<Error><Code>NoSuchObjectLockConfiguration</Code></Error>")
		}
	}))
	defer storage.Close()
	cfg := &config.Config{S3: config.S3{Endpoint: storage.URL, Region: "us-east-1", AccessKey: "tester", SecretKey: "testsecret", PathStyle: true}}
	place, err := copies.At(cfg, "s3://als")
	if err != nil {
		t.Fatal(err)
	}
	err = place.Remove(t.Context(), name, backups.Copy{Place: "s3://als/" + name, Size: 6, SHA256: "sum"})
	var locked *copies.LockedError
	if !errors.As(err, &locked) || removed.Load() {
		t.Errorf("removed: %v, %v", removed.Load(), err)
	}
}

// copyTo writes the archive to a place, and drops it if that fails.
func copyTo(t *testing.T, cfg *config.Config, s model.Save) error {
	t.Helper()
	w, err := copies.Create(t.Context(), cfg, s)
	if err != nil {
		return err
	}
	if _, err = io.Copy(w, strings.NewReader(string(archive))); err == nil {
		_, _, err = w.Keep()
	}
	if err != nil {
		_ = w.Drop() // the error says why
	}
	return err
}
