//go:build full

package bench_test

import (
	_ "embed"
	"flag"
	"fmt"
	"strconv"
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

var (
	//go:embed testdata/data.pl
	dataMaker string
	//go:embed testdata/shop.sql
	shopTables string

	dataSeed = flag.String("seed", "1", "the seed of the data that is backed up beside borgmatic")
)

// subject is one kind of data that both tools back up and restore.
type subject struct {
	name, title string
	// source is alsbot's entry in backup.sources, and borgmatic is the part of borgmatic's config that names the data.
	source, borgmatic string
	// fill is a script that replaces the data. Its argument is a number of units, of which each has about 1 MiB.
	fill string
	// restoreOf is the value of alsbot's --of. An empty one means that the data is a database named shop.
	restoreOf string
	// tidy is a script that removes what both tools have restored, or set aside.
	tidy                    string
	backupGoal, restoreGoal float64
}

const (
	noFolders = "location: {source_directories: [], repositories: [/var/tmp/borg]}\n"

	// eachTable is the beginning of a loop that gives the rows of each table to the command which follows it.
	eachTable = `for table in customers:200 orders:1000 reviews:600 events:1600; do
		perl /root/data.pl "$(cat /root/seed)" rows "${table%:*}" $((${table#*:} * $1)) | `

	dropKept = `grep _before_alsbot_ | sed 's/.*/drop database &;/' | `
)

// postgreSQL returns the subject for a server whose client is the command psql.
func postgreSQL(name, title, psql, source, login string) subject {
	return subject{
		name: name, title: title, source: source, backupGoal: 0.33, restoreGoal: 1.1,
		borgmatic: noFolders + "hooks: {postgresql_databases: [{name: shop, username: postgres, password: secret, " + login + "}]}",
		fill: psql + ` -c 'drop database if exists shop' -c 'create database shop' -c "alter role postgres password 'secret'" </dev/null
			` + psql + ` shop </root/shop.sql
			` + eachTable + psql + ` -c "copy ${table%:*} from stdin" shop; done
			` + psql + ` -c 'vacuum freeze' -c checkpoint shop </dev/null`,
		tidy: psql + ` -Atc 'select datname from pg_database' </dev/null | ` + dropKept + psql,
	}
}

// mariaDB returns the subject for a server whose client is the command mariadb.
func mariaDB(name, title, mariadb, source, login string) subject {
	return subject{
		name: name, title: title, source: source, backupGoal: 1, restoreGoal: 1.1,
		borgmatic: noFolders + "hooks: {mysql_databases: [{name: shop, " + login + "}]}",
		fill: mariadb + ` -e 'drop database if exists shop; create database shop' </dev/null
			` + mariadb + ` shop </root/shop.sql
			` + eachTable + mariadb + ` --local-infile -e "load data local infile '/dev/stdin' into table ${table%:*}" shop; done`,
		tidy: mariadb + ` -Ne 'show databases' </dev/null | ` + dropKept + mariadb,
	}
}

// files returns the subject for a folder. Half of its bytes are the host's own programs and libraries, and the rest are uploads.
func files(name, title, folder, source, restoreOf string) subject {
	return subject{
		name: name, title: title, source: source, restoreOf: restoreOf, backupGoal: 1, restoreGoal: 0.7,
		borgmatic: "location: {source_directories: [" + folder + "], repositories: [/var/tmp/borg]}",
		fill: `mkdir -p ` + folder + `; cd ` + folder + `; rm -rf usr uploads
			find /usr -type f -size -9M -printf '%s %p\n' | sort -R --random-source=/usr/bin/perl |
				awk -v left=$(($1 << 19)) '(left -= $1) > 0 { print $2 }' | tar -cT - --ignore-failed-read 2>/dev/null | tar -x
			perl /root/data.pl "$(cat /root/seed)" uploads uploads $(($1 << 19))`,
		tidy: `rm -rf /var/backups/alsbot/restored-* /var/tmp/extracted`,
	}
}

// The servers in containers publish their ports, because borgmatic uses the host's own clients. It doesn't go through Docker.
var subjects = []subject{
	postgreSQL("postgresql", "PostgreSQL", "runuser -u postgres -- psql -q", "{postgresql: shop}", "hostname: 127.0.0.1"),
	postgreSQL("postgresql-in-docker", "PostgreSQL in a container", "docker exec -i -u postgres pg psql -q",
		"{postgresql: shop, container: pg}", "hostname: 127.0.0.1, port: 15432"),
	mariaDB("mariadb", "MariaDB", "mariadb", "{mariadb: shop}", "username: root"),
	mariaDB("mariadb-in-docker", "MariaDB in a container", "docker exec -i maria mariadb -psecret",
		"{mariadb: shop, container: maria}", "hostname: 127.0.0.1, port: 13306, username: root, password: secret"),
	files("files", "files", "/srv/site", "{paths: /srv/site}", "/srv/site"),
	files("stack", "a stack's volume", "/var/lib/docker/volumes/site_data/_data", "{compose: site}", "site"),
}

// These are the sizes of the data, in MiB.
const (
	smallSize = 10
	largeSize = 400
)

// besideBorgmatic backs up and restores each subject in a small and a large size, with alsbot and with borgmatic.
func besideBorgmatic(b *testing.B, f *figures) {
	options := hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Containers: true,
		Packages: " borgmatic mariadb-server docker-compose"}
	bot := hostbot.Start(b, options)
	startSubjects(bot.Nodes[0])

	measure := func(name string, s subject, mebibytes int, part func(race)) {
		b.Run(name, func(b *testing.B) {
			options.Cluster = "backup: {sources: [" + s.source + "]}"
			n := bot.Nodes[0]

			// Each measurement has a new installation, so that the backups of another size don't count as the usual ones.
			bot.LoseMachine(f.bin)
			n.Run(`rm -rf /home/*/.alsbot`)
			bot.Reconfigure(options)

			n.Write("/etc/borgmatic/config.yaml", s.borgmatic+"\nconsistency: {checks: [{name: data, frequency: always}]}\n")
			n.Run(s.fill, strconv.Itoa(mebibytes))
			part(race{subject: s, mebibytes: mebibytes, b: b, f: f, bot: bot})
			n.Run(s.fill, "0") // The host's disk is in memory.
		})
	}

	for _, s := range subjects {
		measure(s.name+"-small", s, smallSize, race.backUpAndRestore)
		measure(s.name+"-large", s, largeSize, race.backUpAndRestore)
	}
	measure("busy", subjects[0], largeSize, race.backUpWhileBusy)
}

