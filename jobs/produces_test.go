package jobs_test

import (
	"os"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// A file that a hook has made is read again, put back and pruned as an archive is, and
// never imported as one.
func TestAProducedFileIsABackup(t *testing.T) {
	v := enginetest.NewVault(t, config.Keep{})
	v.Stop()
	file := t.TempDir() + "/customers-{RUN}.dump"
	v.Config.Hooks = []config.Hook{{Around: "export cluster", OnFailure: config.HookStops, Before: []config.Step{
		{Name: "dump the customers", On: "core", Run: []string{"sh", "-c", `echo TABLE customers >"$1"`, "dump", file}, Produces: file}}}}
	v.Open()
	id := v.Run("U0ANN", "export cluster")
	if r := v.Until(id, runs.Succeeded, runs.Failed); r.State != runs.Succeeded {
		t.Fatal(r.Why())
	}
	dump := runs.NewID(id + "/file/core" + strings.ReplaceAll(file, "{RUN}", id))
	if a := v.Archive(dump); a.Of != id || a.File != "dump the customers" || a.Size != int64(len("TABLE customers\n")) {
		t.Fatalf("on record: %+v", a)
	}
	ends := func(command, want string) {
		t.Helper()
		r := v.Until(v.Run("U0ANN", command), runs.Succeeded, runs.Failed)
		if r.Verdict != nil && strings.Contains(r.Verdict.Summary, want) || strings.Contains(r.Why(), want) {
			return
		}
		t.Errorf("%s: %s %s %+v", command, r.State, r.Why(), r.Verdict)
	}
	ends("backups verify "+dump, "unchanged since run "+id+" made it")
	ends("backups put "+dump, "Its SHA-256 matches the record")
	ends("import cluster "+dump, "isn't a kato archive")
	ends("backups verify latest", "Intact: alsbot read "+v.Archive(id).Path)
}

// The dump of a hook around an export must not count as an earlier export: an export
// that has lost most of its data would pass for verified.
func TestDumpsHideATinyExport(t *testing.T) {
	sweep.Slow(t)
	v := enginetest.NewVault(t, config.Keep{})
	v.Stop()
	file := t.TempDir() + "/customers-{RUN}.dump"
	v.Config.Hooks = []config.Hook{{Around: "export cluster", OnFailure: config.HookStops, Before: []config.Step{
		{Name: "dump", On: "core", Run: []string{"sh", "-c", `echo TABLE customers >"$1"`, "dump", file}, Produces: file}}}}
	v.Open()
	for range 4 {
		v.Until(v.Run("U0ANN", "export cluster"), runs.Succeeded)
	}
	if err := v.Cluster.Update(func(s *node.State) { s.ExportSize /= 100 }); err != nil {
		t.Fatal(err)
	}
	r := v.Until(v.Run("U0ANN", "export cluster"), runs.Succeeded, runs.Failed)
	if r.State != runs.Failed {
		t.Errorf("a tiny export is %s: %s", r.State, r.Verdict.Summary)
	}
}

// A procedure's dumps of two databases don't replace one another.
func TestPruneKeepsTheDumpOfAnother(t *testing.T) {
	v := enginetest.NewVault(t, config.Keep{Last: 1})
	v.Stop()
	dir := v.Cluster.Path("10.0.0.11", "/mnt/nas")
	file := dir + "/{NAME}-{RUN}.dump"
	v.Config.Procedures = []config.Procedure{{Name: "db dump", Summary: "x", Effect: "change", Params: []config.Param{{Name: "NAME", Kind: "name"}},
		Steps: []config.Step{{Name: "dump", On: "10.0.0.11", Run: []string{"sh", "-c", `echo "$1" >"$1"`, "dump", file}, Produces: file}}}}
	v.Open()
	billing := v.Run("U0ANN", "db dump billing")
	v.Until(billing, runs.Succeeded, runs.Unconfirmed)
	only := dir + "/billing-" + billing + ".dump"
	if _, err := os.Stat(only); err != nil {
		t.Fatal(err)
	}
	v.Until(v.Run("U0ANN", "db dump scratch"), runs.Succeeded, runs.Unconfirmed)
	v.Until(v.Run("U0ANN", "backups prune"), runs.Succeeded, runs.Failed)
	if _, err := os.Stat(only); err != nil {
		t.Errorf("the only dump of billing is gone: %v", err)
	}
}

// A new backup doesn't remove the one that an import, which waits for approval, is to restore.
func TestPruneKeepsWhatAnImportNeeds(t *testing.T) {
	sweep.Slow(t)
	v := enginetest.NewVault(t, config.Keep{Last: 1})
	for name, command := range map[string]func(old runs.Backup) string{
		"its ID":   func(old runs.Backup) string { return "import cluster " + old.Run },
		"its path": func(old runs.Backup) string { return "import node " + old.Path + " --node " + enginetest.Filesystem },
	} {
		old := v.Nightly("export cluster")
		restore := v.Run("U0ANN", command(old))
		v.Until(restore, runs.Awaiting)
		v.Nightly("export cluster")
		v.Until(v.Run("U0ANN", "backups prune"), runs.Succeeded)
		if b := v.Archive(old.Run); b.Gone != "" {
			t.Errorf("run %s is to restore a backup by %s, and that was %s", restore, name, b.Gone)
		}
		v.Ask("U0ANN", "cancel "+restore)
		v.Until(v.Run("U0ANN", "backups prune"), runs.Succeeded)
		if b := v.Archive(old.Run); b.Gone == "" {
			t.Error("nothing needs it any more, and it stays")
		}
	}
}

// Who has left the group that may use a procedure doesn't get it any more.
func TestWhoIsLookedAtBeforeTheStart(t *testing.T) {
	h := enginetest.New(t, func(c *config.Config) {
		c.Procedures = []config.Procedure{{Name: "db wipe", Summary: "x", Effect: "destroy", Who: []string{"S0DBA"},
			Steps: []config.Step{{Name: "wipe", On: "core", Run: []string{"true"}}}}}
	})
	h.Groups.Set("S0DBA", "U0ANN")
	id := h.Run("U0ANN", "db wipe")
	h.Until(id, runs.Awaiting)
	h.Groups.Set("S0DBA")
	h.Press("U0BOB", id, true)
	r := h.Until(id, runs.Succeeded, runs.Unconfirmed, runs.Failed, runs.Void)
	if r.State != runs.Void {
		t.Errorf("U0ANN left S0DBA before the approval, and `db wipe` is %s with %d steps", r.State, len(r.Steps))
	}
}

// The archive of a node is held against earlier ones of that node: others have other data.
func TestNodeArchivesAreComparedByNode(t *testing.T) {
	sweep.Slow(t)
	v := enginetest.NewVault(t, config.Keep{})
	sized := func(bytes int64) {
		t.Helper()
		if err := v.Cluster.Update(func(s *node.State) { s.ExportSize = bytes }); err != nil {
			t.Fatal(err)
		}
	}
	export := func(ip string, want runs.State) {
		t.Helper()
		dir := v.Cluster.Path(ip, "/mnt/archives")
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		r := v.Until(v.Run("U0ANN", "export node "+dir+"/node.tgz --node "+ip), runs.Succeeded, runs.Failed)
		if r.State != want {
			t.Errorf("the export of %s %s: %s", ip, r.State, r.Verdict.Summary)
		}
	}
	sized(2 << 20)
	export("10.0.0.11", runs.Succeeded)
	export("10.0.0.11", runs.Succeeded)
	sized(20 << 10)
	export("10.0.0.10", runs.Succeeded)
	export("10.0.0.10", runs.Succeeded)
	export("10.0.0.10", runs.Succeeded)
	export("10.0.0.11", runs.Failed) // a hundredth of what it was
}

// A dump that has lost most of its data, as when the first command of a pipe has failed, is no
// backup for which retention removes the last good one.
func TestATinyDumpIsSuspect(t *testing.T) {
	v := enginetest.NewVault(t, config.Keep{Last: 1})
	v.Stop()
	dir := v.Cluster.Path("10.0.0.11", "/mnt/nas")
	file, source := dir+"/billing-{RUN}.dump", t.TempDir()+"/db"
	v.Config.Procedures = []config.Procedure{{Name: "db dump", Summary: "x", Effect: "change",
		Steps: []config.Step{{Name: "dump", On: "10.0.0.11", Run: []string{"sh", "-c", `cat "$1" | cat >"$2"`, "dump", source, file}, Produces: file}}}}
	v.Open()
	if err := os.WriteFile(source, make([]byte, 10_000), 0o600); err != nil {
		t.Fatal(err)
	}
	good := v.Run("U0ANN", "db dump")
	v.Until(good, runs.Unconfirmed)
	if err := os.Truncate(source, 20); err != nil {
		t.Fatal(err)
	}
	tiny := v.Until(v.Run("U0ANN", "db dump"), runs.Unconfirmed)
	if !strings.Contains(tiny.Verdict.Summary, "is suspect: it has only 20 bytes") {
		t.Errorf("it says %q", tiny.Verdict.Summary)
	}
	v.Until(v.Run("U0ANN", "backups prune"), runs.Succeeded)
	if _, err := os.Stat(strings.ReplaceAll(file, "{RUN}", good)); err != nil {
		t.Error(err)
	}
}

func TestAFailedCheckOfADumpIsNamedBeforeTheSuspectFile(t *testing.T) {
	v := enginetest.NewVault(t, config.Keep{Last: 1})
	v.Stop()
	file := v.Cluster.Path("10.0.0.11", "/mnt/nas") + "/billing-{RUN}.dump"
	v.Config.Procedures = []config.Procedure{{
		Name: "db dump", Summary: "x", Effect: "change",
		Steps:  []config.Step{{Name: "dump", On: "10.0.0.11", Run: []string{"sh", "-c", `echo half >"$1"`, "dump", file}, Produces: file}},
		Verify: []config.Verification{{Name: "find the end", On: "10.0.0.11", Run: []string{"grep", "-q", "end", file}}},
	}}
	v.Open()

	summary := v.Until(v.Run("U0ANN", "db dump"), runs.Failed).Verdict.Summary

	before, _, isSuspect := strings.Cut(summary, "is suspect")
	if !isSuspect || !strings.Contains(before, "find the end") {
		t.Errorf("it says %q", summary)
	}
}
