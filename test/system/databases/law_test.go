//go:build full

package databases

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// The law of restores: on a healthy primary, a sound backup passes its rehearsal and restores. An undo brings everything back.

// awkward is a database that a live server holds, and that a plain dump and load would lose or refuse.
type awkward struct {
	// create makes the database's contents. read prints those that a dump of its schema doesn't show.
	create, read string
}

// product is a kind of database server on a host.
type product struct {
	title  string
	run    func(n *hostbed.Node, database, sql string) string
	admin  string // admin is a database that always exists.
	schema string // schema is a script that prints the definitions in the database $1.
}

var (
	onPostgreSQL = product{"PostgreSQL", psql, "postgres",
		`runuser -u postgres -- pg_dump -C -s "$1" | grep -v '^.\(un\)\?restrict \|^--\|^$'`}
	onMariaDB = product{"MariaDB", mariadb, "mysql", `mariadb-dump --compact --no-data --routines --events --databases "$1" |
		grep -v '^/\*!50003 SET\|^/\*!401\|GTID\|LOG_BIN'`}
	onMySQL = product{"MySQL", mariadb, "mysql", strings.Replace(onMariaDB.schema, "mariadb-dump", "mysqldump --set-gtid-purged=OFF", 1)}
)

// obey checks the law for some databases. tighten makes the server stricter than it was when they were created.
func (s site) obey(p product, all map[string]awkward, tighten func()) {
	s.t.Helper()
	n := s.web1
	names := slices.Sorted(maps.Keys(all))
	state := func(name string) string { return n.Run(p.schema, name) + "\n" + p.run(n, name, all[name].read) }
	for _, name := range names {
		p.run(n, p.admin, "create database "+name)
		p.run(n, name, "create table marks (n int primary key); insert into marks values (1);\n"+all[name].create)
	}
	before := map[string]string{}
	for _, name := range names {
		before[name] = state(name)
	}
	tighten()
	id := ids(s.do("backup", runs.Succeeded))
	s.do("backups rehearse latest", runs.Succeeded)
	for _, name := range names {
		p.run(n, name, "insert into marks values (2); create view later as select n from marks")
		damaged := state(name)
		restored := s.do("restore "+id[name+" ("+p.title+")"], runs.Succeeded)
		s.equal(name+" after its restore", state(name)+p.run(n, name, "select sum(n) from marks"), before[name]+"1")
		s.do(restored.Next.Commands[0], runs.Succeeded, "Put back "+name)
		s.equal(name+" after the undo", state(name)+p.run(n, name, "select sum(n) from marks"), damaged+"3")
	}
	if n.Has("/etc/docker") {
		s.isClean(n)
	} else {
		s.equal("what is left", leftovers(n), "")
	}
}

// withoutSearchPaths makes the functions as people have written them before version 17, which needs a search path to create these objects.
const withoutSearchPaths = `
	select format('alter function %s reset search_path', oid::regprocedure) from pg_proc where proconfig is not null and oid >= 16384 \gexec
`

var awkwardPostgreSQL = map[string]awkward{
	// Each of these functions names something without its schema, and pg_restore has no search path.
	"unqualified": {
		create: `create table orders as select n from generate_series(1, 100) n;
			create function total() returns bigint language sql set search_path from current as 'select sum(n) from orders';
			create materialized view totals as select total(); create materialized view twice as select 2 * total t from totals;
			create function plain(t text) returns text immutable language sql as 'select lower(t)';
			create function slug(t text) returns text immutable language sql set search_path from current as 'select plain(t)';
			create function inlined(t text) returns text language sql as 'select upper(t)';
			create table posts (title text, short text generated always as (slug(title)) stored);
			create index on posts (slug(title)); create index on posts (inlined(title)); insert into posts values ('Hello');
			create function known(i int) returns bool language sql set search_path from current as 'select exists (select from orders where n = i)';
			create domain order_id as int check (known(value) is not null);
			create table items (n int constraint is_known check (known(n)), m order_id); insert into items values (7, 7);
			comment on constraint is_known on items is 'the rows of items come before those of orders';
			create schema tenant; set search_path = tenant; create table orders as select 1 n;
			create function total() returns bigint language sql set search_path from current as 'select sum(n) from orders';
			create materialized view totals as select total();` + withoutSearchPaths,
		read: "table totals; table twice; table tenant.totals; table posts; table items",
	},
	"settings": {
		create: `create role owner; create role reader; grant reader to owner; alter database settings owner to owner;
			alter database settings set application_name = 'x SET search_path TO public; drop table marks; --';
			create schema app; alter database settings set search_path = public, app; create table app.rates as select 3 n;
			set search_path = public, app; create function rate() returns int language sql set search_path from current as 'select n from rates';
			create materialized view cached as select rate();
			alter default privileges grant select on tables to reader; revoke execute on function rate from public;
			create table parts (n int check (rate() > 0)) partition by list (n); create table part partition of parts default;
			insert into parts values (1); select lo_from_bytea(77777, 'large'); create extension citext;
			create unlogged table cache as select 5 n; create publication everything for all tables;` + withoutSearchPaths + `
			create function forbid() returns event_trigger language plpgsql as 'begin raise ''no changes''; end';
			create event trigger frozen on ddl_command_start when tag in ('GRANT', 'ALTER FUNCTION', 'REFRESH MATERIALIZED VIEW')
				execute function forbid();`,
		read: "table cached; table parts; table cache; select lo_get(77777)",
	},
	// This locale was added to the host after the server was installed.
	"collated": {
		create: `select pg_import_system_collations('pg_catalog');
			create table words (w text collate "later.utf8"); insert into words values ('ä')`,
		read: "table words",
	},
}

