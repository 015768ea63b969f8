package ops_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/ops/verdicts"
	"alsbot/internal/planning/probe"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// No change may end as succeeded without its effect, or as failed with it, whichever of its sources can't be read. Each
// change runs on the simulated cluster three times: kato pretends, pretends and logs success, and then does the work. The simulator's
// own state tells whether the effect is there. Each run is then judged again for each source, with that source's answer spoiled.

// change is a command, and how the simulator's state shows its effect.
type change struct {
	text   string
	effect func(before, after *node.State) bool
	// prepare makes the cluster ready for it; nil if it is.
	prepare func(t *testing.T, b *opstest.Simulation)
	// fault is the kato command that pretends; "" stands for the text.
	fault string
	// onRecord is true if only kato's log and history show the effect.
	onRecord bool
}

// The ways in which kato behaves. The two lies are values of the simulator's fault "pretend".
const (
	quietLie  = "yes"
	loggedLie = "logged"
	honest    = ""
)

func patchedOn(name, ip string, want bool) func(_, after *node.State) bool {
	return func(_, s *node.State) bool {
		i := slices.IndexFunc(s.Patches, func(p *node.Patch) bool { return p.Name == name })
		return slices.Contains(s.Patches[i].Installed, ip) == want
	}
}

func restartedOn(role, ip string) func(before, after *node.State) bool {
	return func(a, b *node.State) bool {
		return b.Nodes[ip].Roles[role].Restarts > a.Nodes[ip].Roles[role].Restarts
	}
}

func roleIs(role, ip, want string) func(_, after *node.State) bool {
	return func(_, s *node.State) bool {
		r := s.Nodes[ip].Roles[role]
		return r == nil && want == "" || r != nil && r.State == want
	}
}

func modeIs(want bool) func(_, after *node.State) bool {
	return func(_, s *node.State) bool {
		return s.Config["cloud_controller_ng"].(map[string]any)["maintenance_mode"] == want
	}
}

func upgradedOn(ip string) func(before, after *node.State) bool {
	return func(a, b *node.State) bool { return a.Nodes[ip].Version != b.Nodes[ip].Version }
}

func recorded(a, b *node.State) bool { return len(b.History) > len(a.History) }

// scripted stands for the fault of a change that alsbot makes with scripts: they end with 0 without having run.
const scripted = "scripts"

// scriptedChanges returns the changes that alsbot makes on nodes without kato.
func scriptedChanges(t *testing.T, b *opstest.Simulation) []change {
	const dea = "10.0.0.12"
	opstest.Must(t, b.Nodes.Mount(dea, "/mnt/containers", &node.Mount{Device: "/dev/vdc", Type: "ext4", Options: "rw"}))
	opstest.Must(t, b.Nodes.AddDevice(dea, "/dev/vdf", node.Device{Size: 1 << 40}))
	quotaAt := func(dir string) func(_, after *node.State) bool {
		return func(_, s *node.State) bool {
			m := s.Nodes[dea].Mounts[b.Nodes.Path(dea, dir)]
			return m != nil && m.Quota
		}
	}
	accepted := func(_, _ *node.State) bool {
		_, err := os.Stat(b.Nodes.Home(dea) + "/.ssh/authorized_keys")
		return err == nil
	}
	return []change{
		{text: "quota enable " + b.Nodes.Path(dea, "/mnt/containers") + " --node " + dea, fault: scripted, effect: quotaAt("/mnt/containers")},
		{text: "storage prepare " + b.Nodes.Path(dea, "/mnt/data") + " --device /dev/vdf --node " + dea, fault: scripted,
			effect: quotaAt("/mnt/data")},
		{text: "ssh setup", fault: scripted, effect: accepted, prepare: func(t *testing.T, b *opstest.Simulation) {
			opstest.Must(t, b.Nodes.Update(func(s *node.State) { s.Nodes[b.Nodes.Core].Trust = false }))
			b.MustSucceed(t, "ssh setup", "the core has a key")
		}},
	}
}

// systemPatch returns an update of the operating system that needs no reboot.
func systemPatch(t *testing.T, b *opstest.Simulation) change {
	const dea = "10.0.0.13"
	return change{text: "os patch openssl --no-reboot --node " + dea, fault: scripted, effect: func(_, _ *node.State) bool {
		all, err := b.Nodes.Packages(dea)
		opstest.Must(t, err)
		return slices.ContainsFunc(all, func(p node.Package) bool { return p.Name == "openssl" && p.Installed == p.Candidate })
	}}
}

