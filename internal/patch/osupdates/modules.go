package osupdates

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file names the services that may still run old modules after an update. The turn has restarted the others: these mustn't be
// restarted, or belong to a package that doesn't depend on the modules.

var stepModules = model.StepID{Key: "os-modules", Label: "find the services that may run old modules"}

// moduleProbes returns a probe for each plain host that gets packages.
func moduleProbes(c model.Cluster, w work) (steps []model.Step) {
	for _, host := range w.nodes(c) {
		var names []string
		for _, p := range w[host] {
			if !p.New {
				names = append(names, p.Name)
			}
		}
		if c.IsHosts() && len(names) > 0 {
			steps = append(steps, stepModules.Probe(host, apt.ModulesCommand(names)).Tolerated().WithLimit(readLimit))
		}
	}

	return steps
}

// remarkOnModules names the services that started before their language got new modules, and offers the restart of the first.
func remarkOnModules(v *model.Verdict, c model.Cluster, rs model.Results, patched []string) {
	var users, sources, hosts []string
	restartable := map[string][]string{}
	sourcesOn := map[string]map[string][]string{}
	results := resultsOf(rs, stepModules)

	for _, host := range patched {
		sourcesOn[host] = map[string][]string{}
		found := apt.ReadSearch(results[host])
		for _, hit := range found.Hits {
			answer := fixAnswer{node: node{listedName: host}}
			answer.In = slices.DeleteFunc(mayRunOldModules(hit), func(p apt.Process) bool {
				return p.Job || !isService(p) && !strings.Contains(p.Unit, "/")
			})
			if len(answer.In) == 0 {
				continue
			}

			users = append(users, answer.users()...)
			sources = append(sources, hit.Source)
			hosts = append(hosts, host)
			for _, unit := range answer.restartableUnits(c) {
				restartable[unit] = prose.Unique(append(restartable[unit], host))
				sourcesOn[host][unit] = append(sourcesOn[host][unit], hit.Source)
			}
		}
	}

	if len(users) == 0 {
		return
	}

	for _, n := range cmp.Or(v.Data.OS, &model.OSReading{}).Nodes {
		if n.Processes != nil {
			n.Processes.ModuleSources = sourcesOn[n.Node]
			n.Processes.OldModules = slices.Sorted(maps.Keys(sourcesOn[n.Node]))
		}
	}

	clause := "Old modules of " + series(sources) + " may still run in " + series(users) +
		" on " + prose.NameOrCount(prose.Unique(hosts), "host")
	next := model.Advise("Restart %s by hand.", series(users))
	if len(restartable) > 0 {
		unit := slices.Min(slices.Collect(maps.Keys(restartable)))
		restart := c.Command("restart", unit)
		if on := restartable[unit]; len(on) <= model.FewHosts {
			restart = c.Command("restart", unit, "--"+model.FlagNode, strings.Join(on, ","))
		}
		next = model.Offer("To run and check the new ones, type %s.", restart).
			And(model.Advise("If %s doesn't start, type %s.", baseline.Short(unit), c.Command(undoName, c.Run)))
	}

	v.AddRemark(clause, next)
}

// userRestart says how a person restarts the first service in a user's systemd that runs old code.
func userRestart(nodes []node) model.Advice {
	for _, n := range nodes {
		for _, name := range n.OldCode.Names(apt.OfUser) {
			user, service, _ := strings.Cut(name, "/")
			return model.Advise("As %s, run %s there.", user, model.Typed("systemctl --user restart "+shell.Names(service)))
		}
	}
	return model.Advice{}
}
