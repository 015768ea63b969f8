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

// Benches returns the nodes of a cluster, and what the store knows of each one's machine. items has the cluster's open items.
func Benches(tx store.Tx, c config.Cluster, kind Kind, items []machine.ShownItem) ([]Node, []Bench, error) {
	nodes, err := Get(tx, c.Name, kind)
	benches := make([]Bench, len(nodes))
	for i, n := range nodes {
		state, unread := machinestore.Get(tx, machine.Name{Cluster: c.Name, Node: n.Name})
		err = errors.Join(err, unread)
		isOut := slices.ContainsFunc(items, func(item machine.ShownItem) bool {
			return (item.Node == n.Name || kind == Patches) && item.OutOfService() && !item.AtWork
		})
		benches[i] = Bench{Name: n.Name, State: state, Ignore: c.Roll.Ignore, IsOut: isOut}
	}

	return nodes, benches, err
}

// Staging has the nodes of a cluster that --tested-on names, a bench for each of them, and the versions that are suspect there.
type Staging struct {
	Nodes    []Node
	Benches  []Bench
	Suspects map[string]bool
}

// StagingOf reads a Staging. items has the cluster's open items.
func StagingOf(tx store.Tx, c config.Cluster, kind Kind, items []machine.ShownItem) (s Staging, err error) {
	s.Nodes, s.Benches, err = Benches(tx, c, kind, items)
	suspects, unread := Suspects(tx, c.Name)
	s.Suspects = suspects
	return s, errors.Join(err, unread)
}

// AddTrials fills in how the software of staging will stand at a time. Only the nodes that counts accepts can pass a version.
func (s Staging) AddTrials(t *model.Tested, at time.Time, counts func(node string) bool) {
	t.Partial = len(s.Nodes) == model.MaxWitnesses
	t.Silent = len(s.Nodes) == 0
	t.Releases = map[string]model.Trials{}
	t.Troubles = nil

	for i, n := range s.Nodes {
		bench := s.Benches[i]
		bench.Roles = t.Roles
		t.Troubles = append(t.Troubles, bench.Troubles()...)
		if _, known := t.Releases[n.Release]; !known {
			t.Releases[n.Release] = model.Trials{Best: map[model.Software]model.Trial{}, Has: map[string]bool{}}
		}

		trials := t.Releases[n.Release]
		t.Partial = t.Partial || len(n.Stays) == 0
		if !counts(n.Name) {
			t.Silent = true
			continue
		}

		t.Known = true
		for one, stay := range n.Stays {
			trials.Has[one.Name] = trials.Has[one.Name] || stay.Until.IsZero()
			trial := bench.Try(one, stay, at, t.For)
			if s.Suspects[one.String()] {
				trial.Why = model.Harmful
			}
			if best, known := trials.Best[one]; !known || trial.IsBetter(best) {
				trials.Best[one] = trial
			}
		}
	}
}

// AnyNode lets AddTrials count all that the store knows.
func AnyNode(string) bool { return true }
