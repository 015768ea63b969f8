package roles_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

func TestRoleAdd(t *testing.T) {
	added := strings.Replace(opstest.NodeList, "10.0.0.12 base dea", "10.0.0.12 base dea router", 1)
	runs := strings.Replace(opstest.AllRunning, "Node 10.0.0.12\n  base RUNNING\n  dea RUNNING\n",
		"Node 10.0.0.12\n  base RUNNING\n  dea RUNNING\n  router RUNNING\n", 1)
	good := opstest.Outputs{"jobs": opstest.Success(opstest.IdleProcesses), "roles": opstest.Success(opstest.AllRunning),
		"role-set": opstest.Success(""), "nodes-after": opstest.Success(added), "roles-after": opstest.Success(runs)}
	const add = "role add router --node 10.0.0.12"
	opstest.RunCases(t, []opstest.Case{
		{Name: "good", Command: add, Cluster: opstest.Cluster(), Outputs: good,
			Plan: "core$ kato role add router --node 10.0.0.12\nroles=router on 10.0.0.12", Outcome: model.Succeeded,
			Summary: "Added: router on 10.0.0.12"},
		{Name: "there already", Command: "role add dea --node 10.0.0.12", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "nothing: 10.0.0.12 already has dea", Outcome: "", Summary: ""},
		{Name: "no node", Command: "role add router", Cluster: opstest.Cluster(), Outputs: good, Plan: "the cluster has 4 nodes",
			Outcome: "", Summary: ""},
		{Name: "a typo", Command: "role add rooter --node 10.0.0.12", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "warn: alsbot doesn't know the role rooter. Did you mean router?", Outcome: model.Failed, Summary: "roles/@10.0.0.12"},
		{Name: "a second core", Command: "role add microcloud --node 10.0.0.12", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "stop: a cluster has one core, 10.0.0.10, and only that has the role primary. Leave it out", Outcome: "", Summary: ""},
		{Name: "a lie", Command: add, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"nodes-after": opstest.Success(opstest.NodeList)}), Plan: "", Outcome: model.Failed,
			Summary: "roles/@10.0.0.12"},
		{Name: "another one is lost", Command: add, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"nodes-after": opstest.Success(strings.Replace(added, "10.0.0.13 base dea", "10.0.0.13 base", 1))}),
			Plan:    "", Outcome: model.Succeeded,
			Summary: "roles on 10.0.0.13 is base, was base, dea"},
		{Name: "a group that an administrator defined", Command: "role add web --node 10.0.0.12", Cluster: opstest.Cluster(),
			Outputs: good, Plan: "warn: alsbot doesn't know the role web", Outcome: model.Failed, Summary: "roles/@10.0.0.12"},
		{Name: "it doesn't start", Command: add, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles-after": opstest.Success(strings.Replace(runs, "router RUNNING\nNode 10.0.0.13",
				"router FATAL\nNode 10.0.0.13", 1))}),
			Plan: "", Outcome: model.Failed, Summary: "Added: router on 10.0.0.12"},
		{Name: "unseen", Command: add, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"nodes-after": opstest.Failure(1, "boom\n")}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "Not confirmed"},
		{Name: "half a list", Command: add, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"nodes-after": opstest.Success("10.0.0.10 base\n")}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "roles/@10.0.0.12"},
	})
}

