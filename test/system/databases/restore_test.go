//go:build full

package databases

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

const (
	shop = "shop (PostgreSQL)"
	wiki = "wiki (MariaDB)"

	allSources = "sources: [{postgresql: shop}, {mariadb: wiki}, {paths: /srv/site}]"
)

func TestALostHostComesBackFromEncryptedCopies(t *testing.T) {
	sweep.Nightly(t)
	copies := encryptedCopies(t)
	s := newSite(t, 2, copies+", sources: [{postgresql: all, on: web2}, {mariadb: all, on: web2}, {paths: /srv/site, on: web2}]")
	old, fresh := s.Nodes[1], s.web1
	stock(old)
	psql(old, "postgres", `create database crm owner "Shop App"`)
	psql(old, "crm", "create table leads as select 7 n")
	mariadb(old, "mysql", "create database crm; create table crm.leads select 8 n; create database blog; create table blog.posts select 9 n")
	const roles = `select rolname, rolpassword, rolcanlogin, shobj_description(oid, 'pg_authid'), pg_has_role(oid, 'clerks', 'member')
		from pg_authid order by 1`
	before := []string{shopOf(old), wikiOf(old), filesOf(old, "/srv/site"), psql(old, "postgres", roles)}
	old.Write("/root/write", `#!/bin/sh
		book() { while sleep 0.02; do echo 'begin; insert into debit values (-1); insert into credit values (1); commit;'; done; }
		book | runuser -u postgres -- psql -q shop &
		book | tee /srv/site/log | mariadb wiki`)
	old.Run("systemd-run -u writer /root/write")
	const booked = "select sign(count(*)), sum(amount) + (select sum(amount) from credit) from debit"
	s.Await("the first writes", func() bool { return psql(old, "shop", booked) == "1|0" && mariadb(old, "wiki", booked) == "1\t0" })

	taken := s.do("backup", runs.Succeeded, "9 of 9 backups verified on web2")
	s.equal("the modes", old.Run(`stat -c '%U %a' /var/backups/alsbot /var/backups/alsbot/* | uniq`), "deploy 700\ndeploy 600")
	s.ends(runs.NewID(taken.ID+"/backups fetch"), runs.Succeeded, "Fetched 9 backups")
	old.Run("systemctl stop writer ssh; rm -r /var/backups/alsbot")
	guarded := options(1, copies+", "+allSources)
	guarded.Cluster = strings.Replace(guarded.Cluster, "effects: []", "effects: [destroy]", 1)
	s.Reconfigure(guarded)

	id := ids(taken)
	s.do("backups", runs.Succeeded, "No longer in the config: web2", id[shop]+" +web2 +shop .* alsbot")
	s.do("restore "+id[shop], runs.Failed, "is from web2.*--node web1")
	// All restores wait for their approvals at once. Only a second request for the same database ends with the start of the first.
	series := []string{shop, wiki, "crm (PostgreSQL)", "crm (MariaDB)", "blog (MariaDB)", "/srv/site"}
	restore := map[string]string{}
	for _, name := range series {
		restore[name] = s.Ask("restore " + id[name] + " --node web1")
		s.Request(restore[name])
	}
	again := s.Ask("restore " + id[shop] + " --node web1")
	s.Request(again)
	for _, name := range series {
		s.Confirm(restore[name], "web")
	}
	s.ends(restore[shop], runs.Succeeded, "3 tables, from web2's backup", "Created 2 missing roles")
	s.ends(again, runs.Void, restore[shop])
	s.ends(restore[wiki], runs.Succeeded, "4 tables", "Created 2 missing users")
	for _, name := range series {
		s.ends(restore[name], runs.Succeeded)
	}
	unpacked := s.ends(restore["/srv/site"], runs.Succeeded, "no live file has changed")
	small := psql(fresh, "crm", "table leads") + mariadb(fresh, "crm", "select * from leads, blog.posts")
	s.equal("the small databases", small, "78\t9")
	s.equal("shop", shopOf(fresh), before[0])
	s.equal("wiki", wikiOf(fresh), before[1])
	s.equal("the files", filesOf(fresh, "/var/backups/alsbot/restored-"+unpacked.ID+"/srv/site"), before[2])
	s.equal("the roles", psql(fresh, "postgres", roles), before[3])
	s.equal("the bookings", psql(fresh, "shop", booked)+" "+mariadb(fresh, "wiki", booked), "1|0 1\t0")
	s.equal("what is left", leftovers(fresh)+fresh.Run("ls /srv")+mariadb(fresh, "mysql", "show databases like '%before%'"), "")
}

