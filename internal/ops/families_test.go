package ops_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

// said answers steps by their key, for operations whose steps are scripts.
type said map[string]model.Result

func (s said) of(t *testing.T, step model.Step) model.Result {
	t.Helper()
	r, ok := s[step.Key]
	if on, found := s[step.Key+"@"+step.Node]; found {
		r, ok = on, true
	}
	switch {
	case ok:
	case step.Key == "clock":
		r, ok = out("2026-11-23T03:30:00Z"), true
	case step.Key == "log", step.Key == "supervised", step.Key == "patch-locations", step.Key == "patches-all-after": // sources that this node doesn't have
		r, ok = failed(1, ""), true
	case step.Key == "nodes":
		r, ok = out(nodeList), true
	}
	if !ok {
		t.Errorf("unexpected step %q on %s: %s", step.Key, step.Node, step.Line())
	}
	r.Key, r.Step, r.Node = step.Key, step.Name, step.Node
	return r
}

func (s said) with(other said) said {
	out := said{}
	for _, m := range []said{s, other} {
		for k, v := range m {
			out[k] = v
		}
	}
	return out
}

func out(text string) model.Result {
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	return model.Result{Output: []byte(text)}
}

func failed(status int, text string) model.Result {
	return model.Result{Exit: status, Output: []byte(text)}
}

// tell is like drive, with answers by key. It returns the plan in words too.
func tell(t *testing.T, c model.Cluster, text string, s said) (string, model.Verdict) {
	t.Helper()
	req, err := grammar.Parse(text, ops.Operations)
	must(t, err)
	op, _ := ops.Operations.Find(req.Operation)
	return tellWith(t, c, text, s, op.Judge)
}

// tellWith is tell with another judge.
func tellWith(t *testing.T, c model.Cluster, text string, s said, judge func(model.Request, model.Cluster, model.Plan, model.Results) model.Verdict) (string, model.Verdict) {
	t.Helper()
	req, err := grammar.Parse(text, ops.Operations)
	must(t, err)
	op, _ := ops.Operations.Find(req.Operation)
	var rs model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, c)
		if err != nil {
			return err.Error(), model.Verdict{}
		}
		for _, step := range steps {
			rs = append(rs, s.of(t, step))
		}
	}
	plan, err := op.Plan(req, c, rs)
	if err != nil {
		return err.Error(), model.Verdict{}
	}
	var b strings.Builder
	for _, f := range plan.Findings {
		b.WriteString(string(f.Level) + ": " + f.Text + ". " + f.Fix.Text + "\n")
	}
	if plan.Nothing != "" {
		b.WriteString("nothing: " + plan.Nothing + "\n")
	}
	if _, stopped := plan.Stopped(); stopped || plan.Nothing != "" {
		if len(plan.Steps) > 0 {
			t.Errorf("%s: stopped or nothing to do, with steps", text)
		}
		return b.String(), model.Verdict{}
	}
	broken := false
	for _, step := range plan.Steps {
		b.WriteString(step.Node + "$ " + step.Line() + "\n")
		if broken && !step.Always {
			continue
		}
		r := s.of(t, step)
		rs = append(rs, r)
		broken = broken || !r.OK() && !step.Tolerate
	}
	for _, f := range plan.Facts {
		b.WriteString(f.Name + "=" + f.Value + "\n")
	}
	b.WriteString(strings.Join(plan.Notes, "\n"))
	for _, step := range plan.Verify {
		rs = append(rs, s.of(t, step))
	}
	return b.String(), judge(req, c, plan, rs)
}

// telling is a case for tell: a command, the answers, and the expected plan,
// outcome and summary.
type telling struct {
	name, text string
	c          model.Cluster
	s          said
	plan       string // in the plan's words
	outcome    model.Outcome
	summary    string
}

func tellAll(t *testing.T, cases []telling) {
	t.Helper()
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			plan, v := tell(t, tt.c, tt.text, tt.s)
			if !strings.Contains(plan, tt.plan) || v.Outcome != tt.outcome || !strings.Contains(short(v)+": "+v.Summary, tt.summary) {
				t.Errorf("plan:\n%s\ngot %s: %s\nnext: %s\n%s", plan, short(v), v.Summary, v.Next.Text, v.Report)
			}
			onlyQuoted(t, tt)
			if v.Outcome == model.Failed && v.Next.Text == "" {
				t.Error("it failed, and nothing says what to do")
			}
		})
	}
}

