package recovery_test

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"alsbot/app"
	"alsbot/app/recovery"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/housekeeping/snapshots"
	"alsbot/store"
	"alsbot/store/installation"
)

// site is a new machine with a config, and the location that has outlasted the old one. No node answers, because none has a key.
type site struct {
	t        *testing.T
	cfg      *config.Config
	location offsite.Location
	key      *age.X25519Identity
}

// killsOneCheck is a file beside a store. The next check of a snapshot for that store removes the file, and is killed.
const killsOneCheck = "killed"

func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Remove(filepath.Join(os.Args[3], "../..", killsOneCheck+".lock")) == nil {
		fmt.Println("reading")
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}
	store.CheckMain()
	m.Run()
}

func newSite(t *testing.T) site {
	t.Helper()
	t.Parallel()
	s := site{t: t}
	dir, where := t.TempDir(), t.TempDir()
	var err error
	s.key, err = age.GenerateX25519Identity()
	s.must(err)
	keys := fmt.Sprintf("age_recipients: [%s], age_identity: %s", s.key.Recipient(), s.key)
	s.must(os.WriteFile(dir+"/config.yaml", fmt.Appendf(nil, `
store: {path: %[1]s/alsbot.db, snapshots: {to: %[2]s, %[3]s}}
clusters:
  - {name: web, kind: hosts, user: u, identity_file: %[1]s/key, known_hosts: %[1]s/known, hosts: [{name: db1, address: "127.0.0.1:1"}],
     backup: {sources: [{postgresql: all}], fetch: %[2]s, %[3]s}}
`, dir, where, keys), 0o600))
	s.cfg, err = config.Load(dir+"/config.yaml", nil)
	s.must(err)
	s.location, err = offsite.Open(s.cfg, where)
	s.must(err)
	return s
}

func (s site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s site) write(name, content string) {
	s.t.Helper()
	s.must(os.WriteFile(s.location.PlaceOf(name), []byte(content), 0o600))
}

// copyOf writes the nth copy of an installation, and its record. edit may change the record first.
func (s site) copyOf(by string, nth int, edit func(*offsite.Record)) string {
	s.t.Helper()
	content := fmt.Sprint("dump ", by, nth)
	part := source.Part{Kind: source.PostgreSQL, Server: "15/main", Database: "shop"}
	a := backups.Archive{Run: runs.NewID(content), Cluster: "web", Node: "db1", Operation: archives.TakeSources, Source: &part,
		File: part.Name(), Path: "/var/backups/alsbot/shop.dump", At: time.Now().Add(-time.Duration(nth) * time.Hour),
		Size: int64(len(content)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content))), Verdict: backups.Verified}
	name := archives.CopyName(a)
	s.write(name, content)
	record := offsite.Describe(a, backups.Copy{Place: name, Size: a.Size, SHA256: a.SHA256}, installation.Identity{Name: by}, nil)
	if edit != nil {
		edit(&record)
	}
	raw, err := json.Marshal(record)
	s.must(errors.Join(err, os.MkdirAll(s.location.PlaceOf(offsite.Folder), 0o700)))
	s.write(offsite.RecordName(name), string(raw))
	return name
}

// files returns all that the location and the store's directory have.
func (s site) files() map[string]string {
	all := map[string]string{}
	for _, dir := range []string{s.location.Where, filepath.Dir(s.cfg.Store.Path)} {
		s.must(filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && !strings.HasSuffix(file, ".lock") && !strings.HasSuffix(file, ".ballast") {
				content, _ := os.ReadFile(file)
				all[file] = string(content)
			}
			return err
		}))
	}
	return all
}

// recover returns what a recovery says, with its error. No file of the location may change, and after a refusal no file at all.
func (s site) recover(o recovery.Options, patterns ...string) {
	s.t.Helper()
	before := s.files()
	var said strings.Builder
	o.Config = s.cfg
	o.Say = func(line string) { said.WriteString(line + "\n") }
	o.Table = func(rows [][]string) { said.WriteString(prose.Table(rows)) }
	o.Progress = func(string, int, int) {}
	o.Confirm = func() error { return nil }
	err := recovery.Run(s.t.Context(), o)
	fmt.Fprintln(&said, err)
	after := s.files()
	for _, files := range []map[string]string{before, after} {
		maps.DeleteFunc(files, func(file, _ string) bool {
			return errors.Is(err, recovery.ErrUnfinished) && strings.HasPrefix(file, s.cfg.Store.Path)
		})
	}
	if !maps.Equal(before, after) {
		s.t.Error("files have changed")
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(said.String()) {
			s.t.Errorf("nothing matches %s in:\n%s", pattern, &said)
		}
	}
}

