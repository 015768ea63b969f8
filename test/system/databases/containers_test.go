//go:build full

package databases

import (
	"maps"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

func TestTwoStacksComeBackAfterTheirHostIsLost(t *testing.T) {
	copies := encryptedCopies(t)
	s := newDockerSite(t, withDocker(1, "sources: [{paths: /etc/ssh}]"), "postgres:15", "mariadb:10.11")
	n := s.web1
	n.StartDatabase("shop-db-1", shopStack+"postgres:15")
	n.StartDatabase("wiki-db-1", wikiStack+"mariadb:10.11")
	inShop.run(n, "app", someRows+"create role clerks; grant select on total to clerks")
	inWiki.run(n, "app", someRows+"insert into marks values (4); create user reader; grant select on app.total to reader")

	offered := s.finds("PostgreSQL in shop-db-1", "MariaDB in wiki-db-1")
	s.Reconfigure(withDocker(1, "sources: ["+offered[2:]+"], "+copies))
	drill{site: s}.night()
	s.Shown(s.Ask("backups"), "none is scheduled")
	s.do("backups rehearse latest", runs.Succeeded, "5 of 5", `app \(PostgreSQL in shop-db-1\) +1 table, 2 rows`, "1 table, 3 rows")
	s.isClean(n)

	s.LoseMachine(hostbot.Program(t))
	n.Run(`docker rm -f shop-db-1 wiki-db-1; docker volume rm shop wiki; rm -r /var/backups/alsbot "/home/$1/.alsbot"`, hostbed.User)
	n.StartDatabase("store-db-1", shopStack+"postgres:15")
	n.StartDatabase("wiki-db-1", wikiStack+"mariadb:10.11")
	drill{site: s}.recover("Adopted 5 backups and 5 copies")
	s.Restart()
	s.do("restore latest --of shop-db-1", runs.Failed, "web1 has no container shop-db-1.*--server.*store-db-1")
	s.do("restore latest --of shop-db-1 --server store-db-1", runs.Succeeded, "Created 1 missing role: clerks")
	s.do("restore latest --of wiki-db-1", runs.Succeeded, "Created 1 missing user: reader")
	s.equal("the shop", postgresIn("store-db-1", "5432").run(n, "app", "set role clerks; table total"), "3")
	s.equal("the wiki", n.Run("docker exec wiki-db-1 mariadb -h localhost -u reader -NBe 'select n from app.total'"), "7")
	s.isClean(n)
}

func TestAwkwardDatabasesOfPostgreSQLComeBackInAContainer(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, withDocker(1, "sources: ["+shopSource+"]"), "postgres:15")
	n := s.web1
	n.StartDatabase("shop-db-1", shopStack+"postgres:15")
	// The server gets a locale after it has been set up.
	n.Run(`docker run --name change --entrypoint cp postgres:15 -a /usr/lib/locale/C.utf8 /usr/lib/locale/later.utf8
		docker commit -c 'ENTRYPOINT ["docker-entrypoint.sh"]' change postgres:later; docker rm -fv change shop-db-1`)
	n.StartDatabase("shop-db-1", shopStack+"postgres:later postgres -p 5544 -c shared_preload_libraries=pg_stat_statements")
	p := postgresIn("shop-db-1", "5544")
	all := maps.Clone(awkwardPostgreSQL)
	// This database needs the library of the command line, and its dump is larger than any buffer of Docker.
	all["preloaded"] = awkward{create: `create extension pg_stat_statements; create table log as select 8 n;
		create function works() returns bool immutable language sql as 'select count(*) >= 0 from public.pg_stat_statements';
		create table checked (n int check (works())); insert into checked values (1);
		create table noise as select md5(n::text) from generate_series(1, 1000000) n`, read: "select count(*) from noise"}
	s.obey(p, all, func() {
		p.run(n, "postgres", `alter system set temp_file_limit = 0; alter database template1 set default_transaction_read_only = on;
			select pg_reload_conf()`)
	})
	_, drop := s.getTableBack(p, "preloaded")
	paste(n, drop)
	s.equal("the other databases", p.run(n, "postgres", "select datname from pg_database where datname ~ 'beside|loading'"), "")

	p.run(n, "app", someRows+`create function fits(int) returns bool immutable language sql as 'select true';
		create table odd (n int check (fits(n))); insert into odd values (1);
		create or replace function fits(int) returns bool immutable language sql as 'select false'`)
	id := ids(s.do("backup", runs.Succeeded))["app ("+p.title+")"]
	s.do("backups rehearse "+id, runs.Failed, "doesn't load.*odd")
	s.do(s.do("restore "+id, runs.Failed, "still live").Next.Commands[0], runs.Unconfirmed, "Left out.*odd")
	s.isClean(n)
}