func TestADroppedTableComesBackAndTheRestoreCanBeUndone(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, allSources)
	n := s.web1
	stock(n)
	mariadb(n, "wiki", `create sequence numbers;
		create table tickets (id int default nextval(numbers), t text default concat('T', nextval(numbers)));
		insert into tickets values (); alter database wiki character set utf8mb4`)
	id := ids(s.do("backup", runs.Succeeded))
	psql(n, "postgres", `alter role "Shop App" password 'new'`)
	mariadb(n, "mysql", `alter user app@localhost identified by 'new'`)
	shopBefore, wikiBefore := shopOf(n), wikiOf(n)
	s.do("backups rehearse latest", runs.Succeeded, "5 of 5 backups restored", "shop .*3 tables, 5000 rows", "wiki .*5 tables", "4 files")
	s.equal("the live data after a rehearsal", shopOf(n)+wikiOf(n)+leftovers(n), shopBefore+wikiBefore)

	psql(n, "shop", "drop table debit; create table newer (id int references orders)")
	mariadb(n, "wiki", "drop table debit; create table newer (id int); create view later as select * from newer")
	shopDamaged, wikiDamaged := shopOf(n), wikiOf(n)
	n.Run(`systemd-run -u clients sh -c "
		while sleep 0.1; do runuser -u postgres -- psql -c 'select pg_sleep(999)' shop; done &
		mariadb -e 'begin; select count(*) from pages; do sleep(999)' wiki; wait"`)
	s.do("restore latest", runs.Failed, "3 different backups", id[shop]+" for shop")
	first := s.do("restore latest --of shop", runs.Succeeded, "The old data is in shop_before_alsbot_")
	second := s.do("restore "+id[wiki], runs.Succeeded, "The old data is in wiki_before_alsbot_")
	s.equal("shop", shopOf(n), shopBefore)
	s.equal("wiki", wikiOf(n), wikiBefore)
	n.Run(`PGPASSWORD=new psql -h localhost -U 'Shop App' -c '' shop; mariadb -u app -pnew -e 'do 1'`)
	mariadb(n, "wiki", "insert into tickets values ()")

	s.do(first.Next.Commands[0], runs.Succeeded, "Put back shop")
	s.do(second.Next.Commands[0], runs.Succeeded, "Put back wiki")
	s.equal("shop after the undo", shopOf(n), shopDamaged)
	s.equal("wiki after the undo", wikiOf(n), wikiDamaged)
	s.do(first.Next.Commands[0], runs.Failed, "has no database that run")

	// A view whose table is gone makes mariadb-dump fail, and must not keep the table from coming back.
	mariadb(n, "wiki", "drop table edits, pages")
	s.do("restore "+id[wiki], runs.Succeeded)
	s.equal("wiki with its pages", wikiOf(n), wikiBefore)
	s.equal("what is left", leftovers(n), "")
}

// holdAt makes a host's clients stop in the middle of their work. They create /tmp/held then. PostgreSQL's stops after the
// first bytes of a dump, and MariaDB's after the line that matches a pattern.
func holdAt(n *hostbed.Node, pattern string) {
	const hold = "touch /tmp/held; while [ -e /tmp/held ]; do sleep 0.1; done"
	n.Write("/usr/local/bin/mariadb", `#!/bin/sh
		case "$*" in *" -e "* | *-NBe*) exec /usr/bin/mariadb "$@" ;; esac
		awk '{ print } /`+pattern+`/ { fflush(); system("`+hold+`") }' | /usr/bin/mariadb "$@"`)
	restore := n.Run(`cd /usr/lib/postgresql/*/bin; [ -e real_restore ] || mv pg_restore real_restore; pwd`)
	n.Write(restore+"/pg_restore", `#!/bin/sh
		PATH=/usr/bin:`+restore+`
		case "$*" in *" -d "*) ;; *) exec real_restore "$@" ;; esac
		{ head -c 90000; `+hold+`; cat; } | real_restore "$@"`)
}

