package backup_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/opstest"
)

// mounted returns a step whose script reads another file instead of
// /proc/mounts.
func mounted(s model.Step, file string) model.Step {
	s.Argv = append([]string{}, s.Argv...)
	s.Argv[2] = strings.ReplaceAll(s.Argv[2], "/proc/mounts", file)
	return s
}

// lookedAt plans an export to dir/b.tgz on a node with these mounts.
func lookedAt(t *testing.T, shell []string, c model.Cluster, dir, mounts string) model.Plan {
	t.Helper()
	file := filepath.Join(t.TempDir(), "mounts")
	opstest.Must(t, os.WriteFile(file, []byte(mounts), 0o600))
	req, op := opstest.Parse(t, "export cluster")
	c.BackupDir = dir
	checks, err := op.Checks(req, c)
	opstest.Must(t, err)
	plan, err := op.Plan(req, c, model.Results{opstest.RunScript(t, shell, mounted(checks[0], file))})
	opstest.Must(t, err)
	return plan
}

func fact(p model.Plan, key string) string {
	for _, f := range p.Facts {
		if f.Key == key {
			return f.Value
		}
	}
	return ""
}

func TestMountOfADirectory(t *testing.T) {
	base := t.TempDir()
	for _, dir := range []string{"nas/prod", "nas2"} {
		opstest.Must(t, os.MkdirAll(filepath.Join(base, dir), 0o755))
	}
	opstest.Must(t, os.Symlink(filepath.Join(base, "nas"), filepath.Join(base, "link")))
	root := "rootfs / rootfs rw 0 0\nproc /proc proc rw 0 0\n/dev/vda1 / ext4 rw 0 0\n"
	nas := "nas:/backup " + base + "/nas nfs rw,vers=3 0 0\n"
	for name, shell := range opstest.Shells(t) {
		for _, tt := range []struct{ name, dir, mounts, want string }{
			{"none", "nas", root, "/dev/vda1 (ext4) at /"},
			{"a mount", "nas", root + nas, "nas:/backup (nfs) at " + base + "/nas"},
			{"a directory in it", "nas/prod", root + nas, "nas:/backup (nfs) at " + base + "/nas"},
			{"a neighbour with a longer name", "nas2", root + nas, "/dev/vda1 (ext4) at /"},
			{"a link to it", "link", root + nas, "nas:/backup (nfs) at " + base + "/nas"},
			{"a mount in a mount", "nas/prod", root + "/dev/vdb " + base + "/nas/prod xfs rw 0 0\n" + nas, "/dev/vdb (xfs) at " + base + "/nas/prod"},
			{"one over another", "nas", root + "systemd-1 " + base + "/nas autofs rw 0 0\n" + nas, "nas:/backup (nfs) at " + base + "/nas"},
			{"a bind mount", "nas", root + "/dev/vda1 " + base + "/nas ext4 rw 0 0\n", "/dev/vda1 (ext4) at " + base + "/nas"},
			{"a blank in the source", "nas", root + `//nas/a\040b\134c ` + base + "/nas cifs rw 0 0\n", `//nas/a\040b\134c (cifs) at ` + base + "/nas"},
			{"a neighbour with a blank", "nas", root + "/dev/vdb " + base + `/nas\040x ext4 rw 0 0` + "\n", "/dev/vda1 (ext4) at /"},
			{"an escaped letter", "nas", root + "/dev/vdb " + base + `/\156as ext4 rw 0 0` + "\n", "/dev/vdb (ext4) at " + base + `/\156as`},
			{"nothing to read", "nas", "", "unknown"},
			{"half a line", "nas", "/dev/vda1 /", "unknown"},
		} {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				if got := fact(lookedAt(t, shell, opstest.Cluster(), filepath.Join(base, tt.dir), tt.mounts), "mount"); got != tt.want {
					t.Errorf("got %q", got)
				}
			})
		}
	}
}

