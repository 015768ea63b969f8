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

// UndoneBy returns the versions that such a step takes off its host.
func UndoneBy(s model.Step) (all []model.Software) {
	for _, p := range apt.UndoneBy(s.Argv) {
		all = append(all, softwareOf(p))
	}
	return all
}

// judgeUndo compares dpkg's list of each host whose undo has run with the old versions.
func judgeUndo(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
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
	v, after := afterwardsOn(c, p, rs, hosts)
	var undone []node
	var gone, returned, removed []string
	failed := roll.Failed(p, rs)
	results := resultsOf(rs, stepUndo)

	for i, n := range after {
		result, ran := results[n.listedName]
		if !ran || result.NotBegun {
			continue
		}

		undone = append(undone, node{Output: apt.Read(result), listedName: n.listedName})
		var missing, stayed []string
		changed := []string{}
		for _, one := range planned[n.listedName] {
			if has := n.Installed[one.Name]; has.Version == one.Old && (one.New || has.State == "installed") && n.Described {
				changed = append(changed, one.Name)
				gone = append(gone, softwareOf(one).String())
			} else {
				missing = append(missing, softwareOf(one).String())
			}

			if n.Installed[one.Name].Version == one.Version {
				stayed = append(stayed, one.Name)
			}

			if one.New {
				removed = append(removed, softwareOf(one).String())
			} else {
				returned = append(returned, one.Name+" "+one.Old)
			}
		}

		if n.Described && v.Data.OS != nil {
			v.Data.OS.Nodes[i].Changed, v.Data.OS.Nodes[i].Untouched = changed, stayed
		}
		if slices.Contains(failed, n.listedName) && v.Data.OS != nil {
			v.Data.OS.Nodes[i].Blame = new(BlameOf(c, p, rs, n.listedName))
		}
		if result.OK() && len(missing) > 0 && !unconfirmIfUnread(&v, c, n) {
			disprove(&v, c, prose.UpToThree(missing)+" didn't go back on "+n.name())
		}
	}

	v.Account.Result = whatWentBack(prose.Unique(returned), prose.Unique(removed)) + " on " +
		prose.NameOrCount(namesOf(undone, anyNode), "host") + runningAgain(c, p, rs) + ". " + restartResult(c, p, rs)
	remarkOnUndo(&v, r, c, p, rs, undone, after)
	v = conclude(v, r, c, p, rs)
	return withUndone(v, c, p, rs, prose.Unique(gone))
}

// whatWentBack begins the result of an undo.
func whatWentBack(returned, removed []string) string {
	switch {
	case len(returned) == 0:
		return "Removed " + failedhost.Named(removed)
	case len(removed) == 0:
		return "Put " + failedhost.Named(returned) + " back"
	}
	return "Put " + failedhost.Named(returned) + " back and removed " + failedhost.Named(removed)
}

// Refusals returns what the plan of an undo has found in its way, by host.
func Refusals(p model.Plan) map[string]failedhost.Attempt {
	results := map[string]failedhost.Result{findingStuck: failedhost.Blocked, findingStays: failedhost.CannotGoBack,
		findingWider:    failedhost.NeedsMore,
		findingNeedless: failedhost.Needless, findingAllExcluded: failedhost.AllExcluded}
	refused := map[string]failedhost.Attempt{}

	for _, f := range p.Findings {
		for _, host := range f.Subjects {
			if result, isKnown := results[f.Key]; isKnown && f.Level == model.Stop {
				refused[host] = failedhost.Attempt{Result: result, Wider: strings.Fields(p.Noted(findingWider))}
			}
		}
	}

	return refused
}

// runningAgain returns the end of the sentence for an undo that has succeeded, with the lost services that it has started.
// It names only those in the host's baseline, because the comparison has seen them run.
func runningAgain(c model.Cluster, p model.Plan, rs model.Results) string {
	var services []string
	sites := sitesBack(c, p, rs)
	for _, started := range rs {
		unit, isRestart := strings.CutPrefix(started.Key, stepRestore.Key+":")
		hasUnit := func(r model.Result) bool {
			return r.Node == started.Node && r.Services.Baseline != nil && r.Services.Baseline.Has(unit)
		}
		if isRestart && started.OK() && slices.ContainsFunc(rs, hasUnit) {
			services = append(services, baseline.Short(unit))
		}
	}

	// The services behind a lost site have run all along, and were only restarted.
	ranBefore := func(service string) bool {
		return !slices.ContainsFunc(p.Roll.Lacking, func(host string) bool { return !slices.Contains(p.Roll.NotedOn(host), service+".service") })
	}
	if len(sites) > 0 && len(slices.DeleteFunc(slices.Clone(services), ranBefore)) == 0 {
		return ", and " + baseline.CalledSites(sites) + agree(sites, " works", " work") + " again"
	}
	if services = prose.Unique(services); len(services) == 0 {
		return ""
	}

	return ", and " + prose.Series(services) + agree(services, " runs", " run") + " again"
}

// withUndone says what became of the versions that are gone. After a failure, the first step is no repetition of the undo.
func withUndone(v model.Verdict, c model.Cluster, p model.Plan, rs model.Results, gone []string) model.Verdict {
	at, stopped := roll.StoppedAt(p, rs)
	switch {
	case stopped && IsUndoing(at):
		v.Next = model.Offer("To see what apt has printed, type %s.", model.Typed("output "+c.Run)).And(v.Next)
	case len(roll.Failed(p, rs)) > 0 && len(gone) > 0:
		v.Account.Touched = slices.Insert(v.Account.Touched, 0, "The undo of "+failedhost.Named(gone)+" didn't help")
	case len(gone) > 0:
		v.Account.Touched = append(v.Account.Touched, failedhost.HeldBack(gone))
	}
	return v.WithSummary()
}

// remarkOnUndo reports what keeps an undo from being the whole way back.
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
			model.Offer("To read the log, type %s.", c.Command("logs", service, "--"+model.FlagNode, down.nodes[service][0])))
	}

	if on := namesOf(undone, func(n node) bool { return n.Undo.Unpinned }); len(on) > 0 {
		v.AddRemark("The pin couldn't be written on "+prose.NameOrCount(on, "host")+", so unattended-upgrades may bring the update back", model.Advice{})
	}

	remarkOnInstalls(v, c, nil, slices.DeleteFunc(withoutChanges(undone), func(n node) bool { return len(n.Kept) == 0 && !n.MarksLost }))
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

// withoutChanges returns nodes without the lists of changed packages, because an undo may also finish those that dpkg had left.
func withoutChanges(nodes []node) []node {
	nodes = slices.Clone(nodes)
	for i := range nodes {
		nodes[i].Changed = nil
	}
	return nodes
}