func TestImport(t *testing.T) {
	sum := strings.Repeat("ab", 32)
	archive := "size=1000\nfiles=12\ntar=0\nholds=mysql \nsha256=" + sum + "\nunpacked=40000\nstate=read\n"
	good := said{"room": out("free=50000\nmemory=1\n"), "old-data": out("30\t/var/helion/services/\n10\t/var/helion/droplets/\n"), "jobs": out(idle), "archive": out(archive), "roles": out(running), "admins": out("- a@example.com\n"),
		"maintenance": out("false\n"), "ssh": out("bad=\n"), "put-target": place("/home/helion"), "prepare": out(""), "same-archive": out(""), "clean": out(""),
		"sudo": out(""), "history": out(started), "history-after": out(imported("succeeded")),
		"import": out("10.0.0.11: importing mysql...    ok\nredeploying web...   ok\nImport complete.\n"), "roles-after": out(running),
		"old-core": out("ssh=ok\nsudo=ok\n"), "old-version": out("3.4.2\n"), "old-nodes": out("10.1.0.1 base primary mysql\n"),
		"old-roles": out("Node 10.1.0.1\n  base RUNNING\n  primary RUNNING\n  mysql RUNNING\n")}
	withMongoDB := good.with(said{"archive": out(strings.Replace(archive, "holds=mysql ", "holds=mysql mongodb memcached ", 1))})
	core := func(reach string) said { return good.with(said{"old-core": out(reach)}) }
	two := said{"old-nodes": out("10.1.0.1 base primary\n10.1.0.2 base mysql\n")}
	known := func(operation, contents, sum string) model.Cluster {
		c := testCluster()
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
	unread := testCluster()
	unread.Nodes = slices.Clone(unread.Nodes)
	unread.Nodes[3].Roles = nil              // its line in kato's list is damaged
	late := known("export cluster", "", sum) // planned again once it was approved
	late.Now = late.Asked.Add(24 * time.Hour)
	unseen := known("export cluster", "", sum)
	unseen.History.Backup.Away = unseen.Asked
	elsewhere := known("export cluster", "", "cd")
	elsewhere.History.Archives[0].Node = "10.0.0.11"
	free := func(n string) said {
		return good.with(said{"room": out("free=" + n + "\nmemory=1\n")})
	}
	cases := []telling{
		{"good", "import cluster /mnt/nas/b.tgz", testCluster(), good, "core$ kato data import --cluster /mnt/nas/b.tgz\n", model.Succeeded, "succeeded:"},
		{"the archive is a fact", "import cluster /mnt/nas/b.tgz", testCluster(), good, "sha256=" + sum, model.Succeeded, ""},
		{"of another run", "import cluster /mnt/nas/b.tgz", known("export cluster", "", sum), good, "archive=of run k3v9t2, begun 2026-11-22 03:00 UTC\n", model.Succeeded, ""},
		{"of one node", "import cluster /mnt/nas/b.tgz", known("export node", "", sum), good, "warn: the archive doesn't cover the whole cluster: it was made by export node of 10.0.0.11, and the import also wipes data that the archive doesn't have", model.Succeeded, ""},
		{"of another node", "import node /mnt/nas/b.tgz", known("export node", "", sum), good,
			"warn: the archive has the data of 10.0.0.11, and the import wipes that of the core. Name the node with `--node 10.0.0.11`.",
			model.Failed, ""},
		{"of the same node", "import node /mnt/nas/b.tgz --node 10.0.0.11", known("export node", "", sum), good, "begun 2026-11-22 03:00 UTC\n", model.Succeeded, ""},
		{"of less", "import cluster /mnt/nas/b.tgz", known("export cluster", "--exclude-mysql", sum), good, "it was made by export cluster --exclude-mysql, and the import also wipes data that the archive doesn't have", model.Succeeded, ""},
		{"not what was left there", "import cluster /mnt/nas/b.tgz", known("export cluster", "", "cd"), good, "warn: /mnt/nas/b.tgz has changed since run k3v9t2 made it", model.Succeeded, ""},
		{"not what another node made at that path", "import cluster /mnt/nas/b.tgz", elsewhere, good, "warn: /mnt/nas/b.tgz isn't the backup that run k3v9t2 made at this path on 10.0.0.11: its SHA-256 is different. To import that backup, name its ID, `k3v9t2`.", model.Succeeded, ""},
		{"a backup", "import cluster /mnt/nas/b.tgz", known("export cluster", "--exclude-mysql", sum), good, "last backup (", model.Succeeded, ""},
		{"a backup, a day later", "import cluster /mnt/nas/b.tgz", late, good, "last backup (2 days old", model.Succeeded, ""},
		{"a backup that can't be seen", "import cluster /mnt/nas/b.tgz", unseen, good, "old, but alsbot can't see it now: /mnt/nas/b.tgz on the core can't be reached", model.Succeeded, ""},
		{"it fits", "import cluster /mnt/nas/b.tgz", testCluster(), good, "has 1000 B and 12 files, and unpacks to 39 KiB. The node read it in full.\n49 KiB of disk space is free on the core.", model.Succeeded, ""},
		{"more than is free, unpacked", "import cluster /mnt/nas/b.tgz", testCluster(), free("30000"), "warn: the core has 29 KiB of free disk, but needs 39 KiB: an import wipes first, and a full disk would then leave only part of the new data. Make room on the core first.", model.Succeeded, "succeeded:"},
		{"more than is free, on one node", "import node /mnt/nas/b.tgz --node 10.0.0.11", testCluster(), free("30000"), "warn: 10.0.0.11 has 29 KiB of free disk, but needs 39 KiB", model.Succeeded, "succeeded:"},
		{"free disk unseen", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"room": failed(1, "")}), "warn: the free disk of the core couldn't be read", model.Succeeded, ""},
		{"the old core fits", "import cluster old.example.com", testCluster(), good, "The old cluster holds 40 KiB of services and droplets.\n49 KiB of disk space is free on the core.", model.Succeeded, ""},
		{"the old core holds more than is free", "import cluster old.example.com", testCluster(), free("30000"), "warn: the core has 29 KiB of free disk, but needs 40 KiB: an import wipes first", model.Succeeded, ""},
		{"the old cluster has other nodes", "import cluster old.example.com", testCluster(), good.with(two), "The old core alone holds 40 KiB of services and droplets; the old cluster's other nodes weren't measured.\n49 KiB", model.Succeeded, ""},
		{"not all can be read there", "import cluster old.example.com", testCluster(), good.with(said{"old-data": out("30\t/var/helion/services/\npartly\n")}), "The old core holds at least 30 KiB of services and droplets: alsbot can't read all of it.", model.Succeeded, ""},
		{"sizes that overflow", "import cluster old.example.com", testCluster(), good.with(said{"old-data": out(strings.Repeat("1099511627775\t/var/helion/services/\n", 8193))}), "alsbot couldn't measure the old core's data: it returned too many sizes.", model.Succeeded, ""},
		{"it cannot be measured there", "import cluster old.example.com", testCluster(), good.with(said{"old-data": failed(255, "")}), "alsbot couldn't measure the old core's data: check there with `du`.\n49 KiB of disk space is free", model.Succeeded, ""},
		{"a service without its role", "import cluster /mnt/nas/b.tgz", testCluster(), withMongoDB,
			"warn: the archive seems to hold mongodb data, but no node here has that role", model.Failed,
			"data of mongodb wasn't imported"},
		{"such a service is excluded", "import cluster /mnt/nas/b.tgz --exclude-mongodb", testCluster(), withMongoDB, "",
			model.Succeeded, "succeeded:"},
		{"from a core", "import cluster old.example.com", testCluster(), good, "core$ kato data import --cluster old.example.com\n", model.Succeeded, ""},
		{"its version", "import cluster old.example.com", testCluster(), good, "old core's version=3.4.2\n", model.Succeeded, ""},
		{"from a core that is away", "import cluster old.example.com", testCluster(), core("said=connect to host old.example.com port 22: Connection refused\nssh=away\n"), "stop: the old core old.example.com is unreachable by SSH from the core: “connect to host", "", ""},
		{"a strange host key", "import cluster old.example.com", testCluster(), core("said=Host key verification failed.\nssh=strange\n"), "stop: the host key of old.example.com is unknown on the core", "", ""},
		{"another host key", "import cluster old.example.com", testCluster(), core("ssh=changed\n"), "stop: the host key of old.example.com isn't the one that the core knows", "", ""},
		{"a password", "import cluster old.example.com", testCluster(), core("ssh=denied\n"), "stop: old.example.com asks the core for a password", "", ""},
		{"an unknown name", "import cluster old.example.com", testCluster(), core("ssh=unknown\n"), "stop: the name old.example.com is unknown on the core", "", ""},
		{"no answer", "import cluster old.example.com", testCluster(), core(""), "stop: alsbot couldn't check whether the core reaches the old core old.example.com", "", ""},
		{"itself", "import cluster old.example.com", testCluster(), core("ssh=ok\nsame=yes\nsudo=ok\n"), "stop: old.example.com is the core itself", "", ""},
		{"another node of the cluster", "import cluster 10.0.0.11", testCluster(), good, "stop: 10.0.0.11 is a node of this cluster: an import would wipe its own source", "", ""},
		{"another node of the cluster, by its name", "import cluster old.example.com", testCluster(), core("at=10.9.0.1 10.0.0.11\nssh=ok\nsudo=ok\n"), "stop: old.example.com is a node of this cluster", "", ""},
		{"through a tunnel", "import cluster old.example.com", testCluster(), core("at=127.0.0.1\nssh=ok\nsudo=ok\n"), "core$ kato data import --cluster old.example.com\n", model.Succeeded, ""},
		{"a node of the old cluster", "import cluster 10.1.0.2", testCluster(), good.with(two), "stop: 10.1.0.2 isn't the core of the old cluster, 10.1.0.1 is. Name that one.", "", ""},
		{"a node of the old cluster, by its name", "import cluster old.example.com", testCluster(), core("at=10.1.0.2\nssh=ok\nsudo=ok\n").with(two), "stop: old.example.com isn't the core of the old cluster, 10.1.0.1 is", "", ""},
		{"one node's data from another node", "import node 10.0.0.12 --node 10.0.0.11", testCluster(), good, "10.0.0.11$ kato data import --only-this-node 10.0.0.12\n", model.Succeeded, ""},
		{"sudo there asks", "import cluster old.example.com", testCluster(), core("ssh=ok\nsudo=asks\n"), "warn: sudo on old.example.com asks for a password", model.Succeeded, ""},
		{"a service there without its role", "import cluster old.example.com", testCluster(),
			good.with(said{"old-nodes": out("10.1.0.1 base rabbit\n")}),
			"no node here has that role: the run will skip that data, and fail. Data of RabbitMQ 2.4 needs the role rabbit",
			model.Failed, "data of rabbit"},
		{"a role there is down", "import cluster old.example.com", testCluster(), good.with(said{"old-roles": out("Node 10.1.0.1\n  base RUNNING\n  primary RUNNING\n  mysql FATAL\n")}), "warn: on the old cluster mysql on 10.1.0.1 is FATAL", model.Succeeded, ""},
		{"kato there is unreadable", "import cluster old.example.com", testCluster(), good.with(said{"old-nodes": failed(127, "bash: kato: command not found\n")}), "warn: the old cluster's nodes couldn't be listed: kato not found", model.Succeeded, ""},
		{"a time limit", "import cluster /mnt/nas/b.tgz --timeout 600", testCluster(), good, "core$ kato data import --cluster --timeout 600 /mnt/nas/b.tgz\n", model.Succeeded, "succeeded:"},
		{"one node", "import node /mnt/nas/b.tgz --node 10.0.0.11 --mysql", testCluster(), good, "10.0.0.11$ kato data import --only-this-node --mysql /mnt/nas/b.tgz\n", model.Succeeded, "succeeded:"},
		{"a role without its data", "import cluster /mnt/nas/b.tgz", testCluster(), good, "warn: the archive seems to hold no data of filesystem, postgresql, redis, although this cluster has such roles: these services will be empty", model.Succeeded, ""},
		{"a node whose roles nobody could read", "import cluster /mnt/nas/b.tgz", unread, withMongoDB,
			"warn: the archive seems to hold mongodb data, and alsbot found no node here with that role", model.Succeeded, "succeeded:"},
		{"one node's roles", "import node /mnt/nas/b.tgz --node 10.0.0.12", testCluster(), good, "warn: the archive seems to hold mysql data", model.Succeeded, ""},
		{"sudo asks", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"sudo": failed(1, "")}), "warn: sudo on the core asks for a password", model.Succeeded, ""},
		{"SSH asks", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"ssh": out("bad=10.0.0.12\n")}), "warn: the core can't reach 10.0.0.12 by SSH without a password", model.Succeeded, ""},
		{"in maintenance mode", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"maintenance": out("true\n")}), "warn: maintenance mode is on: the controller refuses changes", model.Succeeded, ""},
		{"a lie", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"history-after": out(started)}), "", model.Failed, "failed data import/@:"},
		{"the history has the core's other name", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"history-after": out(strings.Replace(imported("succeeded"), `"command":"kato data import"`, `"node":"127.0.0.1","command":"kato data import"`, 1))}), "", model.Succeeded, "succeeded:"},
		{"the history says otherwise", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"history-after": out(imported("failed"))}), "", model.Failed, "failed data import/@:"},
		{"a long command", "import cluster /mnt/nas/b.tgz" + many, testCluster(), good.with(said{"history-after": out(strings.Replace(imported("succeeded"), "kato data import", "kato data import --cluster"+many+" /mnt/nas/b.tgz", 1))}), "", model.Succeeded, "succeeded:"},
		{"no history", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"history-after": failed(1, "Usage: kato\n")}), "", model.Unconfirmed, "unconfirmed data import/@:"},
		{"a part fails, with status 0", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"import": out("10.0.0.11: importing mysql...  failed\nredeploying web... failed\nThe following apps could not be redeployed:\n  web\n")}), "", model.Failed, "failed parts that failed/@ applications not deployed again/@:"},
		{"kato names nothing", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"import": out("Import complete.\n")}), "", model.Unconfirmed, "unconfirmed gaps in the report/@:"},
		{"missing", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"archive": out("state=missing\n")}), "stop: there is no /mnt/nas/b.tgz on the core", "", ""},
		{"damaged", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"archive": out("size=10\nunpacked=7\nstate=damaged\n")}), "stop: /mnt/nas/b.tgz on the core is damaged: it can't be read in full", "", ""},
		{"empty", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"archive": out(strings.Replace(archive, "files=12", "files=0", 1))}), "contains no files", "", ""},
		{"silent", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"archive": out("")}), "stop: /mnt/nas/b.tgz on the core couldn't be checked", "", ""},
		{"a role is down", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"roles": out(strings.Replace(running, "dea RUNNING", "dea FATAL", 1))}), "stop: not all roles are running, dea on 10.0.0.12 is FATAL: kato may start such roles", "", ""},
		{"no first user", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"admins": out("--- []\n")}), "stop: the first user isn't set up", "", ""},
		{"fails", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"import": failed(1, "Import failed: no method\n")}), "", model.Failed, "failed data import/@:"},
		{"fails without a word", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"import": failed(1, "10.0.0.11: importing mysql...    ok\nImport complete.\n")}), "", model.Failed, "failed data import/@:"},
		{"fails, with status 0", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"import": out("Import failed: no method\n")}), "", model.Failed, "failed data import/@:"},
		{"a prompt", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"import": failed(1, `type "Proceed" and press ENTER: `)}), "", model.Failed, "failed data import/@:"},
		{"apps lost", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"import": out("redeploying web...     failed\nThe following apps could not be redeployed:\n  web\n  shop\nImport complete.\n")}), "", model.Failed, "failed applications not deployed again/@:"},
		{"a role is down afterwards", "import cluster /mnt/nas/b.tgz", testCluster(), good.with(said{"roles-after": out(strings.Replace(running, "dea RUNNING", "dea FATAL", 1))}), "", model.Failed, "failed role/dea@10.0.0.12:"},
		{"unknown node", "import node /mnt/nas/b.tgz --node 10.9.9.9", testCluster(), good, "no node 10.9.9.9", "", ""},
	}

	// These cases are about the import itself. The next ones are about the export before it.
	for i := range cases {
		if strings.HasPrefix(cases[i].text, "import cluster") {
			cases[i].text += " --no-backup"
		}
	}

	const restore = "import cluster /mnt/nas/b.tgz"
	const offer = restore + " --no-backup`"
	kept := func(verdict string) model.Result { return out("path=/home/helion/x.tgz\nverdict=" + verdict + "\n") }
	exported := good.with(said{"target": place("/home/helion"), "export": out("Export complete.\n"),
		"prepare:before-restore": out(""), "clean:before-restore": out(""), "keep:before-restore": kept("verified"),
		"settle:before-restore": out("size=10\nfiles=3\nsha256=" + strings.Repeat("cd", 32) + "\n")})
	large := known("export cluster", "", sum)
	large.History.Backup.Size = 1 << 50
	tellAll(t, append(cases, []telling{
		{"the export comes first", restore, testCluster(), exported, "10.0.0.11$ kato data export --cluster", model.Succeeded, "succeeded:"},
		{"a new cluster lacks the directory", restore, testCluster(),
			exported.with(said{"target": out("dir=/mnt/nas\nstate=missing\n")}), offer, "", ""},
		{"the last backup wouldn't fit", restore, large, exported, offer, "", ""},
		{"the export's node gives no answer", restore, testCluster(), exported.with(said{"target": failed(255, "")}), offer, "", ""},
		{"kato can't export", restore, testCluster(),
			exported.with(said{"export": failed(1, "Export failed.\n"), "settle:before-restore": failed(1, "why=the export left no archive\n")}),
			"", model.Failed, "nothing was wiped"},
	}...))
}

