//go:build full

package databases

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// newTwoHosts starts two hosts with photos, and gives both the guide's config.
func newTwoHosts(t *testing.T) resticSite {
	t.Helper()
	s := newResticSite(t, "debian", 2, strings.Replace(ofTheGuide(t), "on: web1, ", "", 1))
	for _, n := range s.Nodes {
		n.Run(somePhotos+`; RESTIC_PASSWORD=$1 restic --no-cache -r "/mnt/nas/restic/$2" init`, resticPassword, n.Name)
	}
	return s
}

func TestTwoHostsWithTheirOwnRepositoriesComeBack(t *testing.T) {
	s := newTwoHosts(t)
	for night := range 2 {
		if s.night(runs.Succeeded, "2 of 2 backups verified").Verdict.Concern {
			t.Errorf("night %d has a warning", night)
		}
	}
	s.quietly("backups rehearse latest")

	for _, n := range s.Nodes {
		before := n.Run(photos)
		n.Run("rm -r /srv/photos")
		s.do("restore latest --missing --node "+n.Name, runs.Succeeded, "Put back 1 folder")
		s.equal("the photos of "+n.Name, n.Run(photos), before)
	}
}

func TestTwoHostsOnTheirBadNights(t *testing.T) {
	sweep.Nightly(t)
	s := newTwoHosts(t)
	n := s.web1

	// alsbot is killed while web1 is still at work. The check waits for that backup all the same.
	s.intercept("backup", "touch /tmp/held; until test -e /tmp/go; do sleep 0.1; done")
	id := s.Ask("backup")
	s.Until(id, func(runs.Run) bool { return n.Has("/tmp/held") })
	s.Kill()
	s.Restart()
	n.Run("touch /tmp/go")
	s.ends(id, runs.Succeeded, "2 of 2 backups verified")

	// The file server goes away between the snapshot and its check.
	s.intercept("list", `$real "$@"; rm /usr/local/bin/restic; mv /mnt/nas/restic /mnt/nas/away; exit`)
	s.night(runs.Failed, "No backup of /srv/photos on web1.*didn't open afterwards", "1 of 2 backups verified")
	s.says("web1 can't open .* backups take --node web1 @web", "problems")
	s.says("the last backup of /srv/photos on web1 is suspect", "problems")
	n.Run("mv /mnt/nas/away /mnt/nas/restic")
	s.do("backups take --node web1", runs.Succeeded, "1 earlier backup is no longer suspect")
	s.says("^No problem", "problems")

	// A dead host costs only its own backup.
	s.Nodes[1].Run("systemctl stop ssh; pkill -9 sshd || true")
	s.do("backup", runs.Failed, "No backup of .* on web2", "1 of 2 backups verified on web1")
}

// 1.6.0 listed a repository while the backup was still at work, and called the new snapshot lost.
func TestSnapshotsThatWereWronglyCalledLostCountAgain(t *testing.T) {
	sweep.Nightly(t)
	s := newTwoHosts(t)
	n := s.web1
	s.BeginAs(hostbot.Released(t, "216014b9"))
	s.intercept("backup", "sleep 5")
	firstNight := s.do("backup", runs.Failed, "the repository has lost its snapshot")
	photo := n.Run("md5sum /srv/photos/1.jpg; rm /srv/photos/1.jpg")
	s.do("backup", runs.Failed, "the repository has lost its snapshot")

	s.Become(hostbot.Program(t))
	if s.night(runs.Succeeded, "web1 has passed its check, so 2 earlier backups are no longer suspect").Verdict.Concern {
		t.Error("the first night has a warning")
	}
	listed := s.do("backups --node web1", runs.Succeeded)
	if strings.Count(listed.Verdict.Report, " verified ") != 3 || listed.Verdict.Concern {
		t.Error("web1 should have three verified backups, and nothing wrong")
	}
	s.says("^No problem", "problems")
	// On web2, the early check of 1.6.0 may have locked the backup out.
	s.do("backups fetch "+firstNight.ID, runs.Succeeded, "Fetched [12] backup")

	s.follow(s.do("restore latest --file /srv/photos/1.jpg --node web1", runs.Succeeded))
	s.equal("the photo that only the first night has", n.Run("md5sum /srv/photos/1.jpg"), photo)
}

// startJobs lets folders come and go in /srv/photos/jobs, as a queue does. Some names come back, and one isn't UTF-8.
func startJobs(n *hostbed.Node) {
	n.Write("/root/jobs.pl", `use File::Path;
		for (my $n = 0; ; $n++) {
			for my $name ($n, "slot" . $n % 5, "caf\xe9 \"&\" $n") {
				my $job = "/srv/photos/jobs/$name";
				mkpath "$job/work";
				open my $file, ">", "$job/work/$_" for 1 .. 5;
				push @jobs, $job;
			}
			rmtree shift @jobs while @jobs > 12;
		}`)
	n.Run("systemd-run -q --unit jobs perl /root/jobs.pl; until test -e /srv/photos/jobs; do sleep 0.1; done")
}

