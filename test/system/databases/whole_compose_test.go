//go:build full

package databases

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// This file tests the pause, the command of a stack, and `restore --replace`.

// newComposeSite starts a host with Compose, and without stacks.
func newComposeSite(t *testing.T, backup string) site {
	t.Helper()
	s := newDockerSite(t, withDocker(1, backup))
	s.web1.AddCompose("2.26")
	return s
}

func frozenContainers(n *hostbed.Node) string {
	return n.Run(`grep -rlx 1 --include cgroup.freeze /sys/fs/cgroup | wc -l`)
}

func TestAPauseEndsInTime(t *testing.T) {
	sweep.Nightly(t)
	const sources = "sources: [{compose: all}], max_pause: "
	s := newComposeSite(t, sources+"2s")
	n := s.web1
	startChat(n)
	n.Write("/usr/local/bin/cp", "#!/bin/sh\ncase $* in *chat_data*) touch /tmp/copying; sleep \"$(cat /tmp/slow)\" ;; esac\nexec /bin/cp \"$@\"\n")
	n.Run("chmod 755 /usr/local/bin/cp; echo 600 >/tmp/slow")

	// alsbot and its script are killed during the pause.
	id := s.Ask("backup")
	n.Run("until [ -e /tmp/copying ]; do sleep 0.05; done; grep -rqx 1 --include cgroup.freeze /sys/fs/cgroup; pkill -KILL -f 'alsbot-sourc[e]'")
	s.Kill()
	messagesOf(n)
	s.equal("the paused containers", frozenContainers(n), "0")
	n.Run("pkill -f '^sleep 600'; rm /tmp/copying")
	s.Restart()
	s.ends(id, runs.Failed)

	// The pause runs out. The second night has none, and the advised time is enough.
	const pauses = "journalctl | grep -c 'Started alsbot-pause'"
	n.Run("echo 3 >/tmp/slow")
	s.do("backup", runs.Unconfirmed, "Incomplete backup of stack chat.*MongoDB of the container chat-db-1")
	before := n.Run(pauses)
	second := s.do("backup", runs.Unconfirmed, "max_pause is too short")
	s.says(`set it to \d+s`, "problems", "--json")
	s.equal("the pauses", n.Run(pauses), before)
	s.Reconfigure(withDocker(1, sources+s.advised(second, `\d+s\b`)))
	s.do("backup", runs.Succeeded, "were paused")
	s.says("OK", "nagios", "backup")

	// A server in backup.ignore is never paused, and neither is a member of a replica set.
	before = n.Run(pauses)
	s.Reconfigure(withDocker(1, sources+"15s, ignore: [chat-db-1]"))
	s.quietly("backup")
	s.Reconfigure(withDocker(1, sources+"15s"))
	n.Run(`cd /opt/chat; sed -i 's/--syncdelay/--replSet, rs0, &/' compose.yaml; docker compose up -d
		until docker logs chat-db-1 | grep -q 'Waiting for connections'; do sleep 0.2; done`)
	s.do("backup", runs.Unconfirmed, "Dump MongoDB of the container chat-db-1 with a hook.* to `exclude`")
	s.equal("the pauses", n.Run(pauses), before)
}

func TestTheFilesOfADumpedServerStayOutOfEveryArchive(t *testing.T) {
	sweep.Nightly(t)
	const files = "{paths: [/srv], skip_shares: true}"
	s := newDockerSite(t, withDocker(1, "sources: ["+files+"]"), "postgres:15")
	n := s.web1
	start := func() {
		n.StartDatabase("shop-db-1", strings.Replace(shopStack, "-v shop:", "-v /srv/shop/db:", 1)+"postgres:15")
	}
	n.Run("mkdir -p /srv/shop/db; chown 999:999 /srv/shop/db; echo readme >/srv/shop/README")
	start()
	inShop.run(n, "app", someRows)

	r := s.do("backup", runs.Unconfirmed, "PostgreSQL of the container shop-db-1 in /srv/shop/db")
	s.Reconfigure(withDocker(1, "sources: ["+files+", "+s.advised(r, `\{postgresql.*?\}`)+"]"))
	s.equal("the archive", s.archived(s.do("backup", runs.Succeeded)), "srv/shop/README")

	n.Run("docker rm -f shop-db-1; rm -r /srv/shop")
	s.do(lacksOnWeb1, runs.Failed, "Put back 1 folder", "has no container shop-db-1")
	start()
	s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 database")
	s.equal("the rows", inShop.run(n, "app", "table total"), "3")
}

