//go:build full

package databases

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

// These tests bring the backups of @web to the cluster @edge, which has no sources and stands for staging.

// onStaging runs a restore on @edge, with its approval.
func (s site) onStaging(command string, state runs.State, patterns ...string) runs.Run {
	s.t.Helper()
	id := s.Ask(command)
	s.Confirm(id, "edge")
	return s.ends(id, state, patterns...)
}

// takesOnly backs up what a name means, and compares the names of the new backups with some.
func (s site) takesOnly(name string, want ...string) {
	s.t.Helper()
	var got []string
	for series := range ids(s.do("backup --of "+name+" @web", runs.Succeeded)) {
		got = append(got, series)
	}
	slices.Sort(got)
	s.equal("the backups of "+name, strings.Join(got, ", "), strings.Join(want, ", "))
}

func TestDatabasesAndAFolderGoToStaging(t *testing.T) {
	sweep.Nightly(t)
	o := options(1, allSources)
	o.Balancer = true
	s := siteWith(t, o)
	live, stage := s.web1, s.Nodes[1]
	stock(live)
	want := []string{shopOf(live), wikiOf(live), filesOf(live, "/srv/site")}
	s.takesOnly("shop", "roles of PostgreSQL", shop)
	s.takesOnly("wiki", "users of MariaDB", wiki)
	s.takesOnly("/srv/site/private", "/srv/site")
	const everyFile = "cd /var/backups/alsbot; sha256sum *"
	files := live.Run(everyFile)

	// There is no copy, so the files come from their host.
	stage.Run("mkdir /srv/site; echo test >/srv/site/page")
	s.onStaging("restore latest --of shop --from web @edge", runs.Succeeded, "from web1 of @web's backup")
	s.onStaging("restore latest --of wiki --from web @edge", runs.Succeeded)
	folder := s.onStaging("restore latest --of /srv/site --replace --from web @edge", runs.Succeeded)
	s.equal("shop", shopOf(stage), want[0])
	s.equal("wiki", wikiOf(stage), want[1])
	s.equal("the files", filesOf(stage, "/srv/site"), want[2])

	s.onStaging(s.advised(folder, "restore [^`]*--undo[^`]*"), runs.Succeeded)
	s.equal("staging's own files", stage.Run("ls /srv/site"), "page")
	s.equal("production's backups", live.Run(everyFile), files)
	s.equal("what is left", leftovers(live)+leftovers(stage), "")

	live.Run("rm /var/backups/alsbot/*wiki*")
	s.onStaging("restore latest --of wiki --from web @edge", runs.Failed, "is missing")
	live.Run("systemctl stop ssh; pkill -u deploy sshd || true")
	s.do("restore latest --of shop --from web @edge", runs.Failed, "has no copy, and web1 of @web.*doesn't answer")
}

func TestAStackGoesToStagingWithItsDatabases(t *testing.T) {
	sweep.Nightly(t)
	o := withDocker(1, "sources: ["+allStacks+"]")
	o.Balancer = true
	s := newDockerSite(t, o)
	live, stage := s.web1, s.Nodes[1]
	for _, n := range s.Nodes {
		n.AddCompose("2.26")
		n.StartStacks()
	}
	live.Run("mkdir /srv/site; echo welcome >/srv/site/index.html")
	s.do("backup @web", runs.Succeeded)

	const query = `docker exec shop-db-1 psql -h /run/postgresql -U app -XAtqc "$1" app`
	live.Run(query, "create table deployed as select 7 n")
	live.Run("echo new >/opt/shop/media/logo")
	s.takesOnly("shop", "app (PostgreSQL in shop-db-1)", "postgres (PostgreSQL in shop-db-1)", "roles of PostgreSQL in shop-db-1",
		"stack shop")
	s.hasLosses()
	s.do("restore latest --missing @web", runs.Succeeded, "No data is missing on web1")

	logo := stage.Run("cat /opt/shop/media/logo")
	replaced := s.onStaging("restore latest --of shop --replace --from web @edge", runs.Succeeded, "starts nothing on another host")
	s.equal("production's data", stage.Run("cat /opt/shop/media/logo")+stage.Run(query, "table deployed"), "new7")
	s.onStaging(s.advised(replaced, "restore [^`]*--undo[^`]*"), runs.Succeeded)
	s.equal("staging's own data", stage.Run("cat /opt/shop/media/logo")+stage.Run(query, "select to_regclass('deployed')"), logo)
}

func TestOneTreeInResticGoesToStaging(t *testing.T) {
	sweep.Nightly(t)
	s := resticSite{keys: t.TempDir(), copies: encryptedCopies(t), hosts: 1}
	s.t = t
	s.setPassword(resticPassword)
	o := s.options(`restic: {repository: "/mnt/nas/restic/{HOST}", password: "{PASSWORD}"}, ` +
		`sources: [{paths: /srv/photos, incremental: true}, {paths: /srv/films, incremental: true}]`)
	o.Balancer = true
	s.site = siteWith(t, o)

	live, stage := s.web1, s.Nodes[1]
	for _, n := range s.Nodes {
		n.Run("mkdir -p /mnt/nas /srv/photos /srv/films; mount -t tmpfs -o size=400m nas /mnt/nas")
		s.addRestic(n, "debian")
	}
	live.Run("echo old >/srv/photos/1.jpg; echo film >/srv/films/1.mp4")
	stage.Run("echo test >/srv/photos/1.jpg")
	s.byHand("restic init")
	s.do("backup @web", runs.Succeeded)

	live.Run("echo new >/srv/photos/1.jpg")
	s.takesOnly("/srv/photos", "/srv/photos")
	s.equal("the snapshots", s.snapshots(), "3")
	s.hasLosses()

	// Staging gets the password only after the approval, so it can't find out earlier that it lacks the repository.
	const toStaging = "restore latest --of /srv/photos --replace --from web @edge"
	s.onStaging(toStaging, runs.Failed, "repository")
	s.equal("staging's photo", stage.Run("cat /srv/photos/1.jpg"), "test")

	// The hosts of the test share no file server, so staging gets the repository's files.
	stage.Write("/tmp/nas", live.Run("tar -cC /mnt/nas . | base64"))
	stage.Run("base64 -d /tmp/nas | tar -xC /mnt/nas")
	s.onStaging(toStaging, runs.Succeeded)
	s.equal("production's photo", stage.Run("cat /srv/photos/1.jpg"), "new")
}

// Within one cluster too, nobody is asked to approve a restore that would wait for a dead host.
func TestARestoreStopsIfOnlyADeadHostHasTheFile(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2, "sources: [{paths: /etc/ssh, on: web1}]")
	id := ids(s.do("backup", runs.Succeeded))["/etc/ssh"]
	s.do("restore "+id+" --node web2", runs.Succeeded)

	s.web1.Run("systemctl stop ssh; pkill -u deploy sshd || true")
	s.do("restore "+id+" --node web2", runs.Failed, "has no copy, and web1.*doesn't answer")
}
