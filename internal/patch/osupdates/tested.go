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

// testedVersions returns those of a node's available versions that may be installed with --tested-on: those that ran long enough on
// the test cluster. With --with-untestable, a package that the test cluster lacks counts too, unless it has another reason to wait.
func (n node) testedVersions(t *model.Tested) []apt.Package {
	candidates := slices.Clone(n.Plan)
	for _, u := range n.Updates {
		candidates = append(candidates, u.Package)
	}
	slices.SortFunc(candidates, func(a, b apt.Package) int { return cmp.Compare(a.Name, b.Name) })
	candidates = slices.Compact(candidates)

	mustWait := func(p apt.Package) bool {
		if t.IsWaived(p.Name) {
			return n.whyUntestableWaits(t, p) != ""
		}
		// Why is "" if the version passed its test.
		return t.Trial(n.Release.String(), softwareOf(p)).Why != ""
	}
	return slices.DeleteFunc(candidates, mustWait)
}

// untestedOf returns the requested updates that --tested-on leaves out, by the reason, such as too little time on the test cluster.
// t is nil without --tested-on. A version may also be held back as suspect, because a host failed with it. The function notes in
// t.Suspended whether a repair of the test cluster may release such a version.
func untestedOf(r model.Request, t *model.Tested, nodes []node) skipped.List {
	untested := skipped.List{}
	for _, n := range nodes {
		for _, u := range n.Updates {
			isSuspectUnderTest := t != nil && u.Suspect
			if isSuspectUnderTest && n.asksFor(r, u) {
				t.Suspended = t.Suspended || t.Trial(n.Release.String(), softwareOf(u.Package)).Suspended
			}

			if u.Untested && n.asksFor(r, u) {
				why := t.Explain(n.Release.String(), softwareOf(u.Package))
				// The test cluster lacks the package, and --with-untestable lets other rules decide.
				if t.IsWaived(u.Name) {
					why = n.whyUntestableWaits(t, u.Package)
				}
				untested.Add(cmp.Or(why, model.NeedsUntested), u.Name)
			}
		}
	}

	return untested
}

// maxOffered is the highest number of packages in a command that alsbot offers.
const maxOffered = 20

// installer returns a function that writes the command to install packages which a request left out. If the packages are too many to
// name, the command installs all security updates, or all updates.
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

// remarkOnOmitted repeats in a verdict the updates that its plan left out and that still wait, because people may think that the cluster
// is up to date.
func remarkOnOmitted(v *model.Verdict, r model.Request, c model.Cluster, p model.Plan, after []node) {
	waiting, _ := updateNames(after, func(apt.Update) bool { return true })
	isWaiting := func(name string) bool { return slices.Contains(waiting, name) }

	omitted := skipped.Of(p)
	reported := omitted.Only(isWaiting)
	reported[model.Gone] = omitted[model.Gone] // Approvers must also learn of an update that was withdrawn from the archive.

	install := func(names []string) model.Typed {
		var stillWaiting []string
		for _, name := range names {
			if isWaiting(name) {
				stillWaiting = append(stillWaiting, name)
			}
		}
		if len(stillWaiting) == 0 {
			return ""
		}
		return installer(r, c)(stillWaiting)
	}

	for _, f := range reported.Findings(c, install) {
		// A later run may install an update that only awaits its test, so that is no warning.
		if reported.OnlyAwaitsTests() {
			v.RemarkOnWaiting(f.Text, f.Fix)
		} else {
			v.AddRemark(f.Text, f.Fix)
		}
	}
}
