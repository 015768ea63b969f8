package jobs_test

import (
	"crypto/rand"
	"os"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/enginetest"
)

// dumps is a bot that can dump a database to the NAS, and load a dump of billing into the file target.
type dumps struct {
	*enginetest.Vault
	nas, target string
}

// newDumps makes `db load` a mere change, for which the config asks for no approval. Its step runs on the given nodes.
func newDumps(t *testing.T, on string) dumps {
	t.Helper()
	v := enginetest.NewVault(t, config.Keep{Last: 1})
	v.Stop()
	d := dumps{v, v.Cluster.Path(enginetest.Filesystem, "/mnt/nas"), t.TempDir() + "/loaded"}
	file := d.nas + "/{NAME}-{RUN}.dump"
	v.Config.Clusters[0].Backup.Fetch = nil
	v.Config.Procedures = []config.Procedure{
		{Name: "db dump", Summary: "x", Effect: "change", Params: []config.Param{{Name: "NAME", Kind: "name"}},
			Steps: []config.Step{{Name: "dump", On: enginetest.Filesystem, Produces: file,
				Run: []string{"sh", "-c", `echo "$1" >"$1"`, "dump", file}}}},
		{Name: "db load", Summary: "x", Effect: "change", Params: []config.Param{{Name: "DUMP", Kind: "backup", Files: "billing-*.dump"}},
			Steps: []config.Step{{Name: "load", On: on, Run: []string{"cp", "{DUMP}", d.target}}}},
	}
	v.Open()
	return d
}

// dump returns the run that has dumped a database, and its file. A schedule requests it, because retention
// keeps a person's dump for a day.
func (d dumps) dump(name string) (run, file string) {
	d.T.Helper()
	by := runs.Principal{Source: runs.FromSchedule, ID: "nightly"}
	ans, err := d.Engine.Ask(d.T.Context(), reply.Ask{Key: rand.Text(), By: by, Text: "db dump " + name + " @prod"})
	if err != nil || ans.Run == "" {
		d.T.Fatalf("%+v, %v", ans, err)
	}
	d.Until(ans.Run, runs.Unconfirmed)
	return ans.Run, d.nas + "/" + name + "-" + ans.Run + ".dump"
}

// Nobody is asked to approve the restore of a wrong, lost or changed file.
func TestAProcedureRefusesABackupThatItCannotUse(t *testing.T) {
	d := newDumps(t, enginetest.Filesystem)
	refused := func(id, want string) {
		t.Helper()
		if r := d.Until(d.Run("U0ANN", "db load "+id), runs.Failed, runs.Awaiting); r.State != runs.Failed || !strings.Contains(r.Why(), want) {
			t.Errorf("%s: %s, want %s", r.State, r.Why(), want)
		}
	}
	refused("abcdefghij", "has no backup with the ID abcdefghij")
	orders, _ := d.dump("orders")
	refused(orders, "DUMP must be a produced file named billing-*.dump")
	billing, file := d.dump("billing")
	if err := os.Truncate(file, 10); err != nil {
		t.Fatal(err)
	}
	refused(billing, "is altered, and backup")
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	refused(billing, "is missing, and backup")
}

func TestABackupIsRestoredOnOneNode(t *testing.T) {
	d := newDumps(t, "all")
	billing, _ := d.dump("billing")
	r := d.Until(d.Run("U0ANN", "db load "+billing), runs.Failed, runs.Awaiting)
	if !strings.Contains(r.Why(), "a backup is restored on one") {
		t.Errorf("%s: %s", r.State, r.Why())
	}
}

// A backup goes to another node than the core only with approval, and retention keeps it while the request is open.
func TestAProcedureHoldsItsBackup(t *testing.T) {
	d := newDumps(t, enginetest.Filesystem)
	billing, file := d.dump("billing")
	load := d.Run("U0ANN", "db load "+billing)
	if r := d.Until(load, runs.Awaiting, runs.Unconfirmed, runs.Failed); r.State != runs.Awaiting {
		t.Fatalf("%s: %s", r.State, r.Why())
	}
	d.dump("billing")
	d.Until(d.Run("U0ANN", "backups prune"), runs.Succeeded)
	d.Press("U0BOB", load, true)
	r := d.Until(load, runs.Unconfirmed, runs.Failed, runs.Void)
	if got, err := os.ReadFile(d.target); err != nil || string(got) != file+"\n" {
		t.Errorf("%s: %s: loaded %q, %v", r.State, r.Why(), got, err)
	}
}
