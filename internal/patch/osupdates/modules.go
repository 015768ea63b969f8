package osupdates

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file names the services that may still run old modules after an update, and that the turn didn't restart. Such a service either
// mustn't be restarted, or belongs to a package that doesn't depend on the modules.

var stepModules = model.StepID{Key: "os-modules", Label: "find the services that may run old modules"}

// moduleProbes returns a probe for each plain host that gets updates in w. An update may replace modules of an interpreted language,
// such as Python. The probe finds the services that may still have the old modules loaded.
func moduleProbes(c model.Cluster, w work) (steps []model.Step) {
	if !c.IsHosts() {
		return nil
	}

	for _, host := range w.nodes(c) {
		var names []string
		for _, p := range w[host] {
			if !p.New {
				names = append(names, p.Name)
			}
		}
		if len(names) > 0 {
			steps = append(steps, stepModules.Probe(host, apt.ModulesCommand(names)).Tolerated().WithLimit(readLimit))
		}
	}

	return steps
}

// remarkOnModules reports the services on patched hosts that may still run old modules of an interpreted language, such as Python,
// because they started before the update. It offers to restart the first of them, and records them in the verdict's data.
func remarkOnModules(v *model.Verdict, c model.Cluster, rs model.Results, patched []string) {
	var users, sources, hosts []string
	hostsByUnit := map[string][]string{}              // It contains only the units whose restart can be offered.
	sourcesByHost := map[string]map[string][]string{} // For each host, it contains the sources of the modules by unit.
	results := resultsOf(rs, stepModules)

	for _, host := range patched {
		sourcesByHost[host] = map[string][]string{}
		for _, hit := range apt.ReadSearch(results[host]).Hits {
			// Only the answer's methods for naming the processes and their units are needed here.
			answer := fixAnswer{node: node{listedName: host}}
			answer.In = processesWhere(mayRunOldModules(hit), isLastingService)
			if len(answer.In) == 0 {
				continue
			}

			users = append(users, answer.users()...)
			sources = append(sources, hit.Source)
			hosts = append(hosts, host)
			for _, unit := range answer.restartableUnits(c) {
				hostsByUnit[unit] = prose.Unique(append(hostsByUnit[unit], host))
				sourcesByHost[host][unit] = append(sourcesByHost[host][unit], hit.Source)
			}
		}
	}

	if len(users) == 0 {
		return
	}

	if v.Data.OS != nil {
		for _, n := range v.Data.OS.Nodes {
			if n.Processes != nil {
				n.Processes.ModuleSources = sourcesByHost[n.Node]
				n.Processes.OldModules = slices.Sorted(maps.Keys(sourcesByHost[n.Node]))
			}
		}
	}

	clause := "Old modules of " + series(sources) + " may still run in " + series(users) +
		" on " + prose.NameOrCount(prose.Unique(hosts), "host")
	v.AddRemark(clause, moduleAdvice(c, users, hostsByUnit))
}

// isLastingService reports whether a process belongs to a service of the system or of a user, and not to a job that ends by itself.
func isLastingService(p apt.Process) bool {
	isUserService := strings.Contains(p.Unit, "/")
	return !p.Job && (isService(p) || isUserService)
}

// moduleAdvice offers to restart the first of the units that may run old modules. hostsByUnit contains the hosts of each unit that alsbot
// can restart. If it is empty, the advice is to restart users, the services with old modules, by hand.
func moduleAdvice(c model.Cluster, users []string, hostsByUnit map[string][]string) model.Advice {
	if len(hostsByUnit) == 0 {
		return model.Advise("Restart %s by hand.", series(users))
	}

	unit := slices.Min(slices.Collect(maps.Keys(hostsByUnit)))
	restart := c.Command("restart", unit)
	if hosts := hostsByUnit[unit]; len(hosts) <= model.FewHosts {
		restart = c.Command("restart", unit, "--"+model.FlagNode, strings.Join(hosts, ","))
	}

	return model.OfferTo("run and check the new ones", restart).
		And(model.Advise("If %s doesn't start, type %s.", baseline.Short(unit), c.Command(undoName, c.Run)))
}

// userRestart says how a person restarts the first service in a user's systemd that runs old code.
func userRestart(nodes []node) model.Advice {
	for _, n := range nodes {
		if names := n.OldCode.Names(apt.OfUser); len(names) > 0 {
			user, service, _ := strings.Cut(names[0], "/")
			return model.Advise("As %s, run %s there.", user, model.Typed("systemctl --user restart "+shell.Names(service)))
		}
	}
	return model.Advice{}
}
