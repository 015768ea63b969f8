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

// waitingAmong returns those of some hosts that wait for a turn, and of which the plan noted running services, as indexes into the fleet.
// It returns none before the first turn has finished, and for a roll that only brings failed hosts back.
func (ro *rolling) waitingAmong(hosts []string) (waiting []int) {
	plan := ro.run.Plan.Roll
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

// failedAmong returns those of some waiting hosts that have lost a service or a site. seen contains the results of glanceProbes.
func (ro *rolling) failedAmong(waiting []int, seen model.Results) (failed []checkedHost) {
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

// failBeforeTurn stops the roll at the turn of a waiting host. The lost services stay in the host's record until they run again.
func (ro *rolling) failBeforeTurn(ctx context.Context, h checkedHost) error {
	check := baseline.Check{Lost: h.lost, Relapsed: true, Beside: h.beside}
	check.Baseline = new(roll.BaselineOfWaiting(ro.run.Cluster, ro.run.Plan.Roll, h.name, check.LostServices()))
	why := ro.w.explainLosses(ctx, ro.run, h.name, &check)
	ro.run.Steps[ro.turns[h.index].first].Services = check
	return ro.stop(ctx, h.index, errors.New(why))
}
