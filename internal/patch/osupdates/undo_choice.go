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

// goingBack is what an undo does on one host.
type goingBack struct {
	host         string
	isFailedHost bool
	// sweeps is true if the added packages go, as far as nothing needs them.
	sweeps bool
	// due has the packages that go back. done has those that a victim has already lost, and that only lack their pin.
	due, done []changelog.Package
	// added has the packages that the run has added, and removed those of them that go.
	added, removed []changelog.Package
	// risky has the reasons why sources that go back need a warning, and staying those why others don't go back.
	risky   []string
	staying []stay
	// excluded has the sources that an automatic undo leaves out.
	excluded []machine.Exclusion
	// forAPerson says, as a clause, why alsbot must not decide about this undo by itself; "" if it may.
	forAPerson string
}

// stay is a source that doesn't go back.
type stay struct {
	source string
	why    string // why is a clause.
	fix    model.Advice
}

func (back goingBack) hasWork() bool { return len(back.due)+len(back.done)+len(back.removed) > 0 }

// trial returns the stage with which apt is asked about the undo, or "" if there is nothing to ask.
func (back goingBack) trial() apt.UndoStage {
	switch {
	case back.sweeps && len(back.added) > 0:
		return apt.Sweep
	case len(back.due) > 0:
		return apt.Try
	}
	return ""
}

// changes returns a text for each package.
func (back goingBack) changes() (texts []string) {
	for _, p := range slices.Concat(back.due, back.done) {
		texts = append(texts, p.Name+" "+p.New+" → "+p.Old)
	}
	for _, p := range back.removed {
		texts = append(texts, p.Name+" "+p.New+" is removed")
	}
	return texts
}

// isNamedBy reports whether a person means a package, by its own name or by that of its source.
func isNamedBy(typed string, p changelog.Package) bool {
	bare, _, _ := strings.Cut(typed, ":")
	return typed == p.Name || bare == p.Name || typed == sourceOfChange(p)
}

// chooseBack sorts the packages of a host. n has the answer of the stage Look.
func chooseBack(r model.Request, c model.Cluster, n node) goingBack {
	blame, isFailedHost := c.Undoable.FailedHosts[n.listedName]
	back := goingBack{host: n.listedName, isFailedHost: isFailedHost, sweeps: isFailedHost && len(r.Args) == 1}
	if !n.Described {
		return back
	}

	bySource := map[string][]changelog.Package{}
	for _, p := range c.Undoable.Hosts[n.listedName] {
		if why, _ := onlyByHand(p); p.Old != "" || why != "" {
			bySource[sourceOfChange(p)] = append(bySource[sourceOfChange(p)], p)
		} else if n.Installed[p.Name].Version == p.New {
			back.added = append(back.added, p)
		}
	}

	for _, source := range slices.Sorted(maps.Keys(bySource)) {
		packages := bySource[source]
		isNamed := slices.ContainsFunc(packages, func(p changelog.Package) bool {
			return slices.ContainsFunc(r.Args[1:], func(typed string) bool { return isNamedBy(typed, p) })
		})
		if len(r.Args) > 1 && !isNamed {
			continue
		}

		var due []changelog.Package
		hasFailed := false
		for _, p := range packages {
			switch has, exists := n.Installed[p.Name]; {
			case exists && (has.Version != p.Old || has.State != "installed"):
				due = append(due, p)
				hasFailed = hasFailed || has.State != "installed" || slices.Contains(blame.Owners, p.Name)
			case exists && slices.Contains(blame.Withdrawn, p.Name+" "+p.New):
				back.done = append(back.done, p)
			}
		}

		if !c.Undoable.Automatic || !back.exclude(c, n, due) {
			back.take(r, c, n, source, due, isNamed || hasFailed)
		}
	}

	if back.trial() != "" { // What an earlier undo took back has its pin, and is no part of this step.
		back.done = slices.DeleteFunc(back.done, func(p changelog.Package) bool { return slices.Contains(blame.Tried, p.Name) })
	}
	return back
}

