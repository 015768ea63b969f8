package ospatch

import (
	"maps"
	"slices"

	"alsbot/internal/kernel"
)

// PlannedPackages returns the package versions that a plan installs on any node, sorted.
func PlannedPackages(p kernel.Plan) (all []kernel.Software) {
	for _, packages := range workOf(p) {
		for _, one := range packages {
			all = append(all, kernel.Software{Name: one.Name, Version: one.Version})
		}
	}
	return kernel.SortedSoftware(all)
}

// ProvedPackages returns, by release, the package versions that a successful run has left on its nodes, together with the runs that
// it continues. A version doesn't count for a node that had a newer one by the time of the installation.
func ProvedPackages(p kernel.Plan, after kernel.OSReading) map[string][]kernel.Software {
	w := workOf(p)
	proved := map[string][]kernel.Software{}
	for _, n := range after.Nodes {
		for _, one := range w[n.Node] {
			if !slices.Contains(n.Newer, one.Name) {
				proved[n.Release] = append(proved[n.Release], kernel.Software{Name: one.Name, Version: one.Version})
			}
		}
	}
	for release, earlier := range after.Earlier {
		for _, one := range earlier {
			// A proof has one version of a package, which is the later run's.
			if !slices.ContainsFunc(proved[release], func(later kernel.Software) bool { return later.Name == one.Name }) {
				proved[release] = append(proved[release], one)
			}
		}
	}
	for release, list := range proved {
		proved[release] = kernel.SortedSoftware(list)
	}
	return proved
}

// noteEarlier records in a reading which of the versions that the runs before a retry were to install are on the nodes now.
func noteEarlier(reading *kernel.OSReading, attempted []kernel.Software, nodes []node) {
	if reading == nil || len(attempted) == 0 {
		return
	}
	reading.Earlier = map[string][]kernel.Software{}
	for _, n := range nodes {
		release := n.Release.String()
		for _, one := range attempted {
			has := n.Installed[one.Name]
			if has.State == "installed" && has.Version == one.Version && !slices.Contains(reading.Earlier[release], one) {
				reading.Earlier[release] = append(reading.Earlier[release], one)
			}
		}
	}
}

// noteNewer records in a reading which planned packages each node had in a newer version during its installation.
func noteNewer(reading *kernel.OSReading, installed []node) {
	if reading == nil {
		return
	}
	for _, n := range installed {
		i := slices.IndexFunc(reading.Nodes, func(read kernel.OSNode) bool { return read.Node == n.listedName })
		at := &reading.Nodes[i]
		for name := range n.Newer {
			at.Newer = append(at.Newer, name)
		}
		slices.Sort(at.Newer)
	}
}

// inventoryOf returns the installed versions of some nodes, which were read with the scope apt.Proof.
func inventoryOf(c kernel.Cluster, nodes []node) *kernel.Inventory {
	seen := &kernel.Inventory{Whole: len(nodes) == len(c.Nodes) && c.HasNodeList()}
	distinct := map[kernel.Software]bool{}
	for _, n := range nodes {
		// The inventory is whole only if the installed packages of every node were read, which Described says.
		seen.Whole = seen.Whole && n.Described && len(n.Installed) > 0
		for name, has := range n.Installed {
			if n.Described && has.State == "installed" {
				distinct[kernel.Software{Name: name, Version: has.Version}] = true
			}
		}
	}
	seen.Installed = kernel.SortedSoftware(slices.Collect(maps.Keys(distinct)))
	return seen
}
