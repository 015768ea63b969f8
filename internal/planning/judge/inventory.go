package judge

import (
	"slices"

	"alsbot/internal/kato"
	"alsbot/internal/model"
)

// PatchInventory sorts a cluster's patches into those that are installed, missing, or installed on only some nodes.
// waiting is kato's list of the missing patches. full is the list that contains the installed patches too, and may be empty.
func PatchInventory(waiting, full kato.PatchList) *model.Inventory {
	// Whole is false if kato's own count of the patches differs from its list.
	inventory := &model.Inventory{Whole: waiting.Mismatch() == ""}
	isDone := map[string]bool{}
	for _, patch := range slices.Concat(waiting.Patches, full.Patches) {
		if isDone[patch.Name] {
			continue
		}
		isDone[patch.Name] = true

		_, isWaiting := waiting.Find(patch.Name)
		if fullEntry, ok := full.Find(patch.Name); ok && isBetterEntry(fullEntry, patch, isWaiting) {
			patch = fullEntry
		}

		// Patch.Nodes is true if kato says on which nodes a patch is.
		isOnSomeNode := patch.Nodes && len(patch.InstalledOn) > 0
		// Without nodes, a patch counts as installed only if it doesn't wait and kato's count confirms the list of waiting patches.
		isPresumedInstalled := !patch.Nodes && !isWaiting && inventory.Whole
		isPendingCertain := patch.Nodes || isWaiting

		software := model.Software{Name: patch.Name}
		switch {
		case isOnSomeNode && patch.Pending():
			inventory.Partly = append(inventory.Partly, software)
		case isOnSomeNode, isPresumedInstalled:
			inventory.Installed = append(inventory.Installed, software)
		case patch.Pending() && isPendingCertain:
			inventory.Missing = append(inventory.Missing, software)
		}
	}

	return inventory
}

// isBetterEntry reports whether a patch's entry in the list of all patches should replace another entry of that patch. It should if only
// fullEntry says on which nodes the patch is, unless it calls a patch installed everywhere that kato also lists as waiting.
func isBetterEntry(fullEntry, other kato.Patch, isWaiting bool) bool {
	addsNodes := fullEntry.Nodes && !other.Nodes
	contradictsWaiting := isWaiting && !fullEntry.Pending()
	return addsNodes && !contradictsWaiting
}
