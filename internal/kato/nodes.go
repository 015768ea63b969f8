package kato

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// IsLoopback reports whether a node's name, as kato prints it, means the machine that prints it, which is the core.
func IsLoopback(name string) bool {
	if strings.EqualFold(strings.TrimSuffix(name, "."), "localhost") {
		return true
	}
	a, err := netip.ParseAddr(name)
	return err == nil && a.WithZone("").Unmap().IsLoopback()
}

// isNodeName reports whether a word is a node as kato names it.
func isNodeName(s string) bool { return IsIP(s) || IsLoopback(s) }

// SameName reports whether two names of nodes are equal, or are two spellings of one address.
func SameName(a, b string) bool {
	if a == b {
		return true
	}

	addrA, errA := netip.ParseAddr(a)
	addrB, errB := netip.ParseAddr(b)
	return errA == nil && errB == nil && addrA.Unmap() == addrB.Unmap()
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

// mergeCoreNames makes one node of all names of the core, which is the node with the role primary, and sorts the nodes.
// A cluster that began as a single node still lists 127.0.0.1, with the roles of that time.
// Only the entry with the core's own address is kept up to date.
func mergeCoreNames(nodes []Node) []Node {
	var machines, loopbacks []Node
	for _, node := range nodes {
		if IsLoopback(node.IP) {
			loopbacks = append(loopbacks, node)
		} else {
			machines = append(machines, node)
		}
	}

	core := slices.IndexFunc(machines, func(node Node) bool { return slices.Contains(node.Roles, "primary") })
	for _, loopback := range loopbacks {
		if core < 0 { // The core has no entry with its own address, so this entry stands for it.
			core = len(machines)
			machines = append(machines, loopback)
		} else {
			machines[core].Also = append(machines[core].Also, loopback.IP)
		}
	}

	slices.SortFunc(machines, func(a, b Node) int { return ByIP(a.IP, b.IP) })
	return machines
}

// ReadNodes reads the output of `kato node list`: a line for each node with its IP and its roles. It sorts the nodes by IP and keeps
// kato's order of roles. With an error, it returns the nodes that it could read. A node whose roles couldn't be read then has none.
func ReadNodes(out []byte) ([]Node, error) {
	var nodes []Node
	// The callback parses one line, and reports whether it understood that line.
	err := readLines(out, "the list of nodes", func(line string) bool {
		ip, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		ip = strings.TrimRight(ip, ":,")
		isDuplicate := slices.ContainsFunc(nodes, func(n Node) bool { return SameName(n.IP, ip) })
		if !isNodeName(ip) || isDuplicate {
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

	hasAnyRoles := slices.ContainsFunc(nodes, func(n Node) bool { return len(n.Roles) > 0 })
	if !hasAnyRoles {
		return nil, err
	}
	return mergeCoreNames(nodes), err
}

// areRoles reports whether words are a list of roles, and not a sentence about a node. A list either contains base or load_balancer,
// one of which every node has, or consists only of roles that the product ships.
func areRoles(words []string) bool {
	if slices.Contains(words, "base") || slices.Contains(words, "load_balancer") {
		return allRoleNames(words)
	}

	for _, word := range words {
		if !isShippedRole(word) {
			return false
		}
	}
	return len(words) > 0
}

// allRoleNames reports whether each word has the form of a role's name.
func allRoleNames(words []string) bool {
	for _, word := range words {
		if !RolePattern.MatchString(word) {
			return false
		}
	}
	return true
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
