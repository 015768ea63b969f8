//go:build full

package databases

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model/source"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// These are the programs whose output becomes a backup.
const (
	dumpers    = "/usr/lib/postgresql/*/bin/pg_dump /usr/lib/postgresql/*/bin/pg_dumpall /usr/bin/mariadb-dump /usr/bin/tar"
	compressor = "/usr/bin/zstd"
)

// spoil makes the programs that dump data send their output through a filter, and end with its status.
func spoil(n *hostbed.Node, filter string) { spoilPrograms(n, dumpers, filter) }

// spoilPrograms is spoil for any programs. They still read backups as before.
func spoilPrograms(n *hostbed.Node, programs, filter string) {
	n.Run(`for program in $2; do
			[ -e $program.real ] || mv $program $program.real
			printf '#!/bin/sh\ncase "$*" in -t* | -V | *\\ -dc) exec %s "$@" ;; esac\n' $program.real >$program
			printf 'f=$(mktemp); %s "$@" >$f; size=$(wc -c <$f); { %s; } <$f' $program.real "$1" >>$program
			chmod 755 $program
		done`, filter, programs)
}

func TestNoCutOrEmptyFileCountsAsABackup(t *testing.T) {
	s := newSite(t, 1, "band: 0.000001, "+allSources)
	n := s.web1
	stock(n)
	spoil(n, "cat")
	s.do("backup", runs.Succeeded)
	const list = "ls /var/backups/alsbot | grep -v 'users-of\\|roles-of'"
	good := n.Run(list)
	all := []string{shop, wiki, "/srv/site", "roles of PostgreSQL"}
	for filter, caught := range map[string][]string{
		"true":                       all,
		"false":                      all,
		"cat; exit 2":                all,
		"head -c $((size / 20))":     all,
		"head -c $((size / 2))":      all,
		"head -c $((size * 9 / 10))": all,
		"head -c 512":                all, // The archive then ends between two of its entries.
		`sed '/^-- Table structure for table .pages/Q; /^ALTER ROLE/Q'`: {shop, wiki, "roles of PostgreSQL"},
	} {
		spoil(n, filter)
		verified := ids(s.do("backup", runs.Failed))
		for _, series := range caught {
			if verified[series] != "" {
				t.Errorf("%s is verified after the filter %s", series, filter)
			}
		}
	}

	spoil(n, "cat")
	for _, filter := range []string{"cat; exit 1", "head -c $((size - 1))", "head -c $((size / 2)); printf changed; tail -c +8"} {
		spoilPrograms(n, compressor, filter)
		s.equal("what is verified after the filter "+filter, strings.Join(slices.Collect(maps.Keys(ids(s.do("backup", runs.Failed)))), ", "),
			"roles of PostgreSQL")
	}
	n.Run(`cd /var/backups/alsbot; ls $1`, good)
	s.equal("the number of files", n.Run(list+" | wc -l"), "4") // The archive has passed the filter that isn't meant for it.

	spoilPrograms(n, compressor, "cat")
	psql(n, "shop", "drop schema public cascade")
	mariadb(n, "mysql", "drop database wiki; create database wiki")
	n.Run("rm -r /srv/site/*")
	s.do("backup", runs.Failed, "shop .* and wiki .* on web1: .*has no tables", "/srv/site on web1: .*has no files")
	s.equal("what is left", leftovers(n), "")
}

