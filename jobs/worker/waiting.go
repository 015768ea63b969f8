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

// waitingAmong returns those of some hosts that wait for a turn, as indexes into the fleet. It returns none before the first turn,
// and for a roll that only brings victims back.
func (ro *rolling) waitingAmong(hosts []string) (waiting []int) {
	plan := ro.run.Plan.Roll
	hasBegun := slices.ContainsFunc(ro.fleet.Hosts, func(h roll.Host) bool { return h.Stage == roll.Finished && !h.Returns })
	if !hasBegun || plan.Rescues {
		return nil
	}

	for i, h := range ro.fleet.Hosts {
		if h.Stage == roll.Waiting && !h.Returns && !h.Drained && slices.Contains(hosts, h.Name) && len(plan.NotedOn(h.Name)) > 0 {
			waiting = append(waiting, i)
		}
	}

	return waiting
}

func (ro *rolling) glancesAt(waiting []int) (probes []model.Step) {
	for _, host := range waiting {
		name := ro.fleet.Hosts[host].Name
		probes = append(probes, roll.InspectProbe(name, baseline.GlanceCommand(ro.run.Plan.Roll.SitesOn(name).Subjects()...)))
	}
	return probes
}

// failedAmong returns those of some waiting hosts that have lost a service or a site. seen has the results of glancesAt.
func (ro *rolling) failedAmong(waiting []int, seen model.Results) (failed []checkedHost) {
	byNode := seen.ByNode()
	for _, host := range waiting {
		name := ro.fleet.Hosts[host].Name
		if lost := roll.FailedWhileWaiting(ro.run.Cluster, ro.run.Plan.Roll, name, roll.ObservationOf(byNode[name], name)); len(lost) > 0 {
			sites := baseline.Baseline{Sites: ro.run.Plan.Roll.SitesOn(name)}.BetweenTurns()
			failed = append(failed, checkedHost{name: name, index: host, lost: lost, baseline: sites})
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
