// Package proceduretrial tests the procedures of a config without a cluster: a file supplies the answers of the nodes.
package proceduretrial

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/verdicts"
	"alsbot/internal/patch/roll"
	"alsbot/jobs"
)

// trial is one test case: a command, the answer of each of its steps by name, and the expected outcome.
type trial struct {
	Command string                 `yaml:"command"`
	Nodes   map[string][]string    `yaml:"nodes"` // Nodes contains the roles of ALS nodes by IP. The default is one core with every role.
	Answers map[string]trialAnswer `yaml:"answers"`
	Want    string                 `yaml:"want"` // stopped, succeeded, unconfirmed or failed
	Says    string                 `yaml:"says"` // Says is a part of the summary, or of the finding that stops the command.
}

type trialAnswer struct {
	Exit   int    `yaml:"exit"`
	Output string `yaml:"output"`
}

// Run is `alsbot procedures test`, which tests the commands that a config defines itself (its procedures), without reaching any host.
// file lists test cases, called trials: a command, the answers of its steps, and the expected outcome. A step without an answer exits with
// status 0 and prints nothing. Run prints how each case ended, and reports whether all ended as the file expects.
func Run(cfg *config.Config, file string, out io.Writer) (allPassed bool, err error) {
	catalogue, mistakes := jobs.Commands(withoutBackups(cfg))
	if len(mistakes) > 0 {
		return false, &config.Error{Problems: mistakes}
	}

	raw, err := os.ReadFile(file)
	if err != nil {
		return false, fmt.Errorf("reading the trials: %w", err)
	}

	var trials []trial
	dec := yaml.NewDecoder(bytes.NewReader(raw))
	dec.KnownFields(true)
	if err := dec.Decode(&trials); err != nil {
		return false, fmt.Errorf("reading the trials in %s: %w. Write a list of {command, answers, want}, as docs/reference/procedures.md shows",
			file, err)
	}

	allPassed = len(trials) > 0 // An empty file proves nothing.
	for _, t := range trials {
		outcome, summary, err := t.run(cfg, catalogue)
		if err != nil {
			outcome, summary = "refused", err.Error()
		}

		mark := "ok   "
		if outcome != t.Want || !strings.Contains(summary, t.Says) {
			mark = "WRONG"
			allPassed = false
		}

		if _, err := fmt.Fprintf(out, "%s  %s: %s: %s\n", mark, t.Command, outcome, summary); err != nil {
			return false, err
		}
	}

	return allPassed, nil
}

// withoutBackups returns a copy of a config for `alsbot procedures test`. A procedure's parameter that names a backup accepts any plain
// name in the copy, because the test has no backups on record.
func withoutBackups(cfg *config.Config) *config.Config {
	copied := *cfg
	copied.Procedures = slices.Clone(cfg.Procedures)
	for i, p := range copied.Procedures {
		params := slices.Clone(p.Params)
		for k := range params {
			if params[k].Files != "" { // Only a param of kind backup has a pattern of files.
				params[k].Kind = string(model.KindName)
				params[k].Files = ""
			}
		}
		copied.Procedures[i].Params = params
	}

	return &copied
}

// run simulates one test case of a procedure, which is a command that the config defines. It plans the command, gives each step the answer
// from the test case, and returns the outcome and its summary. If a check stops the plan, the outcome is "stopped", and the summary is the
// reason. An error means that the command was refused.
func (t trial) run(cfg *config.Config, catalogue model.Catalogue) (outcome, summary string, err error) {
	req, err := grammar.ParseForAnyKind(t.Command, catalogue)
	if err != nil {
		return "", "", err
	}

	op, _ := catalogue.Find(req.Operation)
	isProcedure := slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool { return p.Name == op.Name })
	if !isProcedure {
		return "", "", errors.New("only procedures in the config can be tested")
	}

	c := t.cluster(cfg, req.Cluster)
	op = op.OnKind(c.Kind)
	checks, err := op.Checks(req, c)
	if err != nil {
		return "", "", err
	}
	plan, err := op.Plan(req, c, t.answers(checks))
	if err != nil {
		return "", "", err
	}

	// Only the procedure is tested, so the health checks of a change that goes host by host (a roll) don't stop it.
	plan.Findings = slices.DeleteFunc(plan.Findings, func(f model.Finding) bool { return f.Key == roll.FindingUnhealthy })
	if finding, isStopped := plan.Stopped(); isStopped {
		return "stopped", finding.Text, nil
	}

	results := append(t.runSteps(plan.Steps), t.answers(plan.Verify)...)
	verdict := verdicts.Conclude(op, req, c, plan, results)
	if verdict.Outcome == model.Waiting { // Waiting is pointless, because the answers never change.
		verdict.Outcome = model.Failed
	}
	return string(verdict.Outcome), verdict.Summary, nil
}

// runSteps simulates a plan's steps with the answers of the test case. As in a real run, only the clean-up steps (Always) run after a
// failure. A step that is marked Tolerate may fail without stopping the others.
func (t trial) runSteps(steps []model.Step) (results model.Results) {
	hasFailed := false
	for _, step := range steps {
		if hasFailed && !step.Always {
			continue
		}

		result := t.answer(step)
		if step.Enforced { // Such a step fails at once if its answer isn't the expected one.
			result.Trouble = roll.Unmet(step, result)
		}
		results = append(results, result)

		isFailure := result.Trouble != "" || result.Exit != roll.GoodExit(step)
		if isFailure && !step.Tolerate {
			hasFailed = true
		}
	}
	return results
}

// cluster returns the simulated cluster for a test case: the named one, or else the config's first. Plain hosts come from the config.
// The nodes of an ALS cluster come from the test case, which by default has one node with all roles that procedures use.
func (t trial) cluster(cfg *config.Config, name string) model.Cluster {
	c := model.Cluster{Name: name, Host: "10.0.0.10", Run: "trial", Asked: time.Now()}
	if name == "" {
		c.Name = cfg.Clusters[0].Name
	}

	if cl, _ := cfg.Cluster(c.Name); cl.IsHosts() {
		c.Kind = model.HostsCluster
		for _, h := range cl.Hosts {
			c.Nodes = append(c.Nodes, kato.Node{IP: h.Name, Roles: h.Roles})
		}
		return c
	}

	if len(t.Nodes) == 0 {
		t.Nodes = map[string][]string{c.Host: cfg.ProcedureRoles()}
	}

	for ip, roles := range t.Nodes {
		c.Nodes = append(c.Nodes, kato.Node{IP: ip, Roles: roles})
	}

	slices.SortFunc(c.Nodes, func(a, b kato.Node) int { return strings.Compare(a.IP, b.IP) })
	return c
}

// answers returns the result of each step, as the trial gives it.
func (t trial) answers(steps []model.Step) (results model.Results) {
	for _, step := range steps {
		results = append(results, t.answer(step))
	}
	return results
}

// answer returns the result of one step. A step without an answer in the trial exits with status 0, and prints nothing.
func (t trial) answer(step model.Step) model.Result {
	given := t.Answers[step.Name]
	result := step.Result()
	result.Exit = given.Exit
	result.Output = []byte(given.Output)
	return result
}