// take lets the packages of one source go back, or notes why they stay. With isWanted, a doubt only leads to a warning.
func (back *goingBack) take(r model.Request, c model.Cluster, n node, source string, due []changelog.Package, isWanted bool) {
	doubt := ""
	for _, p := range due {
		if why, fix := blocker(c, n, p, due); why != "" {
			back.staying = append(back.staying, stay{source, why, fix})
			return
		}
		switch {
		case slices.Contains(c.Suspects.Held, model.Software{Name: p.Name, Version: p.Old}):
			doubt = "its old version is suspect too"
		case n.Undo.Debs[p.Name] == apt.DebOtherScripts:
			doubt = "its maintainer scripts differ, so the update may have changed files or data for good"
		}
	}

	switch {
	case doubt != "" && !isWanted:
		back.staying = append(back.staying, stay{source, doubt,
			model.Advise("If you name it, as in %s, it goes back anyway.", command(r, c, undoName, r.Arg(0), source))})
		return
	case doubt != "":
		back.risky = append(back.risky, source+" goes back although "+doubt)
	}

	if other := ofAnotherService(c, n, due); other.Why != "" && doubt == "" {
		back.risky = append(back.risky, source+" goes back although its service "+baseline.Short(other.Service)+" works")
	}

	back.due = append(back.due, due...)
}

// blocker says, as a clause, why a package can't go back with the others of its source, and what to do. The clause is "" if it can.
func blocker(c model.Cluster, n node, p changelog.Package, ofSource []changelog.Package) (why string, fix model.Advice) {
	has := n.Installed[p.Name]
	if has.Version != p.New && has.Version != p.Old {
		return "it has version " + has.Version + " by now", OfferUndo(c.Name, c.Undoable.Last).Or(byApt(ofSource))
	}
	if why, instead := onlyByHand(p); why != "" {
		return why, instead
	}

	switch state := n.Undo.Debs[p.Name]; {
	case has.OnHold:
		return "it is on hold", model.Advise("Run %s there, and request the undo again.",
			model.Typed("sudo apt-mark unhold "+shell.Names(p.Name)))
	case state == apt.DebSound, state == apt.DebOtherScripts:
		return "", fix
	case state == apt.DebLinked:
		return "one of its directories has become a link, through which the old version would overwrite other files",
			model.Advise("To go back anyway, remove that link there, and request the undo again. %s lists it.",
				model.Typed("dpkg -L "+shell.Names(p.Name)))
	case state == apt.DebDamaged:
		return "its kept file is damaged", byApt(ofSource)
	case c.OS.UndoWithin == 0:
		return "os.undo_within is 0, so nothing was kept", byApt(ofSource)
	case c.PlannedAt().Sub(c.Undoable.Ended) > c.OS.UndoWithin:
		return "old packages are kept only for " + inDays(c.OS.UndoWithin), byApt(ofSource)
	}

	return "its old version wasn't kept", byApt(ofSource)
}

// byApt names the command that installs old versions from the archive.
func byApt(packages []changelog.Package) model.Advice {
	var versions []string
	for _, p := range packages {
		if why, _ := onlyByHand(p); p.Old != "" && why == "" {
			versions = append(versions, p.Name+"="+p.Old)
		}
	}

	if len(versions) == 0 {
		return model.Advise("The versions before are in /var/log/apt/history.log there.")
	}

	install := "sudo apt-get install --allow-downgrades " + shell.Names(versions[:min(len(versions), maxOffered)]...)
	if len(versions) > maxOffered {
		return model.Advise("If the archive still has them, run %s there. /var/log/apt/history.log has the other versions.", model.Typed(install))
	}
	return model.Advise("If the archive still has the old version, run %s there.", model.Typed(install))
}

