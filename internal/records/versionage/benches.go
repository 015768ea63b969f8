package versionage

import (
	"errors"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// Benches reads what is needed to judge for how long updates have worked on a staging cluster. It returns the nodes with their software,
// and at the same index a bench for each, which is the state of its machine. items contains what the cluster's machines still need,
// such as the end of a drain. A damaged record hides no other: what was read is returned along with the error.
func Benches(tx store.Tx, c config.Cluster, kind Kind, items []machine.ShownItem) ([]Node, []Bench, error) {
	nodes, err := Get(tx, c.Name, kind)
	errs := []error{err}

	benches := make([]Bench, len(nodes))
	for i, node := range nodes {
		state, err := machinestore.Get(tx, machine.Name{Cluster: c.Name, Node: node.Name})
		errs = append(errs, err)

		isOut := slices.ContainsFunc(items, func(item machine.ShownItem) bool {
			concernsNode := item.Node == node.Name || kind == Patches // For patches, the core stands for the whole cluster.
			// AtWork means that a run is still working on the machine, which is no failure.
			return concernsNode && item.OutOfService() && !item.AtWork
		})
		benches[i] = Bench{Name: node.Name, State: state, Ignore: c.Roll.Ignore, IsOut: isOut}
	}

	return nodes, benches, errors.Join(errs...)
}

// Staging contains the nodes of a cluster that --tested-on names, a bench for each of them, and the versions that are suspect there.
type Staging struct {
	Nodes    []Node
	Benches  []Bench
	Suspects map[string]bool
}

// StagingOf reads what the store knows of a cluster on which updates are tested. items contains the cluster's open items.
// Like Benches, it returns what was read along with the error, so that a package on staging never counts as untestable.
func StagingOf(tx store.Tx, c config.Cluster, kind Kind, items []machine.ShownItem) (Staging, error) {
	nodes, benches, benchesErr := Benches(tx, c, kind, items)
	suspects, suspectsErr := Suspects(tx, c.Name)
	return Staging{Nodes: nodes, Benches: benches, Suspects: suspects}, errors.Join(benchesErr, suspectsErr)
}

// AddTrials fills into tested how the test (trial) of each package version on a staging cluster will stand at a time. A version passes
// by working there for tested.For. The trials are grouped by the release of the operating system. A version can pass only on a node for
// which counts is true. tested.Silent is set if a node doesn't count, or if there is none.
func (s Staging) AddTrials(tested *model.Tested, at time.Time, counts func(node string) bool) {
	tested.Partial = len(s.Nodes) == model.MaxWitnesses // The cluster may have further nodes, which aren't recorded.
	tested.Silent = len(s.Nodes) == 0
	tested.Releases = map[string]model.Trials{}
	tested.Troubles = nil

	for i, node := range s.Nodes {
		bench := s.Benches[i]
		bench.Roles = tested.Roles
		tested.Troubles = append(tested.Troubles, bench.Troubles()...)

		trials, isKnown := tested.Releases[node.Release]
		if !isKnown {
			trials = model.Trials{Best: map[model.Software]model.Trial{}, Has: map[string]bool{}}
			tested.Releases[node.Release] = trials
		}

		if len(node.Stays) == 0 { // The node's software was never read.
			tested.Partial = true
		}
		if !counts(node.Name) {
			tested.Silent = true
			continue
		}

		tested.Known = true
		s.addTrialsOfNode(trials, node, bench, at, tested.For)
	}
}

// addTrialsOfNode judges each package version on one staging node: has it worked there for the duration enough by the time at?
// It adds the results to trials, which keeps the best result of each version over all nodes. bench is the state of the node's machine.
func (s Staging) addTrialsOfNode(trials model.Trials, node Node, bench Bench, at time.Time, enough time.Duration) {
	// A stay is the period that a version spent on the node.
	for software, stay := range node.Stays {
		isInstalled := stay.Until.IsZero()
		trials.Has[software.Name] = trials.Has[software.Name] || isInstalled

		trial := bench.Try(software, stay, at, enough)
		// A host of the staging cluster failed with this version.
		if s.Suspects[software.String()] {
			trial.Why = model.Harmful
		}

		if best, isKnown := trials.Best[software]; !isKnown || trial.IsBetter(best) {
			trials.Best[software] = trial
		}
	}
}

// AnyNode is the argument of AddTrials that lets every node count.
func AnyNode(string) bool { return true }
