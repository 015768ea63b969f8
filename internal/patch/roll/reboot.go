package roll

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/nodescript"
)

// RebootPatience is how long a node may take to return, unless its step says otherwise.
const RebootPatience = 15 * time.Minute

var (
	stepReboot  = model.StepID{Key: "roll-reboot", Label: "reboot"}
	probeNeeded = model.StepID{Key: "roll-needed", Label: "ask whether a reboot is needed"}
	probeBoot   = model.StepID{Key: "roll-boot", Label: "read the boot ID"}
)

var (
	shutDown       = nodescript.Load("host/reboot.sh")
	readBootID     = nodescript.Load("host/boot_id.sh")
	onlyInThisBoot = nodescript.Load("host/reboot_once.sh")
)

// inhibited is the exit status of shutDown if a program blocked the shutdown for too long.
const inhibited = 75

// BootProbe returns the probe whose output turn.BootID reads. It also shows that alsbot has contact with the node.
func BootProbe(node string) model.Step {
	return probeBoot.Probe(node, readBootID.Command()).Tolerated()
}

// RebootOrder wraps the command of a step that reboots, so that the node obeys it only while it still has a certain boot ID.
// That makes the order safe to send twice.
func RebootOrder(s model.Step, bootID string) []string {
	return onlyInThisBoot.Command(append([]string{bootID}, s.Command()...)...)
}

// RebootWanted reports whether a step has to reboot its node, given the results of the steps before it.
func RebootWanted(s model.Step, rs model.Results) bool {
	unconditional := s.If == ""
	return unconditional || saysNeeded(rs, s.If, s.Node)
}

// saysNeeded reports whether the step with a key succeeded on a node, and printed that the node needs a reboot.
func saysNeeded(rs model.Results, key, node string) bool {
	r, ran := rs.Find(key, node)
	return ran && r.OK() && model.KeyValues(r.Output)["reboot"] == string(model.RebootNeeded)
}

// bootID returns the boot ID that the BootProbe of a node read, or "".
func bootID(c model.Cluster, rs model.Results, node string) string {
	r, _ := rs.Of(probeBoot, c.StepNode(node))
	return turn.BootID(r.Output)
}

// WhyNeverRebooted says, as a clause, why alsbot never reboots a node. It returns "" for a node that may reboot.
// rs contains the results of Checks.
func WhyNeverRebooted(c model.Cluster, rs model.Results, node string) string {
	if MayReboot(c, node, bootID(c, rs, node)) {
		return ""
	}
	return WhyNoReboot(c, node)
}

// MayReboot reports whether alsbot may reboot a node that has a certain boot ID.
func MayReboot(c model.Cluster, node, id string) bool {
	if neverReboots(c, node) {
		return false
	}
	return !isOwnHost(c, id) || rebootsSelf(c, node)
}

// neverReboots reports whether os.never_reboot lists a node, on ALS under any of its addresses.
func neverReboots(c model.Cluster, node string) bool {
	return slices.ContainsFunc(c.OS.NeverReboot, func(name string) bool {
		if name == node {
			return true
		}
		return !c.IsHosts() && c.StepNode(c.CanonicalName(name)) == c.StepNode(node)
	})
}

// WhyNoReboot says, as a clause, why MayReboot is false for a node.
func WhyNoReboot(c model.Cluster, node string) string {
	if neverReboots(c, node) {
		return "os.never_reboot lists it"
	}
	return "alsbot runs on it"
}

// IsRebootQuestion reports whether a result is the answer to Turn.Needed.
func IsRebootQuestion(r model.Result) bool { return r.Key == probeNeeded.Key }

// stepsWithReboot returns the operation's steps for one node of a roll, together with the reboot that t asks for. A node that alsbot must
// not reboot gets no step that reboots, and the plan gets a warning instead. rs contains the results of Checks for the node.
func stepsWithReboot(p *model.Plan, c model.Cluster, rs model.Results, t Turn) []model.Step {
	on := c.StepNode(t.Node)
	steps := slices.Clone(t.Steps)
	if t.Reboot {
		reboot := stepReboot.Step(on, shutDown.Command(c.Roll.Ignore...))
		// The reboot is left out if something wouldn't come back after it.
		reboot.Guard = turn.SkipsReboot
		reboot.Reboots = true
		reboot.Patience = RebootPatience
		// Needed is a command that asks the node whether it needs a reboot. The reboot then depends on the answer.
		if t.Needed != nil {
			steps = append(steps, probeNeeded.Probe(on, t.Needed).Tolerated())
			reboot.If = probeNeeded.Key
		}
		steps = append(steps, reboot)
	}

	steps = append(steps, t.After...)

	reboots := func(s model.Step) bool { return s.Reboots }
	why := WhyNeverRebooted(c, rs, t.Node)
	// why is empty if alsbot may reboot the node.
	if why == "" || !slices.ContainsFunc(steps, reboots) {
		return steps
	}

	p.Findings.Add(model.Finding{Level: model.Warn, Key: "roll-spared", Subjects: []string{t.Node},
		Text: model.NodeName(t.Node) + " won't be rebooted, because " + why, Fix: AllowSelf(c, t.Node)})

	// No probe will ask this node whether it needs a reboot, so the plan itself records that it does.
	if t.Needed == nil || len(t.Steps) == 0 {
		p.Roll.ExcludedFromReboot = append(p.Roll.ExcludedFromReboot, t.Node)
	}

	if len(t.Steps) == 0 { // Nothing is left for which the node should be drained.
		return nil
	}
	return slices.DeleteFunc(steps, reboots)
}

// NeedingReboot returns sentences about the nodes that need a reboot which alsbot didn't order, because it must not reboot them or
// because it runs there. If Plan added no step, call it without results: it then knows only the nodes that were to reboot in any case.
func NeedingReboot(c model.Cluster, p model.Plan, rs model.Results) (sentences []string) {
	hasRebootStep := map[string]bool{}
	for i := range p.Steps {
		if step := &p.Steps[i]; step.Reboots {
			hasRebootStep[step.Node] = true
		}
	}

	byNode := rs.ByNode()
	var nodes []string
	for _, node := range Order(c) {
		on := c.StepNode(node)
		excludedInTurn := hasRebootState(byNode[on], turn.RebootExcluded)
		excludedByPlan := p.Roll != nil && slices.Contains(p.Roll.ExcludedFromReboot, node)
		needsUnplanned := !hasRebootStep[on] && saysNeeded(byNode[on], probeNeeded.Key, on)
		if excludedInTurn || needsUnplanned || excludedByPlan {
			nodes = append(nodes, node)
		}
		if hasRebootState(byNode[on], turn.Yielded) {
			sentences = append(sentences, model.NodeName(node)+" wasn't rebooted, because alsbot runs on it and other runs were still at work.")
		}
	}

	if len(nodes) > model.MaxProblems {
		return append(sentences, nodeList(nodes)+" need a reboot by hand, because alsbot must not reboot them.")
	}

	for _, node := range nodes {
		sentence := model.NodeName(node) + " needs a reboot by hand, because " + WhyNoReboot(c, node) + ". " + AllowSelf(c, node).Text
		sentences = append(sentences, strings.TrimSpace(sentence))
	}

	return sentences
}

// hasRebootState reports whether one of some results records a reboot in a certain state.
func hasRebootState(rs model.Results, state turn.RebootState) bool {
	return slices.ContainsFunc(rs, func(r model.Result) bool { return r.Reboot.State == state })
}
