package ops_test

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/planning/probe"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// These tests run operations against the simulated kato of every generation,
// over real SSH.

func TestMain(m *testing.M) {
	node.Main()
	// Shells print a warning if the machine lacks the language.
	for _, kv := range os.Environ() {
		if name, _, _ := strings.Cut(kv, "="); strings.HasPrefix(name, "LC_") || strings.HasPrefix(name, "LANG") {
			_ = os.Unsetenv(name)
		}
	}
	os.Exit(m.Run())
}

// bench is a simulated cluster and an executor that reaches it.
type bench struct {
	sim *node.Cluster
	x   *executor.Executor
	c   model.Cluster
}

// foreign, behind a profile, has its kato print in the simulator's second style.
const foreign = "-foreign"

func newBench(t *testing.T, style string) *bench {
	t.Helper()
	profile, isForeign := strings.CutSuffix(style, foreign)
	sim, err := node.Start(node.Options{Dir: filepath.Join(t.TempDir(), "sim"), Profile: profile, Foreign: isForeign})
	must(t, err)
	t.Cleanup(func() { must(t, sim.Close()) })
	b := &bench{sim: sim, x: executor.New(slog.New(slog.DiscardHandler))}
	t.Cleanup(func() { must(t, b.x.Close()) })
	b.c = model.Cluster{Name: "sim", Kato: "kato", Run: "k3v9t2", Asked: time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)}
	rs := b.probe(t, probe.SurveySteps("kato"))
	var findings []model.Finding
	b.c.Generation, b.c.Version, b.c.Nodes, findings = probe.ReadSurvey(rs, "")
	if string(b.c.Generation) != profile || len(b.c.Nodes) != 4 || len(findings) > 0 {
		t.Fatalf("survey: %q, %d nodes, %v", b.c.Generation, len(b.c.Nodes), findings)
	}
	return b
}

func (b *bench) run(t *testing.T, s model.Step) model.Result {
	t.Helper()
	ip := s.Node
	if ip == model.Core {
		ip = b.sim.Core
	}
	var out bytes.Buffer
	target := executor.Target{Name: ip, Addr: b.sim.Addr(ip), User: b.sim.User, IdentityFile: b.sim.IdentityFile, KnownHosts: b.sim.KnownHosts}
	status, err := b.x.Exec(t.Context(), target, s.Command(), &out)
	r := model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Exit: status, Output: out.Bytes()}
	if err != nil {
		r.Trouble = err.Error()
	}
	return r
}

// probe runs reads and their second sources, as the engine does.
func (b *bench) probe(t *testing.T, steps []model.Step) (rs model.Results) {
	t.Helper()
	for _, s := range steps {
		rs = append(rs, b.run(t, s))
	}
	for _, s := range probe.SecondSources(b.c, steps, rs) {
		rs = append(rs, b.run(t, s))
	}
	return rs
}

// runSteps runs a plan's steps and adds their results to others. After a failure only clean-up steps run.
func (b *bench) runSteps(t *testing.T, req model.Request, plan model.Plan, rs model.Results) model.Results {
	t.Helper()
	broken := false
	for _, s := range plan.Steps {
		if broken && !s.Always {
			continue
		}
		if s.Turn.Waits() { // The worker checks a roll's health, and sends no command for the step.
			rs = append(rs, s.Result())
			continue
		}
		r := b.run(t, s.Weighed(ops.OperationOn(b.c.Kind, req), req, b.c, rs))
		rs = append(rs, r)
		broken = broken || !r.OK() && !s.Tolerate
	}
	return rs
}

// do runs a command on the simulated cluster.
func (b *bench) do(t *testing.T, text string) (model.Plan, model.Verdict) {
	t.Helper()
	req, op := asked(t, text)
	var rs model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, b.c)
		if err != nil {
			return model.Plan{Nothing: err.Error()}, model.Verdict{}
		}
		rs = b.probe(t, steps)
	}
	plan, err := op.Plan(req, b.c, rs)
	if err != nil {
		return model.Plan{Nothing: err.Error()}, model.Verdict{}
	}
	if _, stopped := plan.Stopped(); stopped || plan.Nothing != "" {
		return plan, model.Verdict{}
	}
	rs = b.runSteps(t, req, plan, rs)
	rs = append(rs, b.probe(t, probe.SecondSources(b.c, plan.Steps, rs))...)
	var v model.Verdict
	for range 300 { // roles are starting for a moment
		if v = op.Judge(req, b.c, plan, slices.Concat(rs, b.probe(t, plan.Verify))); v.Outcome != model.Waiting {
			break
		}
	}
	return plan, v
}

// good runs a command and fails unless it succeeds with this summary.
func (b *bench) good(t *testing.T, text, summary string) model.Verdict {
	t.Helper()
	plan, v := b.do(t, text)
	if v.Outcome != model.Succeeded || !strings.Contains(v.Summary, summary) {
		t.Errorf("%s: %s %s %+v\nnext: %s\n%s", text, v.Outcome, v.Summary+plan.Nothing, plan.Findings, v.Next.Text, v.Report)
	}
	return v
}

