package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file has the limits of the steps that alsbot requests by itself: an undo, and the patch that puts an undo's versions back.

// factOnFailure is in a plan whose approval covers such undos. Only a run's first plan can get it, so no reload adds it.
const factOnFailure = keptPrefix + "on-failure"

// UndoesFailures reports whether alsbot may undo by itself what a plan of `os patch` breaks.
func UndoesFailures(p model.Plan) bool { return p.FactByKey(factOnFailure).Value != "" }

// undoFact returns that fact for a first plan, if the config wants it.
func undoFact(c model.Cluster, w work) []model.Fact {
	if !c.OS.UndoesFailures || c.Undoable.Automatic || len(w.packageNames(c)) == 0 {
		return nil
	}
	return []model.Fact{{Key: factOnFailure, Name: "if a host breaks", Value: "alsbot undoes its updates"}}
}

// stillBroken returns those of some hosts that answer, and that nobody has repaired.
func stillBroken(c model.Cluster, hosts []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		blame, isFailedHost := c.Undoable.FailedHosts[host]
		return !isFailedHost || blame.Silent || blame.Works
	})
}

// stopIfNotDue stops an automatic undo whose reason or permission has gone since the failure, and reports whether it has.
func stopIfNotDue(p *model.Plan, c model.Cluster, hosts []string) bool {
	silent := slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return !c.Undoable.FailedHosts[host].Silent })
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

// PutBackRequest returns the request that installs the versions of some packages again which an undo has taken off some hosts.
func PutBackRequest(cluster string, packages, hosts []string) model.Request {
	return model.Request{Operation: patchName, Cluster: cluster, Args: packages,
		Flags: map[string][]string{model.FlagNode: {strings.Join(hosts, ",")}, flagNoReboot: {""}}}
}

// stopAtOtherVersions stops such a request if apt would install a version that the approval of the first patch doesn't cover.
func stopAtOtherVersions(p *model.Plan, c model.Cluster, w work) {
	for _, host := range w.nodes(c) {
		for _, one := range w[host] {
			if !slices.Contains(c.Suspects.Allowed, softwareOf(one)) {
				p.Findings.StopAt(host, "Nothing was put back, because nobody has approved "+softwareOf(one).String(), model.Advice{})
				return
			}
		}
	}
}