// What was a mount at the last export to a directory of a node, and is none
// now, stops the next one before anything is written.
func TestMountIsGone(t *testing.T) {
	base := t.TempDir()
	dir := filepath.Join(base, "nas")
	opstest.Must(t, os.Mkdir(dir, 0o755))
	opstest.Must(t, os.Mkdir(filepath.Join(base, "other"), 0o755))
	root := "/dev/vda1 / ext4 rw 0 0\n"
	nas := backups.Mount{Point: dir, Source: "nas:/backup", Type: "nfs"}
	last := backups.Archive{Run: "first", Path: dir + "/b.tgz", Node: "10.0.0.11", Verdict: "verified", SHA256: "x", Mount: &nas}
	for _, tt := range []struct {
		name, dir, mounts, want string
		change                  func(a *backups.Archive)
		stops                   bool
	}{
		{"as it was", "nas", root + "nas:/backup " + dir + " nfs rw 0 0\n", "", nil, false},
		{"gone", "nas", root, "was on nas:/backup (nfs) at " + dir + " when run first exported to it. Nothing is mounted there now: it is on /dev/vda1 (ext4) at /", nil, true},
		{"gone, and the one above it is there", "nas", root + "/dev/vdb " + base + " ext4 rw 0 0\n", "Nothing is mounted there now: it is on /dev/vdb (ext4) at " + base, nil, true},
		{"gone, of a suspect one", "nas", root, "Nothing is mounted there now", func(a *backups.Archive) { a.Verdict, a.Gone = "suspect", "removed by retention" }, true},
		{"another source", "nas", root + "nas2:/b " + dir + " nfs rw 0 0\n", "The filesystem has changed since the last archive there (run first): it was nas:/backup (nfs) at " + dir + ", now it is nas2:/b (nfs) at " + dir, nil, false},
		{"another type", "nas", root + "nas:/backup " + dir + " nfs4 rw 0 0\n", "The filesystem has changed", nil, false},
		{"a mount where there was none", "nas", root + "nas:/backup " + dir + " nfs rw 0 0\n", "The filesystem has changed", func(a *backups.Archive) { a.Mount = &backups.Mount{Point: "/", Source: "/dev/vda1", Type: "ext4"} }, false},
		{"never a mount", "nas", root, "", func(a *backups.Archive) { a.Mount = &backups.Mount{Point: "/", Source: "/dev/vda1", Type: "ext4"} }, false},
		{"another directory", "other", root, "", nil, false},
		{"another node's", "nas", root, "", func(a *backups.Archive) { a.Node = "10.0.0.12" }, false},
		{"not on record", "nas", root, "", func(a *backups.Archive) { a.Mount = nil }, false},
		{"cannot be seen", "nas", "", "alsbot couldn't read which filesystem " + dir, nil, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			a := last
			if tt.change != nil {
				tt.change(&a)
			}
			c := opstest.Cluster()
			c.History.Earlier = []backups.Archive{a}
			plan := lookedAt(t, []string{"sh"}, c, filepath.Join(base, tt.dir), tt.mounts)
			said := strings.Join(plan.Notes, "\n")
			for _, f := range plan.Findings {
				said += "\n" + f.Text
			}
			if _, stops := plan.Stopped(); stops != tt.stops || (len(plan.Steps) == 0) != tt.stops || !strings.Contains(said, tt.want) || tt.want == "" && strings.Contains(said, "filesystem has changed") {
				t.Errorf("stopped %t, %d steps: %s", stops, len(plan.Steps), said)
			}
		})
	}
}

// A mount that goes between the plan and the start stops the export as well.
func TestMountGoesBeforeTheStart(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file := filepath.Join(t.TempDir(), "mounts")
			opstest.Must(t, os.WriteFile(file, []byte("/dev/vda1 / ext4 rw 0 0\n"), 0o600))
			plan := lookedAt(t, shell, opstest.Cluster(), dir, "/dev/vda1 / ext4 rw 0 0\nnas:/backup "+dir+" nfs rw 0 0\n")
			_, op := opstest.Parse(t, "export cluster")
			res := opstest.RunScript(t, shell, mounted(plan.Steps[0], file))
			if left, err := os.ReadDir(dir); res.OK() || err != nil || len(left) > 0 {
				t.Errorf("%+v; left: %v, %v", res, left, err)
			}
			if v := op.Judge(model.Request{Operation: "export cluster"}, opstest.Cluster(), plan, model.Results{res}); !strings.Contains(v.Summary, "is no longer the one that the plan was made for") {
				t.Error(v.Summary)
			}
		})
	}
}

