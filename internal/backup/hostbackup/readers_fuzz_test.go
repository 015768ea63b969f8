package hostbackup

import (
	"encoding/hex"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
)

func checkPrintable(t *testing.T, texts ...string) {
	t.Helper()

	for _, text := range texts {
		if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Errorf("%q isn't printable", text)
		}
	}
}

// factsOfAHost is what the scripts print about a host with a database server and a stack.
const factsOfAHost = `server=postgresql 15/main online 1000
version=15.8
database=73686f70 true
tables=73686f70 3 120 1790000000
directory=/var/lib/postgresql/15/main
stored=yes
volume=/var/lib/docker/volumes/shop_db/_data
owner=shop db
network=shop_default shop
container=/shop-db-1 c1 mariadb:11 running 2026-11-03T10:00:00Z
stack=shop db False /srv/shop
joined=shop_default
mount=/var/lib/docker/volumes/shop_db/_data /var/lib/mysql volume true
mount=/srv/shop/uploads /uploads bind true
stackfile=shop compose /srv/shop/compose.yaml
stackfile=shop env /srv/shop/.env
server=mariadb docker/shop-db-1 online 1000
process=mariadbd /shop-db-1 /var/lib/mysql
service=wiki.service /opt/wiki
place=/srv/shop/compose.yaml /srv/shop/compose.yaml data
place=/srv/shop/uploads /mnt/uploads share
place=/opt/wiki /opt/wiki data
placed=yes
real=/var/backups/alsbot
`

// FuzzFacts feeds the survey, the inspection and the list of stacks. An answer that didn't reach its end never counts as complete.
func FuzzFacts(f *testing.F) {
	f.Add(factsOfAHost+"complete=yes\n", "started=ann /home/ann -\nprofile=tools db\nunset=TAG\n")
	f.Add(factsOfAHost+"refusal=Access denied\ndocker=silent\n", "refused=15\n")
	f.Add("server=mysql - online 5\nversion=5.5.62\nproblem=sudo\ncomplete=yes\n", "")

	f.Fuzz(func(t *testing.T, output, startOutput string) {
		res := probeInspect.Probe("db1", []string{"true"}).Result()
		res.Output = []byte(output)
		isFinished := readFacts(res).isComplete

		survey := readSurvey(res)
		checkPrintable(t, survey.WhyIncomplete)
		if isWhole := isFinished && len(survey.Items) <= coverage.MaxItems; !isWhole && survey.WhyIncomplete == "" {
			t.Errorf("a survey of %d items counts as complete", len(survey.Items))
		}

		h := readHost(model.Cluster{BackupDir: "/var/backups/alsbot"}, "db1", model.Results{res})
		checkPrintable(t, h.blocker.why, h.blocker.fix.Text)
		if isUsable := isFinished && path.IsAbs(h.dir); !isUsable && !h.blocker.isSet() {
			t.Errorf("the host would be backed up to %q", h.dir)
		}
		for _, s := range h.servers {
			checkPrintable(t, s.Name(), s.blocker.why, s.blocker.fix.Text)
		}

		stacks, _ := ReadStacks(res)
		for _, s := range stacks {
			if !source.IsContainerName(s.Name) {
				t.Errorf("a stack has the name %q", s.Name)
			}
			if s.StartCommand == nil {
				continue
			}

			project, _ := s.Started(model.Result{Output: []byte(startOutput)})
			command := project.Command(s.Name, false, project.Up("-d")...)
			if !slices.Contains(command, project.Files[0]) {
				t.Errorf("%q lacks the stack's first file", command)
			}
		}
	})
}

// FuzzRestic checks that a repository counts as checked, or as damaged, only if the script says so.
func FuzzRestic(f *testing.F) {
	f.Add("repository=5c1f\nsnapshots=0123456789abcdef fedcba9876543210\nchecked=yes\n", false)
	f.Add("repository=5c1f\nsnapshots=0123456789abcdef\nproblem=restic-check\nrestic=Fatal: repository contains errors\n", true)
	f.Add("problem=restic-open\nrestic=Warning: slow\nrestic=Fatal: wrong password or no key found\n", false)
	f.Add("problem=restic-install\nwhy=E: \x1b[31mUnable to locate package restic\n", false)

	repo := repository{cluster: "web", host: "db1", address: "/mnt/nas/restic"}
	f.Fuzz(func(t *testing.T, output string, isCut bool) {
		res := stepCheckRepository.Probe("db1", []string{"true"}).Result()
		res.Output, res.Cut = []byte(output), isCut
		seen := model.KeyValues(res.Output)

		check := repo.readCheck(model.Plan{}, "db1", model.Results{res})
		checkPrintable(t, check.why.why, check.why.fix.Text)
		if hasPassed := seen["checked"] != ""; hasPassed == check.why.isSet() {
			t.Errorf("the check has the values %q, and the blocker %q", seen, check.why.why)
		}
		if check.isDamaged && seen["problem"] != "restic-check" {
			t.Errorf("the problem %q counts as damage", seen["problem"])
		}
		if isCut && check.snapshots != nil {
			t.Error("a list that was cut would make the other snapshots look forgotten")
		}
	})
}