// profiles returns the newest generation of kato, and a sample of the other generations and styles. Quick tests get only the newest.
func profiles(t *testing.T) []string {
	if !sweep.Full(t) {
		return []string{node.ALS13, node.ALS13 + foreign}
	}
	others := []string{node.ALS10, node.ALS11, node.ALS10 + foreign, node.ALS11 + foreign, node.ALS13 + foreign}
	return append([]string{node.ALS13}, sweep.Sample(t, sweep.Size{Full: 1}, others)...)
}

func TestLifeOfACluster(t *testing.T) {
	sweep.Slow(t)
	for _, style := range profiles(t) {
		t.Run(style, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, style)
			profile, isForeign := strings.CutSuffix(style, foreign)
			ifRead := func(summary string) string { // Of some foreign answers, alsbot can only show the output.
				return map[bool]string{false: summary, true: "a layout that alsbot doesn't know"}[isForeign]
			}
			b.good(t, "status", "running.")
			b.good(t, "nodes", "4 nodes.")
			b.good(t, "version", profile)
			b.good(t, "patch status", "can be installed")
			b.good(t, "patch update", "The list was fetched")
			b.good(t, "patch install --no-restart", "Still running the old code")
			b.good(t, "patch status", "No patches are waiting.")
			b.good(t, "restart dea router", "Restarted")
			b.good(t, "patch reset", "The record of installed patches is gone")
			b.good(t, "patch install", "Installed: ")
			if profile != node.ALS10 {
				b.good(t, "patch revert", "Removed: ")
				b.good(t, "patch install", "Installed: ")
			}
			b.good(t, "stop mysql", "Stopped: mysql on 10.0.0.11")
			b.good(t, "start", "running")
			archive := b.good(t, "export cluster --maintenance", "is good").Archives[0].Path
			b.good(t, "maintenance status", "off")
			if profile == node.ALS13 { // what is the same everywhere
				b.good(t, "processes", "running.")
				b.good(t, "roles mysql", "")
				b.good(t, "info --node 10.0.0.12", "")
				b.good(t, "inspect", ifRead("passed"))
				b.good(t, "history", ifRead("action"))
				b.good(t, "report", "The report is")
				b.relocate(t)
				b.quota(t)
			}
			home := b.sim.Home(b.sim.Core)
			data, err := os.ReadFile(archive)
			must(t, err)
			must(t, os.WriteFile(home+"/b.tgz", data, 0o600))
			b.good(t, "import cluster "+home+"/b.tgz", "All roles are running")
			b.good(t, "upgrade status", ifRead("No upgrade is in progress."))
			b.good(t, "upgrade node --node 10.0.0.12", "1 node is at")
			b.good(t, "upgrade cluster", "4 nodes are at")
			b.good(t, "upgrade status", ifRead("complete"))
		})
	}
}

func TestSimulatedLies(t *testing.T) {
	sweep.Slow(t)
	for _, profile := range profiles(t) {
		t.Run(profile, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, profile)
			must(t, b.sim.Fault("core-only", "yes"))
			if _, v := b.do(t, "patch install"); v.Outcome != model.Failed || !strings.Contains(v.Summary, "is not installed") {
				t.Errorf("patches on the core only: %s %s", v.Outcome, v.Summary)
			}
			must(t, b.sim.Fault("core-only", ""))
			must(t, b.sim.Fault("missing", "yes"))
			if _, v := b.do(t, "status"); v.Outcome != model.Failed || !strings.Contains(v.Summary, "not found") || !strings.Contains(v.Next.Text, "clusters[].kato") {
				t.Errorf("kato missing: %s %s", v.Outcome, v.Summary)
			}
			must(t, b.sim.Fault("missing", ""))
			must(t, b.sim.SetRole("10.0.0.12", "dea", "FATAL"))
			if _, v := b.do(t, "status"); v.Data.Roles.Down != 1 || !strings.Contains(v.Summary, "10.0.0.12: dea is ") {
				t.Errorf("a role down: %s", v.Summary)
			}
		})
	}
}

func (b *bench) relocate(t *testing.T) {
	t.Helper()
	const ip = "10.0.0.11"
	must(t, b.sim.Mount(ip, "/mnt/ebs", &node.Mount{Device: "/dev/vdb", Type: "ext4", Options: "rw"}))
	to := b.sim.Path(ip, "/mnt/ebs/services")
	must(t, os.MkdirAll(to, 0o755))
	must(t, os.WriteFile(b.sim.Path(ip, "/var/helion/services")+"/db", []byte("x"), 0o600))
	plan, v := b.do(t, "relocate services "+to)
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

func (b *bench) quota(t *testing.T) {
	t.Helper()
	const ip = "10.0.0.12"
	must(t, b.sim.Mount(ip, "/mnt/containers", &node.Mount{Device: "/dev/vdc", Type: "ext4", Options: "rw"}))
	dir := b.sim.Path(ip, "/mnt/containers")
	b.good(t, "quota enable "+dir+" --node "+ip, "set in the boot script")
	v := b.good(t, "quota status "+dir+" --node "+ip, "set in the boot script")
	if !strings.Contains(v.Report, "usrjquota=aquota.user") {
		t.Errorf("quota status:\n%s", v.Report)
	}
}
