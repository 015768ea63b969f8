package osupdates

import (
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file has --with-untestable. For a package that staging lacks, the time in the archive takes the place of the test.

var untestableFlag = model.Flag{Name: model.FlagWithUntestable,
	Help: "also install what that cluster lacks, once it was offered for that long"}

// factUntestable names the packages that a run's first plan has taken without a test.
const factUntestable = keptPrefix + "untestable"

// whyUntestableWaits returns why a package that staging lacks stays out of a first plan, or "".
func (n node) whyUntestableWaits(t *model.Tested, p apt.Package) model.Omission {
	if p.New { // apt installs it only for an update that has had its own time.
		return ""
	}
	if !t.HasBeenOffered(softwareOf(p)) {
		return model.NewlyOffered
	}

	// Packages of one source share their code, so those that staging has must pass first.
	source := n.sourceOf(p)
	for _, u := range n.Updates {
		why := t.Trial(n.Release.String(), softwareOf(u.Package)).Why
		awaitsTest := why != "" && why != model.Lacking && (u.Held == "" || u.Untested)
		if (awaitsTest || u.Suspect) && n.sourceOf(u.Package) == source {
			return model.NeedsUntested
		}
	}

	return ""
}

// keepUntestable takes out of a node's failed tests the packages that were planned without a test, if staging still lacks them.
// They are dropped together with any other package of their source.
func keepUntestable(c model.Cluster, planned []changelog.Package, failed map[string]model.Omission) {
	names := c.Planned.FactByKey(factUntestable).Items()
	var kept []changelog.Package
	dropped := map[string]bool{}
	for _, one := range planned {
		switch {
		case failed[one.Name] != "" && slices.Contains(names, one.Name) && !c.Tested.Has(one.Name):
			kept = append(kept, one)
		case failed[one.Name] != "", isSuspect(c, apt.Package{Name: one.Name, Version: one.New}):
			dropped[changelog.NameOf(one.Span.Source)] = true
		}
	}

	for _, one := range kept {
		delete(failed, one.Name)
		if one.Old != "" && dropped[changelog.NameOf(one.Span.Source)] {
			failed[one.Name] = model.NeedsUntested
		}
	}
}

// untestableFact returns the fact of a first plan that has such packages.
func untestableFact(c model.Cluster, w work) []model.Fact {
	if c.Tested == nil {
		return nil
	}
	names := slices.DeleteFunc(w.packageNames(c), func(name string) bool { return !c.Tested.IsWaived(name) })
	if len(names) == 0 {
		return nil
	}
	return []model.Fact{{Key: factUntestable, Name: "without a test", Value: prose.JoinAll(names)}}
}

// untestableRisk tells approvers which of the planned packages have had no test. It is "", or ends with a blank.
func untestableRisk(c model.Cluster, p model.Plan, planned []string) string {
	names := slices.DeleteFunc(p.FactByKey(factUntestable).Items(), func(name string) bool { return !slices.Contains(planned, name) })
	if len(names) == 0 {
		return ""
	}
	return prose.UpToThree(names) + agree(names, " goes", " go") + " out untested, because @" + c.Tested.On + " lacks " +
		agree(names, "it", "them") + ". "
}