func TestRoleRemove(t *testing.T) {
	removed := strings.Replace(opstest.NodeList, "10.0.0.12 base dea", "10.0.0.12 base", 1)
	stopped := strings.Replace(opstest.AllRunning, "Node 10.0.0.12\n  base RUNNING\n  dea RUNNING\n", "Node 10.0.0.12\n  base RUNNING\n", 1)
	good := opstest.Outputs{"jobs": opstest.Success(opstest.IdleProcesses), "roles": opstest.Success(opstest.AllRunning),
		"role-set": opstest.Success(""), "nodes-after": opstest.Success(removed), "roles-after": opstest.Success(stopped)}
	const remove = "role remove dea --node 10.0.0.12"
	two := opstest.Cluster()
	two.Nodes[3].Roles = append(two.Nodes[3].Roles, "router")
	twoMySQL := opstest.Cluster()
	twoMySQL.Nodes[3].Roles = append(twoMySQL.Nodes[3].Roles, "mysql")
	unread := opstest.Cluster()
	unread.Nodes[3].Roles = nil // its line in kato's list is damaged, and the status has it
	opstest.RunCases(t, []opstest.Case{
		{Name: "good", Command: remove, Cluster: opstest.Cluster(), Outputs: good, Plan: "warn: dea stops: apps there go down",
			Outcome: model.Succeeded, Summary: "Removed: dea on 10.0.0.12."},
		{Name: "the status knows another one", Command: remove, Cluster: unread, Outputs: good,
			Plan: "warn: dea stops: apps there go down", Outcome: model.Succeeded, Summary: ""},
		{Name: "the last one", Command: "role remove mysql --node 10.0.0.11", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"nodes-after": opstest.Success(strings.Replace(opstest.NodeList, " mysql", "", 1)),
				"roles-after": opstest.Success(strings.Replace(opstest.AllRunning, "  mysql RUNNING\n", "", 1))}),
			Plan: "warn: mysql stops: apps can't reach MySQL", Outcome: model.Succeeded, Summary: "Removed: mysql on 10.0.0.11."},
		{Name: "the last one that runs", Command: remove, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles": opstest.Success(strings.Replace(opstest.AllRunning,
				"Node 10.0.0.13\n  base RUNNING\n  dea RUNNING", "Node 10.0.0.13\n  base RUNNING\n  dea FATAL", 1))}),
			Plan: "warn: dea stops: all apps are down", Outcome: model.Succeeded, Summary: ""},
		{Name: "the one with the data", Command: "role remove mysql --node 10.0.0.11", Cluster: twoMySQL,
			Outputs: good.With(opstest.Outputs{"roles": opstest.Success(strings.Replace(opstest.AllRunning, "Node 10.0.0.13\n",
				"Node 10.0.0.13\n  mysql RUNNING\n", 1))}),
			Plan: "warn: the data that mysql has on this node doesn't move to the others", Outcome: model.Failed, Summary: ""},
		{Name: "not there", Command: "role remove mysql --node 10.0.0.12", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "nothing: 10.0.0.12 doesn't have mysql", Outcome: "", Summary: ""},
		{Name: "the core's, which another node has too", Command: "role remove router --node 10.0.0.10", Cluster: two,
			Outputs: good.With(opstest.Outputs{"roles": opstest.Success(strings.Replace(opstest.AllRunning, "Node 10.0.0.13\n", "Node 10.0.0.13\n  router RUNNING\n", 1)), "nodes-after": opstest.Success(strings.Replace(opstest.NodeList, " router", "", 1)), "roles-after": opstest.Success(strings.Replace(opstest.AllRunning, "  router RUNNING\n", "", 1))}),
			Plan:    "warn: the core needs the role router, even if other nodes have it", Outcome: model.Succeeded, Summary: ""},
		{Name: "base", Command: "role remove base --node 10.0.0.12", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "stop: a node can't lose the role base", Outcome: "", Summary: ""},
		{Name: "a lie", Command: remove, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"nodes-after": opstest.Success(opstest.NodeList)}), Plan: "", Outcome: model.Waiting,
			Summary: "roles/@10.0.0.12"},
		{Name: "it runs on", Command: remove, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles-after": opstest.Success(opstest.AllRunning)}), Plan: "", Outcome: model.Waiting,
			Summary: "Removed: dea on 10.0.0.12"},
		{Name: "listed as stopped", Command: remove, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles-after": opstest.Success(strings.Replace(opstest.AllRunning,
				"Node 10.0.0.12\n  base RUNNING\n  dea RUNNING", "Node 10.0.0.12\n  base RUNNING\n  dea STOPPED", 1))}),
			Plan: "", Outcome: model.Succeeded, Summary: "Removed: dea on 10.0.0.12."},
		{Name: "no status", Command: remove, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles-after": opstest.Failure(1, "boom\n")}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "Removed: dea on 10.0.0.12"},
	})
}
