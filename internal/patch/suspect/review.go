package suspect

import (
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
)

// This file reads the state of a failed host, and gives that reading to package failedhost.

var (
	probeVersions = model.StepID{Key: "suspect-versions", Label: "read the versions of the suspect packages"}
	probeLost     = model.StepID{Key: "suspect-services", Label: "read the services that were lost"}
)

// idFor returns the ID of a probe for one item, so that the probes of several items on one host don't collide.
func idFor(id model.StepID, item machine.ClusterItem) model.StepID {
	if item.IsAboutOldCode() { // The same run may have an item about its own packages.
		return id.For(item.InstalledBy()+":old", "")
	}
	return id.For(item.InstalledBy(), "")
}

// Probes returns the commands that check whether a host which failed with an update works again, and which versions it has now.
// item lists the suspect versions, and Review reads the results. There are no probes if the failed host left the cluster, or if nothing
// that they could find would change the item.
func Probes(c model.Cluster, item machine.ClusterItem) []model.Step {
	if _, isInCluster := c.Node(item.FailedHost); !isInCluster {
		return nil
	}

	on := c.StepNode(item.FailedHost)
	// A version that was taken off the host matters only if it may come back: from another installer, or as a planned second try.
	oldCodeMayReturn := item.IsAboutOldCode() && len(item.Blame.Withdrawn) > 0
	versionsMayReturn := len(failedhost.Unproven(item)) > 0 || oldCodeMayReturn
	mayChange := len(item.OnFailedHost()) > 0 || versionsMayReturn || c.History.Machines[on].IsOut()
	if !mayChange {
		return nil
	}

	probes := roll.ChecksOf(c, item.FailedHost)
	if !item.IsAboutPackages() { // The item is about ALS patches.
		probes = append(probes, probe.Kato(c, probe.PatchesID, "patch", "status"))
		return append(probes, oldcode.Probes(c)...)
	}

	if lost := item.Blame.Lost; len(lost) > 0 {
		sites := c.History.Services[on].Sites.Named(lost...).Subjects()
		inspect := baseline.InspectCommand(slices.Concat(lost, sites)...)
		probes = append(probes, idFor(probeLost, item).Probe(on, inspect).Tolerated())
	}

	read := apt.ReadCommand(apt.State, c.OS.Exclude, machine.PackagesOf(item.Subjects)...)
	read = apt.WithNeverRestart(read, roll.NeverRestarted(c, item.FailedHost))
	return append(probes, idFor(probeVersions, item).Probe(on, read).Tolerated())
}

// Review releases the suspect versions or ALS patches with which their failed host now works, so that other hosts may get them.
// It returns item, the record of that failure, updated with the results of Probes. observed is true if a roll has just watched the
// services of the failed host.
func Review(c model.Cluster, item machine.ClusterItem, rs model.Results, observed bool) machine.ClusterItem {
	if !item.IsAboutPackages() { // The item is about ALS patches.
		_, isInCluster := c.Node(item.FailedHost)
		if isInCluster && roll.HasRecovered(c, item.FailedHost, rs) {
			item.Release(func(patch string) bool { return runsPatch(c, item, rs, patch) })
		}
		return item
	}

	on := c.StepNode(item.FailedHost)
	if result, wasRead := rs.Of(idFor(probeVersions, item), on); wasRead {
		event := readEvent(c, item, rs, apt.Read(result))
		event.Observed = observed
		item = applyEvent(item, event)
	}

	if !c.History.Machines[on].IsOut() {
		item = applyEvent(item, failedhost.InService{Host: item.FailedHost})
	}
	return Settle(c, item)
}

