package backup_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
)

// An archive is verified only if everything fits that kato and the node say of
// it, and only if the node gave it a name.
func TestArchivesAreWeighed(t *testing.T) {
	t.Parallel()
	op, _ := ops.Operations.Find("export cluster")
	sum := strings.Repeat("ab", 32)
	read := "size=1000\nfiles=12\nsha256=" + sum + "\n"
	const verified, suspect = "verdict=verified\npath=/mnt/b.tgz\n", "verdict=suspect\npath=/mnt/b.suspect.tgz\n"
	with := func(pairs ...string) model.Result {
		return model.Result{Output: []byte(strings.NewReplacer(pairs...).Replace(read))}
	}
	said := func(text string, exit int) model.Result { return model.Result{Exit: exit, Output: []byte(text)} }
	for _, tt := range []struct {
		name                 string
		export, settle, keep model.Result
		verdict              string
	}{
		{"all well", said("", 0), with(), said(verified, 0), "verified"},
		{"a file changed", said("tar: x: file changed as we read it\n", 1), with(), said(suspect, 0), "suspect"},
		{"a part failed", said("10.0.0.11: exporting mysql... failed\n", 0), with(), said(suspect, 0), "suspect"},
		{"a file changed, with status 0", said("tar: x: file changed as we read it\n", 0), with(), said(verified, 0), "verified"},
		{"a complaint, with status 0", said("Error: x\n", 0), with(), said(suspect, 0), "suspect"},
		{"sudo asks, with status 0", said("sudo: no tty present and no askpass program specified\n", 0), with(), said(suspect, 0), "suspect"},
		{"a dump that can't connect, with status 0", said("pg_dump: [archiver (db)] connection to database \"cc_ng\" failed: FATAL:  the database system is starting up\n", 0), with(), said(suspect, 0), "suspect"},
		{"a dump with an error, with status 0", said("mysqldump: Got error: 2002: Can't connect to local MySQL server through socket '/x' (2) when trying to connect\n", 0), with(), said(suspect, 0), "suspect"},
		{"a part with an error", said("10.0.0.11: exporting mysql...              error\n", 0), with(), said(suspect, 0), "suspect"},
		{"a part with a status", said("10.0.0.11: exporting mysql...              failed (exit status 2)\n", 0), with(), said(suspect, 0), "suspect"},
		{"a part was skipped", said("10.0.0.11: exporting mysql...              skipped\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and FAIL", said("10.0.0.11: exporting mysql...              FAIL\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and Export incomplete", said("Export incomplete\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and Not all parts were exported", said("Not all parts were exported\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and mysql: 0 databases exported (expected 3)", said("mysql: 0 databases exported (expected 3)\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and WARNING: mysql was not exported", said("WARNING: mysql was not exported\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and nok", said("10.0.0.11: exporting mysql...              nok\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and 10.0.0.11 is unreachable", said("10.0.0.11 is unreachable\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and 10.0.0.11: exporting mysql... unable to dump", said("10.0.0.11: exporting mysql... unable to dump\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and Killed", said("Killed\n10.0.0.11: exporting mysql...              ok\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and bash says Killed", said("/usr/bin/dump: line 3:  4321 Killed                  mysqldump x\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and Segmentation fault", said("Segmentation fault (core dumped)\n", 0), with(), said(suspect, 0), "suspect"},
		{"status 0, and out of memory", said("Out of memory: process mysqldump was killed\n", 0), with(), said(suspect, 0), "suspect"},
		{"progress", said("10.0.0.11: exporting droplets... 12 MB\n10.0.0.11: exporting mysql... 100% done\n10.0.0.11: exporting redis...\n", 0), with(), said(verified, 0), "verified"},
		{"tar's chatter", said("tar: Removing leading `/' from member names\n10.0.0.11: exporting mysql...              ok\n", 0), with(), said(verified, 0), "verified"},
		{"no file", said("", 0), with("files=12", "files=0"), said(suspect, 0), "suspect"},
		{"files beyond counting", said("", 0), with("files=12", "files=unknown"), said(suspect, 0), "suspect"},
		{"the export's output was cut", model.Result{Cut: true}, with(), said(suspect, 0), "suspect"},

		{"not named", said("", 0), with(), said(verified, 1), "failed"},
		{"kato failed", said("boom\n", 1), with(), said(verified, 0), "failed"},
		{"kato failed, named as suspect", said("boom\n", 1), with(), said(suspect, 0), "failed"},
		{"kato failed with a complaint, named as suspect", said("Error: x\n", 1), with(), said(suspect, 0), "failed"},
		{"kato was not heard of", model.Result{Trouble: "the wire is cut"}, with(), said(verified, 0), "failed"},
		{"it could not be read", said("", 0), model.Result{Exit: 1, Output: []byte(read)}, said(verified, 0), "failed"},
		{"the reading was cut", said("", 0), model.Result{Cut: true, Output: []byte(read)}, said(verified, 0), "failed"},
		{"the reading was lost", said("", 0), model.Result{Trouble: "the wire is cut", Output: []byte(read)}, said(verified, 0), "failed"},
		{"empty", said("", 0), with("size=1000", "size=0"), said(verified, 0), "failed"},
		{"less than empty", said("", 0), with("size=1000", "size=-1"), said(verified, 0), "failed"},
		{"an impossible size", said("", 0), with("size=1000", "size=99999999999999999999"), said(verified, 0), "failed"},
		{"no sum", said("", 0), with(sum, ""), said(verified, 0), "failed"},
	} {
		p := exportOn(model.Core)
		var rs model.Results
		for i, r := range []model.Result{tt.export, tt.settle, tt.keep} {
			r.Key, r.Node = []string{"export", "settle", "keep"}[i], model.Core
			rs = append(rs, r)
		}
		v := op.Judge(model.Request{Operation: op.Name}, opstest.Cluster(), p, rs)
		if (v.Outcome == model.Succeeded) != (tt.verdict == "verified") || len(v.Archives) != 1 || v.Archives[0].Verdict != tt.verdict {
			t.Errorf("%s: %s, %+v: %s", tt.name, v.Outcome, v.Archives, v.Summary)
		}
	}
}
