//go:build full

package databases

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

// A host has no network, so the other server of each pair runs on the same host.

func TestAStandbyAndASubscriberOfPostgreSQL(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{postgresql: shop}]")
	n := s.web1
	psql(n, "postgres", "create role copier login replication password 'x'; create database shop; alter system set wal_level = logical")
	psql(n, "shop", "create table orders as select 1 n; create publication everything for all tables; grant select on orders to copier")
	version := n.Run(`v=$(ls /etc/postgresql); pg_ctlcluster $v main restart; pg_createcluster $v other -- --no-sync >/dev/null
		rm -r /var/lib/postgresql/$v/other; cd /
		runuser -u postgres -- pg_basebackup -R -c fast -N -d 'host=localhost user=copier password=x' -D /var/lib/postgresql/$v/other
		pg_ctlcluster $v other start; echo $v`)
	other := func(database, sql string) string {
		return n.Run(`printf %s "$2" | runuser -u postgres -- psql -p 5433 -XAtq -v ON_ERROR_STOP=1 "$1"`, database, sql)
	}
	s.Await("the standby's connection", func() bool { return other("shop", "select status from pg_stat_wal_receiver") == "streaming" })
	standby := "shop (PostgreSQL " + version + "/other)"
	id := ids(s.do("backup", runs.Succeeded, "4 of 4"))
	refused := s.do("restore "+id[standby], runs.Failed, "other on web1 is a replica of localhost", "Restore on the primary")

	other("shop", "select pg_wal_replay_pause()")
	s.do("backup", runs.Failed, "other.* suspect, because .*replication is paused", "2 of 4")
	other("shop", "select pg_wal_replay_resume()")
	psql(n, "postgres", "alter role copier password 'new'; select pg_terminate_backend(pid) from pg_stat_replication")
	s.Await("the standby's refusal", func() bool {
		_, err := n.Try("grep -q 'could not connect to the primary' /var/log/postgresql/*-other.log")
		return err == nil
	})
	s.do("backup", runs.Failed, "other.* suspect, because .*receives no data: .password authentication failed")

	n.Run(refused.Next.Commands[0])
	s.do("restore "+id[standby], runs.Succeeded)

	const subscribe = "create subscription feed connection 'host=localhost user=copier password=new dbname=shop' publication everything;"
	other("shop", "truncate orders;"+subscribe)
	arrived := func(sum string) {
		s.Await("the rows of the publisher", func() bool { return other("shop", "select sum(n) from orders") == sum })
	}
	arrived("1")
	id = ids(s.do("backup", runs.Succeeded))
	psql(n, "shop", "insert into orders values (2)")
	arrived("3")
	restored := s.do("restore "+id[standby], runs.Unconfirmed, "^The subscription feed stays with the old database.*To move it")
	// These are the statements of the manual.
	other("shop_before_alsbot_"+restored.ID, "drop subscription feed")
	other("shop", "alter subscription feed set (slot_name = none); drop subscription feed; truncate orders;"+subscribe)
	psql(n, "shop", "insert into orders values (4)")
	arrived("7")
	s.do("restore "+id[shop], runs.Unconfirmed, "^The .*slot feed stays with the old database")
}

func TestAReplicaAndAPrimaryOfMariaDB(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{mariadb: wiki}]")
	n := s.web1
	serveLog(n, "mariadb", "")
	n.Run(`set -- --no-defaults --user=mysql --datadir=/var/lib/other --innodb-log-file-size=8M
		mariadb-install-db "$@" --skip-test-db >/dev/null
		systemd-run -u other mariadbd "$@" --port=3307 --socket=/tmp/other --log-bin=binlog --server-id=2
		until mariadb -S /tmp/other -e 'do 1' 2>/dev/null; do systemctl is-active -q other; sleep 0.2; done`)
	other := func(sql string) string { return n.Run(`mariadb -S /tmp/other -NBe "$1"`, sql) }
	const copier = "set sql_log_bin = 0; create user copier identified by 'x'; grant replication slave on *.* to copier; set sql_log_bin = 1;"
	const follow = "change master to master_host = '127.0.0.1', master_user = 'copier', master_password = 'x', master_port = "
	other(copier + "create database wiki; create table wiki.pages select 1 n; create table wiki.users select 1 n")
	mariadb(n, "mysql", copier+"set global read_only = 1;"+follow+"3307; start slave")
	s.Await("the replica's data", func() bool {
		return mariadb(n, "mysql", "select table_rows from information_schema.tables where table_name = 'pages'") == "1"
	})
	id := ids(s.do("backup", runs.Succeeded))[wiki]
	s.do("restore "+id+" --beside", runs.Failed, "is a replica of 127.0.0.1")
	refused := s.do("restore "+id, runs.Failed, "MariaDB on web1 is a replica of 127.0.0.1", "If the primary is dead")

	mariadb(n, "wiki", "drop table pages; create table unrelated (n int)")
	other("insert into wiki.pages values (2)")
	s.Await("the replica's error", func() bool { return mariadb(n, "mysql", "show status like 'slave_running'") == "Slave_running\tOFF" })
	s.do("backup", runs.Failed, "suspect, because .*receives no data: .*wiki.pages")
	mariadb(n, "mysql", "set global read_only = 0")
	s.do("backup", runs.Succeeded, "receives no data from 127.0.0.1")
	s.do("restore "+id, runs.Succeeded, "replicates from 127.0.0.1")

	n.Run(refused.Next.Commands[0])
	mariadb(n, "mysql", "reset master")
	other(follow + "3306; start slave")
	s.Await("the replica's connection", func() bool {
		return mariadb(n, "mysql", "select count(*) from information_schema.processlist where command = 'Binlog Dump'") == "1"
	})
	s.do("restore "+id, runs.Succeeded, "has replicas, and one that filters by database won't follow: localhost")
	s.Await("the restore on the replica", func() bool { return other("select sum(n) from wiki.pages") == "1" })
	serveLog(n, "mariadb", "binlog-do-db=wiki")
	s.do("restore "+id, runs.Unconfirmed, "Replicas won't follow, because the binary log of web1 has only wiki")
}
