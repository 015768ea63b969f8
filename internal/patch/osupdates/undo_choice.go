package osupdates

import (
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file decides which packages go back on a host, and says why the others stay.

// hostUndo is what an undo does on one host.
type hostUndo struct {
	host         string
	isFailedHost bool
	// sweeps is true if the undo also removes the packages that the run added, as far as nothing needs them.
	sweeps bool
	// due contains the packages that go back to their old versions. done contains the packages that are already back on a failed host, and
	// that only lack their pin.
	due, done []changelog.Package
	// added contains the packages that the run added to the host, and removed those of them that the undo removes.
	added, removed []changelog.Package
	// risky contains the warnings about sources that go back, and staying the sources that don't go back.
	risky   []string
	staying []stayingSource
	// excluded contains the sources that an automatic undo leaves out.
	excluded []machine.Exclusion
	// whyPersonDecides says, as a clause, why alsbot must not decide about this undo by itself; "" if it may.
	whyPersonDecides string
}

// stayingSource is a source that doesn't go back.
type stayingSource struct {
	source string
	why    string // why is a clause.
	fix    model.Advice
}

// hasWork reports whether the undo changes or pins any package on the host.
func (undo hostUndo) hasWork() bool { return len(undo.due)+len(undo.done)+len(undo.removed) > 0 }

// trialStage says which simulation apt must run before an undo: one that also removes the packages which the run added (Sweep), or one
// of the downgrades (Try). It returns "" if there is nothing to simulate.
func (undo hostUndo) trialStage() apt.UndoStage {
	switch {
	case undo.sweeps && len(undo.added) > 0:
		return apt.Sweep
	case len(undo.due) > 0:
		return apt.Try
	}
	return ""
}

// changes returns a text for each package that goes back or is removed.
func (undo hostUndo) changes() (texts []string) {
	for _, p := range slices.Concat(undo.due, undo.done) {
		texts = append(texts, p.Name+" "+p.New+" → "+p.Old)
	}
	for _, p := range undo.removed {
		texts = append(texts, p.Name+" "+p.New+" is removed")
	}
	return texts
}

// isNamedBy reports whether the word that a person typed means a package: by its name, with or without an architecture, or by its source.
func isNamedBy(typed string, p changelog.Package) bool {
	withoutArch, _, _ := strings.Cut(typed, ":")
	return typed == p.Name || withoutArch == p.Name || typed == sourceOfChange(p)
}

// isNamedInUndo reports whether a request of `os undo` names a package. Its first argument is the run, and the others are packages.
func isNamedInUndo(r model.Request, p changelog.Package) bool {
	return slices.ContainsFunc(r.Args[1:], func(typed string) bool { return isNamedBy(typed, p) })
}

// isRemovableAddition reports whether a package is new to its host, and alsbot may remove it again. A new kernel, for example, isn't.
func isRemovableAddition(p changelog.Package) bool {
	whyByHand, _ := onlyByHand(p)
	return p.Old == "" && whyByHand == ""
}

// planHostUndo decides which packages of the undone run go back to their old versions on a host, and which stay. The packages of one
// source package go back together. n says which versions the host has installed, and which old packages it kept.
func planHostUndo(r model.Request, c model.Cluster, n node) hostUndo {
	blame, isFailedHost := c.Undoable.FailedHosts[n.listedName]
	// The first argument is the run, and any others are packages.
	isWholeRun := len(r.Args) == 1
	undo := hostUndo{host: n.listedName, isFailedHost: isFailedHost, sweeps: isFailedHost && isWholeRun}
	// The host's installed packages weren't read.
	if !n.Described {
		return undo
	}

	bySource := map[string][]changelog.Package{}
	for _, p := range c.Undoable.Hosts[n.listedName] {
		if !isRemovableAddition(p) {
			source := sourceOfChange(p)
			bySource[source] = append(bySource[source], p)
		} else if n.Installed[p.Name].Version == p.New {
			undo.added = append(undo.added, p)
		}
	}

	for _, source := range slices.Sorted(maps.Keys(bySource)) {
		packages := bySource[source]
		isNamed := slices.ContainsFunc(packages, func(p changelog.Package) bool { return isNamedInUndo(r, p) })
		if !isWholeRun && !isNamed {
			continue
		}

		due, done, hasFailed := splitByState(n, blame, packages)
		undo.done = append(undo.done, done...)
		if c.Undoable.Automatic && undo.exclude(c, n, due) {
			continue
		}

		isWanted := isNamed || hasFailed
		undo.addSource(r, c, n, source, due, isWanted)
	}

	// blame.Tried lists what an earlier undo took back. Those packages already have their apt pin, and are no part of this step.
	if undo.trialStage() != "" {
		undo.done = slices.DeleteFunc(undo.done, func(p changelog.Package) bool { return slices.Contains(blame.Tried, p.Name) })
	}
	return undo
}

// splitByState divides the packages of one source by their state on host n, for an undo. due contains those that aren't completely back
// at their old versions. done contains those that are back, and whose new version is recorded as undone or downgraded by hand.
// hasFailed is true if dpkg left a due package unfinished, or if one owns a lost service or failed to install (blame.Owners).
func splitByState(n node, blame machine.Blame, packages []changelog.Package) (due, done []changelog.Package, hasFailed bool) {
	for _, p := range packages {
		current, exists := n.Installed[p.Name]
		if !exists {
			continue
		}

		isUnfinished := current.State != "installed"
		switch {
		case current.Version != p.Old || isUnfinished:
			due = append(due, p)
			if isUnfinished || slices.Contains(blame.Owners, p.Name) {
				hasFailed = true
			}
		case slices.Contains(blame.Withdrawn, p.Name+" "+p.New):
			done = append(done, p)
		}
	}
	return due, done, hasFailed
}

// addSource adds due, the packages of one source package that are to be downgraded, to the undo, or notes why they stay. They also stay
// if their downgrade is risky, unless isWanted is true, because the request names them or they failed. They then go back with a warning.
func (undo *hostUndo) addSource(r model.Request, c model.Cluster, n node, source string, due []changelog.Package, isWanted bool) {
	risk := ""
	for _, p := range due {
		if why, fix := undoBlocker(c, n, p, due); why != "" {
			undo.staying = append(undo.staying, stayingSource{source: source, why: why, fix: fix})
			return
		}

		switch {
		case slices.Contains(c.Suspects.Held, model.Software{Name: p.Name, Version: p.Old}):
			risk = "its old version is suspect too"
		case n.Undo.Debs[p.Name] == apt.DebOtherScripts:
			risk = "its maintainer scripts differ, so the update may have changed files or data for good"
		}
	}

	if risk != "" && !isWanted {
		fix := model.Advise("If you name it, as in %s, it goes back anyway.", command(r, c, undoName, r.Arg(0), source))
		undo.staying = append(undo.staying, stayingSource{source: source, why: risk, fix: fix})
		return
	}

	if risk != "" {
		undo.risky = append(undo.risky, source+" goes back although "+risk)
		// The downgrade would disturb a service that has no part in the failure.
	} else if owner := ownerOfWorkingService(c, n, due); owner.Why != "" {
		undo.risky = append(undo.risky, source+" goes back although its service "+baseline.Short(owner.Service)+" works")
	}

	undo.due = append(undo.due, due...)
}

// undoBlocker says, as a clause, why package p can't go back on host n, and what to do. The clause is "" if it can go back.
// ofSource contains p and the other packages of its source, which go back together.
func undoBlocker(c model.Cluster, n node, p changelog.Package, ofSource []changelog.Package) (why string, fix model.Advice) {
	current := n.Installed[p.Name]
	if current.Version != p.New && current.Version != p.Old {
		return "it has version " + current.Version + " by now", OfferUndo(c.Name, c.Undoable.Last).Or(adviseDowngradeByApt(ofSource))
	}
	if why, instead := onlyByHand(p); why != "" {
		return why, instead
	}
	if current.OnHold {
		return "it is on hold", model.Advise("Run %s there, and request the undo again.",
			model.Typed("sudo apt-mark unhold "+shell.Names(p.Name)))
	}

	switch n.Undo.Debs[p.Name] {
	case apt.DebSound, apt.DebOtherScripts:
		return "", model.Advice{}
	case apt.DebLinked:
		return "one of its directories has become a link, through which the old version would overwrite other files",
			model.Advise("To go back anyway, remove that link there, and request the undo again. %s lists it.",
				model.Typed("dpkg -L "+shell.Names(p.Name)))
	case apt.DebDamaged:
		return "its kept file is damaged", adviseDowngradeByApt(ofSource)
	default: // The reason follows below.
	}

	// The host has no kept file of the old version.
	switch {
	case c.OS.UndoWithin == 0:
		why = "os.undo_within is 0, so nothing was kept"
	case c.PlannedAt().Sub(c.Undoable.Ended) > c.OS.UndoWithin:
		why = "old packages are kept only for " + inDays(c.OS.UndoWithin)
	default:
		why = "its old version wasn't kept"
	}
	return why, adviseDowngradeByApt(ofSource)
}

// adviseDowngradeByApt names the apt command with which a person can install the old versions of packages from the archive.
// It leaves out new packages, and those whose downgrade needs more than apt (see onlyByHand).
func adviseDowngradeByApt(packages []changelog.Package) model.Advice {
	var versions []string
	for _, p := range packages {
		if why, _ := onlyByHand(p); p.Old != "" && why == "" {
			versions = append(versions, p.Name+"="+p.Old)
		}
	}

	if len(versions) == 0 {
		return model.Advise("The versions before are in /var/log/apt/history.log there.")
	}

	shown := versions[:min(len(versions), maxOffered)]
	install := "sudo apt-get install --allow-downgrades " + shell.Names(shown...)
	if len(versions) > maxOffered {
		return model.Advise("If the archive still has them, run %s there. /var/log/apt/history.log has the other versions.", model.Typed(install))
	}
	return model.Advise("If the archive still has the old version, run %s there.", model.Typed(install))
}

// applyTrial applies apt's simulation of an undo (trial) to the plan. apt may remove the packages that the undone run added, and those
// are noted. The plan stops if the simulation failed, or if apt would remove any other package.
func (undo *hostUndo) applyTrial(p *model.Plan, r model.Request, c model.Cluster, trial apt.Output) {
	stop := func(key, text string, fix model.Advice) {
		p.Findings.Add(model.Finding{Level: model.Stop, Key: key, Subjects: []string{undo.host}, Text: text, Fix: fix})
	}

	if len(trial.Problems) > 0 {
		problem := trial.Problems[0]
		clause, fix := problem.Explain(undo.host)
		key := findingStuck
		if problem.Kind == "simulation" {
			key = findingStays
			fix = adviseDowngradeByApt(undo.due)
		}
		stop(key, clause, fix.And(model.Advise("Then type %s.", model.Typed("retry "+c.Run))))
		return
	}

	var needed []string  // The same run updated these packages, so a wider undo can take them back too.
	var foreign []string // No wider undo of the run would save these packages.
	for _, name := range trial.Undo.Removes {
		hasName := func(pkg changelog.Package) bool { return pkg.Name == name }
		if i := slices.IndexFunc(undo.added, hasName); i >= 0 {
			undo.removed = append(undo.removed, undo.added[i])
			continue
		}

		isOfRun := slices.ContainsFunc(c.Undoable.Hosts[undo.host], hasName)
		if isOfRun && !slices.Contains(r.Args, name) {
			needed = append(needed, name)
		} else {
			foreign = append(foreign, name)
		}
	}

	text := prose.Series(slices.Concat(foreign, needed)) + " can't stay on " + undo.host + " without the new versions"
	switch {
	case len(foreign) > 0:
		stop(findingStays, text, model.Advise("alsbot removes only what the run has added. Undo the later updates first.").NeedingOtherWords())
	case len(needed) > 0:
		names := undo.noteWiderUndo(p, needed)
		wider := command(r, c, slices.Concat([]string{undoName, r.Arg(0)}, names)...)
		stop(findingWider, text, model.OfferTo("take all of them back", wider).NeedingOtherWords())
	}
}

// noteWiderUndo handles an undo that apt can perform only if the needed packages go back too. It notes in the plan the arguments for
// such a wider `os undo`, and returns them sorted. They are the needed packages, the sources that go back on this host, and the names
// that the plan already notes for other hosts.
func (undo *hostUndo) noteWiderUndo(p *model.Plan, needed []string) []string {
	names := slices.Concat(needed, strings.Fields(p.Noted(findingWider)))
	for _, pkg := range undo.due {
		names = append(names, sourceOfChange(pkg))
	}

	slices.Sort(names)
	names = slices.Compact(names)
	p.Note(findingWider, strings.Join(names, " "))
	return names
}

// noteStaying warns in the plan of `os undo` of the source packages that keep their new version, and of those that go back with a risk.
// If nothing can go back, it stops the plan instead. If an automatic undo left a source to a person, noteExcluded decides about the stop.
func noteStaying(p *model.Plan, r model.Request, c model.Cluster, undos []hostUndo) {
	hasWork := slices.ContainsFunc(undos, hostUndo.hasWork)
	hasExcluded := slices.ContainsFunc(undos, func(undo hostUndo) bool { return len(undo.excluded) > 0 })
	mustStop := !hasWork && !hasExcluded

	type reason struct{ source, why string }
	var risky groups
	var staying []stayingSource
	hostsByReason := map[reason][]string{}
	for _, undo := range undos {
		for _, text := range undo.risky {
			risky.add(text, undo.host)
		}
		for _, s := range undo.staying {
			key := reason{s.source, s.why}
			if hostsByReason[key] == nil {
				staying = append(staying, s)
			}
			hostsByReason[key] = append(hostsByReason[key], undo.host)
		}
	}

	for _, text := range risky.texts {
		p.Findings.Add(model.Finding{Level: model.Warn, Text: text, Subjects: risky.nodes[text]})
	}

	for _, s := range staying {
		hosts := hostsByReason[reason{s.source, s.why}]
		f := model.Finding{Level: model.Warn, Key: findingStays + ":" + s.source, Subjects: hosts, Fix: s.fix,
			Text: "The package " + s.source + " can't go back on " + prose.NameOrCount(hosts, "host") + ": " + s.why}
		if mustStop {
			f.Level = model.Stop
			f.Key = findingStays
			f.Fix = s.fix.NeedingOtherWords()
		}
		p.Findings.Add(f)
	}

	if mustStop && len(staying) == 0 {
		stopIfStillOutOfService(p, r, undos)
	}
}

// stopIfStillOutOfService stops the plan of an undo that has nothing to take back, if one of its hosts is a failed host.
func stopIfStillOutOfService(p *model.Plan, r model.Request, undos []hostUndo) {
	for _, undo := range undos {
		if undo.isFailedHost {
			p.Findings.Add(model.Finding{Level: model.Stop, Key: findingStays, Subjects: []string{undo.host},
				Text: undo.host + " has none of the requested versions, and is still out of service",
				Fix:  model.Advise("When it is repaired, type %s.", model.Typed("retry "+r.Arg(0))).NeedingOtherWords()})
			return
		}
	}
}

// inDays describes a duration, in days if it is a whole number of days.
func inDays(d time.Duration) string {
	const day = 24 * time.Hour
	if d%day == 0 {
		return prose.Count(int(d/day), "day")
	}
	return prose.Duration(d)
}
