package roll

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/kernel"
	"alsbot/internal/prose"
)

// This file turns the config's tasks of a roll into steps. A task with `on` runs on another host, its delegate.

// forNode stands in the key of a delegate's step, before the node for which the step runs. No task has it in its name.
const forNode = "@"

// TaskStep returns a task of the config's roll as a step for one node. ok is false if the task runs on that node for the others:
// a load balancer isn't taken out of its own pool.
func TaskStep(c kernel.Cluster, id kernel.StepID, t kernel.Task, node string) (s kernel.Step, ok bool) {
	on := c.StepNode(node)
	if t.On == on {
		return s, false
	}
	if t.On != "" {
		id = kernel.StepID{Key: id.Key + forNode + on, Label: id.Label + " (" + kernel.NodeName(node) + ")"}
	}
	values := kernel.Placeholders{
		"{RUN}": {c.Run}, "{CLUSTER}": {c.Name}, "{NODE}": {node}, "{ADDRESS}": {cmp.Or(c.Roll.Addresses[node], node)},
		"${NODE}": {"${NODE}"}, "${ADDRESS}": {"${ADDRESS}"}, // These are variables of a script, and stay.
	}
	argv := slices.Clone(t.Run)
	for i, word := range argv {
		if strings.Contains(word, "{") {
			argv[i] = values.Fill(word)
		}
	}
	return id.Step(cmp.Or(t.On, on), argv), true
}

// subjectOf returns the node that a health check is about, as steps name it.
func subjectOf(check kernel.Step) string {
	if _, node, delegated := strings.Cut(check.Key, forNode); delegated {
		return node
	}
	return check.Node
}

// taskSteps returns the steps of the config's tasks for one node.
func taskSteps(c kernel.Cluster, prefix string, tasks []kernel.Task, node string) (steps []kernel.Step) {
	for _, t := range tasks {
		s, ok := TaskStep(c, kernel.StepID{Key: prefix + ":" + t.Name, Label: t.Name}, t, node)
		if !ok {
			continue
		}
		s.Expect = &t.Expect
		s.Limit = t.Limit
		s.Always = t.Always
		s.Tolerate = t.Tolerate
		s.Secret = t.Secret
		steps = append(steps, WithConduct(s, t))
	}
	return steps
}

// WithConduct returns a step with what the config's `reboots`, `expect` and `patience` say about it. A step with patience runs
// again until it ends as expected, unless it reboots.
func WithConduct(s kernel.Step, t kernel.Task) kernel.Step {
	if t.Reboots {
		// The new boot ID is what counts.
		s.Reboots = true
		s.Patience = cmp.Or(t.Patience, RebootPatience)
		s.Expect = nil
		return s
	}
	// A step that waits, or expects more than status 0, fails as soon as it misses its Expect, and not only in the verdict.
	s.Enforced = t.Patience > 0 || t.Expect.Exit != 0 || t.Expect.Match != ""
	s.Patience = t.Patience
	s.Repeatable = s.Repeatable || t.Patience > 0
	return s
}

// delegates returns the hosts that run tasks for the turns of other nodes, as steps name them.
func delegates(c kernel.Cluster) (hosts []string) {
	for _, t := range slices.Concat(c.Roll.Drain, c.Roll.Healthy, c.Roll.Undrain) {
		if t.On != "" {
			hosts = append(hosts, t.On)
		}
	}
	return prose.Unique(hosts)
}

// withDelegatesLast moves the turns of delegates to the end, and tells approvers of that.
func withDelegatesLast(p *kernel.Plan, c kernel.Cluster, turns []Turn) []Turn {
	hosts := delegates(c)
	var others, last []Turn
	for _, t := range turns {
		if !slices.Contains(hosts, c.StepNode(t.Node)) || len(t.Steps) == 0 {
			others = append(others, t)
			continue
		}
		last = append(last, t)
		p.Roll.Alone = append(p.Roll.Alone, t.Node)
		p.Findings.Add(kernel.Finding{Level: kernel.Warn, Key: "roll-delegate", Subjects: []string{t.Node},
			Text: kernel.NodeName(t.Node) + " runs steps for the other hosts. It goes last, alone, and without those steps"})
	}
	return append(others, last...)
}

// stopIfDelegateIsDown stops a plan whose turns need a host that doesn't answer.
func stopIfDelegateIsDown(p *kernel.Plan, c kernel.Cluster, rs kernel.Results) {
	for _, host := range delegates(c) {
		if h := failedCheck([]kernel.Step{BootProbe(host)}, rs); h.Why != "" {
			p.Findings.Add(unwellFinding(c, host, kernel.NodeName(host)+" runs steps of the roll, and doesn't answer: "+h.Why, h.Fix))
		}
	}
}
