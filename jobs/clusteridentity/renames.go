package clusteridentity

import (
	"fmt"
	"maps"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/runs"
)

// Renames maps the former names of clusters whose records have to move to their present names. It returns a problem for each name
// whose records would pass to a cluster that they don't belong to. cores comes from runs.Cores.
func Renames(cfg *config.Config, cores map[string][]string) (present map[string]string, problems []config.Mistake) {
	m := newMatcher(cfg, cores)
	present = map[string]string{}
	for i, c := range cfg.Clusters {
		moves, problem := m.follows(c)
		if moves {
			present[c.Formerly] = c.Name
		}
		if problem != "" {
			problems = append(problems, config.Mistake{Path: fmt.Sprintf("clusters[%d].formerly", i), Text: problem})
		}
	}

	for _, name := range slices.Sorted(maps.Keys(cores)) {
		gets, ok := present[name]
		if !ok && m.marks[name] == nil {
			continue // No cluster gets these records. UndeclaredRenames reports them.
		} else if !ok {
			gets = name
		}

		if m.keepsHost(gets, name) { // The cluster was split, or has only lost some hosts.
			continue
		}

		if k := slices.IndexFunc(m.claimants[name], func(i int) bool { return m.outranks(cfg.Clusters[i].Name, gets, name) }); k >= 0 {
			i := m.claimants[name][k]
			problems = append(problems,
				config.Mistake{Path: fmt.Sprintf("clusters[%d]", i), Text: wrongOwnerProblem(name, gets, cfg.Clusters[i])})
		}
	}

	return present, problems
}

// wrongOwnerProblem says that the records under a name belong to owner but would pass to another cluster, and how to correct the
// config. gets is the name of that other cluster.
func wrongOwnerProblem(name, gets string, owner config.Cluster) string {
	fix := fmt.Sprintf("To keep them with their cluster, set `formerly: %s` below `name: %s`", name, owner.Name)
	if owner.Name == name {
		fix = fmt.Sprintf("Remove `formerly: %s` below `name: %s`", name, gets)
	} else if gets != name {
		fix += ", and not below `name: " + gets + "`"
	}

	if owner.IsHosts() {
		return fmt.Sprintf("the runs and backups of @%s are of hosts that the config lists under @%s. They would pass to another cluster, "+
			"which it calls @%s. %s", name, owner.Name, gets, fix)
	}

	return fmt.Sprintf("the runs and backups of @%s are of the core %s, which the config calls @%s. They would pass to another cluster, "+
		"which it calls @%s. %s. If only addresses have changed, put the cores' host keys for the new addresses into known_hosts",
		name, owner.Core, owner.Name, gets, fix)
}

// matcher decides which configured cluster the records under a name belong to.
type matcher struct {
	cores map[string][]string // marks on record, by the name on record
	marks map[string][]string // present marks, by the name in the config
	found map[[2]string]int   // found has the evidence, by the name in the config and the name on record.
	// claimants has, for each name on record, the positions in the config of the clusters that have one of its marks.
	claimants map[string][]int
}

func newMatcher(cfg *config.Config, cores map[string][]string) matcher {
	m := matcher{cores: cores, marks: map[string][]string{}, found: map[[2]string]int{}, claimants: map[string][]int{}}
	recordedUnder := map[string][]string{}
	for name, marks := range cores {
		for _, mark := range marks {
			recordedUnder[mark] = append(recordedUnder[mark], name)
		}
	}

	for position, c := range cfg.Clusters {
		m.marks[c.Name] = marksOf(c)
		for i, mark := range m.marks[c.Name] {
			kind := sameKey
			if i == 0 || runs.IsHostMark(mark) { // A core's first mark is its address, and so is the mark of a plain host.
				kind = sameAddress
			}

			for _, name := range recordedUnder[mark] {
				pair := [2]string{c.Name, name}
				if m.found[pair] == 0 {
					m.claimants[name] = append(m.claimants[name], position)
				}
				m.found[pair] |= kind
			}
		}
	}

	return m
}

// The evidence that two cores are one machine. A host key counts more than an address, which another
// machine can take over. The address decides between clones, which have the same host keys.
const (
	sameAddress = 1 << iota
	sameKey
)

// evidence returns what the core of a configured cluster has in common with the core on record under a name.
func (m matcher) evidence(cluster, name string) int { return m.found[[2]string{cluster, name}] }

// keepsHost reports whether a configured cluster has one of the plain hosts that are on record under a name.
func (m matcher) keepsHost(cluster, name string) bool {
	return m.evidence(cluster, name)&sameAddress != 0 && runs.IsHostMark(m.marks[cluster][0])
}

// outranks reports whether the records under a name belong to a cluster rather than to its rival. They don't if the cluster is only
// a clone of that core, and has records under its own name.
func (m matcher) outranks(cluster, rival, name string) bool {
	found := m.evidence(cluster, name)
	own := m.evidence(cluster, cluster)
	if own > 0 && cluster != name && runs.IsHostMark(m.marks[cluster][0]) { // A host has only moved from one cluster to another.
		return false
	}
	if found <= m.evidence(rival, name) {
		return false
	}
	if found != own {
		return found > own
	}

	return cluster == name || found&sameAddress != 0
}

// follows reports whether the records under a cluster's former name have to move to it. If another cluster
// has that name in the config, only the cores can tell whether they have moved at an earlier start.
func (m matcher) follows(c config.Cluster) (moves bool, problem string) {
	from := c.Formerly
	if m.marks[from] == nil {
		return from != "", ""
	}

	stays := m.evidence(from, from)
	known := m.cores[c.Name] != nil
	switch {
	case m.cores[from] == nil:
		return false, ""
	case m.outranks(c.Name, from, from), !known && stays == 0:
		return true, ""
	case !known:
		return false, fmt.Sprintf("%s is still the name of the same cluster as before, so @%s can't take its runs and backups: "+
			"remove this line", from, c.Name)
	case stays&sameAddress != 0, stays > m.evidence(c.Name, from), m.evidence(c.Name, c.Name)&sameAddress != 0:
		return false, ""
	}

	return false, fmt.Sprintf("@%s and @%s both have new addresses, so alsbot can't tell whose records are whose. "+
		"If the names were changed at an earlier start, remove this line. "+
		"If not, change the names first and the addresses afterwards", c.Name, from)
}
