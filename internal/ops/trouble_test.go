package ops_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/ops/verdicts"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// If a step did not end by itself, the verdict says why, once. The advice is
// that of the step's result; without one, as after a cancel, the verdict does
// not guess about the node.
func TestAVerdictSaysWhyAStepDidNotEnd(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	b := opstest.Simulate(t, node.ALS13)
	b.MustSucceed(t, "patch install vsphere-autoscaling-fix", "Installed")
	const ip = "10.0.0.12"
	opstest.Must(t, b.Nodes.Mount(ip, "/mnt/containers", &node.Mount{Device: "/dev/vdc", Type: "ext4", Options: "rw"}))
	opstest.Must(t, b.Nodes.Mount(ip, "/mnt/ebs", &node.Mount{Device: "/dev/vdb", Type: "ext4", Options: "rw"}))
	opstest.Must(t, os.MkdirAll(b.Nodes.Path(ip, "/mnt/ebs/there"), 0o755))
	opstest.Must(t, b.Nodes.AddDevice(ip, "/dev/vdf", node.Device{Size: 1 << 40}))
	filesystem, to := b.Nodes.Path(ip, "/mnt/containers")+" --node "+ip, b.Nodes.Path(ip, "/mnt/ebs/there")+" --node "+ip
	made := b.MustSucceed(t, "export cluster", "is good").Archives[0]
	a := backups.Archive{Run: "a1", Operation: "export cluster", Cluster: "sim", Node: "10.0.0.11", Path: made.Path, Size: made.Size,
		SHA256: made.SHA256, Verdict: "verified", At: b.Cluster.Asked.Add(-72 * time.Hour)}
	newer := a
	newer.Run, newer.At = "a2", b.Cluster.Asked.Add(-time.Hour)
	b.Cluster.History.Archives, b.Cluster.History.Backup = []backups.Archive{newer, a}, &newer
	b.Cluster.Keep, b.Cluster.CopyTo = backups.Keep{Daily: 1}, []model.CopyLocation{{Dir: t.TempDir(), Free: 1 << 40}}
	b.Cluster.Agent = model.Agent{Key: true, Package: "newrelic-sysmond", Install: []string{"true"}, Config: "/etc/newrelic/nrsysmond.cfg",
		Start: "true", Process: "nrsysmond"}
	exempt := map[string]bool{
		"monitor nagios": true, "backups": true, // no steps; a table of what became of which
		"maintenance off": true, "relocate services": true, "relocate droplets": true, "backups rehearse": true, // as their twins
		"backups take": true, "backups restore": true, // These need plain hosts, on which test/system/databases kills their steps.
		"os undo":      true, // It needs plain hosts too. test/simulated/undo lets its steps fail.
		"backups find": true, // It needs plain hosts too. test/system/databases gives it backups that it can't read.

		"stacks update": true, "stacks undo": true, // These need Docker. test/system/stacks lets their steps fail.
	}
	known := map[string]model.Result{} // nothing changes the cluster, so each script runs once
	texts := []string{
		"patch status", "patch install", "patch install --no-restart", "patch install dea-memory-usage-reporting --node 10.0.0.12",
		"patch reinstall vsphere-autoscaling-fix", "patch revert", "patch update", "patch reset",
		"export cluster", "export cluster --maintenance", "export node", "backups verify a1", "backups fetch a1", "backups put a1", "backups prune",
		"import cluster " + a.Path, "import node " + a.Path + " --node 10.0.0.11",
		"upgrade status", "upgrade cluster", "upgrade node --node 10.0.0.12",
		"maintenance status", "maintenance on", "stop router", "restart router",
		"status", "nodes", "roles", "processes", "version", "info", "inspect", "uptime", "history",
		"quota status " + filesystem, "quota enable " + filesystem, "relocate containers " + to,
		"monitor status", "monitor newrelic install", "report", "logs",
		"storage prepare " + b.Nodes.Path(ip, "/mnt/data") + " --device /dev/vdf --node " + ip,
		"role add router --node " + ip, "role remove dea --node " + ip, "os reboot --all", "start dea", "ssh setup",
	}
	for _, text := range append(examplesOfTheRest(t, texts, exempt), texts...) {
		if text == "ssh setup" {
			opstest.Must(t, b.Nodes.Update(func(s *node.State) { s.Nodes[b.Nodes.Core].Trust = false }))
			clear(known)
		}
		if text == "start dea" {
			opstest.Must(t, b.Nodes.SetRole(ip, "dea", "STOPPED"))
			clear(known)
		}
		req, op := opstest.Parse(t, text)
		b.Cluster.History.Machines = nil
		if op.Name == "undrain" {
			b.Cluster.History.Machines = map[string]machine.Record{ip: {Items: []machine.Item{{Kind: machine.Drained}}}}
		}
		plan, seen := b.PlanAndVerify(t, known, text)
		if len(plan.Steps) == 0 {
			t.Errorf("%s has no steps: %s %+v", text, plan.Nothing, plan.Findings)
			continue
		}
		first := plan.Steps[0]
		for _, mend := range []string{"splice the wire", ""} {
			rs := append(model.Results{{Key: first.Key, Node: first.Node, Trouble: "the wire is cut", Fix: model.Advice{Text: mend}}}, seen...)
			v := verdicts.Conclude(op, req, b.Cluster, plan, rs)
			said := v.Summary
			if !strings.Contains(said, "wire is cut") {
				said += v.Report
			}
			if n := strings.Count(said, "wire is cut"); v.Outcome == model.Succeeded || n != 1 {
				t.Errorf("%s: %s, said %d times: %s\n%s", text, v.Outcome, n, v.Summary, v.Report)
			}
			if mend != "" != strings.Contains(v.Next.Text, "Splice the wire.") || strings.Contains(v.Next.Text, "login user can read") || v.Next.Text == "" {
				t.Errorf("%s, mend %q: next: %s", text, mend, v.Next.Text)
			}
		}
	}
}

// examplesOfTheRest returns the example of each operation that is neither exempt nor among the commands. A new operation is
// thus tried without being named here.
func examplesOfTheRest(t *testing.T, commands []string, exempt map[string]bool) (examples []string) {
	t.Helper()
	named := map[string]bool{}
	for _, command := range commands {
		_, op := opstest.Parse(t, command)
		named[op.Name] = true
	}
	for _, op := range ops.Operations {
		if !op.Builtin && !exempt[op.Name] && !named[op.Name] {
			examples = append(examples, op.Example)
		}
	}
	return examples
}
