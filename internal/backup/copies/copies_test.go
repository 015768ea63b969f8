package copies_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/sim/sweep"
)

func sum(b []byte) string {
	s := sha256.Sum256(b)
	return hex.EncodeToString(s[:])
}

func newKey(t *testing.T) (identity config.Secret, recipient string) {
	t.Helper()
	id, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	return config.Secret(id.String()), id.Recipient().String()
}

// archive is larger than a part of an upload.
var archive = bytes.Repeat([]byte("an archive of a cluster\n"), 17<<20/24)

const name = "helion-export-prod-20260102T030405Z.tgz"

func store(t *testing.T, cfg *config.Config, s model.Save) backups.Copy {
	t.Helper()
	w, err := copies.Create(t.Context(), cfg, s)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(w, bytes.NewReader(archive)); err != nil {
		t.Fatal(err)
	}
	size, stored, err := w.Keep()
	if err != nil {
		t.Fatal(err)
	}
	return backups.Copy{Place: s.Place(), Size: size, SHA256: stored, Encrypted: len(s.Recipients) > 0}
}

// A copy in any place, encrypted or not, gives the archive back from any
// offset, and can be removed.
func TestCopyComesBack(t *testing.T) {
	sweep.Slow(t)
	server := s3test.Start(t)
	identity, recipient := newKey(t)
	cfg := &config.Config{S3: server.Config}
	cluster := config.Cluster{Name: "prod", Backup: config.Backup{AgeIdentity: identity}}
	for _, where := range []string{t.TempDir(), "s3://als", "s3://als/some/prefix"} {
		for _, to := range [][]string{nil, {recipient}} {
			s := model.Save{Dir: where, Name: name, Size: int64(len(archive)), SHA256: sum(archive), Run: "k3v9t2", Recipients: to}
			c := store(t, cfg, s)
			if (c.SHA256 == s.SHA256) != (to == nil) {
				t.Errorf("%s, to %v: %+v", where, to, c)
			}
			for _, offset := range []int64{0, 1, 1 << 20} {
				r, err := copies.Open(t.Context(), cfg, cluster, c, offset)
				if err != nil {
					t.Fatal(err)
				}
				got, err := io.ReadAll(r)
				if err != nil || !bytes.Equal(got, archive[offset:]) {
					t.Errorf("%s, to %v, from %d: %d bytes, %v", where, to, offset, len(got), err)
				}
				_ = r.Close()
			}
			place, err := copies.At(cfg, where)
			if err != nil {
				t.Fatal(err)
			}
			if err := place.Remove(t.Context(), name, c); err != nil {
				t.Error(err)
			}
			if _, err := place.Size(t.Context(), name); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("after its removal: %v", err)
			}
			if found, err := copies.Read(t.Context(), cfg, cluster, c); err != nil || found.State != copies.Missing {
				t.Errorf("%s, reading it after its removal: %+v, %v", where, found, err)
			}
		}
	}
}

// What is dropped leaves no object, no file and no upload, and neither does a
// process that died.
func TestDroppedCopyLeavesNothing(t *testing.T) {
	server := s3test.Start(t)
	_, recipient := newKey(t)
	cfg := &config.Config{S3: server.Config}
	dir := t.TempDir()
	for _, where := range []string{dir, "s3://als"} {
		w, err := copies.Create(t.Context(), cfg, model.Save{Dir: where, Name: name, Size: int64(len(archive)), Recipients: []string{recipient}})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(archive); err != nil {
			t.Fatal(err)
		}
		if err := w.Drop(); err != nil {
			t.Error(err)
		}
	}
	core := minio.Core{Client: server.Client}
	if _, err := core.NewMultipartUpload(t.Context(), "als", name, minio.PutObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	store(t, cfg, model.Save{Dir: "s3://als", Name: name, Size: int64(len(archive)), SHA256: sum(archive)})
	if _, err := core.NewMultipartUpload(t.Context(), "als", name, minio.PutObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	place, err := copies.At(cfg, "s3://als")
	if err != nil {
		t.Fatal(err)
	}
	if n := server.Unfinished(t); n != 1 {
		t.Errorf("%d uploads are unfinished, and 1 was begun after the last copy", n)
	}
	if err := place.Tidy(t.Context(), time.Now().Add(time.Hour)); err != nil {
		t.Error(err)
	}
	files, err := os.ReadDir(dir)
	if err != nil || len(files) > 0 || len(server.Objects(t)) != 1 || server.Unfinished(t) != 0 {
		t.Errorf("left: %v, %d objects, %d uploads, %v", files, len(server.Objects(t)), server.Unfinished(t), err)
	}
}

// An encrypted copy without the right key says what to set.
func TestWrongKey(t *testing.T) {
	identity, recipient := newKey(t)
	other, _ := newKey(t)
	cfg := &config.Config{}
	c := store(t, cfg, model.Save{Dir: t.TempDir(), Name: name, Size: int64(len(archive)), Recipients: []string{recipient}})
	if raw, err := os.ReadFile(c.Place); err != nil || bytes.Contains(raw, archive[:64]) || sum(raw) != c.SHA256 || int64(len(raw)) != c.Size {
		t.Errorf("what is stored isn't the encrypted copy on record: %v", err)
	}
	for key, want := range map[config.Secret]string{"": "Set clusters[].backup.age_identity", other: "another key", identity: ""} {
		r, err := copies.Open(t.Context(), cfg, config.Cluster{Name: "prod", Backup: config.Backup{AgeIdentity: key}}, c, 0)
		if err == nil {
			_ = r.Close()
		}
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func TestTroubleInPlainWords(t *testing.T) {
	server := s3test.Start(t)
	strict := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, "<Error><Code>SignatureDoesNotMatch</Code><Message>no</Message></Error>")
	}))
	defer strict.Close()
	for _, tt := range []struct {
		name, place, want string
		change            func(*config.S3)
	}{
		{"no bucket", "s3://other", "there is no bucket other", func(*config.S3) {}},
		{"access key", "s3://als", "doesn't know s3.access_key", func(s *config.S3) { s.AccessKey = "nobody" }},
		{"secret key", "s3://als", "s3.secret_key doesn't belong to", func(s *config.S3) { s.Endpoint = strict.URL }},
	} {
		s := server.Config
		tt.change(&s)
		place, err := copies.At(&config.Config{S3: s}, tt.place)
		if err != nil {
			t.Fatal(err)
		}
		if err := place.Try(t.Context()); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v", tt.name, err)
		}
	}
	place, err := copies.At(&config.Config{S3: server.Config}, "s3://als")
	if err != nil {
		t.Fatal(err)
	}
	if err := place.Try(t.Context()); err != nil || server.Unfinished(t) > 0 {
		t.Errorf("the right settings: %v", err)
	}
	if _, err := place.Size(t.Context(), filepath.Base(name)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an object that isn't there: %v", err)
	}
}

