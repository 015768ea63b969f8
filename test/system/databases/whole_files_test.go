//go:build full

package databases

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

// This file tests that an archive has its files whole, or says what it lacks, and that `--missing` succeeds only if they are back.

func TestAFileThatIsRewrittenIsWholeOrIncomplete(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	const file = "/srv/photos/the ledger: é"

	nights := func(s site) {
		n := s.web1
		rewrite(n, file, "0.4")
		for range 3 {
			s.do("backup", runs.Succeeded)
			r := s.do(`restore latest --file "`+file+`"`, runs.Succeeded)
			s.equal("the saved file", generationsIn(n, n.Run(`find /var/backups/alsbot/restored-$1 -type f`, r.ID)), "200")
		}

		n.Run("systemctl stop file-writer")
		rewrite(n, file, "0")
		s.do("backup", runs.Unconfirmed, "kept changing.*the ledger")
		s.says("1 of 1 backups? |The backup needs you|incomplete", "backups")
	}

	t.Run("tar", func(t *testing.T) {
		o := options(1, "sources: [{paths: [/srv/photos]}]")
		o.Packages = "sqlite3 python3"
		nights(siteWith(t, o))
	})
	t.Run("restic", func(t *testing.T) {
		s := newTwoHosts(t)
		s.change(ofTheGuide(t))
		s.web1.AddPrograms("python", "python")
		s.web1.Run("ln -s /opt/python/bin/python3 /usr/local/bin")
		nights(s.site)
		s.equal("the snapshots", s.snapshots(), "4")
	})
}

func TestALinkToAnotherDiskAndMailAreNotCalledSaved(t *testing.T) {
	sweep.Nightly(t)
	const sources = "sources: [{paths: [/var/www], skip_shares: true}, {postgresql: all}, {mariadb: all}]"
	s := newSite(t, 1, sources)
	n := s.web1
	n.Run(`mkdir -p /var/www/shop/uploads /data; cd /var/www/shop; head -c 90000 /dev/urandom >index.php; echo photo >uploads/1
		echo cron >/var/mail/root`)
	s.quietly("backup")
	s.finds()

	n.Run("cd /var/www/shop; mv uploads /data; ln -s /data/uploads .; echo hello >/var/mail/ann")
	first := s.do("backup", runs.Unconfirmed, "Incomplete backup of /var/www on web1.*/var/www/shop/uploads -> /data/uploads")
	s.finds("/var/mail")
	s.says(`(?s)/var/www on web1 is incomplete.*backups accept`, "problems", "--json")
	s.says("WARNING.*incomplete", "nagios", "backup")
	if said, _ := s.Command("backups", "--all").CombinedOutput(); !strings.Contains(string(said), "incomplete") {
		t.Errorf("the list of files doesn't call the backup incomplete:\n%s", said)
	}

	// Each of the three ways settles the gap. An accepted one stays so through a night without it, and covers no other.
	s.Reconfigure(options(1, strings.Replace(sources, "skip_shares: true", "exclude: [uploads]", 1)))
	s.quietly("backup")
	s.Reconfigure(options(1, sources+", ignore: [/data]"))
	s.quietly("backup")
	s.Reconfigure(options(1, sources))
	s.accepts(s.advised(first, `backups accept \w+`), "This gap is intended from now on")
	s.quietly("backup")
	s.says("OK", "nagios", "backup")

	n.Run("mkdir /data/films; ln -s /data/films /var/www/shop")
	s.do("backup", runs.Unconfirmed, "lead to: ./var/www/shop/films")
}

func TestARestoreThatWasKilledIsFinishedAfterTheNextBackup(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{paths: [/data]}]")
	n := s.web1
	const count = "find /data -mindepth 1 | wc -l"
	n.Run("mkdir /data; cd /data; head -c 500000 /dev/urandom >0; seq 40000 | xargs touch")
	s.do("backup", runs.Succeeded)

	n.Run("find /data -mindepth 1 -delete")
	id := s.Ask(lacksOnWeb1)
	n.Run(`timeout 300 perl -e '1 until -e "/data/0"; system "pkill", "-KILL", "-f", "^perl .*.alsbot-unfinishe[d]"'`)
	s.ends(id, runs.Failed)
	if half := n.Run(count); half == "40001" {
		t.Fatal("the restore wasn't killed in time")
	}

	s.End(s.Ask("backup"))
	s.says("incomplete|suspect", "problems")
	s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 folder")
	s.equal("the files", n.Run(count), "40001")
	s.quietly("backup")
}

