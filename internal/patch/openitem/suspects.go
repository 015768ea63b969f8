package openitem

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/text/prose"
)

// This file words suspect updates.

// suspects names suspect versions or patches, with their verb. Several versions are named only by their packages.
func suspects(subjects []string) string {
	if len(subjects) == 1 {
		return "the update " + subjects[0] + " is"
	}
	return "the updates " + prose.Series(prose.Unique(machine.PackagesOf(subjects))) + " are"
}

// SuspectClause says that the versions or patches of an item are suspect, and why. passed is Blame.Passed.
func SuspectClause(item machine.Item, passed bool, failedHosts string) string {
	what := suspects(item.Subjects) + " suspect"
	if item.IsAboutPackages() {
		what = suspects(item.Subjects) + " held back as suspect"
	}

	them := itOrThem(len(item.Subjects))
	switch {
	case passed:
		return what + ": run " + item.Run + " has undone " + them + " on " + failedHosts
	case item.Unchecked:
		return what + ": run " + item.Run + " ended before it had checked " + failedHosts
	}

	return what + ": " + failedHosts + " failed with " + them + " in run " + item.Run
}

// HowToRelease says how versions that are held back get onto a cluster after all. No button may install them.
func HowToRelease(cluster string, versions []string) model.Advice {
	names := prose.Unique(machine.PackagesOf(versions))
	install := model.Cluster{Name: cluster}.Command("os patch", names[0])
	advice := model.Advise("If you know that %s is safe, type %s to release it.", names[0], install)
	if len(names) > 1 { // Usually only one of them is bad, so no command names them all.
		advice = advice.And(model.Advise("The same works for the others."))
	}
	return advice
}

// describeSuspects words the suspect updates of one run.
func (l List) describeSuspects(s *Statement, g group) {
	first, nodes := g.first, g.nodes
	first.Subjects = g.subjects
	first.Subjects = first.BySource()
	s.Label = "suspect update"
	s.Text = SuspectClause(first.Item, first.Undone, nodes)
	s.Brief = suspects(first.Subjects) + " suspect"
	updates := l.command("os", "status")

	switch {
	case !first.IsAboutPackages():
		s.offerToShow("To release the patch, if it is harmless or has been replaced", model.Typed("acknowledge "+first.Run))
	case first.Unproven:
		s.Label = "unproven update"
		s.Text = suspects(first.Subjects) + " unproven, so the next patch tries " + itOrThem(len(first.Subjects)) + " on " + nodes + " first"
		s.Brief = suspects(first.Subjects) + " unproven"
		s.offerToShow("To see what waits", updates)
	case len(first.Together) > 0:
		s.offerToShow("To find out which of them are innocent", updates)
	default:
		s.offerToShow("To see why", model.Typed("run "+first.Run))
		s.Advice = model.Advise("%s %s", s.Advice, HowToRelease(l.Cluster, g.subjects))
	}
}

// RollbackPlan returns the way back of the list's first victim that is out of service.
func (l List) RollbackPlan() (w machine.RollbackPlan, found bool) {
	if i := slices.IndexFunc(l.Items, func(item machine.ShownItem) bool { return item.Rollback != nil }); i >= 0 {
		return *l.Items[i].Rollback, true
	}
	return w, false
}

// Passed returns the list for nodes that have just passed their checks, and so need no way back.
func (l List) Passed() List {
	l.Items = slices.Clone(l.Items)
	for i := range l.Items {
		l.Items[i].Rollback = nil
	}
	return l
}

// describeRestartRisk words the old code or the reboot of hosts on which a restart would repeat one that has failed.
func (l List) describeRestartRisk(s *Statement, g group) {
	h := *g.first.RestartRisk
	s.Label = baseline.Short(h.Name) + " must not restart with " + failedhost.Named(h.Versions())
	s.Text = failedhost.RestartRiskClause(h, g.nodes)
	if g.first.Kind == machine.NeedsReboot {
		s.Label = "reboot left out"
		s.Text = "a reboot has to wait, because " + s.Text
	}

	if len(g.first.Corrected) > 0 {
		install := l.command(append([]string{"os", "patch"}, g.first.Corrected...)...)
		s.offer("To install the newer version", model.Cluster{Name: l.Cluster, PatchedBy: g.first.Schedule}.ScheduleOr(install))
		return
	}

	fix := failedhost.Fix(h, s.Nodes)
	s.offerToShow("To check again", l.command("os", "status"))
	s.ByHand, s.Advice = fix.Text, fix.And(s.Advice)
}

// Hazardous returns the list with only the items that a failed restart keeps open.
func (l List) Hazardous() List {
	return l.Where(func(item machine.ShownItem) bool { return item.RestartRisk != nil })
}
