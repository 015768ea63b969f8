package ops_test

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/ops/verdicts"
)

// storedPlan is a file of testdata/plans0: a plan that the last version
// without keys made and stored, with what the nodes answered before and after.
// The files record what that version did. No test writes them.
type storedPlan struct {
	Command string
	Digest  string
	Cluster model.Cluster
	Plan    model.Plan
	Checks  []storedResult
	Results []storedResult
	Verdict struct {
		Outcome model.Outcome
		Summary string
	}
}

type storedResult struct {
	Label, Node string
	Exit        int
	Output      string
}

// result returns the result as the engine makes it from a record: it knows the
// stored step.
func (s storedResult) result() model.Result {
	r := model.Step{Name: s.Label, Node: s.Node}.Result()
	r.Exit, r.Output = s.Exit, opstest.Success(s.Output).Output // some were recorded without the end of the last line
	return r
}

// eachStoredPlan runs a test on every stored plan. fresh is the plan that the
// same request and the same answers make now.
func eachStoredPlan(t *testing.T, test func(t *testing.T, s storedPlan, op model.Operation, req model.Request, fresh model.Plan)) {
	t.Helper()
	files, err := filepath.Glob("testdata/plans0/*.json")
	opstest.Must(t, err)
	if len(files) < 10 {
		t.Fatalf("%d stored plans", len(files))
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			var s storedPlan
			b, err := os.ReadFile(file)
			opstest.Must(t, err)
			opstest.Must(t, json.Unmarshal(b, &s))
			req, op := opstest.Parse(t, s.Command)
			var seen model.Results
			for _, c := range s.Checks {
				seen = append(seen, c.result())
			}
			home := opstest.WritableDirectory("/home/helion") // imports have looked there since
			home.Key = "put-target"
			target := opstest.WritableDirectory("/home/helion") // A restore now exports the cluster first.
			target.Key = "target"
			fresh, err := op.Plan(req, s.Cluster, slices.Concat(model.Results{target}, seen, model.Results{home}))
			opstest.Must(t, err)
			for i, step := range fresh.Steps { // a script may have changed since: then the digest changes, rightly
				if step.Argv[0] == "sh" && !anew[op.Name] {
					step.Argv[2] = s.Plan.Steps[i].Argv[2]
				}
			}
			test(t, s, op, req, fresh)
		})
	}
}

// anew lists the operations that have had other steps since. An approval of a
// stored plan is no longer valid then.
var anew = map[string]bool{"export cluster": true, "backups prune": true, "import cluster": true, "upgrade cluster": true,
	"quota enable": true, "monitor newrelic install": true}

func TestStoredPlanKeepsItsDigest(t *testing.T) {
	eachStoredPlan(t, func(t *testing.T, s storedPlan, _ model.Operation, _ model.Request, fresh model.Plan) {
		if s.Plan.Format != 0 || s.Plan.Digest() != s.Digest {
			t.Errorf("format %d: the digest was %s, and is %s", s.Plan.Format, s.Digest, s.Plan.Digest())
		}
		if fresh.Format != 2 || (fresh.DigestAs(s.Plan.Format) == s.Digest) == anew[s.Plan.Operation] {
			t.Errorf("nothing has changed on the cluster; the steps are other ones: %t; the new plan's digest in the stored plan's format is %s, was %s", anew[s.Plan.Operation], fresh.DigestAs(s.Plan.Format), s.Digest)
		}
		if fresh.Digest() == s.Digest {
			t.Error("the two formats have one digest")
		}
	})
}

// reworded has today's words for summaries of the last version without keys.
var reworded = map[string]string{
	"Moved: the new place holds data, and the node's roles run.":      "The data has moved.",
	"Maintenance mode is on, by a fresh look.":                        "Maintenance mode is on.",
	"2 patches installed, by a fresh list; all 3 affected roles run.": "Installed: dea-memory, router-fix. All 3 affected roles are running.",
	"Restarted, by kato's history; all 2 roles run.":                  "Restarted: dea on 10.0.0.12, 10.0.0.13.",
}

