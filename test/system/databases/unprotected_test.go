//go:build full

package databases

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

const onlyConfig = "{paths: [/etc/ssh]}"

// finds compares what `check --connect` names with a list, and returns the sources that it offers.
func (s site) finds(want ...string) (offered string) {
	s.t.Helper()
	said, err := s.Command("check", "--connect").CombinedOutput()
	s.t.Logf("%s", said)
	if err != nil || strings.Contains(string(said), "The search") {
		s.t.Fatalf("the check has failed: %v", err)
	}
	var got []string
	for _, m := range regexp.MustCompile(`No backup of (.*?) on web1\. `).FindAllStringSubmatch(string(said), -1) {
		got = append(got, m[1])
	}
	slices.Sort(got)
	slices.Sort(want)
	s.equal("the finds", strings.Join(got, "\n"), strings.Join(want, "\n"))
	for _, m := range regexp.MustCompile("`(\\{.*?\\})` to backup.sources").FindAllStringSubmatch(string(said), -1) {
		offered += ", " + m[1]
	}
	return offered
}

// mainServer returns the title of Debian's PostgreSQL, whose version depends on -suite.
func (s site) mainServer() string { return "PostgreSQL " + s.web1.Run("ls /etc/postgresql") + "/main" }

func TestTheOfferedSourcesProtectAHost(t *testing.T) {
	s := newSite(t, 1, "sources: ["+onlyConfig+"]")
	s.Install(hostbed.Package{Name: "gallery", Version: "1", Contents: map[string]string{"/var/www/gallery/index.php": "<?php\n"}})
	s.web1.Run("mkdir -p /srv/ftp/incoming /srv/lost+found; ln -s /usr/share/doc /var/www/manual")
	s.finds() // Servers without databases, nginx's page of welcome and the files of a package are no data.

	stock(s.web1)
	s.web1.Run(`mkdir -p /var/www/gallery/up '/srv/a  b: #1+%20' /home/blog /srv/site/logs; ln -s /home/blog /var/www/html/blog
		for dir in /var/www/gallery/up /srv/a* /home/blog /srv/site/logs; do echo data >"$dir/file"; touch -a -d 2020-01-01 "$dir/file"; done`)
	psql(s.web1, "postgres", "create database scratch; create database unused")
	const ignore = "], ignore: [scratch, /srv/site/logs]"
	s.Reconfigure(options(1, "sources: ["+onlyConfig+ignore))
	offered := s.finds("shop, unused ("+s.mainServer()+")", "wiki (MariaDB)", "/srv/site", `"/srv/a  b: #1+%20"`, "/var/www/gallery",
		"/var/www/html/blog")
	s.equal("the files that were read", s.web1.Run("find /var/www /srv /home/blog -name file -newerat 2021-01-01"), "")

	s.Reconfigure(options(1, "sources: ["+onlyConfig+offered+ignore))
	s.do("backup", runs.Succeeded, "10 of 10 backups verified")
	s.Shown(s.Ask("backups"), "none is scheduled")
	s.equal("the archived files", s.web1.Run(`for one in /var/backups/alsbot/*.tar.zst; do tar -tf "$one"; done | grep '/file$' | sort`),
		"home/blog/file\nsrv/a  b: #1+%20/file\nvar/www/gallery/up/file")
}

func TestServersThatCantBeAskedAreNamed(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: ["+onlyConfig+"]")
	stock(s.web1)
	mariadb(s.web1, "mysql", "alter user root@localhost identified by 'secret'")
	s.web1.Run(`pg_ctlcluster $(ls /etc/postgresql) main stop
		rm -r /srv/site; mkdir /srv/forge; install -d -o postgres /srv/forge/db; cd /
		runuser -u postgres -- /usr/lib/postgresql/*/bin/initdb --no-sync /srv/forge/db
		systemd-run --uid postgres -p Type=notify /usr/lib/postgresql/*/bin/postgres -D /srv/forge/db -p 5544`)
	s.finds("MariaDB", s.mainServer(), "PostgreSQL in /srv/forge/db")
	s.says(`(?s)put it into /root/.my.cnf.*It is stopped`, "check", "--connect")

	s.web1.Run(`printf '[client]\npassword=secret\n' >/root/.my.cnf; echo code >/srv/forge/repository
		pg_ctlcluster $(ls /etc/postgresql) main start
		kill -STOP "$(head -n 1 /var/lib/postgresql/*/main/postmaster.pid)"`)
	offered := s.finds("wiki (MariaDB)", s.mainServer(), "PostgreSQL in /srv/forge/db", "/srv/forge")
	if !strings.Contains(offered, "{paths: [/srv], skip_shares: true, exclude: [/srv/forge/db], on: web1}") {
		t.Errorf("the live database would be archived: %s", offered)
	}
}

