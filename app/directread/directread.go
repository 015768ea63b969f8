// Package directread reads a cluster over SSH without the engine and the store, for the commands check, doctor and trust.
package directread

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/jobs/reach"
)

const (
	probeLimit = time.Minute // A probe may take this long, unless it sets a longer limit.
	maxOutput  = 1 << 20     // A probe may print this many bytes.
)

// Execer runs a command that only reads, as executor.Executor does.
type Execer interface {
	Exec(ctx context.Context, t executor.Target, argv []string, out io.Writer) (status int, err error)
}

// Reader runs read-only commands on the nodes of one cluster.
type Reader struct {
	Exec    Execer
	Cluster config.Cluster
}

// feeder is an Execer that can give a command some input.
type feeder interface {
	Feed(ctx context.Context, t executor.Target, argv []string, in io.Reader, out io.Writer) (status int, err error)
}

// Result is what a cluster's core reports about the cluster.
type Result struct {
	Cluster  model.Cluster
	Warnings []error
	Answered bool // Answered is true if the core was reached, even if its answers were unusable.
}

// Survey asks the core, which is the main node of an ALS cluster, for the cluster's version, its generation (such as als13) and its nodes.
// An error says why alsbot can't plan anything on the cluster, and how to fix that.
func (r Reader) Survey(ctx context.Context) (Result, error) {
	survey := Result{Cluster: model.Cluster{Name: r.Cluster.Name, Kato: r.Cluster.Kato}}
	c := &survey.Cluster
	c.Host, _, _ = net.SplitHostPort(r.Cluster.Core)
	results, err := r.Probe(ctx, model.Cluster{}, probe.SurveySteps(r.Cluster.Kato))
	if err != nil {
		return survey, err
	}

	survey.Answered = true
	if r.Cluster.Generation != "auto" {
		c.Generation = model.Generation(r.Cluster.Generation)
	}

	var findings, machineFindings []model.Finding
	c.Generation, c.Version, c.Nodes, findings = probe.ReadSurvey(results, c.Generation)
	c.Nodes, machineFindings = reach.Machines(r.Cluster, c.Nodes)
	for _, f := range append(findings, machineFindings...) {
		err := fmt.Errorf("%s. %s", f.Text, f.Fix)
		if f.Level == model.Stop {
			return survey, err
		}
		survey.Warnings = append(survey.Warnings, err)
	}

	return survey, nil
}

// Answers runs every kato command whose output alsbot parses. An answer that is missing, or isn't understood, has a Problem.
func (r Reader) Answers(ctx context.Context, cluster model.Cluster) []model.Readability {
	results, _ := r.Probe(ctx, cluster, probe.AnswerProbes(cluster)) // Each result contains its own error.
	return probe.CheckAnswers(cluster, results)
}

// Probe runs read-only commands on a cluster's nodes in parallel. If an answer can't be parsed and another command gives the same fact, it
// also runs that second source, and appends its result. The result of a step that didn't finish contains the reason, and the first such
// reason is also returned as the error.
func (r Reader) Probe(ctx context.Context, cluster model.Cluster, steps []model.Step) (model.Results, error) {
	if len(steps) == 0 {
		return nil, nil
	}

	results := make(model.Results, len(steps))
	errs := make([]error, len(steps))
	fanout.Each(steps, func(s model.Step) string { return cluster.StepNode(s.Node) }, func(i int, s model.Step) {
		result := s.Result()
		result.Output, result.Exit, errs[i] = r.Read(ctx, cluster.Nodes, s)
		if errs[i] != nil {
			result.Trouble = errs[i].Error()
		}
		results[i] = result
	})

	secondResults, _ := r.Probe(ctx, cluster, probe.SecondSources(cluster, steps, results)) // Each result contains its own error.
	return append(results, secondResults...), cmp.Or(errs...)
}

// Read runs one step on its node, and returns the output and the exit status. nodes are the nodes of ALS, as far as they are known.
// If the step needs a secret, the command gets the secret on its standard input.
func (r Reader) Read(ctx context.Context, nodes []kato.Node, s model.Step) ([]byte, int, error) {
	t, err := reach.Target(r.Cluster, nodes, s.Node)
	if err != nil {
		return nil, 0, err
	}

	ctx, cancel := context.WithTimeout(ctx, max(probeLimit, s.Limit))
	defer cancel()

	out := boundedBuffer{left: maxOutput}
	if exec, canFeed := r.Exec.(feeder); canFeed && s.Secret != "" {
		cfg := config.Config{Clusters: []config.Cluster{r.Cluster}} // Only this cluster's secrets can be found.
		secret := cfg.Secret(s.Secret)
		status, err := exec.Feed(ctx, t, s.Command(), strings.NewReader(secret.Reveal()+"\n"), &out)
		return out.Bytes(), status, err
	}

	status, err := r.Exec.Exec(ctx, t, s.Command(), &out)
	return out.Bytes(), status, err
}

// boundedBuffer is a buffer that refuses more than a given number of bytes. left is how many it still takes.
type boundedBuffer struct {
	bytes.Buffer
	left int
}

func (b *boundedBuffer) Write(p []byte) (int, error) {
	b.left -= len(p)
	if b.left < 0 {
		return 0, fmt.Errorf("the answer is longer than %d bytes", maxOutput)
	}
	return b.Buffer.Write(p)
}
