package alsrestore_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/opstest"
)

func TestImport(t *testing.T) {
	sum := strings.Repeat("ab", 32)
	archive := "size=1000\nfiles=12\ntar=0\nholds=mysql \nsha256=" + sum + "\nunpacked=40000\nstate=read\n"
	good := opstest.Outputs{"room": opstest.Success("free=50000\nmemory=1\n"), "old-data": opstest.Success("30\t/var/helion/services/\n10\t/var/helion/droplets/\n"), "jobs": opstest.Success(opstest.IdleProcesses), "archive": opstest.Success(archive), "roles": opstest.Success(opstest.AllRunning), "admins": opstest.Success("- a@example.com\n"),
		"maintenance": opstest.Success("false\n"), "ssh": opstest.Success("bad=\n"),
		"put-target": opstest.WritableDirectory("/home/helion"),
		"prepare":    opstest.Success(""), "same-archive": opstest.Success(""), "clean": opstest.Success(""),
		"sudo": opstest.Success(""), "history": opstest.Success(opstest.HistoryBefore),
		"history-after": opstest.Success(opstest.HistoryAfterImport("succeeded")),
		"import":        opstest.Success("10.0.0.11: importing mysql...    ok\nredeploying web...   ok\nImport complete.\n"),
		"roles-after":   opstest.Success(opstest.AllRunning),
		"old-core":      opstest.Success("ssh=ok\nsudo=ok\n"), "old-version": opstest.Success("3.4.2\n"),
		"old-nodes": opstest.Success("10.1.0.1 base primary mysql\n"),
		"old-roles": opstest.Success("Node 10.1.0.1\n  base RUNNING\n  primary RUNNING\n  mysql RUNNING\n")}
	withMongoDB := good.With(opstest.Outputs{"archive": opstest.Success(strings.Replace(archive, "holds=mysql ",
		"holds=mysql mongodb memcached ", 1))})
	core := func(reach string) opstest.Outputs {
		return good.With(opstest.Outputs{"old-core": opstest.Success(reach)})
	}
	two := opstest.Outputs{"old-nodes": opstest.Success("10.1.0.1 base primary\n10.1.0.2 base mysql\n")}
	known := func(operation, contents, sum string) model.Cluster {
		c := opstest.Cluster()
		a := backups.Archive{Run: "k3v9t2", Operation: operation, Contents: contents, Cluster: "prod", Node: model.Core, Path: "/mnt/nas/b.tgz", SHA256: sum, At: c.Asked.AddDate(0, 0, -1)}
		if operation == "export node" {
			a.Node = "10.0.0.11"
		}
		c.History.Archives, c.History.Backup = []backups.Archive{a}, &a
		return c
	}
	many := "" // flags, in kato's order
	for _, what := range []string{"droplets", "packages", "license", "db-encryption-key", "main-db", "aok-db", "filesystem", "harbor", "postgresql", "mongodb", "memcached", "redis", "rabbit", "rabbit3", "harbor-data", "harbor-metadata"} {
		many += " --exclude-" + what
	}
	unread := opstest.Cluster()
	unread.Nodes = slices.Clone(unread.Nodes)
	unread.Nodes[3].Roles = nil              // its line in kato's list is damaged
	late := known("export cluster", "", sum) // planned again once it was approved
	late.Now = late.Asked.Add(24 * time.Hour)
	unseen := known("export cluster", "", sum)
	unseen.History.Backup.Away = unseen.Asked
	elsewhere := known("export cluster", "", "cd")
	elsewhere.History.Archives[0].Node = "10.0.0.11"
	free := func(n string) opstest.Outputs {
		return good.With(opstest.Outputs{"room": opstest.Success("free=" + n + "\nmemory=1\n")})
	}
	cases := []opstest.Case{
		{Name: "good", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "core$ kato data import --cluster /mnt/nas/b.tgz\n", Outcome: model.Succeeded, Summary: "succeeded:"},
		{Name: "the archive is a fact", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "sha256=" + sum, Outcome: model.Succeeded, Summary: ""},
		{Name: "of another run", Command: "import cluster /mnt/nas/b.tgz", Cluster: known("export cluster", "", sum), Outputs: good,
			Plan: "archive=of run k3v9t2, begun 2026-11-22 03:00 UTC\n", Outcome: model.Succeeded, Summary: ""},
		{Name: "of one node", Command: "import cluster /mnt/nas/b.tgz", Cluster: known("export node", "", sum), Outputs: good,
			Plan:    "warn: the archive doesn't cover the whole cluster: it was made by export node of 10.0.0.11, and the import also wipes data that the archive doesn't have",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "of another node", Command: "import node /mnt/nas/b.tgz", Cluster: known("export node", "", sum), Outputs: good,
			Plan:    "warn: the archive has the data of 10.0.0.11, and the import wipes that of the core. Name the node with `--node 10.0.0.11`.",
			Outcome: model.Failed, Summary: ""},
		{Name: "of the same node", Command: "import node /mnt/nas/b.tgz --node 10.0.0.11", Cluster: known("export node", "", sum),
			Outputs: good, Plan: "begun 2026-11-22 03:00 UTC\n", Outcome: model.Succeeded, Summary: ""},
		{Name: "of less", Command: "import cluster /mnt/nas/b.tgz", Cluster: known("export cluster", "--exclude-mysql", sum),
			Outputs: good,
			Plan:    "it was made by export cluster --exclude-mysql, and the import also wipes data that the archive doesn't have",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "not what was left there", Command: "import cluster /mnt/nas/b.tgz", Cluster: known("export cluster", "", "cd"),
			Outputs: good, Plan: "warn: /mnt/nas/b.tgz has changed since run k3v9t2 made it", Outcome: model.Succeeded, Summary: ""},
		{Name: "not what another node made at that path", Command: "import cluster /mnt/nas/b.tgz", Cluster: elsewhere, Outputs: good,
			Plan:    "warn: /mnt/nas/b.tgz isn't the backup that run k3v9t2 made at this path on 10.0.0.11: its SHA-256 is different. To import that backup, name its ID, `k3v9t2`.",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "a backup", Command: "import cluster /mnt/nas/b.tgz", Cluster: known("export cluster", "--exclude-mysql", sum),
			Outputs: good, Plan: "last backup (", Outcome: model.Succeeded, Summary: ""},
		{Name: "a backup, a day later", Command: "import cluster /mnt/nas/b.tgz", Cluster: late, Outputs: good,
			Plan: "last backup (2 days old", Outcome: model.Succeeded, Summary: ""},
		{Name: "a backup that can't be seen", Command: "import cluster /mnt/nas/b.tgz", Cluster: unseen, Outputs: good,
			Plan: "old, but alsbot can't see it now: /mnt/nas/b.tgz on the core can't be reached", Outcome: model.Succeeded, Summary: ""},
		{Name: "it fits", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(), Outputs: good,
			Plan:    "has 1000 B and 12 files, and unpacks to 39 KiB. The node read it in full.\n49 KiB of disk space is free on the core.",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "more than is free, unpacked", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(), Outputs: free("30000"),
			Plan:    "warn: the core has 29 KiB of free disk, but needs 39 KiB: an import wipes first, and a full disk would then leave only part of the new data. Make room on the core first.",
			Outcome: model.Succeeded, Summary: "succeeded:"},
		{Name: "more than is free, on one node", Command: "import node /mnt/nas/b.tgz --node 10.0.0.11", Cluster: opstest.Cluster(),
			Outputs: free("30000"), Plan: "warn: 10.0.0.11 has 29 KiB of free disk, but needs 39 KiB", Outcome: model.Succeeded,
			Summary: "succeeded:"},
		{Name: "free disk unseen", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"room": opstest.Failure(1, "")}), Plan: "warn: the free disk of the core couldn't be read",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "the old core fits", Command: "import cluster old.example.com", Cluster: opstest.Cluster(), Outputs: good,
			Plan:    "The old cluster holds 40 KiB of services and droplets.\n49 KiB of disk space is free on the core.",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "the old core holds more than is free", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: free("30000"), Plan: "warn: the core has 29 KiB of free disk, but needs 40 KiB: an import wipes first",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "the old cluster has other nodes", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: good.With(two),
			Plan:    "The old core alone holds 40 KiB of services and droplets; the old cluster's other nodes weren't measured.\n49 KiB",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "not all can be read there", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"old-data": opstest.Success("30\t/var/helion/services/\npartly\n")}),
			Plan:    "The old core holds at least 30 KiB of services and droplets: alsbot can't read all of it.", Outcome: model.Succeeded,
			Summary: ""},
		{Name: "sizes that overflow", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"old-data": opstest.Success(strings.Repeat("1099511627775\t/var/helion/services/\n", 8193))}),
			Plan:    "alsbot couldn't measure the old core's data: it returned too many sizes.", Outcome: model.Succeeded, Summary: ""},
		{Name: "it cannot be measured there", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"old-data": opstest.Failure(255, "")}),
			Plan:    "alsbot couldn't measure the old core's data: check there with `du`.\n49 KiB of disk space is free",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "a service without its role", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(), Outputs: withMongoDB,
			Plan: "warn: the archive seems to hold mongodb data, but no node here has that role", Outcome: model.Failed,
			Summary: "data of mongodb wasn't imported"},
		{Name: "such a service is excluded", Command: "import cluster /mnt/nas/b.tgz --exclude-mongodb", Cluster: opstest.Cluster(),
			Outputs: withMongoDB, Plan: "",
			Outcome: model.Succeeded, Summary: "succeeded:"},
		{Name: "from a core", Command: "import cluster old.example.com", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "core$ kato data import --cluster old.example.com\n", Outcome: model.Succeeded, Summary: ""},
		{Name: "its version", Command: "import cluster old.example.com", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "old core's version=3.4.2\n", Outcome: model.Succeeded, Summary: ""},
		{Name: "from a core that is away", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: core("said=connect to host old.example.com port 22: Connection refused\nssh=away\n"),
			Plan:    "stop: the old core old.example.com is unreachable by SSH from the core: “connect to host", Outcome: "", Summary: ""},
		{Name: "a strange host key", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: core("said=Host key verification failed.\nssh=strange\n"),
			Plan:    "stop: the host key of old.example.com is unknown on the core", Outcome: "", Summary: ""},
		{Name: "another host key", Command: "import cluster old.example.com", Cluster: opstest.Cluster(), Outputs: core("ssh=changed\n"),
			Plan: "stop: the host key of old.example.com isn't the one that the core knows", Outcome: "", Summary: ""},
		{Name: "a password", Command: "import cluster old.example.com", Cluster: opstest.Cluster(), Outputs: core("ssh=denied\n"),
			Plan: "stop: old.example.com asks the core for a password", Outcome: "", Summary: ""},
		{Name: "an unknown name", Command: "import cluster old.example.com", Cluster: opstest.Cluster(), Outputs: core("ssh=unknown\n"),
			Plan: "stop: the name old.example.com is unknown on the core", Outcome: "", Summary: ""},
		{Name: "no answer", Command: "import cluster old.example.com", Cluster: opstest.Cluster(), Outputs: core(""),
			Plan: "stop: alsbot couldn't check whether the core reaches the old core old.example.com", Outcome: "", Summary: ""},
		{Name: "itself", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: core("ssh=ok\nsame=yes\nsudo=ok\n"), Plan: "stop: old.example.com is the core itself", Outcome: "", Summary: ""},
		{Name: "another node of the cluster", Command: "import cluster 10.0.0.11", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "stop: 10.0.0.11 is a node of this cluster: an import would wipe its own source", Outcome: "", Summary: ""},
		{Name: "another node of the cluster, by its name", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: core("at=10.9.0.1 10.0.0.11\nssh=ok\nsudo=ok\n"), Plan: "stop: old.example.com is a node of this cluster",
			Outcome: "", Summary: ""},
		{Name: "through a tunnel", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: core("at=127.0.0.1\nssh=ok\nsudo=ok\n"), Plan: "core$ kato data import --cluster old.example.com\n",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "a node of the old cluster", Command: "import cluster 10.1.0.2", Cluster: opstest.Cluster(), Outputs: good.With(two),
			Plan: "stop: 10.1.0.2 isn't the core of the old cluster, 10.1.0.1 is. Name that one.", Outcome: "", Summary: ""},
		{Name: "a node of the old cluster, by its name", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: core("at=10.1.0.2\nssh=ok\nsudo=ok\n").With(two),
			Plan:    "stop: old.example.com isn't the core of the old cluster, 10.1.0.1 is", Outcome: "", Summary: ""},
		{Name: "one node's data from another node", Command: "import node 10.0.0.12 --node 10.0.0.11", Cluster: opstest.Cluster(),
			Outputs: good, Plan: "10.0.0.11$ kato data import --only-this-node 10.0.0.12\n", Outcome: model.Succeeded, Summary: ""},
		{Name: "sudo there asks", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: core("ssh=ok\nsudo=asks\n"), Plan: "warn: sudo on old.example.com asks for a password", Outcome: model.Succeeded,
			Summary: ""},
		{Name: "a service there without its role", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"old-nodes": opstest.Success("10.1.0.1 base rabbit\n")}),
			Plan:    "no node here has that role: the run will skip that data, and fail. Data of RabbitMQ 2.4 needs the role rabbit",
			Outcome: model.Failed, Summary: "data of rabbit"},
		{Name: "a role there is down", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"old-roles": opstest.Success("Node 10.1.0.1\n  base RUNNING\n  primary RUNNING\n  mysql FATAL\n")}),
			Plan:    "warn: on the old cluster mysql on 10.1.0.1 is FATAL", Outcome: model.Succeeded, Summary: ""},
		{Name: "kato there is unreadable", Command: "import cluster old.example.com", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"old-nodes": opstest.Failure(127, "bash: kato: command not found\n")}),
			Plan:    "warn: the old cluster's nodes couldn't be listed: kato not found", Outcome: model.Succeeded, Summary: ""},
		{Name: "a time limit", Command: "import cluster /mnt/nas/b.tgz --timeout 600", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "core$ kato data import --cluster --timeout 600 /mnt/nas/b.tgz\n", Outcome: model.Succeeded, Summary: "succeeded:"},
		{Name: "one node", Command: "import node /mnt/nas/b.tgz --node 10.0.0.11 --mysql", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "10.0.0.11$ kato data import --only-this-node --mysql /mnt/nas/b.tgz\n", Outcome: model.Succeeded, Summary: "succeeded:"},
		{Name: "a role without its data", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(), Outputs: good,
			Plan:    "warn: the archive seems to hold no data of filesystem, postgresql, redis, although this cluster has such roles: these services will be empty",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "a node whose roles nobody could read", Command: "import cluster /mnt/nas/b.tgz", Cluster: unread, Outputs: withMongoDB,
			Plan: "warn: the archive seems to hold mongodb data, and alsbot found no node here with that role", Outcome: model.Succeeded,
			Summary: "succeeded:"},
		{Name: "one node's roles", Command: "import node /mnt/nas/b.tgz --node 10.0.0.12", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "warn: the archive seems to hold mysql data", Outcome: model.Succeeded, Summary: ""},
		{Name: "sudo asks", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"sudo": opstest.Failure(1, "")}), Plan: "warn: sudo on the core asks for a password",
			Outcome: model.Succeeded, Summary: ""},
		{Name: "SSH asks", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"ssh": opstest.Success("bad=10.0.0.12\n")}),
			Plan:    "warn: the core can't reach 10.0.0.12 by SSH without a password", Outcome: model.Succeeded, Summary: ""},
		{Name: "in maintenance mode", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"maintenance": opstest.Success("true\n")}),
			Plan:    "warn: maintenance mode is on: the controller refuses changes", Outcome: model.Succeeded, Summary: ""},
		{Name: "a lie", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"history-after": opstest.Success(opstest.HistoryBefore)}), Plan: "", Outcome: model.Failed,
			Summary: "failed data import/@:"},
		{Name: "the history has the core's other name", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"history-after": opstest.Success(strings.Replace(opstest.HistoryAfterImport("succeeded"),
				`"command":"kato data import"`, `"node":"127.0.0.1","command":"kato data import"`, 1))}),
			Plan: "", Outcome: model.Succeeded, Summary: "succeeded:"},
		{Name: "the history says otherwise", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"history-after": opstest.Success(opstest.HistoryAfterImport("failed"))}), Plan: "",
			Outcome: model.Failed, Summary: "failed data import/@:"},
		{Name: "a long command", Command: "import cluster /mnt/nas/b.tgz" + many, Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"history-after": opstest.Success(strings.Replace(opstest.HistoryAfterImport("succeeded"),
				"kato data import", "kato data import --cluster"+many+" /mnt/nas/b.tgz", 1))}),
			Plan: "", Outcome: model.Succeeded, Summary: "succeeded:"},
		{Name: "no history", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"history-after": opstest.Failure(1, "Usage: kato\n")}), Plan: "",
			Outcome: model.Unconfirmed, Summary: "unconfirmed data import/@:"},
		{Name: "a part fails, with status 0", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"import": opstest.Success("10.0.0.11: importing mysql...  failed\nredeploying web... failed\nThe following apps could not be redeployed:\n  web\n")}),
			Plan:    "", Outcome: model.Failed, Summary: "failed parts that failed/@ applications not deployed again/@:"},
		{Name: "kato names nothing", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"import": opstest.Success("Import complete.\n")}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "unconfirmed gaps in the report/@:"},
		{Name: "missing", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"archive": opstest.Success("state=missing\n")}),
			Plan:    "stop: there is no /mnt/nas/b.tgz on the core", Outcome: "", Summary: ""},
		{Name: "damaged", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"archive": opstest.Success("size=10\nunpacked=7\nstate=damaged\n")}),
			Plan:    "stop: /mnt/nas/b.tgz on the core is damaged: it can't be read in full", Outcome: "", Summary: ""},
		{Name: "empty", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"archive": opstest.Success(strings.Replace(archive, "files=12", "files=0", 1))}),
			Plan:    "contains no files", Outcome: "", Summary: ""},
		{Name: "silent", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"archive": opstest.Success("")}),
			Plan:    "stop: /mnt/nas/b.tgz on the core couldn't be checked", Outcome: "", Summary: ""},
		{Name: "a role is down", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles": opstest.Success(strings.Replace(opstest.AllRunning, "dea RUNNING", "dea FATAL", 1))}),
			Plan:    "stop: not all roles are running, dea on 10.0.0.12 is FATAL: kato may start such roles", Outcome: "", Summary: ""},
		{Name: "no first user", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"admins": opstest.Success("--- []\n")}), Plan: "stop: the first user isn't set up",
			Outcome: "", Summary: ""},
		{Name: "fails", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"import": opstest.Failure(1, "Import failed: no method\n")}), Plan: "",
			Outcome: model.Failed, Summary: "failed data import/@:"},
		{Name: "fails without a word", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"import": opstest.Failure(1, "10.0.0.11: importing mysql...    ok\nImport complete.\n")}),
			Plan:    "", Outcome: model.Failed, Summary: "failed data import/@:"},
		{Name: "fails, with status 0", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"import": opstest.Success("Import failed: no method\n")}), Plan: "", Outcome: model.Failed,
			Summary: "failed data import/@:"},
		{Name: "a prompt", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"import": opstest.Failure(1, `type "Proceed" and press ENTER: `)}), Plan: "",
			Outcome: model.Failed, Summary: "failed data import/@:"},
		{Name: "apps lost", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"import": opstest.Success("redeploying web...     failed\nThe following apps could not be redeployed:\n  web\n  shop\nImport complete.\n")}),
			Plan:    "", Outcome: model.Failed, Summary: "failed applications not deployed again/@:"},
		{Name: "a role is down afterwards", Command: "import cluster /mnt/nas/b.tgz", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"roles-after": opstest.Success(strings.Replace(opstest.AllRunning, "dea RUNNING", "dea FATAL", 1))}),
			Plan:    "", Outcome: model.Failed, Summary: "failed role/dea@10.0.0.12:"},
		{Name: "unknown node", Command: "import node /mnt/nas/b.tgz --node 10.9.9.9", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "no node 10.9.9.9", Outcome: "", Summary: ""},
	}

	// These cases are about the import itself. The next ones are about the export before it.
	for i := range cases {
		if strings.HasPrefix(cases[i].Command, "import cluster") {
			cases[i].Command += " --no-backup"
		}
	}

	const restore = "import cluster /mnt/nas/b.tgz"
	const offer = restore + " --no-backup`"
	kept := func(verdict string) model.Result {
		return opstest.Success("path=/home/helion/x.tgz\nverdict=" + verdict + "\n")
	}
	exported := good.With(opstest.Outputs{"target": opstest.WritableDirectory("/home/helion"), "export": opstest.Success("Export complete.\n"),
		"prepare:before-restore": opstest.Success(""), "clean:before-restore": opstest.Success(""), "keep:before-restore": kept("verified"),
		"settle:before-restore": opstest.Success("size=10\nfiles=3\nsha256=" + strings.Repeat("cd", 32) + "\n")})
	large := known("export cluster", "", sum)
	large.History.Backup.Size = 1 << 50
	opstest.RunCases(t, append(cases, []opstest.Case{
		{Name: "the export comes first", Command: restore, Cluster: opstest.Cluster(), Outputs: exported,
			Plan: "10.0.0.11$ kato data export --cluster", Outcome: model.Succeeded, Summary: "succeeded:"},
		{Name: "a new cluster lacks the directory", Command: restore, Cluster: opstest.Cluster(),
			Outputs: exported.With(opstest.Outputs{"target": opstest.Success("dir=/mnt/nas\nstate=missing\n")}), Plan: offer, Outcome: "",
			Summary: ""},
		{Name: "the last backup wouldn't fit", Command: restore, Cluster: large, Outputs: exported, Plan: offer, Outcome: "", Summary: ""},
		{Name: "the export's node gives no answer", Command: restore, Cluster: opstest.Cluster(),
			Outputs: exported.With(opstest.Outputs{"target": opstest.Failure(255, "")}), Plan: offer, Outcome: "", Summary: ""},
		{Name: "kato can't export", Command: restore, Cluster: opstest.Cluster(),
			Outputs: exported.With(opstest.Outputs{"export": opstest.Failure(1, "Export failed.\n"),
				"settle:before-restore": opstest.Failure(1, "why=the export left no archive\n")}),
			Plan: "", Outcome: model.Failed, Summary: "nothing was wiped"},
	}...))
}
