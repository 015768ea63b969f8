package ospatch

import (
	"regexp"
	"slices"

	"alsbot/internal/apt"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file has the limits of an undo that alsbot requests by itself.

// factOnFailure is in a plan whose approval covers such undos. Only a run's first plan can get it, so no reload adds it.
const factOnFailure = keptPrefix + "on-failure"

// UndoesFailures reports whether alsbot may undo by itself what a plan of `os patch` breaks.
func UndoesFailures(p model.Plan) bool { return p.FactByKey(factOnFailure).Value != "" }

// undoFact returns that fact for a first plan, if the config wants it.
func undoFact(c model.Cluster, w work) []model.Fact {
	if !c.OS.UndoesFailures || len(w.packageNames(c)) == 0 {
		return nil
	}
	return []model.Fact{{Key: factOnFailure, Name: "if a host breaks", Value: "alsbot undoes its updates"}}
}

// stillBroken returns those of some hosts that answer, and that nobody has repaired.
func stillBroken(c model.Cluster, hosts []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		blame, isVictim := c.Undoable.Victims[host]
		return !isVictim || blame.Silent || blame.Works
	})
}

// stopIfNotDue stops an automatic undo whose reason or permission has gone since the failure, and reports whether it has.
func stopIfNotDue(p *model.Plan, c model.Cluster, hosts []string) bool {
	silent := slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return !c.Undoable.Victims[host].Silent })
	switch {
	case !c.OS.UndoesFailures:
		p.Findings.Stop("The config no longer has os.on_failure: undo", model.Advice{})
	case len(stillBroken(c, hosts)) > 0:
		return false
	case len(silent) > 0:
		p.Findings.Add(model.Finding{Level: model.Stop, Nodes: silent, Text: "There is no way to log in to " + prose.NameOrCount(silent, "host")})
	default:
		p.Findings.Add(model.Finding{Level: model.Stop, Key: findingNeedless, Subjects: hosts,
			Text: "Nothing was undone, because " + prose.NameOrCount(hosts, "host") + agree(hosts, " works", " work") + " again"})
	}
	return true
}

var postgreSQLServer = regexp.MustCompile(`^postgresql-[0-9.]+$`)

// needsAPerson says, as a clause, why only a person may decide to take some packages off a host; "" if alsbot may.
func needsAPerson(c model.Cluster, n node, packages []changelog.Package) string {
	for _, p := range packages {
		switch state := n.Undo.Debs[p.Name]; {
		case databaseServer.MatchString(p.Name), postgreSQLServer.MatchString(p.Name):
			return p.Name + " is a database server"
		case state == apt.DebOtherScripts, state == apt.DebLinked:
			return "the maintainer scripts of " + p.Name + " differ"
		case !slices.Contains(c.Undoable.Own[n.listedName], p):
			return "an earlier run has updated " + p.Name
		}
	}
	return ""
}

// stopForAPerson stops an automatic undo that might harm data, or that the approval of the patch doesn't cover.
func stopForAPerson(p *model.Plan, all []goingBack) {
	if i := slices.IndexFunc(all, func(back goingBack) bool { return back.forAPerson != "" }); i >= 0 {
		p.Findings.StopAt(all[i].host, "A person has to decide about the next undo, because "+all[i].forAPerson, model.Advice{})
	}
}
