package model

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model/state"
	"alsbot/internal/text/prose"
)

// RoleOnNode is a role on a node.
type RoleOnNode struct{ Role, Node string }

func (pair RoleOnNode) String() string { return pair.Role + " on " + NodeName(pair.Node) }

// RolePairs are roles on nodes as plans keep them, stored as one string:
// "dea@10.0.0.12 router@10.0.0.10".
type RolePairs []RoleOnNode

// MarshalText implements encoding.TextMarshaler.
func (pairs RolePairs) MarshalText() ([]byte, error) {
	var words []string
	for _, p := range pairs {
		words = append(words, p.Role+"@"+p.Node)
	}
	return []byte(strings.Join(words, " ")), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (pairs *RolePairs) UnmarshalText(text []byte) error {
	*pairs = nil
	for _, word := range strings.Fields(string(text)) {
		role, node, _ := strings.Cut(word, "@")
		*pairs = append(*pairs, RoleOnNode{role, node})
	}
	return nil
}

// RoleWords lists pairs role by role: "dea on 10.0.0.12, 10.0.0.13; router on …".
// It shortens a long list of nodes, so it is for sentences. Facts use AllRoleWords.
func RoleWords(pairs []RoleOnNode) string { return joinPairs(pairs, prose.List) }

// AllRoleWords is like RoleWords, but lists every node. A plan's digest wouldn't cover a node that a shortened fact leaves out.
func AllRoleWords(pairs []RoleOnNode) string { return joinPairs(pairs, prose.JoinAll) }

// joinPairs lists pairs role by role, with semicolons between the roles. joinNodes lists the nodes of one role.
func joinPairs(pairs []RoleOnNode, joinNodes func([]string) string) string {
	roles, nodes := GroupByRole(pairs)
	var parts []string
	for _, role := range roles {
		parts = append(parts, role+" on "+joinNodes(nodes[role]))
	}
	return strings.Join(parts, "; ")
}

// GroupByRole returns the roles of pairs, sorted, and the nodes of each role, as NodeName names them.
func GroupByRole(pairs []RoleOnNode) (roles []string, nodes map[string][]string) {
	nodes = map[string][]string{}
	for _, p := range pairs {
		if nodes[p.Role] == nil {
			roles = append(roles, p.Role)
		}
		nodes[p.Role] = append(nodes[p.Role], NodeName(p.Node))
	}
	slices.Sort(roles)
	return roles, nodes
}

// AnyRole takes the place of a role in kato.Status.Nodes, which then returns all nodes.
const AnyRole = ""

// NodesWithRole returns the ALS nodes that have a role, such as router, sorted by address. It combines the cluster's list of nodes
// with the nodes that the output of `kato status` names.
func (c Cluster) NodesWithRole(status kato.Status, role string) []string {
	var nodes []string
	for _, n := range c.NodesWith(role) {
		nodes = append(nodes, n.Name())
	}

	for _, node := range status.Nodes(role) {
		if node != "" && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}

	slices.SortFunc(nodes, kato.ByIP)
	return nodes
}

// NodesOf returns the nodes of some pairs of role and node, each node once, by the names that people read.
func NodesOf(pairs []RoleOnNode) []string {
	var names []string
	for _, p := range pairs {
		if name := NodeName(p.Node); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// RolesOnNodes is like AllRoles, but returns only the roles of these nodes.
func (c Cluster) RolesOnNodes(nodes []string, status kato.Status) []RoleOnNode {
	isOnOtherNode := func(pair RoleOnNode) bool { return !slices.Contains(nodes, pair.Node) }
	return slices.DeleteFunc(c.AllRoles(status), isOnOtherNode)
}

// RoleCommands returns the commands that apply a verb, such as start or restart, to exactly these roles on these nodes. It returns one
// command with --node for each node if there is only one node, or if a command without --node would affect other nodes too.
// Otherwise, and if a node has no IP address, it returns a single command without --node.
func (c Cluster) RoleCommands(verb string, pairs []RoleOnNode) []Typed {
	words := []string{verb}
	var nodes []string
	for _, pair := range pairs {
		if !slices.Contains(words, pair.Role) {
			words = append(words, pair.Role)
		}
		if !slices.Contains(nodes, pair.Node) {
			nodes = append(nodes, pair.Node)
		}
	}

	shouldNameNodes := len(nodes) == 1 || c.hasRolesOnOtherNodes(pairs)
	hasNodeWithoutIP := slices.ContainsFunc(nodes, func(node string) bool { return !kato.IsIP(node) })
	if !shouldNameNodes || hasNodeWithoutIP {
		return []Typed{c.Command(words...)}
	}

	var commands []Typed
	for _, node := range nodes {
		nodeWords := []string{verb}
		for _, pair := range pairs {
			if pair.Node == node {
				nodeWords = append(nodeWords, pair.Role)
			}
		}
		nodeWords = append(nodeWords, "--node", node)
		commands = append(commands, c.Command(nodeWords...))
	}

	return commands
}

// hasRolesOnOtherNodes reports whether one of the roles in pairs also runs on a node that pairs doesn't list for that role.
// A command such as `restart dea` would then affect more nodes than intended, unless it has --node.
func (c Cluster) hasRolesOnOtherNodes(pairs []RoleOnNode) bool {
	for _, pair := range pairs {
		for _, node := range c.NodesWith(pair.Role) {
			if !slices.Contains(pairs, RoleOnNode{pair.Role, node.Name()}) {
				return true
			}
		}
	}
	return false
}

// SubjectRole is the kind of a state.Subject that is one role on one node.
const SubjectRole = "role"

// Subject returns the key of the role in a state.State.
func (pair RoleOnNode) Subject() state.Subject {
	return state.Subject{Kind: SubjectRole, Name: pair.Role, Node: pair.Node}
}

// AllRoles returns every pair of an ALS role and a node that has it, each pair once. It takes the roles from the cluster's list of
// nodes, and adds further ones from status, the output of `kato status`.
func (c Cluster) AllRoles(status kato.Status) []RoleOnNode {
	var pairs []RoleOnNode
	isAdded := map[RoleOnNode]bool{}
	add := func(node string, roles []string) {
		for _, role := range roles {
			pair := RoleOnNode{role, node}
			if !isAdded[pair] {
				pairs = append(pairs, pair)
				isAdded[pair] = true
			}
		}
	}

	for _, n := range c.Nodes {
		add(n.Name(), n.Roles)
		add(n.Name(), status.Roles(n.Name())) // kato lists no role that doesn't run
	}

	if len(c.Nodes) > 1 {
		return pairs
	}

	// The list of nodes has at most the main node, perhaps because it couldn't be read. The status may name more nodes.
	for _, node := range status.Nodes(AnyRole) {
		if node != "" {
			add(node, status.Roles(node))
		}
	}

	return pairs
}
