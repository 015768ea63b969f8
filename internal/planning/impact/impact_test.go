package impact_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/planning/impact"
)

// manyDEAs returns a cluster of a core and n DEAs.
func manyDEAs(n int) model.Cluster {
	c := model.Cluster{Name: "prod", Kato: "kato", Generation: model.ALS13, Nodes: []kato.Node{{IP: "10.0.0.10", Roles: []string{"base", "primary", "router"}}}}
	for i := range n {
		c.Nodes = append(c.Nodes, kato.Node{IP: fmt.Sprintf("10.0.1.%d", i+1), Roles: []string{"base", "dea"}})
	}
	return c
}

func restartDEAs(t *testing.T, c model.Cluster) model.Plan {
	t.Helper()
	req, op := opstest.Parse(t, "restart dea @prod")
	p, err := op.Plan(req, c, nil)
	opstest.Must(t, err)
	return p
}

// A fact names every node: two plans that differ in one node of many differ in
// what is shown and in their digest.
func TestFactsNameEveryNode(t *testing.T) {
	t.Parallel()
	c := manyDEAs(100)
	was := restartDEAs(t, c)
	if v := was.Facts[0].Value; strings.Contains(v, "more") || !strings.Contains(v, "10.0.1.100") {
		t.Errorf("the fact is %s", v)
	}
	c.Nodes[100].IP = "10.0.1.200"
	now := restartDEAs(t, c)
	was.Steps, now.Steps = nil, nil
	if was.Digest() == now.Digest() {
		t.Error("another node, and the same digest of the facts")
	}
}

// Maintenance mode stops no role, and everybody who wants to deploy.
func TestMaintenanceModeStopsSomething(t *testing.T) {
	t.Parallel()
	req, op := opstest.Parse(t, "maintenance on @prod")
	c := manyDEAs(1)
	checks, err := op.Checks(req, c)
	opstest.Must(t, err)
	read := checks[0].Result()
	read.Output = []byte("false\n")
	p, err := op.Plan(req, c, model.Results{read})
	opstest.Must(t, err)
	if line := impactLine(p); !strings.Contains(line, "Stops deployments") {
		t.Error(line)
	}
	p.Steps = []model.Step{{Key: "hook-before:drain"}}
	if line := impactLine(p); line != "Stops nothing, unless a hook does." {
		t.Error(line)
	}
}

func TestImpact(t *testing.T) {
	t.Parallel()
	p := restartDEAs(t, manyDEAs(3))
	i := impact.Of(p)
	if len(i.Stops) != 1 || i.Stops[0].Role != "dea" || len(i.Stops[0].Nodes) != 3 || !strings.Contains(i.Stops[0].For, "all apps are down") || !i.Known {
		t.Errorf("what stops: %+v", i)
	}
	if got := fmt.Sprint(i.Nodes); got != "[10.0.1.1 10.0.1.2 10.0.1.3]" {
		t.Errorf("nodes: %s", got)
	}
	if one := impact.Of(restartDEAs(t, manyDEAs(1))).Stops; len(one) != 1 || !strings.Contains(one[0].For, "all apps are down") {
		t.Errorf("on one node: %+v", one)
	}
	if i.Last != "" {
		t.Errorf("last time: %q", i.Last)
	}
	c := manyDEAs(3)
	c.History.Last = 4*60e9 + 12e9
	if got := impact.Of(restartDEAs(t, c)).Last; got != "It took 4 min last time." {
		t.Errorf("last time: %q", got)
	}
	p.Roles = nil
	if impact.Of(p).Known {
		t.Error("a restart of roles that nobody named counts as known")
	}
	p.Effect = model.Change
	if i := impact.Of(p); len(i.Stops) > 0 || !i.Known || fmt.Sprint(i.Nodes) != "[the core]" {
		t.Errorf("a change stops %+v", i)
	}
}

