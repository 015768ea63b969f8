package worker

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
)

// This file has what a roll does about the hosts that have passed: it notes what they have proved, and looks at them again.

// trialsOf returns what a turn puts to the test if some services have restarted in it: those services, and the versions that it has
// installed. The first host of each trial is observed for a crash loop.
func trialsOf(steps []runs.StepRecord, restarted []string) (trials []string) {
	for _, service := range restarted {
		template, _, _ := strings.Cut(service, "@")
		trials = append(trials, template)
	}
	for _, s := range steps {
		if s.Step.Finishes && len(restarted) > 0 { // Such a step installs packages, and has an argument for each version.
			trials = append(trials, s.Step.Argv...)
		}
	}
	return trials
}

// noteTrials notes the trials of a turn that has ended, if its host was observed and has passed.
func (ro *rolling) noteTrials(steps []runs.StepRecord) {
	check := checkIn(steps, turn.Compare)
	if !check.Observed {
		return
	}
	survived := map[string]bool{}
	maps.Copy(survived, ro.survived)
	for _, trial := range trialsOf(steps, check.Restarted) {
		survived[trial] = true
	}
	ro.survived = survived
}

// checkedHost is a host that a roll looks at outside its turn. Until it has passed that turn, its baseline has only sites.
type checkedHost struct {
	name     string
	host     int // host is its index in the fleet.
	baseline baseline.Baseline
	lost     []baseline.Loss
	beside   []string // beside is that of baseline.Check.
}

// passedAmong returns those of some hosts that were back at their baselines, and have completed their turns.
func (ro *rolling) passedAmong(hosts []string) (passed []checkedHost) {
	for i, at := range ro.turns {
		h := ro.fleet.Hosts[i]
		if h.Stage != roll.Finished || !ro.run.Plan.Roll.Compares || !slices.Contains(hosts, h.Name) {
			continue
		}
		steps := ro.run.Steps[at.first:at.end]
		if before := checkIn(steps, turn.Baseline).Baseline; before != nil && !slices.ContainsFunc(steps, runs.StepRecord.Bad) {
			due := before.Without(checkIn(steps, turn.Compare).Reported).While(baseline.InService).BetweenTurns()
			passed = append(passed, checkedHost{name: h.Name, host: i, baseline: due})
		}
	}

	return passed
}

func inspects(hosts []checkedHost) (probes []model.Step) {
	for _, h := range hosts {
		probes = append(probes, roll.InspectProbe(h.name, baseline.OnlyActive(baseline.InspectCommand(h.baseline.Subjects()...))))
	}
	return probes
}

// relapsedAmong returns those of some hosts that have lost something, with their losses. seen has the results of inspects.
func (ro *rolling) relapsedAmong(ctx context.Context, hosts []checkedHost, seen model.Results) (relapsed []checkedHost) {
	byNode := seen.ByNode()
	for _, h := range hosts {
		look, rules := roll.ObservationOf(byNode[h.name], h.name), roll.RulesOf(ro.run.Cluster)
		h.baseline = h.baseline.Without(h.baseline.SwitchedOff(look)) // No package's script is at work after a turn.
		h.lost = h.baseline.Recheck(look, rules)
		if moved := ro.w.movesAmong(ctx, ro.run, h.name, h.lost); len(moved) > 0 {
			h.lost = h.baseline.Without(moved).Recheck(look, rules)
		}
		if len(h.lost) > 0 {
			relapsed = append(relapsed, h)
		}
	}

	return relapsed
}

// recoveryPatience returns how long a roll waits for a host that has lost something after its turn.
func (ro *rolling) recoveryPatience() time.Duration {
	return 2 * roll.RulesOf(ro.run.Cluster).Recovery()
}

// checkAtTheEnd looks once more at all hosts that have passed. A host that has failed since, and doesn't recover, fails the run.
func (ro *rolling) checkAtTheEnd(ctx context.Context) error {
	later := ro.run.Steps[ro.turns[len(ro.turns)-1].end:]
	checkedBefore := slices.ContainsFunc(later, func(s runs.StepRecord) bool { return s.Sent })
	if checkedBefore || ro.w.movedNode(*ro.run, ro.run.Plan.Health) != "" {
		return nil
	}
	if err := ro.compareAtTheEnd(ctx); err != nil {
		return err
	}
	if ro.run.Cancel != nil { // People often cancel because a host has failed, and its update must still get the blame.
		return ro.checkHealthAtTheEnd(ctx, ctx)
	}

	waiting, stop := ro.driver.CancelOnDecision(ctx, ro.w.Ledger, *ro.run)
	defer stop()

	err := ro.checkHealthAtTheEnd(ctx, waiting)
	if err == nil && errors.Is(context.Cause(waiting), driver.ErrCancelled) {
		return cmp.Or(ro.w.refresh(ctx, ro.run), ro.checkHealthAtTheEnd(ctx, ctx))
	}
	return err
}

