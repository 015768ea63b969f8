package recovery

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

func TestAnExportFromBeforeARestoreIsNeverAdoptedAsABackupOfTheCluster(t *testing.T) {
	cfg := &config.Config{Clusters: []config.Cluster{{Name: "prod"}}}
	for file, isWhole := range map[string]bool{
		"helion-export-prod-20260101T030000Z.tgz":                           true,
		"helion-export-prod-20260101T030000Z-before-k3v9t2m4qd.tgz":         true,
		"helion-export-prod-k3v9t2m4qd-20260101T030000Z-before-restore.tgz": false,
	} {
		name, ok := parseCopyName(cfg, file)
		if a := name.applyTo(backups.Archive{}); !ok || a.Whole() != isWhole {
			t.Errorf("%s is adopted as %+v", file, a)
		}
	}
}

func TestTheNamesOfEachCompressionAreRecognized(t *testing.T) {
	cfg := &config.Config{Clusters: []config.Cluster{{Name: "web", Kind: "hosts", Hosts: []config.Host{{Name: "db1"}}}}}
	for _, part := range []source.Part{
		{Kind: source.PostgreSQL, Database: "shop"}, {Kind: source.PostgreSQL, Accounts: true}, {Kind: source.MariaDB, Database: "wiki"},
		{Kind: source.Paths, Paths: []string{"/etc"}},
	} {
		for _, compression := range []source.Compression{source.Gzip, source.Zstd} {
			file := hostbackup.FileName("db1", "k3v9t2m4qd", part, compression)
			if !sourceName.MatchString(strings.TrimPrefix(file, "db1-")) {
				t.Errorf("%s isn't taken for a backup", file)
			}

			copied := archives.CopyName(backups.Archive{Run: "xq5j4nacgc", Cluster: "web", Node: "db1", File: part.Name(), Source: &part,
				Path: file, At: time.Date(2026, time.May, 1, 3, 0, 0, 0, time.UTC)})
			parsed, _ := parseCopyName(cfg, copied+backups.SealedSuffix)
			if parsed.id != "xq5j4nacgc" || source.CompressionOf(copied) != source.CompressionOf(file) {
				t.Errorf("%s, the copy of %s, is taken for %+v", copied, file, parsed)
			}
		}
	}
}
