package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
)

// Applications stop if the only DEA is upgraded, and not for another node's sake.
func TestUpgradeOfTheOnlyDEA(t *testing.T) {
	one, unread := testCluster(), testCluster()
	one.Nodes = one.Nodes[:3]
	unread.Nodes[3].Roles = nil // its line in kato's list is damaged, and the status has it
	status := out(strings.TrimSuffix(running, "Node 10.0.0.13\n  base RUNNING\n  dea RUNNING\n"))
	for _, tt := range []struct {
		text  string
		c     model.Cluster
		roles model.Result
		want  bool
	}{
		{"upgrade cluster", one, status, true}, {"upgrade node --node 10.0.0.12", one, status, true}, {"upgrade node", one, status, false}, {"upgrade cluster", unread, out(running), false},
	} {
		s := said{"jobs": out(idle), "roles": tt.roles, "maintenance": out("false"), "ssh": out("bad=\n"), "room": out("free=20000000000\nmemory=4000000000\n"), "sudo": out(""), "upgrade": out(""), "maintenance-on": out(""),
			"maintenance-during": out("true"), "maintenance-off": out(""), "roles-after": tt.roles, "upgrade-progress-after": out("No upgrade in progress.\n"), "maintenance-after": out("false")}
		for _, n := range tt.c.Nodes {
			s["version:"+n.IP], s["version-after:"+n.IP] = out("3.4.1"), out("3.4.2")
		}
		if plan, _ := tell(t, tt.c, tt.text, s); strings.Contains(plan, "only one DEA") != tt.want || tt.want && strings.Contains(plan, "the others must have room") {
			t.Errorf("%s:\n%s", tt.text, plan)
		}
	}
}

