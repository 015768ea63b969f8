package groupresult

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// PatchStatus is the read whose answer on a group includes a table of patches and clusters.
const PatchStatus = "patch status"

// The states that a patch can have on a cluster.
const (
	waiting    = "waiting"
	unknown    = "unknown"
	notOffered = "not offered"
	installed  = "installed"
)

// columnsInTerminal is how many clusters get a column each on the command line.
const columnsInTerminal = 6

// Patches says where each patch is installed. It leaves out plain hosts, which have updates instead of patches.
type Patches struct {
	// Names contains the patches to show, first those that wait on the most clusters.
	Names []string
	// Everywhere counts the patches that Names leaves out because every cluster has them. `--all` shows them too.
	Everywhere int
	clusters   []runs.Member
}

// PatchesOf collects the ALS patches that the clusters of a group have reported so far, for a table of patches and clusters. Patches
// that all clusters have are only counted, unless the request has --all. The result is empty unless the run is `patch status`.
func PatchesOf(r runs.Run) (p Patches) {
	if r.Request.Operation != PatchStatus {
		return p
	}

	waitingCount := map[string]int{}
	for _, member := range r.Members {
		if !strings.HasPrefix(member.Command, PatchStatus) { // Plain hosts answer with another command.
			continue
		}
		p.clusters = append(p.clusters, member)
		for _, name := range member.Installed {
			waitingCount[name] += 0 // List the patch even if it waits on no cluster.
		}
		for _, name := range patchesWaitingOnCluster(member) {
			waitingCount[name]++
		}
	}

	for name := range waitingCount {
		isEverywhere := len(p.clustersWith(name, installed)) == len(p.clusters)
		if isEverywhere && !r.Request.Has("all") {
			p.Everywhere++
		} else {
			p.Names = append(p.Names, name)
		}
	}

	slices.SortFunc(p.Names, func(a, b string) int {
		return cmp.Or(cmp.Compare(waitingCount[b], waitingCount[a]), cmp.Compare(a, b))
	})
	return p
}

// patchesWaitingOnCluster returns the patches that a cluster of the group has reported as available and not installed.
func patchesWaitingOnCluster(m runs.Member) []string {
	if m.Verdict == nil || m.Verdict.Data.Patches == nil {
		return nil
	}
	return m.Verdict.Data.Patches.Names
}

// patchStateOnCluster says whether a patch is waiting, installed or not offered on one cluster of a group. Only a complete list of
// installed patches can prove that a patch isn't offered, so without that list the state is unknown.
func patchStateOnCluster(m runs.Member, patch string) string {
	switch {
	case slices.Contains(patchesWaitingOnCluster(m), patch):
		return waiting
	case m.Installed == nil:
		return unknown
	case slices.Contains(m.Installed, patch):
		return installed
	}
	return notOffered
}

// clustersWith returns the clusters on which a patch is in a state, each with its @.
func (p Patches) clustersWith(patch, state string) (clusters []string) {
	for _, m := range p.clusters {
		if patchStateOnCluster(m, patch) == state {
			clusters = append(clusters, "@"+m.Cluster)
		}
	}
	return clusters
}

// HasColumns reports whether Table gives each cluster a column of its own, if there may be at most this many such columns.
func (p Patches) HasColumns(columns int) bool { return len(p.clusters) <= columns }

// Table returns a row of headings, and a row for each patch. Up to `columns` clusters get a column each. With more clusters, one cell
// says where the patch is in which state, so the table is equally wide for any number of clusters.
func (p Patches) Table(columns int) [][]string {
	if !p.HasColumns(columns) {
		table := [][]string{{"PATCH", "CLUSTERS"}}
		for _, patch := range p.Names {
			table = append(table, []string{patch, p.describeStates(patch)})
		}
		return table
	}

	headings := []string{"PATCH"}
	for _, member := range p.clusters {
		headings = append(headings, "@"+member.Cluster)
	}

	table := [][]string{headings}
	for _, patch := range p.Names {
		row := []string{patch}
		for _, member := range p.clusters {
			row = append(row, patchStateOnCluster(member, patch))
		}
		table = append(table, row)
	}
	return table
}

// describeStates says in one cell on which clusters a patch is in each state.
func (p Patches) describeStates(patch string) string {
	var clauses []string
	for _, state := range []string{waiting, unknown, notOffered, installed} {
		if clusters := p.clustersWith(patch, state); len(clusters) > 0 {
			clauses = append(clauses, state+" on "+nameOrCount(clusters))
		}
	}
	return strings.Join(clauses, "; ")
}

// waitingPatches says in a sentence how many different patches wait on a run's clusters. It returns "" if none is known to wait.
func waitingPatches(r runs.Run) string {
	patches := PatchesOf(r)
	count := 0
	for _, patch := range patches.Names {
		if len(patches.clustersWith(patch, waiting)) > 0 {
			count++
		}
	}

	switch count {
	case 0:
		return ""
	case 1:
		return "1 patch is waiting."
	}
	return prose.Count(count, "patch") + " are waiting."
}
