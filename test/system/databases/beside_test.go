//go:build full

package databases

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

func TestOneTableComesBackFromBesideTheLiveDatabase(t *testing.T) {
	const sources = "sources: [{postgresql: all, exclude: postgres}, {mariadb: all}, {paths: /srv/shop}]"
	s := newSite(t, 1, sources)
	n := s.web1
	guarded := options(1, sources)
	guarded.Cluster = strings.Replace(guarded.Cluster, "effects: []", "effects: [destroy]", 1)
	s.Reconfigure(guarded)
	n.Run("mkdir /srv/shop; touch /srv/shop/page")
	psql(n, "postgres", "create role app login password 'x'; create role gone; create database shop owner app")
	psql(n, "shop", `create table marks (n int); create table log (n int); alter table log owner to app; grant select on marks to app, gone;
		create function note() returns trigger language plpgsql as 'begin insert into log values (new.n); return new; end';
		create trigger noted after insert on marks for each row execute function note(); comment on trigger noted on marks is 'x';
		create subscription feed connection 'port=1' publication p with (connect = false)`)
	mariadb(n, "mysql",
		"create database `bücher`; create user wide; grant select on `b%`.* to wide; create user app; grant all on `bücher`.* to app")
	mariadb(n, "bücher", `create table marks (n int); create table log (n int); create definer = app view newest as select max(n) n from marks;
		create trigger noted after insert on marks for each row insert into log values (new.n);
		create event tidy on schedule every 1 year starts '2037-01-01' do delete from log`)

	beside, dropShop := s.getTableBack(onPostgreSQL, "shop")
	s.equal("what acts or grants", psql(n, beside, `select count(*) from pg_trigger; select count(*) from pg_subscription;
		select count(*) from pg_class where oid >= 16384 and relacl is not null`), "0\n1\n0")
	if said, err := n.Try(`PGPASSWORD=x psql -h localhost -U app -c '' "$1"`, beside); err == nil {
		t.Errorf("app gets into %s: %s", beside, said)
	}
	beside, dropBooks := s.getTableBack(onMariaDB, "bücher")
	s.equal("the view, and what acts", mariadb(n, beside, "select * from newest; show triggers; show events"), "8")
	id := ids(s.do("backup", runs.Succeeded, `Left out: shop_beside_alsbot_\w+, "bücher_beside_alsbot_`, "5 of 5"))
	n.Run(dropShop + "\n" + dropBooks)
	s.equal("the databases beside", psql(n, "shop", "select datname from pg_database where datname ~ 'beside'")+
		mariadb(n, "mysql", "show databases like '%beside%'"), "")
	if answer := s.Say("restore shop --beside"); !strings.Contains(answer, "backups restore latest --beside --of shop") {
		t.Errorf("a restore with a name in the place of an ID gets the answer %s", answer)
	}

	mariadb(n, "mysql", "drop user app")
	psql(n, "shop", "drop owned by gone; drop role gone")
	own := s.do(`restore latest --of "bücher" --beside --node web1`, runs.Succeeded, "can read it too.*wide@%")
	if own.Effect != model.Change {
		t.Errorf("on its own host, the effect is %s", own.Effect)
	}
	s.do("restore latest --of shop --beside --server "+n.Run("ls /etc/postgresql")+"/main", runs.Succeeded)
	s.equal("the dropped accounts", mariadb(n, "mysql", "select user from user where user = 'app'")+
		psql(n, "shop", "select to_regrole('gone')"), "")

	for _, flag := range []string{"--beside", "--partial"} {
		s.do("restore latest --of /srv/shop "+flag, runs.Failed, flag+" is for a database, and backup .* has files")
		s.do("restore "+id["users of MariaDB"]+" "+flag, runs.Failed, flag+" is for a database, and backup .* has the users")
		s.do("restore "+id[shop]+" --undo "+own.ID+" "+flag, runs.Failed, "--undo loads none")
	}
	s.do("backups --of /srv/shop/", runs.Succeeded, "and 3 of them fit")

	replace := s.Ask("restore latest --of shop")
	s.Shown(replace, "(?s)newer than the backup leave shop.*--beside")
	psql(n, "postgres", "create database shop_before_alsbot_"+replace)
	s.Confirm(replace, "web")
	s.ends(replace, runs.Void, "the name shop_before_alsbot_.* is taken")
	s.equal("what is left", leftovers(n), "")
}

