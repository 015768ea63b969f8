//go:build full

package databases

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// This file tests that a dump has the data of one moment, as it was, and that a restore says what doesn't follow it.

// portableBank is bankSchema without what only MariaDB has.
const portableBank = `set @@cte_max_recursion_depth = 100000;
	create table cash (id int primary key, amount int) engine myisam;
	insert into cash with recursive c (n) as (select 1 union all select n + 1 from c where n < 50000) select n, 20 from c;
	create table savings (id int primary key, amount int, rate float) engine myisam;
	insert into savings select id, 1000, 1234567 + id from cash where id <= 1000;
	create table loans (id int primary key, amount int); insert into loans select id, amount from savings;
	create table places (id int primary key, latitude float, raw blob, flags bit(5), twice int as (id * 2), doc json);
	insert into places (id, latitude, raw, flags, doc) select id, 52 + id / 7919, unhex('00ff0a'), id % 32, '{"a": "é"}' from loans;
	create table visits (n int); create trigger visited after insert on places for each row insert into visits values (new.id);
	create view north as select max(latitude) l from places;`

// banksAtWork backs a bank up some times while money is moved, and checks each dump with the manual's command by hand.
func (s site) banksAtWork(client, state string) {
	s.t.Helper()
	n := s.web1
	before := mariadb(n, "bank", state)
	n.Write("/root/transfers", transfers(client+" bank"))
	n.Run("systemd-run -q -u bank-writer sh /root/transfers")

	for range 3 {
		r := s.do("backup", runs.Succeeded)
		n.Run(`$1 -e 'drop database if exists copy; create database copy'
			zstdcat /var/backups/alsbot/*bank*-$2.sql.zst | $1 copy`, client, r.ID)
		s.equal("the bank, loaded by hand", mariadb(n, "copy", state), strings.ReplaceAll(before, "bank.", "copy."))
	}
	n.Run("systemctl is-active -q bank-writer; systemctl stop bank-writer")

	s.do("backups rehearse latest", runs.Succeeded)
	mariadb(n, "bank", "update places set latitude = 0; delete from cash")
	s.do("restore latest --of bank", runs.Succeeded)
	s.equal("the restored bank", mariadb(n, "bank", state), before)
}

func TestADumpOfMariaDBIsOfOneMomentAndExact(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{mariadb: [bank]}]")
	mariadb(s.web1, "mysql", "create database bank; use bank;"+bankSchema)
	s.banksAtWork("mariadb", bankState)
}

func TestADumpOfMySQLIsOfOneMomentAndExact(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	for _, version := range []string{"8.0", "8.4"} {
		t.Run(version, func(t *testing.T) {
			s := newSite(t, 1, "sources: [{mysql: [bank]}]")
			useMySQL(s.web1, version)
			mariadb(s.web1, "mysql", "create database bank; use bank;"+portableBank)
			s.banksAtWork("mysql", strings.Replace(bankState, "select price from prices for system_time all order by row_start;", "", 1))
		})
	}
}

func TestTheApplicationsOwnLoginLocksItsTablesToo(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, withDocker(1, "sources: ["+wikiSource+"]"), "mariadb:10.11")
	n := s.web1
	n.StartDatabase("wiki-db-1", wikiUser+"-e MYSQL_RANDOM_ROOT_PASSWORD=1 mariadb:10.11")
	const client = `docker exec -i -e MYSQL_HOST=localhost -e "MYSQL_PWD=$(cat /etc/secret)" wiki-db-1 mariadb -u wiki -NB app`
	ask := func(sql string) string { return n.Run(`printf %s "$1" | `+client, sql) }
	ask(bankSchema)
	before := ask(bankState)

	n.Write("/root/transfers", transfers(client))
	n.Run("systemd-run -q -u bank-writer sh /root/transfers")
	s.do("backup", runs.Succeeded)
	n.Run("systemctl stop bank-writer")

	ask("drop view north; drop table cash, savings, loans, places, visits, prices")
	s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 database")
	s.equal("the bank", ask(bankState), before)
}

// slowDumper makes each dump that locks tables slow. It then holds its lock, because nothing reads its output.
func slowDumper(n *hostbed.Node) {
	n.Write("/usr/local/bin/zstd", `#!/bin/sh
if [ -e /tmp/slow ] && [ "$2" = -T0 ]; then
	head=$(mktemp); head -c 60000 >"$head"
	if grep -q 'INSERT INTO .cash' "$head"; then touch /tmp/slowed; sleep "$(cat /tmp/slow)"; fi
	cat "$head" - | /bin/zstd "$@"; exit
fi
exec /bin/zstd "$@"
`)
	n.Run("chmod 755 /usr/local/bin/zstd")
}

