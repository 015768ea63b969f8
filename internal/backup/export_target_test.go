package backup_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
)

// Where exports go.

// Nor is what comes to the name for a suspect archive.
func TestExportSuspectNameIsTaken(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			target := filepath.Join(t.TempDir(), "b.tgz")
			kept := strings.TrimSuffix(target, ".tgz") + ".suspect.tgz"
			_, v := export(t, shell, opstest.Cluster(), "export cluster "+target, func(temp string) {
				opstest.Must(t, os.WriteFile(temp, opstest.Tarball(t, 0), 0o600))
				plant(t, "file", kept)
			})
			if other, err := os.ReadFile(kept); err != nil || string(other) != "x" || v.Outcome != model.Failed || !strings.Contains(v.Summary, "another file has come to "+kept) {
				t.Errorf("the other file has %d bytes, %v; %s: %s", len(other), err, v.Outcome, v.Summary)
			}
		})
	}
}

func plant(t *testing.T, what, path string) {
	t.Helper()
	switch what {
	case "directory":
		opstest.Must(t, os.Mkdir(path, 0o755))
	case "symlink":
		opstest.Must(t, os.Symlink(filepath.Join(filepath.Dir(path), "elsewhere"), path))
	case "fifo":
		opstest.Must(t, syscall.Mkfifo(path, 0o600))
	case "file":
		opstest.Must(t, os.WriteFile(path, []byte("x"), 0o600))
	}
}

// What the probe of the target finds stops the export before it begins.
func TestExportStops(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		for _, tt := range []struct {
			name, file, want string
			make             func(t *testing.T, dir string)
			sizes            []int64
		}{
			{name: "missing directory", file: "no/b.tgz", want: "there is no directory"},
			{name: "directory", file: "b.tgz", want: "isn't a regular file", make: func(t *testing.T, dir string) { plant(t, "directory", dir+"/b.tgz") }},
			{name: "symlink", file: "b.tgz", want: "isn't a regular file", make: func(t *testing.T, dir string) { plant(t, "symlink", dir+"/b.tgz") }},
			{name: "fifo", file: "b.tgz", want: "isn't a regular file", make: func(t *testing.T, dir string) { plant(t, "fifo", dir+"/b.tgz") }},
			{name: "temporary name taken", file: "b.tgz", want: "temporary name", make: func(t *testing.T, dir string) { plant(t, "symlink", dir+"/.alsbot-k3v9t2") }},
			{name: "into the system by a link", file: "link/b.tgz", want: "is part of the node's operating system (/usr)", make: func(t *testing.T, dir string) {
				opstest.Must(t, os.Symlink("/usr/share", dir+"/link"))
			}},
			{name: "full", file: "b.tgz", want: "the last archive took", sizes: []int64{1 << 60}},
		} {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				if tt.make != nil {
					tt.make(t, dir)
				}
				c := opstest.Cluster()
				c.History.Sizes = tt.sizes
				plan, _ := export(t, shell, c, "export cluster "+dir+"/"+tt.file, func(string) { t.Error("kato was run") })
				f, stopped := plan.Stopped()
				if !stopped || !strings.Contains(f.Text, tt.want) || f.Fix.Text == "" || len(plan.Steps) > 0 {
					t.Errorf("got %+v, %d steps", plan.Findings, len(plan.Steps))
				}
			})
		}
	}
}

func TestExportSystemDirectories(t *testing.T) {
	op, _ := ops.Operations.Find("export cluster")
	for _, dir := range []string{"", "/etc", "/etc/cron.d", "/usr/local", "/bin", "/boot", "/proc", "/sys", "/dev", "/dev/shm", "/lib", "/sbin", "/root", "/var/spool/cron"} {
		_, err := op.Checks(model.Request{Operation: "export cluster", Args: []string{dir + "/x.tgz"}}, opstest.Cluster())
		if err == nil || !strings.Contains(err.Error(), "operating system") {
			t.Errorf("%s/x.tgz: %v", dir, err)
		}
	}
	if _, err := op.Checks(model.Request{Operation: "export cluster", Args: []string{"/tmp/x.tgz"}}, opstest.Cluster()); err == nil || !strings.Contains(err.Error(), "a reboot may empty /tmp") {
		t.Errorf("/tmp/x.tgz: %v", err)
	}
	for _, dir := range []string{"/mnt", "/mnt/nas", "/home/helion", "/var/helion", "/backup", "/etcetera"} {
		if _, err := op.Checks(model.Request{Operation: "export cluster", Args: []string{dir + "/x.tgz"}}, opstest.Cluster()); err != nil {
			t.Errorf("%s/x.tgz: %v", dir, err)
		}
	}
}

// Without FILE the archive goes to the backup directory, or else to the home
// directory.
func TestExportDefaultName(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("HOME", dir)
	plan, v := export(t, []string{"/bin/sh"}, opstest.Cluster(), "export cluster", func(temp string) { opstest.Must(t, os.WriteFile(temp, opstest.Tarball(t, 1), 0o600)) })
	want := filepath.Join(dir, "helion-export-prod-20261123T030000Z.tgz")
	if v.Outcome != model.Succeeded || v.Archives[0].Path != want || plan.Steps[0].Node != "10.0.0.11" {
		t.Errorf("got %s, %v, on %s", v.Summary, v.Archives, plan.Steps[0].Node)
	}
	if argv := strings.Join(plan.Steps[1].Argv[:4], " "); argv != "kato data export --cluster" {
		t.Errorf("argv %q", argv)
	}
	backups := t.TempDir()
	c := opstest.Cluster()
	c.BackupDir = backups
	if _, v = export(t, []string{"/bin/sh"}, c, "export node --node 10.0.0.12", func(temp string) { opstest.Must(t, os.WriteFile(temp, opstest.Tarball(t, 1), 0o600)) }); filepath.Dir(v.Archives[0].Path) != backups {
		t.Errorf("got %v", v.Archives)
	}
}

// Two exports that were requested in the same second get different names.
func TestExportsOfOneSecond(t *testing.T) {
	c := opstest.Cluster()
	c.BackupDir = t.TempDir()
	good := opstest.Tarball(t, 3)
	var paths []string
	for _, run := range []string{"k3v9t2", "k3v9t3"} {
		c.Run = run
		_, v := export(t, []string{"sh"}, c, "export cluster", func(temp string) { opstest.Must(t, os.WriteFile(temp, good, 0o600)) })
		if v.Outcome != model.Succeeded || !backups.OwnName(filepath.Base(v.Archives[0].Path)) {
			t.Fatalf("%+v", v)
		}
		paths = append(paths, v.Archives[0].Path)
	}
	if paths[0] == paths[1] {
		t.Errorf("both stand at %s", paths[0])
	}
	for _, p := range paths {
		if _, err := os.Stat(p); err != nil {
			t.Error(err)
		}
	}
}
