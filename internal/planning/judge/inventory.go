package judge

import (
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
)

// PatchInventory says which patches a cluster has. waiting is kato's list of the missing patches. all is the list that has the
// installed patches too, and may be empty.
func PatchInventory(waiting, all kato.PatchList) *model.Inventory {
	seen := &model.Inventory{Whole: waiting.Mismatch() == ""}
	done := map[string]bool{}
	for _, p := range slices.Concat(waiting.Patches, all.Patches) {
		_, waits := waiting.Find(p.Name)
		// Patch.Nodes is true if kato says on which nodes a patch is. Such an entry is preferred, unless it calls a waiting patch
		// installed everywhere.
		if located, ok := all.Find(p.Name); ok && located.Nodes && !p.Nodes && (located.Pending() || !waits) {
			p = located
		}

		switch one := (model.Software{Name: p.Name}); {
		case done[p.Name]:
		case p.Nodes && len(p.InstalledOn) > 0 && p.Pending():
			seen.Partly = append(seen.Partly, one)
		// Without nodes, a patch counts as installed only if it doesn't wait and kato's count confirms the list of waiting patches.
		case p.Nodes && len(p.InstalledOn) > 0, !p.Nodes && !waits && seen.Whole:
			seen.Installed = append(seen.Installed, one)
		case p.Pending() && (p.Nodes || waits):
			seen.Missing = append(seen.Missing, one)
		}

		done[p.Name] = true
	}

	return seen
}
