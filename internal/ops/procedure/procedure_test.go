package procedure_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/ops/procedure"
	"alsbot/internal/ops/verdicts"
)

func dump() procedure.Procedure {
	return procedure.Procedure{
		Name: "db dump", Summary: "dump a database", Effect: model.Change, Clusters: []string{"prod"},
		Params: []model.Param{{Name: "NAME", Kind: model.KindName, Pattern: "[a-z]+"}, {Name: "NODE", Kind: model.KindIP}},
		Checks: []model.Task{{Name: "ready", On: model.Core, Run: []string{"pg_isready"}, Expect: model.Expect{Exit: 1, Match: "accepting"}, Level: model.Stop, Why: "the database must run", Fix: "start it"}},
		Steps:  []model.Task{{Name: "dump", On: "role:filesystem", Run: []string{"pg_dump", "-f", "/mnt/{NAME}-{RUN}"}}, {Name: "tidy", On: "{NODE}", Run: []string{"rm", "old"}, Always: true}},
		Verify: []model.Task{{Name: "list", On: "all", Run: []string{"pg_restore", "-l"}, Expect: model.Expect{Match: "^TABLE"}, Patience: time.Minute}},
	}
}

var dumpCluster = model.Cluster{Name: "prod", Host: "10.0.0.10", Run: "abc", Nodes: []kato.Node{{IP: "10.0.0.10", Roles: []string{"primary"}}, {IP: "10.0.0.11", Roles: []string{"filesystem"}}}}

func dumpRequest(t *testing.T, text string) (model.Operation, model.Request) {
	t.Helper()
	op := dump().Operation()
	req, err := grammar.Parse(text, model.Catalogue{op})
	if err != nil {
		t.Fatal(err)
	}
	return op, req
}