// changes returns every change that kato makes, in an order in which each has something to do.
func changes(b *opstest.Simulation) []change {
	const core, data, dea, fix = "10.0.0.10", "10.0.0.11", "10.0.0.12", "dea-memory-usage-reporting"
	archive := b.Nodes.Home(core) + "/b.tgz"
	imported := func(a, b *node.State) bool { return b.Data.Imports > a.Data.Imports }
	exported := func(a, b *node.State) bool { return b.Exports > a.Exports }
	all := []change{
		{text: "patch update", effect: recorded, onRecord: true},
		{text: "patch install --only-this-node --node " + dea, fault: "patch", effect: patchedOn(fix, dea, true)},
		{text: "patch install " + fix + " --no-restart", fault: "patch", effect: patchedOn(fix, "10.0.0.13", true)},
		{text: "patch install", effect: patchedOn("vsphere-autoscaling-fix", core, true)},
		{text: "patch reinstall " + fix, effect: restartedOn("dea", dea)},
		{text: "patch revert " + fix + " --node " + dea + " --no-restart", fault: "patch", effect: patchedOn(fix, dea, false)},
		{text: "patch revert vsphere-autoscaling-fix", effect: patchedOn("vsphere-autoscaling-fix", core, false)},
		{text: "patch install " + fix + " --node " + dea, fault: "patch", effect: patchedOn(fix, dea, true)},
		{text: "patch reset", effect: patchedOn(fix, dea, false)},
		{text: "restart dea", effect: restartedOn("dea", "10.0.0.13")},
		{text: "restart mysql", effect: restartedOn("mysql", data), onRecord: true, prepare: func(t *testing.T, b *opstest.Simulation) {
			opstest.Must(t, b.Nodes.Fault("exit@"+data, "1:ps axeww"))
		}},
		{text: "stop mysql", prepare: func(t *testing.T, b *opstest.Simulation) { opstest.Must(t, b.Nodes.Fault("exit@"+data, "")) },
			effect: roleIs("mysql", data, "STOPPED")},
		{text: "start mysql", effect: roleIs("mysql", data, "RUNNING")},
		{text: "role add router --node " + dea, effect: roleIs("router", dea, "RUNNING")},
		{text: "role remove router --node " + dea, effect: roleIs("router", dea, ""), prepare: resurvey},
		{text: "maintenance on", fault: "config set", effect: modeIs(true), prepare: resurvey},
		{text: "maintenance off", fault: "config set", effect: modeIs(false)},
		{text: "export cluster --maintenance", fault: "data", effect: exported},
		{text: "export node", fault: "data", effect: exported},
		{text: "import cluster " + archive, fault: "data", effect: imported, onRecord: true, prepare: func(t *testing.T, b *opstest.Simulation) {
			b.Cluster.Run += "x"
			opstest.Must(t, os.Rename(b.MustSucceed(t, "export cluster", "is good").Archives[0].Path, archive))
		}},
		{text: "import node " + archive, fault: "data", effect: imported, onRecord: true},
		{text: "upgrade node --node " + dea, fault: "node upgrade --node", effect: upgradedOn(dea)},
		{text: "upgrade cluster", fault: "node upgrade", effect: upgradedOn(core)},
	}
	for what, ip := range map[string]string{"services": data, "droplets": core, "containers": dea} {
		to := b.Nodes.Path(ip, "/mnt/ebs/"+what)
		all = append(all, change{text: "relocate " + what + " " + to + " --node " + ip, fault: "relocate",
			effect: func(_, s *node.State) bool { return s.Nodes[ip].Locations[what] != "" },
			prepare: func(t *testing.T, b *opstest.Simulation) {
				opstest.Must(t, b.Nodes.Mount(ip, "/mnt/ebs", &node.Mount{Device: "/dev/vdb", Type: "ext4", Options: "rw"}))
				opstest.Must(t, os.MkdirAll(to, 0o755))
				opstest.Must(t, os.WriteFile(b.Nodes.Path(ip, "/var/helion/"+what)+"/db", []byte("x"), 0o600))
			}})
	}
	return slices.DeleteFunc(all, func(c change) bool { // ALS 1.0 has neither revert nor --node for patches.
		return b.Cluster.Generation == model.ALS10 && (strings.HasPrefix(c.text, "patch revert") || strings.HasSuffix(c.text, fix+" --node "+dea))
	})
}