// killWhenHeld asks for a command. When a client has stopped, it kills alsbot, and then processes of the host by a script.
func (s site) killWhenHeld(command, kill string) (id string) {
	s.t.Helper()
	id = s.Ask(command)
	if r := s.Until(id, func(runs.Run) bool { return s.web1.Has("/tmp/held") }); r.State.Final() {
		s.t.Fatalf("%s has ended too early: %s", command, r.Why())
	}
	s.Kill()
	s.web1.Run(`script=$(pgrep -o -f '^sh -c LC_ALL=C.PATH='); runner=$(ps -o ppid= $script); ` + kill + "; rm /tmp/held")
	return id
}

const (
	killScript     = "kill -9 $script"
	killCommand    = "pkill -9 -s $script"
	killWithRunner = "kill -9 $runner; " + killCommand
)

func TestAKilledRestoreLeavesTheOldDataWhole(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, allSources)
	n := s.web1
	stock(n)
	id := ids(s.do("backup", runs.Succeeded))
	psql(n, "shop", "insert into orders (note) values ('newer')")
	mariadb(n, "wiki", "insert into pages (body) values ('newer')")
	live := shopOf(n) + wikiOf(n)

	holdAt(n, "^-- Dumping data for table .pages")
	for series, kill := range map[string]string{shop: killCommand, wiki: killWithRunner} {
		run := s.killWhenHeld("restore "+id[series], kill)
		s.Restart()
		s.ends(run, runs.Failed, "The old data is whole, and still live as "+series[:4])
		s.equal("the data after the restore of "+series, shopOf(n)+wikiOf(n)+leftovers(n), live)
	}

	for series, kill := range map[string]string{shop: killWithRunner, wiki: killScript} {
		run := s.killWhenHeld("backups rehearse "+id[series], kill)
		if kill == killScript {
			s.Await("the end of the server while alsbot is down", func() bool { return !strings.Contains(leftovers(n), "/var/tmp") })
		}
		s.Restart()
		s.ends(run, runs.Failed, "No test restore of "+series[:4])
		s.equal("the data after the rehearsal of "+series, shopOf(n)+wikiOf(n)+leftovers(n), live)
	}

	// MariaDB can't switch in one transaction. The switch is cut before and after the tables move.
	holdAt(n, "^drop trigger")
	run := s.killWhenHeld("restore "+id[wiki], `until [ -z "$(/usr/bin/mariadb -e 'show triggers' wiki)" ]; do sleep 0.1; done; `+killCommand)
	holdAt(n, "^never")
	s.Restart()
	s.do(s.ends(run, runs.Failed, "broke off", "wiki_before_alsbot_"+run).Next.Commands[0], runs.Succeeded)
	s.equal("the data after the first undo", shopOf(n)+wikiOf(n)+leftovers(n), live)

	holdAt(n, "^-- Dumping events")
	run = s.killWhenHeld("restore "+id[wiki], `until ls /var/lib/mysql/wiki_before*/pages.ibd; do sleep 0.1; done; `+killWithRunner)
	holdAt(n, "^never")
	s.Restart()
	advice := s.ends(run, runs.Lost, "The old data is whole", "wiki_before_alsbot_"+run).Next.Commands
	s.Say("acknowledge " + run)
	s.do(advice[len(advice)-1], runs.Succeeded)
	s.equal("the data after the second undo", shopOf(n)+wikiOf(n)+leftovers(n), live)
}

