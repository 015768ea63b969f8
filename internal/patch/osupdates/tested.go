package osupdates

import (
	"cmp"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/skipped"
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
		if t.IsWaived(p.Name) {
			return n.whyUntestableWaits(t, p) != ""
		}
		return t.Trial(n.Release.String(), softwareOf(p)).Why != ""
	})
}

// untestedOf returns the updates that a request asks for and that haven't passed.
func untestedOf(r model.Request, t *model.Tested, nodes []node) skipped.List {
	out := skipped.List{}
	for _, n := range nodes {
		for _, u := range n.Updates {
			if t != nil && u.Suspect && n.asksFor(r, u) { // The repair of staging may release the version.
				t.Suspended = t.Suspended || t.Trial(n.Release.String(), softwareOf(u.Package)).Suspended
			}
			if u.Untested && n.asksFor(r, u) {
				why := t.Explain(n.Release.String(), softwareOf(u.Package))
				if t.IsWaived(u.Name) {
					why = n.whyUntestableWaits(t, u.Package)
				}
				out.Add(cmp.Or(why, model.NeedsUntested), u.Name)
			}
		}
	}

	return out
}

// maxOffered is how many packages a command that alsbot offers names.
const maxOffered = 20

// installer returns the commands that install packages which a request has left out.
func installer(r model.Request, c model.Cluster) skipped.Installer {
	return func(names []string) model.Typed {
		switch {
		case len(names) <= maxOffered:
			return command(r, c, append([]string{patchName}, names...)...)
		case wantsSecurityUpdates(r, c):
			return command(r, c, patchName)
		}
		return command(r, c, patchName, "--"+flagAll)
	}
}

// remarkOnOmitted repeats in a result what its plan has left out and what still waits, because people may take the cluster for up to date.
func remarkOnOmitted(v *model.Verdict, r model.Request, c model.Cluster, p model.Plan, after []node) {
	waiting, _ := updateNames(after, func(apt.Update) bool { return true })
	isWaiting := func(name string) bool { return slices.Contains(waiting, name) }
	out := skipped.Of(p)
	still := out.Only(isWaiting)
	still[model.Gone] = out[model.Gone] // Approvers have to learn of a withdrawn update too.
	install := func(names []string) model.Typed {
		if names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !isWaiting(name) }); len(names) == 0 {
			return ""
		}
		return installer(r, c)(names)
	}

	for _, f := range still.Findings(c, install) {
		if still.OnlyAwaitsTests() {
			v.RemarkOnWaiting(f.Text, f.Fix)
		} else {
			v.AddRemark(f.Text, f.Fix)
		}
	}
}