func TestAStackWithoutItsDiskHasLostItsData(t *testing.T) {
	sweep.Nightly(t)
	s := newComposeSite(t, "sources: [{compose: all}]")
	n := s.web1
	n.Write("/opt/films/compose.yaml", "services: {app: {image: app, stop_grace_period: 0s, volumes: [/mnt/disk/films:/films]}}\n")
	const restart = "cd /opt/films; docker compose up -d --force-recreate; docker exec films-app-1 sh -c 'echo 1 >/films/lock'"
	n.Run(`head -c 300000 /dev/urandom >/opt/films/manual; mkdir -p /mnt/disk /mnt/real; mount -t tmpfs disk /mnt/real
		mount --bind /mnt/real /mnt/disk; mkdir /mnt/disk/films; echo film >/mnt/disk/films/1;` + restart)
	s.quietly("backup")

	n.Run("umount /mnt/disk;" + restart)
	for range 2 {
		s.do("backup", runs.Unconfirmed, "Incomplete backup of stack films.*/mnt/disk, where no disk is mounted")
	}
	s.hasLosses("/mnt/disk/films on web1 has lost its disk: nothing is mounted at /mnt/disk")
	if said, _ := s.Command("problems").CombinedOutput(); strings.Contains(string(said), "incomplete") {
		t.Errorf("one cause has two problems:\n%s", said)
	}

	n.Run("mount --bind /mnt/real /mnt/disk;" + restart)
	s.quietly("backup")
	s.hasLosses()
}

func TestAStackHasAllThatItsCommandNeeds(t *testing.T) {
	sweep.Nightly(t)
	s := newComposeSite(t, "sources: [{compose: all}]")
	n := s.web1
	const key = "docker exec opt-wiki-1 env | grep KEY"
	n.Write("/opt/compose.yaml", "include: [wiki/compose.yaml]\n")
	n.Write("/opt/wiki/compose.yaml", `services: {wiki: {image: "app:${TAG:-latest}", stop_grace_period: 0s, environment: {KEY: "${KEY}"}}}`)
	n.Write("/opt/wiki/.env", "KEY='a "+hostbed.StackSecret+" $ # é'\n")
	n.Write("/srv/mail/compose.yaml", `services: {app: {image: app, stop_grace_period: 0s, environment: {TOKEN: "${TOKEN:-none}"}}}`)
	n.Run("cd /opt; docker compose up -d; cd /srv/mail; TOKEN=$1 docker compose up -d", hostbed.StackSecret)
	before := n.Run(key)

	s.do("backup", runs.Unconfirmed, "^Incomplete backup of stack mail on web1: it lacks variables that the stack was started with: TOKEN. 1 of 2")
	n.Write("/srv/mail/.env", "TOKEN="+hostbed.StackSecret+"\n")
	s.do("backup", runs.Succeeded)

	n.Run("docker rm -f $(docker ps -q); rm -r /opt/compose.yaml /opt/wiki /srv/mail")
	s.followMissing()
	s.equal("the wiki's key", n.Run(key), before)
	s.keepsSecrets()
}

func TestAStackOfCompose1ComesBackWithItsEnvFile(t *testing.T) {
	sweep.Nightly(t)
	o := withDocker(1, "sources: [{compose: all}]")
	o.Packages = "docker-compose"
	s := newDockerSite(t, o)
	n := s.web1
	n.AddApplication()
	const key = "docker exec deploy_app_1 sh -c 'env | grep KEY; cat /data/page'"
	n.Write("/opt/wiki/deploy/docker-compose.yml", `version: "3"
services: {app: {image: app, stop_grace_period: 0s, environment: {KEY: "${KEY}", MODE: "${MODE:-plain}"}, volumes: ["../data:/data"]}}`)
	n.Write("/opt/wiki/prod.env", "KEY="+strings.Repeat("long words ", 12)+"end\n")
	n.Write("/opt/wiki/data/page", "page\n")
	n.Run("cd /opt/wiki; docker-compose -f deploy/docker-compose.yml --env-file prod.env up -d")
	before := n.Run(key)
	s.quietly("backup")

	n.Run("docker rm -f deploy_app_1; rm -r /opt/wiki")
	s.followMissing()
	s.equal("the key and the page", n.Run(key), before)
}

// startPhotos starts a stack whose application sets itself up on an empty volume. It ends at once if a photo says so.
func startPhotos(n *hostbed.Node) {
	n.Write("/opt/photos/compose.yaml", `services:
  app:
    image: app
    stop_grace_period: 0s
    command: [sh, -c, '! grep -rq crash /library || exit 1; for name in a b c; do echo >/library/.$$name; done; exec sleep 30d']
    volumes: ["library:/library", "./import:/import"]
  db:
    image: postgres:15
    environment: {POSTGRES_USER: app, POSTGRES_PASSWORD: secret}
    volumes: ["./db:/var/lib/postgresql/data"]
volumes: {library: {}}
`)
	n.Run("cd /opt/photos; install -d -o 999 -g 999 db; docker compose up -d")
	n.AwaitDatabase("photos-db-1")
	inPhotos(n, "create table if not exists photos (n int); create table if not exists migrations as select 1 n")
}

func inPhotos(n *hostbed.Node, sql string) string {
	return n.Run(`docker exec photos-db-1 psql -h /run/postgresql -U app -XAtqc "$1" app`, sql)
}

func addPhotos(n *hostbed.Node, from, to string) {
	n.Run(`docker exec photos-app-1 sh -c 'for n in $(/bin/busybox seq $0 $1); do head -c 3000 /dev/urandom >/library/$n; done' "$1" "$2"`, from, to)
	inPhotos(n, "insert into photos select generate_series("+from+", "+to+")")
}

