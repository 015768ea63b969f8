package storage_test

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
)

// The script measures the first directory that exists, also behind a link.
func TestDataScript(t *testing.T) {
	dir := t.TempDir()
	data := filepath.Join(dir, "data")
	opstest.Must(t, os.Mkdir(data, 0o755))
	opstest.Must(t, os.Mkdir(filepath.Join(data, "lost+found"), 0o755))
	opstest.Must(t, os.WriteFile(filepath.Join(data, "db"), make([]byte, 300000), 0o600))
	opstest.Must(t, os.Symlink(data, filepath.Join(dir, "link")))
	real, err := filepath.EvalSymlinks(data)
	opstest.Must(t, err)
	req, op := opstest.Parse(t, "relocate services /mnt/ebs/services")
	steps, err := op.Checks(req, opstest.Cluster())
	opstest.Must(t, err)
	look := steps[slices.IndexFunc(steps, func(s model.Step) bool { return s.Key == "data" })]
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, tt := range []struct {
				places []string
				want   []string
			}{
				{[]string{data}, []string{"place=1\n", "real=" + real + "\n", "entries=1\n", "files=1\nlength=300000\n"}},
				{[]string{dir + "/none", dir + "/link"}, []string{"place=2\n", "real=" + real + "\n", "entries=1\n"}},
				{[]string{dir + "/none"}, []string{"place=none\n"}},
			} {
				step := look
				step.Argv = append(slices.Clone(look.Argv[:4]), tt.places...)
				out := string(opstest.RunScript(t, shell, step).Output)
				for _, want := range tt.want {
					if !strings.Contains(out, want) {
						t.Errorf("%v: no %q in:\n%s", tt.places, want, out)
					}
				}
				_, size, found := strings.Cut(out, "bytes=")
				n, _ := strconv.Atoi(strings.TrimSpace(size))
				if strings.Contains(out, "entries=") && (!found || n < 300000 || n > 600000) {
					t.Errorf("%v: the size is %q:\n%s", tt.places, size, out)
				}
			}
		})
	}
}

