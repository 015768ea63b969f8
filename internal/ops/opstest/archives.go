package opstest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model/backups"
)

// Yesterday and Today are the times of two nightly backups.
var (
	Yesterday = time.Date(2026, 11, 22, 3, 0, 0, 0, time.UTC)
	Today     = time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)
)

// CopyDir is a directory for copies of backups.
const CopyDir = "/var/backups/als"

// ArchiveTakenAt returns the record of a verified archive of the whole cluster.
func ArchiveTakenAt(at time.Time) backups.Archive {
	stamp := at.UTC().Format("20060102T150405Z")
	return backups.Archive{
		Run: "run" + stamp, Operation: "export cluster", Cluster: "prod", Node: "10.0.0.11",
		Path: "/mnt/nas/helion-export-prod-" + stamp + ".tgz",
		Size: 1000, SHA256: strings.Repeat("a", 64), Verdict: "verified", Begun: at, At: at.Add(20 * time.Minute),
	}
}

// ArchiveWithCopies returns the record of a verified archive with a copy in each of the directories.
func ArchiveWithCopies(run string, at time.Time, dirs ...string) backups.Archive {
	a := ArchiveTakenAt(at)
	a.Run = run
	a.SHA256 = strings.Repeat("ab", 32)
	a.Size = 1 << 30
	a.Path = "/mnt/nas/helion-export-prod-" + at.Format("20060102T150405Z") + ".tgz"
	for _, dir := range dirs {
		a.Copies = append(a.Copies, backups.Copy{Place: dir + "/" + run + ".tgz", Size: a.Size, SHA256: a.SHA256, At: at})
	}

	return a
}

// WriteArchive writes an archive of a run to dir and returns its record.
func WriteArchive(t *testing.T, dir, run string, at time.Time) backups.Archive {
	t.Helper()

	data := Tarball(t, 2)
	sum := sha256.Sum256(data)

	a := ArchiveTakenAt(at)
	a.Run = run
	a.Path = filepath.Join(dir, filepath.Base(a.Path))
	a.Size = int64(len(data))
	a.SHA256 = hex.EncodeToString(sum[:])

	Must(t, os.WriteFile(a.Path, data, 0o600))
	return a
}

// Tarball returns a .tgz with a directory, a symbolic link and n files of random bytes.
func Tarball(t *testing.T, n int) []byte {
	t.Helper()

	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	w := tar.NewWriter(z)
	Must(t, w.WriteHeader(&tar.Header{Name: "export/", Typeflag: tar.TypeDir, Mode: 0o755}))
	Must(t, w.WriteHeader(&tar.Header{Name: "export/link", Typeflag: tar.TypeSymlink, Linkname: "/etc/passwd"}))

	for i := range n {
		data := make([]byte, 4096)
		_, err := rand.Read(data)
		Must(t, err)

		name := fmt.Sprintf("export/f%d\nend 1", i)
		Must(t, w.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeReg, Mode: 0o600, Size: int64(len(data))}))
		_, err = w.Write(data)
		Must(t, err)
	}

	Must(t, w.Close())
	Must(t, z.Close())
	return b.Bytes()
}