func TestAwkwardDatabasesOfPostgreSQLComeBack(t *testing.T) {
	s := newSite(t, 1, "sources: [{postgresql: all, exclude: postgres}]")
	n := s.web1
	n.Run("cp -a /usr/lib/locale/C.utf8 /usr/lib/locale/later.utf8")
	s.obey(onPostgreSQL, awkwardPostgreSQL, func() {
		psql(n, "postgres", `alter system set shared_preload_libraries = '$libdir/passwordcheck', 'auto_explain';
			alter system set temp_file_limit = 0; alter database template1 set default_transaction_read_only = on`)
		n.Run("pg_ctlcluster $(ls /etc/postgresql) main restart")
	})
}

// wideTable has rows that are too large for InnoDB's strict mode.
func wideTable() string {
	var columns []string
	for _, letter := range "abcdefghijklmnopqrstuvwxyz" {
		columns = append(columns, string(letter)+"1 varchar(250), "+string(letter)+"2 varchar(250)")
	}
	return "set innodb_strict_mode = 0; create table wide (" + strings.Join(columns, ", ") +
		") charset latin1; insert into wide (a1) values ('x');"
}

// awkwardForBoth has the databases for MariaDB and for MySQL.
var awkwardForBoth = map[string]awkward{
	"large": {
		create: `create table files (body longblob); insert into files values (repeat(0xfe, 10 * 1024 * 1024));
			create table many as with recursive c (n) as (select 1 union select n + 1 from c where n < 100) select n from c;
			create table rough (f float); insert into rough values (1.5);` + wideTable(),
		read: "checksum table files, many, rough, wide",
	},
	"objects": {
		create: `create role editors, writers; grant writers to editors; create user app@localhost identified by 'old';
			grant editors to app@localhost; grant all on objects.* to writers; grant select on objects.marks to app@localhost;
			create table log (n int primary key, foreign key (n) references marks (n));
			create trigger noted after insert on objects.marks for each row insert into log values (new.n);
			create function twice(n int) returns int return 2 * n; grant execute on function twice to app@localhost;
			create definer = app@localhost view doubled as select twice(n) n from marks; create view largest as select max(n) n from doubled;
			create view abroad as select count(*) n from large.many;
				create table words (t text); insert into words values ('a'), ('b DATA DIRECTORY='), ('c');
			delimiter //
			create procedure tidy() begin` + "\n-- Grants\n" + `delete from objects.marks;` +
			"\n-- failed on view `x`: CREATE VIEW v AS SELECT 1; delete from objects.marks\n" + `end //
			delimiter ;
			insert into mysql.time_zone values (1, 'N'); insert into mysql.time_zone_name values ('Far/Away', 1);
			insert into mysql.time_zone_transition_type values (1, 0, 3600, 0, 'FAR'); set time_zone = 'Far/Away';
			create event yearly on schedule every 1 year starts '2037-01-01' do call tidy();`,
		read: "select * from largest, abroad, words order by t; show grants for app@localhost",
	},
}

// serveLog makes a host's server write a binary log, with some further settings. The service has the name of its client.
func serveLog(n *hostbed.Node, service, settings string) {
	n.Run(`printf '%s\n' '[mysqld]' log-bin=binlog server-id=1 max-allowed-packet=16M $2 >>/etc/mysql/my.cnf; systemctl restart $1
		until $1 -e 'do 1' 2>/dev/null; do systemctl is-active -q $1; sleep 0.2; done`, service, settings)
}

