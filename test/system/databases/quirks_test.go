//go:build full

package databases

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

func TestADatabaseThatIsEmptyAfterAnUpgradeIsSuspect(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{postgresql: all}]")
	n := s.web1
	n.Run("pg_dropcluster --stop $(ls /etc/postgresql) main; ls /usr/lib/postgresql >/tmp/version")
	addPostgreSQL(n, "14")
	n.Run(`cd /; for name in shop blog lost; do runuser -u postgres -- psql -h /run/postgresql -c "create database $name" -c "\c $name" \
		-c 'create table orders as select 1 n'; done`)
	s.quietly("backup")
	n.Run("pg_upgradecluster -v $(cat /tmp/version) 14 main")
	psql(n, "shop", "drop table orders; drop database lost")
	const suspect = `No backup of shop \(PostgreSQL \d+/main\) on web1: the file is suspect, because it has no tables`
	s.do("backup", runs.Failed, suspect, `lost \(PostgreSQL 14/main\) on web1 gets no more backups`, "3 of 4")
	n.Run("pg_dropcluster 14 main")
	s.do("backup", runs.Failed, suspect)
	s.do("restore latest --of shop", runs.Succeeded)
	s.equal("the row", psql(n, "shop", "table orders"), "1")
	s.quietly("backup")

	n.Run("pg_renamecluster $(cat /tmp/version) main live")
	s.quietly("backup")
	s.do("backups", runs.Succeeded, "PostgreSQL 14/main on web1 has stopped or is gone", "If it was retired, type `backups accept")
}

func TestRootOfMySQLHasAPassword(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{mysql: wiki}]")
	n := s.web1
	useMySQL(n, "8.0")
	mariadb(n, "mysql", `create database wiki; create table wiki.pages select 1 n;
		alter user root@localhost identified with caching_sha2_password by 'secret'`)
	s.do("backup", runs.Failed, "Access denied", "/root/.my.cnf")
	const write = `umask 077; printf '[%s]\npassword="secret"\n' "$1" >/root/.my.cnf`
	n.Run(write, "mysql")
	s.do("backup", runs.Failed, "Access denied", `\[client\].*/root/.my.cnf`)
	n.Run(write, "client")
	s.quietly("backup")

	n.Run("rm /root/.my.cnf; echo secret | HOME=/root setsid -w /opt/mysql8.0/bin/mysql_config_editor set --user=root --password")
	id := ids(s.do("backup", runs.Succeeded))["wiki (MySQL)"]
	s.do("backups rehearse "+id, runs.Succeeded, "1 table, 1 row")
	s.do("restore "+id, runs.Succeeded)
}

// The hosts can't load a profile of AppArmor, so a program that prints the server's error stands in for the refusal.
func TestTheHintNamesMariaDBsProfileOfAppArmor(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{mariadb: all}]")
	s.quietly("backup")
	s.quietly("backups rehearse latest")
	s.web1.Write("/etc/apparmor.d/mariadbd", "profile mariadbd /usr/sbin/mariadbd {\n}\n")
	s.web1.Run(`printf '#!/bin/sh\necho "[ERROR] (Errcode: 13 Permission denied)"; exit 1' >/usr/bin/mariadb-install-db`)
	s.do("backups rehearse latest", runs.Failed, "AppArmor .*/etc/apparmor.d/mariadbd")
}

// Debian has TimescaleDB from release 13 on.
func TestAHypertableOfTimescaleComesBack(t *testing.T) {
	sweep.Nightly(t)
	o := options(1, "sources: [{postgresql: shop}]")
	o.Databases, o.Systemd = false, "trixie"
	s := siteWith(t, o)
	n := s.web1
	s.Publish(hostbed.Main, n.DebianUpdates(o.Systemd, "postgresql-17-timescaledb")...)
	n.Run(`apt-get update; DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends postgresql-17-timescaledb
		pg_conftool set shared_preload_libraries timescaledb; echo timescaledb.telemetry_level = off >/etc/postgresql/17/main/conf.d/quiet.conf
		pg_ctlcluster 17 main restart`)
	psql(n, "postgres", "create database shop")
	psql(n, "shop", `create extension timescaledb; create table pages (id int primary key); insert into pages values (1);
		create table visits (at timestamptz primary key, page int references pages); select create_hypertable('visits', 'at');
		insert into visits select '2020-01-02'::date + n, 1 from generate_series(0, 27) n;
		insert into _timescaledb_config.bgw_job (application_name, schedule_interval, max_runtime, max_retries, retry_period, proc_schema,
			proc_name, fixed_schedule) values ('tidy', '1 day', '0', -1, '1 day', 'public', 'tidy', false)`)
	const state = `select count(*), (select count(*) from show_chunks('visits')), current_setting('timescaledb.restoring'),
		(select scheduled from timescaledb_information.jobs where proc_name = 'tidy') from visits`
	s.quietly("backup")
	s.quietly("backups rehearse latest")
	psql(n, "shop", "truncate visits")
	beside := s.do("restore latest --beside", runs.Succeeded)
	s.equal("the copy", psql(n, "shop_beside_alsbot_"+beside.ID, state), "28|4|off|f")
	s.quietly("restore latest")
	s.equal("the live database", psql(n, "shop", "insert into visits values ('2021-01-01', 1); "+state), "29|5|off|t")
	s.Await("TimescaleDB's scheduler", func() bool {
		return psql(n, "postgres", "select 1 from pg_stat_activity where datname = 'shop' and backend_type ~ 'Scheduler'") != ""
	})
}
