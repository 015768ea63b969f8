package copies_test

import (
	"bytes"
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minio/minio-go/v7"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/config"
	"alsbot/internal/model"
)

// asGoogle returns a config with Google's endpoint, which minio-go recognises by its name. Every connection goes to
// a server of the test instead, which passes the requests on to server. It counts the parts of uploads.
func asGoogle(t *testing.T, server *s3test.Server) (*config.Config, *atomic.Int64) {
	t.Helper()
	behind, err := url.Parse(server.Config.Endpoint)
	if err != nil {
		t.Fatal(err)
	}
	var parts atomic.Int64
	front := httptest.NewTLSServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		if r.In.Method == http.MethodPut {
			parts.Add(1)
			if h := r.In.Header; h.Get("Content-Md5") == "" || strings.HasPrefix(h.Get("X-Amz-Content-Sha256"), "STREAMING") {
				t.Errorf("a part has no MD5, or a streaming signature, which Google doesn't take: %v", h)
			}
		}
		r.SetURL(behind)
	}})
	t.Cleanup(front.Close)
	usual := minio.DefaultTransport
	t.Cleanup(func() { minio.DefaultTransport = usual })
	minio.DefaultTransport = func(bool) (*http.Transport, error) {
		secure := front.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
		secure.ServerName = "example.com" // of httptest's certificate
		return &http.Transport{TLSClientConfig: secure, DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return dialThisHost(ctx, network, front.Listener.Addr().String())
		}}, nil
	}
	cfg := &config.Config{S3: server.Config}
	cfg.S3.Endpoint = "https://storage.googleapis.com"
	return cfg, &parts
}

func TestGoogleGetsParts(t *testing.T) {
	server := s3test.Start(t)
	cfg, parts := asGoogle(t, server)
	s := model.Save{Dir: "s3://als", Name: name, Size: int64(len(archive)), SHA256: sum(archive), Run: "k3v9t2"}
	w, err := copies.Create(t.Context(), cfg, s)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(archive); err != nil {
		t.Fatal(err)
	}
	if err := w.Drop(); err != nil || len(server.Objects(t)) > 0 {
		t.Errorf("a dropped copy is there: %v", err)
	}
	parts.Store(0)
	c := store(t, cfg, s)
	if !bytes.Equal(server.Objects(t)[name], archive) || parts.Load() != 2 || server.Unfinished(t) != 0 {
		t.Errorf("it has %d bytes from %d parts", len(server.Objects(t)[name]), parts.Load())
	}
	place, err := copies.At(cfg, s.Dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := place.Remove(t.Context(), name, c); err != nil { // which compares the SHA-256 in the metadata
		t.Error(err)
	}
	if err := place.Try(t.Context()); err != nil {
		t.Error(err)
	}
}
