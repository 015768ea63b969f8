package ops_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

// answer is what a fake kato prints, and its exit status.
type answer struct {
	out  string
	exit int
}

// kato answers by command line, and fails the test on a command that it does
// not know. A list of processes that it does not know has no kato in it.
type replies map[string]answer

func (k replies) run(t *testing.T, s model.Step) model.Result {
	t.Helper()
	line := s.Node + "$ " + strings.Join(s.Command(), " ")
	a, ok := k[line]
	switch {
	case ok:
	case strings.HasSuffix(line, psWords):
		a, ok = answer{out: idle}, true
	case strings.HasSuffix(line, "$ date -u +%Y-%m-%dT%H:%M:%S.%NZ"):
		a, ok = answer{out: "2026-11-23T03:30:00Z\n"}, true
	case s.Key == "log", s.Key == "supervised", s.Key == "patch-locations", s.Key == "patches-all-after": // sources that this node doesn't have
		a, ok = answer{exit: 1}, true
	case line == "core$ kato node list":
		a, ok = answer{out: nodeList}, true
	}
	if !ok {
		t.Errorf("unexpected command in %q: %s", s.Name, line)
	}
	return model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Exit: a.exit, Output: []byte(a.out)}
}

// with returns a kato with some other answers.
func (k replies) with(other replies) replies {
	out := replies{}
	for line, a := range k {
		out[line] = a
	}
	for line, a := range other {
		out[line] = a
	}
	return out
}

// drive runs a command from its words to its verdict. before answers the
// checks and the steps, after answers the verification.
func drive(t *testing.T, c model.Cluster, text string, before, after replies) (model.Plan, model.Verdict, error) {
	t.Helper()
	d, err := begin(t, c, text, before)
	if err != nil || !d.ran {
		return d.plan, model.Verdict{}, err
	}
	return d.plan, d.judge(t, after), nil
}

// driven is a command whose steps, if it has any, were run.
type driven struct {
	op   model.Operation
	req  model.Request
	c    model.Cluster
	plan model.Plan
	rs   model.Results
	ran  bool // false if the plan is stopped or there is nothing to do
}

// begin runs a command from its words to the end of its steps.
func begin(t *testing.T, c model.Cluster, text string, answers replies) (driven, error) {
	t.Helper()
	req, err := grammar.Parse(text, ops.Operations)
	if err != nil {
		t.Fatal(err)
	}
	op, _ := ops.Operations.Find(req.Operation)
	var rs model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, c)
		if err != nil {
			return driven{}, err
		}
		for _, s := range steps {
			rs = append(rs, answers.run(t, s))
		}
	}
	plan, err := op.Plan(req, c, rs)
	if err != nil {
		return driven{}, err
	}
	for _, f := range plan.Findings {
		staysInScope(t, req, f.Fix)
	}
	if _, stopped := plan.Stopped(); stopped || plan.Nothing != "" {
		if len(plan.Steps) > 0 {
			t.Errorf("%s: stopped or nothing to do, with steps: %v", text, plan.Steps)
		}
		return driven{plan: plan}, nil
	}
	failed := false
	for _, s := range plan.Steps {
		if failed && !s.Always {
			continue
		}
		r := answers.run(t, s)
		rs = append(rs, r)
		failed = failed || !r.OK() && !s.Tolerate
	}
	return driven{op, req, c, plan, rs, true}, nil
}

// judge verifies what the steps did.
func (d driven) judge(t *testing.T, after replies) model.Verdict {
	t.Helper()
	rs := slices.Clone(d.rs)
	for _, s := range d.plan.Verify {
		rs = append(rs, after.run(t, s))
	}
	v := d.op.Judge(d.req, d.c, d.plan, rs)
	checkOffers(t, v)
	staysInScope(t, d.req, v.Next)
	return v
}

// checkOffers fails unless every command that a verdict offers can be
// requested as it is, is named in Next, and destroys nothing.
func checkOffers(t *testing.T, v model.Verdict) {
	t.Helper()
	checkAdvice(t, v.Next)
	if len(v.Next.Offers) > model.MaxOffers {
		t.Errorf("%d offers: %q", len(v.Next.Offers), v.Next.Offers)
	}
	for _, command := range v.Next.Offers {
		req, err := grammar.Parse(command, ops.Operations)
		if err != nil {
			t.Errorf("%q is offered: %v", command, err)
			continue
		}
		op, _ := ops.Operations.Find(req.Operation)
		if req.Cluster == "" || op.Effect(req) == model.Destroy {
			t.Errorf("%q is offered; next: %s", command, v.Next.Text)
		}
	}
}

