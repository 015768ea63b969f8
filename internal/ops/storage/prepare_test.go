package storage_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

func TestStoragePrepare(t *testing.T) {
	const (
		empty = "size=107374182400\ndevice=empty\nmounted=\nplace=missing\nfstab=\n"
		ready = "size=107374182400\ndevice=ext4\nmounted=/mnt/data\nplace=2\nat=/mnt/data\nfstab=yes\n"
		on    = "real=/mnt/data\nstate=writable\nmount=/mnt/data\ntype=ext4\noptions=rw,usrjquota=aquota.user,grpjquota=aquota.group\nquotas=on\nboot=/etc/init.d/setup_helion_lxc\nblock=yes\n"
	)
	good := opstest.Outputs{"sudo": opstest.Success(""), "device": opstest.Success(empty), "quota": opstest.Success("state=missing"),
		"storage": opstest.Success("done=all"), "quota-enable": opstest.Success("done=boot-script"),
		"fstab-copy": opstest.Success(""), "boot-script-copy": opstest.Success(""), "device-after": opstest.Success(ready), "quota-after": opstest.Success(on)}
	const prepare = "storage prepare /mnt/data --device /dev/vdf --node 10.0.0.11"
	found := func(old, now string) opstest.Outputs {
		return good.With(opstest.Outputs{"device": opstest.Success(strings.Replace(empty, old, now, 1))})
	}
	opstest.RunCases(t, []opstest.Case{
		{Name: "good", Command: prepare, Cluster: opstest.Cluster(), Outputs: good,
			Plan: "10.0.0.11$ alsbot-storage /mnt/data /dev/vdf empty k3v9t2 services\n", Outcome: model.Succeeded,
			Summary: "the volume is mounted, now and after a reboot"},
		{Name: "a filesystem is there", Command: prepare, Cluster: opstest.Cluster(), Outputs: found("device=empty", "device=ext4"),
			Plan: "it holds=ext4", Outcome: model.Succeeded, Summary: ""},
		{Name: "ready", Command: prepare, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"device": opstest.Success(ready), "quota": opstest.Success(on)}),
			Plan:    "nothing: the volume is mounted, now and after a reboot, and quotas are on", Outcome: "", Summary: ""},
		{Name: "no device", Command: "storage prepare /mnt/data --device /etc/passwd --node 10.0.0.11", Cluster: opstest.Cluster(),
			Outputs: good, Plan: "/etc/passwd isn't a device", Outcome: "", Summary: ""},
		{Name: "the node's own", Command: "storage prepare /var/lib/data --device /dev/vdf --node 10.0.0.11", Cluster: opstest.Cluster(),
			Outputs: good, Plan: "is part of the node's operating system", Outcome: "", Summary: ""},
		{Name: "missing", Command: prepare, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"device": opstest.Success("device=missing")}),
			Plan:    "stop: there is no device /dev/vdf on 10.0.0.11", Outcome: "", Summary: ""},
		{Name: "partitions", Command: prepare, Cluster: opstest.Cluster(), Outputs: found("device=empty", "device=partitions"),
			Plan: "isn't empty: it holds partitions", Outcome: "", Summary: ""},
		{Name: "LVM", Command: prepare, Cluster: opstest.Cluster(), Outputs: found("device=empty", "device=LVM2_member"),
			Plan: "stop: /dev/vdf on 10.0.0.11 isn't empty: it holds LVM2_member", Outcome: "", Summary: ""},
		{Name: "something", Command: prepare, Cluster: opstest.Cluster(), Outputs: found("device=empty", "device=unknown data"),
			Plan: "it holds “unknown data”", Outcome: "", Summary: ""},
		{Name: "nothing said", Command: prepare, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"device": opstest.Failure(1, "")}), Plan: "stop: ", Outcome: "", Summary: ""},
		{Name: "mounted elsewhere", Command: prepare, Cluster: opstest.Cluster(), Outputs: found("mounted=", "mounted=/srv"),
			Plan: "stop: /dev/vdf is mounted at /srv", Outcome: "", Summary: ""},
		{Name: "files in the way", Command: prepare, Cluster: opstest.Cluster(), Outputs: found("place=missing", "place=3"),
			Plan: "isn't an empty directory", Outcome: "", Summary: ""},
		{Name: "another filesystem there", Command: prepare, Cluster: opstest.Cluster(), Outputs: found("place=missing", "place=other"),
			Plan: "isn't an empty directory", Outcome: "", Summary: ""},
		{Name: "another line in fstab", Command: prepare, Cluster: opstest.Cluster(), Outputs: found("fstab=", "fstab=other"),
			Plan: "has another line for /mnt/data or /dev/vdf", Outcome: "", Summary: ""},
		{Name: "it stops", Command: prepare, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"storage": opstest.Failure(1, "why=mounting /dev/vdf at /mnt/data"),
				"device-after": opstest.Success(strings.Replace(ready, "mounted=/mnt/data", "mounted=", 1))}),
			Plan:    "",
			Outcome: model.Failed,
			Summary: "Make the filesystem and mount it on 10.0.0.11: it ended with status 1: “mounting /dev/vdf at /mnt/data”"},
		{Name: "without quotas", Command: prepare, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"quota-after": opstest.Success(strings.Replace(on, "quotas=on", "quotas=off", 1))}),
			Plan:    "", Outcome: model.Failed, Summary: "quotas of /mnt/data are off"},
		{Name: "unseen", Command: prepare, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"device-after": {Trouble: "unreachable"}}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "unconfirmed the volume is mounted, now and after a reboot/@10.0.0.11:"},
	})
}
