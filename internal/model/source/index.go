package source

import "slices"

// Index finds the sources of each host. With a source for each of many hosts, asking every source about every host would take too long.
type Index struct {
	sources    []Source
	everywhere []int            // everywhere contains the positions of the sources that apply to all hosts.
	byWord     map[string][]int // byWord contains the positions of the sources that have a host or role:NAME in On.
}

// IndexOf returns the index of a cluster's sources.
func IndexOf(sources []Source) Index {
	index := Index{sources: sources, byWord: map[string][]int{}}
	for i, s := range sources {
		if len(s.On) == 0 {
			index.everywhere = append(index.everywhere, i)
		}
		for _, word := range s.On {
			index.byWord[word] = append(index.byWord[word], i)
		}
	}
	return index
}

// On returns the sources for which IsOn is true, in their order.
func (index Index) On(host string, roles []string) (sources []Source) {
	positions := slices.Concat(index.everywhere, index.byWord[host])
	for _, role := range roles {
		positions = append(positions, index.byWord["role:"+role]...)
	}
	slices.Sort(positions)

	for _, i := range slices.Compact(positions) {
		sources = append(sources, index.sources[i])
	}
	return sources
}
