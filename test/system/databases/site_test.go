//go:build full

// Package databases tests the backups of plain hosts against Debian's PostgreSQL, MariaDB and tar. The tests judge by the hosts.
package databases

import (
	"flag"
	"fmt"
	"regexp"
	"testing"

	"filippo.io/age"
	"github.com/google/go-cmp/cmp"

	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

var suite = flag.String("suite", "bookworm", "the suite of Debian that the hosts run")

func TestMain(m *testing.M) { hostbot.Main(m) }

// site is the cluster @web, on which nothing needs approval.
type site struct {
	*hostbot.Bot
	t    *testing.T
	web1 *hostbed.Node
}

func options(hosts int, backup string) hostbot.Options {
	return hostbot.Options{Hosts: hosts, Systemd: *suite, Databases: true, Cluster: "approval: {effects: []}\nbackup: {" + backup + "}\n"}
}

// newSite starts some hosts. backup has the keys of the cluster's section of that name.
func newSite(t *testing.T, hosts int, backup string) site {
	t.Helper()
	t.Parallel()
	o := options(hosts, backup)
	o.Program = hostbot.Program(t)
	bot := hostbot.Start(t, o)
	return site{bot, t, bot.Nodes[0]}
}

// encryptedCopies returns the keys for encrypted copies.
func encryptedCopies(t *testing.T) string {
	t.Helper()
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("fetch: %q, age_recipients: [%s], age_identity: %s", t.TempDir(), key.Recipient(), key)
}

// do runs a command, which has to end in a state, and with words that match some patterns.
func (s site) do(command string, state runs.State, patterns ...string) runs.Run {
	s.t.Helper()
	return s.ends(s.Ask(command), state, patterns...)
}

func (s site) ends(id string, state runs.State, patterns ...string) runs.Run {
	s.t.Helper()
	return s.Ends(id, state, patterns...)
}

// ids returns the IDs of a run's verified backups, by the names of their series without the versions of servers.
func ids(r runs.Run) map[string]string {
	all := map[string]string{}
	made := runs.NewBackups(&r)
	for _, a := range r.Verdict.Archives {
		if a.Verdict == backups.Verified {
			all[regexp.MustCompile(` \d+/main`).ReplaceAllString(a.File, "")] = made[len(all)]
		}
	}
	return all
}

func psql(n *hostbed.Node, database, sql string) string {
	return n.Run(`printf %s "$2" | PGDATABASE=$1 runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1`, database, sql)
}

// mariadb runs statements on MariaDB, or on the MySQL that has taken its place.
func mariadb(n *hostbed.Node, database, sql string) string {
	return n.Run(`printf %s "$2" | $(ls /usr/bin/mariadb 2>/dev/null || echo mysql) --comments \
		--default-character-set=utf8mb4 -NB "--database=$1"`, database, sql)
}

func (s site) equal(what, got, want string) {
	s.t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		s.t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// leftovers lists the temporary files, servers and databases of a host.
func leftovers(n *hostbed.Node) string {
	return n.Run(`find /var/tmp /var/lib/postgresql /var/backups /home -maxdepth 2 -name '.alsbot-*' 2>/dev/null || true
		pgrep -af '[.]alsbot-[0-9a-f]*-.*/server' || true`) +
		psql(n, "postgres", `select datname from pg_database where datname like 'alsbot%'`) + mariadb(n, "mysql", `show databases like 'alsbot%'`)
}

// stock gives a host the databases shop and wiki, and the directory /srv/site. The balances of the accounts add up to 0.
func stock(n *hostbed.Node) {
	psql(n, "postgres", `
		create role clerks; create role "Shop App" login password 'old' in role clerks; comment on role clerks is 'two;
lines';
		create database shop owner "Shop App" connection limit 40 template template0 encoding 'UTF8';
		comment on database shop is 'it''s;
\connect ours';
		alter database shop set work_mem = '9MB'; alter role "Shop App" in database shop set lock_timeout = '3s';
		revoke connect on database shop from public; grant connect on database shop to clerks;`)
	psql(n, "shop", `
		create table orders (id serial primary key, note text); alter table orders owner to "Shop App";
		insert into orders (note) select md5(n::text) from generate_series(1, 5000) n;
		grant select on orders to clerks; create policy own on orders to clerks using (true);
		create view recent as select * from orders where id > 4990;
		create table debit (amount int); create table credit (amount int);`)
	mariadb(n, "mysql", `create database wiki character set latin1; create role editors;
		create user app@localhost identified by 'old'; grant editors to app@localhost; grant all on wiki.* to editors;`)
	mariadb(n, "wiki", `
		create table pages (id int primary key auto_increment, body text character set utf8mb4, raw blob);
		insert into pages (body, raw) select concat('é😀\n-- Dumping routines for x\n', md5(seq)), unhex('00ff0a') from seq_1_to_5000;
		create table edits (page int, foreign key (page) references pages (id));
		create trigger noted after insert on wiki.pages for each row insert into edits values (new.id);
		create function twice(n int) returns int deterministic return 2 * n;
		create event tidy on schedule every 1 year starts '2037-01-01' do delete from edits;
		grant select on wiki.pages to app@localhost; grant execute on function wiki.twice to app@localhost;
		create definer = app@localhost view doubled as select twice(id) n from pages;
		create view largest as select max(n) n from doubled;
		create table debit (amount int); create table credit (amount int);`)
	n.Run(`mkdir -p /srv/site/private; cd /srv/site; echo hello >'a "page"'; echo key >private/key; ln -s private/key link
		head -c 200000 /dev/urandom >picture; chown www-data:adm private/key; chmod 640 private/key; chmod 2750 private
		setfacl -m u:backup:r private/key; setfacl -d -m g:adm:rx private`)
}

// These functions return all of the stocked data that no writer changes, as the servers' own programs print it.

func shopOf(n *hostbed.Node) string {
	return n.Run(`runuser -u postgres -- pg_dump -C -s shop | grep -v '^.\(un\)\?restrict \|^--\|^$'`) +
		psql(n, "shop", `select md5(string_agg(o::text, '' order by id)) from orders o`)
}

func wikiOf(n *hostbed.Node) string {
	return n.Run(`/usr/bin/mariadb-dump --compact --no-data --routines --events --databases wiki | grep -v '^/\*!50003 SET\|^/\*!401'`) +
		mariadb(n, "wiki", `checksum table pages, edits; show grants for app@localhost; show grants for editors`)
}

func filesOf(n *hostbed.Node, dir string) string {
	return n.Run(`cd "$1"; find . ! -name log | sort | while read -r f; do stat -c '%N %U:%G %a' "$f"; getfacl "$f"; done; md5sum picture`, dir)
}

// says runs alsbot's command line, whose output has to match a pattern.
func (s site) says(pattern string, args ...string) {
	s.t.Helper()
	s.Prints(pattern, args...)
}
