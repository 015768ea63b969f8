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

func (o RoleOnNode) String() string { return o.Role + " on " + NodeName(o.Node) }

// RolePairs are roles on nodes as plans keep them, stored as one string:
// "dea@10.0.0.12 router@10.0.0.10".
type RolePairs []RoleOnNode

// MarshalText implements encoding.TextMarshaler.
func (pairs RolePairs) MarshalText() ([]byte, error) {
	var out []string
	for _, p := range pairs {
		out = append(out, p.Role+"@"+p.Node)
	}
	return []byte(strings.Join(out, " ")), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (pairs *RolePairs) UnmarshalText(text []byte) error {
	*pairs = nil
	for _, w := range strings.Fields(string(text)) {
		role, node, _ := strings.Cut(w, "@")
		*pairs = append(*pairs, RoleOnNode{role, node})
	}
	return nil
}

// RoleWords lists pairs role by role: "dea on 10.0.0.12, 10.0.0.13; router on
// …". It shortens a long list of nodes, so it is for sentences; facts use
// AllRoleWords.
func RoleWords(pairs []RoleOnNode) string { return joinPairs(pairs, prose.List) }

// AllRoleWords is RoleWords with every node: a plan's digest covers no node
// that a shortened fact leaves out.
func AllRoleWords(pairs []RoleOnNode) string { return joinPairs(pairs, prose.JoinAll) }

func joinPairs(pairs []RoleOnNode, join func([]string) string) string {
	roles, nodes := GroupByRole(pairs)
	var out []string
	for _, r := range roles {
		out = append(out, r+" on "+join(nodes[r]))
	}
	return strings.Join(out, "; ")
}

// GroupByRole returns the roles of pairs, sorted, and the nodes of each role, in
// words.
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

// NodesWithRole returns the nodes that have a role, according to the survey or
// to `kato status`.
func (c Cluster) NodesWithRole(s kato.Status, role string) []string {
	var out []string
	for _, n := range c.NodesWith(role) {
		out = append(out, n.Name())
	}

	for _, node := range s.Nodes(role) {
		if node != "" && !slices.Contains(out, node) {
			out = append(out, node)
		}
	}

	slices.SortFunc(out, kato.ByIP)
	return out
}

// NodesOf returns the nodes of pairs, each once.
func NodesOf(pairs []RoleOnNode) []string {
	var out []string
	for _, p := range pairs {
		if name := NodeName(p.Node); !slices.Contains(out, name) {
			out = append(out, name)
		}
	}
	return out
}

// RolesOnNodes returns every role of the nodes.
func (c Cluster) RolesOnNodes(nodes []string, s kato.Status) []RoleOnNode {
	return slices.DeleteFunc(c.AllRoles(s), func(p RoleOnNode) bool { return !slices.Contains(nodes, p.Node) })
}

// RoleCommands returns the commands that start or restart exactly these roles:
// one command, or one for each node if a single one would touch other nodes
// too.
func (c Cluster) RoleCommands(word string, pairs []RoleOnNode) []Typed {
	words := []string{word}
	var nodes []string
	touchesOthers := false // touchesOthers is true if a command without --node would touch other nodes.
	for _, p := range pairs {
		if !slices.Contains(words, p.Role) {
			words = append(words, p.Role)
		}
		if !slices.Contains(nodes, p.Node) {
			nodes = append(nodes, p.Node)
		}
		for _, n := range c.NodesWith(p.Role) {
			touchesOthers = touchesOthers || !slices.Contains(pairs, RoleOnNode{p.Role, n.Name()})
		}
	}

	unaddressable := slices.ContainsFunc(nodes, func(node string) bool { return !kato.IsIP(node) })
	if len(nodes) != 1 && !touchesOthers || unaddressable {
		return []Typed{c.Command(words...)}
	}

	var commands []Typed
	for _, node := range nodes {
		one := []string{word}
		for _, p := range pairs {
			if p.Node == node {
				one = append(one, p.Role)
			}
		}
		commands = append(commands, c.Command(append(one, "--node", node)...))
	}

	return commands
}

// SubjectRole is the kind of a state.Subject that is one role on one node.
const SubjectRole = "role"

// Subject returns the key of the role in a state.State.
func (o RoleOnNode) Subject() state.Subject {
	return state.Subject{Kind: SubjectRole, Name: o.Role, Node: o.Node}
}

// AllRoles returns the roles of every node, each once: those that the survey
// found, or else those in the status.
func (c Cluster) AllRoles(s kato.Status) []RoleOnNode {
	var have []RoleOnNode
	known := map[RoleOnNode]bool{}
	add := func(node string, roles []string) {
		for _, role := range roles {
			if pair := (RoleOnNode{role, node}); !known[pair] {
				have = append(have, pair)
				known[pair] = true
			}
		}
	}

	for _, n := range c.Nodes {
		add(n.Name(), n.Roles)
		add(n.Name(), s.Roles(n.Name())) // kato lists no role that doesn't run
	}

	if len(c.Nodes) > 1 {
		return have
	}

	for _, node := range s.Nodes(AnyRole) { // the survey found only the core: the status may list more nodes
		if node != "" {
			add(node, s.Roles(node))
		}
	}

	return have
}
