//go:build full

package databases

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

func TestARunningDatabaseBelowPathsIsNamed(t *testing.T) {
	sweep.Nightly(t)
	// The archive has no lock file of PostgreSQL, and only one database of MariaDB.
	const files = `{paths: [/var/lib/postgresql, /var/lib/mysql/wiki], exclude: ["*.pid", pg_wal, "base/[14]"]}`
	s := newSite(t, 1, "sources: ["+files+"]")
	n := s.web1
	mariadb(n, "mysql", "create database wiki; create table wiki.pages select 1 n")
	const warning = `were running .*MariaDB in /var/lib/mysql.*PostgreSQL \d+/main in /var/lib/postgresql/\d+/main`
	r := s.do("backup", runs.Unconfirmed, warning)
	s.says("is incomplete.*"+warning, "nagios", "backup")
	s.do("backups rehearse latest", runs.Succeeded, warning)
	s.do("restore latest", runs.Succeeded, warning)

	s.Reconfigure(options(1, "sources: ["+files+", "+s.advised(r, `\{mariadb.*?\}`)+", "+s.advised(r, `\{postgresql.*?\}`)+"]"))
	s.quietly("backup")
	s.says("OK", "nagios", "backup")

	// A server that has crashed leaves its lock file.
	s.Reconfigure(options(1, `sources: [{paths: [/var/lib/postgresql, /var/lib/mysql], exclude: [base, pg_wal, "/var/lib/mysql/*"]}]`))
	n.Run(`cd /var/lib/postgresql/*/main; cp postmaster.pid /tmp; systemctl stop 'postgresql*'; cp /tmp/postmaster.pid .`)
	s.quietly("backup")
}

func TestTheAdviceForAContainerAndForMongoDBWorks(t *testing.T) {
	sweep.Nightly(t)
	o := withDocker(1, "sources: [{paths: [/var/lib/docker/volumes, /srv/mongo]}]")
	s := siteWith(t, o)
	n := s.web1
	n.AddPrograms("postgresql14", "postgresql=14")
	n.AddPrograms("mongodb", "mongodb", "mongo-tools")
	n.Run(`mkdir -p /tmp/box/data /srv/mongo; cd /tmp/box; mkdir -m 1777 tmp; chown nobody data; cp -a /bin /lib* .
		tar -c . | docker import - box
		docker run -d --name shop-db-1 --network none -u 65534 -v /usr:/usr:ro -v /opt:/opt:ro -v /etc/passwd:/etc/passwd:ro -v shop:/data \
			-e PATH=/opt/postgresql14/bin:/bin box sh -c 'initdb -N -U postgres /data/pg && exec postgres -D /data/pg'
		for try in $(seq 120); do docker exec shop-db-1 pg_isready && break; sleep 0.5; done; docker logs shop-db-1
		docker exec shop-db-1 psql -U postgres -c 'create table orders as select 42 n'
		ln -s /opt/mongodb/bin/mongo* /usr/local/bin; systemd-run -q mongod --dbpath /srv/mongo
		echo '{"_id":42}' | mongoimport -d shop -c orders`)
	r := s.do("backup", runs.Unconfirmed, "MongoDB in /srv/mongo", "PostgreSQL of the container shop-db-1 in /var/lib/docker/volumes/shop/",
		"remove /srv/mongo from `paths`")

	o.Cluster = options(1, "sources: [{paths: /var/lib/docker/volumes}, "+s.advised(r, `\{postgresql.*?\}`)+"]").Cluster
	o.Config = configOn(t, "../../../"+s.advised(r, `docs/reference/\S+\.md`), "hooks")
	s.Reconfigure(o)
	s.quietly("backup")
	s.do("backups", runs.Succeeded, `Then add ."web1:mongodb". to backup.ignore`) // alsbot can't see what a hook saves.
	n.Run("docker exec shop-db-1 psql -U postgres -c 'drop table orders'")
	s.do("restore latest --of postgres", runs.Succeeded)
	s.equal("the rows that come back", n.Run(`cd /var/backups/alsbot; docker exec shop-db-1 psql -U postgres -Atc 'table orders'
		echo '{"_id":1}' | mongoimport --quiet --drop -d shop -c orders
		cat mongo-*.gz | mongorestore --quiet --drop --gzip --archive; mongoexport --quiet -d shop -c orders`), "42\n{\"_id\":42}")
}
