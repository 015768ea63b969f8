package roll

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file turns the config's tasks of a roll into steps. A task with `on` runs on another host, its delegate.

// taskStep returns a task of the config's roll as a step for one node. ok is false if the task isn't for that node. Unless its
// For says so, a task isn't for the host that runs it for the others: a load balancer isn't taken out of its own pool.
func taskStep(c model.Cluster, id model.StepID, t model.Task, node string) (s model.Step, ok bool) {
	on := c.StepNode(node)
	if !isFor(c, t, node) {
		return s, false
	}

	if t.On != "" && t.On != on {
		id = model.StepID{Key: id.Key + turn.ForNode + on, Label: id.Label + " (" + model.NodeName(node) + ")"}
	}

	values := model.Placeholders{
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

// isFor reports whether a task belongs to the turn of a node.
func isFor(c model.Cluster, t model.Task, node string) bool {
	if len(t.For) == 0 {
		return t.On != c.StepNode(node)
	}

	return slices.ContainsFunc(t.For, func(word string) bool {
		role, isRole := strings.CutPrefix(word, model.RolePrefix)
		if !isRole {
			return word == node || (!c.IsHosts() && c.CanonicalName(word) == node)
		}
		n, _ := c.Node(node)
		return slices.Contains(n.Roles, role)
	})
}

// nodePlaceholder matches what stands for the node whose turn it is. With a dollar sign, it would be a variable of a script.
var nodePlaceholder = regexp.MustCompile(`(^|[^$])\{(NODE|ADDRESS)}`)

// checksItsOwnHost reports whether a health check runs on one host, and is the same whichever node it is run for.
func checksItsOwnHost(t model.Task) bool {
	return t.On != "" && len(t.For) == 0 && !slices.ContainsFunc(t.Run, nodePlaceholder.MatchString)
}

// healthTasks returns the config's health checks as they are for one node. A check of its own host counts for that host too.
func healthTasks(c model.Cluster, node string) []model.Task {
	tasks := slices.Clone(c.Roll.Healthy)
	for i, t := range tasks {
		if t.On == c.StepNode(node) && checksItsOwnHost(t) {
			tasks[i].On = ""
		}
	}
	return tasks
}

// OwnCheck returns a health check as a step for one host. ok is false unless its failure would be that host's own. A roll also
// waits for the checks of other hosts, but those hosts get the blame.
func OwnCheck(c model.Cluster, id model.StepID, t model.Task, host string) (s model.Step, ok bool) {
	isOfThisCluster := !strings.Contains(t.On, "@")
	if isOfThisCluster && checksItsOwnHost(t) {
		t.For = []string{t.On}
	}
	return taskStep(c, id, t, host)
}

// stopIfForNobody stops a plan if a task is for a node or a role that the cluster lacks. The config can't know those of ALS.
func stopIfForNobody(p *model.Plan, c model.Cluster) {
	for _, t := range slices.Concat(c.Roll.Drain, c.Roll.Healthy, c.Roll.Undrain) {
		for _, word := range t.For {
			if !slices.ContainsFunc(c.NodeNames(), func(node string) bool { return isFor(c, model.Task{For: []string{word}}, node) }) {
				p.Findings.Stop(`The roll's step "`+t.Name+`" is for `+word+", and @"+c.Name+" has no such node",
					model.Advise("Correct its `for` in the config. To see the nodes, type %s.", c.Command("nodes")))
			}
		}
	}
}

// taskSteps returns the steps of the config's tasks for one node.
func taskSteps(c model.Cluster, prefix string, tasks []model.Task, node string) (steps []model.Step) {
	for _, t := range tasks {
		s, ok := taskStep(c, model.StepID{Key: prefix + ":" + t.Name, Label: t.Name}, t, node)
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
func WithConduct(s model.Step, t model.Task) model.Step {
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
func delegates(c model.Cluster) (hosts []string) {
	for _, t := range slices.Concat(c.Roll.Drain, c.Roll.Healthy, c.Roll.Undrain) {
		isForAnother := func(node string) bool { return c.StepNode(node) != t.On && isFor(c, t, node) }
		if t.On != "" && (len(t.For) == 0 || slices.ContainsFunc(c.NodeNames(), isForAnother)) {
			hosts = append(hosts, t.On)
		}
	}
	return prose.Unique(hosts)
}

// withDelegatesLast moves the turns of delegates to the end, and tells approvers of that.
func withDelegatesLast(p *model.Plan, c model.Cluster, first []string, turns []Turn) []Turn {
	hosts := delegates(c)
	var others, last []Turn
	for _, t := range turns {
		if !slices.Contains(hosts, c.StepNode(t.Node)) || len(t.Steps) == 0 {
			others = append(others, t)
			continue
		}

		last = append(last, t)
		p.Roll.Alone = append(p.Roll.Alone, t.Node)
		when := "last"
		if slices.Contains(first, t.Node) {
			when = "first"
		}

		how := "It goes " + when + ", and alone"
		skips := func(task model.Task) bool { return task.On == c.StepNode(t.Node) && !isFor(c, task, t.Node) }
		if slices.ContainsFunc(slices.Concat(c.Roll.Drain, healthTasks(c, t.Node), c.Roll.Undrain), skips) {
			how = "It goes " + when + ", alone, and without those steps"
		}

		p.Findings.Add(model.Finding{Level: model.Warn, Key: "roll-delegate", Subjects: []string{t.Node},
			Text: model.NodeName(t.Node) + " runs steps for the other hosts. " + how})
	}

	return append(others, last...)
}

// stopIfDelegateIsDown stops a plan whose turns need a host that doesn't answer.
func stopIfDelegateIsDown(p *model.Plan, c model.Cluster, rs model.Results) {
	for _, host := range delegates(c) {
		if h := failedCheck([]model.Step{BootProbe(host)}, rs); h.Why != "" {
			p.Findings.Add(unhealthyFinding(c, host, model.NodeName(host)+" runs steps of the roll, and doesn't answer: "+h.Why, h.Fix))
		}
	}
}

// stopIfDelegateIsUnhealthy stops a plan whose first turn would wait in vain for a check of another host.
func stopIfDelegateIsUnhealthy(p *model.Plan, c model.Cluster, rs model.Results, first string) {
	for _, t := range c.Roll.Healthy {
		if _, listed := c.Node(t.On); !listed || t.On == first || !checksItsOwnHost(t) {
			continue
		}
		t.For = []string{t.On}
		if h := failedCheck(taskSteps(c, checkPrefix, []model.Task{t}, t.On), rs); h.Why != "" {
			p.Findings.Add(unhealthyFinding(c, t.On, h.clause(t.On), h.Fix))
		}
	}
}
