package roll

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/failure"
	"alsbot/internal/kernel"
	"alsbot/internal/printed"
	"alsbot/internal/probe"
	"alsbot/internal/prose"
	"alsbot/internal/turn"
)

const (
	// defaultPatience is how long a node may take to become healthy, if no check of the config has a patience.
	defaultPatience = 5 * time.Minute
	// othersPatience limits the wait for the other nodes. They should be healthy already, so it only has to outlast a hiccup.
	othersPatience = 30 * time.Second
)

// FindingUnwell is the key of the finding that stops a roll because a node isn't healthy.
const FindingUnwell = "roll-unwell"

// Checks returns the probes that show whether the nodes are healthy. A node is healthy if alsbot reaches it and it passes the
// config's roll.healthy. On ALS its roles must run too. Pass the operation's checks and these through kernel.UniqueSteps.
func Checks(c kernel.Cluster) (probes []kernel.Step) {
	if !c.IsHosts() {
		probes = append(probes, probe.Roles(c))
	}
	for _, node := range c.NodeNames() {
		probes = append(probes, BootProbe(c.StepNode(node)))
		for _, s := range taskSteps(c, "roll-check", c.Roll.Healthy, c.StepNode(node)) {
			s.Repeatable = true
			s.Tolerate = true
			// A check fails as soon as it doesn't meet its Expect, and has no patience of its own.
			s.Conduct = kernel.Conduct{Enforced: true}
			probes = append(probes, s)
		}
	}
	return probes
}

// healthPatience returns how long a node may take to become healthy.
func healthPatience(c kernel.Cluster) (longest time.Duration) {
	for _, t := range c.Roll.Healthy {
		longest = max(longest, t.Patience)
	}
	if !c.IsHosts() { // Roles need their time, however short the config's patience is.
		return max(longest, defaultPatience)
	}
	return cmp.Or(longest, defaultPatience)
}

// checkedBy returns the nodes whose health a step waits for.
func checkedBy(c kernel.Cluster, s kernel.Step) []string {
	return slices.DeleteFunc(c.NodeNames(), func(node string) bool {
		// Before a turn, the other nodes must be healthy. After it, the node itself must be.
		if s.Turn.Phase == turn.Others {
			return node == s.Turn.Node
		}
		return node != s.Turn.Node
	})
}

// HealthProbes returns those of a plan's health checks that a step of the phase Others or Healthy needs.
func HealthProbes(c kernel.Cluster, p kernel.Plan, s kernel.Step) []kernel.Step {
	nodes := map[string]bool{}
	for _, node := range checkedBy(c, s) {
		nodes[c.StepNode(node)] = true
	}
	return slices.DeleteFunc(slices.Clone(p.Health), func(check kernel.Step) bool {
		needed := len(nodes) > 0 && (nodes[check.Node] || check.Key == probe.RolesID.Key)
		return !needed
	})
}

// Unhealthy says, as a clause, why the results of HealthProbes don't let a step end. It returns "" if they do.
func Unhealthy(c kernel.Cluster, p kernel.Plan, s kernel.Step, rs kernel.Results) string {
	f, _ := firstUnwell(c, p.Health, checkedBy(c, s), rs)
	return f.Text
}

// firstUnwell returns a finding about the first of some nodes that isn't healthy. A state that can't be read counts as unhealthy.
func firstUnwell(c kernel.Cluster, checks []kernel.Step, nodes []string, rs kernel.Results) (f kernel.Finding, found bool) {
	for _, node := range nodes {
		why, fix := failedCheck(checks, c.StepNode(node), rs)
		if why == "" && !c.IsHosts() {
			why = rolesDown(c, node, rs)
		}
		if why != "" {
			return kernel.Finding{Level: kernel.Stop, Key: FindingUnwell, Subjects: []string{node},
				Text: kernel.NodeName(node) + " isn't healthy: " + why, Fix: fix}, true
		}
	}
	return f, false
}

// failedCheck says why the first of a node's checks has failed, and what to do. It returns "" if all have passed. It skips the
// check of the roles.
func failedCheck(checks []kernel.Step, on string, rs kernel.Results) (why string, fix kernel.Advice) {
	for _, s := range checks {
		if s.Node != on || s.Key == probe.RolesID.Key {
			continue
		}
		r, _ := rs.Find(s.Key, on)
		switch f, failed := failure.Why(r, failure.ExpectationOf(s)); {
		case !failed:
		// This probe only tests the contact with the node, and is no check of the config that could be named.
		case s.Key == probeBoot.Key:
			return f.Reason, f.Fix
		default:
			return "the check “" + s.Name + "” failed (" + f.Reason + ")", f.Fix
		}
	}
	return "", fix
}

// rolesDown lists the roles of an ALS node that don't run, or says that they can't be read. It returns "" if all run.
func rolesDown(c kernel.Cluster, node string, rs kernel.Results) string {
	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		return "its roles can't be read (" + printed.Printable(err.Error(), 150) + ")"
	}
	var down []string
	for _, on := range kernel.AllRoles(c, status) {
		if state := status.Of(on.Node, on.Role); on.Node == node && !state.Healthy() {
			down = append(down, fmt.Sprintf("%s is %s", on.Role, state))
		}
	}
	return prose.List(down)
}

// stopIfUnwell stops a plan whose roll couldn't get past its first turn. The first node itself may be unwell, since the work may be
// its repair. That doesn't hold if the same command has failed on it before. If no node leaves service, only those with a turn count.
func stopIfUnwell(p *kernel.Plan, c kernel.Cluster, rs kernel.Results, turns []Turn) {
	first := turns[0]
	hasWork := slices.ContainsFunc(turns, func(t Turn) bool { return len(t.Steps) > 0 })
	nodes := slices.DeleteFunc(Order(c), func(node string) bool {
		if !hasWork {
			return !slices.ContainsFunc(turns, func(t Turn) bool { return t.Node == node })
		}
		contact, _ := rs.Of(probeBoot, c.StepNode(node))
		mayBeUnwell := node == first.Node && len(first.Steps) > 0 && stoppedAt(c, node) == "" && contact.OK()
		return mayBeUnwell
	})
	f, found := firstUnwell(c, p.Health, nodes, rs)
	if !found {
		return
	}
	if run := stoppedAt(c, f.Subjects[0]); run != "" {
		f.Text += ". Run " + run + " stopped there"
	}
	f.Fix = f.Fix.Or(kernel.Advise("Repair %s first.", kernel.NodeName(f.Subjects[0]))).
		And(kernel.Advise("Then type %s.", kernel.Typed("retry "+c.Run)))
	p.Findings.Add(f)
}

// FailedHosts returns the plain hosts that have failed one of Checks. rs may lack those results.
func FailedHosts(c kernel.Cluster, rs kernel.Results) (hosts []string) {
	for _, check := range Checks(c) {
		r, ran := rs.Find(check.Key, check.Node)
		if _, failed := failure.Why(r, failure.ExpectationOf(check)); ran && failed {
			hosts = append(hosts, check.Node)
		}
	}
	return prose.Unique(hosts)
}
