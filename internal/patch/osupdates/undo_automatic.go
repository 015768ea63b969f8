package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file limits the runs that alsbot requests by itself: an undo, and the patch that installs the undone versions again.

// factOnFailure is the key of the fact in a plan whose approval also covers automatic undos. Only a run's first plan can get the fact,
// so no reload of the config adds it.
const factOnFailure = keptPrefix + "on-failure"

// UndoesFailures reports whether alsbot may undo by itself what a plan of `os patch` breaks.
func UndoesFailures(p model.Plan) bool { return p.FactByKey(factOnFailure).Value != "" }

// undoFact returns the fact factOnFailure for a first plan, if the config has `os.on_failure: undo` and the plan installs packages.
func undoFact(c model.Cluster, w work) []model.Fact {
	isAllowed := c.OS.UndoesFailures && !c.Undoable.Automatic
	if !isAllowed || len(w.packageNames(c)) == 0 {
		return nil
	}
	return []model.Fact{{Key: factOnFailure, Name: "if a host breaks", Value: "alsbot undoes its updates"}}
}

// stillBroken returns those of the hosts that failed in the undone run, that still need an undo, and that alsbot can log in to.
func stillBroken(c model.Cluster, hosts []string) (broken []string) {
	for _, host := range hosts {
		blame, isFailedHost := c.Undoable.FailedHosts[host]
		// Works means that the host needs no undo although its run failed, and Silent that alsbot can't log in.
		needsUndo := isFailedHost && !blame.Works
		if needsUndo && !blame.Silent {
			broken = append(broken, host)
		}
	}
	return broken
}

// stopIfNotDue stops the plan of an automatic undo if the config no longer allows it, or if none of the hosts is both broken and
// reachable. It reports whether it stopped the plan.
func stopIfNotDue(p *model.Plan, c model.Cluster, hosts []string) bool {
	if !c.OS.UndoesFailures {
		p.Findings.Stop("The config no longer has os.on_failure: undo", model.Advice{})
		return true
	}
	if len(stillBroken(c, hosts)) > 0 {
		return false
	}

	var silent []string
	for _, host := range hosts {
		if c.Undoable.FailedHosts[host].Silent {
			silent = append(silent, host)
		}
	}
	if len(silent) > 0 {
		p.Findings.Add(model.Finding{Level: model.Stop, Nodes: silent, Text: "There is no way to log in to " + prose.NameOrCount(silent, "host")})
		return true
	}

	p.Findings.Add(model.Finding{Level: model.Stop, Key: findingNeedless, Subjects: hosts,
		Text: "Nothing was undone, because " + prose.NameOrCount(hosts, "host") + agree(hosts, " works", " work") + " again"})
	return true
}

// PutBackRequest returns the request of `os patch` that installs packages on hosts again, after an undo took their new versions off.
func PutBackRequest(cluster string, packages, hosts []string) model.Request {
	return model.Request{Operation: patchName, Cluster: cluster, Args: packages,
		Flags: map[string][]string{model.FlagNode: {strings.Join(hosts, ",")}, flagNoReboot: {""}}}
}

// stopAtOtherVersions guards the patch with which alsbot by itself reinstalls what an automatic undo took off. It stops the plan if
// w, the packages by host, contains a version that the approval of the original patch doesn't cover.
func stopAtOtherVersions(p *model.Plan, c model.Cluster, w work) {
	for _, host := range w.nodes(c) {
		for _, pkg := range w[host] {
			if !slices.Contains(c.Suspects.Allowed, softwareOf(pkg)) {
				p.Findings.StopAt(host, "Nothing was put back, because nobody has approved "+softwareOf(pkg).String(), model.Advice{})
				return
			}
		}
	}
}