func TestOneObjectDoesNotCostTheDatabase(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{postgresql: shop}, {mariadb: wiki}]")
	n := s.web1
	stock(n)
	psql(n, "shop", `create table rates as select 1 n; create materialized view shares as select 100 / n from rates; update rates set n = 0;
		create function fit(int) returns bool language sql immutable return true; create domain fitting as int check (fit(value));
		create table odd (n fitting); insert into odd values (1); create or replace function fit(int) returns bool immutable return false;
		create role visitor; grant select on orders to visitor`)
	mariadb(n, "wiki", `install soname 'ha_archive'; create table old (n int) engine archive; create table spelled (t text);
		create database other; create table other.t (id int); create view abroad as select * from other.t`)
	id := ids(s.do("backup", runs.Succeeded))
	mariadb(n, "wiki", "drop database other; insert into pages (body) values ('newer')")
	psql(n, "shop", "drop owned by visitor; drop role visitor")

	s.do("backups rehearse latest", runs.Failed, "rows of public.odd: value for domain", "view abroad")
	s.do("backups", runs.Succeeded, "on web1: the newest didn't load in a rehearsal", id[shop]+" .* unloadable")
	s.says("didn't load in its rehearsal", "nagios", "backup")

	n.Run("rm /var/backups/alsbot/*roles-of*")
	live := shopOf(n) + mariadb(n, "wiki", "show full tables; show triggers; checksum table pages")
	first := s.do("restore "+id[shop], runs.Failed, "rows of public.odd", "still live as shop", "has failed its rehearsal")
	second := s.do("restore "+id[wiki], runs.Failed, "view abroad: Table 'other.t'", "still live as wiki")
	s.equal("the live data", shopOf(n)+mariadb(n, "wiki", "show full tables; show triggers; checksum table pages")+leftovers(n), live)

	s.do(first.Next.Commands[0], runs.Unconfirmed, "Left out: .rows of public.odd", "empty until you refresh them: .public.shares: division",
		"Skipped: .GRANT SELECT ON TABLE public.orders TO visitor")
	s.equal("the orders", psql(n, "shop", "select count(*), has_table_privilege('clerks', 'orders', 'select') from orders"), "5000|t")
	s.do(second.Next.Commands[0], runs.Unconfirmed, "Left out: .view abroad")
	s.equal("the pages", mariadb(n, "wiki", "select count(*) from pages; select * from largest; show tables like 'abroad'"), "5000\n10000")
}

func TestADamagedTableBreaksNoSwitch(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{mariadb: wiki}]")
	n := s.web1
	stock(n)
	id := ids(s.do("backup", runs.Succeeded))[wiki]
	whole := wikiOf(n)
	overwrite := func(page string) {
		n.Run(`mariadb -e 'set global innodb_fast_shutdown = 0'; systemctl stop mariadb.socket mariadb
			head -c 16384 /dev/zero | tr '\0' x | dd of=/var/lib/mysql/wiki/pages.ibd bs=16384 seek=$1 conv=notrunc status=none
			systemctl start mariadb; mariadb -e 'checksum table pages extended' wiki || true`, page)
	}
	const objects = `select table_name from information_schema.tables where table_schema = 'wiki' order by 1;
		select trigger_name from information_schema.triggers where trigger_schema = 'wiki'`

	// Only the switch finds that this view calls a function that is gone.
	mariadb(n, "wiki", "create database other; create function other.f() returns int return 1; create view calling as select other.f()")
	late := ids(s.do("backup", runs.Succeeded))[wiki]
	mariadb(n, "wiki", "drop view calling; drop database other")
	s.do("restore "+late, runs.Failed, "view calling", "still live as wiki", "live for a moment. They are in wiki_beside_alsbot_")
	s.equal("wiki after a switch that was taken back", wikiOf(n), whole)

	// The server can still move a table with a bad page of rows.
	overwrite("8")
	s.do("restore "+id, runs.Succeeded)
	s.equal("wiki after a bad page", wikiOf(n), whole)

	overwrite("3")
	live := mariadb(n, "mysql", objects)
	s.do("restore "+id, runs.Failed, "the live table pages is damaged", "DROP TABLE")
	s.do("restore "+id+" --beside", runs.Succeeded)
	s.equal("the live objects", mariadb(n, "mysql", objects), live)

	// The views of the dropped table can't be read, and an undo brings even those back.
	mariadb(n, "wiki", "set foreign_key_checks = 0; drop table pages")
	live = mariadb(n, "mysql", objects)
	undo := s.do("restore "+id, runs.Succeeded).Next.Commands[0]
	s.equal("wiki after a bad root page", wikiOf(n), whole)
	s.do(undo, runs.Succeeded)
	s.equal("the objects after the undo", mariadb(n, "mysql", objects)+leftovers(n), live)
}

// MariaDB would move such a table to another database, and lose it at its next restart.
func TestATableWithItsOwnDirectoryIsNotLost(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{mariadb: wiki}]")
	n := s.web1
	n.Run("install -d -o mysql /var/lib/outside")
	mariadb(n, "mysql",
		"create database wiki; create table wiki.far (n int) data directory = '/var/lib/outside'; insert into wiki.far values (4)")
	s.do("backup", runs.Succeeded)
	s.do("backups rehearse latest", runs.Succeeded)
	s.do("restore latest", runs.Failed, "the live table far has a DATA DIRECTORY")
	mariadb(n, "wiki", "drop table far")
	s.do("restore latest", runs.Succeeded, "had a DATA DIRECTORY.*: far")
	n.Run("systemctl restart mariadb")
	s.equal("the table after a restart", mariadb(n, "wiki", "select * from far")+leftovers(n)+n.Run("find /var/lib/outside -type f"), "4")
}
