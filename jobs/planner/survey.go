package planner

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// This file reads a cluster's version and nodes. A call of kato takes seconds, so the checks that the last survey would lead to run
// at the same time. The last survey decides nothing else: plans are made from the new one.

// runsSearched is how many of a cluster's newest runs are searched for a survey after a start of alsbot.
const runsSearched = 50

// surveyed is what a survey has found.
type surveyed struct {
	generation model.Generation
	version    string
	nodes      []kato.Node
}

func surveyOf(c model.Cluster) surveyed { return surveyed{c.Generation, c.Version, c.Nodes} }

// survey reads the version and the nodes into cluster. It returns a plan that has only the survey's findings, and the answers to
// the checks that ran beside the survey.
func (p *Planner) survey(ctx context.Context, op model.Operation, r runs.Run, cluster *model.Cluster) (model.Plan, earlyProbes, error) {
	if cluster.IsHosts() { // The config has already named the nodes.
		return model.Plan{}, earlyProbes{}, nil
	}

	assumed, early := p.earlyChecks(ctx, op, r, *cluster)
	beside, cancel := context.WithCancel(ctx)
	defer cancel()

	var g errgroup.Group
	g.Go(func() error {
		early.results, early.err = p.Prober.Probe(beside, assumed, early.steps)
		return nil
	})

	found, err := p.readSurvey(ctx, cluster)
	if err != nil || IsStopped(found) {
		cancel()
	}

	_ = g.Wait() // The error of the early checks counts only if the new survey leads to the same checks.
	if cluster.Generation != assumed.Generation {
		early = earlyProbes{} // The generation decides which second sources are asked.
	}
	return found, early, err
}

func (p *Planner) readSurvey(ctx context.Context, cluster *model.Cluster) (found model.Plan, err error) {
	seen, err := p.Prober.Probe(ctx, *cluster, probe.SurveySteps(cluster.Kato))
	if err != nil {
		return found, err
	}

	cluster.Generation, cluster.Version, cluster.Nodes, found.Findings = probe.ReadSurvey(seen, cluster.Generation)
	c, _ := p.Config.Cluster(cluster.Name)
	machines, more := reach.Machines(c, cluster.Nodes)
	cluster.Nodes = machines
	found.Findings = append(found.Findings, more...)
	found.Unreached = seen.Unreached()
	if len(machines) > 0 {
		p.surveys.Store(cluster.Name, surveyOf(*cluster))
	}

	if IsStopped(found) || !cluster.HasNodeList() || !probe.ListsAllNodes(seen) {
		return found, nil
	}
	return found, p.recordNodes(ctx, *cluster)
}

// earlyChecks returns the cluster as it was last surveyed, and the checks that may run before a new survey has confirmed that.
func (p *Planner) earlyChecks(ctx context.Context, op model.Operation, r runs.Run, c model.Cluster) (model.Cluster, earlyProbes) {
	last := p.lastSurvey(ctx, r)
	if len(last.nodes) == 0 {
		return c, earlyProbes{}
	}

	c.Version = last.version
	c.Nodes = last.nodes
	if c.Generation == "" {
		c.Generation = last.generation
	}

	checks, err := p.checksOf(op, r, c)
	if err != nil { // Only the new survey can be a reason to refuse the request.
		return c, earlyProbes{}
	}
	return c, earlyProbes{steps: slices.DeleteFunc(checks, func(s model.Step) bool { return !mayRunEarly(c, s) })}
}

// mayRunEarly reports whether a check is a short call of kato on the core that names no node. Any other check might reach a machine
// that has left the cluster.
func mayRunEarly(c model.Cluster, s model.Step) bool {
	if s.Node != model.Core || s.Last || isLong(s) || len(s.Argv) == 0 || s.Argv[0] != c.KatoArgv()[0] {
		return false
	}
	line := strings.Join(s.Argv, " ")
	return !slices.ContainsFunc(c.NodeNames(), func(node string) bool { return strings.Contains(line, node) })
}

// lastSurvey returns the newest survey of a run's cluster. It has no nodes if there is none.
func (p *Planner) lastSurvey(ctx context.Context, r runs.Run) surveyed {
	known, _ := p.surveys.Load(r.Request.Cluster)
	if last, ok := known.(surveyed); ok {
		return last
	}

	last := surveyOf(r.Cluster)
	read := 0
	if len(last.nodes) > 0 {
		return last
	}

	_ = p.Store.View(ctx, func(tx store.Tx) error { // Without the store's answer, the checks only wait for the survey.
		return runs.Latest(tx, r.Request.Cluster, func(other runs.Run) bool {
			last = surveyOf(other.Cluster)
			read++
			return len(last.nodes) == 0 && read < runsSearched
		})
	})

	return last
}
