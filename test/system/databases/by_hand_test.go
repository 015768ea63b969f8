//go:build full

package databases

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

// The commands of the manual bring the data back without alsbot, on a host with zstd and on one without it.
func TestABackupIsRestoredByHand(t *testing.T) {
	sweep.Nightly(t)
	t.Run("zstd", func(t *testing.T) { restoreByHand(newSite(t, 1, allSources), "zstd") })
	t.Run("gzip", func(t *testing.T) {
		s := newSite(t, 1, allSources)
		s.web1.Run("rm /usr/bin/zstd")
		restoreByHand(s, "gzip")
	})
}

func restoreByHand(s site, decompressor string) {
	t, n := s.t, s.web1
	stock(n)
	before := []string{shopOf(n), wikiOf(n), filesOf(n, "/srv/site")}
	s.do("backup", runs.Succeeded, "5 of 5 backups verified")
	psql(n, "postgres", `drop database shop; drop role "Shop App"; drop role clerks`)
	mariadb(n, "mysql", "drop database wiki; drop user app@localhost; drop role editors")

	file := func(pattern string) string { return n.Run("ls /var/backups/alsbot/" + pattern) }
	names := strings.NewReplacer("ROLES.sql", file("*roles*.sql"), "SHOP.dump.zst", file("*shop*"), "USERS.sql.zst", file("*users*"),
		"WIKI.sql.zst", file("*wiki*"), "FILES.tar.zst", file("*site*"), "zstd -dcf", decompressor+" -dcf")
	// A person goes on after the errors that the page announces, and so does this shell.
	for _, block := range examples(t, "../../../docs/reference/restores.md", "sh") {
		t.Log(n.Run("cd /var/tmp; set +e; exec 2>&1\n" + names.Replace(block)))
	}

	s.equal("shop", shopOf(n), before[0])
	s.equal("wiki", wikiOf(n), before[1])
	s.equal("the files", filesOf(n, "/var/tmp/restored/srv/site"), before[2])
}
