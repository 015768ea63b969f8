package osupdates

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file reads from the results of a run what a failed host has lost, and which packages are tied to that.

// LeftDpkgWhole reports whether an installation has failed without leaving a package unfinished.
func LeftDpkgWhole(r model.Result) bool {
	return r.Key == stepInstall.Key && r.Trouble == "" && r.Exit == apt.FailedWhole
}

// IsRestarting reports whether a step restarts the services that run old code.
func IsRestarting(s model.Step) bool { return s.Key == stepRestart.Key }

// HasLostARestart reports whether a patch or an undo has restarted the services that run old code, and one of them hasn't come back.
func HasLostARestart(r model.Result) bool {
	return (r.Key == stepRestart.Key || r.Key == stepRestore.Key) && r.Trouble == "" && r.Exit != 0
}

// BlameOf returns what the results of a run say about a host that has failed. It works without the outputs too, and knows less then.
func BlameOf(c model.Cluster, p model.Plan, rs model.Results, host string) (b machine.Blame) {
	on := c.StepNode(host)
	rs = slices.DeleteFunc(slices.Clone(rs), func(r model.Result) bool { return r.Node != on })
	resultOf := func(id model.StepID) model.Result {
		r, _ := rs.Of(id, on)
		return r
	}
	install, after := resultOf(stepInstall), apt.Read(resultOf(stepAfter))
	b.Silent = after.IsLockedOut()
	b.Installed = install.Key != "" && install.OK() || after.Described
	for _, r := range rs {
		b.Lost = append(b.Lost, r.Services.LostServices()...)
	}
	for _, problem := range apt.Read(resultOf(stepRestart)).Problems {
		b.Lost = append(b.Lost, problem.DownUnits()...)
	}
	b.Lost = prose.Unique(b.Lost)

	kept := apt.Read(resultOf(stepDownload)).Undo
	notePackages(&b, c, p, host, kept)
	blameByDpkg(&b, UpdatesOf(c, p).On(host), install, after)
	compared, ran := roll.Compared(rs, on)
	blameByLosses(ties{&b, kept, apt.ReadSearch(resultOf(stepModules))}, compared.Services, rs)
	b.NeedsStart = b.NeedsStart || baseline.NeedsPerson(compared.Services.Lost)
	if baseline.BlamesNoPackage(compared.Services.Lost) {
		b.NeedsStart = true
		for _, one := range UpdatesOf(c, p).On(host) {
			b.Cleared = append(b.Cleared, one.Name)
		}
	}
	b.Works = len(b.Refused) > 0 && LeftDpkgWhole(install) && (ran && compared.OK() || !roll.Compares(c)) && c.IsHosts()
	blameOldCode(&b, c, p, rs, host)
	return b
}

// notePackages notes which of a host's packages are kept or added, and their sources.
func notePackages(b *machine.Blame, c model.Cluster, p model.Plan, host string, kept apt.UndoFacts) {
	if i := slices.IndexFunc(p.Steps, func(s model.Step) bool { return s.Key == stepDownload.Key && s.Node == c.StepNode(host) }); i >= 0 {
		_, names := apt.KeptBy(p.Steps[i].Argv)
		b.Kept = slices.DeleteFunc(names, func(name string) bool { return cmp.Or(kept.Debs[name], apt.DebKept) != apt.DebKept })
	}

	b.Sources = map[string]string{}
	for _, one := range UpdatesOf(c, p).On(host) {
		if source := sourceOfChange(one); source != one.Name {
			b.Sources[one.Name] = source
		}
		if why, _ := onlyByHand(one); one.Old == "" && why == "" && len(b.Kept) > 0 {
			b.Added = append(b.Added, one.Name)
		}
	}
}

