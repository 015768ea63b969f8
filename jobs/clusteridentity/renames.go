package clusteridentity

import (
	"fmt"
	"maps"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/runs"
)

// Renames returns the clusters whose stored runs and backups have to move because of `formerly`, as a map from old to present names.
// It returns a problem for each name whose records would pass to a cluster of other machines, as when two names were swapped.
// cores contains the stored addresses and host keys of each cluster.
func Renames(cfg *config.Config, cores map[string][]string) (present map[string]string, problems []config.Mistake) {
	m := newMatcher(cfg, cores)
	present = map[string]string{}
	for i, c := range cfg.Clusters {
		moves, problem := m.checkFormerName(c)
		if moves {
			present[c.Formerly] = c.Name
		}
		if problem != "" {
			problems = append(problems, config.Mistake{Path: fmt.Sprintf("clusters[%d].formerly", i), Text: problem})
		}
	}

	for _, name := range slices.Sorted(maps.Keys(cores)) {
		receiver, isRenamed := present[name]
		if !isRenamed {
			if m.marks[name] == nil {
				continue // No cluster gets these records. UndeclaredRenames reports them.
			}
			receiver = name
		}

		if m.keepsHost(receiver, name) { // The cluster was split, or only lost some hosts.
			continue
		}

		// The claimants are the configured clusters that share an address or a host key with these records.
		for _, i := range m.claimants[name] {
			claimant := cfg.Clusters[i]
			if m.outranks(claimant.Name, receiver, name) {
				problem := wrongOwnerProblem(name, receiver, claimant)
				problems = append(problems, config.Mistake{Path: fmt.Sprintf("clusters[%d]", i), Text: problem})
				break
			}
		}
	}

	return present, problems
}

// wrongOwnerProblem says that the records under a name belong to owner but would pass to another cluster, and how to correct the
// config. receiver is the name of that other cluster.
func wrongOwnerProblem(name, receiver string, owner config.Cluster) string {
	fix := fmt.Sprintf("To keep them with their cluster, set `formerly: %s` below `name: %s`", name, owner.Name)
	if owner.Name == name {
		fix = fmt.Sprintf("Remove `formerly: %s` below `name: %s`", name, receiver)
	} else if receiver != name {
		fix += ", and not below `name: " + receiver + "`"
	}

	if owner.IsHosts() {
		return fmt.Sprintf("the runs and backups of @%s are of hosts that the config lists under @%s. They would pass to another cluster, "+
			"which it calls @%s. %s", name, owner.Name, receiver, fix)
	}

	return fmt.Sprintf("the runs and backups of @%s are of the core %s, which the config calls @%s. They would pass to another cluster, "+
		"which it calls @%s. %s. If only addresses have changed, put the cores' host keys for the new addresses into known_hosts",
		name, owner.Core, owner.Name, receiver, fix)
}

// matcher decides which configured cluster the records under a name belong to.
type matcher struct {
	cores          map[string][]string // marks on record, by the name on record
	marks          map[string][]string // present marks, by the name in the config
	evidenceByPair map[[2]string]int   // the evidence, by the name in the config and the name on record
	// claimants contains, for each name on record, the positions in the config of the clusters that have one of its marks.
	claimants map[string][]int
}

// newMatcher finds out what each configured cluster has in common with each stored cluster: an address, an SSH host key, or both.
// Addresses and keys are called marks. cores contains the stored marks by the name of the cluster.
func newMatcher(cfg *config.Config, cores map[string][]string) matcher {
	m := matcher{cores: cores, marks: map[string][]string{}, evidenceByPair: map[[2]string]int{}, claimants: map[string][]int{}}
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
				if m.evidenceByPair[pair] == 0 {
					m.claimants[name] = append(m.claimants[name], position)
				}
				m.evidenceByPair[pair] |= kind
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

// evidence returns what the core of a configured cluster has in common with the core on record under a name, as a combination of
// sameAddress and sameKey. A greater number is stronger evidence.
func (m matcher) evidence(cluster, name string) int {
	return m.evidenceByPair[[2]string{cluster, name}]
}

// keepsHost reports whether a configured cluster contains one of the plain hosts that are on record under a name.
func (m matcher) keepsHost(cluster, name string) bool {
	return m.evidence(cluster, name)&sameAddress != 0 && runs.IsHostMark(m.marks[cluster][0])
}

// outranks reports whether the runs and backups that are stored under name belong to one configured cluster rather than to its rival.
// The better match with the stored machine wins, and an equal host key counts more than an equal address.
// The cluster loses if it matches the records under its own name better, as the clone of a machine does.
func (m matcher) outranks(cluster, rival, name string) bool {
	claim := m.evidence(cluster, name)
	claimToOwnName := m.evidence(cluster, cluster)

	hasOtherRecords := claimToOwnName > 0 && cluster != name
	if hasOtherRecords && runs.IsHostMark(m.marks[cluster][0]) { // A host only moved from one cluster to another.
		return false
	}
	if claim <= m.evidence(rival, name) {
		return false
	}
	if claim != claimToOwnName {
		return claim > claimToOwnName
	}

	// Both sets of records match equally well. Clones share their host keys, so the address decides.
	return cluster == name || claim&sameAddress != 0
}

// checkFormerName reports whether the stored runs and backups under a cluster's `formerly` name have to move to it, or returns a problem
// with that line. Another cluster may now have the former name in the config. Only the stored addresses and host keys then show
// whether the records already moved at an earlier start.
func (m matcher) checkFormerName(c config.Cluster) (moves bool, problem string) {
	former := c.Formerly
	isReused := m.marks[former] != nil
	if !isReused {
		return former != "", ""
	}
	if m.cores[former] == nil { // There are no records to move.
		return false, ""
	}
	if m.outranks(c.Name, former, former) {
		return true, ""
	}

	// rivalClaim is the evidence that the records belong to the cluster which now has the former name.
	rivalClaim := m.evidence(former, former)
	hasOwnRecords := m.cores[c.Name] != nil
	if !hasOwnRecords {
		if rivalClaim == 0 {
			return true, ""
		}
		return false, fmt.Sprintf("%s is still the name of the same cluster as before, so @%s can't take its runs and backups: "+
			"remove this line", former, c.Name)
	}

	belongToRival := rivalClaim&sameAddress != 0 || rivalClaim > m.evidence(c.Name, former)
	matchesOwnRecords := m.evidence(c.Name, c.Name)&sameAddress != 0
	if belongToRival || matchesOwnRecords { // The records moved at an earlier start.
		return false, ""
	}

	return false, fmt.Sprintf("@%s and @%s both have new addresses, so alsbot can't tell whose records are whose. "+
		"If the names were changed at an earlier start, remove this line. "+
		"If not, change the names first and the addresses afterwards", c.Name, former)
}