// started is kato's history before an operation, and imported after an import.
const started = `[{"time":"2026-11-23T03:00:00Z","node":"10.0.0.10","command":"kato start","status":"succeeded"}]`

func imported(status string) string {
	return strings.TrimSuffix(started, "]") + `,{"time":"2026-11-23T04:00:00Z","command":"kato data import","status":"` + status + `"}]`
}

func TestRelocate(t *testing.T) {
	place := "real=/mnt/ebs/services\nstate=writable\nentries=0\ndevice=/dev/xvdf\nfree=1000000\nmount=/mnt/ebs\ntype=ext4\noptions=rw,usrjquota=aquota.user,grpjquota=aquota.group\nquotas=on\n"
	full := strings.Replace(place, "entries=0", "entries=3", 1)
	const source = "place=1\nreal=/var/helion/services\ndevice=/dev/sda1\nentries=3\nbytes=500000\n"
	const moved = "place=1\nreal=/mnt/ebs/services\ndevice=/dev/xvdf\nentries=3\nbytes=499000\n"
	const nothing = "place=1\nreal=/mnt/ebs/services\ndevice=/dev/xvdf\nentries=0\nbytes=4096\n"
	empty := strings.NewReplacer("entries=3", "entries=0", "500000", "4096").Replace(source)
	good := said{"jobs": out(idle), "place": out(place), "roles": out(running), "node-stop": out(""), "relocate": out("moving /var/helion/services...             ok\n"),
		"node-start": out(""), "place-after": out(moved), "roles-after": out(running),
		"data": out(source), "data-before": out(source), "data-moved": out(moved), "data-after": out(moved)}
	sized := func(bytes string) said {
		return good.with(said{"data": out(strings.Replace(source, "500000", bytes, 1))})
	}
	lie := said{"data-moved": out(nothing), "place-after": out(nothing), "data-after": out(source)}
	tellAll(t, []telling{
		{"good", "relocate services /mnt/ebs/services", testCluster(), good, "10.0.0.11$ kato stop\n10.0.0.11$ alsbot-data /var/helion/services /var/stackato/services\n" +
			"10.0.0.11$ kato relocate services /mnt/ebs/services\n10.0.0.11$ alsbot-data /mnt/ebs/services\n10.0.0.11$ kato start\n", model.Succeeded, "The data has moved"},
		{"too big", "relocate services /mnt/ebs/services", testCluster(), sized("1000001"), "stop: the services take up 977 KiB, but /mnt/ebs/services has only 977 KiB free", "", ""},
		{"into memory", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"place": out(strings.Replace(place, "ext4", "tmpfs", 1))}), "stop: /mnt/ebs/services on 10.0.0.11 is in memory, and empty after a reboot", "", ""},
		{"into itself", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data": out(strings.NewReplacer("/var/helion/services", "/mnt/ebs", "sda1", "xvdf").Replace(source))}), "stop: /mnt/ebs/services is in /mnt/ebs, where the services are now", "", ""},
		{"tight", "relocate services /mnt/ebs/services", testCluster(), sized("950000"), "warn: space is tight: the services take up 928 KiB", model.Succeeded, ""},
		{"too big, within one filesystem", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data": out(strings.NewReplacer("500000", "5000000", "sda1", "xvdf").Replace(source))}), "10.0.0.11$ kato relocate", model.Succeeded, "The data has moved"},
		{"not all can be read", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data": out(source + "partly=yes\n"), "data-before": out(source + "partly=yes\n")}), "warn: not all of the services can be read: they take up at least 488 KiB", model.Unconfirmed, "what has arrived"},
		{"no size", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data": out("place=none\n")}), "warn: alsbot couldn't find or measure the services", model.Succeeded, ""},
		{"read only", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"place": out(strings.Replace(place, "writable", "readonly", 1))}), "stop: /mnt/ebs/services on 10.0.0.11 isn't writable", "", ""},
		{"half of it", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-before": out(strings.Replace(source, "500000", "50000000", 1)), "data-moved": out(strings.Replace(moved, "499000", "25000000", 1))}), "", model.Failed, "what has arrived"},
		{"another filesystem takes less", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-before": out(strings.Replace(source, "500000", "50000000", 1)), "data-moved": out(strings.Replace(moved, "499000", "49000000", 1))}), "", model.Succeeded, "The data has moved"},
		{"an entry less", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-moved": out(strings.Replace(moved, "entries=3", "entries=2", 1))}), "", model.Failed, "what has arrived"},
		{"a small file less", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-before": out(source + "files=1200\n"), "data-moved": out(moved + "files=1199\n")}), "", model.Failed, "what has arrived"},
		{"an empty file", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-before": out(source + "length=52000000\n"), "data-moved": out(moved + "length=50000000\n")}), "", model.Failed, "what has arrived"},
		{"copied, not moved", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-after": out(source)}), "", model.Failed, "the old place"},
		{"the old place is gone", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-after": out("place=none\n")}), "", model.Unconfirmed, "the old place"},
		{"nothing to move", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-before": out(empty), "data-moved": out(nothing), "place-after": out(nothing), "data-after": out(nothing)}), "", model.Succeeded, "The data has moved"},
		{"nothing to move, a lie", "relocate services /mnt/ebs/services", testCluster(), good.with(lie).with(said{"data-before": out(empty), "data-after": out(empty)}), "", model.Failed, "the old place"},
		{"unseen afterwards", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-moved": failed(1, ""), "place-after": failed(1, "")}), "", model.Unconfirmed, "the filesystem of the new place"},
		{"the start ends badly, and all roles run", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"node-start": failed(1, "boom\n")}), "", model.Succeeded, "The data has moved"},
		{"afterwards only a failed look", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-moved": failed(1, moved), "place-after": failed(1, moved)}), "", model.Unconfirmed, "the new place"},
		{"afterwards no size", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-moved": out("entries=3\n"), "place-after": out("entries=3\n")}), "", model.Unconfirmed, "the new place"},
		{"a failed look at the old place", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-after": failed(1, moved)}), "", model.Unconfirmed, "the old place"},
		{"a failed look at the new place", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"place-after": failed(1, moved), "data-after": out(strings.Replace(moved, "entries=3", "entries=0", 1))}), "", model.Unconfirmed, "the filesystem of the new place"},
		{"the old place is empty and no link", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-after": out(empty)}), "", model.Unconfirmed, "the old place"},
		{"not all was measured before", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-before": out(strings.Replace(source, "500000", "50000000", 1) + "partly=yes\n")}), "", model.Unconfirmed, "alsbot couldn't measure everything"},
		{"not all was measured afterwards", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-before": out(strings.Replace(source, "500000", "50000000", 1)), "data-moved": out(moved + "partly=yes\n")}), "", model.Unconfirmed, "alsbot couldn't measure everything"},
		{"as big as what is free", "relocate services /mnt/ebs/services", testCluster(), sized("1000000"), "warn: space is tight", model.Succeeded, ""},
		{"somebody else's job", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"jobs@10.0.0.11": out(exporting)}), "stop: `kato data export` is already running on 10.0.0.11, as process 4712", "", ""},
		{"somebody else's job on the core", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"jobs@core": out(exporting)}), "stop: `kato data export` is already running on the core", "", ""},
		{"the new place leads back", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-moved": out(strings.Replace(moved, "/mnt/ebs/services", "/var/old", 1))}), "", model.Failed, "the new place"},
		{"the volume was lost before the move", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"data-moved": out(strings.Replace(moved, "xvdf", "sda1", 1))}), "", model.Failed, "the filesystem of the new place"},
		{"the volume was lost after the move", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"place-after": out(strings.Replace(moved, "xvdf", "sda1", 1))}), "", model.Failed, "the filesystem of the new place"},
		{"a role is starting", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"roles": out(strings.Replace(running, "mysql RUNNING", "mysql STARTING", 1))}), "mysql", model.Succeeded, "The data has moved"},
		{"a role was stopped", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"roles": out(strings.Replace(running, "mysql RUNNING", "mysql STOPPED", 1))}), "10.0.0.11$ kato start base", model.Succeeded, ""},
		{"droplets", "relocate droplets /mnt/ebs/droplets", testCluster(), good, "core$ kato relocate droplets", model.Succeeded, ""},
		{"which DEA", "relocate containers /mnt/containers", testCluster(), good, "2 nodes hold containers. To choose one, type `relocate containers /mnt/containers --node 10.0.0.12`, `", "", ""},
		{"not a DEA", "relocate containers /mnt/containers --node 10.0.0.11", testCluster(), good, "node 10.0.0.11 holds no containers", "", ""},
		{"NFS", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"place": out(strings.Replace(place, "ext4", "nfs4", 1))}), "warn: /mnt/ebs/services is on NFS", model.Succeeded, ""},
		{"no quotas", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"place": out(strings.Replace(place, "quotas=on", "quotas=off", 1))}), "warn: quotas are off for", model.Succeeded, ""},
		{"until a reboot", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"place": out(place + "fstab=no\n")}),
			"stop: /etc/fstab doesn't mount /mnt/ebs after a reboot: the services would be missing then. Add it to /etc/fstab on the node first.",
			"", ""},
		{"not empty", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"place": out(full)}), "stop: /mnt/ebs/services on 10.0.0.11 isn't empty", "", ""},
		{"missing", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"place": out("state=missing\n")}), "stop: there is no directory", "", ""},
		{"the system's", "relocate services /usr/share", testCluster(), good, "is part of the node's operating system", "", ""},
		{"fails", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"relocate": failed(1, "Device or resource busy - /var/helion/services\n"), "place-after": out(nothing), "data-after": out(source)}), "", model.Failed, "what has arrived"},
		{"a lie", "relocate services /mnt/ebs/services", testCluster(), good.with(lie), "", model.Failed, "what has arrived"},
		{"not up again", "relocate services /mnt/ebs/services", testCluster(), good.with(said{"roles-after": out(strings.Replace(running, "mysql RUNNING", "mysql STARTING", 1))}), "", model.Waiting, "mysql is still STARTING on 10.0.0.11"},
	})
}

