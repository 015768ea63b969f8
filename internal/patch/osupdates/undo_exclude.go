package osupdates

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/text/prose"
)

// This file decides which packages an automatic undo leaves out, because only a person may take them back.

const (
	// findingExcluded begins the key of the warning about an excluded source. The fields of its machine.Exclusion follow, with spaces
	// between them.
	findingExcluded = "os-undo-spared"
	// findingAllExcluded is the key of the finding that stops an undo which left out all of its packages.
	findingAllExcluded = "os-undo-all-spared"
)

var postgreSQLServer = regexp.MustCompile(`^postgresql-[0-9.]+$`)

// whyExcluded says why an automatic undo must leave the packages of one source to a person. They may be a database server, have other
// maintainer scripts than their old versions, or own a service that works. It returns the zero value if alsbot may take them back.
func whyExcluded(c model.Cluster, n node, packages []changelog.Package) machine.Exclusion {
	for _, p := range packages {
		exclusion := machine.Exclusion{Source: sourceOfChange(p), Package: p.Name}
		state := n.Undo.Debs[p.Name]
		switch {
		case databaseServer.MatchString(p.Name), postgreSQLServer.MatchString(p.Name):
			exclusion.Why = machine.KeepsData
			return exclusion
		case state == apt.DebOtherScripts, state == apt.DebLinked:
			exclusion.Why = machine.ScriptsDiffer
			return exclusion
		}
	}

	return ownerOfWorkingService(c, n, packages)
}

// ownerOfWorkingService looks among the packages for one whose downgrade would disturb a healthy service on a failed host. Such a
// package owns a running service that has no part in the failure. It returns that package and service as a reason not to undo it, or
// the zero value. If only a health check failed, no service is known to work.
func ownerOfWorkingService(c model.Cluster, n node, packages []changelog.Package) machine.Exclusion {
	lost := c.Undoable.FailedHosts[n.listedName].Lost
	serving, hasLosses := c.Undoable.Serving[n.listedName]
	if len(lost) == 0 && !hasLosses {
		return machine.Exclusion{}
	}

	// involved matches the units of the lost services and of the services behind the lost sites, with all instances of their templates.
	var involved baseline.Patterns
	for _, service := range slices.Concat(lost, serving) {
		for _, unit := range unitsOf(service) {
			template, _, _ := strings.Cut(unit, "@")
			involved = append(involved, template)
		}
	}

	for _, unit := range slices.Sorted(maps.Keys(n.Undo.Owners)) {
		i := slices.IndexFunc(packages, func(p changelog.Package) bool { return slices.Contains(n.Undo.Owners[unit], p.Name) })
		if i >= 0 && !involved.HasUnit(unit) {
			return machine.Exclusion{Source: sourceOfChange(packages[i]), Package: packages[i].Name, Why: machine.OwnsService,
				Service: unit}
		}
	}

	return machine.Exclusion{}
}

// exclude leaves the packages of one source (due) out of an automatic undo if their downgrade is risky, as with a database server.
// It reports whether it did. A person must decide about the whole undo if the approval of the patch doesn't cover the packages, or if
// they are risky and own a lost service. The latter doesn't apply to a lost website, which may need only an extension back.
func (undo *hostUndo) exclude(c model.Cluster, n node, due []changelog.Package) bool {
	exclusion := whyExcluded(c, n, due)
	// The downgrade has no risk.
	if exclusion.Why == "" {
		undo.requireApprovedRun(c, due)
		return false
	}

	blame := c.Undoable.FailedHosts[n.listedName]
	ownsLostService := slices.ContainsFunc(due, func(p changelog.Package) bool { return slices.Contains(blame.Owners, p.Name) })
	lostSite := slices.ContainsFunc(blame.Lost, baseline.IsSite)
	if ownsLostService && !lostSite {
		undo.leaveToAPerson(failedhost.WhyExcluded(exclusion))
		return false
	}

	undo.excluded = append(undo.excluded, exclusion)
	return true
}