func (s site) update(cfg *config.Config, fn func(store.Tx) error) {
	s.t.Helper()
	st, err := app.OpenStore(cfg, store.Ballast(0))
	s.must(err)
	s.must(errors.Join(st.Update(s.t.Context(), fn), st.Close()))
}

func (s site) backups() (all []runs.Backup) {
	s.update(s.cfg, func(tx store.Tx) (err error) { all, err = runs.Backups(tx, "web"); return err })
	return all
}

func aRun(id string, state runs.State, steps ...runs.StepRecord) *runs.Run {
	return &runs.Run{ID: id, Text: "os reboot @web", Request: model.Request{Operation: "os reboot", Cluster: "web"}, Effect: model.Restart,
		State: state, Asked: time.Now().Add(-time.Hour), Steps: steps}
}

// snapshot writes a snapshot of an old store that has some runs, and returns its place.
func (s site) snapshot(all ...*runs.Run) string {
	s.t.Helper()
	old := *s.cfg
	old.Store.Path = filepath.Join(s.t.TempDir(), "old.db")
	s.update(&old, func(tx store.Tx) (err error) {
		for _, r := range all {
			err = errors.Join(err, runs.Create(tx, r), runs.Enqueue(tx, r))
		}
		return errors.Join(err, tx.Put("installation", "name", []byte(`"lost"`)), tx.Put("leftovers", "planted", []byte("{}")))
	})
	st, err := app.OpenStore(&old, store.Ballast(0))
	s.must(err)
	taken, err := snapshots.Take(s.t.Context(), &old, st, runs.System, s.cfg.Store.Snapshots.To)
	s.must(errors.Join(err, st.Close()))
	return taken.Places[0]
}

func TestBadRecordsAndStrangeFilesAreNamedAndStay(t *testing.T) {
	s := newSite(t)
	s.copyOf("lost", 1, nil)
	s.write(offsite.RecordName(s.copyOf("lost", 2, nil)), `{"version": 1, "fi`)
	s.write(offsite.RecordName(s.copyOf("lost", 3, nil)), strings.Repeat(" ", offsite.MaxRecord+1))
	s.copyOf("lost", 4, func(r *offsite.Record) { r.Version++ })
	s.copyOf("lost", 5, func(r *offsite.Record) { r.File = "../../etc/shadow" })
	s.copyOf("lost", 6, func(r *offsite.Record) { r.Backup.Source.Server = "15/main; reboot" })
	s.copyOf("lost", 7, func(r *offsite.Record) { r.Backup.Verified = time.Now().AddDate(1, 0, 0) })
	s.must(os.Remove(s.location.PlaceOf(s.copyOf("lost", 8, nil))))
	s.write(s.copyOf("lost", 9, nil), "cut")
	s.copyOf("lost", 10, func(r *offsite.Record) { r.Backup.Cluster = "mail" })
	s.write("holiday\x1b[2J.jpg", "a picture")
	s.recover(recovery.Options{}, `json: it is damaged\n`, "larger than 256 KiB", "newer version", "points outside its location",
		"its source can't be right", "its time can't be right", `have no file:\n  /.*json\n`, "has 3 bytes", "is of @mail",
		`left alone:\n  /[^\x1b]*holiday[^\x1b]*jpg`, "Adopted 6 backups and 6 copies")
	sources := 0
	for _, a := range s.backups() {
		if a.Source != nil {
			sources++
		}
	}
	if sources != 1 {
		t.Errorf("%d backups are of the database, and only one has a sound record", sources)
	}
	s.recover(recovery.Options{}, "no backup to adopt")
}

