package ospatch

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/apt"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// With --tested-on, a first read shows all that apt could install on a node. A second read plans with the tested ones among those
// versions, so that apt itself leaves out an update that needs an untested package.

// testedVersions returns the versions of a node's first read that have passed.
func (n node) testedVersions(t *model.Tested) []apt.Package {
	all := slices.Clone(n.Plan)
	for _, u := range n.Updates {
		all = append(all, u.Package)
	}
	slices.SortFunc(all, func(a, b apt.Package) int { return cmp.Compare(a.Name, b.Name) })
	return slices.DeleteFunc(slices.Compact(all), func(p apt.Package) bool {
		return !t.Passed(n.Release.String(), model.Software{Name: p.Name, Version: p.Version})
	})
}

// untestedOf returns the updates that a request asks for and that haven't passed. lacking has those that never will, because the
// other cluster doesn't have their packages.
func untestedOf(r model.Request, t *model.Tested, nodes []node) (untested, lacking []string) {
	for _, n := range nodes {
		for _, u := range n.Updates {
			switch {
			case !u.Untested || !n.asksFor(r, u):
			case t.Unknown == "" && !t.Releases[n.Release.String()].Has[u.Name]:
				lacking = append(lacking, u.Name)
			default:
				untested = append(untested, u.Name)
			}
		}
	}
	return prose.Unique(untested), prose.Unique(lacking)
}

// maxOffered is how many packages a command that alsbot offers names.
const maxOffered = 20

// noteUntested says in a first plan what stays out. The facts have all names.
func noteUntested(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	note := func(key, label, text string, names []string, fix model.Advice) {
		p.Facts = append(p.Facts, model.Fact{Key: keptPrefix + key, Name: label, Value: prose.JoinAll(names)})
		p.Findings = slices.Insert(p.Findings, 0, model.Finding{Level: model.Warn, Key: keptPrefix + key, Text: text, Fix: fix})
	}
	untested, lacking := untestedOf(r, c.Tested, nodes)
	if len(untested) > 0 {
		note("untested", "left out as untested", c.Tested.LeftOut(untested), untested, model.Advice{})
	}
	if len(lacking) > 0 {
		install := command(r, c, append([]string{patchName}, lacking[:min(len(lacking), maxOffered)]...)...)
		note("lacking", "left out, because not on @"+c.Tested.On, "@"+c.Tested.On+" lacks "+prose.UpToThree(lacking)+", and can't test "+
			agree(lacking, "it", "them"), lacking, model.Offer("To install without a test, type %s.", install))
	}
}

func isAboutTests(f model.Finding) bool {
	return f.Key == keptPrefix+"untested" || f.Key == keptPrefix+"lacking"
}

// explainNothingTested says why a plan has no work, if updates stay out. The summary of such a run has only its first warning,
// so the others about tests move into the reason.
func explainNothingTested(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	untested, lacking := untestedOf(r, c.Tested, nodes)
	if len(untested)+len(lacking) == 0 {
		return
	}
	p.Nothing = withSpared(c.Tested.Nothing(), c, *p)
	for _, f := range p.Warnings()[1:] {
		if isAboutTests(f) {
			p.Nothing += ". " + strings.TrimSuffix(strings.TrimSpace(f.Text+". "+f.Fix.Text), ".")
			p.Findings = slices.DeleteFunc(p.Findings, func(moved model.Finding) bool { return moved.Key == f.Key })
		}
	}
}

// remarkOnUntested repeats in a result what its plan has left out, because people may take the cluster for up to date.
func remarkOnUntested(v *model.Verdict, p model.Plan) {
	for _, f := range p.Findings {
		if isAboutTests(f) {
			v.AddRemark(f.Text, f.Fix)
		}
	}
}
