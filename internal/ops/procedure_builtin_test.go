package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
)

func TestStoragePrepare(t *testing.T) {
	const (
		empty = "size=107374182400\ndevice=empty\nmounted=\nplace=missing\nfstab=\n"
		ready = "size=107374182400\ndevice=ext4\nmounted=/mnt/data\nplace=2\nat=/mnt/data\nfstab=yes\n"
		on    = "real=/mnt/data\nstate=writable\nmount=/mnt/data\ntype=ext4\noptions=rw,usrjquota=aquota.user,grpjquota=aquota.group\nquotas=on\nboot=/etc/init.d/setup_helion_lxc\nblock=yes\n"
	)
	good := said{"sudo": out(""), "device": out(empty), "quota": out("state=missing"), "storage": out("done=all"), "quota-enable": out("done=boot-script"),
		"fstab-copy": out(""), "boot-script-copy": out(""), "device-after": out(ready), "quota-after": out(on)}
	const prepare = "storage prepare /mnt/data --device /dev/vdf --node 10.0.0.11"
	found := func(old, now string) said { return good.with(said{"device": out(strings.Replace(empty, old, now, 1))}) }
	tellAll(t, []telling{
		{"good", prepare, testCluster(), good, "10.0.0.11$ alsbot-storage /mnt/data /dev/vdf empty k3v9t2 services\n", model.Succeeded, "the volume is mounted, now and after a reboot"},
		{"a filesystem is there", prepare, testCluster(), found("device=empty", "device=ext4"), "it holds=ext4", model.Succeeded, ""},
		{"ready", prepare, testCluster(), good.with(said{"device": out(ready), "quota": out(on)}), "nothing: the volume is mounted, now and after a reboot, and quotas are on", "", ""},
		{"no device", "storage prepare /mnt/data --device /etc/passwd --node 10.0.0.11", testCluster(), good, "/etc/passwd isn't a device", "", ""},
		{"the node's own", "storage prepare /var/lib/data --device /dev/vdf --node 10.0.0.11", testCluster(), good, "is part of the node's operating system", "", ""},
		{"missing", prepare, testCluster(), good.with(said{"device": out("device=missing")}), "stop: there is no device /dev/vdf on 10.0.0.11", "", ""},
		{"partitions", prepare, testCluster(), found("device=empty", "device=partitions"), "isn't empty: it holds partitions", "", ""},
		{"LVM", prepare, testCluster(), found("device=empty", "device=LVM2_member"), "stop: /dev/vdf on 10.0.0.11 isn't empty: it holds LVM2_member", "", ""},
		{"something", prepare, testCluster(), found("device=empty", "device=unknown data"), "it holds “unknown data”", "", ""},
		{"nothing said", prepare, testCluster(), good.with(said{"device": failed(1, "")}), "stop: ", "", ""},
		{"mounted elsewhere", prepare, testCluster(), found("mounted=", "mounted=/srv"), "stop: /dev/vdf is mounted at /srv", "", ""},
		{"files in the way", prepare, testCluster(), found("place=missing", "place=3"), "isn't an empty directory", "", ""},
		{"another filesystem there", prepare, testCluster(), found("place=missing", "place=other"), "isn't an empty directory", "", ""},
		{"another line in fstab", prepare, testCluster(), found("fstab=", "fstab=other"), "has another line for /mnt/data or /dev/vdf", "", ""},
		{"it stops", prepare, testCluster(), good.with(said{"storage": failed(1, "why=mounting /dev/vdf at /mnt/data"), "device-after": out(strings.Replace(ready, "mounted=/mnt/data", "mounted=", 1))}), "",
			model.Failed, "Make the filesystem and mount it on 10.0.0.11: it ended with status 1: “mounting /dev/vdf at /mnt/data”"},
		{"without quotas", prepare, testCluster(), good.with(said{"quota-after": out(strings.Replace(on, "quotas=on", "quotas=off", 1))}), "", model.Failed, "quotas of /mnt/data are off"},
		{"unseen", prepare, testCluster(), good.with(said{"device-after": {Trouble: "unreachable"}}), "", model.Unconfirmed, "unconfirmed the volume is mounted, now and after a reboot/@10.0.0.11:"},
	})
}

func TestSSHSetup(t *testing.T) {
	const (
		key  = "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQC7kYB8W5u3AAAAgQC7kYB8W5u3"
		host = "ecdsa=ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBEmKSENjQEezOmxkZMy7opKgwFB9nkt5YRrYMjNuG5N8\nown="
		none = host + "\n"
		own  = host + key + "\nfingerprint=4096 SHA256:abc core (RSA)\n"
	)
	good := said{"ssh": out("bad= 10.0.0.12"), "keys": out(none), "keys@core": out(own), "accept": out(""), "known-hosts": out(""), "ssh-after": out("bad=")}
	first := good.with(said{"keys@core": out(none), "core-key": out(""), "keys-after": out(own)})
	tellAll(t, []telling{
		{"good", "ssh setup", testCluster(), good, "10.0.0.12$ alsbot-accept \"" + key + " core-of-prod\"\n", model.Succeeded, "the core reaches every node"},
		{"approvers see the key", "ssh setup", testCluster(), good, "the core's key=“4096 SHA256:abc core (RSA)”\nnodes=10.0.0.12\n", model.Succeeded, ""},
		{"it has worked before", "ssh setup", testCluster(), good.with(said{"ssh": out("bad=")}), "nothing: the core reaches every node", "", ""},
		{"no key yet", "ssh setup", testCluster(), first, "core$ alsbot-key core-of-prod\nthe core's key=", model.Succeeded, "the core has a key"},
		{"no key afterwards", "ssh setup", testCluster(), first.with(said{"core-key": failed(1, "no room\n"), "keys-after": out(none)}), "", model.Failed, "no room"},
		{"no host key", "ssh setup", testCluster(), good.with(said{"keys": out("own=\n")}), "stop: the host keys of 10.0.0.12 couldn't be read", "", ""},
		{"a damaged key", "ssh setup", testCluster(), good.with(said{"keys@core": out(host + "ssh-rsa AAAA, 10.0.0.13\n")}), "stop: the public key of the core can't be read", "", ""},
		{"it still fails", "ssh setup", testCluster(), good.with(said{"ssh-after": out("bad= 10.0.0.12")}), "", model.Failed, "the core can't reach 10.0.0.12 by SSH"},
		{"another host key", "ssh setup", testCluster(), good.with(said{"known-hosts": failed(1, "why=the core knows another one")}), "", model.Failed, "the core knows another one"},
		{"unseen", "ssh setup", testCluster(), good.with(said{"ssh-after": {Trouble: "unreachable"}}), "", model.Unconfirmed, "unconfirmed the core reaches every node"},
	})
}
