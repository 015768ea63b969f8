package kernel_test

import (
	"strings"
	"testing"

	"alsbot/internal/kernel"
)

func TestDifferences(t *testing.T) {
	shown := kernel.Plan{
		Operation: "restart", Format: 1, Effect: kernel.Restart,
		Steps:   []kernel.Step{{Key: "restart", Node: "10.0.0.10", Argv: []string{"kato", "restart"}}},
		Facts:   []kernel.Fact{{Key: "roles", Name: "roles", Value: "router"}},
		Targets: []kernel.Target{{Node: "10.0.0.10", Addr: "10.0.0.10:22", HostKeys: []string{"SHA256:a"}, User: "helion", RunsDir: "runs", Kato: "kato"}},
		Findings: []kernel.Finding{
			{Level: kernel.Warn, Key: "roles-down", Subjects: []string{"dea", "mysql"}, Text: "dea and mysql are down"},
			{Level: kernel.Warn, Text: "a sentence"},
			{Level: kernel.Warn, Key: "free-space", Volatile: true, Text: "2 GiB is free"},
		},
		Backup: "b1",
	}
	for name, c := range map[string]struct {
		change func(p *kernel.Plan)
		says   string // "" where the approval holds
	}{
		"nothing":               {func(*kernel.Plan) {}, ""},
		"a label":               {func(p *kernel.Plan) { p.Facts[0].Name, p.Steps[0].Name = "the roles", "restart them" }, ""},
		"a better finding":      {func(p *kernel.Plan) { p.Findings = p.Findings[1:] }, ""},
		"fewer subjects":        {func(p *kernel.Plan) { p.Findings[0].Subjects = []string{"dea"} }, ""},
		"another text of a key": {func(p *kernel.Plan) { p.Findings[0].Text = "down: dea, mysql" }, ""},
		"a volatile warning":    {func(p *kernel.Plan) { p.Findings[2].Text = "1 GiB is free" }, ""},
		"a new volatile warning": {func(p *kernel.Plan) {
			p.Findings = append(p.Findings, kernel.Finding{Level: kernel.Warn, Key: "kato-busy", Volatile: true, Text: "busy"})
		}, ""},
		"a newer backup": {func(p *kernel.Plan) { p.Backup = "b2" }, ""},
		"a subject more": {func(p *kernel.Plan) { p.Findings[0].Subjects = append(p.Findings[0].Subjects, "router") }, "new: dea and mysql"},
		"another finding": {func(p *kernel.Plan) {
			p.Findings = append(p.Findings, kernel.Finding{Level: kernel.Warn, Text: "they are not turned on"})
		}, "they are not turned on"},
		"a worse level":             {func(p *kernel.Plan) { p.Findings[1].Level = kernel.Stop }, "a sentence"},
		"a volatile one that stops": {func(p *kernel.Plan) { p.Findings[2].Level = kernel.Stop }, "2 GiB is free"},
		"no backup any more":        {func(p *kernel.Plan) { p.Backup = "" }, "last verified backup was run b1"},
		"a fact":                    {func(p *kernel.Plan) { p.Facts[0].Value = "dea" }, "roles now include dea; roles no longer include router"},
		"a fact less":               {func(p *kernel.Plan) { p.Facts = nil }, "roles no longer include router"},
		"an argument":               {func(p *kernel.Plan) { p.Steps[0].Argv = []string{"kato", "stop"} }, "the commands or nodes differ"},
		"a node":                    {func(p *kernel.Plan) { p.Steps[0].Node = "10.0.0.11" }, "the commands or nodes differ"},
		"an address":                {func(p *kernel.Plan) { p.Targets[0].Addr = "10.9.9.9:22" }, "the address of 10.0.0.10 was 10.0.0.10:22, is now 10.9.9.9:22"},
		"a host key":                {func(p *kernel.Plan) { p.Targets[0].HostKeys = []string{"SHA256:b"} }, "the host key of"},
		"a user":                    {func(p *kernel.Plan) { p.Targets[0].User = "root" }, "user of"},
		"run_as":                    {func(p *kernel.Plan) { p.Targets[0].RunAs = "root" }, "run_as of"},
		"a bastion":                 {func(p *kernel.Plan) { p.Targets[0].Via = "a@b:22" }, "via of"},
		"a directory":               {func(p *kernel.Plan) { p.Targets[0].RunsDir = "others" }, "runs_dir of"},
		"a kato":                    {func(p *kernel.Plan) { p.Targets[0].Kato = "/tmp/kato" }, "kato of"},
		"a secret":                  {func(p *kernel.Plan) { p.Steps[0].Secret = "x" }, "the commands or nodes differ"},
		"nothing to do any more":    {func(p *kernel.Plan) { p.Nothing = "all is done" }, "all is done"},
	} {
		now := clonePlan(shown)
		c.change(&now)
		diff := strings.Join(kernel.Differences(shown, now), "; ")
		if c.says == "" && diff != "" || !strings.Contains(diff, c.says) {
			t.Errorf("%s: %q, not %q", name, diff, c.says)
		}
	}
}

// A newer version may find and say more than the one that made the shown plan. Other commands,
// other nodes and what both know differently are differences.
func TestDifferencesFromAnEarlierVersion(t *testing.T) {
	shown := kernel.Plan{Operation: "restart", Effect: kernel.Restart,
		Steps: []kernel.Step{{Name: "restart", Node: "10.0.0.10", Argv: []string{"kato", "restart"}}},
		Facts: []kernel.Fact{{Name: "roles", Value: "router"}, {Name: "a fact of that time", Value: "1"}}}
	now := shown
	now.Format, now.Version = 1, "2"
	now.Findings = []kernel.Finding{{Level: kernel.Warn, Text: "a sentence"}}
	now.Facts = []kernel.Fact{{Key: "roles", Name: "the roles", Value: "router"}, {Key: "new", Name: "new", Value: "2"}}
	if diff := kernel.Differences(shown, now); len(diff) > 0 {
		t.Errorf("%q", diff)
	}
	now.Facts = []kernel.Fact{{Key: "roles", Name: "the roles", Value: "dea"}}
	now.Steps = []kernel.Step{{Name: "restart", Node: "10.0.0.11", Argv: []string{"kato", "restart"}}}
	if diff := strings.Join(kernel.Differences(shown, now), "; "); diff != "the roles now include dea; the roles no longer include router" {
		t.Errorf("%q", diff)
	}
}

func clonePlan(p kernel.Plan) kernel.Plan {
	p.Steps = append([]kernel.Step{}, p.Steps...)
	p.Facts = append([]kernel.Fact{}, p.Facts...)
	p.Targets = append([]kernel.Target{}, p.Targets...)
	p.Findings = append([]kernel.Finding{}, p.Findings...)
	p.Findings[0].Subjects = append([]string{}, p.Findings[0].Subjects...)
	return p
}
