package oldcode

import (
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
)

// Probes returns the read-only steps that show whether the roles which a run patched without a restart have restarted since.
// They read kato's history, and the processes of those roles' nodes. There are none if the cluster has no such roles.
func Probes(c model.Cluster) []model.Step {
	if len(c.History.OldCode) == 0 {
		return nil
	}

	var nodes []string
	for _, record := range c.History.OldCode {
		for node := range record.Processes {
			nodes = append(nodes, stepNode(c, record, node))
		}
	}

	slices.Sort(nodes)
	return append(probe.SupervisedOn(c, slices.Compact(nodes)), probe.History(c, probe.HistoryID))
}

// stepNode returns the name under which steps reach a node whose roles await a restart after a patch. The core has a fixed name.
// If the cluster's nodes weren't listed for this request, only the record knows the core's address.
func stepNode(c model.Cluster, record model.OldCode, node string) string {
	if node == record.Core {
		return model.Core
	}
	return c.StepNode(node)
}

// hasNewProcesses reports whether a role has restarted since a run patched it. The role must run, according to the results, and have
// none of the processes left that the record noted as running the earlier code.
func hasNewProcesses(c model.Cluster, record model.OldCode, rs model.Results, role model.RoleOnNode) bool {
	onNode, isKnown := probe.SupervisedNow(c, rs, stepNode(c, record, role.Node))
	now := OwnProcesses(onNode, role.Role)
	before := OwnProcesses(record.Processes[role.Node], role.Role)
	canCompare := isKnown && len(before) > 0 && len(now) > 0
	if !canCompare {
		return false
	}

	return !slices.ContainsFunc(now, func(process string) bool { return slices.Contains(before, process) })
}

// OwnProcesses returns those of a node's processes, given as NAME=PID, that belong to a role and to no other role.
func OwnProcesses(processes []string, role string) (own []string) {
	for _, process := range processes {
		if name, _, _ := strings.Cut(process, "="); kato.OwnProcess(role, name) {
			own = append(own, process)
		}
	}
	return own
}

// wasNotReached reports whether a run that broke off while it installed or reverted patches changed none of them on a node.
// kato's list of patches must prove that. It returns false unless the record is Unsure, which means that nobody saw the run's result.
func wasNotReached(record model.OldCode, list kato.PatchList, node string) bool {
	action, names := commandOf(record)
	if !record.Unsure || len(names) == 0 {
		return false
	}

	for _, name := range names {
		patch, isListed := list.Find(name)
		if !isListed || !patch.Nodes { // The list doesn't say on which nodes the patch is.
			return false
		}

		var changed bool
		switch action {
		case model.InstallsPatches:
			changed = slices.Contains(patch.InstalledOn, node)
		case model.RevertsPatches:
			changed = slices.Contains(patch.MissingOn, node)
		default: // The list is the same before and after a reinstall.
			changed = true
		}

		if changed {
			return false
		}
	}

	return true
}

// commandOf returns what the run that left roles without a restart did to patches, such as install or revert them, and their names.
// The record's field What contains the two words of the operation, and then the names, as in "patch install dea-fix".
func commandOf(record model.OldCode) (action model.PatchAction, patches []string) {
	words := strings.Fields(record.What)
	if len(words) < 2 {
		return "", nil
	}
	return model.ActionOf(words[0] + " " + words[1]).Patches, words[2:]
}
