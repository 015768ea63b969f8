//go:build full

package databases

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/nodescript"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

const (
	toTheNAS   = `restic: {repository: "/mnt/nas/restic/{HOST}", password: {PASSWORD}}, `
	photoTree  = "sources: [{paths: [/srv/photos], incremental: true}]"
	somePhotos = "cd /srv/photos; for i in 1 2 3; do head -c 2M /dev/urandom >$i.jpg; done"
)

// intercept runs a script whenever restic is about to run a command. $real is restic itself.
func (s resticSite) intercept(command, script string) {
	s.web1.Write("/usr/local/bin/restic", fmt.Sprintf("#!/bin/sh\nreal=/usr/bin/restic\ncase \" $* \" in *' %s '*) %s ;; esac\n"+
		"exec $real \"$@\"\n", command, script))
	s.web1.Run("chmod 755 /usr/local/bin/restic")
}

func TestASnapshotHasWhatAnArchiveWouldHave(t *testing.T) {
	const patterns = `exclude: ["*.log", "cache/*.tmp", "draft[!1]", "/srv/photos/$HOME", node_modules, ` +
		`"/srv/photos/*.thumb", "/srv/app/*.old", "?.gif"]`
	withEachRestic(t, 1, "sources: [{paths: [/srv/photos, /srv/app], "+patterns+"}]", func(s resticSite) {
		n := s.web1
		s.Publish(hostbed.Main, n.DebianUpdates(*suite, "strace", "sqlite3")...)
		n.Run("apt-get update; apt-get install -y strace sqlite3")
		n.Run(`mkdir -p /data/app /srv/photos/cache/deep /srv/photos/a/node_modules; ln -s /data/app /srv/app; cd /srv/photos
			for f in old.jpg a.log cache/deep/b.tmp cache/deep/b.keep draft1 draft2 '$HOME' a/node_modules/m 'cache/odd [1] .tmp' 'ä "x".jpg' '*'; do
				head -c 9000 /dev/urandom >"$f"
			done; ln -s a/file short; echo file >a/file; truncate -s 3M sparse; setfacl -m u:backup:r draft1; echo code >/data/app/code
			touch b.thumb cache/deep/c.thumb /data/app/code.old /data/app/kept.thumb 1.gif ./-.gif ä.gif; chown www-data /data/app`)
		archive := s.do("backup", runs.Succeeded)
		want := s.archived(archive)

		// The database has its newest rows only in its journal, and the repository and the backups are inside the tree.
		n.Run(`rm /srv/photos/old.jpg; cd /data/app; runuser -u www-data -- sqlite3 app.db 'pragma journal_mode = wal' \
			'.dbconfig no_ckpt_on_close on' 'create table t as select 7 as n'
			test -s app.db-wal; mkdir /srv/photos/repo; mount -t tmpfs nas /srv/photos/repo; mount --bind /srv/photos/repo /mnt/nas`)
		s.byHand("restic init")
		s.change(`restic: {repository: /srv/photos/repo/restic/web1, password: {PASSWORD}}, ` +
			"sources: [{paths: [/srv/photos, /srv/app], incremental: true, " + patterns + "}]")
		s.says("checks passed", "check", "--connect")
		// A mount that succeeds and covers nothing would give restic the live database.
		n.Run("ln -s /bin/true /usr/local/bin/mount")
		s.do("backup", runs.Failed, "the copy of /data/app/app.db couldn't be mounted")
		n.Run("rm /usr/local/bin/mount")
		id := ids(s.do("backup", runs.Succeeded, "in restic"))["/srv/app + /srv/photos"]
		whole := s.do("restore "+id, runs.Succeeded, "Restored")
		const list = `cd /var/backups/alsbot/restored-$1; find * ! -type d | grep -v app.db$ | LC_ALL=C sort`
		unpacked := s.do("restore "+ids(archive)["/srv/app + /srv/photos"], runs.Succeeded)
		s.equal("the files", n.Run(list, whole.ID), n.Run(list+" | grep -v old.jpg", unpacked.ID))
		if strings.Contains(want, "b.tmp") || !strings.Contains(want, "draft1") {
			s.t.Errorf("the archive has other files than this test means:\n%s", want)
		}
		s.equal("the rows, the owner and the ACL", n.Run(`cd /var/backups/alsbot/restored-$1; stat -c %U data/app/app.db
			sqlite3 data/app/app.db 'select n from t'
			getfacl -c srv/photos/draft1 | grep backup; test -s /data/app/app.db-wal`, whole.ID), "www-data\n7\nuser:backup:r--")

		s.do("restore latest --file /srv/photos/old.jpg", runs.Succeeded, "missing in 1 newer backup")
		s.do("restore latest --file /srv/app/code", runs.Succeeded, "same contents")
		s.do(`restore latest --file '/srv/photos/ä "x".jpg'`, runs.Succeeded, "same contents")
		s.do("restore latest --file /srv/photos/cache", runs.Succeeded, "1 file")
		s.do("restore latest --file /srv/photos/short", runs.Failed, "is only a link to a/file")
		s.do("restore latest --file /srv/photos/a.log", runs.Failed, "missing in 2 backups", "leaves it out")
		s.do("restore latest --of /srv/photos/a", runs.Failed, "--file /srv/photos/a")
		s.do("backups verify "+id, runs.Failed, "only a receipt", "backups rehearse "+id, "restic -r .* check --read-data")
		s.says("is in restic.*restic -r .* restore [0-9a-f]{8}", "backup", "cat", id)
		s.byHand(strings.Replace(strings.TrimSpace(examples(s.t, resticPage, "console")[1]), "/root/restored", "/tmp/r", 1))
		n.Run("cmp /tmp/r/srv/photos/draft1 /srv/photos/draft1")

		// restic exits with 0 if a path is absent or empty, and with 3 if a file goes while it reads.
		n.Run("mv /data/app /data/gone")
		s.do("backup", runs.Failed, "a path doesn't exist: /srv/app")
		n.Run("mkdir /data/app")
		s.do("backup", runs.Failed, "a path has become empty: /srv/app")
		n.Run("rmdir /data/app; mv /data/gone /data/app")
		const failsToStat = `exec strace -qq -f -o /dev/null -P /srv/photos/draft1 -e inject=newfstatat,statx,lstat:error=%s $real "$@"`
		s.intercept("backup", fmt.Sprintf(failsToStat, "ENOENT"))
		s.do("backup", runs.Succeeded)
		s.intercept("backup", fmt.Sprintf(failsToStat, "EIO"))
		s.do("backup", runs.Unconfirmed, "restic couldn't read: /srv/photos/draft1")
		s.keepsSecrets()
	})
}

