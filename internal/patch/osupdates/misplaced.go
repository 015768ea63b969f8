package osupdates

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// People type `os patch web2` and mean `os patch --node web2`. A host may also be named like a package, such as nginx, so only the
// nodes can tell which is meant.

// nodesAmongArgs returns the arguments that are names of nodes. A request with --node has none, because it has chosen its node.
func nodesAmongArgs(r model.Request, c model.Cluster) (named []string) {
	if r.Has(model.FlagNode) {
		return nil
	}
	for _, arg := range r.Args {
		if _, isNode := c.Node(c.CanonicalName(arg)); isNode {
			named = append(named, arg)
		}
	}
	return named
}

// isMisplacedNode reports whether an argument is the name of a node, and no node is known to have a package of that name.
func isMisplacedNode(r model.Request, c model.Cluster, nodes []node, arg string) bool {
	return slices.Contains(nodesAmongArgs(r, c), arg) && !slices.ContainsFunc(nodes, func(n node) bool { return n.Has(arg) })
}

// misplacedNodes says which nodes a request has in the place of packages, and what to type. The clause is "" if it has none.
func misplacedNodes(r model.Request, c model.Cluster, nodes []node) (clause string, fix model.Advice) {
	misplaced := slices.DeleteFunc(slices.Clone(r.Args), func(arg string) bool { return !isMisplacedNode(r, c, nodes, arg) })
	misplaced = prose.Unique(misplaced)
	if len(misplaced) == 0 {
		return "", fix
	}
	return areNodes(c, misplaced) + ", and this command expects a package there", offerNodeFlag(r, c, misplaced)
}

// areNodes says in a clause that some names are those of nodes.
func areNodes(c model.Cluster, names []string) string {
	noun := "node"
	if c.IsHosts() {
		noun = "host"
	}
	return prose.UpToThree(names) + agree(names, " is a "+noun, " are "+noun+"s")
}

// offerNodeFlag offers the request with some nodes among its arguments behind --node. On ALS, that is one command for each node.
func offerNodeFlag(r model.Request, c model.Cluster, named []string) model.Advice {
	meant := r
	meant.Cluster = c.Name
	meant.Args = slices.DeleteFunc(slices.Clone(r.Args), func(arg string) bool { return slices.Contains(named, arg) })
	meant.Flags = map[string][]string{}
	maps.Copy(meant.Flags, r.Flags)
	if c.IsHosts() { // There, --node takes a list.
		named = []string{strings.Join(named, ",")}
	}

	var commands []model.Typed
	for _, name := range named {
		meant.Flags[model.FlagNode] = []string{name}
		commands = append(commands, model.Typed(meant.Command()))
	}

	return model.Offer("Type %s.", commands...).NeedingOtherWords()
}