// Stored steps keep their keys, and a new plan of the same steps gets the recorded verdict from the recorded answers.
func TestStoredPlanIsJudgedAsBefore(t *testing.T) {
	eachStoredPlan(t, func(t *testing.T, s storedPlan, op model.Operation, req model.Request, fresh model.Plan) {
		var rs model.Results
		for _, r := range s.Results {
			rs = append(rs, r.result())
		}
		last := fresh
		if anew[s.Plan.Operation] {
			last = s.Plan
		}
		for i, step := range append(last.Steps, last.Verify...) {
			stored := append(s.Plan.Steps, s.Plan.Verify...)[i]
			if stored.Key != "" || stored.ResultKey() != step.ResultKey() {
				t.Errorf("%q has the key %q, stored it has %q", stored.Name, step.Key, stored.ResultKey())
			}
			if _, found := rs.Find(step.ResultKey(), step.Node); !found {
				t.Errorf("no result of %q", step.ResultKey())
			}
		}
		if anew[s.Plan.Operation] {
			return
		}

		v := verdicts.Conclude(op, req, s.Cluster, fresh, rs)
		if v.Outcome != s.Verdict.Outcome || v.Summary != cmp.Or(reworded[s.Verdict.Summary], s.Verdict.Summary) {
			t.Errorf("%s: %s\nwas %s: %s", v.Outcome, v.Summary, s.Verdict.Outcome, s.Verdict.Summary)
		}
	})
}

// Rewording a label voids no approval. A change of what is done does.
func TestDigestCoversKeysNotLabels(t *testing.T) {
	eachStoredPlan(t, func(t *testing.T, _ storedPlan, _ model.Operation, _ model.Request, fresh model.Plan) {
		change := func(covered bool, what string, edit func(p *model.Plan)) {
			b, err := json.Marshal(fresh)
			opstest.Must(t, err)
			var p model.Plan
			opstest.Must(t, json.Unmarshal(b, &p))
			if p.Digest() != fresh.Digest() {
				t.Fatal("a plan that was stored and loaded has another digest")
			}
			edit(&p)
			if (p.Digest() != fresh.Digest()) != covered {
				t.Errorf("%s: covered is %t", what, !covered)
			}
			if !covered && !anew[p.Operation] && p.DigestAs(0) != fresh.DigestAs(0) {
				t.Errorf("%s changes the digest in the format of earlier versions", what)
			}
		}
		change(false, "a step's label", func(p *model.Plan) { p.Steps[0].Name = "reworded" })
		change(false, "a verification's label", func(p *model.Plan) { p.Verify[0].Name = "reworded" })
		change(false, "a note", func(p *model.Plan) { p.Notes = nil })
		change(true, "a step's key", func(p *model.Plan) { p.Steps[0].Key = "other" })
		if len(fresh.Desired) > 0 {
			change(true, "what is wanted", func(p *model.Plan) { p.Desired[0].Value = "other" })
		}
		change(true, "a step's node", func(p *model.Plan) { p.Steps[0].Node = "10.9.9.9" })
		change(true, "a step's argv", func(p *model.Plan) { p.Steps[0].Argv[0] = "rm" })
		change(true, "whether a step always runs", func(p *model.Plan) { p.Steps[0].Always = !p.Steps[0].Always })
		change(true, "a step less", func(p *model.Plan) { p.Steps = p.Steps[1:] })
		change(true, "nothing to do", func(p *model.Plan) { p.Nothing = "it is done" })
		change(true, "the effect", func(p *model.Plan) { p.Effect = model.Read })
		if len(fresh.Facts) > 0 {
			change(false, "a fact's label", func(p *model.Plan) { p.Facts[0].Name = "reworded" })
			change(true, "a fact's key", func(p *model.Plan) { p.Facts[0].Key = "other" })
			change(true, "a fact's value", func(p *model.Plan) { p.Facts[0].Value += "." })
		}
	})
}