// readEvent sums up the present state of a host that failed with an update: whether it is healthy, which suspect versions it has, and
// whether its services run them. rs contains the results of Probes for item, and packages the output of the probe that read the versions.
func readEvent(c model.Cluster, item machine.ClusterItem, rs model.Results, packages apt.Output) failedhost.Read {
	on := c.StepNode(item.FailedHost)
	result, _ := rs.Of(idFor(probeLost, item), on)
	starts, lostServicesRun := roll.ObservationIn(result).Starts(item.Blame.Lost)
	hasNoProblem := len(packages.Problems) == 0 && len(packages.OldCode.Down) == 0

	// A missing restart or reboot matters only if a run stopped halfway on the host. A complete run left out only what nobody asked for.
	needsRestart := packages.Reboot == model.RebootNeeded || len(packages.OldCode.Names(apt.Restartable)) > 0
	runsOldCode := func(unit string) bool { return slices.Contains(packages.OldCode.Names(), baseline.Short(unit)) }

	return failedhost.Read{
		At:          c.Now,
		Silent:      packages.IsLockedOut(),
		Has:         presence(item.Subjects, packages),
		Starts:      starts,
		Healthy:     lostServicesRun && hasNoProblem && roll.HasRecovered(c, item.FailedHost, rs),
		Untried:     needsRestart && c.History.Machines[on].Has(machine.Unfinished),
		RunsOldCode: item.IsAboutOldCode() && slices.ContainsFunc(item.Blame.Restarted, runsOldCode),
	}
}

// applyEvent returns an item after an event. If the event ends the item, the result has no subjects.
func applyEvent(item machine.ClusterItem, event failedhost.Event) machine.ClusterItem {
	if cases := failedhost.Apply(failedhost.State{item}, event); len(cases) > 0 {
		return cases[0]
	}
	item.Subjects = nil
	return item
}

// Settle releases the suspect versions of a failed run that a person has acknowledged, so that hosts may get them again. Some stay held
// back, such as those that were undone, and those of packages in os.exclude.
func Settle(c model.Cluster, item machine.ClusterItem) machine.ClusterItem {
	// The architecture of the host isn't known here, so each pattern of os.exclude counts for all architectures.
	var patterns []string
	for _, pattern := range c.OS.Exclude {
		patterns = append(patterns, withoutArchitecture(pattern))
	}

	isExcluded := func(name string) bool { return apt.Output{}.Excludes(patterns, name) }
	return applyEvent(item, failedhost.Settled{Excludes: isExcluded})
}

// presence compares some versions with what a host has installed. A version gets no entry if the packages weren't read, or if dpkg
// hasn't finished with its package.
func presence(versions []string, read apt.Output) map[string]failedhost.Presence {
	byVersion := map[string]failedhost.Presence{}
	for _, version := range versions {
		name, number, _ := strings.Cut(version, " ")
		installed, exists := read.Installed[name]
		isUnfinished := exists && installed.State != "installed"
		if !read.Described || isUnfinished {
			continue
		}

		order := apt.CompareVersions(installed.Version, number)
		switch {
		case exists && order == 0:
			byVersion[version] = failedhost.Same
		case exists && order > 0:
			byVersion[version] = failedhost.Newer
		default:
			byVersion[version] = failedhost.Older
		}
	}

	return byVersion
}

// runsPatch reports whether the failed host of an item has an ALS patch, and has restarted its roles for it.
func runsPatch(c model.Cluster, item machine.ClusterItem, rs model.Results, name string) bool {
	waiting, err := probe.ReadPatches(c, rs, probe.PatchesID)
	if err != nil || waiting.Mismatch() != "" {
		return false
	}

	// A patch that kato no longer lists as waiting is installed on all nodes.
	patch, waits := waiting.Find(name)
	isInstalled := !waits || slices.Contains(patch.InstalledOn, item.FailedHost)
	runsOldCode := slices.ContainsFunc(oldcode.Remaining(c, c.History.OldCode, rs), func(old model.OldCode) bool {
		return old.Run == item.Run && slices.Contains(model.NodesOf(old.Roles), item.FailedHost)
	})
	return isInstalled && !runsOldCode
}
