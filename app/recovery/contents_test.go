package recovery

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model/source"
)

func TestACopyWithoutARecordKeepsItsContainer(t *testing.T) {
	long := strings.Repeat("long", 20)
	sources := []source.Source{{Kind: source.PostgreSQL, Container: "Shop.db"}, {Kind: source.PostgreSQL, Container: long},
		{Kind: source.PostgreSQL}, {Kind: source.MariaDB, Container: "wiki"}}
	for _, part := range []source.Part{
		{Kind: source.PostgreSQL, Server: "docker/Shop.db", Database: "app"},
		{Kind: source.PostgreSQL, Server: "docker/" + long, Accounts: true},
		{Kind: source.PostgreSQL, Server: "docker/postgresql-15-old", Database: "app"},
		{Kind: source.PostgreSQL, Server: "15/other", Database: "app"},
		{Kind: source.MySQL, Server: "docker/wiki", Accounts: true},
		{Kind: source.MariaDB, Server: "docker/old-mysql", Accounts: true},
		{Kind: source.MySQL, Accounts: true},
	} {
		seen := source.Part{Kind: source.Kind(part.Kind.Traits().Script), Database: part.Database, Accounts: part.Accounts}
		if got := refineWithSlug(seen, archives.Slug(part.Name(), archives.MaxInCopyName), sources); got.Name() != part.Name() {
			t.Errorf("%s is taken for %s", part.Name(), got.Name())
		}
	}
}

func TestACompressedFileIsRecognizedByItsBeginning(t *testing.T) {
	dump := []byte("-- MariaDB dump 10.19\n--\n-- Host: localhost    Database: wiki\n\n-- Table structure for table `pages`\n")
	rows := make([]byte, 2*headSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(rows) // It never fails.
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		name            string
		file            []byte
		database, count string
	}{
		{"a small dump", encoder.EncodeAll(dump, nil), "wiki", "1"},
		{"a dump in two frames", encoder.EncodeAll(dump[22:], encoder.EncodeAll(dump[:22], nil)), "wiki", "1"},
		{"a large dump", encoder.EncodeAll(append(dump, rows...), nil), "wiki", ""},
		{"a cut header", encoder.EncodeAll(dump, nil)[:9], "", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			seen := inspectContents(tt.file[:min(len(tt.file), headSize)], int64(len(tt.file)))

			if seen.part.Database != tt.database || seen.count != tt.count {
				t.Errorf("got %+v, want the database %q with the count %q", seen, tt.database, tt.count)
			}
		})
	}
}
