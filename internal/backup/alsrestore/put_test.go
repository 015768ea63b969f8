package alsrestore_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/ops/verdicts"
	"alsbot/sim/node"
)

// putPlan plans `backups put abc` to a new directory.
func putPlan(t *testing.T, shell []string, c model.Cluster, to string) (model.Plan, error) {
	t.Helper()
	req, op := opstest.Parse(t, "backups put abc --to "+to)
	checks, err := op.Checks(req, c)
	if err != nil {
		return model.Plan{}, err
	}
	return op.Plan(req, c, model.Results{opstest.RunScript(t, shell, checks[0])})
}

// The parts of the node's script, as alsbot calls them: what is there of an
// earlier try is gone on with, and only the archive itself gets the name.
func TestBackupsPutScript(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := opstest.WriteArchive(t, t.TempDir(), "abc", opstest.Today)
			dir := t.TempDir()
			target := filepath.Join(dir, "back.tgz")
			plan, err := putPlan(t, shell, opstest.ClusterWithBackups("", a), target)
			opstest.Must(t, err)
			if len(plan.Steps) != 3 || !plan.Steps[2].RemovesTemporary() {
				t.Fatalf("%+v", plan)
			}
			do := func(stdin []byte, words ...string) string {
				t.Helper()
				argv := append(append(append([]string{}, shell...), plan.Steps[1].Argv[1:]...), words...)
				cmd := exec.Command(argv[0], argv[1:]...)
				cmd.Stdin = bytes.NewReader(stdin)
				out, _ := cmd.CombinedOutput()
				return string(out)
			}
			expect := func(got, want string) {
				t.Helper()
				if !strings.Contains(got, want) {
					t.Fatalf("%q is not in %q", want, got)
				}
			}
			data, err := os.ReadFile(a.Path)
			opstest.Must(t, err)
			expect(do(nil, "look"), "is no longer there")
			if r := opstest.RunScript(t, shell, plan.Steps[0]); !r.OK() {
				t.Fatalf("%+v", r)
			}
			expect(do(nil, "look"), "have=0\nstate=partly")
			expect(do(data[:100], "take", "0"), "state=partly")
			expect(do(nil, "look"), "have=100\n")
			expect(do(nil, "keep"), "state=different")
			expect(do(data, "take", "0"), "state=partly")
			expect(do(nil, "look"), "have="+strconv.Itoa(len(data))+"\n")
			opstest.Must(t, os.WriteFile(target, []byte("other"), 0o600))
			expect(do(nil, "keep"), "another file is at "+target)
			opstest.Must(t, os.Remove(target))
			expect(do(nil, "keep"), "state=there")
			expect(do(nil, "look"), "state=there")
			if r := opstest.RunScript(t, shell, plan.Steps[2]); !r.OK() {
				t.Errorf("%+v", r)
			}
			got, err := os.ReadFile(target)
			info, _ := os.Stat(target)
			if err != nil || !bytes.Equal(got, data) || info.Mode() != 0o600 {
				t.Errorf("%d bytes, %v, %v", len(got), info.Mode(), err)
			}
			if plan, err = putPlan(t, shell, opstest.ClusterWithBackups("", a), target); err != nil || !strings.Contains(plan.Nothing, "already at "+target) {
				t.Errorf("again: %+v, %v", plan, err)
			}
		})
	}
}

