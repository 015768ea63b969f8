package releases

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/machine"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// A release has left a host broken by an update. Today's alsbot knows what that host has lost, which version is suspect, where the old
// packages are, and which backups exist.
func TestTheWayBackOutlastsAnUpgrade(t *testing.T) {
	sweep.Slow(t)
	withHosts := slices.DeleteFunc(allReleases(t), func(release string) bool { return !hasHosts(t, release) })
	if len(withHosts) == 0 {
		t.Fatal("no fixture has plain hosts")
	}
	for _, release := range withHosts {
		t.Run(release, func(t *testing.T) {
			s := play(t, release)
			s.hasBaselineAndKeptPackages()
			s.start()
			status, _ := s.cli("do", "status @web")
			undo := regexp.MustCompile(`os undo \w+ (nginx )?--node web1 @web`).FindString(status)
			if undo == "" {
				t.Fatalf("status offers no undo:\n%s", status)
			}
			s.onWeb(undo, "succeeded", "nginx runs again")
			s.onWeb("os patch", "succeeded", "nginx 2 is held back")
			s.onWeb("os undo "+s.runThat("os patch @web", "succeeded")+" openssl --node web2", "succeeded", "openssl 1 back on web2")
			s.hasVersions("web1", "nginx 1, openssl 2")
			s.hasVersions("web2", "nginx 1, openssl 1")

			backups, _ := s.cli("do", "backups @web")
			for host := range s.Web.Addresses() {
				if !regexp.MustCompile(host + ` +/srv/shop .*verified`).MatchString(backups) {
					t.Errorf("the series of %s is missing:\n%s", host, backups)
				}
			}
			s.onWeb("restore latest --of /srv/shop --node web3", "succeeded", "/srv/shop")
		})
	}
}

// Release 1.6.0 has written plain copies, and its config says nothing about encryption.
func TestPlainCopiesOutlastAnUpgrade(t *testing.T) {
	sweep.Slow(t)
	s := play(t, "1.6.0")
	onlyWarns := func() {
		t.Helper()
		if said, _ := s.cli("check"); !regexp.MustCompile(`warn +clusters [^:]*web[^:]*: the copies in \S+ aren't encrypted`).MatchString(said) {
			t.Errorf("check says:\n%s", said)
		}
	}
	onlyWarns()
	s.start()
	onlyWarns()

	copies := func(ending string) int {
		files, _ := filepath.Glob(s.path("copies/alsbot-backup-web-*" + ending))
		return len(files)
	}
	stored, _ := s.cli("do", "backups --of /srv/shop --node web3 @web")
	old := regexp.MustCompile(`(?m)^\W*([a-z0-9]{10}) `).FindStringSubmatch(stored)
	plainCopies := func() int { return copies("gz") + copies(".zst") }
	before := plainCopies()
	if old == nil || before == 0 {
		t.Fatalf("the fixture has %d copies, and these backups:\n%s", before, stored)
	}
	s.onWeb("backup --node web2", "succeeded", "verified")
	s.await("another plain copy", func() bool { return plainCopies() > before })

	s.editConfig("[/srv/shop]}], fetch:",
		scene.WithAgeKey(`[/srv/shop]}], age_recipients: [age1…], age_identity: "file:/etc/alsbot/backup.key", fetch:`))
	s.succeeds("reload")
	s.onWeb("backup --node web2", "succeeded", "verified")
	s.await("an encrypted copy", func() bool { return copies(".age") > 0 })

	s.check(os.RemoveAll(s.Web.Path("web3", "/var/backups/alsbot")))
	s.onWeb("restore "+old[1], "succeeded", "/srv/shop")
}

// newWiki is the version of the image that the fixtures with stacks have installed on web1, and have taken back on web2.
const newWiki = "2.5.0"

// Release 2.0.0 has left a mute, an image that is held back, an old image for an undo, and encrypted copies.
func TestImagesAndEncryptedCopiesOutlastAnUpgrade(t *testing.T) {
	sweep.Slow(t)
	s := play(t, "2.0.0")
	s.start()

	if problems, _ := s.cli("problems"); !regexp.MustCompile(`web3 is muted`).MatchString(problems) {
		t.Errorf("the mute is missing:\n%s", problems)
	}

	if status, _ := s.cli("do", "stacks status --node web2 @web"); !strings.Contains(status, "held back") {
		t.Errorf("the image isn't held back:\n%s", status)
	}

	s.onWeb("os undo "+s.runThat("os patch @web", "failed")+" --node web1", "succeeded", "nginx runs again")
	s.onWeb("stacks undo "+s.runThat("stacks update @web", "succeeded")+" --node web1", "succeeded", scene.FirstWiki)

	s.check(os.RemoveAll(s.Web.Path("web3", "/var/backups/alsbot")))
	s.onWeb("restore latest --of /srv/shop --node web3", "succeeded", "/srv/shop")
}

// hasBaselineAndKeptPackages looks for the broken host's state in the store, with today's migrations and types.
func (s *stage) hasBaselineAndKeptPackages() {
	s.t.Helper()
	for _, raw := range s.migrated(s.path("alsbot.db"))["machines.states"] {
		var state machine.State
		s.check(json.Unmarshal(raw, &state))
		if state.Left.Baseline != nil && strings.Contains(fmt.Sprint(*state.Left.Baseline), "nginx") && len(state.Kept) >= 2 {
			return
		}
	}
	s.t.Error("no host has a baseline with nginx, and the packages that two updates have kept")
}

// onWeb runs a command on @web, with approval if it needs one. It has to end in a state, and with some words.
func (s *stage) onWeb(command, state, words string) {
	s.t.Helper()
	id := s.say(scene.Ann, scene.Web, "/als "+command)
	if s.reaches(id, "awaiting_approval", state).State != state {
		s.approve(id)
	}
	if r := s.reaches(id, state); !strings.Contains(r.Trouble+r.Verdict.Summary, words) {
		s.t.Errorf("%s doesn't say %q: %s%s", command, words, r.Trouble, r.Verdict.Summary)
	}
}

func (s *stage) hasVersions(host, want string) {
	s.t.Helper()
	packages, err := s.Web.Packages(host)
	s.check(err)
	slices.SortFunc(packages, func(a, b node.Package) int { return strings.Compare(a.Name, b.Name) })
	var versions []string
	for _, p := range packages {
		versions = append(versions, p.Name+" "+p.Installed)
	}
	if got := strings.Join(versions, ", "); got != want {
		s.t.Errorf("%s has %s, and should have %s", host, got, want)
	}
}
