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
	Nodes   map[string][]string    `yaml:"nodes"` // Nodes has the roles of ALS nodes by IP. The default is one core with every role.
	Answers map[string]trialAnswer `yaml:"answers"`
	Want    string                 `yaml:"want"` // stopped, succeeded, unconfirmed or failed
	Says    string                 `yaml:"says"` // Says is a part of the summary, or of the finding that stops the command.
}

type trialAnswer struct {
	Exit   int    `yaml:"exit"`
	Output string `yaml:"output"`
}

// Run plans and judges the commands in a file, and prints how each ended. A step that has no answer in the file exits with
// status 0 and prints nothing. Run reports whether all commands ended as the file expects.
func Run(cfg *config.Config, file string, out io.Writer) (good bool, err error) {
	all, bad := jobs.Commands(withoutBackups(cfg))
	if len(bad) > 0 {
		return false, &config.Error{Problems: bad}
	}

	raw, err := os.ReadFile(file)
	if err != nil {
		return false, fmt.Errorf("reading the trials: %w", err)
	}

	var trials []trial
	dec := yaml.NewDecoder(bytes.NewReader(raw))
	dec.KnownFields(true)
	if err := dec.Decode(&trials); err != nil {
		return false, fmt.Errorf("reading the trials in %s: %w. Write a list of {command, answers, want}, as docs/reference/procedures.md shows", file, err)
	}

	good = len(trials) > 0
	for _, t := range trials {
		got, says, err := t.run(cfg, all)
		if err != nil {
			got, says = "refused", err.Error()
		}

		word := "ok   "
		if got != t.Want || !strings.Contains(says, t.Says) {
			word = "WRONG"
			good = false
		}

		if _, err := fmt.Fprintf(out, "%s  %s: %s: %s\n", word, t.Command, got, says); err != nil {
			return false, err
		}
	}

	return good, nil
}

// withoutBackups returns a config in which a param of kind backup is a plain name: a trial has no backups on record.
func withoutBackups(cfg *config.Config) *config.Config {
	out := *cfg
	out.Procedures = slices.Clone(cfg.Procedures)
	for i, p := range out.Procedures {
		params := slices.Clone(p.Params)
		for k := range params {
			if params[k].Files != "" { // Only a param of kind backup has a pattern of files.
				params[k].Kind = string(model.KindName)
				params[k].Files = ""
			}
		}
		out.Procedures[i].Params = params
	}

	return &out
}

// run returns the outcome of the command and its summary.
func (t trial) run(cfg *config.Config, all model.Catalogue) (ended, says string, err error) {
	req, err := grammar.ParseForAnyKind(t.Command, all)
	if err != nil {
		return "", "", err
	}
	op, _ := all.Find(req.Operation)
	if !slices.ContainsFunc(cfg.Procedures, func(p config.Procedure) bool { return p.Name == op.Name }) {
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
	// A trial tests the procedure, so it treats the nodes of a roll as healthy.
	plan.Findings = slices.DeleteFunc(plan.Findings, func(f model.Finding) bool { return f.Key == roll.FindingUnhealthy })
	if f, stopped := plan.Stopped(); stopped {
		return "stopped", f.Text, nil
	}
	var results model.Results
	broken := false
	for _, s := range plan.Steps {
		if broken && !s.Always { // After a failure, only clean-up steps run.
			continue
		}
		r := t.answers([]model.Step{s})
		if s.Enforced { // Such a step fails at once if its answer isn't the expected one.
			r[0].Trouble = roll.Unmet(s, r[0])
		}
		failed := r[0].Trouble != "" || r[0].Exit != roll.GoodExit(s)
		if failed && !s.Tolerate {
			broken = true
		}
		results = append(results, r...)
	}
	v := verdicts.Conclude(op, req, c, plan, append(results, t.answers(plan.Verify)...))
	if v.Outcome == model.Waiting { // Waiting is pointless, because the answers never change.
		v.Outcome = model.Failed
	}
	return string(v.Outcome), v.Summary, nil
}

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

func (t trial) answers(steps []model.Step) model.Results {
	var all model.Results
	for _, s := range steps {
		r := s.Result()
		a := t.Answers[s.Name]
		r.Exit = a.Exit
		r.Output = []byte(a.Output)
		all = append(all, r)
	}
	return all
}
