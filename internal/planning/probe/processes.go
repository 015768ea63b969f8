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

// This file uses process IDs as evidence of a restart: afterwards a role runs in other processes than before. That holds whatever
// kato prints, so it counts more than kato's output, its log and its history. Processes are compared by ID, and not by start time,
// because ps computes the start time from a clock that may be set meanwhile.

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

	// SupervisedLimit and maxSupervisedNodes bound the wait for this optional evidence, since alsbot may reach only the core.
	SupervisedLimit    = 15 * time.Second
	maxSupervisedNodes = 40
)

// supervisedProbe returns the probe that lists the processes which supervisord runs on a node.
func supervisedProbe(c model.Cluster, id model.StepID, node string) model.Step {
	return id.Probe(c.StepNode(node), processesScript.Command()).Tolerated().WithLimit(SupervisedLimit)
}

// Supervised returns the checks that list the processes which supervisord runs, so that new process IDs can prove a restart later.
// They are for the given node or, if node is "", for each node that has one of the roles. Without roles, that is every node.
// They run last, so that somebody else's restart is unlikely to fall between them and the run.
func Supervised(c model.Cluster, roles []string, node string) []model.Step {
	var nodes []string
	for _, candidate := range c.Nodes {
		hasRole := len(roles) == 0 || slices.ContainsFunc(roles, func(role string) bool { return slices.Contains(candidate.Roles, role) })
		isChosenByRole := node == "" && hasRole
		if candidate.IP == node || isChosenByRole {
			nodes = append(nodes, candidate.IP)
		}
	}
	return SupervisedOn(c, nodes)
}

// SupervisedOn returns the checks that list the processes which supervisord runs on some nodes, so that new IDs can prove a restart later.
// They run after all other checks. This evidence is optional, so it returns none for more than maxSupervisedNodes.
func SupervisedOn(c model.Cluster, nodes []string) (probes []model.Step) {
	if len(nodes) > maxSupervisedNodes {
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

// SupervisedNow returns the processes that a probe of Supervised found on a node, as NAME=PID. known is false if they are unknown.
func SupervisedNow(c model.Cluster, rs model.Results, node string) (processes []string, known bool) {
	return readSupervised(c, rs, probeSupervised, node)
}

// NotedProcesses returns the processes that NoteProcesses noted for a node, as NAME=PID.
func NotedProcesses(p model.Plan, node string) []string {
	return strings.Fields(p.Before[state.Subject{Kind: factProcesses, Node: node}].Value)
}

// readSupervised returns the processes that supervisord runs on a node, sorted and as NAME=PID. known is false if the probe failed, or
// found no supervisord.
func readSupervised(c model.Cluster, rs model.Results, id model.StepID, node string) (processes []string, known bool) {
	const lengthLimit, maxProcesses = 100, 200 // These limit what is stored with a plan.
	r, _ := rs.Of(id, c.StepNode(node))
	for _, line := range printed.Lines(r.Output) {
		process, isProcess := strings.CutPrefix(line, "process ")
		isWithinLimits := len(process) < lengthLimit && len(processes) < maxProcesses
		if isProcess && isWithinLimits {
			processes = append(processes, process)
		}
	}
	slices.Sort(processes)

	hasSupervisord := model.KeyValues(r.Output)["supervisord"] == "yes"
	return processes, r.OK() && !r.Cut && hasSupervisord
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

// noteProcesses notes in a plan the present process IDs on each node with one of the plan's roles, so that a restart can be proved later.
// It skips a node whose processes are unknown or were noted before. keepsRunning is true if the plan doesn't restart the roles.
// Otherwise it also adds a step that lists the processes again after the run.
func noteProcesses(p *model.Plan, c model.Cluster, rs model.Results, keepsRunning bool) {
	isDone := map[string]bool{}
	for _, role := range p.Roles {
		node := role.Node
		if isDone[node] {
			continue
		}
		isDone[node] = true

		subject := state.Subject{Kind: factProcesses, Node: node}
		processes, known := readSupervised(c, rs, probeSupervised, node)
		if !known || p.Before[subject].Value != "" {
			continue
		}

		p.Before[subject] = state.Fact{Value: prose.TextOrNone(strings.Join(processes, " "))}
		if !keepsRunning {
			p.Verify = append(p.Verify, supervisedProbe(c, probeSupervisedAfter, node))
		}
	}
}

// Restarts is what processes show of the restart of some roles.
type Restarts struct {
	Renewed []model.RoleOnNode // all of their processes are new
	Partly  []model.RoleOnNode // some of their processes are new
	Same    []model.RoleOnNode // none of their processes is new
	Unknown []model.RoleOnNode // their processes are unknown, before or after the run
}

// RestartsOf sorts roles by whether they restarted in a run: all, some or none of their process IDs are new, or that is unknown.
// Processes that roles share don't count, because kato keeps them running for the other roles.
func RestartsOf(c model.Cluster, p model.Plan, rs model.Results, pairs []model.RoleOnNode) (restarts Restarts) {
	for _, role := range pairs {
		// Nothing known about kato says that it restarts the role base together with a node's other roles, so base isn't judged then.
		isOtherRoleOfNode := func(other model.RoleOnNode) bool { return other.Node == role.Node && other != role }
		if role.Role == "base" && slices.ContainsFunc(pairs, isOtherRoleOfNode) {
			continue
		}

		before := NotedProcesses(p, role.Node)
		now, known := readSupervised(c, rs, probeSupervisedAfter, role.Node)
		total, old := countProcesses(role.Role, before, now)
		switch {
		case !known || len(before) == 0 || total == 0:
			restarts.Unknown = append(restarts.Unknown, role)
		case old == 0:
			restarts.Renewed = append(restarts.Renewed, role)
		case old < total:
			restarts.Partly = append(restarts.Partly, role)
		default:
			restarts.Same = append(restarts.Same, role)
		}
	}

	return restarts
}

// countProcesses counts the processes in now that belong only to a role, and how many of those are in before too.
// A process has the form NAME=PID.
func countProcesses(role string, before, now []string) (total, old int) {
	for _, process := range now {
		if name, _, _ := strings.Cut(process, "="); !kato.OwnProcess(role, name) {
			continue
		}

		total++
		if slices.Contains(before, process) {
			old++
		}
	}
	return total, old
}

// Fact returns whether a restart of roles happened, judged by their process IDs. Same lists the roles without any new process, Partly
// those with some, and Renewed those with only new ones. reported is the outcome according to kato, which counts if the IDs don't decide.
func (r Restarts) Fact(reported state.Fact) state.Fact {
	// A command that never began restarted nothing, whatever the processes show.
	if reported.Value == NotBegun {
		return reported
	}

	katoFailed := reported.Value == CommandFailed
	if len(r.Same) > 0 {
		if katoFailed {
			return reported
		}
		return state.Fact{Value: NotRestarted}
	}

	eachHasNewProcesses := len(r.Unknown) == 0 && len(r.Renewed)+len(r.Partly) > 0
	// If all processes are new, that counts even if kato reports a failure. If only some are, kato must not report one.
	isEnough := len(r.Partly) == 0 || !katoFailed
	if eachHasNewProcesses && isEnough {
		return state.Fact{Value: CommandDone}
	}
	return reported
}
