package failedhost

import (
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file describes the cases about old code, and the restart risks that follow from them.

// isByHand reports whether the next step of a rollback plan is about old code that alsbot can't take back, so that a person has to.
func isByHand(plan machine.RollbackPlan) bool {
	return len(plan.OldCode) > 0 && slices.Contains([]Verb{Log, Output, Start, Correct}, Next(plan).Verb)
}

// unitsIn returns the units that ran some old code, with the applications first.
func unitsIn(old []baseline.OldCode) (units []string) {
	for _, code := range old {
		units = union(units, code.Units)
	}
	return baseline.AppsFirst(units)
}

// firstStart returns the sentence which says that services failed at their first start with versions that were installed earlier.
// It returns none if the rollback plan has no such versions, or if the host no longer has them.
func firstStart(plan machine.RollbackPlan) []string {
	if len(plan.OldCode) == 0 || plan.Gone {
		return nil
	}

	var services []string
	for _, unit := range unitsIn(plan.OldCode) {
		services = append(services, baseline.Short(unit))
	}

	versions := versionsIn(plan.OldCode)
	return []string{"Until the restart, " + prose.Series(services) + " ran the code from before " + prose.List(versions) + ", which " +
		agree(versions, "was", "were") + " installed earlier."}
}

// downgrade tells a person how to downgrade, by hand, some versions with which a service failed at its restart. It gives an apt-get
// command if earlier versions are known. where is "on web1", or "there".
func downgrade(old []baseline.OldCode, where string) model.Advice {
	// back gets one earlier version of each package, as NAME=VERSION.
	var back, names []string
	for _, code := range old {
		for _, version := range code.Back {
			name, _, _ := strings.Cut(version, "=")
			if !slices.Contains(names, name) {
				back = append(back, version)
				names = append(names, name)
			}
		}
	}

	if len(back) == 0 {
		return model.Advise("Replace %s %s with a version that works. /var/log/apt/history.log has the earlier ones.",
			prose.UpToThree(versionsIn(old)), where)
	}

	install := "sudo apt-get install --allow-downgrades " + shell.Names(back[:min(len(back), maxPackages)]...)
	return model.Advise("If the archive still has the old version, run %s %s.", model.Typed(install), where)
}

// ToDo says what a person has to do on a broken host before any command of alsbot helps: downgrade packages that alsbot can't take back,
// and then restart the service. It is "" if there is nothing.
func ToDo(plan machine.RollbackPlan) string {
	// A command of alsbot helps if the bad versions are already gone, or if a newer version is on offer.
	hasCommand := plan.Gone || len(plan.Corrected) > 0
	if !isByHand(plan) || hasCommand {
		return ""
	}

	start := Action{Verb: Start, Cluster: plan.Cluster, Hosts: plan.Nodes, Service: unitsIn(plan.OldCode)[0]}
	return downgrade(plan.OldCode, "on "+plan.Nodes[0]).And(model.Advise("Then type %s.", start.Command())).Text
}

// adviseOnOldCode advises on a host whose service failed at its restart, with versions that were installed earlier and that alsbot can't
// undo. It offers the next step, says how to downgrade by hand, and offers the restarts that follow the repair.
func adviseOnOldCode(plan machine.RollbackPlan) model.Advice {
	action := Next(plan)
	howToDowngrade := withoutButton(downgrade(plan.OldCode, "on "+plan.Nodes[0]))

	var restarts model.Advice
	units := unitsIn(plan.OldCode)
	for _, unit := range units[:min(len(units), model.MaxOffers-1)] {
		start := Action{Verb: Start, Cluster: plan.Cluster, Hosts: plan.Nodes, Service: unit}
		restarts = restarts.And(start.offer("To restart " + baseline.Short(unit) + " after the repair"))
	}

	switch action.Verb {
	case Correct:
		return action.offer("To try the newer version").And(howToDowngrade).And(restarts)
	// No downgrade is offered here, because only the restart is left to do.
	case Start:
		return restarts.And(action.withVerb(Log).offer(readLog)).And(lastResort(plan))
	default:
		return action.offer("To see what went wrong").And(howToDowngrade).And(restarts).And(lastResort(plan))
	}
}

// lastResort names the undo of the failed run's own packages, for the case that alsbot blamed versions that were installed earlier.
// Those versions may be innocent. plan.Cleared is the ID of that run. If it is "", the advice is empty.
func lastResort(plan machine.RollbackPlan) model.Advice {
	if plan.Cleared == "" {
		return withoutButton(model.Advice{})
	}
	undo := Action{Verb: Undo, Cluster: plan.Cluster, Run: plan.Cleared, Hosts: plan.Nodes}
	return withoutButton(model.Advise("If the log shows another cause, type %s.", undo.Command()))
}

// RestartRiskClause says why a service with a restart risk of the kind BadRestart must keep running its old code on some hosts.
func RestartRiskClause(risk baseline.RestartRisk, hosts string) string {
	return "a restart of " + baseline.Short(risk.Name) + " on " + hosts + " would load " + prose.Series(risk.Versions()) + ", with which " +
		risk.Causes[0].Where + " has failed"
}

// Fix advises on hosts where the restart of a service would load a version with which another host failed. It says how to downgrade.
// It also names the command for the risky restart, but gives it no button.
func Fix(risk baseline.RestartRisk, hosts []string) model.Advice {
	var old []baseline.OldCode
	for _, cause := range risk.Causes {
		old = append(old, cause.OldCode)
	}
	anyway := Action{Verb: Start, Cluster: risk.Causes[0].Cluster, Hosts: hosts, Service: risk.Name}
	return downgrade(old, "on "+prose.Series(hosts)).And(model.Advise("If you know that the restart is safe, type %s.", anyway.Command()))
}
