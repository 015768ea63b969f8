package osupdates

import (
	"maps"
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

// PlannedPackages returns the package versions that a plan installs on any node, sorted.
func PlannedPackages(p model.Plan) (all []model.Software) {
	for _, packages := range workOf(p) {
		for _, one := range packages {
			all = append(all, model.Software{Name: one.Name, Version: one.Version})
		}
	}
	return model.SortedSoftware(all)
}

// ProvedPackages returns, by release, the package versions that a successful run has left on its nodes, together with the runs that
// it continues. A version doesn't count for a node that had a newer one by the time of the installation.
func ProvedPackages(p model.Plan, after model.OSReading) map[string][]model.Software {
	w := workOf(p)
	proved := map[string][]model.Software{}
	for _, n := range after.Nodes {
		for _, one := range w[n.Node] {
			if !slices.Contains(n.Newer, one.Name) {
				proved[n.Release] = append(proved[n.Release], model.Software{Name: one.Name, Version: one.Version})
			}
		}
	}

	for release, earlier := range after.Earlier {
		for _, one := range earlier {
			// A proof has one version of a package, which is the later run's.
			if !slices.ContainsFunc(proved[release], func(later model.Software) bool { return later.Name == one.Name }) {
				proved[release] = append(proved[release], one)
			}
		}
	}

	for release, list := range proved {
		proved[release] = model.SortedSoftware(list)
	}

	return proved
}

// noteEarlier records in a reading which of the versions that the runs before a retry were to install are on the nodes now.
func noteEarlier(reading *model.OSReading, attempted []model.Software, nodes []node) {
	if reading == nil || len(attempted) == 0 {
		return
	}

	reading.Earlier = map[string][]model.Software{}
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

// noteInstallations records in a reading which planned packages each installation has installed, also one that has failed half-way,
// and which the node had in a newer version by then. The reading has the nodes of after, in that order.
func noteInstallations(reading *model.OSReading, w work, installed, after []node) {
	if reading == nil {
		return
	}

	position := map[string]int{}
	for i, n := range after {
		position[n.listedName] = i
	}

	for _, during := range installed {
		i := position[during.listedName]
		noted := &reading.Nodes[i]
		noted.Newer = slices.Sorted(maps.Keys(during.Newer))
		for _, p := range w[during.listedName] {
			has, exists := after[i].Installed[p.Name]
			if after[i].Described && (!exists || (has.State == "installed" && has.Version != p.Version)) {
				noted.Untouched = append(noted.Untouched, p.Name)
			}
		}

		// An installation that was killed has printed no list, and only the later reading says what it has done.
		listed := len(during.Changed) > 0 || len(during.Problems) == 0
		if !listed && !after[i].Described {
			continue
		}

		noted.Changed = []string{}
		for _, p := range w[during.listedName] {
			has := after[i].Installed[p.Name]
			isThere := has.State == "installed" && has.Version == p.Version || !after[i].Described && len(during.Problems) == 0
			if isThere && (!listed || slices.Contains(during.Changed, p.Name)) {
				noted.Changed = append(noted.Changed, p.Name)
			}
		}
	}
}

// IsInstallation reports whether a step of `os patch` installs packages.
func IsInstallation(s model.Step) bool { return s.Key == stepInstall.Key }

// InstalledBy returns the versions of a step that installs packages.
func InstalledBy(s model.Step) (all []model.Software) {
	for _, one := range apt.PackagesOf(s.Argv) {
		all = append(all, model.Software{Name: one.Name, Version: one.Version})
	}
	return all
}

// UpdatesOf returns the packages of a plan by node. A plan of an earlier alsbot has no old versions.
func UpdatesOf(c model.Cluster, p model.Plan) *changelog.Planned {
	if p.Updates != nil {
		return p.Updates
	}
	return plannedUpdates(c, workOf(p), nil)
}

// lacksOldVersions reports whether a plan comes from an alsbot that kept only the new versions of its packages.
func lacksOldVersions(p model.Plan) bool {
	if p.Updates == nil {
		return true
	}
	hasOld := func(one changelog.Package) bool { return one.Old != "" }
	return len(p.Updates.Packages) > 0 && !slices.ContainsFunc(p.Updates.Packages, hasOld)
}

// completeUpdates adds the installed versions to the work of such a plan, and returns its packages with their changelogs and ages.
func completeUpdates(c model.Cluster, w work, rs model.Results) *changelog.Planned {
	nodes := readNodes(c, rs, stepRead, w.nodes(c))
	for _, n := range nodes {
		installed := map[string]string{}
		for _, u := range n.Updates {
			installed[u.Name] = u.Old
		}
		for i, p := range w[n.listedName] {
			w[n.listedName][i].Old = installed[p.Name]
		}
	}

	return plannedUpdates(c, w, nodes)
}

// inventoryOf returns the installed versions of some nodes, which were read with the scope apt.Proof.
func inventoryOf(c model.Cluster, nodes []node) *model.Inventory {
	seen := &model.Inventory{Whole: len(nodes) == len(c.Nodes) && c.HasNodeList(), Witnesses: witnessesOf(c, nodes)}
	distinct := map[model.Software]bool{}
	for _, n := range nodes {
		// The inventory is whole only if the installed packages of every node were read, which Described says.
		seen.Whole = seen.Whole && n.Described && len(n.Installed) > 0
		for name, has := range n.Installed {
			if n.Described && has.State == "installed" {
				distinct[model.Software{Name: name, Version: has.Version}] = true
			}
		}
	}

	seen.Installed = model.SortedSoftware(slices.Collect(maps.Keys(distinct)))
	return seen
}

// ChangedBy returns the packages whose scripts a step runs.
func ChangedBy(s model.Step) (names []string) {
	var versions []model.Software
	if IsInstallation(s) {
		versions = InstalledBy(s)
	} else if IsUndoing(s) {
		versions = UndoneBy(s)
	}
	for _, one := range versions {
		names = append(names, one.Name)
	}
	return names
}