// An archive on a filesystem that isn't mounted is unreachable, not gone:
// nothing is put on record, and retention counts nothing as removed.
func TestArchiveOnAFilesystemThatIsNotMounted(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		dir := t.TempDir()
		file := filepath.Join(t.TempDir(), "mounts")
		opstest.Must(t, os.WriteFile(file, []byte("/dev/vda1 / ext4 rw 0 0\nsystemd-1 "+dir+" autofs rw 0 0\n"),
			0o600)) // would mount it, but can't
		a := opstest.WriteArchive(t, dir, "one", opstest.Yesterday)
		opstest.Must(t, os.Remove(a.Path))
		a.Mount = &backups.Mount{Point: dir, Source: "nas:/backup", Type: "nfs"}
		a.Path = filepath.Join(dir, "deep", filepath.Base(a.Path)) // its directory is hidden too
		c := opstest.ClusterWithBackups(dir, a)
		for command, want := range map[string]string{"backups verify one": "Unreachable: " + a.Path + " on 10.0.0.11 was on nas:/backup (nfs) at " + dir + ", and nothing is mounted there now.",
			"backups": "one: node has been unreachable since"} {
			req, op := opstest.Parse(t, command)
			plan, err := op.Plan(req, c, nil)
			opstest.Must(t, err)
			v := op.Judge(req, c, plan, model.Results{opstest.RunScript(t, shell, mounted(plan.Steps[0], file))})
			if said := v.Summary + v.Report; !strings.Contains(said, want) || len(v.Archives) > 0 || v.ShouldNotify {
				t.Errorf("%s, %s: %+v", name, command, v)
			}
		}
	}
}

// Several nodes, and several clusters, have a server's directory mounted. A file there may
// be another's last backup.
func TestExportReplacesNoBackupOfOthersOnAServer(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "b.tgz")
	opstest.Must(t, os.WriteFile(file, []byte("backup"), 0o600))
	mounts := "/dev/vda1 / ext4 rw 0 0\nnas:/backup " + dir + " nfs rw 0 0\n"
	theirs := backups.Archive{Run: "theirs", Operation: "export cluster", Cluster: "staging", Path: file, Node: model.Core, Verdict: "verified", Mount: &backups.Mount{Point: dir, Source: "nas:/backup", Type: "nfs"}}
	node := theirs
	node.Operation, node.Cluster, node.Node = "export node", "prod", "10.0.0.12"
	before := node
	before.Operation, before.Size = "export cluster", 6
	disk := theirs
	disk.Mount = &backups.Mount{Point: dir, Source: "/dev/vdb", Type: "ext4"}
	for _, tt := range []struct {
		name   string
		have   model.History
		mounts string
		of     string // "" if nothing stops it
	}{
		{"another node's", model.History{Earlier: []backups.Archive{node}}, mounts, "run theirs"},
		{"the cluster's own, by another node", model.History{Earlier: []backups.Archive{before}}, mounts, ""},
		{"another cluster's", model.History{Foreign: []backups.Archive{theirs}}, mounts, "another cluster"},
		{"another cluster's, on a disk of its own", model.History{Foreign: []backups.Archive{disk}}, "/dev/vda1 / ext4 rw 0 0\n/dev/vdb " + dir + " ext4 rw 0 0\n", ""},
	} {
		c := opstest.Cluster()
		c.History = tt.have
		req, op := opstest.Parse(t, "export cluster "+file)
		checks, err := op.Checks(req, c)
		opstest.Must(t, err)
		list := filepath.Join(t.TempDir(), "mounts")
		opstest.Must(t, os.WriteFile(list, []byte(tt.mounts), 0o600))
		plan, err := op.Plan(req, c, model.Results{opstest.RunScript(t, []string{"sh"}, mounted(checks[0], list))})
		opstest.Must(t, err)
		f, stops := plan.Stopped()
		if stops != (tt.of != "") || stops && !strings.HasPrefix(f.Text, file+" is the backup of "+tt.of) {
			t.Errorf("%s: stopped %t: %s", tt.name, stops, f.Text)
		}
		v := op.Judge(req, c, plan, model.Results{{Key: "prepare", Output: []byte("point=" + dir + "\nsource=nas:/backup\ntype=nfs\n")},
			{Key: "settle", Node: "10.0.0.11", Output: []byte("size=1000\nfiles=12\nsha256=" + strings.Repeat("ab", 32) + "\n")}, {Key: "keep", Output: []byte("path=" + file + "\naside=x\n")}})
		if !stops && len(v.Archives) != 1+len(tt.have.Earlier) { // it is moved aside, and its record says so
			t.Errorf("%s: %s %+v", tt.name, v.Summary, v.Archives)
		}
	}
}

