package versionage

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
)

// record is the stored form of a cluster's nodes. Nodes have mostly the same versions since the same readings, so they share them.
type record struct {
	Nodes   []Node  `json:"nodes"`
	Batches []batch `json:"batches,omitempty"`
}

// batch has the versions that have the same times on the same nodes.
type batch struct {
	Stay
	On       []int    `json:"on"` // On has indexes of record.Nodes.
	Versions []string `json:"versions"`
}

func (s Stay) compare(other Stay) int {
	return cmp.Or(s.Since.Compare(other.Since), s.Until.Compare(other.Until), s.After.Compare(other.After),
		s.Away.From.Compare(other.Away.From), s.Away.Until.Compare(other.Away.Until))
}

// pack returns the same record for the same nodes, so that a reading without news writes nothing.
func pack(nodes []Node) (r record) {
	type dated struct {
		version string
		Stay
	}
	on := map[dated][]int{}

	for i, n := range nodes {
		for one, stay := range n.Stays {
			key := dated{one.String(), stay}
			on[key] = append(on[key], i)
		}
		n.Stays = nil
		r.Nodes = append(r.Nodes, n)
	}

	inOrder := func(a, b dated) int {
		return cmp.Or(a.compare(b.Stay), slices.Compare(on[a], on[b]), cmp.Compare(a.version, b.version))
	}
	for _, d := range slices.SortedFunc(maps.Keys(on), inOrder) {
		if last := len(r.Batches) - 1; last < 0 || r.Batches[last].compare(d.Stay) != 0 || !slices.Equal(r.Batches[last].On, on[d]) {
			r.Batches = append(r.Batches, batch{Stay: d.Stay, On: on[d]})
		}
		last := &r.Batches[len(r.Batches)-1]
		last.Versions = append(last.Versions, d.version)
	}

	return r
}

func (r record) unpack() []Node {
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
