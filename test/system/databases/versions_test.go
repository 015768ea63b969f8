//go:build full

package databases

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

func TestADatabaseMovesToANewerPostgreSQL(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{postgresql: shop}]")
	n := s.web1
	addPostgreSQL(n, "14")
	addPostgreSQL(n, "18")
	on := func(server, database, sql string) string {
		return n.Run(`printf %s "$3" | runuser -u postgres -- psql --cluster $1 -h /run/postgresql -XAtq -v ON_ERROR_STOP=1 "$2"`,
			server, database, sql)
	}
	on("14/main", "postgres", `create role boss superuser; create role app; create role clerks; set role boss; grant clerks to app; reset role;
		create database shop; grant all on database shop to app`)
	on("14/main", "shop", `set role app; create table orders as select 1 n;
		create function total() returns bigint language sql as 'select sum(n) from orders'; create materialized view totals as select total()`)
	id := ids(s.do("backup", runs.Succeeded))[shop]
	for _, server := range []string{n.Run("ls /etc/postgresql | grep -vx '14\\|18'") + "/main", "18/main"} {
		s.do("backups rehearse "+id+" --server "+server, runs.Succeeded)
		s.do("restore "+id+" --server "+server, runs.Succeeded, "Created 3 missing roles: [a-z, ]*\\. *\n")
		s.equal("what app can do on "+server, on(server, "shop",
			"set role app; create table newer (n int); table totals; select pg_has_role('clerks', 'member')"), "1\nt")
	}
}

func TestOtherServersAreNamedTruly(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 3, "sources: [{mysql: all}]")
	useMySQL(s.Nodes[1], "5.7")
	useMySQL(s.Nodes[2], "9")
	for _, n := range s.Nodes {
		mariadb(n, "mysql", "create database wiki; create table wiki.pages select 1 n")
	}
	s.says(`(?s)web3 runs MySQL 9\.\d+\.\d+, and alsbot is tested with.*on web2: MySQL 5\.7\.\d+ runs there`, "check", "--connect")
	s.do("backup", runs.Failed, `on web2: MySQL 5\.7\.\d+ runs there, and alsbot needs MySQL 8\.0 or newer`, "web3 runs MySQL 9", "4 of 5")
	id := ids(s.do("backup --node web1", runs.Succeeded))[wiki]
	s.do("restore "+id+" --node web3", runs.Failed, `web3 runs MySQL 9\..*, and the backup is from MariaDB`)

	n := s.Nodes[2]
	n.Write("/etc/apparmor.d/usr.sbin.mysqld", "/usr/sbin/mysqld {\n}\n")
	n.Run(`rm /usr/sbin/mysqld; printf '#!/bin/sh\necho "[ERROR] (OS errno 13 - Permission denied)"; exit 1' >/usr/sbin/mysqld;
		chmod +x /usr/sbin/mysqld`)
	s.do("backups rehearse latest --node web3", runs.Failed, "didn't start.*Permission denied", "AppArmor .*usr.sbin.mysqld")
}