func TestASiteComesBackAmongManyOrOddOnes(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{paths: [/var/www], skip_shares: true}, {paths: [/srv], skip_shares: true}]")
	n := s.web1
	const sites = "find /var/www /srv -name page | LC_ALL=C sort | xargs -d '\n' md5sum | md5sum"
	n.Run(`site() { mkdir "$1"; echo "$1" >"$1/page"; }
		for n in $(seq 450); do site /var/www/site$n.example.org; done; for name in shop 'caf\351' 'men\374'; do site "/srv/$(printf $name)"; done`)

	comeBack := func(lost string) {
		t.Helper()
		before := n.Run(sites)
		s.quietly("backup")
		s.do(lacksOnWeb1, runs.Succeeded, "No data is missing")
		n.Run("rm -r " + lost)
		s.do(lacksOnWeb1, runs.Succeeded, "Put back")
		s.equal("the sites after the loss of "+lost, n.Run(sites), before)
	}
	comeBack("/var/www/site77.example.org /srv/shop")
	comeBack("/srv/caf*")
	comeBack("/var/www/site*")
	n.Run("echo home >/var/www/page")
	comeBack("/var/www/page")

	// A record can't name so many sites. A file that was deleted in another one stays away.
	n.Run(`for n in $(seq 451 1200); do mkdir /var/www/$n; echo $n >/var/www/$n/page; done; echo malware >/var/www/451/shell`)
	comeBack("/var/www/999 /var/www/451/shell")
	n.Run("test ! -e /var/www/451/shell")
}

func TestParentsComeBackWithTheirOwnersAndModes(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{paths: [/var/lib/private/vault]}, {paths: [/home/ann/homelab/wiki/data]}]")
	n := s.web1
	const start = "systemd-run -q --wait -p DynamicUser=yes -p StateDirectory=vault sh -c "
	const parents = "stat -c '%n %U:%G %a' /var/lib/private /home/ann/homelab /home/ann/homelab/wiki"
	n.Run(start + `'echo key >/var/lib/vault/key'; useradd -m ann
		runuser -u ann -- sh -c 'cd; mkdir -p homelab/wiki/data; chmod 2750 homelab; echo page >homelab/wiki/data/page'`)
	before := n.Run(parents)
	s.do("backup", runs.Succeeded)

	n.Run("rm -r /var/lib/private /var/lib/vault; userdel -r ann 2>/dev/null; useradd -m -u 3000 ann")
	s.quietly(lacksOnWeb1)
	s.equal("the parents", n.Run(parents), before)
	n.Run(start + "'grep -q key /var/lib/vault/key'")
}

func TestAFolderIsReplacedWithoutWhatItsArchiveLeavesOut(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2, `sources: [{paths: [/var/www], skip_shares: true, exclude: ["*.log", cache], on: web1}, {paths: [/etc/ssh], on: web1}], `+
		encryptedCopies(t))
	n := s.web1
	const site = `cd /var/www/shop; find . -name '.alsbot-replaced-*' -prune -o -print | sort | xargs stat -c '%n %U:%G %a'
		getfacl .; cat index.php`
	n.Run(`mkdir -p /var/www/blog /var/www/shop/lib/cache /var/www/shop/disk; cd /var/www/shop; echo good >index.php; echo code >lib/code
		echo post >../blog/post; chown -R www-data: .; chmod 2750 .; setfacl -m u:backup:rx .
		mount -t tmpfs disk disk; echo film >disk/film; echo line >lib/app.log; echo page >lib/cache/page`)
	before := n.Run(site)
	drill{site: s}.night()

	n.Run(`cd /var/www/shop; echo hacked >index.php; echo shell >lib/shell.php; rm lib/code disk/film; chmod 777 .; echo newer >../blog/post`)
	hacked := n.Run(site)
	s.do("restore latest --of /etc/ssh --replace", runs.Failed, "never replaces /etc/ssh")
	s.do("restore latest --of /var/www/shop/absent --replace", runs.Failed, "Nothing was stopped or replaced")

	r := s.do("restore latest --of /var/www/shop --replace", runs.Succeeded, "Replaced /var/www/shop on web1")
	s.equal("the site", n.Run(site), before)
	s.equal("the other site", n.Run("cat /var/www/blog/post"), "newer")
	if listed := s.archived(s.do("backup", runs.Succeeded)); strings.Contains(listed, "alsbot-replaced") {
		t.Errorf("the next backup has the old data:\n%s", listed)
	}

	undone := s.do(r.Next.Commands[0], runs.Succeeded, "Put back /var/www/shop")
	s.equal("the site after the undo", n.Run(site), hacked)
	s.do(r.Next.Commands[0], runs.Failed, "already undone")
	s.do(undone.Next.Commands[0], runs.Succeeded)
	s.equal("the site after the second undo", n.Run(site), before)

	n.Run("echo own >/var/www/blog/post")
	s.do("restore "+r.Request.Arg(0)+" --of /var/www/blog --replace --node web2", runs.Succeeded, "on web2")
	s.equal("the blogs", n.Run("cat /var/www/blog/post")+" "+s.Nodes[1].Run("cat /var/www/blog/post"), "own post")
}