// running is the status of testCluster with all roles running.
const running = "Node 10.0.0.10\n  base RUNNING\n  controller RUNNING\n  primary RUNNING\n  router RUNNING\n" +
	"Node 10.0.0.11\n  base RUNNING\n  filesystem RUNNING\n  mysql RUNNING\n  postgresql RUNNING\n  redis RUNNING\n" +
	"Node 10.0.0.12\n  base RUNNING\n  dea RUNNING\nNode 10.0.0.13\n  base RUNNING\n  dea RUNNING\n"

// nodeList is the list of nodes of testCluster.
const nodeList = "10.0.0.10 base controller primary router\n10.0.0.11 base filesystem mysql postgresql redis\n10.0.0.12 base dea\n10.0.0.13 base dea\n"

// psWords is the probe of kato's processes, and exporting is a job that alsbot
// did not start.
const (
	psWords   = "$ ps -e -ww -o pid= -o args="
	exporting = " 4712 ruby /home/helion/bin/kato data export --cluster /mnt/x.tgz\n"
)

const noPatches = "No updates available to be installed.\n"

const clusterPatches = "  2 updates are available for 3.4.2.\n\n" +
	"      dea-memory: Fix the memory report\n          patch id: 1\n          roles affected: dea\n          installed on: none\n          to be installed on: 10.0.0.12, 10.0.0.13\n\n" +
	"      router-fix: Fix the router\n          patch id: 2\n          roles affected: router\n          installed on: none\n          to be installed on: 10.0.0.10\n"

const deaLeft = "  1 update is available for 3.4.2.\n\n" +
	"      dea-memory: Fix the memory report\n          patch id: 1\n          roles affected: dea\n          installed on: 10.0.0.12\n          to be installed on: 10.0.0.13\n"

const allInstalled = "  0 updates are available for 3.4.2.\n\n" +
	"      dea-memory: Fix the memory report\n          patch id: 1\n          roles affected: dea\n          installed on: 10.0.0.12, 10.0.0.13\n          to be installed on: none\n"

const whereInstalled = `[{"id":1,"name":"dea-memory","description":"x","severity":"required","roles":["dea"],"installed_on":["10.0.0.12","10.0.0.13"],"to_be_installed_on":[]},
{"id":2,"name":"router-fix","description":"x","severity":"required","roles":["router"],"installed_on":["10.0.0.10"],"to_be_installed_on":[]}]`

const whereMissing = `[{"id":1,"name":"dea-memory","description":"x","severity":"required","roles":["dea"],"installed_on":[],"to_be_installed_on":["10.0.0.12","10.0.0.13"]},
{"id":2,"name":"router-fix","description":"x","severity":"required","roles":["router"],"installed_on":[],"to_be_installed_on":["10.0.0.10"]}]`

const whereLine = "core$ kato patch status --all --json --quiet"

const historyLine = "core$ kato history --json"

func fresh() replies {
	return replies{
		"core$ kato patch status":               {clusterPatches, 0},
		"core$ kato patch status --all":         {clusterPatches, 0},
		whereLine:                               {whereMissing, 0},
		historyLine:                             {started, 0},
		"core$ kato status":                     {running, 0},
		"core$ kato patch install":              {"-----> Installing\n", 0},
		"core$ kato patch install --no-restart": {"-----> Installing\n", 0},
		"core$ kato patch install dea-memory":   {"-----> Installing\n", 0},
	}
}

func patched() replies {
	return replies{"core$ kato patch status": {noPatches, 0}, "core$ kato status": {running, 0}, "core$ kato patch status --all": {allInstalled, 0}, whereLine: {whereInstalled, 0},
		historyLine: {history("kato patch install", "succeeded"), 0}}
}

func status(role string, c kato.Condition) replies {
	return replies{"core$ kato status": {strings.Replace(running, role+" RUNNING", role+" "+string(c), 1), 0}}
}

// staysInScope fails the test if an advice changes more than was requested: another node, or
// all roles instead of some.
func staysInScope(t *testing.T, req model.Request, a model.Advice) {
	t.Helper()
	for _, command := range a.Commands {
		next, err := grammar.Parse(command, ops.Operations)
		op, _ := ops.Operations.Find(next.Operation)
		if err != nil || op.Effect == nil || op.Effect(next) == model.Read || next.Dry {
			continue
		}
		takes := func(flag string) bool {
			return slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Name == flag })
		}
		if req.Has("node") && takes("node") && !next.Has("node") {
			t.Errorf("%q advises %q, which changes other nodes", req.Command(), command)
		}
		if len(req.Args) > 0 && len(next.Args) == 0 && len(op.Params) > 0 && op.Params[0].Kind == model.KindRole && !next.Has("node") {
			t.Errorf("%q advises %q, which changes all roles", req.Command(), command)
		}
	}
}
