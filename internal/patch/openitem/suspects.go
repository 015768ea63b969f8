package openitem

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/text/prose"
)

// This file describes suspect updates.

// updatesAre begins a clause about some versions or patches, up to its verb: "the update X is". Several versions are named only by
// their packages.
func updatesAre(subjects []string) string {
	if len(subjects) == 1 {
		return "the update " + subjects[0] + " is"
	}
	return "the updates " + prose.Series(prose.Unique(machine.PackagesOf(subjects))) + " are"
}

// SuspectClause says that the versions or patches of an item are suspect, and why. passed is true if no host failed, and the versions
// are suspect only because somebody undid them. failedHosts is the text that names the hosts.
func SuspectClause(item machine.Item, passed bool, failedHosts string) string {
	what := updatesAre(item.Subjects) + " suspect"
	if item.IsAboutPackages() {
		what = updatesAre(item.Subjects) + " held back as suspect"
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

// HowToRelease says how a person installs versions that are held back on a cluster after all. The advice has no button, because no
// button may install them.
func HowToRelease(cluster string, versions []string) model.Advice {
	names := prose.Unique(machine.PackagesOf(versions))
	install := model.Cluster{Name: cluster}.Command("os patch", names[0])
	advice := model.Advise("If you know that %s is safe, type %s to release it.", names[0], install)
	if len(names) > 1 { // Usually only one of them is bad, so no command names them all.
		advice = advice.And(model.Advise("The same works for the others."))
	}
	return advice
}

// describeSuspects fills in s, a line of a status screen, and its next step. The line is about the updates that are suspect because a
// host failed with them in one run, or because that run undid them.
func (l List) describeSuspects(s *Statement, g group) {
	// first stands for the whole group, with the versions of all items under the names of their source packages.
	first, nodes := g.first, g.nodes
	first.Subjects = g.subjects
	first.Subjects = first.BySource()

	s.Label = "suspect update"
	s.Text = SuspectClause(first.Item, first.Undone, nodes)
	s.Brief = updatesAre(first.Subjects) + " suspect"
	showUpdates := l.command("os", "status")

	switch {
	// The item is about an ALS patch.
	case !first.IsAboutPackages():
		s.offer("To release the patch, if it is harmless or has been replaced", model.Typed("acknowledge "+first.Run))
		s.OnlyShows = true
	// The versions are probably innocent.
	case first.Unproven:
		s.Label = "unproven update"
		s.Text = updatesAre(first.Subjects) + " unproven, so the next patch tries " + itOrThem(len(first.Subjects)) + " on " + nodes +
			" first"
		s.Brief = updatesAre(first.Subjects) + " unproven"
		s.offerToShow("see what waits", showUpdates)
	// Several packages were undone together, so it isn't known which is bad.
	case len(first.Together) > 0:
		s.offerToShow("find out which of them are innocent", showUpdates)
	default:
		s.offerToShow("see why", model.Typed("run "+first.Run))
		s.Advice = model.Advise("%s %s", s.Advice, HowToRelease(l.Cluster, g.subjects))
	}
}

// RollbackPlan returns the rollback plan of the list's first failed host that is out of service.
func (l List) RollbackPlan() (plan machine.RollbackPlan, found bool) {
	for _, item := range l.Items {
		if item.Rollback != nil {
			return *item.Rollback, true
		}
	}
	return plan, false
}

// Passed returns the list without its rollback plans. It is for nodes that have just passed their checks, and so need none.
func (l List) Passed() List {
	l.Items = slices.Clone(l.Items)
	for i := range l.Items {
		l.Items[i].Rollback = nil
	}
	return l
}

// describeRestartRisk fills in s, a line of a status screen, for hosts that need a restart or a reboot to load an update, but must wait.
// The same restart failed on another host.
func (l List) describeRestartRisk(s *Statement, g group) {
	risk := *g.first.RestartRisk
	s.Label = baseline.Short(risk.Name) + " must not restart with " + failedhost.Named(risk.Versions())
	s.Text = failedhost.RestartRiskClause(risk, g.nodes)
	if g.first.Kind == machine.NeedsReboot {
		s.Label = "reboot left out"
		s.Text = "a reboot has to wait, because " + s.Text
	}

	// The hosts are offered newer versions of these packages.
	if len(g.first.Corrected) > 0 {
		install := l.command(append([]string{"os", "patch"}, g.first.Corrected...)...)
		cluster := model.Cluster{Name: l.Cluster, PatchedBy: g.first.Schedule}
		s.offerTo("install the newer version", cluster.ScheduleOr(install))
		return
	}

	fix := failedhost.Fix(risk, s.Nodes)
	s.offerToShow("check again", l.command("os", "status"))
	s.ByHand = fix.Text
	s.Advice = fix.And(s.Advice)
}

// WithRestartRisks returns the list with only the items that stay open because of a restart risk.
func (l List) WithRestartRisks() List {
	return l.Where(func(item machine.ShownItem) bool { return item.RestartRisk != nil })
}
