package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/opstest"
)

// The summary of a look is what it found, and Concern tells whether all is
// well. The table has both answers of every look that can find something.
func TestLooksTellWhetherAllIsWell(t *testing.T) {
	t.Parallel()
	away := strings.NewReplacer("10.0.0.13\n  base RUNNING\n  dea RUNNING",
		"10.0.0.13\n  base UNREACHABLE\n  dea UNREACHABLE").Replace(opstest.AllRunning)
	optional := "1 update available to be installed.\n\nKnown updates:\n  x: Y.\n    severity: optional\n    roles affected: dea\n"
	safe := opstest.Cluster()
	backup := backups.Archive{Run: "k3v9t2", Operation: "export cluster", Cluster: "prod", Node: model.Core, Path: "/mnt/b.tgz", Size: 9, SHA256: strings.Repeat("a", 64), Verdict: "verified", At: safe.Asked}
	safe.History.Archives, safe.History.Backup = []backups.Archive{backup}, &backup
	strange := opstest.Cluster()
	strange.Generation = ""
	const quotas = "real=/mnt/c\nstate=writable\ndevice=/dev/xvdg\nfree=1\nmount=/mnt/c\ntype=ext4\noptions=rw,usrjquota=aquota.user,grpjquota=aquota.group\nquotas=on\nblock=yes\nboot=/etc/init.d/setup_helion_lxc\n"
	const quota = "quota status /mnt/c --node 10.0.0.12"
	for _, tt := range []struct {
		text    string
		c       model.Cluster
		s       opstest.Outputs
		concern bool
		summary string
	}{
		{"status", opstest.Cluster(), opstest.Outputs{"roles": opstest.Success(opstest.AllRunning)}, false,
			"All 13 roles on 4 nodes are running."},
		{"status", opstest.Cluster(), opstest.Outputs{"roles": opstest.Success(away)}, true,
			"2 of 13 roles aren't running. 10.0.0.13: unreachable."},
		{"status", opstest.Cluster(), opstest.Outputs{"roles": opstest.Success(strings.Replace(away, "router RUNNING", "router FATAL", 1))},
			true, "3 of 13 roles aren't running. 10.0.0.10: router is FATAL. 10.0.0.13: unreachable."},
		{"status", opstest.Cluster(), opstest.Outputs{"roles": opstest.Success(opstest.AllRunning +
			"Node 10.0.0.14\n  base RUNNING\n")}, true,
			"All 14 roles on 5 nodes are running. In kato's status but not in its list of nodes: 10.0.0.14."},
		{"nodes", opstest.Cluster(), opstest.Outputs{}, false, "4 nodes."},
		{"nodes", opstest.Cluster(), opstest.Outputs{"nodes": opstest.Success("10.0.0.11 base mysql\n")}, true,
			"1 node, 0 of them with the role primary: normally only one has it."},
		{"version", opstest.Cluster(), opstest.Outputs{"version": opstest.Success("3.4.2")}, false, "kato 3.4.2, which behaves as als11."},
		{"version", strange, opstest.Outputs{"version": opstest.Success("4.0")}, true, "kato 4.0, a version that alsbot doesn't know."},
		{"processes", opstest.Cluster(), opstest.Outputs{"nodes": opstest.Success("10.0.0.10 base\n"),
			"kato:processes": opstest.Success("10.0.0.10\nrouter2g   RUNNING\n")}, false, "The only process is running."},
		{"processes --node 10.0.0.10", opstest.Cluster(),
			opstest.Outputs{"kato:processes": opstest.Success("10.0.0.10\nrouter2g   RUNNING\n")},
			false, "The only process is running."},
		{"processes", opstest.Cluster(), opstest.Outputs{"nodes": opstest.Success("10.0.0.10 base\n"), "kato:processes": opstest.Success("10.0.0.10\nrouter2g   FATAL\n")}, true, "1 of 1 process isn't running: router2g on 10.0.0.10 is FATAL."},
		{"patch status", opstest.Cluster(), opstest.Outputs{"patches": opstest.Success(opstest.NoPatches)}, false, "No patches are waiting."},
		{"patch status", opstest.Cluster(), opstest.Outputs{"patches": opstest.Success(optional)}, false, "1 patch can be installed."},
		{"patch status", opstest.Cluster(), opstest.Outputs{"patches": opstest.Success(strings.Replace(optional, "optional", "required",
			1))},
			true, "1 patch can be installed."},
		{"patch status", opstest.Cluster(), opstest.Outputs{"patches": opstest.Success(strings.Replace(optional, "1 update",
			"80 updates", 1))},
			true, "1 patch can be installed. kato counts 80 updates but lists 1."},
		{"maintenance status", opstest.Cluster(), opstest.Outputs{"maintenance": opstest.Success("false")}, false, "Maintenance mode is off."},
		{"maintenance status", opstest.Cluster(), opstest.Outputs{"maintenance": opstest.Success("true")}, true, "Maintenance mode is on."},
		{"upgrade status", opstest.Cluster(), opstest.Outputs{"upgrade-progress": opstest.Success("No upgrade in progress.")}, false,
			"No upgrade is in progress."},
		{"upgrade status", opstest.Cluster(), opstest.Outputs{"upgrade-progress": opstest.Success("10.0.0.12 complete 3.4.1 -> 3.4.2"),
			"nodes": opstest.Success("10.0.0.12 base\n")}, false, "The upgrade of 1 node is complete, according to kato."},
		{"upgrade status", opstest.Cluster(), opstest.Outputs{"upgrade-progress": opstest.Success("10.0.0.12 complete 3.4.1 -> 3.4.2")},
			true,
			"The upgrade of 1 node is complete, according to kato. kato's report leaves out 3 nodes: 10.0.0.10, 10.0.0.11, 10.0.0.13."},
		{"upgrade status", model.Cluster{Name: "prod"}, opstest.Outputs{"upgrade-progress": opstest.Success("127.0.0.1 complete"),
			"nodes": opstest.Success("10.0.0.10 base primary\n")}, false, "The upgrade of 1 node is complete, according to kato."},
		{"processes", model.Cluster{Name: "prod"}, opstest.Outputs{"nodes": opstest.Success("10.0.0.10 base primary\n10.0.0.11 base\n"), "kato:processes": opstest.Success("127.0.0.1\n  nats   RUNNING\n10.0.0.11\n  systail   RUNNING\n")}, false, "All 2 processes are running."},
		{"upgrade status", opstest.Cluster(), opstest.Outputs{"upgrade-progress": opstest.Success("10.0.0.12 pending")}, true,
			"1 of 1 node to go."},
		{"inspect", opstest.Cluster(), opstest.Outputs{"kato:inspect": opstest.Success("roles/processes   ok\n1 tests run, 0 failed")},
			false,
			"All 1 tests passed."},
		{"inspect", opstest.Cluster(), opstest.Outputs{"kato:inspect": opstest.Failure(1, "roles/processes   FAILED\n    role dea is STOPPED\n1 tests run, 1 failed\n")}, true, "1 of 1 tests failed: roles/processes."},
		{"monitor status", opstest.Cluster(), opstest.Outputs{"agents": opstest.Success("agents= nrpe\n")}, false,
			"0 of 4 nodes have no monitoring agent."},
		{"monitor status", opstest.Cluster(), opstest.Outputs{"agents": opstest.Success("agents=\n")}, true,
			"4 of 4 nodes have no monitoring agent."},
		{quota, opstest.Cluster(), opstest.Outputs{"quota": opstest.Success(quotas)}, false, "Quotas are on, and set in the boot script."},
		{quota, opstest.Cluster(), opstest.Outputs{"quota": opstest.Success(strings.Replace(quotas, "quotas=on", "quotas=off", 1))}, true,
			"Quotas of /mnt/c are off."},
		{"backups", opstest.Cluster(), opstest.Outputs{}, true, "@prod has no archives yet."},
		{"backups", safe, opstest.Outputs{"archives": opstest.Success("dir=/mnt\nf0=9\n")}, false, "1 archive of @prod."},
		{"backups", safe, opstest.Outputs{"archives": opstest.Success("dir=/mnt\nf0=missing\n")}, true, "1 archive of @prod."},
		{"backups", safe, opstest.Outputs{"archives": opstest.Failure(1, "")}, true, "1 archive of @prod."},
	} {
		_, v := opstest.RunWithOutputs(t, tt.c, tt.text, tt.s)
		if v.Outcome != model.Succeeded || v.Concern != tt.concern || !strings.Contains(v.Summary, tt.summary) {
			t.Errorf("%s: %s, concern %t: %s\n%s", tt.text, v.Outcome, v.Concern, v.Summary, v.Report)
		}
	}
}
