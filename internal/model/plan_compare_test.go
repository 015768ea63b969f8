package model_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
)

func TestDifferences(t *testing.T) {
	shown := model.Plan{
		Operation: "restart", Format: 1, Effect: model.Restart,
		Steps:   []model.Step{{Key: "restart", Node: "10.0.0.10", Argv: []string{"kato", "restart"}}},
		Facts:   []model.Fact{{Key: "roles", Name: "roles", Value: "router"}},
		Targets: []model.Target{{Node: "10.0.0.10", Addr: "10.0.0.10:22", HostKeys: []string{"SHA256:a"}, User: "helion", RunsDir: "runs", Kato: "kato"}},
		Findings: []model.Finding{
			{Level: model.Warn, Key: "roles-down", Subjects: []string{"dea", "mysql"}, Text: "dea and mysql are down"},
			{Level: model.Warn, Text: "a sentence"},
			{Level: model.Warn, Key: "free-space", Volatile: true, Text: "2 GiB is free"},
		},
		Backup: "b1",
	}
	for name, c := range map[string]struct {
		change func(p *model.Plan)
		says   string // "" where the approval holds
	}{
		"nothing":               {func(*model.Plan) {}, ""},
		"a label":               {func(p *model.Plan) { p.Facts[0].Name, p.Steps[0].Name = "the roles", "restart them" }, ""},
		"a better finding":      {func(p *model.Plan) { p.Findings = p.Findings[1:] }, ""},
		"fewer subjects":        {func(p *model.Plan) { p.Findings[0].Subjects = []string{"dea"} }, ""},
		"another text of a key": {func(p *model.Plan) { p.Findings[0].Text = "down: dea, mysql" }, ""},
		"a volatile warning":    {func(p *model.Plan) { p.Findings[2].Text = "1 GiB is free" }, ""},
		"a new volatile warning": {func(p *model.Plan) {
			p.Findings = append(p.Findings, model.Finding{Level: model.Warn, Key: "kato-busy", Volatile: true, Text: "busy"})
		}, ""},
		"a newer backup": {func(p *model.Plan) { p.Backup = "b2" }, ""},
		"a subject more": {func(p *model.Plan) { p.Findings[0].Subjects = append(p.Findings[0].Subjects, "router") }, "new: dea and mysql"},
		"another finding": {func(p *model.Plan) {
			p.Findings = append(p.Findings, model.Finding{Level: model.Warn, Text: "they are not turned on"})
		}, "they are not turned on"},
		"a worse level":             {func(p *model.Plan) { p.Findings[1].Level = model.Stop }, "a sentence"},
		"a volatile one that stops": {func(p *model.Plan) { p.Findings[2].Level = model.Stop }, "2 GiB is free"},
		"no backup any more":        {func(p *model.Plan) { p.Backup = "" }, "last verified backup was run b1"},
		"a fact":                    {func(p *model.Plan) { p.Facts[0].Value = "dea" }, "roles now include dea; roles no longer include router"},
		"a fact less":               {func(p *model.Plan) { p.Facts = nil }, "roles no longer include router"},
		"an argument":               {func(p *model.Plan) { p.Steps[0].Argv = []string{"kato", "stop"} }, "the commands or nodes differ"},
		"a node":                    {func(p *model.Plan) { p.Steps[0].Node = "10.0.0.11" }, "the commands or nodes differ"},
		"an address":                {func(p *model.Plan) { p.Targets[0].Addr = "10.9.9.9:22" }, "the address of 10.0.0.10 was 10.0.0.10:22, is now 10.9.9.9:22"},
		"a host key":                {func(p *model.Plan) { p.Targets[0].HostKeys = []string{"SHA256:b"} }, "the host key of"},
		"a user":                    {func(p *model.Plan) { p.Targets[0].User = "root" }, "user of"},
		"run_as":                    {func(p *model.Plan) { p.Targets[0].RunAs = "root" }, "run_as of"},
		"a bastion":                 {func(p *model.Plan) { p.Targets[0].Via = "a@b:22" }, "via of"},
		"a directory":               {func(p *model.Plan) { p.Targets[0].RunsDir = "others" }, "runs_dir of"},
		"a kato":                    {func(p *model.Plan) { p.Targets[0].Kato = "/tmp/kato" }, "kato of"},
		"a secret":                  {func(p *model.Plan) { p.Steps[0].Secret = "x" }, "the commands or nodes differ"},
		"nothing to do any more":    {func(p *model.Plan) { p.Nothing = "all is done" }, "all is done"},
	} {
		now := clonePlan(shown)
		c.change(&now)
		diff := strings.Join(model.Operation{}.Differences(shown, now), "; ")
		if c.says == "" && diff != "" || !strings.Contains(diff, c.says) {
			t.Errorf("%s: %q, not %q", name, diff, c.says)
		}
	}
}

// A newer version may find and say more than the one that made the shown plan. Other commands,
// other nodes and what both know differently are differences.
func TestDifferencesFromAnEarlierVersion(t *testing.T) {
	shown := model.Plan{Operation: "restart", Effect: model.Restart,
		Steps: []model.Step{{Name: "restart", Node: "10.0.0.10", Argv: []string{"kato", "restart"}}},
		Facts: []model.Fact{{Name: "roles", Value: "router"}, {Name: "a fact of that time", Value: "1"}}}
	now := shown
	now.Format, now.Version = 1, "2"
	now.Findings = []model.Finding{{Level: model.Warn, Text: "a sentence"}}
	now.Facts = []model.Fact{{Key: "roles", Name: "the roles", Value: "router"}, {Key: "new", Name: "new", Value: "2"}}
	if diff := new(model.Operation).Differences(shown, now); len(diff) > 0 {
		t.Errorf("%q", diff)
	}
	now.Facts = []model.Fact{{Key: "roles", Name: "the roles", Value: "dea"}}
	now.Steps = []model.Step{{Name: "restart", Node: "10.0.0.11", Argv: []string{"kato", "restart"}}}
	if diff := strings.Join(model.Operation{}.Differences(shown, now), "; "); diff != "the roles now include dea; the roles no longer include router" {
		t.Errorf("%q", diff)
	}
}

func clonePlan(p model.Plan) model.Plan {
	p.Steps = append([]model.Step{}, p.Steps...)
	p.Facts = append([]model.Fact{}, p.Facts...)
	p.Targets = append([]model.Target{}, p.Targets...)
	p.Findings = append([]model.Finding{}, p.Findings...)
	p.Findings[0].Subjects = append([]string{}, p.Findings[0].Subjects...)
	return p
}
