package probe

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/text/prose"
)

// ProcessesID is the ID of the step that runs `kato process list`.
var ProcessesID = KatoStepID("processes")

// ReadStatus reads a probe of the roles, with the canonical names of the nodes. With an error, the status is empty.
func ReadStatus(c model.Cluster, rs model.Results, id model.StepID) (kato.Status, error) {
	status, err := IfComplete(RolesIn(rs, id))
	return WithCanonicalNames(c, status), err
}

// WithCanonicalNames gives the nodes of a status the names that they have in the list of nodes. Three kinds of node may have another
// name in a status: a cluster's only node, the core, which may call itself 127.0.0.1, and a machine with two addresses.
func WithCanonicalNames(c model.Cluster, status kato.Status) kato.Status {
	// A node named Core is only a placeholder for a list of nodes that couldn't be read.
	listsOneNode := len(c.Nodes) == 1 && c.Nodes[0].IP != model.Core
	return status.Renamed(func(name string) string {
		if listsOneNode && len(status) == 1 {
			return c.Nodes[0].IP
		}
		return c.CanonicalName(name)
	})
}

// The IDs of the probes that list roles, before and after a change.
var (
	RolesID      = model.StepID{Key: "roles", Label: "list the roles"}
	RolesAfterID = model.StepID{Key: "roles-after", Label: "list the roles again"}
)

// Roles returns the probe of the roles before a change. It tolerates a failure: if kato hangs because a node is down, people must
// still be able to fix the node.
func Roles(c model.Cluster) model.Step {
	return Kato(c, RolesID, "status").Tolerated()
}

// RoleGroups are kato's role groups.
var RoleGroups = map[string][]string{
	"data-services": {"mysql", "postgresql", "redis", "mongodb", "rabbit", "memcached", "filesystem"},
	"microcloud":    {"base", "primary", "controller", "router", "dea", "filesystem", "mysql", "postgresql"},
}

// ExpandGroups replaces each role group among the arguments by its roles.
func ExpandGroups(args []string) []string {
	var roles []string
	for _, arg := range args {
		if group, isGroup := RoleGroups[arg]; isGroup {
			roles = append(roles, group...)
			continue
		}
		roles = append(roles, arg)
	}
	return roles
}

// RolePatience is how long roles may take to start.
const RolePatience = 2 * time.Minute

// NotRunning returns a clause for each of the desired roles that doesn't run. down has the roles that won't come up by themselves, such
// as FATAL or STOPPED ones. moving has those that may still come up.
func NotRunning(status kato.Status, desired []model.RoleOnNode) (down, moving []string) {
	for _, role := range desired {
		condition := status.Of(role.Node, role.Role)
		switch {
		case condition.Healthy():
		case condition.Moving():
			moving = append(moving, fmt.Sprintf("%s is %s", role, condition))
		default:
			down = append(down, fmt.Sprintf("%s is %s", role, condition))
		}
	}

	return down, moving
}

// logsAdvice names the command that shows the logs of a role.
func logsAdvice(c model.Cluster, role model.RoleOnNode) model.Advice {
	return model.OfferTo("see why", LogsCommand(c, role))
}

// LogsCommand returns the command that shows the logs of a role on a node.
func LogsCommand(c model.Cluster, role model.RoleOnNode) model.Typed {
	words := []string{"logs"}
	if role.Role != "base" && role.Role != "primary" { // The processes of these two roles have other names.
		words = append(words, role.Role)
	}
	if kato.IsIP(role.Node) {
		words = append(words, "--node", role.Node)
	}
	return c.Command(words...)
}

// RoleProbes returns the probes that RolesDownAgain and Operation.Holds read.
func RoleProbes(c model.Cluster) []model.Step { return []model.Step{Roles(c)} }

// RolesDownAgain names, as a clause, the roles that a plan started or restarted and that are down again. It returns "" if all of them
// run or are starting, or if the plan stops roles. It returns an error if the probes could not be read.
func RolesDownAgain(c model.Cluster, p model.Plan, rs model.Results) (string, error) {
	if p.Action().Roles.OnlyStops() {
		return "", nil
	}

	status, err := ReadStatus(c, rs, RolesID)
	if err != nil {
		return "", err
	}

	down, _ := NotRunning(status, p.Roles)
	if len(down) == 0 {
		return "", nil
	}
	return prose.List(down), nil
}

// RestartedRoles returns the roles that kato stopped or restarted in a run, according to its output.
// It leaves out the roles in shown, which people already know of from the plan.
func RestartedRoles(c model.Cluster, p model.Plan, rs model.Results, shown []model.RoleOnNode) (roles []model.RoleOnNode) {
	for _, step := range p.Steps {
		result, _ := rs.Find(step.ResultKey(), step.Node)
		for _, role := range rolesInOutput(c, step, result.Output) {
			if !slices.Contains(shown, role) && !slices.Contains(roles, role) {
				roles = append(roles, role)
			}
		}
	}

	return roles
}

