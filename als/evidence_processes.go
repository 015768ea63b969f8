package als

import (
	_ "embed" // the script that runs on a node
	"slices"
	"strings"
	"time"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// The operating system as evidence of a restart: afterwards a role runs in other processes than before. That holds
// whatever kato prints, so it ranks above kato's word, its log and its history. Processes are compared by ID, not by start
// time, because ps computes that from a clock that may be set meanwhile.

//go:embed node/processes.sh
var processesScript string

var (
	probeSupervised      = stepID{"supervised", "list the roles' processes"}
	probeSupervisedAfter = stepID{"supervised-after", "list the roles' processes again"}
)

const (
	factProcesses = "processes before the run" // of a node, as NAME=PID
	notRestarted  = "the same processes still run"

	// alsbot may reach only the core, and can do without this evidence. These limits bound what it then waits in vain.
	supervisedLimit = 15 * time.Second
	supervisedNodes = 40
)

func (c Cluster) supervisedProbe(id stepID, ip string) Step {
	return id.probe(c.at(ip), script(processesScript, "alsbot-processes")).tolerated().within(supervisedLimit)
}

// supervisedProbes returns the probes of the processes before a restart of some roles (none: any) on a node ("": any).
// They run last, so that somebody else's restart is unlikely to fall between them and the run.
func (c Cluster) supervisedProbes(roles []string, node string) (probes []Step) {
	for _, n := range c.Nodes {
		has := len(roles) == 0 || slices.ContainsFunc(roles, func(role string) bool { return slices.Contains(n.Roles, role) })
		if node == n.IP || node == "" && has {
			probe := c.supervisedProbe(probeSupervised, n.IP)
			probe.Last, probe.VeryLast = true, true
			probes = append(probes, probe)
		}
	}
	if len(probes) > supervisedNodes {
		return nil
	}
	return probes
}

// supervised returns the processes that supervisord runs on a node, as NAME=PID. known is false if that can't be seen.
func (c Cluster) supervised(rs Results, id stepID, ip string) (processes []string, known bool) {
	r, _ := rs.find(id, c.at(ip))
	for _, line := range kato.Lines(r.Output) {
		if process, is := strings.CutPrefix(line, "process "); is && len(process) < 100 && len(processes) < 200 {
			processes = append(processes, process)
		}
	}
	slices.Sort(processes)
	return processes, r.OK() && !r.Cut && keyValues(r.Output)["supervisord"] == "yes"
}

// noteProcesses notes the processes of the nodes whose roles a plan restarts, and has them listed again afterwards.
func noteProcesses(p *Plan, c Cluster, rs Results) {
	asked := map[string]bool{}
	for _, on := range p.Roles {
		if asked[on.Node] {
			continue
		}
		asked[on.Node] = true
		subject := state.Subject{Kind: factProcesses, Node: on.Node}
		if processes, known := c.supervised(rs, probeSupervised, on.Node); known && p.Before[subject].Value == "" {
			p.Before[subject] = state.Fact{Value: orNoneText(strings.Join(processes, " "))}
			p.Verify = append(p.Verify, c.supervisedProbe(probeSupervisedAfter, on.Node))
		}
	}
}

// restarted is what processes show of the restart of some roles.
type restarted struct {
	renewed []roleOn // all of their processes are new
	partly  []roleOn // some of their processes are new
	same    []roleOn // none of their processes is new
	unseen  []roleOn
}

// restartsOf compares the processes of roles with those before the run. Processes that roles share don't count, since
// kato keeps them for the other roles.
func restartsOf(c Cluster, p Plan, rs Results, pairs []roleOn) (seen restarted) {
	for _, on := range pairs {
		// No source says that kato restarts the role base together with a node's other roles.
		if on.Role == "base" && slices.ContainsFunc(pairs, func(o roleOn) bool { return o.Node == on.Node && o != on }) {
			continue
		}
		before := strings.Fields(p.Before[state.Subject{Kind: factProcesses, Node: on.Node}].Value)
		now, known := c.supervised(rs, probeSupervisedAfter, on.Node)
		now = slices.DeleteFunc(now, func(process string) bool {
			name, _, _ := strings.Cut(process, "=")
			return !kato.OwnProcess(on.Role, name)
		})
		old := slices.DeleteFunc(slices.Clone(now), func(process string) bool { return !slices.Contains(before, process) })
		switch {
		case !known || len(before) == 0 || len(now) == 0:
			seen.unseen = append(seen.unseen, on)
		case len(old) == 0:
			seen.renewed = append(seen.renewed, on)
		case len(old) < len(now):
			seen.partly = append(seen.partly, on)
		default:
			seen.same = append(seen.same, on)
		}
	}
	return seen
}

// fact returns what became of a restart. said is what kato tells of it, which decides only where the processes don't.
func (seen restarted) fact(said state.Fact) state.Fact {
	switch some := len(seen.renewed)+len(seen.partly) > 0; {
	case said.Value == notBegun:
	case len(seen.same) > 0 && said.Value != commandFailed:
		return state.Fact{Value: notRestarted}
	case some && len(seen.partly)+len(seen.same)+len(seen.unseen) == 0:
		return state.Fact{Value: commandDone}
	case some && len(seen.unseen) == 0 && said.Value != commandFailed:
		return state.Fact{Value: commandDone}
	}
	return said
}
