// Package bottest has what the tests of several packages of the bot share: sample runs, and an HTTP proxy.
package bottest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

const (
	prod = "C0PROD"
	ann  = "U0ANN"
)

// Asked is when the runs of this package were requested.
var Asked = time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)

// NewRun returns a run of patch install on prod that ann requested in channel.
func NewRun(id string, state runs.State, channel string) runs.Run {
	return runs.Run{
		ID: id, Text: "patch install @prod", State: state, Effect: model.Restart, Asked: Asked,
		Request: model.Request{Operation: "patch install", Cluster: "prod"},
		By:      runs.Principal{Source: runs.FromSlack, ID: ann},
		Origin:  runs.Origin{Channel: channel},
		Digest:  "0123456789abcdef0123456789abcdef",
	}
}

// RunWithOffers returns a run that has ended and offers these commands.
func RunWithOffers(commands ...string) runs.Run {
	r := NewRun("r1", runs.Succeeded, prod)
	r.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "no role was restarted", Next: model.Advice{Text: "restart", Offers: commands}}
	r.Next = r.Verdict.Next
	return r
}

// HomeWithSchedule returns a Home tab with one schedule, which runs the command.
func HomeWithSchedule(command string) reply.Home {
	return reply.Home{
		Coming:    []report.Event{{At: time.Now(), Schedule: "nightly"}},
		Schedules: []reply.NextRun{{Name: "nightly", Command: command}},
	}
}

// LongName begins the name of each patch in BigPlan.
const LongName = "a-patch-with-a-name-as-long-as-the-vendor-makes-them-when-a-fix-is-urgent-"

// BigPlan returns a plan of 75 patches with long names, 100 nodes and 40
// findings, of which the last one stops the plan.
func BigPlan(t *testing.T) *model.Plan {
	t.Helper()
	p := &model.Plan{Operation: "patch install", Effect: model.Restart, Format: 1}
	var patches, nodes, pairs []string
	for i := range 75 {
		patches = append(patches, fmt.Sprintf("%s%d", LongName, i))
		p.Notes = append(p.Notes, fmt.Sprintf("%s%d: %s (critical)", LongName, i, strings.Repeat("what it mends ", 8)))
	}
	for i := range 100 {
		ip := fmt.Sprintf("10.20.30.%d", i)
		nodes = append(nodes, ip)
		pairs = append(pairs, "dea@"+ip)
		p.Steps = append(p.Steps, model.Step{Key: "patch:" + ip, Name: "run kato patch on " + ip, Node: model.Core,
			Argv: []string{"kato", "patch", "install", "--node", ip}})
	}
	for i := range 39 {
		p.Findings = append(p.Findings, model.Finding{Level: model.Warn, Text: fmt.Sprintf("warning %d: %s", i, strings.Repeat("w", 600)),
			Fix: model.Advise("%s", strings.Repeat("m", 200))})
	}
	p.Findings = append(p.Findings, model.Finding{Level: model.Stop, Text: "THE GRAVE ONE"})
	p.Facts = []model.Fact{
		{Key: "patches", Name: "patches", Value: strings.Join(patches, ", ")},
		{Key: "nodes", Name: "nodes", Value: strings.Join(nodes, ", ")},
		{Key: "restarting-roles", Name: "roles that restart", Value: "dea on " + strings.Join(nodes, ", ")},
	}
	restarts, err := json.Marshal(strings.Join(append([]string{"router@10.20.30.0"}, pairs...), " "))
	if err == nil {
		err = json.Unmarshal(restarts, &p.Roles)
	}
	if err != nil {
		t.Fatal(err)
	}
	p.Notes = append([]string{"It took 41 min last time."}, p.Notes...)
	return p
}

// BigRequest returns a run with BigPlan, and its open approval request.
func BigRequest(t *testing.T) (runs.Run, runs.Approval) {
	t.Helper()
	r := NewRun("r1", runs.Awaiting, prod)
	r.Plan = BigPlan(t)
	r.Digest = r.Plan.Digest()
	return r, runs.Approval{Run: "r1", Cluster: "prod", Digest: r.Digest, State: runs.ApprovalWaiting, Quorum: 1,
		Posted: Asked, Expires: Asked.Add(time.Hour)}
}

// NewPlan returns a small plan that installs a patch and restarts a role.
func NewPlan() *model.Plan {
	return &model.Plan{
		Operation: "patch install", Effect: model.Restart,
		Steps: []model.Step{
			{Name: "install patches", Node: "10.0.0.10", Argv: []string{"kato", "patch", "install", "it's-one"}},
			{Name: "restart roles", Node: "10.0.0.11", Argv: []string{"kato", "restart", "router"}},
		},
		Verify:   []model.Step{{Name: "list patches", Node: "core"}},
		Desired:  []state.Desired{{Subject: state.Subject{Kind: "role", Name: "router", Node: "10.0.0.11"}, Value: "running"}},
		Facts:    []model.Fact{{Name: "patches", Value: "it's-one"}, {Name: "roles that restart", Value: "router"}},
		Notes:    []string{"took 4m last time"},
		Findings: []model.Finding{{Level: model.Warn, Text: "the last verified backup is 40 hours old", Fix: model.Advise("export cluster @prod")}},
	}
}
