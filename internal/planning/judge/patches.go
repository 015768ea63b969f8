package judge

import (
	"fmt"
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// AppliesTo reports whether a patch is for a role of the node. It returns true if that is not known.
func AppliesTo(c model.Cluster, patch kato.Patch, node string) bool {
	listed, isListed := c.Node(node)
	isUnknown := !isListed || len(listed.Roles) == 0 || len(patch.Roles) == 0
	if isUnknown {
		return true
	}
	return slices.ContainsFunc(patch.Roles, func(role string) bool { return slices.Contains(listed.Roles, role) })
}

// appliesOnlyToNode reports whether a patch applies to no node other than the given one.
func appliesOnlyToNode(c model.Cluster, patch kato.Patch, node string) bool {
	return !slices.ContainsFunc(c.Nodes, func(other kato.Node) bool { return other.IP != node && AppliesTo(c, patch, other.IP) })
}

// These are the kinds of subjects about patches, and the values of their facts.
const (
	SubjectListed    = "patches on kato's list"
	SubjectCounted   = "patches that kato counts otherwise"
	SubjectReinstall = "patch reinstall"
	SubjectFetched   = "fetching the list of patches"
	PatchInstalled   = "installed"
	PatchMissing     = "missing"
	NotByNode        = "kato's list covers the whole cluster"
)

// PatchOn returns the subject of a patch on a node, or on the whole cluster if node is "".
func PatchOn(name, node string) state.Subject {
	return state.Subject{Kind: model.SubjectPatch, Name: name, Node: node}
}

// readPatches adds to facts where each patch is installed that kato lists or the desired state names. It also adds how many patches
// kato lists, and whether kato's own count agrees with its list. reading selects kato's answers from before or after a run.
func readPatches(c model.Cluster, facts state.State, rs model.Results, reading Probes, desired []state.Desired) {
	// The desired patches get a fact even after an error, because the other list may answer for them.
	waiting, waitingErr := probe.ReadPatches(c, rs, reading.patches)
	full, fullErr := AllPatches(c, rs, reading)
	for _, goal := range desired {
		if goal.Subject.Kind == model.SubjectPatch {
			facts[goal.Subject] = patchFact(c, goal.Subject, waiting, full, waitingErr)
		}
	}
	if waitingErr != nil {
		return
	}

	// None means that no count is wrong. If kato's count differs from its list, the fact counts as unreadable.
	facts[state.Subject{Kind: SubjectCounted}] = state.Fact{Value: state.None}
	if mismatch := waiting.Mismatch(); mismatch != "" {
		facts[state.Subject{Kind: SubjectCounted}] = state.Fact{Unread: mismatch}
	}
	if fullErr == nil {
		facts[state.Subject{Kind: SubjectListed}] = state.Fact{Value: fmt.Sprintf("%d patches", len(full.Patches))}
	}

	// Each patch gets a fact for the whole cluster, unless the desired state names it for single nodes.
	for _, patch := range slices.Concat(waiting.Patches, full.Patches) {
		isDesiredByNode := slices.ContainsFunc(desired, func(goal state.Desired) bool {
			return goal.Subject.Name == patch.Name && goal.Subject.Node != ""
		})
		if !isDesiredByNode {
			subject := PatchOn(patch.Name, "")
			facts[subject] = patchFact(c, subject, waiting, full, nil)
		}
	}
}

// AllPatches reads kato's list that contains the installed patches too. reading selects the answers from before or after a run.
// It takes the first of three kato commands whose answer can be read. If none can, it returns the error of the last one.
func AllPatches(c model.Cluster, rs model.Results, reading Probes) (full kato.PatchList, err error) {
	for _, id := range []model.StepID{reading.patchNodes, reading.allPatches, probe.PatchText.ID(reading.patchNodes)} {
		full, err = probe.ReadPatches(c, rs, id)
		if err == nil {
			return full, nil
		}
	}
	return full, err
}

// patchFact says whether a patch is installed on the subject's node or, if the subject has no node, on all nodes that need it.
// Old versions of kato list waiting patches only for the whole cluster, so the full list of patches is preferred if it names nodes.
// waitingErr is the error of reading the list of waiting patches.
func patchFact(c model.Cluster, subject state.Subject, waiting, full kato.PatchList, waitingErr error) state.Fact {
	patch, isWaiting := waiting.Find(subject.Name)
	fullEntry, hasFullEntry := full.Find(subject.Name)
	switch {
	case hasFullEntry && isBetterEntry(fullEntry, patch, isWaiting):
		patch = fullEntry
	case waitingErr != nil:
		return FactOf("", waitingErr)
	case !isWaiting:
		return state.Fact{Value: PatchInstalled}
	}

	if subject.Node == "" {
		switch {
		case !patch.Pending():
			return state.Fact{Value: PatchInstalled}
		case len(patch.InstalledOn) > 0:
			return state.Fact{Value: PatchMissing + " on " + prose.List(patch.MissingOn)}
		}
		return state.Fact{Value: PatchMissing}
	}

	switch {
	case !patch.PendingOn(subject.Node):
		return state.Fact{Value: PatchInstalled}
	// The patch waits somewhere, but the list doesn't say whether on this node or on another node that needs it.
	case !patch.Nodes && !appliesOnlyToNode(c, patch, subject.Node):
		return state.Fact{Unread: NotByNode}
	}
	return state.Fact{Value: PatchMissing}
}
