package osupdates

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
)

const family = "operating system"

// readLimit is the time limit of a read. It is long enough to refresh the package lists from a slow mirror.
const readLimit = 5 * time.Minute

var stepRead = model.StepID{Key: "os", Label: "read the updates"}

// node is one node together with the parsed output of an apt script that ran there.
type node struct {
	apt.Output
	listedName string // This is the name in Cluster.Nodes: an IP address on ALS, and the host's name on plain hosts.

	changelogs map[changelog.Span]changelog.Fixes // All nodes share this map.

	fixes  machine.FixReading
	clocks []machine.Fix // clocks says since when each fix has been waiting, the oldest first.
	// restartRisks contains the reasons why a restart or a reboot would lose something. It is empty if the node wasn't prechecked.
	restartRisks []baseline.RestartRisk
}

// name returns the node's name for messages.
func (n node) name() string { return model.NodeName(n.listedName) }

// chosen returns the nodes that a request is about, in the cluster's order. With an error, it may still return the requested node.
func chosen(r model.Request, c model.Cluster) ([]string, error) {
	choice, err := roll.Choose(r, c)
	return choice.Nodes, err
}

// probes returns one probe with the command argv for each named node. The probes run together, and one that fails hinders no other.
func probes(c model.Cluster, id model.StepID, names []string, argv []string) (steps []model.Step) {
	for _, name := range names {
		steps = append(steps, id.Probe(c.StepNode(name), argv).Tolerated().WithLimit(readLimit))
	}
	return steps
}

// readNodes parses the results of the step id on the named nodes. A node without a result is returned with a problem.
func readNodes(c model.Cluster, rs model.Results, id model.StepID, names []string) (nodes []node) {
	results := resultsOf(rs, id)
	for i, name := range names {
		reading := apt.Read(results[c.StepNode(name)])
		// The list of installed packages is most of a reading, so hosts that are alike share it.
		if i > 0 && maps.Equal(reading.Installed, nodes[i-1].Installed) {
			reading.Installed = nodes[i-1].Installed
		}
		nodes = append(nodes, node{Output: reading, listedName: name}.withChangelogs(c))
	}
	return nodes
}

// resultsOf returns the last result of a step on each node, by the node as steps name it.
func resultsOf(rs model.Results, id model.StepID) map[string]model.Result {
	results := map[string]model.Result{}
	for i := range rs {
		if rs[i].Key == id.Key {
			results[rs[i].Node] = rs[i]
		}
	}
	return results
}

// namesOf returns the names of the nodes for which a condition holds.
func namesOf(nodes []node, holds func(node) bool) (names []string) {
	for _, n := range nodes {
		if holds(n) {
			names = append(names, n.name())
		}
	}
	return names
}

// anyNode is the condition for namesOf that holds for every node.
func anyNode(node) bool { return true }

// containsAny reports whether list contains at least one of the wanted strings.
func containsAny(list, wanted []string) bool {
	return slices.ContainsFunc(list, func(item string) bool { return slices.Contains(wanted, item) })
}

// agree chooses between the singular and the plural of a word, so that the word agrees with the number of names.
func agree(names []string, singular, plural string) string {
	if len(names) == 1 {
		return singular
	}
	return plural
}

// command returns a command for people to type, with the cluster, the --node and the --skip of a request.
func command(r model.Request, c model.Cluster, words ...string) model.Typed {
	if r.Has(model.FlagSkip) {
		words = append(words, "--"+model.FlagSkip, r.Flag(model.FlagSkip))
	}
	return c.Command(r.WithNode(words...)...)
}

// groups collects, for each text, the nodes of which that text is true. The texts keep the order in which they were first added.
type groups struct {
	texts []string
	nodes map[string][]string
	below map[string][]string // below contains further lines for some of the texts.
}

// add notes that a text is true of a node.
func (g *groups) add(text, node string) {
	if g.nodes == nil {
		g.nodes = map[string][]string{}
	}
	if g.nodes[text] == nil {
		g.texts = append(g.texts, text)
	}
	g.nodes[text] = append(g.nodes[text], node)
}
