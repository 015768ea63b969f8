//go:build full

package bench_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"alsbot/test/system/hostbot"
)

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

// memoryOfABackup compares the bot's memory during the backups of a small and of a large database.
func memoryOfABackup(b *testing.B, f *figures) {
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Databases: true,
		Cluster: "backup: {sources: [{postgresql: shop}]}"})
	asPostgres := func(script string) { bot.Nodes[0].Run(`runuser -l postgres -c "set -e; $1"`, script) }
	memory := func() float64 {
		bot.Restart()
		bot.Shown(bot.Ask("backup"), "2 of 2 backups verified")
		return peakMemoryOf(b, bot)
	}

	asPostgres("createdb shop")
	asPostgres(growShop(100 * mib))
	small := memory()
	asPostgres(growShop(1024 * mib))
	for range rounds() {
		f.sizes.add("memory during a backup of 1 GiB", size, memory())("the same with 100 MiB", small, goal{most: 1.05})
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
		beside := f.backups.add("`backup` of a million files", seconds, timed(1, backupOf(bot, 1)))
		beside("the same archive, check and checksum by hand", timed(1, func() {
			n.Run(`cd /var/tmp; tar --acls --xattrs --xattrs-include='*' --sparse -c /srv/many 2>/dev/null | zstd -T0 >all
				sha256sum all & tar --zstd -tvf all >/dev/null; wait; sync all; rm all`)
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
		f.backups.add("`backups` on a host with a million files", seconds, took)("the limit", 2, goal{most: 1})
	}
}