// Each reason why a backup cannot go to a node has words of its own.
func TestBackupsPutStops(t *testing.T) {
	a := opstest.WriteArchive(t, t.TempDir(), "abc", opstest.Today)
	for _, tt := range []struct {
		name, to, want string
		change         func(a *backups.Archive)
	}{
		{"no such backup", "", "there is no backup with the ID abc", func(a *backups.Archive) { a.Run = "abd" }},
		{"a failed export", "", "failed and left no archive", func(a *backups.Archive) { a.Path = "" }},
		{"no good copy", "", "no usable copy of backup abc is left", func(a *backups.Archive) {
			a.Seen, a.Copies = backups.Missing, []backups.Copy{{Place: "/var/backups/a.tgz", Seen: backups.Altered}}
		}},
		{"no room", "", "but the backup needs 1.0 EiB", func(a *backups.Archive) { a.Size = 1 << 60 }},
		{"something else", "other.tgz", "other.tgz on the core is a different file, not backup abc", nil},
		{"a directory", "dir.tgz", "isn't a regular file", nil},
		{"no directory", "absent/a.tgz", "there is no directory", nil},
		{"the system's own", "/etc/a.tgz", "is part of the node's operating system", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b, dir := a, t.TempDir()
			if tt.change != nil {
				tt.change(&b)
			}
			opstest.Must(t, os.WriteFile(filepath.Join(dir, "other.tgz"), []byte("other"), 0o600))
			opstest.Must(t, os.Mkdir(filepath.Join(dir, "dir.tgz"), 0o700))
			to := tt.to
			if !strings.HasPrefix(to, "/") {
				to = filepath.Join(dir, to)
			}
			if tt.to == "" {
				to = filepath.Join(dir, "new.tgz")
			}
			plan, err := putPlan(t, []string{"/bin/sh"}, opstest.ClusterWithBackups("", b), to)
			said := ""
			if err != nil {
				said = err.Error()
			}
			if f, stopped := plan.Stopped(); stopped {
				said = f.Text
			}
			if !strings.Contains(said, tt.want) || len(plan.Steps) > 0 {
				t.Errorf("it says %q, %d steps", said, len(plan.Steps))
			}
		})
	}
}

// A backup that was found changed may be sound again: only a reading tells.
func TestUnusableBackupCanBeReadAgain(t *testing.T) {
	for state, want := range map[string]bool{backups.Altered: true, backups.Damaged: true, backups.Missing: false} {
		a := opstest.WriteArchive(t, t.TempDir(), "abc", opstest.Today)
		a.Seen = state
		_, err := putPlan(t, []string{"/bin/sh"}, opstest.ClusterWithBackups("", a), "/mnt/nas/a.tgz")
		var no *model.Refusal
		if !errors.As(err, &no) || strings.Contains(no.Next.Text, "backups verify abc @"+a.Cluster) != want {
			t.Errorf("%s: %+v", state, err)
		}
	}
}

