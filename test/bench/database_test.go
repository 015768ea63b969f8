//go:build full

package bench_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"alsbot/test/system/hostbot"
)

const borgmaticConfig = `location: {source_directories: [], repositories: [/var/tmp/borg]}
consistency: {checks: [{name: data, frequency: always}]}
hooks: {postgresql_databases: [{name: shop}]}
`

// growShop returns the script that fills the database shop up to a size.
func growShop(bytes int) string {
	return fmt.Sprintf(`psql -c 'create table if not exists orders (id int, at timestamp, customer text, note text)' shop
		while [ $(psql -Atc "select pg_database_size('shop')") -lt %d ]; do
			psql -c "insert into orders select n, now(), md5(random()::text), repeat(md5(random()::text), 4) from generate_series(1, 50000) n" shop
		done; psql -c 'vacuum freeze' -c checkpoint shop`, bytes)
}

func peakMemoryOf(b *testing.B, bot *hostbot.Bot) (bytes float64) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", bot.PID()))
	must(b, err)
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(peak, &bytes)
	must(b, err)
	return 1024 * bytes
}

// backupOfADatabase backs up a real PostgreSQL database of 1 GiB, beside the same commands by hand and beside borgmatic.
func backupOfADatabase(b *testing.B, f *figures) {
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Databases: true, Packages: "borgmatic",
		Cluster: "backup: {sources: [{postgresql: shop}]}"})
	n := bot.Nodes[0]
	n.Write("/etc/borgmatic/config.yaml", borgmaticConfig)
	asPostgres := func(script string) float64 {
		return timed(1, func() { n.Run(`runuser -l postgres -c "set -e; $1"`, script) })
	}
	backUp := func() (took, memory float64) {
		bot.Restart()
		took = timed(1, func() { bot.Shown(bot.Ask("backup"), "2 of 2 backups verified") })
		return took, peakMemoryOf(b, bot)
	}
	asPostgres("createdb shop")
	asPostgres(growShop(100 * mib))
	_, small := backUp()
	asPostgres(growShop(1024 * mib))
	for range rounds() {
		took, memory := backUp()
		beside := f.add("`backup` of a PostgreSQL database of 1 GiB", seconds, took)
		beside("the same dump, check and checksum by hand",
			asPostgres(`cd /var/tmp; pg_dump -Fc shop >dump; pg_restore -f /dev/null dump; sha256sum dump; sync dump; rm dump`), goal{most: 1.2})
		asPostgres(`rm -rf /var/tmp/borg .cache/borg .config/borg; borg init -e none /var/tmp/borg`)
		beside("`borgmatic create check`", asPostgres("borgmatic create check"), goal{})
		f.add("… the bot's memory", size, memory)("the same with 100 MiB", small, goal{most: 1.05})
	}
}

// backupInAContainer backs up the same database in a container, beside the same commands by hand.
func backupInAContainer(b *testing.B, f *figures) {
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Containers: true,
		Cluster: "backup: {sources: [{postgresql: shop, container: db}]}"})
	n := bot.Nodes[0]
	n.BuildImage("postgres:15")
	n.StartDatabase("db", "-e POSTGRES_DB=shop -e POSTGRES_PASSWORD=secret postgres:15")
	n.Run(`docker exec -u postgres db sh -ec "$1"`, growShop(1024*mib))
	for range rounds() {
		took := timed(1, func() { bot.Shown(bot.Ask("backup"), "2 of 2 backups verified") })
		f.add("`backup` of that database in a container", seconds, took)("the same by hand, with `docker exec`", timed(1, func() {
			n.Run(`cd /var/tmp; docker exec db pg_dump -U postgres -Fc shop >dump; docker exec -i db pg_restore -f /dev/null <dump
				sha256sum dump; sync dump; rm dump`)
		}), goal{most: 1.2})
	}
}

// backupOfManyFiles backs up a million small files, beside the same commands by hand. Every tenth file has the
// size of a SQLite database, so alsbot has to open it.
func backupOfManyFiles(b *testing.B, f *figures) {
	o := hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Cluster: "backup: {sources: [{paths: /srv/many}]}"}
	bot := hostbot.Start(b, o)
	n := bot.Nodes[0]
	n.Run(`mkdir /srv/many; mount -t tmpfs -o nr_inodes=2m,size=6g many /srv/many; cd /srv/many; perl -e 'for $d (1 .. 1000) {
		mkdir $d; for (1 .. 1000) { open F, ">$d/$_" or die; print F $_ % 10 ? "$d $_" x 20 : "x" x 1024 } }'`)
	for range rounds() {
		beside := f.add("`backup` of a million files", seconds, timed(1, func() { bot.Shown(bot.Ask("backup"), "1 of 1 backup verified") }))
		beside("the same archive, check and checksum by hand", timed(1, func() {
			n.Run(`cd /var/tmp; tar --acls --xattrs --xattrs-include='*' --sparse -czf all /srv/many 2>/dev/null
				sha256sum all & tar -tvzf all >/dev/null; wait; sync all; rm all`)
		}), goal{most: 1.2})
	}
}

// surveyOfManyFiles looks for data without a backup on a host with two database servers and a million files, half of them in one folder.
func surveyOfManyFiles(b *testing.B, f *figures) {
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Databases: true,
		Cluster: "backup: {sources: [{paths: /etc}]}"})
	bot.Nodes[0].Run(`mount -t tmpfs -o nr_inodes=2m many /srv; cd /srv; perl -e 'for $d (1 .. 1000) {
		mkdir $d; for (1 .. 500) { open F, ">$d/$_" or die; open F, ">$d-$_" or die } }'`)
	for range rounds() {
		took := timed(1, func() { bot.End(bot.Ask("backups")) })
		bot.Shown(bot.Runs()[0].ID, "/srv on web1  no backup")
		f.add("the look for data without a backup, beside a million files", seconds, took)("bound", 2, goal{most: 1})
	}
}