// FuzzNotesAndLayout feeds the readers of what a backup records, and of what a restore finds on the host.
func FuzzNotesAndLayout(f *testing.F) {
	f.Add("top=1 2f737276\nplace=/srv divided 2 10 /\nothers=/srv 3\nplace=/srv/a%20b d 5 900 /srv 12-1790000000\n" +
		"parent=/srv 0:0 755 root:root\nuser=33 www-data\nlisted=empty 1\noverrun=shop-db-1 4500\n")
	f.Add("note=link /srv/a -> /mnt/a\nnote=torn /srv/a.db\nmore=torn 4\nnote=new-kind x\nlive=mariadb container:shop-db-1 /srv/db\n")
	f.Add("spot=/srv/a empty / 2f 0 0\nsize=/srv/a 0 0 12-1790000000\nfree=2f 9000\nstopped=shop-db-1\ndockerroot=/var/lib/docker\n")
	f.Add("overrun=shop-db-1 -4500\n")
	f.Add("note=torn /srv/a.db\nmore=torn -4\n")

	work := model.SeriesWork{Part: source.Part{Kind: source.Paths, Paths: []string{"/srv"}}}
	f.Fuzz(func(t *testing.T, output string) {
		res := model.Result{Output: []byte(output)}

		notes := readNotes(res)
		noteListedPaths(&notes, work.Part.Paths, res)
		for _, note := range notes {
			checkPrintable(t, note.String())
		}
		checkAcceptedGaps(t, notes)

		places, _ := readPlaces(work, res.Output, model.Cluster{})
		isRead := map[string]bool{}
		for _, place := range places {
			if isRead[place.Path] || !isListable(place.Path) {
				t.Errorf("%q is among the places %v", place.Path, places)
			}
			isRead[place.Path] = true
		}

		if users := readUsers(res, source.Paths); len(users) > source.MaxUsers {
			t.Errorf("the layout has %d users", len(users))
		}
		for name, enough := range readOverruns(res) {
			if enough <= 0 {
				t.Errorf("a pause of %s would be enough for %q", enough, name)
			}
		}

		found := len(readParents(res, source.Paths)) + len(readLiveServers(res.Output)) + len(readLiveTargets(res.Output).at)
		if lines := strings.Count(output, "\n") + 1; found > lines {
			t.Errorf("%d lines describe %d things", lines, found)
		}
	})
}

// checkAcceptedGaps checks that a gap stays one until somebody accepts it, and no longer.
func checkAcceptedGaps(t *testing.T, notes source.Notes) {
	t.Helper()

	ignoresNothing := func(string) bool { return false }
	if gaps := notes.MarkIntended(nil, ignoresNothing).Gaps(); len(gaps) != len(notes.Gaps()) {
		t.Errorf("nobody accepted a gap of %v, and %v remain", notes, gaps)
	}

	accepted := source.AcceptedGaps{}.With(notes.Gaps())
	for _, gap := range notes.MarkIntended(accepted, ignoresNothing).Gaps() {
		if gap.CanBeAccepted() {
			t.Errorf("%+v is still a gap after it was accepted", gap)
		}
	}
}

// FuzzNamePattern checks that the patterns of `backups find` and of --file have no syntax from what was typed, and match that text.
func FuzzNamePattern(f *testing.F) {
	for _, typed := range []string{"invoice", "2026 *.pdf", "Straße/Käse", "Ka\u0308se", "Ann's (1)?{2}", "(?{ exit })", "* /", "sss"} {
		f.Add(typed)
	}

	f.Fuzz(func(t *testing.T, typed string) {
		const maxTyped = 300
		if len(typed) > maxTyped || !utf8.ValidString(typed) { // The parser of commands refuses such a text.
			return
		}

		checkMatches(t, strings.ReplaceAll(spellings(typed), anyQuotes, ""), typed)

		pattern, err := readNamePattern([]string{typed})
		if err != nil {
			return
		}

		words := strings.Fields(strings.ReplaceAll(typed, "*", " "))
		parts := strings.Split(pattern.perl, " ")
		if len(parts) != len(words) {
			t.Fatalf("%q has the pattern %q", typed, pattern.perl)
		}
		for i, word := range words {
			checkMatches(t, parts[i], norm.NFC.String(word))
		}
	})
}

// onlyAlternatives matches a pattern that consists of literal bytes and of alternatives between them.
var onlyAlternatives = regexp.MustCompile(`^([A-Za-z0-9|)]|\\x[0-9a-f]{2}|\(\?:)*$`)

// checkMatches checks that a Perl pattern for bytes matches a whole name.
func checkMatches(t *testing.T, pattern, name string) {
	t.Helper()

	if !onlyAlternatives.MatchString(pattern) {
		t.Fatalf("%q has the pattern %q", name, pattern)
	}

	// Go matches characters, so each byte becomes the character with its number.
	var characters []rune
	for _, b := range []byte(name) {
		characters = append(characters, rune(b))
	}

	isMatch, err := regexp.MatchString("^(?:"+pattern+")$", string(characters))
	if err != nil || !isMatch {
		t.Errorf("%q doesn't match %q (%s): %v", pattern, name, hex.EncodeToString([]byte(name)), err)
	}
}