func TestTheDataOfContainersIsFoundWithoutWakingDocker(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	config := func(keys string) hostbot.Options {
		o := options(1, "sources: ["+onlyConfig+keys)
		o.Databases, o.Containers = false, true
		o.Program = hostbot.Program(t)
		return o
	}
	bot := hostbot.Start(t, config("]"))
	s := site{bot, t, bot.Nodes[0]}
	s.finds()

	// The real PostgreSQL runs in an image whose name tells nothing. Only the names of Redis and MongoDB are real.
	s.web1.Run(`mkdir -p /tmp/box/opt /tmp/box/tmp /srv/stack /opt/media; cd /tmp/box; cp /bin/busybox opt; chmod 1777 tmp
		for dir in bin lib lib64; do ln -s usr/$dir $dir; done; cp /bin/sleep opt/redis-server
		tar -c . | docker import - box; docker tag box registry.example/mongo:7
		run() { docker run -d --network none --stop-timeout 0 -v /usr:/usr:ro -v /etc/passwd:/etc/passwd:ro "$@"; }
		install -d -o postgres /srv/stack/db; echo services >/srv/stack/compose.yml; echo film >/opt/media/film
		cd /; runuser -u postgres -- /usr/lib/postgresql/*/bin/initdb --no-sync --locale C /srv/stack/db
		docker volume create -o type=none -o o=bind -o device=/srv/stack/db store
		run --name client -v /data/db registry.example/mongo:7 /opt/busybox sleep 1d
		run --name shop-db-1 --user "$(id -u postgres)" -v store:/store box /usr/lib/postgresql/*/bin/postgres -D /store -k /tmp
		run --name queue -v jobs:/work -w /work box /opt/redis-server 1d
		run --name chat -v rooms:/data/db registry.example/mongo:7 /bin/true
		run --name app -v uploads:/up -v unused:/unused -v /anonymous -v /opt/media:/media:ro -v /:/host:ro -v /var/log:/log \
			-v /var/run/docker.sock:/socket box /opt/busybox sleep 1d
		docker exec app /bin/touch /anonymous/file
		for volume in jobs rooms uploads; do echo data >/var/lib/docker/volumes/$volume/_data/file; done
		until [ -e /srv/stack/db/postmaster.pid ]; do sleep 0.1; done`)
	withoutSource := []string{"MongoDB in the container chat", "the volume at /anonymous in app"}
	offered := s.finds(append(withoutSource, "PostgreSQL in shop-db-1", "Redis in the container queue", "the volume uploads",
		"/opt/media", "/srv/stack")...)
	s.Reconfigure(config(offered + "]"))
	s.finds(withoutSource...)
	s.Reconfigure(config(offered + "], ignore: [mongodb, 'web1:app']"))
	s.do("backup", runs.Succeeded, "7 of 7 backups verified", `/srv +verified, 1 file`)
	s.Shown(s.Ask("backups"), "none is scheduled")

	s.web1.Run("pkill -STOP dockerd")
	s.Shown(s.Ask("backups"), "Docker doesn't answer")
	s.web1.Run("pkill -CONT dockerd; systemctl stop docker.service; systemctl is-active docker.socket")
	s.web1.Run("rm /srv/stack/compose.yml")
	s.finds("Docker's containers", "the volume rooms", "PostgreSQL in /srv/stack/db")
	s.equal("Docker's state", s.web1.Run("systemctl is-active docker.service || true"), "inactive")
}
