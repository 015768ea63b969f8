package logs

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
)

// logPlace is a node on which a role or a process has its log.
type logPlace struct {
	node    string
	log     string         // log is the name that logs_end.sh searches for.
	process string         // process is the process in the worst condition, or "" if kato didn't say.
	is      kato.Condition // is holds the condition of that process.
}

// A lower rank means that the log is more likely to explain a problem.
const (
	rankCrashed = iota
	rankStopped
	rankRunning // The role runs, or its state is unknown.
	rankSilent
)

// rank orders the logs of a role on its nodes by the role's state there, so that the log of a crash comes first.
func (p logPlace) rank() int {
	switch {
	case p.is == "FATAL", p.is == "BACKOFF", p.is == "EXITED":
		return rankCrashed
	case p.is.Silent():
		return rankSilent
	case p.is == "", p.is == kato.Unknown, p.is.Healthy():
		return rankRunning
	}
	return rankStopped
}

// logChecks asks which processes are down. If kato hangs or fails, the list of nodes still says where a role belongs.
func logChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if r.Has(model.FlagNode) || len(nodesRunning(c, r.Arg(0))) == 0 {
		return nil, nil
	}
	return []model.Step{probe.Kato(c, probe.ProcessesID, "process", "list", "--cluster").Tolerated().WithLimit(30 * time.Second)}, nil
}

// logPlaces returns where the logs of a request are: at least one place, the most telling first.
func logPlaces(r model.Request, c model.Cluster, rs model.Results) (places []logPlace) {
	name := r.Arg(0)
	nodes := nodesRunning(c, r.Arg(0))
	if r.Has(model.FlagNode) || len(nodes) == 0 {
		return []logPlace{{node: cmp.Or(r.Flag(model.FlagNode), model.Core), log: name}}
	}

	processes, _ := probe.IfComplete(probe.ProcessesIn(rs, probe.ProcessesID))
	processes = probe.WithCanonicalNames(c, processes)
	for _, n := range nodes {
		places = append(places, logPlaceOn(n, name, processes))
	}

	slices.SortStableFunc(places, func(a, b logPlace) int { return a.rank() - b.rank() })
	return places
}

// nodesRunning returns the nodes that have a role or a process of this name.
func nodesRunning(c model.Cluster, name string) []kato.Node {
	if name == "" || !c.HasNodeList() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n kato.Node) bool {
		return !slices.ContainsFunc(n.Roles, func(role string) bool { return partOfRole(role, name) })
	})
}

// partOfRole reports whether a name is that of a role, or of one of the processes that the role has or shares.
func partOfRole(role, name string) bool {
	return name == role || kato.OwnProcess(role, name) || slices.Contains(kato.RolesSharing(name), role)
}

// logPlaceOn chooses the log to read on a node. logs_end.sh finds the logs whose file names contain the name. A role also has
// processes with other names, such as fence in the role dea. If such a process is in the worst condition, its log is read.
func logPlaceOn(n kato.Node, name string, processes kato.Status) logPlace {
	var named, others []logPlace
	for _, process := range processes.Roles(n.IP) {
		at := logPlace{n.IP, name, process, processes.Of(n.IP, process)}
		switch member := slices.Contains(n.Roles, name) && partOfRole(name, process); {
		case process == name, member && strings.Contains(process, name):
			named = append(named, at)
		case member:
			at.log = process
			others = append(others, at)
		}
	}

	if len(named)+len(others) == 0 {
		return logPlace{node: n.IP, log: name}
	}
	return slices.MinFunc(append(named, others...), func(a, b logPlace) int { return a.rank() - b.rank() })
}