func TestQuota(t *testing.T) {
	off := "real=/mnt/containers\nstate=writable\nentries=1\ndevice=/dev/xvdg\nfree=1\nmount=/mnt/containers\ntype=ext4\noptions=rw\nquotas=off\nboot=/etc/init.d/setup_helion_lxc\n"
	on := strings.NewReplacer("quotas=off", "quotas=on\nblock=yes", "options=rw", "options=rw,usrjquota=aquota.user,grpjquota=aquota.group").Replace(off)
	good := said{"quota": out(off), "sudo": out(""), "quota-enable": out("done=boot-script\n"), "boot-script-copy": out(""), "quota-after": out(on)}
	tellAll(t, []telling{
		{"enable", "quota enable /mnt/containers --node 10.0.0.12", testCluster(), good, "10.0.0.12$ alsbot-quota /mnt/containers k3v9t2\n", model.Succeeded, "quotas are on, and set in the boot script"},
		{"half done", "quota enable /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"quota-enable": failed(1, "why=checking the quotas of /mnt/containers\n"), "quota-after": out(off)}), "", model.Failed, "failed quotas are on, and set in the boot script/@10.0.0.12: Enable quotas on 10.0.0.12"},
		{"a lie", "quota enable /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"quota-after": out(off)}), "", model.Failed, "quotas of /mnt/containers are off"},
		{"on already", "quota enable /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"quota": out(on)}), "nothing: quotas are on, and set in the boot script", "", ""},
		{"sudo asks", "quota enable /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"sudo": failed(1, "sudo: a password is required")}), "stop: sudo on 10.0.0.12 asks for a password", "", ""},
		{"xfs", "quota enable /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"quota": out(strings.Replace(off, "ext4", "xfs", 1))}), "stop: /mnt/containers is a xfs filesystem", "", ""},
		{"not a mount", "quota enable /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"quota": out(strings.Replace(off, "mount=/mnt/containers", "mount=/", 1))}), "stop: /mnt/containers has no filesystem of its own", "", ""},
		{"asks", "quota enable /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"quota-enable": failed(143, "force (yes/no)? "), "quota-after": out(off)}), "", model.Failed, "failed quotas are on, and set in the boot script/@10.0.0.12:"},
		{"partly", "quota status /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"quota": out(strings.Replace(on, "quotas=on", "quotas=partly", 1))}), "", model.Succeeded, "are partly"},
		{"which node", "quota enable /mnt/containers", testCluster(), good, "Add --node, with one of 10.0.0.10", "", ""},
		{"status", "quota status /mnt/containers --node 10.0.0.12", testCluster(), good, "", model.Succeeded, "Quotas of /mnt/containers are off."},
		{"status, on", "quota status /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"quota": out(on)}), "", model.Succeeded, "set in the boot script"},
		{"until a reboot", "quota enable /mnt/containers --node 10.0.0.12", testCluster(), good.with(said{"quota": out(off + "fstab=no\n")}), "warn: /etc/fstab on 10.0.0.12 doesn't mount it after a reboot", model.Succeeded, ""},
	})
}

func TestLooks(t *testing.T) {
	tellAll(t, []telling{
		{"inspect", "inspect", testCluster(), said{"kato:inspect": out("system/disk_space      ok\nroles/processes        ok\n2 tests run, 0 failed\n")}, "", model.Succeeded, "All 2 tests passed."},
		{"inspect, failed", "inspect", testCluster(), said{"kato:inspect": failed(1, "system/disk_space      FAILED\n    only 3 MB free\nroles/processes        ok\n2 tests run, 1 failed\n")}, "", model.Succeeded, "1 of 2 tests failed: system/disk_space."},
		{"inspect, nothing", "inspect", testCluster(), said{"kato:inspect": out("")}, "", model.Failed, "couldn't be read"},
		{"history", "history", testCluster(), said{"kato:history": out(`[{"command":"kato start","status":"succeeded","node":"10.0.0.10"}]`)}, "core$ kato history --json", model.Succeeded, "1 action."},
		{"info", "info --node 10.0.0.12", testCluster(), said{"kato:info": out("assigned roles:\n  dea\n")}, "core$ kato info --node 10.0.0.12", model.Succeeded, "2 lines."},
		{"info, no kato", "info", testCluster(), said{"kato:info": failed(127, "")}, "", model.Failed, "not found on the core"},
		{"roles", "roles mysql", testCluster(), said{"kato:roles": out("mysql: mysql_node\n")}, "core$ kato role info mysql", model.Succeeded, ""},
		{"processes", "processes", testCluster(), said{"nodes": out("10.0.0.10 base\n10.0.0.12 base\n"), "kato:processes": out("10.0.0.10\nrouter2g                       RUNNING\n10.0.0.12\ndea_ng                         STOPPED\n")}, "core$ kato process list --cluster", model.Succeeded, "1 of 2 processes isn't running: dea_ng on 10.0.0.12 is STOPPED."},
		{"processes of a lost node", "processes", testCluster(), said{"nodes": out("10.0.0.10 base\n10.0.0.12 base\n"), "kato:processes": out("10.0.0.10\nrouter2g                       RUNNING\n10.0.0.12\napptail                        UNREACHABLE\ndea_ng                         UNREACHABLE\nfence                          FATAL\n")}, "core$ kato process list --cluster", model.Succeeded, "3 of 4 processes aren't running: fence on 10.0.0.12 is FATAL; apptail, dea_ng on 10.0.0.12 are UNREACHABLE."},
	})
}

func TestMonitor(t *testing.T) {
	tellAll(t, []telling{
		{"status", "monitor status", testCluster(), said{"agents": out("agents=\n"), "agents@10.0.0.12": out("agents= nrpe nrsysmond\n")}, "", model.Succeeded, "3 of 4 nodes have no monitoring agent."},
		{"a node is away", "monitor status", testCluster(), said{"agents": out("agents=\n"), "agents@10.0.0.12": {Trouble: "no route"}}, "", model.Failed, "1 node didn't answer."},
	})
	_, v := tell(t, testCluster(), "monitor nagios", nil)
	golden(t, "nagios.cfg", v.Report)
	alone := model.Cluster{Name: "x", Nodes: []kato.Node{{IP: model.Core}}}
	if words, _ := tell(t, alone, "monitor nagios", nil); !strings.Contains(words, "alsbot doesn't know the cluster's nodes") {
		t.Error(words)
	}
}

func asked(t *testing.T, text string) (model.Request, model.Operation) {
	t.Helper()
	req, err := grammar.Parse(text, ops.Operations)
	must(t, err)
	op, _ := ops.Operations.Find(req.Operation)
	return req, op
}

// A read of each node is its words and a reader of one answer.
func TestUptime(t *testing.T) {
	t.Parallel()
	const up = " 12:00:01 up 12 days,  3:04,  1 user,  load average: 0.10, 0.12, 0.09\n"
	tellAll(t, []telling{
		{"all", "uptime", testCluster(), said{"uptime": out(up)}, "10.0.0.12$ uptime", model.Succeeded, "All 4 nodes answered."},
		{"none", "uptime", testCluster(), said{"uptime": failed(127, "uptime: not found\n")}, "", model.Failed, "4 nodes didn't answer."},
	})
}