// uncheckedSince returns the time from which the list of problems counts, if a backup of one tree couldn't check its repository.
func uncheckedSince(r runs.Run) time.Time {
	return r.Verdict.Archives[0].Source.Snapshot.UncheckedSince
}

func TestARepositoryOnItsBadNights(t *testing.T) {
	withEachRestic(t, 1, toTheNAS+photoTree, func(s resticSite) {
		n := s.web1
		n.Run(somePhotos)
		s.says("can't back up /srv/photos on web1: there is no repository", "check", "--connect")
		s.byHand("restic init")
		first := ids(s.do("backup", runs.Succeeded))["/srv/photos"]

		n.Run("mv /usr/bin/restic /root")
		s.do("backup", runs.Failed, "restic isn't installed", "apt-get install restic")
		n.Run("mv /root/restic /usr/bin")
		s.setPassword("another-password")
		s.Restart()
		s.do("backup", runs.Failed, "the password doesn't open the repository", "backup.restic.password")
		s.setPassword(resticPassword)
		s.Restart()

		n.Run("mv /mnt/nas/restic /mnt/nas/away")
		s.do("backup", runs.Failed, "there is no repository at "+onTheNAS)
		s.do("backups", runs.Succeeded, `restic\?`)
		s.says("can't see it now|WARNING|CRITICAL", "nagios", "backup")
		s.do("restore latest --file /srv/photos/1.jpg", runs.Failed, "there is no repository")
		s.byHand("test ! -e /mnt/nas/restic; restic init")
		s.do("backup", runs.Failed, "isn't the one that has the earlier backups", "1 backup of web1 is missing")
		s.night(runs.Failed, "isn't the one that has the earlier backups")
		s.equal("the snapshots in the wrong repository", s.snapshots(), "0")
		s.do("restore "+first, runs.Failed, "is no longer in")
		n.Run("rm -r /mnt/nas/restic; mv /mnt/nas/away /mnt/nas/restic")
		s.night(runs.Succeeded)
		s.do("restore "+first+" --file /srv/photos/1.jpg", runs.Succeeded)

		n.Run("mount -o remount,size=8m /mnt/nas; head -c 4M /dev/urandom >/srv/photos/4.jpg")
		s.do("backup", runs.Failed, "run out of room", "prune")
		n.Run("mount -o remount,size=400m /mnt/nas")

		// Somebody's own backup keeps alsbot from checking. Its lock stays when it is killed.
		s.byHand(`mkfifo /tmp/never; restic backup --stdin <>/tmp/never >/dev/null 2>&1 &
			until ls ` + onTheNAS + `/locks | grep -qx '[0-9a-f]*'; do sleep 0.1; done`)
		since := uncheckedSince(s.do("backup", runs.Succeeded, "wasn't checked.* is in use"))
		if next := uncheckedSince(s.do("backup", runs.Succeeded, "wasn't checked")); since.IsZero() || !next.Equal(since) {
			s.t.Errorf("the repository is unchecked since %s, and after the next backup since %s", since, next)
		}
		s.do("backups rehearse latest", runs.Failed, "is in use")
		n.Run("pkill -9 -x restic; while pgrep -x restic; do sleep 0.1; done")
		if r := s.do("backup", runs.Succeeded); r.Verdict.Concern || !uncheckedSince(r).IsZero() {
			s.t.Errorf("the lock is gone, and the backup says: %s", r.Verdict.Summary)
		}

		// A tag changes a snapshot's ID.
		s.byHand("restic tag --add mine latest")
		s.do("backup", runs.Succeeded, "1 backup of web1 is missing in "+onTheNAS)
		s.says("is missing in "+onTheNAS, "problems")
		s.do("restore latest --file /srv/photos/none.jpg", runs.Failed, "the repository doesn't have its snapshot")

		// The repository moves, and is then replaced on purpose.
		n.Run("mv /mnt/nas/restic /mnt/nas/moved")
		s.change(strings.Replace(toTheNAS, "nas/restic", "nas/moved", 1) + photoTree)
		s.quietly("backup")
		s.do("restore "+first+" --file /srv/photos/1.jpg", runs.Succeeded)
		s.byHand("restic init")
		s.change(toTheNAS + photoTree)
		s.do("backup", runs.Succeeded, "The former repository of web1 keeps")
		s.do("restore "+first, runs.Failed, "the config names another repository", "restic -r /mnt/nas/moved/web1 restore")
		s.byHand("rm -r /mnt/nas/restic; restic init")
		s.do("backup", runs.Failed, "isn't the one that has the earlier backups", "backup --node web1")
		s.do("backup --node web1", runs.Succeeded)
		s.keepsSecrets()
	})
}

