package probe

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file uses process IDs as evidence of a restart: afterwards a role runs in other processes than before. That holds
// whatever kato prints, so it ranks above kato's word, its log and its history. Processes are compared by ID, not by start
// time, because ps computes that from a clock that may be set meanwhile.

var processesScript = nodescript.Load("als/processes.sh")

var (
	probeSupervised      = model.StepID{Key: "supervised", Label: "list the roles' processes"}
	probeSupervisedAfter = model.StepID{Key: "supervised-after", Label: "list the roles' processes again"}
)

const (
	// factProcesses is the kind of fact that lists a node's processes as NAME=PID.
	factProcesses = "processes before the run"
	// NotRestarted is the outcome of a restart after which a role still has its old processes.
	NotRestarted = "the same processes still run"

	// SupervisedLimit and supervisedNodes bound the wait for this optional evidence, since alsbot may reach only the core.
	SupervisedLimit = 15 * time.Second
	supervisedNodes = 40
)

// supervisedProbe returns the probe that lists the processes which supervisord runs on a node.
func supervisedProbe(c model.Cluster, id model.StepID, node string) model.Step {
	return id.Probe(c.StepNode(node), processesScript.Command()).Tolerated().WithLimit(SupervisedLimit)
}

// Supervised returns the probes of the processes before a restart of some roles (none: any) on a node ("": any).
// They run last, so that somebody else's restart is unlikely to fall between them and the run.
func Supervised(c model.Cluster, roles []string, node string) []model.Step {
	var nodes []string
	for _, n := range c.Nodes {
		has := len(roles) == 0 || slices.ContainsFunc(roles, func(role string) bool { return slices.Contains(n.Roles, role) })
		if node == n.IP || node == "" && has {
			nodes = append(nodes, n.IP)
		}
	}
	return SupervisedOn(c, nodes)
}

// SupervisedOn is Supervised for a list of nodes.
func SupervisedOn(c model.Cluster, nodes []string) (probes []model.Step) {
	if len(nodes) > supervisedNodes {
		return nil
	}
	for _, node := range nodes {
		probe := supervisedProbe(c, probeSupervised, node)
		probe.Last = true
		probe.VeryLast = true
		probes = append(probes, probe)
	}
	return probes
}

// SupervisedNow returns the processes that a probe of Supervised has found on a node, as NAME=PID. known is false if it saw nothing.
func SupervisedNow(c model.Cluster, rs model.Results, node string) (processes []string, known bool) {
	return readSupervised(c, rs, probeSupervised, node)
}

// NotedProcesses returns the processes that NoteProcesses has noted for a node.
func NotedProcesses(p model.Plan, node string) []string {
	return strings.Fields(p.Before[state.Subject{Kind: factProcesses, Node: node}].Value)
}

// readSupervised returns the processes that supervisord runs on a node, as NAME=PID. known is false if that can't be seen.
func readSupervised(c model.Cluster, rs model.Results, id model.StepID, node string) (processes []string, known bool) {
	r, _ := rs.Of(id, c.StepNode(node))
	for _, line := range printed.Lines(r.Output) {
		if process, is := strings.CutPrefix(line, "process "); is && len(process) < 100 && len(processes) < 200 {
			processes = append(processes, process)
		}
	}
	slices.Sort(processes)
	return processes, r.OK() && !r.Cut && model.KeyValues(r.Output)["supervisord"] == "yes"
}

// NoteProcesses notes the processes of the nodes whose roles a plan restarts, and has them listed again afterwards.
func NoteProcesses(p *model.Plan, c model.Cluster, rs model.Results) {
	const keepsRunning = false
	noteProcesses(p, c, rs, keepsRunning)
}

// NoteKeptProcesses notes the processes of the nodes whose roles a plan changes without a restart.
func NoteKeptProcesses(p *model.Plan, c model.Cluster, rs model.Results) {
	const keepsRunning = true
	noteProcesses(p, c, rs, keepsRunning)
}

func noteProcesses(p *model.Plan, c model.Cluster, rs model.Results, keepsRunning bool) {
	asked := map[string]bool{}
	for _, on := range p.Roles {
		if asked[on.Node] {
			continue
		}

		asked[on.Node] = true
		subject := state.Subject{Kind: factProcesses, Node: on.Node}
		if processes, known := readSupervised(c, rs, probeSupervised, on.Node); known && p.Before[subject].Value == "" {
			p.Before[subject] = state.Fact{Value: prose.TextOrNone(strings.Join(processes, " "))}
			if !keepsRunning {
				p.Verify = append(p.Verify, supervisedProbe(c, probeSupervisedAfter, on.Node))
			}
		}
	}
}

// Restarts is what processes show of the restart of some roles.
type Restarts struct {
	Renewed []model.RoleOnNode // all of their processes are new
	Partly  []model.RoleOnNode // some of their processes are new
	Same    []model.RoleOnNode // none of their processes is new
	Unseen  []model.RoleOnNode
}

// RestartsOf compares the processes of roles with those before the run. Processes that roles share don't count, since
// kato keeps them for the other roles.
func RestartsOf(c model.Cluster, p model.Plan, rs model.Results, pairs []model.RoleOnNode) (seen Restarts) {
	for _, on := range pairs {
		// No source says that kato restarts the role base together with a node's other roles.
		if on.Role == "base" && slices.ContainsFunc(pairs, func(o model.RoleOnNode) bool { return o.Node == on.Node && o != on }) {
			continue
		}

		before := NotedProcesses(p, on.Node)
		now, known := readSupervised(c, rs, probeSupervisedAfter, on.Node)
		now = slices.DeleteFunc(now, func(process string) bool {
			name, _, _ := strings.Cut(process, "=")
			return !kato.OwnProcess(on.Role, name)
		})

		old := slices.DeleteFunc(slices.Clone(now), func(process string) bool { return !slices.Contains(before, process) })
		switch {
		case !known || len(before) == 0 || len(now) == 0:
			seen.Unseen = append(seen.Unseen, on)
		case len(old) == 0:
			seen.Renewed = append(seen.Renewed, on)
		case len(old) < len(now):
			seen.Partly = append(seen.Partly, on)
		default:
			seen.Same = append(seen.Same, on)
		}
	}

	return seen
}

// Fact returns the outcome of a restart. said is what kato reports, which counts only if the processes don't decide.
func (seen Restarts) Fact(said state.Fact) state.Fact {
	switch some := len(seen.Renewed)+len(seen.Partly) > 0; {
	// A command that never began has restarted nothing, whatever the processes show.
	case said.Value == NotBegun:
	case len(seen.Same) > 0 && said.Value != CommandFailed:
		return state.Fact{Value: NotRestarted}
	// All processes of all roles are new, which counts even if kato reports a failure.
	case some && len(seen.Partly)+len(seen.Same)+len(seen.Unseen) == 0:
		return state.Fact{Value: CommandDone}
	// Every role has some new processes, which is enough unless kato reports a failure.
	case some && len(seen.Unseen) == 0 && said.Value != CommandFailed:
		return state.Fact{Value: CommandDone}
	}

	return said
}
