//go:build full

package databases

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

func TestAContainerThatCantBeUsedIsNamed(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, withDocker(1, "sources: ["+shopSource+", {paths: /etc/ssh}]"), "postgres:15", "mariadb:10.11")
	n := s.web1
	fails := func(pattern string) runs.Run {
		t.Helper()
		s.says(pattern, "check", "--connect")
		return s.do("backup", runs.Failed, pattern, "/etc/ssh +verified")
	}
	n.Run(`docker run -d --name shop-db-1 --entrypoint sleep mariadb:10.11 1d`)
	fails("the container shop-db-1 has no server of PostgreSQL")
	n.Run(`docker exec shop-db-1 rm /bin/sh`)
	fails("can't run a shell")
	n.Run(`docker rm -fv shop-db-1; docker run -d --name shop-db-1 --entrypoint sleep postgres:15 1d`)
	s.follow(fails("the server in the container shop-db-1 doesn't answer"))
	n.Run(`docker rm -fv shop-db-1; docker run -d --name shop-db-1 -e HOLD=yes --tmpfs /tmp ` + shopStack + `postgres:15
		until docker logs shop-db-1 2>&1 | grep -q 'server started'; do sleep 0.1; done`)
	fails("is still setting up its server")
	n.Run("docker exec shop-db-1 touch /tmp/go")
	n.AwaitDatabase("shop-db-1")
	inShop.run(n, "app", someRows)
	s.quietly("backup")

	for harm, pattern := range map[string]string{"stop": "is stopped", "pause": "is paused"} {
		n.Run("docker $1 shop-db-1", harm)
		s.do("restore latest --of app", runs.Failed, pattern)
		s.follow(fails(pattern))
		n.AwaitDatabase("shop-db-1")
		s.quietly("backup")
	}
	n.Run("cp /etc/secret /tmp; echo stale >/etc/secret")
	fails("no password of the container shop-db-1 works.*authentication failed")
	n.Run("cat /tmp/secret >/etc/secret; pkill -STOP dockerd")
	fails("Docker doesn't answer")
	n.Run("pkill -CONT dockerd")

	beginning := n.Run("docker ps -q | cut -c 1-4")
	s.Reconfigure(withDocker(1, `sources: [{postgresql: all, container: "`+beginning+`"}, {paths: /etc/ssh}]`))
	fails("there is no container " + beginning)
	s.isClean(n)
	n.Run("systemctl stop docker.service")
	fails("Docker isn't running")
	s.equal("Docker's state", n.Run("systemctl is-active docker.service || true"), "inactive")
}

// blocked starts a command, and returns its run once a session waits for the lock on the table marks.
func (s site) blocked(command string, waiting func() string) string {
	s.t.Helper()
	id := s.Ask(command)
	s.Await("a session that waits for the lock", func() bool { return waiting() == "1" })
	return id
}

func TestADumpOfPostgreSQLIsInterrupted(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, withDocker(1, "sources: [{postgresql: app, container: shop-db-1}]"), "postgres:15")
	n := s.web1
	const arguments = shopStack + "postgres:15 postgres -c max_prepared_transactions=1"
	n.StartDatabase("shop-db-1", arguments)
	inShop.run(n, "app", someRows+"begin; lock marks; prepare transaction 'migration'")
	waiting := func() string { return inShop.run(n, "app", "select count(*) from pg_locks where not granted") }

	id := s.blocked("backup", waiting)
	s.Say("cancel " + id)
	s.ends(id, runs.Cancelled)
	s.equal("the waiting sessions after a cancel", waiting(), "0")
	s.isClean(n)

	id = s.blocked("backup", waiting)
	n.Run("docker rename shop-db-1 old; docker create --name shop-db-1 " + arguments + "; docker stop old; docker rm old")
	n.Run("docker start shop-db-1")
	n.AwaitDatabase("shop-db-1")
	s.ends(id, runs.Failed, "was recreated meanwhile")

	id = s.blocked("backup", waiting)
	n.Run("docker pause shop-db-1")
	s.follow(s.ends(id, runs.Failed, "is paused", "Temporary data may be left"))
	inShop.run(n, "app", "commit prepared 'migration'")
	s.quietly("backup")
	s.isClean(n)

	inShop.run(n, "app", "begin; lock marks; prepare transaction 'migration'")
	id = s.blocked("backup", waiting)
	n.Run("pkill -STOP dockerd")
	s.ends(id, runs.Failed, "Docker doesn't answer")
	n.Run("pkill -CONT dockerd")
	inShop.run(n, "app", "commit prepared 'migration'")
	s.quietly("backup")
	s.isClean(n)
}

