//go:build full

package databases

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

// find searches the backups, and returns the answer.
func (s site) find(words string, patterns ...string) model.FileSearch {
	s.t.Helper()
	return *s.do("backups find "+words, runs.Succeeded, patterns...).Verdict.Data.Search
}

// unpacked types the command of a version, and returns the contents of all files that it unpacks, in the order of their names.
func (s site) unpacked(version model.FileVersion) string {
	s.t.Helper()
	r := s.do(string(version.Restore), runs.Succeeded)
	return s.web1.Run(`find "/var/backups/alsbot/restored-$1" -type f -print0 | sort -z | xargs -0 cat`, r.ID)
}

// describeVersions returns a line for each file, with the number of backups of each of its versions.
func describeVersions(search model.FileSearch) string {
	var lines []string
	for _, file := range search.Files {
		line := fmt.Sprintf("%q gone=%t", file.Path, file.IsGone)
		for _, version := range file.Versions {
			line += fmt.Sprintf(" %d", len(version.Backups))
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// findsOlderVersions takes three backups of /srv/photos, in which one file changes and another is deleted, and gets both back.
func (s site) findsOlderVersions() {
	n := s.web1
	n.Run("mkdir -p /srv/photos/2026; cd /srv/photos/2026; echo old >'Invoice 7.pdf'; echo lost >invoice-8.pdf; echo other >letter")
	s.do("backup", runs.Succeeded)
	s.do("backup", runs.Succeeded)
	time.Sleep(time.Second) // --before takes whole seconds.
	mishap := time.Now().UTC().Format(time.RFC3339)
	n.Run("cd /srv/photos/2026; echo new >'Invoice 7.pdf'; rm invoice-8.pdf")
	s.do("backup", runs.Succeeded)

	found := s.find("invoice", "2 files match .invoice. in 3 backups")
	s.equal("the versions", describeVersions(found), `"/srv/photos/2026/invoice-8.pdf" gone=true 2
"/srv/photos/2026/Invoice 7.pdf" gone=false 1 2`)
	s.equal("the deleted file", s.unpacked(found.Files[0].Versions[0]), "lost")
	s.equal("the older version", s.unpacked(found.Files[1].Versions[1]), "old")
	if versions := found.Files[1].Versions; !versions[0].IsLive || versions[1].IsLive {
		s.t.Errorf("the wrong version counts as the live one: %+v", versions)
	}

	earlier := `restore latest --file "/srv/photos/2026/Invoice 7.pdf" --before ` + mishap
	s.equal("the version before the mishap", s.unpacked(model.FileVersion{Restore: model.Typed(earlier)}), "old")
}

// findsOddNames searches for files whose names are awkward, and types the command of each.
func (s site) findsOddNames() {
	names := map[string]string{ // by the pattern
		`*-rf`: "-rf", `[1]?`: `a\n[1]?`, "star": "a*star", "KÄSE 9": "Ann’s Ka\u0308se 9\u202fAM.png", "$(id)": `$(id) 'x' "y" !`,
		"tick": "`tick`", "channel": "<!channel>", "lines": "two\nlines", "grüß": "gr\xfc\xdfe", "blanks": "two  blanks", "amp": "a&amp;b",
	}
	for _, name := range names {
		s.web1.Run(`d=$(mktemp -d /srv/photos/XXXXXX.0); printf %s "$1" | md5sum >"$d/$1"`, name)
	}
	s.do("backup", runs.Succeeded)

	for pattern, name := range names {
		found := s.find(pattern, "1 file matches")
		s.equal(name, s.unpacked(found.Files[0].Versions[0]), s.web1.Run(`printf %s "$1" | md5sum`, name))
		if found.Files[0].IsGone {
			s.t.Errorf("%q counts as deleted", name)
		}
	}
}

func TestAPartOfANameBringsAnOlderVersionBack(t *testing.T) {
	sweep.Slow(t)
	s := newSite(t, 1, "band: 0.000001, sources: [{paths: /srv/photos}]")
	s.findsOlderVersions()
	s.says(`"restore": *"restore \w+ --file /srv/photos/2026/letter @web"`, "find", "lett", "--json")
}

func TestFindTakesNamesAsText(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "sources: [{paths: [/srv/photos, /srv/current]}]")
	s.web1.Run(`mkdir -p /srv/photos/many /data/v1; ln -s /data/v1 /srv/current; echo linked >/data/v1/notes
		ln /data/v1/notes /data/v1/twin; cd /srv/photos/many; touch $(seq -f %g.jpg 300)`)
	s.findsOddNames()

	s.equal("a file behind a link", s.unpacked(s.find("current/notes").Files[0].Versions[0]), "linked")
	s.equal("a hard link", s.unpacked(s.find("twin").Files[0].Versions[0]), "linked")
	s.unpacked(s.find("many", "1 file matches").Files[0].Versions[0])

	s.web1.Run("rm /srv/photos/many/99.jpg")
	s.equal("the first of many", string(s.find("*.jpg", "More than 50 files", "narrow").Files[0].Path), "/srv/photos/many/99.jpg")
	s.find(`^\d+`, "No file matches", `Only \* stands`)
	s.do("backups find *", runs.Failed, "every file")
}

func TestFindSaysWhatItCouldNotSearch(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "band: 0.000001, sources: [{paths: /srv/up}], "+encryptedCopies(t))
	n := s.web1
	n.Run("mkdir /srv/up; cd /srv/up; head -c 1M /dev/urandom >film; echo first >photo")
	first := ids(s.do("backup", runs.Succeeded))["/srv/up"]
	s.do("backups fetch "+first, runs.Succeeded)
	n.Run("rm /srv/up/photo /var/backups/alsbot/web1-*")
	s.do("backups find photo", runs.Failed, "No backup could be searched", "the archive is missing", "backups verify "+first)

	s.do("backups verify "+first, runs.Failed)
	s.do("backup", runs.Succeeded)
	s.find("photo", "that alsbot could search", "only a copy is left", "--copies")
	s.equal("the file from the copy", s.unpacked(s.find("photo --copies", "in 2 backups").Files[0].Versions[0]), "first")

	n.Run("printf damage | dd of=$(ls /var/backups/alsbot/web1-*) bs=1 seek=500000 conv=notrunc status=none")
	s.find("film --copies", "1 backup of web1, because the archive is damaged")
}

func TestFindWorksOnRestic(t *testing.T) {
	sweep.Nightly(t)
	for _, version := range []string{"debian", "current"} {
		t.Run(version, func(t *testing.T) {
			s := newResticSite(t, version, 1, "band: 0.000001, "+ofTheGuide(t))
			s.byHand("restic init")
			s.findsOlderVersions()
			s.findsOddNames()

			s.byHand(`restic forget $(restic list snapshots -q | head -1)`)
			s.find("letter", "1 backup of web1, because the snapshot is no longer")
			s.web1.Run("umount /mnt/nas")
			s.do("backups find letter", runs.Failed, "No backup could be searched", "repository")
		})
	}
}
