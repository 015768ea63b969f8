package roll

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

const (
	// defaultPatience is how long a node may take to become healthy, if no check of the config has a patience.
	defaultPatience = 5 * time.Minute
	// othersPatience limits the wait for the other nodes. They should be healthy already, so it only has to outlast a brief failure.
	othersPatience = 30 * time.Second
)

// FindingUnhealthy is the key of the finding that stops a roll because a node isn't healthy.
const FindingUnhealthy = "roll-unwell"

// Checks returns the probes that show whether the nodes are healthy. A node is healthy if alsbot reaches it and it passes the
// config's roll.healthy. On ALS its roles must run too. Pass the operation's checks and these through model.UniqueSteps.
func Checks(c model.Cluster) []model.Step {
	return append(healthProbes(c), heldProbes(c, c.NodeNames()...)...)
}

// checkPrefix begins the keys of the config's health checks.
const checkPrefix = "roll-check"

// healthProbes returns the read-only commands with which a roll checks the nodes before and after its work on each of them.
// They read each node's boot ID, which shows that it answers, and run the config's roll.healthy. On ALS they also read the roles.
func healthProbes(c model.Cluster) (probes []model.Step) {
	if !c.IsHosts() {
		probes = append(probes, probe.Roles(c))
	}

	for _, node := range c.NodeNames() {
		probes = append(probes, BootProbe(c.StepNode(node)))
		for _, s := range taskSteps(c, checkPrefix, healthTasks(c, node), node) {
			s.Repeatable = true
			s.Tolerate = true
			// A check fails as soon as it doesn't meet its Expect, and has no patience of its own.
			s.Conduct = model.Conduct{Enforced: true}
			probes = append(probes, s)
		}
	}

	// A host that runs steps for the others, such as a load balancer, has to answer too.
	for _, host := range delegates(c) {
		probes = append(probes, BootProbe(host))
	}

	return model.UniqueSteps(probes)
}

// healthPatience returns how long a node may take to become healthy.
func healthPatience(c model.Cluster) time.Duration {
	longest := longestPatience(c)
	if !c.IsHosts() { // Roles need their time, however short the config's patience is.
		return max(longest, defaultPatience)
	}
	return cmp.Or(longest, defaultPatience)
}

func longestPatience(c model.Cluster) (longest time.Duration) {
	for _, t := range c.Roll.Healthy {
		longest = max(longest, t.Patience)
	}
	return longest
}

// Health is the result of the checks of one node. The zero value is a healthy node.
type Health struct {
	Why     string // Why says, as a clause, what is wrong. A state that can't be read is wrong too.
	Fix     model.Advice
	Silent  bool // alsbot couldn't run a command on the node.
	Unasked bool // The host that runs a check for the node doesn't answer.
}

// clause says that a node isn't healthy, and why. It returns "" for a healthy node.
func (h Health) clause(node string) string {
	if h.Why == "" {
		return ""
	}
	return model.NodeName(node) + " isn't healthy: " + h.Why
}

// Checklist contains the probes of Checks, grouped by the node that they are about.
type Checklist struct {
	cluster model.Cluster
	roles   []model.Step            // On ALS, one probe reads the roles of all nodes.
	ofNode  map[string][]model.Step // The key is the node as steps name it.
}

// ChecklistOf groups the probes of Checks, such as those in Plan.Health, by node.
func ChecklistOf(c model.Cluster, checks []model.Step) Checklist {
	list := Checklist{cluster: c, ofNode: map[string][]model.Step{}}
	for _, check := range checks {
		if check.Key == probe.RolesID.Key {
			list.roles = append(list.roles, check)
		} else {
			list.ofNode[check.SubjectOfCheck()] = append(list.ofNode[check.SubjectOfCheck()], check)
		}
	}
	return list
}

// Of returns all probes about one node.
func (list Checklist) Of(node string) []model.Step {
	return slices.Concat(list.roles, list.ofNode[list.cluster.StepNode(node)])
}

// Probes returns the read-only commands that show whether some nodes are healthy. A health check that runs on a node also proves that
// the node answers. So such a node gets no separate test of contact here. FollowUps adds that test if the check doesn't run to its end.
func (list Checklist) Probes(nodes ...string) (probes []model.Step) {
	if len(nodes) == 0 {
		return nil
	}

	for _, node := range nodes {
		checks := list.ofNode[list.cluster.StepNode(node)]
		if slices.ContainsFunc(checks, isOwnCheck) {
			checks = slices.DeleteFunc(slices.Clone(checks), isContact)
		}
		probes = append(probes, checks...)
	}
	return slices.Concat(list.roles, probes)
}