const rules = "select @@global.max_allowed_packet, @@global.log_bin_trust_function_creators"

func TestAwkwardDatabasesOfMariaDBComeBack(t *testing.T) {
	s := newSite(t, 1, "sources: [{mysql: all}]")
	n := s.web1
	all := maps.Clone(awkwardForBoth)
	all["plugins"] = awkward{
		create: `install soname 'auth_ed25519'; install soname 'ha_archive'; create table old (n int) engine archive; insert into old values (1);
			create user curve identified via ed25519 using password('secret');
				create user old@'app1.example.com'; create user hashed identified by 'x';
			create table checked (n int check (n > 0)); set check_constraint_checks = 0; insert into checked values (0);
			create table versioned (n int) with system versioning`,
		read: "select * from old, checked",
	}
	s.obey(onMariaDB, all, func() {
		serveLog(n, "mariadb", "skip-name-resolve innodb-force-primary-key plugin-load-add=simple_password_check")
		mariadb(n, "mysql", "set global sql_select_limit = 60")
	})
	s.equal("the server's rules", mariadb(n, "mysql", rules+", @@innodb_force_primary_key, @@strict_password_validation"), "16777216\t0\t1\t1")

	mariadb(n, "mysql", "drop user hashed")
	s.do("restore latest --of plugins", runs.Succeeded, "Created 1 missing user: hashed@%")
	n.Run("mariadb -u hashed -px -e 'do 1'")
	n.Run(`printf '%s\n' '[mysqldump]' ignore-table=large.many no-data order-by-primary >>/etc/mysql/my.cnf`)
	s.do("backup", runs.Unconfirmed, "large .*lacks the rows of many", "the server itself ignores: .*old@app1.example.com")
	s.says("is incomplete.*lacks the rows of many", "nagios", "backup")
	mariadb(n, "mysql", "set global sql_select_limit = 10")
	s.do("backup", runs.Failed, "No backup of large .*sql_select_limit")
}

func TestAwkwardDatabasesOfMySQLComeBack(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	for _, version := range []string{"8.0", "8.4"} {
		t.Run(version, func(t *testing.T) {
			s := newSite(t, 1, "sources: [{mariadb: all}]")
			n := s.web1
			useMySQL(n, version)
			mariadb(n, "mysql", "set global log_bin_trust_function_creators = 1")
			s.obey(onMySQL, awkwardForBoth, func() {
				mariadb(n, "mysql", "set default role editors to app@localhost")
				serveLog(n, "mysql", "gtid-mode=ON enforce-gtid-consistency=ON sql-require-primary-key=ON")
			})
			s.equal("the server's rules", mariadb(n, "mysql", rules), "16777216\t0")

			// As on a new server, the accounts come with the database.
			const accounts = "show grants for app@localhost; show grants for editors; show grants for writers; show create user app@localhost"
			before := mariadb(n, "mysql", accounts)
			mariadb(n, "mysql", "drop database objects; drop user app@localhost, editors, writers")
			s.do("restore latest --of objects", runs.Succeeded, "Created 3 missing users")
			s.equal("the accounts", mariadb(n, "mysql", accounts), before)
			s.equal("what app reads", n.Run("MYSQL_PWD=old mysql -u app -NBe 'select * from largest' objects"), "2")
			_, drop := s.getTableBack(onMySQL, "objects")
			n.Run(drop)
			s.equal("the databases beside", mariadb(n, "mysql", "show databases like '%beside%'"), "")
		})
	}
}

// getTableBack drops the table log, and follows the advice of --beside. The newer rows of the table marks have to stay.
// It returns the name of the new database, and the advised script that drops it.
func (s site) getTableBack(p product, name string) (beside, drop string) {
	s.t.Helper()
	n := s.web1
	p.run(n, name, "insert into marks values (8)")
	s.do("backup", runs.Succeeded)
	p.run(n, name, "insert into marks values (9); drop table log")
	r := s.do("restore latest --beside --of "+name, runs.Succeeded, "no live data was touched")
	s.showsCommands(r)
	n.Run("export LC_ALL=C.UTF-8; " + strings.Replace(r.Next.Commands[0], "TABLE", "log", 1))
	s.equal("the table and the newest row", p.run(n, name, "select max(n) from log; select max(n) from marks"), "8\n9")
	return name + "_beside_alsbot_" + r.ID, "export LC_ALL=C.UTF-8; echo y | " + r.Next.Commands[len(r.Next.Commands)-1]
}
