package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// The summary of a look is what it found, and Concern tells whether all is
// well. The table has both answers of every look that can find something.
func TestLooksTellWhetherAllIsWell(t *testing.T) {
	t.Parallel()
	away := strings.NewReplacer("10.0.0.13\n  base RUNNING\n  dea RUNNING", "10.0.0.13\n  base UNREACHABLE\n  dea UNREACHABLE").Replace(running)
	optional := "1 update available to be installed.\n\nKnown updates:\n  x: Y.\n    severity: optional\n    roles affected: dea\n"
	safe := testCluster()
	backup := backups.Archive{Run: "k3v9t2", Operation: "export cluster", Cluster: "prod", Node: model.Core, Path: "/mnt/b.tgz", Size: 9, SHA256: strings.Repeat("a", 64), Verdict: "verified", At: safe.Asked}
	safe.History.Archives, safe.History.Backup = []backups.Archive{backup}, &backup
	strange := testCluster()
	strange.Generation = ""
	const quotas = "real=/mnt/c\nstate=writable\ndevice=/dev/xvdg\nfree=1\nmount=/mnt/c\ntype=ext4\noptions=rw,usrjquota=aquota.user,grpjquota=aquota.group\nquotas=on\nblock=yes\nboot=/etc/init.d/setup_helion_lxc\n"
	const quota = "quota status /mnt/c --node 10.0.0.12"
	for _, tt := range []struct {
		text    string
		c       model.Cluster
		s       said
		concern bool
		summary string
	}{
		{"status", testCluster(), said{"roles": out(running)}, false, "All 13 roles on 4 nodes are running."},
		{"status", testCluster(), said{"roles": out(away)}, true, "2 of 13 roles aren't running. 10.0.0.13: unreachable."},
		{"status", testCluster(), said{"roles": out(strings.Replace(away, "router RUNNING", "router FATAL", 1))}, true, "3 of 13 roles aren't running. 10.0.0.10: router is FATAL. 10.0.0.13: unreachable."},
		{"status", testCluster(), said{"roles": out(running + "Node 10.0.0.14\n  base RUNNING\n")}, true, "All 14 roles on 5 nodes are running. In kato's status but not in its list of nodes: 10.0.0.14."},
		{"nodes", testCluster(), said{}, false, "4 nodes."},
		{"nodes", testCluster(), said{"nodes": out("10.0.0.11 base mysql\n")}, true, "1 node, 0 of them with the role primary: normally only one has it."},
		{"version", testCluster(), said{"version": out("3.4.2")}, false, "kato 3.4.2, which behaves as als11."},
		{"version", strange, said{"version": out("4.0")}, true, "kato 4.0, a version that alsbot doesn't know."},
		{"processes", testCluster(), said{"nodes": out("10.0.0.10 base\n"), "kato:processes": out("10.0.0.10\nrouter2g   RUNNING\n")}, false, "The only process is running."},
		{"processes --node 10.0.0.10", testCluster(), said{"kato:processes": out("10.0.0.10\nrouter2g   RUNNING\n")}, false, "The only process is running."},
		{"processes", testCluster(), said{"nodes": out("10.0.0.10 base\n"), "kato:processes": out("10.0.0.10\nrouter2g   FATAL\n")}, true, "1 of 1 process isn't running: router2g on 10.0.0.10 is FATAL."},
		{"patch status", testCluster(), said{"patches": out(noPatches)}, false, "No patches are waiting."},
		{"patch status", testCluster(), said{"patches": out(optional)}, false, "1 patch can be installed."},
		{"patch status", testCluster(), said{"patches": out(strings.Replace(optional, "optional", "required", 1))}, true, "1 patch can be installed."},
		{"patch status", testCluster(), said{"patches": out(strings.Replace(optional, "1 update", "80 updates", 1))}, true, "1 patch can be installed. kato counts 80 updates but lists 1."},
		{"maintenance status", testCluster(), said{"maintenance": out("false")}, false, "Maintenance mode is off."},
		{"maintenance status", testCluster(), said{"maintenance": out("true")}, true, "Maintenance mode is on."},
		{"upgrade status", testCluster(), said{"upgrade-progress": out("No upgrade in progress.")}, false, "No upgrade is in progress."},
		{"upgrade status", testCluster(), said{"upgrade-progress": out("10.0.0.12 complete 3.4.1 -> 3.4.2"), "nodes": out("10.0.0.12 base\n")}, false, "The upgrade of 1 node is complete, according to kato."},
		{"upgrade status", testCluster(), said{"upgrade-progress": out("10.0.0.12 complete 3.4.1 -> 3.4.2")}, true, "The upgrade of 1 node is complete, according to kato. kato's report leaves out 3 nodes: 10.0.0.10, 10.0.0.11, 10.0.0.13."},
		{"upgrade status", model.Cluster{Name: "prod"}, said{"upgrade-progress": out("127.0.0.1 complete"), "nodes": out("10.0.0.10 base primary\n")}, false, "The upgrade of 1 node is complete, according to kato."},
		{"processes", model.Cluster{Name: "prod"}, said{"nodes": out("10.0.0.10 base primary\n10.0.0.11 base\n"), "kato:processes": out("127.0.0.1\n  nats   RUNNING\n10.0.0.11\n  systail   RUNNING\n")}, false, "All 2 processes are running."},
		{"upgrade status", testCluster(), said{"upgrade-progress": out("10.0.0.12 pending")}, true, "1 of 1 node to go."},
		{"inspect", testCluster(), said{"kato:inspect": out("roles/processes   ok\n1 tests run, 0 failed")}, false, "All 1 tests passed."},
		{"inspect", testCluster(), said{"kato:inspect": failed(1, "roles/processes   FAILED\n    role dea is STOPPED\n1 tests run, 1 failed\n")}, true, "1 of 1 tests failed: roles/processes."},
		{"monitor status", testCluster(), said{"agents": out("agents= nrpe\n")}, false, "0 of 4 nodes have no monitoring agent."},
		{"monitor status", testCluster(), said{"agents": out("agents=\n")}, true, "4 of 4 nodes have no monitoring agent."},
		{quota, testCluster(), said{"quota": out(quotas)}, false, "Quotas are on, and set in the boot script."},
		{quota, testCluster(), said{"quota": out(strings.Replace(quotas, "quotas=on", "quotas=off", 1))}, true, "Quotas of /mnt/c are off."},
		{"backups", testCluster(), said{}, true, "@prod has no archives yet."},
		{"backups", safe, said{"archives": out("dir=/mnt\nf0=9\n")}, false, "1 archive of @prod."},
		{"backups", safe, said{"archives": out("dir=/mnt\nf0=missing\n")}, true, "1 archive of @prod."},
		{"backups", safe, said{"archives": failed(1, "")}, true, "1 archive of @prod."},
	} {
		_, v := tell(t, tt.c, tt.text, tt.s)
		if v.Outcome != model.Succeeded || v.Concern != tt.concern || !strings.Contains(v.Summary, tt.summary) {
			t.Errorf("%s: %s, concern %t: %s\n%s", tt.text, v.Outcome, v.Concern, v.Summary, v.Report)
		}
	}
}
