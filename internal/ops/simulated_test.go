package ops_test

import (
	"os"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// profiles returns the newest generation of kato, and a sample of the other generations and styles. Quick tests get only the newest.
func profiles(t *testing.T) []string {
	if !sweep.Full(t) {
		return []string{node.ALS13, node.ALS13 + opstest.ForeignStyle}
	}
	others := []string{node.ALS10, node.ALS11, node.ALS10 + opstest.ForeignStyle, node.ALS11 + opstest.ForeignStyle,
		node.ALS13 + opstest.ForeignStyle}
	return append([]string{node.ALS13}, sweep.Sample(t, sweep.Size{Full: 1}, others)...)
}

func TestLifeOfACluster(t *testing.T) {
	sweep.Slow(t)
	for _, style := range profiles(t) {
		t.Run(style, func(t *testing.T) {
			t.Parallel()
			b := opstest.Simulate(t, style)
			profile, isForeign := strings.CutSuffix(style, opstest.ForeignStyle)
			ifRead := func(summary string) string { // Of some foreign answers, alsbot can only show the output.
				return map[bool]string{false: summary, true: "a layout that alsbot doesn't know"}[isForeign]
			}
			b.MustSucceed(t, "status", "running.")
			b.MustSucceed(t, "nodes", "4 nodes.")
			b.MustSucceed(t, "version", profile)
			b.MustSucceed(t, "patch status", "can be installed")
			b.MustSucceed(t, "patch update", "The list was fetched")
			b.MustSucceed(t, "patch install --no-restart", "Still running the old code")
			b.MustSucceed(t, "patch status", "No patches are waiting.")
			b.MustSucceed(t, "restart dea router", "Restarted")
			b.MustSucceed(t, "patch reset", "The record of installed patches is gone")
			b.MustSucceed(t, "patch install", "Installed: ")
			if profile != node.ALS10 {
				b.MustSucceed(t, "patch revert", "Removed: ")
				b.MustSucceed(t, "patch install", "Installed: ")
			}
			b.MustSucceed(t, "stop mysql", "Stopped: mysql on 10.0.0.11")
			b.MustSucceed(t, "start", "running")
			archive := b.MustSucceed(t, "export cluster --maintenance", "is good").Archives[0].Path
			b.MustSucceed(t, "maintenance status", "off")
			if profile == node.ALS13 { // what is the same everywhere
				b.MustSucceed(t, "processes", "running.")
				b.MustSucceed(t, "roles mysql", "")
				b.MustSucceed(t, "info --node 10.0.0.12", "")
				b.MustSucceed(t, "inspect", ifRead("passed"))
				b.MustSucceed(t, "history", ifRead("action"))
				b.MustSucceed(t, "report", "The report is")
				relocate(t, b)
				enableQuota(t, b)
			}
			home := b.Nodes.Home(b.Nodes.Core)
			data, err := os.ReadFile(archive)
			opstest.Must(t, err)
			opstest.Must(t, os.WriteFile(home+"/b.tgz", data, 0o600))
			b.MustSucceed(t, "import cluster "+home+"/b.tgz", "All roles are running")
			b.MustSucceed(t, "upgrade status", ifRead("No upgrade is in progress."))
			b.MustSucceed(t, "upgrade node --node 10.0.0.12", "1 node is at")
			b.MustSucceed(t, "upgrade cluster", "4 nodes are at")
			b.MustSucceed(t, "upgrade status", ifRead("complete"))
		})
	}
}

func TestSimulatedLies(t *testing.T) {
	sweep.Slow(t)
	for _, profile := range profiles(t) {
		t.Run(profile, func(t *testing.T) {
			t.Parallel()
			b := opstest.Simulate(t, profile)
			opstest.Must(t, b.Nodes.Fault("core-only", "yes"))
			if _, v := b.Do(t, "patch install"); v.Outcome != model.Failed || !strings.Contains(v.Summary, "is not installed") {
				t.Errorf("patches on the core only: %s %s", v.Outcome, v.Summary)
			}
			opstest.Must(t, b.Nodes.Fault("core-only", ""))
			opstest.Must(t, b.Nodes.Fault("missing", "yes"))
			if _, v := b.Do(t, "status"); v.Outcome != model.Failed || !strings.Contains(v.Summary, "not found") || !strings.Contains(v.Next.Text, "clusters[].kato") {
				t.Errorf("kato missing: %s %s", v.Outcome, v.Summary)
			}
			opstest.Must(t, b.Nodes.Fault("missing", ""))
			opstest.Must(t, b.Nodes.SetRole("10.0.0.12", "dea", "FATAL"))
			if _, v := b.Do(t, "status"); v.Data.Roles.Down != 1 || !strings.Contains(v.Summary, "10.0.0.12: dea is ") {
				t.Errorf("a role down: %s", v.Summary)
			}
		})
	}
}

func relocate(t *testing.T, b *opstest.Simulation) {
	t.Helper()
	const ip = "10.0.0.11"
	opstest.Must(t, b.Nodes.Mount(ip, "/mnt/ebs", &node.Mount{Device: "/dev/vdb", Type: "ext4", Options: "rw"}))
	to := b.Nodes.Path(ip, "/mnt/ebs/services")
	opstest.Must(t, os.MkdirAll(to, 0o755))
	opstest.Must(t, os.WriteFile(b.Nodes.Path(ip, "/var/helion/services")+"/db", []byte("x"), 0o600))
	plan, v := b.Do(t, "relocate services "+to)
	if v.Outcome != model.Succeeded {
		t.Errorf("relocate: %s %s %+v %s", v.Outcome, v.Summary, plan.Findings, plan.Nothing)
	}
	if _, err := os.Stat(to + "/db"); err != nil {
		t.Error(err)
	}
	if !strings.Contains(plan.Findings[0].Text, "quotas are off for") {
		t.Errorf("findings: %+v", plan.Findings)
	}
}

func enableQuota(t *testing.T, b *opstest.Simulation) {
	t.Helper()
	const ip = "10.0.0.12"
	opstest.Must(t, b.Nodes.Mount(ip, "/mnt/containers", &node.Mount{Device: "/dev/vdc", Type: "ext4", Options: "rw"}))
	dir := b.Nodes.Path(ip, "/mnt/containers")
	b.MustSucceed(t, "quota enable "+dir+" --node "+ip, "set in the boot script")
	v := b.MustSucceed(t, "quota status "+dir+" --node "+ip, "set in the boot script")
	if !strings.Contains(v.Report, "usrjquota=aquota.user") {
		t.Errorf("quota status:\n%s", v.Report)
	}
}
