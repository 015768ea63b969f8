package upgrade_test

import (
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

// Applications stop if the only DEA is upgraded, and not for another node's sake.
func TestUpgradeOfTheOnlyDEA(t *testing.T) {
	one, unread := opstest.Cluster(), opstest.Cluster()
	one.Nodes = one.Nodes[:3]
	unread.Nodes[3].Roles = nil // its line in kato's list is damaged, and the status has it
	status := opstest.Success(strings.TrimSuffix(opstest.AllRunning, "Node 10.0.0.13\n  base RUNNING\n  dea RUNNING\n"))
	for _, tt := range []struct {
		text  string
		c     model.Cluster
		roles model.Result
		want  bool
	}{
		{"upgrade cluster", one, status, true}, {"upgrade node --node 10.0.0.12", one, status, true}, {"upgrade node", one, status, false},
		{"upgrade cluster", unread, opstest.Success(opstest.AllRunning), false},
	} {
		s := opstest.Outputs{"jobs": opstest.Success(opstest.IdleProcesses), "roles": tt.roles, "maintenance": opstest.Success("false"), "ssh": opstest.Success("bad=\n"), "room": opstest.Success("free=20000000000\nmemory=4000000000\n"), "sudo": opstest.Success(""), "upgrade": opstest.Success(""), "maintenance-on": opstest.Success(""),
			"maintenance-during": opstest.Success("true"), "maintenance-off": opstest.Success(""), "roles-after": tt.roles, "upgrade-progress-after": opstest.Success("No upgrade in progress.\n"), "maintenance-after": opstest.Success("false")}
		for _, n := range tt.c.Nodes {
			s["version:"+n.IP], s["version-after:"+n.IP] = opstest.Success("3.4.1"), opstest.Success("3.4.2")
		}
		if plan, _ := opstest.RunWithOutputs(t, tt.c, tt.text, s); strings.Contains(plan, "only one DEA") != tt.want || tt.want && strings.Contains(plan, "the others must have room") {
			t.Errorf("%s:\n%s", tt.text, plan)
		}
	}
}

func TestUpgrade(t *testing.T) {
	good := opstest.Outputs{"jobs": opstest.Success(opstest.IdleProcesses), "roles": opstest.Success(opstest.AllRunning),
		"maintenance": opstest.Success("false"), "ssh": opstest.Success("bad=\n"),
		"room": opstest.Success("free=20000000000\nmemory=4000000000\n"), "sudo": opstest.Success(""),
		"maintenance-on": opstest.Success(""), "maintenance-during": opstest.Success("true"), "maintenance-off": opstest.Success(""),
		"upgrade":     opstest.Success("Upgrade complete.\n"),
		"roles-after": opstest.Success(opstest.AllRunning), "upgrade-progress-after": opstest.Success("No upgrade in progress.\n"), "maintenance-after": opstest.Success("false")}
	for _, ip := range []string{"10.0.0.10", "10.0.0.11", "10.0.0.12", "10.0.0.13"} {
		good["version:"+ip] = opstest.Success("3.4.1")
		good["version-after:"+ip] = opstest.Success("3.4.2")
	}
	c10 := opstest.Cluster()
	c10.Generation, c10.Version = model.ALS10, "3.0"
	c11 := opstest.Cluster()
	c11.Version = "1.1.0.19"
	same := good
	for _, ip := range []string{"10.0.0.10", "10.0.0.11", "10.0.0.12", "10.0.0.13"} {
		same = same.With(opstest.Outputs{"version-after:" + ip: opstest.Success("3.4.1")})
	}
	back, alsNumbers, beyond := good, good, good
	for _, ip := range []string{"10.0.0.10", "10.0.0.11", "10.0.0.12", "10.0.0.13"} {
		back = back.With(opstest.Outputs{"version-after:" + ip: opstest.Success("3.4.0")})
		alsNumbers = alsNumbers.With(opstest.Outputs{"version-after:" + ip: opstest.Success("1.0")})
		beyond = beyond.With(opstest.Outputs{"version-after:" + ip: opstest.Success("4.0")})
	}
	busy := opstest.Cluster()
	busy.Busy = "k3v9t1"
	alone := model.Cluster{Name: "x", Generation: model.ALS13, Version: "1.3", Nodes: []kato.Node{{IP: model.Core}}}
	opstest.RunCases(t, []opstest.Case{
		{Name: "cluster", Command: "upgrade cluster", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "core$ kato node upgrade --cluster --skip-confirmation\n", Outcome: model.Succeeded, Summary: "4 nodes are at 3.4.2"},
		{Name: "order", Command: "upgrade cluster", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "nodes, in this order=10.0.0.12 3.4.1, 10.0.0.13 3.4.1, 10.0.0.11 3.4.1, 10.0.0.10 3.4.1", Outcome: model.Succeeded,
			Summary: ""},
		{Name: "node", Command: "upgrade node --node 10.0.0.12 --version 3.4.2", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "core$ kato node upgrade --node 10.0.0.12 --version 3.4.2 --skip-confirmation\n", Outcome: model.Succeeded,
			Summary: "1 node is at 3.4.2"},
		{Name: "node, and kato upgrades them all", Command: "upgrade node --node 10.0.0.12", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "", Outcome: model.Succeeded, Summary: "version on 10.0.0.11 is 3.4.2, was 3.4.1"},
		{Name: "the core by itself", Command: "upgrade node", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "core$ kato node upgrade --node 10.0.0.10 --skip-confirmation\n", Outcome: model.Succeeded, Summary: ""},
		{Name: "rollback, als11", Command: "upgrade cluster --rollback", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "kato 3.4.2 (als11) has no --rollback", Outcome: "", Summary: ""},
		{Name: "rollback, als10", Command: "upgrade cluster --rollback", Cluster: c10, Outputs: back,
			Plan: "core$ kato node upgrade --cluster --rollback --skip-confirmation\n", Outcome: model.Succeeded,
			Summary: "4 nodes are at 3.4.0"},
		{Name: "rollback, and it went on", Command: "upgrade cluster --rollback", Cluster: c10, Outputs: good, Plan: "",
			Outcome: model.Failed, Summary: "10.0.0.12, 10.0.0.13, 10.0.0.10, 10.0.0.11 are at"},
		{Name: "an older version", Command: "upgrade cluster", Cluster: opstest.Cluster(), Outputs: back, Plan: "", Outcome: model.Failed,
			Summary: "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{Name: "one went back to the others", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: same.With(opstest.Outputs{"version:10.0.0.12": opstest.Success("3.4.2")}), Plan: "", Outcome: model.Failed,
			Summary: "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{Name: "other numbers than before", Command: "upgrade cluster --version 3.4.2", Cluster: opstest.Cluster(), Outputs: alsNumbers,
			Plan: "", Outcome: model.Unconfirmed, Summary: "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{Name: "a lie", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"version-after:10.0.0.11": opstest.Success("3.4.1")}), Plan: "", Outcome: model.Failed,
			Summary: "version/@10.0.0.11"},
		{Name: "nothing to resume", Command: "upgrade cluster --resume", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade-progress": opstest.Success("No upgrade is in progress.\n")}),
			Plan:    "stop: no upgrade is in progress, so there is none to resume", Outcome: "", Summary: ""},
		{Name: "nothing to resume on a node", Command: "upgrade node --resume --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade-progress": opstest.Success("No upgrade is in progress.\n")}),
			Plan:    "To begin one, type `upgrade node --node 10.0.0.12 @prod`.", Outcome: "", Summary: ""},
		{Name: "resumed, and all nodes had the version", Command: "upgrade cluster --resume", Cluster: opstest.Cluster(),
			Outputs: same.With(opstest.Outputs{"upgrade-progress": opstest.Success("10.0.0.11  in progress (restart)\n")}), Plan: "",
			Outcome: model.Unconfirmed, Summary: "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{Name: "resumed, and it isn't over", Command: "upgrade cluster --resume", Cluster: opstest.Cluster(),
			Outputs: same.With(opstest.Outputs{"upgrade-progress": opstest.Success("10.0.0.11  in progress (restart)\n"),
				"upgrade-progress-after": opstest.Success("10.0.0.11  pending\n")}),
			Plan: "", Outcome: model.Failed, Summary: "nodes at which the upgrade still is"},
		{Name: "different versions", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"version-after:10.0.0.11": opstest.Success("3.4.3")}), Plan: "", Outcome: model.Failed,
			Summary: "versions that differ"},
		{Name: "a node is away", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"version-after:10.0.0.11": {Trouble: "connection refused"}}), Plan: "",
			Outcome: model.Waiting, Summary: "version/@10.0.0.11"},
		{Name: "a node is away, and ps was not found", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"jobs": opstest.Failure(127, "sh: ps: not found\n"),
				"version-after:10.0.0.11": {Trouble: "connection refused"}}),
			Plan: "", Outcome: model.Waiting, Summary: "version/@10.0.0.11"},
		{Name: "kato is gone on a node", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"version-after:10.0.0.11": opstest.Failure(127, "bash: kato: command not found\n")}),
			Plan:    "", Outcome: model.Failed, Summary: "version/@10.0.0.11"},
		{Name: "kato was gone in the upgrade, and is back", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade": opstest.Failure(127, "bash: kato: command not found\n")}), Plan: "",
			Outcome: model.Succeeded, Summary: "4 nodes are at 3.4.2. kato not found"},
		{Name: "kato is gone in the upgrade", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade": opstest.Failure(127, "bash: kato: command not found\n"),
				"version-after:10.0.0.11": {Trouble: "connection refused"}}),
			Plan: "", Outcome: model.Waiting, Summary: "version/@10.0.0.11"},
		{Name: "nothing newer, and the versions differ", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: same.With(opstest.Outputs{"version:10.0.0.11": opstest.Success("3.4.0"),
				"version-after:10.0.0.11": opstest.Success("3.4.0"),
				"upgrade":                 opstest.Success("Nothing to upgrade.\n")}),
			Plan: "", Outcome: model.Failed, Summary: "versions that differ"},
		{Name: "upgraded, and up to date now", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade": opstest.Success("The cluster is up to date.\n")}), Plan: "",
			Outcome: model.Succeeded, Summary: "4 nodes are at 3.4.2"},
		{Name: "a node is still at it, by a word of its own", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade-progress-after": opstest.Success("10.0.0.11  complete  3.4.1 -> 3.4.2\n10.0.0.12  download  3.4.1 -> 3.4.2\n")}),
			Plan:    "", Outcome: model.Unconfirmed, Summary: "nodes at which the upgrade still is: 10.0.0.12"},
		{Name: "another node is still at it", Command: "upgrade node --node 10.0.0.11", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade-progress-after": opstest.Success("10.0.0.11  complete  3.4.1 -> 3.4.2\n10.0.0.12  failed  3.4.1 -> 3.4.2\n")}),
			Plan:    "", Outcome: model.Succeeded, Summary: "1 node is at 3.4.2"},
		{Name: "upgraded, and kato ended badly", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade": opstest.Failure(1, "boom\n")}), Plan: "", Outcome: model.Succeeded,
			Summary: "4 nodes are at 3.4.2. kato node upgrade ended with status 1"},
		{Name: "maintenance mode unseen", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"maintenance-after": opstest.Success("what")}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "maintenance mode"},
		{Name: "not confirmed, and maintenance mode left on", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"maintenance-after": opstest.Success("true"),
				"roles-after": opstest.Success(opstest.AllRunning + "Node 10.0.0.14\n  base RUNNING\n")}),
			Plan: "", Outcome: model.Failed, Summary: "maintenance mode"},
		{Name: "not confirmed, and maintenance mode unseen", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"maintenance-after": opstest.Success("what"),
				"roles-after": opstest.Success(opstest.AllRunning + "Node 10.0.0.14\n  base RUNNING\n")}),
			Plan: "", Outcome: model.Unconfirmed, Summary: "Maintenance mode is unknown"},
		{Name: "waiting, and maintenance mode left on", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"maintenance-after": opstest.Success("true"),
				"version-after:10.0.0.11": {Trouble: "connection refused"}}),
			Plan: "", Outcome: model.Waiting, Summary: "maintenance mode"},
		{Name: "failed, and maintenance mode unseen", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"maintenance-after": opstest.Success("what"), "version-after:10.0.0.11": opstest.Success("3.4.1")}),
			Plan:    "", Outcome: model.Failed, Summary: "version/@10.0.0.11"},
		{Name: "a node had the new version before", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"version:10.0.0.11": opstest.Success("3.4.2")}), Plan: "", Outcome: model.Succeeded,
			Summary: "4 nodes are at 3.4.2"},
		{Name: "a node that nobody listed", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles-after": opstest.Success(opstest.AllRunning + "Node 10.0.0.14\n  base RUNNING\n")}),
			Plan:    "", Outcome: model.Unconfirmed, Summary: "nodes that kato's list lacks"},
		{Name: "it matters to no single node", Command: "upgrade node --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles-after": opstest.Success(opstest.AllRunning + "Node 10.0.0.14\n  base RUNNING\n")}),
			Plan:    "", Outcome: model.Succeeded, Summary: "1 node is at 3.4.2"},
		{Name: "another version", Command: "upgrade cluster --version 3.4.5", Cluster: opstest.Cluster(), Outputs: good, Plan: "",
			Outcome: model.Failed, Summary: "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{Name: "another major version", Command: "upgrade cluster --version 3.4.2", Cluster: opstest.Cluster(), Outputs: beyond, Plan: "",
			Outcome: model.Failed, Summary: "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{Name: "the numbers of ALS", Command: "upgrade cluster --version 1.3", Cluster: opstest.Cluster(), Outputs: good, Plan: "",
			Outcome: model.Succeeded, Summary: "4 nodes are at 3.4.2"},
		{Name: "interrupted", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade": opstest.Failure(1, "Connection timed out\n"),
				"version-after:10.0.0.10": opstest.Success("3.4.1")}),
			Plan: "", Outcome: model.Failed, Summary: "version/@10.0.0.10"},
		{Name: "a node failed, says kato's progress alone", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade": opstest.Success("10.0.0.13 failed: post-upgrade validation\n")}), Plan: "",
			Outcome: model.Succeeded, Summary: "10.0.0.13 failed: post-upgrade validation"},
		{Name: "maintenance mode was on, and kato turned it off", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"maintenance": opstest.Success("true")}), Plan: "maintenance mode=on already; it stays on",
			Outcome: model.Succeeded, Summary: "maintenance mode is off, was on"},
		{Name: "maintenance mode was on, and is", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"maintenance": opstest.Success("true"), "maintenance-after": opstest.Success("true")}),
			Plan:    "", Outcome: model.Succeeded, Summary: "4 nodes are at 3.4.2"},
		{Name: "maintenance mode left on", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"maintenance-after": opstest.Success("true")}), Plan: "", Outcome: model.Failed,
			Summary: "maintenance mode"},
		{Name: "no room", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"room@10.0.0.12": opstest.Success("free=1000\nmemory=4000000000\n")}),
			Plan:    "stop: 10.0.0.12 has 1000 B of free disk, but needs 4.0 GiB", Outcome: "", Summary: ""},
		{Name: "little memory", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"room@core": opstest.Success("free=20000000000\nmemory=600000000\n")}),
			Plan:    "warn: the core has 572 MiB of free memory, but needs 1.0 GiB", Outcome: model.Succeeded, Summary: ""},
		{Name: "a node is down", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"ssh": opstest.Success("bad= 10.0.0.13\ndown= 10.0.0.13\n")}),
			Plan:    "stop: the core can't connect to 10.0.0.13 by SSH", Outcome: "", Summary: ""},
		{Name: "no SSH", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"ssh": opstest.Success("bad= 10.0.0.13\n")}),
			Plan:    "stop: the core can't reach 10.0.0.13 by SSH without a password", Outcome: "", Summary: ""},
		{Name: "no sudo", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"sudo@10.0.0.13": opstest.Failure(1, "")}),
			Plan:    "stop: sudo on 10.0.0.13 asks for a password", Outcome: "", Summary: ""},
		{Name: "a node is down", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"room@10.0.0.13": {Trouble: "no route to host"}}),
			Plan:    "stop: 10.0.0.13 didn't report its free disk: no route to host", Outcome: "", Summary: ""},
		{Name: "somebody else's export", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"jobs": opstest.Success(opstest.ExportProcess)}),
			Plan:    "stop: `kato data export` is already running on the core, as process 4712: kato has no lock", Outcome: "", Summary: ""},
		{Name: "our own run", Command: "upgrade cluster", Cluster: busy,
			Outputs: good.With(opstest.Outputs{"jobs": opstest.Success(opstest.ExportProcess)}), Plan: "core$ kato node upgrade --cluster",
			Outcome: model.Succeeded, Summary: "4 nodes are at 3.4.2"},
		{Name: "no list of processes", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"jobs": opstest.Failure(127, "sh: ps: not found\n")}),
			Plan:    "warn: alsbot couldn't check whether another kato job is running on the core", Outcome: model.Succeeded, Summary: ""},
		{Name: "a role is not told of", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles": opstest.Success(strings.Replace(opstest.AllRunning, "  mysql RUNNING\n", "", 1))}),
			Plan:    "warn: kato's status doesn't show mysql on 10.0.0.11: kato may start", Outcome: model.Succeeded, Summary: ""},
		{Name: "a role is down", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles": opstest.Success(strings.Replace(opstest.AllRunning, "dea RUNNING", "dea FATAL", 1))}),
			Plan:    "warn: not all roles are running, dea on 10.0.0.12 is FATAL", Outcome: model.Succeeded, Summary: ""},
		{Name: "there already", Command: "upgrade cluster --version 3.4.1", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "4 nodes are at 3.4.1 already", Outcome: "", Summary: ""},
		{Name: "one is not", Command: "upgrade cluster --version 3.4.2", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"version:10.0.0.11": opstest.Success("3.4.2")}),
			Plan:    "core$ kato node upgrade --cluster --version 3.4.2", Outcome: model.Succeeded, Summary: ""},
		{Name: "nothing newer", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: same.With(opstest.Outputs{"upgrade": opstest.Success("No newer version is available: nothing to upgrade.\n")}),
			Plan:    "", Outcome: model.Succeeded, Summary: "4 nodes are at 3.4.1."},
		{Name: "nothing newer, it says, and fails", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: same.With(opstest.Outputs{"upgrade": opstest.Failure(1, "No newer version is available\n")}), Plan: "",
			Outcome: model.Failed, Summary: "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{Name: "nothing newer than what was asked for", Command: "upgrade cluster --version 3.4.2", Cluster: opstest.Cluster(),
			Outputs: same.With(opstest.Outputs{"upgrade": opstest.Success("No newer version is available\n")}), Plan: "",
			Outcome: model.Failed, Summary: "10.0.0.12, 10.0.0.13, 10.0.0.11, 10.0.0.10 are at"},
		{Name: "the order of als10", Command: "upgrade cluster", Cluster: c10, Outputs: good,
			Plan: "nodes, in this order=10.0.0.12 3.4.1, 10.0.0.13 3.4.1, 10.0.0.10 3.4.1, 10.0.0.11 3.4.1", Outcome: model.Succeeded,
			Summary: ""},
		{Name: "from 1.1 to 1.3", Command: "upgrade cluster --version 1.3", Cluster: c11, Outputs: good,
			Plan: "ALS 1.1.0.19 can't be upgraded in place to 1.3. Export here, then import into a new cluster", Outcome: "", Summary: ""},
		{Name: "to 2.0", Command: "upgrade node --version 2.0", Cluster: c11, Outputs: good,
			Plan: "ALS 1.1.0.19 can't be upgraded in place to 2.0", Outcome: "", Summary: ""},
		{Name: "from 1.1 to 1.2", Command: "upgrade cluster --version 1.2", Cluster: c11, Outputs: good,
			Plan: "core$ kato node upgrade --cluster --version 1.2", Outcome: model.Succeeded, Summary: "3.4.2"},
		{Name: "a core without an address", Command: "upgrade node", Cluster: alone, Outputs: good,
			Plan: "kato's list of nodes doesn't have the core's address", Outcome: "", Summary: ""},
		{Name: "kato is gone", Command: "upgrade cluster", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"upgrade": opstest.Failure(1, "-bash: /home/helion/bin/kato: No such file or directory\n"), "version-after:10.0.0.10": opstest.Failure(127, "sh: kato: not found\n"), "version-after:10.0.0.11": opstest.Failure(127, "sh: kato: not found\n"),
				"version-after:10.0.0.12": opstest.Failure(127, "sh: kato: not found\n"),
				"version-after:10.0.0.13": opstest.Failure(127, "sh: kato: not found\n")}),
			Plan: "", Outcome: model.Failed, Summary: "kato is gone from"},
		{Name: "status, none", Command: "upgrade status", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"upgrade-progress": opstest.Success("No upgrade in progress.\n")}, Plan: "", Outcome: model.Succeeded,
			Summary: "No upgrade is in progress."},
		{Name: "status", Command: "upgrade status", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"upgrade-progress": opstest.Success("10.0.0.12  complete  3.4.1 -> 3.4.2\n10.0.0.11  in progress (retire)\n")},
			Plan:    "", Outcome: model.Succeeded, Summary: "1 of 2 nodes to go."},
		{Name: "status, failed", Command: "upgrade status", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"upgrade-progress": opstest.Success("10.0.0.12  complete  3.4.1 -> 3.4.2\n10.0.0.11  failed (retire)\n10.0.0.10  pending\n")},
			Plan:    "", Outcome: model.Succeeded, Summary: "The upgrade of 10.0.0.11 failed, according to kato. 2 of 3 nodes to go."},
		{Name: "status, unreadable", Command: "upgrade status", Cluster: opstest.Cluster(),
			Outputs: opstest.Outputs{"upgrade-progress": opstest.Failure(1, "")}, Plan: "", Outcome: model.Failed,
			Summary: "couldn't be read"},
	})
}
