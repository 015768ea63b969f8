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

// What a patch can be on a cluster.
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
	// Names has the patches to show, first those that wait on the most clusters.
	Names []string
	// Everywhere counts the patches that Names leaves out because every cluster has them. `--all` shows them too.
	Everywhere int
	clusters   []runs.Member
}

// PatchesOf returns the patches that the clusters of a run have named so far. It has none unless the run is `patch status`.
func PatchesOf(r runs.Run) (p Patches) {
	if r.Request.Operation != PatchStatus {
		return p
	}

	waitsOn := map[string]int{}
	for _, m := range r.Members {
		if !strings.HasPrefix(m.Command, PatchStatus) {
			continue
		}
		p.clusters = append(p.clusters, m)
		for _, name := range m.Installed {
			waitsOn[name] += 0 // List the patch even if it waits on no cluster.
		}
		for _, name := range waitingOn(m) {
			waitsOn[name]++
		}
	}

	for name := range waitsOn {
		if len(p.where(name, installed)) == len(p.clusters) && !r.Request.Has("all") {
			p.Everywhere++
		} else {
			p.Names = append(p.Names, name)
		}
	}

	slices.SortFunc(p.Names, func(a, b string) int { return cmp.Or(cmp.Compare(waitsOn[b], waitsOn[a]), cmp.Compare(a, b)) })
	return p
}

func waitingOn(m runs.Member) []string {
	if m.Verdict == nil || m.Verdict.Data.Patches == nil {
		return nil
	}
	return m.Verdict.Data.Patches.Names
}

// stateOn says what a patch is on a cluster. Only a complete list can prove that a patch isn't offered.
func stateOn(m runs.Member, patch string) string {
	switch {
	case slices.Contains(waitingOn(m), patch):
		return waiting
	case m.Installed == nil:
		return unknown
	case slices.Contains(m.Installed, patch):
		return installed
	}
	return notOffered
}

// where returns the clusters on which a patch is in a state.
func (p Patches) where(patch, state string) (clusters []string) {
	for _, m := range p.clusters {
		if stateOn(m, patch) == state {
			clusters = append(clusters, "@"+m.Cluster)
		}
	}
	return clusters
}

// HasColumns reports whether Table gives each cluster a column of its own.
func (p Patches) HasColumns(columns int) bool { return len(p.clusters) <= columns }

// Table has a row for each patch, below the heads. Up to `columns` clusters get a column each. With more, one cell says where the
// patch is in which state, so the table is equally wide for any number of clusters.
func (p Patches) Table(columns int) [][]string {
	wide := p.HasColumns(columns)
	heads := []string{"PATCH", "CLUSTERS"}
	if wide {
		heads = heads[:1]
		for _, m := range p.clusters {
			heads = append(heads, "@"+m.Cluster)
		}
	}

	table := [][]string{heads}
	for _, patch := range p.Names {
		if !wide {
			table = append(table, []string{patch, p.spread(patch)})
			continue
		}
		row := []string{patch}
		for _, m := range p.clusters {
			row = append(row, stateOn(m, patch))
		}
		table = append(table, row)
	}

	return table
}

// spread says in one cell on which clusters a patch is in each state.
func (p Patches) spread(patch string) string {
	var clauses []string
	for _, state := range []string{waiting, unknown, notOffered, installed} {
		if clusters := p.where(patch, state); len(clusters) > 0 {
			clauses = append(clauses, state+" on "+nameOrCount(clusters))
		}
	}
	return strings.Join(clauses, "; ")
}

// waitingPatches says in a sentence how many different patches wait on a run's clusters. It returns "" if none is known to wait.
func waitingPatches(r runs.Run) string {
	p := PatchesOf(r)
	waits := slices.DeleteFunc(p.Names, func(patch string) bool { return p.where(patch, waiting) == nil })
	switch len(waits) {
	case 0:
		return ""
	case 1:
		return "1 patch is waiting."
	}
	return prose.Count(len(waits), "patch") + " are waiting."
}
