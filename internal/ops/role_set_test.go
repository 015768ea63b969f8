package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
)

func TestRoleAdd(t *testing.T) {
	added := strings.Replace(nodeList, "10.0.0.12 base dea", "10.0.0.12 base dea router", 1)
	runs := strings.Replace(running, "Node 10.0.0.12\n  base RUNNING\n  dea RUNNING\n", "Node 10.0.0.12\n  base RUNNING\n  dea RUNNING\n  router RUNNING\n", 1)
	good := said{"jobs": out(idle), "roles": out(running), "role-set": out(""), "nodes-after": out(added), "roles-after": out(runs)}
	const add = "role add router --node 10.0.0.12"
	tellAll(t, []telling{
		{"good", add, testCluster(), good, "core$ kato role add router --node 10.0.0.12\nroles=router on 10.0.0.12", model.Succeeded, "Added: router on 10.0.0.12"},
		{"there already", "role add dea --node 10.0.0.12", testCluster(), good, "nothing: 10.0.0.12 already has dea", "", ""},
		{"no node", "role add router", testCluster(), good, "the cluster has 4 nodes", "", ""},
		{"a typo", "role add rooter --node 10.0.0.12", testCluster(), good, "warn: alsbot doesn't know the role rooter. Did you mean router?", model.Failed, "roles/@10.0.0.12"},
		{"a second core", "role add microcloud --node 10.0.0.12", testCluster(), good, "stop: a cluster has one core, 10.0.0.10, and only that has the role primary. Leave it out", "", ""},
		{"a lie", add, testCluster(), good.with(said{"nodes-after": out(nodeList)}), "", model.Failed, "roles/@10.0.0.12"},
		{"another one is lost", add, testCluster(), good.with(said{"nodes-after": out(strings.Replace(added, "10.0.0.13 base dea", "10.0.0.13 base", 1))}), "", model.Succeeded,
			"roles on 10.0.0.13 is base, was base, dea"},
		{"a group that an administrator defined", "role add web --node 10.0.0.12", testCluster(), good, "warn: alsbot doesn't know the role web", model.Failed, "roles/@10.0.0.12"},
		{"it doesn't start", add, testCluster(), good.with(said{"roles-after": out(strings.Replace(runs, "router RUNNING\nNode 10.0.0.13", "router FATAL\nNode 10.0.0.13", 1))}), "", model.Failed, "Added: router on 10.0.0.12"},
		{"unseen", add, testCluster(), good.with(said{"nodes-after": failed(1, "boom\n")}), "", model.Unconfirmed, "Not confirmed"},
		{"half a list", add, testCluster(), good.with(said{"nodes-after": out("10.0.0.10 base\n")}), "", model.Unconfirmed, "roles/@10.0.0.12"},
	})
}

func TestRoleRemove(t *testing.T) {
	removed := strings.Replace(nodeList, "10.0.0.12 base dea", "10.0.0.12 base", 1)
	stopped := strings.Replace(running, "Node 10.0.0.12\n  base RUNNING\n  dea RUNNING\n", "Node 10.0.0.12\n  base RUNNING\n", 1)
	good := said{"jobs": out(idle), "roles": out(running), "role-set": out(""), "nodes-after": out(removed), "roles-after": out(stopped)}
	const remove = "role remove dea --node 10.0.0.12"
	two := testCluster()
	two.Nodes[3].Roles = append(two.Nodes[3].Roles, "router")
	twoMySQL := testCluster()
	twoMySQL.Nodes[3].Roles = append(twoMySQL.Nodes[3].Roles, "mysql")
	unread := testCluster()
	unread.Nodes[3].Roles = nil // its line in kato's list is damaged, and the status has it
	tellAll(t, []telling{
		{"good", remove, testCluster(), good, "warn: dea stops: apps there go down", model.Succeeded, "Removed: dea on 10.0.0.12."},
		{"the status knows another one", remove, unread, good, "warn: dea stops: apps there go down", model.Succeeded, ""},
		{"the last one", "role remove mysql --node 10.0.0.11", testCluster(), good.with(said{"nodes-after": out(strings.Replace(nodeList, " mysql", "", 1)), "roles-after": out(strings.Replace(running, "  mysql RUNNING\n", "", 1))}),
			"warn: mysql stops: apps can't reach MySQL", model.Succeeded, "Removed: mysql on 10.0.0.11."},
		{"the last one that runs", remove, testCluster(), good.with(said{"roles": out(strings.Replace(running, "Node 10.0.0.13\n  base RUNNING\n  dea RUNNING", "Node 10.0.0.13\n  base RUNNING\n  dea FATAL", 1))}),
			"warn: dea stops: all apps are down", model.Succeeded, ""},
		{"the one with the data", "role remove mysql --node 10.0.0.11", twoMySQL, good.with(said{"roles": out(strings.Replace(running, "Node 10.0.0.13\n", "Node 10.0.0.13\n  mysql RUNNING\n", 1))}),
			"warn: the data that mysql has on this node doesn't move to the others", model.Failed, ""},
		{"not there", "role remove mysql --node 10.0.0.12", testCluster(), good, "nothing: 10.0.0.12 doesn't have mysql", "", ""},
		{"the core's, which another node has too", "role remove router --node 10.0.0.10", two, good.with(said{"roles": out(strings.Replace(running, "Node 10.0.0.13\n", "Node 10.0.0.13\n  router RUNNING\n", 1)), "nodes-after": out(strings.Replace(nodeList, " router", "", 1)), "roles-after": out(strings.Replace(running, "  router RUNNING\n", "", 1))}),
			"warn: the core needs the role router, even if other nodes have it", model.Succeeded, ""},
		{"base", "role remove base --node 10.0.0.12", testCluster(), good, "stop: a node can't lose the role base", "", ""},
		{"a lie", remove, testCluster(), good.with(said{"nodes-after": out(nodeList)}), "", model.Waiting, "roles/@10.0.0.12"},
		{"it runs on", remove, testCluster(), good.with(said{"roles-after": out(running)}), "", model.Waiting, "Removed: dea on 10.0.0.12"},
		{"listed as stopped", remove, testCluster(), good.with(said{"roles-after": out(strings.Replace(running, "Node 10.0.0.12\n  base RUNNING\n  dea RUNNING", "Node 10.0.0.12\n  base RUNNING\n  dea STOPPED", 1))}), "", model.Succeeded, "Removed: dea on 10.0.0.12."},
		{"no status", remove, testCluster(), good.with(said{"roles-after": failed(1, "boom\n")}), "", model.Unconfirmed, "Removed: dea on 10.0.0.12"},
	})
}
