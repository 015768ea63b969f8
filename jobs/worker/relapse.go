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
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/jobs/driver"
)

// This file contains what a roll does about the hosts that passed their turns: it notes what they proved, and inspects them again.

// trialsOf returns what the change of one host puts to the test (its trials): the services that restarted, and the versions that it
// installed. If nothing restarted, there are none. The first host with each trial is watched for a crash loop.
func trialsOf(steps []runs.StepRecord, restarted []string) (trials []string) {
	for _, service := range restarted {
		template, _, _ := strings.Cut(service, "@") // All instances of a systemd template are one trial.
		trials = append(trials, template)
	}
	for _, s := range steps {
		if s.Step.Finishes && len(restarted) > 0 { // Such a step installs packages, and has an argument for each version.
			trials = append(trials, s.Step.Argv...)
		}

		// An image meets other data on each host, so no host proves it for another.
		if _, isSwitch := stacks.SwitchedBy(s.Step); isSwitch && len(restarted) > 0 {
			trials = append(trials, "images on "+s.Step.Node)
		}
	}
	return trials
}

// noteTrials remembers the service restarts and versions (trials) that a finished host has proved, so that later hosts needn't be watched
// as long. A host proves them only if its services were watched for a crash loop, without a failure.
func (ro *rolling) noteTrials(steps []runs.StepRecord) {
	check := checkOfPhase(steps, turn.Compare)
	if !check.Observed {
		return
	}

	passed := map[string]bool{} // Running lanes still read the old map.
	maps.Copy(passed, ro.passedTrials)
	for _, trial := range trialsOf(steps, check.Restarted) {
		passed[trial] = true
	}
	ro.passedTrials = passed
}

// checkedHost is a host that a roll inspects outside the host's turn. Until the host has passed its turn, its baseline contains only sites.
type checkedHost struct {
	name     string
	index    int // index is the host's position in the fleet.
	baseline baseline.Baseline
	lost     []baseline.Loss
	beside   []string // beside lists the other hosts whose turns were running when a site was lost.
}

// hostsThatPassed returns those of some hosts that this run has changed, and whose services and sites all worked again afterwards.
// Each comes with its baseline: what ran there before the change, and so must still run.
func (ro *rolling) hostsThatPassed(hosts []string) (passed []checkedHost) {
	for i, turnSpan := range ro.turns {
		h := ro.fleet.Hosts[i]
		wasCompared := h.Stage == roll.Finished && ro.run.Plan.Roll.Compares
		if !wasCompared || !slices.Contains(hosts, h.Name) {
			continue
		}

		steps := ro.run.Steps[turnSpan.first:turnSpan.end]
		before := checkOfPhase(steps, turn.Baseline).Baseline
		if before == nil || slices.ContainsFunc(steps, runs.StepRecord.HasFailed) {
			continue
		}

		// Reported contains what had gone without failing the host, such as a container that finished its work.
		reported := checkOfPhase(steps, turn.Compare).Reported
		expected := before.Without(reported).While(baseline.InService).BetweenTurns()
		passed = append(passed, checkedHost{name: h.Name, index: i, baseline: expected})
	}

	return passed
}

// inspectProbes returns the probes that read the services and sites in the baselines of some hosts.
func inspectProbes(hosts []checkedHost) (probes []model.Step) {
	for _, h := range hosts {
		command := baseline.OnlyActive(baseline.InspectCommand(h.baseline.Subjects()...))
		probes = append(probes, roll.InspectProbe(h.name, command))
	}
	return probes
}