// photosOf returns how many photos the application sees, and how many rows.
func photosOf(n *hostbed.Node) string {
	return n.Run(`docker exec photos-app-1 find /library -name '[0-9]*' | wc -l`) + " " + inPhotos(n, "select count(*) from photos")
}

func TestAStackThatWasStartedFirstIsReplaced(t *testing.T) {
	sweep.Nightly(t)
	s := newComposeSite(t, "sources: [{compose: all}], "+encryptedCopies(t))
	n := s.web1
	startPhotos(n)
	addPhotos(n, "1", "30")
	drill{site: s}.night()

	n.Run("cd /opt/photos; docker compose down -v; cd /; rm -r /opt/photos /var/backups/alsbot")
	startPhotos(n)
	s.End(s.Ask("backup")) // The night comes before anybody has restored the host.
	r := s.do(lacksOnWeb1, runs.Failed, "the volume photos_library on web1: .* has 3 files .* where the backup has 33 files",
		"has 1 row where the backup has 31")

	s.do(r.Next.Commands[0], runs.Succeeded, "Replaced the volume photos_library")
	s.equal("the photos and the rows", photosOf(n), "30 0")

	r = s.do(lacksOnWeb1, runs.Failed, "has 1 row")
	replaced := s.do(r.Next.Commands[1], runs.Succeeded, "Replaced stack photos")
	s.equal("the photos and the rows", photosOf(n), "30 30")
	s.do(lacksOnWeb1, runs.Succeeded, "No data is missing")
	s.do("backup", runs.Succeeded)
	s.hasLosses()

	s.do(replaced.Next.Commands[0], runs.Succeeded, "Put back stack photos")
	s.equal("the photos and the rows after the undo", photosOf(n), "30 0")
}

func TestAReplacementOnItsBadDays(t *testing.T) {
	sweep.Nightly(t)
	s := newComposeSite(t, "sources: [{compose: all}]")
	n := s.web1
	n.Run("mkdir -p /opt/photos/import; mount -t tmpfs -o size=8m disk /opt/photos/import; head -c 3000000 /dev/urandom >/opt/photos/import/film")
	startPhotos(n)
	addPhotos(n, "1", "30")
	replace := "restore " + ids(s.do("backup", runs.Succeeded))["stack photos"] + " --replace"
	addPhotos(n, "31", "40")
	const untouched = "40 40"

	// The disk is full at the time of the plan, or fills afterwards.
	n.Run("head -c 4000000 /dev/zero >/opt/photos/import/more")
	s.do(replace, runs.Failed, "too little room")
	n.Write("/usr/local/bin/tar", "#!/bin/sh\ncat /dev/zero >/opt/photos/import/more\nexec /bin/tar \"$@\"\n")
	n.Run("chmod 755 /usr/local/bin/tar; rm /opt/photos/import/more")
	s.do(replace, runs.Failed, "Nothing was stopped or replaced")
	n.Run("rm /usr/local/bin/tar /opt/photos/import/more")
	s.equal("the data after a full disk", photosOf(n), untouched)

	// The step that moves the files is killed: before the first, between the old and the new, and during an undo.
	n.Write("/usr/local/bin/sync", "#!/bin/sh\ncase $* in *\"$(cat /tmp/mark)\"*photos_library*) kill -KILL $PPID ;; esac\n")
	n.Run("chmod 755 /usr/local/bin/sync")
	for _, mark := range []string{"begun", "moved"} {
		n.Write("/tmp/mark", mark)
		killed := s.do(replace, runs.Failed, "broke off", "The old data is whole", "The containers are stopped")
		if mark == "moved" {
			s.do(killed.Next.Commands[0], runs.Failed, "broke off")
		}
		n.Write("/tmp/mark", "never")
		s.do(killed.Next.Commands[0], runs.Succeeded)
		s.equal("the data after a kill at "+mark, photosOf(n), untouched)
	}

	// alsbot itself is killed while the containers are stopped.
	id := s.Ask(replace)
	n.Run("until [ -z \"$(docker ps -qf name=photos-app)\" ]; do sleep 0.05; done")
	s.Kill()
	s.Restart()
	s.ends(id, runs.Succeeded)
	s.equal("the replaced data", photosOf(n), "30 30")

	// The application can't start with the backup's data.
	n.Run("rm -r /opt/photos/import/.alsbot-replaced-*")
	n.Run("docker exec photos-app-1 sh -c 'echo crash >/library/1'")
	bad := ids(s.do("backup", runs.Succeeded))["stack photos"]
	n.Run("docker exec photos-app-1 sh -c 'echo fine >/library/1'")
	addPhotos(n, "31", "40")
	r := s.do("restore "+bad+" --replace", runs.Failed, "didn't come back: photos-app-1 is down")
	s.says("restore", "problems")
	s.do(r.Next.Commands[0], runs.Succeeded)
	s.equal("the data after the undo", photosOf(n), untouched)
	s.equal("what is left", n.Run("find / /opt/photos/import /var/backups/alsbot -maxdepth 1 -name '.alsbot-[0-9a-f]*'"), "")
}