func TestALinkOfTheConfigComesBackOrTheRestoreSaysSo(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{paths: [/opt/site]}]")
	n := s.web1
	n.Run("mkdir -p /data/site; echo welcome >/data/site/index.html; ln -s /data/site /opt/site")
	s.do("backup", runs.Succeeded)

	n.Run("rm -r /data/site /opt/site")
	s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 folder")
	s.equal("the site", n.Run("cat /opt/site/index.html"), "welcome")

	n.Run("rm -r /data/site /opt/site; mkdir /opt/site; echo default >/opt/site/index.html")
	s.do(lacksOnWeb1, runs.Unconfirmed, "/opt/site -> /data/site")
}

func TestARestoreNamesTheUsersWhoDoNotGetTheirFiles(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()

	nights := func(s site, ofRenumbered runs.State, words string) {
		n := s.web1
		n.Run("useradd --uid 4001 app; mkdir -p /srv/photos; echo 1 >/srv/photos/own; chown app /srv/photos/own")
		s.do("backup", runs.Succeeded)

		n.Run("rm -r /srv/photos; userdel app")
		s.do(lacksOnWeb1, runs.Unconfirmed, "lacks these users.*app")
		n.Run("rm -r /srv/photos; useradd --uid 4002 app")
		s.do(lacksOnWeb1, ofRenumbered, words)
	}

	t.Run("tar", func(t *testing.T) {
		s := siteWith(t, options(1, "sources: [{paths: [/srv/photos]}]"))
		nights(s, runs.Succeeded, "Put back")
		s.equal("the owner", s.web1.Run("stat -c %U /srv/photos/own"), "app")
	})
	t.Run("restic", func(t *testing.T) {
		s := newTwoHosts(t)
		s.change(ofTheGuide(t))
		nights(s.site, runs.Unconfirmed, `app \(was 4001, is 4002\)`)
	})
}

func TestAClosedDatabaseFailsUntilItIsExcluded(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{postgresql: all}]")
	s.web1.Run("cd /; runuser -u postgres -- psql -c 'create database old allow_connections false'")
	s.do("backup", runs.Failed, "old.*accepts no connections", "exclude")

	s.Reconfigure(options(1, "sources: [{postgresql: all, exclude: [old]}]"))
	s.do("backup", runs.Succeeded)
}

func TestASourceThatNamesAlsbotsSecretsGetsTheRest(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{paths: [/etc/alsbot, /opt/site]}]")
	s.web1.Run("mkdir -p /etc/alsbot /opt/site; echo key >/etc/alsbot/id; echo welcome >/opt/site/index.html")
	r := s.do("backup", runs.Unconfirmed, "own secrets stay out of every backup: /etc/alsbot")
	s.equal("the archive", s.archived(r), "opt/site/index.html")

	s.Reconfigure(options(1, "sources: [{paths: [/etc/alsbot/id]}]"))
	s.do("backup", runs.Failed, "own secrets stay out of every backup")
}
