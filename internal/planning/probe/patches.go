package probe

import (
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// ReadPatches reads kato's list of patches from the result of the step id.
// It gives each node the name that it has in the list of nodes, because kato may list the core as 127.0.0.1.
func ReadPatches(c model.Cluster, rs model.Results, id model.StepID) (kato.PatchList, error) {
	list, err := PatchesIn(rs, id)
	if err != nil {
		return kato.PatchList{}, err
	}

	for i, patch := range list.Patches {
		list.Patches[i].InstalledOn = canonicalNames(c, patch.InstalledOn)
		list.Patches[i].MissingOn = canonicalNames(c, patch.MissingOn)
	}
	return list, nil
}

// canonicalNames returns the canonical name of each node, without duplicates.
func canonicalNames(c model.Cluster, nodes []string) []string {
	var names []string
	for _, node := range nodes {
		names = append(names, c.CanonicalName(node))
	}
	return prose.Unique(names)
}

// FlagNoRestart is the flag with which a patch command leaves the roles running their old code.
const FlagNoRestart = "no-restart"

// FlagOnlyThis is the flag that limits a patch command to one node.
const FlagOnlyThis = "only-this-node"

// The IDs of the probes that list patches, before and after a change.
var (
	PatchesID         = model.StepID{Key: "patches", Label: "list the patches"}
	AllPatchesID      = model.StepID{Key: "patches-all", Label: "list all patches"}
	AllPatchesAfterID = model.StepID{Key: "patches-all-after", Label: "list all patches again"}
	PatchNodesID      = model.StepID{Key: "patches-by-node", Label: "see on which nodes the patches are"}
	PatchNodesAfterID = model.StepID{Key: "patches-by-node-after", Label: "see again on which nodes the patches are"}
	PatchesAfterID    = model.StepID{Key: "patches-after", Label: "list the patches again"}
)
