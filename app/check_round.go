package app

import (
	"context"
	"slices"
	"sync"

	"alsbot/app/directread"
	"alsbot/executor/fanout"
	"alsbot/internal/model"
)

// nodeReading is what `check` asks of one node, and what it has found there.
type nodeReading struct {
	node    string // the node as steps name it
	ip      string // empty for a core that kato's list lacks
	probes  []model.Step
	login   findings
	faults  []fault
	results model.Results
}

// readNodes checks the login of every node and then runs the node's probes. No node waits for another. The readings are in the
// order of the nodes.
func readNodes(ctx context.Context, r directread.Reader, cluster model.Cluster, probes []model.Step, count *nodeCount) []*nodeReading {
	readings := probesByNode(cluster, probes)
	count.add(0, len(readings))
	fanout.Each(readings, func(n *nodeReading) string { return n.node }, func(_ int, n *nodeReading) {
		if n.ip != "" { // The login is checked alone, because it measures the node's clock and speed.
			one := n.login.checker()
			one.checkNode(ctx, r, cluster.Nodes, n.ip)
			n.faults = one.faults
		}
		n.results, _ = r.Probe(ctx, cluster, n.probes) // Each result has its own error.
		count.add(1, 0)
	})

	return readings
}

// probesByNode returns a reading for each node, with each of its probes once.
func probesByNode(cluster model.Cluster, probes []model.Step) (readings []*nodeReading) {
	for _, n := range cluster.Nodes {
		readings = append(readings, &nodeReading{node: cluster.StepNode(n.IP), ip: n.IP})
	}

	for _, s := range probes {
		node := cluster.StepNode(s.Node)
		i := slices.IndexFunc(readings, func(n *nodeReading) bool { return n.node == node })
		if i < 0 {
			i = len(readings)
			readings = append(readings, &nodeReading{node: node})
		}
		if n := readings[i]; !slices.ContainsFunc(n.probes, func(had model.Step) bool { return had.ResultKey() == s.ResultKey() }) {
			n.probes = append(n.probes, s)
		}
	}

	return readings
}

// findings keeps the results of checks that run in parallel, so that they can be reported in order.
type findings []Checked

// checker returns a checker that appends its results to f.
func (f *findings) checker() *checker {
	return &checker{print: func(c Checked) { *f = append(*f, c) }}
}

// printAll reports results that were collected earlier.
func (c *checker) printAll(found findings) {
	for _, f := range found {
		c.passed = c.passed && f.Result != "bad"
		c.print(f)
	}
}

// nodeCount counts the nodes of all clusters, and those that have been checked.
type nodeCount struct {
	mu        sync.Mutex
	done, all int
	show      func(done, all int)
}

func (n *nodeCount) add(done, all int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.done += done
	n.all += all
	n.show(n.done, n.all)
}