func TestDescribedCopiesAreNotRead(t *testing.T) {
	s := newSite(t)
	s.copyOf("lost", 1, nil)
	s.write(s.copyOf("lost", 2, nil), "DUMP lost2")
	s.recover(recovery.Options{}, "Adopted 2 backups")
	if all := s.backups(); !all[0].Good() || all[0].Copies[0].Seen != "" {
		t.Errorf("the copy was read: %+v", all[0])
	}
	s.recover(recovery.Options{Verify: true}, "Verified 1 adopted file", `Z\.dump is altered`)
	if all := s.backups(); all[0].Good() || all[1].Copies[0].Seen != backups.Sound {
		t.Errorf("the readings aren't on record: %+v", all)
	}
}

func TestTwoInstallationsInOneLocation(t *testing.T) {
	s := newSite(t)
	s.copyOf("first", 3, nil)
	s.copyOf("heir", 2, func(r *offsite.Record) { r.Formerly = []string{"first"} })
	s.copyOf("other", 1, nil)
	s.recover(recovery.Options{}, `heir +0 +2`, `other +0 +1`, "have 2 installations.*--installation")
	s.recover(recovery.Options{Installations: []string{"hier"}}, "no location or node knows")
	s.recover(recovery.Options{Installations: []string{"heir"}}, "is of installation other", "Adopted 2 backups")
	s.recover(recovery.Options{}, "is of installation other", "no backup to adopt")
}

func TestAWrongKey(t *testing.T) {
	s := newSite(t)
	s.snapshot(aRun("planned", runs.Planned))
	name := s.copyOf("lost", 1, func(r *offsite.Record) {
		r.File += backups.SealedSuffix
		r.Keys = offsite.Fingerprints([]string{s.key.Recipient().String()})
	})
	s.must(os.Rename(s.location.PlaceOf(name), s.location.PlaceOf(name+".age")))
	s.must(os.Rename(s.location.PlaceOf(offsite.RecordName(name)), s.location.PlaceOf(offsite.RecordName(name+".age"))))
	wrong, err := age.GenerateX25519Identity()
	s.must(err)
	s.cfg.Store.Snapshots.AgeIdentity = config.Secret(wrong.String())
	s.cfg.Clusters[0].Backup.AgeIdentity = config.Secret(wrong.String())
	s.recover(recovery.Options{}, "encrypted for another key", "no key for these copies", "no snapshot opens, so nothing was changed")
	s.recover(recovery.Options{Snapshot: recovery.NoSnapshot}, "Adopted 1 backup", "Set backup.age_identity")
}

func TestNoRunOfASnapshotGoesOn(t *testing.T) {
	s := newSite(t)
	reboot := runs.StepRecord{Step: model.Step{Argv: []string{"reboot"}}}
	place := s.snapshot(aRun("waiting", runs.Queued), aRun("running", runs.Running, reboot))
	s.write("alsbot-snapshot-lost-"+time.Now().UTC().Add(time.Minute).Format(archives.ExportTime)+".db", strings.Repeat("damaged", 9000))
	s.update(s.cfg, func(store.Tx) error { return nil }) // The package has started an empty alsbot.
	s.recover(recovery.Options{}, `Z\.db: it is damaged`, "Snapshot: "+place, `head of its audit log is \d+:[0-9a-f]+`, "waiting: os reboot",
		"acknowledge running")
	s.update(s.cfg, func(tx store.Tx) error {
		open, err := runs.Active(tx)
		cleanUp, unread := tx.Get("leftovers", "planted")
		id, unnamed := installation.Get(tx)
		if len(open) > 0 || cleanUp != nil || id.Name == "lost" || !id.Includes("lost") {
			t.Errorf("open runs %q, clean-up %q, installation %+v", open, cleanUp, id)
		}
		return errors.Join(err, unread, unnamed)
	})
}

func TestAStoreWithRunsStays(t *testing.T) {
	s := newSite(t)
	place := s.snapshot(aRun("old", runs.Planned))
	s.copyOf("lost", 1, nil)
	s.update(s.cfg, func(tx store.Tx) error { return runs.Create(tx, aRun("own", runs.Planned)) })
	s.recover(recovery.Options{Snapshot: place}, "never replaces such a store")
	s.recover(recovery.Options{}, "it already has runs", "Adopted 1 backup")
	s.update(s.cfg, func(tx store.Tx) error {
		open, err := runs.Active(tx)
		if strings.Join(open, " ") != "own" {
			t.Errorf("the open runs are %q", open)
		}
		return err
	})
}