func TestADamagedRepositoryIsBadUntilItIsRepaired(t *testing.T) {
	withEachRestic(t, 1, toTheNAS+photoTree, func(s resticSite) {
		n := s.web1
		n.Run(somePhotos)
		s.byHand("restic init")
		s.quietly("backup")
		const largest = "pack=$(ls -S " + onTheNAS + "/data/*/* | head -n 1); "
		n.Run(largest + "printf rotten | dd of=$pack bs=1 seek=1000 conv=notrunc")
		s.quietly("backup") // Only reading the data shows rot.
		s.do("backups rehearse latest", runs.Failed, "is damaged", "large-trees.md#repair-a-repository")
		s.do("backup", runs.Failed, "it is suspect, because the repository .* is damaged")
		s.do("backups", runs.Succeeded, "damaged")
		s.says("CRITICAL|WARNING", "nagios", "backup")
		s.do("restore latest --of /srv/photos", runs.Failed, "is damaged")

		repair := strings.Split(strings.TrimSpace(examples(s.t, resticPage, "console")[2]), "\n")
		pack := regexp.MustCompile(`(?:want|pack) ([0-9a-f]{64})`).FindStringSubmatch(s.byHand(repair[0] + " || true"))
		n.Run(`mv `+onTheNAS+`/data/*/$1 /root`, pack[1])
		s.do("backup", runs.Failed, "is damaged")
		s.byHand(repair[1])
		s.do("backup", runs.Succeeded, "no longer suspect")
		s.quietly("backups rehearse latest")
		s.do("restore latest --of /srv/photos", runs.Succeeded, "3 files")

		n.Run(largest + "rm $pack")
		s.do("backup", runs.Failed, "is damaged.*does not exist")
	})
}

