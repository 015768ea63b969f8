package hostbackup

import (
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

var site = source.Part{Kind: source.Paths, Paths: []string{"/srv/site"}}

// archiveOf returns a verified backup of site, with the size of its file and of its data.
func archiveOf(file string, size, unpacked int64) backups.Archive {
	return backups.Archive{Source: &site, File: site.Name(), Path: file, Size: size, Unpacked: unpacked, Files: "3",
		Verdict: backups.Verified}
}

func TestWhichSizeIsSuspectWhenTheCompressionChanges(t *testing.T) {
	ofGzip, ofZstd := archiveOf("a.tgz", 900, 1000), archiveOf("a.tar.zst", 100, 1000)
	for _, tt := range []struct {
		name      string
		earlier   []backups.Archive
		made      backups.Archive
		isSuspect bool
	}{
		{"the same data in a far smaller file", []backups.Archive{ofGzip, ofGzip}, ofZstd, false},
		{"most of the data is gone that night", []backups.Archive{ofGzip, ofGzip}, archiveOf("a.tar.zst", 800, 400), true},
		{"the second night with zstd", []backups.Archive{ofZstd, ofGzip, ofGzip, ofGzip}, ofZstd, false},
		{"a loss in the second night", []backups.Archive{ofZstd, ofGzip}, archiveOf("a.tar.zst", 40, 1000), true},
		{"back to gzip", []backups.Archive{ofZstd}, ofGzip, false},
		{"back to gzip, with a loss", []backups.Archive{ofZstd}, archiveOf("a.tgz", 300, 330), true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := listing{verified: tt.earlier}
			work := model.SeriesWork{Part: site, Path: tt.made.Path}
			l.expect(&work, model.Cluster{}, nil)

			if why := whySuspect(work, tt.made); (why != "") != tt.isSuspect {
				t.Errorf("got %q, want suspect: %t", why, tt.isSuspect)
			}
		})
	}
}

func TestOnlyAnArchiveOfGzipHasALimitedRatio(t *testing.T) {
	const zeros = 1 << 30
	if size := unpackedSize(archiveOf("a.tar.zst", 40_000, zeros)); size != zeros {
		t.Errorf("an archive of zstd needs %d bytes, want %d", size, zeros)
	}
	if size := unpackedSize(archiveOf("a.tgz", 40_000, zeros)); size >= zeros {
		t.Errorf("an archive of gzip with holes needs %d bytes", size)
	}
}