func TestASecondTryRestoresTheSnapshotAndKeepsWhatTheFirstHad(t *testing.T) {
	s := newSite(t)
	s.snapshot(aRun("old", runs.Planned))
	s.recover(recovery.Options{Snapshot: recovery.NoSnapshot}, "Snapshot: none")
	var first installation.Identity
	s.update(s.cfg, func(tx store.Tx) (err error) { first, err = installation.Get(tx); return err })
	s.recover(recovery.Options{}, "Restored the snapshot")
	s.update(s.cfg, func(tx store.Tx) error {
		second, err := installation.Get(tx)
		if !second.Includes(first.Name) {
			t.Errorf("%+v doesn't get the nodes of %s", second, first.Name)
		}
		return err
	})
}

func TestTheSnapshotOfTheLatestInstallationWins(t *testing.T) {
	s := newSite(t)
	content, err := os.ReadFile(s.snapshot(aRun("old", runs.Planned)))
	s.must(err)
	s.write("alsbot-snapshot-heir-20260101T000000Z.db.age", string(content))
	s.copyOf("heir", 1, func(r *offsite.Record) { r.Formerly = []string{"lost"} })
	s.recover(recovery.Options{Installations: []string{"heir"}}, "Snapshot: .*alsbot-snapshot-heir-")
}

func TestRetentionKeepsFilesOfAnUnknownSeries(t *testing.T) {
	s := newSite(t)
	for _, id := range []string{"aaaaaaaaaa", "bbbbbbbbbb", "cccccccccc"} {
		s.write("alsbot-backup-web-"+id+"-20260101T000000Z.csv", "rows of "+id)
	}
	s.recover(recovery.Options{Verify: true}, "Adopted 3 backups", "Verified 3 adopted files")
	all := s.backups()
	for i := range all {
		all[i].Seen = all[i].Copies[0].Seen
	}
	for id, decision := range backups.Retain(backups.Keep{Last: 1}, all, time.Now().AddDate(1, 0, 0)) {
		if decision.Remove {
			t.Errorf("backup %s goes", id)
		}
	}
}

func TestACopyThatFitsSeveralHostsGetsNone(t *testing.T) {
	s := newSite(t)
	s.cfg.Clusters[0].Hosts = append(s.cfg.Clusters[0].Hosts, config.Host{Name: "db2", Address: "127.0.0.1:2"})
	const roles = "--\n-- PostgreSQL database cluster dump\n"
	s.write("alsbot-backup-web-aaaaaaaaaa-20260101T000000Z.sql", roles)
	s.write("alsbot-backup-web-db2-roles-of-postgresql-15-main-bbbbbbbbbb-20260101T000000Z.sql", roles)
	s.recover(recovery.Options{}, `aaaaaaaaaa +web +unknown-host +roles`, `bbbbbbbbbb +web +db2 +roles of PostgreSQL 15/main`, "--node HOST")
}

func TestASnapshotWhoseCheckHasNoResultIsNotPassedOver(t *testing.T) {
	s := newSite(t)
	newest := s.snapshot(aRun("old", runs.Planned))
	content, err := os.ReadFile(newest)
	s.must(err)
	s.write("alsbot-snapshot-lost-20260101T000000Z.db.age", string(content))
	s.must(os.WriteFile(filepath.Join(filepath.Dir(s.cfg.Store.Path), killsOneCheck+".lock"), nil, 0o600))
	s.recover(recovery.Options{}, "was ended from outside", "a snapshot can't be read, so nothing was changed")
	s.recover(recovery.Options{}, "Snapshot: "+regexp.QuoteMeta(newest))
}

func TestAnOlderSnapshotNeedsItsNameWhileALocationIsAway(t *testing.T) {
	s := newSite(t)
	older := s.snapshot(aRun("old", runs.Planned))
	s.cfg.Store.Snapshots.To = append(s.cfg.Store.Snapshots.To, filepath.Join(t.TempDir(), "away"))

	s.recover(recovery.Options{}, "away can't be read, and may have the newest snapshot, so nothing was changed",
		"--snapshot "+regexp.QuoteMeta(filepath.Base(older)))
	s.recover(recovery.Options{Snapshot: filepath.Base(older)}, "Restored the snapshot")
}
