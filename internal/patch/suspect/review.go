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

// This file reads a victim, and gives that reading to package failedhost.

var (
	probeVersions = model.StepID{Key: "suspect-versions", Label: "read the versions of the suspect packages"}
	probeLost     = model.StepID{Key: "suspect-services", Label: "read the services that were lost"}
)

func idFor(id model.StepID, item machine.ClusterItem) model.StepID {
	if item.IsAboutOldCode() { // The same run may have an item about its own packages.
		return id.For(item.InstalledBy()+":old", "")
	}
	return id.For(item.InstalledBy(), "")
}

// Probes returns what Review needs for an item. It returns none if the victim has left the cluster, or has nothing left to show.
func Probes(c model.Cluster, item machine.ClusterItem) []model.Step {
	on := c.StepNode(item.FailedHost)
	mayReturn := len(failedhost.Unproven(item)) > 0 || item.IsAboutOldCode() && len(item.Blame.Withdrawn) > 0
	if _, present := c.Node(item.FailedHost); !present || len(item.OnFailedHost()) == 0 && !mayReturn && !c.History.Machines[on].IsOut() {
		return nil
	}

	probes := roll.ChecksOf(c, item.FailedHost)
	if !item.IsAboutPackages() {
		probes = append(probes, probe.Kato(c, probe.PatchesID, "patch", "status"))
		return append(probes, oldcode.Probes(c)...)
	}

	if lost := item.Blame.Lost; len(lost) > 0 {
		sites := c.History.Services[on].Sites.Named(lost...).Subjects()
		probes = append(probes, idFor(probeLost, item).Probe(on, baseline.InspectCommand(slices.Concat(lost, sites)...)).Tolerated())
	}

	read := apt.ReadCommand(apt.State, c.OS.Exclude, machine.PackagesOf(item.Subjects)...)
	return append(probes, idFor(probeVersions, item).Probe(on, apt.WithNeverRestart(read, roll.NeverRestarted(c, item.FailedHost))).Tolerated())
}

// Review returns an item as the results of its Probes leave it. observed is true if a roll has just watched the victim's services.
func Review(c model.Cluster, item machine.ClusterItem, rs model.Results, observed bool) machine.ClusterItem {
	_, present := c.Node(item.FailedHost)
	if !item.IsAboutPackages() {
		if present && roll.HasRecovered(c, item.FailedHost, rs) {
			item.Release(func(patch string) bool { return runsPatch(c, item, rs, patch) })
		}
		return item
	}

	on := c.StepNode(item.FailedHost)
	if result, wasRead := rs.Of(idFor(probeVersions, item), on); wasRead {
		read := apt.Read(result)
		look, _ := rs.Of(idFor(probeLost, item), on)
		starts, allRun := roll.ObservationIn(look).Starts(item.Blame.Lost)

		// A complete turn has left out only the restarts and the reboot that nobody has asked for.
		runsOldCode := read.Reboot == model.RebootNeeded || len(read.OldCode.Names(apt.Restartable)) > 0
		item = after(item, failedhost.Read{
			At: c.Now, Silent: read.IsLockedOut(), Has: presence(item.Subjects, read), Starts: starts, Observed: observed,
			Healthy: allRun && len(read.Problems)+len(read.OldCode.Down) == 0 && roll.HasRecovered(c, item.FailedHost, rs),
			Untried: runsOldCode && c.History.Machines[on].Has(machine.Unfinished),
			RunsOldCode: item.IsAboutOldCode() && slices.ContainsFunc(item.Blame.Restarted, func(unit string) bool {
				return slices.Contains(read.OldCode.Names(), baseline.Short(unit))
			}),
		})
	}

	if !c.History.Machines[on].IsOut() {
		item = after(item, failedhost.InService{Host: item.FailedHost})
	}
	return Settle(c, item)
}

// after returns an item as an event leaves it. An item that has ended has no subjects.
func after(item machine.ClusterItem, e failedhost.Event) machine.ClusterItem {
	if s := failedhost.Apply(failedhost.State{item}, e); len(s) > 0 {
		return s[0]
	}
	item.Subjects = nil
	return item
}

// Settle carries out the acknowledgement of an item, if it has one.
func Settle(c model.Cluster, item machine.ClusterItem) machine.ClusterItem {
	return after(item, failedhost.Settled{Excludes: func(name string) bool {
		return slices.ContainsFunc(c.OS.Exclude, func(pattern string) bool { return apt.Output{}.Excludes([]string{bare(pattern)}, name) })
	}})
}

// presence says what a host has in the place of some versions.
func presence(versions []string, read apt.Output) map[string]failedhost.Presence {
	has := map[string]failedhost.Presence{}
	for _, version := range versions {
		name, number, _ := strings.Cut(version, " ")
		installed, exists := read.Installed[name]
		switch order := apt.CompareVersions(installed.Version, number); {
		case !read.Described, exists && installed.State != "installed":
		case exists && order == 0:
			has[version] = failedhost.Same
		case exists && order > 0:
			has[version] = failedhost.Newer
		default:
			has[version] = failedhost.Older
		}
	}

	return has
}

// runsPatch reports whether a victim has an ALS patch, and has restarted its roles for it.
func runsPatch(c model.Cluster, item machine.ClusterItem, rs model.Results, name string) bool {
	waiting, err := probe.ReadPatches(c, rs, probe.PatchesID)
	if err != nil || waiting.Mismatch() != "" {
		return false
	}
	patch, waits := waiting.Find(name)
	runsOldCode := slices.ContainsFunc(oldcode.Remaining(c, c.History.OldCode, rs), func(old model.OldCode) bool {
		return old.Run == item.Run && slices.Contains(model.NodesOf(old.Roles), item.FailedHost)
	})
	return (!waits || slices.Contains(patch.InstalledOn, item.FailedHost)) && !runsOldCode
}
