package osupdates

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// People type `os patch web2` and mean `os patch --node web2`. A host may also be named like a package, such as nginx, so only the
// nodes' installed packages show which of the two is meant.

// nodesAmongArgs returns the arguments that are names of nodes. It returns none for a request with --node, which already chose its node.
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
	if !slices.Contains(nodesAmongArgs(r, c), arg) {
		return false
	}
	return !slices.ContainsFunc(nodes, func(n node) bool { return n.Has(arg) })
}

// misplacedNodes detects a request such as `os patch web2`, in which a person meant `--node web2`. It says which arguments are nodes
// and not packages, and what to type. The clause is "" if there are none.
func misplacedNodes(r model.Request, c model.Cluster, nodes []node) (clause string, fix model.Advice) {
	var misplaced []string
	for _, arg := range r.Args {
		if isMisplacedNode(r, c, nodes, arg) {
			misplaced = append(misplaced, arg)
		}
	}

	misplaced = prose.Unique(misplaced)
	if len(misplaced) == 0 {
		return "", model.Advice{}
	}
	return areNodes(c, misplaced) + ", and this command expects a package there", offerNodeFlag(r, c, misplaced)
}

// areNodes returns a clause such as "web1 and web2 are hosts".
func areNodes(c model.Cluster, names []string) string {
	noun := nounOf(c)
	return prose.UpToThree(names) + agree(names, " is a "+noun, " are "+noun+"s")
}

// offerNodeFlag offers a corrected request, in which the named nodes are no longer arguments but follow --node. On ALS, --node takes
// only one node, so the offer contains one command for each node.
func offerNodeFlag(r model.Request, c model.Cluster, named []string) model.Advice {
	corrected := r
	corrected.Cluster = c.Name
	corrected.Args = nil
	for _, arg := range r.Args {
		if !slices.Contains(named, arg) {
			corrected.Args = append(corrected.Args, arg)
		}
	}

	corrected.Flags = map[string][]string{}
	maps.Copy(corrected.Flags, r.Flags)

	flagValues := named
	if c.IsHosts() {
		flagValues = []string{strings.Join(named, ",")}
	}

	var commands []model.Typed
	for _, value := range flagValues {
		corrected.Flags[model.FlagNode] = []string{value}
		commands = append(commands, model.Typed(corrected.Command()))
	}

	return model.OfferOnly(commands...).NeedingOtherWords()
}