// compareAtTheEnd fails each host that has lost something, unless it recovers or a start helps. A cancel ends the comparison.
func (ro *rolling) compareAtTheEnd(ctx context.Context) error {
	hosts := ro.passedAmong(ro.run.Cluster.NodeNames())
	for began := time.Now(); len(hosts) > 0 && ro.run.Cancel == nil; {
		looking, stop := ro.driver.CancelOnDecision(ctx, ro.w.Ledger, *ro.run)
		seen, err := ro.w.Prober.Probe(looking, ro.run.Cluster, inspects(hosts))
		hosts = ro.relapsedAmong(looking, hosts, seen)
		stop()
		if err := cmp.Or(ctx.Err(), err, ro.w.refresh(ctx, ro.run)); err != nil || ro.run.Cancel != nil {
			return err
		}

		if ro.halted.Load() { // The run has failed already, and a host that doesn't answer shows no loss.
			hosts = slices.DeleteFunc(hosts, func(h checkedHost) bool { return h.lost[0].Kind == baseline.Unreadable })
		}

		switch hasWaited, err := ro.awaitReturn(ctx, hosts); {
		case err != nil, len(withoutLostSites(hosts)) == 0 && !hasWaited:
			return err
		case hasWaited:
			hosts, began = ro.passedAmong(ro.run.Cluster.NodeNames()), time.Now()
		case time.Since(began) > ro.recoveryPatience():
			return ro.failOutsideTurns(ctx, withoutLostSites(hosts)...)
		default:
			sleep(ctx, verifyPause)
		}
	}

	return nil
}

// awaitReturn gives the services and sites that some hosts have lost their chance to return. It returns true if it has waited.
func (ro *rolling) awaitReturn(ctx context.Context, failed []checkedHost) (hasWaited bool, err error) {
	if hasWaited, err := ro.revive(ctx, failed); hasWaited || err != nil {
		return hasWaited, err
	}
	return ro.awaitSites(ctx, failed)
}

// failOutsideTurns fails some hosts with their losses, and halts the roll.
func (ro *rolling) failOutsideTurns(ctx context.Context, hosts ...checkedHost) error {
	for _, h := range hosts {
		fail := ro.failAfterTurn
		if ro.fleet.Hosts[h.host].Stage == roll.Waiting {
			fail = ro.failBeforeTurn
		}
		if err := fail(ctx, h); err != nil {
			return err
		}
	}
	return nil
}

// failAfterTurn fails the comparison of a host that had passed. That leaves the baseline in the host's record.
func (ro *rolling) failAfterTurn(ctx context.Context, h checkedHost) error {
	ro.halted.Store(true)
	return ro.w.failComparison(ctx, ro.run, ro.comparisonOf(h.host), h)
}

func (w *Worker) failComparison(ctx context.Context, r *runs.Run, s *runs.StepRecord, h checkedHost) error {
	s.Services.Lost, s.Services.Beside = h.lost, h.beside
	s.Services.Relapsed = true
	s.Trouble = w.explainLosses(ctx, r, h.name, &s.Services)
	return w.putStep(ctx, r.ID, *s)
}

// comparisonOf returns the step that compares one of the fleet's hosts with its baseline. The roll must be one that compares.
func (ro *rolling) comparisonOf(host int) *runs.StepRecord {
	steps := ro.run.Steps[ro.turns[host].first:ro.turns[host].end]
	return &steps[inPhase(steps, turn.Compare)]
}

// checkHealthAtTheEnd fails the health check of each node that the roll has worked on, and that is no longer healthy. If the work
// has failed on a node, it checks none, because that node may be the cause.
func (ro *rolling) checkHealthAtTheEnd(ctx, waiting context.Context) error {
	beforeOrAfterWork := []turn.Phase{turn.Others, turn.Drain, turn.Baseline, turn.Undrain, turn.Pause}
	hasFailedAtWork := func(s runs.StepRecord) bool { return s.Bad() && !slices.Contains(beforeOrAfterWork, s.Step.Turn.Phase) }
	if slices.ContainsFunc(ro.run.Steps, hasFailedAtWork) {
		return nil
	}

	var nodes []string
	checks := map[string]*runs.StepRecord{}
	for i, at := range ro.turns {
		h := ro.fleet.Hosts[i]
		check := &ro.run.Steps[at.first+inPhase(ro.run.Steps[at.first:at.end], turn.Healthy)]
		if check.Exit != nil && !h.Returns {
			nodes = append(nodes, h.Name)
			checks[h.Name] = check
		}
	}

	if len(nodes) == 0 {
		return nil
	}

	var health map[string]roll.Health
	_, err := await(waiting, checks[nodes[0]].Step.Patience, func() (string, bool, error) {
		seen, err := ro.w.probeHealth(waiting, ro.run.Cluster, ro.checklist, ro.checklist.Probes(nodes...))
		health = ro.checklist.Read(seen, nodes...)
		nodes = slices.DeleteFunc(nodes, func(node string) bool { return health[node].Why == "" || (health[node].Unasked && ro.halted.Load()) })
		if len(nodes) == 0 {
			return "", false, err
		}
		hasWaitedBefore := ro.halted.Load() && ro.health[nodes[0]].Why != ""
		return "a node has relapsed", !hasWaitedBefore && ro.run.Cancel == nil, err
	})
	if err != nil || waiting.Err() != nil {
		return cmp.Or(ctx.Err(), err)
	}

	for _, node := range nodes {
		s := checks[node]
		s.Services.Relapsed = true
		s.Cause = cause.Unhealthy
		s.Trouble = model.NodeName(node) + " had passed its turn, but isn't healthy: " + health[node].Why
		if err := ro.w.putStep(ctx, ro.run.ID, *s); err != nil {
			return err
		}
	}

	return nil
}
