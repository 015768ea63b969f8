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
	// othersPatience limits the wait for the other nodes. They should be healthy already, so it only has to outlast a hiccup.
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

// healthProbes returns those of Checks that a roll repeats before and after its turns.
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

// Health is what the checks have found of one node. The zero value is a healthy node.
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

// Checklist has the probes of Checks by node.
type Checklist struct {
	cluster model.Cluster
	roles   []model.Step            // On ALS, one probe reads the roles of all nodes.
	ofNode  map[string][]model.Step // The key is the node as steps name it.
}

// ChecklistOf sorts the probes of Checks, such as those in Plan.Health.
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

// Probes returns the probes that show whether some nodes are healthy. A check that ends on a node proves the contact with it, so
// such a node gets the probe of its contact only from FollowUps.
func (list Checklist) Probes(nodes ...string) (probes []model.Step) {
	for _, node := range nodes {
		checks := list.ofNode[list.cluster.StepNode(node)]
		if slices.ContainsFunc(checks, isOwnCheck) {
			checks = slices.DeleteFunc(slices.Clone(checks), isContact)
		}
		probes = append(probes, checks...)
	}

	if len(nodes) == 0 {
		return nil
	}
	return slices.Concat(list.roles, probes)
}

// FollowUps returns the probes that tell a silent node from a failed check, given the results of Probes.
func (list Checklist) FollowUps(rs model.Results) (probes []model.Step) {
	for _, r := range rs {
		if r.Trouble != "" && slices.ContainsFunc(list.ofNode[r.Node], func(s model.Step) bool { return isOwnCheck(s) && s.Key == r.Key }) {
			probes = append(probes, BootProbe(r.Node))
		}
	}
	return model.UniqueSteps(probes)
}

func isContact(s model.Step) bool { return s.Key == probeBoot.Key }

// isOwnCheck reports whether a step is a check of the config that runs on the node which it is about.
func isOwnCheck(s model.Step) bool { return !isContact(s) && s.Node == s.SubjectOfCheck() }

// Read returns the health of some nodes, from the results of their Probes.
func (list Checklist) Read(rs model.Results, nodes ...string) map[string]Health {
	c := list.cluster
	about := map[string]model.Results{}
	for _, r := range rs {
		subject := model.Step{Key: r.Key, Node: r.Node}.SubjectOfCheck()
		about[subject] = append(about[subject], r)
	}

	checked := make(map[string]Health, len(nodes))
	for _, node := range nodes {
		h := failedCheck(list.ofNode[c.StepNode(node)], about[c.StepNode(node)])
		if h.Why == "" && !c.IsHosts() {
			h.Why = rolesDown(c, node, rs)
		}
		checked[node] = h
	}

	return checked
}

// Unhealthy says, as a clause, why the results of a node's Probes don't show a healthy node. It returns "" if they do.
func (list Checklist) Unhealthy(rs model.Results, node string) string {
	return list.Read(rs, node)[node].clause(node)
}

// failedCheck says why the first of a node's checks has failed, and what to do.
func failedCheck(checks []model.Step, rs model.Results) Health {
	for _, s := range checks {
		r, asked := rs.Find(s.Key, s.Node)
		switch f, failed := failure.Why(r, failure.ExpectationOf(s)); {
		case !failed, !asked && isContact(s) && slices.ContainsFunc(checks, isOwnCheck):
		// This probe only tests the contact with the node, and is no check of the config that could be named.
		case isContact(s):
			return Health{Why: f.Reason, Fix: f.Fix, Silent: true}
		default:
			return Health{Why: `the check "` + s.Name + `" failed (` + f.Reason + ")", Fix: f.Fix, Unasked: r.Unreachable}
		}
	}

	return Health{}
}

// rolesDown lists the roles of an ALS node that don't run, or says that they can't be read. It returns "" if all run.
func rolesDown(c model.Cluster, node string, rs model.Results) string {
	status, err := probe.ReadStatus(c, rs, probe.RolesID)
	if err != nil {
		return "its roles can't be read (" + printed.Printable(err.Error(), 150) + ")"
	}

	var down []string
	for _, on := range c.AllRoles(status) {
		if state := status.Of(on.Node, on.Role); on.Node == node && !state.Healthy() {
			down = append(down, fmt.Sprintf("%s is %s", on.Role, state))
		}
	}

	return prose.List(down)
}

// FailedHosts returns the plain hosts that have failed one of Checks. rs may lack those results, or have them for some hosts only.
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

	// A delegate is asked only whether it answers, unless all hosts are checked.
	if hosts := only(c.NodeNames(), checked); len(hosts) == len(c.Nodes) {
		checked = hosts
	} else {
		checked = without(hosts, delegates(c))
	}

	health := ChecklistOf(c, healthProbes(c)).Read(rs, checked...)
	return slices.DeleteFunc(checked, func(host string) bool { return health[host].Why == "" })
}