func TestACancelledDumpOfBothDialectsLeavesNoLock(t *testing.T) {
	sweep.Nightly(t)
	forEachDialect(t, func(s site, p product, image string) {
		n := s.web1
		n.StartDatabase("wiki-db-1", wikiStack+image)
		p.run(n, "app", someRows)
		sessions := func(state string) string {
			return p.run(n, "mysql", "select count(*) from information_schema.processlist where state like '"+state+"'")
		}
		n.Run(`docker exec -d -e "MYSQL_PWD=$(cat /etc/secret)" wiki-db-1 "${1%:*}" -h localhost -e 'lock table marks write; do sleep(9999)' app`,
			image)
		s.Await("the lock", func() bool { return sessions("User sleep") == "1" })
		id := s.blocked("backup", func() string { return sessions("%metadata lock") })
		s.Say("cancel " + id)
		s.ends(id, runs.Cancelled)
		s.Await("the end of the dump's session", func() bool { return sessions("%metadata lock") == "0" })
		s.equal("the application's sessions", sessions("User sleep"), "1")
	})
}

func TestAnInterruptedLoadLeavesNothingInDocker(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, withDocker(1, "sources: [{postgresql: app, container: shop-db-1}]"), "postgres:15")
	n := s.web1
	n.StartDatabase("shop-db-1", shopStack+"postgres:15")
	// Under another name, this database loads only once the file /dev/shm/go exists.
	inShop.run(n, "app", someRows+`create function waits() returns int language plpgsql as $$ begin
			while current_database() <> 'app' and pg_stat_file('/dev/shm/go', true) is null loop perform pg_sleep(0.1); end loop; return 1;
		end $$; create materialized view slow as select waits()`)
	rehearse := "backups rehearse " + ids(s.do("backup", runs.Succeeded))["app ("+inShop.title+")"]
	loading := func() string { return n.Run("pgrep -fc 'REFRES[H] MATERIALIZED' || true") }

	id := s.blocked(rehearse, loading)
	s.equal("the throw-away container", n.Run(`docker inspect $(docker ps -qf name=alsbot) \
		-f '{{.HostConfig.NetworkMode}} {{.Config.User}} {{.HostConfig.Binds}}'`), "none 65534:65534 []")
	s.finds()
	s.Kill()
	n.Run("docker exec $(docker ps -qf name=alsbot) touch /dev/shm/go")
	s.Await("the end of the rehearsal", func() bool { return n.Run("docker ps -aqf name=alsbot") == "" })
	s.Restart()
	s.ends(id, runs.Succeeded)
	s.isClean(n)

	for harm, pattern := range map[string]string{
		"docker kill $(docker ps -qf name=alsbot)": "the throw-away container was stopped",
		"pkill -KILL -f '^sh -c LC_ALL=[C]'":       "killed",
	} {
		id = s.blocked(rehearse, loading)
		n.Run(harm)
		if r := s.ends(id, runs.Failed, pattern); len(r.Verdict.Archives) > 0 {
			t.Errorf("after `%s`, the backup is blamed", harm)
		}
		s.isClean(n)
	}
	for _, command := range []string{rehearse, "restore latest"} {
		id = s.blocked(command, loading)
		s.Say("cancel " + id)
		s.ends(id, runs.Cancelled)
		s.isClean(n)
	}
	s.equal("the databases", inShop.run(n, "app", "table total; select datname from pg_database where datname ~ 'alsbot'"), "3")
}

