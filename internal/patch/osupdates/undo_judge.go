package osupdates

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// IsUndoing reports whether a step of `os undo` puts packages back.
func IsUndoing(s model.Step) bool { return s.Key == stepUndo.Key }

// UndoneBy returns the versions that a step for which IsUndoing is true takes off its host.
func UndoneBy(s model.Step) (versions []model.Software) {
	for _, p := range apt.UndoneBy(s.Argv) {
		versions = append(versions, softwareOf(p))
	}
	return versions
}

// judgeUndo returns the verdict of `os undo`. For each host whose undo ran, it compares dpkg's list with the old versions.
func judgeUndo(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	// The undone versions count as suspect in the reading at the end of the run.
	planned := map[string][]apt.Package{}
	var hosts []string
	for _, s := range p.Steps {
		if IsUndoing(s) {
			hosts = append(hosts, s.Node)
			planned[s.Node] = apt.UndoneBy(s.Argv)
			c.Suspects.Held = slices.Concat(c.Suspects.Held, UndoneBy(s))
		}
	}
	c.Suspects.Held = model.SortedSoftware(c.Suspects.Held)

	v, after := beginVerdict(c, p, rs, hosts)
	failed := roll.Failed(p, rs)
	results := resultsOf(rs, stepUndo)
	var undone []node           // undone contains the output of each undo that ran.
	var attempted []apt.Package // attempted contains the packages of those undos.
	var gone []string           // gone contains the versions that are known to have left a host.

	for i, n := range after {
		result, ran := results[n.listedName]
		if !ran || result.NotBegun {
			continue
		}

		undone = append(undone, node{Output: apt.Read(result), listedName: n.listedName})
		attempted = append(attempted, planned[n.listedName]...)
		outcome := compareUndo(planned[n.listedName], n)
		gone = append(gone, outcome.goneVersions...)

		if v.Data.OS != nil {
			record := &v.Data.OS.Nodes[i]
			if n.Described {
				record.Changed = outcome.changed
				record.Untouched = outcome.untouched
			}
			if slices.Contains(failed, n.listedName) {
				record.Blame = new(BlameOf(c, p, rs, n.listedName))
			}
		}

		if result.OK() && len(outcome.notUndone) > 0 {
			if isUnread := unconfirmIfUnread(&v, c, n); !isUnread {
				disprove(&v, c, prose.UpToThree(outcome.notUndone)+" didn't go back on "+n.name())
			}
		}
	}

	hostNames := prose.NameOrCount(namesOf(undone, anyNode), "host")
	v.Account.Result = whatWentBack(attempted) + " on " + hostNames + runningAgain(c, p, rs) + ". " + restartResult(c, p, rs)
	remarkOnUndo(&v, r, c, p, rs, undone, after)
	v = conclude(v, r, c, p, rs)
	return withUndone(v, c, p, rs, prose.Unique(gone))
}

// undoOutcome says what became of the packages of an undo on one host.
type undoOutcome struct {
	changed      []string // changed names the packages that went back or were removed. It is never nil.
	goneVersions []string // goneVersions contains the versions that those packages had before.
	notUndone    []string // notUndone contains the versions of all other packages.
	untouched    []string // untouched names the packages that still have the version which the undo was to take off.
}

// compareUndo compares the planned packages of an undo with after, the reading of the host at the end of the run.
func compareUndo(planned []apt.Package, after node) undoOutcome {
	outcome := undoOutcome{changed: []string{}}
	for _, pkg := range planned {
		current := after.Installed[pkg.Name]
		// A package that the undone run added has no old version, and so is undone once it is absent.
		isFinished := pkg.New || current.State == "installed"
		isUndone := current.Version == pkg.Old && isFinished
		if after.Described && isUndone {
			outcome.changed = append(outcome.changed, pkg.Name)
			outcome.goneVersions = append(outcome.goneVersions, softwareOf(pkg).String())
		} else {
			outcome.notUndone = append(outcome.notUndone, softwareOf(pkg).String())
		}

		if current.Version == pkg.Version {
			outcome.untouched = append(outcome.untouched, pkg.Name)
		}
	}
	return outcome
}

// whatWentBack begins the result of an undo of the given packages. It names the old versions that returned, and the removed packages.
func whatWentBack(packages []apt.Package) string {
	var returned, removed []string
	for _, pkg := range packages {
		if pkg.New {
			removed = append(removed, softwareOf(pkg).String())
		} else {
			returned = append(returned, pkg.Name+" "+pkg.Old)
		}
	}
	returned = prose.Unique(returned)
	removed = prose.Unique(removed)

	switch {
	case len(returned) == 0:
		return "Removed " + failedhost.Named(removed)
	case len(removed) == 0:
		return "Put " + failedhost.Named(returned) + " back"
	}
	return "Put " + failedhost.Named(returned) + " back and removed " + failedhost.Named(removed)
}

// Refusals returns, by host, why the plan of an undo was stopped.
func Refusals(p model.Plan) map[string]failedhost.Attempt {
	resultByKey := map[string]failedhost.Result{
		findingStuck:       failedhost.Blocked,
		findingStays:       failedhost.CannotGoBack,
		findingWider:       failedhost.NeedsMore,
		findingNeedless:    failedhost.Needless,
		findingAllExcluded: failedhost.AllExcluded,
	}

	refused := map[string]failedhost.Attempt{}
	for _, f := range p.Findings {
		result, isKnown := resultByKey[f.Key]
		if !isKnown || f.Level != model.Stop {
			continue
		}
		for _, host := range f.Subjects {
			refused[host] = failedhost.Attempt{Result: result, Wider: strings.Fields(p.Noted(findingWider))}
		}
	}

	return refused
}