func TestRelocate(t *testing.T) {
	place := "real=/mnt/ebs/services\nstate=writable\nentries=0\ndevice=/dev/xvdf\nfree=1000000\nmount=/mnt/ebs\ntype=ext4\noptions=rw,usrjquota=aquota.user,grpjquota=aquota.group\nquotas=on\n"
	full := strings.Replace(place, "entries=0", "entries=3", 1)
	const source = "place=1\nreal=/var/helion/services\ndevice=/dev/sda1\nentries=3\nbytes=500000\n"
	const moved = "place=1\nreal=/mnt/ebs/services\ndevice=/dev/xvdf\nentries=3\nbytes=499000\n"
	const nothing = "place=1\nreal=/mnt/ebs/services\ndevice=/dev/xvdf\nentries=0\nbytes=4096\n"
	empty := strings.NewReplacer("entries=3", "entries=0", "500000", "4096").Replace(source)
	good := opstest.Outputs{"jobs": opstest.Success(opstest.IdleProcesses), "place": opstest.Success(place), "roles": opstest.Success(opstest.AllRunning), "node-stop": opstest.Success(""), "relocate": opstest.Success("moving /var/helion/services...             ok\n"),
		"node-start": opstest.Success(""), "place-after": opstest.Success(moved), "roles-after": opstest.Success(opstest.AllRunning),
		"data": opstest.Success(source), "data-before": opstest.Success(source), "data-moved": opstest.Success(moved), "data-after": opstest.Success(moved)}
	sized := func(bytes string) opstest.Outputs {
		return good.With(opstest.Outputs{"data": opstest.Success(strings.Replace(source, "500000", bytes, 1))})
	}
	lie := opstest.Outputs{"data-moved": opstest.Success(nothing), "place-after": opstest.Success(nothing),
		"data-after": opstest.Success(source)}
	opstest.RunCases(t, []opstest.Case{
		{Name: "good", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "10.0.0.11$ kato stop\n10.0.0.11$ alsbot-data /var/helion/services /var/stackato/services\n" +
				"10.0.0.11$ kato relocate services /mnt/ebs/services\n10.0.0.11$ alsbot-data /mnt/ebs/services\n10.0.0.11$ kato start\n",
			Outcome: model.Succeeded, Summary: "The data has moved"},
		{Name: "too big", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(), Outputs: sized("1000001"),
			Plan: "stop: the services take up 977 KiB, but /mnt/ebs/services has only 977 KiB free", Outcome: "", Summary: ""},
		{Name: "into memory", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"place": opstest.Success(strings.Replace(place, "ext4", "tmpfs", 1))}),
			Plan:    "stop: /mnt/ebs/services on 10.0.0.11 is in memory, and empty after a reboot", Outcome: "", Summary: ""},
		{Name: "into itself", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data": opstest.Success(strings.NewReplacer("/var/helion/services", "/mnt/ebs", "sda1",
				"xvdf").Replace(source))}),
			Plan: "stop: /mnt/ebs/services is in /mnt/ebs, where the services are now", Outcome: "", Summary: ""},
		{Name: "tight", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(), Outputs: sized("950000"),
			Plan: "warn: space is tight: the services take up 928 KiB", Outcome: model.Succeeded, Summary: ""},
		{Name: "too big, within one filesystem", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data": opstest.Success(strings.NewReplacer("500000", "5000000", "sda1", "xvdf").Replace(source))}),
			Plan:    "10.0.0.11$ kato relocate", Outcome: model.Succeeded, Summary: "The data has moved"},
		{Name: "not all can be read", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data": opstest.Success(source + "partly=yes\n"),
				"data-before": opstest.Success(source + "partly=yes\n")}),
			Plan: "warn: not all of the services can be read: they take up at least 488 KiB", Outcome: model.Unconfirmed,
			Summary: "what has arrived"},
		{Name: "no size", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data": opstest.Success("place=none\n")}),
			Plan:    "warn: alsbot couldn't find or measure the services", Outcome: model.Succeeded, Summary: ""},
		{Name: "read only", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"place": opstest.Success(strings.Replace(place, "writable", "readonly", 1))}),
			Plan:    "stop: /mnt/ebs/services on 10.0.0.11 isn't writable", Outcome: "", Summary: ""},
		{Name: "half of it", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-before": opstest.Success(strings.Replace(source, "500000", "50000000", 1)),
				"data-moved": opstest.Success(strings.Replace(moved, "499000", "25000000", 1))}),
			Plan: "", Outcome: model.Failed, Summary: "what has arrived"},
		{Name: "another filesystem takes less", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-before": opstest.Success(strings.Replace(source, "500000", "50000000", 1)),
				"data-moved": opstest.Success(strings.Replace(moved, "499000", "49000000", 1))}),
			Plan: "", Outcome: model.Succeeded, Summary: "The data has moved"},
		{Name: "an entry less", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-moved": opstest.Success(strings.Replace(moved, "entries=3", "entries=2", 1))}),
			Plan:    "", Outcome: model.Failed, Summary: "what has arrived"},
		{Name: "a small file less", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-before": opstest.Success(source + "files=1200\n"),
				"data-moved": opstest.Success(moved + "files=1199\n")}),
			Plan: "", Outcome: model.Failed, Summary: "what has arrived"},
		{Name: "an empty file", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-before": opstest.Success(source + "length=52000000\n"),
				"data-moved": opstest.Success(moved + "length=50000000\n")}),
			Plan: "", Outcome: model.Failed, Summary: "what has arrived"},
		{Name: "copied, not moved", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-after": opstest.Success(source)}), Plan: "", Outcome: model.Failed,
			Summary: "the old place"},
		{Name: "the old place is gone", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-after": opstest.Success("place=none\n")}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "the old place"},
		{Name: "nothing to move", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-before": opstest.Success(empty), "data-moved": opstest.Success(nothing),
				"place-after": opstest.Success(nothing), "data-after": opstest.Success(nothing)}),
			Plan: "", Outcome: model.Succeeded, Summary: "The data has moved"},
		{Name: "nothing to move, a lie", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(lie).With(opstest.Outputs{"data-before": opstest.Success(empty), "data-after": opstest.Success(empty)}),
			Plan:    "", Outcome: model.Failed, Summary: "the old place"},
		{Name: "unseen afterwards", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-moved": opstest.Failure(1, ""), "place-after": opstest.Failure(1, "")}), Plan: "",
			Outcome: model.Unconfirmed, Summary: "the filesystem of the new place"},
		{Name: "the start ends badly, and all roles run", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"node-start": opstest.Failure(1, "boom\n")}), Plan: "", Outcome: model.Succeeded,
			Summary: "The data has moved"},
		{Name: "afterwards only a failed look", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-moved": opstest.Failure(1, moved), "place-after": opstest.Failure(1, moved)}),
			Plan:    "", Outcome: model.Unconfirmed, Summary: "the new place"},
		{Name: "afterwards no size", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-moved": opstest.Success("entries=3\n"), "place-after": opstest.Success("entries=3\n")}),
			Plan:    "", Outcome: model.Unconfirmed, Summary: "the new place"},
		{Name: "a failed look at the old place", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-after": opstest.Failure(1, moved)}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "the old place"},
		{Name: "a failed look at the new place", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"place-after": opstest.Failure(1, moved),
				"data-after": opstest.Success(strings.Replace(moved, "entries=3", "entries=0", 1))}),
			Plan: "", Outcome: model.Unconfirmed, Summary: "the filesystem of the new place"},
		{Name: "the old place is empty and no link", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-after": opstest.Success(empty)}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "the old place"},
		{Name: "not all was measured before", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-before": opstest.Success(strings.Replace(source, "500000", "50000000", 1) + "partly=yes\n")}),
			Plan:    "", Outcome: model.Unconfirmed, Summary: "alsbot couldn't measure everything"},
		{Name: "not all was measured afterwards", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-before": opstest.Success(strings.Replace(source, "500000", "50000000", 1)),
				"data-moved": opstest.Success(moved + "partly=yes\n")}),
			Plan: "", Outcome: model.Unconfirmed, Summary: "alsbot couldn't measure everything"},
		{Name: "as big as what is free", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: sized("1000000"), Plan: "warn: space is tight", Outcome: model.Succeeded, Summary: ""},
		{Name: "somebody else's job", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"jobs@10.0.0.11": opstest.Success(opstest.ExportProcess)}),
			Plan:    "stop: `kato data export` is already running on 10.0.0.11, as process 4712", Outcome: "", Summary: ""},
		{Name: "somebody else's job on the core", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"jobs@core": opstest.Success(opstest.ExportProcess)}),
			Plan:    "stop: `kato data export` is already running on the core", Outcome: "", Summary: ""},
		{Name: "the new place leads back", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-moved": opstest.Success(strings.Replace(moved, "/mnt/ebs/services", "/var/old", 1))}),
			Plan:    "", Outcome: model.Failed, Summary: "the new place"},
		{Name: "the volume was lost before the move", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"data-moved": opstest.Success(strings.Replace(moved, "xvdf", "sda1", 1))}), Plan: "",
			Outcome: model.Failed, Summary: "the filesystem of the new place"},
		{Name: "the volume was lost after the move", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"place-after": opstest.Success(strings.Replace(moved, "xvdf", "sda1", 1))}), Plan: "",
			Outcome: model.Failed, Summary: "the filesystem of the new place"},
		{Name: "a role is starting", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles": opstest.Success(strings.Replace(opstest.AllRunning, "mysql RUNNING", "mysql STARTING", 1))}),
			Plan:    "mysql", Outcome: model.Succeeded, Summary: "The data has moved"},
		{Name: "a role was stopped", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles": opstest.Success(strings.Replace(opstest.AllRunning, "mysql RUNNING", "mysql STOPPED", 1))}),
			Plan:    "10.0.0.11$ kato start base", Outcome: model.Succeeded, Summary: ""},
		{Name: "droplets", Command: "relocate droplets /mnt/ebs/droplets", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "core$ kato relocate droplets", Outcome: model.Succeeded, Summary: ""},
		{Name: "which DEA", Command: "relocate containers /mnt/containers", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "2 nodes hold containers. To choose one, type `relocate containers /mnt/containers --node 10.0.0.12`, `", Outcome: "",
			Summary: ""},
		{Name: "not a DEA", Command: "relocate containers /mnt/containers --node 10.0.0.11", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "node 10.0.0.11 holds no containers", Outcome: "", Summary: ""},
		{Name: "NFS", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"place": opstest.Success(strings.Replace(place, "ext4", "nfs4", 1))}),
			Plan:    "warn: /mnt/ebs/services is on NFS", Outcome: model.Succeeded, Summary: ""},
		{Name: "no quotas", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"place": opstest.Success(strings.Replace(place, "quotas=on", "quotas=off", 1))}),
			Plan:    "warn: quotas are off for", Outcome: model.Succeeded, Summary: ""},
		{Name: "until a reboot", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"place": opstest.Success(place + "fstab=no\n")}),
			Plan:    "stop: /etc/fstab doesn't mount /mnt/ebs after a reboot: the services would be missing then. Add it to /etc/fstab on the node first.",
			Outcome: "", Summary: ""},
		{Name: "not empty", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"place": opstest.Success(full)}), Plan: "stop: /mnt/ebs/services on 10.0.0.11 isn't empty",
			Outcome: "", Summary: ""},
		{Name: "missing", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"place": opstest.Success("state=missing\n")}), Plan: "stop: there is no directory",
			Outcome: "", Summary: ""},
		{Name: "the system's", Command: "relocate services /usr/share", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "is part of the node's operating system", Outcome: "", Summary: ""},
		{Name: "fails", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"relocate": opstest.Failure(1, "Device or resource busy - /var/helion/services\n"),
				"place-after": opstest.Success(nothing), "data-after": opstest.Success(source)}),
			Plan: "", Outcome: model.Failed, Summary: "what has arrived"},
		{Name: "a lie", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(), Outputs: good.With(lie), Plan: "",
			Outcome: model.Failed, Summary: "what has arrived"},
		{Name: "not up again", Command: "relocate services /mnt/ebs/services", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles-after": opstest.Success(strings.Replace(opstest.AllRunning, "mysql RUNNING",
				"mysql STARTING", 1))}),
			Plan: "", Outcome: model.Waiting, Summary: "mysql is still STARTING on 10.0.0.11"},
	})
}

