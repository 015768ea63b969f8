package suspect

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/apt"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/planning/oldcode"
	"alsbot/internal/planning/probe"
	"alsbot/internal/planning/roll"
)

// This file reads a victim, and releases the versions with which it is healthy again.

// steadyFor is how long lost services must run without a break. One that crashes every few minutes is up at most readings.
const steadyFor = 5 * time.Minute

var (
	probeVersions = model.StepID{Key: "suspect-versions", Label: "read the versions of the suspect packages"}
	probeLost     = model.StepID{Key: "suspect-services", Label: "read the services that were lost"}
)

func idFor(id model.StepID, item machine.ClusterItem) model.StepID { return id.For(item.Run, "") }

// Probes returns what Review needs for an item. It returns none if the victim has left the cluster, or has nothing left to show.
func Probes(c model.Cluster, item machine.ClusterItem) []model.Step {
	on := c.StepNode(item.Victim)
	if _, present := c.Node(item.Victim); !present || len(item.OnVictim()) == 0 && !c.History.Machines[on].IsOut() {
		return nil
	}
	probes := roll.ChecksOf(c, item.Victim)
	if !item.IsAboutPackages() {
		probes = append(probes, probe.Kato(c, probe.PatchesID, "patch", "status"))
		return append(probes, oldcode.Probes(c)...)
	}
	if lost := item.Blame.Lost; len(lost) > 0 {
		probes = append(probes, idFor(probeLost, item).Probe(on, baseline.LookCommand(lost...)).Tolerated())
	}
	read := apt.ReadCommand(apt.State, c.OS.Exclude, machine.PackagesOf(item.Subjects)...)
	return append(probes, idFor(probeVersions, item).Probe(on, apt.WithNeverRestart(read, roll.NeverRestarted(c, item.Victim))).Tolerated())
}

// Review returns an item as the results of its Probes leave it. observed is true if a roll has just watched the victim's services.
func Review(c model.Cluster, item machine.ClusterItem, rs model.Results, observed bool) machine.ClusterItem {
	_, present := c.Node(item.Victim)
	if !item.IsAboutPackages() {
		if present && roll.HasRecovered(c, item.Victim, rs) {
			item.Release(func(patch string) bool { return runsPatch(c, item, rs, patch) })
		}
		return item
	}
	if result, wasRead := rs.Of(idFor(probeVersions, item), c.StepNode(item.Victim)); wasRead {
		read := apt.Read(result)
		item.Blame.Silent = result.Unreachable
		has := noteVersions(&item, read, c.Now)
		noteHealth(c, &item, read, rs)
		isSteady := observed || len(item.Blame.Lost) == 0 || c.Now.Sub(item.Blame.WellSince) >= steadyFor
		// A complete turn has left out only the restarts and the reboot that nobody has asked for.
		runsOldCode := read.Reboot == model.RebootNeeded || len(read.OldCode.Names(apt.Restartable)) > 0
		isUntried := runsOldCode && c.History.Machines[c.StepNode(item.Victim)].Has(machine.Unfinished)
		if !item.Blame.WellSince.IsZero() && isSteady && !isUntried {
			item.Release(func(version string) bool { return slices.Contains(has, version) })
		}
	}
	return Settle(c, item)
}

// Settle carries out the acknowledgement of an item, if it has one. A version that was taken off the victim, or that its cluster
// excludes, is known to be bad and stays suspect.
func Settle(c model.Cluster, item machine.ClusterItem) machine.ClusterItem {
	if item.Blame.Accepted {
		item.Blame.Accepted = false
		item.Release(func(version string) bool {
			name := machine.PackageOf(version)
			isExcluded := slices.ContainsFunc(c.OS.Exclude, func(pattern string) bool { return apt.Reading{}.Excludes([]string{bare(pattern)}, name) })
			return !isExcluded && !slices.Contains(item.Blame.Withdrawn, version)
		})
	}
	return item
}

// noteVersions notes which versions have left the victim, and returns those that it has.
func noteVersions(item *machine.ClusterItem, read apt.Reading, now time.Time) (has []string) {
	if !read.Described {
		return nil
	}
	// A run that has ended early may never have installed its versions.
	hadThem := item.Blame.Installed || !item.Unchecked
	for _, version := range item.OnVictim() {
		name, number, _ := strings.Cut(version, " ")
		installed, exists := read.Installed[name]
		switch order := apt.CompareVersions(installed.Version, number); {
		case exists && installed.State != "installed":
		case exists && order == 0:
			has = append(has, version)
			item.Blame.Installed = true
		case exists && order > 0:
			item.Blame.Replaced = append(slices.Clip(item.Blame.Replaced), version)
		case hadThem:
			item.Withdraw(version, now)
		}
	}
	return has
}

// noteHealth notes since when the victim has been healthy. A new start of a lost service begins that time anew.
func noteHealth(c model.Cluster, item *machine.ClusterItem, read apt.Reading, rs model.Results) {
	b := &item.Blame
	look, _ := rs.Of(idFor(probeLost, *item), c.StepNode(item.Victim))
	starts, allRun := roll.LookIn(look).Starts(b.Lost)
	switch {
	case !allRun || len(read.Problems) > 0 || len(read.OldCode.Down) > 0 || !roll.HasRecovered(c, item.Victim, rs):
		b.WellSince, b.Starts = time.Time{}, ""
	case b.WellSince.IsZero() || starts != b.Starts || !machine.IsPlausible(b.WellSince, c.Now):
		b.WellSince, b.Starts = c.Now, starts
	}
}

// runsPatch reports whether a victim has an ALS patch, and has restarted its roles for it.
func runsPatch(c model.Cluster, item machine.ClusterItem, rs model.Results, name string) bool {
	waiting, err := probe.ReadPatches(c, rs, probe.PatchesID)
	if err != nil || waiting.Mismatch() != "" {
		return false
	}
	patch, waits := waiting.Find(name)
	runsOldCode := slices.ContainsFunc(oldcode.Remaining(c, c.History.OldCode, rs), func(old model.OldCode) bool {
		return old.Run == item.Run && slices.Contains(model.NodesOf(old.Roles), item.Victim)
	})
	return (!waits || slices.Contains(patch.InstalledOn, item.Victim)) && !runsOldCode
}
