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

// taskStep returns a drain, health or undrain task of the config as a step for one node, with its placeholders filled in.
// ok is false if the task isn't for that node. Unless its For says so, a task isn't for the host that runs it for the others:
// a load balancer isn't taken out of its own pool.
func taskStep(c model.Cluster, id model.StepID, t model.Task, node string) (s model.Step, ok bool) {
	on := c.StepNode(node)
	if !isFor(c, t, node) {
		return s, false
	}

	if t.On != "" && t.On != on { // Another host runs the task once for each node, so the step's ID has to name the node.
		id = model.StepID{Key: id.Key + turn.ForNode + on, Label: id.Label + " (" + model.NodeName(node) + ")"}
	}

	values := model.Placeholders{
		"{RUN}": {c.Run}, "{CLUSTER}": {c.Name}, "{NODE}": {node}, "{ADDRESS}": {cmp.Or(c.Roll.Addresses[node], node)},
		"${NODE}": {"${NODE}"}, "${ADDRESS}": {"${ADDRESS}"}, // These are variables of a script, and stay as they are.
	}
	argv := slices.Clone(t.Run)
	for i, word := range argv {
		if strings.Contains(word, "{") {
			argv[i] = values.Fill(word)
		}
	}

	return id.Step(cmp.Or(t.On, on), argv), true
}

// isFor reports whether a task belongs to the turn of a node. A task without For belongs to the turns of all nodes, except for the
// host that runs it for the others.
func isFor(c model.Cluster, t model.Task, node string) bool {
	if len(t.For) == 0 {
		return t.On != c.StepNode(node)
	}

	return slices.ContainsFunc(t.For, func(word string) bool { return selects(c, word, node) })
}

// selects reports whether a word of a task's `for` stands for a node. The word is a role, the node's name, or on ALS another of its
// addresses.
func selects(c model.Cluster, word, node string) bool {
	if role, isRole := strings.CutPrefix(word, model.RolePrefix); isRole {
		n, _ := c.Node(node)
		return slices.Contains(n.Roles, role)
	}

	isOtherAddress := !c.IsHosts() && c.CanonicalName(word) == node
	return word == node || isOtherAddress
}

// nodePlaceholder matches what stands for the node whose turn it is. With a dollar sign, it would be a variable of a script.
var nodePlaceholder = regexp.MustCompile(`(^|[^$])\{(NODE|ADDRESS)}`)

// checksItsOwnHost reports whether a health check is about the host that runs it: it runs on one fixed host, and its command is the
// same in every node's turn.
func checksItsOwnHost(t model.Task) bool {
	runsInEveryTurnOnOneHost := t.On != "" && len(t.For) == 0
	return runsInEveryTurnOnOneHost && !slices.ContainsFunc(t.Run, nodePlaceholder.MatchString)
}

// healthTasks returns the config's health checks as they apply to one node. A check with `on: lb1` normally applies to all nodes but lb1.
// If such a check is about lb1 itself, it loses its On in the result for lb1, so that lb1 has to pass it too.
func healthTasks(c model.Cluster, node string) []model.Task {
	tasks := slices.Clone(c.Roll.Healthy)
	for i, t := range tasks {
		if t.On == c.StepNode(node) && checksItsOwnHost(t) {
			tasks[i].On = ""
		}
	}
	return tasks
}

// OwnCheck returns a health check as a step for one host. ok is true only if a failure of the check would be a failure of that host.
// For example, a roll that works on web1 also waits for a check of lb1 itself, but a failure of that check belongs to lb1.
func OwnCheck(c model.Cluster, id model.StepID, t model.Task, host string) (s model.Step, ok bool) {
	// On has an @ if it names a host of another cluster.
	isOfThisCluster := !strings.Contains(t.On, "@")
	if isOfThisCluster && checksItsOwnHost(t) {
		t.For = []string{t.On}
	}
	return taskStep(c, id, t, host)
}

