// Package reach finds the address of a node, runs read-only steps there, and explains why a node can't be reached.
package reach

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/planning/probe"
	"alsbot/jobs/driver"
)

// ProbeLimit is how long a probe may take if its step sets no limit.
const ProbeLimit = 2 * time.Minute

// MaxResultSize is how many bytes from the end of a step's output an operation gets to read.
const MaxResultSize = 1 << 20

// Prober runs read-only steps on the nodes of the config's clusters.
type Prober struct {
	cfg      *config.Config
	exec     executor.Runner
	contacts *ContactLog // nil if there is no store
}

// NewProber returns a Prober that records nothing. Engine.Prober returns one that records contact with the cores.
func NewProber(cfg *config.Config, exec executor.Runner) *Prober {
	return &Prober{cfg: cfg, exec: exec}
}

// Probe runs read-only steps and returns their results in the order of the steps. The steps run together, within the limits of
// package fanout, and steps marked Last run after all others.
// An unreachable node is an error, unless the step tolerates failure. If an answer is unreadable, the results
// of its second sources are appended.
func (p *Prober) Probe(ctx context.Context, cluster model.Cluster, steps []model.Step) (model.Results, error) {
	results := make(model.Results, len(steps))
	read := func(which func(model.Step) bool) error { return p.round(ctx, cluster, steps, which, results) }
	err := read(func(s model.Step) bool { return !s.Last })
	if err != nil {
		return results, err
	}

	second := p.SecondSources(ctx, cluster, steps, results)
	if err = read(func(s model.Step) bool { return s.Last && !s.VeryLast }); err == nil {
		err = read(func(s model.Step) bool { return s.Last && s.VeryLast })
	}
	return append(results, second...), err
}

// round runs the chosen steps together, and puts each result at the index of its step. The first failure that isn't tolerated ends
// the other steps, and is returned.
func (p *Prober) round(ctx context.Context, c model.Cluster, steps []model.Step, which func(model.Step) bool, results model.Results) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var first sync.Once
	var failure error
	fanout.Each(steps, func(s model.Step) string { return c.StepNode(s.Node) }, func(i int, s model.Step) {
		if !which(s) {
			return
		}
		r, err := p.probe(ctx, c, s)
		if err != nil && !s.Tolerate {
			first.Do(func() { failure = err })
			cancel()
			return
		}
		results[i] = r
	})

	return failure
}

// SecondSources runs the alternative probes that the cluster offers for results that are unreadable.
func (p *Prober) SecondSources(ctx context.Context, cluster model.Cluster, steps []model.Step, results model.Results) model.Results {
	more := probe.SecondSources(cluster, steps, results)
	if len(more) == 0 {
		return nil
	}
	second, _ := p.Probe(ctx, cluster, more) // These probes tolerate every failure, and their results say what went wrong.
	return second
}

// probe runs one read-only step over a plain exec, and repeats it once if the connection breaks.
func (p *Prober) probe(ctx context.Context, cluster model.Cluster, s model.Step) (model.Result, error) {
	limit := s.Limit
	if limit == 0 {
		limit = ProbeLimit
	}

	res := s.Result()
	t, err := p.Target(cluster, s.Node)
	if err != nil {
		res.Trouble = err.Error()
		return res, err
	}

	sctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	read := func() (err error) {
		res.Began = time.Now().UTC().Round(0)
		out := &Tail{Keep: MaxResultSize, Limit: MaxReadSize}
		if s.Secret == "" {
			res.Exit, err = p.exec.Exec(sctx, t, s.Command(), out)
		} else {
			res.Exit, err = p.exec.Feed(sctx, t, s.Command(), strings.NewReader(p.cfg.Secret(s.Secret).Reveal()+"\n"), out)
		}
		res.Output = out.Bytes()
		res.Cut = out.Truncated()
		return err
	}

	err = read()
	var broken *executor.Error
	if errors.As(err, &broken) && broken.Kind == executor.Interrupted && sctx.Err() == nil {
		err = read()
	}

	p.contacts.Record(ctx, cluster.Name, t, err)
	if err != nil && sctx.Err() != nil && ctx.Err() == nil {
		err = TooSlow(limit, res.Output)
	}
	if errors.Is(context.Cause(ctx), driver.ErrCancelled) {
		err = errors.New("the run was cancelled before this check ended")
	}

	if err == nil {
		return res, nil
	}

	res.Trouble, res.Fix = Explain(err)
	res.Unreachable = errors.As(err, &broken) && broken.Kind == executor.Unreachable
	if errors.As(err, &broken) && slices.Contains([]executor.Kind{executor.HostKey, executor.Denied, executor.Setup}, broken.Kind) {
		res.Cause = cause.NoLogin
	}
	if slow, ok := errors.AsType[*model.Refusal](err); ok {
		err = model.Unanswered(model.Refusal{Text: fmt.Sprintf("%s on %s: %s", s.Name, t.Name, slow.Text), Next: slow.Next})
	}

	return res, AsUnreachable(p.cfg, cluster.Name, t, err)
}

// Nodes asks a cluster for its nodes.
func (p *Prober) Nodes(ctx context.Context, c config.Cluster) ([]kato.Node, error) {
	if c.IsHosts() {
		return Hosts(c), nil
	}

	generation := ConfiguredGeneration(c)
	seen, err := p.Probe(ctx, model.Cluster{Name: c.Name, Host: CoreHost(c), Kato: c.Kato, Generation: generation}, probe.SurveySteps(c.Kato))
	if err != nil {
		return nil, err
	}

	_, _, nodes, findings := probe.ReadSurvey(seen, generation)
	if len(nodes) > 0 {
		nodes, _ = Machines(c, nodes) // A node that the config doesn't allow is refused where it is dialled.
		return nodes, nil
	}

	for _, f := range findings {
		err = errors.Join(err, errors.New(f.Text))
	}

	return nil, err
}

// AtPrompt reports whether a command's output ends in a question that waits for an answer.
func AtPrompt(out []byte) bool {
	_, ok := kato.Prompt(out)
	return ok
}

// TooSlow returns the error for a command that didn't end within its limit. If the output ends in a prompt, the error names the
// prompt.
func TooSlow(limit time.Duration, out []byte) error {
	if q, ok := kato.Prompt(out); ok {
		return model.Unanswered(model.Refusal{
			Text: fmt.Sprintf("it waited at a prompt (%s), and alsbot never answers prompts", q),
			Next: model.Advise("Set up what it asks for (passwordless sudo or SSH keys between the nodes), then try again"),
		})
	}
	return model.Unanswered(model.Refusal{
		Text: fmt.Sprintf("it didn't end within %s", limit),
		Next: model.Advise("Check whether the node is overloaded or the command hangs there, then try again"),
	})
}

// NewRecordingProber returns a Prober that records in contacts whether it reaches the cores.
func NewRecordingProber(exec executor.Runner, contacts *ContactLog) *Prober {
	return &Prober{cfg: contacts.Config, exec: exec, contacts: contacts}
}

// ConfiguredGeneration returns the generation of kato that the config sets for a cluster, or "" if alsbot is to detect it.
func ConfiguredGeneration(c config.Cluster) model.Generation {
	if c.Generation == "auto" {
		return ""
	}
	return model.Generation(c.Generation)
}