func TestABackupOrAPruneThatIsCutOff(t *testing.T) {
	withEachRestic(t, 1, toTheNAS+photoTree+", keep: {last: 1, daily: 0, weekly: 0, monthly: 0}", func(s resticSite) {
		n := s.web1
		n.Run(somePhotos)
		s.byHand("restic init")
		// restic is stopped as soon as it has its lock.
		const hold = `$real "$@" & until ls ` + onTheNAS + `/locks | grep -qx '[0-9a-f]*'; do :; done; kill -STOP $!; ` +
			`rm /usr/local/bin/restic; echo $! >/tmp/held; wait $!; exit`
		held := func(command string) string {
			id := s.Ask(command)
			s.Until(id, func(runs.Run) bool { return n.Has("/tmp/held") })
			return id
		}
		s.intercept("backup", hold)
		id := held("backup")
		s.Kill()
		s.equal("the secrets in arguments", n.Run("ps -eww -o args | grep -c 'a.long.pa[$]' || true"), "0")
		n.Run("kill -CONT $(cat /tmp/held); rm /tmp/held")
		s.Restart()
		s.ends(id, runs.Succeeded)
		s.equal("the snapshots", s.snapshots(), "1")

		s.intercept("backup", hold)
		id = held("backup")
		n.Run("session=$(ps -o sid= $(cat /tmp/held)); rm /tmp/held; pkill -9 -s $session")
		s.ends(id, runs.Failed, "No backup of /srv/photos")
		s.night(runs.Succeeded)
		n.Run(somePhotos)
		s.night(runs.Succeeded)
		s.night(runs.Succeeded)

		// A week has passed, so the step may prune after one receipt. Then the first prune is killed.
		tend := nodescript.Load("backup/restic/tend.sh").Command("/var/backups/alsbot", "tag", "run", "", "", "", "", "", "web1", "1")
		prune := append([]string{"RESTIC_REPOSITORY=" + onTheNAS + " RESTIC_PASSWORD=" + resticPassword}, tend...)
		s.byHand("restic forget $(restic snapshots --json | grep -o '\"id\":\"[0-9a-f]*' | cut -b 7- | head -n 1)")
		if said := n.Run(`line=$1; shift; printf '%s\n' "$line" | "$@"`, prune...); strings.Contains(said, "pruned=") {
			s.t.Errorf("it has pruned after a backup that wasn't finished: %s", said)
		}
		n.Run("touch /var/backups/alsbot/web1-srv-photos-run.restic")
		s.intercept("prune", strings.Replace(hold, "-STOP", "-9", 1))
		if said, err := n.Try(`line=$1; shift; printf '%s\n' "$line" | "$@"`, prune...); err == nil {
			s.t.Errorf("the killed prune has succeeded: %s", said)
		}
		s.night(runs.Succeeded)
		if said := n.Run(`line=$1; shift; printf '%s\n' "$line" | "$@"`, prune...); !strings.Contains(said, "pruned=yes") {
			s.t.Errorf("it hasn't pruned: %s", said)
		}
		s.equal("the MiB in the repository", n.Run("echo $(($(cat "+onTheNAS+"/data/*/* | wc -c) >> 20))"), "6")
		s.quietly("backups rehearse latest")

		// The connection breaks in one forget, and the script dies after the next.
		s.intercept("forget", "echo 'Fatal: connection reset by peer' >&2; exit 1")
		s.night(runs.Succeeded, "couldn't remove old snapshots.*connection reset")
		s.intercept("forget", `$real "$@"; rm /usr/local/bin/restic; pkill -9 -f alsbot-restic-ten[d]; exit`)
		s.night(runs.Succeeded)
		if s.night(runs.Succeeded).Verdict.Concern {
			s.t.Error("alsbot misses a snapshot that it has forgotten itself")
		}

		s.change(toTheNAS + "sources: [{paths: [/srv/photos]}]")
		s.do("backup", runs.Succeeded, "no longer checks or forgets its snapshots")
		s.quietly("backup")
	})
}