// requireApprovedRun leaves an automatic undo to a person if an earlier run brought one of the packages. The approval of a patch covers
// only the undo of that patch's own packages.
func (undo *hostUndo) requireApprovedRun(c model.Cluster, packages []changelog.Package) {
	for _, p := range packages {
		if !slices.Contains(c.Undoable.Own[undo.host], p) {
			undo.leaveToAPerson("an earlier run has updated " + p.Name)
		}
	}
}

// checkRemovals leaves an automatic undo to a person if apt's simulation (trial) would remove a package that alsbot must not take back
// by itself, such as a database server.
func (undo *hostUndo) checkRemovals(c model.Cluster, n node, trial apt.Output) {
	for _, p := range c.Undoable.Hosts[undo.host] {
		if !slices.Contains(trial.Undo.Removes, p.Name) {
			continue
		}

		i := slices.IndexFunc(undo.excluded, func(e machine.Exclusion) bool { return e.Source == sourceOfChange(p) })
		if i >= 0 {
			undo.leaveToAPerson(p.Name + " would have to go back too, and " + failedhost.WhyExcluded(undo.excluded[i]))
			continue
		}

		// A package that the run added wasn't checked with the sources that go back, so it is checked here.
		if p.Old == "" {
			added := []changelog.Package{p}
			// The reason is "" for a harmless package, and then changes nothing.
			undo.leaveToAPerson(failedhost.WhyExcluded(whyExcluded(c, n, added)))
			undo.requireApprovedRun(c, added)
		}
	}
}

// leaveToAPerson notes why a person must decide about the undo. The first reason stays, and an empty reason changes nothing.
func (undo *hostUndo) leaveToAPerson(why string) {
	if undo.whyPersonDecides == "" {
		undo.whyPersonDecides = why
	}
}

// noteExcluded warns of what an automatic undo leaves out. It stops the plan if a person has to decide, or if nothing else goes back.
func noteExcluded(p *model.Plan, undos []hostUndo) {
	for _, undo := range undos {
		if undo.whyPersonDecides != "" {
			p.Findings.StopAt(undo.host, "A person has to decide about the next undo, because "+undo.whyPersonDecides, model.Advice{})
			return
		}
	}

	var exclusions []machine.Exclusion
	var hosts []string
	hostsOf := map[machine.Exclusion][]string{}
	for _, undo := range undos {
		for _, e := range undo.excluded {
			if hostsOf[e] == nil {
				exclusions = append(exclusions, e)
			}
			hostsOf[e] = append(hostsOf[e], undo.host)
			hosts = append(hosts, undo.host)
		}
	}

	for _, e := range exclusions {
		// ExcludedOn reads the exclusion back from this key.
		key := strings.Join([]string{findingExcluded, e.Source, e.Package, string(e.Why), e.Service}, " ")
		p.Findings.Add(model.Finding{Level: model.Warn, Key: key, Subjects: hostsOf[e],
			Text: "The update of " + e.Source + " stays on " + prose.NameOrCount(hostsOf[e], "host") + ": " + failedhost.WhyExcluded(e)})
	}

	if len(exclusions) > 0 && !slices.ContainsFunc(undos, hostUndo.hasWork) {
		p.Findings.Add(model.Finding{Level: model.Stop, Key: findingAllExcluded, Subjects: prose.Unique(hosts),
			Text: "Nothing was undone, because " + failedhost.WhyExcluded(exclusions[0])})
	}
}

// ExcludedOn returns the source packages that an automatic undo leaves to a person on a host, such as a database server.
// It reads them from the keys of the plan's warnings, which contain the fields of an exclusion with spaces between them.
func ExcludedOn(p model.Plan, host string) (exclusions []machine.Exclusion) {
	for _, f := range p.Findings {
		fields := strings.Split(f.Key, " ")
		if fields[0] != findingExcluded || !slices.Contains(f.Subjects, host) {
			continue
		}
		exclusions = append(exclusions,
			machine.Exclusion{Source: fields[1], Package: fields[2], Why: machine.ExclusionReason(fields[3]), Service: fields[4]})
	}
	return exclusions
}
