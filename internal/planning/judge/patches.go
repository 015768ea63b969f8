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

// AppliesTo reports whether a patch is for a role of the node. It returns true
// if that is not known.
func AppliesTo(c model.Cluster, p kato.Patch, node string) bool {
	n, ok := c.Node(node)
	return !ok || len(n.Roles) == 0 || len(p.Roles) == 0 ||
		slices.ContainsFunc(p.Roles, func(role string) bool { return slices.Contains(n.Roles, role) })
}

// onlyFor reports whether a patch is for no other node than this one.
func onlyFor(c model.Cluster, p kato.Patch, node string) bool {
	return !slices.ContainsFunc(c.Nodes, func(n kato.Node) bool { return n.IP != node && AppliesTo(c, p, n.IP) })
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

// readPatches notes where each patch is that kato lists or a want names.
func readPatches(c model.Cluster, s state.State, rs model.Results, in Probes, desired []state.Desired) {
	waiting, err := probe.ReadPatches(c, rs, in.patches)
	all, unread := AllPatches(c, rs, in)
	for _, w := range desired {
		if on := w.Subject; on.Kind == model.SubjectPatch {
			s[on] = patchFact(c, on, waiting, all, err)
		}
	}
	if err != nil {
		return
	}

	s[state.Subject{Kind: SubjectCounted}] = state.Fact{Value: state.None}
	if m := waiting.Mismatch(); m != "" {
		s[state.Subject{Kind: SubjectCounted}] = state.Fact{Unread: m}
	}
	if unread == nil {
		s[state.Subject{Kind: SubjectListed}] = state.Fact{Value: fmt.Sprintf("%d patches", len(all.Patches))}
	}

	for _, patch := range slices.Concat(waiting.Patches, all.Patches) {
		onOneNode := func(w state.Desired) bool { return w.Subject.Name == patch.Name && w.Subject.Node != "" }
		if on := PatchOn(patch.Name, ""); !slices.ContainsFunc(desired, onOneNode) {
			s[on] = patchFact(c, on, waiting, all, nil)
		}
	}
}

// AllPatches reads the list that has the installed patches too, from the first source that can be read.
func AllPatches(c model.Cluster, rs model.Results, in Probes) (all kato.PatchList, err error) {
	for _, id := range []model.StepID{in.patchNodes, in.allPatches, probe.PatchText.ID(in.patchNodes)} {
		if all, err = probe.ReadPatches(c, rs, id); err == nil {
			break
		}
	}
	return all, err
}

// patchFact says whether a patch is installed on a node or, if the subject has no node, on all nodes that need it. Old versions of
// kato list pending patches only for the whole cluster, so the list of all patches is preferred if it names nodes.
func patchFact(c model.Cluster, on state.Subject, waiting, all kato.PatchList, err error) state.Fact {
	patch, waits := waiting.Find(on.Name)
	// Patch.Nodes is true if an entry names nodes. The entry of the full list isn't used if it calls a waiting patch installed
	// everywhere.
	if known, ok := all.Find(on.Name); ok && known.Nodes && !patch.Nodes && (known.Pending() || !waits) {
		patch = known
		waits = true
		err = nil
	}

	missingOn := slices.DeleteFunc(slices.Clone(patch.MissingOn), func(node string) bool { return on.Node != "" && node != on.Node })
	switch {
	case err != nil:
		return FactOf("", err)
	case !waits, patch.Nodes && len(missingOn) == 0:
		return state.Fact{Value: PatchInstalled}
	case on.Node == "" && len(patch.InstalledOn) > 0:
		return state.Fact{Value: PatchMissing + " on " + prose.List(missingOn)}
	// The patch waits somewhere, but the list doesn't say whether on this node or on another one that needs it.
	case on.Node != "" && !patch.Nodes && !onlyFor(c, patch, on.Node):
		return state.Fact{Unread: NotByNode}
	}

	return state.Fact{Value: PatchMissing}
}