// findRelapsedHosts returns those of some hosts on which something has stopped working since their change succeeded, such as a service.
// Each comes with what it has lost. A service that has moved to another host doesn't count. seen contains the results of inspectProbes.
func (ro *rolling) findRelapsedHosts(ctx context.Context, hosts []checkedHost, seen model.Results) (relapsed []checkedHost) {
	byNode := seen.ByNode()
	for _, h := range hosts {
		observation := roll.ObservationOf(byNode[h.name], h.name)
		rules := roll.RulesOf(ro.run.Cluster)

		// No package's script runs after a turn, so a service that is switched off now was switched off on purpose.
		h.baseline = h.baseline.Without(h.baseline.SwitchedOff(observation))
		h.lost = h.baseline.Recheck(observation, rules)
		if moved := ro.w.findMovedServices(ctx, ro.run, h.name, h.lost); len(moved) > 0 {
			h.lost = h.baseline.Without(moved).Recheck(observation, rules)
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

// checkAtTheEnd inspects all hosts that were changed successfully once more, after the last host. A host that has failed since, and
// doesn't recover, fails the run. Nothing is checked if later steps have already begun, or the config now leads to other machines.
func (ro *rolling) checkAtTheEnd(ctx context.Context) error {
	stepsAfterRoll := ro.run.Steps[ro.turns[len(ro.turns)-1].end:]
	checkedBefore := slices.ContainsFunc(stepsAfterRoll, func(s runs.StepRecord) bool { return s.Sent })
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

	if err := ro.checkHealthAtTheEnd(ctx, waiting); err != nil {
		return err
	}

	if errors.Is(context.Cause(waiting), driver.ErrCancelled) { // A cancel interrupted the check, which is repeated without waiting.
		return cmp.Or(ro.w.refresh(ctx, ro.run), ro.checkHealthAtTheEnd(ctx, ctx))
	}
	return nil
}

// compareAtTheEnd checks that all successfully changed hosts still run what they ran before (their baselines). It fails each host that
// has lost a service or a site, unless the host recovers by itself, or after alsbot starts the service. A cancel ends the comparison.
func (ro *rolling) compareAtTheEnd(ctx context.Context) error {
	hosts := ro.hostsThatPassed(ro.run.Cluster.NodeNames())
	began := time.Now()
	for len(hosts) > 0 && ro.run.Cancel == nil {
		probing, stop := ro.driver.CancelOnDecision(ctx, ro.w.Ledger, *ro.run)
		seen, err := ro.w.Prober.Probe(probing, ro.run.Cluster, inspectProbes(hosts))
		hosts = ro.findRelapsedHosts(probing, hosts, seen)
		stop()
		if err := cmp.Or(ctx.Err(), err, ro.w.refresh(ctx, ro.run)); err != nil {
			return err
		}
		if ro.run.Cancel != nil {
			return nil
		}

		if ro.halted.Load() { // The run has failed already, and a host that doesn't answer shows no loss.
			hosts = slices.DeleteFunc(hosts, func(h checkedHost) bool { return h.lost[0].Kind == baseline.Unreadable })
		}

		hasWaited, err := ro.awaitReturn(ctx, hosts)
		if err != nil {
			return err
		}

		failed := lostMoreThanSites(hosts)
		switch {
		case hasWaited: // The observations are outdated, so the comparison begins anew.
			hosts = ro.hostsThatPassed(ro.run.Cluster.NodeNames())
			began = time.Now()
		case len(failed) == 0:
			return nil
		case time.Since(began) > ro.recoveryPatience():
			return ro.failOutsideTurns(ctx, failed...)
		default:
			sleep(ctx, verifyPause)
		}
	}

	return nil
}

// awaitReturn gives the services and sites that some hosts have lost a chance to return. hasWaited is true if it waited for any.
func (ro *rolling) awaitReturn(ctx context.Context, failed []checkedHost) (hasWaited bool, err error) {
	if hasWaited, err := ro.revive(ctx, failed); hasWaited || err != nil {
		return hasWaited, err
	}
	return ro.awaitSites(ctx, failed)
}

// failOutsideTurns fails some hosts that lost a service or a site while they weren't being changed, either before or after their turns.
// No further host begins its turn then.
func (ro *rolling) failOutsideTurns(ctx context.Context, hosts ...checkedHost) error {
	for _, h := range hosts {
		fail := ro.failAfterTurn
		if ro.fleet.Hosts[h.index].Stage == roll.Waiting {
			fail = ro.failBeforeTurn
		}
		if err := fail(ctx, h); err != nil {
			return err
		}
	}
	return nil
}

// failAfterTurn fails the comparison of a host that had passed, and halts the roll. The baseline then stays in the host's record.
func (ro *rolling) failAfterTurn(ctx context.Context, h checkedHost) error {
	ro.halted.Store(true)
	return ro.w.failComparison(ctx, ro.run, ro.comparisonOf(h.index), h)
}

// failComparison marks the step s, which compares a host's services with their state before the change, as failed, and stores it.
// The step had passed, but the host h has lost services or sites since.
func (w *Worker) failComparison(ctx context.Context, r *runs.Run, s *runs.StepRecord, h checkedHost) error {
	s.Services.Lost = h.lost
	s.Services.Beside = h.beside
	s.Services.Relapsed = true
	s.Trouble = w.explainLosses(ctx, r, h.name, &s.Services)
	return w.putStep(ctx, r.ID, *s)
}

// comparisonOf returns the step that compares the fleet's host at an index with its baseline. The roll must be one that compares.
func (ro *rolling) comparisonOf(index int) *runs.StepRecord {
	steps := ro.run.Steps[ro.turns[index].first:ro.turns[index].end]
	return &steps[indexOfPhase(steps, turn.Compare)]
}

// checkHealthAtTheEnd repeats the health check of each node that the roll worked on, and fails that step if the node is no longer
// healthy. If the work failed on a node, it checks no node, because the failed node may be the cause of the others' trouble.
func (ro *rolling) checkHealthAtTheEnd(ctx, waiting context.Context) error {
	beforeOrAfterWork := []turn.Phase{turn.Others, turn.Drain, turn.Baseline, turn.Undrain, turn.Pause}
	hasFailedAtWork := func(s runs.StepRecord) bool {
		return s.HasFailed() && !slices.Contains(beforeOrAfterWork, s.Step.Turn.Phase)
	}
	if slices.ContainsFunc(ro.run.Steps, hasFailedAtWork) {
		return nil
	}

	var nodes []string
	checks := map[string]*runs.StepRecord{}
	for i, turnSpan := range ro.turns {
		h := ro.fleet.Hosts[i]
		offset := indexOfPhase(ro.run.Steps[turnSpan.first:turnSpan.end], turn.Healthy)
		check := &ro.run.Steps[turnSpan.first+offset]
		// Returns is true for a host that was only put back in service, without any work.
		if check.Exit != nil && !h.Returns {
			nodes = append(nodes, h.Name)
			checks[h.Name] = check
		}
	}

	if len(nodes) == 0 {
		return nil
	}

	unhealthy, health, err := ro.awaitHealthy(waiting, nodes, checks[nodes[0]].Step.Patience)
	if err != nil || waiting.Err() != nil {
		return cmp.Or(ctx.Err(), err)
	}

	for _, node := range unhealthy {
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

// awaitHealthy checks some nodes until each was healthy once, or patience has passed. It returns the nodes that are still unhealthy,
// and the results of the last check. It doesn't wait after a cancel, or for a node for which a halted roll has already waited.
func (ro *rolling) awaitHealthy(ctx context.Context, nodes []string, patience time.Duration) (
	unhealthy []string, health map[string]roll.Health, err error) {
	unhealthy = slices.Clone(nodes)
	_, err = await(ctx, patience, func() (string, bool, error) {
		seen, err := ro.w.probeHealth(ctx, ro.run.Cluster, ro.checklist, ro.checklist.Probes(unhealthy...))
		if err != nil {
			return "", false, err
		}

		health = ro.checklist.Read(seen, unhealthy...)
		unhealthy = slices.DeleteFunc(unhealthy, func(node string) bool {
			isExcused := health[node].Unasked && ro.halted.Load() // The run has failed already, and the checking host doesn't answer.
			return health[node].Why == "" || isExcused
		})
		if len(unhealthy) == 0 {
			return "", false, nil
		}

		hasWaitedBefore := ro.halted.Load() && ro.health[unhealthy[0]].Why != ""
		// Any text keeps the wait going, as long as the bool is true.
		return "a node has relapsed", !hasWaitedBefore && ro.run.Cancel == nil, nil
	})
	return unhealthy, health, err
}