// An object under retention stays, and the error says why.
func TestLockedCopyStays(t *testing.T) {
	server := s3test.Start(t)
	server.MakeBucket(t, "locked")
	cfg := &config.Config{S3: server.Config}
	s := model.Save{Dir: "s3://locked", Name: name, Size: int64(len(archive)), SHA256: sum(archive)}
	c := store(t, cfg, s)
	mode, until := minio.Governance, time.Now().Add(time.Hour)
	if err := server.Client.PutObjectRetention(t.Context(), "locked", name, minio.PutObjectRetentionOptions{Mode: &mode, RetainUntilDate: &until}); err != nil {
		t.Fatal(err)
	}
	place, err := copies.At(cfg, s.Dir)
	if err != nil {
		t.Fatal(err)
	}
	var locked *copies.LockedError
	if err := place.Remove(t.Context(), name, c); !errors.As(err, &locked) || !strings.Contains(err.Error(), "is locked by its bucket") {
		t.Errorf("it says %v", err)
	}
	if _, err := place.Size(t.Context(), name); err != nil {
		t.Errorf("it is gone: %v", err)
	}
}

// Two runs never write one copy: the record of the one would be of the other's file.
func TestOneRunWritesACopy(t *testing.T) {
	_, recipient := newKey(t)
	for _, to := range [][]string{nil, {recipient}} {
		save := model.Save{Dir: t.TempDir(), Name: name, Size: int64(len(archive)), SHA256: sum(archive), Recipients: to}
		first, err := copies.Create(t.Context(), &config.Config{}, save)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := copies.Create(t.Context(), &config.Config{}, save); err == nil || !strings.Contains(err.Error(), "another run is writing") {
			t.Errorf("a second one may write too: %v", err)
		}
		if err := first.Drop(); err != nil {
			t.Error(err)
		}
		store(t, &config.Config{}, save)
	}
}

// Of those that begin a copy at the same instant, one writes it.
func TestOneOfManyWritesACopy(t *testing.T) {
	_, recipient := newKey(t)
	save := model.Save{Dir: t.TempDir(), Name: name, Recipients: []string{recipient}}
	var writing, made atomic.Int32
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 200 {
				w, err := copies.Create(t.Context(), &config.Config{}, save)
				if err != nil {
					continue
				}
				if n := writing.Add(1); n != 1 {
					t.Errorf("%d write it", n)
				}
				made.Add(1)
				time.Sleep(100 * time.Microsecond)
				writing.Add(-1)
				if err := w.Drop(); err != nil {
					t.Error(err)
				}
			}
		})
	}
	if all.Wait(); made.Load() == 0 {
		t.Error("nobody could write it")
	}
}

func TestPoint(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]string{"/proc": "/proc", "/proc/": "/proc", "/proc/self/task": "/proc", "/": "", "/nowhere": "", "s3://als": ""} {
		if got := copies.Point(dir); got != want {
			t.Errorf("%s: %q", dir, got)
		}
	}
}

// A file server whose clock is behind makes a new file look old.
func TestTidySparesAFileThatIsBeingWritten(t *testing.T) {
	cfg, dir := &config.Config{}, t.TempDir()
	w, err := copies.Create(t.Context(), cfg, model.Save{Dir: dir, Name: name, Size: int64(len(archive)), SHA256: sum(archive)})
	if err != nil {
		t.Fatal(err)
	}
	place, err := copies.At(cfg, dir)
	if err != nil {
		t.Fatal(err)
	}
	_, unwritten := w.Write(archive)
	untidy := place.Tidy(t.Context(), time.Now().Add(time.Hour))
	if _, _, err := w.Keep(); errors.Join(err, unwritten, untidy) != nil {
		t.Error(err, unwritten, untidy)
	}
}