func TestRootsPasswordIsRandomOrStale(t *testing.T) {
	sweep.Nightly(t)
	forEachDialect(t, func(s site, p product, image string) {
		n := s.web1
		n.StartDatabase("wiki-db-1", wikiUser+"-e MYSQL_RANDOM_ROOT_PASSWORD=1 "+image)
		n.Run("cp /etc/secret /tmp/old; docker logs wiki-db-1 2>&1 | sed -n 's/^GENERATED ROOT PASSWORD: //p' >/etc/secret")
		p.run(n, "app", someRows+"create definer = wiki view own as select n from total; create view above as select n from own")
		s.says("doesn't have the password of root.*a restore needs that password", "check", "--connect")
		s.quietly("backup")
		s.quietly("backups rehearse latest")
		p.run(n, "app", "set global read_only = 1")
		s.do("backup", runs.Unconfirmed, "its server is read-only, and its replication couldn't be checked")
		p.run(n, "app", "set global read_only = 0; drop table marks")
		s.follow(s.do("restore latest", runs.Failed, "A restore needs a superuser"))
		s.equal("the rows after the command by hand", p.run(n, "app", "select n from above"), "3")

		p.run(n, "app", "create procedure tidy() delete from marks; create database `old-shop`")
		s.do("backup", runs.Failed, "No backup of old-shop .*the user wiki can't read it", "lacks these routines.*tidy")

		n.Run("cp /etc/secret /tmp/password; cd /tmp; " + examples(s.t, "../../../docs/reference/containers.md", "sh")[0])
		s.quietly("backup")
		s.do("restore latest", runs.Succeeded)

		n.Run("docker stop wiki-db-1; docker rm wiki-db-1; cp /tmp/old /etc/secret")
		n.StartDatabase("wiki-db-1", wikiStack+image)
		s.do("backup", runs.Failed, "is no longer the one in MYSQL_ROOT_PASSWORD", "The users of .* get no more backups")
	})
}

func TestTheNamedUserOfPostgreSQLIsNoSuperuser(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, withDocker(1, "sources: [{postgresql: app, container: shop-db-1}]"), "postgres:15")
	n := s.web1
	n.StartDatabase("shop-db-1", shopStack+"postgres:15")
	inShop.run(n, "app", `create user postgres superuser password 'high'; create user shop password 'low'; alter database app owner to shop;
		set role shop;`+someRows)
	recreate := func(arguments string) {
		n.Run("docker stop shop-db-1; docker rm shop-db-1")
		n.StartDatabase("shop-db-1", "-v shop:/var/lib/postgresql/data -e POSTGRESQL_USERNAME=shop -e POSTGRESQL_PASSWORD=low "+arguments)
	}
	recreate("-u 999 postgres:15 postgres -k /tmp,/run/postgresql")
	s.do("backup", runs.Succeeded, "what the user shop can read")
	s.quietly("backups rehearse latest")
	inShop.run(n, "app", "delete from marks")
	s.follow(s.do("restore latest", runs.Failed, "A restore needs a superuser"))
	s.equal("the rows after the command by hand", inShop.run(n, "app", "table total"), "3")

	recreate("-u 999 -e POSTGRESQL_POSTGRES_PASSWORD=high postgres:15 postgres -k /tmp")
	s.do("restore latest", runs.Succeeded)
	n.Run("echo 'local all postgres peer' >/var/lib/docker/volumes/shop/_data/pg_hba.conf")
	recreate("postgres:15")
	paste(n, s.do("restore latest --beside", runs.Succeeded).Next.Commands[2])
	s.isClean(n)
}

// Docker 26 sometimes loses the end of an empty input, so that the call never ends. A wrapper records the input of each call.
func TestNoCallInAContainerHasAnEmptyInput(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, withDocker(1, "sources: [{postgresql: app, container: shop-db-1}]"), "postgres:15")
	n := s.web1
	n.StartDatabase("shop-db-1", shopStack+"postgres:15")
	inShop.run(n, "app", someRows)
	n.Write("/usr/local/bin/docker", `#!/bin/sh
case "$*" in *"exec -i "*)
	input=$(mktemp) && cat >"$input" && exec <"$input"
	if [ -s "$input" ]; then echo filled; else echo empty; fi >>/tmp/inputs
esac
exec /usr/bin/docker "$@"
`)
	n.Run("chmod 755 /usr/local/bin/docker")
	s.quietly("backup")
	s.do("restore latest", runs.Succeeded)
	s.equal("the kinds of input", n.Run("sort -u /tmp/inputs"), "filled")
}