// FollowUps returns a test of contact for each node on which a health check didn't run to its end, given the results of Probes.
// These tests distinguish a node that doesn't answer from a check that failed.
func (list Checklist) FollowUps(rs model.Results) (probes []model.Step) {
	for _, result := range rs {
		// The command ended by itself, so the node answers.
		if result.Trouble == "" {
			continue
		}

		isOfOwnCheck := slices.ContainsFunc(list.ofNode[result.Node], func(s model.Step) bool { return isOwnCheck(s) && s.Key == result.Key })
		if isOfOwnCheck {
			probes = append(probes, BootProbe(result.Node))
		}
	}
	return model.UniqueSteps(probes)
}

// isContact reports whether a step is the contact probe, which reads the boot ID to show that its node answers.
func isContact(s model.Step) bool { return s.Key == probeBoot.Key }

// isOwnCheck reports whether a step is a health check of the config that runs on the node which it is about.
func isOwnCheck(s model.Step) bool { return !isContact(s) && s.Node == s.SubjectOfCheck() }

// Read returns the health of some nodes, from the results of their Probes.
func (list Checklist) Read(rs model.Results, nodes ...string) map[string]Health {
	c := list.cluster
	resultsAbout := map[string]model.Results{}
	for _, r := range rs {
		subject := model.Step{Key: r.Key, Node: r.Node}.SubjectOfCheck()
		resultsAbout[subject] = append(resultsAbout[subject], r)
	}

	checked := make(map[string]Health, len(nodes))
	for _, node := range nodes {
		health := failedCheck(list.ofNode[c.StepNode(node)], resultsAbout[c.StepNode(node)])
		// An ALS node that passed its checks must also run all its roles.
		if health.Why == "" && !c.IsHosts() {
			health.Why = rolesDown(c, node, rs)
		}
		checked[node] = health
	}

	return checked
}

// Unhealthy says, as a clause, why the results of a node's Probes don't show a healthy node. It returns "" if they do.
func (list Checklist) Unhealthy(rs model.Results, node string) string {
	return list.Read(rs, node)[node].clause(node)
}

// failedCheck returns the health of a node according to the first of its checks that failed: why it failed, and what to do.
// It returns the zero value if none failed.
func failedCheck(checks []model.Step, rs model.Results) Health {
	for _, check := range checks {
		result, ran := rs.Find(check.Key, check.Node)
		why, failed := failure.Why(result, failure.ExpectationOf(check))
		// Probes leaves out the contact probe of a node that runs a health check itself.
		wasLeftOut := !ran && isContact(check) && slices.ContainsFunc(checks, isOwnCheck)
		if !failed || wasLeftOut {
			continue
		}

		if isContact(check) { // This probe is no check of the config that could be named.
			return Health{Why: why.Reason, Fix: why.Fix, Silent: true}
		}
		return Health{Why: `the check "` + check.Name + `" failed (` + why.Reason + ")", Fix: why.Fix, Unasked: result.Unreachable}
	}

	return Health{}
}

// rolesDown lists the roles of an ALS node that don't run, or says that they can't be read. It returns "" if all run.
func rolesDown(c model.Cluster, node string, rs model.Results) string {
	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		const maxErrorLength = 150
		return "its roles can't be read (" + printed.Printable(err.Error(), maxErrorLength) + ")"
	}

	var down []string
	for _, instance := range c.AllRoles(status) {
		if state := status.Of(instance.Node, instance.Role); instance.Node == node && !state.Healthy() {
			down = append(down, fmt.Sprintf("%s is %s", instance.Role, state))
		}
	}

	return prose.List(down)
}

// FailedHosts returns the plain hosts that don't answer or that failed a health check, according to the results of Checks.
// rs may lack those results, or contain them for some hosts only. A host counts as checked if rs has a probe of its boot ID.
func FailedHosts(c model.Cluster, rs model.Results) []string {
	var checked []string
	for _, r := range rs {
		if r.Key == probeBoot.Key {
			checked = append(checked, r.Node)
		}
	}

	if len(checked) == 0 {
		return nil
	}

	// A host that runs steps for the others, such as a load balancer, is asked only whether it answers, unless all hosts are checked.
	if hosts := only(c.NodeNames(), checked); len(hosts) == len(c.Nodes) {
		checked = hosts
	} else {
		checked = without(hosts, delegates(c))
	}

	health := ChecklistOf(c, healthProbes(c)).Read(rs, checked...)
	return slices.DeleteFunc(checked, func(host string) bool { return health[host].Why == "" })
}
