//go:build full

package databases

import (
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

const wholeWebRoot = "{paths: [/var/www], skip_shares: true}"

func TestAWebRootIsFollowedAndComesBack(t *testing.T) {
	sweep.Nightly(t)
	copies := encryptedCopies(t)
	s := newSite(t, 1, "sources: [{paths: [/var/www/shop]}]")
	n := s.web1
	n.Run(`cd /var/www; mkdir shop; echo old >shop/old; head -c 50000 /dev/urandom >shop/logo; echo mine >html/index.html
		head -c 900000 /dev/urandom >site.tgz; chown -R www-data: shop; chmod 2750 shop; setfacl -m u:backup:rx shop`)
	s.do("backup", runs.Succeeded)
	n.Run("rm /var/www/shop/old")
	s.Reconfigure(options(1, "sources: ["+wholeWebRoot+", {postgresql: all}, {mariadb: all}, {paths: [/etc/ssh, /data]}], "+copies))
	stock(n)
	n.Run("mkdir /data; mount -t tmpfs disk /data; echo film >/data/film; chown backup /data")
	merged := ids(s.do("backup", runs.Succeeded))["/var/www"]
	s.do("restore latest --file /var/www/shop/old", runs.Succeeded, "missing in 1 newer backup")
	s.do("restore latest --of /var/www/shop", runs.Succeeded, "Restored /var/www on web1")

	// Most of the bytes go with a tarball. A new site comes, and a share is mounted in it.
	n.Run(`cd /var/www; rm site.tgz; mkdir -p blog/nas; head -c 400000 /dev/urandom >blog/post`)
	s.quietly("backup")
	s.quietly("backup")
	n.Run("mv /var/www/blog /root")
	s.do("backup", runs.Succeeded, "Gone or empty on web1: /var/www/blog")
	s.quietly("backup")
	accept := s.hasLosses("/var/www/blog on web1 is gone or empty")
	s.accepts(accept, "has accepted that /var/www/blog on web1 is gone")
	s.hasLosses()
	drill{site: s}.night()

	// The host is rebuilt. It has nginx's page of welcome, an empty database, and lacks its data disk.
	const files = `cd /var/www; find . /data | sort | xargs stat -c '%n %U:%G %a'; getfacl shop; cat html/index.html /data/film`
	before, shop, wiki := n.Run(files), shopOf(n), wikiOf(n)
	psql(n, "postgres", `drop database shop; drop role "Shop App"; drop role clerks; create database shop`)
	mariadb(n, "mysql", `drop database wiki; drop user app@localhost; drop role editors`)
	n.Run("rm -r /var/www/shop /var/www/html/index.html /var/backups/alsbot; umount /data; mv /etc/ssh/ssh_config /root")
	s.do("backup", runs.Failed)
	s.do("restore latest --of /var/www --node web1", runs.Succeeded)
	s.do(lacksOnWeb1, runs.Failed, "No restore of /data on web1: nothing is mounted at /data", "Put back 2 folders and 2 databases")
	n.Run("test ! -e /data/film; test ! -e /etc/ssh/ssh_config; mount -t tmpfs disk /data; mkdir /data/lost+found")
	s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 folder on web1")
	n.Run("rmdir /data/lost+found")
	s.equal("the files", n.Run(files), before)
	s.equal("the shop", shopOf(n), shop)
	s.equal("the wiki", wikiOf(n), wiki)
	s.equal("the databases", psql(n, "postgres", "select datname from pg_database where datname ~ 'alsbot'")+leftovers(n), "")
	s.do("restore "+merged+" --missing", runs.Failed, "takes no ID")
}

func TestHalfAFolderNeverCountsAsPresent(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: ["+wholeWebRoot+"], "+encryptedCopies(t))
	n := s.web1
	const sums = "cd /var/www; find shop blog -type f | sort | xargs md5sum; ls -A . shop"
	n.Run(`cd /var/www; mkdir shop blog; for n in 1 2 3; do head -c 3000000 /dev/urandom >shop/$n; done; echo post >blog/post`)
	before := n.Run(sums)
	drill{site: s}.night()

	// tar gets a part of the archive, and then waits until alsbot has been killed.
	n.Run(`rm -r /var/www/shop/* /var/www/blog /var/backups/alsbot; mv /usr/bin/tar /usr/bin/tar.real
		printf '%s\n' '#!/bin/sh' '{ head -c 4000000; touch /tmp/waits; while [ -e /tmp/hold ]; do sleep 0.1; done; cat; } | tar.real "$@"' >/usr/bin/tar
		chmod 755 /usr/bin/tar; touch /tmp/hold`)
	id := s.Ask(lacksOnWeb1)
	n.Run("until [ -e /tmp/waits ]; do sleep 0.1; done")
	s.Kill()
	s.equal("the live files meanwhile", n.Run("find /var/www -type f ! -name *.html; rm /tmp/hold"), "")
	s.Restart()
	s.ends(id, runs.Succeeded, "Put back 2 folders")
	s.equal("the files", n.Run(sums), before)
	n.Run("mv /usr/bin/tar.real /usr/bin/tar")

	// The host has died between two renames, and somebody has written a file since.
	n.Run("cd /var/www/shop; rm 2 3; mkdir .alsbot-unfinished; echo newer >3")
	s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 folder")
	s.equal("the folder", n.Run("cd /var/www/shop; ls -A | xargs; cat 3"), "1 2 3\nnewer")

	// The data of a file is under its name in another site.
	n.Run(`cd /var/www; head -c 3000000 /dev/urandom >shop/3; ln shop/1 blog/same; ln blog/post shop/post; mkdir docker; cd docker
		mkdir -p image/vfs containers network/files volumes/a; touch image/vfs/layer volumes/a/file`)
	if listed := s.archived(s.do("backup", runs.Succeeded)); strings.Contains(listed, "layer") || !strings.Contains(listed, "volumes/a/file") {
		t.Errorf("the archive should have Docker's volumes, and not its images:\n%s", listed)
	}
	linked := n.Run(sums)
	for _, site := range []string{"shop", "blog"} {
		n.Run("rm -r /var/www/" + site)
		s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 folder")
	}
	s.equal("the linked files", n.Run(sums), linked)

	// A folder above a place has become a link.
	s.Reconfigure(options(1, "sources: [{paths: [/home/deploy/app/data]}]"))
	n.Run("mkdir -p /home/deploy/app/data /root/secret; echo row >/home/deploy/app/data/file")
	s.do("backup", runs.Succeeded)
	n.Run("rm -r /home/deploy/app; ln -s /root/secret /home/deploy/app")
	s.do(lacksOnWeb1, runs.Failed, "a folder above it has become a link")
	s.equal("where the link leads", n.Run("ls -A /root/secret"), "")
}

func TestAnAcceptedSizeOutlastsARefill(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{paths: [/srv/inbox]}]")
	const refill = "mkdir -p /srv/inbox; echo rules >/srv/inbox/rules; head -c 200000 /dev/urandom >/srv/inbox/letter"
	s.web1.Run(refill)
	s.do("backup", runs.Succeeded)
	s.web1.Run("rm /srv/inbox/letter")
	s.accepts(s.advised(s.do("backup", runs.Failed, "suspect"), `backups accept \w+`), "has accepted")
	s.web1.Run(refill)
	for range 3 {
		s.do("backup", runs.Succeeded)
	}
	s.web1.Run("rm /srv/inbox/letter")
	s.quietly("backup")
}