// startSubjects starts the servers and the stack that have the subjects' data.
func startSubjects(n *hostbed.Node) {
	n.Write("/root/data.pl", dataMaker)
	n.Write("/root/shop.sql", shopTables)
	n.Write("/root/seed", *dataSeed)

	n.BuildImage("postgres:15")
	n.BuildImage("mariadb:10.11")
	n.StartDatabase("pg", "-p 127.0.0.1:15432:5432 -e POSTGRES_PASSWORD=secret postgres:15")
	n.StartDatabase("maria", "-p 127.0.0.1:13306:3306 -e MARIADB_ROOT_PASSWORD=secret mariadb:10.11")

	n.AddApplication()
	n.Write("/opt/site/compose.yaml", "services: {web: {image: app, volumes: ['data:/data']}}\nvolumes: {data: {}}\n")
	n.Run(`cd /opt/site; docker-compose up -d`)
}

// race measures both tools with one subject.
type race struct {
	subject
	mebibytes int
	b         *testing.B
	f         *figures
	bot       *hostbot.Bot
}

const forgetBackups = `rm -rf /var/backups/alsbot /var/tmp/borg /root/.cache/borg /root/.config/borg
	HOME=/root borg init -e none /var/tmp/borg`

func (r race) backUpAndRestore() {
	n := r.bot.Nodes[0]

	// The goals are for the time that grows with the data. A small backup mostly shows what each tool needs to start.
	backupGoal, restoreGoal := goal{most: r.backupGoal}, goal{most: r.restoreGoal}
	if r.mebibytes == smallSize {
		backupGoal, restoreGoal = goal{}, goal{}
	}

	for range rounds() {
		n.Run(forgetBackups)
		took := timed(1, func() { r.mustSucceed(r.bot.Ask("backup")) })
		r.f.backups.add(fmt.Sprintf("`backup` of %s, %d MiB", r.title, r.mebibytes), seconds, took)(
			"`borgmatic create check`", r.timeBorgmatic("create check"), backupGoal)
		if r.mebibytes == largeSize {
			beside := r.f.sizes.add(fmt.Sprintf("a backup of %s, %d MiB", r.title, r.mebibytes), size, r.bytesIn("/var/backups/alsbot"))
			beside("borg's repository", r.bytesIn("/var/tmp/borg"), goal{})
		}

		if r.name == "files" {
			r.search()
		}

		beside := r.f.backups.add(fmt.Sprintf("`restore` of %s, %d MiB", r.title, r.mebibytes), seconds, r.timeRestore())
		n.Run(r.tidy)
		if r.restoreOf == "" {
			beside("`borgmatic restore`", r.timeBorgmatic("restore --archive latest"), restoreGoal)
		} else {
			n.Run(`mkdir /var/tmp/extracted`)
			beside("`borgmatic extract`", r.timeBorgmatic("extract --archive latest --destination /var/tmp/extracted"), restoreGoal)
		}
		n.Run(r.tidy)
	}
}

