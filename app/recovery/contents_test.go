package recovery

import (
	"strings"
	"testing"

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