func TestTwoHostsShareARepositoryOverSFTP(t *testing.T) {
	const shared = `restic: {repository: "sftp:nas:/mnt/nas/restic/web1", password: {PASSWORD}}, `
	withEachRestic(t, 2, shared+"sources: [{paths: [/srv], skip_shares: true, incremental: true}]", func(s resticSite) {
		n, other := s.web1, s.Nodes[1]
		s.byHand("restic init")
		sshd := n.Run("sed -n 's/^ListenAddress //p' /etc/ssh/sshd_config.d/bed.conf")
		for _, each := range s.Nodes {
			each.Link("127.0.0.1:2200", n, sshd)
			each.Run(somePhotos + `; mkdir -p /srv/site /root/.ssh; hostname >/srv/site/page
				printf '%s\n' 'Host nas' 'HostName 127.0.0.1' 'Port 2200' 'StrictHostKeyChecking accept-new' >/root/.ssh/config`)
		}
		s.do("backup", runs.Failed, "the repository sftp:nas:.* can't be reached.*Permission denied")
		for _, each := range s.Nodes {
			key := each.Run("ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519; cat /root/.ssh/id_ed25519.pub")
			n.Run(`echo "$1" >>/root/.ssh/authorized_keys`, key)
		}
		// Since OpenSSH 9.8, sshd turns an address away for a while after failed logins. A restart spares the wait.
		n.Run("systemctl restart ssh")
		s.quietly("backup")
		id := ids(s.do("backup --node web1", runs.Succeeded))["/srv"]
		s.quietly("backups rehearse latest")
		s.do("restore "+id+" --node web2", runs.Succeeded, "owners by their numbers")

		// One site is lost, and the other folder of the root stays as it is.
		before := other.Run(photos)
		other.Run("rm -r /srv/photos; echo newer >/srv/site/page")
		s.do("restore latest --node web2 --missing", runs.Succeeded, "Put back 1 folder on web2")
		s.equal("the photos and the page", other.Run(photos)+other.Run("cat /srv/site/page"), before+"newer")

		// The root becomes an archive again, and leaves only the photos to restic.
		s.change(shared + "sources: [{paths: [/srv], skip_shares: true}, {paths: [/srv/photos], incremental: true}]")
		s.quietly("backup")
		s.equal("the archive of the root", other.Run("tar -tf /var/backups/alsbot/*.tar.zst"), "srv/\nsrv/site/\nsrv/site/page")
	})
}