// rolesInOutput returns the roles that a step's output names as stopped or restarted. A role without a node belongs to the node on which
// kato ran. It is left out if the step's --node names another node that has the role, because then its node is ambiguous.
func rolesInOutput(c model.Cluster, step model.Step, output []byte) (roles []model.RoleOnNode) {
	katoNode := step.Node
	if katoNode == model.Core {
		katoNode = c.CoreIP()
	}

	var ambiguous []string
	if i := slices.Index(step.Argv, "--node"); i >= 0 && i+1 < len(step.Argv) {
		if target := step.Argv[i+1]; target != katoNode {
			targetNode, _ := c.Node(target)
			ambiguous = targetNode.Roles
		}
	}

	for _, named := range kato.ReadInterruptedRoles(output) {
		switch {
		case named.Node != "":
			roles = append(roles, model.RoleOnNode{Role: named.Role, Node: c.CanonicalName(named.Node)})
		case !slices.Contains(ambiguous, named.Role):
			roles = append(roles, model.RoleOnNode{Role: named.Role, Node: katoNode})
		}
	}
	return roles
}

// StatusAdvice says what to do about the roles that don't run according to kato's status: check the connection to a node that doesn't
// answer, wait for roles that are starting, read the log of a FATAL role, or start the stopped ones.
func StatusAdvice(c model.Cluster, status kato.Status) (advice model.Advice) {
	var hasMoving, hasStopped bool
	var fatal []model.RoleOnNode
	var silent []string
	for _, node := range status.Nodes(model.AnyRole) {
		for _, role := range status.Roles(node) {
			condition := status.Of(node, role)
			if condition == "FATAL" {
				fatal = append(fatal, model.RoleOnNode{Node: node, Role: role})
			}

			switch {
			case condition.Healthy():
			case condition.Silent():
				if name := model.NodeName(node); !slices.Contains(silent, name) {
					silent = append(silent, name)
				}
			case condition.Moving():
				hasMoving = true
			default:
				hasStopped = true
			}
		}
	}

	if len(silent) > 0 {
		advice = model.Advise("Check the connection to %s: the state of the roles there is unknown.", prose.List(silent))
	}
	if hasMoving {
		advice = advice.And(model.Advise("Roles that are STARTING may need a minute."))
	}
	if len(fatal) > 0 {
		advice = advice.And(logsAdvice(c, fatal[0]))
	}
	if hasStopped {
		advice = advice.And(model.AdviseTo("start FATAL or STOPPED roles", c.Command("start", "ROLE", "--node", "IP")))
	}

	return advice
}

// Unhealthy returns a clause for each role or process that doesn't run. total counts all of them, whether or not they run.
func Unhealthy(status kato.Status) (clauses []string, total int) {
	for _, node := range status.Nodes(model.AnyRole) {
		total += len(status.Roles(node))
		clauses = append(clauses, UnhealthyOn(status, node)...)
	}
	return clauses, total
}

// UnhealthyOn returns a clause for each role of one node that doesn't run.
func UnhealthyOn(status kato.Status, node string) (clauses []string) {
	for _, role := range status.Roles(node) {
		if condition := status.Of(node, role); !condition.Healthy() {
			clauses = append(clauses, fmt.Sprintf("%s on %s is %s", role, model.NodeName(node), condition))
		}
	}
	return clauses
}

// OnlyMoving reports whether all roles that do not run are starting or stopping.
func OnlyMoving(status kato.Status) bool {
	for _, node := range status.Nodes(model.AnyRole) {
		for _, role := range status.Roles(node) {
			if condition := status.Of(node, role); !condition.Healthy() && !condition.Moving() {
				return false
			}
		}
	}
	return true
}

// OtherRoles returns the roles in a cluster's state, each with its node, except for those in pairs. The result is sorted.
func OtherRoles(now state.State, pairs []model.RoleOnNode) (others []model.RoleOnNode) {
	for subject := range now {
		role := model.RoleOnNode{Role: subject.Name, Node: subject.Node}
		if subject.Kind == model.SubjectRole && !slices.Contains(pairs, role) {
			others = append(others, role)
		}
	}

	slices.SortFunc(others, func(a, b model.RoleOnNode) int { return strings.Compare(a.String(), b.String()) })
	return others
}

// StatusIsComplete reports whether kato's status includes every node and role of the cluster's list of nodes.
// It returns false without such a list.
func StatusIsComplete(nodes []kato.Node, status kato.Status) bool {
	// A node named Core is only a placeholder for a list of nodes that couldn't be read.
	if len(nodes) == 0 || nodes[0].IP == model.Core {
		return false
	}

	absentNodes, missingRoles := status.Lacks(nodes)
	return len(absentNodes) == 0 && len(missingRoles) == 0
}