func TestAFolderWithSQLiteAndANameWithQuotesComeBack(t *testing.T) {
	sweep.Nightly(t)
	o := options(1, "sources: [{paths: [/srv/app]}]")
	o.Packages = "sqlite3 python3"
	s := siteWith(t, o)
	s.web1.Run(`mkdir -p /srv/app/db; cd /srv/app; echo one >'the “best” photo.jpg'; echo two >'„so“.txt'; echo three >'ann’s "big day".txt'
		sqlite3 db/app.db 'pragma journal_mode = wal' 'create table t as select value from generate_series(1, 500)'`)
	s.do("backup", runs.Succeeded)
	s.web1.Run(`cd /srv/app; rm *.* db/*; sqlite3 db/app.db 'pragma journal_mode = wal' '.dbconfig no_ckpt_on_close on' 'create table t (value)'
		rm db/app.db`)
	s.follow(s.do("restore latest --file /srv/app/db", runs.Succeeded, "stop its program"))
	s.equal("the rows", s.web1.Run("sqlite3 /srv/app/db/app.db 'select count(*) from t'"), "500")
	for _, typed := range []string{`"/srv/app/the “best” photo.jpg"`, `“/srv/app/the “best” photo.jpg”`, `/srv/app/„so“.txt`} {
		s.do("restore latest --file "+typed, runs.Succeeded)
	}
	for _, name := range []string{"the “best” photo.jpg", "„so“.txt", `ann’s "big day".txt`} {
		s.says("Unpacked", "do", "restore", "latest", "--file", "/srv/app/"+name)
	}
}

func TestTheLookFindsTheDataOfServicesAndNothingNeedless(t *testing.T) {
	sweep.Nightly(t)
	o := options(1, "sources: ["+onlyConfig+"]")
	o.Databases, o.InUse = false, true
	s := siteWith(t, o)
	said, _ := s.Command("check", "--connect").CombinedOutput() // The finds are no failure.
	known := regexp.MustCompile(`No backup of (.*?) on web1\. `).FindAllStringSubmatch(string(said), -1)
	var want []string
	for _, m := range known {
		want = append(want, m[1])
		if regexp.MustCompile(`^/(opt|home|var/lib)`).MatchString(m[1]) {
			t.Errorf("the server in use has the needless find %s", m[1])
		}
	}
	s.web1.Run(`mkdir -p /opt/wiki /opt/unused /home/deploy/bot/state /home/deploy/.cache; echo page >/opt/wiki/page; echo tool >/opt/unused/tool
		systemd-run -q -u wiki -p WorkingDirectory=/opt/wiki sleep 1d
		systemd-run -q -u bot sh -c 'exec sleep 1d >>/home/deploy/bot/state/queue 2>>/home/deploy/.cache/log'
		systemd-run -q -u vault -p StateDirectory=vault -p Type=exec sleep 1d; echo key >/var/lib/vault/key
		until [ -e /home/deploy/.cache/log ]; do sleep 0.1; done`)
	s.finds(append(want, "/opt/wiki", "/home/deploy/bot", "/var/lib/vault")...)
}
