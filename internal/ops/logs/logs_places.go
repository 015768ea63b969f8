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
	node      string
	log       string         // log is the name that logs_end.sh searches for.
	process   string         // process is the process in the worst condition, or "" if kato didn't say.
	condition kato.Condition // condition is the condition of that process.
}

// A lower rank means that the log is more likely to explain a problem.
const (
	rankCrashed = iota
	rankStopped
	rankRunning // The role runs, or its state is unknown.
	rankSilent
)

// rank says how likely a node's log is to explain a problem, going by the state of the process there. Lower is more likely, so that the
// log of a crash comes first. A node that doesn't answer comes last.
func (p logPlace) rank() int {
	switch {
	// These are the states that supervisord gives to a process that ended or can't start.
	case p.condition == "FATAL", p.condition == "BACKOFF", p.condition == "EXITED":
		return rankCrashed
	case p.condition.Silent():
		return rankSilent
	case p.condition == "", p.condition == kato.Unknown, p.condition.Healthy():
		return rankRunning
	}
	return rankStopped
}

// logChecks returns the command that asks kato which processes are down, so that `logs` can prefer their nodes. It returns none if --node
// chooses the node, or if no node has the named role or process. The command may hang or fail, because the list of nodes still says which
// nodes have a role.
func logChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if r.Has(model.FlagNode) || len(nodesRunning(c, r.Arg(0))) == 0 {
		return nil, nil
	}
	return []model.Step{probe.Kato(c, probe.ProcessesID, "process", "list", "--cluster").Tolerated().WithLimit(30 * time.Second)}, nil
}

// logPlaces returns the nodes on which `logs NAME` can read, each with the log to read there. There is at least one: without a node that
// has NAME, it is the core. The node whose log is most likely to explain a problem, such as a crash, comes first.
func logPlaces(r model.Request, c model.Cluster, rs model.Results) (places []logPlace) {
	name := r.Arg(0)
	nodes := nodesRunning(c, name)
	if r.Has(model.FlagNode) || len(nodes) == 0 {
		return []logPlace{{node: cmp.Or(r.Flag(model.FlagNode), model.Core), log: name}}
	}

	processes, _ := probe.IfComplete(probe.ProcessesIn(rs, probe.ProcessesID))
	processes = probe.WithCanonicalNames(c, processes)
	for _, n := range nodes {
		places = append(places, chooseLogOfNode(n, name, processes))
	}

	slices.SortStableFunc(places, func(a, b logPlace) int { return a.rank() - b.rank() })
	return places
}

// nodesRunning returns the nodes that have a role or a process of this name.
func nodesRunning(c model.Cluster, name string) []kato.Node {
	if name == "" || !c.HasNodeList() {
		return nil
	}

	var nodes []kato.Node
	for _, n := range c.Nodes {
		if slices.ContainsFunc(n.Roles, func(role string) bool { return partOfRole(role, name) }) {
			nodes = append(nodes, n)
		}
	}

	return nodes
}

// partOfRole reports whether name is the role itself, or a process that the role owns or shares with other roles.
func partOfRole(role, name string) bool {
	return name == role || kato.OwnProcess(role, name) || slices.Contains(kato.RolesSharing(name), role)
}

// chooseLogOfNode chooses the log to read on a node for the name of a role or a process. Usually that is the name itself, because
// logs_end.sh finds all logs whose file names contain it. But a role also has processes with other names, such as fence in the role dea.
// If such a process is in the worst condition, its log is read. processes contains the state of each process, in the place of roles.
func chooseLogOfNode(n kato.Node, name string, processes kato.Status) logPlace {
	var named, others []logPlace
	for _, process := range processes.Roles(n.IP) {
		place := logPlace{node: n.IP, log: name, process: process, condition: processes.Of(n.IP, process)}
		belongsToRole := slices.Contains(n.Roles, name) && partOfRole(name, process)
		isNamedAfterRole := belongsToRole && strings.Contains(process, name)
		switch {
		case process == name || isNamedAfterRole:
			named = append(named, place)
		case belongsToRole:
			place.log = process
			others = append(others, place)
		}
	}

	// Among processes in an equally bad condition, the first wins, so the processes with the requested name come first.
	candidates := slices.Concat(named, others)
	if len(candidates) == 0 {
		return logPlace{node: n.IP, log: name}
	}
	return slices.MinFunc(candidates, func(a, b logPlace) int { return a.rank() - b.rank() })
}
