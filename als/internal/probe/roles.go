package probe

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/als/internal/kernel"
	"alsbot/als/internal/prose"
	"alsbot/als/kato"
	"alsbot/als/state"
)

// MergeUnreachable replaces the findings about unreachable nodes by one, if one of them stops the plan. Each check that
// needs such a node would otherwise report it in its own words.
func MergeUnreachable(p *kernel.Plan, c kernel.Cluster, checks kernel.Results) {
	status, _ := ReadStatus(c, checks, RolesID)
	nodes := slices.DeleteFunc(status.Nodes(""), func(node string) bool { return !status.Silent(node) })
	nodes = prose.Unique(append(nodes, slices.DeleteFunc(checks.Unreached(), func(node string) bool { return node == kernel.Core })...))
	about := func(f kernel.Finding) bool {
		return slices.ContainsFunc(nodes, func(node string) bool {
			return regexp.MustCompile(`\b` + regexp.QuoteMeta(node) + `\b`).MatchString(f.Text)
		})
	}
	if !slices.ContainsFunc(p.Findings, func(f kernel.Finding) bool { return f.Level == kernel.Stop && about(f) }) {
		return
	}
	once := kernel.Finding{Level: kernel.Stop, Key: "unreachable", Subjects: nodes, Text: prose.UpToThree(nodes) + " " +
		prose.IsOrAre(len(nodes)) + " unreachable. Nothing changed",
		Fix: kernel.Advise("Check that the node is up and that sshd is running there. If it is gone for good, run %s on the core.",
			kernel.Typed("kato node remove --skip-detach "+nodes[0]))}
	p.Findings = append(kernel.Findings{once}, slices.DeleteFunc(p.Findings, about)...)
}

var ProcessesID = KatoStepID("processes")

// ReadStatus reads a probe of the roles.
func ReadStatus(c kernel.Cluster, rs kernel.Results, id kernel.StepID) (kato.Status, error) {
	s, err := IfComplete(RolesIn(rs, id))
	return WithCanonicalNames(c, s), err
}

// WithCanonicalNames gives the nodes of a status the names that they have in the list of nodes: the only
// node, the core, which may call itself 127.0.0.1, and a machine with two addresses.
func WithCanonicalNames(c kernel.Cluster, s kato.Status) kato.Status {
	return s.Renamed(func(name string) string {
		if len(s) == 1 && len(c.Nodes) == 1 && c.Nodes[0].IP != kernel.Core {
			return c.Nodes[0].IP
		}
		return c.CanonicalName(name)
	})
}

// twoCores warns of a list of nodes in which more than one has the role of the core.
func twoCores(nodes []kato.Node) []kernel.Finding {
	cores := kernel.Cluster{Nodes: kernel.Cluster{Nodes: nodes}.NodesWith("primary")}.IPs()
	if len(cores) < 2 {
		return nil
	}
	return []kernel.Finding{{Level: kernel.Warn, Key: "two-cores", Subjects: cores,
		Text: "kato lists " + prose.List(cores) + " with the role primary, but a cluster has one core",
		Fix: kernel.Advise("If they are one machine, give both the same address in %s of the cluster in alsbot's config. "+
			"If one is gone, run %s on the core.", kernel.Typed("addresses"), kernel.Typed("kato node remove --skip-detach IP"))}}
}

var (
	RolesID      = kernel.StepID{Key: "roles", Label: "list the roles"}
	RolesAfterID = kernel.StepID{Key: "roles-after", Label: "list the roles again"}
)

// Roles returns the probe of the roles before a change. It tolerates a
// failure: if kato hangs because a node is down, people must still be able to
// fix the node.
func Roles(c kernel.Cluster) kernel.Step {
	return Kato(c, RolesID, "status").Tolerated()
}

var NodesAfterID = kernel.StepID{Key: "nodes-after", Label: "list the nodes again"}

