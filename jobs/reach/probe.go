// Package reach finds the address of a node, runs read-only steps there, and explains why a node can't be reached.
package reach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
// package fanout. Steps marked Last run after the others, and those that are also VeryLast run after those.
// An unreachable node is an error, unless the step tolerates failure. If an answer is unreadable, the results of its second sources,
// which are alternative probes, are appended. With an error, Probe returns the results that it has so far.
func (p *Prober) Probe(ctx context.Context, cluster model.Cluster, steps []model.Step) (model.Results, error) {
	isOrdinary := func(s model.Step) bool { return !s.Last }
	isLast := func(s model.Step) bool { return s.Last && !s.VeryLast }
	isVeryLast := func(s model.Step) bool { return s.Last && s.VeryLast }

	results := make(model.Results, len(steps))
	if err := p.round(ctx, cluster, steps, isOrdinary, results); err != nil {
		return results, err
	}

	second := p.SecondSources(ctx, cluster, steps, results)
	if err := p.round(ctx, cluster, steps, isLast, results); err != nil {
		return append(results, second...), err
	}

	err := p.round(ctx, cluster, steps, isVeryLast, results)
	return append(results, second...), err
}

// round runs the steps that which selects together, and puts each result into results, at the index of its step. The first failure that
// isn't tolerated ends the other steps, and is returned.
func (p *Prober) round(ctx context.Context, c model.Cluster, steps []model.Step, which func(model.Step) bool, results model.Results) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var once sync.Once
	var failure error
	fanout.Each(steps, func(s model.Step) string { return c.StepNode(s.Node) }, func(i int, s model.Step) {
		if !which(s) {
			return
		}

		result, err := p.probe(ctx, c, s)
		if err != nil && !s.Tolerate {
			once.Do(func() { failure = err })
			cancel()
			return
		}
		results[i] = result
	})

	return failure
}

// SecondSources runs other commands that give the same facts, for those results whose output can't be parsed. It returns their results.
func (p *Prober) SecondSources(ctx context.Context, cluster model.Cluster, steps []model.Step, results model.Results) model.Results {
	alternatives := probe.SecondSources(cluster, steps, results)
	if len(alternatives) == 0 {
		return nil
	}
	second, _ := p.Probe(ctx, cluster, alternatives) // These probes tolerate every failure, and their results say what went wrong.
	return second
}

// probe runs one read-only step as a plain SSH command, and repeats it once if the connection breaks. With an error, the result
// describes that error too.
func (p *Prober) probe(ctx context.Context, cluster model.Cluster, s model.Step) (model.Result, error) {
	limit := cmp.Or(s.Limit, ProbeLimit)
	result := s.Result()
	target, err := p.Target(cluster, s.Node)
	if err != nil {
		result.Trouble = err.Error()
		return result, err
	}

	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	err = p.runOnce(limited, target, s, &result)
	if hasKind(err, executor.Interrupted) && limited.Err() == nil {
		err = p.runOnce(limited, target, s, &result)
	}

	p.contacts.Record(ctx, cluster.Name, target, err)

	timedOut := limited.Err() != nil && ctx.Err() == nil
	if err != nil && timedOut {
		err = TooSlow(limit, result.Output)
	}
	if errors.Is(context.Cause(ctx), driver.ErrCancelled) {
		err = errors.New("the run was cancelled before this check ended")
	}
	if err == nil {
		return result, nil
	}

	result.Trouble, result.Fix = Explain(err)
	result.Unreachable = hasKind(err, executor.Unreachable)
	if hasKind(err, executor.HostKey, executor.Denied, executor.Setup) {
		result.Cause = cause.NoLogin
	}

	if refusal, ok := errors.AsType[*model.Refusal](err); ok { // The error stands alone, so it has to name the step and the node.
		err = model.Unanswered(model.Refusal{Text: fmt.Sprintf("%s on %s: %s", s.Name, target.Name, refusal.Text), Next: refusal.Next})
	}
	return result, AsUnreachable(p.cfg, cluster.Name, target, err)
}

// runOnce runs the command of a step on a target, and fills in the result's start, exit status and output. If the step has a secret,
// the command gets it as a line of input.
func (p *Prober) runOnce(ctx context.Context, target executor.Target, s model.Step, result *model.Result) (err error) {
	result.Began = time.Now().UTC().Round(0)
	out := &Tail{Keep: MaxResultSize, Limit: MaxReadSize}
	if s.Secret == "" {
		result.Exit, err = p.exec.Exec(ctx, target, s.Command(), out)
	} else {
		input := strings.NewReader(p.cfg.Secret(s.Secret).Reveal() + "\n")
		result.Exit, err = p.exec.Feed(ctx, target, s.Command(), input, out)
	}

	// The output is kept after an error too, because it may show the prompt at which the command waited.
	result.Output = out.Bytes()
	result.Cut = out.Truncated()
	return err
}

// Nodes returns the nodes of a cluster. It asks the core of an ALS cluster, and takes plain hosts from the config.
func (p *Prober) Nodes(ctx context.Context, c config.Cluster) ([]kato.Node, error) {
	if c.IsHosts() {
		return Hosts(c), nil
	}

	generation := ConfiguredGeneration(c)
	cluster := model.Cluster{Name: c.Name, Host: CoreHost(c), Kato: c.Kato, Generation: generation}
	seen, err := p.Probe(ctx, cluster, probe.SurveySteps(c.Kato))
	if err != nil {
		return nil, err
	}

	_, _, nodes, findings := probe.ReadSurvey(seen, generation)
	if len(nodes) > 0 {
		nodes, _ = Machines(c, nodes) // A node that the config doesn't allow is refused where it is dialled.
		return nodes, nil
	}

	for _, f := range findings { // The person gets all reasons why no node was found.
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
	if prompt, ok := kato.Prompt(out); ok {
		return model.Unanswered(model.Refusal{
			Text: fmt.Sprintf("it waited at a prompt (%s), and alsbot never answers prompts", prompt),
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
