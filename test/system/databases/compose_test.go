//go:build full

package databases

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

const (
	allStacks   = "{compose: all}, {paths: [/srv], skip_shares: true}"
	lacksOnWeb1 = "restore latest --missing"
)

// newStackSite starts a host with the five stacks of hostbed, and a site beside them.
func newStackSite(t *testing.T, backup string) site {
	t.Helper()
	s := newDockerSite(t, withDocker(1, backup))
	s.web1.AddCompose("2.26")
	s.web1.StartStacks()
	s.web1.Run("mkdir /srv/site; echo welcome >/srv/site/index.html")
	return s
}

// wipe takes away all stacks with their data, and all backups on the host.
func (s site) wipe() {
	s.web1.Run(`docker rm -fv $(docker ps -aq); docker volume rm $(docker volume ls -q); docker network prune -f
		rm -rf /opt/shop /opt/documents /srv/* /home/deploy/forge* /root/compose.yaml /var/backups/alsbot`)
}

// archived lists the files of a run's archives.
func (s site) archived(r runs.Run) string {
	return s.web1.Run(`for one in /var/backups/alsbot/*-$1.tar.zst; do tar -tf "$one"; done | grep -v '/$' | sed -E 's/[0-9a-f]{64}/ID/' |
		LC_ALL=C sort`, r.ID)
}

// hasLosses compares the problems about lost data with some texts. It returns the command that accepts the last one.
func (s site) hasLosses(want ...string) (accept string) {
	s.t.Helper()
	said, _ := s.Command("problems", "--json").CombinedOutput() // The exit status is part of the answer.
	var got []string
	for _, m := range regexp.MustCompile(`(?s)"data-gone".*?"text": ?"([^"]*)".*?(backups accept \w+)`).FindAllStringSubmatch(string(said), -1) {
		got, accept = append(got, m[1]), m[2]
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("the losses should be %q:\n%s", want, said)
	}
	return accept
}

// accepts has an approver type a command, whose answer has to have some words.
func (s site) accepts(command, words string) {
	s.t.Helper()
	if _, err := s.Slack.Say(s.t.Context(), scene.Bob, scene.Prod, "/als "+command); err != nil {
		s.t.Fatal(err)
	}
	s.Await("the answer to "+command, func() bool {
		return slices.ContainsFunc(s.Slack.Messages(scene.Prod), func(m workspace.Message) bool { return strings.Contains(m.Text(), words) })
	})
}

func (s site) keepsSecrets() {
	s.t.Helper()
	if places := s.Having(hostbed.StackSecret); len(places) > 0 {
		s.t.Errorf("a password of a stack is in %s", places)
	}
	s.equal("the journal's passwords", s.web1.Run(`journalctl -a | grep -F "$1" || true`, hostbed.StackSecret), "")
}

