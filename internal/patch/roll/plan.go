// Package roll plans work on one node after the other, or on a few hosts at a time, and says how far it has come. Each node's turn is:
//
//	enough other nodes are healthy → drain → baseline → the steps → reboot → further steps →
//	the baseline is back → this node is healthy → undrain → pause
//
// An operation takes its nodes from ChooseForWork, adds Checks to its own checks, calls Plan with a Turn for each node in Order, and
// passes its verdict through Conclude. Fleet.Next says whose turn may begin.
//
// A plan takes what is left to do from the machines' records (left.go). Only work that leaves no trace on a machine uses the progress of
// the run that a retry names. A later plan may leave out further hosts (fit.go), and the approval still holds.
// A run for later also outlasts a change of the config's hosts (changes.go), and its schedule may ask without a dead host (dead.go).
package roll

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// Turn is the work that an operation has for one node.
type Turn struct {
	Node string // Node is the name that Order has returned for the node.
	// Steps usually run on Cluster.StepNode(Node). Set Finishes in a step that a cancel or a time limit must wait for.
	Steps []model.Step
	// Reboot reboots the node after the steps. With Needed, it does so only if that read-only command then prints the line
	// reboot=yes on the node. Any other answer, and a failure, is no reason to reboot.
	Reboot bool
	Needed []string
	// After contains the steps that follow the reboot, whether or not the node got one. They need Steps before them.
	After []model.Step
}

// Work is what an operation asks a roll to do.
type Work struct {
	Choice Choice // Choice is the result of Choice.Fit.
	Turns  []Turn // Turns are in the order of the roll. Leave out the nodes that need nothing.
	// Repeats is for work that the checks can't see as done, such as `os reboot --all`. A retry then leaves out what the earlier
	// run did.
	Repeats bool
	// Compares makes each plain host's turn end well only if its services, ports and mounts are back.
	Compares bool
	// OnlyTurns gives no turn to the other nodes that earlier runs left drained or unfinished.
	OnlyTurns bool
	// First, Trials, Unit and Accepted are those of turn.Roll.
	Trials   map[string][]string
	First    []string
	Unit     string
	Accepted map[string][]baseline.RestartRisk
}

// FactOrder is the key of the fact that lists the nodes in their order.
const FactOrder = turn.KeyOrder

var (
	stepOthers  = model.StepID{Key: "roll-others", Label: "check that the other nodes are healthy"}
	stepHealthy = model.StepID{Key: "roll-healthy", Label: "wait until the node is healthy"}
	stepPause   = model.StepID{Key: "roll-pause", Label: "pause"}
)

