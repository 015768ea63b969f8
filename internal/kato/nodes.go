package kato

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// IsLoopback reports whether a node's name, as kato prints it, means the machine
// that prints it: the core.
func IsLoopback(name string) bool {
	if strings.EqualFold(strings.TrimSuffix(name, "."), "localhost") {
		return true
	}
	a, err := netip.ParseAddr(name)
	return err == nil && a.WithZone("").Unmap().IsLoopback()
}

// isNodeName reports whether a word is a node as kato names it.
func isNodeName(s string) bool { return IsIP(s) || IsLoopback(s) }

// SameName reports whether two names are one, however an address is written.
func SameName(a, b string) bool {
	x, errX := netip.ParseAddr(a)
	y, errY := netip.ParseAddr(b)
	return a == b || errX == nil && errY == nil && x.Unmap() == y.Unmap()
}

// Node is one machine of a cluster.
type Node struct {
	IP    string   `json:"ip"` // IP is the node's name in kato's list.
	Roles []string `json:"roles"`
	Also  []string `json:"also,omitempty"` // other names of the same machine in kato's list
}

// Name returns what people call the node: the name of a plain host, or the address of an ALS node. Both are stored in IP.
func (n Node) Name() string { return n.IP }

// Merge returns one node for two entries of kato's list that are the same machine. It keeps the name of n.
func (n Node) Merge(other Node) Node {
	n.Also = slices.Concat(n.Also, []string{other.IP}, other.Also)
	n.Roles = slices.Clone(n.Roles)
	for _, role := range other.Roles {
		if !slices.Contains(n.Roles, role) {
			n.Roles = append(n.Roles, role)
		}
	}
	return n
}

// oneCore makes one node of all names of the core. A cluster that began as a micro cloud still lists 127.0.0.1, with the
// roles of that time. Only the entry with the core's own address is kept up to date.
func oneCore(nodes []Node) []Node {
	machines := slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return IsLoopback(n.IP) })
	core := slices.IndexFunc(machines, func(n Node) bool { return slices.Contains(n.Roles, "primary") })
	for _, n := range nodes {
		switch {
		case !IsLoopback(n.IP):
		case core < 0:
			core = len(machines)
			machines = append(machines, n)
		default:
			machines[core].Also = append(machines[core].Also, n.IP)
		}
	}

	slices.SortFunc(machines, func(a, b Node) int { return ByIP(a.IP, b.IP) })
	return machines
}

// ReadNodes reads the output of `kato node list`: a line for each node with
// its IP and its roles. It sorts the nodes by IP and keeps kato's
// order of roles. With an error, the nodes that it could read have no roles where
// these are in doubt.
func ReadNodes(out []byte) ([]Node, error) {
	var nodes []Node
	err := readLines(out, "the list of nodes", func(line string) bool {
		ip, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		ip = strings.TrimRight(ip, ":,")
		if !isNodeName(ip) || slices.ContainsFunc(nodes, func(n Node) bool { return SameName(n.IP, ip) }) {
			return false
		}

		roles := strings.FieldsFunc(rest, func(r rune) bool { return strings.ContainsRune(", []", r) })
		understood := areRoles(roles)
		if !understood {
			roles = nil
		}

		nodes = append(nodes, Node{IP: ip, Roles: roles})
		return understood
	})

	if !slices.ContainsFunc(nodes, func(n Node) bool { return len(n.Roles) > 0 }) {
		return nil, err
	}
	return oneCore(nodes), err
}

// areRoles tells a list of roles from a sentence about a node. The list has base, which every node has but a load
// balancer, or else only roles that the product ships.
func areRoles(words []string) bool {
	if slices.Contains(words, "base") || slices.Contains(words, "load_balancer") {
		return allRoleNames(words)
	}
	return len(words) > 0 && !slices.ContainsFunc(words, func(w string) bool { _, known := roleProcesses[w]; return !known })
}

func allRoleNames(words []string) bool {
	return !slices.ContainsFunc(words, func(w string) bool { return !RolePattern.MatchString(w) })
}

// Names that kato uses.
var (
	NamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)
	RolePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,63}$`)
)

// Core stands for the core of a cluster where its IP doesn't matter, or isn't known.
const Core = "core"

// NodeName names a node in a sentence.
func NodeName(node string) string {
	if node == Core || node == "" {
		return "the core"
	}
	return node
}
