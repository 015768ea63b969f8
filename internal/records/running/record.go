package running

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
)

// record is the stored form of a cluster's nodes. Nodes have mostly the same versions since the same readings, so they share them.
type record struct {
	Nodes   []Node  `json:"nodes"`
	Batches []batch `json:"batches,omitempty"`
}

// batch has the versions that have the same time on the same nodes.
type batch struct {
	Since    time.Time `json:"since,omitzero"`
	On       []int     `json:"on"` // On has indexes of record.Nodes.
	Versions []string  `json:"versions"`
}

// pack returns the same record for the same nodes, so that a reading without news writes nothing.
func pack(nodes []Node) (r record) {
	type dated struct {
		version string
		since   time.Time
	}
	on := map[dated][]int{}
	for i, n := range nodes {
		for one, since := range n.Since {
			key := dated{one.String(), since}
			on[key] = append(on[key], i)
		}
		n.Since = nil
		r.Nodes = append(r.Nodes, n)
	}
	inOrder := func(a, b dated) int {
		return cmp.Or(a.since.Compare(b.since), slices.Compare(on[a], on[b]), cmp.Compare(a.version, b.version))
	}
	for _, d := range slices.SortedFunc(maps.Keys(on), inOrder) {
		if last := len(r.Batches) - 1; last < 0 || !r.Batches[last].Since.Equal(d.since) || !slices.Equal(r.Batches[last].On, on[d]) {
			r.Batches = append(r.Batches, batch{Since: d.since, On: on[d]})
		}
		last := &r.Batches[len(r.Batches)-1]
		last.Versions = append(last.Versions, d.version)
	}
	return r
}

func (r record) unpack() []Node {
	nodes := slices.Clone(r.Nodes)
	for i := range nodes {
		nodes[i].Since = map[model.Software]time.Time{}
	}
	for _, b := range r.Batches {
		for _, text := range b.Versions {
			name, version, _ := strings.Cut(text, " ")
			for _, i := range b.On {
				nodes[i].Since[model.Software{Name: name, Version: version}] = b.Since
			}
		}
	}
	return nodes
}
