package app

import (
	"context"
	"slices"
	"sync"

	"alsbot/app/directread"
	"alsbot/executor/fanout"
	"alsbot/internal/model"
)

// nodeReading contains the probes that `check` runs on one node, and what it found there.
type nodeReading struct {
	node    string // node is the name that steps use for the node.
	ip      string // ip is "" for a core that kato's list of nodes lacks.
	probes  []model.Step
	login   findings
	faults  []fault
	results model.Results
}

// checkAndProbeNodes checks the login of every node of an ALS cluster, and then runs the probes, which are read-only commands, each on
// its node. No node waits for another. It returns what it found on each node, in the order of the nodes.
func checkAndProbeNodes(ctx context.Context, reader directread.Reader, cluster model.Cluster, probes []model.Step,
	progress *nodeCount) []*nodeReading {
	readings := probesByNode(cluster, probes)
	progress.addNodes(len(readings))
	fanout.Each(readings, func(reading *nodeReading) string { return reading.node }, func(_ int, reading *nodeReading) {
		if reading.ip != "" { // The login is checked before the probes start, because it measures the node's clock and speed.
			nodeChecker := reading.login.checker()
			nodeChecker.checkNode(ctx, reader, cluster.Nodes, reading.ip)
			reading.faults = nodeChecker.faults
		}
		reading.results, _ = reader.Probe(ctx, cluster, reading.probes) // Each result has its own error.
		progress.finishNode()
	})

	return readings
}

// probesByNode groups read-only commands by the node on which they run, and leaves out duplicates. It returns an entry without results
// for each node of the cluster, and for any other node that a command names.
func probesByNode(cluster model.Cluster, probes []model.Step) (readings []*nodeReading) {
	for _, n := range cluster.Nodes {
		readings = append(readings, &nodeReading{node: cluster.StepNode(n.IP), ip: n.IP})
	}

	for _, step := range probes {
		node := cluster.StepNode(step.Node)
		i := slices.IndexFunc(readings, func(reading *nodeReading) bool { return reading.node == node })
		if i < 0 {
			i = len(readings)
			readings = append(readings, &nodeReading{node: node})
		}

		reading := readings[i]
		isDuplicate := slices.ContainsFunc(reading.probes, func(other model.Step) bool { return other.ResultKey() == step.ResultKey() })
		if !isDuplicate {
			reading.probes = append(reading.probes, step)
		}
	}

	return readings
}

// findings keeps the results of checks that run in parallel, so that they can be reported in order.
type findings []Checked

// checker returns a checker that appends its results to f.
func (f *findings) checker() *checker {
	return &checker{emit: func(c Checked) { *f = append(*f, c) }}
}

// printAll reports results that were collected earlier.
func (c *checker) printAll(results findings) {
	for _, result := range results {
		if result.Result == "bad" {
			c.passed = false
		}
		c.emit(result)
	}
}

// nodeCount counts the nodes of all clusters, and how many of them were checked. It calls show after each change.
type nodeCount struct {
	mu          sync.Mutex
	done, total int
	show        func(done, total int)
}

// addNodes adds nodes that remain to be checked.
func (n *nodeCount) addNodes(count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.total += count
	n.show(n.done, n.total)
}

// finishNode counts one node as checked.
func (n *nodeCount) finishNode() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.done++
	n.show(n.done, n.total)
}
