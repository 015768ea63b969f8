package storage_test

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
			opstest.Must(t, os.WriteFile(filepath.Join(dir, "findmnt"),
				[]byte("#!/bin/sh\ncase $* in *SOURCE*) echo /dev/x ;; *) echo rw ;; esac\n"), 0o700))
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
			opstest.Must(t, os.WriteFile(filepath.Join(dir, "quotaon"),
				[]byte("#!/bin/sh\necho \"group quota on $2 (/dev/x) is on\"\necho \"user quota on $2 (/dev/x) is on\"\n"), 0o700))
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
	plan, err := op.Plan(req, opstest.Cluster(), model.Results{{Key: "quota", Node: "10.0.0.12", Output: []byte(seen)},
		{Key: "sudo", Node: "10.0.0.12"}})
	opstest.Must(t, err)
	step := plan.Steps[0]
	step.Argv[2] = strings.ReplaceAll(step.Argv[2], "/etc/init.d", boot)
	return step
}

func TestQuota(t *testing.T) {
	off := "real=/mnt/containers\nstate=writable\nentries=1\ndevice=/dev/xvdg\nfree=1\nmount=/mnt/containers\ntype=ext4\noptions=rw\nquotas=off\nboot=/etc/init.d/setup_helion_lxc\n"
	on := strings.NewReplacer("quotas=off", "quotas=on\nblock=yes", "options=rw", "options=rw,usrjquota=aquota.user,grpjquota=aquota.group").Replace(off)
	good := opstest.Outputs{"quota": opstest.Success(off), "sudo": opstest.Success(""), "quota-enable": opstest.Success("done=boot-script\n"), "boot-script-copy": opstest.Success(""), "quota-after": opstest.Success(on)}
	opstest.RunCases(t, []opstest.Case{
		{Name: "enable", Command: "quota enable /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "10.0.0.12$ alsbot-quota /mnt/containers k3v9t2\n", Outcome: model.Succeeded,
			Summary: "quotas are on, and set in the boot script"},
		{Name: "half done", Command: "quota enable /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota-enable": opstest.Failure(1, "why=checking the quotas of /mnt/containers\n"),
				"quota-after": opstest.Success(off)}),
			Plan: "", Outcome: model.Failed,
			Summary: "failed quotas are on, and set in the boot script/@10.0.0.12: Enable quotas on 10.0.0.12"},
		{Name: "a lie", Command: "quota enable /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota-after": opstest.Success(off)}), Plan: "", Outcome: model.Failed,
			Summary: "quotas of /mnt/containers are off"},
		{Name: "on already", Command: "quota enable /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota": opstest.Success(on)}), Plan: "nothing: quotas are on, and set in the boot script",
			Outcome: "", Summary: ""},
		{Name: "sudo asks", Command: "quota enable /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"sudo": opstest.Failure(1, "sudo: a password is required")}),
			Plan:    "stop: sudo on 10.0.0.12 asks for a password", Outcome: "", Summary: ""},
		{Name: "xfs", Command: "quota enable /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota": opstest.Success(strings.Replace(off, "ext4", "xfs", 1))}),
			Plan:    "stop: /mnt/containers is a xfs filesystem", Outcome: "", Summary: ""},
		{Name: "not a mount", Command: "quota enable /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota": opstest.Success(strings.Replace(off, "mount=/mnt/containers", "mount=/", 1))}),
			Plan:    "stop: /mnt/containers has no filesystem of its own", Outcome: "", Summary: ""},
		{Name: "asks", Command: "quota enable /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota-enable": opstest.Failure(143, "force (yes/no)? "), "quota-after": opstest.Success(off)}),
			Plan:    "", Outcome: model.Failed, Summary: "failed quotas are on, and set in the boot script/@10.0.0.12:"},
		{Name: "partly", Command: "quota status /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota": opstest.Success(strings.Replace(on, "quotas=on", "quotas=partly", 1))}), Plan: "",
			Outcome: model.Succeeded, Summary: "are partly"},
		{Name: "which node", Command: "quota enable /mnt/containers", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "Add --node, with one of 10.0.0.10", Outcome: "", Summary: ""},
		{Name: "status", Command: "quota status /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(), Outputs: good, Plan: "",
			Outcome: model.Succeeded, Summary: "Quotas of /mnt/containers are off."},
		{Name: "status, on", Command: "quota status /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota": opstest.Success(on)}), Plan: "", Outcome: model.Succeeded,
			Summary: "set in the boot script"},
		{Name: "until a reboot", Command: "quota enable /mnt/containers --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota": opstest.Success(off + "fstab=no\n")}),
			Plan:    "warn: /etc/fstab on 10.0.0.12 doesn't mount it after a reboot", Outcome: model.Succeeded, Summary: ""},
	})
}