// An import by ID brings the archive first, but not where it stands already.
func TestImportOfABackup(t *testing.T) {
	t.Parallel()
	b := opstest.Simulate(t, node.ALS13)
	const id = "k3v9t2m7xq"
	a := opstest.WriteArchive(t, b.Nodes.Path(b.Nodes.Core, "/mnt/nas"), id, opstest.Yesterday)
	a.Node, a.Cluster, a.Version = "10.0.0.99", "old", "3.4.2"
	a.Copies = []backups.Copy{{Place: "s3://bucket/a"}, {Place: "/var/backups/a.tgz"}, {Place: "/var/backups/b.tgz", Seen: backups.Altered}}
	b.Cluster.BackupDir, b.Cluster.History.Archives = filepath.Dir(a.Path), []backups.Archive{a}
	keys := func(p model.Plan) (all string) {
		for _, s := range p.Steps {
			all += s.Key + " "
		}
		return all
	}
	there := filepath.Join(filepath.Dir(a.Path), "helion-export-old-"+id+"-20261122T030000Z.tgz") // people named the archive there
	opstest.Must(t, os.Rename(a.Path, there))
	plan, _ := b.PlanAndVerify(t, map[string]model.Result{}, "import cluster "+id+" --no-backup")
	if got := keys(plan); got != "same-archive import " || !strings.Contains(plan.Text(), there) {
		t.Errorf("where it is there: %s\n%s %+v", got, plan.Text(), plan.Findings)
	}
	if !strings.Contains(plan.Text(), "The node read it in full") {
		t.Errorf("it is read where another node has made it:\n%s", plan.Text())
	}
	garbage := make([]byte, a.Size)
	opstest.Must(t, os.WriteFile(there, garbage, 0o600))
	// The record has the checksum of the garbage, as if the export itself had written that.
	b.Cluster.History.Archives[0].SHA256 = fmt.Sprintf("%x", sha256.Sum256(garbage))
	plan, _ = b.PlanAndVerify(t, map[string]model.Result{}, "import cluster "+id+" --no-backup")
	b.Cluster.History.Archives[0].SHA256 = a.SHA256
	if f, stopped := plan.Stopped(); !stopped || !strings.Contains(f.Text, "the core can't read "+there+" in full: “gzip failed") {
		t.Errorf("where the maker lied: %+v", plan.Findings)
	}
	opstest.Must(t, os.Remove(there))
	plan, _ = b.PlanAndVerify(t, map[string]model.Result{}, "import cluster "+id+" --no-backup")
	if got := keys(plan); got != "prepare put import clean " {
		t.Fatalf("%s: %+v", got, plan.Findings)
	}
	load := plan.Steps[1].Load
	if len(load.Copies) != 2 || load.Copies[0].Place != "/var/backups/a.tgz" || load.Node != "10.0.0.99" {
		t.Errorf("%+v", load)
	}
	if f := plan.Findings; len(f) == 0 || !slices.ContainsFunc(f, func(f model.Finding) bool {
		return f.Text == "the backup is of @old, and the import replaces the data of @sim with it"
	}) {
		t.Errorf("%+v", f)
	}
	for _, want := range []string{a.SHA256, "@old, kato 3.4.2", "of run " + id, "begun 2026-11-22 03:00 UTC", "24 h old. Its size is"} {
		if !strings.Contains(plan.Text(), want) {
			t.Errorf("no %q in\n%s", want, plan.Text())
		}
	}
	req, op := opstest.Parse(t, "import cluster "+id)
	v := verdicts.Conclude(op, req, b.Cluster, plan,
		model.Results{{Key: "put", Node: model.Core, Exit: 1, Output: []byte("c0=altered\nc1=missing\nnode=missing\n")}})
	if v.Outcome != model.Failed || !strings.Contains(v.Summary, "/var/backups/a.tgz is altered") || !strings.Contains(v.Summary, "nothing was wiped") ||
		len(v.Archives) != 1 || len(v.Archives[0].Copies) != 2 || v.Archives[0].Cluster != "old" {
		t.Errorf("%s: %s, %+v", v.Outcome, v.Summary, v.Archives)
	}
}

// What the clean-up couldn't remove is still on the node.
func TestAPartialCopyThatStaysIsNamed(t *testing.T) {
	t.Parallel()
	a := opstest.WriteArchive(t, t.TempDir(), "abc", opstest.Today)
	a.Copies = []backups.Copy{{Place: "/var/backups/a.tgz", Size: a.Size, SHA256: a.SHA256}}
	plan, err := putPlan(t, []string{"/bin/sh"}, opstest.ClusterWithBackups("", a), filepath.Join(t.TempDir(), "back.tgz"))
	opstest.Must(t, err)
	req, op := opstest.Parse(t, "backups put abc")
	for trouble, clean := range map[string]bool{"": true, "no route to host": false} {
		v := op.Judge(req, opstest.ClusterWithBackups("", a), plan, model.Results{{Key: plan.Steps[0].Key, Node: plan.Steps[0].Node},
			{Key: plan.Steps[1].Key, Node: plan.Steps[1].Node, Exit: 1, Output: []byte("c0=altered\nnode=missing\n")}, {Key: plan.Steps[2].Key, Node: plan.Steps[2].Node, Trouble: trouble}})
		if strings.Contains(v.Summary, "no partial copy is left") != clean || v.Outcome != model.Failed {
			t.Errorf("%q: %s", trouble, v.Summary)
		}
	}
}