// Order returns all nodes in the order of a roll. Plain hosts have the order of the config. On ALS the DEAs come first, then the
// controllers, the routers and the rest, and the core is last.
func Order(c model.Cluster) []string {
	nodes := c.NodeNames()
	if c.IsHosts() {
		return nodes
	}

	firstRoles := []string{"dea", "controller", "router"}
	rank := func(ip string) int {
		node, _ := c.Node(ip)
		if c.StepNode(ip) == model.Core {
			return len(firstRoles) + 1
		}

		for i, role := range firstRoles {
			if slices.Contains(node.Roles, role) {
				return i
			}
		}
		return len(firstRoles)
	}

	slices.SortStableFunc(nodes, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
	return nodes
}

// Plan adds a roll to a plan: the steps that take one node after the other out of service, do the work of w there, and put it back.
// It also adds the order of the nodes as a fact, and a finding that stops the plan if the roll couldn't get through.
// rs must contain the results of Checks. Call Plan even without work for any node, because an earlier roll may have left a node drained.
// If Plan adds no step, there is nothing to do, and the caller has to say so.
func Plan(p *model.Plan, c model.Cluster, rs model.Results, w Work) {
	if w.Repeats && len(c.Covered) > 0 { // In a sequence of clusters, a machine that an earlier cluster covered isn't changed again.
		w.Turns = slices.DeleteFunc(slices.Clone(w.Turns), func(t Turn) bool { return c.Covers(t.Node) })
		p.Facts = append(p.Facts, c.CoveredFact())
	}

	comparesBaselines := w.Compares && Compares(c)
	p.Roll = &turn.Roll{
		Drained:     Drained(c),
		Named:       w.Choice.named,
		Skipped:     w.Choice.skipped,
		LeftOut:     slices.Clone(w.Choice.LeftOut),
		Command:     w.Choice.command,
		Compares:    comparesBaselines || w.Unit != "",
		Trials:      w.Trials,
		Unit:        w.Unit,
		Accepted:    w.Accepted,
		Absences:    w.Choice.absences,
		HostChanges: c.HostChanges,
	}

	turns := orderedTurns(p, c, rs, w)
	noteOwnHost(p, turns)

	var order []string
	for i, t := range turns {
		order = append(order, model.NodeName(t.Node))
		isLast := i == len(turns)-1
		p.Steps = append(p.Steps, turnSteps(c, *p.Roll, t, isLast)...)
	}

	noteLeftOut(p, c)
	if len(turns) == 0 {
		return
	}

	p.Health = healthProbes(c)
	// A roll is a rescue if it only brings back hosts that an earlier run broke, as the roll of an undo does.
	hasOrdinaryTurn := slices.ContainsFunc(turns, func(t Turn) bool { return !isFailedHost(c, t.Node) })
	p.Roll.Rescues = !hasOrdinaryTurn
	noteOrder(p, c, order)
	noteIgnored(p, c)
	noteLacking(p, c, rs)
	noteServices(p, c, rs)

	stopIfForNobody(p, c)
	// A delegate is a host that runs steps for the others, such as a load balancer.
	stopIfDelegateIsDown(p, c, rs)
	mayBeRepair := !w.Compares || w.Unit != "" || p.Roll.Rescues // A procedure, a restart or an undo may be the repair.
	if !mayBeRepair {
		stopIfDelegateIsUnhealthy(p, c, rs, turns[0].Node)
	}

	stopIfStillLacking(p, c, rs, turns)
	if _, stopped := p.Stopped(); !stopped {
		checked := ChecklistOf(c, p.Health).Read(rs, c.NodeNames()...)
		noteFitness(p, c, turns, checked)
		simulate(p, c, checked)
	}
}

// orderedTurns returns the work that a roll really does on each node, with the reboots, in its final order. It drops what the run before
// a retry did. Hosts that run steps for others, and alsbot's own host, go last. Nodes that earlier runs left out of service, and the hosts
// of w.First, go first. It records in the plan what it changed or left out.
func orderedTurns(p *model.Plan, c model.Cluster, rs model.Results, w Work) []Turn {
	byNode := rs.ByNode()
	turns := remaining(p, c, byNode, w)
	for i, t := range turns {
		turns[i].Steps = stepsWithReboot(p, c, byNode[c.StepNode(t.Node)], t)
	}
	turns = slices.DeleteFunc(turns, func(t Turn) bool { return len(t.Steps) == 0 })

	turns = withDelegatesLast(p, c, w.First, turns)
	turns = withOwnHostLast(p, c, byNode, turns)
	turns = withLeftNodes(p, c, w, turns)
	return withFirst(p, w.First, turns)
}

// withFirst puts the turns of some hosts before all other turns with work, and records those hosts in p.Roll.First. Turns without
// work, which only put a node back in service, still come before them.
func withFirst(p *model.Plan, hosts []string, turns []Turn) []Turn {
	var withoutWork, first, others []Turn
	for _, t := range turns {
		switch {
		case len(t.Steps) == 0:
			withoutWork = append(withoutWork, t)
		case slices.Contains(hosts, t.Node):
			first = append(first, t)
			p.Roll.First = append(p.Roll.First, t.Node)
		default:
			others = append(others, t)
		}
	}

	return slices.Concat(withoutWork, first, others)
}

// factBudget is the key of the fact that says how many hosts may be out of service at once. A budget of 1 has none.
const factBudget = "roll-budget"

// noteOrder records in a plan how many hosts may be out of service at once, which is its budget. It also adds the facts that show
// approvers the order of the nodes and that number.
func noteOrder(p *model.Plan, c model.Cluster, order []string) {
	budget := model.Fact{Key: factBudget, Name: "out of service at once"}
	if c.IsHosts() && c.Roll.MaxUnavailable > 1 {
		p.Roll.Budget = c.Roll.MaxUnavailable
		budget.Value = "up to " + strconv.Itoa(p.Roll.Budget)
	}

	// An approval holds for a smaller budget too, so keep the approved fact.
	if c.Planned != nil && c.Planned.Roll.AtOnce() >= p.Roll.AtOnce() {
		budget.Value = c.Planned.FactByKey(factBudget).Value
	}

	// The nodes go one at a time.
	if budget.Value == "" {
		p.Facts = append(p.Facts, model.Fact{Key: FactOrder, Name: "one after the other", Value: strings.Join(order, ", ")})
		return
	}

	p.Facts = append(p.Facts, model.Fact{Key: FactOrder, Name: "in this order", Value: strings.Join(order, ", ")}, budget)
}

// Pace says in a sentence how many hosts of a plan go at once. It returns "" if they go one after the other.
func Pace(p model.Plan) string {
	hosts := len(p.FactByKey(FactOrder).Items())
	if p.Roll.AtOnce() == 1 || hosts <= 2 {
		return ""
	}
	return fmt.Sprintf("%d hosts: the first alone, then up to %d at once.", hosts, min(p.Roll.AtOnce(), hosts-1))
}

// Extent describes the order of a plan's nodes and the duration of the last such run, for the plan's Brief.
func Extent(p model.Plan) string {
	order := p.FactByKey(FactOrder).Items()
	if len(order) == 1 {
		return strings.TrimSpace("Only on " + order[0] + ". " + p.LastDurationNote())
	}
	if Pace(p) != "" { // The brief's risk already says how many hosts go at once.
		return p.LastDurationNote()
	}
	return strings.TrimSpace("One after the other: " + prose.UpToThree(order) + ". " + p.LastDurationNote())
}

// turnSteps returns all steps for one node of a roll, which are called its turn. The turn checks the other nodes, drains the node, and
// notes its services as a baseline. After the operation's own steps it compares the services, waits for health, undrains, and pauses.
// A turn without steps of its own only brings its node back into service. The last turn gets no pause.
func turnSteps(c model.Cluster, r turn.Roll, t Turn, isLast bool) (steps []model.Step) {
	on := c.StepNode(t.Node)
	add := func(phase turn.Phase, phaseSteps ...model.Step) {
		for _, s := range phaseSteps {
			s.Turn = turn.Part{Node: t.Node, Phase: phase}
			// A guard tests before a restart or a reboot whether the services would come back.
			// Only a roll that compares services has guards.
			if !r.Compares {
				s.Guard = ""
			}
			steps = append(steps, s)
		}
	}

	if len(t.Steps) > 0 {
		others := stepOthers.Probe(on, []string{"health", "checks"})
		if c.IsHosts() && len(c.Roll.Healthy) == 0 {
			others.Name = "check that the other hosts answer"
		}
		others.Patience = min(healthPatience(c), othersPatience)
		add(turn.Others, others)
		add(turn.Drain, taskSteps(c, "roll-drain", c.Roll.Drain, t.Node)...)
	}

	// If an earlier run failed on this host, any roll compares the host with the baseline that is stored from that run.
	held, _ := heldBaseline(c, t.Node)
	compares := r.Compares || held != nil
	if compares {
		add(turn.Baseline, baselineStep(on))
	}

	add(turn.Work, t.Steps...)
	if compares {
		mayStartServices := r.Compares && len(t.Steps) > 0
		add(turn.Compare, compareStep(c, on, mayStartServices))
	}

	healthy := stepHealthy.Probe(on, []string{"health", "checks"})
	hasHealthCheck := slices.ContainsFunc(healthTasks(c, t.Node), func(check model.Task) bool { return isFor(c, check, t.Node) })
	if c.IsHosts() && !hasHealthCheck {
		healthy.Name = "check that the host answers"
	}
	healthy.Patience = healthPatience(c)
	add(turn.Healthy, healthy)

	add(turn.Undrain, taskSteps(c, "roll-undrain", c.Roll.Undrain, t.Node)...)
	if c.Roll.Pause > 0 && !isLast {
		pause := stepPause.Probe(on, []string{"wait", c.Roll.Pause.String()})
		pause.Patience = c.Roll.Pause
		add(turn.Pause, pause)
	}

	return steps
}

// Bare places a step in a node's turn, in a roll that has no other steps: no health checks, no drain and no pause. `restart` is
// such a roll, because people use it to repair a cluster. The operation's Holds decides whether the next node may follow.
func Bare(node string, s model.Step) model.Step {
	s.Turn = turn.Part{Node: node, Phase: turn.Work}
	return s
}

// nodeList names a few nodes for a sentence, and counts the rest.
func nodeList(nodes []string) string { return prose.Series(nodeNames(nodes)) }

func nodeNames(nodes []string) []string {
	names := make([]string, len(nodes))
	for i, node := range nodes {
		names[i] = model.NodeName(node)
	}
	return names
}
