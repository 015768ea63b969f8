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

// Benches returns the nodes of a cluster, and for each node, at the same index, what the store knows of its machine. items contains
// the cluster's open items. A damaged record hides no other: what was read is returned along with the error.
func Benches(tx store.Tx, c config.Cluster, kind Kind, items []machine.ShownItem) ([]Node, []Bench, error) {
	nodes, err := Get(tx, c.Name, kind)
	errs := []error{err}

	benches := make([]Bench, len(nodes))
	for i, node := range nodes {
		state, err := machinestore.Get(tx, machine.Name{Cluster: c.Name, Node: node.Name})
		errs = append(errs, err)

		isOut := slices.ContainsFunc(items, func(item machine.ShownItem) bool {
			concernsNode := item.Node == node.Name || kind == Patches // For patches, the core stands for the whole cluster.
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

// AddTrials fills into tested how each version on staging will stand at a time, by the release of the operating system. A version can
// pass its test only on a node for which counts is true.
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

// addTrialsOfNode adds the versions of one node to trials, which keeps the best trial of each version over all nodes. enough is how
// long a version has to work in order to pass.
func (s Staging) addTrialsOfNode(trials model.Trials, node Node, bench Bench, at time.Time, enough time.Duration) {
	for software, stay := range node.Stays {
		isInstalled := stay.Until.IsZero()
		trials.Has[software.Name] = trials.Has[software.Name] || isInstalled

		trial := bench.Try(software, stay, at, enough)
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
