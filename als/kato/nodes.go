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
	IP    string   `json:"ip"` // as kato names it
	Roles []string `json:"roles"`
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
		if !isNodeName(ip) || slices.ContainsFunc(nodes, func(n Node) bool { return n.IP == ip }) {
			return false
		}
		// Every node has the role base; only a load balancer may stand alone. So a
		// sentence about a node is no list of roles.
		roles := strings.FieldsFunc(rest, func(r rune) bool { return strings.ContainsRune(", []", r) })
		are := (slices.Contains(roles, "base") || slices.Contains(roles, "load_balancer")) &&
			!slices.ContainsFunc(roles, func(r string) bool { return !RolePattern.MatchString(r) })
		if !are {
			roles = nil
		}
		nodes = append(nodes, Node{IP: ip, Roles: roles})
		return are
	})
	slices.SortFunc(nodes, func(a, b Node) int { return ByIP(a.IP, b.IP) })
	if !slices.ContainsFunc(nodes, func(n Node) bool { return len(n.Roles) > 0 }) {
		return nil, err
	}
	return nodes, err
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