// Summing up a big archive takes minutes. What has come to its path meanwhile stays.
func TestBackupsPutOverwritesNothing(t *testing.T) {
	a, dir, bin := opstest.WriteArchive(t, t.TempDir(), "abc", opstest.Today), t.TempDir(), t.TempDir()
	target, shell := filepath.Join(dir, "back.tgz"), []string{"/bin/sh"}
	plan, err := putPlan(t, shell, opstest.ClusterWithBackups("", a), target)
	opstest.Must(t, err)
	if r := opstest.RunScript(t, shell, plan.Steps[0]); !r.OK() {
		t.Fatalf("%+v", r)
	}
	data, err := os.ReadFile(a.Path)
	opstest.Must(t, err)
	opstest.Must(t, os.WriteFile(filepath.Join(dir, ".alsbot-"+opstest.ClusterWithBackups("", a).Run, "archive.tgz"), data, 0o600))
	sum, err := exec.LookPath("sha256sum")
	opstest.Must(t, err)
	opstest.Must(t, os.WriteFile(filepath.Join(bin, "sha256sum"), []byte("#!/bin/sh\necho precious >"+target+"\nexec "+sum+"\n"), 0o700))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	step := plan.Steps[1]
	step.Argv = append(append([]string{}, step.Argv...), "keep")
	r := opstest.RunScript(t, shell, step)
	if got, err := os.ReadFile(target); err != nil || string(got) != "precious\n" || r.OK() {
		t.Errorf("status %d, %d bytes are there now:\n%s", r.Exit, len(got), r.Output)
	}
}

// The advice after a backup came back imports what it holds.
func TestWhatFollowsABackupThatCameBack(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		text, want string
		change     func(a *backups.Archive)
	}{
		{"backups put abc", "type `import cluster abc @prod`", func(*backups.Archive) {}},
		{"backups put abc --node 10.0.0.11", "type `import cluster abc @prod`", func(*backups.Archive) {}},
		{"backups put abc", "type `import node abc --node 10.0.0.11 @prod`", func(a *backups.Archive) { a.Operation = "export node" }},
		{"backups put abc", "type `import node abc @prod`", func(a *backups.Archive) { a.Operation, a.Node = "export node", model.Core }},
		{"backups put abc", "type `import node abc --node IP @prod`", func(a *backups.Archive) { a.Operation, a.Cluster = "export node", "old" }},
		{"backups put abc", "Restore it there with the program that it is for.", func(a *backups.Archive) { a.Operation, a.File, a.Of = "db dump", "dump", "run1" }},
	} {
		a := opstest.ArchiveWithCopies("abc", opstest.Today, opstest.CopyDir)
		tt.change(&a)
		_, v := opstest.RunWithOutputs(t, opstest.ClusterWithBackups("/mnt/nas", a), tt.text,
			opstest.Outputs{"prepare": opstest.Success(""), "put": opstest.Success("state=there"), "clean": opstest.Success(""),
				"put-target": opstest.Success("dir=/mnt/nas\nreal=/mnt/nas\nstate=writable\ntarget=absent\ntemp=absent\nfree=9999999999999\n")})
		if v.Outcome != model.Succeeded || !strings.Contains(v.Next.Text, tt.want) {
			t.Errorf("%s: want %q: %s %q", tt.text, tt.want, v.Summary, v.Next.Text)
		}
	}
}