func TestFoldersThatComeAndGoFailNoBackup(t *testing.T) {
	withEachRestic(t, 1, toTheNAS+photoTree, func(s resticSite) {
		n := s.web1
		n.Run(somePhotos)
		s.byHand("restic init")
		startJobs(n)

		// The wrapper keeps restic's errors, so that the test knows that folders have vanished.
		s.intercept("backup", `$real "$@" 2>/tmp/errors; status=$?; tee -a /root/errors </tmp/errors >&2; exit $status`)
		for range 5 {
			s.quietly("backup")
		}
		n.Run("grep -q archival /root/errors")
		s.equal("the snapshots", s.snapshots(), "5")

		// A folder that is there, and can't be read, is a gap.
		s.Publish(hostbed.Main, n.DebianUpdates(*suite, "strace")...)
		n.Run("apt-get update; apt-get install -y strace; mkdir /srv/photos/album; touch /srv/photos/album/cover; sleep 1")
		s.intercept("backup", `exec strace -qq -f -o /dev/null -P /srv/photos/album -e inject=getdents64:error=EIO $real "$@"`)
		s.do("backup", runs.Unconfirmed, `restic couldn't read: /srv/photos/album\.`)

		// tar takes the same tree.
		s.change(toTheNAS + "sources: [{paths: [/srv/photos]}]")
		for range 5 {
			s.do("backup", runs.Succeeded)
		}
	})
}

// restic 0.12.1, which Ubuntu 22.04 has, prints its progress in spite of --quiet. The wrapper prints as much as it does for 20,000 files.
func TestTheProgressOfResticTakesNoRoomOnTheHost(t *testing.T) {
	withEachRestic(t, 1, toTheNAS+photoTree, func(s resticSite) {
		s.web1.Run(somePhotos + "; mount -t tmpfs -o size=5m,mode=755 small /var/backups")
		s.byHand("restic init")

		const (
			progress = `{"message_type":"status","percent_done":0.5,"total_files":20000,"current_files":["/srv/photos/1.jpg"]}`
			vanished = `{"message_type":"error","error":{},"during":"archival","item":"/srv/photos/job%g"}`
		)
		s.intercept("backup", fmt.Sprintf(`yes '%s' | head -n 300000 || exit; seq -f '%s' 100000 >&2 || exit; $real "$@" && exit 3`,
			progress, vanished))
		s.do("backup", runs.Succeeded, "3 files, .* in restic, 100000 changed meanwhile")
	})
}

func TestAForgottenSnapshotAndALostRepository(t *testing.T) {
	withEachRestic(t, 1, toTheNAS+"sources: [{paths: [/srv], skip_shares: true, incremental: true}]", func(s resticSite) {
		n := s.web1
		n.Run(somePhotos + "; mkdir /srv/site; echo page >/srv/site/page")
		s.byHand("restic init")
		s.quietly("backup")
		n.Run("echo second >/srv/photos/night")
		older := ids(s.do("backup", runs.Succeeded))["/srv"]
		before := n.Run(photos)

		// The newest snapshot has other folders than the one before it.
		n.Run("echo third >/srv/photos/night; mv /srv/site /srv/shop")
		s.do("backup", runs.Succeeded)
		s.byHand("restic forget latest")
		n.Run("rm -r /srv/photos")

		s.do("restore latest --of /srv", runs.Failed, "is no longer in", "restore "+older)
		s.do(lacksOnWeb1, runs.Succeeded, "Put back 2 folders", "The newest backup of /srv is no longer in")
		s.equal("the photos and the page", n.Run(photos)+n.Run("cat /srv/site/page"), before+"page")
		s.do("backup", runs.Succeeded, "1 backup of web1 is missing")
		s.byHand("restic forget latest")
		s.do("backups rehearse latest", runs.Failed, "no longer in")

		// A missing snapshot is no reason to accept another repository.
		s.byHand("mv /mnt/nas/restic /mnt/nas/away; restic init")
		s.do("backup", runs.Failed, "isn't the one that has the earlier backups")
		n.Run("rm -r /mnt/nas/restic; mv /mnt/nas/away /mnt/nas/restic")
		s.do("backup", runs.Succeeded)
	})
}

func TestARepositoryThatARehearsalMissesIsNotGood(t *testing.T) {
	withEachRestic(t, 1, toTheNAS+photoTree, func(s resticSite) {
		n := s.web1
		n.Run(somePhotos)
		s.byHand("restic init")
		s.night(runs.Succeeded)
		s.says("BACKUP OK", "nagios", "backup")

		n.Run("mv /mnt/nas/restic /mnt/nas/away")
		s.do("backups rehearse latest", runs.Failed, "there is no repository")
		listed := s.do("backups", runs.Succeeded, "/srv/photos on web1: .* out of reach", "MiB +unreachable")
		if !slices.ContainsFunc(listed.Verdict.Screen, func(row model.Line) bool { return row.Icon == model.IconBad && row.Head != "" }) {
			s.t.Errorf("the list doesn't call the backup bad: %+v", listed.Verdict.Screen)
		}
		s.says("BACKUP CRITICAL.*can't open", "nagios", "backup")
		s.says("can't open "+onTheNAS, "problems")
		s.says("1 cluster needs you.*out of reach", "daily")

		n.Run("mv /mnt/nas/away /mnt/nas/restic")
		s.quietly("backups rehearse latest")
		s.says("BACKUP OK", "nagios", "backup")
		s.quietly("backups")
	})
}
