package hostbackup_test

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// folder returns the part for the archive of one path, which had ten files in the directory with the inode 7.
func folder(path string, changes ...func(*source.Subtree)) source.Part {
	place := source.Subtree{Path: path, HasFiles: true, Files: 10, Bytes: 1000, Inode: "7"}
	for _, change := range changes {
		change(&place)
	}
	return source.Part{Kind: source.Paths, Paths: []string{path}, Layout: source.Layout{Places: []source.Subtree{place}}}
}

// planMissingOn plans `restore latest --missing` for a host that prints some lines about its data.
func planMissingOn(t *testing.T, history []backups.Archive, lines string) model.Plan {
	t.Helper()
	r, c := restoreRequest(t, "latest --missing"), clusterWith(history...)
	checks, err := hostbackup.Restore.Checks(r, c)
	if err != nil {
		t.Fatal(err)
	}

	// The host has space, a directory for its backups, and one for the copies that come.
	host := "real=/backups\nlocal=/backups\nroom=900000\nhomeroom=900000\nfree=" + hexOf("/") + " 900000\n" +
		"dir=/backups\nstate=writable\ntarget=absent\ntemp=absent\n"

	var results model.Results
	for _, check := range checks {
		result := check.Result()
		result.Output = []byte(host + lines + "\ncomplete=yes\n")
		results = append(results, result)
	}

	plan, err := hostbackup.Restore.Plan(r, c, results)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func hexOf(name string) string { return hex.EncodeToString([]byte(name)) }

// decisionsOf has a word for each series of a plan: the ID of the backup that is put back, or why none is.
func decisionsOf(plan model.Plan) string {
	var words []string
	for _, work := range plan.Series {
		switch {
		case work.Backup != "":
			words = append(words, work.Backup)
		case work.Skip == model.SkipPresent:
			words = append(words, "present")
		case work.IsSkipped:
			words = append(words, "skipped")
		default:
			words = append(words, "refused")
		}
	}
	return strings.Join(words, " ")
}

func TestWhichDatabasesAreMissing(t *testing.T) {
	const server = "server=postgresql 15/main online 900000\n"
	withShop := server + "database=" + hexOf("shop") + " true\n"
	// counted has the tables and rows of the database shop, and says how long ago it was created. Its backup has 100 rows.
	counted := func(tables, rows, daysAgo int) string {
		return fmt.Sprintf("%stables=%s %d %d %d", withShop, hexOf("shop"), tables, rows, requestTime.AddDate(0, 0, -daysAgo).Unix())
	}
	dump := []backups.Archive{backupOf("older", shop, 3), backupOf("newer", shop, 2)}
	accepted := func(a *backups.Archive) { a.Notes.Add(source.LossAccepted, a.Run) }

	for _, tt := range []struct {
		name    string
		history []backups.Archive
		host    string
		want    string
	}{
		{"it is absent", dump, server, "newer"},
		{"it has no tables", dump, counted(0, 0, 1), "newer"},
		{"it has its data", dump, counted(3, 100, 9), "present"},
		{"it is the old one, with few rows left", dump, counted(3, 1, 9), "present"},
		{"it is new, and has half of the rows", dump, counted(3, 50, 1), "present"},
		{"it is new, and lacks most rows", dump, counted(3, 49, 1), "refused"},
		{"its tables weren't counted", dump, withShop, "refused"},
		{"an earlier load broke off", dump, counted(-1, 0, 1), "refused"},
		{"its server is stopped", dump, "server=postgresql 15/main down 900000", "refused"},
		{"its server is a replica", dump, server + "source=10.0.0.1\nreadonly=yes", "refused"},
		{"its disk is full", dump, "server=postgresql 15/main online 999", "refused"},
		{"its newest backup is suspect", []backups.Archive{dump[0], backupOf("newer", shop, 2, suspect)}, server, "older"},
		{"a backup came after the request", []backups.Archive{dump[0], backupOf("later", shop, -1)}, server, "older"},
		{"its backup is gone", []backups.Archive{backupOf("newer", shop, 2, withoutCopy)}, server, "refused"},
		{"its loss was accepted", []backups.Archive{backupOf("newer", shop, 2, accepted)}, server, "skipped"},
		{"another one has only a damaged backup", []backups.Archive{dump[1], backupOf("wiki", wiki, 2, damaged)}, server, "newer refused"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			checkMissingPlan(t, planMissingOn(t, tt.history, tt.host), tt.want)
		})
	}
}

