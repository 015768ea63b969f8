package storage_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

// A device that holds anything gets no filesystem, wherever the data is, and what has
// changed since the plan is left alone.
func TestStorageScriptDestroysNothing(t *testing.T) {
	const mib = 1 << 20
	req, op := opstest.Parse(t, "storage prepare /mnt/data --device /dev/vdf --node 10.0.0.11")
	plan, err := op.Plan(req, opstest.Cluster(), model.Results{
		{Key: "sudo", Node: "10.0.0.11"}, {Key: "device", Node: "10.0.0.11", Output: []byte("size=107374182400\ndevice=empty\nmounted=\nplace=missing\nfstab=\n")},
	})
	opstest.Must(t, err)
	zeros := make([]byte, 3*mib)
	late := append(make([]byte, 2*mib), append([]byte("data"), make([]byte, mib-4)...)...)
	for _, tt := range []struct {
		name, how, has, mounted, file string
		device                        []byte
		why, notes                    string
	}{
		{"empty", "empty", "", "", "", zeros, "", "mkfs.ext4 mount chown:data chown:services "},
		{"data after the first MiB", "empty", "", "", "", late, "isn't empty", ""},
		{"a filesystem since the plan", "empty", "ext4", "", "", zeros, "isn't empty", ""},
		{"mounted elsewhere since the plan", "empty", "", "/srv", "", zeros, "is mounted at /srv", ""},
		{"a file in the directory since the plan", "empty", "", "", "precious", zeros, "isn't empty", ""},
		{"a filesystem that someone uses", "ext4", "ext4", "here", "precious", late, "", "chown:services "},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			at, dev, fstab := filepath.Join(dir, "data"), filepath.Join(dir, "vdf"), filepath.Join(dir, "fstab")
			opstest.Must(t, os.Mkdir(at, 0o755))
			if tt.mounted == "here" {
				tt.mounted = at
			}
			if tt.file != "" {
				opstest.Must(t, os.WriteFile(filepath.Join(at, tt.file), nil, 0o600))
			}
			opstest.Must(t, os.WriteFile(dev, tt.device, 0o600))
			opstest.Must(t, os.WriteFile(fstab, []byte("/dev/vda1 / ext4 defaults 0 1\n"), 0o600))
			opstest.Must(t, os.WriteFile(filepath.Join(dir, "type"), []byte(tt.has), 0o600))
			for name, text := range map[string]string{
				"sudo":      "shift; exec \"$@\"",
				"blkid":     "case $* in *TYPE*) cat " + dir + "/type ;; *) echo 4f1c9a52 ;; esac",
				"lsblk":     "case $* in *SIZE*) wc -c <" + dev + " ;; *) echo '" + tt.mounted + "' ;; esac",
				"mkfs.ext4": "printf 'mkfs.ext4 ' >>" + dir + "/notes; echo ext4 >" + dir + "/type",
				"mount":     "printf 'mount ' >>" + dir + "/notes",
				"chown":     "printf 'chown:%s ' \"${2##*/}\" >>" + dir + "/notes",
			} {
				opstest.Must(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700))
			}
			t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
			step := plan.Steps[0]
			step.Argv = []string{"sh", "-c", strings.ReplaceAll(step.Argv[2], "/etc/fstab", fstab), "alsbot-storage", at, dev, tt.how, "k3v9t2", "services"}
			r := opstest.RunScript(t, []string{"/bin/sh"}, step)
			notes, _ := os.ReadFile(filepath.Join(dir, "notes"))
			if string(notes) != tt.notes || (r.Exit != 0) != (tt.why != "") || !strings.Contains(string(r.Output), tt.why) {
				t.Errorf("status %d, did %q:\n%s", r.Exit, notes, r.Output)
			}
		})
	}
}
