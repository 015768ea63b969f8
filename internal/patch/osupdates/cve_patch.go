package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/text/prose"
)

// This file implements `os patch CVE-…`. The ID chooses the updates of each source whose changelog names it. Unlike the name of a
// package, an ID releases no suspect version.

// The keys of the findings about a CVE.
const (
	keyFixUnknown = keptPrefix + "cve"
	keySkipsTest  = keptPrefix + "cve-untested"
)

// cvesOf returns the CVE IDs among the arguments of a request, in capitals and each once.
func cvesOf(r model.Request) []string { return changelog.CVEsAmong(r.Args) }

// refuseCVEs returns a refusal if a request contains a malformed CVE ID, mixes IDs with packages, or names an ID on a cluster that
// doesn't read changelogs.
func refuseCVEs(r model.Request, c model.Cluster) error {
	if i := slices.IndexFunc(r.Args, changelog.IsMistypedCVE); i >= 0 {
		return model.Refuse(model.HowToTypeACVE, "%q is a malformed CVE ID", r.Args[i])
	}

	namesPackage := slices.ContainsFunc(r.Args, func(arg string) bool {
		_, isCVE := changelog.ParseCVE(arg)
		return !isCVE
	})
	if len(cvesOf(r)) > 0 && namesPackage {
		return model.Refuse(model.Advise("Make one request for each kind."), "`%s` takes CVE IDs or packages, but not both", patchName)
	}

	_, err := searchSteps(r, c, nil)
	return err
}

// fixesAny reports whether an update belongs to a source whose changelog names one of the CVEs in ids. The whole source counts, because
// the package that brings a new kernel may have a changelog without IDs.
func (n node) fixesAny(ids []string, u apt.Update) bool {
	source := n.sourceOf(u.Package)
	return slices.ContainsFunc(n.Updates, func(other apt.Update) bool {
		return n.sourceOf(other.Package) == source && containsAny(n.changelogs[n.SpanOf(other.Package)].CVEs, ids)
	})
}

// packagesFor returns the packages that the arguments of a request choose on a node: the updates that fix its CVEs, or else the
// arguments themselves. So an ID that no update fixes is passed on as a package name, for which apt finds no update.
func (n node) packagesFor(r model.Request) (names []string) {
	ids := cvesOf(r)
	for _, u := range n.Updates {
		if len(ids) > 0 && n.fixesAny(ids, u) {
			names = append(names, u.Name)
		}
	}
	if len(names) == 0 {
		return r.Args
	}
	return names
}

// explainCVEs adds warnings to the first plan of `os patch CVE-…` about the nodes that don't get the fix. w contains what each node is
// to install. If that is nothing, it stops the plan, unless the fix is installed already. In that case, it returns the reason why
// there is nothing to do, and otherwise "".
func explainCVEs(p *model.Plan, r model.Request, c model.Cluster, nodes []node, w work, rs model.Results) (nothing string) {
	ids := cvesOf(r)
	if _, stopped := p.Stopped(); len(ids) == 0 || stopped {
		return ""
	}

	warn := func(key, text string, fix model.Advice) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: key, Volatile: true, Text: text, Fix: fix})
	}

	// The nodes searched their installed changelogs only for the first ID. For the other IDs, only the waiting updates are known.
	for _, id := range ids[1:] {
		isWaiting := slices.ContainsFunc(nodes, func(n node) bool { return n.waitsFor(id) })
		if !isWaiting {
			warn(keyFixUnknown+":"+id, "No waiting update names "+id,
				model.OfferTo("see where its fix runs", command(r, c, Status.Name, id)))
		}
	}

	id := ids[0]
	answers := answersOf(c, nodes, rs, id)
	waiting := answers[model.FixWaiting]
	caveats := fixCaveats(id, answers, len(w) > 0)

	switch {
	// The plan has work, or it already says which updates it skips, such as untested ones.
	case len(w) > 0, len(skipped.Of(*p)) > 0:
		hasTestCluster := c.Stage != nil && c.Stage.Test != nil
		// c.Tested is nil without --tested-on.
		if hasTestCluster && c.Tested == nil {
			warn(keySkipsTest, "This skips the test on @"+c.Stage.Test.On,
				model.Advise("To test the fix first, type %s.", c.Command(Status.Name, id)))
		}
	// The fix is available, and is held back.
	case len(waiting) > 0:
		p.Findings = nil // The warnings about what is left out would say the same.
		p.Findings.Stop("The fix for "+id+" waits on "+nameNodesOf(waiting)+", but "+waiting[0].reasons[0],
			model.OfferTo("see what the fix waits for", command(r, c, Status.Name)).NeedingOtherWords())
		return ""
	case len(answers[model.FixUnknown])+len(answers[model.FixUnnamed]) == len(nodes):
		p.Findings.Stop(strings.Join(caveats, ". "), adviceOnCaveats(r, c, id, answers).NeedingOtherWords())
		return ""
	default:
		installed := slices.Concat(answers[model.FixRuns], installedButNotRunning(answers))
		nothing = "the fix for " + id + " is already installed on " + nameNodesOf(installed)
	}

	if len(caveats) > 0 {
		warn(keyFixUnknown, strings.Join(caveats, ". "), adviceOnCaveats(r, c, id, answers))
	}
	return nothing
}