// What changes the digest changes what Whole shows: nothing is bound that an
// approver can't read.
func TestWholeShowsWhatTheDigestCovers(t *testing.T) {
	t.Parallel()
	base := func() model.Plan {
		p := restartDEAs(t, manyDEAs(30))
		p.Steps = append(p.Steps, model.Step{Key: "probe", Name: "look", Node: "10.0.1.1", Argv: []string{"sh", "-c", "echo one\necho two", "look", "a b"}})
		p.Findings = []model.Finding{{Level: model.Warn, Text: "a warning", Fix: model.Advise("Fix it.")}}
		p.Targets = []model.Target{{Node: "10.0.1.1", Addr: "10.0.1.1:22", HostKeys: []string{"SHA256:a"}, User: "helion", RunsDir: "runs", Kato: "kato"}}
		p.Backup = "b1"
		return p
	}
	was := base()
	for name, change := range map[string]func(*model.Plan){
		"operation":   func(p *model.Plan) { p.Operation = "stop" },
		"effect":      func(p *model.Plan) { p.Effect = model.Destroy },
		"fact":        func(p *model.Plan) { p.Facts[0].Value += ", 10.9.9.9" },
		"one more":    func(p *model.Plan) { p.Facts = append(p.Facts, model.Fact{Key: "x", Name: "x", Value: ""}) },
		"node":        func(p *model.Plan) { p.Steps[29].Node = "10.9.9.9" },
		"word":        func(p *model.Plan) { p.Steps[29].Argv = append(slices.Clone(p.Steps[29].Argv), "--force") },
		"blank":       func(p *model.Plan) { p.Steps[30].Argv = []string{"sh", "-c", "echo one\necho two", "look", "a", "b"} },
		"script":      func(p *model.Plan) { p.Steps[30].Argv = []string{"sh", "-c", "echo one\nrm two", "look", "a b"} },
		"bare script": func(p *model.Plan) { p.Steps[30].Argv = []string{"sh", "-c", "rm two"} },
		"secret":      func(p *model.Plan) { p.Steps[0].Secret = "monitoring.key" },
		"always":      func(p *model.Plan) { p.Steps[0].Always = true },
		"fewer":       func(p *model.Plan) { p.Steps = p.Steps[:30] },
		"order":       func(p *model.Plan) { p.Steps[0], p.Steps[1] = p.Steps[1], p.Steps[0] },
		"nothing":     func(p *model.Plan) { p.Nothing = "all run already" },
		"address":     func(p *model.Plan) { p.Targets[0].Addr = "10.9.9.9:22" },
		"host key":    func(p *model.Plan) { p.Targets[0].HostKeys = []string{"SHA256:b"} },
		"user":        func(p *model.Plan) { p.Targets[0].User = "root" },
		"run_as":      func(p *model.Plan) { p.Targets[0].RunAs = "root" },
		"via":         func(p *model.Plan) { p.Targets[0].Via = "a@b:22" },
		"runs_dir":    func(p *model.Plan) { p.Targets[0].RunsDir = "others" },
		"kato":        func(p *model.Plan) { p.Targets[0].Kato = "/tmp/kato" },
		"backup":      func(p *model.Plan) { p.Backup = "b2" },
	} {
		now := base()
		change(&now)
		if now.Digest() == was.Digest() {
			t.Errorf("%s: the digest is the same", name)
		}
		if now.Whole() == was.Whole() {
			t.Errorf("%s: what is shown is the same", name)
		}
	}
	for name, change := range map[string]func(*model.Finding){
		"level": func(f *model.Finding) { f.Level = model.Stop },
		"text":  func(f *model.Finding) { f.Text = "another" },
		"fix":   func(f *model.Finding) { f.Fix = model.Advise("Do something else.") },
	} {
		now := base()
		change(&now.Findings[0])
		if now.Whole() == was.Whole() {
			t.Errorf("a finding's %s is not shown", name)
		}
	}
}

