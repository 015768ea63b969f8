package ops_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

func TestQuotaScript(t *testing.T) {
	boot := "#!/bin/bash\n# boot\nif [[ -f /x ]]; then\n  exit 1\nfi\necho done\nexit 0\n"
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for _, cmd := range []string{"mount", "quotacheck", "quotaon"} {
				opstest.FakeCommand(t, dir, cmd, "0")
			}
			opstest.Must(t, os.WriteFile(filepath.Join(dir, "findmnt"), []byte("#!/bin/sh\ncase $* in *SOURCE*) echo /dev/x ;; *) echo rw ;; esac\n"), 0o700))
			opstest.Must(t, os.WriteFile(filepath.Join(dir, "sudo"), []byte("#!/bin/sh\nshift\nexec \"$@\"\n"), 0o700))
			t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
			file, old := filepath.Join(dir, "setup_helion_lxc"), filepath.Join(dir, "setup_helion_lxc.before-k3v9t2")
			opstest.Must(t, errors.Join(os.WriteFile(file, []byte(boot), 0o755), os.Chmod(file, 0o755))) // whatever the umask
			step := quotaStep(t, dir, dir)
			if r := opstest.RunScript(t, shell, step); r.Exit != 0 || !strings.Contains(string(r.Output), "done=boot-script\n") {
				t.Fatalf("status %d:\n%s", r.Exit, r.Output)
			}
			once, err := os.ReadFile(file)
			opstest.Must(t, err)
			if kept, err := os.ReadFile(old); err != nil || string(kept) != boot {
				t.Errorf("the previous version is not kept: %v", err)
			}
			if !strings.HasPrefix(string(once), "#!/bin/bash\n# boot\n# quotas for ") || strings.Count(string(once), "quotaon -v "+dir) != 1 {
				t.Errorf("the block is not before what may exit:\n%s", once)
			}
			if out, err := exec.Command("bash", "-n", file).CombinedOutput(); err != nil {
				t.Errorf("no script any more: %s", out)
			}
			if r := opstest.RunScript(t, shell, step); r.Exit != 0 || !strings.Contains(string(r.Output), "had-it") {
				t.Errorf("again: status %d:\n%s", r.Exit, r.Output)
			}
			if twice, err := os.ReadFile(file); err != nil || string(twice) != string(once) {
				t.Errorf("the second time changed it: %v", err)
			}
			// a block for another filesystem with a longer name, a comment, and half a block do not count
			other := quotaStep(t, dir+"/deeper", dir)
			if r := opstest.RunScript(t, shell, other); r.Exit != 0 || !strings.Contains(string(r.Output), "done=boot-script\n") {
				t.Errorf("another filesystem: status %d:\n%s", r.Exit, r.Output)
			}
			opstest.Must(t, os.WriteFile(file, []byte("#!/bin/bash\n#  mount -o remount,usrjquota=x "+dir+"\nquotaon -v "+dir+"\n"), 0o755))
			if r := opstest.RunScript(t, shell, step); !strings.Contains(string(r.Output), "done=boot-script\n") {
				t.Errorf("half a block: status %d:\n%s", r.Exit, r.Output)
			}
			// if quotas are on, only the boot script is changed: quotacheck would refuse
			opstest.Must(t, os.WriteFile(file, []byte(boot), 0o755))
			opstest.Must(t, os.WriteFile(filepath.Join(dir, "quotaon"), []byte("#!/bin/sh\necho \"group quota on $2 (/dev/x) is on\"\necho \"user quota on $2 (/dev/x) is on\"\n"), 0o700))
			opstest.Must(t, os.Remove(filepath.Join(dir, "notes")))
			if r := opstest.RunScript(t, shell, step); r.Exit != 0 || string(r.Output) != "done=had-been-on\ndone=boot-script\n" {
				t.Errorf("on already: status %d:\n%s", r.Exit, r.Output)
			}
			if _, err := os.Stat(filepath.Join(dir, "notes")); err == nil {
				t.Error("it mounted or counted what was on already")
			}
			if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o755 {
				t.Errorf("the boot script's mode: %v %v", info, err)
			}
			if left, _ := filepath.Glob(file + ".alsbot"); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
			opstest.FakeCommand(t, dir, "quotaon", "0")
			opstest.FakeCommand(t, dir, "quotacheck", "1")
			_ = os.Remove(filepath.Join(dir, "notes"))
			r := opstest.RunScript(t, shell, step)
			notes, err := os.ReadFile(filepath.Join(dir, "notes"))
			opstest.Must(t, err)
			if r.Exit == 0 || !strings.Contains(string(r.Output), "why=checking the quotas") || strings.Contains(string(notes), "quotaon -v") {
				t.Errorf("after a failed quotacheck: status %d\n%s%s", r.Exit, r.Output, notes)
			}
		})
	}
}

// quotaStep returns the step of `quota enable`, with paths of the test.
func quotaStep(t *testing.T, mount, boot string) model.Step {
	t.Helper()
	req, op := opstest.Parse(t, "quota enable /mnt/containers --node 10.0.0.12")
	seen := "state=writable\nmount=" + mount + "\ntype=ext4\noptions=rw\nquotas=off\n"
	plan, err := op.Plan(req, opstest.Cluster(), model.Results{{Key: "quota", Node: "10.0.0.12", Output: []byte(seen)}, {Key: "sudo", Node: "10.0.0.12"}})
	opstest.Must(t, err)
	step := plan.Steps[0]
	step.Argv[2] = strings.ReplaceAll(step.Argv[2], "/etc/init.d", boot)
	return step
}

func TestSSHScript(t *testing.T) {
	dir := t.TempDir()
	opstest.Must(t, os.WriteFile(filepath.Join(dir, "ssh"), []byte("#!/bin/sh\ncase \"$*\" in *10.0.0.13*) exit 255 ;; *10.0.0.12*) echo 'ssh: connect to host 10.0.0.12 port 22: No route to host' >&2; exit 255 ;; esac\n"), 0o700))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	req, op := opstest.Parse(t, "upgrade cluster")
	steps, err := op.Checks(req, opstest.Cluster())
	opstest.Must(t, err)
	for name, shell := range opstest.Shells(t) {
		for _, s := range steps {
			if s.Key != "ssh" {
				continue
			}
			if r := opstest.RunScript(t, shell, s); string(r.Output) != "bad= 10.0.0.12 10.0.0.13\ndown= 10.0.0.12\n" {
				t.Errorf("%s: %q", name, r.Output)
			}
		}
	}
}
