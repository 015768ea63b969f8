package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
	"alsbot/sim/katotest"
)

// FuzzJudges answers every step of every operation with one text. The verdict
// has no invisible characters, and a failure says what to do.
func FuzzJudges(f *testing.F) {
	for _, s := range []string{katotest.PatchesA, katotest.PatchesB, katotest.PatchesC, katotest.PatchesJ, katotest.StatusText, katotest.ImportText, "10.0.0.10 base primary\n", "true\n", "3.4.2\n", "bad= 10.0.0.12\n",
		"system/disk_space      FAILED\n", "state=read\nsize=1\nfiles=1\ntar=0\nholds=mysql\n", "ssh=ok\nsudo=ok\n", "ssh=ok\n10.0.0.10 base primary\n30\t/var/helion/services/\npartly\nfree=9\n", "ssh=away\nsaid=\x1b[31mx\n", "", "\x1b[31mx\r\n", "agents=\u202enrpe\n"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, out []byte) {
		for _, op := range ops.Operations {
			if !op.Builtin {
				judged(t, op.Example, out)
			}
		}
		judged(t, "import cluster old.example.com", out)
	})
}

// judged plans and judges a command with one text as every answer.
func judged(t *testing.T, text string, out []byte) {
	t.Helper()
	req, err := grammar.Parse(text, ops.Operations)
	opstest.Must(t, err)
	op, _ := ops.Operations.Find(req.Operation)
	c := opstest.Cluster()
	answers := func(steps []model.Step) (rs model.Results) {
		for _, s := range steps {
			rs = append(rs, model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Output: out})
		}
		return rs
	}
	var rs model.Results
	if op.Checks != nil {
		steps, err := op.Checks(req, c)
		if err != nil {
			return
		}
		rs = answers(steps)
	}
	plan, err := op.Plan(req, c, rs)
	if err != nil {
		return
	}
	for _, found := range plan.Findings {
		opstest.CheckPrintable(t, found.Text)
		opstest.CheckPrintable(t, found.Fix.Text)
		opstest.CheckAdvice(t, found.Fix)
	}
	if _, stopped := plan.Stopped(); stopped || plan.Nothing != "" {
		return
	}
	v := op.Judge(req, c, plan, append(answers(plan.Steps), answers(plan.Verify)...))
	opstest.CheckPrintable(t, v.Summary)
	opstest.CheckPrintable(t, v.Next.Text)
	opstest.CheckOffers(t, v)
	opstest.CheckPrintable(t, strings.ReplaceAll(v.Report, "\n", ""))
	if v.Outcome == model.Failed && v.Next.Text == "" {
		t.Fatalf("%s failed, and nothing says what to do: %s", text, v.Summary)
	}
}