// With another router, applications can still be reached.
func TestARoleThatOtherNodesHaveToo(t *testing.T) {
	t.Parallel()
	c := opstest.Cluster()
	c.Nodes = append(c.Nodes, kato.Node{IP: "10.0.0.14", Roles: []string{"base", "router"}})
	all := opstest.AllRunning + "Node 10.0.0.14\n  base RUNNING\n  router RUNNING\n"
	alone := strings.Replace(all, "router RUNNING", "router STOPPED", 1) // the one on the core
	for _, tt := range []struct {
		text, status string
		reached      bool
	}{{"stop router --node 10.0.0.14", all, true}, {"stop router", all, false}, {"stop router --node 10.0.0.14", alone, false}} {
		req, op := opstest.Parse(t, tt.text)
		seen := model.Results{{Key: "roles", Node: model.Core, Output: []byte(tt.status)}, {Key: "jobs", Node: model.Core,
			Output: []byte(opstest.IdleProcesses)}, {Key: "jobs", Node: "10.0.0.14", Output: []byte(opstest.IdleProcesses)}}
		plan, err := op.Plan(req, c, seen)
		opstest.Must(t, err)
		impact.AddRestart(&plan, c, seen)
		for _, said := range []string{impactLine(plan), plan.Findings[0].Text} {
			if strings.Contains(said, "no app can be reached") == tt.reached {
				t.Errorf("%s, reached %t: %s", tt.text, tt.reached, said)
			}
		}
	}
}

// Applications can move only to DEAs that run.
func TestTheLastDEAHasNoOthers(t *testing.T) {
	t.Parallel()
	alone := strings.Replace(opstest.AllRunning, "Node 10.0.0.13\n  base RUNNING\n  dea RUNNING",
		"Node 10.0.0.13\n  base RUNNING\n  dea STOPPED", 1)
	for _, tt := range []struct {
		text, status string
		others       bool
	}{
		{"stop dea --node 10.0.0.12", opstest.AllRunning, true}, {"stop dea --node 10.0.0.12", alone, false},
		{"stop dea", opstest.AllRunning, false},
		{"restart dea", opstest.AllRunning, true}, {"restart dea --node 10.0.0.12", alone, false},
		{"role remove dea --node 10.0.0.12", alone, false},
	} {
		req, op := opstest.Parse(t, tt.text)
		seen := model.Results{{Key: "roles", Node: model.Core, Output: []byte(tt.status)}, {Key: "jobs", Node: model.Core,
			Output: []byte(opstest.IdleProcesses)}, {Key: "jobs", Node: "10.0.0.12", Output: []byte(opstest.IdleProcesses)}}
		plan, err := op.Plan(req, opstest.Cluster(), seen)
		opstest.Must(t, err)
		impact.AddRestart(&plan, opstest.Cluster(), seen)
		if tt.text == "restart dea" && strings.Contains(impactLine(plan), "Other DEAs") {
			t.Errorf("DEAs that restart in turn are counted as absent: %s", impactLine(plan))
		}
		if one := tt.others && req.Has("node"); strings.Contains(impactLine(plan), "Other DEAs known to run: 1.") != one {
			t.Errorf("%s: %s", tt.text, impactLine(plan))
		}
		for _, said := range []string{impactLine(plan), plan.Findings[0].Text} {
			if strings.Contains(said, "another DEA has room") != tt.others {
				t.Errorf("%s, others %t: %s", tt.text, tt.others, said)
			}
		}
	}
}

// What an approver reads first is what most people lose, not that others lose nothing.
func TestTheGravestStandsFirst(t *testing.T) {
	t.Parallel()
	for command, first := range map[string]string{
		"stop controller dea mysql @prod":        "all apps are down",
		"stop --node 10.0.0.11 @prod":            "apps can't reach their files",
		"stop controller --node 10.0.0.10 @prod": "no one can deploy or change apps",
	} {
		req, op := opstest.Parse(t, command)
		p, err := op.Plan(req, opstest.Cluster(), nil)
		opstest.Must(t, err)
		if line := impactLine(p); !strings.Contains(line, "From then on, "+first) {
			t.Errorf("%s: %s", command, line)
		}
	}
}

func impactLine(p model.Plan) string { return impact.Line(ops.Lookup(p.ClusterKind(), p.Operation), p) }