func TestARepositoryInS3(t *testing.T) {
	const key, bucket = "key-of-the-bucket", `restic: {repository: "s3:http://127.0.0.1:8333/photos/{HOST}", password: {PASSWORD}, ` +
		`env: {AWS_ACCESS_KEY_ID: hosts-account, AWS_SECRET_ACCESS_KEY: %s}}, ` + photoTree + ", keep: {last: 1, daily: 0, weekly: 0, monthly: 0}"
	withEachRestic(t, 1, fmt.Sprintf(bucket, key), func(s resticSite) {
		n := s.web1
		n.AddPrograms("seaweedfs", "seaweedfs")
		n.Write("/root/s3.json", `{"identities": [{"name": "hosts", "actions": ["Admin", "Read", "Write", "List"],
			"credentials": [{"accessKey": "hosts-account", "secretKey": "`+key+`"}]}]}`)
		n.Run(somePhotos + `; systemd-run -q --unit s3 /opt/seaweedfs/bin/weed server -ip 127.0.0.1 -dir /mnt/nas -s3 -s3.config /root/s3.json \
			-master.volumeSizeLimitMB 16 -volume.max 20 -volume.minFreeSpace 0`)
		restic := "AWS_ACCESS_KEY_ID=hosts-account AWS_SECRET_ACCESS_KEY=$(grep -o 'key-of[a-z-]*' /root/s3.json) " +
			"restic -r s3:http://127.0.0.1:8333/photos/web1 "
		s.byHand("for try in $(seq 60); do " + restic + "init && exit; sleep 2; done; exit 1")
		for range 3 {
			s.night(runs.Succeeded)
		}
		s.equal("the snapshots", s.byHand(restic+"list snapshots -q --no-lock | wc -l"), "2")
		s.quietly("backups rehearse latest")
		before := n.Run(photos)
		n.Run("rm -r /srv/photos")
		s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 folder")
		s.equal("the tree", n.Run(photos), before)
		s.keepsSecrets(key)
		s.change(fmt.Sprintf(bucket, "a-wrong-key"))
		s.do("backup", runs.Failed, "can't be reached")
	})
}

func TestAServerThatOnlyAppendsIsNamedOnce(t *testing.T) {
	const login = "login-of-the-server"
	const address = "rest:http://web1:" + login + "@127.0.0.1:8000/web1"
	const backup = `restic: {repository: "` + address + `", password: {PASSWORD}}, ` + photoTree
	withEachRestic(t, 1, backup+", keep: {last: 1, daily: 0, weekly: 0, monthly: 0}", func(s resticSite) {
		s.web1.AddPrograms("rclone", "rclone")
		s.web1.Write("/root/rclone.env", "RCLONE_USER=web1\nRCLONE_PASS="+login+"\n")
		s.web1.Run(somePhotos + `; systemd-run -q --unit rest -p EnvironmentFile=/root/rclone.env /opt/rclone/bin/rclone serve restic \
			--append-only --addr 127.0.0.1:8000 /mnt/nas/restic; until bash -c ': >/dev/tcp/127.0.0.1/8000'; do sleep 0.2; done`)
		s.do("backup", runs.Failed, "there is no repository at rest:http://127.0.0.1:8000/web1")
		s.byHand("restic -r " + address + " init")
		s.night(runs.Succeeded)
		s.night(runs.Succeeded)
		s.night(runs.Succeeded, "a server that only appends")
		if v := s.night(runs.Succeeded).Verdict; v.Concern {
			s.t.Error("the fourth night has a warning")
		}
		s.equal("the snapshots", s.snapshots(), "4")
		s.keepsSecrets(login)
	})
}

func TestStacksComeBackFromRestic(t *testing.T) {
	sweep.Nightly(t)
	s := resticSite{site: newStackSite(t, "sources: ["+onlyConfig+"]"), keys: t.TempDir(), copies: encryptedCopies(t)}
	n := s.web1
	s.setPassword(resticPassword)
	s.addRestic(n, "debian")
	s.byHand("mkdir -p /mnt/nas; mount -t tmpfs nas /mnt/nas; restic init")
	s.Reconfigure(withDocker(1, strings.Replace(toTheNAS, "{PASSWORD}", "file:"+s.keys+"/restic_password", 1)+
		"sources: [{compose: all, incremental: true}], "+s.copies))
	before := n.DataOfStacks()
	s.ends(runs.NewID(s.do("backup", runs.Succeeded, `stack shop +verified.* in restic`).ID+"/backups fetch"), runs.Succeeded)
	s.do("backups rehearse latest", runs.Succeeded, `stack blog +restic has read all data`)
	s.wipe()
	s.follow(s.do(lacksOnWeb1, runs.Unconfirmed, "until their containers exist: 1 volume and 3 databases"))
	n.AwaitStacks()
	s.follow(s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 volume and 3 databases"))
	s.equal("what the applications see", n.DataOfStacks(), before)
}
