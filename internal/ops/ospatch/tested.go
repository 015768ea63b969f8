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
			case t.Lacks(n.Release.String(), u.Name):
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

// These are the keys of the facts and findings about what stays out.
const (
	keyUntested = keptPrefix + "untested"
	keyLacking  = keptPrefix + "lacking"
)

// testFindings returns the warnings about the updates that stay out.
func testFindings(r model.Request, c model.Cluster, untested, lacking []string) (found []model.Finding) {
	if len(lacking) > 0 {
		install := command(r, c, append([]string{patchName}, lacking[:min(len(lacking), maxOffered)]...)...)
		found = append(found, model.Finding{Level: model.Warn, Key: keyLacking, Fix: model.Offer("To install without a test, type %s.", install),
			Text: "@" + c.Tested.On + " lacks " + prose.UpToThree(lacking) + ", and can't test " + agree(lacking, "it", "them")})
	}
	if len(untested) > 0 {
		found = append(found, c.Tested.LeftOut(keyUntested, untested, c.Run))
	}
	return found
}

// noteUntested says in a first plan what stays out. The facts have all names.
func noteUntested(p *model.Plan, r model.Request, c model.Cluster, nodes []node) {
	untested, lacking := untestedOf(r, c.Tested, nodes)
	p.Findings = slices.Insert(p.Findings, 0, testFindings(r, c, untested, lacking)...)
	if len(untested) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: keyUntested, Name: "left out as untested", Value: prose.JoinAll(untested)})
	}
	if len(lacking) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: keyLacking, Name: "not on @" + c.Tested.On, Value: prose.JoinAll(lacking)})
	}
}

func isAboutTests(f model.Finding) bool { return f.Key == keyUntested || f.Key == keyLacking }

// explainNothingTested says why a plan has no work, if updates stay out. The summary of such a run has only its first warning,
// so the others about tests move into the reason.
func explainNothingTested(p *model.Plan, c model.Cluster) {
	if !slices.ContainsFunc(p.Findings, isAboutTests) {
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

// remarkOnUntested repeats in a result what its plan has left out and what still waits, because people may take the cluster for up to date.
func remarkOnUntested(v *model.Verdict, r model.Request, c model.Cluster, p model.Plan, after []node) {
	if c.Tested == nil {
		return
	}
	waiting, _ := updateNames(after, func(apt.Update) bool { return true })
	still := func(key string) []string {
		return slices.DeleteFunc(p.FactByKey(key).Items(), func(name string) bool { return !slices.Contains(waiting, name) })
	}
	for _, f := range testFindings(r, c, still(keyUntested), still(keyLacking)) {
		v.AddRemark(f.Text, f.Fix)
	}
}