// An import that never began has wiped nothing, and a copy that stays is named.
func TestAnImportWithoutItsPrivateCopy(t *testing.T) {
	t.Parallel()
	good := opstest.Outputs{"room": opstest.Success("free=1610612736\nmemory=1\n"), "jobs": opstest.Success(opstest.IdleProcesses), "roles": opstest.Success(opstest.AllRunning), "admins": opstest.Success("- a@example.com\n"), "maintenance": opstest.Success("false\n"), "ssh": opstest.Success("bad=\n"),
		"sudo": opstest.Success(""), "history": opstest.Success(opstest.HistoryBefore), "archive": opstest.Success("state=missing\n"), "put-target": opstest.WritableDirectory("/home/helion"), "prepare": opstest.Success(""), "put": opstest.Success("state=there"), "clean": opstest.Success(""),
		"import": opstest.Success("10.0.0.11: importing mysql...    ok\nImport complete.\n"), "roles-after": opstest.Success(opstest.AllRunning), "history-after": opstest.Success(opstest.HistoryAfterImport("succeeded"))}
	for step, want := range map[string]string{
		"prepare": "Nothing was imported, and nothing was wiped. Make a private directory on the core ended with status 1: “mkdir: cannot”",
		"clean":   "Remove the temporary archive in /home/helion/.alsbot-k3v9t2 on the core ended with status 1: “mkdir: cannot”.",
	} {
		plan, v := opstest.RunWithOutputs(t, opstest.ClusterWithBackups("/mnt/nas",
			opstest.ArchiveWithCopies("k3v9t2aaaa", opstest.Today, opstest.CopyDir)), "import cluster k3v9t2aaaa --no-backup",
			good.With(opstest.Outputs{step: opstest.Failure(1, "mkdir: cannot\n")}))
		if (v.Outcome == model.Failed) != (step == "prepare") || !strings.Contains(v.Summary, want) || strings.Contains(v.Next.Text, "only part") {
			t.Errorf("%s: %s: %s %s", step, v.Outcome, v.Summary, v.Next.Text)
		}
		if !strings.Contains(plan, "the core has 1.5 GiB of free disk, but needs 2.0 GiB") { // the archive, and what it holds
			t.Error(plan)
		}
	}
}

// Who approves that a backup goes to a node reads why it needs approval.
func TestABackupTakesSecretsToANode(t *testing.T) {
	t.Parallel()
	place := opstest.Success("dir=/mnt/nas\nreal=/mnt/nas\nstate=writable\ntarget=absent\ntemp=absent\nfree=9999999999999\n")
	for text, want := range map[string]string{
		"backups put abcabcabc1 --node 10.0.0.12":           "warn: the backup has the passwords and keys of @prod, and a copy goes to 10.0.0.12 (base, dea)",
		"import node abcabcabc1 --node 10.0.0.12":           "warn: the backup has the passwords and keys of @prod, and a copy goes to 10.0.0.12 (base, dea)",
		"import node abcabcabc1 --node 10.0.0.12 --license": "warn: the backup has the passwords and keys of @prod, and a copy goes to 10.0.0.12 (base, dea)",
		"import node abcabcabc1 --node 10.0.0.11":           "",
		"backups put abcabcabc1 --node 10.0.0.10":           "",
		"backups put abcabcabc1":                            "",
	} {
		archive := opstest.Success("state=absent\n")
		if strings.Contains(text, "--license") { // the node shares the directory
			archive = opstest.Success("state=read\ntar=0\nfiles=3\nsize=1073741824\nunpacked=9\nsha256=" + strings.Repeat("ab", 32) + "\n")
		}
		plan, _ := opstest.RunWithOutputs(t, opstest.ClusterWithBackups("/mnt/nas", opstest.ArchiveWithCopies("abcabcabc1", opstest.Today, opstest.CopyDir)), text, opstest.Outputs{"put-target": place, "prepare": opstest.Success(""), "put": opstest.Success("state=there"), "clean": opstest.Success(""),
			"archive": archive, "same-archive": opstest.Success(""), "room": opstest.Success(""), "jobs": opstest.Success(opstest.IdleProcesses), "roles": opstest.Success(opstest.AllRunning), "admins": opstest.Success("- a@example.com\n"), "maintenance": opstest.Success("false\n"), "ssh": opstest.Success("bad=\n"),
			"sudo": opstest.Success(""), "history": opstest.Success(opstest.HistoryBefore), "history-after": opstest.Success(opstest.HistoryAfterImport("succeeded")), "import": opstest.Success("Import complete.\n"), "roles-after": opstest.Success(opstest.AllRunning)})
		if !strings.Contains(plan, want) || want == "" && strings.Contains(plan, "passwords") {
			t.Errorf("%s:\n%s", text, plan)
		}
	}
}
