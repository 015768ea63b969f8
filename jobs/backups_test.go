package jobs_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// A schedule's export to a path that its last one had makes that one's archive be gone. What a
// person exports there takes nothing away.
func TestSamePathReplaces(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{})
	file := v.Cluster.Path(enginetest.Filesystem, "/mnt/nas/same.tgz")
	first := v.Nightly("export cluster " + file)
	second := v.Nightly("export cluster " + file)
	if b := v.Archive(first.Run); b.Gone == "" || b.Good() {
		t.Errorf("the first one: %+v", b)
	}
	if b := v.Archive(second.Run); b.Gone != "" || !b.Good() || b.Node != enginetest.Filesystem || b.Begun.IsZero() {
		t.Errorf("the second one: %+v", b)
	}
	v.Until(v.Run("U0DAN", "backups verify "+first.Run), runs.Failed)
	third := v.Export("export cluster " + file)
	if b := v.Archive(second.Run); b.Path == file || third.Path != file {
		t.Errorf("the second one is at %s, and the third at %s", b.Path, third.Path)
	}
	for _, b := range []runs.Backup{second, third} {
		v.Until(v.Run("U0DAN", "backups verify "+b.Run), runs.Succeeded)
	}
}

// With retention off archives become many in years: they are still listed, and
// each can be read again.
func TestManyArchives(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	h := enginetest.New(t, nil)
	now := time.Now().UTC()
	if err := h.Store.Update(t.Context(), func(tx store.Tx) error {
		for i := range 4000 {
			at := now.Add(time.Duration(-i) * time.Hour)
			b := runs.Backup{Run: fmt.Sprintf("a%d", i), Operation: "export cluster", Cluster: "prod", Path: "/mnt/nas/helion-export-prod-" + at.Format("20060102T150405Z.tgz"),
				Node: "10.0.0.11", Size: 5 << 30, SHA256: strings.Repeat("0123456789abcdef", 4), Verdict: "verified", Begun: at, At: at}
			if err := (store.Bucket[runs.Backup]{Name: "backups"}).Put(tx, "prod/"+at.Format("20060102T150405.000000000Z"), b); err != nil {
				return err
			}
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if r := h.Until(h.Run("U0DAN", "backups"), runs.Succeeded); !strings.Contains(r.Verdict.Summary, "4000 archives") || !strings.Contains(r.Verdict.Report, "and 3970 older") {
		t.Errorf("the list: %s\n%s", r.Verdict.Summary, r.Verdict.Report)
	}
	if r := h.Until(h.Run("U0DAN", "backups verify a3999"), runs.Failed); !strings.Contains(r.Verdict.Summary, "Gone: ") || !strings.Contains(r.Verdict.Summary, " no longer exists") {
		t.Errorf("the oldest: %s", r.Verdict.Summary)
	}
}

// What is on record of an archive counts for its import by a path as for that by its ID.
func TestAnArchiveIsKnownAtAnyPath(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	file := v.Cluster.Path("10.0.0.10", "/home/last-night.tgz")
	if err := os.WriteFile(file, v.Read(b.Path), 0o600); err != nil {
		t.Fatal(err)
	}
	recorded := func(cluster, verdict, operator string) runs.Run {
		v.Stop()
		theirs := v.Config.Clusters[0]
		theirs.Name, theirs.Channel, theirs.Access = "payroll", "C0PAY", config.Access{Viewer: []string{operator}, Operator: []string{operator}, Approver: []string{operator}}
		v.Config.Clusters = append(v.Config.Clusters[:1], theirs)
		v.Open()
		v.Offline(func(tx store.Tx) error {
			all := store.Bucket[runs.Backup]{Name: "backups"}
			old := b.Cluster + "/" + runs.TimeKey(b.At)
			b.Cluster, b.Verdict = cluster, verdict
			return errors.Join(all.Delete(tx, old), all.Put(tx, b.Cluster+"/"+runs.TimeKey(b.At), b))
		})
		return v.Until(v.Run("U0ANN", "plan import cluster "+file+" @prod"), runs.Succeeded, runs.Failed)
	}
	if r := recorded("prod", "suspect", "U0EVE"); r.State != runs.Succeeded || !strings.Contains(fmt.Sprint(r.Plan.Findings), "backup "+b.Run+" is suspect") {
		t.Errorf("a suspect one: %s\n%+v", r.Why(), r.Plan.Findings)
	}
	if r := recorded("payroll", "verified", "U0ANN"); r.State != runs.Succeeded || !strings.Contains(r.Plan.Text(), "@payroll") {
		t.Errorf("another cluster's, for its operator: %s\n%s", r.Why(), r.Plan.Text())
	}
	if r := recorded("payroll", "verified", "U0EVE"); r.State != runs.Failed || !strings.Contains(r.Why(), "ou aren't an operator there") || strings.Contains(r.Why(), b.Run) {
		t.Errorf("another cluster's: %s: %s", r.State, r.Why())
	}
}

// What the checks of a command find out about an archive counts from then on, also if they
// stop it.
func TestChecksAreOnRecord(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	for command, want := range map[string]string{
		"backups fetch ID": backups.Altered,
		"plan import node PATH --node " + enginetest.Filesystem: backups.Damaged,
		"plan import node ID --node " + enginetest.Filesystem:   backups.Damaged,
	} {
		b := v.Export("export cluster")
		v.Fetching(v.Dir)
		if err := os.WriteFile(b.Path, v.Read(b.Path)[:1000], 0o600); err != nil {
			t.Fatal(err)
		}
		v.Until(v.Run("U0ANN", strings.NewReplacer("ID", b.Run, "PATH", b.Path).Replace(command)), runs.Failed, runs.Succeeded)
		if b = v.Archive(b.Run); b.Seen != want {
			t.Errorf("%s: on record: %q", command, b.Seen)
		}
		v.Fetching()
	}
}

// What destroys data relies on the last verified backup: an import looks whether that is still
// somewhere, and its approval is void if it was lost since.
func TestAnImportLooksForTheLastBackup(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	v.Fetching(v.Dir)
	var made []runs.Backup
	for range 3 {
		b := v.Export("export cluster")
		v.Eventually("backups", "its copy", func(tx store.Tx) (bool, error) {
			found, err := enginetest.FindBackup(tx, b.Run)
			b = found
			return len(b.Copies) > 0, err
		})
		made = append(made, b)
	}
	source := v.Cluster.Path("10.0.0.10", "/home/old.tgz")
	if err := os.WriteFile(source, v.Read(made[0].Path), 0o600); err != nil {
		t.Fatal(err)
	}
	lose := func(files ...string) {
		for _, file := range files {
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
		}
	}
	asked := func(backup, want string) string {
		t.Helper()
		id := v.Run("U0ANN", "import cluster "+source+" --no-backup")
		if r := v.Until(id, runs.Awaiting); r.Plan.Backup != backup || !strings.Contains(fmt.Sprint(r.Plan.Findings), want) {
			t.Errorf("want backup %s and %q, got %s and %+v", backup, want, r.Plan.Backup, r.Plan.Findings)
		}
		return id
	}
	lose(made[2].Path)
	id := asked(made[2].Run, "last backup (")
	lose(made[2].Copies[0].Place, made[1].Path)
	v.Press("U0BOB", id, true)
	if r := v.Until(id, runs.Void, runs.Succeeded); !strings.Contains(r.Why(), "which is no longer usable; it is now run "+made[1].Run) {
		t.Errorf("%s: %s", r.State, r.Why())
	}
	asked(made[1].Run, "last backup (")
	lose(made[1].Copies[0].Place, made[0].Path)
	asked(made[0].Run, "last backup (")
	lose(made[0].Copies[0].Place) // the directory may be away
	asked(made[0].Run, "old, but alsbot can't see it now: "+made[0].Copies[0].Place+" can't be reached")
	v.Called(0, "data", "import")
}

// A backup that was missing may be back: what uses it looks again.
func TestABackupThatIsBackCanBeUsed(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	for _, command := range []string{"backups", "daily", "import cluster " + b.Run, "backups verify latest", "backups verify " + b.Run, "backups put " + b.Run + " --node 10.0.0.12 --to " + place(v, "10.0.0.12") + "/back.tgz"} {
		away := b.Path + ".away"
		if err := os.Rename(b.Path, away); err != nil {
			t.Fatal(err)
		}
		v.Until(v.Run("U0ANN", "backups"), runs.Succeeded)
		if now := v.Archive(b.Run); now.Seen != backups.Missing {
			t.Fatalf("on record: %q", now.Seen)
		}
		if strings.HasPrefix(command, "import") {
			v.Until(v.Run("U0ANN", command), runs.Failed)
		}
		if err := os.Rename(away, b.Path); err != nil {
			t.Fatal(err)
		}
		if r := v.Until(v.Run("U0ANN", command), runs.Awaiting, runs.Succeeded, runs.Failed); r.State == runs.Failed {
			t.Errorf("%s: %s", command, r.Why())
		} else if r.Verdict != nil && strings.Contains(r.Verdict.Summary, "no verified backup") {
			t.Errorf("%s: %+v", command, r.Verdict)
		} else if r.State == runs.Awaiting {
			v.Ask("U0ANN", "cancel "+r.ID)
		}
	}
}