// Only the roles that were shown stop for a relocation, and no data moves under one that somebody
// has started since.
func TestRelocationUnderARoleThatWasStarted(t *testing.T) {
	t.Parallel()
	op, _ := ops.Operations.Find("relocate services")
	c := opstest.Cluster()
	plan := model.Plan{Operation: op.Name, Effect: model.Restart}
	opstest.Must(t, plan.Roles.UnmarshalText([]byte("base@10.0.0.11")))
	down := strings.NewReplacer("Node 10.0.0.11\n  base RUNNING\n  filesystem RUNNING\n  mysql RUNNING\n  postgresql RUNNING\n  redis RUNNING", "Node 10.0.0.11\n  base STOPPED\n  filesystem STOPPED\n  mysql MYSQL\n  postgresql STOPPED\n  redis STOPPED").Replace(opstest.AllRunning)
	for state, want := range map[string]string{"STOPPED": "", "RUNNING": "not stopped: mysql on 10.0.0.11 is RUNNING"} {
		why, _ := op.Holds(c, plan, model.Step{Key: "stop-node", Node: "10.0.0.11"}, model.Results{{Key: "roles", Node: model.Core, Output: []byte(strings.Replace(down, "MYSQL", state, 1))}})
		if why != want {
			t.Errorf("%s: %q", state, why)
		}
	}
}
