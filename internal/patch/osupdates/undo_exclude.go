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

// This file decides which packages an undo without a person leaves out.

const (
	// findingExcluded begins the key of the warning about such a source. The fields of its machine.Exclusion follow, with blanks between them.
	findingExcluded = "os-undo-spared"
	// findingAllExcluded is the key of the finding that stops an undo which has left out all of its packages.
	findingAllExcluded = "os-undo-all-spared"
)

var postgreSQLServer = regexp.MustCompile(`^postgresql-[0-9.]+$`)

// whyExcluded says why only a person may take the packages of one source off a host. It returns the zero value if alsbot may.
func whyExcluded(c model.Cluster, n node, packages []changelog.Package) machine.Exclusion {
	for _, p := range packages {
		spare := machine.Exclusion{Source: sourceOfChange(p), Package: p.Name}
		switch state := n.Undo.Debs[p.Name]; {
		case databaseServer.MatchString(p.Name), postgreSQLServer.MatchString(p.Name):
			spare.Why = machine.KeepsData
		case state == apt.DebOtherScripts, state == apt.DebLinked:
			spare.Why = machine.ScriptsDiffer
		default:
			continue
		}
		return spare
	}

	return ofAnotherService(c, n, packages)
}

// ofAnotherService finds a package among some that owns a service which runs, and which has no part in what the host has lost.
// If only a health check has failed, no service is known to work.
func ofAnotherService(c model.Cluster, n node, packages []changelog.Package) machine.Exclusion {
	lost := c.Undoable.FailedHosts[n.listedName].Lost
	serving, hasLosses := c.Undoable.Serving[n.listedName]
	if len(lost) == 0 && !hasLosses {
		return machine.Exclusion{}
	}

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
			return machine.Exclusion{Source: sourceOfChange(packages[i]), Package: packages[i].Name, Why: machine.OwnsService, Service: unit}
		}
	}

	return machine.Exclusion{}
}

// exclude leaves the due packages of one source out of an automatic undo, and reports whether it has. A person decides about the whole
// undo if they own a lost service, or if the approval of the patch doesn't cover them. A lost site may still need only an extension back.
func (back *goingBack) exclude(c model.Cluster, n node, due []changelog.Package) bool {
	blame := c.Undoable.FailedHosts[n.listedName]
	isOwner := func(p changelog.Package) bool { return slices.Contains(blame.Owners, p.Name) }
	spare := whyExcluded(c, n, due)
	switch {
	case spare.Why == "":
		back.requireOwn(c, due)
		return false
	case slices.ContainsFunc(due, isOwner) && !slices.ContainsFunc(blame.Lost, baseline.IsSite):
		back.leaveToAPerson(failedhost.WhyExcluded(spare))
		return false
	}

	back.excluded = append(back.excluded, spare)
	return true
}

// requireOwn leaves an undo to a person if one of some packages has come with another run than the one that was approved.
func (back *goingBack) requireOwn(c model.Cluster, packages []changelog.Package) {
	for _, p := range packages {
		if !slices.Contains(c.Undoable.Own[back.host], p) {
			back.leaveToAPerson("an earlier run has updated " + p.Name)
		}
	}
}

// heedRemovals leaves an automatic undo to a person if apt would remove a package that alsbot has to spare.
func (back *goingBack) heedRemovals(c model.Cluster, n node, trial apt.Output) {
	for _, p := range c.Undoable.Hosts[back.host] {
		if !slices.Contains(trial.Undo.Removes, p.Name) {
			continue
		}
		if i := slices.IndexFunc(back.excluded, func(s machine.Exclusion) bool { return s.Source == sourceOfChange(p) }); i >= 0 {
			back.leaveToAPerson(p.Name + " would have to go back too, and " + failedhost.WhyExcluded(back.excluded[i]))
		} else if p.Old == "" {
			back.leaveToAPerson(failedhost.WhyExcluded(whyExcluded(c, n, []changelog.Package{p})))
			back.requireOwn(c, []changelog.Package{p})
		}
	}
}

func (back *goingBack) leaveToAPerson(why string) {
	if back.forAPerson == "" {
		back.forAPerson = why
	}
}

// noteExcluded names what an automatic undo leaves out. It stops the plan if a person has to decide, or if nothing else was to go back.
func noteExcluded(p *model.Plan, all []goingBack) {
	if i := slices.IndexFunc(all, func(back goingBack) bool { return back.forAPerson != "" }); i >= 0 {
		p.Findings.StopAt(all[i].host, "A person has to decide about the next undo, because "+all[i].forAPerson, model.Advice{})
		return
	}

	var exclusions []machine.Exclusion
	var hosts []string
	on := map[machine.Exclusion][]string{}
	for _, back := range all {
		for _, s := range back.excluded {
			if on[s] == nil {
				exclusions = append(exclusions, s)
			}
			on[s], hosts = append(on[s], back.host), append(hosts, back.host)
		}
	}

	for _, s := range exclusions {
		key := strings.Join([]string{findingExcluded, s.Source, s.Package, string(s.Why), s.Service}, " ")
		p.Findings.Add(model.Finding{Level: model.Warn, Key: key, Subjects: on[s],
			Text: "The update of " + s.Source + " stays on " + prose.NameOrCount(on[s], "host") + ": " + failedhost.WhyExcluded(s)})
	}

	if len(exclusions) > 0 && !slices.ContainsFunc(all, goingBack.hasWork) {
		p.Findings.Add(model.Finding{Level: model.Stop, Key: findingAllExcluded, Subjects: prose.Unique(hosts),
			Text: "Nothing was undone, because " + failedhost.WhyExcluded(exclusions[0])})
	}
}

// ExcludedOn returns what the plan of an automatic undo leaves out on a host.
func ExcludedOn(p model.Plan, host string) (all []machine.Exclusion) {
	for _, f := range p.Findings {
		if fields := strings.Split(f.Key, " "); fields[0] == findingExcluded && slices.Contains(f.Subjects, host) {
			all = append(all, machine.Exclusion{Source: fields[1], Package: fields[2], Why: machine.ExclusionReason(fields[3]), Service: fields[4]})
		}
	}
	return all
}