// RoleGroups are kato's role groups.
var RoleGroups = map[string][]string{
	"data-services": {"mysql", "postgresql", "redis", "mongodb", "rabbit", "memcached", "filesystem"},
	"microcloud":    {"base", "primary", "controller", "router", "dea", "filesystem", "mysql", "postgresql"},
}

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
func NotRunning(s kato.Status, want []kernel.RoleOnNode) (down, moving []string) {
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

// seeWhy names the command that shows the logs of a role.
func seeWhy(c kernel.Cluster, w kernel.RoleOnNode) kernel.Advice {
	return kernel.Offer("To see why, type %s.", LogsCommand(c, w))
}

func LogsCommand(c kernel.Cluster, w kernel.RoleOnNode) kernel.Typed {
	words := []string{"logs"}
	if w.Role != "base" && w.Role != "primary" { // whose processes have other names
		words = append(words, w.Role)
	}
	if kato.IsIP(w.Node) {
		words = append(words, "--node", w.Node)
	}
	return c.Command(words...)
}

// RoleProbes returns the probes that Fallen and Holds read.
func RoleProbes(c kernel.Cluster) []kernel.Step { return []kernel.Step{Roles(c)} }

// Fallen names, as a clause, the roles that a plan has started or restarted and
// that have fallen since. It returns "" if all of them run or are starting, and
// if the plan stops roles; an error if the probes could not be read.
func Fallen(c kernel.Cluster, p kernel.Plan, rs kernel.Results) (string, error) {
	if p.RoleAction().OnlyStops() {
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
func RestartedRoles(c kernel.Cluster, p kernel.Plan, rs kernel.Results, shown []kernel.RoleOnNode) (roles []kernel.RoleOnNode) {
	for _, s := range p.Steps {
		own := s.Node
		if own == kernel.Core {
			own = c.CoreIP()
		}
		asked := own
		if i := slices.Index(s.Argv, "--node"); i >= 0 && i+1 < len(s.Argv) {
			asked = s.Argv[i+1]
		}
		r, _ := rs.Find(s.ResultKey(), s.Node)
		for _, t := range kato.ReadTurned(r.Output) {
			on := kernel.RoleOnNode{Role: t.Role, Node: own}
			if t.Node != "" {
				on.Node = c.CanonicalName(t.Node)
			} else if n, _ := c.Node(asked); asked != own && slices.Contains(n.Roles, on.Role) {
				continue // perhaps it is that node's
			}
			if !slices.Contains(shown, on) && !slices.Contains(roles, on) {
				roles = append(roles, on)
			}
		}
	}
	return roles
}

// Nodes returns the probe of the list of nodes.
func Nodes(c kernel.Cluster) kernel.Step {
	return Kato(c, NodesID, "node", "list").Tolerated()
}

// UnlistedNodes returns the nodes of a status that a list of nodes lacks.
func UnlistedNodes(nodes []kato.Node, status kato.Status) []string {
	if len(nodes) == 1 && len(status) == 1 || len(nodes) == 0 {
		return nil
	}
	var out []string
	for _, ip := range status.Nodes("") {
		if !slices.ContainsFunc(nodes, func(n kato.Node) bool { return n.IP == ip }) {
			out = append(out, kernel.NodeName(ip))
		}
	}
	return out
}

// StatusAdvice says what to do about the roles that do not run.
func StatusAdvice(c kernel.Cluster, status kato.Status) (advice kernel.Advice) {
	var moving, resting bool
	var fallen []kernel.RoleOnNode
	var silent []string
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			st := status.Of(node, role)
			if st == "FATAL" {
				fallen = append(fallen, kernel.RoleOnNode{Node: node, Role: role})
			}
			switch {
			case st.Silent() && !slices.Contains(silent, kernel.NodeName(node)):
				silent = append(silent, kernel.NodeName(node))
			case st.Silent(), st.Healthy():
			case st.Moving():
				moving = true
			default:
				resting = true
			}
		}
	}
	if len(silent) > 0 {
		advice = kernel.Advise("Check the connection to %s: the state of the roles there is unknown.", prose.List(silent))
	}
	if moving {
		advice = advice.And(kernel.Advise("Roles that are STARTING may need a minute."))
	}
	if len(fallen) > 0 {
		advice = advice.And(seeWhy(c, fallen[0]))
	}
	if resting {
		advice = advice.And(kernel.Advise("To start FATAL or STOPPED roles, type %s.", c.Command("start", "ROLE", "--node", "IP")))
	}
	return advice
}

// Unhealthy lists in words the roles, or processes, that do not run, and
// returns how many there are in all.
func Unhealthy(status kato.Status) (bad []string, all int) {
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			all++
			if st := status.Of(node, role); !st.Healthy() {
				bad = append(bad, fmt.Sprintf("%s on %s is %s", role, kernel.NodeName(node), st))
			}
		}
	}
	return bad, all
}

var NodesID = kernel.StepID{Key: "nodes", Label: "list the nodes"}

// OnlyMoving reports whether all roles that do not run are starting or stopping.
func OnlyMoving(status kato.Status) bool {
	for _, node := range status.Nodes("") {
		for _, role := range status.Roles(node) {
			if st := status.Of(node, role); !st.Healthy() && !st.Moving() {
				return false
			}
		}
	}
	return true
}

// OtherRoles returns the roles of a state that aren't among these.
func OtherRoles(now state.State, pairs []kernel.RoleOnNode) (others []kernel.RoleOnNode) {
	for subject := range now {
		if on := (kernel.RoleOnNode{Role: subject.Name, Node: subject.Node}); subject.Kind == kernel.SubjectRole && !slices.Contains(pairs, on) {
			others = append(others, on)
		}
	}
	slices.SortFunc(others, func(a, b kernel.RoleOnNode) int { return strings.Compare(a.String(), b.String()) })
	return others
}

// StatusIsComplete reports whether a status tells of every node and role that the
// survey found. Without a list of nodes nobody knows.
func StatusIsComplete(nodes []kato.Node, s kato.Status) bool {
	absent, missing := s.Lacks(nodes)
	return len(nodes) > 0 && nodes[0].IP != kernel.Core && len(absent)+len(missing) == 0
}