func TestOddNamesAndTwoServers(t *testing.T) {
	sweep.Nightly(t)
	const odd = "-a 'b' \"c\" `d` host=$(e) \\é"
	s := newSite(t, 1, fmt.Sprintf(`sources: [{postgresql: all, exclude: "post*"}, {mariadb: [%q]}, `+
		`{paths: [%q, /var/backups], exclude: ["*.log", /srv/real/cache/]}]`, odd, "/srv/"+odd))
	n := s.web1
	version := n.Run(`v=$(ls /etc/postgresql); pg_createcluster --start $v other -- --no-sync >/dev/null; echo $v`)
	n.Run(`for port in 5432 5433; do runuser -u postgres -- createdb -p $port -- "$1"; done
		runuser -u postgres -- createdb gone
		mkdir -p /srv/real/cache; cd /srv/real; touch ./-file x.log cache/x; ln -s real "/srv/$1"`, odd)
	psql(n, odd, "create table t as select 1 n")
	mariadb(n, "mysql", "create database `"+strings.ReplaceAll(odd, "`", "``")+"`")
	mariadb(n, odd, "create table `t ``1` as select 1 n")
	id := ids(s.do("backup", runs.Succeeded, "8 of 8", "without the backup directory"))

	name := source.Quoted(odd)
	mariadb(n, odd, "delete from `t ``1`")
	s.do("restore "+id[name+" (MariaDB)"], runs.Succeeded, "The old data is in")
	s.equal("MariaDB's row", mariadb(n, odd, "select n from `t ``1`"), "1")
	s.do("restore "+id[name+" (PostgreSQL)"]+" --server none", runs.Failed, version+"/main, "+version+"/other")
	s.do("restore "+id[name+" (PostgreSQL)"]+" --server "+version+"-other", runs.Succeeded, "The old data is in")
	s.equal("PostgreSQL's row", n.Run(`PGDATABASE=$1 runuser -u postgres -- psql -p 5433 -Atc 'table t'`, odd), "1")
	unpacked := s.do("restore "+id[source.Quoted("/srv/"+odd)+" + /var/backups"], runs.Succeeded)
	s.equal("the files", n.Run(`cd /var/backups/alsbot/restored-$1; find . ! -type d`, unpacked.ID), "./srv/real/-file")

	psql(n, "postgres", "drop database gone")
	s.do("backup", runs.Succeeded, `gone \(.* no longer exists on web1`, "Left out: .*_before_alsbot_")
	n.Run(`pg_ctlcluster $1 other stop; rm -r /srv/real`, version)
	mariadb(n, "mysql", "drop database `"+strings.ReplaceAll(odd, "`", "``")+"`")
	s.do("backup", runs.Failed, "on web1: PostgreSQL .*/other isn't running", "no such database", "a path doesn't exist", "2 of 6")
	s.do("restore "+id["gone (PostgreSQL)"], runs.Succeeded)

	n.Run("cd /srv; mkdir real cache; touch real/secret real/page; ln -s real link")
	s.Reconfigure(options(1, "sources: [{paths: /srv/link, exclude: /srv/link/secret}, {paths: [/srv/real, /srv/cache], exclude: cache}]"))
	s.do("backup", runs.Failed, "matches a whole path: ./srv/cache", "/srv/link +verified, 1 file")
}

func TestNoDiskIsFilled(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "directory: /var/lib/postgresql/backups, sources: [{postgresql: shop}, {paths: /srv/site}]")
	n := s.web1
	n.Run(`systemctl stop 'postgresql*'; cd /var/lib; cp -a postgresql moved; mount -t tmpfs -o size=800m disk postgresql
		cp -a moved/. postgresql; mount -t tmpfs -o size=1m disk /var/tmp; pg_ctlcluster $(ls /etc/postgresql) main start`)
	stock(n)
	id := ids(s.do("backup", runs.Succeeded))
	// alsbot leaves 81920 KiB of this disk free.
	const leaveFree = `cd /var/lib/postgresql; rm -f ballast; fallocate -l $(($(df --output=avail . | tail -n 1) - $1))K ballast`
	holdAt(n, "^never")
	restore := s.Ask("restore " + id[shop])
	s.Await("the load", func() bool { return n.Has("/tmp/held") })
	n.Run(leaveFree, "70000")
	s.Await("the end of the half-loaded database", func() bool { return !strings.Contains(leftovers(n), "alsbot_loading") })
	n.Run("rm /tmp/held")
	s.ends(restore, runs.Failed, "too little room", "still live as shop")

	n.Run(leaveFree+"; head -c 30M /dev/urandom >/srv/site/large", "86000")
	s.do("backup", runs.Failed, "/srv/site on web1: the disk has too little room", "2 of 3")
	s.do("backups rehearse "+id[shop], runs.Failed, "too little room")
	s.do("restore "+id[shop], runs.Failed, "web1 has room for .*, and the restore needs")
	s.do("backups verify "+id["/srv/site"], runs.Succeeded)
	s.equal("what is left", leftovers(n), "")

	n.Run(`systemctl stop 'postgresql*'; umount /var/lib/postgresql`)
	s.do("backup", runs.Failed, "nothing is mounted at /var/lib/postgresql")
}
