package versionage

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
)

// record is the stored form of a cluster's nodes. Most nodes have had the same versions since the same readings, so the versions are
// stored once, in batches.
type record struct {
	Nodes   []Node  `json:"nodes"`
	Batches []batch `json:"batches,omitempty"`
}

// batch contains the versions that have the same stay on the same nodes.
type batch struct {
	Stay
	On       []int    `json:"on"` // On contains indexes of record.Nodes.
	Versions []string `json:"versions"`
}

// compare orders two periods in which a version was on a node by all their times. It returns 0 only if they are equal.
func (s Stay) compare(other Stay) int {
	return cmp.Or(s.Since.Compare(other.Since), s.Until.Compare(other.Until), s.After.Compare(other.After),
		s.Away.From.Compare(other.Away.From), s.Away.Until.Compare(other.Away.Until))
}

// pack converts the software of some nodes to its compact stored form. Versions that were on the same nodes for the same period, their
// stay, share a batch. The same nodes always give the same record, so that a check that finds no change writes nothing.
func pack(nodes []Node) (r record) {
	type versionStay struct {
		version string
		Stay
	}

	nodesWith := map[versionStay][]int{} // The values are indexes of nodes.
	for i, node := range nodes {
		for software, stay := range node.Stays {
			key := versionStay{software.String(), stay}
			nodesWith[key] = append(nodesWith[key], i)
		}
		node.Stays = nil
		r.Nodes = append(r.Nodes, node)
	}

	// In this order, the versions that share a batch follow each other.
	inOrder := func(a, b versionStay) int {
		return cmp.Or(a.compare(b.Stay), slices.Compare(nodesWith[a], nodesWith[b]), cmp.Compare(a.version, b.version))
	}
	for _, key := range slices.SortedFunc(maps.Keys(nodesWith), inOrder) {
		r.addVersion(key.version, key.Stay, nodesWith[key])
	}

	return r
}

// addVersion adds a package version to the stored record, with its stay, the period that it spent on the nodes with these indexes.
// It joins the last batch of versions if that batch has the same stay on the same nodes, and otherwise begins a new batch.
func (r *record) addVersion(version string, stay Stay, nodes []int) {
	if len(r.Batches) > 0 {
		last := &r.Batches[len(r.Batches)-1]
		if last.compare(stay) == 0 && slices.Equal(last.On, nodes) {
			last.Versions = append(last.Versions, version)
			return
		}
	}
	r.Batches = append(r.Batches, batch{Stay: stay, On: nodes, Versions: []string{version}})
}

// unpack returns the nodes of a stored record, each with the periods (stays) that its package versions spent on it.
// The record stores versions with the same period and nodes together, as a batch. unpack is the reverse of pack.
func (r *record) unpack() []Node {
	nodes := slices.Clone(r.Nodes)
	for i := range nodes {
		nodes[i].Stays = map[model.Software]Stay{}
	}

	for _, b := range r.Batches {
		for _, text := range b.Versions {
			name, version, _ := strings.Cut(text, " ")
			for _, i := range b.On {
				nodes[i].Stays[model.Software{Name: name, Version: version}] = b.Stay
			}
		}
	}

	return nodes
}
