package queue_test

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/work"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

// acts has, for each operation that restarts or destroys, arguments and nodes that all make different acts. $10 to $12 stand for
// the root directories of nodes, $BACKUP and $OLDER for two backups, $UPDATE for a run of `os patch`, and $IMAGES for one of
// `stacks update`.
var acts = map[string][]string{
	"patch install":   {"", "dea-memory-usage-reporting", "vsphere-autoscaling-fix", "--node 10.0.0.12", "--node 10.0.0.13", "--first"},
	"patch revert":    {"one", "two", "one --node 10.0.0.12", "one --node 10.0.0.13"},
	"patch reinstall": {"one", "two", "one --node 10.0.0.12", "one --node 10.0.0.13"},
	"patch reset":     {"", "--node 10.0.0.12", "--node 10.0.0.13"},
	"os patch": {"@web", "curl @web", "openssl @web", "--all @web", "--no-reboot @web", "--node web1 @web", "--node web2 @web",
		"curl --node web1 @web"},
	"os undo":         {"$UPDATE @web", "$UPDATE cart @web", "$UPDATE shop @web", "$UPDATE --node web1 @web", "$UPDATE --node web2 @web"},
	"os reboot":       {"--all @web", "--all --node web1 @web", "--all --node web2 @web"},
	"stacks update":   {"@web", "blog @web", "wiki @web", "--node web1 @web", "blog --node web1 @web"},
	"stacks undo":     {"$IMAGES @web", "$IMAGES blog @web", "$IMAGES wiki @web", "$IMAGES --node web1 @web"},
	"upgrade cluster": {"", "--version 1.3.2"},
	"upgrade node":    {"--node 10.0.0.12", "--node 10.0.0.13"},
	"import cluster":  {"$BACKUP", "$OLDER", "$BACKUP --exclude-droplets"},
	"import node":     {"$BACKUP", "$OLDER", "$BACKUP --node 10.0.0.11"},
	"backups restore": {"latest --of /srv/shop --node web1 @web", "latest --of /srv/shop --node web2 @web"},
	"restart":         {"", "dea", "router", "dea router", "dea --node 10.0.0.12", "dea --node 10.0.0.13"},
	"stop":            {"", "dea", "router", "dea --node 10.0.0.12", "dea --node 10.0.0.13"},
	"start":           {"", "mysql", "router"},
	"role add":        {"router --node 10.0.0.12", "router --node 10.0.0.13", "mysql --node 10.0.0.12"},
	"role remove":     {"dea --node 10.0.0.12", "dea --node 10.0.0.13", "mysql --node 10.0.0.11"},
	"storage prepare": {"$11/mnt/x --device /dev/sdb --node 10.0.0.11", "$11/mnt/y --device /dev/sdb --node 10.0.0.11",
		"$11/mnt/x --device /dev/sdc --node 10.0.0.11", "$12/mnt/x --device /dev/sdb --node 10.0.0.12"},
	"relocate services":   {"$11/mnt/ebs/a --node 10.0.0.11", "$11/mnt/ebs/b --node 10.0.0.11"},
	"relocate droplets":   {"$10/mnt/ebs/a", "$10/mnt/ebs/b"},
	"relocate containers": {"$12/mnt/ebs/a --node 10.0.0.12", "$12/mnt/ebs/b --node 10.0.0.12"},
	"service restart":     {"nginx web1 @web", "cron web1 @web", "nginx web2 @web"},
	"announce":            {"nginx @web", "cron @web"},
}

const procedures = `procedures:
  - {name: service restart, summary: s, effect: restart,
     params: [{name: SERVICE, kind: one_of, values: [nginx, cron]}, {name: NODE, kind: ip}],
     steps: [{name: a, on: "{NODE}", run: [touch, "{SERVICE}"]}]}
  - {name: announce, summary: s, effect: destroy, params: [{name: SERVICE, kind: one_of, values: [nginx, cron]}],
     steps: [{name: a, on: all, run: [touch, "{SERVICE}"]}]}`

// Only runs that restart or destroy can make each other needless. A rehearsal needs no approval, so it has no duplicates.
func TestTheTableOfActsHasEveryDisruptiveOperation(t *testing.T) {
	for _, op := range ops.Operations {
		effect := op.Effect(model.Request{Operation: op.Name})
		if (effect == model.Restart || effect == model.Destroy) && !op.Scratch && len(acts[op.Name]) < 2 {
			t.Errorf("the table needs two acts of `%s`", op.Name)
		}
	}
}

