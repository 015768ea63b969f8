package osupdates

import (
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file implements --with-untestable. A package is untestable if the test cluster (staging) doesn't have it. For such a package, the
// time for which the archive has offered the update takes the place of the test.

var untestableFlag = model.Flag{Name: model.FlagWithUntestable,
	Help: "also install what that cluster lacks, once it was offered for that long"}

// factUntestable is the key of the fact that names the packages which a run's first plan took without a test.
const factUntestable = keptPrefix + "untestable"

// whyUntestableWaits returns why the update of a package that the test cluster lacks stays out of a first plan, or "" if it may be
// installed.
func (n node) whyUntestableWaits(t *model.Tested, p apt.Package) model.Omission {
	if p.New { // apt installs a new package only for an update that already waited long enough.
		return ""
	}
	if !t.HasBeenOffered(softwareOf(p)) {
		return model.NewlyOffered
	}

	// Packages of one source share their code, so those that the test cluster has must pass first.
	source := n.sourceOf(p)
	for _, u := range n.Updates {
		if n.sourceOf(u.Package) != source {
			continue
		}

		// why is "" if the version passed its test, and Lacking if the test cluster doesn't have the package.
		why := t.Trial(n.Release.String(), softwareOf(u.Package)).Why
		lacksPossibleTest := why != "" && why != model.Lacking
		isOtherwiseInstallable := u.Held == "" || u.Untested
		awaitsTest := lacksPossibleTest && isOtherwiseInstallable
		if awaitsTest || u.Suspect {
			return model.NeedsUntested
		}
	}

	return ""
}

// keepUntestable applies --with-untestable when a run is planned again. failed contains a node's planned packages that don't count as
// tested, with the reasons. It removes those that the first plan took without a test, if the test cluster still lacks them.
// Such a package stays in failed if another package of its source is untested or suspect.
func keepUntestable(c model.Cluster, planned []changelog.Package, failed map[string]model.Omission) {
	plannedWithoutTest := c.Planned.FactByKey(factUntestable).Items()
	var untestable []changelog.Package
	droppedSources := map[string]bool{}
	for _, pkg := range planned {
		isUntested := failed[pkg.Name] != ""
		needsNoTest := isUntested && slices.Contains(plannedWithoutTest, pkg.Name) && !c.Tested.Has(pkg.Name)
		switch {
		case needsNoTest:
			untestable = append(untestable, pkg)
		case isUntested, isSuspect(c, apt.Package{Name: pkg.Name, Version: pkg.New}):
			droppedSources[changelog.NameOf(pkg.Span.Source)] = true
		}
	}

	for _, pkg := range untestable {
		delete(failed, pkg.Name)
		if pkg.Old != "" && droppedSources[changelog.NameOf(pkg.Span.Source)] {
			failed[pkg.Name] = model.NeedsUntested
		}
	}
}

// untestableFact returns the fact that names the packages which a first plan takes without a test, or none if there are none.
func untestableFact(c model.Cluster, w work) []model.Fact {
	if c.Tested == nil {
		return nil
	}

	var names []string
	for _, name := range w.packageNames(c) {
		if c.Tested.IsWaived(name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []model.Fact{{Key: factUntestable, Name: "without a test", Value: prose.JoinAll(names)}}
}

// untestableRisk returns the sentence that warns approvers of the planned packages without a test. It is "", or ends with a space.
func untestableRisk(c model.Cluster, p model.Plan, planned []string) string {
	var names []string
	for _, name := range p.FactByKey(factUntestable).Items() {
		if slices.Contains(planned, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}

	return prose.UpToThree(names) + agree(names, " goes", " go") + " out untested, because @" + c.Tested.On + " lacks " +
		agree(names, "it", "them") + ". "
}