func TestALockEndsInTime(t *testing.T) {
	sweep.Nightly(t)
	const sources = "sources: [{mariadb: [bank]}], max_pause: "
	s := newSite(t, 1, sources+"2s")
	n := s.web1
	mariadb(n, "mysql", "create database bank; use bank;"+bankSchema)
	slowDumper(n)
	const write = "set lock_wait_timeout = 30; update cash set amount = amount where id = 1"

	// The dump stalls, and its script is killed. A writer gets through all the same.
	n.Run("echo 600 >/tmp/slow")
	id := s.Ask("backup")
	n.Run("until [ -e /tmp/slowed ]; do sleep 0.05; done; pkill -STOP -f 'alsbot-sourc[e]'")
	mariadb(n, "bank", write)
	n.Run("pkill -KILL -f 'alsbot-sourc[e]'; pkill -x sleep")
	s.ends(id, runs.Failed)

	// The lock runs out. The second night takes none, and the advised time is enough.
	n.Run("echo 3 >/tmp/slow")
	s.do("backup", runs.Unconfirmed, "Incomplete backup of bank .* without a lock.*cash")
	s.says("incomplete.*without a lock", "problems")
	mariadb(n, "mysql", "set global general_log_file = '/var/lib/mysql/general.log', global general_log = 1")
	second := s.do("backup", runs.Unconfirmed, "without a lock.*cash", "max_pause is too short")
	s.equal("the locks of cash", n.Run("grep -ci 'lock tables .cash' /var/lib/mysql/general.log || true"), "0")
	s.Reconfigure(options(1, sources+s.advised(second, `\d+s\b`)))
	s.quietly("backup")
	n.Run("rm /tmp/slow")

	// A long transaction keeps the lock from a table with FLOAT.
	s.Reconfigure(options(1, sources+"2s"))
	n.Run(`systemd-run -q -u long mariadb bank -e 'begin; update places set flags = 1 where id = 1; do sleep(600)'
		until mariadb -e 'show processlist' | grep -q 'do sleep'; do sleep 0.1; done`)
	s.do("backup", runs.Unconfirmed, "only 6 digits of each FLOAT in places")
	s.do("backups rehearse latest", runs.Succeeded)

	s.Reconfigure(options(1, sources+"0"))
	r := s.do("backup", runs.Unconfirmed, "without a lock", "max_pause is 0")
	s.accepts(s.advised(r, `backups accept \w+`), "This gap is intended from now on")
	s.quietly("backup")
	mariadb(n, "bank", "create table later (n int) engine myisam")
	s.do("backup", runs.Unconfirmed, "without a lock.*: later")
}

func TestAForeignKeyFromAnotherDatabaseStopsARestore(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{mariadb: [shop]}]")
	n := s.web1
	mariadb(n, "mysql", `create database shop; create table shop.users (id int primary key); insert into shop.users values (1);
		create database blog; create table blog.posts (author int, constraint written_by foreign key (author) references shop.users (id))`)
	s.do("backup", runs.Succeeded)
	s.do("restore latest", runs.Failed, "written_by of blog.posts.* would follow its table")

	mariadb(n, "blog", "alter table posts drop foreign key written_by")
	s.do("restore latest", runs.Succeeded)
}

func TestTheRecipeReplacesADamagedTable(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{postgresql: [shop]}, {mariadb: [shop]}]")
	n := s.web1
	for _, p := range []product{onPostgreSQL, onMariaDB} {
		p.run(n, p.admin, "create database shop")
		p.run(n, "shop", someRows+"create table log (n int, foreign key (n) references marks (n)); insert into log values (1)")
	}
	id := ids(s.do("backup", runs.Succeeded))

	for command, p := range []product{onMariaDB, onPostgreSQL} {
		p.run(n, "shop", "update marks set n = 99 where n = 2; insert into log values (1)")
		r := s.do("restore --beside "+id["shop ("+p.title+")"], runs.Succeeded, "damaged")
		s.showsCommands(r)
		paste(n, strings.ReplaceAll(r.Next.Commands[command], "TABLE", "marks"))
		s.equal("the rows of "+p.title, p.run(n, "shop", "select n from total; select count(*) from log"), "3\n2")
	}

	// A table that the backup lacks keeps its rows.
	psql(n, "shop", "create table newer as select 1 n")
	refill := s.do("restore --beside "+id["shop ("+onPostgreSQL.title+")"], runs.Succeeded).Next.Commands[1]
	n.Run(strings.ReplaceAll(refill, "TABLE", "newer"))
	s.equal("the newer table", psql(n, "shop", "table newer"), "1")
}

func TestAStoppedServerIsNamed(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{postgresql: all}]")
	s.do("backup", runs.Succeeded)
	s.web1.Run("systemctl stop 'postgresql@*'")

	r := s.do("backup", runs.Failed, "isn't running")
	for _, screen := range []string{"problems", "daily"} {
		s.says(`(?s)PostgreSQL \d+/main isn't running`, "do", screen)
	}
	s.says(`sudo pg_ctlcluster \d+/main start`, "problems", "--json")
	paste(s.web1, r.Next.Commands[0])
	s.quietly("backup")
}

func TestADatabaseWithoutRowsIsNotMissingAfterItsRestore(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{postgresql: [shop]}]")
	psql(s.web1, "postgres", "create database shop")
	psql(s.web1, "shop", "create table orders (n int)")
	s.do("backup", runs.Succeeded)

	psql(s.web1, "postgres", "drop database shop")
	s.do("restore latest --missing", runs.Succeeded, "1 database")
	s.do("restore latest --missing", runs.Succeeded, "No data is missing")
}