// blameByDpkg blames the packages that dpkg's errors name. The unfinished ones count too if no error names a package, or if they wait
// for a version that dpkg has refused.
func blameByDpkg(b *machine.Blame, planned []changelog.Package, install model.Result, after apt.Output) {
	named := apt.NamedByDpkg(install.Output)
	var unfinished []string
	for _, one := range planned {
		has, exists := after.Installed[one.Name]
		isUnfinished := exists && has.State != "installed"
		if bare, _, _ := strings.Cut(one.Name, ":"); slices.Contains(named, bare) {
			b.Owners = append(b.Owners, one.Name)
			if after.Described && has.Version == one.Old && !isUnfinished {
				b.Refused = append(b.Refused, one.Name)
			}
		} else if isUnfinished {
			unfinished = append(unfinished, one.Name)
		}
	}

	if len(b.Owners) == len(b.Refused) {
		b.Owners = append(b.Owners, unfinished...)
	}
}

// blameByLosses blames the packages of the lost services and sites. check is the comparison among a host's results.
func blameByLosses(t ties, check baseline.Check, rs model.Results) {
	b := t.blame
	b.Uses = map[string][]string{}
	b.Owners = prose.Unique(append(b.Owners, check.Disablers...))
	for _, lost := range b.Lost {
		i := slices.IndexFunc(check.Lost, func(loss baseline.Loss) bool { return loss.IsOfSite() && loss.Name == lost })
		if i < 0 {
			t.blameFirst(lost, lost)
			continue
		}
		behind, isGuess := baselineIn(rs).Behind(lost, check, hasRebooted(rs))
		t.blameSite(lost, check.Lost[i].Detail, behind, isGuess)
		b.NeedsStart = lacksUpstream(check)
	}
}

// KeptOfSource returns the kept packages of a source, or all of them for "".
func KeptOfSource(b machine.Blame, source string) []string {
	return slices.DeleteFunc(slices.Clone(b.Kept), func(name string) bool { return source != "" && cmp.Or(b.Sources[name], name) != source })
}

// noteFailedHosts gives each host that has failed its blame, and names its new packages in the verdict.
// The verdict's reading has the nodes of after, in that order.
func noteFailedHosts(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results, after []node) {
	if v.Outcome == model.Succeeded || v.Data.OS == nil {
		return
	}

	planned := UpdatesOf(c, p)
	failed := roll.Failed(p, rs)
	var got groups
	for i, n := range after {
		install, ran := rs.Of(stepInstall, c.StepNode(n.listedName))
		if !slices.Contains(failed, n.listedName) {
			continue
		}

		noted := &v.Data.OS.Nodes[i]
		noted.Blame = new(BlameOf(c, p, rs, n.listedName))
		installed := slices.DeleteFunc(planned.On(n.listedName), func(one changelog.Package) bool {
			return slices.Contains(noted.Untouched, one.Name) || slices.Contains(noted.Blame.Cleared, one.Name)
		})
		if ran && !install.NotBegun && len(installed) > 0 {
			got.add(inOrderOfBlame(*noted.Blame, installed), n.name())
		}
	}

	if len(got.texts) > 0 {
		sentence := prose.NameOrCount(got.nodes[got.texts[0]], "node") + " got " + got.texts[0]
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, sentence)
		*v = v.WithSummary()
	}
}

// inOrderOfBlame names the packages that a victim has got. Only the likeliest cause has its versions, so that the text fits a phone.
func inOrderOfBlame(b machine.Blame, packages []changelog.Package) string {
	rank := func(p changelog.Package) int {
		steps := [][]string{b.Owners, b.Extensions, b.Servers, b.Loaded, {p.Name}}
		return slices.IndexFunc(steps, func(names []string) bool { return slices.Contains(names, p.Name) })
	}

	packages = slices.SortedStableFunc(slices.Values(packages), func(x, y changelog.Package) int { return rank(x) - rank(y) })
	first := packages[0]
	names := []string{change(apt.Package{Name: first.Name, Old: first.Old, Version: first.New, New: first.Old == ""})}
	for _, p := range packages[1:] {
		names = append(names, p.Name)
	}

	return prose.Series(names)
}
