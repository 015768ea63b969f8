//go:build full

package databases

import (
	"testing"

	"alsbot/internal/runs"
)

// A host gets zstd after its first backup, and later loses it. Its backups of both kinds come back.
func TestAHostChangesFromGzipToZstd(t *testing.T) {
	s := newSite(t, 1, allSources+", "+encryptedCopies(t))
	n := s.web1
	stock(n)
	// gzip doesn't notice that these files are equal, so the archive of zstd is far smaller.
	n.Run(`mv /usr/bin/zstd /root; cd /srv/site; for i in $(seq 20); do cp picture "picture-$i"; done`)
	before := []string{shopOf(n), wikiOf(n), filesOf(n, "/srv/site")}
	endingsOf := func(r runs.Run) string {
		return n.Run(`ls /var/backups/alsbot | sed -n "s/.*-$1//p" | sort -u | paste -s -d ' '`, r.ID)
	}

	withGzip := s.do("backup", runs.Succeeded, "5 of 5 backups verified")
	s.equal("the endings without zstd", endingsOf(withGzip), ".dump .sql .sql.gz .tgz")

	n.Run(`cp /root/zstd /usr/bin`)
	withZstd := s.do("backup", runs.Succeeded, "5 of 5 backups verified")
	s.equal("the endings with zstd", endingsOf(withZstd), ".dump.zst .sql .sql.zst .tar.zst")
	s.do("backup", runs.Succeeded, "5 of 5 backups verified")

	for _, id := range []map[string]string{ids(withGzip), ids(withZstd)} {
		psql(n, "shop", "delete from orders")
		mariadb(n, "wiki", "update pages set body = ''")
		s.do("restore "+id[shop], runs.Succeeded)
		s.do("restore "+id[wiki], runs.Succeeded)
		unpacked := s.do("restore "+id["/srv/site"], runs.Succeeded)

		s.equal("shop", shopOf(n), before[0])
		s.equal("wiki", wikiOf(n), before[1])
		s.equal("the files", filesOf(n, "/var/backups/alsbot/restored-"+unpacked.ID+"/srv/site"), before[2])
	}

	n.Run(`rm /usr/bin/zstd; rm -r /srv/site`)
	for _, command := range []string{"restore " + ids(withZstd)[shop], "restore latest --missing", "restore latest --file /srv/site/picture",
		"backups rehearse latest"} {
		s.do(command, runs.Failed, "web1 lacks.*apt-get install zstd")
	}
	s.do("restore "+ids(withGzip)["/srv/site"], runs.Succeeded)
}