// forEachDialect runs a test for MariaDB and for MySQL, on a host with that image and no container.
func forEachDialect(t *testing.T, test func(s site, p product, image string)) {
	t.Parallel()
	for image, p := range map[string]product{"mariadb:10.11": onMariaDB, "mysql:8.4": onMySQL} {
		t.Run(p.title, func(t *testing.T) {
			s := newDockerSite(t, withDocker(1, "sources: ["+wikiSource+"]"), image)
			test(s, mariaIn("wiki-db-1", p), image)
			s.isClean(s.web1)
		})
	}
}

func TestAwkwardDatabasesOfBothDialectsComeBackInAContainer(t *testing.T) {
	sweep.Nightly(t)
	forEachDialect(t, func(s site, p product, image string) {
		n := s.web1
		n.StartDatabase("wiki-db-1", wikiStack+image)
		p.run(n, "mysql", "set global log_bin_trust_function_creators = 1")
		s.obey(p, awkwardForBoth, func() {
			p.run(n, "mysql", "set global log_bin_trust_function_creators = 0, global max_allowed_packet = 16777216")
		})
		s.equal("the server's rules", p.run(n, "mysql", rules), "16777216\t0")
		_, drop := s.getTableBack(p, "objects")
		paste(n, drop)
		s.equal("the databases beside", p.run(n, "mysql", "show databases like '%beside%'"), "")

		p.run(n, "mysql", "drop view objects.abroad; drop database large")
		s.do(s.do("restore latest --of objects", runs.Failed, "abroad").Next.Commands[0], runs.Unconfirmed, "Left out.*abroad")
	})
}

func TestASeriesOutlastsItsContainerAndItsImage(t *testing.T) {
	sweep.Nightly(t)
	s := siteWith(t, withDocker(1, "sources: [{postgresql: app, container: shop-db-1}, {postgresql: all}]"))
	n := s.web1
	addImages(n, "postgres:14", "postgres:18")
	n.StartDatabase("shop-db-1", shopStack+"postgres:14")
	inShop.run(n, "app", someRows+"create role clerks; create role ann in role clerks; create database other")
	psql(n, "postgres", "create database crm")
	psql(n, "crm", someRows)
	s.finds("other (PostgreSQL in shop-db-1)")
	const series = "app (PostgreSQL in shop-db-1)"
	id := ids(s.do("backup", runs.Succeeded))

	n.Run("docker rm -f shop-db-1; docker volume rm shop")
	n.StartDatabase("shop-db-1", shopStack+"postgres:18")
	s.do("backup", runs.Failed, "suspect, because it has no tables")
	s.do("restore latest --of app", runs.Succeeded)
	s.quietly("backup")
	s.quietly("backups rehearse latest")
	s.do("backups --of shop-db-1", runs.Succeeded, id[series])

	// A database moves between the host and a container only if the request says so.
	s.do("restore latest --of crm --server shop-db-1", runs.Succeeded, "from another server")
	s.equal("crm in the container", inShop.run(n, "crm", "table total"), "3")
	s.do("restore "+id[series]+" --server host", runs.Succeeded)
	s.equal("app on the host", psql(n, "app", "table total"), "3")

	n.Run("docker rename shop-db-1 Store_db.1")
	s.do("backup", runs.Failed, "there is no container shop-db-1.*correct `container`.*Store_db.1")
	s.do("restore "+id[series], runs.Failed, "has no container shop-db-1")
	s.Reconfigure(withDocker(1, "sources: [{postgresql: app, container: Store_db.1}]"))
	s.quietly("backup")
	s.do("backups rehearse "+id[series]+" --server Store_db.1", runs.Succeeded)
	s.do("restore "+id[series]+" --beside --server Store_db.1", runs.Succeeded)

	// Without a store and without copies, only the names of the files show their containers.
	s.LoseMachine(hostbot.Program(t))
	drill{site: s}.recover(`app \(PostgreSQL in Store_db.1\)`, "roles of PostgreSQL in Store_db.1")
	s.isClean(n)
}
