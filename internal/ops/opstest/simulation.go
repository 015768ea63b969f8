package opstest

import (
	"bytes"
	"log/slog"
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
)

// ForeignStyle makes the simulated kato print in its second style, if it is appended to a profile.
const ForeignStyle = "-foreign"

// Simulation is a simulated cluster and an executor that reaches it over SSH.
type Simulation struct {
	Nodes    *node.Cluster
	executor *executor.Executor
	Cluster  model.Cluster
}

// Simulate starts and surveys a simulated cluster with a profile of kato, in a package whose TestMain calls Main.
func Simulate(t *testing.T, style string) *Simulation {
	t.Helper()

	profile, isForeign := strings.CutSuffix(style, ForeignStyle)
	nodes, err := node.Start(node.Options{Dir: filepath.Join(t.TempDir(), "sim"), Profile: profile, Foreign: isForeign})
	Must(t, err)

	t.Cleanup(func() { Must(t, nodes.Close()) })

	sim := &Simulation{Nodes: nodes, executor: executor.New(slog.New(slog.DiscardHandler))}
	t.Cleanup(func() { Must(t, sim.executor.Close()) })

	sim.Cluster = model.Cluster{Name: "sim", Kato: "kato", Run: "k3v9t2", Asked: time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)}
	rs := sim.Probe(t, probe.SurveySteps("kato"))
	var findings []model.Finding
	sim.Cluster.Generation, sim.Cluster.Version, sim.Cluster.Nodes, findings = probe.ReadSurvey(rs, "")
	if string(sim.Cluster.Generation) != profile || len(sim.Cluster.Nodes) != 4 || len(findings) > 0 {
		t.Fatalf("survey: %q, %d nodes, %v", sim.Cluster.Generation, len(sim.Cluster.Nodes), findings)
	}

	return sim
}

// Run runs one step on its node.
func (sim *Simulation) Run(t *testing.T, s model.Step) model.Result {
	t.Helper()

	ip := s.Node
	if ip == model.Core {
		ip = sim.Nodes.Core
	}

	var out bytes.Buffer
	target := executor.Target{
		Name: ip, Addr: sim.Nodes.Addr(ip),
		User: sim.Nodes.User, IdentityFile: sim.Nodes.IdentityFile, KnownHosts: sim.Nodes.KnownHosts,
	}
	status, err := sim.executor.Exec(t.Context(), target, s.Command(), &out)
	r := model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Exit: status, Output: out.Bytes()}
	if err != nil {
		r.Trouble = err.Error()
	}

	return r
}

// Probe runs reads and their second sources, as the engine does.
func (sim *Simulation) Probe(t *testing.T, steps []model.Step) (rs model.Results) {
	t.Helper()

	for _, s := range steps {
		rs = append(rs, sim.Run(t, s))
	}

	for _, s := range probe.SecondSources(sim.Cluster, steps, rs) {
		rs = append(rs, sim.Run(t, s))
	}

	return rs
}

// RunSteps runs a plan's steps, after a failure only those that clean up, and appends their results to rs.
func (sim *Simulation) RunSteps(t *testing.T, req model.Request, plan model.Plan, rs model.Results) model.Results {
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

		r := sim.Run(t, s.WithFigures(ops.OperationOn(sim.Cluster.Kind, req), req, sim.Cluster, plan, rs))
		rs = append(rs, r)
		if !r.OK() && !s.Tolerate {
			broken = true
		}
	}

	return rs
}

// Do runs a command to its verdict, and returns a refusal as the plan's Nothing.
func (sim *Simulation) Do(t *testing.T, text string) (model.Plan, model.Verdict) {
	t.Helper()

	req, op := Parse(t, text)
	var rs model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, sim.Cluster)
		if err != nil {
			return model.Plan{Nothing: err.Error()}, model.Verdict{}
		}

		rs = sim.Probe(t, steps)
	}

	plan, err := op.Plan(req, sim.Cluster, rs)
	if err != nil {
		return model.Plan{Nothing: err.Error()}, model.Verdict{}
	}

	if _, stopped := plan.Stopped(); stopped || plan.Nothing != "" {
		return plan, model.Verdict{}
	}

	rs = sim.RunSteps(t, req, plan, rs)
	rs = append(rs, sim.Probe(t, probe.SecondSources(sim.Cluster, plan.Steps, rs))...)
	var v model.Verdict
	for range 300 { // roles are starting for a moment
		if v = op.Judge(req, sim.Cluster, plan, slices.Concat(rs, sim.Probe(t, plan.Verify))); v.Outcome != model.Waiting {
			break
		}
	}

	return plan, v
}

// MustSucceed runs a command, and fails the test unless it succeeds with a summary that contains the given one.
func (sim *Simulation) MustSucceed(t *testing.T, text, summary string) model.Verdict {
	t.Helper()

	plan, v := sim.Do(t, text)
	if v.Outcome != model.Succeeded || !strings.Contains(v.Summary, summary) {
		t.Errorf("%s: %s %s %+v\nnext: %s\n%s", text, v.Outcome, v.Summary+plan.Nothing, plan.Findings, v.Next.Text, v.Report)
	}

	return v
}

// PlanAndVerify plans a command and runs its verification but not its steps, with known as a cache of results.
func (sim *Simulation) PlanAndVerify(t *testing.T, known map[string]model.Result, text string) (model.Plan, model.Results) {
	t.Helper()

	ask := func(s model.Step) model.Result {
		script := s.Node + " " + strings.Join(s.Command(), " ")
		r, ok := known[script]
		if !ok {
			r = sim.Run(t, s)
			known[script] = r
		}

		r.Key, r.Step = s.Key, s.Name
		return r
	}

	req, op := Parse(t, text)
	var checked, seen model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, sim.Cluster)
		Must(t, err)

		for _, s := range steps {
			checked = append(checked, ask(s))
		}
	}

	plan, err := op.Plan(req, sim.Cluster, checked)
	Must(t, err)

	for _, s := range plan.Verify {
		seen = append(seen, ask(s))
	}

	return plan, seen
}
