package app

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/als"
	"alsbot/als/kato"
	"alsbot/config"
	"alsbot/executor"
	"alsbot/jobs"
)

// nodeLimit is how long one probe of one node may take, unless the probe sets
// its own limit.
const nodeLimit = time.Minute

// surveyed is what a cluster's core reports about the cluster.
type surveyed struct {
	generation als.Generation
	version    string
	host       string // of the core, as the config has it
	nodes      []kato.Node
	warnings   []error
	answered   bool // the core was reached, whatever it said
}

// survey asks a cluster's core for its version, generation and nodes. An error
// says why alsbot can plan nothing there, and what to do about it.
func survey(ctx context.Context, exec *executor.Executor, cfg *config.Config, cl config.Cluster) (surveyed, error) {
	var seen surveyed
	seen.host, _, _ = net.SplitHostPort(cl.Core)
	results, err := probeAll(ctx, exec, cfg, cl, als.Cluster{}, als.SurveySteps(cl.Kato))
	if err != nil {
		return seen, err
	}
	seen.answered = true
	if cl.Generation != "auto" {
		seen.generation = als.Generation(cl.Generation)
	}
	var findings []als.Finding
	seen.generation, seen.version, seen.nodes, findings = als.ReadSurvey(results, seen.generation)
	machines, more := jobs.Machines(cl, seen.nodes)
	seen.nodes = machines
	for _, f := range append(findings, more...) {
		err := fmt.Errorf("%s. %s", f.Text, f.Fix)
		if f.Level == als.Stop {
			return seen, err
		}
		seen.warnings = append(seen.warnings, err)
	}
	return seen, nil
}

// cluster returns the surveyed cluster as operations see it.
func (seen surveyed) cluster(cl config.Cluster) als.Cluster {
	return als.Cluster{Name: cl.Name, Host: seen.host, Kato: cl.Kato, Generation: seen.generation, Version: seen.version, Nodes: seen.nodes}
}

// probeAll runs reads at once, and then the second sources of the answers that can't be read. The result of a read that
// didn't end says why, and the first such reason is also the error.
func probeAll(ctx context.Context, exec *executor.Executor, cfg *config.Config, cl config.Cluster, cluster als.Cluster,
	steps []als.Step) (als.Results, error) {
	if len(steps) == 0 {
		return nil, nil
	}
	results, errs := make(als.Results, len(steps)), make([]error, len(steps))
	var reads errgroup.Group
	reads.SetLimit(readsAtOnce)
	for i, s := range steps {
		reads.Go(func() error {
			r := s.Result()
			if r.Output, r.Exit, errs[i] = readOnNode(ctx, exec, cfg, cl, cluster.Nodes, s); errs[i] != nil {
				r.Trouble = errs[i].Error()
			}
			results[i] = r
			return nil
		})
	}
	_ = reads.Wait() // The errors are in errs, in the order of the steps.
	second, _ := probeAll(ctx, exec, cfg, cl, cluster, cluster.SecondSources(steps, results))
	return append(results, second...), cmp.Or(errs...)
}

// readsAtOnce is how many kato processes a check starts on a node at the same time.
const readsAtOnce = 4

// readOnNode runs a read on a node and returns its output and exit status.
func readOnNode(ctx context.Context, exec *executor.Executor, cfg *config.Config, cl config.Cluster, nodes []kato.Node,
	s als.Step) ([]byte, int, error) {
	t, err := jobs.Target(cl, nodes, s.Node)
	if err != nil {
		return nil, 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, max(nodeLimit, s.Limit))
	defer cancel()
	out := bounded{left: lookMost}
	status, err := exec.Exec(ctx, t, s.Command(), &out)
	return out.Bytes(), status, err
}

// lookMost is how many bytes a node may answer to a look.
const lookMost = 1 << 20

// bounded is a buffer that takes no more than a number of bytes.
type bounded struct {
	bytes.Buffer
	left int
}

func (b *bounded) Write(p []byte) (int, error) {
	if b.left -= len(p); b.left < 0 {
		return 0, fmt.Errorf("the answer is longer than %d bytes", lookMost)
	}
	return b.Buffer.Write(p) //nolint:wrapcheck // it never fails
}
