package alsrestore_test

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"alsbot/internal/backup"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/opstest"
)

// In every shell the probe tells how much an archive unpacks to, and does not
// accept an archive that gzip cannot read to its end.
func TestArchiveLook(t *testing.T) {
	whole := opstest.Tarball(t, 3)
	z, err := gzip.NewReader(bytes.NewReader(whole))
	opstest.Must(t, err)
	unpacked, err := io.Copy(io.Discard, z)
	opstest.Must(t, err)
	file := t.TempDir() + "/b.tgz"
	req, op := opstest.Parse(t, "import cluster "+file+" --no-backup")
	checks, err := op.Checks(req, opstest.Cluster())
	opstest.Must(t, err)
	for name, shell := range opstest.Shells(t) {
		for text, want := range map[string]string{
			string(whole):                  fmt.Sprintf("unpacked=%d\n", unpacked),
			string(whole[:len(whole)*2/3]): "state=damaged\n",
			string(whole[:len(whole)-1]):   "state=damaged\n",
			"no archive":                   "state=damaged\n",
			"":                             "state=damaged\n",
		} {
			opstest.Must(t, os.WriteFile(file, []byte(text), 0o600))
			got := string(opstest.RunScript(t, shell, checks[0]).Output)
			if !strings.Contains(got, want) || strings.Contains(got, "state=read") != (text == string(whole)) {
				t.Errorf("%s, %d bytes: no %q in\n%s", name, len(text), want, got)
			}
		}
	}
}

