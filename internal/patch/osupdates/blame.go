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

// This file reads from the results of a run which services a failed host lost, and which packages may have caused that loss.

// LeftDpkgWhole reports whether r is the result of an installation that failed without leaving a package unfinished.
func LeftDpkgWhole(r model.Result) bool {
	return r.Key == stepInstall.Key && r.Trouble == "" && r.Exit == apt.FailedWhole
}

// HasLostARestart reports whether r shows that a service didn't come back after a patch or an undo restarted the services that ran
// old code.
func HasLostARestart(r model.Result) bool {
	restartsServices := r.Key == stepRestart.Key || r.Key == stepRestore.Key
	return restartsServices && exitedWithError(r)
}

// exitedWithError reports whether the command of a step ran to its end, and exited with a status other than 0.
func exitedWithError(r model.Result) bool { return r.Trouble == "" && r.Exit != 0 }

// BlameOf works out why a host failed in a run of `os patch` or `os undo`: which services it lost, and which packages may be the cause.
// The packages to undo are later chosen from this. It also works on results without their outputs, but the blame is then less complete.
func BlameOf(c model.Cluster, p model.Plan, rs model.Results, host string) (b machine.Blame) {
	stepNode := c.StepNode(host)
	var hostResults model.Results
	for _, r := range rs {
		if r.Node == stepNode {
			hostResults = append(hostResults, r)
		}
	}

	resultOf := func(id model.StepID) model.Result {
		r, _ := hostResults.Of(id, stepNode)
		return r
	}

	install := resultOf(stepInstall)
	after := apt.Read(resultOf(stepAfter))
	// The key is "" if the installation has no result. after.Described is true if dpkg's list was read at the end of the run.
	installSucceeded := install.Key != "" && install.OK()
	b.Silent = after.IsLockedOut()
	b.Installed = installSucceeded || after.Described

	for _, r := range hostResults {
		b.Lost = append(b.Lost, r.Services.LostServices()...)
	}
	for _, problem := range apt.Read(resultOf(stepRestart)).Problems {
		b.Lost = append(b.Lost, problem.DownUnits()...)
	}
	b.Lost = prose.Unique(b.Lost)

	kept := apt.Read(resultOf(stepDownload)).Undo
	notePackages(&b, c, p, host, kept)
	blameByDpkg(&b, UpdatesOf(c, p).On(host), install, after)

	compared, wasCompared := roll.Compared(hostResults, stepNode)
	blamer := serviceBlamer{blame: &b, kept: kept, modules: apt.ReadSearch(resultOf(stepModules))}
	blameByLosses(blamer, compared.Services, hostResults)
	b.NeedsStart = b.NeedsStart || baseline.NeedsPerson(compared.Services.Lost)
	// Any update could have caused such a loss, a stale bind mount, so no package of the run stays suspect.
	if baseline.BlamesNoPackage(compared.Services.Lost) {
		b.NeedsStart = true
		for _, pkg := range UpdatesOf(c, p).On(host) {
			b.Cleared = append(b.Cleared, pkg.Name)
		}
	}

	// The host needs no undo if dpkg only refused some packages, and no service is known to be lost.
	onlyRefused := len(b.Refused) > 0 && LeftDpkgWhole(install)
	passedComparison := wasCompared && compared.OK()
	noKnownLoss := passedComparison || !roll.Compares(c)
	b.Works = c.IsHosts() && onlyRefused && noKnownLoss

	blameOldCode(&b, c, p, hostResults, host)
	return b
}

// notePackages sets three fields of a host's blame: the packages whose old versions are kept for an undo, the source of each
// package, and the packages that are new to the host. kept is what the download step reported.
func notePackages(b *machine.Blame, c model.Cluster, p model.Plan, host string, kept apt.UndoFacts) {
	isDownload := func(s model.Step) bool { return s.Key == stepDownload.Key && s.Node == c.StepNode(host) }
	if i := slices.IndexFunc(p.Steps, isDownload); i >= 0 {
		_, names := apt.KeptBy(p.Steps[i].Argv)
		// A package counts as kept unless the host reported another state for it.
		b.Kept = slices.DeleteFunc(names, func(name string) bool {
			state := kept.Debs[name]
			return state != "" && state != apt.DebKept
		})
	}

	b.Sources = map[string]string{}
	for _, pkg := range UpdatesOf(c, p).On(host) {
		if source := sourceOfChange(pkg); source != pkg.Name {
			b.Sources[pkg.Name] = source
		}

		if isRemovableAddition(pkg) && len(b.Kept) > 0 {
			b.Added = append(b.Added, pkg.Name)
		}
	}
}