// notTried are the changes that this test leaves out. Those of backups have no source but the step that makes the change, and
// the others are judged by the same code as an import and as the scripted changes. A reboot is proved by the worker, which waits
// for a new boot ID, so no judge has a source for it.
// The worker also makes the health check of `undrain`, whose steps are the config's.
// test/system/databases lets the programs lie that back up plain hosts, and test/simulated/undo lets apt lie in an undo.
// The updates of stacks need Docker, and test/system/stacks judges them by their hosts.
var notTried = []string{"backups fetch", "backups put", "backups prune", "backups verify", "backups rehearse", "monitor newrelic install",
	"os reboot", "undrain", "backups take", "backups restore", "os undo", "stacks update", "stacks undo"}

func resurvey(t *testing.T, b *opstest.Simulation) {
	_, _, b.Cluster.Nodes, _ = probe.ReadSurvey(b.Probe(t, probe.SurveySteps("kato")), "")
}

// spoilings are the ways in which a source can't be read.
var spoilings = map[string]func(*model.Result){
	"fails": func(r *model.Result) {
		r.Exit, r.Output = 1, []byte("Error connecting to Redis on 127.0.0.1:7474 (ECONNREFUSED)\n")
	},
	"is silent":  func(r *model.Result) { r.Exit, r.Output = 0, nil },
	"is strange": func(r *model.Result) { r.Exit, r.Output = 0, []byte("lorem 12 ipsum\n\tdolor: sit\n") },
	"times out":  func(r *model.Result) { r.Exit, r.Output, r.Trouble = 0, nil, "it didn't end within 2m0s" },
}

// reading has the answers of some probes and of all their second sources, by key and node.
type reading struct {
	b       *opstest.Simulation
	answers map[string]model.Result
}

func readAll(t *testing.T, b *opstest.Simulation, steps []model.Step) reading {
	t.Helper()
	r := reading{b, map[string]model.Result{}}
	var silent model.Results
	for _, s := range steps {
		silent = append(silent, s.Result())
	}
	for _, s := range slices.Concat(steps, probe.SecondSources(b.Cluster, steps, silent)) {
		r.answers[s.Key+"@"+s.Node] = b.Run(t, s)
	}
	return r
}

// results returns what the engine would get for some steps if one source were spoiled.
func (r reading) results(steps []model.Step, source string, spoil func(*model.Result)) (rs model.Results) {
	add := func(steps []model.Step) {
		for _, s := range steps {
			answer := r.answers[s.Key+"@"+s.Node]
			if s.Key == source {
				spoil(&answer)
			}
			rs = append(rs, answer)
		}
	}
	add(steps)
	add(probe.SecondSources(r.b.Cluster, steps, rs))
	return rs
}

func (r reading) sources() (keys []string) {
	for _, answer := range r.answers {
		keys = append(keys, answer.Key)
	}
	return keys
}

// readsAmong returns the steps of a plan that only read, and after whose failure the plan goes on.
func readsAmong(steps []model.Step) (keys []string) {
	for _, s := range steps {
		if s.Repeatable && s.Tolerate {
			keys = append(keys, s.Key)
		}
	}
	return keys
}

func spoiled(rs model.Results, source string, spoil func(*model.Result)) model.Results {
	rs = slices.Clone(rs)
	for i := range rs {
		if rs[i].Key == source {
			spoil(&rs[i])
		}
	}
	return rs
}