// In every shell the words for the old core measure the first directory of
// each kind that exists, once.
func TestOldCoreData(t *testing.T) {
	dir := t.TempDir()
	for _, d := range []string{"/var/helion/services", "/var/stackato/services", "/var/stackato/droplets"} {
		opstest.Must(t, os.MkdirAll(dir+d, 0o755))
		opstest.Must(t, os.WriteFile(dir+d+"/data", make([]byte, 100<<10), 0o600))
	}
	req, op := opstest.Parse(t, "import cluster old.example.com")
	checks, err := op.Checks(req, opstest.Cluster())
	opstest.Must(t, err)
	i := slices.IndexFunc(checks, func(s model.Step) bool { return s.Key == "old-data" })
	words, ok := strings.CutPrefix(checks[i].Argv[len(checks[i].Argv)-1], "exec sh -c '")
	words, quoted := strings.CutSuffix(words, "'")
	if !ok || !quoted || strings.Contains(words, "'") {
		t.Fatalf("not one word for the other side's shell: %q", checks[i].Argv)
	}
	words = strings.ReplaceAll(words, "/var/", dir+"/var/")
	for name, shell := range opstest.Shells(t) {
		got := string(opstest.RunScript(t, shell, model.Step{Argv: []string{"sh", "-c", words}}).Output)
		var places []string
		for line := range strings.Lines(got) {
			kb, place, _ := strings.Cut(strings.TrimSpace(line), "\t")
			if n, err := strconv.Atoi(kb); err != nil || n < 100 {
				t.Errorf("%s: %q", name, line)
			}
			places = append(places, strings.TrimPrefix(place, dir))
		}
		if !slices.Equal(places, []string{"/var/helion/services/", "/var/stackato/droplets/"}) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

// importable is what a cluster says that can import the archive.
func importable(archive model.Result) opstest.Outputs {
	return opstest.Outputs{"archive": archive, "room": opstest.Success("free=500000000\nmemory=1\n"), "jobs": opstest.Success(opstest.IdleProcesses), "roles": opstest.Success(opstest.AllRunning), "admins": opstest.Success("- a@example.com\n"),
		"maintenance": opstest.Success("false\n"), "ssh": opstest.Success("bad=\n"), "sudo": opstest.Success(""), "history": opstest.Success(opstest.HistoryBefore), "clock": opstest.Success("2026-11-23T03:30:00Z\n")}
}

// Another archive than the approved one isn't imported: a nightly export may have replaced it.
func TestImportOfAnotherArchive(t *testing.T) {
	approved, other := opstest.Tarball(t, 3), opstest.Tarball(t, 4)
	for name, shell := range opstest.Shells(t) {
		for _, tt := range []struct {
			name, want string
			then       []byte // what the archive is from the approval on
		}{
			{"unchanged", "Imported.", approved},
			{"overwritten", "Nothing was imported, and nothing was wiped. The archive is no longer the one that was approved. Its SHA-256 is now ", other},
			{"gone", "Nothing was imported, and nothing was wiped. Compare the archive's SHA-256", nil},
		} {
			file := t.TempDir() + "/b.tgz"
			req, op := opstest.Parse(t, "import cluster "+file+" --no-backup")
			c := opstest.Cluster()
			c.History.Archives = []backups.Archive{{Run: "abc", Cluster: "prod", Operation: "export cluster", Node: "10.0.0.10", Path: file, SHA256: fmt.Sprintf("%x", sha256.Sum256(approved)), Verdict: "verified"}}
			checks, err := op.Checks(req, c)
			opstest.Must(t, err)
			opstest.Must(t, os.WriteFile(file, approved, 0o600))
			good := importable(opstest.RunScript(t, shell, checks[0])).With(opstest.Outputs{"import": opstest.Success("10.0.0.11: importing mysql...    ok\nImport complete.\n"), "roles-after": opstest.Success(opstest.AllRunning), "history-after": opstest.Success(opstest.HistoryAfterImport("succeeded"))})
			var rs model.Results
			for _, s := range checks {
				rs = append(rs, good.ResultOf(t, s))
			}
			plan, err := op.Plan(req, c, rs)
			opstest.Must(t, err)
			if opstest.Must(t, os.WriteFile(file, tt.then, 0o600)); tt.then == nil {
				opstest.Must(t, os.Remove(file))
			}
			if rs = append(rs, opstest.RunScript(t, shell, plan.Steps[0])); rs[len(rs)-1].OK() {
				for _, s := range slices.Concat(plan.Steps[1:], plan.Verify) {
					rs = append(rs, good.ResultOf(t, s))
				}
			}
			v := op.Judge(req, c, plan, rs)
			if altered := len(v.Archives) == 1 && v.Archives[0].Run == "abc" && v.Archives[0].Seen == backups.Altered; !strings.HasPrefix(v.Summary, tt.want) || altered != strings.Contains(tt.want, "no longer") {
				t.Errorf("%s, %s: %s: %s\n%+v", name, tt.name, v.Outcome, v.Summary, v.Archives)
			}
		}
	}
}

// An archive on a server's filesystem is the same file on each node that mounts it.
func TestChangedArchiveIsFoundThroughAnotherNode(t *testing.T) {
	sum, other := strings.Repeat("a", 64), strings.Repeat("b", 64)
	nas, disk := "point=/mnt/nas\nsource=nas:/backup\ntype=nfs\n", "point=/\nsource=/dev/sda1\ntype=ext4\n"
	const file = "/mnt/nas/helion-export-prod-20261122T030000Z.tgz"
	for _, tt := range []struct {
		name, mount, found string
		altered            bool
	}{
		{"unchanged", nas, "sha256=" + sum + "\ntar=0\nstate=read", false},
		{"changed", nas, "sha256=" + other + "\ntar=0\nstate=read", true},
		{"damaged", nas, "sha256=" + other + "\nwhy=gzip failed\nstate=damaged", true},
		{"this node can't read it", nas, "sha256=" + sum + "\nwhy=gzip failed\nstate=damaged", false},
		{"not seen yet", nas, "state=missing", false},
		{"another disk", disk, "sha256=" + other + "\ntar=0\nstate=read", false},
	} {
		for _, source := range []string{"k3v9t2m7xq", file} {
			req, _ := opstest.Parse(t, "import cluster "+source)
			a := backups.Archive{Run: "k3v9t2m7xq", Cluster: "prod", Operation: "export cluster", Node: "10.0.0.11", Path: file, SHA256: sum, Verdict: "verified",
				Mount: &backups.Mount{Point: "/mnt/nas", Source: "nas:/backup", Type: "nfs"}}
			c := opstest.ClusterWithBackups("/mnt/nas", a)
			c.History.Backup = &a
			probe := opstest.Success(tt.mount + tt.found)
			probe.Key, probe.Node = "archive", model.Core
			now, news := backup.WithReadings(req, c, model.Results{probe})
			if (len(news) == 1 && news[0].Seen == backups.Altered) != tt.altered || (now.History.Backup == nil) != tt.altered {
				t.Errorf("%s, %s: %+v, the last backup is %+v", tt.name, source, news, now.History.Backup)
			}
		}
	}
}

// An archive that is on record isn't compared with others that had its path.
func TestImportOfAKnownArchive(t *testing.T) {
	c, sum := opstest.Cluster(), strings.Repeat("ab", 32)
	for i, of := range []string{strings.Repeat("cd", 32), sum} {
		c.History.Archives = append(c.History.Archives, backups.Archive{Run: "run" + strconv.Itoa(i), Operation: "export cluster", Cluster: "prod", Node: "10.0.0.1" + strconv.Itoa(i+1), Path: "/mnt/nas/b.tgz", SHA256: of, Verdict: "verified", At: c.Asked})
	}
	read := opstest.Success("size=1000\nfiles=12\ntar=0\nholds=mysql\nsha256=" + sum + "\nunpacked=40000\nstate=read\n")
	plan, _ := opstest.RunWithOutputs(t, c, "import cluster /mnt/nas/b.tgz --no-backup",
		importable(read).With(opstest.Outputs{"same-archive": opstest.Success(""),
			"import": opstest.Success("10.0.0.11: importing mysql...    ok\nImport complete.\n"), "roles-after": opstest.Success(opstest.AllRunning), "history-after": opstest.Success(opstest.HistoryAfterImport("succeeded"))}))
	if !strings.Contains(plan, "archive=of run run1") || strings.Contains(plan, "its SHA-256 is different") {
		t.Error(plan)
	}
}
