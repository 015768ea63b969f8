package readings

import (
	"cmp"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// This file converts between what a run reports of a node's operating system, and the readings in the machine's state.

// SeeNode records in a machine's state what a check found on its node: a needed reboot, apt pins, services that need a restart, and
// waiting updates. It overwrites nothing that a newer check stored. read identifies the check, and rebooted is true if the same run
// just rebooted the node.
func SeeNode(state *machine.State, node model.OSNode, read Event, rebooted bool) {
	now := time.Now()

	if !machine.IsNewer(state.Reboot.At, read.At, now) {
		need := node.RebootNeed()
		need.Rebooted = rebooted
		state.SeeReboot(need, read.At)
		if node.Pins != nil {
			state.SeePins(node.Pins, node.PinStamp, read.At, now)
		}
		if node.Processes != nil {
			state.SeeProcesses(*node.Processes, node.OldCodeUnknown, read.At)
		}
	}

	// Unlisted means that the check didn't ask for the node's updates.
	if !node.Unlisted && !machine.IsNewer(state.Updates.At, read.At, now) {
		state.SeeUpdates(UpdatesOf(node, read), node.Fixes)
	}
}

// UpdatesOf converts what a run read of a node's updates to the form in which a machine's state keeps them.
func UpdatesOf(node model.OSNode, read Event) machine.UpdateReading {
	return machine.UpdateReading{
		Run:         read.Run,
		At:          read.At,
		Unknown:     node.Unknown,
		Release:     node.Release,
		Unsupported: node.Unsupported,
		ListsAge:    node.ListsAge,
		SupportEnd:  node.SupportEnd,
		UpdateList: machine.UpdateList{
			Security:        node.Security,
			Other:           node.Other,
			Held:            node.Held,
			HeldSecurity:    node.HeldSecurity,
			Unread:          node.Unread,
			Names:           node.Names,
			Unsorted:        node.Unsorted,
			Unrefreshed:     node.Unrefreshed,
			Packages:        node.SecurityNames,
			Pending:         node.Fixes.Pending,
			Suspects:        node.Suspects,
			SuspectSecurity: node.SuspectSecurity,
		},
	}
}

// NodeOf converts what is stored about a machine's updates, reboot and restarts to the form in which a run reports them.
// Each list has at most model.MaxOSNames names.
func NodeOf(name string, state machine.State) model.OSNode {
	shorten := func(names []string) []string { return names[:min(len(names), model.MaxOSNames)] }
	updates := state.Updates
	return model.OSNode{
		Node:            name,
		Unknown:         updates.Unknown,
		Release:         updates.Release,
		Unsupported:     updates.Unsupported,
		ListsAge:        updates.ListsAge,
		Security:        updates.Security,
		Other:           updates.Other,
		Held:            updates.Held,
		HeldSecurity:    updates.HeldSecurity,
		Unread:          updates.Unread,
		Names:           shorten(updates.Names),
		Unsorted:        updates.Unsorted,
		Unrefreshed:     updates.Unrefreshed,
		SuspectSecurity: updates.SuspectSecurity,
		Reboot:          cmp.Or(model.RebootNeed(state.Reboot.Need), model.RebootNotNeeded),
		OldCode:         shorten(state.Processes.Old),
		OldCodeUnknown:  state.Processes.Unknown,
		Fixes:           machine.FixReading{Unrated: updates.Unrated},
	}
}