func TestWhichFoldersAreMissing(t *testing.T) {
	// The fields of a spot are its path, state, mount point and disk, and whether a link leads there.
	const absent, hasFiles = "spot=/srv/shop absent / / 0", "spot=/srv/shop files / / 0\n"
	archive := []backups.Archive{backupOf("older", folder("/srv/shop"), 3), backupOf("newer", folder("/srv/shop"), 2)}
	onItsOwnDisk := folder("/srv/shop", func(p *source.Subtree) { p.Mount = "/srv" })
	lost := folder("/srv/shop", func(p *source.Subtree) { p.Lost = &source.Loss{Backup: "older"} })

	for _, tt := range []struct {
		name    string
		history []backups.Archive
		host    string
		want    string
	}{
		{"it is absent", archive, absent, "newer"},
		{"it is empty", archive, "spot=/srv/shop empty / / 0", "newer"},
		{"an earlier restore broke off", archive, "spot=/srv/shop unfinished / / 0", "newer"},
		{"it has files", archive, hasFiles, "present"},
		{"it is the old one, with few files left", archive, hasFiles + "size=/srv/shop 1 10 7", "present"},
		{"it is new, and has most files", archive, hasFiles + "size=/srv/shop 9 900 8", "present"},
		{"it is new, and lacks most files", archive, hasFiles + "size=/srv/shop 1 10 8", "refused"},
		{"a link leads there", archive, "spot=/srv/shop absent / / 1", "refused"},
		{"its disk is full", archive, absent + "\nfree=" + hexOf("/") + " 999", "refused"},
		{"its disk isn't mounted", []backups.Archive{backupOf("newer", onItsOwnDisk, 2)}, absent, "refused"},
		{"its disk is mounted", []backups.Archive{backupOf("newer", onItsOwnDisk, 2)}, "spot=/srv/shop absent /srv / 0", "newer"},
		{"the newest backup lost it too", []backups.Archive{archive[0], backupOf("newer", lost, 2)}, absent, "older"},
		{"it is /etc", []backups.Archive{backupOf("newer", folder("/etc"), 2)}, "spot=/etc empty / / 0", "skipped"},
		{"the config no longer has it", []backups.Archive{archive[1], backupOf("blog", folder("/srv/blog"), 2)},
			absent + "\nspot=/srv/blog absent / / 0", "newer"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			checkMissingPlan(t, planMissingOn(t, tt.history, tt.host), tt.want)
		})
	}
}

// checkMissingPlan checks the decisions of a plan, and what follows from them: only a backup that comes back needs steps,
// and a refusal is never reported as "nothing to do".
func checkMissingPlan(t *testing.T, plan model.Plan, want string) {
	t.Helper()
	if got := decisionsOf(plan); got != want {
		t.Fatalf("got %q, want %q: %+v", got, want, plan.Series)
	}

	wantStop := want == "refused"
	wantNothing := want == "present" || want == "skipped"
	if _, isStopped := plan.Stopped(); isStopped != wantStop {
		t.Errorf("the plan's findings are %+v", plan.Findings)
	}
	if hasNothingToDo := plan.Nothing != ""; hasNothingToDo != wantNothing {
		t.Errorf("the plan has nothing to do: %q", plan.Nothing)
	}
	if hasSteps := len(plan.Steps) > 0; hasSteps == (wantStop || wantNothing) {
		t.Errorf("the plan has %d steps", len(plan.Steps))
	}
}