func TestAWholeDumpThatDoesNotLoadIsFound(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{postgresql: shop}, {mariadb: wiki}]")
	n := s.web1
	// Here alsbot logs in as root, and the host has no sudo.
	n.Run(`sed -i 's/^deploy:x:[0-9]*:/deploy:x:0:/' /etc/passwd; chown -R root /home/deploy; rm /usr/bin/sudo`)
	s.Restart()
	stock(n)
	psql(n, "shop", `create function ok() returns bool return true; alter table orders add check (ok());
		create or replace function ok() returns bool return false`)
	mariadb(n, "wiki", "create database other; create table other.t (id int); create view abroad as select * from other.t")
	id := ids(s.do("backup", runs.Succeeded))
	s.do("backups rehearse "+id[shop], runs.Failed, "orders_check.* is violated", "--beside --partial")
	if said, _ := s.Command("nagios", "backup").Output(); !strings.Contains(string(said), "didn't load in its rehearsal") {
		t.Errorf("nagios says %s", said)
	}
	mariadb(n, "wiki", "drop view abroad; drop database other; insert into pages (body) values ('newer')")
	live := shopOf(n) + wikiOf(n)
	s.do("restore "+id[shop], runs.Failed, "orders_check.* is violated", "still live as shop")
	s.do("restore "+id[wiki], runs.Failed, "other.t", "still live as wiki")
	s.equal("the live data", shopOf(n)+wikiOf(n)+leftovers(n), live)
}

func TestMariaDBWithoutTablesOrWithALock(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{mariadb: all}]")
	n := s.web1
	stock(n)
	mariadb(n, "mysql", "create database one; create table one.t (id int)")
	id := ids(s.do("backup", runs.Succeeded))
	mariadb(n, "one", "drop table t")
	undo := s.do("restore "+id["one (MariaDB)"], runs.Succeeded).Next.Commands[0]
	mariadb(n, "one", "create function newer() returns int deterministic return 7")
	s.do(s.do(undo, runs.Succeeded, "0 tables").Next.Commands[0], runs.Succeeded, "1 table")
	s.equal("the newer function", mariadb(n, "one", "select newer()"), "7")

	mariadb(n, "mysql", "revoke all on wiki.* from editors")
	live := wikiOf(n)
	n.Run(`systemd-run -u reader mariadb -e 'begin; select count(*) from wiki.pages; do sleep(999)'`)
	const reader = "select id from information_schema.processlist where info like 'do sleep%'"
	s.Await("the transaction", func() bool { return mariadb(n, "mysql", reader) != "" })
	s.do("restore "+id[wiki], runs.Failed, "an open transaction", "still live as wiki")
	s.equal("the locked database", wikiOf(n), live)
	mariadb(n, "mysql", "kill "+mariadb(n, "mysql", reader))
	s.do("restore "+id[wiki], runs.Succeeded)
	s.equal("the database with its revoked rights", wikiOf(n)+leftovers(n), live)
}

func TestALostHostLeavesOnlyWhatWasCopied(t *testing.T) {
	sweep.Nightly(t)
	copies := encryptedCopies(t)
	const sources = ", sources: [{postgresql: shop, on: web2}]"
	s := newSite(t, 2, copies+sources)
	old := s.Nodes[1]
	stock(old)
	s.ends(runs.NewID(s.do("backup", runs.Succeeded).ID+"/backups fetch"), runs.Succeeded)
	// The host dies after the dump of its last night was copied, and before the roles were.
	s.Reconfigure(options(2, strings.TrimPrefix(sources, ", ")))
	taken := s.do("backup", runs.Succeeded)
	id := ids(taken)
	old.Run("rm /var/backups/alsbot/*roles-of*-$1.sql", taken.ID)
	s.Reconfigure(options(2, copies+sources))
	s.do("backups fetch "+id[shop], runs.Succeeded)
	old.Run("systemctl stop ssh; pkill -u deploy")

	withoutKey, _, _ := strings.Cut(copies, ", age_identity")
	for _, keys := range []string{withoutKey, encryptedCopies(t)} {
		s.Reconfigure(options(2, keys+sources))
		if r := s.do("restore "+id[shop]+" --node web1", runs.Failed, "no key that opens it",
			"backup.age_identity of @web"); !r.Started.IsZero() {
			t.Error("the restore has started without a key")
		}
	}
	s.Reconfigure(options(2, copies+sources))
	s.do("restore "+id[shop]+" --node web1", runs.Succeeded, "^Restored.*The roles of that backup are missing, so those of",
		"Created 2 missing roles")
}