func TestUpgrade(t *testing.T) {
	good := said{"jobs": out(idle), "roles": out(running), "maintenance": out("false"), "ssh": out("bad=\n"),
		"room": out("free=20000000000\nmemory=4000000000\n"), "sudo": out(""),
		"maintenance-on": out(""), "maintenance-during": out("true"), "maintenance-off": out(""), "upgrade": out("Upgrade complete.\n"),
		"roles-after": out(running), "upgrade-progress-after": out("No upgrade in progress.\n"), "maintenance-after": out("false")}
	for _, ip := range []string{"10.0.0.10", "10.0.0.11", "10.0.0.12", "10.0.0.13"} {
		good["version:"+ip] = out("3.4.1")
		good["version-after:"+ip] = out("3.4.2")
	}
	c10 := testCluster()
	c10.Generation, c10.Version = model.ALS10, "3.0"
	c11 := testCluster()
	c11.Version = "1.1.0.19"
	same := good
	for _, ip := range []string{"10.0.0.10", "10.0.0.11", "10.0.0.12", "10.0.0.13"} {
		same = same.with(said{"version-after:" + ip: out("3.4.1")})
	}
	back, alsNumbers, beyond := good, good, good
	for _, ip := range []string{"10.0.0.10", "10.0.0.11", "10.0.0.12", "10.0.0.13"} {
		back = back.with(said{"version-after:" + ip: out("3.4.0")})
		alsNumbers = alsNumbers.with(said{"version-after:" + ip: out("1.0")})
		beyond = beyond.with(said{"version-after:" + ip: out("4.0")})
	}
	busy := testCluster()
	busy.Busy = "k3v9t1"
	alone := model.Cluster{Name: "x", Generation: model.ALS13, Version: "1.3", Nodes: []kato.Node{{IP: model.Core}}}
	tellAll(t, []telling{
		{"cluster", "upgrade cluster", testCluster(), good, "core$ kato node upgrade --cluster --skip-confirmation\n", model.Succeeded, "4 nodes are at 3.4.2"},
		{"order", "upgrade cluster", testCluster(), good, "nodes, in this order=10.0.0.12 3.4.1, 10.0.0.13 3.4.1, 10.0.0.11 3.4.1, 10.0.0.10 3.4.1", model.Succeeded, ""},
		{"node", "upgrade node --node 10.0.0.12 --version 3.4.2", testCluster(), good, "core$ kato node upgrade --node 10.0.0.12 --version 3.4.2 --skip-confirmation\n", model.Succeeded, "1 node is at 3.4.2"},
		{"node, and kato upgrades them all", "upgrade node --node 10.0.0.12", testCluster(), good, "", model.Succeeded, "version on 10.0.0.11 is 3.4.2, was 3.4.1"},
		{"the core by itself", "upgrade node", testCluster(), good, "core$ kato node upgrade --node 10.0.0.10 --skip-confirmation\n", model.Succeeded, ""},
		{"rollback, als11", "upgrade cluster --rollback", testCluster(), good, "kato 3.4.2 (als11) has no --rollback", "", ""},
		{"rollback, als10", "upgrade cluster --rollback", c10, back, "core$ kato node upgrade --cluster --rollback --skip-confirmation\n", model.Succeeded, "4 nodes are at 3.4.0"},
		{"rollback, and it went on", "upgrade cluster --rollback", c10, good, "", model.Failed, "10.0.0.12, 10.0.0.13, 10.0.0.10, 10.0.0.11 are at"},
		{"an older version", "upgrade cluster", testCluster(), back, "", model.Failed, "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{"one went back to the others", "upgrade cluster", testCluster(), same.with(said{"version:10.0.0.12": out("3.4.2")}), "", model.Failed, "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{"other numbers than before", "upgrade cluster --version 3.4.2", testCluster(), alsNumbers, "", model.Unconfirmed, "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{"a lie", "upgrade cluster", testCluster(), good.with(said{"version-after:10.0.0.11": out("3.4.1")}), "", model.Failed, "version/@10.0.0.11"},
		{"nothing to resume", "upgrade cluster --resume", testCluster(), good.with(said{"upgrade-progress": out("No upgrade is in progress.\n")}), "stop: no upgrade is in progress, so there is none to resume", "", ""},
		{"nothing to resume on a node", "upgrade node --resume --node 10.0.0.12", testCluster(), good.with(said{"upgrade-progress": out("No upgrade is in progress.\n")}), "To begin one, type `upgrade node --node 10.0.0.12 @prod`.", "", ""},
		{"resumed, and all nodes had the version", "upgrade cluster --resume", testCluster(), same.with(said{"upgrade-progress": out("10.0.0.11  in progress (restart)\n")}), "", model.Unconfirmed, "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{"resumed, and it isn't over", "upgrade cluster --resume", testCluster(), same.with(said{"upgrade-progress": out("10.0.0.11  in progress (restart)\n"), "upgrade-progress-after": out("10.0.0.11  pending\n")}), "", model.Failed, "nodes at which the upgrade still is"},
		{"different versions", "upgrade cluster", testCluster(), good.with(said{"version-after:10.0.0.11": out("3.4.3")}), "", model.Failed, "versions that differ"},
		{"a node is away", "upgrade cluster", testCluster(), good.with(said{"version-after:10.0.0.11": {Trouble: "connection refused"}}), "", model.Waiting, "version/@10.0.0.11"},
		{"a node is away, and ps was not found", "upgrade cluster", testCluster(), good.with(said{"jobs": failed(127, "sh: ps: not found\n"), "version-after:10.0.0.11": {Trouble: "connection refused"}}), "", model.Waiting, "version/@10.0.0.11"},
		{"kato is gone on a node", "upgrade cluster", testCluster(), good.with(said{"version-after:10.0.0.11": failed(127, "bash: kato: command not found\n")}), "", model.Failed, "version/@10.0.0.11"},
		{"kato was gone in the upgrade, and is back", "upgrade cluster", testCluster(), good.with(said{"upgrade": failed(127, "bash: kato: command not found\n")}), "", model.Succeeded, "4 nodes are at 3.4.2. kato not found"},
		{"kato is gone in the upgrade", "upgrade cluster", testCluster(), good.with(said{"upgrade": failed(127, "bash: kato: command not found\n"), "version-after:10.0.0.11": {Trouble: "connection refused"}}), "", model.Waiting, "version/@10.0.0.11"},
		{"nothing newer, and the versions differ", "upgrade cluster", testCluster(), same.with(said{"version:10.0.0.11": out("3.4.0"), "version-after:10.0.0.11": out("3.4.0"), "upgrade": out("Nothing to upgrade.\n")}), "", model.Failed, "versions that differ"},
		{"upgraded, and up to date now", "upgrade cluster", testCluster(), good.with(said{"upgrade": out("The cluster is up to date.\n")}), "", model.Succeeded, "4 nodes are at 3.4.2"},
		{"a node is still at it, by a word of its own", "upgrade cluster", testCluster(), good.with(said{"upgrade-progress-after": out("10.0.0.11  complete  3.4.1 -> 3.4.2\n10.0.0.12  download  3.4.1 -> 3.4.2\n")}), "", model.Unconfirmed, "nodes at which the upgrade still is: 10.0.0.12"},
		{"another node is still at it", "upgrade node --node 10.0.0.11", testCluster(), good.with(said{"upgrade-progress-after": out("10.0.0.11  complete  3.4.1 -> 3.4.2\n10.0.0.12  failed  3.4.1 -> 3.4.2\n")}), "", model.Succeeded, "1 node is at 3.4.2"},
		{"upgraded, and kato ended badly", "upgrade cluster", testCluster(), good.with(said{"upgrade": failed(1, "boom\n")}), "", model.Succeeded, "4 nodes are at 3.4.2. kato node upgrade ended with status 1"},
		{"maintenance mode unseen", "upgrade cluster", testCluster(), good.with(said{"maintenance-after": out("what")}), "", model.Unconfirmed, "maintenance mode"},
		{"not confirmed, and maintenance mode left on", "upgrade cluster", testCluster(), good.with(said{"maintenance-after": out("true"), "roles-after": out(running + "Node 10.0.0.14\n  base RUNNING\n")}), "", model.Failed, "maintenance mode"},
		{"not confirmed, and maintenance mode unseen", "upgrade cluster", testCluster(), good.with(said{"maintenance-after": out("what"), "roles-after": out(running + "Node 10.0.0.14\n  base RUNNING\n")}), "", model.Unconfirmed, "Maintenance mode is unknown"},
		{"waiting, and maintenance mode left on", "upgrade cluster", testCluster(), good.with(said{"maintenance-after": out("true"), "version-after:10.0.0.11": {Trouble: "connection refused"}}), "", model.Waiting, "maintenance mode"},
		{"failed, and maintenance mode unseen", "upgrade cluster", testCluster(), good.with(said{"maintenance-after": out("what"), "version-after:10.0.0.11": out("3.4.1")}), "", model.Failed, "version/@10.0.0.11"},
		{"a node had the new version before", "upgrade cluster", testCluster(), good.with(said{"version:10.0.0.11": out("3.4.2")}), "", model.Succeeded, "4 nodes are at 3.4.2"},
		{"a node that nobody listed", "upgrade cluster", testCluster(), good.with(said{"roles-after": out(running + "Node 10.0.0.14\n  base RUNNING\n")}), "", model.Unconfirmed, "nodes that kato's list lacks"},
		{"it matters to no single node", "upgrade node --node 10.0.0.12", testCluster(), good.with(said{"roles-after": out(running + "Node 10.0.0.14\n  base RUNNING\n")}), "", model.Succeeded, "1 node is at 3.4.2"},
		{"another version", "upgrade cluster --version 3.4.5", testCluster(), good, "", model.Failed, "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{"another major version", "upgrade cluster --version 3.4.2", testCluster(), beyond, "", model.Failed, "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{"the numbers of ALS", "upgrade cluster --version 1.3", testCluster(), good, "", model.Succeeded, "4 nodes are at 3.4.2"},
		{"interrupted", "upgrade cluster", testCluster(), good.with(said{"upgrade": failed(1, "Connection timed out\n"), "version-after:10.0.0.10": out("3.4.1")}), "", model.Failed, "version/@10.0.0.10"},
		{"a node failed, says kato's progress alone", "upgrade cluster", testCluster(), good.with(said{"upgrade": out("10.0.0.13 failed: post-upgrade validation\n")}), "", model.Succeeded, "10.0.0.13 failed: post-upgrade validation"},
		{"maintenance mode was on, and kato turned it off", "upgrade cluster", testCluster(), good.with(said{"maintenance": out("true")}), "maintenance mode=on already; it stays on", model.Succeeded, "maintenance mode is off, was on"},
		{"maintenance mode was on, and is", "upgrade cluster", testCluster(), good.with(said{"maintenance": out("true"), "maintenance-after": out("true")}), "", model.Succeeded, "4 nodes are at 3.4.2"},
		{"maintenance mode left on", "upgrade cluster", testCluster(), good.with(said{"maintenance-after": out("true")}), "", model.Failed, "maintenance mode"},
		{"no room", "upgrade cluster", testCluster(), good.with(said{"room@10.0.0.12": out("free=1000\nmemory=4000000000\n")}), "stop: 10.0.0.12 has 1000 B of free disk, but needs 4.0 GiB", "", ""},
		{"little memory", "upgrade cluster", testCluster(), good.with(said{"room@core": out("free=20000000000\nmemory=600000000\n")}), "warn: the core has 572 MiB of free memory, but needs 1.0 GiB", model.Succeeded, ""},
		{"a node is down", "upgrade cluster", testCluster(), good.with(said{"ssh": out("bad= 10.0.0.13\ndown= 10.0.0.13\n")}), "stop: the core can't connect to 10.0.0.13 by SSH", "", ""},
		{"no SSH", "upgrade cluster", testCluster(), good.with(said{"ssh": out("bad= 10.0.0.13\n")}), "stop: the core can't reach 10.0.0.13 by SSH without a password", "", ""},
		{"no sudo", "upgrade cluster", testCluster(), good.with(said{"sudo@10.0.0.13": failed(1, "")}), "stop: sudo on 10.0.0.13 asks for a password", "", ""},
		{"a node is down", "upgrade cluster", testCluster(), good.with(said{"room@10.0.0.13": {Trouble: "no route to host"}}), "stop: 10.0.0.13 didn't report its free disk: no route to host", "", ""},
		{"somebody else's export", "upgrade cluster", testCluster(), good.with(said{"jobs": out(exporting)}), "stop: `kato data export` is already running on the core, as process 4712: kato has no lock", "", ""},
		{"our own run", "upgrade cluster", busy, good.with(said{"jobs": out(exporting)}), "core$ kato node upgrade --cluster", model.Succeeded, "4 nodes are at 3.4.2"},
		{"no list of processes", "upgrade cluster", testCluster(), good.with(said{"jobs": failed(127, "sh: ps: not found\n")}), "warn: alsbot couldn't check whether another kato job is running on the core", model.Succeeded, ""},
		{"a role is not told of", "upgrade cluster", testCluster(), good.with(said{"roles": out(strings.Replace(running, "  mysql RUNNING\n", "", 1))}), "warn: kato's status doesn't show mysql on 10.0.0.11: kato may start", model.Succeeded, ""},
		{"a role is down", "upgrade cluster", testCluster(), good.with(said{"roles": out(strings.Replace(running, "dea RUNNING", "dea FATAL", 1))}), "warn: not all roles are running, dea on 10.0.0.12 is FATAL", model.Succeeded, ""},
		{"there already", "upgrade cluster --version 3.4.1", testCluster(), good, "4 nodes are at 3.4.1 already", "", ""},
		{"one is not", "upgrade cluster --version 3.4.2", testCluster(), good.with(said{"version:10.0.0.11": out("3.4.2")}), "core$ kato node upgrade --cluster --version 3.4.2", model.Succeeded, ""},
		{"nothing newer", "upgrade cluster", testCluster(), same.with(said{"upgrade": out("No newer version is available: nothing to upgrade.\n")}), "", model.Succeeded, "4 nodes are at 3.4.1."},
		{"nothing newer, it says, and fails", "upgrade cluster", testCluster(), same.with(said{"upgrade": failed(1, "No newer version is available\n")}), "", model.Failed, "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{"nothing newer than what was asked for", "upgrade cluster --version 3.4.2", testCluster(), same.with(said{"upgrade": out("No newer version is available\n")}), "", model.Failed, "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{"the order of als10", "upgrade cluster", c10, good, "nodes, in this order=10.0.0.12 3.4.1, 10.0.0.13 3.4.1, 10.0.0.10 3.4.1, 10.0.0.11 3.4.1", model.Succeeded, ""},
		{"from 1.1 to 1.3", "upgrade cluster --version 1.3", c11, good, "ALS 1.1.0.19 can't be upgraded in place to 1.3. Export here, then import into a new cluster", "", ""},
		{"to 2.0", "upgrade node --version 2.0", c11, good, "ALS 1.1.0.19 can't be upgraded in place to 2.0", "", ""},
		{"from 1.1 to 1.2", "upgrade cluster --version 1.2", c11, good, "core$ kato node upgrade --cluster --version 1.2", model.Succeeded, "3.4.2"},
		{"a core without an address", "upgrade node", alone, good, "kato's list of nodes doesn't have the core's address", "", ""},
		{"kato is gone", "upgrade cluster", testCluster(), good.with(said{"upgrade": failed(1, "-bash: /home/helion/bin/kato: No such file or directory\n"), "version-after:10.0.0.10": failed(127, "sh: kato: not found\n"), "version-after:10.0.0.11": failed(127, "sh: kato: not found\n"),
			"version-after:10.0.0.12": failed(127, "sh: kato: not found\n"), "version-after:10.0.0.13": failed(127, "sh: kato: not found\n")}), "", model.Failed, "kato is gone from"},
		{"status, none", "upgrade status", testCluster(), said{"upgrade-progress": out("No upgrade in progress.\n")}, "", model.Succeeded, "No upgrade is in progress."},
		{"status", "upgrade status", testCluster(), said{"upgrade-progress": out("10.0.0.12  complete  3.4.1 -> 3.4.2\n10.0.0.11  in progress (retire)\n")}, "", model.Succeeded, "1 of 2 nodes to go."},
		{"status, failed", "upgrade status", testCluster(), said{"upgrade-progress": out("10.0.0.12  complete  3.4.1 -> 3.4.2\n10.0.0.11  failed (retire)\n10.0.0.10  pending\n")}, "", model.Succeeded, "The upgrade of 10.0.0.11 failed, according to kato. 2 of 3 nodes to go."},
		{"status, unreadable", "upgrade status", testCluster(), said{"upgrade-progress": failed(1, "")}, "", model.Failed, "couldn't be read"},
	})
}