func TestFiveStacksComeBackFromEncryptedCopiesAfterARecovery(t *testing.T) {
	sweep.Nightly(t)
	copies := encryptedCopies(t)
	s := newStackSite(t, "sources: ["+onlyConfig+"]")
	n := s.web1
	offered := s.finds("stack shop", "stack blog", "stack forge", "stack paper", "stack proxy", "/srv/site")
	s.Reconfigure(withDocker(1, "sources: ["+onlyConfig+offered+", "+shopSource+"], "+copies))
	s.finds()
	before := n.DataOfStacks()
	night := s.do("backup", runs.Succeeded, "(?s)stack proxy on web1: these mounts belong to the host.*docker.sock")
	s.ends(runs.NewID(night.ID+"/backups fetch"), runs.Succeeded)
	s.equal("the archived files", regexp.MustCompile(`(?m)^etc/ssh/.*\n`).ReplaceAllString(s.archived(night), ""), strings.Join([]string{
		"home/deploy/forge.env", "home/deploy/forge/compose.yml", "home/deploy/forge/data/forge.db", "home/deploy/forge/data/git",
		"opt/documents/.env", "opt/documents/consume/letter", "opt/documents/docker-compose.override.yml", "opt/documents/docker-compose.yml",
		"opt/shop/.env", "opt/shop/compose.yaml", "opt/shop/media/logo", "root/compose.yaml", "srv/blog/docker-compose.yml",
		"srv/site/index.html", "var/lib/docker/volumes/ID/_data/README", "var/lib/docker/volumes/ID/_data/photo",
		"var/lib/docker/volumes/blog_html/_data/wp-content/style.css", "var/lib/docker/volumes/certs/_data/acme.json",
		"var/lib/docker/volumes/paper_media/_data/scan"}, "\n"))
	s.do("backups rehearse latest", runs.Succeeded)
	s.do(lacksOnWeb1, runs.Succeeded, "No data is missing on web1")

	s.LoseMachine(hostbot.Program(t))
	s.wipe()
	drill{site: s}.recover()
	s.Restart()
	// The night comes before anybody has restored the host. Somebody has only made a folder and a volume.
	n.Run("mkdir /srv/blog; echo 'to do' >/srv/blog/README")
	n.Run("docker volume create --label com.docker.compose.project=paper --label com.docker.compose.volume=media paper_media")
	s.do("backup", runs.Failed, "there is no container shop-db-1", "Gone from web1: stack forge, stack proxy and stack shop")
	first := s.do(lacksOnWeb1, runs.Unconfirmed, "until their containers exist: 1 volume and 3 databases", "never puts /etc in place")
	s.follow(first)
	s.equal("the running containers", n.Run("docker ps --format '{{.Names}}' | sort | xargs"), "blog-db-1 paper-db-1 shop-db-1")
	n.AwaitStacks()
	s.follow(s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 volume and 3 databases"))
	s.equal("what the applications see", n.DataOfStacks(), before)
	s.do(lacksOnWeb1, runs.Succeeded, "No data is missing on web1")
	s.quietly("backup")
	s.hasLosses()
	s.equal("what is left", n.Run("find / /var/backups /home/deploy -maxdepth 2 -xdev -name '.alsbot-*'"), "")
	s.keepsSecrets()
}

func TestStacksOnTheirBadNights(t *testing.T) {
	sweep.Nightly(t)
	s := newStackSite(t, "sources: ["+allStacks+"]")
	n := s.web1
	s.do("backup", runs.Succeeded, "stack proxy on web1: it has only the stack's own files and mounts from /root")

	// An inbox drains, and a stack is down. The files of its stopped server take the place of the dump.
	n.Run("rm /opt/documents/consume/letter; cd /opt/shop; docker compose down")
	down := s.do("backup", runs.Succeeded, "stack shop on web1 has the files of shop-db-1 in the place of a dump")
	for _, file := range []string{"shop_db/_data/PG_VERSION", "ID/_data/photo", "opt/shop/.env"} {
		if !strings.Contains(s.archived(down), file) {
			t.Errorf("the archive of the stack that is down lacks %s", file)
		}
	}
	s.do("backup", runs.Succeeded)
	s.do(lacksOnWeb1, runs.Succeeded, "No data is missing")
	s.hasLosses()

	// The new container has a new anonymous volume, which loses the uploads.
	n.Run("cd /opt/shop; docker compose up -d; docker exec shop-app-1 /bin/busybox rm /uploads/README")
	n.AwaitStacks()
	s.do("backup", runs.Succeeded, "Gone or empty on web1: the volume at /uploads in shop-app-1")
	s.hasLosses("the volume at /uploads in shop-app-1 on web1 is gone or empty")
	s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 volume on web1")
	s.equal("the uploads in the running container", n.Run("docker exec shop-app-1 cat /uploads/README"), "edited")

	// A stack retires.
	n.Run("cd /opt/documents; docker compose down -v; cd /; rm -r /opt/documents")
	last := ids(down)["stack paper"]
	s.do("backup", runs.Succeeded, "Gone from web1: stack paper")
	s.quietly("backup")
	accept := s.hasLosses("the stack paper on web1 is gone")
	s.accepts(accept, "has accepted that stack paper on web1")
	s.hasLosses()
	s.do(lacksOnWeb1, runs.Succeeded, "No data is missing.*somebody has accepted its loss")
	s.do("restore "+last+" --file /opt/documents/.env", runs.Succeeded)
	s.do(string(s.find("documents/.env").Files[0].Versions[0].Restore), runs.Succeeded)

	// A manager has the Compose file, and a server that runs refuses the login.
	n.Run(`mkdir -p /data/compose/7; cd /data/compose/7
		echo 'services: {app: {image: app, volumes: [notes:/data]}}
volumes: {notes: {}}' >docker-compose.yml; docker compose -p wiki up -d; cd /; rm -r /data
		docker exec wiki-app-1 sh -c 'echo page >/data/page'
		echo 'local all all reject' >/var/lib/docker/volumes/shop_db/_data/pg_hba.conf; docker kill -s HUP shop-db-1`)
	managed := s.do("backup", runs.Unconfirmed, "stack wiki on web1: it lacks these files of Compose.*/data/compose/7/docker-compose.yml",
		"stack shop on web1: these containers were paused")
	s.accepts(s.advised(managed, "backups accept \\w+"), "This gap is intended")

	n.Run("pkill -STOP dockerd")
	s.do("backup", runs.Failed, "Docker doesn't answer")
	n.Run("pkill -CONT dockerd; docker kill $(docker ps -q); systemctl stop docker.service")
	s.do("backup", runs.Succeeded, `stack blog +verified`)
	s.equal("Docker's state", n.Run("systemctl is-active docker.service || true"), "inactive")
	s.hasLosses()
	s.keepsSecrets()
}