func TestOtherArgumentsOrOtherNodesMakeAnotherAct(t *testing.T) {
	sweep.Nightly(t)
	const sources = "    backup: {sources: [{paths: [/srv/shop]}, {compose: all}]}\n"
	options := bubble.Options{Web: true, Config: bubble.Config{More: sources + "approval: {effects: [destroy]}\n" + procedures}}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		fill := prepareCluster(t, b)
		for _, operation := range slices.Sorted(maps.Keys(acts)) {
			var earlier []runs.Run
			if operation == "start" {
				b.Ended(b.Do("stop mysql router @prod").Run, runs.Succeeded)
			}
			for _, words := range acts[operation] {
				command := operation + " " + fill.Replace(words)
				if !strings.HasSuffix(command, "@web") {
					command += " @prod"
				}
				r := plan(t, b, command)
				for _, other := range earlier {
					if same(other, r) {
						t.Errorf("`%s` counts as the same act as `%s`", r.Text, other.Text)
					}
				}
				earlier = append(earlier, r)
			}
			again := plan(t, b, strings.TrimPrefix(earlier[0].Text, "plan ")+` --reason "once more"`)
			if !same(earlier[0], again) {
				t.Errorf("`%s` counts as another act than `%s`", again.Text, earlier[0].Text)
			}
			if operation == "start" {
				b.Ended(b.Do("start @prod").Run, runs.Succeeded)
			}
		}
	})
}

// prepareCluster gives every command of the table something to do, and returns what fills in the table's placeholders.
func prepareCluster(t *testing.T, b *bubble.Bubble) *strings.Replacer {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	do := func(command string) string { return b.Ended(b.Do(command+" @prod").Run, runs.Succeeded).ID }
	for _, name := range []string{"one", "two"} {
		must(b.Nodes.Publish(node.Patch{Name: name, Severity: "optional", Roles: []string{"dea"}}))
		do("patch install " + name)
	}
	for _, address := range []string{"10.0.0.10", "10.0.0.11", "10.0.0.12"} {
		must(b.Nodes.Mount(address, "/mnt/ebs", &node.Mount{Device: "/dev/vdb", Type: "ext4", Options: "rw"}))
		must(os.MkdirAll(b.Nodes.Path(address, "/mnt/ebs/a"), 0o700))
		must(os.MkdirAll(b.Nodes.Path(address, "/mnt/ebs/b"), 0o700))
		must(b.Nodes.AddDevice(address, "/dev/sdb", node.Device{Size: 100 << 30}))
		must(b.Nodes.AddDevice(address, "/dev/sdc", node.Device{Size: 100 << 30}))
	}
	for _, host := range []string{"web1", "web2"} {
		packages, err := b.Web.Packages(host)
		must(err)
		must(b.Web.SetPackages(host, append(packages,
			node.Package{Name: "cart", Installed: "1", Candidate: "2"}, node.Package{Name: "shop", Installed: "1", Candidate: "2"})))
	}
	update := b.Ended(b.Do("os patch cart shop @web").Run, runs.Succeeded).ID
	b.Ended(b.Do("backup @web").Run, runs.Succeeded)
	images := updateStacks(t, b)
	older := do("export cluster " + b.Nodes.Path("10.0.0.11", "/mnt/ebs/older.tgz"))
	b.Sleep(time.Minute)
	newer := do("export cluster")
	root := func(address string) string { return b.Nodes.Path(address, "/") }
	return strings.NewReplacer("$BACKUP", newer, "$OLDER", older, "$UPDATE", update, "$IMAGES", images,
		"$10", root("10.0.0.10"), "$11", root("10.0.0.11"), "$12", root("10.0.0.12"))
}

// updateStacks gives two stacks on both hosts an update, and publishes the next images. It returns the ID of the update.
func updateStacks(t *testing.T, b *bubble.Bubble) string {
	t.Helper()
	stacks := []string{"blog", "wiki"}
	publish := func(version string) {
		for _, stack := range stacks {
			if err := b.Web.PublishImage(node.Image{Tag: "registry.example.com/" + stack + ":1", Version: version}); err != nil {
				t.Fatal(err)
			}
		}
	}

	publish("1.0")
	for _, stack := range stacks {
		for _, host := range []string{"web1", "web2"} {
			if err := b.Web.StartStack(host, stack, map[string]string{"app": "registry.example.com/" + stack + ":1"}); err != nil {
				t.Fatal(err)
			}
		}
	}

	publish("1.1")
	update := b.Ended(b.Do("stacks update @web").Run, runs.Succeeded)
	publish("1.2")
	return update.ID
}

// plan returns the dry run of a command, which must have steps.
func plan(t *testing.T, b *bubble.Bubble, command string) runs.Run {
	t.Helper()
	answer := b.Do("plan " + command)
	if answer.Run == "" {
		t.Fatalf("%s: %s", command, answer.Text)
	}
	for !b.Run(answer.Run).State.Final() {
		b.Sleep(time.Second)
	}
	r := b.Run(answer.Run)
	if r.Plan == nil || len(r.Plan.Steps) == 0 {
		t.Errorf("`%s` has no steps: %s", command, r.Why())
	}
	return r
}

func same(a, b runs.Run) bool {
	return work.Of(a.Request, a.Cluster, a.Plan).Same(work.Of(b.Request, b.Cluster, b.Plan))
}