// Every command has to end as expected, with evidence of its own: anything else is
// no success.
func TestProcedureIsJudgedByWhatItExpects(t *testing.T) {
	op, req := dumpRequest(t, "db dump customers 10.0.0.11 @prod")
	checks, err := op.Checks(req, dumpCluster)
	if err != nil || len(checks) != 1 {
		t.Fatal(checks, err)
	}
	ready := checks[0].Result()
	ready.Exit, ready.Output = 1, []byte("\x1b[1maccepting\x1b[0m connections\n")
	plan, err := op.Plan(req, dumpCluster, model.Results{ready})
	if err != nil || len(plan.Findings) > 0 || len(plan.Steps) != 2 || len(plan.Verify) != 2 {
		t.Fatalf("%+v %v", plan, err)
	}
	if got := plan.Steps[0].Line() + " on " + plan.Steps[0].Node; got != "pg_dump -f /mnt/customers-abc on 10.0.0.11" {
		t.Error(got)
	}
	good := model.Results{plan.Steps[0].Result(), plan.Steps[1].Result(), plan.Verify[0].Result(), plan.Verify[1].Result()}
	for i := range plan.Verify {
		good[2+i].Output = []byte("; an archive\nTABLE customers\n")
	}
	judge := func(change func(model.Results) model.Results) model.Verdict {
		return verdicts.Conclude(op, req, dumpCluster, plan, change(append(model.Results{}, good...)))
	}
	if v := judge(func(rs model.Results) model.Results { return rs }); v.Outcome != model.Succeeded {
		t.Errorf("all is as expected: %+v", v)
	}
	for name, change := range map[string]func(model.Results) model.Results{
		"a step failed":            func(rs model.Results) model.Results { rs[0].Exit = 1; return rs },
		"a step never ran":         func(rs model.Results) model.Results { return rs[1:] },
		"the last step is missing": func(rs model.Results) model.Results { return append(rs[:1:1], rs[2:]...) },
		"a node didn't answer":     func(rs model.Results) model.Results { rs[3].Trouble = "unreachable"; return rs },
		"a node wasn't asked":      func(rs model.Results) model.Results { return rs[:3] },
		"another status":           func(rs model.Results) model.Results { rs[2].Exit = 3; return rs },
		"another output":           func(rs model.Results) model.Results { rs[2].Output = []byte("no TABLE\n"); return rs },
		"no output":                func(rs model.Results) model.Results { rs[2].Output = nil; return rs },
		"an empty line at the end": func(rs model.Results) model.Results { rs[2].Output = []byte("no\n"); return rs },
	} {
		if v := judge(change); v.Outcome == model.Succeeded || v.Summary == "" {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestProcedureSaysWhatIsMissing(t *testing.T) {
	op, req := dumpRequest(t, "db dump customers 10.0.0.11 @prod")
	plan, err := op.Plan(req, dumpCluster, nil)
	if f, stopped := plan.Stopped(); err != nil || !stopped || !strings.Contains(f.Text, "the database must run: ready on the core: it didn't run") || f.Fix.Text != "Start it." {
		t.Errorf("%+v %v", f, err)
	}
	if _, err := op.Checks(req, model.Cluster{Name: "stage"}); err == nil || err.Error() != "@stage has no command `db dump`. To see the commands that it has, type `help`." {
		t.Error(err)
	}
	for text, want := range map[string]string{
		"db dump Customers 10.0.0.11": "NAME can't be `Customers`. It has to match [a-z]+.",
		"db dump customers --all":     "has no flag --all",
		"db dump customers":           "needs NODE",
	} {
		if _, err := grammar.Parse(text, model.Catalogue{op}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// An approval binds all that decides what a procedure does and how it is judged.
func TestProcedureDigest(t *testing.T) {
	digest := func(p procedure.Procedure) string {
		op := p.Operation()
		req, err := grammar.Parse("db dump customers 10.0.0.11", model.Catalogue{op})
		if err != nil {
			t.Fatal(err)
		}
		plan, err := op.Plan(req, dumpCluster, nil)
		if err != nil {
			t.Fatal(err)
		}
		return plan.Digest()
	}
	first := digest(dump())
	if again := digest(dump()); again != first {
		t.Error("the same procedure has two digests")
	}
	for name, change := range map[string]func(*procedure.Procedure){
		"a step's argument":   func(p *procedure.Procedure) { p.Steps[0].Run[0] = "true" },
		"what is expected":    func(p *procedure.Procedure) { p.Verify[0].Expect.Match = "" },
		"a verification less": func(p *procedure.Procedure) { p.Verify = nil },
		"a tolerated step":    func(p *procedure.Procedure) { p.Steps[0].Tolerate = true },
	} {
		p := dump()
		if change(&p); digest(p) == first {
			t.Errorf("%s isn't in the digest", name)
		}
	}
}

// A step that may fail and did is told: not every step ended with status 0 then.
func TestATolerableFailureIsTold(t *testing.T) {
	t.Parallel()
	for _, verify := range [][]model.Task{nil, {{Name: "list", On: model.Core, Run: []string{"true"}}}} {
		op := procedure.Procedure{Name: "db tidy", Summary: "x", Effect: model.Change, Verify: verify,
			Steps: []model.Task{{Name: "drain", On: model.Core, Run: []string{"drain"}, Tolerate: true}, {Name: "tidy", On: model.Core, Run: []string{"tidy"}}}}.Operation()
		req := model.Request{Operation: op.Name}
		plan, err := op.Plan(req, dumpCluster, nil)
		opstest.Must(t, err)
		rs := model.Results{plan.Steps[0].Result(), plan.Steps[1].Result()}
		rs[0].Exit = 5
		for _, s := range plan.Verify {
			rs = append(rs, s.Result())
		}
		v := verdicts.Conclude(op, req, dumpCluster, plan, rs)
		if strings.Contains(v.Summary, "Every step ended with status 0") || !strings.Contains(v.Summary, "step failed: drain on the core: it ended with status 5") || !v.Concern {
			t.Errorf("%s: %s", v.Outcome, v.Summary)
		}
	}
}
