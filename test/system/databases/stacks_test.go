//go:build full

package databases

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file sets up the hosts whose databases are in containers.

// password is every container's. secretPart survives any quoting, so the tests can search for it.
const (
	secretPart = "pw7Xq"
	password   = `a "$` + secretPart + `\ b`
)

// These are the arguments of `docker run` for two stacks, up to the image. Both use one name for their databases. Their variables
// also have the addresses that the applications use.
const (
	shopStack = `-v shop:/var/lib/postgresql/data -v /etc/secret:/run/secret:ro --read-only --tmpfs /run/postgresql:mode=1777 \
		-e POSTGRES_USER=boss -e POSTGRES_DB=app -e POSTGRES_PASSWORD_FILE=/run/secret -e POSTGRES_INITDB_ARGS=--auth=scram-sha-256 \
		-e PGHOST=/nowhere --stop-signal INT `
	wikiUser  = `-v wiki:/var/lib/mysql -e MYSQL_DATABASE=app -e MYSQL_USER=wiki -e "MYSQL_PASSWORD=$(cat /etc/secret)" -e MYSQL_HOST=127.0.0.9 `
	wikiStack = wikiUser + `-e "MYSQL_ROOT_PASSWORD=$(cat /etc/secret)" `

	shopSource = "{postgresql: all, container: shop-db-1}"
	wikiSource = "{mariadb: all, container: wiki-db-1}"
)

func withDocker(hosts int, backup string) hostbot.Options {
	o := options(hosts, backup)
	o.Databases, o.Containers = false, true
	return o
}

// newDockerSite starts hosts that have some images, and no database program of their own.
func newDockerSite(t *testing.T, o hostbot.Options, images ...string) site {
	t.Helper()
	s := siteWith(t, o)
	for _, n := range s.Nodes {
		n.Run(`pg_dropcluster --stop $(ls /etc/postgresql) main; rm -rf /usr/lib/postgresql /var/lib/postgresql /usr/bin/pg_* /usr/bin/psql`)
		addImages(n, images...)
	}
	return s
}

func addImages(n *hostbed.Node, images ...string) {
	n.Write("/etc/secret", password+"\n")
	for _, image := range images {
		n.BuildImage(image)
	}
}

// postgresIn returns the PostgreSQL in a container of shopStack.
func postgresIn(container, port string) product {
	client := `docker exec -i -e PGHOST=/run/postgresql -e PGUSER=boss -e "PGPASSWORD=$(cat /etc/secret)" -e PGPORT=` + port + " " + container
	return product{title: "PostgreSQL in " + container, admin: "postgres",
		schema: strings.Replace(onPostgreSQL.schema, "runuser -u postgres --", client, 1),
		run: func(n *hostbed.Node, database, sql string) string {
			return n.Run(`printf %s "$2" | `+client+` psql -XAtq -v ON_ERROR_STOP=1 "$1"`, database, sql)
		}}
}

// mariaIn returns onMariaDB or onMySQL for a container of wikiStack.
func mariaIn(container string, p product) product {
	client := `docker exec -i -e MYSQL_HOST=localhost -e "MYSQL_PWD=$(cat /etc/secret)" ` + container + " "
	return product{title: p.title + " in " + container, admin: p.admin, schema: client + p.schema,
		run: func(n *hostbed.Node, database, sql string) string {
			return n.Run(`printf %s "$2" | `+client+strings.ToLower(p.title)+` --comments --default-character-set=utf8mb4 -NB "$1"`, database, sql)
		}}
}

var (
	inShop = postgresIn("shop-db-1", "5432")
	inWiki = mariaIn("wiki-db-1", onMariaDB)
)

const someRows = "create table marks (n int primary key); insert into marks values (1), (2); create view total as select sum(n) n from marks;"

// isClean checks that alsbot has left nothing in Docker, that no server has crashed, and that no password has left its container.
func (s site) isClean(n *hostbed.Node) {
	s.t.Helper()
	s.equal("what is left", n.Run(`docker ps -aqf name=alsbot; docker volume ls -q | grep -Ex '[0-9a-f]{64}' || true
		find /var/tmp /var/backups /home -maxdepth 2 -name '.alsbot-*'
		grep -ls ALSBOT_MAR[K]=alsbot- /proc/[0-9]*/environ || true
		for id in $(docker ps -q); do
			docker exec $id find /dev/shm /var/lib/mysql -name '*alsbot-*' -o -name 'alsbot_loading*'
			docker logs $id 2>&1 | grep 'terminating any other\|got signal' || true
		done`), "")
	s.equal("where the host has the password", n.Run(`journalctl -a | grep -q 'COMMAND=.*docker'
		journalctl -a | grep -F "$1" || true; grep -rlF "$1" /home /var/backups || true`, secretPart), "")
	if places := s.Having(secretPart); len(places) > 0 {
		s.t.Errorf("the password is in %s", places)
	}
}

// paste runs an offered command in a shell of the login user.
func paste(n *hostbed.Node, command string) {
	n.Run(`runuser -u "$1" -- bash -o pipefail -c "$2"`, hostbed.User, command)
}

// follow pastes the first command of a run's advice.
func (s site) follow(r runs.Run) {
	s.t.Helper()
	s.showsCommands(r)
	paste(s.web1, r.Next.Commands[0])
}

// showsCommands checks that Slack and the command line neither cut nor mask the commands for a shell in a run's advice.
func (s site) showsCommands(r runs.Run) {
	s.t.Helper()
	s.Shown(r.ID, "Next:")
	for _, command := range r.Next.Commands {
		if strings.HasPrefix(command, "sudo ") {
			s.says(regexp.QuoteMeta(command), "do", "run", r.ID)
			if !slices.Contains(s.Having(command), "Slack") {
				s.t.Errorf("Slack doesn't show %s", command)
			}
		}
	}
}
