package suspect

import (
	"slices"
	"strings"

	"alsbot/internal/alsroles/oldcode"
	"alsbot/internal/apt"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/planning/roll"
)

// This file finds out whether a victim is healthy again with its update.

var probeVersions = model.StepID{Key: "suspect-versions", Label: "read the versions of the suspect packages"}

// Probes returns what Review needs for an item. It returns none if the victim has left the cluster.
func Probes(c model.Cluster, item machine.ClusterItem) []model.Step {
	if _, present := c.Node(item.Victim); !present {
		return nil
	}
	probes := roll.ChecksOf(c, item.Victim)
	packages := packagesOf(item)
	if len(packages) == 0 {
		probes = append(probes, probe.Kato(c, probe.PatchesID, "patch", "status"))
		return append(probes, oldcode.Probes(c)...)
	}
	read := apt.WithNeverRestart(apt.ReadCommand(apt.State, c.OS.Exclude, packages...), roll.NeverRestarted(c, item.Victim))
	return append(probes, versionsID(item).Probe(c.StepNode(item.Victim), read).Tolerated())
}

func versionsID(item machine.ClusterItem) model.StepID {
	return model.StepID{Key: probeVersions.Key + ":" + item.Run, Label: probeVersions.Label}
}

// packagesOf returns the names of an item's packages. An item about ALS patches has none.
func packagesOf(item machine.ClusterItem) (names []string) {
	for _, subject := range item.Subjects {
		if name, _, hasVersion := strings.Cut(subject, " "); hasVersion {
			names = append(names, name)
		}
	}
	return names
}

// Review returns those of an item's versions that its victim has, if the victim is healthy. They have proved nothing unless they run.
func Review(c model.Cluster, item machine.ClusterItem, rs model.Results) (has []string, run bool) {
	if _, present := c.Node(item.Victim); !present || !roll.HasRecovered(c, item.Victim, rs) {
		return nil, false
	}
	if len(packagesOf(item)) == 0 {
		return reviewPatches(c, item, rs)
	}
	result, _ := rs.Of(versionsID(item), c.StepNode(item.Victim))
	read := apt.Read(result)
	if len(read.Problems) > 0 || len(read.OldCode.Down) > 0 {
		return nil, false
	}
	for _, subject := range item.Subjects {
		name, version, _ := strings.Cut(subject, " ")
		if installed := read.Installed[name]; installed.State == "installed" && installed.Version == version {
			has = append(has, subject)
		}
	}
	// A complete turn has left out only the restarts and the reboot that nobody has asked for.
	isUnfinished := c.History.Machines[c.StepNode(item.Victim)].Has(machine.Unfinished)
	runsOldCode := read.Reboot == model.RebootNeeded || len(read.OldCode.Names(apt.Restartable)) > 0
	return has, !isUnfinished || !runsOldCode
}

func reviewPatches(c model.Cluster, item machine.ClusterItem, rs model.Results) (has []string, run bool) {
	waiting, err := probe.ReadPatches(c, rs, probe.PatchesID)
	if err != nil || waiting.Mismatch() != "" {
		return nil, false
	}
	for _, name := range item.Subjects {
		if patch, waits := waiting.Find(name); !waits || slices.Contains(patch.InstalledOn, item.Victim) {
			has = append(has, name)
		}
	}
	return has, !slices.ContainsFunc(oldcode.Remaining(c, c.History.OldCode, rs), func(old model.OldCode) bool {
		return old.Run == item.Run && slices.Contains(model.NodesOf(old.Roles), item.Victim)
	})
}
