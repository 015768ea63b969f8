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

// ReadStatus reads a probe of the roles.
func ReadStatus(c model.Cluster, rs model.Results, id model.StepID) (kato.Status, error) {
	s, err := IfComplete(RolesIn(rs, id))
	return WithCanonicalNames(c, s), err
}

// WithCanonicalNames gives the nodes of a status the names that they have in the list of nodes: the only
// node, the core, which may call itself 127.0.0.1, and a machine with two addresses.
func WithCanonicalNames(c model.Cluster, s kato.Status) kato.Status {
	return s.Renamed(func(name string) string {
		// A node named Core is only a placeholder for a list of nodes that couldn't be read.
		if len(s) == 1 && len(c.Nodes) == 1 && c.Nodes[0].IP != model.Core {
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

// Roles returns the probe of the roles before a change. It tolerates a
// failure: if kato hangs because a node is down, people must still be able to
// fix the node.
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
	var out []string
	for _, a := range args {
		if g, ok := RoleGroups[a]; ok {
			out = append(out, g...)
			continue
		}
		out = append(out, a)
	}
	return out
}

// RolePatience is how long roles may take to start.
const RolePatience = 2 * time.Minute

// NotRunning lists the roles that should run and do not. A role that is FATAL
// or STOPPED is down; a role that is starting may still come up.
func NotRunning(s kato.Status, want []model.RoleOnNode) (down, moving []string) {
	for _, w := range want {
		c := s.Of(w.Node, w.Role)
		switch {
		case c.Healthy():
		case c.Moving():
			moving = append(moving, fmt.Sprintf("%s is %s", w, c))
		default:
			down = append(down, fmt.Sprintf("%s is %s", w, c))
		}
	}

	return down, moving
}

// logsAdvice names the command that shows the logs of a role.
func logsAdvice(c model.Cluster, w model.RoleOnNode) model.Advice {
	return model.Offer("To see why, type %s.", LogsCommand(c, w))
}

// LogsCommand returns the command that shows the logs of a role on a node.
func LogsCommand(c model.Cluster, w model.RoleOnNode) model.Typed {
	words := []string{"logs"}
	if w.Role != "base" && w.Role != "primary" { // The processes of these two roles have other names.
		words = append(words, w.Role)
	}
	if kato.IsIP(w.Node) {
		words = append(words, "--node", w.Node)
	}
	return c.Command(words...)
}

// RoleProbes returns the probes that Fallen and Operation.Holds read.
func RoleProbes(c model.Cluster) []model.Step { return []model.Step{Roles(c)} }

// Fallen names, as a clause, the roles that a plan has started or restarted and that are down again. It returns "" if all of
// them run or are starting, or if the plan stops roles. It returns an error if the probes could not be read.
func Fallen(c model.Cluster, p model.Plan, rs model.Results) (string, error) {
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

// RestartedRoles returns the roles that kato's output says it stopped or restarted, beyond those that
// were shown.
func RestartedRoles(c model.Cluster, p model.Plan, rs model.Results, shown []model.RoleOnNode) (roles []model.RoleOnNode) {
	for _, s := range p.Steps {
		own := s.Node
		if own == model.Core {
			own = c.CoreIP()
		}

		asked := own
		if i := slices.Index(s.Argv, "--node"); i >= 0 && i+1 < len(s.Argv) {
			asked = s.Argv[i+1]
		}

		r, _ := rs.Find(s.ResultKey(), s.Node)
		for _, t := range kato.ReadTurned(r.Output) {
			on := model.RoleOnNode{Role: t.Role, Node: own}
			if t.Node != "" {
				on.Node = c.CanonicalName(t.Node)
			} else if n, _ := c.Node(asked); asked != own && slices.Contains(n.Roles, on.Role) {
				continue // The role may belong to the node that --node names.
			}
			if !slices.Contains(shown, on) && !slices.Contains(roles, on) {
				roles = append(roles, on)
			}
		}
	}

	return roles
}

// StatusAdvice says what to do about the roles that do not run.
func StatusAdvice(c model.Cluster, status kato.Status) (advice model.Advice) {
	var moving, resting bool
	var fallen []model.RoleOnNode
	var silent []string
	for _, node := range status.Nodes(model.AnyRole) {
		for _, role := range status.Roles(node) {
			st := status.Of(node, role)
			if st == "FATAL" {
				fallen = append(fallen, model.RoleOnNode{Node: node, Role: role})
			}

			switch {
			case st.Silent() && !slices.Contains(silent, model.NodeName(node)):
				silent = append(silent, model.NodeName(node))
			case st.Silent(), st.Healthy():
			case st.Moving():
				moving = true
			default:
				resting = true
			}
		}
	}

	if len(silent) > 0 {
		advice = model.Advise("Check the connection to %s: the state of the roles there is unknown.", prose.List(silent))
	}
	if moving {
		advice = advice.And(model.Advise("Roles that are STARTING may need a minute."))
	}
	if len(fallen) > 0 {
		advice = advice.And(logsAdvice(c, fallen[0]))
	}
	if resting {
		advice = advice.And(model.Advise("To start FATAL or STOPPED roles, type %s.", c.Command("start", "ROLE", "--node", "IP")))
	}

	return advice
}

// Unhealthy lists in words the roles, or processes, that do not run, and
// returns how many there are in all.
func Unhealthy(status kato.Status) (bad []string, all int) {
	for _, node := range status.Nodes(model.AnyRole) {
		all += len(status.Roles(node))
		bad = append(bad, UnhealthyOn(status, node)...)
	}
	return bad, all
}

// UnhealthyOn lists in words the roles of one node that do not run.
func UnhealthyOn(status kato.Status, node string) (bad []string) {
	for _, role := range status.Roles(node) {
		if st := status.Of(node, role); !st.Healthy() {
			bad = append(bad, fmt.Sprintf("%s on %s is %s", role, model.NodeName(node), st))
		}
	}
	return bad
}

// OnlyMoving reports whether all roles that do not run are starting or stopping.
func OnlyMoving(status kato.Status) bool {
	for _, node := range status.Nodes(model.AnyRole) {
		for _, role := range status.Roles(node) {
			if st := status.Of(node, role); !st.Healthy() && !st.Moving() {
				return false
			}
		}
	}
	return true
}

// OtherRoles returns the roles of a state that aren't among these.
func OtherRoles(now state.State, pairs []model.RoleOnNode) (others []model.RoleOnNode) {
	for subject := range now {
		if on := (model.RoleOnNode{Role: subject.Name, Node: subject.Node}); subject.Kind == model.SubjectRole && !slices.Contains(pairs, on) {
			others = append(others, on)
		}
	}
	slices.SortFunc(others, func(a, b model.RoleOnNode) int { return strings.Compare(a.String(), b.String()) })
	return others
}

// StatusIsComplete reports whether a status includes every node and role that the survey found. It returns false without a list
// of nodes.
func StatusIsComplete(nodes []kato.Node, s kato.Status) bool {
	absent, missing := s.Lacks(nodes)
	return len(nodes) > 0 && nodes[0].IP != model.Core && len(absent)+len(missing) == 0
}