// What an earlier export left as suspect stays for people to look at.
func TestSuspectArchivesReplaceNoOther(t *testing.T) {
	dir := t.TempDir()
	opstest.Must(t, os.WriteFile(filepath.Join(dir, "b.suspect.tgz"), []byte("yesterday's"), 0o600))
	for file, want := range map[string]string{"b.tgz": "b-k3v9t2.suspect.tgz", "c.tgz": "c.suspect.tgz"} {
		req, op := opstest.Parse(t, "export cluster "+filepath.Join(dir, file))
		checks, err := op.Checks(req, opstest.Cluster())
		opstest.Must(t, err)
		plan, err := op.Plan(req, opstest.Cluster(), model.Results{opstest.RunScript(t, []string{"sh"}, checks[0])})
		opstest.Must(t, err)
		if keep := plan.Steps[3].Line(); !strings.Contains(keep, "/"+want+" ") {
			t.Errorf("a suspect %s would be kept by %s", file, keep)
		}
	}
}

// A server that starts again in the middle may carry out a renaming and then say that the file
// isn't there: what counts is where it is.
func TestAMoveThatWorkedAndFailed(t *testing.T) {
	bin := t.TempDir()
	opstest.Must(t, os.WriteFile(filepath.Join(bin, "mv"),
		[]byte("#!/bin/sh\nPATH=/usr/bin:/bin mv \"$@\"\necho 'mv: cannot move: No such file or directory' >&2\nexit 1\n"), 0o700))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	for _, shell := range opstest.Shells(t) {
		dir := t.TempDir()
		plan := lookedAt(t, shell, opstest.Cluster(), dir, "nas:/backup / nfs rw 0 0\n")
		temp := filepath.Join(dir, ".alsbot-k3v9t2")
		opstest.Must(t, errors.Join(os.Mkdir(temp, 0o700), os.WriteFile(filepath.Join(temp, "archive.tgz"), []byte("new"), 0o600)))
		keep := plan.Steps[3]
		keep.Figures = []int64{1, 3}
		if res := opstest.RunScript(t, shell, keep); !res.OK() || !strings.Contains(string(res.Output), "verdict=verified") {
			t.Errorf("%s", res.Output)
		}
	}
}

// A file in a directory that kato's user can't search isn't missing: nobody knows.
func TestUnsearchableDirectory(t *testing.T) {
	dir := t.TempDir()
	opstest.Must(t, os.Chmod(filepath.Dir(dir), 0o755))
	for name, shell := range opstest.Shells(t) {
		if os.Getuid() == 0 { // whom nothing stops
			shell = append([]string{"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"}, shell...)
		}
		for mode, unknown := range map[os.FileMode]bool{0o755: false, 0o644: true} {
			opstest.Must(t, os.Chmod(dir, mode))
			for _, text := range []string{"import cluster " + dir + "/b.tgz", "backups prune"} {
				a := opstest.ArchiveTakenAt(opstest.Today)
				a.Run, a.Node, a.Path = "abc", "10.0.0.11", dir+"/b.tgz"
				req, op := opstest.Parse(t, text)
				checks, err := op.Checks(req, opstest.ClusterWithBackups(dir, a))
				opstest.Must(t, err)
				if got := string(opstest.RunScript(t, shell, checks[0]).Output); strings.Contains(got, "=unreadable") != unknown {
					t.Errorf("%s, %s, %v: %s", name, text, mode, got)
				}
			}
		}
	}
}