// tryChange runs a change once, and judges it with each source spoiled in each way. It returns how many verdicts it saw.
func tryChange(t *testing.T, b *opstest.Simulation, c change, lie string) (judged int) {
	t.Helper()
	works := lie == honest
	req, op := opstest.Parse(t, c.text)
	checks, err := op.Checks(req, b.Cluster)
	opstest.Must(t, err)
	before := readAll(t, b, checks)
	plan, err := op.Plan(req, b.Cluster, before.results(checks, "", nil))
	if _, stopped := plan.Stopped(); err != nil || stopped || len(plan.Steps) == 0 {
		t.Fatalf("%s: %v %s %+v", c.text, err, plan.Nothing, plan.Findings)
	}
	was, _ := b.Nodes.State()
	var ran model.Results
	if c.fault == scripted && !works {
		for _, s := range plan.Steps {
			ran = append(ran, s.Result())
		}
	} else {
		ran = b.RunSteps(t, req, plan, nil)
	}
	is, _ := b.Nodes.State()
	if c.effect(was, is) != works {
		t.Fatalf("%s: the effect is there: %t", c.text, !works)
	}
	after := readAll(t, b, plan.Verify)
	planned := before.sources() // No other source can change the plan.
	sources := slices.Concat([]string{""}, planned, after.sources(), readsAmong(plan.Steps))
	slices.Sort(sources)
	for _, source := range slices.Compact(sources) {
		// Without the history, nothing tells a false line in kato's log from a true one.
		if lie == loggedLie && c.onRecord && strings.HasPrefix(source, "history") {
			continue
		}
		for how, spoil := range spoilings {
			p, err := plan, error(nil)
			if slices.Contains(planned, source) {
				p, err = op.Plan(req, b.Cluster, before.results(checks, source, spoil))
			}
			if _, stopped := p.Stopped(); err != nil || stopped || !model.SameCommands(p, plan) {
				if p.Nothing != "" {
					t.Errorf("%s, when %s %s: nothing to do: %s", c.text, source, how, p.Nothing)
				}
				continue // The run that was made here wouldn't have started.
			}
			judged++
			v := verdicts.Conclude(op, req, b.Cluster, p, slices.Concat(spoiled(ran, source, spoil), after.results(p.Verify, source, spoil)))
			if problem := falseResult(v, works, source); problem != "" {
				t.Errorf("%s, lie %q, when %q %s: %s: %s: %s\nnext: %s", c.text, lie, source, how, problem, v.Outcome, v.Summary, v.Next.Text)
			}
		}
	}
	return judged
}

// dispensable are the sources for which another one always stands in.
var dispensable = []string{"", "clock", "history", "history-after", "supervised", "supervised-after"}

func falseResult(v model.Verdict, works bool, source string) string {
	failed := v.Outcome == model.Failed || v.Outcome == model.Waiting && !v.Unseen
	advises := func(command string) bool {
		return slices.ContainsFunc(v.Next.Offers, func(offer string) bool { return strings.HasPrefix(offer, command) })
	}
	switch {
	case !works && v.Outcome == model.Succeeded:
		return "a success without the effect"
	case works && failed:
		return "a failure with the effect"
	case works && v.Outcome != model.Succeeded && slices.Contains(dispensable, source):
		return "not confirmed, although other sources prove it"
	case v.Outcome == model.Unconfirmed && (advises("restart") || strings.Contains(v.Next.Text, "import again")):
		return "advises a restart or an import for what can't be known"
	}
	return ""
}

func TestNoFalseResult(t *testing.T) {
	sweep.Slow(t)
	styles := []string{node.ALS13 + opstest.ForeignStyle, node.ALS10 + opstest.ForeignStyle, node.ALS11}
	if !sweep.Whole() { // The first style has every operation.
		styles = styles[:1]
	}
	for _, style := range styles {
		t.Run(style, func(t *testing.T) {
			t.Parallel()
			b := opstest.Simulate(t, style)
			tried, judged := slices.Clone(notTried), 0
			for i, c := range slices.Concat(changes(b), scriptedChanges(t, b), []change{systemPatch(t, b)}) {
				if c.prepare != nil {
					c.prepare(t, b)
				}
				req, _ := opstest.Parse(t, c.text)
				tried = append(tried, req.Operation)
				if c.fault == "" {
					c.fault = req.Operation
				}
				for _, lie := range []string{quietLie, loggedLie, honest} {
					if lie == loggedLie && c.fault == scripted {
						continue
					}
					b.Cluster.Run = fmt.Sprintf("r%d%s", i, lie)
					fault := ""
					if lie != honest {
						fault = lie + ":" + c.fault
					}
					opstest.Must(t, b.Nodes.Fault("pretend", fault))
					judged += tryChange(t, b, c, lie)
				}
			}
			for _, op := range ops.Operations {
				changing := !op.Builtin && op.Effect(model.Request{}) != model.Read
				if changing && !slices.Contains(tried, op.Name) && b.Cluster.Generation != model.ALS10 {
					t.Errorf("%s is not tried", op.Name)
				}
			}
			t.Logf("%d verdicts", judged)
		})
	}
}
