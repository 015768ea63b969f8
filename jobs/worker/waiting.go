package worker

import (
	"context"
	"errors"
	"slices"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
)

// This file watches the hosts that still wait for their turns. The turn of one host may cost another a service, such as an app that
// doesn't outlive the restart of its database.

// waitingHostIndexes returns those of some hosts that are in service and wait for their change, as indexes into the fleet. Only hosts of
// which the plan noted running services count, because the change of another host may stop those services.
// It returns none before the first host is finished, and for a run that only brings failed hosts back (Rescues).
func (ro *rolling) waitingHostIndexes(hosts []string) (waiting []int) {
	plan := ro.run.Plan.Roll
	// Returns is true for a host that is only put back in service, without any work.
	hasBegun := slices.ContainsFunc(ro.fleet.Hosts, func(h roll.Host) bool { return h.Stage == roll.Finished && !h.Returns })
	if !hasBegun || plan.Rescues {
		return nil
	}

	for i, h := range ro.fleet.Hosts {
		waitsInService := h.Stage == roll.Waiting && !h.Returns && !h.Drained
		if waitsInService && slices.Contains(hosts, h.Name) && len(plan.NotedOn(h.Name)) > 0 {
			waiting = append(waiting, i)
		}
	}

	return waiting
}

// glanceProbes returns the cheap probes that read the services and sites of some waiting hosts, which are given as indexes into the fleet.
func (ro *rolling) glanceProbes(waiting []int) (probes []model.Step) {
	for _, index := range waiting {
		name := ro.fleet.Hosts[index].Name
		sites := ro.run.Plan.Roll.SitesOn(name)
		probes = append(probes, roll.InspectProbe(name, baseline.GlanceCommand(sites.Subjects()...)))
	}
	return probes
}

// findFailedWaitingHosts returns the hosts on which a service or a site has stopped working while they waited for their change.
// waiting contains the hosts to consider, as indexes into the fleet. seen contains the results of glanceProbes.
func (ro *rolling) findFailedWaitingHosts(waiting []int, seen model.Results) (failed []checkedHost) {
	byNode := seen.ByNode()
	for _, index := range waiting {
		name := ro.fleet.Hosts[index].Name
		observation := roll.ObservationOf(byNode[name], name)
		if lost := roll.FailedWhileWaiting(ro.run.Cluster, ro.run.Plan.Roll, name, observation); len(lost) > 0 {
			sites := baseline.Baseline{Sites: ro.run.Plan.Roll.SitesOn(name)}.BetweenTurns()
			failed = append(failed, checkedHost{name: name, index: index, lost: lost, baseline: sites})
		}
	}
	return failed
}

// failBeforeTurn stops the run at a host on which services or sites stopped working before its own change began. Those services stay in
// the host's record until they run again.
func (ro *rolling) failBeforeTurn(ctx context.Context, h checkedHost) error {
	check := baseline.Check{Lost: h.lost, Relapsed: true, Beside: h.beside}
	check.Baseline = new(roll.BaselineOfWaiting(ro.run.Cluster, ro.run.Plan.Roll, h.name, check.LostServices()))
	why := ro.w.explainLosses(ctx, ro.run, h.name, &check)
	ro.run.Steps[ro.turns[h.index].first].Services = check
	return ro.stop(ctx, h.index, errors.New(why))
}
