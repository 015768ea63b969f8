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

// This file has `os patch CVE-…`. The ID chooses the updates of each source whose changelog names it. Unlike the name of a package,
// it releases no suspect version.

// The keys of the findings about a CVE.
const (
	keyFixUnknown = keptPrefix + "cve"
	keySkipsTest  = keptPrefix + "cve-untested"
)

func cvesOf(r model.Request) []string { return changelog.CVEsAmong(r.Args) }

// refuseCVEs refuses a request whose IDs can't choose its packages.
func refuseCVEs(r model.Request, c model.Cluster) error {
	isOther := func(arg string) bool { _, isCVE := changelog.ParseCVE(arg); return !isCVE }
	if i := slices.IndexFunc(r.Args, changelog.IsMistypedCVE); i >= 0 {
		return model.Refuse(model.HowToTypeACVE, "%q is a malformed CVE ID", r.Args[i])
	}
	if len(cvesOf(r)) > 0 && slices.ContainsFunc(r.Args, isOther) {
		return model.Refuse(model.Advise("Make one request for each kind."), "`%s` takes CVE IDs or packages, but not both", patchName)
	}
	_, err := searchSteps(r, c, nil)
	return err
}

// fixesAny reports whether an update belongs to a source whose changelog names one of some IDs. The whole source counts, because
// the package that brings a new kernel may have a changelog without IDs.
func (n node) fixesAny(ids []string, u apt.Update) bool {
	source := n.sourceOf(u.Package)
	return slices.ContainsFunc(n.Updates, func(other apt.Update) bool {
		return n.sourceOf(other.Package) == source &&
			slices.ContainsFunc(n.changelogs[n.SpanOf(other.Package)].CVEs, func(id string) bool { return slices.Contains(ids, id) })
	})
}

// packagesFor returns the packages that the arguments of a request choose on a node. An ID that chooses none stands for itself, and
// apt has no update of that name.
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

// explainCVEs says in a first plan what becomes of each node that doesn't get the fix. A plan without any work is stopped, unless the
// fix is installed already. In that case, the result is why there is nothing to do.
func explainCVEs(p *model.Plan, r model.Request, c model.Cluster, nodes []node, w work, rs model.Results) (nothing string) {
	ids := cvesOf(r)
	if _, stopped := p.Stopped(); len(ids) == 0 || stopped {
		return ""
	}

	warn := func(key, text string, fix model.Advice) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: key, Volatile: true, Text: text, Fix: fix})
	}
	for _, id := range ids[1:] {
		if !slices.ContainsFunc(nodes, func(n node) bool { return n.waitsFor(id) }) {
			warn(keyFixUnknown+":"+id, "No waiting update names "+id,
				model.Offer("To see where its fix runs, type %s.", command(r, c, Status.Name, id)))
		}
	}

	id := ids[0]
	answers := answersOf(c, nodes, rs, id)
	waiting, behind := answers[model.FixWaiting], slices.Concat(answers[model.FixInstalled], answers[model.FixUnsure])
	unknown, unnamed := answers[model.FixUnknown], answers[model.FixUnnamed]
	on := func(some []fixAnswer) string {
		return prose.NameOrCount(namesOf(nodesOf(some), anyNode), "node")
	}
	var doubts []string
	if len(behind) > 0 {
		doubts = append(doubts, "The fix for "+id+" is installed on "+on(behind)+", but "+behind[0].causeClause())
	}
	if len(unknown) > 0 {
		doubts = append(doubts, "It is unknown whether "+on(unknown)+" can get a fix for "+id+": "+unknown[0].reasons[0])
	}
	if len(unnamed) > 0 && len(w) == 0 && len(waiting) == 0 {
		doubts = append(doubts, "No changelog on "+on(unnamed)+" names "+id+". The flaw may be there all the same")
	}

	advice := func() model.Advice {
		if len(behind)+len(unknown) == 0 { // The person has asked for one fix, and gets no offer of the others.
			return checkTheID
		}
		delete(answers, model.FixWaiting)
		return cveAdvice(r, c, id, answers)
	}

	switch {
	case len(w) > 0, len(skipped.Of(*p)) > 0:
		if stage := c.Stage; stage != nil && stage.Test != nil && c.Tested == nil {
			warn(keySkipsTest, "This skips the test on @"+stage.Test.On,
				model.Advise("To test the fix first, type %s.", c.Command(Status.Name, id)))
		}
	case len(waiting) > 0:
		p.Findings = nil // The warnings about what is left out would say the same.
		p.Findings.Stop("The fix for "+id+" waits on "+on(waiting)+", but "+waiting[0].reasons[0],
			model.Offer("To see what the fix waits for, type %s.", command(r, c, Status.Name)).NeedingOtherWords())
		return ""
	case len(unknown)+len(unnamed) == len(nodes):
		p.Findings.Stop(strings.Join(doubts, ". "), advice().NeedingOtherWords())
		return ""
	default:
		nothing = "the fix for " + id + " is already installed on " + on(slices.Concat(answers[model.FixRuns], behind))
	}

	if len(doubts) > 0 {
		warn(keyFixUnknown, strings.Join(doubts, ". "), advice())
	}
	return nothing
}

func (n node) waitsFor(id string) bool {
	return slices.ContainsFunc(n.Updates, func(u apt.Update) bool { return n.fixesAny([]string{id}, u) })
}

// LeavesFixUnknown reports whether a plan warns that the fix of a CVE may not run on some node.
func LeavesFixUnknown(p model.Plan) bool {
	return slices.ContainsFunc(p.Findings, func(f model.Finding) bool { return f.Key == keyFixUnknown })
}

// offerProof ends a successful patch for a CVE with the question that proves where its fix runs.
func offerProof(v *model.Verdict, r model.Request, c model.Cluster) {
	if ids := cvesOf(r); len(ids) > 0 && v.Outcome == model.Succeeded {
		v.Next = v.Next.Or(model.Offer("To see where the fix runs, type %s.", command(r, c, Status.Name, ids[0])))
	}
}
