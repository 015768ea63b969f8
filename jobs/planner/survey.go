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

// surveyResult is what a survey found.
type surveyResult struct {
	generation model.Generation
	version    string
	nodes      []kato.Node
}

func surveyOf(c model.Cluster) surveyResult { return surveyResult{c.Generation, c.Version, c.Nodes} }

// survey reads the version and the nodes of an ALS cluster into cluster. To save time, it also runs the checks that the last known nodes
// suggest. It returns a plan that contains only the survey's findings, and the results of those early checks.
func (p *Planner) survey(ctx context.Context, op model.Operation, r runs.Run, cluster *model.Cluster) (model.Plan, earlyProbes, error) {
	if cluster.IsHosts() { // The config has already named the nodes.
		return model.Plan{}, earlyProbes{}, nil
	}

	assumed, early := p.earlyChecks(ctx, op, r, *cluster)
	earlyCtx, cancel := context.WithCancel(ctx)
	defer cancel()

	var g errgroup.Group
	g.Go(func() error {
		early.results, early.err = p.Prober.Probe(earlyCtx, assumed, early.steps)
		return nil
	})

	surveyPlan, err := p.readSurvey(ctx, cluster)
	if err != nil || IsStopped(surveyPlan) {
		cancel()
	}

	_ = g.Wait() // The error of the early checks counts only if the new survey leads to the same checks.
	if cluster.Generation != assumed.Generation {
		early = earlyProbes{} // The generation of ALS decides which other commands are asked to confirm a check.
	}
	return surveyPlan, early, err
}

// readSurvey reads the generation, the version and the nodes of an ALS cluster into cluster, and remembers them for the next survey.
// It returns a plan that contains only the survey's findings and the nodes that didn't answer.
func (p *Planner) readSurvey(ctx context.Context, cluster *model.Cluster) (surveyPlan model.Plan, err error) {
	seen, err := p.Prober.Probe(ctx, *cluster, probe.SurveySteps(cluster.Kato))
	if err != nil {
		return surveyPlan, err
	}

	cluster.Generation, cluster.Version, cluster.Nodes, surveyPlan.Findings = probe.ReadSurvey(seen, cluster.Generation)
	c, _ := p.Config.Cluster(cluster.Name)
	machines, machineFindings := reach.Machines(c, cluster.Nodes)
	cluster.Nodes = machines
	surveyPlan.Findings = append(surveyPlan.Findings, machineFindings...)
	surveyPlan.Unreached = seen.Unreached()
	if len(machines) > 0 {
		p.surveys.Store(cluster.Name, surveyOf(*cluster))
	}

	isComplete := !IsStopped(surveyPlan) && cluster.HasNodeList() && probe.ListsAllNodes(seen)
	if !isComplete {
		return surveyPlan, nil
	}
	return surveyPlan, p.recordNodes(ctx, *cluster)
}

// earlyChecks returns the checks that may already run while an ALS cluster's version and nodes are read again (the survey).
// It also returns the cluster with the last known version and nodes, on which those checks are based.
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

	var early earlyProbes
	for _, s := range checks {
		if mayRunEarly(c, s) {
			early.steps = append(early.steps, s)
		}
	}
	return c, early
}

// mayRunEarly reports whether a check may run before an ALS cluster's list of nodes is confirmed. Only a short call of the admin tool kato
// on the core node may, if it names no node. Any other check might reach a machine that has left the cluster.
func mayRunEarly(c model.Cluster, s model.Step) bool {
	if s.Node != model.Core || s.Last || isLong(s) {
		return false
	}

	callsKato := len(s.Argv) > 0 && s.Argv[0] == c.KatoArgv()[0]
	if !callsKato {
		return false
	}

	line := strings.Join(s.Argv, " ")
	return !slices.ContainsFunc(c.NodeNames(), func(node string) bool { return strings.Contains(line, node) })
}

// lastSurvey returns the last known version and nodes of a run's ALS cluster, from memory or from recent runs. If nothing is known,
// the result has no nodes.
func (p *Planner) lastSurvey(ctx context.Context, r runs.Run) surveyResult {
	cached, _ := p.surveys.Load(r.Request.Cluster)
	if last, ok := cached.(surveyResult); ok {
		return last
	}

	last := surveyOf(r.Cluster)
	if len(last.nodes) > 0 {
		return last
	}

	// An error of the store does no harm: without a last survey, the checks just wait for the new one.
	searched := 0
	_ = p.Store.View(ctx, func(tx store.Tx) error {
		return runs.Latest(tx, r.Request.Cluster, func(other runs.Run) bool {
			last = surveyOf(other.Cluster)
			searched++
			// True continues the search with the next older run.
			return len(last.nodes) == 0 && searched < runsSearched
		})
	})

	return last
}