// search looks for a part of a file's name in the only backup. borg has an index of the names, and an archive has none.
func (r race) search() {
	took := timed(1, func() { r.mustSucceed(r.bot.Ask("backups find perl")) })
	beside := r.f.backups.add(fmt.Sprintf("`backups find` in %d MiB of files", r.mebibytes), seconds, took)
	beside("`borgmatic list --find`", r.timeBorgmatic("list --find perl"), goal{})
}

// backUpWhileBusy measures how many queries a PostgreSQL that uses all cores still answers during its backup.
func (r race) backUpWhileBusy() {
	n := r.bot.Nodes[0]
	n.Write("/var/tmp/page.sql", "\\set id random(1, 50000)\nselect * from orders join reviews using (customer) where customer = :id;\n")
	queriesDuring := func(work func()) float64 {
		n.Run(`systemd-run -q --unit visitors --uid postgres -p StandardError=truncate:/var/tmp/rates \
			pgbench -n -f /var/tmp/page.sql -c $((2 * $(nproc))) -j "$(nproc)" -T 3600 -P 1 shop`)
		work()

		mean := n.Run(`systemctl stop visitors; awk '/^progress/ { sum += $4; n++ } END { print sum / n }' /var/tmp/rates`)
		rate, err := strconv.ParseFloat(mean, 64)
		must(r.b, err)
		return rate
	}

	for range rounds() {
		n.Run(forgetBackups)
		rate := queriesDuring(func() { r.mustSucceed(r.bot.Ask("backup")) })
		beside := r.f.backups.add("queries of a busy site during `backup`", perSecond, rate)
		beside("without a backup", queriesDuring(func() { n.Run("sleep 8") }), goal{least: 0.6})
		beside("during borgmatic's", queriesDuring(func() { r.timeBorgmatic("create check") }), goal{})
	}
}

// timeRestore returns the time from the command to the end of its run, with an approval that is given at once.
func (r race) timeRestore() float64 {
	of := r.restoreOf
	if of == "" {
		of = "shop"
	}

	return timed(1, func() {
		id := r.bot.Ask("restore latest --of " + of)
		r.bot.Confirm(id, "web")
		r.mustSucceed(id)
	})
}

func (r race) timeBorgmatic(actions string) float64 {
	return timed(1, func() { r.bot.Nodes[0].Run("HOME=/root borgmatic " + actions) })
}

func (r race) mustSucceed(id string) {
	if run := r.bot.End(id); run.State != runs.Succeeded {
		r.b.Fatalf("%s has ended as %s: %s", run.Text, run.State, run.Why())
	}
}

func (r race) bytesIn(dir string) float64 {
	bytes, err := strconv.ParseFloat(r.bot.Nodes[0].Run(`du -sb "$1" | cut -f 1`, dir), 64)
	must(r.b, err)
	return bytes
}