// heed takes apt's answer to the stage Try. It stops the plan if the packages can't go back without harm to others.
func (back *goingBack) heed(p *model.Plan, r model.Request, c model.Cluster, trial apt.Output) {
	stop := func(key, text string, fix model.Advice) {
		p.Findings.Add(model.Finding{Level: model.Stop, Key: key, Subjects: []string{back.host}, Text: text, Fix: fix})
	}
	if len(trial.Problems) > 0 {
		clause, fix := trial.Problems[0].Explain(back.host)
		key := findingStuck
		if trial.Problems[0].Kind == "simulation" {
			key, fix = findingStays, byApt(back.due)
		}
		stop(key, clause, fix.And(model.Advise("Then type %s.", model.Typed("retry "+c.Run))))
		return
	}

	var needed, foreign []string
	for _, name := range trial.Undo.Removes {
		hasName := func(one changelog.Package) bool { return one.Name == name }
		switch i := slices.IndexFunc(back.added, hasName); {
		case i >= 0:
			back.removed = append(back.removed, back.added[i])
		case slices.ContainsFunc(c.Undoable.Hosts[back.host], hasName) && !slices.Contains(r.Args, name):
			needed = append(needed, name)
		default:
			foreign = append(foreign, name)
		}
	}

	text := prose.Series(slices.Concat(foreign, needed)) + " can't stay on " + back.host + " without the new versions"
	switch {
	case len(foreign) > 0:
		stop(findingStays, text, model.Advise("alsbot removes only what the run has added. Undo the later updates first.").NeedingOtherWords())
	case len(needed) > 0:
		for _, one := range back.due {
			needed = append(needed, sourceOfChange(one))
		}
		needed = slices.Compact(slices.Sorted(slices.Values(append(needed, strings.Fields(p.Noted(findingWider))...))))
		p.Note(findingWider, strings.Join(needed, " "))
		wider := command(r, c, slices.Concat([]string{undoName, r.Arg(0)}, needed)...)
		stop(findingWider, text, model.Offer("To take all of them back, type %s.", wider).NeedingOtherWords())
	}
}

// noteStaying warns of the sources that stay or that go back with a doubt. If nothing can go back, it stops the plan instead.
func noteStaying(p *model.Plan, r model.Request, c model.Cluster, all []goingBack) {
	hasWork := slices.ContainsFunc(all, goingBack.hasWork)
	hasExcluded := slices.ContainsFunc(all, func(back goingBack) bool { return len(back.excluded) > 0 })
	var risky groups
	var stays []stay
	hostsOf := map[[2]string][]string{}

	for _, back := range all {
		for _, text := range back.risky {
			risky.add(text, back.host)
		}
		for _, s := range back.staying {
			key := [2]string{s.source, s.why}
			if hostsOf[key] == nil {
				stays = append(stays, s)
			}
			hostsOf[key] = append(hostsOf[key], back.host)
		}
	}

	for _, text := range risky.texts {
		p.Findings.Add(model.Finding{Level: model.Warn, Text: text, Subjects: risky.nodes[text]})
	}

	for _, s := range stays {
		hosts := hostsOf[[2]string{s.source, s.why}]
		f := model.Finding{Level: model.Warn, Key: findingStays + ":" + s.source, Subjects: hosts, Fix: s.fix,
			Text: "The package " + s.source + " can't go back on " + prose.NameOrCount(hosts, "host") + ": " + s.why}
		if !hasWork && !hasExcluded {
			f.Level = model.Stop
			f.Key = findingStays
			f.Fix = s.fix.NeedingOtherWords()
		}
		p.Findings.Add(f)
	}

	if i := slices.IndexFunc(all, func(back goingBack) bool { return back.isFailedHost }); i >= 0 && !hasWork && len(stays) == 0 && !hasExcluded {
		p.Findings.Add(model.Finding{Level: model.Stop, Key: findingStays, Subjects: []string{all[i].host},
			Text: all[i].host + " has none of the requested versions, and is still out of service",
			Fix:  model.Advise("When it is repaired, type %s.", model.Typed("retry "+r.Arg(0))).NeedingOtherWords()})
	}
}

// inDays words a time, in days if it is whole days.
func inDays(d time.Duration) string {
	const day = 24 * time.Hour
	if d%day == 0 {
		return prose.Count(int(d/day), "day")
	}
	return prose.Duration(d)
}