// runningAgain returns the end of the sentence for a successful undo, which names the lost sites or services that work again.
// It returns "" if there are none.
func runningAgain(c model.Cluster, p model.Plan, rs model.Results) string {
	sites := sitesBack(c, p, rs)
	services := restoredServices(rs)

	// The services behind a lost site ran all along, and were only restarted. If no other service was down, the sentence names the sites.
	wasDown := func(service string) bool {
		// Lacking lists the hosts that still missed something when the undo was planned, and NotedOn the services that ran there then.
		for _, host := range p.Roll.Lacking {
			if !slices.Contains(p.Roll.NotedOn(host), service+".service") {
				return true
			}
		}
		return false
	}
	if len(sites) > 0 && !slices.ContainsFunc(services, wasDown) {
		return ", and " + baseline.CalledSites(sites) + agree(sites, " works", " work") + " again"
	}

	if len(services) == 0 {
		return ""
	}
	return ", and " + prose.Series(services) + agree(services, " runs", " run") + " again"
}

// restoredServices returns the lost services that an undo restarted with success, each once. It names only those that ran before the
// update (the host's baseline), because only for those did the undo check that they run.
func restoredServices(rs model.Results) (services []string) {
	for _, restart := range rs {
		unit, isRestore := strings.CutPrefix(restart.Key, stepRestore.Key+":")
		if !isRestore || !restart.OK() {
			continue
		}

		isInBaseline := slices.ContainsFunc(rs, func(r model.Result) bool {
			hasBaseline := r.Node == restart.Node && r.Services.Baseline != nil
			return hasBaseline && r.Services.Baseline.Has(unit)
		})
		if isInBaseline {
			services = append(services, baseline.Short(unit))
		}
	}
	return prose.Unique(services)
}

// withUndone adds to the verdict of an undo that the versions in gone, which left the hosts, are now held back, or that their undo
// didn't help. If the run stopped at the downgrade itself, the first advice is to read apt's output, and not to repeat the undo.
func withUndone(v model.Verdict, c model.Cluster, p model.Plan, rs model.Results, gone []string) model.Verdict {
	stoppedStep, stopped := roll.StoppedAt(p, rs)
	switch {
	case stopped && IsUndoing(stoppedStep):
		v.Next = model.OfferTo("see what apt has printed", model.Typed("output "+c.Run)).And(v.Next)
	case len(roll.Failed(p, rs)) > 0 && len(gone) > 0:
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, "The undo of "+failedhost.Named(gone)+" didn't help")
	case len(gone) > 0:
		v.Account.Touched = append(v.Account.Touched, failedhost.HeldBack(gone))
	}
	return v.WithSummary()
}

// remarkOnUndo reports what is left to do after an undo that didn't stop: failed restarts, missing pins, kept config files, reboots, and
// the packages and hosts that the plan left out. undone contains the output of each undo that ran.
func remarkOnUndo(v *model.Verdict, r model.Request, c model.Cluster, p model.Plan, rs model.Results, undone, after []node) {
	if _, stopped := roll.StoppedAt(p, rs); stopped {
		return
	}

	var down groups
	for _, result := range rs {
		if unit, isRestart := strings.CutPrefix(result.Key, stepRestore.Key+":"); isRestart && !result.OK() {
			down.add(baseline.Short(unit), result.Node)
		}
	}

	for _, service := range slices.Sorted(maps.Keys(down.nodes)) {
		v.AddRemark("The restart of "+service+" failed on "+prose.NameOrCount(down.nodes[service], "host"),
			model.OfferTo("read the log", c.Command("logs", service, "--"+model.FlagNode, down.nodes[service][0])))
	}

	if unpinned := namesOf(undone, func(n node) bool { return n.Undo.Unpinned }); len(unpinned) > 0 {
		hosts := prose.NameOrCount(unpinned, "host")
		v.AddRemark("The pin couldn't be written on "+hosts+", so unattended-upgrades may bring the update back", model.Advice{})
	}

	remarkOnInstalls(v, c, nil, withLeftovers(undone))
	if names := namesOf(after, needsReboot); len(names) > 0 {
		v.AddRemark(prose.NameOrCount(names, "host")+agree(names, " needs", " need")+" a reboot", rebootAdvice(r, c, after))
	}

	for _, f := range p.Findings {
		switch {
		case strings.HasPrefix(f.Key, findingStays):
			v.AddRemark(f.Text, model.Advice{})
		case f.Key == keyOtherHosts:
			v.AddRemark(f.Text, f.Fix)
		}
	}
}

// withLeftovers returns the outputs of the undos that kept a config file or lost apt's auto marks. It drops their lists of changed
// packages, because an undo may also finish packages that dpkg had left unfinished, which is no reason for a remark.
func withLeftovers(undone []node) (nodes []node) {
	for _, n := range undone {
		if len(n.Kept) > 0 || n.MarksLost {
			n.Changed = nil
			nodes = append(nodes, n)
		}
	}
	return nodes
}
