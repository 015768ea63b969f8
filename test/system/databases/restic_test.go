//go:build full

package databases

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// These tests run the real restic: Debian's, and the current one of conda-forge.

const (
	resticPage     = "../../../docs/reference/large-trees.md"
	resticPassword = `a'long'pa$s\word=*`
	onTheNAS       = "/mnt/nas/restic/web1"
	keepThree      = "keep: {last: 3, daily: 0, weekly: 0, monthly: 0}"
)

// resticSite is a site whose hosts have restic, and a file server at /mnt/nas.
type resticSite struct {
	site
	keys, copies, backup string
	hosts                int
}

// newResticSite starts some hosts. backup has more keys of that section, and {PASSWORD} in it stands for the secret.
func newResticSite(t *testing.T, version string, hosts int, backup string) resticSite {
	t.Helper()
	s := resticSite{keys: t.TempDir(), copies: encryptedCopies(t), backup: backup, hosts: hosts}
	s.t = t
	s.setPassword(resticPassword)
	s.site = siteWith(t, s.options(backup))
	for _, n := range s.Nodes {
		n.Run("mkdir -p /mnt/nas /srv/photos; mount -t tmpfs -o size=400m nas /mnt/nas")
		s.addRestic(n, version)
	}
	return s
}

func (s resticSite) addRestic(n *hostbed.Node, version string) {
	if version == "current" {
		n.AddPrograms("restic", "restic=0.18")
		n.Run("ln -s /opt/restic/bin/restic /usr/bin/")
		return
	}
	s.Publish(hostbed.Main, n.DebianUpdates(*suite, "restic")...)
	n.Run("apt-get update; apt-get install -y --no-install-recommends restic")
}