// stopIfForNobody stops a plan if a task is for a node or a role that the cluster lacks. That can't be checked when the config is
// loaded, because the config doesn't list the nodes of ALS.
func stopIfForNobody(p *model.Plan, c model.Cluster) {
	for _, task := range slices.Concat(c.Roll.Drain, c.Roll.Healthy, c.Roll.Undrain) {
		for _, word := range task.For {
			selectsAnyNode := slices.ContainsFunc(c.NodeNames(), func(node string) bool { return selects(c, word, node) })
			if !selectsAnyNode {
				p.Findings.Stop(`The roll's step "`+task.Name+`" is for `+word+", and @"+c.Name+" has no such node",
					model.Advise("Correct its `for` in the config. To see the nodes, type %s.", c.Command("nodes")))
			}
		}
	}
}

// taskSteps returns the steps of those of the config's tasks that are for one node. prefix begins the key of each step.
func taskSteps(c model.Cluster, prefix string, tasks []model.Task, node string) (steps []model.Step) {
	for _, task := range tasks {
		step, ok := taskStep(c, model.StepID{Key: prefix + ":" + task.Name, Label: task.Name}, task, node)
		if !ok {
			continue
		}

		step.Expect = &task.Expect
		step.Limit = task.Limit
		step.Always = task.Always
		step.Tolerate = task.Tolerate
		step.Secret = task.Secret
		steps = append(steps, WithConduct(step, task))
	}

	return steps
}

// WithConduct returns a step with what the config's `reboots`, `expect` and `patience` say about it. A step with patience runs
// again until it ends as expected, unless it reboots.
func WithConduct(s model.Step, t model.Task) model.Step {
	if t.Reboots {
		// Only a new boot ID shows that a reboot succeeded, so the step expects nothing of the command.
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

// delegates returns the hosts that run a roll's tasks for other nodes, such as a load balancer that drains them, as steps name them.
func delegates(c model.Cluster) (hosts []string) {
	for _, t := range slices.Concat(c.Roll.Drain, c.Roll.Healthy, c.Roll.Undrain) {
		// The task runs on each node itself.
		if t.On == "" {
			continue
		}

		isForAnother := func(node string) bool { return c.StepNode(node) != t.On && isFor(c, t, node) }
		if len(t.For) == 0 || slices.ContainsFunc(c.NodeNames(), isForAnother) {
			hosts = append(hosts, t.On)
		}
	}
	return prose.Unique(hosts)
}

// withDelegatesLast reorders a roll, so that a host which runs tasks for other nodes, such as a load balancer, goes last and alone.
// It warns approvers of that. first contains the hosts that withFirst later moves to the front, so their warnings say that they go first.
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
		ownTasks := slices.Concat(c.Roll.Drain, healthTasks(c, t.Node), c.Roll.Undrain)
		runsOnlyForOthers := func(task model.Task) bool { return task.On == c.StepNode(t.Node) && !isFor(c, task, t.Node) }
		if slices.ContainsFunc(ownTasks, runsOnlyForOthers) {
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
		if health := failedCheck([]model.Step{BootProbe(host)}, rs); health.Why != "" {
			p.Findings.Add(unhealthyFinding(c, host, model.NodeName(host)+" runs steps of the roll, and doesn't answer: "+health.Why,
				health.Fix))
		}
	}
}

// stopIfDelegateIsUnhealthy stops a plan if a host, such as a load balancer, fails a check about itself that the roll repeats for every
// node. The roll would wait for that check in vain at its first node, which is first.
func stopIfDelegateIsUnhealthy(p *model.Plan, c model.Cluster, rs model.Results, first string) {
	for _, task := range c.Roll.Healthy {
		host := task.On
		_, isInCluster := c.Node(host)
		isAboutOtherHost := isInCluster && host != first && checksItsOwnHost(task)
		if !isAboutOtherHost {
			continue
		}

		task.For = []string{host}
		steps := taskSteps(c, checkPrefix, []model.Task{task}, host)
		if health := failedCheck(steps, rs); health.Why != "" {
			p.Findings.Add(unhealthyFinding(c, host, health.clause(host), health.Fix))
		}
	}
}
