package source

import "go.yaml.in/yaml/v3"

// MaxRepeated is how many keys and values the aliases of one file may repeat. About as many fit into the largest file without aliases.
const MaxRepeated = 500_000

// AliasOverLimit returns the alias with which a document repeats more than MaxRepeated nodes, or nil. It visits each node only once.
func AliasOverLimit(root *yaml.Node) *yaml.Node {
	counter := aliasCounter{sizes: map[*yaml.Node]int{}}
	counter.sizeOf(root)
	return counter.overLimit
}

type aliasCounter struct {
	sizes     map[*yaml.Node]int // sizes contains the number of nodes that each anchor stands for.
	repeated  int
	overLimit *yaml.Node
}

// sizeOf returns how many nodes a node stands for. An anchor comes before its aliases, so its size is known by then.
func (c *aliasCounter) sizeOf(n *yaml.Node) int {
	if c.overLimit != nil {
		return 0
	}

	if n.Kind == yaml.AliasNode {
		c.repeated += c.sizes[n.Alias]
		if c.repeated > MaxRepeated {
			c.overLimit = n
		}
		return c.sizes[n.Alias]
	}

	size := 1
	for _, child := range n.Content {
		size += c.sizeOf(child)
	}
	if n.Anchor != "" {
		c.sizes[n] = size
	}
	return size
}
