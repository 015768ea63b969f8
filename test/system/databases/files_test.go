//go:build full

package databases

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbot"
)

// writeSQLite keeps moving money between the rows of a database, as its owner. The balances add up to 0 after each transaction.
const writeSQLite = `#!/bin/sh
	sqlite3.real "$1" "pragma journal_mode = $2" 'create table accounts (n, pad)' \
		'insert into accounts select 0, zeroblob(2000) from generate_series(1, 4000)' && touch "$1.ready"
	while sleep 0.01; do
		echo "begin; update accounts set n = n + 1 where rowid <= 40; update accounts set n = n - 1 where rowid > 3960; commit;"
	done | sqlite3.real -cmd '.timeout 60000' "$1"`

func TestAnArchiveLeavesOutNothingInSilence(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	o := options(1, `band: 0.000001, sources: [{paths: [/srv/app, /srv/locked], exclude: "*.tmp"}, {paths: [/etc, /data/own]}]`)
	o.Program = hostbot.Program(t)
	o.Packages = "sqlite3 python3"
	bot := hostbot.Start(t, o)
	s := site{bot, t, bot.Nodes[0]}
	n := s.web1
	n.Write("/usr/local/bin/write", writeSQLite)
	n.Run(`cp /usr/bin/sqlite3 /usr/bin/sqlite3.real; mkdir -p /data/uploads /data/own /srv/app; mkdir -m 700 /srv/locked; cd /srv/app
		touch /data/uploads/picture /data/own/file; truncate -s 400G lastlog; echo end >>lastlog
		ln -s /data/uploads uploads; ln -s /data/own own; ln -s /usr/bin/env tool; ln -s lastlog inside; ln -s /data/uploads left.tmp
		install -d -o www-data db /srv/locked/volume; sqlite3 cache.tmp 'create table t (n)'
		systemd-run -q --uid www-data write '/srv/app/db/a [b].db' wal
		systemd-run -q --uid www-data write /srv/app/db/old.db delete
		setpriv --reuid www-data true; sqlite3 /srv/locked/volume/deep.db 'pragma journal_mode = wal' '.dbconfig no_ckpt_on_close on' \
			'create table accounts as select 0 n'; chown www-data /srv/locked/volume/*
		until [ -e db/old.db.ready ] && [ -e 'db/a [b].db.ready' ]; do sleep 0.1; done; chmod 640 db/old.db; setfacl -m u:backup:r db/old.db`)

	const databases = `cd /var/backups/alsbot/restored-$1/srv; find . -name '*.db-*' -o -name '*.tmp'; getfacl -c app/db/old.db | grep backup
		for f in app/db/*.db locked/volume/*.db; do
			stat -c %U "$f"; sqlite3.real "$f" 'pragma journal_mode' 'pragma integrity_check' 'select sum(n) from accounts'
		done | xargs`
	for _, copier := range []string{"sqlite3", "python3"} {
		s.do("backup", runs.Unconfirmed, `links, but not what they lead to: ./srv/app/uploads -> /data/uploads.\. .*add the link`)
		unpacked := s.do("restore latest --of /srv/app", runs.Succeeded, "/srv/app/uploads -> /data/uploads")
		s.equal("the copies by "+copier, n.Run(databases, unpacked.ID),
			"user:backup:r--\nwww-data wal ok 0 www-data delete ok 0 www-data wal ok 0")
		s.equal("the sparse file", n.Run(`cd /var/backups/alsbot/restored-$1/srv/app; du -m lastlog; tail -c 4 lastlog`, unpacked.ID),
			"1\tlastlog\nend")
		n.Run("rm /usr/bin/" + copier)
	}
	s.do("backups rehearse latest", runs.Succeeded)
	s.do("backup", runs.Unconfirmed, "SQLite databases have changed while they were read.*old.db", "Install sqlite3")
	s.says("is incomplete.*SQLite database", "nagios", "backup")
	s.equal("what is left", leftovers(n), "")

	whole := ids(s.do("backup", runs.Unconfirmed))["/data/own + /etc"]
	n.Run("rm -r /data/own")
	s.says("/data/own doesn't exist on web1", "check", "--connect")
	s.do("backup", runs.Failed, "a path doesn't exist: /data/own. The other paths are saved", "incomplete, .* without /data/own")
	unpacked := s.do("restore latest --of /etc", runs.Succeeded, "it lacks these paths.*/data/own", "without that fault is "+whole)
	n.Run("cmp /etc/passwd /var/backups/alsbot/restored-$1/etc/passwd", unpacked.ID)
	s.do("restore latest --of /data/own", runs.Succeeded, "^Restored [^.]*\\. The files are in [^.]*\\. Copy")
}

func TestAShareThatIsNotMountedIsMissing(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, `sources: [{paths: [/etc/apt, "/srv/our é share", /srv/spare], exclude: "*.log"}]`)
	n := s.web1
	const mount = "mount --bind /data '/srv/our é share'"
	n.Run("mkdir -p /data '/srv/our é share/new' /srv/spare; echo photo >/data/photo; touch '/srv/our é share/app.log'; " + mount)
	s.quietly("backup")
	n.Run("umount /srv/our*")
	for range 2 {
		s.do("backup", runs.Failed, `a path has become empty: ./srv/our é share.\. The other paths are saved`, "Mount or restore")
	}
	unpacked := s.do(`restore latest --of "/srv/our é share"`, runs.Succeeded)
	s.equal("the photo", n.Run("cat /var/backups/alsbot/restored-$1/srv/our*/photo", unpacked.ID), "photo")
	n.Run(mount)
	s.quietly("backup")
}

func TestEachSeriesHasItsCause(t *testing.T) {
	s := newSite(t, 1,
		"sources: [{postgresql: [shpo, shpo2]}, {mariadb: wiki}, {paths: /srv/shpo}, {paths: /etc, exclude: etc}, {paths: /root}]")
	s.web1.Run("systemctl stop mariadb.socket mariadb; touch /root/file")
	s.says("(?s)/srv/shpo doesn't exist on web1.*shpo .*there is no such database.*MariaDB doesn't answer", "check", "--connect")
	s.do("backup", runs.Failed,
		`(?s)no such database\.\s+shpo .*shpo2 .*doesn't answer.*wiki .*doesn't exist.*/srv/shpo on.*whole path.*/etc on`)
}