// fixCaveats returns sentences about the nodes on which the fix for the CVE id may still not run after `os patch`.
// hasWork is true if the plan changes at least one node.
func fixCaveats(id string, answers map[model.FixState][]fixAnswer, hasWork bool) (caveats []string) {
	if notRunning := installedButNotRunning(answers); len(notRunning) > 0 {
		caveats = append(caveats, "The fix for "+id+" is installed on "+nameNodesOf(notRunning)+", but "+notRunning[0].causeClause())
	}
	if unknown := answers[model.FixUnknown]; len(unknown) > 0 {
		caveats = append(caveats, "It is unknown whether "+nameNodesOf(unknown)+" can get a fix for "+id+": "+unknown[0].reasons[0])
	}

	isFixAvailable := hasWork || len(answers[model.FixWaiting]) > 0
	if unnamed := answers[model.FixUnnamed]; len(unnamed) > 0 && !isFixAvailable {
		caveats = append(caveats, "No changelog on "+nameNodesOf(unnamed)+" names "+id+". The flaw may be there all the same")
	}
	return caveats
}

// adviceOnCaveats says what to do about the nodes on which the fix for the CVE id may still not run after `os patch`.
// answers contains the nodes by the state of the fix. The function may delete those with a waiting fix, because the plan deals with them.
func adviceOnCaveats(r model.Request, c model.Cluster, id string, answers map[model.FixState][]fixAnswer) model.Advice {
	// The person asked for one fix, and so gets no offer to install the other security updates.
	if len(installedButNotRunning(answers)) == 0 && len(answers[model.FixUnknown]) == 0 {
		return checkTheID
	}

	delete(answers, model.FixWaiting)
	return cveAdvice(r, c, id, answers)
}

// nameNodesOf names the nodes that gave some answers, or counts them if they are many.
func nameNodesOf(answers []fixAnswer) string {
	return prose.NameOrCount(namesOf(nodesOf(answers), anyNode), "node")
}

// waitsFor reports whether the node has an update that fixes the CVE id.
func (n node) waitsFor(id string) bool {
	return slices.ContainsFunc(n.Updates, func(u apt.Update) bool { return n.fixesAny([]string{id}, u) })
}

// LeavesFixUnknown reports whether a plan warns that the fix of a CVE may not run on some node.
func LeavesFixUnknown(p model.Plan) bool {
	return slices.ContainsFunc(p.Findings, func(f model.Finding) bool { return f.Key == keyFixUnknown })
}

// offerProof ends the verdict of a successful patch for a CVE with the command that shows where the fix runs, unless it has other advice.
func offerProof(v *model.Verdict, r model.Request, c model.Cluster) {
	if ids := cvesOf(r); len(ids) > 0 && v.Outcome == model.Succeeded {
		v.Next = v.Next.Or(model.OfferTo("see where the fix runs", command(r, c, Status.Name, ids[0])))
	}
}