func (s resticSite) setPassword(password string) {
	if err := os.WriteFile(filepath.Join(s.keys, "restic_password"), []byte(password+"\n"), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s resticSite) options(backup string) hostbot.Options {
	backup = strings.ReplaceAll(backup, "{PASSWORD}", "file:/etc/alsbot/restic_password")
	return options(s.hosts, strings.ReplaceAll(backup, "/etc/alsbot", s.keys)+", "+s.copies)
}

// change gives alsbot other keys for the section backup.
func (s *resticSite) change(backup string) {
	s.backup = backup
	s.Reconfigure(s.options(backup))
}

// ofTheGuide returns the two lines of the guide's page.
func ofTheGuide(t *testing.T) string {
	t.Helper()
	return strings.ReplaceAll(strings.TrimSpace(configOn(t, resticPage, "restic")), "\n", ", ")
}

// byHand runs a command of a person's on web1, who types the password.
func (s resticSite) byHand(command string) string {
	return s.web1.Run(`export HOME=/root RESTIC_PASSWORD=$1 RESTIC_REPOSITORY=`+onTheNAS+`; `+
		strings.TrimPrefix(command, "$ sudo "), resticPassword)
}

func (s resticSite) snapshots() string { return s.byHand("restic list snapshots --no-lock -q | wc -l") }

// awaitIdle waits until every run has ended.
func (s resticSite) awaitIdle() {
	s.t.Helper()
	s.Await("the end of all runs", func() bool {
		return !slices.ContainsFunc(s.Runs(), func(r runs.Run) bool { return !r.State.Final() })
	})
}

// day stands for the hours between two nights, in which alsbot applies retention to the copies. restic forgets a snapshot only after
// the copy of its receipt has gone. A start of alsbot begins that work at once.
func (s resticSite) day() {
	s.t.Helper()
	s.awaitIdle()

	latest := s.Runs()
	i := slices.IndexFunc(latest, followup.IsPrune)
	if i < 0 {
		return
	}
	prune := s.End(latest[i].ID)

	s.Restart()
	for _, removed := range prune.Verdict.Archives {
		s.Await("the removal of the copy of "+removed.Run, func() bool {
			listed := s.End(s.Ask("backups --all"))
			return !strings.Contains(listed.Verdict.Report, removed.Run)
		})
	}
}

// night lets a day pass, has a schedule take one backup, and waits for the copies and for retention on the hosts.
func (s resticSite) night(state runs.State, patterns ...string) runs.Run {
	s.t.Helper()
	s.day()

	o, name := s.options(s.backup), fmt.Sprint("night", time.Now().UnixMilli())
	o.Config = fmt.Sprintf(`schedules: [{name: %s, cluster: web, cron: "%d * * * * *", command: backup}]`, name, (time.Now().Second()+3)%60)
	s.Reconfigure(o)
	var r runs.Run
	s.Await("the backup", func() bool {
		latest := s.Runs()
		i := slices.IndexFunc(latest, func(r runs.Run) bool { return r.By.Source == runs.FromSchedule && r.By.ID == name })
		if i >= 0 {
			r = latest[i]
		}
		return i >= 0
	})
	s.says("paused", "do", "schedule", "pause", name)
	r = s.ends(r.ID, state, patterns...)
	s.awaitIdle()
	return r
}

// keepsSecrets fails the test if some secrets are in the store, in a message, in a journal or in a file of alsbot's on a host.
func (s resticSite) keepsSecrets(secrets ...string) {
	s.t.Helper()
	for _, secret := range append(secrets, resticPassword) {
		for _, place := range s.Having(secret) {
			if !strings.HasSuffix(place, ".yaml") {
				s.t.Errorf("%s has the secret %s", place, secret)
			}
		}
		s.web1.Write("/tmp/secret", secret)
		s.equal("where web1 has "+secret, s.web1.Run(`set +e; journalctl -a | grep -Ff /tmp/secret
			grep -rlFf /tmp/secret /home /var/backups; true`), "")
	}
}

const photos = `cd /srv/photos; find . ! -name lost+found -printf '%p %U:%G %m %n %l\n' | sort; find . -type f | sort | xargs -d '\n' md5sum`

func TestALargeTreeHasTenNightsAndComesBack(t *testing.T) {
	s := newResticSite(t, "debian", 1, ofTheGuide(t)+", "+keepThree)
	n := s.web1
	n.Run(`mount -t tmpfs -o size=60m,mode=755 data /srv; mkdir -p /srv/photos/2026; cd /srv/photos
		for i in $(seq 20); do head -c 2M /dev/urandom >2026/$i.jpg; done; echo one >'p[1].jpg'; echo other >p1.jpg
		ln 2026/1.jpg cover.jpg; ln -s 2026/2.jpg best; chown -R www-data: 2026 'p[1].jpg'; chmod 2750 2026
		mount -t tmpfs -o size=5m,mode=755 small /var/backups`)
	s.night(runs.Failed, "there is no repository at "+onTheNAS)
	s.byHand("test ! -e /mnt/nas/restic; restic init; restic backup --host web1 --time '2020-01-01 00:00:00' /etc/hostname")
	photo := n.Run("md5sum /srv/photos/p?1?.jpg")
	for night := range 10 {
		n.Run(fmt.Sprintf("head -c 100K /dev/urandom >/srv/photos/new%d.jpg", night))
		if night == 8 {
			n.Run("rm '/srv/photos/p[1].jpg'")
		}
		if s.night(runs.Succeeded, `1 of 1 backup verified on web1, 4\d MiB`).Verdict.Concern {
			t.Errorf("night %d has a warning", night)
		}
	}
	s.equal("whether the repository has one tree", n.Run("test $(du -sm /mnt/nas | cut -f 1) -lt 45 && echo yes"), "yes")
	s.equal("somebody else's snapshot", s.byHand("restic snapshots --path /etc/hostname | grep -c 2020-01-01"), "1")
	s.equal("the snapshots: that one, three to keep, and one for the next night", s.snapshots(), "5")
	s.do("backups rehearse latest", runs.Succeeded, "restic has read all data")
	s.do("backups", runs.Succeeded, `/srv/photos +.* 4\d MiB +verified +restored \S+ +restic`, "restic: "+onTheNAS)
	s.follow(s.do("restore latest --file /srv/photos/p[1].jpg", runs.Succeeded, "missing in 2 newer backups"))
	s.equal("the photo", n.Run("md5sum /srv/photos/p?1?.jpg; rm -r /var/backups/alsbot/restored-* '/srv/photos/p[1].jpg'"), photo)
	s.do("restore latest --of /srv/photos", runs.Failed, "has room for", "--missing")
	s.keepsSecrets()

	before := n.Run(photos)
	s.LoseMachine(hostbot.Program(t))
	n.Run(`rm -r /srv/photos /var/backups/alsbot /var/cache/restic "/home/$1/.alsbot"; mv /usr/bin/restic /root`, hostbed.User)
	drill{site: s.site}.recover("Adopted 4 backups")
	s.Restart()
	s.do(lacksOnWeb1, runs.Failed, "restic isn't installed")
	n.Run("mv /root/restic /usr/bin")
	s.do(lacksOnWeb1, runs.Succeeded, "Put back 1 folder on web1")
	s.equal("the tree", n.Run(photos), before)
	s.night(runs.Succeeded)
	s.equal("what is left", n.Run("find /srv /var/backups -maxdepth 2 -name '.alsbot-*'"), "")
}

// withEachRestic runs a nightly test with both versions of restic.
func withEachRestic(t *testing.T, hosts int, backup string, test func(s resticSite)) {
	t.Helper()
	sweep.Nightly(t)
	t.Parallel()
	for _, version := range []string{"debian", "current"} {
		t.Run(version, func(t *testing.T) { test(newResticSite(t, version, hosts, backup)) })
	}
}
