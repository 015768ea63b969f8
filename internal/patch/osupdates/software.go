package osupdates

import (
	"maps"
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

// PlannedPackages returns the package versions that a plan installs on any node, sorted.
func PlannedPackages(p model.Plan) (versions []model.Software) {
	for _, packages := range workOf(p) {
		for _, pkg := range packages {
			versions = append(versions, softwareOf(pkg))
		}
	}
	return model.SortedSoftware(versions)
}

// ProvedPackages returns, by OS release, the package versions that a successful run installed, which --like can install elsewhere.
// They include the versions of the runs that it retried. A version doesn't count for a node that had a newer one by the time of the
// installation. after is what was read from the nodes at the end of the run.
func ProvedPackages(p model.Plan, after model.OSReading) map[string][]model.Software {
	w := workOf(p)
	proved := map[string][]model.Software{}
	for _, n := range after.Nodes {
		for _, pkg := range w[n.Node] {
			if !slices.Contains(n.Newer, pkg.Name) {
				proved[n.Release] = append(proved[n.Release], softwareOf(pkg))
			}
		}
	}

	for release, earlier := range after.Earlier {
		for _, software := range earlier {
			// A proof contains only one version of a package, and the later run's version wins.
			hasLater := slices.ContainsFunc(proved[release], func(later model.Software) bool { return later.Name == software.Name })
			if !hasLater {
				proved[release] = append(proved[release], software)
			}
		}
	}

	for release, list := range proved {
		proved[release] = model.SortedSoftware(list)
	}

	return proved
}

// noteEarlier is for a retry of `os patch`. attempted contains the versions that the runs before it were to install. It records in
// reading, by OS release, which of them the nodes have now, so that --like can install those too.
func noteEarlier(reading *model.OSReading, attempted []model.Software, nodes []node) {
	if reading == nil || len(attempted) == 0 {
		return
	}

	reading.Earlier = map[string][]model.Software{}
	for _, n := range nodes {
		release := n.Release.String()
		for _, software := range attempted {
			if n.hasInstalled(software) && !slices.Contains(reading.Earlier[release], software) {
				reading.Earlier[release] = append(reading.Earlier[release], software)
			}
		}
	}
}

// hasInstalled reports whether dpkg lists exactly this version on the node, and as completely installed.
func (n node) hasInstalled(software model.Software) bool {
	current := n.Installed[software.Name]
	return current.State == "installed" && current.Version == software.Version
}

// noteInstallations records what each node's installation did with its planned packages (w), even if it failed halfway. That is which
// packages it changed, which it left untouched, and which the node already had in a newer version. installed contains the output of
// each installation that ran, and after the nodes at the end of the run. reading, which is stored, must have the same nodes in order.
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
		planned := w[during.listedName]
		record := &reading.Nodes[i]
		record.Newer = slices.Sorted(maps.Keys(during.Newer))
		record.Untouched = append(record.Untouched, untouchedPackages(planned, after[i])...)
		if changed, isKnown := changedByInstallation(planned, during, after[i]); isKnown {
			record.Changed = changed
		}
	}
}

// untouchedPackages returns the planned packages that the reading after an installation shows as absent, or as installed in another
// version. It returns none if the node's packages couldn't be read.
func untouchedPackages(planned []apt.Package, after node) (names []string) {
	if !after.Described {
		return nil
	}

	for _, p := range planned {
		current, exists := after.Installed[p.Name]
		hasOtherVersion := current.State == "installed" && current.Version != p.Version
		if !exists || hasOtherVersion {
			names = append(names, p.Name)
		}
	}
	return names
}

// changedByInstallation returns the planned packages that an installation installed. during is its output, and after is the later reading
// of the node. isKnown is false if neither shows what happened. Otherwise names isn't nil.
func changedByInstallation(planned []apt.Package, during, after node) (names []string, isKnown bool) {
	// An installation that was killed printed no list, so only the later reading shows what it did.
	succeeded := len(during.Problems) == 0
	hasList := len(during.Changed) > 0 || succeeded
	if !hasList && !after.Described {
		return nil, false
	}

	// Without a later reading, a successful installation is trusted.
	isTrusted := succeeded && !after.Described
	names = []string{}
	for _, p := range planned {
		isInstalled := isTrusted || after.hasInstalled(softwareOf(p))
		mayBeChanged := !hasList || slices.Contains(during.Changed, p.Name)
		if isInstalled && mayBeChanged {
			names = append(names, p.Name)
		}
	}
	return names, true
}

// IsInstallation reports whether a step of `os patch` installs packages.
func IsInstallation(s model.Step) bool { return s.Key == stepInstall.Key }

// InstalledBy returns the package versions that an installation step installs.
func InstalledBy(s model.Step) (versions []model.Software) {
	for _, pkg := range apt.PackagesOf(s.Argv) {
		versions = append(versions, softwareOf(pkg))
	}
	return versions
}

// UpdatesOf returns the packages of a plan by node. For a plan of an earlier release of alsbot, the old versions are missing.
func UpdatesOf(c model.Cluster, p model.Plan) *changelog.Planned {
	if p.Updates != nil {
		return p.Updates
	}
	return plannedUpdates(c, workOf(p), nil)
}

// lacksOldVersions reports whether a plan comes from a release of alsbot that stored only the new versions of its packages.
func lacksOldVersions(p model.Plan) bool {
	if p.Updates == nil {
		return true
	}
	hasOld := func(pkg changelog.Package) bool { return pkg.Old != "" }
	return len(p.Updates.Packages) > 0 && !slices.ContainsFunc(p.Updates.Packages, hasOld)
}

// completeUpdates repairs a plan from an earlier release of alsbot, which stored only the new versions. It adds the installed versions
// from the results to w, the plan's packages by node. It returns those packages with their changelogs and ages.
func completeUpdates(c model.Cluster, w work, rs model.Results) *changelog.Planned {
	nodes := readNodes(c, rs, stepRead, w.nodes(c))
	for _, n := range nodes {
		oldVersions := map[string]string{}
		for _, u := range n.Updates {
			oldVersions[u.Name] = u.Old
		}
		for i, p := range w[n.listedName] {
			w[n.listedName][i].Old = oldVersions[p.Name]
		}
	}

	return plannedUpdates(c, w, nodes)
}

// inventoryOf returns the package versions that are installed on any of the nodes, and which of them run on the cluster's first few
// nodes, for --tested-on. The nodes were read with the scope apt.Proof or apt.Inventory.
func inventoryOf(c model.Cluster, nodes []node) *model.Inventory {
	inventory := &model.Inventory{Whole: len(nodes) == len(c.Nodes) && c.HasNodeList(), Witnesses: witnessesOf(c, nodes)}
	distinct := map[model.Software]bool{}
	for _, n := range nodes {
		// The inventory is whole only if the installed packages of every node were read, which Described says.
		inventory.Whole = inventory.Whole && n.Described && len(n.Installed) > 0
		for name, current := range n.Installed {
			if n.Described && current.State == "installed" {
				distinct[model.Software{Name: name, Version: current.Version}] = true
			}
		}
	}

	inventory.Installed = model.SortedSoftware(slices.Collect(maps.Keys(distinct)))
	return inventory
}

// ChangedBy returns the packages whose scripts a step runs, because the step installs or undoes them. It returns none for other steps.
func ChangedBy(s model.Step) (names []string) {
	var versions []model.Software
	if IsInstallation(s) {
		versions = InstalledBy(s)
	} else if IsUndoing(s) {
		versions = UndoneBy(s)
	}

	for _, software := range versions {
		names = append(names, software.Name)
	}
	return names
}
