package view_test

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"alsbot/bot/bottest"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/workspace"
)

// However long a plan is, the message shows what matters most and counts the rest.
func TestBigRequestShowsWhatMatters(t *testing.T) {
	t.Parallel()
	r, a := bottest.BigRequest(t)
	for _, votes := range []int{0, 1, 20} {
		a.Quorum, a.Votes = votes+1, nil
		for range votes {
			a.Votes = append(a.Votes, runs.Vote{By: runs.Principal{Source: runs.FromLocal, ID: strings.Repeat("x", 60)}, At: asked})
		}
		_, blocks, plain := parts(render.Approval(r, a))
		raw, err := json.Marshal(blocks)
		if err != nil {
			t.Fatal(err)
		}
		for _, err := range workspace.Validate(raw) {
			t.Errorf("Slack would refuse it: %v", err)
		}
		shown := string(raw)
		last := 0
		for _, want := range []string{"While this runs, no app can be reached: no other router runs.", "Restarts dea and router on 100 nodes.", "It took 41 min last time.", "patch install @prod", "THE GRAVE ONE", "warning 0:", "warning 38:",
			"router on 10.20.30.0: no app can be reached", "dea on 100 nodes, of which 10.20.30.0, ", "100 nodes", "75 patches, of which " + bottest.LongName + "0", "dea on 100 nodes", "1. run kato patch on 10.20.30.0", "more commands"} {
			at := strings.Index(shown[last:], want)
			if at < 0 {
				t.Fatalf("with %d votes the message lacks %q, or has it too early:\n%s", votes, want, plain)
			}
			last += at
		}
		if !strings.Contains(shown, `"approve"`) || !strings.Contains(shown, "run r1") { // stored by an earlier version, it counts as shown
			t.Errorf("with %d votes, buttons or small print are missing", votes)
		}
	}
}

// Hostile or huge values don't make a plan break Slack's limits.
func TestEveryPlanStaysWithinSlackLimits(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*model.Plan){
		"long names": func(p *model.Plan) { p.Facts[0].Name = strings.Repeat("n", 5000) },
		"many facts": func(p *model.Plan) {
			for range 9 {
				p.Facts = append(p.Facts, p.Facts...)
			}
		},
		"long step": func(p *model.Plan) { p.Steps[0].Argv = []string{strings.Repeat("x", 20000)} },
		"many verify": func(p *model.Plan) {
			for range 3 {
				p.Verify = append(p.Verify, p.Steps...)
			}
		},
		"many finding": func(p *model.Plan) {
			for range 5 {
				p.Findings = append(p.Findings, p.Findings...)
			}
		},
		"long nodes": func(p *model.Plan) { p.Steps[0].Node = strings.Repeat("n", 9000) },
	} {
		r, a := bottest.BigRequest(t)
		change(r.Plan)
		r.Request.Reason, r.Changed = strings.Repeat("r", 3000), strings.Repeat("c", 3000)
		a.Unshown = strings.Repeat("u", 3000)
		text, blocks, plain := parts(render.Approval(r, a))
		for _, err := range workspace.Validate(blocks) {
			t.Errorf("%s: Slack would refuse it: %v", name, err)
		}
		if !strings.Contains(plain, "on 100 nodes") || utf8.RuneCountInString(text) > 4000 {
			t.Errorf("%s: it reads\n%s", name, plain)
		}
	}
}