// blameByDpkg makes suspects (b.Owners) of the planned packages that dpkg's errors name. A named package that still has its old
// version counts as refused. The packages that dpkg left unfinished are suspects too if no error names a package, or if dpkg refused
// all named packages, for which they then wait. after is what was read from the host after the installation.
func blameByDpkg(b *machine.Blame, planned []changelog.Package, install model.Result, after apt.Output) {
	namedInErrors := apt.NamedByDpkg(install.Output)
	var unfinished []string
	for _, pkg := range planned {
		current, exists := after.Installed[pkg.Name]
		isUnfinished := exists && current.State != "installed"
		nameWithoutArch, _, _ := strings.Cut(pkg.Name, ":")

		if slices.Contains(namedInErrors, nameWithoutArch) {
			b.Owners = append(b.Owners, pkg.Name)
			isUnchanged := current.Version == pkg.Old && !isUnfinished
			if after.Described && isUnchanged {
				b.Refused = append(b.Refused, pkg.Name)
			}
		} else if isUnfinished {
			unfinished = append(unfinished, pkg.Name)
		}
	}

	if len(b.Owners) == len(b.Refused) {
		b.Owners = append(b.Owners, unfinished...)
	}
}

// blameByLosses makes suspects of the packages that a host's lost services and websites use, such as nginx and its libraries.
// rs contains the results of that host. check compares the host with its baseline, which is what ran there before the update.
func blameByLosses(blamer serviceBlamer, check baseline.Check, rs model.Results) {
	b := blamer.blame
	b.Uses = map[string][]string{}
	b.Owners = prose.Unique(append(b.Owners, check.Disablers...))

	for _, lost := range b.Lost {
		i := slices.IndexFunc(check.Lost, func(loss baseline.Loss) bool { return loss.IsOfSite() && loss.Name == lost })
		// What was lost is no website, so its own packages are the suspects.
		if i < 0 {
			blamer.blameFirst(lost, lost)
			continue
		}

		// behind contains the services that may serve the site, such as PHP-FPM. The loss's Detail names the web server.
		behind, isGuess := baselineIn(rs).Behind(lost, check, hasRebooted(rs))
		blamer.blameSite(lost, check.Lost[i].Detail, behind, isGuess)
		b.NeedsStart = lacksUpstream(check)
	}
}

// KeptOfSource returns the packages of a source whose old versions are kept on a failed host. If source is "", it returns the kept
// packages of all sources.
func KeptOfSource(b machine.Blame, source string) []string {
	var names []string
	for _, name := range b.Kept {
		if source == "" || cmp.Or(b.Sources[name], name) == source {
			names = append(names, name)
		}
	}
	return names
}

// noteFailedHosts records in a verdict which packages are suspect on each failed host. It also adds a sentence that names the
// packages which the first such host received. after contains the nodes as they were read at the end of the run.
// v.Data.OS.Nodes must contain the same nodes, in the same order.
func noteFailedHosts(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results, after []node) {
	if v.Outcome == model.Succeeded || v.Data.OS == nil {
		return
	}

	planned := UpdatesOf(c, p)
	failed := roll.Failed(p, rs)
	var received groups
	for i, n := range after {
		if !slices.Contains(failed, n.listedName) {
			continue
		}

		record := &v.Data.OS.Nodes[i]
		record.Blame = new(BlameOf(c, p, rs, n.listedName))
		installed := slices.DeleteFunc(planned.On(n.listedName), func(pkg changelog.Package) bool {
			return slices.Contains(record.Untouched, pkg.Name) || slices.Contains(record.Blame.Cleared, pkg.Name)
		})

		install, ran := rs.Of(stepInstall, c.StepNode(n.listedName))
		installBegan := ran && !install.NotBegun
		if installBegan && len(installed) > 0 {
			received.add(inOrderOfBlame(*record.Blame, installed), n.name())
		}
	}

	if len(received.texts) > 0 {
		packages := received.texts[0]
		sentence := prose.NameOrCount(received.nodes[packages], "node") + " got " + packages
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, sentence)
		*v = v.WithSummary()
	}
}

// inOrderOfBlame lists the packages that a failed host received, the likeliest cause first. Only the first package is shown with its
// versions, so that the text fits a phone. packages must not be empty.
func inOrderOfBlame(b machine.Blame, packages []changelog.Package) string {
	rank := func(p changelog.Package) int {
		// The last tier matches every package.
		tiers := [][]string{b.Owners, b.Extensions, b.Servers, b.Loaded, {p.Name}}
		return slices.IndexFunc(tiers, func(names []string) bool { return slices.Contains(names, p.Name) })
	}

	packages = slices.SortedStableFunc(slices.Values(packages), func(x, y changelog.Package) int { return rank(x) - rank(y) })
	first := packages[0]
	names := []string{change(apt.Package{Name: first.Name, Old: first.Old, Version: first.New, New: first.Old == ""})}
	for _, p := range packages[1:] {
		names = append(names, p.Name)
	}

	return prose.Series(names)
}
