package node_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"alsbot/sim/node"
	"alsbot/sim/postgres"
)

// The test only prints paths, so a broken guard harms nothing.
func TestAPlainHostHasItsOwnPostgreSQLAndDirectories(t *testing.T) {
	c := start(t, node.Options{Hosts: true})
	script := "echo /etc /var/tmp /var/backups /var/lib/postgresql /var/log/postgresql /usr/lib/postgresql/15/bin"
	for _, name := range append(postgres.Programs(), "runuser") {
		script += strings.ReplaceAll("; echo /usr/bin/X; command -v X || echo none; (PATH=/usr/bin:/bin; command -v X || echo none)", "X", name)
	}
	out, _ := exec(t, dial(t, c, "web1"), script, "")
	for path := range strings.SplitSeq(strings.ReplaceAll(strings.TrimSpace(out), "\n", " "), " ") {
		if !strings.HasPrefix(path, c.Path("web1", "/")) {
			t.Errorf("%q is outside the host", path)
		}
	}
}

func TestPostgreSQL(t *testing.T) {
	c := start(t, node.Options{Hosts: true})
	must(t, c.SetDatabase("web1", "shop", postgres.Tables{"orders": {"tea", "it's; cups"}}))
	must(t, c.InstallPostgreSQL("web2"))
	expect := func(host, command, input string, wantStatus int, pattern string) {
		t.Helper()
		out, status := exec(t, dial(t, c, host), command, input)
		if status != wantStatus || !regexp.MustCompile(pattern).MatchString(out) {
			t.Errorf("%s exits with %d, not with %d and %q:\n%s", command, status, wantStatus, pattern, out)
		}
	}
	const psql, count = "sudo -n -u postgres psql -XAt -v ON_ERROR_STOP=1", "select count(*) from only public.orders"
	expect("web3", "pg_lsclusters -h", "", 127, "not found")
	expect("web1", psql+" -d shop", count, 0, `^2\n$`)
	expect("web1", psql+" -d absent", count, 2, `database "absent" does not exist`)
	expect("web1", psql, count, 3, `relation "public.orders" does not exist`)
	expect("web1", psql, "vacuum full", 3, "can't do that: vacuum full")
	expect("web1", psql+" --html", "", 1, "can't do that: option --html")

	// A transaction that fails or has no commit changes nothing.
	const rename = "begin; alter database shop rename to old;"
	expect("web1", psql, rename, 0, "^$")
	expect("web1", "psql", rename+"alter database absent rename to shop; commit", 0, `"absent" does not exist`)
	expect("web1", psql+" -d shop", count, 0, `^2\n$`)

	// A dump carries the rows, and needs its owner. A cut dump still has its list of contents, but doesn't load.
	expect("web1", "pg_dump -Fc -d shop >dump && pg_restore -f - dump", "", 0, `\ntea\nit's; cups\n`)
	dump, err := os.ReadFile(filepath.Join(c.Home("web1"), "dump"))
	must(t, err)
	cut := string(dump[:len(dump)-1])
	expect("web2", "pg_restore -l", cut, 0, "TABLE DATA public orders shop")
	expect("web2", "pg_restore -f /dev/null", cut, 1, "end of file")
	expect("web2", "pg_restore -d postgres", cut, 1, "end of file")
	expect("web2", "pg_restore -e -d template1", string(dump), 1, `role "shop" does not exist`)
	expect("web2", "pg_restore --no-owner -d postgres", string(dump), 0, "^$")
	expect("web2", psql, count, 0, `^2\n$`)

	must(t, c.PostgreSQL("web1").Stop())
	expect("web1", "pg_lsclusters -h", "", 0, "^15 main 5432 down ")
	expect("web1", "pg_dump -Fc -d shop", "", 1, "connection to server .* failed")
	expect("web1", psql, "analyze", 2, "connection to server .* failed")
}
