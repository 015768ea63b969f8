package oldcode

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
)

// Probes returns the probes that show whether roles with old code have restarted: kato's history, and the processes of their nodes.
func Probes(c model.Cluster) []model.Step {
	if len(c.History.OldCode) == 0 {
		return nil
	}

	var nodes []string
	for _, o := range c.History.OldCode {
		for node := range o.Processes {
			nodes = append(nodes, stepNode(c, o, node))
		}
	}

	slices.Sort(nodes)
	return append(probe.SupervisedOn(c, slices.Compact(nodes)), probe.History(c, probe.HistoryID))
}

// stepNode returns the name under which steps reach a node of a record. Without a survey, only the record knows the core's address.
func stepNode(c model.Cluster, o model.OldCode, node string) string {
	if node == o.Core {
		return model.Core
	}
	return c.StepNode(node)
}

// hasNewProcesses reports whether a reading shows that a role has none of the processes left that ran the old code.
func hasNewProcesses(c model.Cluster, o model.OldCode, rs model.Results, on model.RoleOnNode) bool {
	now, known := probe.SupervisedNow(c, rs, stepNode(c, o, on.Node))
	now = OwnProcesses(now, on.Role)
	before := OwnProcesses(o.Processes[on.Node], on.Role)
	survives := func(process string) bool { return slices.Contains(before, process) }
	return known && len(before) > 0 && len(now) > 0 && !slices.ContainsFunc(now, survives)
}

// OwnProcesses returns those of a node's processes, given as NAME=PID, that a role shares with no other.
func OwnProcesses(processes []string, role string) []string {
	return slices.DeleteFunc(slices.Clone(processes), func(process string) bool {
		name, _, _ := strings.Cut(process, "=")
		return !kato.OwnProcess(role, name)
	})
}

// wasNotReached reports whether kato's list shows that a run whose result nobody has seen didn't change a node.
func wasNotReached(o model.OldCode, list kato.PatchList, node string) bool {
	action, names := commandOf(o)
	if !o.Unsure || len(names) == 0 {
		return false
	}

	for _, name := range names {
		patch, listed := list.Find(name)
		var changed bool
		switch action {
		case model.InstallsPatches:
			changed = slices.Contains(patch.InstalledOn, node)
		case model.RevertsPatches:
			changed = slices.Contains(patch.MissingOn, node)
		default: // The list is the same before and after a reinstall.
			changed = true
		}

		if !listed || !patch.Nodes || changed {
			return false
		}
	}

	return true
}

// commandOf returns what the operation of a record does, and the names of its patches.
// What has the two words of the operation, and then the names.
func commandOf(o model.OldCode) (action model.PatchAction, patches []string) {
	words := strings.Fields(o.What)
	if len(words) < 2 {
		return "", nil
	}
	return model.ActionOf(words[0] + " " + words[1]).Patches, words[2:]
}
