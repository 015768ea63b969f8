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

// This file words the cases about old code, and the hazards that follow from them.

// isByHand reports whether a way's next step is about old code that alsbot can't take back.
func isByHand(w machine.RollbackPlan) bool {
	return len(w.OldCode) > 0 && slices.Contains([]Verb{Log, Output, Start, Correct}, Next(w).Verb)
}

func unitsIn(old []baseline.OldCode) (units []string) {
	for _, o := range old {
		units = union(units, o.Units)
	}
	return baseline.AppsFirst(units)
}

// firstStart returns the sentence that names the old code of a way, or none.
func firstStart(w machine.RollbackPlan) []string {
	if len(w.OldCode) == 0 || w.Gone {
		return nil
	}
	var services []string
	for _, unit := range unitsIn(w.OldCode) {
		services = append(services, baseline.Short(unit))
	}
	versions := versionsIn(w.OldCode)
	return []string{"Until the restart, " + prose.Series(services) + " ran the code from before " + prose.List(versions) + ", which " +
		agree(versions, "was", "were") + " installed earlier."}
}

// downgrade says how a person takes old code's versions off some hosts. where is "on web1", or "there".
func downgrade(old []baseline.OldCode, where string) model.Advice {
	var back, names []string
	for _, o := range old {
		for _, version := range o.Back {
			if name, _, _ := strings.Cut(version, "="); !slices.Contains(names, name) {
				back, names = append(back, version), append(names, name)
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

// ToDo says what a person has to do on a way's host before any command helps. It is "" if there is nothing.
func ToDo(w machine.RollbackPlan) string {
	if !isByHand(w) || w.Gone || len(w.Corrected) > 0 {
		return ""
	}
	start := Action{Verb: Start, Cluster: w.Cluster, Hosts: w.Nodes, Service: unitsIn(w.OldCode)[0]}
	return downgrade(w.OldCode, "on "+w.Nodes[0]).And(model.Advise("Then type %s.", start.Command())).Text
}

// adviseOnOldCode is Advice for a way that isByHand.
func adviseOnOldCode(w machine.RollbackPlan) model.Advice {
	a := Next(w)
	byHand := remark(downgrade(w.OldCode, "on "+w.Nodes[0]))
	var starts model.Advice
	units := unitsIn(w.OldCode)
	for _, unit := range units[:min(len(units), model.MaxOffers-1)] {
		start := Action{Verb: Start, Cluster: w.Cluster, Hosts: w.Nodes, Service: unit}
		starts = starts.And(start.offer("To restart " + baseline.Short(unit) + " after the repair"))
	}

	switch a.Verb {
	case Correct:
		return a.offer("To try the newer version").And(byHand).And(starts)
	case Start:
		return starts.And(a.as(Log).offer(readLog)).And(lastResort(w))
	default:
		return a.offer("To see what went wrong").And(byHand).And(starts).And(lastResort(w))
	}
}

// lastResort names the undo of the packages that old code has cleared. That old code may be innocent.
func lastResort(w machine.RollbackPlan) model.Advice {
	if w.Cleared == "" {
		return remark(model.Advice{})
	}
	undo := Action{Verb: Undo, Cluster: w.Cluster, Run: w.Cleared, Hosts: w.Nodes}
	return remark(model.Advise("If the log shows another cause, type %s.", undo.Command()))
}

// RestartRiskClause says why a service with a hazard of the kind BadRestart must keep its old code on some hosts.
func RestartRiskClause(h baseline.RestartRisk, hosts string) string {
	return "a restart of " + baseline.Short(h.Name) + " on " + hosts + " would load " + prose.Series(h.Versions()) + ", with which " +
		h.Causes[0].Where + " has failed"
}

// Fix says how such a hazard ends. No button leads to the restart.
func Fix(h baseline.RestartRisk, hosts []string) model.Advice {
	var old []baseline.OldCode
	for _, cause := range h.Causes {
		old = append(old, cause.OldCode)
	}
	anyway := Action{Verb: Start, Cluster: h.Causes[0].Cluster, Hosts: hosts, Service: h.Name}
	return downgrade(old, "on "+prose.Series(hosts)).And(model.Advise("If you know that the restart is safe, type %s.", anyway.Command()))
}
