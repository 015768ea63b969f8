//go:build full

package databases

import (
	"regexp"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbot"
)

// getBack restores a path from the newest backup that has it, and pastes the commands of the result.
func (s site) getBack(path string, patterns ...string) {
	s.t.Helper()
	for _, command := range s.do("restore latest --file "+path, runs.Succeeded, patterns...).Next.Commands[:2] {
		s.web1.Run(`bash -ec "$1"`, command)
	}
}

func TestEachKindOfFileComesBackAlone(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	o := options(1, `band: 0.000001, sources: [{paths: [/srv/app, /srv/current], exclude: "*.tmp"}, {paths: [/etc/hosts.allow, /srv/app/up]},
  {postgresql: all}]`)
	o.Program = hostbot.Program(t)
	o.Packages = "sqlite3 python3"
	bot := hostbot.Start(t, o)
	s := site{bot, t, bot.Nodes[0]}
	n := s.web1
	n.Run(`mkdir -p /srv/app/a /srv/app/b/deep /srv/app/odd /data/v1 /data/v2 /data/up; ln -s /data/v1 /srv/current; cd /srv/app
		ln -s /data/up up; echo up >up/photo; echo more >up/more; echo '# old' >/etc/hosts.allow; touch x.tmp /data/v2/new
		echo linked >a/one; ln a/one b/deep/two; chown -R www-data:adm b; chmod 2750 b; setfacl -m u:backup:r a/one
		sqlite3 /data/v1/app.db 'pragma journal_mode = wal' '.dbconfig no_ckpt_on_close on' 'create table t as select 7'
		truncate -s 400G sparse; cd odd; for name; do echo "$name" >"./$name"; done`,
		"-rf", `a\n[1]?`, "Ann’s Ka\u0308se 9\u202fAM.png", "$(id) 'x' !", "`id`")
	const describe = `cd /srv/app; getfacl -R a b; md5sum a/* b/deep/* odd/* up/* /etc/hosts.allow; stat -c %s sparse`
	before := n.Run(describe)
	first := ids(s.do("backup", runs.Succeeded))
	n.Run(`cd /srv/app; rm -r a b odd/* up/photo sparse; ln -sfn /data/v2 /srv/current`)
	s.do("backup", runs.Succeeded)
	n.Run(`rm -r /data/up; echo '# new' >/etc/hosts.allow
		sqlite3 /data/v2/app.db 'pragma journal_mode = wal' '.dbconfig no_ckpt_on_close on' 'create table t as select 8'`)

	for _, path := range []string{"a", "b/deep/two", "up/photo", "up", "sparse", "odd/-rf", `odd/a\n[1]?`, "odd/Ann's Käse 9 AM.png",
		"odd/$(id) 'x' !", "odd/`id`"} {
		s.getBack(`"/srv/app/` + path + `"`)
	}
	s.getBack("/etc/hosts.allow", "To replace the live file")
	s.equal("the files", n.Run(describe), before)
	s.getBack("/srv/current/app.db", "Stop the program")
	s.equal("the database", n.Run("sqlite3 /data/v2/app.db 'select * from t'"), "7")

	s.do("restore latest --file /srv/app/x.tmp", runs.Failed, `"\*.tmp" of .exclude.`)
	s.do("restore "+first["postgres (PostgreSQL)"]+" --file /srv/app/a", runs.Failed, "--file is for files")
	s.do("restore "+first["/srv/app + /srv/current"]+" --of /srv/app/a/one", runs.Succeeded)
	s.says(regexp.QuoteMeta(`'/srv/app/odd/$(id) '\''x'\'' !'`), "do", "restore", "latest", "--file", "/srv/app/odd/$(id) 'x' !")
	s.equal("what is left", leftovers(n), "")
}

func TestOneFileFromACopyNeedsOnlyItsRoom(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{paths: /srv/up}], "+encryptedCopies(t))
	n := s.web1
	n.Run("mkdir /srv/up; cd /srv/up; head -c 20M /dev/urandom >film; echo photo >photo")
	s.do("backups fetch "+ids(s.do("backup", runs.Succeeded))["/srv/up"], runs.Succeeded)
	n.Run(`rm /srv/up/*; cd /var/backups; mount -t tmpfs -o "size=2m,mode=700,uid=$(stat -c %u alsbot)" tmpfs alsbot`)
	s.do("restore latest --of /srv/up/photo", runs.Failed, "has room for", "--file /srv/up/photo")
	s.do("restore latest --file /srv/up/film", runs.Failed, "it needs 20 MiB")
	s.getBack("/srv/up/photo")
	s.equal("the files", n.Run("cat /srv/up/*; ls -A /var/backups/alsbot")+leftovers(n), "photo")
}

// slowZstd needs more than half an hour for an archive of 8 MiB.
const slowZstd = `#!/bin/sh
	echo >>/tmp/reads; perl -e '$| = 1; while (sysread STDIN, $_, 400) { print; select undef, undef, undef, 0.1 }' | /usr/bin/zstd "$@"`

func TestAnInterruptedSearchLeavesNothingBehind(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{paths: /srv/up}]")
	n := s.web1
	n.Run("mkdir /srv/up; cd /srv/up; head -c 8M /dev/urandom >film; echo photo >photo")
	s.do("backup", runs.Succeeded)
	n.Write("/usr/local/bin/zstd", slowZstd)

	id := s.Ask("restore latest --file /srv/up/photo")
	s.Shown(id, `\d+% read`)
	s.Say("cancel " + id)
	s.ends(id, runs.Cancelled)

	id = s.Ask("restore latest --file /srv/up/photo")
	s.Await("the second search", func() bool { return n.Run("wc -l </tmp/reads") == "2" })
	s.Kill()
	n.Run("rm /usr/local/bin/zstd")
	s.Restart()
	s.ends(id, runs.Succeeded)
	s.Await("the end of both readers", func() bool { return n.Run("pgrep -x 'tee|tar' || true") == "" })
	s.equal("what is left", leftovers(n)+n.Run("cat /var/backups/alsbot/restored-*/srv/up/*"), "photo")
}
