package alsrestore_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/opstest"
)

// A rehearsal proves that a backup can be restored only if kato has named all of it.
func TestARehearsalOfAPartIsNoProof(t *testing.T) {
	t.Parallel()
	a := opstest.ArchiveWithCopies("k3v9t2aaaa", opstest.Yesterday, opstest.CopyDir)
	a.Cluster, a.Services = "old", []string{"filesystem", "mysql"}
	c := opstest.Cluster()
	c.Scratch, c.History.Archives = true, []backups.Archive{a}
	for parts, want := range map[string]model.Outcome{"mysql filesystem": model.Succeeded, "mysql": model.Unconfirmed} {
		said := opstest.Outputs{"put-target": opstest.Success("dir=/home/helion\nreal=/home/helion\nstate=writable\ntarget=absent\ntemp=absent\nfree=99999999999\n"), "put": opstest.Success("state=there\n"), "clean": opstest.Success(""), "prepare": opstest.Success(""),
			"room": opstest.Success("free=99999999999\nmemory=1\n"), "jobs": opstest.Success(opstest.IdleProcesses), "roles": opstest.Success(opstest.AllRunning), "roles-after": opstest.Success(opstest.AllRunning), "admins": opstest.Success("- a@example.com\n"), "maintenance": opstest.Success("false\n"),
			"ssh": opstest.Success("bad=\n"), "sudo": opstest.Success(""), "history": opstest.Success(opstest.HistoryBefore), "history-after": opstest.Success(opstest.HistoryAfterImport("succeeded"))}
		printed := "redeploying web...   ok\nImport complete.\n"
		for _, part := range strings.Fields(parts) {
			printed = "10.0.0.11: importing " + part + "...    ok\n" + printed
		}
		said["import"] = opstest.Success(printed)
		plan, v := opstest.RunWithOutputs(t, c, "backups rehearse "+a.Run, said)
		if v.Outcome != want || len(v.Archives) > 0 != (want == model.Succeeded) {
			t.Errorf("%s: %s %s %+v\n%s", parts, v.Outcome, v.Summary, v.Archives, plan)
		}
		said["clean"] = model.Result{Trouble: "no route to host"}
		if _, v = opstest.RunWithOutputs(t, c, "backups rehearse "+a.Run, said); v.Outcome != want || !v.Concern && want == model.Succeeded ||
			!strings.Contains(v.Summary, "in /home/helion/.alsbot-k3v9t2") {
			t.Errorf("%s, and the archive stays there: %s", parts, v.Summary)
		}
	}
}

// A backup without files restores nothing, and an import would still wipe the cluster.
func TestABackupWithoutFilesIsNotImported(t *testing.T) {
	t.Parallel()
	a := opstest.ArchiveWithCopies("k3v9t2aaaa", opstest.Yesterday, opstest.CopyDir)
	a.Cluster, a.Files = "old", "0"
	c := opstest.Cluster()
	c.Scratch, c.History.Archives = true, []backups.Archive{a}
	for _, text := range []string{"import cluster k3v9t2aaaa", "backups rehearse k3v9t2aaaa"} {
		req, op := opstest.Parse(t, text)
		if _, err := op.Checks(req, c); err == nil || !strings.Contains(err.Error(), "backup k3v9t2aaaa contains no files") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
